/**
 * Chooses the partition for a key like Kafka's clients, by its murmur2 hash.
 *
 * Source: org.apache.kafka.common.utils.Utils.murmur2.
 */
const SEED = 0x9747b28c;
const MULTIPLIER = 0x5bd1e995;

export function partitionOf(key: Buffer | null, partitions: number): number {
  return key === null ? 0 : (murmur2(key) & 0x7fffffff) % partitions;
}

function murmur2(bytes: Buffer): number {
  let hash = SEED ^ bytes.length;
  const whole = bytes.length - (bytes.length % 4);
  for (let position = 0; position < whole; position += 4) {
    let word = Math.imul(bytes.readInt32LE(position), MULTIPLIER);
    word = Math.imul(word ^ (word >>> 24), MULTIPLIER);
    hash = Math.imul(hash, MULTIPLIER) ^ word;
  }
  if (bytes.length > whole) {
    for (let position = bytes.length - 1; position >= whole; position--)
      hash ^= (bytes[position] ?? 0) << ((position - whole) * 8);
    hash = Math.imul(hash, MULTIPLIER);
  }
  hash = Math.imul(hash ^ (hash >>> 13), MULTIPLIER);
  return hash ^ (hash >>> 15);
}
