/**
 * Adds what the code that the console shares with the broker takes from Node.js, and what browsers
 * before Chrome 145, Firefox 144 and Safari 26.2 lack.
 */

function getOrInsertComputed<K, V>(this: Map<K, V>, key: K, create: (key: K) => V): V {
  if (!this.has(key)) this.set(key, create(key));
  return this.get(key) as V;
}

Map.prototype.getOrInsertComputed ??= getOrInsertComputed;
WeakMap.prototype.getOrInsertComputed ??= getOrInsertComputed;
