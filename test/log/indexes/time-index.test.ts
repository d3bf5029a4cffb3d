import { expect } from 'chai';
import { readIndexEntriesAround, IndexEntries } from '../../../src/log/indexes/index-entries.ts';
import { TIME_ENTRY_SIZE, TimeIndex } from '../../../src/log/indexes/time-index.ts';
import { readInt64 } from '../../../src/wire/int64.ts';
import { FakeFiles } from '../../sim/fake-files.ts';

describe('TimeIndex', () => {
  function sample(): TimeIndex {
    const index = new TimeIndex(10);
    index.maybeAppend(1000, 12);
    index.maybeAppend(2000, 20);
    return index;
  }

  it('accepts only greater timestamps', () => {
    const index = sample();
    index.maybeAppend(2000, 30);
    index.maybeAppend(1500, 40);
    expect(index.count).to.equal(2);
    expect(index.lastEntry).to.deep.equal({ timestamp: 2000, offset: 20 });
  });

  it('finds the last entry at or below a timestamp', () => {
    expect(sample().lookup(999)).to.deep.equal({ timestamp: -1, offset: 10 });
    expect(sample().lookup(1999)).to.deep.equal({ timestamp: 1000, offset: 12 });
    expect(sample().lookup(2000)).to.deep.equal({ timestamp: 2000, offset: 20 });
  });

  it('has timestamps and relative offsets in its file', () => {
    expect(sample().entries.toBuffer().toString('hex')).to.equal('00000000000003e80000000200000000000007d00000000a');
  });

  it('keeps the entries below an offset when truncated', () => {
    const index = sample();
    index.truncateTo(20);
    expect(index.lastEntry).to.deep.equal({ timestamp: 1000, offset: 12 });
    index.truncateTo(12);
    expect(index.lastEntry).to.deep.equal({ timestamp: -1, offset: 10 });
  });

  it('gives the same results from a file, with timestamps beyond 2^32', () => {
    const large = new TimeIndex(0);
    for (let i = 1; i <= 2000; i++) large.maybeAppend(1_700_000_000_000 + i * 10, i);
    const files = new FakeFiles();
    files.makeDirectory('/d');
    files.writeFile('/d/t', Buffer.concat([large.entries.toBuffer(), Buffer.alloc(120)]));
    const file = files.open('/d/t', 'read');
    for (const ahead of [0, 10, 15, 9999, 20_000, 50_000]) {
      const timestamp = 1_700_000_000_000 + ahead;
      const found = readIndexEntriesAround(file, TIME_ENTRY_SIZE, readInt64, timestamp);
      expect(new TimeIndex(0, found).lookup(timestamp)).to.deep.equal(large.lookup(timestamp));
    }
  });
});

describe('The order of a time index', () => {
  it('refuses a lower offset, but not the same one', () => {
    const index = new TimeIndex(10);
    index.maybeAppend(1000, 12);
    expect(() => index.maybeAppend(1001, 11)).to.throw('offset 11 after 12');
    index.maybeAppend(2 ** 60, 12);
    expect(index.lastEntry).to.deep.equal({ timestamp: 2 ** 60, offset: 12 });
  });

  it('is valid only if both columns rise, from the base offset on', () => {
    const isSane = (...entries: readonly (readonly [timestamp: number, relativeOffset: number])[]): boolean => {
      const bytes = Buffer.from(Int32Array.from(entries.flatMap((entry) => [0, ...entry])).buffer).swap32();
      return new TimeIndex(10, new IndexEntries(TIME_ENTRY_SIZE, bytes, entries.length)).isValid();
    };
    expect([-1, 0, 1].filter((offset) => isSane([5, offset]))).to.deep.equal([0, 1]);
    expect([4, 5, 6].filter((timestamp) => isSane([5, 2], [timestamp, 3]))).to.deep.equal([6]);
    expect([1, 2, 3].filter((offset) => isSane([5, 2], [6, offset]))).to.deep.equal([3]);
  });
});
