import { expect } from 'chai';
import { allocateFairShares } from '../../src/lab/messages/following.ts';

describe('the limit of live messages', () => {
  it('is divided fairly between partitions', () => {
    expect(allocateFairShares([3, 0, 5], 10)).to.deep.equal([3, 0, 5]);
    expect(allocateFairShares([100, 2, 100], 10)).to.deep.equal([4, 2, 4]);
    expect(allocateFairShares([7, 7, 7], 2).reduce((sum, share) => sum + share)).to.equal(2);
    expect(allocateFairShares([5], Number.POSITIVE_INFINITY)).to.deep.equal([5]);
  });
});
