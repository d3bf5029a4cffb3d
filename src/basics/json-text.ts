/**
 * Reads and prints the JSON text of schemas and records. Unlike `JSON.parse`, it keeps the order of
 * all members and the digits of all numbers, because the registry returns schemas as users wrote
 * them, and records contain 64-bit integers.
 */

export type Json = null | boolean | string | JsonNumber | readonly Json[] | JsonObject;
export type JsonObject = ReadonlyMap<string, Json>;

export class JsonNumber {
  /** The text of the number. An integer has neither a fraction nor an exponent. */
  readonly text: string;

  constructor(text: string) {
    this.text = text;
  }

  get isInteger(): boolean {
    return /^-?\d+$/.test(this.text);
  }
}

/** The text is no JSON, or exceeds a limit. */
export class InvalidJson extends Error {}

export class JsonSyntaxError extends InvalidJson {
  readonly problem: string;
  readonly line: number;
  readonly column: number;

  constructor(problem: string, line: number, column: number) {
    super(`${problem} at line: ${line}, column: ${column}`);
    this.problem = problem;
    this.line = line;
    this.column = column;
  }
}

export const isObject = (json: Json | undefined): json is JsonObject => json instanceof Map;
export const isArray = (json: Json | undefined): json is readonly Json[] => Array.isArray(json);

/**
 * The limits of Confluent's registry. They also keep recursive functions within the stack, and
 * arithmetic quick.
 */
export const MAX_DEPTH = 1000;
const MAX_DIGITS = 1000;

export interface JsonParseOptions {
  /** Whether to skip JavaScript-style comments, which Avro allows in schemas. */
  readonly allowsComments?: boolean;
  readonly allowsTrailingCommas?: boolean;
  /** Called with the path of each member and item, and with its position in the text. */
  readonly onMember?: (path: readonly (string | number)[], position: number) => void;
  /**
   * Called with the path of a member whose name occurs again in the same object. Unless it throws,
   * the last value counts.
   */
  readonly onDuplicate?: (path: readonly (string | number)[]) => void;
}

export function parseJson(text: string, options: JsonParseOptions = {}): Json {
  const scanner = new Scanner(text, options);
  const value = scanner.readValue(0);
  scanner.expectEnd();
  return value;
}

const NUMBER_PATTERN = /-?(?:0|[1-9]\d*)(?:\.\d+)?(?:[eE][+-]?\d+)?/y;
const WORD_PATTERN = /[\p{L}\p{N}_$]+/uy;
const WHITESPACE_PATTERN = /[ \t\r\n]*/y;
const WHITESPACE_AND_COMMENTS_PATTERN = /(?:[ \t\r\n]+|\/\/[^\r\n]*|\/\*[^]*?\*\/)*/y;

class Scanner {
  readonly #text: string;
  readonly #whitespacePattern: RegExp;
  readonly #onDuplicate: JsonParseOptions['onDuplicate'];
  readonly #onMember: JsonParseOptions['onMember'];
  readonly #allowsTrailingCommas: boolean;
  /** The path to the value being read: the member's name or the item's index at each depth. */
  readonly #path: (string | number)[] = [];
  #position = 0;

  constructor(
    text: string,
    {
      allowsComments = false,
      allowsTrailingCommas = false,
      onDuplicate,
      onMember,
    }: JsonParseOptions,
  ) {
    this.#allowsTrailingCommas = allowsTrailingCommas;
    this.#onMember = onMember;
    this.#onDuplicate = onDuplicate;
    this.#text = text;
    this.#whitespacePattern = allowsComments ? WHITESPACE_AND_COMMENTS_PATTERN : WHITESPACE_PATTERN;
  }

  readValue(depth: number): Json {
    const firstCharacter = this.#peek();
    if (firstCharacter === '{' || firstCharacter === '[') {
      if (depth === MAX_DEPTH) {
        throw new InvalidJson(
          `Document nesting depth (${MAX_DEPTH + 1}) exceeds the maximum allowed (${MAX_DEPTH})`,
        );
      }
      this.#position++;
      return firstCharacter === '{' ? this.#readObject(depth) : this.#readArray(depth);
    }
    if (firstCharacter === '"') return this.#readString();

    const number = this.#match(NUMBER_PATTERN);
    if (number !== undefined) {
      if (number.length <= MAX_DIGITS) return new JsonNumber(number);
      throw new InvalidJson(
        `Number value length (${number.length}) exceeds the maximum allowed (${MAX_DIGITS})`,
      );
    }

    const word = this.#match(WORD_PATTERN);
    if (word === 'null') return null;
    if (word === 'true' || word === 'false') return word === 'true';
    if (word === undefined) throw this.#createUnexpectedError('a valid value');

    this.#position -= word.length;
    throw this.#createSyntaxError(
      `Unrecognized token '${word.slice(0, 256)}': was expecting (JSON String, Number, Array, Object or token 'null', 'true' or 'false')`,
    );
  }

  expectEnd(): void {
    if (this.#peek() !== undefined) throw this.#createUnexpectedError('the end of the text');
  }

  #readObject(depth: number): JsonObject {
    const members = new Map<string, Json>();
    if (this.#tryConsume('}')) return members;

    for (;;) {
      if (this.#peek() !== '"') {
        throw this.#createUnexpectedError('double-quote to start field name');
      }
      const position = this.#position;
      const name = this.#readString();
      if (!this.#tryConsume(':')) {
        throw this.#createUnexpectedError('a colon to separate field name and value');
      }

      this.#path[depth] = name;
      this.#onMember?.(this.#path.slice(0, depth + 1), position);
      if (members.has(name)) this.#onDuplicate?.(this.#path.slice(0, depth + 1));
      members.set(name, this.readValue(depth + 1));

      if (this.#tryConsume('}')) return members;
      if (!this.#tryConsume(',')) {
        throw this.#createUnexpectedError('comma to separate Object entries');
      }
      if (this.#allowsTrailingCommas && this.#tryConsume('}')) return members;
    }
  }

  #readArray(depth: number): readonly Json[] {
    const items: Json[] = [];
    if (this.#tryConsume(']')) return items;

    for (;;) {
      this.#path[depth] = items.length;
      if (this.#onMember && this.#peek()) {
        this.#onMember(this.#path.slice(0, depth + 1), this.#position);
      }
      items.push(this.readValue(depth + 1));

      if (this.#tryConsume(']')) return items;
      if (!this.#tryConsume(',')) {
        throw this.#createUnexpectedError('comma to separate Array entries');
      }
      if (this.#allowsTrailingCommas && this.#tryConsume(']')) return items;
    }
  }

  #readString(): string {
    let end = this.#position + 1;
    while (end < this.#text.length && this.#text[end] !== '"') {
      end += this.#text[end] === '\\' ? 2 : 1;
    }

    try {
      const string = JSON.parse(this.#text.slice(this.#position, end + 1)) as string;
      this.#position = end + 1;
      return string;
    } catch {
      throw this.#createSyntaxError(
        'Invalid string: it has no closing quote, an unknown escape sequence or a control character',
      );
    }
  }

  #tryConsume(character: string): boolean {
    if (this.#peek() !== character) return false;
    this.#position++;
    return true;
  }

  /** The next character after whitespace. */
  #peek(): string | undefined {
    this.#match(this.#whitespacePattern);
    return this.#text[this.#position];
  }

  #match(pattern: RegExp): string | undefined {
    pattern.lastIndex = this.#position;
    const matchedText = pattern.exec(this.#text)?.[0];
    if (matchedText !== undefined) this.#position += matchedText.length;
    return matchedText;
  }

  #createUnexpectedError(expected: string): InvalidJson {
    const character = this.#text[this.#position];
    if (character === undefined) {
      return this.#createSyntaxError(`Unexpected end-of-input: was expecting ${expected}`);
    }
    return this.#createSyntaxError(
      `Unexpected character ('${character}' (code ${character.charCodeAt(0)})): was expecting ${expected}`,
    );
  }

  #createSyntaxError(problem: string): InvalidJson {
    const lines = this.#text.slice(0, this.#position).split('\n');
    const column = (lines.at(-1) ?? '').length + 1;
    return new JsonSyntaxError(problem, lines.length, column);
  }
}

/**
 * A string, or an integer with at least 16 digits. For strings with millions of characters, a
 * simpler pattern needs too much stack.
 */
const STRING_OR_LONG_PATTERN = /"[^"\\]*(?:\\.[^"\\]*)*"|(?<![\d.eE+-])-?\d{16,}(?![\d.eE])/g;

/** Replaces the integers in JSON that may exceed the precision of JavaScript's numbers. */
export const replaceLongIntegers = (json: string, replace: (digits: string) => string): string =>
  json.replaceAll(STRING_OR_LONG_PATTERN, (text) => (text.startsWith('"') ? text : replace(text)));

interface JsonPrintOptions {
  /** Prints a number. The default is the text that was read. */
  readonly printNumber?: (number: JsonNumber) => string;
  /** Sorts the members of all objects by name. */
  readonly sortsKeys?: boolean;
}

export function printJson(json: Json, options: JsonPrintOptions = {}): string {
  if (json === null || typeof json === 'boolean') return String(json);
  if (typeof json === 'string') return printString(json);
  if (json instanceof JsonNumber) return options.printNumber?.(json) ?? json.text;
  if (isArray(json)) return `[${json.map((item) => printJson(item, options)).join(',')}]`;

  const members = options.sortsKeys ? [...json].sort(([a], [b]) => (a < b ? -1 : 1)) : [...json];
  const memberTexts = members.map(
    ([name, value]) => `${printString(name)}:${printJson(value, options)}`,
  );
  return `{${memberTexts.join(',')}}`;
}

/** Quotes a string like Jackson, Java's JSON library: with uppercase hex digits, as in `\u001F`. */
export function printString(text: string): string {
  const literal = JSON.stringify(text);
  if (!literal.includes('\\u00')) return literal;
  return literal.replace(/\\(?:u00..|.)/g, (escape) =>
    escape[1] === 'u' ? `\\u${escape.slice(2).toUpperCase()}` : escape,
  );
}
