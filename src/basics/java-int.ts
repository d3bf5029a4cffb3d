/** Java's `Integer.parseInt`. Kafka uses it to read node ids in resource names. */

const MIN_INT32 = -2_147_483_648;
const MAX_INT32 = 2_147_483_647;

/** Returns undefined where Java throws: for text that is no decimal 32-bit integer. */
export function parseJavaInt(text: string): number | undefined {
  const value = /^[+-]?\d+$/.test(text) ? Number(text) : Number.NaN;
  return value >= MIN_INT32 && value <= MAX_INT32 ? value : undefined;
}
