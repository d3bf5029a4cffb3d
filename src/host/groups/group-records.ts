/** Encodes and decodes the records of `__consumer_offsets`. */
import {
  type GroupRecord,
  readGroupRecord,
  writeGroupRecord,
} from '../../wire/coordinator-record.ts';
import { getGroupRecordValueVersion } from '../../machine/group/record.ts';

/** Key versions 0 and 1 are offset commits, whose values contain only numbers and strings. */
const MAX_OFFSET_COMMIT_KEY_VERSION = 1;

/**
 * Copies the values of all records except offset commits. Their decoded byte fields would otherwise
 * keep the whole batch in memory.
 */
export function decodeOffsetsTopicRecord(
  key: Buffer,
  value: Buffer | null,
): GroupRecord | undefined {
  const isOffsetCommit = key.length >= 2 && key.readInt16BE(0) <= MAX_OFFSET_COMMIT_KEY_VERSION;
  return readGroupRecord(key, value === null || isOffsetCommit ? value : Buffer.from(value));
}

export function encodeOffsetsTopicRecord(record: GroupRecord): {
  readonly key: Buffer;
  readonly value: Buffer | null;
} {
  return writeGroupRecord(record, getGroupRecordValueVersion(record));
}
