import { expect } from 'chai';
import { CorruptBatch } from '../../../src/log/segments/corrupt-batch.ts';
import { listFileNames } from '../../../src/log/lifecycle/recovery.ts';
import { INDEX_SUFFIXES } from '../../../src/log/indexes/segment-indexes.ts';
import { formatOffsetAsFileNamePrefix } from '../../../src/log/segments/segment-names.ts';
import type { Segment } from '../../../src/log/segments/segment.ts';
import { StorageFailure } from '../../../src/world/files.ts';
import { VirtualClock } from '../../../src/world/virtual-clock.ts';
import { legacyBatch } from '../../support/legacy-batch.ts';
import { batch, BATCH_BYTES, batchesAt, DIRECTORY, segmentPath, segmentWith, shortestAt, storedAt } from '../log-fixture.ts';

const stamped = (...timestamps: readonly number[]): Buffer =>
  Buffer.concat(timestamps.map((timestamp, offset) => storedAt(offset, batch({ timestamp }))));

const truncateTo = (segment: Segment, nextOffset: number): void =>
  segment.truncateAtPosition({ position: segment.findPositionOfOffset(nextOffset, segment.size), nextOffset });

describe('A segment', () => {
  it('counts bytes as checked only without a gap from its start', () => {
    const segment = segmentWith(batchesAt(0));
    for (const [from, to] of [
      [0, 10],
      [10, 20],
      [0, 5],
      [21, 30],
    ] as const)
      segment.markRangeVerified(from, to);
    expect([20, 21].map((to) => segment.isVerifiedUpTo(to))).to.deep.equal([true, false]);
  });

  it('measures its age from the first timestamp in its file, or from its creation if there is none', () => {
    const clock = new VirtualClock(5000);
    const segments = [stamped(0, 7), stamped(30), stamped(-1, 7), shortestAt(0), legacyBatch([0], 'none', 40n)].map((bytes) =>
      segmentWith(bytes, 0, clock),
    );
    clock.advanceNow(3);
    expect(segments.map((segment) => segment.computeAgeForRollMs(100))).to.deep.equal([100, 70, 3, 3, 60]);
  });

  it('counts as new only after a truncation that empties it', () => {
    const clock = new VirtualClock(5000);
    const segment = segmentWith(stamped(-1, -1), 0, clock);
    clock.advanceNow(3);
    truncateTo(segment, 1);
    expect(segment.computeAgeForRollMs(-1)).to.equal(3);
    truncateTo(segment, 0);
    expect(segment.computeAgeForRollMs(-1)).to.equal(0);
  });

  it('finds the first batch with the greatest remaining timestamp after a truncation', () => {
    const segment = segmentWith(stamped(0, 7, 7, 3, 9));
    truncateTo(segment, 4);
    expect(segment.indexes.getMaxTimestampEntry()).to.deep.equal({ timestamp: 7, offset: 1 });
    truncateTo(segment, 1);
    expect(segment.getLargestTimestamp()).to.equal(0);
    truncateTo(segment, 0);
    expect(segment.getLargestTimestamp(), 'the modification time').to.equal(5000);
  });

  it('is empty throughout only with an empty log file, two empty indexes and no transaction index', () => {
    const isEmptyWith = (suffix?: string): boolean => {
      const segment = segmentWith(Buffer.alloc(suffix === '.log' ? 1 : 0));
      for (const index of ['.index', '.timeindex']) segment.files.writeFile(segment.pathOf(index), '');
      if (suffix !== undefined) segment.files.writeFile(segment.pathOf(suffix), 'x');
      return segment.areAllFilesEmpty();
    };
    expect([undefined, '.log', ...INDEX_SUFFIXES].filter(isEmptyWith)).to.deep.equal([undefined]);
  });

  it('refuses a range of its deleted file once the file is being removed, is gone or is another one', () => {
    const replace = (segment: Segment): void => {
      segment.files.remove(segment.path);
      segment.files.writeFile(segment.path, 'other');
    };
    for (const lose of [(segment: Segment) => segment.markFilesRemoved(), replace]) {
      const segment = segmentWith(batchesAt(0));
      expect(segment.renameToDeleted()).to.deep.equal([`${formatOffsetAsFileNamePrefix(0)}.log.deleted`]);
      segment.rename('');
      expect(segment.path).to.equal(segmentPath(0, '.log.deleted'));
      lose(segment);
      expect(() => segment.createFileRange(0, 1, () => false).hold()).to.throw(StorageFailure, 'file.delete.delay.ms');
    }
  });

  it('stays deleted if that happens while its shared file is copied', async () => {
    const segment = segmentWith(batchesAt(0));
    const copying = segment.breakHardLink();
    const names = segment.renameToDeleted();
    await copying;
    expect(listFileNames(segment.files, DIRECTORY)).to.deep.equal(names);
  });
});

describe('A segment with an index', () => {
  /** Each batch after the first has an index entry. The lengths of the `damaged` ones exceed the file. */
  function indexed(count: number, damaged: readonly number[] = []): Segment {
    const bytes = batchesAt(...Array.from({ length: count }, (_, i) => 2 * i));
    const segment = segmentWith(Buffer.alloc(0));
    segment.indexAppendedBatches(bytes, 1);
    for (const index of damaged) bytes.writeInt32BE(1_000_000, index * BATCH_BYTES + 8);
    segment.files.writeFile(segment.path, bytes);
    return segment;
  }

  it('finds the batches and the end after a damaged batch', () => {
    const segment = indexed(3, [0]);
    expect([segment.findScanStartPosition(3), segment.readNextOffset()]).to.deep.equal([BATCH_BYTES, 5]);
    expect(() => segment.findPositionOfOffset(1, segment.size)).to.throw(CorruptBatch);
  });

  it('ends before a last batch that is torn or has an impossible offset', () => {
    const segment = indexed(3, [2]);
    expect(segment.findPositionOfOffset(3, segment.size)).to.equal(segment.size);
    segment.files.writeFile(segment.path, Buffer.concat([batchesAt(0, 2), storedAt(4).fill(0x80, 23, 24)]));
    expect(segment.readNextOffset()).to.equal(3);
  });

  it('ignores the index entries of batches that are not written yet', () => {
    const segment = indexed(3);
    expect(segment.findPositionOfOffset(1, BATCH_BYTES)).to.equal(BATCH_BYTES);
  });

  it('syncs its aborted transactions even without its other indexes', async () => {
    const segment = indexed(2);
    segment.indexes.addAbortedTransaction({ producerId: 1, firstOffset: 0, lastOffset: 2, lastStableOffset: 3 });
    await segment.sync({ withIndexes: false });
    expect(listFileNames(segment.files, DIRECTORY).map((name) => name.slice(20))).to.deep.equal(['.log', '.txnindex']);
    expect(segment.isHardLinked).to.equal(false);
  });
});
