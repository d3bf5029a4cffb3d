/** One item of a dump, as text and as a JSON value. */
export interface DumpItem {
  readonly text: string;
  readonly json: unknown;
}

/** Converts to JSON: int64 as decimal strings, bytes as hexadecimal, without undefined fields. */
export function plainJson(value: unknown): unknown {
  if (typeof value === 'bigint') return String(value);
  if (Buffer.isBuffer(value)) return value.toString('hex');
  if (Array.isArray(value)) return value.map(plainJson);
  if (value === null || typeof value !== 'object') return value;
  return Object.fromEntries(
    Object.entries(value).flatMap(([name, each]) => (each === undefined ? [] : [[name, plainJson(each)]])),
  );
}

/** Formats fields as `name: value` pairs on one line, with nested values as JSON. */
export function line(fields: { readonly [name: string]: unknown }): string {
  const shown = (value: unknown): string =>
    typeof value === 'object' && value !== null ? JSON.stringify(plainJson(value)) : String(value);
  return Object.entries(fields)
    .flatMap(([name, value]) => (value === undefined ? [] : [`${name}: ${shown(value)}`]))
    .join(' ');
}

export const item = (fields: { readonly [name: string]: unknown }): DumpItem => ({ text: line(fields), json: plainJson(fields) });
