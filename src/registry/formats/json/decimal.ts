/** Exact decimal arithmetic. With floating-point numbers, 0.3 is not a multiple of 0.1. */
import type { JsonNumber } from '../json-text.ts';

export function isMultiple(number: JsonNumber, of: JsonNumber): boolean {
  const [a, b] = [decimal(number), decimal(of)];
  const exponent = Math.min(a.exponent, b.exponent);
  if (Math.max(a.exponent, b.exponent) - exponent > MAX_EXPONENT) return false;
  const scaled = ({ digits, exponent: own }: Decimal): bigint => digits * 10n ** BigInt(own - exponent);
  return scaled(b) !== 0n && scaled(a) % scaled(b) === 0n;
}

/** Returns -1, 0 or 1. */
export function compareNumbers(one: JsonNumber, other: JsonNumber): number {
  const [a, b] = [decimal(one), decimal(other)];
  const sign = signOf(a.digits);
  if (sign === 0 || sign !== signOf(b.digits)) return Math.sign(sign - signOf(b.digits));
  const longer = String(a.digits).length + a.exponent - (String(b.digits).length + b.exponent);
  if (longer !== 0) return sign * Math.sign(longer);
  const exponent = Math.min(a.exponent, b.exponent);
  return signOf(a.digits * 10n ** BigInt(a.exponent - exponent) - b.digits * 10n ** BigInt(b.exponent - exponent));
}

const signOf = (value: bigint): number => Math.sign(Number(value));

/** Without zeros at the end of its digits. Equal numbers give equal results. */
export function reduced(number: JsonNumber): Decimal {
  const { digits, exponent } = decimal(number);
  if (digits === 0n) return { digits, exponent: 0 };
  const text = String(digits);
  const short = text.replace(/0+$/, '');
  return { digits: BigInt(short), exponent: exponent + text.length - short.length };
}

/** The number times 10 to the power of `scale`, or undefined if that is no integer. Huge exponents are cut. */
export function unscaled(number: JsonNumber, scale: number): bigint | undefined {
  const { digits, exponent } = reduced(number);
  return exponent + scale < 0 ? undefined : digits * 10n ** BigInt(Math.min(exponent + scale, MAX_EXPONENT));
}

/** Doubles have smaller exponents. */
const MAX_EXPONENT = 1000;

/** As Java prints a `BigDecimal`: 1.50 as it is, 1e3 as 1E+3. */
export function printNumber(number: JsonNumber): string {
  if (number.isInteger) return number.text === '-0' ? '0' : number.text;
  const { digits, exponent } = decimal(number);
  const [sign, text] = digits < 0n ? ['-', String(-digits)] : ['', String(digits)];
  const power = exponent + text.length - 1;
  if (exponent > 0 || power < -6) {
    return `${sign}${text[0]}${text.length > 1 ? `.${text.slice(1)}` : ''}E${power < 0 ? '' : '+'}${power}`;
  }
  const padded = text.padStart(1 - exponent, '0');
  const point = padded.length + exponent;
  return `${sign}${padded.slice(0, point)}${exponent === 0 ? '' : `.${padded.slice(point)}`}`;
}

interface Decimal {
  readonly digits: bigint;
  readonly exponent: number;
}

function decimal({ text }: JsonNumber): Decimal {
  const [mantissa = '', exponent = '0'] = text.toLowerCase().split('e');
  const [whole = '', fraction = ''] = mantissa.split('.');
  return { digits: BigInt(`${whole}${fraction}`), exponent: Number(exponent) - fraction.length };
}
