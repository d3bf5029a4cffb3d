/** Limits a value, such as Java's largest long, to the range in which integers are exact. */
export const clampToSafeInteger = (value: bigint | number): number =>
  Math.max(-Number.MAX_SAFE_INTEGER, Math.min(Number.MAX_SAFE_INTEGER, Number(value)));
