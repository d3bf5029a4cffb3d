/** What this browser stores for the console. */
import { knownCluster } from './identity.ts';
import { basePath } from './served-as.ts';

/**
 * Other clusters may have topics of the same name, and later the same address. So the key has the
 * cluster's name if the console shows several, and otherwise its id.
 */
export const buildTopicStorageKey = (kind: string, topic: string): string =>
  `blumfeld.${kind}${basePath || `/${knownCluster.value?.id}`}.${topic}`;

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

/** Reads the map again for each change, because other tabs write it, too. */
export function updateStoredMap<K, V>(storageKey: string, change: (map: Map<K, V>) => void): void {
  const map = new Map(loadStoredMap<K, V>(storageKey));
  change(map);
  localStorage.setItem(storageKey, JSON.stringify([...map]));
}
