/**
 * Parses and compares schemas, on the event loop or in a worker thread. Caches the most recently used schemas, because a
 * registration needs the parsed schema several times, and the next registration compares its schema with this one.
 */
import { getErrorMessage } from '../../basics/thrown.ts';
import {
  type ComparedAs,
  InvalidSchema,
  LongComparison,
  type ParsedSchema,
  type ParseOptions,
  type Referenced,
} from '../formats/format.ts';
import type { SchemaFormat } from '../formats/format.ts';

/** Everything that determines a parsed schema. */
export interface SchemaSource {
  readonly type: string;
  readonly text: string;
  readonly referenced: Referenced;
  readonly options: ParseOptions;
  /** The length of all texts. */
  readonly length: number;
  /** Equal sources have the same key, in every thread. */
  readonly key: string;
}

export type SchemaWork =
  | { readonly kind: 'text' | 'normalized'; readonly schema: SchemaSource }
  | { readonly kind: 'formatted'; readonly schema: SchemaSource; readonly format: string }
  | { readonly kind: 'areSame'; readonly schema: SchemaSource; readonly other: SchemaSource }
  | { readonly kind: 'compare'; readonly reader: SchemaSource; readonly writer: SchemaSource; readonly as: ComparedAs };

export interface SchemaWorkResults {
  readonly text: string;
  readonly normalized: string;
  readonly formatted: string | undefined;
  readonly areSame: boolean;
  readonly compare: readonly string[];
}

/** `invalid` describes the error in the schema, `failure` an unexpected error in a worker thread. */
export type SchemaOutcome =
  | { readonly result: SchemaWorkResults[SchemaWork['kind']] }
  | { readonly invalid: string }
  | { readonly failure: unknown };

/** The maximum total length of the cached schemas, including the schemas to which they refer. */
const MAX_KEPT_LENGTH = 16 * 1024 * 1024;

interface Kept {
  readonly schema: ParsedSchema;
  readonly length: number;
  /** Whether the stricter checks for unregistered schemas were skipped. */
  readonly isRegistered: boolean;
}

export class SchemaWorker {
  readonly #formats: ReadonlyMap<string, SchemaFormat>;
  /** The most recently used schema is the last. */
  readonly #kept = new Map<string, Kept>();
  #keptLength = 0;

  constructor(formats: readonly SchemaFormat[]) {
    this.#formats = new Map(formats.map((format) => [format.type, format]));
  }

  get types(): readonly string[] {
    return [...this.#formats.keys()];
  }

  /** Undefined if the work is a comparison that takes more than a few milliseconds. */
  doIfBrief(work: SchemaWork): SchemaOutcome | undefined {
    try {
      return this.do(work, true);
    } catch (error) {
      if (error instanceof LongComparison) return undefined;
      throw error;
    }
  }

  do(work: SchemaWork, isBrief = false): SchemaOutcome {
    try {
      return { result: this.#resultOf(work, isBrief) };
    } catch (error) {
      if (error instanceof InvalidSchema) return { invalid: error.message };
      throw error;
    }
  }

  #resultOf(work: SchemaWork, isBrief: boolean): SchemaWorkResults[SchemaWork['kind']] {
    switch (work.kind) {
      case 'text':
        return this.#parsed(work.schema).text;
      case 'normalized':
        return this.#parsed(work.schema).normalized();
      case 'formatted':
        return this.#parsed(work.schema).formatted(work.format);
      case 'areSame':
        return this.#parsed(work.schema).identity() === this.#parsed(work.other).identity();
      case 'compare': {
        const { reader, writer, as } = work;
        return this.#format(reader.type).incompatibilities(this.#parsed(reader), this.#parsed(writer), as, isBrief);
      }
    }
  }

  #parsed(source: SchemaSource): ParsedSchema {
    const { key, length, options } = source;
    const { isRegistered = false } = options;
    const known = this.#kept.get(key);
    if (known !== undefined) this.#forget(key, known);
    const isKnown = known !== undefined && (isRegistered || !known.isRegistered);
    const kept = isKnown ? known : { schema: this.#parse(source), length, isRegistered };
    this.#keep(key, kept);
    return kept.schema;
  }

  #format(type: string): SchemaFormat {
    const format = this.#formats.get(type);
    if (format === undefined) throw new InvalidSchema(`Invalid schema type ${type}`);
    return format;
  }

  #parse({ type, text, referenced, options }: SchemaSource): ParsedSchema {
    const format = this.#format(type);
    try {
      return format.parse(text, referenced, options);
    } catch (error) {
      // Node.js throws a RangeError if the stack is exhausted.
      const isTooDeep = (error as Error).name === 'RangeError';
      if (!(error instanceof InvalidSchema) && !isTooDeep) throw error;
      const why = isTooDeep ? 'it is nested too deeply' : getErrorMessage(error);
      throw new InvalidSchema(`Invalid schema of type ${type}, details: ${why}`);
    }
  }

  #keep(key: string, one: Kept): void {
    this.#kept.set(key, one);
    this.#keptLength += one.length;
    for (const [oldest, kept] of this.#kept) {
      if (this.#keptLength <= MAX_KEPT_LENGTH) return;
      this.#forget(oldest, kept);
    }
  }

  #forget(key: string, { length }: Kept): void {
    this.#kept.delete(key);
    this.#keptLength -= length;
  }
}
