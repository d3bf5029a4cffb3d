/**
 * Parses and prints JSON. Numbers keep their original digits, because JavaScript rounds 64-bit
 * integers and long decimals.
 */

export class ExactNumber {
  readonly digits: string;

  constructor(digits: string) {
    this.digits = digits;
  }
}

type JsonReviver = (
  name: string,
  value: unknown,
  context?: { readonly source?: string },
) => unknown;

const keepDigits: JsonReviver = (_, value, context) =>
  typeof value === 'number' && context?.source !== undefined
    ? new ExactNumber(context.source)
    : value;

export const parseExactJson = (text: string): unknown => JSON.parse(text, keepDigits);

export function stringifyExactJson(value: unknown): string {
  if (value instanceof ExactNumber) return value.digits;
  if (typeof value !== 'object' || value === null) return JSON.stringify(value ?? null);
  if (Array.isArray(value)) return `[${value.map(stringifyExactJson).join()}]`;

  const members = Object.entries(value).map(
    ([name, memberValue]) => `${JSON.stringify(name)}:${stringifyExactJson(memberValue)}`,
  );
  return `{${members.join()}}`;
}
