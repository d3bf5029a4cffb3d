/**
 * Confluent's registry lists the differences between schemas in the order of Java's maps and sets.
 */
import { sortLikeJavaHashMap } from '../../wire/java-hash.ts';

const identity = (name: string): string => name;

export const mapOrder = (names: readonly string[]): readonly string[] =>
  sortLikeJavaHashMap(names, identity);

/**
 * The order of a Java HashSet that was created from the keys of one HashMap, and then got those of
 * another one.
 */
export function sortLikeJavaHashSet(
  initialKeys: readonly string[],
  addedKeys: readonly string[],
): readonly string[] {
  const names = new Set([initialKeys, addedKeys].flatMap(mapOrder));
  return sortLikeJavaHashMap(
    [...names],
    identity,
    Math.max(16, Math.ceil(initialKeys.length / 0.75)),
  );
}
