/**
 * Finds the hash by which producers have placed the keys of a topic. A key that begins with the id
 * of a schema has other bytes in the target, and so belongs in another partition.
 */
import { Partitioner } from '../../client/partitioner.ts';
import { parseSchemaIdPrefix } from '../../registry/records/schema-id.ts';
import type { KafkaRecord } from '../../wire/record.ts';
import type { Random } from '../../world/random.ts';

/**
 * The default partitioners of Java's client (murmur2) and librdkafka (CRC-32). If both fit, the
 * first is used.
 */
export const KEY_HASHES = ['java', 'librdkafka'] as const;
export type KeyHash = (typeof KEY_HASHES)[number];

type PlacedRecords = readonly { readonly partition: number; readonly record: KafkaRecord }[];

export function createKeyPartitioner(
  hash: KeyHash,
  partitionCount: number,
  random: Random,
): (key: Buffer) => number {
  const partitioner = new Partitioner(random, { partitioner: hash });
  // Any leaders will do, and any record size: they matter only for records without a key.
  partitioner.setLeaders(Array.from({ length: partitionCount }, () => 0));
  return (key) => partitioner.choosePartition(key, 0);
}

/**
 * Returns the hashes that give the actual partition of every key with a schema id, or undefined if
 * there is no such key. A single mismatch rules a hash out: that key may be in two partitions, and
 * its records would have no defined order once merged into one.
 */
export async function findFittingHashes(
  batches: AsyncIterable<PlacedRecords>,
  partitionCount: number,
  random: Random,
): Promise<readonly KeyHash[] | undefined> {
  const partitionerByHash = new Map(
    KEY_HASHES.map((hash) => [hash, createKeyPartitioner(hash, partitionCount, random)]),
  );
  let hasKeys = false;

  for await (const batch of batches) {
    for (const { partition, record } of batch) {
      const { key } = record;
      if (key === null || parseSchemaIdPrefix(key) === undefined) continue;

      hasKeys = true;
      for (const [hash, choosePartition] of partitionerByHash) {
        if (choosePartition(key) !== partition) partitionerByHash.delete(hash);
      }
    }
    if (partitionerByHash.size === 0) break;
  }

  return hasKeys ? [...partitionerByHash.keys()] : undefined;
}
