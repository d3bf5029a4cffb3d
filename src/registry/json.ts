/**
 * Reads values of parsed JSON leniently, because clients send null for a missing value, and also
 * send unknown fields.
 */

export type JsonRecord = Readonly<Record<string, unknown>>;

export const isObject = (value: unknown): value is JsonRecord =>
  typeof value === 'object' && value !== null && !Array.isArray(value);

export const asString = (value: unknown): string | undefined =>
  typeof value === 'string' ? value : undefined;

/** Accepts the number as text too, as Confluent's registry does. */
export function asInteger(value: unknown): number | undefined {
  const number =
    typeof value === 'string' && /^\s*[-+]?\d+\s*$/.test(value) ? Number(value) : value;
  return Number.isInteger(number) ? (number as number) : undefined;
}

export function asBoolean(value: unknown): boolean | undefined {
  const text = String(value).toLowerCase();
  if (text === 'true') return true;
  if (text === 'false') return false;
  return undefined;
}

export const asArray = (value: unknown): readonly unknown[] =>
  Array.isArray(value) ? (value as unknown[]) : [];

/** Returns the object without undefined values. */
export function omitUndefined<T extends object>(
  object: T,
): { [K in keyof T]: Exclude<T[K], undefined> } {
  const definedEntries = Object.entries(object).filter(([, value]) => value !== undefined);
  return Object.fromEntries(definedEntries) as {
    [K in keyof T]: Exclude<T[K], undefined>;
  };
}
