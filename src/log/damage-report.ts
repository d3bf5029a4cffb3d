/** Tells the operator about stored batches that cannot be used, are cut off, or are missing. */
import type { DamageListener, LogCut, MissingRecords } from './log-contract.ts';
import { findSegmentFileEnd } from './segments/batch-search.ts';
import type { CorruptBatch } from './segments/corrupt-batch.ts';
import type { Segment } from './segments/segment.ts';

/**
 * What has been reported for each segment. Readers retry, and would otherwise fill the broker's log
 * with the same line.
 */
const reportedKeysBySegment = new WeakMap<Segment, Set<string | number>>();

/** Notes `key` as reported for the segment. Returns false if it was reported before. */
function markReported(segment: Segment, key: string | number): boolean {
  const reportedKeys = reportedKeysBySegment.get(segment) ?? new Set();
  if (reportedKeys.has(key)) return false;

  reportedKeysBySegment.set(segment, reportedKeys.add(key));
  return true;
}

export function reportDamageAtOffset(
  onDamage: DamageListener | undefined,
  segment: Segment,
  offset: number,
  reason: string,
): void {
  if (markReported(segment, reason)) onDamage?.(segment.path, offset, reason);
}

export function reportDamageAtPosition(
  onDamage: DamageListener | undefined,
  segment: Segment,
  { position, reason }: Pick<CorruptBatch, 'position' | 'reason'>,
): void {
  if (onDamage === undefined || !markReported(segment, position)) return;

  // The batch's own header may be wrong, so its offset follows from the batches before it.
  const { nextOffset } = findSegmentFileEnd(
    segment.handles.getFile(segment.path),
    Math.max(0, segment.indexes.findFloorPosition(position - 1)),
    position,
    segment.baseOffset,
  );
  onDamage(segment.path, nextOffset, `${reason} (position ${position})`);
}

const REASON_BY_CUT_CAUSE: Readonly<Record<LogCut['cause'], string>> = {
  invalidBatch: 'the first of these batches is incomplete or damaged',
  earlierCut: 'the log was cut in an earlier segment',
  belowLogStart: 'the log ends below its offset in log-start-offset-checkpoint',
  coveredBySnapshot: 'the log is damaged before the end of its snapshot, and now begins there',
};

export function describeLogCut({
  cause,
  path,
  offset,
  lastOffset,
  bytes,
  keptPath,
}: LogCut): string {
  const offsets =
    lastOffset === undefined
      ? `from offset ${offset} on, without an intact batch`
      : `with the offsets ${offset} to ${lastOffset}`;
  const remedy =
    keptPath === undefined
      ? ''
      : `. They are kept in ${keptPath}; see docs/reference/acknowledgement.md#cuts`;
  return `the start has cut ${bytes} bytes from ${path}, ${offsets}: ${REASON_BY_CUT_CAUSE[cause]}${remedy}`;
}

const EFFECT_BY_MISSING_KIND: Readonly<Record<MissingRecords['kind'], string>> = {
  gap: 'consumers skip them',
  unsyncedEnd:
    'they were not synced, so a power failure may have taken them, and they are given again',
  replicatedEnd: 'this replica gets them again if another one leads the partition',
  skippedEnd: 'the log continues after them, so that no offset is given twice',
};

export const describeMissingRecords = ({
  directory,
  startOffset,
  endOffset,
  kind,
}: MissingRecords): string =>
  `${directory} lacks the offsets ${startOffset} to ${endOffset - 1}: ${EFFECT_BY_MISSING_KIND[kind]}; see docs/reference/acknowledgement.md#missing-segments`;
