/**
 * `Double.toString` and `Float.toString` of Java 19 and later: of the decimals that identify the
 * number, the closest one with the fewest digits, but at least two. Java 17 prints some numbers
 * with other digits.
 */
import { formatJavaDouble } from '../../basics/java-double.ts';

export function formatDoubleLikeJava(value: number): string {
  if (Object.is(value, -0)) return '-0.0';

  // Java prints two significant digits for the smallest doubles, such as 4.9E-324, although one
  // would identify them.
  const text = formatJavaDouble(value);
  return text.includes('.0E-') ? value.toExponential(1).replace('e', 'E') : text;
}

/**
 * The precision of the exact integer arithmetic below. Every float, and every number halfway
 * between two, is a multiple of 10^-150.
 */
const DECIMAL_PLACES = 150n;
const HALF_OF_SMALLEST_FLOAT = 5n ** DECIMAL_PLACES;
const FRACTION_BITS = 23;

/** The magnitude of the float with these bits, in units of 10^-150. */
function toDecimalUnits(bits: number): bigint {
  const exponent = bits >>> FRACTION_BITS;
  const fraction = bits % 2 ** FRACTION_BITS;
  const significand = exponent === 0 ? fraction : fraction + 2 ** FRACTION_BITS;
  return (BigInt(significand) * HALF_OF_SMALLEST_FLOAT) << BigInt(Math.max(exponent, 1));
}

/**
 * Formats a 32-bit float like Java's `Float.toString`. Computes with integers, because a decimal
 * that is parsed as a double and then narrowed to a float is rounded twice.
 */
export function formatFloatLikeJava(value: number): string {
  if (!Number.isFinite(value) || value === 0) return formatDoubleLikeJava(value);

  const [bits = 0] = new Uint32Array(Float32Array.of(Math.abs(value)).buffer);
  const exact = toDecimalUnits(bits);

  // A decimal halfway between two floats is parsed as the one with even bits, so an odd float
  // excludes these bounds.
  const margin = BigInt(bits % 2);
  const lowest = (toDecimalUnits(bits - 1) + exact) / 2n + margin;
  const highest = (toDecimalUnits(bits + 1) + exact) / 2n - margin;

  for (let step = 10n ** BigInt(String(exact).length - 2); ; step /= 10n) {
    const below = exact - (exact % step);
    const above = below + step;
    const isHalfway = exact - below === above - exact;
    const prefersBelow = isHalfway ? (below / step) % 2n === 0n : exact - below < above - exact;

    const candidates = prefersBelow ? [below, above] : [above, below];
    const decimal = candidates.find((candidate) => candidate >= lowest && candidate <= highest);
    if (decimal !== undefined) {
      return formatJavaDouble(Math.sign(value) * Number(`${decimal}e-${DECIMAL_PLACES}`));
    }
  }
}
