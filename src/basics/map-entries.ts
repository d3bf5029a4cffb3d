/** Creates the lists of a map when they are first needed. */

export function appendToMultiMap<K, V>(listsByKey: Map<K, V[]>, key: K, value: V): void {
  const list = listsByKey.get(key);
  if (list === undefined) listsByKey.set(key, [value]);
  else list.push(value);
}
