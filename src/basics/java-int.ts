/** Java's `Integer.parseInt`. Kafka uses it to read node ids in resource names. */

const LEAST = -2_147_483_648;
const MOST = 2_147_483_647;

/** Undefined when Java throws. */
export function javaInt(text: string): number | undefined {
  const value = /^[+-]?\d+$/.test(text) ? Number(text) : Number.NaN;
  return value >= LEAST && value <= MOST ? value : undefined;
}
