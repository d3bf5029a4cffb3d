import { expect } from 'chai';
import { readIndexEntriesAround, IndexEntries, readIndexEntries } from '../../../src/log/indexes/index-entries.ts';
import { OFFSET_ENTRY_SIZE, OffsetIndex } from '../../../src/log/indexes/offset-index.ts';
import { FakeFiles } from '../../sim/fake-files.ts';

function indexOf(baseOffset: number, entries: readonly (readonly [number, number])[]): OffsetIndex {
  const index = new OffsetIndex(baseOffset);
  for (const [offset, position] of entries) index.append(offset, position);
  return index;
}

describe('OffsetIndex', () => {
  const index = indexOf(100, [
    [104, 50],
    [110, 90],
    [120, 200],
  ]);

  it('finds the last entry at or below an offset', () => {
    expect(index.lookup(103)).to.deep.equal({ offset: 100, position: 0 });
    expect(index.lookup(104)).to.deep.equal({ offset: 104, position: 50 });
    expect(index.lookup(119)).to.deep.equal({ offset: 110, position: 90 });
    expect(index.lookup(Number.MAX_SAFE_INTEGER)).to.deep.equal({ offset: 120, position: 200 });
  });

  it('has relative offsets and positions in its file', () => {
    expect(index.entries.toBuffer().toString('hex')).to.equal('00000004000000320000000a0000005a00000014000000c8');
  });

  it('accepts only rising offsets', () => {
    expect(() => indexOf(0, [[5, 10]]).append(5, 20)).to.throw('offset 5 after 5');
    expect(() => indexOf(0, [[5, 10]]).append(4, 20)).to.throw('offset 4 after 5');
  });

  it('keeps the entries below an offset when truncated', () => {
    const cut = indexOf(100, [
      [104, 50],
      [110, 90],
    ]);
    cut.truncateTo(110);
    expect(cut.count).to.equal(1);
    cut.truncateTo(100);
    expect(cut.count).to.equal(0);
  });

  it('is invalid if its offsets fall, or if an entry points beyond the log', () => {
    expect(index.isValid(201)).to.equal(true);
    expect(index.isValid(200)).to.equal(false);
    const bytes = Buffer.from('0000000a0000005a0000000400000064', 'hex');
    expect(new OffsetIndex(0, new IndexEntries(OFFSET_ENTRY_SIZE, bytes, 2)).isValid(1000)).to.equal(false);
  });

  it('gives the same results from a file with preallocated zeros', () => {
    const large = new OffsetIndex(7);
    for (let i = 1; i <= 3000; i++) large.append(7 + i * 3, i * 11);
    const files = new FakeFiles();
    files.makeDirectory('/d');
    files.writeFile('/d/i', Buffer.concat([large.entries.toBuffer(), Buffer.alloc(8000)]));
    const file = files.open('/d/i', 'read');
    for (const offset of [0, 7, 9, 10, 11, 500, 5000, 9006, 9007, 9008, 100_000]) {
      const found = readIndexEntriesAround(file, OFFSET_ENTRY_SIZE, (bytes, at) => bytes.readInt32BE(at), offset - 7);
      expect(new OffsetIndex(7, found).lookup(offset), String(offset)).to.deep.equal(large.lookup(offset));
    }
    for (const position of [0, 11, 12, 5621, 5632, 5633, 16_500, 32_989, 33_000, 33_001]) {
      const found = readIndexEntriesAround(file, OFFSET_ENTRY_SIZE, (bytes, at) => bytes.readInt32BE(at + 4), position - 1);
      expect(new OffsetIndex(7, found).findUpperBoundOffset(position), String(position)).to.equal(
        large.findUpperBoundOffset(position),
      );
    }
    expect(readIndexEntries(files, '/d/i', OFFSET_ENTRY_SIZE)?.count).to.equal(3000);
  });

  it('is undefined if its file is missing or has a wrong size', () => {
    const files = new FakeFiles();
    files.makeDirectory('/d');
    expect(readIndexEntries(files, '/d/i', OFFSET_ENTRY_SIZE)).to.equal(undefined);
    files.writeFile('/d/i', Buffer.alloc(9));
    expect(readIndexEntries(files, '/d/i', OFFSET_ENTRY_SIZE)).to.equal(undefined);
  });
});

describe('The positions of an offset index', () => {
  it('lead to the entry before or after a position', () => {
    const index = indexOf(100, [
      [100, 50],
      [110, 90],
    ]);
    const positions = [49, 50, 51, 90, 91];
    expect(positions.map((position) => index.findFloorPosition(position))).to.deep.equal([0, 50, 50, 90, 90]);
    expect(positions.map((position) => index.findUpperBoundOffset(position))).to.deep.equal([100, 100, 110, 110, undefined]);
  });

  it('have to rise strictly, like the offsets', () => {
    const isSane = (offset: number, position: number): boolean => {
      const bytes = Buffer.from(Int32Array.of(4, 50, offset, position).buffer).swap32();
      return new OffsetIndex(100, new IndexEntries(OFFSET_ENTRY_SIZE, bytes, 2)).isValid(1000);
    };
    expect([isSane(5, 51), isSane(4, 51), isSane(5, 50)]).to.deep.equal([true, false, false]);
  });
});
