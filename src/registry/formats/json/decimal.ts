/** Exact decimal arithmetic. With floating-point numbers, 0.3 is not a multiple of 0.1. */
import type { JsonNumber } from '../../../basics/json-text.ts';

export function isMultipleOf(number: JsonNumber, divisor: JsonNumber): boolean {
  const dividendDecimal = parseDecimal(number);
  const divisorDecimal = parseDecimal(divisor);
  const exponent = Math.min(dividendDecimal.exponent, divisorDecimal.exponent);
  if (Math.max(dividendDecimal.exponent, divisorDecimal.exponent) - exponent > MAX_EXPONENT) {
    return false;
  }

  const toCommonScale = ({ digits, exponent: valueExponent }: Decimal): bigint =>
    digits * 10n ** BigInt(valueExponent - exponent);
  return (
    toCommonScale(divisorDecimal) !== 0n &&
    toCommonScale(dividendDecimal) % toCommonScale(divisorDecimal) === 0n
  );
}

/** Returns -1, 0 or 1. */
export function compareNumbers(leftNumber: JsonNumber, rightNumber: JsonNumber): number {
  // Rounding keeps the order, so only numbers that round to the same double need their digits.
  const difference = Number(leftNumber.text) - Number(rightNumber.text);
  if (Math.abs(difference) > 0) return Math.sign(difference);
  if (leftNumber.text === rightNumber.text) return 0;

  const leftDecimal = parseDecimal(leftNumber);
  const rightDecimal = parseDecimal(rightNumber);
  const sign = signOf(leftDecimal.digits);
  if (sign === 0 || sign !== signOf(rightDecimal.digits)) {
    return Math.sign(sign - signOf(rightDecimal.digits));
  }

  // Comparing magnitudes first avoids computing a huge power of ten for a number such as 1e999999.
  const magnitudeDifference =
    String(leftDecimal.digits).length +
    leftDecimal.exponent -
    (String(rightDecimal.digits).length + rightDecimal.exponent);
  if (magnitudeDifference !== 0) return sign * Math.sign(magnitudeDifference);

  const exponent = Math.min(leftDecimal.exponent, rightDecimal.exponent);
  const scaledLeft = leftDecimal.digits * 10n ** BigInt(leftDecimal.exponent - exponent);
  const scaledRight = rightDecimal.digits * 10n ** BigInt(rightDecimal.exponent - exponent);
  return signOf(scaledLeft - scaledRight);
}

const signOf = (value: bigint): number => Math.sign(Number(value));

/** Removes the trailing zeros of the digits, so that equal numbers give equal results. */
export function toDecimalWithoutTrailingZeros(number: JsonNumber): Decimal {
  const { digits, exponent } = parseDecimal(number);
  if (digits === 0n) return { digits, exponent: 0 };

  const text = String(digits);
  const trimmedDigits = text.replace(/0+$/, '');
  return { digits: BigInt(trimmedDigits), exponent: exponent + text.length - trimmedDigits.length };
}

/**
 * The number times 10 to the power of `scale`, or undefined if that is no integer. The exponent is
 * capped at `MAX_EXPONENT`.
 */
export function toUnscaledInteger(number: JsonNumber, scale: number): bigint | undefined {
  const { digits, exponent } = toDecimalWithoutTrailingZeros(number);
  return exponent + scale < 0
    ? undefined
    : digits * 10n ** BigInt(Math.min(exponent + scale, MAX_EXPONENT));
}

/** Limits the powers of ten that are computed. The exponent of every double is smaller. */
const MAX_EXPONENT = 1000;

/** As Java prints a `BigDecimal`: 1.50 as it is, 1e3 as 1E+3. */
export function printNumber(number: JsonNumber): string {
  if (number.isInteger) return number.text === '-0' ? '0' : number.text;

  const { digits, exponent } = parseDecimal(number);
  const sign = digits < 0n ? '-' : '';
  const text = String(digits < 0n ? -digits : digits);

  const adjustedExponent = exponent + text.length - 1;
  if (exponent > 0 || adjustedExponent < -6) {
    const mantissa = text.length > 1 ? `${text[0]}.${text.slice(1)}` : text;
    const exponentSign = adjustedExponent < 0 ? '' : '+';
    return `${sign}${mantissa}E${exponentSign}${adjustedExponent}`;
  }

  const paddedDigits = text.padStart(1 - exponent, '0');
  const pointIndex = paddedDigits.length + exponent;
  const fraction = exponent === 0 ? '' : `.${paddedDigits.slice(pointIndex)}`;
  return `${sign}${paddedDigits.slice(0, pointIndex)}${fraction}`;
}

interface Decimal {
  readonly digits: bigint;
  readonly exponent: number;
}

export function parseDecimal({ text }: JsonNumber): Decimal {
  const [mantissa = '', exponent = '0'] = text.toLowerCase().split('e');
  const [integerPart = '', fraction = ''] = mantissa.split('.');
  return {
    digits: BigInt(`${integerPart}${fraction}`),
    exponent: Number(exponent) - fraction.length,
  };
}
