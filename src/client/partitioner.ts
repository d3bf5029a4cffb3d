/**
 * Chooses the partition for a record like Java's producer: by the murmur2 hash of its key, or else
 * one that has a leader. On request, it hashes keys with CRC-32, like librdkafka.
 *
 * Source: org.apache.kafka.common.utils.Utils.murmur2; KIP-794 for records without a key;
 * librdkafka's `consistent_random`.
 */
import { loadNodeZlib } from '../wire/compression/node-zlib.ts';
import type { Random } from '../world/random.ts';
import type { WriterOptions } from './writer/writer-options.ts';

/** The default of `batch.size`. */
export const JAVA_DEFAULT_BATCH_BYTES = 16_384;
const MURMUR2_SEED = 0x9747b28c;
const MURMUR2_MULTIPLIER = 0x5bd1e995;

export function hashKeyToPartition(key: Buffer | null, partitionCount: number): number {
  return key === null ? 0 : (murmur2(key) & 0x7fffffff) % partitionCount;
}

export class Partitioner {
  readonly #random: Random;
  readonly #options: WriterOptions;
  #partitionCount = 1;
  /**
   * The partitions to choose from for records without a key: those with a leader, or all if none
   * has one.
   */
  #availablePartitions: readonly number[] = [0];
  #roundRobinCounter = 0;
  #stickyPartition = 0;
  /** How many more bytes go to the sticky partition before another one is chosen. */
  #remainingStickyBytes = 0;

  constructor(random: Random, options: WriterOptions) {
    this.#random = random;
    this.#options = options;
  }

  /** `leaders` has the leader of each partition, or -1. */
  setLeaders(leaders: readonly number[]): void {
    const allPartitions = [...leaders.keys()];
    const partitionsWithLeader = allPartitions.filter((partition) => leaders[partition] !== -1);

    this.#partitionCount = leaders.length;
    this.#availablePartitions =
      partitionsWithLeader.length > 0 ? partitionsWithLeader : allPartitions;
    if (!this.#availablePartitions.includes(this.#stickyPartition)) this.#remainingStickyBytes = 0;
  }

  choosePartition(key: Buffer | null, recordSizeBytes: number): number {
    const { ignoresKeys, isRoundRobin, batchBytes = JAVA_DEFAULT_BATCH_BYTES } = this.#options;
    const availablePartitions = this.#availablePartitions;
    if (key !== null && ignoresKeys !== true) {
      if (this.#options.partitioner !== 'librdkafka') {
        return hashKeyToPartition(key, this.#partitionCount);
      }
      // librdkafka treats an empty key like none.
      if (key.length > 0) return loadNodeZlib().crc32(key) % this.#partitionCount;
    }

    if (isRoundRobin === true) {
      const index = this.#roundRobinCounter % availablePartitions.length;
      this.#roundRobinCounter++;
      return availablePartitions[index] as number;
    }

    if (this.#remainingStickyBytes <= 0) {
      const index = this.#random.below(availablePartitions.length);
      this.#stickyPartition = availablePartitions[index] as number;
      this.#remainingStickyBytes = batchBytes;
    }
    this.#remainingStickyBytes -= recordSizeBytes;
    return this.#stickyPartition;
  }
}

function murmur2(bytes: Buffer): number {
  let hash = MURMUR2_SEED ^ bytes.length;
  const alignedLength = bytes.length - (bytes.length % 4);

  for (let position = 0; position < alignedLength; position += 4) {
    let word = Math.imul(bytes.readInt32LE(position), MURMUR2_MULTIPLIER);
    word = Math.imul(word ^ (word >>> 24), MURMUR2_MULTIPLIER);
    hash = Math.imul(hash, MURMUR2_MULTIPLIER) ^ word;
  }

  if (bytes.length > alignedLength) {
    for (let position = bytes.length - 1; position >= alignedLength; position--) {
      hash ^= (bytes[position] ?? 0) << ((position - alignedLength) * 8);
    }
    hash = Math.imul(hash, MURMUR2_MULTIPLIER);
  }

  hash = Math.imul(hash ^ (hash >>> 13), MURMUR2_MULTIPLIER);
  return hash ^ (hash >>> 15);
}
