import { expect } from 'chai';
import type { MutableConnection } from '../../src/api/dispatching.ts';
import { EventLoopStallMonitor } from '../../src/broker/long-turns.ts';
import { parseRequestHeader } from '../../src/wire/header.ts';
import { requestFrame } from '../support/requests.ts';

const METADATA = parseRequestHeader(requestFrame('metadata', 12, 1, { topics: [] }, 0, 'heavy').subarray(4));
const VERSIONS = parseRequestHeader(requestFrame('apiVersions', 0, 2, {}).subarray(4));

describe('the warning of a long turn', () => {
  let nowMs: number;
  let computedMs: number;
  let samples: number;
  let endTurn: () => void;
  let warnings: unknown[];
  let turns: EventLoopStallMonitor;

  const wait = (ms: number): undefined => void (nowMs += ms);
  const compute = (ms: number): undefined => {
    wait(ms);
    computedMs += ms;
    return undefined;
  };
  const serve = (head: typeof METADATA, work: () => undefined): unknown =>
    turns.wrapDispatch(work)(head, {} as MutableConnection);

  beforeEach(() => {
    nowMs = 0;
    computedMs = 5000;
    samples = 0;
    warnings = [];
    turns = new EventLoopStallMonitor({
      meter: {
        monotonic: () => nowMs,
        getCpuTimeMs: () => (samples++, computedMs),
        onEachTurn: (run) => ((endTurn = run), () => undefined),
      },
      log: { warn: (sentence, facts) => void warnings.push({ ms: Number(/\d+/.exec(sentence)?.[0]), ...facts }) },
      listActiveApis: () => ['Fetch', 'CreateTopics', 'Fetch'],
    });
  });

  it('names the request that has computed, and not the others of its turn', () => {
    serve(VERSIONS, () => compute(1));
    serve(METADATA, () => compute(1500));
    serve(VERSIONS, () => compute(1));
    endTurn();
    expect(warnings).to.deep.equal([{ ms: 1502, api: 'Metadata', clientId: 'heavy' }]);
  });

  it('lists the requests in progress if no handler has taken the time', () => {
    serve(VERSIONS, () => compute(1));
    compute(1999);
    endTurn();
    expect(warnings).to.deep.equal([{ ms: 2000, inProgress: 'CreateTopics,Fetch' }]);
  });

  it('is not logged if the process was stopped in a request, or was idle', () => {
    serve(METADATA, () => wait(3_600_000));
    endTurn();
    wait(10_000);
    endTurn();
    expect(warnings).to.deep.equal([]);
  });

  it('is not logged for many short turns, which rarely read the CPU time', () => {
    for (let turn = 0; turn < 5000; turn++) {
      compute(1);
      endTurn();
    }
    expect(warnings).to.deep.equal([]);
    expect(samples).to.equal(51);
  });

  it('is logged once a minute, with the number of long turns in between', () => {
    for (let turn = 0; turn < 31; turn++) {
      serve(METADATA, () => compute(2000));
      endTurn();
    }
    const warning = { ms: 2000, api: 'Metadata', clientId: 'heavy' };
    expect(warnings).to.deep.equal([warning, { ...warning, unreported: 29 }]);
  });
});
