/**
 * Finds the offsets for the timestamps in ListOffsets, including special timestamps such as
 * "latest".
 */
import { CorruptBatch } from '../log/segments/corrupt-batch.ts';
import type { Log } from '../log/log.ts';
import type { ReadBound } from '../log/log-contract.ts';
import type { TimestampedOffset } from '../log/reading/log-reader.ts';
import { ErrorCode } from '../wire/generated/errors.ts';
import {
  EARLIEST_LOCAL_TIMESTAMP,
  EARLIEST_PENDING_UPLOAD_TIMESTAMP,
  EARLIEST_TIMESTAMP,
  LATEST_TIERED_TIMESTAMP,
  LATEST_TIMESTAMP,
  MAX_TIMESTAMP,
} from '../wire/list-offsets-timestamp.ts';
import { StorageFailure } from '../world/files.ts';

export interface LeaderLogView {
  readonly log: Log;
  readonly leaderEpoch: number;
  readonly epochStartOffset: number;
}

export type OffsetLookupResult = { readonly error: ErrorCode } | TimestampedOffset;

/** The result if no record matches, which is not an error. */
const NO_MATCHING_OFFSET: TimestampedOffset = { offset: -1, timestamp: -1, leaderEpoch: -1 };

/**
 * Returns the offset for a timestamp of ListOffsets. `readBound` is the end of the log for this
 * client; only replicas may use 'logEnd'.
 */
export function lookUpOffset(
  partition: LeaderLogView,
  timestamp: number,
  readBound: ReadBound,
): OffsetLookupResult | Promise<OffsetLookupResult> {
  const { log } = partition;
  switch (timestamp) {
    case LATEST_TIMESTAMP:
      if (isHighWatermarkBehindEpoch(partition, readBound)) {
        return { error: ErrorCode.OFFSET_NOT_AVAILABLE };
      }
      return {
        offset: getVisibleEndOffset(partition, readBound),
        timestamp: -1,
        leaderEpoch: partition.leaderEpoch,
      };
    case EARLIEST_TIMESTAMP:
    case EARLIEST_LOCAL_TIMESTAMP:
      return {
        offset: log.logStartOffset,
        timestamp: -1,
        leaderEpoch: getLogStartEpoch(partition),
      };
    case LATEST_TIERED_TIMESTAMP:
    case EARLIEST_PENDING_UPLOAD_TIMESTAMP:
      return NO_MATCHING_OFFSET;
    default:
      return searchByTimestamp(partition, timestamp, readBound);
  }
}

/**
 * Whether the high watermark is still below the start of this leader's epoch. It may then be lower
 * than the previous leader's, so a client could see the latest offset go backwards (KIP-207).
 */
function isHighWatermarkBehindEpoch(partition: LeaderLogView, readBound: ReadBound): boolean {
  return readBound !== 'logEnd' && partition.epochStartOffset > partition.log.highWatermark;
}

async function searchByTimestamp(
  partition: LeaderLogView,
  timestamp: number,
  readBound: ReadBound,
): Promise<OffsetLookupResult> {
  const { log } = partition;
  let match: TimestampedOffset | undefined;
  try {
    match = await (timestamp === MAX_TIMESTAMP
      ? log.offsetOfMaxTimestamp()
      : log.offsetForTimestamp(timestamp));
  } catch (failure) {
    // If the partition has moved to another log directory during the search, the old files are
    // gone. Search its new log.
    if (partition.log !== log) return searchByTimestamp(partition, timestamp, readBound);

    if (failure instanceof CorruptBatch) return { error: ErrorCode.CORRUPT_MESSAGE };
    if (failure instanceof StorageFailure) return { error: ErrorCode.KAFKA_STORAGE_ERROR };
    throw failure;
  }

  if (match !== undefined && match.offset < getVisibleEndOffset(partition, readBound)) return match;
  return isHighWatermarkBehindEpoch(partition, readBound)
    ? { error: ErrorCode.OFFSET_NOT_AVAILABLE }
    : NO_MATCHING_OFFSET;
}

function getVisibleEndOffset(partition: LeaderLogView, readBound: ReadBound): number {
  const { log } = partition;
  if (readBound === 'logEnd') return log.logEndOffset;
  return readBound === 'highWatermark' ? log.highWatermark : log.lastStableOffset;
}

/** The leader epoch of the first record; -1 if the leader epoch cache starts after that record. */
function getLogStartEpoch(partition: LeaderLogView): number {
  const { earliestEntry } = partition.log.leaderEpochs;
  if (earliestEntry === undefined) return -1;
  return earliestEntry.startOffset <= partition.log.logStartOffset ? earliestEntry.epoch : -1;
}
