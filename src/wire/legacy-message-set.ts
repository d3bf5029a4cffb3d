/**
 * Reads message sets of magic 0 and 1, as in old logs. `record/` converts between these formats and
 * magic 2 when the broker acts as an older release of Apache Kafka.
 *
 * Invariants: a compressed message contains uncompressed messages of its own magic, without further
 * nesting. The checksums of inner messages are verified, because the outer checksum covers only the
 * compressed bytes. Magic 0 has absolute inner offsets. Magic 1 has relative inner offsets, and the
 * offset of the wrapper is the absolute offset of its last message (KIP-31). Timestamps follow
 * KIP-32.
 */
import { decompress, LZ4 } from './compression/codec.ts';
import { DecodeError } from './decode-error.ts';
import { parseBatches, LEGACY_TIMESTAMP_POSITION, type RecordBatch } from './record-batch.ts';

const KEY_POSITION = 18;
const TIMESTAMP_BYTES = 8;

/** A record of magic 0 or 1, in the shape of a KafkaRecord. These formats have no headers. */
export interface LegacyRecord {
  readonly offset: number;
  readonly timestamp: number;
  readonly key: Buffer | null;
  readonly value: Buffer | null;
  readonly headers: readonly never[];
}

function readBytesField(
  batch: RecordBatch,
  position: number,
  end: number,
): { value: Buffer | null; end: number } {
  if (end - position < 4) throw new DecodeError('message ends within a length', position);

  const length = batch.buffer.readInt32BE(position);
  const start = position + 4;
  if (length < 0) return { value: null, end: start };
  if (length > end - start) {
    throw new DecodeError(`field of ${length} bytes, ${end - start} left in the message`, position);
  }

  return { value: batch.buffer.subarray(start, start + length), end: start + length };
}

/** Key and value of one message, and the position after them. */
export function readLegacyKeyAndValue(
  batch: RecordBatch,
): Pick<LegacyRecord, 'key' | 'value'> & { readonly end: number } {
  const end = batch.position + batch.sizeInBytes;
  const timestampBytes = batch.magic === 1 ? TIMESTAMP_BYTES : 0;

  const key = readBytesField(batch, batch.position + KEY_POSITION + timestampBytes, end);
  const value = readBytesField(batch, key.end, end);
  return { key: key.value, value: value.value, end: value.end };
}

function readCompleteMessage(batch: RecordBatch): Pick<LegacyRecord, 'key' | 'value'> {
  const message = readLegacyKeyAndValue(batch);
  const trailingBytes = batch.position + batch.sizeInBytes - message.end;
  if (trailingBytes > 0) {
    throw new DecodeError(`${trailingBytes} bytes left after the message`, message.end);
  }
  return message;
}

function toLegacyRecord(batch: RecordBatch, offset: number, timestamp: number): LegacyRecord {
  const { key, value } = readCompleteMessage(batch);
  return { offset, timestamp, key, value, headers: [] };
}

/**
 * Decodes the records of a message of magic 0 or 1: the message itself, or the inner messages of a
 * compressed one. `maxBytes` limits their decompressed size.
 */
export function decodeLegacyRecords(batch: RecordBatch, maxBytes: number): LegacyRecord[] {
  if (batch.codec === 0) return [toLegacyRecord(batch, batch.baseOffset, batch.maxTimestamp)];

  const { innerMessages, lastMessage } = decompressInnerMessages(batch, maxBytes);
  // In magic 1, the wrapper's offset makes the inner offsets absolute. Some versions of librdkafka
  // leave it at 0; the inner offsets are then used as they are.
  const offsetShift =
    batch.magic === 1 && batch.baseOffset !== 0 ? batch.baseOffset - lastMessage.baseOffset : 0;
  if (offsetShift < 0) {
    throw new DecodeError(
      `compressed message has offset ${batch.baseOffset}, below its last inner offset ${lastMessage.baseOffset}`,
      batch.position,
    );
  }

  return innerMessages.map((message) => decodeInnerRecord(message, batch, offsetShift));
}

/**
 * Exact timestamps of a batch of magic 1, for values that a number would round (see
 * exact-timestamps.ts).
 */
export function readExactLegacyTimestamps(batch: RecordBatch, maxBytes: number): bigint[] {
  const readExactTimestamp = ({ buffer, position }: RecordBatch): bigint =>
    buffer.readBigInt64BE(position + LEGACY_TIMESTAMP_POSITION);
  if (batch.codec === 0) return [readExactTimestamp(batch)];

  const isAppendTime = batch.timestampType === 'LogAppendTime';
  const { innerMessages } = decompressInnerMessages(batch, maxBytes);
  return innerMessages.map((message) => readExactTimestamp(isAppendTime ? batch : message));
}

function decompressInnerMessages(
  batch: RecordBatch,
  maxBytes: number,
): { readonly innerMessages: readonly RecordBatch[]; readonly lastMessage: RecordBatch } {
  const compressedValue = readCompleteMessage(batch).value;
  if (compressedValue === null) {
    throw new DecodeError('compressed message without a value', batch.position);
  }

  const hasBrokenHeaderChecksum = batch.codec === LZ4 && batch.magic === 0;
  const innerBytes = decompress(batch.codec, compressedValue, maxBytes, {
    ignoreHeaderChecksum: hasBrokenHeaderChecksum,
  });
  const innerMessages = parseBatches(innerBytes);

  const lastMessage = innerMessages.at(-1);
  if (lastMessage === undefined) {
    throw new DecodeError('compressed message holds no messages', batch.position);
  }
  return { innerMessages, lastMessage };
}

function decodeInnerRecord(
  message: RecordBatch,
  wrapper: RecordBatch,
  offsetShift: number,
): LegacyRecord {
  if (message.magic !== wrapper.magic) {
    throw new DecodeError(
      `message of magic ${message.magic} in one of ${wrapper.magic}`,
      message.position,
    );
  }
  if (message.codec !== 0) {
    throw new DecodeError('compressed message in a compressed message', message.position);
  }
  if (!message.isValid) {
    throw new DecodeError(`message with checksum ${message.crc} is corrupt`, message.position);
  }

  const isLogAppendTime = wrapper.magic === 1 && wrapper.timestampType === 'LogAppendTime';
  const timestamp = isLogAppendTime ? wrapper.maxTimestamp : message.maxTimestamp;
  return toLegacyRecord(message, message.baseOffset + offsetShift, timestamp);
}
