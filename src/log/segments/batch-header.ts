/**
 * Reads header fields of batches of magic 0, 1 and 2 without creating an object per batch. The
 * buffer must contain the complete header.
 */
import { readInt64 } from '../../wire/int64.ts';
import { LOG_OVERHEAD, BATCH_HEADER_BYTES } from '../../wire/record-batch.ts';

/** Header size of a magic 2 batch. */
export const BATCH_OVERHEAD = BATCH_HEADER_BYTES;
/** Smallest valid length field: a magic 0 message with null key and value. */
const MIN_LENGTH_FIELD_VALUE = 14;
/**
 * Number of bytes needed to read the size and magic of a batch. With these, callers can check that
 * the header is complete.
 */
export const MIN_BATCH_BYTES = LOG_OVERHEAD + MIN_LENGTH_FIELD_VALUE;

/** Size of the whole batch; -1 if its length field is invalid. */
export function readBatchSize(bytes: Buffer, position: number): number {
  const length = bytes.readInt32BE(position + 8);
  const minLength =
    readMagic(bytes, position) >= 2 ? BATCH_OVERHEAD - LOG_OVERHEAD : MIN_LENGTH_FIELD_VALUE;
  return length < minLength ? -1 : LOG_OVERHEAD + length;
}

export const readMagic = (bytes: Buffer, position: number): number => bytes.readInt8(position + 16);

export const readBaseOffset = (bytes: Buffer, position: number): number =>
  readInt64(bytes, position);

/** In magic 0 and 1, a message set has the offset of its last message. */
export function readLastOffset(bytes: Buffer, position: number): number {
  const offset = readInt64(bytes, position);
  return readMagic(bytes, position) >= 2 ? offset + bytes.readInt32BE(position + 23) : offset;
}

export function readMaxTimestamp(bytes: Buffer, position: number): number {
  const magic = readMagic(bytes, position);
  if (magic >= 2) return readInt64(bytes, position + 35);
  // Magic 0 has no timestamps.
  return magic === 1 ? readInt64(bytes, position + 18) : -1;
}

/**
 * Position of the first batch in [startPosition, endPosition) whose last offset is at or above
 * `offset`; `endPosition` if there is none.
 */
export function findPositionOfOffset(
  bytes: Buffer,
  startPosition: number,
  endPosition: number,
  offset: number,
): number {
  let position = startPosition;
  while (position < endPosition && readLastOffset(bytes, position) < offset) {
    position += LOG_OVERHEAD + bytes.readInt32BE(position + 8);
  }
  return position;
}

export function findEndOfCompleteBatches(
  bytes: Buffer,
  startPosition: number,
  endPosition: number,
): number {
  let position = startPosition;
  while (endPosition - position >= MIN_BATCH_BYTES) {
    const size = readBatchSize(bytes, position);
    if (size < 0 || position + size > endPosition) break;
    position += size;
  }
  return position;
}
