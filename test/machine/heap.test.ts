import { expect } from 'chai';
import { Heap } from '../../src/machine/heap.ts';

describe('a heap', () => {
  it('returns its items in order, and then nothing', () => {
    const items = [5, 1, 8, 3, 9, 2, 7, 4, 6, 0];
    const heap = new Heap<{ rank: number }>(
      (a, b) => a.rank < b.rank,
      items.map((rank) => ({ rank })),
    );
    expect(items.map(() => heap.pop()?.rank)).to.deep.equal(items.toSorted((a, b) => a - b));
    expect([heap.pop(), heap.first]).to.deep.equal([undefined, undefined]);
  });

  it('returns items of equal rank in the order of java.util.PriorityQueue', () => {
    const items = ['a', 'b', 'c', 'd'];
    const heap = new Heap(() => false, items);
    expect(items.map(() => heap.pop())).to.deep.equal(['a', 'd', 'c', 'b']);
  });
});
