/**
 * Chooses the partition for a record like Java's producer: by the murmur2 hash of its key, or else one that has a leader.
 *
 * Source: org.apache.kafka.common.utils.Utils.murmur2; KIP-794 for records without a key.
 */
import type { Random } from '../world/random.ts';
import type { WriterOptions } from './writer/writer-options.ts';

/** The default of `batch.size`. */
export const JAVA_BATCH_BYTES = 16_384;
const SEED = 0x9747b28c;
const MULTIPLIER = 0x5bd1e995;

export function partitionOf(key: Buffer | null, partitions: number): number {
  return key === null ? 0 : (murmur2(key) & 0x7fffffff) % partitions;
}

export class Partitioner {
  readonly #random: Random;
  readonly #options: WriterOptions;
  #count = 1;
  /** The partitions for records without a key. */
  #available: readonly number[] = [0];
  #turn = 0;
  #sticky = 0;
  /** How many bytes the sticky partition still gets. */
  #leftBytes = 0;

  constructor(random: Random, options: WriterOptions) {
    this.#random = random;
    this.#options = options;
  }

  /** `leaders` has the leader of each partition, or -1. */
  setLeaders(leaders: readonly number[]): void {
    const all = [...leaders.keys()];
    const led = all.filter((partition) => leaders[partition] !== -1);
    this.#count = leaders.length;
    this.#available = led.length > 0 ? led : all;
    if (!this.#available.includes(this.#sticky)) this.#leftBytes = 0;
  }

  next(key: Buffer | null, bytes: number): number {
    const { ignoresKeys, isRoundRobin, batchBytes = JAVA_BATCH_BYTES } = this.#options;
    const available = this.#available;
    if (key !== null && ignoresKeys !== true) return partitionOf(key, this.#count);
    if (isRoundRobin === true) return available[this.#turn++ % available.length] as number;
    if (this.#leftBytes <= 0) {
      this.#sticky = available[this.#random.below(available.length)] as number;
      this.#leftBytes = batchBytes;
    }
    this.#leftBytes -= bytes;
    return this.#sticky;
  }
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
