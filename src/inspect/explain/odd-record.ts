/** Guesses at which record a consumer fails: at the first unread one that differs from those before it. */
import { isUtf8 } from 'node:buffer';
import { structureOf } from '../../basics/json.ts';
import { shellCommand } from '../../basics/shell-command.ts';
import { placeOf, type TopicPartition } from '../../client/partition-offsets.ts';
import { schemaIn } from '../../registry/records/schema-id.ts';
import { CODEC_NAMES, GZIP } from '../../wire/compression/codec.ts';
import type { Found } from '../messages/records.ts';
import type { Cause } from './cause.ts';
import { skipping } from './offset-actions.ts';
import type { Surroundings } from './samples.ts';

/** Consumers commit after a whole poll, which has at most this number of records by default. */
const POLL_RECORDS = 500;
/** The default of max.partition.fetch.bytes. */
const LARGE_BYTES = 1024 * 1024;
const NUMBER_BYTES = [4, 8];

export const recordAt = ({ topic, partition }: TopicPartition, offset: number): string =>
  `the record at offset ${offset} (${shellCommand('blumfeld', 'consume', topic, '--partition', `${partition}`, '--from', `${offset}`, '--max', '1')})`;

/** Completes the sentence "its value is". */
function formatOf({ record }: Found): string {
  const { value } = record;
  if (value === null) return 'null (a tombstone)';
  if (value.length === 0) return 'empty';
  if (value.length > LARGE_BYTES) return 'larger than 1 MiB';
  const isText = isUtf8(value) && !value.some((byte) => byte < '\t'.charCodeAt(0));
  if (isText) return structureOf(value.toString()) === undefined ? 'text, but not JSON' : 'JSON';
  if (NUMBER_BYTES.includes(value.length)) return `binary with ${value.length} bytes`;
  return schemaIn(record, 'value') === undefined ? 'binary' : 'binary with the id of a schema';
}

export function oddRecord(groupId: string, around: Surroundings): readonly Cause[] {
  const { found, next } = around;
  const earlier = found.filter(({ record }) => record.offset < next);
  const unread = found.slice(earlier.length, earlier.length + POLL_RECORDS);
  const stopped = `${groupId} does not get past offset ${next}`;
  const isNewCodec = ({ batch }: Found): boolean => batch.codec > GZIP && earlier.every((one) => one.batch.codec !== batch.codec);
  // Some clients fail at a whole response if one of its batches cannot be decompressed.
  const compressed = unread.find(isNewCodec);
  const isChange = earlier.length > 0 || compressed !== unread[0];
  if (compressed !== undefined && isChange) {
    const codec = CODEC_NAMES[compressed.batch.codec];
    return [
      {
        basis: 'guess',
        cause: `The consumer probably cannot decompress the batch at offset ${compressed.record.offset} of ${placeOf(around)}, which is compressed with ${codec}`,
        evidence: `${stopped}, and no earlier batch nearby uses ${codec}`,
        remedy: `Check the consumer's log. Add a codec for ${codec} to its client (kafkajs and kafka-python need one), or change compression.type of the producer`,
      },
    ];
  }
  // Without earlier records, the last one stands for the usual format.
  const usual = new Set((earlier.length > 0 ? earlier : unread.slice(-1)).map(formatOf));
  const odd = unread.find((one) => !usual.has(formatOf(one)));
  if (odd === undefined || usual.size > 1) return [];
  const { offset } = odd.record;
  return [
    {
      basis: 'guess',
      cause: `The consumer probably cannot deserialize or process the record at offset ${offset} of ${placeOf(around)}`,
      evidence: `${stopped}. The value of this record is ${formatOf(odd)}, and other values nearby are ${[...usual].join('')}`,
      remedy: `Look in the consumer's log for an error with ${recordAt(around, offset)}. Handle the error, or commit offset ${offset + 1} to skip the record`,
      ...(offset === next && { action: skipping({ groupId }, around, offset) }),
    },
  ];
}
