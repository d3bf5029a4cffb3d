/** Converts floats and doubles to and from the numbers of JSON. */
import { compareNumbers } from '../formats/json/decimal.ts';
import { type Json, JsonNumber } from '../../basics/json-text.ts';

/** JSON has no numbers for these values, so they are written as strings. */
export const NON_FINITE_NUMBER_NAMES: readonly unknown[] = ['NaN', 'Infinity', '-Infinity'];

/** Distinct numbers with at most this many digits are distinct doubles. */
export const MAX_EXACT_DIGITS = 15;
const MIN_NORMAL_FLOAT = 2 ** -126;
/** The powers of ten whose product with a float is an exact double, so that rounding needs no text. */
const EXACT_SCALES = Array.from({ length: 13 }, (_unused, exponent) => Number(`1e${exponent}`));

/**
 * The value of an integer that is written with few digits and nothing else, as most are. It needs
 * no bigint.
 */
export const toShortInteger = (json: Json): number | undefined =>
  json instanceof JsonNumber && json.text.length <= MAX_EXACT_DIGITS && json.isInteger
    ? Number(json.text) || 0
    : undefined;

/**
 * Prints a double as JSON. A value beyond 2^53 gets an exponent, so that it does not look like an
 * exact integer.
 */
export function formatDouble(value: number): string {
  if (!Number.isFinite(value)) return `"${value}"`;
  if (Math.abs(value) > Number.MAX_SAFE_INTEGER) return value.toExponential();
  return Object.is(value, -0) ? '-0.0' : String(value);
}

/**
 * The shortest number that is the same float, whether a parser rounds it to a double first or not.
 */
export function formatFloat(value: number): string {
  if (!Number.isFinite(value) || value === 0) return formatDouble(value);

  // If fewer than six digits are enough for a normal float, six give them with zeros behind.
  const minDigits = Math.abs(value) < MIN_NORMAL_FLOAT ? 1 : 6;
  for (let digits = minDigits; digits <= 9; digits++) {
    const double = roundFloatToDigits(value, digits);
    if (Math.fround(double) !== value) continue;

    const text = formatDouble(double);
    if (roundToFloat(new JsonNumber(text), double) === value) return text;
  }
  return formatDouble(value);
}

function roundFloatToDigits(float: number, digits: number): number {
  const magnitude = Math.abs(float);
  const scale = EXACT_SCALES[digits - 1 - Math.floor(Math.log10(magnitude))];
  return scale === undefined
    ? Number(float.toPrecision(digits))
    : (Math.sign(float) * Math.round(magnitude * scale)) / scale;
}

/**
 * Rounds the decimal text directly to a float, as Java does. Rounding to a double first can give
 * the wrong float, because that double can be exactly halfway between two floats although the
 * number is not.
 */
export function roundToFloat(number: JsonNumber, double = Number(number.text)): number {
  const float = Math.fround(double);
  const neighborFloat = 2 * double - float;
  const isHalfway =
    float !== double &&
    Number.isFinite(neighborFloat) &&
    Math.fround(neighborFloat) === neighborFloat;
  if (!isHalfway) return float;

  const comparison = compareNumbers(number, toExactDecimal(double));
  return comparison === Math.sign(neighborFloat - float) ? neighborFloat : float;
}

/**
 * Whether the number survives a conversion to a double and back to text. 0.1 does, although no
 * double is exactly a tenth.
 */
export function fitsInDouble(number: JsonNumber): boolean {
  const value = Number(number.text);
  if (!Number.isFinite(value)) return false;
  if (number.isInteger) return BigInt(value) === BigInt(number.text);

  const shortestText = String(value);
  return shortestText === number.text || compareNumbers(number, new JsonNumber(shortestText)) === 0;
}

/**
 * The exact decimal value of a float, or of a number halfway between two floats. All of them are
 * multiples of 2^-150.
 */
function toExactDecimal(value: number): JsonNumber {
  const digits = BigInt(value * 2 ** 150) * 5n ** 150n;
  return new JsonNumber(`${digits}e-150`);
}
