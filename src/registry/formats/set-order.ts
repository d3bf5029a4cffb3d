/**
 * Sorts names in the iteration order of Java's HashMap and HashSet, because Confluent's registry
 * lists the differences between schemas in that order.
 */
import { sortLikeJavaHashMap } from '../../wire/java-hash.ts';

const JAVA_MIN_CAPACITY = 16;
const JAVA_LOAD_FACTOR = 0.75;

const identity = (name: string): string => name;

export const sortNamesLikeJavaHashMap = (names: readonly string[]): readonly string[] =>
  sortLikeJavaHashMap(names, identity);

/**
 * The order of a Java HashSet that was created from the keys of one HashMap, and then got those of
 * another one.
 */
export function sortLikeJavaHashSet(
  initialKeys: readonly string[],
  addedKeys: readonly string[],
): readonly string[] {
  const names = new Set([initialKeys, addedKeys].flatMap(sortNamesLikeJavaHashMap));
  const initialCapacity = Math.max(
    JAVA_MIN_CAPACITY,
    Math.ceil(initialKeys.length / JAVA_LOAD_FACTOR),
  );
  return sortLikeJavaHashMap([...names], identity, initialCapacity);
}
