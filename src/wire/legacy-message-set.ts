/**
 * Reads message sets of magic 0 and 1, as in old logs. `record/` converts them for clients of older releases.
 *
 * Invariants: a compressed message contains uncompressed messages of its own magic, without further nesting. The checksums of
 * inner messages are verified, because the outer checksum covers only the compressed bytes. Magic 0 has absolute inner offsets.
 * Magic 1 has relative inner offsets, and the offset of the wrapper is the absolute offset of its last message (KIP-31).
 * Timestamps follow KIP-32.
 */
import { decompress, LZ4 } from './compression/codec.ts';
import { DecodeError } from './decode-error.ts';
import { batchesOf, LEGACY_TIMESTAMP_AT, type RecordBatch } from './record-batch.ts';

const KEY_AT = 18;
const TIMESTAMP_BYTES = 8;

/** A KafkaRecord without the fields that these formats lack. */
export interface LegacyRecord {
  readonly offset: number;
  readonly timestamp: number;
  readonly key: Buffer | null;
  readonly value: Buffer | null;
  readonly headers: readonly never[];
}

function fieldAt(batch: RecordBatch, at: number, end: number): { value: Buffer | null; end: number } {
  if (end - at < 4) throw new DecodeError('message ends within a length', at);
  const length = batch.buffer.readInt32BE(at);
  const start = at + 4;
  if (length < 0) return { value: null, end: start };
  if (length > end - start) throw new DecodeError(`field of ${length} bytes, ${end - start} left in the message`, at);
  return { value: batch.buffer.subarray(start, start + length), end: start + length };
}

/** Key and value of one message, and the position after them. */
export function fieldsOf(batch: RecordBatch): Pick<LegacyRecord, 'key' | 'value'> & { readonly end: number } {
  const end = batch.position + batch.sizeInBytes;
  const key = fieldAt(batch, batch.position + KEY_AT + (batch.magic === 1 ? TIMESTAMP_BYTES : 0), end);
  const value = fieldAt(batch, key.end, end);
  return { key: key.value, value: value.value, end: value.end };
}

function messageOf(batch: RecordBatch): Pick<LegacyRecord, 'key' | 'value'> {
  const message = fieldsOf(batch);
  const left = batch.position + batch.sizeInBytes - message.end;
  if (left > 0) throw new DecodeError(`${left} bytes left after the message`, message.end);
  return message;
}

function recordOf(batch: RecordBatch, offset: number, timestamp: number): LegacyRecord {
  const { key, value } = messageOf(batch);
  return { offset, timestamp, key, value, headers: [] };
}

/** An uncompressed batch is itself the only message. `maxBytes` limits the decompressed size of inner messages. */
export function legacyRecordsOf(batch: RecordBatch, maxBytes: number): LegacyRecord[] {
  if (batch.codec === 0) return [recordOf(batch, batch.baseOffset, batch.maxTimestamp)];
  const { inner, last } = decompressed(batch, maxBytes);
  // Some versions of librdkafka leave the wrapper's offset at 0.
  const shift = batch.magic === 1 && batch.baseOffset !== 0 ? batch.baseOffset - last.baseOffset : 0;
  if (shift < 0)
    throw new DecodeError(
      `compressed message has offset ${batch.baseOffset}, below its last inner offset ${last.baseOffset}`,
      batch.position,
    );
  return inner.map((message) => innerRecord(message, batch, shift));
}

/** Exact timestamps of a batch of magic 1, for values that a number would round (see exact-timestamps.ts). */
export function exactLegacyTimestampsOf(batch: RecordBatch, maxBytes: number): bigint[] {
  const exact = ({ buffer, position }: RecordBatch): bigint => buffer.readBigInt64BE(position + LEGACY_TIMESTAMP_AT);
  if (batch.codec === 0) return [exact(batch)];
  const isAppendTime = batch.timestampType === 'LogAppendTime';
  return decompressed(batch, maxBytes).inner.map((message) => exact(isAppendTime ? batch : message));
}

function decompressed(
  batch: RecordBatch,
  maxBytes: number,
): { readonly inner: readonly RecordBatch[]; readonly last: RecordBatch } {
  const wrapped = messageOf(batch).value;
  if (wrapped === null) throw new DecodeError('compressed message without a value', batch.position);
  const brokenChecksum = batch.codec === LZ4 && batch.magic === 0;
  const inner = batchesOf(decompress(batch.codec, wrapped, maxBytes, { ignoreHeaderChecksum: brokenChecksum }));
  const last = inner.at(-1);
  if (last === undefined) throw new DecodeError('compressed message holds no messages', batch.position);
  return { inner, last };
}

function innerRecord(message: RecordBatch, wrapper: RecordBatch, shift: number): LegacyRecord {
  if (message.magic !== wrapper.magic)
    throw new DecodeError(`message of magic ${message.magic} in one of ${wrapper.magic}`, message.position);
  if (message.codec !== 0) throw new DecodeError('compressed message in a compressed message', message.position);
  if (!message.isValid) throw new DecodeError(`message with checksum ${message.crc} is corrupt`, message.position);
  const appendTime = wrapper.magic === 1 && wrapper.timestampType === 'LogAppendTime';
  return recordOf(message, message.baseOffset + shift, appendTime ? wrapper.maxTimestamp : message.maxTimestamp);
}
