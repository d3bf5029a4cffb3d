/** The in-sync replicas (ISR) of a leader: when the high watermark advances, and which replicas are added and removed. */
import { expect } from 'chai';
import { IsrTracker } from '../../src/partition/in-sync-set.ts';

const LAG_MS = 1000;
const all = (): boolean => true;

class Leader {
  readonly set = new IsrTracker(1);
  nowMs = 0;
  endOffset = 0;
  highWatermark = 0;
  epochStartOffset = 0;
  epochs = { leaderEpoch: 1, partitionEpoch: 1 };
  minInsyncReplicas = 1;

  constructor(isr: readonly number[] = [1, 2, 3]) {
    this.lead(isr, true);
  }

  lead(isr: readonly number[], isNewEpoch = false): void {
    this.set.applyLeaderAndIsr({ leader: 1, ...this.epochs, replicas: [1, 2, 3], isr }, isNewEpoch, this.nowMs);
  }

  /** Applies an ISR that the controller has recorded. */
  record(isr: readonly number[]): void {
    this.epochs = { ...this.epochs, partitionEpoch: this.epochs.partitionEpoch + 1 };
    this.lead(isr);
  }

  fetch(brokerId: number, fetchOffset: number, isEligible = all) {
    this.set.recordFollowerFetch({ brokerId, brokerEpoch: 7, fetchOffset, startOffset: 0 }, this.endOffset, this.nowMs);
    const { endOffset, highWatermark, epochStartOffset } = this;
    const proposal = this.set.proposeExpansion(
      brokerId,
      { startOffset: 0, endOffset, highWatermark, epochStartOffset },
      isEligible,
    );
    this.commit(isEligible);
    return proposal;
  }

  commit(isEligible = all): number {
    const { endOffset, minInsyncReplicas, nowMs } = this;
    const offset = this.set.computeHighWatermark({
      endOffset,
      minInsyncReplicas,
      maxLagMs: LAG_MS,
      nowMs,
      isEligibleForIsr: isEligible,
    });
    this.highWatermark = Math.max(this.highWatermark, offset ?? 0);
    return this.highWatermark;
  }
}

describe('The ISR', () => {
  it('commits the records that all of its replicas have', () => {
    const leader = new Leader();
    leader.endOffset = 10;
    expect(leader.commit()).to.equal(0);
    leader.fetch(2, 10);
    leader.fetch(3, 4);
    expect(leader.highWatermark).to.equal(4);
    leader.fetch(3, 10);
    expect(leader.highWatermark).to.equal(10);
  });

  it('removes a lagging replica, but waits for it until the controller has recorded the removal', () => {
    const leader = new Leader();
    leader.endOffset = 10;
    leader.fetch(2, 10);
    leader.nowMs = LAG_MS;
    leader.fetch(2, 10);
    expect(leader.set.proposeShrink(10, LAG_MS, leader.nowMs), 'at the limit').to.equal(undefined);
    leader.nowMs = LAG_MS + 1;
    leader.fetch(2, 10);
    const proposal = leader.set.proposeShrink(10, LAG_MS, leader.nowMs);
    expect(proposal).to.deep.equal({ isr: [1, 2], leaderEpoch: 1, partitionEpoch: 1 });
    expect(leader.commit()).to.equal(0);
    expect(leader.set.proposeShrink(10, LAG_MS, leader.nowMs), 'one change at a time').to.equal(undefined);
    leader.record([1, 2]);
    expect(leader.commit()).to.equal(10);
  });

  it('keeps a replica that has all records, however long ago it sent its last fetch', () => {
    const leader = new Leader();
    leader.fetch(2, 0);
    leader.nowMs = 100 * LAG_MS;
    expect(leader.set.proposeShrink(0, LAG_MS, leader.nowMs)?.isr, '3 has never fetched').to.deep.equal([1, 2]);
  });

  it('adds a replica that has reached the high watermark and the epoch start offset, and immediately waits for it', () => {
    const leader = new Leader([1, 2]);
    leader.endOffset = 10;
    leader.epochStartOffset = 8;
    leader.fetch(2, 7);
    expect(leader.highWatermark).to.equal(7);
    expect(leader.fetch(3, 6), 'below the high watermark').to.equal(undefined);
    expect(leader.fetch(3, 7), 'before the epoch').to.equal(undefined);
    expect(
      leader.fetch(3, 8, () => false),
      'fenced',
    ).to.equal(undefined);
    expect(leader.fetch(3, 8)?.isr).to.deep.equal([1, 2, 3]);
    leader.endOffset = 20;
    leader.fetch(2, 20);
    expect(leader.highWatermark, 'the new member counts before it is recorded').to.equal(8);
  });

  it('commits nothing while it is smaller than min.insync.replicas', () => {
    const leader = new Leader([1]);
    leader.minInsyncReplicas = 2;
    leader.endOffset = 5;
    expect(leader.commit()).to.equal(0);
    leader.record([1, 2]);
    leader.fetch(2, 5);
    expect(leader.highWatermark).to.equal(5);
  });

  it('ignores the old offsets of followers in a new epoch, because the followers may have been truncated', () => {
    const leader = new Leader();
    leader.endOffset = 10;
    for (const id of [2, 3]) leader.fetch(id, 10);
    leader.endOffset = 12;
    leader.epochs = { leaderEpoch: 2, partitionEpoch: 2 };
    leader.lead([1, 2, 3], true);
    expect(leader.set.followers.get(2)?.endOffset).to.equal(-1);
    expect(leader.commit(), 'never back').to.equal(10);
    expect(
      leader.set.computeHighWatermark({ endOffset: 12, minInsyncReplicas: 1, maxLagMs: LAG_MS, nowMs: 0, isEligibleForIsr: all }),
    ).to.equal(undefined);
  });

  it('stays unchanged if the controller rejects a change', () => {
    const leader = new Leader([1, 2]);
    const proposal = leader.fetch(3, 0);
    if (proposal === undefined) throw new Error('replica 3 was not added');
    leader.set.discardProposal(proposal);
    expect([leader.set.hasPendingProposal, leader.set.isr]).to.deep.equal([false, [1, 2]]);
    expect(leader.fetch(3, 0)?.isr).to.deep.equal([1, 2, 3]);
  });

  for (const [fetchOffset, caughtUpMs] of [
    [9, 0],
    [10, 100],
    [19, 100],
    [20, 200],
    [21, 200],
  ] as const) {
    it(`counts a follower at ${fetchOffset} as caught up at ${caughtUpMs} ms if the log ended at 10 and then at 20`, () => {
      const leader = new Leader();
      Object.assign(leader, { nowMs: 100, endOffset: 10 }).fetch(2, 0);
      Object.assign(leader, { nowMs: 200, endOffset: 20 }).fetch(2, fetchOffset);
      expect(leader.set.followers.get(2)?.lastCaughtUpMs).to.equal(caughtUpMs);
    });
  }

  for (const [nowMs, isEligible, highWatermark] of [
    [LAG_MS, true, 0],
    [LAG_MS + 1, true, 10],
    [0, false, 10],
  ] as const) {
    it(`commits ${highWatermark} of 10 records ${nowMs} ms after ${isEligible ? 'a live' : 'a fenced'} outsider had caught up`, () => {
      const leader = new Leader([1]);
      leader.fetch(2, 0, () => false);
      Object.assign(leader, { nowMs, endOffset: 10 });
      expect(leader.commit(() => isEligible)).to.equal(highWatermark);
    });
  }

  it('adds only a replica outside it that has reached the high watermark, and one at a time', () => {
    const leader = Object.assign(new Leader([1]), { endOffset: 10, highWatermark: 10 });
    expect([leader.fetch(4, 10), leader.fetch(2, 9)]).to.deep.equal([undefined, undefined]);
    expect(leader.fetch(2, 10)?.isr).to.deep.equal([1, 2]);
    expect(leader.fetch(3, 10)).to.equal(undefined);

    leader.record([1, 2]);
    expect(leader.fetch(2, 10)).to.equal(undefined);
  });

  it('waits for a proposed replica until a later partition epoch, however long it lags', () => {
    const leader = new Leader([1]);
    leader.fetch(2, 0);
    Object.assign(leader, { nowMs: 2 * LAG_MS, endOffset: 10 }).lead([1]);
    leader.set.discardProposal({ isr: [1, 3], leaderEpoch: 1, partitionEpoch: 0 });
    expect([leader.set.hasPendingProposal, leader.commit()]).to.deep.equal([true, 0]);

    leader.record([1]);
    expect(leader.commit()).to.equal(10);
  });

  it('removes silent replicas whose logs end before or after that of the leader', () => {
    const leader = new Leader();
    leader.fetch(2, 9);
    leader.fetch(3, 11);
    expect(leader.set.proposeShrink(10, LAG_MS, LAG_MS + 1)?.isr).to.deep.equal([1]);
  });

  it('commits up to its slowest replica, whichever that is', () => {
    for (const offsets of [
      [4, 7],
      [7, 4],
    ]) {
      const leader = Object.assign(new Leader(), { endOffset: 10 });
      for (const [index, offset] of offsets.entries()) leader.fetch(index + 2, offset);
      expect(leader.highWatermark).to.equal(4);
    }
  });
});
