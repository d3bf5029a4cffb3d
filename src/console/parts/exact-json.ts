/** Parses and prints JSON. Numbers keep their original digits, because JavaScript rounds 64-bit integers and long decimals. */

export class ExactNumber {
  readonly digits: string;

  constructor(digits: string) {
    this.digits = digits;
  }
}

type Revive = (name: string, value: unknown, context?: { readonly source?: string }) => unknown;

const keepDigits: Revive = (_, value, context) =>
  typeof value === 'number' && context?.source !== undefined ? new ExactNumber(context.source) : value;

export const parsed = (text: string): unknown => JSON.parse(text, keepDigits);

export function printed(value: unknown): string {
  if (value instanceof ExactNumber) return value.digits;
  if (typeof value !== 'object' || value === null) return JSON.stringify(value ?? null);
  if (Array.isArray(value)) return `[${value.map(printed).join()}]`;
  const members = Object.entries(value).map(([name, inner]) => `${JSON.stringify(name)}:${printed(inner)}`);
  return `{${members.join()}}`;
}
