/** Compares numbers with all their digits, as they are written in JSON and in expressions. */
import { JsonNumber } from '../../basics/json-text.ts';
import { compareNumbers } from '../../registry/formats/json/decimal.ts';

/** A number that JavaScript would round. It has no members that the path of a field could find. */
class LongNumber {
  readonly #text: string;

  constructor(text: string) {
    this.#text = text;
  }

  toString(): string {
    return this.#text;
  }

  toJSON(): string {
    return this.#text;
  }
}

export type ExactNumber = number | LongNumber;

const NUMBER_PATTERN = /^-?\d+(?:\.\d+)?(?:[eE][+-]?\d+)?$/;
/** A double keeps each number that has at most 15 digits, and a short exponent. */
const LONG_NUMBER_PATTERN = /\d(?:[\d.]{15}|[eE][+-]?\d{3})/;
/** Such a number with the punctuation before it, without which many ids in hex would match. */
const LONG_JSON_NUMBER_PATTERN = /[[:,]\s*-?\d(?:[\d.]{15}|[\d.]*[eE][+-]?\d{3})[\d.eE+-]*/g;

export const isExactNumber = (value: unknown): value is ExactNumber =>
  typeof value === 'number' || value instanceof LongNumber;

const isPrintedDouble = (text: string): boolean => String(Number(text)) === text;

export function parseExactNumber(text: string): ExactNumber {
  const number = Number(text);
  if (!LONG_NUMBER_PATTERN.test(text) || isPrintedDouble(text)) return number;

  const longNumber = new LongNumber(text);
  const keepsDigits = Number.isFinite(number) && compareExactNumbers(number, longNumber) === 0;
  return keepsDigits ? number : longNumber;
}

/** Also reads a number in a text, because headers, decimals and Protobuf's longs are texts. */
export function toExactNumber(value: unknown): ExactNumber | undefined {
  if (isExactNumber(value)) return value;
  const isNumberText = typeof value === 'string' && NUMBER_PATTERN.test(value);
  return isNumberText ? parseExactNumber(value) : undefined;
}

/** Negative if `left` is less, 0 if both are equal, and otherwise positive. */
export const compareExactNumbers = (left: ExactNumber, right: ExactNumber): number =>
  typeof left === 'number' && typeof right === 'number'
    ? left - right
    : compareNumbers(new JsonNumber(String(left)), new JsonNumber(String(right)));

/** Keeps the digits of members and items. */
export function parseJsonWithExactNumbers(text: string): unknown {
  // A reviver makes `JSON.parse` several times slower.
  const longNumbers = text.match(LONG_JSON_NUMBER_PATTERN) ?? [];
  if (longNumbers.every((match) => isPrintedDouble(match.slice(1).trim()))) return JSON.parse(text);

  return JSON.parse(text, (_name, value: unknown, context?: { readonly source?: string }) =>
    typeof value === 'number' ? parseExactNumber(context?.source ?? String(value)) : value,
  );
}
