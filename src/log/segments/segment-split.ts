/**
 * Splits a segment whose offsets exceed its range (2^31 from the base offset). Cleaners of Apache
 * Kafka before 1.0.2 and 1.1.1 could leave such segments (KAFKA-6264). They are split while the log
 * is opened, so that no other code has to handle them.
 *
 * The parts are written as `.cleaned` and renamed to `.swap`, from the last to the first. If a
 * crash leaves a `.cleaned` file, recovery drops the whole split. If it leaves only `.swap` files,
 * recovery completes the split. Each step is synced before the next one. The first part takes the
 * name of the segment. Missing indexes are rebuilt.
 *
 * The checksum does not cover base offsets, so a batch with a corrupt base offset could look like
 * an overflow. Therefore a segment is split only if the offsets of its batches rise and stay below
 * the next segment. The last segment has no next segment to compare with. If only one of its
 * batches is out of range, it is split only if the log is compacted, since only compaction leaves
 * such gaps. Source: Apache Kafka's LocalLog.splitOverflowedSegment and LogLoader. Apache Kafka
 * splits a segment when it recovers or compacts it, and does not check the cleanup policy.
 */
import type { RecordBatch } from '../../wire/record-batch.ts';
import { decodeBatchRecords } from '../../wire/record.ts';
import { scanBatchChunks } from './batch-scanner.ts';
import { canSegmentHoldOffset } from './batch-search.ts';
import { copyFileRange } from '../files/opened-file.ts';
import type { Segment, SegmentContext } from './segment.ts';
import {
  CLEANED_SUFFIX,
  LOG_SUFFIX,
  formatOffsetAsFileNamePrefix,
  SWAP_SUFFIX,
} from './segment-names.ts';

/** A part of the segment. `startPosition` and `endPosition` are positions in its file. */
interface SegmentPart {
  readonly baseOffset: number;
  readonly startPosition: number;
  readonly endPosition: number;
}

/**
 * Splits each segment whose offsets exceed its range. `segments` are all segments of a log, in
 * order. The last one is checked only with `shouldCheckLastSegment`, because that requires reading
 * its files. Returns whether files were changed and have to be listed again. Rejects with
 * StorageFailure.
 */
export async function splitOverflowedSegments(
  segmentContext: SegmentContext,
  segments: readonly Segment[],
  options: { readonly shouldCheckLastSegment: boolean; readonly isCompacted: boolean },
): Promise<boolean> {
  let hasSplitAny = false;
  for (const [index, segment] of segments.entries()) {
    const nextSegmentBaseOffset = segments[index + 1]?.baseOffset;
    const mayOverflow =
      nextSegmentBaseOffset === undefined
        ? options.shouldCheckLastSegment
        : !segment.canHoldOffset(nextSegmentBaseOffset - 1);
    if (!mayOverflow || segment.findLastBatchEnd().position === segment.size) continue;

    const parts = await planSplit(segment, nextSegmentBaseOffset, options.isCompacted);
    if (parts.length < 2) continue;
    await splitSegment(segmentContext, segment, parts);
    hasSplitAny = true;
  }

  return hasSplitAny;
}

/**
 * Scans the segment, and returns the parts into which to split it. Returns none if the overflow may
 * come from a corrupt base offset, for example if offsets do not rise or reach into the next
 * segment.
 */
async function planSplit(
  segment: Segment,
  nextSegmentBaseOffset: number | undefined,
  isCompacted: boolean,
): Promise<readonly SegmentPart[]> {
  const partStarts: { readonly baseOffset: number; readonly startPosition: number }[] = [
    { baseOffset: segment.baseOffset, startPosition: 0 },
  ];
  const upperBoundOffset = nextSegmentBaseOffset ?? Number.MAX_SAFE_INTEGER;
  let partBaseOffset = segment.baseOffset;
  let nextOffset = partBaseOffset;
  let overflowBatchCount = 0;

  for await (const { position, batches } of scanBatchChunks(segment, 0, segment.size)) {
    for (const batch of batches) {
      if (!batch.isValid) continue;
      const { lastOffset } = batch;
      if (lastOffset < nextOffset || lastOffset >= upperBoundOffset) return [];

      if (!canSegmentHoldOffset(partBaseOffset, lastOffset)) {
        partBaseOffset = readFirstOffset(batch);
        if (partBaseOffset < nextOffset || !canSegmentHoldOffset(partBaseOffset, lastOffset)) {
          return [];
        }
        partStarts.push({ baseOffset: partBaseOffset, startPosition: position + batch.position });
      }

      if (partStarts.length > 1) overflowBatchCount++;
      nextOffset = lastOffset + 1;
    }
  }

  const mayBeCorruptOffset =
    nextSegmentBaseOffset === undefined && overflowBatchCount < 2 && !isCompacted;
  if (mayBeCorruptOffset) return [];

  return partStarts.map((start, index) => ({
    ...start,
    endPosition: partStarts[index + 1]?.startPosition ?? segment.size,
  }));
}

/**
 * The offset of the batch's first record; -1 if it cannot be decoded. A compressed message set of
 * magic 0 or 1 has to be decoded, because its header has only the last offset.
 */
function readFirstOffset(batch: RecordBatch): number {
  if (batch.magic >= 2 || batch.codec === 0) return batch.baseOffset;
  try {
    return decodeBatchRecords(batch)[0]?.offset ?? -1;
  } catch {
    return -1;
  }
}

async function splitSegment(
  segmentContext: SegmentContext,
  segment: Segment,
  parts: readonly SegmentPart[],
): Promise<void> {
  const { files, handles, directory } = segmentContext;
  const pathOf = ({ baseOffset }: SegmentPart): string =>
    `${directory}/${formatOffsetAsFileNamePrefix(baseOffset)}${LOG_SUFFIX}`;
  const modifiedMs = segment.getLastModifiedMs();

  const source = files.open(segment.path, 'read');
  try {
    for (const part of parts) {
      const path = pathOf(part) + CLEANED_SUFFIX;
      files.remove(path);
      await copyFileRange(files, source, part.startPosition, part.endPosition, path, {
        shouldSync: true,
      });
      files.setModified(path, modifiedMs);
    }
  } finally {
    source.close();
  }
  await files.syncDirectory(directory);

  for (const part of parts.toReversed()) {
    files.rename(pathOf(part) + CLEANED_SUFFIX, pathOf(part) + SWAP_SUFFIX);
    await files.syncDirectory(directory);
  }

  for (const path of segment.listFilePaths()) handles.closeFile(path);
  // The first part replaces the log file, and must not inherit the indexes of the whole segment.
  const indexPaths = segment.listFilePaths().slice(1);
  for (const path of indexPaths) files.remove(path);
  await files.syncDirectory(directory);

  for (const part of parts) files.rename(pathOf(part) + SWAP_SUFFIX, pathOf(part));
  await files.syncDirectory(directory);
}
