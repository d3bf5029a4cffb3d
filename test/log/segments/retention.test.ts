/** Tests which of the oldest segments retention deletes. */
import { expect } from 'chai';
import { DEFAULT_LOG_CONFIG } from '../../../src/log/log-config.ts';
import {
  type RetentionView,
  findSegmentsBeforeLogStart,
  findSegmentsOverRetentionSize,
  findSegmentsOverRetentionTime,
} from '../../../src/log/segments/retention.ts';
import type { Segment } from '../../../src/log/segments/segment.ts';

const NOW = 1_000_000;

/** Segments of ten offsets each, with these sizes and these ages of their newest records. The last segment is active. */
function view(sizes: readonly number[], ages: readonly number[], o: Partial<RetentionView> = {}): RetentionView {
  const segments = sizes.map((size, i) => ({
    baseOffset: i * 10,
    size,
    getLargestTimestamp: () => NOW - (ages[i] ?? 0),
  }));
  const logEndOffset = sizes.at(-1) === 0 ? (sizes.length - 1) * 10 : sizes.length * 10;
  return {
    segments: segments as unknown as readonly Segment[],
    config: { ...DEFAULT_LOG_CONFIG, retentionMs: 100, retentionBytes: -1 },
    logStartOffset: 0,
    logEndOffset,
    highWatermark: logEndOffset,
    nowMs: NOW,
    ...o,
  };
}

const bases = (segments: readonly Segment[]): number[] => segments.map(({ baseOffset }) => baseOffset);
const withSize = (retentionBytes: number) => ({ config: { ...DEFAULT_LOG_CONFIG, retentionBytes } });

describe('Retention', () => {
  it('by time deletes the oldest segments, up to the first one that is not older than retention.ms', () => {
    expect(bases(findSegmentsOverRetentionTime(view([5, 5, 5, 5], [500, 101, 100, 500])))).to.deep.equal([0, 10]);
    const forever = { config: { ...DEFAULT_LOG_CONFIG, retentionMs: -1 } };
    expect(findSegmentsOverRetentionTime(view([5, 5], [500, 500], forever))).to.deep.equal([]);
  });

  it('by time deletes the active segment, too, unless it is empty', () => {
    expect(bases(findSegmentsOverRetentionTime(view([5, 5], [500, 500])))).to.deep.equal([0, 10]);
    expect(bases(findSegmentsOverRetentionTime(view([5, 0], [500, 500])))).to.deep.equal([0]);
  });

  it('by size never makes the log smaller than retention.bytes', () => {
    expect(bases(findSegmentsOverRetentionSize(view([5, 5, 5, 5], [], withSize(10))))).to.deep.equal([0, 10]);
    expect(bases(findSegmentsOverRetentionSize(view([5, 5, 5, 5], [], withSize(11))))).to.deep.equal([0]);
    expect(bases(findSegmentsOverRetentionSize(view([5, 5, 5, 5], [], withSize(20))))).to.deep.equal([]);
    expect(bases(findSegmentsOverRetentionSize(view([9, 1, 1, 1], [], withSize(4))))).to.deep.equal([]);
    expect(bases(findSegmentsOverRetentionSize(view([5, 5], [], withSize(-1))))).to.deep.equal([]);
  });

  it('by log start offset deletes the segments below it, but never the active segment', () => {
    expect(bases(findSegmentsBeforeLogStart(view([5, 5, 5], [], { logStartOffset: 20 })))).to.deep.equal([0, 10]);
    expect(bases(findSegmentsBeforeLogStart(view([5, 5, 5], [], { logStartOffset: 19 })))).to.deep.equal([0]);
    expect(bases(findSegmentsBeforeLogStart(view([5, 5, 5], [], { logStartOffset: 30 })))).to.deep.equal([0, 10]);
  });

  it('never deletes segments above the high watermark', () => {
    expect(bases(findSegmentsOverRetentionTime(view([5, 5, 5], [500, 500, 500], { highWatermark: 19 })))).to.deep.equal([0]);
    expect(bases(findSegmentsOverRetentionSize(view([5, 5, 5], [], { ...withSize(0), highWatermark: 10 })))).to.deep.equal([0]);
    expect(bases(findSegmentsBeforeLogStart(view([5, 5, 5], [], { logStartOffset: 20, highWatermark: 9 })))).to.deep.equal([]);
  });
});

describe('Retention of a segment that compaction has emptied', () => {
  it('deletes it once the log has reached retention.bytes', () => {
    expect([5, 6].map((bytes) => bases(findSegmentsOverRetentionSize(view([0, 5], [], withSize(bytes)))))).to.deep.equal([
      [0],
      [],
    ]);
  });
});
