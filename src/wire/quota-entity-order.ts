/**
 * Apache Kafka's iteration order of client quotas. Kafka keeps the entities and their values in
 * Java hash maps.
 */
import { sortLikeJavaHashMap, javaStringHash } from './java-hash.ts';

interface EntityPart {
  readonly entityType: string;
  readonly entityName: string | null;
}

/** `ClientQuotaEntity.hashCode()`. */
export function hashQuotaEntity(entity: readonly EntityPart[]): number {
  let hash = 31;
  for (const { entityType, entityName } of entity) {
    const nameHash = entityName === null ? 0 : javaStringHash(entityName);
    const partHash = javaStringHash(entityType) ^ nameHash;
    hash = (hash + partHash) | 0;
  }
  return hash;
}

/**
 * The initial capacity of Apache Kafka's quota maps. It rebuilds them on every change, with the
 * smallest capacity instead of Java's default of 16.
 */
const MIN_INITIAL_CAPACITY = 1;

export const sortQuotaEntitiesLikeKafka = <T extends { readonly entity: readonly EntityPart[] }>(
  entries: readonly T[],
): readonly T[] =>
  sortLikeJavaHashMap(entries, ({ entity }) => hashQuotaEntity(entity), MIN_INITIAL_CAPACITY);

/**
 * Sorts the quota values of one entity in Apache Kafka's order. It sorts twice, because Kafka
 * copies them from a map with default capacity into a minimal one, where keys that share a bucket
 * keep their earlier order.
 */
export const sortQuotaKeysLikeKafka = <T>(
  entries: readonly T[],
  getKey: (entry: T) => string,
): readonly T[] =>
  sortLikeJavaHashMap(sortLikeJavaHashMap(entries, getKey), getKey, MIN_INITIAL_CAPACITY);
