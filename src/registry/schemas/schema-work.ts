/**
 * Parses and compares schemas, on the event loop or in a worker thread. Caches the most recently
 * used schemas, because a registration needs the parsed schema several times, and the next
 * registration compares its schema with this one.
 */
import { createHash } from 'node:crypto';
import { getErrorMessage } from '../../basics/thrown.ts';
import {
  type ComparisonOptions,
  InvalidSchema,
  ComparisonWorkLimitExceeded,
  type ParsedSchema,
  type ParseOptions,
  type ReferencedSchemas,
} from '../formats/format.ts';
import type { SchemaFormat } from '../formats/format.ts';

/** Everything that determines a parsed schema. */
export interface SchemaSource {
  readonly type: string;
  readonly text: string;
  readonly referencedSchemas: ReferencedSchemas;
  readonly options: ParseOptions;
  /** The length of `text` and of all referenced schemas together. */
  readonly length: number;
  /** The key in the cache of parsed schemas. Equal sources have the same key in every thread. */
  readonly key: string;
}

export type SchemaWork =
  | { readonly kind: 'text' | 'normalized' | 'identity'; readonly schema: SchemaSource }
  | { readonly kind: 'formatted'; readonly schema: SchemaSource; readonly format: string }
  | {
      readonly kind: 'compare';
      readonly reader: SchemaSource;
      readonly writer: SchemaSource;
      readonly options: ComparisonOptions;
    };

export interface SchemaWorkResults {
  readonly text: string;
  readonly normalized: string;
  readonly formatted: string | undefined;
  readonly identity: string;
  readonly compare: readonly string[];
}

/**
 * `invalidReason` is the error in the schema, `failure` an unexpected error in a worker thread.
 */
export type SchemaOutcome =
  | { readonly result: SchemaWorkResults[SchemaWork['kind']] }
  | { readonly invalidReason: string }
  | { readonly failure: unknown };

/** The maximum total length of the cached schemas, including the schemas to which they refer. */
const MAX_CACHED_LENGTH = 16 * 1024 * 1024;

interface CacheEntry {
  readonly schema: ParsedSchema;
  readonly length: number;
  /** Whether the stricter checks for unregistered schemas were skipped. */
  readonly isRegistered: boolean;
}

export class SchemaWorker {
  readonly #formats: ReadonlyMap<string, SchemaFormat>;
  /** Parsed schemas by `SchemaSource.key`, ordered from the least to the most recently used. */
  readonly #cache = new Map<string, CacheEntry>();
  #cachedLength = 0;

  constructor(formats: readonly SchemaFormat[]) {
    this.#formats = new Map(formats.map((format) => [format.type, format]));
  }

  get types(): readonly string[] {
    return [...this.#formats.keys()];
  }

  /**
   * Runs the work, but gives up and returns undefined if it is a comparison that takes more than a
   * few milliseconds.
   */
  runWithWorkLimit(work: SchemaWork): SchemaOutcome | undefined {
    try {
      return this.run(work, true);
    } catch (error) {
      if (error instanceof ComparisonWorkLimitExceeded) return undefined;
      throw error;
    }
  }

  run(work: SchemaWork, hasWorkLimit = false): SchemaOutcome {
    try {
      return { result: this.#computeResult(work, hasWorkLimit) };
    } catch (error) {
      if (error instanceof InvalidSchema) return { invalidReason: error.message };
      throw error;
    }
  }

  #computeResult(work: SchemaWork, hasWorkLimit: boolean): SchemaWorkResults[SchemaWork['kind']] {
    switch (work.kind) {
      case 'text':
        return this.#parseCached(work.schema).text;
      case 'normalized':
        return this.#parseCached(work.schema).toNormalizedText();
      case 'formatted':
        return this.#parseCached(work.schema).toFormat(work.format);
      case 'identity': {
        const identityKey = this.#parseCached(work.schema).toIdentityKey();
        // UTF-8 would turn all lone surrogates into one character.
        return createHash('sha256').update(identityKey, 'utf16le').digest('base64');
      }
      case 'compare': {
        const { reader, writer, options } = work;
        return this.#requireFormat(reader.type).findIncompatibilities(
          this.#parseCached(reader),
          this.#parseCached(writer),
          options,
          hasWorkLimit,
        );
      }
    }
  }

  #parseCached(source: SchemaSource): ParsedSchema {
    const { key, length, options } = source;
    const { isRegistered = false } = options;
    const cachedEntry = this.#cache.get(key);
    if (cachedEntry !== undefined) this.#evict(key, cachedEntry);

    // A new schema must not skip the stricter checks because the same text is registered.
    const canReuse = cachedEntry !== undefined && (isRegistered || !cachedEntry.isRegistered);
    const entry = canReuse ? cachedEntry : { schema: this.#parse(source), length, isRegistered };
    this.#addToCache(key, entry);
    return entry.schema;
  }

  #requireFormat(type: string): SchemaFormat {
    const format = this.#formats.get(type);
    if (format === undefined) throw new InvalidSchema(`Invalid schema type ${type}`);
    return format;
  }

  #parse({ type, text, referencedSchemas, options }: SchemaSource): ParsedSchema {
    const format = this.#requireFormat(type);

    try {
      return format.parse(text, referencedSchemas, options);
    } catch (error) {
      // Node.js throws a RangeError if the stack is exhausted.
      const isTooDeep = (error as Error).name === 'RangeError';
      if (!(error instanceof InvalidSchema) && !isTooDeep) throw error;

      const reason = isTooDeep ? 'it is nested too deeply' : getErrorMessage(error);
      throw new InvalidSchema(`Invalid schema of type ${type}, details: ${reason}`);
    }
  }

  #addToCache(key: string, entry: CacheEntry): void {
    this.#cache.set(key, entry);
    this.#cachedLength += entry.length;

    for (const [oldestKey, oldestEntry] of this.#cache) {
      if (this.#cachedLength <= MAX_CACHED_LENGTH) return;
      this.#evict(oldestKey, oldestEntry);
    }
  }

  #evict(key: string, { length }: CacheEntry): void {
    this.#cache.delete(key);
    this.#cachedLength -= length;
  }
}
