/** Remembers a value for each of any number of texts. One Map of V8 ends at 16 million entries. */

const MAX_ENTRIES_PER_MAP = 10_000_000;

export class LargeMap<Value extends number | boolean> {
  readonly #maps: Map<string, Value>[] = [];

  /** Returns the value that the key had first. */
  getOrAdd(key: string, value: Value): Value {
    for (const map of this.#maps) {
      const knownValue = map.get(key);
      if (knownValue !== undefined) return knownValue;
    }

    const lastMap = this.#maps.at(-1);
    if (lastMap !== undefined && lastMap.size < MAX_ENTRIES_PER_MAP) lastMap.set(key, value);
    else this.#maps.push(new Map([[key, value]]));
    return value;
  }
}
