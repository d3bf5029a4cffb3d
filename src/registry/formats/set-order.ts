/** Confluent's registry lists the differences between schemas in the order of Java's maps and sets. */
import { sortLikeJavaHashMap } from '../../wire/java-hash.ts';

const itself = (name: string): string => name;

export const mapOrder = (names: readonly string[]): readonly string[] => sortLikeJavaHashMap(names, itself);

/** The order of a Java HashSet that was created from the keys of one HashMap, and then got those of another one. */
export function setOrder(before: readonly string[], after: readonly string[]): readonly string[] {
  const names = new Set([before, after].flatMap(mapOrder));
  return sortLikeJavaHashMap([...names], itself, Math.max(16, Math.ceil(before.length / 0.75)));
}
