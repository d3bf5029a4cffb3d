import { expect } from 'chai';
import { createInlineThreads } from '../../src/world/inline-threads.ts';
import type { Thread } from '../../src/world/threads.ts';
import { VirtualClock } from '../../src/world/virtual-clock.ts';
import { serveWorkerRequests, WorkThread } from '../../src/world/work-thread.ts';

describe('WorkThread', () => {
  it('leaves neither a thread nor a timer after its end, which would keep the process alive', async () => {
    let started = 0;
    let report: (message: unknown) => void = () => undefined;
    const thread: Thread = {
      post: () => undefined,
      onMessage: (listener) => void (report = listener),
      onEnd: () => undefined,
      end: () => Promise.resolve(),
    };
    const clock = new VirtualClock();
    const worker = new WorkThread<string, string>('test', { start: () => (started++, thread) }, clock);
    const unfinished = worker.run('first');
    worker.end();
    report({ number: 0, result: 'late' });
    expect(await unfinished).to.equal(undefined);
    expect(clock.nextAt()).to.equal(undefined);
    const refused = worker.run('second');
    expect(started).to.equal(1);
    expect(await refused).to.equal(undefined);
  });

  it('tells why a computation has no result', async () => {
    let fail: (reason: Error) => void = () => undefined;
    const ignore = () => undefined;
    const thread: Thread = { post: ignore, onMessage: ignore, onEnd: (listener) => void (fail = listener), end: async () => {} };
    const worker = new WorkThread<string, string>('test', { start: () => thread }, new VirtualClock());
    const failing = worker.run('first');
    fail(new Error('out of memory'));
    expect([await failing, worker.endReason]).to.deep.equal([undefined, 'out of memory']);
    const stopped = worker.run('second');
    worker.end();
    expect([await stopped, worker.endReason]).to.deep.equal([undefined, 'it was stopped']);
  });

  it('ends a thread that holds much memory after a short time without work', async () => {
    const clock = new VirtualClock();
    let heldBytes = 0;
    const threads = createInlineThreads(clock, (port) =>
      serveWorkerRequests({ ...port, heldBytes: () => heldBytes }, 'test', () => 'done'),
    );
    const worker = new WorkThread<string, string>('test', threads, clock);
    const idleMsAfter = async (mebibytes: number): Promise<number> => {
      heldBytes = mebibytes * 1024 * 1024;
      expect(await worker.run('work')).to.equal('done');
      return (clock.nextAt() ?? Number.NaN) - clock.monotonic();
    };
    expect([await idleMsAfter(20), await idleMsAfter(240), await idleMsAfter(20)]).to.deep.equal([60_000, 500, 60_000]);
    worker.end();
  });
});
