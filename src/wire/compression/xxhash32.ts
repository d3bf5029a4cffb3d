/** XXH32 with seed 0, the checksum in lz4 frames. */
const PRIME_1 = 0x9e3779b1;
const PRIME_2 = 0x85ebca77;
const PRIME_3 = 0xc2b2ae3d;
const PRIME_4 = 0x27d4eb2f;
const PRIME_5 = 0x165667b1;

const rotateLeft = (value: number, bits: number): number =>
  (value << bits) | (value >>> (32 - bits));

const mixLane = (lane: number, input: number): number =>
  Math.imul(rotateLeft((lane + Math.imul(input, PRIME_2)) | 0, 13), PRIME_1);

/** Hash of `bytes[start, end)`, an unsigned 32-bit number. */
export function xxhash32(bytes: Buffer, start: number, end: number): number {
  let position = start;
  let hash = PRIME_5;

  if (end - start >= 16) {
    let lane1 = (PRIME_1 + PRIME_2) | 0;
    let lane2 = PRIME_2 | 0;
    let lane3 = 0;
    let lane4 = -PRIME_1 | 0;

    for (; position + 16 <= end; position += 16) {
      lane1 = mixLane(lane1, bytes.readInt32LE(position));
      lane2 = mixLane(lane2, bytes.readInt32LE(position + 4));
      lane3 = mixLane(lane3, bytes.readInt32LE(position + 8));
      lane4 = mixLane(lane4, bytes.readInt32LE(position + 12));
    }

    hash =
      rotateLeft(lane1, 1) + rotateLeft(lane2, 7) + rotateLeft(lane3, 12) + rotateLeft(lane4, 18);
  }

  hash = (hash + end - start) | 0;
  for (; position + 4 <= end; position += 4) {
    const mixedHash = (hash + Math.imul(bytes.readInt32LE(position), PRIME_3)) | 0;
    hash = Math.imul(rotateLeft(mixedHash, 17), PRIME_4);
  }
  for (; position < end; position++) {
    const mixedHash = (hash + Math.imul(bytes[position] as number, PRIME_5)) | 0;
    hash = Math.imul(rotateLeft(mixedHash, 11), PRIME_1);
  }

  hash = Math.imul(hash ^ (hash >>> 15), PRIME_2);
  hash = Math.imul(hash ^ (hash >>> 13), PRIME_3);
  return (hash ^ (hash >>> 16)) >>> 0;
}
