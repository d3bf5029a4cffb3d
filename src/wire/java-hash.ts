/**
 * Java's hash of strings. Kafka uses it to assign groups and transactional ids to the partitions of
 * the coordinators' topics. It also determines the order in which Kafka processes the items of some
 * requests.
 */

/** `String.hashCode()`: a signed 32-bit hash of the string's UTF-16 units. */
export function javaStringHash(text: string): number {
  let hash = 0;
  for (let i = 0; i < text.length; i++) hash = (Math.imul(31, hash) + text.charCodeAt(i)) | 0;
  return hash;
}

/** The partition that coordinates `id`. As in Kafka, the smallest int32 hash is replaced by 0. */
export function computeCoordinatorPartition(id: string, partitionCount: number): number {
  const hash = javaStringHash(id);
  const nonNegativeHash = hash === -0x8000_0000 ? 0 : Math.abs(hash);
  return nonNegativeHash % partitionCount;
}

/** `TopicPartition.hashCode()`. */
export function hashTopicPartition(topic: string, index: number): number {
  return (Math.imul(31, 31 + index) + javaStringHash(topic)) | 0;
}

const DEFAULT_INITIAL_CAPACITY = 16;
const LOAD_FACTOR = 0.75;

type KeySelector<T> = (entry: T) => string | number;

/**
 * The iteration order of a `java.util.HashMap` after inserting `entries`. Keys are distinct, and
 * are strings or hash codes. Not correct for maps in which many keys share a hash.
 * `initialCapacity` is the initial capacity, if one was passed to the constructor.
 */
export function sortLikeJavaHashMap<T>(
  entries: readonly T[],
  getKey: KeySelector<T>,
  initialCapacity = DEFAULT_INITIAL_CAPACITY,
): readonly T[] {
  return sortByBucket([...entries], getKey, computeTableSize(entries.length, initialCapacity));
}

/**
 * The iteration order of a `java.util.HashMap` whose keys were inserted with `computeIfAbsent`.
 * Unlike with `put`, new keys come first in their bucket, and the table grows one insertion later.
 */
export function sortLikeJavaComputeIfAbsent<T>(
  entries: readonly T[],
  getKey: KeySelector<T>,
): readonly T[] {
  const tableSize = computeTableSize(entries.length - 1, DEFAULT_INITIAL_CAPACITY);
  return sortByBucket([...entries].reverse(), getKey, tableSize);
}

function computeTableSize(entryCount: number, initialCapacity: number): number {
  let size = 1;
  while (size < initialCapacity || entryCount > size * LOAD_FACTOR) size *= 2;
  return size;
}

function sortByBucket<T>(entries: T[], getKey: KeySelector<T>, size: number): readonly T[] {
  const computeBucket = (entry: T): number => {
    const key = getKey(entry);
    const hash = typeof key === 'number' ? key : javaStringHash(key);
    return (hash ^ (hash >>> 16)) & (size - 1);
  };

  return entries.sort((a, b) => computeBucket(a) - computeBucket(b));
}

const FIBONACCI_HASH_MULTIPLIER = 0x9e37_79b9_7f4a_7c15n;

/**
 * The iteration order of Apache Kafka's `TimelineHashMap` after inserting `entries`. Kafka's
 * coordinators store groups and members in such maps. `peakEntryCount` is the largest number of
 * entries for which the table has ever grown. Inserting an existing key again counts as one more
 * entry.
 */
export function sortLikeTimelineHashMap<T>(
  entries: readonly T[],
  getKey: (entry: T) => string,
  peakEntryCount: number,
): readonly T[] {
  let bits = 1n;
  while (peakEntryCount * LOAD_FACTOR > 2 ** Number(bits)) bits++;

  const slots = entries.map((entry) => {
    const hash = BigInt(javaStringHash(getKey(entry)));
    const mixedHash = BigInt.asUintN(64, hash * FIBONACCI_HASH_MULTIPLIER);
    return { entry, slot: Number(mixedHash >> (64n - bits)) };
  });

  return slots
    .reverse()
    .sort((a, b) => a.slot - b.slot)
    .map(({ entry }) => entry);
}

/** The key whose hash selects the coordinator of a share partition. */
export const formatShareCoordinatorKey = (key: {
  readonly groupId: string;
  readonly topicId: string;
  readonly partition: number;
}): string => `${key.groupId}:${key.topicId}:${key.partition}`;
