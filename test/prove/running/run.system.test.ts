/** Derives the interval of a service's commit timer from the requests of its first run. */
import { expect } from 'chai';
import { computeBaselineStats, type RunResult } from '../../../src/prove/running/run.ts';

const commit = (timeMs: number, committedOffset: number, connectionId = 1) => ({
  api: 'OffsetCommit',
  timeMs,
  connectionId,
  request: { groupId: 'sink', topics: [{ name: 'orders', partitions: [{ partitionIndex: 0, committedOffset }] }] },
});

/** The first chunk is committed at 10 s, and the second chunk arrives 300 ms later. */
function intervalOf(...laterCommits: readonly object[]): number {
  const inputChunks = [9500, 10_300].map((timeMs) => ({ timeMs, count: 6 }));
  const requests = [commit(10_000, 6), ...laterCommits];
  const run = { requests, inputChunks, outputs: [], inputPartitionCountByTopic: new Map() };
  return computeBaselineStats([run as unknown as RunResult], () => true).commitIntervalMs;
}

describe('The commit interval of a baseline', () => {
  it('is the time between two commits with progress, in whole seconds', () => {
    expect(intervalOf(commit(15_040, 12))).to.equal(5000);
  });

  it('is 0 if the service commits as soon as it has its input', () => {
    expect(intervalOf(commit(10_350, 12))).to.equal(0);
  });

  it('is shorter if a commit without progress shows that the input has missed the timer', () => {
    expect(intervalOf(commit(11_020, 6), commit(11_990, 12))).to.equal(1000);
    expect(intervalOf(commit(12_000, 6), commit(14_000, 6), commit(16_000, 12))).to.equal(2000);
  });

  it('ignores the commits of other consumers, and those that fit no timer', () => {
    expect(intervalOf(commit(14_000, 6, 2), commit(15_000, 12))).to.equal(5000);
    expect(intervalOf(commit(13_000, 6), commit(15_000, 12))).to.equal(5000);
    expect(intervalOf(commit(14_900, 6), commit(15_000, 12))).to.equal(5000);
  });
});
