/**
 * Checks the invariants that log.ts states. Used only by tests and simulations, since it reads
 * every byte of the log.
 */
import { parseBatches } from '../wire/record-batch.ts';
import { readIndexEntries } from './indexes/index-entries.ts';
import { OFFSET_ENTRY_SIZE, OffsetIndex } from './indexes/offset-index.ts';
import type { Log } from './log.ts';
import type { Segment } from './segments/segment.ts';
import { OFFSET_INDEX_SUFFIX, TIME_INDEX_SUFFIX } from './segments/segment-names.ts';
import { TIME_ENTRY_SIZE, TimeIndex } from './indexes/time-index.ts';

interface SegmentContent {
  /**
   * The last offset of each batch, and the greatest timestamp of the segment up to that batch, by
   * position of the batch.
   */
  readonly batchesByPosition: ReadonlyMap<
    number,
    { readonly lastOffset: number; readonly maxTimestamp: number }
  >;
  readonly nextOffset: number;
}

/**
 * Throws an Error that names the broken invariant. Queued bytes that are not written yet are not
 * checked. A follower's log may end at `leaderStartOffset`, even within a batch, as in Apache
 * Kafka: a leader that has deleted the point of divergence tells the follower to truncate to the
 * leader's log start offset.
 */
export function checkLogInvariants(log: Log, leaderStartOffset = 0): void {
  if (log.isDormant) return;

  const fail = (message: string): never => {
    throw new Error(`${log.directory}: ${message}`);
  };

  const {
    logStartOffset,
    lastStableOffset,
    highWatermark,
    logEndOffset,
    writtenOffset,
    recoveryPoint,
  } = log;

  const areOffsetsInOrder =
    logStartOffset <= lastStableOffset &&
    lastStableOffset <= highWatermark &&
    highWatermark <= logEndOffset;
  if (!areOffsetsInOrder) {
    fail(
      `start ${logStartOffset}, last stable ${lastStableOffset}, high watermark ${highWatermark}, end ${logEndOffset}`,
    );
  }
  if (recoveryPoint > logEndOffset) {
    fail(`recovery point ${recoveryPoint} beyond the end ${logEndOffset}`);
  }
  if (writtenOffset > logEndOffset) fail(`written ${writtenOffset} beyond the end ${logEndOffset}`);

  let offset = 0;
  const segments = log.segmentList();
  for (const [index, segment] of segments.entries()) {
    if (segment.baseOffset < offset) fail(`segment ${segment.baseOffset} begins before ${offset}`);
    const isLast = index === segments.length - 1;
    const content = readSegment(segment, Math.max(offset, segment.baseOffset), fail);
    offset = content.nextOffset;
    checkIndexes(segment, content, isLast, fail);
  }

  if (log.failure === undefined && offset > logEndOffset) {
    fail(`the files end at ${offset}, beyond ${logEndOffset}`);
  }
  if (log.failure === undefined && Math.max(offset, leaderStartOffset) < writtenOffset) {
    fail(`the files end at ${offset}, before what is written (${writtenOffset})`);
  }

  checkEpochs(log, fail);
}

function readSegment(
  segment: Segment,
  startOffset: number,
  fail: (message: string) => never,
): SegmentContent {
  const file = segment.handles.getFile(segment.path);
  const bytes = Buffer.alloc(file.size());
  file.read(bytes, 0);

  const batchesByPosition = new Map<number, { lastOffset: number; maxTimestamp: number }>();
  let nextOffset = startOffset;
  let maxTimestamp = -1;
  for (const batch of parseBatches(bytes)) {
    const { position } = batch;
    if (!batch.isValid) fail(`bad checksum at ${position} of ${segment.path}`);
    if (batch.magic >= 2 && batch.baseOffset < nextOffset) {
      fail(`offset ${batch.baseOffset} after ${nextOffset} in ${segment.path}`);
    }

    nextOffset = batch.lastOffset + 1;
    maxTimestamp = Math.max(maxTimestamp, batch.maxTimestamp);
    batchesByPosition.set(position, { lastOffset: batch.lastOffset, maxTimestamp });
  }

  return { batchesByPosition, nextOffset };
}

function checkIndexes(
  segment: Segment,
  content: SegmentContent,
  isActive: boolean,
  fail: (message: string) => never,
): void {
  const { offsets: offsetIndex, times: timeIndex } = isActive
    ? segment.indexes.inMemoryIndexes
    : readIndexes(segment);

  let previousOffset = -1;
  for (let i = 0; i < offsetIndex.count; i++) {
    const entry = offsetIndex.getEntry(i);
    const batch = content.batchesByPosition.get(entry.position);
    // This entry belongs to a queued batch, which is not in the file yet.
    if (batch === undefined && isActive && entry.offset >= content.nextOffset) continue;

    if (batch === undefined || batch.lastOffset !== entry.offset) {
      fail(
        `offset index of ${segment.path}: entry ${i} (${entry.offset} at ${entry.position}) is not the end of a batch`,
      );
    }
    if (entry.offset <= previousOffset) {
      fail(`offset index of ${segment.path}: entry ${i} does not rise`);
    }
    previousOffset = entry.offset;
  }

  if (!timeIndex.isValid()) fail(`time index of ${segment.path} does not rise`);
  const maxTimestampByOffset = new Map(
    [...content.batchesByPosition.values()].map((batch) => [batch.lastOffset, batch.maxTimestamp]),
  );
  for (let i = 0; i < timeIndex.count; i++) {
    const entry = timeIndex.getEntry(i);
    const timestamp = maxTimestampByOffset.get(entry.offset);
    if (timestamp === undefined && isActive && entry.offset >= content.nextOffset) continue;

    if (timestamp !== entry.timestamp) {
      fail(
        `time index of ${segment.path}: entry ${i} (${entry.timestamp} at ${entry.offset}) is wrong`,
      );
    }
  }
}

function readIndexes(segment: Segment): { offsets: OffsetIndex; times: TimeIndex } {
  const prefix = segment.path.slice(0, -'.log'.length);
  const { files, baseOffset } = segment;
  return {
    offsets: new OffsetIndex(
      baseOffset,
      readIndexEntries(files, prefix + OFFSET_INDEX_SUFFIX, OFFSET_ENTRY_SIZE),
    ),
    times: new TimeIndex(
      baseOffset,
      readIndexEntries(files, prefix + TIME_INDEX_SUFFIX, TIME_ENTRY_SIZE),
    ),
  };
}

function checkEpochs(log: Log, fail: (message: string) => never): void {
  let previousEntry = { epoch: -1, startOffset: -1 };
  for (const entry of log.leaderEpochs.entries()) {
    if (entry.epoch <= previousEntry.epoch || entry.startOffset <= previousEntry.startOffset) {
      fail(
        `leader epoch ${entry.epoch} at ${entry.startOffset} after ${previousEntry.epoch} at ${previousEntry.startOffset}`,
      );
    }
    if (entry.startOffset > log.logEndOffset) {
      fail(`leader epoch ${entry.epoch} begins beyond the end, at ${entry.startOffset}`);
    }
    previousEntry = entry;
  }
}
