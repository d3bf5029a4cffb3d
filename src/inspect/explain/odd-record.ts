/**
 * Guesses at which record a consumer fails: at the first unread one that differs from those before it.
 * This program can read the record, so a consumer can, too: the remedy is never to skip it.
 */
import { isUtf8 } from 'node:buffer';
import { tryParseJsonObjectOrArray } from '../../basics/json.ts';
import { formatShellCommand } from '../../basics/shell-command.ts';
import { toPartitionKey, type TopicPartition } from '../../client/partition-offsets.ts';
import { schemaIn } from '../../registry/records/schema-id.ts';
import { CODEC_NAMES, GZIP } from '../../wire/compression/codec.ts';
import type { Found } from '../messages/records.ts';
import type { Cause } from './cause.ts';
import type { Surroundings } from './samples.ts';

/** Consumers commit after a whole poll, which has at most this number of records by default. */
const POLL_RECORDS = 500;
/** The default of max.partition.fetch.bytes. */
const LARGE_BYTES = 1024 * 1024;
const NUMBER_BYTES = [4, 8];

export const recordAt = ({ topic, partition }: TopicPartition, offset: number): string =>
  `the record at offset ${offset} (${formatShellCommand('blumfeld', 'consume', topic, '--partition', `${partition}`, '--from', `${offset}`, '--max', '1')})`;

/** Completes the sentence "its value is". */
function formatOf({ record }: Found): string {
  const { value } = record;
  if (value === null) return 'null (a tombstone)';
  if (value.length === 0) return 'empty';
  if (value.length > LARGE_BYTES) return 'larger than 1 MiB';
  const isText = isUtf8(value) && !value.some((byte) => byte < '\t'.charCodeAt(0));
  if (isText) return tryParseJsonObjectOrArray(value.toString()) === undefined ? 'text, but not JSON' : 'JSON';
  if (NUMBER_BYTES.includes(value.length)) return `binary with ${value.length} bytes`;
  return schemaIn(record, 'value') === undefined ? 'binary' : 'binary with the id of a schema';
}

export function oddRecord(around: Surroundings): readonly Cause[] {
  const earlier = around.found.filter(({ record }) => record.offset < around.next);
  const unread = around.found.slice(earlier.length, earlier.length + POLL_RECORDS);
  // Without earlier records, the last one stands for the usual format.
  const [usual, ...others] = new Set((earlier.length > 0 ? earlier : unread.slice(-1)).map(formatOf));
  const odd = others.length > 0 ? [] : unread.filter((one) => formatOf(one) !== usual);
  // Some clients fail at a whole response if one of its batches cannot be decompressed.
  const compressed = unread.filter(({ batch }) => batch.codec > GZIP && earlier.every((one) => one.batch.codec !== batch.codec));
  const ofFormat = odd.slice(0, 1).map(
    (one): Cause => ({
      basis: 'guess',
      cause: `The consumer probably cannot deserialize or process the record at offset ${one.record.offset} of ${toPartitionKey(around)}`,
      evidence: `The value of this record is ${formatOf(one)}, and other values nearby are ${usual}`,
      remedy: `Look in the consumer's log for an error with ${recordAt(around, one.record.offset)}, and make the consumer handle such records`,
    }),
  );
  const ofCodec = compressed.slice(0, 1).map(
    ({ batch, record }): Cause => ({
      basis: 'guess',
      cause: `The consumer probably cannot decompress the batch at offset ${record.offset} of ${toPartitionKey(around)}, which is compressed with ${CODEC_NAMES[batch.codec]}`,
      evidence: 'The batch is intact, and the group has read none with this codec nearby',
      remedy: "Check the consumer's log. Add the codec to its client (kafkajs and kafka-python need a package for it)",
    }),
  );
  return earlier.length > 0 ? [...ofCodec, ...ofFormat] : [...ofFormat, ...ofCodec];
}
