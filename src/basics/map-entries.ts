/** Creates the entries of a map when they are first needed. */

/** A Map or a WeakMap. */
interface MapLike<K, V> {
  get(key: K): V | undefined;
  set(key: K, value: V): unknown;
}

export function getOrAdd<K, V>(map: MapLike<K, V>, key: K, create: () => NoInfer<V>): V {
  let value = map.get(key);
  if (value === undefined) {
    value = create();
    map.set(key, value);
  }
  return value;
}

export function appendToMultiMap<K, V>(listsByKey: Map<K, V[]>, key: K, value: V): void {
  const list = listsByKey.get(key);
  if (list === undefined) listsByKey.set(key, [value]);
  else list.push(value);
}
