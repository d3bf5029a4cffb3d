/**
 * Decides which messages match the filters. The broker uses this file, and the console uses it for messages that only the console
 * can decode.
 */
import { replaceLongIntegers } from '../../registry/formats/json-text.ts';
import { expression, numberOf } from './expression.ts';
import { FieldCensus, type FieldPath, type Fields, type NamesOfParts } from './field-paths.ts';

export interface Filters {
  /** Text in the key, ignoring case. */
  readonly key?: string | undefined;
  /** The whole key. */
  readonly exactKey?: string | undefined;
  readonly value?: string | undefined;
  /** Text in the key or value of a header. */
  readonly header?: string | undefined;
  readonly where?: string | undefined;
}

/** A message as decoded text. */
export interface Filtered {
  readonly partition: number;
  readonly offset: number;
  readonly timestamp: number;
  readonly key: string | null;
  readonly value: string | null;
  readonly headers: readonly { readonly key: string; readonly value: string | null }[];
  readonly jsonNames?: NamesOfParts | undefined;
}

export const hasFilter = ({ key, exactKey, value, header, where }: Filters): boolean =>
  (key ?? exactKey ?? value ?? header ?? where) !== undefined;

/** False if no filter reads this part. An expression can read only a part that it names. */
export function readsPart({ key, exactKey, value, where }: Filters, part: 'key' | 'value'): boolean {
  const compared = part === 'key' ? (key ?? exactKey) : value;
  return compared !== undefined || where?.includes(part) === true;
}

/** Throws an `InvalidExpression` if `where` is not valid. `census` sees each message, whether it matches or not. */
export function filterOf({ key, exactKey, value, header, where }: Filters, census?: FieldCensus): (message: Filtered) => boolean {
  const tests: ((message: Filtered) => boolean)[] = [];
  if (exactKey !== undefined) tests.push((message) => message.key === exactKey);
  if (key !== undefined) tests.push(having(key, (message) => message.key));
  if (value !== undefined) tests.push(having(value, (message) => message.value));
  if (header !== undefined) {
    const has = includes(header);
    tests.push(({ headers }) => headers.some((one) => has(one.key) || has(one.value)));
  }
  if (where === undefined) return (message) => tests.every((test) => test(message));
  const { matches } = expression(where);
  return (message) => {
    const fields = fieldsOf(message);
    census?.note(fields);
    return tests.every((test) => test(message)) && matches(fields);
  };
}

/** Throws an `InvalidExpression` if the source is not valid. */
export const pathsIn = (source: string): readonly FieldPath[] => expression(source).paths;

/** For the fields of the expression, if there is one. */
export const censusOf = ({ where }: Filters): FieldCensus | undefined =>
  where === undefined ? undefined : new FieldCensus(pathsIn(where));

export const fieldsOf = (message: Filtered): Fields => new DecodedFields(message);

function having(part: string, textOf: (message: Filtered) => string | null): (message: Filtered) => boolean {
  const has = includes(part);
  return (message) => has(textOf(message));
}

/** JSON may escape letters, as in `M\u00fcller`. People search for the letters. */
function includes(part: string): (text: string | null) => boolean {
  const wanted = part.toLowerCase();
  return (text) => {
    if (text === null) return false;
    if (text.toLowerCase().includes(wanted)) return true;
    return text.includes('\\u') && unescaped(text).toLowerCase().includes(wanted);
  };
}

const unescaped = (text: string): string =>
  text.replaceAll(/\\u([\da-f]{4})/gi, (_, digits: string) => String.fromCharCode(parseInt(digits, 16)));

/** Parses only the fields that an expression reads, and each of them once. */
class DecodedFields implements Fields {
  readonly #message: Filtered;
  #key: unknown;
  #value: unknown;

  constructor(message: Filtered) {
    this.#message = message;
  }

  get key(): unknown {
    return (this.#key ??= parsed(this.#message.key));
  }

  get value(): unknown {
    return (this.#value ??= parsed(this.#message.value));
  }

  /** If a header occurs several times, the last one counts, as in `Headers.lastHeader` of the Java client. */
  get headers(): unknown {
    return Object.fromEntries(this.#message.headers.map(({ key, value }) => [key, value]));
  }

  get partition(): number {
    return this.#message.partition;
  }

  get offset(): number {
    return this.#message.offset;
  }

  get timestamp(): number {
    return this.#message.timestamp;
  }

  get jsonNames(): NamesOfParts | undefined {
    return this.#message.jsonNames;
  }
}

const LONG_INTEGER = /\d{16}/;
/** Marks the integers in JSON that exceed the precision of a JavaScript number. */
const MARK = '\u0000';

/** Returns objects, lists and quoted texts as values, and anything else as text. */
function parsed(text: string | null): unknown {
  if (text === null || !/^\s*[[{"]/.test(text)) return text;
  try {
    if (!LONG_INTEGER.test(text)) return JSON.parse(text);
    const marked = replaceLongIntegers(text, (digits) => `"\\u0000${digits}"`);
    return JSON.parse(marked, (_, value: unknown) =>
      typeof value === 'string' && value.startsWith(MARK) ? numberOf(value.slice(1)) : value,
    );
  } catch {
    return text;
  }
}
