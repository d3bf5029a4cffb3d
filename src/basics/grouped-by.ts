/** Groups items by a key, in the order in which the keys first appear. */
import { appendTo } from './map-entries.ts';

export function groupedBy<K, T>(all: Iterable<T>, keyOf: (one: T) => K): Map<K, T[]> {
  const groups = new Map<K, T[]>();
  for (const one of all) {
    const key = keyOf(one);
    appendTo(groups, key, one);
  }
  return groups;
}
