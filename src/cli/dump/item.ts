/** One item of a dump, as text and as a JSON value. */
export interface DumpItem {
  readonly text: string;
  readonly json: unknown;
}

/** Converts to JSON: int64 as decimal strings, bytes as hexadecimal, without undefined fields. */
export function toPlainJson(value: unknown): unknown {
  if (typeof value === 'bigint') return String(value);
  if (Buffer.isBuffer(value)) return value.toString('hex');
  if (Array.isArray(value)) return value.map(toPlainJson);
  if (value === null || typeof value !== 'object') return value;

  return Object.fromEntries(
    Object.entries(value).flatMap(([name, fieldValue]) =>
      fieldValue === undefined ? [] : [[name, toPlainJson(fieldValue)]],
    ),
  );
}

/** Formats fields as `name: value` pairs on one line, with nested values as JSON. */
export function formatFields(fields: { readonly [name: string]: unknown }): string {
  const formatValue = (value: unknown): string =>
    typeof value === 'object' && value !== null
      ? JSON.stringify(toPlainJson(value))
      : String(value);

  return Object.entries(fields)
    .flatMap(([name, value]) => (value === undefined ? [] : [`${name}: ${formatValue(value)}`]))
    .join(' ');
}

export const createDumpItem = (fields: { readonly [name: string]: unknown }): DumpItem => ({
  text: formatFields(fields),
  json: toPlainJson(fields),
});
