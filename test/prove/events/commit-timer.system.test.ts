/** Feeds a simulated sink whose client stores offsets when it hands over a batch, and commits them on a timer. */
import { expect } from 'chai';
import { Broker } from '../../../src/library/broker.ts';
import { produceBatch } from '../../../src/client/writer/produce-request.ts';
import type { Fault } from '../../../src/lab/faults.ts';
import { CommitTimer } from '../../../src/prove/events/commit-timer.ts';
import { explainMistimedStrikes, type StrikeHit } from '../../../src/prove/events/strike.ts';
import type { ApplicationTrialRun } from '../../../src/prove/running/trial.ts';
import type { Clock } from '../../../src/world/clock.ts';

const INTERVAL_MS = 5000;
const PORTION = [{ topic: 'orders', key: null, value: Buffer.from('tea') }];

interface Circumstances {
  readonly feedingMs?: number;
  /** The time for which the proof gets no CPU at the hit. */
  readonly stallMs?: number;
  readonly more?: typeof PORTION;
  /** The interval that the first run has shown. */
  readonly measuredIntervalMs?: number;
  readonly measuresAgain?: boolean;
}

/** `leftMs` is the work that the sink had left at the commit that the fault hit. */
async function struck(
  broker: Broker,
  collectMs: number,
  workMs: number,
  phaseMs: number,
  { feedingMs = 0, stallMs = 0, more = PORTION, measuredIntervalMs = INTERVAL_MS, measuresAgain = false }: Circumstances = {},
) {
  const { kafka } = await broker.laboratory;
  const sink = { nowMs: 0, batchAtMs: phaseMs, workEndsMs: 0, endOffset: 0, committedOffset: 0, partitionIndex: 0 };
  const hits: number[] = [];
  let hitAtMs = 0;
  let isSuspended = false;
  let matches = (): boolean => false;
  const pause = async (ms: number): Promise<void> => {
    for (let step = 0; step < ms; step++) {
      if (++sink.nowMs >= sink.batchAtMs && !isSuspended) {
        sink.workEndsMs = sink.nowMs + (sink.endOffset > sink.committedOffset ? workMs : 0);
        sink.batchAtMs = sink.workEndsMs + collectMs;
        sink.committedOffset = sink.endOffset;
      }
      if (sink.nowMs % INTERVAL_MS !== 0 || !matches()) continue;
      hitAtMs ||= sink.nowMs;
      hits.push(sink.workEndsMs - sink.nowMs);
      sink.nowMs += stallMs;
    }
  };
  const traffic = {
    lastCommitMs: -INTERVAL_MS,
    getCommitIfOffsetAdvances: () => ({ request: { topics: [{ name: 'orders', partitions: [sink] }] } }),
  };
  const waitForCommit = async (): Promise<void> => {
    await pause(INTERVAL_MS - (sink.nowMs % INTERVAL_MS));
    traffic.lastCommitMs = sink.nowMs;
  };
  const trial = {
    kafka,
    sleep: pause,
    broker: { faults: { setRequestFilter: (_fault: Fault, test: typeof matches) => (matches = test) } },
    traffic,
    async produceInput() {
      await pause(feedingMs);
      sink.endOffset = 1 + (await produceBatch({ topic: 'orders', partition: 0, leader: -1 }, PORTION, kafka));
    },
    async suspendApplicationWhile(wait: () => Promise<void>) {
      isSuspended = true;
      await wait();
      isSuspended = false;
    },
  } as unknown as ApplicationTrialRun;
  const timer = new CommitTimer(trial, { now: () => sink.nowMs } as Clock, measuredIntervalMs);
  if (measuresAgain) await timer.measureAgain(waitForCommit);
  const misplaced = await timer.produceBeforeCommit(PORTION, () => more, { hits } as unknown as Fault, phaseMs / collectMs);
  await pause(2 * INTERVAL_MS);
  return { leftMs: hits[0], misplaced: misplaced ?? timer.explainLateCommit(hitAtMs) };
}

describe('A commit on a timer', () => {
  let broker: Broker;
  before(async () => void (broker = await Broker.start({ port: 0, topics: { orders: 1 } })));
  after(() => broker.stop());

  for (const [collectMs, workMs] of [
    [10, 100],
    [500, 500],
    [1000, 1000],
  ] as const)
    it(`is struck well within the work of a sink that collects for ${collectMs} ms, whenever its batches begin`, async () => {
      for (let phaseMs = 1; phaseMs < collectMs; phaseMs += collectMs / 10) {
        const { leftMs, misplaced } = await struck(broker, collectMs, workMs, phaseMs);
        expect(leftMs, `at ${phaseMs} ms`).to.be.above(workMs / 5);
        expect(misplaced).to.equal(undefined);
      }
    });

  it('is misplaced if the input runs out, or if the records or the kill come late', async () => {
    expect((await struck(broker, 500, 500, 20, { more: [] })).misplaced).to.include('too short');
    expect((await struck(broker, 500, 500, 20, { feedingMs: 300 })).misplaced).to.include('too busy');
    expect((await struck(broker, 500, 500, 20, { stallMs: 600 })).misplaced).to.include('too busy');
  });

  it('is misplaced if a pause has distorted its interval, and struck within the work after a second measurement', async () => {
    for (const measuredIntervalMs of [6000, 7000, 8000]) {
      const first = await struck(broker, 10, 100, 1, { measuredIntervalMs });
      expect(first.leftMs, `${measuredIntervalMs} ms`).to.be.at.most(0);
      expect(first.misplaced).to.include('did not come at the measured times');

      const second = await struck(broker, 10, 100, 1, { measuredIntervalMs, measuresAgain: true });
      expect(second.leftMs, `${measuredIntervalMs} ms`).to.be.above(20);
      expect(second.misplaced).to.equal(undefined);
    }
  });

  it('leaves its event without a verdict only if all its strikes are misplaced', () => {
    const late = { strike: { strikePoint: { description: 'after a commit' } }, mistimingReason: 'it was late' } as StrikeHit;
    const elsewhere = { strike: { strikePoint: {} } } as StrikeHit;
    expect(explainMistimedStrikes([elsewhere, late])).to.equal('no strike came as planned after a commit, because it was late');
    expect(explainMistimedStrikes([late, { ...late, mistimingReason: undefined }])).to.equal(undefined);
  });
});
