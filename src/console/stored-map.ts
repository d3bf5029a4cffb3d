/**
 * Reads a map that this browser has stored as a list of entries. A missing or damaged list gives an
 * empty map.
 */
export function loadStoredMap<K, V>(storageKey: string): ReadonlyMap<K, V> {
  try {
    return new Map(JSON.parse(localStorage.getItem(storageKey) ?? '[]') as [K, V][]);
  } catch {
    return new Map();
  }
}
