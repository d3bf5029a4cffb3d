/**
 * Computes keys that are equal for schemas with the same JSON, whatever the order of their
 * properties.
 */
import { createHash } from 'node:crypto';
import { isArray, isObject, type Json, printJson } from '../../../basics/json-text.ts';

/**
 * Keys are short, and differ if the schemas differ. The key of a schema is computed from the keys
 * of its parts, so each text is read only once.
 */
export class SchemaKeyCache {
  readonly #keyByJson = new Map<Json, string>();

  getKey(json: Json): string {
    if (!isObject(json) && !isArray(json)) return hashIfLong(printJson(json));
    const cachedKey = this.#keyByJson.get(json);
    if (cachedKey !== undefined) return cachedKey;

    let text: string;
    if (isArray(json)) {
      const itemKeys = json.map((item) => this.getKey(item));
      text = `[${itemKeys.join(',')}]`;
    } else {
      const memberKeys = [...json].map(
        ([name, value]) => `${JSON.stringify(name)}:${this.getKey(value)}`,
      );
      text = `{${memberKeys.toSorted().join(',')}}`;
    }

    const key = hashIfLong(text);
    this.#keyByJson.set(json, key);
    return key;
  }
}

const MAX_KEY_LENGTH = 80;

const hashIfLong = (text: string): string =>
  text.length > MAX_KEY_LENGTH ? createHash('sha256').update(text).digest('base64') : text;
