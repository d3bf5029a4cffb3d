/**
 * Replaces values by others of the same form. Equal values get equal masks, whichever field
 * contains them, so that records can still be joined. The values are permuted with a secret key, so
 * different values almost always get different masks.
 */
import { getOrAdd } from '../../basics/map-entries.ts';
import { MAX_EXACT_DIGITS } from '../../registry/records/numbers.ts';
import { KeyedHash } from './keyed-hash.ts';

const DIGITS = '0123456789';
const UPPERCASE_LETTERS = 'ABCDEFGHIJKLMNOPQRSTUVWXYZ';
const LOWERCASE_LETTERS = UPPERCASE_LETTERS.toLowerCase();
const HEX_DIGITS = `${DIGITS}abcdef`;
const HYPHEN = 0x2d;

const FEISTEL_ROUNDS = 8;
/**
 * Limits the retries of `maskNumberWithin`. It is enough to find a valid mask for any year. Only
 * numbers such as the float -0E99 have none.
 */
const MAX_MASK_ATTEMPTS = 10_000;

/** States and places recur in most topics. */
const MAX_CACHED_MASKS = 10_000;
/** A longer text may be a slice of its record, which the cache would keep in memory. */
const MAX_CACHED_TEXT_LENGTH = 12;
/** Amounts differ, but their parts before and after the point recur. */
const MAX_CACHED_DIGITS = 4;

const NUMBER_PATTERN = /^(-?)(0|[1-9]\d*)(?:\.(\d+))?([eE][+-]?\d+)?$/;

/**
 * The largest values of integer types, and of a time of day in milliseconds and microseconds. A
 * mask stays on the same side of each limit, so that it fits into the same types.
 */
const INTEGER_TYPE_LIMITS = [
  86_399_999n,
  2n ** 31n - 1n,
  2n ** 32n - 1n,
  86_399_999_999n,
  2n ** 53n - 1n,
  2n ** 63n - 1n,
  2n ** 64n - 1n,
];

/** Numbers with more digits do not fit into any of these types. */
const MAX_DIGITS = 20;
const SHORT_LIMIT = 2n ** 15n - 1n;

const BOOLEAN_PATTERN = /^(?:true|false)$/i;
export const EMAIL_PATTERN = /^[^@\s]+@[^@\s]+\.[^@\s]+$/;
const EMAIL_LOCAL_PART_LENGTH = 12;
const UUID_PATTERN = /^[\da-f]{8}(?:-[\da-f]{4}){3}-[\da-f]{12}$/i;
/** The positions of the version and the variant in a UUID. */
const UUID_VERSION_INDEX = 14;
const UUID_VARIANT_INDEX = 19;

export const DATE_TIME_PATTERN =
  /^(\d{4}-\d\d-\d\d(?:[T ]\d\d:\d\d(?::\d\d)?)?)(\.\d+)?(Z|[+-]\d\d(?::?\d\d)?)?$/;

/** The lowest number and the count of numbers for year, month, day, hour, minute and second. */
const DATE_TIME_PART_RANGES: readonly (readonly [min: number, count: number])[] = [
  [1950, 100],
  [1, 12],
  [1, 28],
  [0, 24],
  [0, 60],
  [0, 60],
];

/**
 * Returns the characters that can replace the one with this code. A character without alternatives
 * stays, and must be ASCII.
 */
type AlphabetSelector = (code: number, index: number) => string;

export class ValueMasker {
  readonly #keyedHash: KeyedHash;
  readonly #maskByText = new Map<string, string>();
  /** The key has a 1 before the digits, so that their zeros count. Texts are slower keys. */
  readonly #maskByDigits = new Map<number, string>();
  readonly #secretOrderBySize = new Map<number, readonly number[]>();
  readonly #integerLimits: readonly bigint[];

  /**
   * `key` is the secret that determines the masks. With `hasShorts`, a number that fits into 16
   * bits gets a mask that does, too.
   */
  constructor(key: Buffer, hasShorts = false) {
    this.#keyedHash = new KeyedHash(key);
    this.#integerLimits = hasShorts ? [SHORT_LIMIT, ...INTEGER_TYPE_LIMITS] : INTEGER_TYPE_LIMITS;
  }

  maskText(text: string): string {
    const numberMatch = NUMBER_PATTERN.exec(text);
    if (numberMatch !== null) return this.#maskNumber(numberMatch);
    if (text.length > MAX_CACHED_TEXT_LENGTH) return this.#computeTextMask(text);

    if (this.#maskByText.size >= MAX_CACHED_MASKS) this.#maskByText.clear();
    return getOrAdd(this.#maskByText, text, () => this.#computeTextMask(text));
  }

  #computeTextMask(text: string): string {
    // As for a boolean, because the length of a mask would tell the two apart.
    if (BOOLEAN_PATTERN.test(text)) return 'false';
    if (EMAIL_PATTERN.test(text)) return this.#maskEmailAddress(text);
    if (UUID_PATTERN.test(text)) {
      return this.#replaceCharacters(text.toLowerCase(), selectUuidAlphabet);
    }
    if (DATE_TIME_PATTERN.test(text)) return this.#maskDateTime(text);

    const hasLetterOrDigit = /[\p{L}\p{N}]/u.test(text);
    return this.#replaceCharacters(
      text,
      hasLetterOrDigit ? selectTextAlphabet : () => LOWERCASE_LETTERS,
    );
  }

  /**
   * Masks binary data, and keeps its length. Four or eight bytes are read as an Integer or a Long,
   * and get the mask of its digits. Other lengths are masked so that, as a number in two's
   * complement, they keep their sign and size.
   */
  maskBytes(bytes: Uint8Array): Buffer {
    const maskedBytes = Buffer.from(bytes);
    if (maskedBytes.length === 4) {
      const maskedDigits = this.maskText(String(maskedBytes.readInt32BE()));
      maskedBytes.writeInt32BE(Number(maskedDigits));
    }
    if (maskedBytes.length === 8) {
      const maskedDigits = this.maskText(String(maskedBytes.readBigInt64BE()));
      maskedBytes.writeBigInt64BE(BigInt(maskedDigits));
    }
    if ([0, 4, 8].includes(maskedBytes.length)) return maskedBytes;

    const sign = maskedBytes[0] === 0xff ? 0xff : 0;
    const firstSignificantIndex = maskedBytes.findIndex((byte) => byte !== sign);
    const start = firstSignificantIndex < 0 ? maskedBytes.length - 1 : firstSignificantIndex;

    // The top bit of the first significant byte stays, because it may be the sign.
    const [firstByte = 0, ...remainingBytes] = maskedBytes.subarray(start);
    const alphabetSizes = [0x80, ...remainingBytes.map(() => 0x100)];
    maskedBytes.set(
      this.#permuteSymbols([firstByte & 0x7f, ...remainingBytes], alphabetSizes),
      start,
    );
    maskedBytes[start] = (maskedBytes[start] ?? 0) | (firstByte & 0x80);
    return maskedBytes;
  }

  /**
   * Masks a number, and masks the result again until `isValid` accepts it. Unlike clamping, this
   * keeps masks distinct. An invalid number is masked only once.
   */
  maskNumberWithin(text: string, isValid: (text: string) => boolean): string {
    if (!isValid(text)) return this.maskText(text);

    let mask = text;
    for (let attempt = 0; attempt < MAX_MASK_ATTEMPTS; attempt++) {
      mask = this.maskText(mask);
      if (isValid(mask)) return mask;
    }
    return '0';
  }

  #maskNumber(numberMatch: RegExpExecArray): string {
    const [, sign = '', integerDigits = '', fraction, exponent = ''] = numberMatch;
    if (fraction !== undefined) {
      // Keep an integer part of 0, so that ratios and probabilities stay below 1.
      const maskedInteger =
        integerDigits === '0' ? integerDigits : this.#maskInteger(integerDigits);
      const maskedFraction = this.#replaceDigits(fraction);
      return `${sign}${maskedInteger}.${maskedFraction}${exponent}`;
    }

    // The lowest integer of a type, such as -2^31, has no positive counterpart in the type. Mask
    // the digits of the highest one instead, so that the mask still fits.
    const isTypeMinimum =
      sign === '-' &&
      integerDigits.length <= MAX_DIGITS &&
      this.#integerLimits.includes(BigInt(integerDigits) - 1n);
    const digits = isTypeMinimum ? String(BigInt(integerDigits) - 1n) : integerDigits;

    let maskedDigits = this.#maskInteger(digits);
    // Mask again to avoid -0, which would equal 0, the mask of another number.
    if (sign === '-' && maskedDigits === '0') maskedDigits = this.#maskInteger(maskedDigits);
    return `${sign}${maskedDigits}${exponent}`;
  }

  #maskEmailAddress(address: string): string {
    const hash = this.#keyedHash.compute(0, Buffer.from(address), EMAIL_LOCAL_PART_LENGTH);
    let localPart = '';
    for (let i = 0; i < EMAIL_LOCAL_PART_LENGTH; i++) {
      localPart += LOWERCASE_LETTERS.charAt(hash.charCodeAt(i) % LOWERCASE_LETTERS.length);
    }
    // Use example.com, so that mail to a masked address reaches nobody.
    return `${localPart}@example.com`;
  }

  /**
   * Masks the digits, and masks the result again until it lies between the same two integer limits
   * as the original. Unlike clamping, this keeps masks distinct.
   */
  #maskInteger(digits: string): string {
    const limitIndex = findLimitIndex(digits, this.#integerLimits);
    let maskedDigits = digits;
    do maskedDigits = this.#replaceDigits(maskedDigits);
    while (findLimitIndex(maskedDigits, this.#integerLimits) !== limitIndex);
    return maskedDigits;
  }

  #maskDateTime(text: string): string {
    const [, time = '', fraction = '', zone = ''] = DATE_TIME_PATTERN.exec(text) ?? [];
    const numbers = time.match(/\d+/g) ?? [];
    const partRanges = DATE_TIME_PART_RANGES.slice(0, numbers.length);

    const symbols = partRanges.map(
      ([min, count], i) => (((Number(numbers[i]) - min) % count) + count) % count,
    );
    const permutedSymbols = this.#permuteSymbols(
      symbols,
      partRanges.map(([, count]) => count),
    );

    let index = 0;
    const maskedTime = time.replaceAll(/\d+/g, () => {
      const number = (partRanges[index]?.[0] ?? 0) + (permutedSymbols[index] ?? 0);
      index++;
      return String(number).padStart(2, '0');
    });
    return `${maskedTime}${this.#replaceCharacters(fraction, selectTextAlphabet)}${zone}`;
  }

  #replaceCharacters(text: string, selectAlphabet: AlphabetSelector): string {
    const alphabets: string[] = [];
    const alphabetSizes: number[] = [];
    const symbols: number[] = [];
    for (let index = 0; index < text.length; index++) {
      const code = text.charCodeAt(index);
      const alphabet = selectAlphabet(code, index);
      alphabets.push(alphabet);
      if (alphabet === '') continue;

      alphabetSizes.push(alphabet.length);
      symbols.push(toSymbol(code, alphabet));
    }

    const permutedSymbols = this.#permuteSymbols(symbols, alphabetSizes);
    const mask = Buffer.allocUnsafe(text.length);
    let symbolIndex = 0;
    for (let index = 0; index < text.length; index++) {
      const alphabet = alphabets[index] as string;
      mask[index] =
        alphabet === ''
          ? text.charCodeAt(index)
          : alphabet.charCodeAt(permutedSymbols[symbolIndex++] as number);
    }
    return mask.toString('latin1');
  }

  #replaceDigits(digits: string): string {
    const replace = (): string => this.#replaceCharacters(digits, selectDigits);
    return digits.length > MAX_CACHED_DIGITS
      ? replace()
      : getOrAdd(this.#maskByDigits, 10 ** digits.length + Number(digits), replace);
  }

  /**
   * Permutes a sequence of numbers with a Feistel network: in each round, one half is shifted by a
   * keyed hash of the other, so that no two inputs have the same output. Each number stays below
   * its entry in `alphabetSizes`.
   */
  #permuteSymbols(symbols: readonly number[], alphabetSizes: readonly number[]): number[] {
    if (symbols.length === 1) {
      return [this.#permuteSingleSymbol(symbols[0] ?? 0, alphabetSizes[0] ?? 1)];
    }

    const middle = symbols.length >> 1;
    const firstHalf = symbols.slice(0, middle);
    const secondHalf = symbols.slice(middle);
    for (let round = 0; round < FEISTEL_ROUNDS; round++) {
      const shiftsSecondHalf = round % 2 === 0;
      const half = shiftsSecondHalf ? secondHalf : firstHalf;
      const otherHalf = shiftsSecondHalf ? firstHalf : secondHalf;
      const halfStart = shiftsSecondHalf ? middle : 0;

      const roundHash = this.#keyedHash.compute(round + 1, otherHalf, half.length);
      for (let i = 0; i < half.length; i++) {
        const shiftedSymbol = (half[i] as number) + roundHash.charCodeAt(i);
        half[i] = shiftedSymbol % (alphabetSizes[halfStart + i] as number);
      }
    }

    return firstHalf.concat(secondHalf);
  }

  /**
   * With one symbol, the Feistel network has no halves, and would shift all values alike. So map
   * the symbol to its successor in a secret order of the alphabet.
   */
  #permuteSingleSymbol(symbol: number, size: number): number {
    const order = getOrAdd(this.#secretOrderBySize, size, () => {
      const hash = this.#keyedHash.compute(FEISTEL_ROUNDS + 1, Buffer.from(String(size)), 4 * size);
      const ranks = Buffer.from(hash, 'latin1');
      return [...Array(size).keys()].sort(
        (a, b) => ranks.readUInt32BE(4 * a) - ranks.readUInt32BE(4 * b),
      );
    });
    return order[(order.indexOf(symbol) + 1) % size] ?? 0;
  }
}

/**
 * Returns the index of the first limit that the number does not exceed. Undefined for numbers that
 * begin with a superfluous zero.
 */
function findLimitIndex(digits: string, limits: readonly bigint[]): number | undefined {
  if (digits.length > 1 && digits.startsWith('0')) return undefined;
  if (digits.length > MAX_DIGITS) return limits.length;

  const number = digits.length <= MAX_EXACT_DIGITS ? Number(digits) : BigInt(digits);
  return limits.findIndex((limit) => number <= limit);
}

/** A character that the alphabet lacks still gets a place in it. */
function toSymbol(code: number, alphabet: string): number {
  // Most alphabets have consecutive codes, and need no search.
  const offset = code - alphabet.charCodeAt(0);
  if (offset >= 0 && offset < alphabet.length && alphabet.charCodeAt(offset) === code) {
    return offset;
  }

  const index = alphabet.indexOf(String.fromCharCode(code));
  return index < 0 ? code % alphabet.length : index;
}

const selectDigits = (): string => DIGITS;

function selectUuidAlphabet(code: number, index: number): string {
  if (code === HYPHEN || index === UUID_VERSION_INDEX) return '';
  return index === UUID_VARIANT_INDEX ? '89ab' : HEX_DIGITS;
}

/**
 * Digits are replaced by digits, capitals by capitals, and other characters by small letters. ASCII
 * spaces and punctuation stay.
 */
const ALPHABET_BY_ASCII_CODE = Array.from({ length: 0x80 }, (_unused, code) => {
  const character = String.fromCharCode(code);
  const ownAlphabet = [LOWERCASE_LETTERS, DIGITS, UPPERCASE_LETTERS].find((alphabet) =>
    alphabet.includes(character),
  );
  return ownAlphabet ?? (/[\t\n\r -~]/.test(character) ? '' : LOWERCASE_LETTERS);
});

const selectTextAlphabet = (code: number): string =>
  ALPHABET_BY_ASCII_CODE[code] ?? LOWERCASE_LETTERS;
