/**
 * Writes message sets of magic 0 and 1: plain messages, or one compressed message that contains
 * them. Loaded only by brokers that act as an older release.
 *
 * A compressed message has the offset of its last record. Magic 0 has absolute offsets inside, and
 * magic 1 offsets from the first record on. Magic 0 has no timestamps. With lz4, it has a wrong
 * header checksum, which clients of that time expect.
 */
import { type CompressionCodec, compress, LZ4, NO_COMPRESSION } from '../compression/codec.ts';
import { toWritableInt64, writeInt64 } from '../int64.ts';
import {
  LEGACY_ATTRIBUTES_POSITION,
  LEGACY_CRC_POSITION,
  LENGTH_POSITION,
  LOG_OVERHEAD,
  MAGIC_POSITION,
  NO_TIMESTAMP,
  RecordBatch,
  TIMESTAMP_TYPE_BIT,
  type TimestampType,
} from '../record-batch.ts';

export interface LegacyMessage {
  readonly offset: number;
  readonly timestamp: number;
  readonly key: Buffer | null;
  readonly value: Buffer | null;
}

export interface MessageSetDraft {
  readonly magic: 0 | 1;
  readonly codec: CompressionCodec;
  readonly timestampType: TimestampType;
  /** At least one. With LogAppendTime, all have the same timestamp. */
  readonly messages: readonly LegacyMessage[];
}

const AFTER_ATTRIBUTES_POSITION = 18;
const TIMESTAMP_BYTES = 8;
const LENGTH_BYTES = 4;

const LZ4_HEADER_CHECKSUM_POSITION = 6;
/**
 * The lz4 header checksum that clients of magic 0 expect. It wrongly covers the frame's magic
 * number, too, and not only flags and block size.
 */
const WRONG_LZ4_HEADER_CHECKSUM = 0x1a;

export function buildMessageSet({
  magic,
  codec,
  timestampType,
  messages,
}: MessageSetDraft): Buffer {
  const timestampTypeBit =
    magic === 1 && timestampType === 'LogAppendTime' ? TIMESTAMP_TYPE_BIT : 0;
  const firstMessage = messages[0];
  const lastMessage = messages.at(-1);
  if (firstMessage === undefined || lastMessage === undefined) {
    throw new Error('a message set needs at least one message');
  }

  const offsetShift = codec !== NO_COMPRESSION && magic === 1 ? firstMessage.offset : 0;
  const totalBytes = messages.reduce((bytes, message) => bytes + sizeOfMessage(message, magic), 0);
  const uncompressedSet = Buffer.allocUnsafe(totalBytes);

  let position = 0;
  let maxTimestamp = NO_TIMESTAMP;
  for (const message of messages) {
    const offset = message.offset - offsetShift;
    position = writeMessage(uncompressedSet, position, message, offset, magic, timestampTypeBit);
    if (message.timestamp > maxTimestamp) maxTimestamp = message.timestamp;
  }
  if (codec === NO_COMPRESSION) return uncompressedSet;

  const value = compress(codec, uncompressedSet);
  if (codec === LZ4 && magic === 0) value[LZ4_HEADER_CHECKSUM_POSITION] = WRONG_LZ4_HEADER_CHECKSUM;

  const wrapper = { offset: lastMessage.offset, timestamp: maxTimestamp, key: null, value };
  const compressedSet = Buffer.allocUnsafe(sizeOfMessage(wrapper, magic));
  writeMessage(compressedSet, 0, wrapper, wrapper.offset, magic, timestampTypeBit | codec);
  return compressedSet;
}

function sizeOfMessage({ key, value }: LegacyMessage, magic: 0 | 1): number {
  const fieldsBytes = 2 * LENGTH_BYTES + (key?.length ?? 0) + (value?.length ?? 0);
  return AFTER_ATTRIBUTES_POSITION + (magic === 1 ? TIMESTAMP_BYTES : 0) + fieldsBytes;
}

/** Returns the position after the message. */
function writeMessage(
  target: Buffer,
  start: number,
  message: LegacyMessage,
  offset: number,
  magic: 0 | 1,
  attributes: number,
): number {
  writeInt64(target, offset, start);
  target.writeInt32BE(sizeOfMessage(message, magic) - LOG_OVERHEAD, start + LENGTH_POSITION);
  target.writeInt8(magic, start + MAGIC_POSITION);
  target.writeUInt8(attributes, start + LEGACY_ATTRIBUTES_POSITION);

  let position = start + AFTER_ATTRIBUTES_POSITION;
  if (magic === 1) {
    target.writeBigInt64BE(BigInt(toWritableInt64(message.timestamp)), position);
    position += TIMESTAMP_BYTES;
  }
  for (const field of [message.key, message.value]) {
    position = target.writeInt32BE(field?.length ?? -1, position);
    if (field !== null) position += field.copy(target, position);
  }

  const crc = new RecordBatch(target, start).computeCrc();
  target.writeUInt32BE(crc, start + LEGACY_CRC_POSITION);
  return position;
}
