/** Splits the text of a `.proto` file into words, strings and single characters. Skips whitespace and comments. */
import { InvalidSchema } from '../format.ts';

const WORD = /[\w.-]+(?:(?<=\d[eE])\+\d+)?/y;
const URL = /[\w.-]+(?:\/[\w.-]+)*/y;
/** Everything up to the next quote or backslash. */
const PLAIN = { '"': /[^"\\]*/y, "'": /[^'\\]*/y };
const ESCAPE = /\\(?:[xX]([\da-fA-F]{1,2})|([0-7]{1,3})|u([\da-fA-F]{4})|U(00[01][\da-fA-F]{5})|([^xX]))/y;
const CONTROL: Readonly<Record<string, string>> = { a: '\x07', b: '\b', f: '\f', n: '\n', r: '\r', t: '\t', v: '\v' };
const INTEGER = /^-?(?:\d+|0[xX][\da-fA-F]+)$/;

export class Scanner {
  readonly #text: string;
  #position = 0;
  /** The start of the last word or character that was looked at. Errors name its line. */
  #start = 0;

  constructor(text: string) {
    this.#text = text;
  }

  /** The next character, or an empty string at the end. Does not consume it. */
  next(): string {
    this.#skip();
    this.#start = this.#position;
    return this.#text.charAt(this.#position);
  }

  take(character: string): boolean {
    if (this.next() !== character) return false;
    this.#position++;
    return true;
  }

  expect(character: string): void {
    if (!this.take(character)) this.fail(`expected '${character}' but found ${this.#found()}`);
  }

  isAtString(): boolean {
    const next = this.next();
    return next === '"' || next === "'";
  }

  /** `what` describes the word in errors. */
  word(what: string, pattern = WORD): string {
    this.next();
    return this.#match(pattern)?.[0] ?? this.fail(`expected ${what} but found ${this.#found()}`);
  }

  /** A name that may have whitespace and comments around its dots. */
  fullName(what: string): string {
    return this.restOfName(this.word(what));
  }

  /** `first`: the word with which the name begins. */
  restOfName(first: string): string {
    let name = first;
    for (let last = first; last.endsWith('.') || this.next() === '.'; name += last) last = this.word('the rest of the name');
    return name;
  }

  url(what: string): string {
    return this.word(what, URL);
  }

  /** A word whose last character is not a dot: an extension in parentheses can follow it. */
  name(what: string): string {
    const word = this.word(what);
    const name = word.replace(/\.+$/, '');
    this.#position -= word.length - name.length;
    return name;
  }

  integer(): number {
    const word = this.word('a number');
    const value = INTEGER.test(word) ? Number(word.replace('-', '')) * (word.startsWith('-') ? -1 : 1) : Number.NaN;
    if (value >= -(2 ** 31) && value < 2 ** 31) return value;
    return this.fail(`expected a 32-bit integer but found '${word}'`);
  }

  /** Joins adjacent strings. */
  string(): string {
    if (!this.isAtString()) this.fail(`expected a string but found ${this.#found()}`);
    const parts: string[] = [];
    while (this.isAtString()) this.#addString(parts);
    return parts.join('');
  }

  #addString(parts: string[]): void {
    const quote = this.#text.charAt(this.#position++) as '"' | "'";
    for (;;) {
      parts.push(this.#match(PLAIN[quote])?.[0] ?? '');
      if (this.#position >= this.#text.length) this.fail('the string does not end');
      if (this.#text.charAt(this.#position) === quote) break;
      const [whole, hex, octal, short, long, other = ''] = this.#match(ESCAPE) ?? [];
      if (whole === undefined) this.fail('the string contains an invalid escape sequence');
      const code = octal === undefined ? Number.parseInt(hex ?? short ?? long ?? '', 16) : Number.parseInt(octal, 8);
      parts.push(Number.isNaN(code) ? (CONTROL[other] ?? other) : String.fromCodePoint(Math.min(code, 0x10_ffff)));
    }
    this.#position++;
  }

  /** Throws an error at the word or character that was looked at last. */
  fail(problem: string): never {
    const before = this.#text.slice(0, this.#start);
    const line = before.split('\n').length;
    const column = this.#start - before.lastIndexOf('\n');
    throw new InvalidSchema(`Could not parse Protobuf - Syntax error in line ${line}, column ${column}: ${problem}`);
  }

  #found(): string {
    const next = this.next();
    return next === '' ? 'the end of the schema' : `'${this.#match(WORD)?.[0] ?? next}'`;
  }

  #match(pattern: RegExp): RegExpExecArray | null {
    pattern.lastIndex = this.#position;
    const match = pattern.exec(this.#text);
    this.#position += match?.[0].length ?? 0;
    return match;
  }

  #skip(): void {
    for (;;) {
      const code = this.#text.charCodeAt(this.#position);
      if (code === 32 || (code >= 9 && code <= 13) || code === 0xfeff) this.#position++;
      else if (code === 47) this.#skipComment();
      else return;
    }
  }

  #skipComment(): void {
    this.#start = this.#position;
    const kind = this.#text.slice(this.#position, this.#position + 2);
    if (kind !== '//' && kind !== '/*') this.fail("unexpected '/'");
    const end = this.#text.indexOf(kind === '//' ? '\n' : '*/', this.#position + 2);
    if (end === -1 && kind === '/*') this.fail('the comment does not end');
    this.#position = end === -1 ? this.#text.length : end + (kind === '//' ? 1 : 2);
  }
}
