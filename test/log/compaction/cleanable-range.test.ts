import { expect } from 'chai';
import {
  computeCleanableRange,
  groupSegmentsBySize,
  selectSegmentsInRange,
} from '../../../src/log/compaction/cleanable-range.ts';
import type { Segment } from '../../../src/log/segments/segment.ts';
import { type CompactedFixture, NOW, openCompacted, put } from './compacted-log.ts';

/**
 * Opens a log with inactive segments at offsets 0, 2 and 4, and the active segment at 6. Each record is one second newer than the
 * previous one.
 */
async function fourSegments(config = {}): Promise<CompactedFixture> {
  const fixture = await openCompacted(config);
  for (let n = 0; n < 8; n += 2) {
    if (n > 0) fixture.log.roll();
    await put(fixture.log, [
      { key: 'a', value: '1', timestamp: NOW + n * 1000 },
      { key: 'b', value: '1', timestamp: NOW + n * 1000 + 1000 },
    ]);
  }
  return fixture;
}

const bounds = ({ log }: CompactedFixture, noted?: number, nowMs = NOW + 8000): (number | boolean)[] => {
  const { firstDirtyOffset, firstUncleanableOffset, needsOffsetReset } = computeCleanableRange(log, noted, nowMs);
  return [firstDirtyOffset, firstUncleanableOffset, needsOffsetReset];
};

describe('The cleanable range', () => {
  it('begins at the cleaner offset, or at the log start offset if there is none, and ends at the active segment', async () => {
    const fixture = await fourSegments();
    expect(bounds(fixture)).to.deep.equal([0, 6, false]);
    expect(bounds(fixture, 4)).to.deep.equal([4, 6, false]);
    expect(bounds(fixture, 6)).to.deep.equal([6, 6, false]);
  });

  it('begins at the log start offset if the cleaner offset is outside the log', async () => {
    const fixture = await fourSegments();
    fixture.log.advanceLogStartOffset(3);
    expect(bounds(fixture, 2)).to.deep.equal([3, 6, true]);
    expect(bounds(fixture, 3)).to.deep.equal([3, 6, false]);
    expect(bounds(fixture, 9)).to.deep.equal([3, 6, true]);
    expect(bounds(fixture, 8)).to.deep.equal([8, 6, false]);
  });

  it('ends before the segment with the last stable offset, or with a record younger than min.compaction.lag.ms', async () => {
    const fixture = await fourSegments();
    fixture.log.setHighWatermark(3);
    expect(bounds(fixture)).to.deep.equal([0, 2, false]);
    fixture.log.setHighWatermark(8);
    fixture.log.updateConfig({ ...fixture.log.config, minCompactionLagMs: 4000 });
    expect(bounds(fixture, undefined, NOW + 8000)).to.deep.equal([0, 4, false]);
    expect(bounds(fixture, undefined, NOW + 9000)).to.deep.equal([0, 6, false]);
    expect(bounds(fixture, undefined, NOW + 4000)).to.deep.equal([0, 0, false]);
  });

  it('has a dirty ratio, which compares the cleanable bytes with all bytes below its end', async () => {
    const { log } = await fourSegments();
    expect(computeCleanableRange(log, undefined, NOW).dirtyRatio).to.equal(1);
    expect(computeCleanableRange(log, 2, NOW).dirtyRatio).to.be.closeTo(2 / 3, 1e-9);
    expect(computeCleanableRange(log, 6, NOW).dirtyRatio).to.equal(0);
    expect(computeCleanableRange(log, 2, NOW).cleanableBytes).to.equal((log.sizeInBytes * 2) / 4);
  });

  it('is overdue if its first record is older than max.compaction.lag.ms', async () => {
    const { log } = await fourSegments({ maxCompactionLagMs: 10_000 });
    expect(computeCleanableRange(log, undefined, NOW + 11_000).isOverdue).to.equal(false);
    expect(computeCleanableRange(log, undefined, NOW + 11_001).isOverdue).to.equal(true);
    expect(computeCleanableRange(log, 2, NOW + 11_001).isOverdue).to.equal(false);
  });

  it('is not dirty in an empty log, and not overdue without a positive timestamp', async () => {
    const { log } = await openCompacted({ maxCompactionLagMs: 1 });
    expect(computeCleanableRange(log, undefined, NOW).dirtyRatio).to.equal(0);
    for (const timestamp of [-1, 0, 1]) {
      await put(log, [{ key: 'a', value: '1', timestamp }]);
      log.roll();
      expect(computeCleanableRange(log, undefined, NOW).isOverdue).to.equal(timestamp > 0);
    }
  });

  it('includes the segment that contains its first offset', async () => {
    const { log } = await fourSegments();
    const between = (from: number, to: number): number[] =>
      selectSegmentsInRange(log.segmentList(), from, to).map(({ baseOffset }) => baseOffset);
    expect(between(3, 6)).to.deep.equal([2, 4]);
    expect(between(-1, 5)).to.deep.equal([0, 2, 4]);
    expect(between(3, 3)).to.deep.equal([]);
  });
});

describe('Grouping segments for compaction', () => {
  const segment = (baseOffset: number, size: number, offsets = 8, times = 12): Segment =>
    ({ baseOffset, size, getIndexSizes: () => ({ offsetIndexBytes: offsets, timeIndexBytes: times }) }) as unknown as Segment;
  const grouped = (segments: readonly Segment[], segmentIndexBytes = 1000, firstUncleanableOffset = 1000): number[][] =>
    groupSegmentsBySize(segments, { segmentBytes: 100, segmentIndexBytes }, firstUncleanableOffset).map((group) =>
      group.map(({ baseOffset }) => baseOffset),
    );

  it('fills groups up to segment.bytes, in order', () => {
    expect(grouped([segment(0, 60), segment(10, 40), segment(20, 1), segment(30, 99), segment(40, 1)])).to.deep.equal([
      [0, 10],
      [20, 30],
      [40],
    ]);
  });

  it('keeps each index within segment.index.bytes', () => {
    expect(grouped([segment(0, 1), segment(10, 1), segment(20, 1)], 16)).to.deep.equal([[0], [10], [20]]);
    expect(grouped([segment(0, 1), segment(10, 1), segment(20, 1)], 24)).to.deep.equal([[0, 10], [20]]);
  });

  it('fills the offset index up to exactly segment.index.bytes', () => {
    expect(
      grouped(
        [0, 10, 20].map((offset) => segment(offset, 1, 8, 0)),
        16,
      ),
    ).to.deep.equal([[0, 10], [20]]);
  });

  it('keeps offsets within 2^31 of the base offset, except for empty segments', () => {
    const far = 2 ** 31;
    expect(grouped([segment(0, 1), segment(10, 1), segment(far, 1)], 1000, far + 10)).to.deep.equal([[0, 10], [far]]);
    expect(grouped([segment(0, 1), segment(10, 0), segment(far + 20, 1)], 1000, far + 30)).to.deep.equal([[0, 10], [far + 20]]);
  });
});
