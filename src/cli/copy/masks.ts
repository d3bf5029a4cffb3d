/**
 * Replaces values by others of the same form. Equal values get equal masks, whichever field contains them, so that records can
 * still be joined. Different values of the same form get different masks, because the values are shuffled with a secret key.
 */
import { createHash } from 'node:crypto';

const DIGITS = '0123456789';
const UPPER = 'ABCDEFGHIJKLMNOPQRSTUVWXYZ';
const LOWER = UPPER.toLowerCase();
const HEX = `${DIGITS}abcdef`;

const ROUNDS = 8;

const NUMBER = /^(-?)(0|[1-9]\d*)(?:\.(\d+))?([eE][+-]?\d+)?$/;
/** A mask stays on the same side of each limit, so that it fits into the same types: times of a day, and integers. */
const LIMITS = [86_399_999n, 2n ** 31n - 1n, 2n ** 32n - 1n, 86_399_999_999n, 2n ** 53n - 1n, 2n ** 63n - 1n, 2n ** 64n - 1n];
/** Numbers with more digits do not fit into any of these types. */
const MOST_DIGITS = 20;
const SHORT_LIMIT = 2n ** 15n - 1n;

const EMAIL = /^[^@\s]+@[^@\s]+\.[^@\s]+$/;
const EMAIL_LETTERS = 12;
const UUID = /^[\da-f]{8}(?:-[\da-f]{4}){3}-[\da-f]{12}$/i;
/** The positions of the version and the variant in a UUID. */
const [VERSION_AT, VARIANT_AT] = [14, 19];

const TIME = /^(\d{4}-\d\d-\d\d(?:[T ]\d\d:\d\d(?::\d\d)?)?)(\.\d+)?(Z|[+-]\d\d(?::?\d\d)?)?$/;
/** The lowest number and the count of numbers for year, month, day, hour, minute and second. */
const TIME_PARTS: readonly (readonly [least: number, count: number])[] = [
  [1950, 100],
  [1, 12],
  [1, 28],
  [0, 24],
  [0, 60],
  [0, 60],
];

/** Returns the characters that can replace this one. A character without alternatives stays. */
type AlphabetOf = (character: string, index: number) => string;

export class Masks {
  readonly #key: Buffer;
  readonly #limits: readonly bigint[];

  /** `hasShorts`: whether a number that fits into a Short needs a mask that does, too. */
  constructor(key: Buffer, hasShorts = false) {
    this.#key = key;
    this.#limits = hasShorts ? [SHORT_LIMIT, ...LIMITS] : LIMITS;
  }

  text(text: string): string {
    const [all, sign = '', whole = '', fraction, exponent = ''] = NUMBER.exec(text) ?? [];
    if (all !== undefined) {
      // The lowest integer of a type has no positive counterpart.
      const isLowest = sign === '-' && whole.length <= MOST_DIGITS && this.#limits.includes(BigInt(whole) - 1n);
      if (fraction === undefined) {
        const masked = this.#integer(isLowest ? String(BigInt(whole) - 1n) : whole);
        // -0 would be the same integer as the mask of another number.
        return `${sign}${sign === '-' && masked === '0' ? this.#integer(masked) : masked}${exponent}`;
      }
      // Shares and probabilities remain below 1.
      return `${sign}${whole === '0' ? whole : this.#integer(whole)}.${this.#replaced(fraction, () => DIGITS)}${exponent}`;
    }
    // Nobody receives mail at example.com.
    if (EMAIL.test(text))
      return `${[...this.#noise(0, text, EMAIL_LETTERS)].map((byte) => LOWER[byte % LOWER.length]).join('')}@example.com`;
    if (UUID.test(text)) return this.#replaced(text.toLowerCase(), inUuid);
    if (TIME.test(text)) return this.#time(text);
    return this.#replaced(text, /[\p{L}\p{N}]/u.test(text) ? inText : () => LOWER);
  }

  /** An Integer or a Long gets the mask of its digits. Other numbers in two's complement keep their sign and their size. */
  bytes(bytes: Uint8Array): Buffer {
    const masked = Buffer.from(bytes);
    if (masked.length === 4) masked.writeInt32BE(Number(this.text(String(masked.readInt32BE()))));
    if (masked.length === 8) masked.writeBigInt64BE(BigInt(this.text(String(masked.readBigInt64BE()))));
    if ([0, 4, 8].includes(masked.length)) return masked;
    const sign = masked[0] === 0xff ? 0xff : 0;
    const found = masked.findIndex((byte) => byte !== sign);
    const start = found < 0 ? masked.length - 1 : found;
    const [first = 0, ...others] = masked.subarray(start);
    const sizes = [0x80, ...others.map(() => 0x100)];
    masked.set(this.#shuffled([first & 0x7f, ...others], sizes), start);
    masked[start] = (masked[start] ?? 0) | (first & 0x80);
    return masked;
  }

  /** Returns another item of the list. */
  item(item: string, items: readonly string[]): string {
    const [index = 0] = this.#shuffled([items.indexOf(item)], [items.length]);
    return items[index] ?? item;
  }

  #integer(digits: string): string {
    const range = rangeOf(digits, this.#limits);
    let masked = digits;
    do masked = this.#replaced(masked, () => DIGITS);
    while (rangeOf(masked, this.#limits) !== range);
    return masked;
  }

  #time(text: string): string {
    const [, time = '', fraction = '', zone = ''] = TIME.exec(text) ?? [];
    const numbers = time.match(/\d+/g) ?? [];
    const parts = TIME_PARTS.slice(0, numbers.length);
    const symbols = parts.map(([least, count], i) => (((Number(numbers[i]) - least) % count) + count) % count);
    const shuffled = this.#shuffled(
      symbols,
      parts.map(([, count]) => count),
    );
    let index = 0;
    const masked = time.replaceAll(/\d+/g, () => {
      const number = (parts[index]?.[0] ?? 0) + (shuffled[index] ?? 0);
      index++;
      return String(number).padStart(2, '0');
    });
    return `${masked}${this.#replaced(fraction, inText)}${zone}`;
  }

  #replaced(text: string, alphabetOf: AlphabetOf): string {
    const characters = text.split('');
    const alphabets = characters.map(alphabetOf);
    const places = characters.flatMap((_character, i) => (alphabets[i] === '' ? [] : [i]));
    const symbols = places.map((i) => {
      const [character = '', alphabet = ''] = [characters[i], alphabets[i]];
      const index = alphabet.indexOf(character);
      return index < 0 ? character.charCodeAt(0) % alphabet.length : index;
    });
    const sizes = places.map((i) => alphabets[i]?.length ?? 1);
    for (const [at, symbol] of this.#shuffled(symbols, sizes).entries()) {
      const i = places[at] ?? 0;
      characters[i] = alphabets[i]?.[symbol] ?? '';
    }
    return characters.join('');
  }

  /**
   * A Feistel network: each half is shifted by a hash of the other half, so that no two inputs have the same output. Each symbol
   * stays below its size.
   */
  #shuffled(symbols: readonly number[], sizes: readonly number[]): number[] {
    if (symbols.length === 1) return [this.#successor(symbols[0] ?? 0, sizes[0] ?? 1)];
    const shuffled = [...symbols];
    const middle = shuffled.length >> 1;
    for (let round = 0; round < ROUNDS; round++) {
      const [from, to] = round % 2 === 0 ? [middle, shuffled.length] : [0, middle];
      const other = round % 2 === 0 ? shuffled.slice(0, middle) : shuffled.slice(middle);
      const noise = this.#noise(round + 1, Uint8Array.from(other), to - from);
      for (let i = from; i < to; i++) shuffled[i] = ((shuffled[i] ?? 0) + (noise[i - from] ?? 0)) % (sizes[i] ?? 1);
    }
    return shuffled;
  }

  /** One symbol has no halves, so the network would shift all values alike. It gets the next one in a secret order instead. */
  #successor(symbol: number, size: number): number {
    const ranks = this.#noise(ROUNDS + 1, String(size), 4 * size);
    const order = [...Array(size).keys()].sort((a, b) => ranks.readUInt32BE(4 * a) - ranks.readUInt32BE(4 * b));
    return order[(order.indexOf(symbol) + 1) % size] ?? 0;
  }

  #noise(purpose: number, data: string | Uint8Array, outputLength: number): Buffer {
    if (outputLength === 0) return Buffer.alloc(0);
    return createHash('shake256', { outputLength }).update(this.#key).update(Uint8Array.of(purpose)).update(data).digest();
  }
}

/** Returns undefined for numbers that begin with a superfluous zero. */
function rangeOf(digits: string, limits: readonly bigint[]): number | undefined {
  if (digits.length > 1 && digits.startsWith('0')) return undefined;
  return digits.length > MOST_DIGITS ? limits.length : limits.findIndex((limit) => BigInt(digits) <= limit);
}

function inUuid(character: string, index: number): string {
  if (character === '-' || index === VERSION_AT) return '';
  return index === VARIANT_AT ? '89ab' : HEX;
}

/** Spaces and punctuation stay. */
function inText(character: string): string {
  if (/\d/.test(character)) return DIGITS;
  if (/[A-Z]/.test(character)) return UPPER;
  return /[\t\n\r -~]/.test(character) && !/[a-z]/.test(character) ? '' : LOWER;
}
