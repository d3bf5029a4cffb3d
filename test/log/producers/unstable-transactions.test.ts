import { expect } from 'chai';
import { UnstableTransactions } from '../../../src/log/producers/unstable-transactions.ts';

describe('Unstable transactions', () => {
  it('have the first offset of the oldest transaction until its marker is below the high watermark', () => {
    const transactions = new UnstableTransactions();
    expect(transactions.firstOffset).to.equal(undefined);
    transactions.begin({ producerId: 1, firstOffset: 10 });
    transactions.begin({ producerId: 2, firstOffset: 12 });
    transactions.end({ producerId: 1, firstOffset: 10, lastOffset: 20, isAborted: false });
    transactions.onHighWatermark(19);
    transactions.onHighWatermark(20);
    expect(transactions.firstOffset).to.equal(10);
    transactions.onHighWatermark(21);
    expect(transactions.firstOffset).to.equal(12);
    transactions.end({ producerId: 2, firstOffset: 12, lastOffset: 21, isAborted: true });
    expect(transactions.isEmpty).to.equal(false);
    transactions.onHighWatermark(22);
    expect(transactions.isEmpty).to.equal(true);
  });

  it('return the last stable offset for the moment after a transaction ends', () => {
    const transactions = new UnstableTransactions();
    transactions.begin({ producerId: 1, firstOffset: 10 });
    const ended = { producerId: 1, firstOffset: 10, lastOffset: 20, isAborted: false };
    expect(transactions.computeLastStableOffsetAfter(ended)).to.equal(21);
    transactions.begin({ producerId: 2, firstOffset: 12 });
    expect(transactions.computeLastStableOffsetAfter(ended)).to.equal(12);
  });

  it('may end after their first batches were deleted', () => {
    const transactions = new UnstableTransactions();
    transactions.end({ producerId: 1, firstOffset: 3, lastOffset: 5, isAborted: true });
    expect(transactions.firstOffset).to.equal(3);
    transactions.onHighWatermark(6);
    expect(transactions.firstOffset).to.equal(undefined);
  });
});
