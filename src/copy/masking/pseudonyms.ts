/** Keyed hashes in the forms that types allow. Different values never share one. */
import { hash } from 'node:crypto';
import { quoteJsonString } from '../../basics/json-text.ts';
import { UnsafeCopy } from './errors.ts';
import { LargeMap } from '../../basics/large-map.ts';

export type IntegerRange = readonly [min: bigint, max: bigint];

/**
 * The numbers of 16 digits that JavaScript reads exactly. Texts and wide numbers all get these, so
 * that a key such as `4711` still joins with that number in a field.
 */
export const SHARED_RANGE: IntegerRange = [10n ** 15n, BigInt(Number.MAX_SAFE_INTEGER)];

const FEISTEL_ROUNDS = 8;

export class Pseudonyms {
  readonly #secretHash: string;
  readonly #sharedRange: IntegerRange;
  /** Further bits of each hash, which tell two values with one pseudonym apart. */
  readonly #checkByDigits = new LargeMap<number>();

  /** Tests pass a small `sharedRange`, in which pseudonyms collide. */
  constructor(secret: Uint8Array, sharedRange = SHARED_RANGE) {
    this.#secretHash = hash('sha256', secret);
    this.#sharedRange = sharedRange;
  }

  /** Throws UnsafeCopy if another text has had these digits. */
  toDigits(text: string): string {
    const [min, max] = this.#sharedRange;
    const hex = this.toHex(text, 16);
    const digits = String(min + (BigInt(`0x${hex.slice(7)}`) % (max - min + 1n)));

    const check = Number.parseInt(hex.slice(0, 7), 16);
    if (this.#checkByDigits.getOrAdd(digits, check) !== check) {
      throw new UnsafeCopy(
        'two values have got one pseudonym by chance; copy again, with another BLUMFELD_MASK_KEY if it is set',
      );
    }
    return digits;
  }

  /** Quotes the text, because UTF-8 would turn all halves of surrogate pairs into one character. */
  toHex(text: string, byteCount: number): string {
    return this.#hash(quoteJsonString(text), byteCount);
  }

  /** Permutes a range, since a hash would collide in a small one. Undefined for a value outside. */
  permute(value: bigint, [min, max]: IntegerRange): bigint | undefined {
    if (value < min || value > max) return undefined;

    const halfBits = Math.ceil((max - min).toString(2).length / 2);
    const shift = BigInt(halfBits);

    // The rounds permute a power of four, so they are repeated until the result is in the range.
    let index = value - min;
    do {
      let left = index >> shift;
      let right = BigInt.asUintN(halfBits, index);
      for (let round = 0; round < FEISTEL_ROUNDS; round++) {
        const hex = this.#hash(`${max - min} ${round} ${right}`, Math.ceil(halfBits / 8));
        [left, right] = [right, left ^ BigInt.asUintN(halfBits, BigInt(`0x${hex}`))];
      }
      index = (left << shift) | right;
    } while (index > max - min);
    return min + index;
  }

  #hash(input: string, outputLength: number): string {
    return hash('shake256', this.#secretHash + input, { outputLength, outputEncoding: 'hex' });
  }
}
