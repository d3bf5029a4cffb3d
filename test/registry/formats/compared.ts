import type { ParsedSchema, SchemaFormat } from '../../../src/registry/formats/format.ts';

/** Parses a schema without references. Objects are written as JSON. */
export const parsed = (format: SchemaFormat, schema: unknown): ParsedSchema =>
  format.parse(typeof schema === 'string' ? schema : JSON.stringify(schema), new Map());

/** The differences that prevent a reader with the new schema from reading data of the old one, as `TYPE path`. */
export function differencesOf(
  format: SchemaFormat,
  older: unknown,
  newer: unknown,
  policy: 'STRICT' | 'LENIENT' = 'STRICT',
): string[] {
  const as = { reader: 'new', writer: 'old', policy } as const;
  const messages = format.findIncompatibilities(parsed(format, newer), parsed(format, older), as);
  return messages.map((message) => {
    const [, type = message] = /errorType:.(\w+)/.exec(message) ?? [];
    const [, path = ''] = /path '([^']*)'/.exec(message) ?? [];
    return `${type} ${path}`.trim();
  });
}

/** Compares a schema with a copy of itself, as the registry does before it gives the work to a thread. */
export const compareWithWorkLimit = (format: SchemaFormat, schema: unknown): readonly string[] =>
  format.findIncompatibilities(
    parsed(format, schema),
    parsed(format, schema),
    { reader: 'new', writer: 'old', policy: 'STRICT' },
    true,
  );
