/**
 * Reads and writes eight-byte integers as numbers. Used for offsets, timestamps and ids, which are
 * below 2^53 in every real log.
 *
 * Invariant: reading and writing are exact within +-2^53. Larger values are rounded but stay unsafe
 * integers, so that a caller can refuse them with `Number.isSafeInteger`.
 */
const TWO_POW_32 = 0x1_0000_0000;

export function readInt64(buffer: Buffer, position: number): number {
  return buffer.readInt32BE(position) * TWO_POW_32 + buffer.readUInt32BE(position + 4);
}

export function writeInt64(buffer: Buffer, value: number, position: number): void {
  buffer.writeInt32BE(Math.floor(value / TWO_POW_32), position);
  buffer.writeUInt32BE(value >>> 0, position + 4);
}

const MIN_INT64 = -(2n ** 63n);
const MAX_INT64 = 2n ** 63n - 1n;

/**
 * Converts a number from `readInt64` back to an int64 that can be written: the same value, or the
 * nearest one if it was rounded.
 */
export function toWritableInt64(value: number): number | bigint {
  if (Number.isSafeInteger(value)) return value;

  const nearestValue = BigInt(Math.trunc(value));
  if (nearestValue < MIN_INT64) return MIN_INT64;
  if (nearestValue > MAX_INT64) return MAX_INT64;
  return nearestValue;
}
