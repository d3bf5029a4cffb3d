/**
 * Guesses at which record a consumer fails: at the first unread one whose format or codec differs
 * from those before it. The remedies do not suggest skipping the record, because it is intact: this
 * diagnosis has just read it.
 */
import { isUtf8 } from 'node:buffer';
import { tryParseJsonObjectOrArray } from '../../basics/json.ts';
import { formatShellCommand } from '../../basics/shell-command.ts';
import { toPartitionKey, type TopicPartition } from '../../client/partition-offsets.ts';
import { findRecordSchemaId } from '../../registry/records/schema-id.ts';
import { CODEC_NAMES, GZIP } from '../../wire/compression/codec.ts';
import type { RecordEntry } from '../messages/records.ts';
import type { Cause } from './cause.ts';
import type { RecordWindow } from './samples.ts';
import type { ConnectionFlags } from './tool-command.ts';

/**
 * This many unread records are examined. Consumers commit after a whole poll, which has at most
 * this number of records by default.
 */
const DEFAULT_MAX_POLL_RECORDS = 500;
/**
 * A larger value counts as a format of its own. This is the default of max.partition.fetch.bytes.
 */
const LARGE_VALUE_BYTES = 1024 * 1024;
const BINARY_NUMBER_SIZES = [4, 8];

export function formatRecordReference(
  { topic, partition }: TopicPartition,
  offset: number,
  connectionFlags: ConnectionFlags,
): string {
  const flags = ['--partition', `${partition}`, '--from', `${offset}`, '--max', '1'];
  const command = formatShellCommand('blumfeld', 'consume', topic, ...flags, ...connectionFlags);
  return `the record at offset ${offset} (${command})`;
}

/** Classifies the record's value, in words that can follow "The value of this record is". */
function describeValueFormat({ record }: RecordEntry): string {
  const { value } = record;
  if (value === null) return 'null (a tombstone)';
  if (value.length === 0) return 'empty';
  if (value.length > LARGE_VALUE_BYTES) return 'larger than 1 MiB';

  const isText = isUtf8(value) && !value.some((byte) => byte < '\t'.charCodeAt(0));
  if (isText) {
    return tryParseJsonObjectOrArray(value.toString()) === undefined
      ? 'text, but not JSON'
      : 'JSON';
  }

  if (BINARY_NUMBER_SIZES.includes(value.length)) return `binary with ${value.length} bytes`;
  return findRecordSchemaId(record, 'value') === undefined
    ? 'binary'
    : 'binary with the id of a schema';
}

export function guessPoisonRecord(
  recordWindow: RecordWindow,
  connectionFlags: ConnectionFlags,
): readonly Cause[] {
  const consumedRecords = recordWindow.entries.filter(
    ({ record }) => record.offset < recordWindow.nextOffset,
  );
  const unreadRecords = recordWindow.entries.slice(
    consumedRecords.length,
    consumedRecords.length + DEFAULT_MAX_POLL_RECORDS,
  );

  // If the group has consumed no records yet, the last unread one shows the usual format.
  const typicalRecords = consumedRecords.length > 0 ? consumedRecords : unreadRecords.slice(-1);
  const [usualFormat, ...otherFormats] = new Set(typicalRecords.map(describeValueFormat));
  const unusualRecords =
    otherFormats.length > 0
      ? []
      : unreadRecords.filter((entry) => describeValueFormat(entry) !== usualFormat);

  // Consider a new codec anywhere among the unread records, because some clients fail at a whole
  // response if one of its batches cannot be decompressed.
  const recordsWithNewCodec = unreadRecords.filter(
    ({ batch }) =>
      batch.codec > GZIP && consumedRecords.every((entry) => entry.batch.codec !== batch.codec),
  );

  const valueFormatGuesses = unusualRecords.slice(0, 1).map(
    (entry): Cause => ({
      basis: 'guess',
      cause: `The consumer probably cannot deserialize or process the record at offset ${entry.record.offset} of ${toPartitionKey(recordWindow)}`,
      evidence: `The value of this record is ${describeValueFormat(entry)}, and other values nearby are ${usualFormat}`,
      remedy: `Look in the consumer's log for an error with ${formatRecordReference(recordWindow, entry.record.offset, connectionFlags)}, and make the consumer handle such records`,
    }),
  );

  const codecGuesses = recordsWithNewCodec.slice(0, 1).map(
    ({ batch, record }): Cause => ({
      basis: 'guess',
      cause: `The consumer probably cannot decompress the batch at offset ${record.offset} of ${toPartitionKey(recordWindow)}, which is compressed with ${CODEC_NAMES[batch.codec]}`,
      evidence: 'The batch is intact, and the group has read none with this codec nearby',
      remedy:
        "Check the consumer's log. Add the codec to its client (kafkajs and kafka-python need a package for it)",
    }),
  );

  return consumedRecords.length > 0
    ? [...codecGuesses, ...valueFormatGuesses]
    : [...valueFormatGuesses, ...codecGuesses];
}
