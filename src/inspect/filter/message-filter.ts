/**
 * Decides which messages match the filters. The broker uses this file, and the console uses it for
 * messages that only the console can decode.
 */
import { parseJsonWithExactNumbers } from './exact-numbers.ts';
import { compileExpression } from './expression.ts';
import {
  MissingFieldTracker,
  type FieldPath,
  type MessageFields,
  type JsonNamesByRecordPart,
} from './field-paths.ts';

export interface MessageFilterOptions {
  /** Text in the key, ignoring case. */
  readonly key?: string | undefined;
  /** The whole key. */
  readonly exactKey?: string | undefined;
  readonly value?: string | undefined;
  /** Text in the key or value of a header. */
  readonly header?: string | undefined;
  /** An expression, such as `value.total > 100`. */
  readonly where?: string | undefined;
}

/** A message as decoded text. */
export interface FilterableMessage {
  readonly partition: number;
  readonly offset: number;
  readonly timestamp: number;
  readonly key: string | null;
  readonly value: string | null;
  readonly headers: readonly { readonly key: string; readonly value: string | null }[];
  /** The names of Protobuf fields with their names in JSON, where the two differ. */
  readonly jsonNames?: JsonNamesByRecordPart | undefined;
  /** The same message, with the numbers that a schema stores for its dates and times. */
  readonly withNumericTimes?: FilterableMessage | undefined;
}

export const hasFilter = ({
  key,
  exactKey,
  value,
  header,
  where: filterExpression,
}: MessageFilterOptions): boolean =>
  (key ?? exactKey ?? value ?? header ?? filterExpression) !== undefined;

/** False if no filter reads this part. An expression can read only a part that it names. */
export function isRecordPartReadByFilters(
  { key, exactKey, value, where: filterExpression }: MessageFilterOptions,
  part: 'key' | 'value',
): boolean {
  const searchText = part === 'key' ? (key ?? exactKey) : value;
  return searchText !== undefined || filterExpression?.includes(part) === true;
}

/**
 * Returns a function that says whether a message matches all filters. Throws an `InvalidExpression`
 * if `where` is not valid. With `where`, `fieldTracker` observes each message, whether it matches
 * or not.
 */
export function createMessagePredicate(
  { key, exactKey, value, header, where: filterExpression }: MessageFilterOptions,
  fieldTracker?: MissingFieldTracker,
): (message: FilterableMessage) => boolean {
  const predicates: ((message: FilterableMessage) => boolean)[] = [];
  if (exactKey !== undefined) predicates.push((message) => message.key === exactKey);
  if (key !== undefined) predicates.push(createSubstringPredicate(key, (message) => message.key));
  if (value !== undefined) {
    predicates.push(createSubstringPredicate(value, (message) => message.value));
  }
  if (header !== undefined) {
    const containsText = createSubstringMatcher(header);
    predicates.push(({ headers }) =>
      headers.some(
        (recordHeader) => containsText(recordHeader.key) || containsText(recordHeader.value),
      ),
    );
  }

  if (filterExpression === undefined) {
    return (message) => predicates.every((predicate) => predicate(message));
  }

  const { matches } = compileExpression(filterExpression);
  return (message) => {
    const fields = toMessageFields(message);
    fieldTracker?.observe(fields);
    return predicates.every((predicate) => predicate(message)) && matches(fields);
  };
}

/**
 * Returns the paths of the fields that an expression names. Throws an `InvalidExpression` if it is
 * not valid.
 */
export const extractFieldPaths = (source: string): readonly FieldPath[] =>
  compileExpression(source).paths;

/** Returns a tracker for the fields that `where` names, or undefined without `where`. */
export const createMissingFieldTracker = ({
  where: filterExpression,
}: MessageFilterOptions): MissingFieldTracker | undefined =>
  filterExpression === undefined
    ? undefined
    : new MissingFieldTracker(extractFieldPaths(filterExpression));

export const toMessageFields = (message: FilterableMessage): MessageFields =>
  new DecodedFields(message);

function createSubstringPredicate(
  searchText: string,
  getText: (message: FilterableMessage) => string | null,
): (message: FilterableMessage) => boolean {
  const containsText = createSubstringMatcher(searchText);
  return (message) => containsText(getText(message));
}

/**
 * Returns a case-insensitive search for `searchText`. It also searches a text with its Unicode
 * escapes decoded, because JSON may escape letters, as in `M\u00fcller`, and people search for the
 * letters themselves.
 */
function createSubstringMatcher(searchText: string): (text: string | null) => boolean {
  const lowerCaseSearchText = searchText.toLowerCase();
  return (text) => {
    if (text === null) return false;
    if (text.toLowerCase().includes(lowerCaseSearchText)) return true;
    return (
      text.includes('\\u') && unescapeUnicode(text).toLowerCase().includes(lowerCaseSearchText)
    );
  };
}

const unescapeUnicode = (text: string): string =>
  text.replaceAll(/\\u([\da-f]{4})/gi, (_, digits: string) =>
    String.fromCharCode(parseInt(digits, 16)),
  );

/** Parses only the fields that an expression reads, and each of them once. */
class DecodedFields implements MessageFields {
  readonly #message: FilterableMessage;
  #key: unknown;
  #value: unknown;
  #withNumericTimes: MessageFields | undefined;

  constructor(message: FilterableMessage) {
    this.#message = message;
  }

  get key(): unknown {
    this.#key ??= parseJsonOrText(this.#message.key);
    return this.#key;
  }

  get value(): unknown {
    this.#value ??= parseJsonOrText(this.#message.value);
    return this.#value;
  }

  /**
   * If a header occurs several times, the last one counts, as in `Headers.lastHeader` of the Java
   * client.
   */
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

  get jsonNames(): JsonNamesByRecordPart | undefined {
    return this.#message.jsonNames;
  }

  get withNumericTimes(): MessageFields {
    if (this.#withNumericTimes === undefined) {
      const message = this.#message.withNumericTimes;
      this.#withNumericTimes = message === undefined ? this : new DecodedFields(message);
    }
    return this.#withNumericTimes;
  }
}

/** Returns objects, lists and quoted texts as values, and anything else as text. */
function parseJsonOrText(text: string | null): unknown {
  if (text === null || !/^\s*[[{"]/.test(text)) return text;

  try {
    return parseJsonWithExactNumbers(text);
  } catch {
    return text;
  }
}
