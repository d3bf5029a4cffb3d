import { expect } from 'chai';
import type { RequestRecorder } from '../../../src/lab/requests/request-recorder.ts';
import { TrafficMonitor } from '../../../src/prove/running/traffic.ts';
import { NodeClock } from '../../../src/world/node/node-clock.ts';

describe('The traffic of an application', () => {
  it('does not take the unanswered commit of a killed process for one of the new process', () => {
    const head = { api: 'OffsetCommit', clientId: 'billing', correlationId: 3 };
    const commitOf = (id: number) => ({
      ...head,
      id,
      request: { topics: [{ name: 'orders', partitions: [{ partitionIndex: 0, committedOffset: id }] }] },
    });
    const requests = [commitOf(1)];
    const traffic = new TrafficMonitor({ list: () => requests } as unknown as RequestRecorder, new NodeClock(), () => undefined);
    traffic.onRestart();
    expect(traffic.getCommitIfOffsetAdvances(head)).to.equal(undefined);
    requests.push(commitOf(2));
    expect(traffic.getCommitIfOffsetAdvances(head)?.id).to.equal(2);
  });

  it('shows when a waiting fetch delivers records, and skips earlier and empty responses', () => {
    const answerWith = (sizeInBytes: number) => ({
      durationMs: 7,
      response: { responses: [{ partitions: [{ records: { sizeInBytes } }] }] },
    });
    const [earlier, empty, waiting] = [100, 200, 300].map((timeMs) => ({ api: 'Fetch', timeMs, responseBytes: 0 }));
    const requests = [{ ...earlier, ...answerWith(90) }, { ...empty }, { ...waiting }] as const;
    const traffic = new TrafficMonitor({ list: () => requests } as unknown as RequestRecorder, new NodeClock(), () => undefined);
    const delivery = traffic.watchNextDelivery();
    Object.assign(requests[1], answerWith(0));
    expect(delivery()).to.equal(undefined);
    Object.assign(requests[2], answerWith(90));
    expect(delivery()).to.equal(307);
  });
});
