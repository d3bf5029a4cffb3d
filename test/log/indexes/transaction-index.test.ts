import { expect } from 'chai';
import {
  type AbortedTransaction,
  collectOverlappingAbortedTransactions,
  formatTransactionIndex,
  parseTransactionIndex,
  clampLastStableOffsets,
} from '../../../src/log/indexes/transaction-index.ts';

describe('Transaction index', () => {
  const entries = [
    { producerId: 6, firstOffset: 4, lastOffset: 7, lastStableOffset: 8 },
    { producerId: 9, firstOffset: 16, lastOffset: 19, lastStableOffset: 20 },
  ];

  it('has the same format as in Apache Kafka', () => {
    const bytes = formatTransactionIndex(entries);
    expect(bytes.length).to.equal(68);
    expect(bytes.subarray(0, 34).toString('hex')).to.equal(
      '00000000000000000006000000000000000400000000000000070000000000000008',
    );
    expect(parseTransactionIndex(bytes, 0)).to.deep.equal(entries);
  });

  it('ignores a torn entry, and is undefined if it belongs to an earlier segment or has another version', () => {
    const bytes = formatTransactionIndex(entries);
    expect(parseTransactionIndex(bytes.subarray(0, 60), 0)).to.deep.equal(entries.slice(0, 1));
    expect(parseTransactionIndex(bytes, 8)).to.equal(undefined);
    bytes.writeInt16BE(1, 0);
    expect(parseTransactionIndex(bytes, 0)).to.equal(undefined);
  });

  it('returns the transactions that a consumer needs, and whether later segments can have more', () => {
    const collect = (from: number, to: number): [number[], boolean] => {
      const found: AbortedTransaction[] = [];
      const complete = collectOverlappingAbortedTransactions(entries, from, to, found);
      return [found.map((each) => each.producerId), complete];
    };
    expect(collect(0, 3)).to.deep.equal([[], true]);
    expect(collect(0, 4)).to.deep.equal([[], true]);
    expect(collect(0, 5)).to.deep.equal([[6], true]);
    expect(collect(8, 17)).to.deep.equal([[9], true]);
    expect(collect(7, 100)).to.deep.equal([[6, 9], false]);
  });

  it('returns all aborted transactions even if an Apache Kafka follower has written the index', () => {
    const written = [
      { producerId: 5, firstOffset: 73, lastOffset: 81, lastStableOffset: 108 },
      { producerId: 5, firstOffset: 82, lastOffset: 90, lastStableOffset: 108 },
    ];
    const found: AbortedTransaction[] = [];
    collectOverlappingAbortedTransactions(clampLastStableOffsets(written), 73, 100, found);
    expect(found.map(({ firstOffset }) => firstOffset)).to.deep.equal([73, 82]);
  });

  it('is undefined if it has impossible numbers', () => {
    const bytes = formatTransactionIndex([{ producerId: 7, firstOffset: 1, lastOffset: 3, lastStableOffset: 4 }]);
    expect(parseTransactionIndex(bytes, 0)).to.have.length(1);
    for (const at of [2, 10, 18, 26]) {
      const damaged = Buffer.from(bytes);
      damaged[at] = 65;
      expect(parseTransactionIndex(damaged, 0), `byte ${at}`).to.equal(undefined);
    }
  });
});

describe('The bounds of a transaction index', () => {
  const entry = { producerId: 0, firstOffset: 0, lastOffset: 7, lastStableOffset: 8 };

  it('include a marker at the base offset, but no negative number or version', () => {
    expect(parseTransactionIndex(formatTransactionIndex([entry]), 7)).to.deep.equal([entry]);
    expect(parseTransactionIndex(formatTransactionIndex([{ ...entry, firstOffset: -1 }]), 7)).to.equal(undefined);
    expect(parseTransactionIndex(formatTransactionIndex([entry]).fill(0xff, 0, 2), 7)).to.equal(undefined);
  });

  it('end a search as soon as the last stable offset has reached its end', () => {
    expect([7, 8, 9].filter((to) => collectOverlappingAbortedTransactions([entry], 0, to, []))).to.deep.equal([7, 8]);
  });
});
