/** Groups items by a key, in the order in which the keys first appear. */
import { appendToMultiMap } from './map-entries.ts';

export function groupBy<K, T>(items: Iterable<T>, getKey: (item: T) => K): Map<K, T[]> {
  const groups = new Map<K, T[]>();
  for (const item of items) {
    const key = getKey(item);
    appendToMultiMap(groups, key, item);
  }
  return groups;
}
