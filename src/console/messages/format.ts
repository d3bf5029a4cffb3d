/** Detects the format of bytes from their content: JSON, text, data with a schema, or other binary data. */
import { base64ToBytes } from '../../basics/browser-base64.ts';
import { tryParseJsonObjectOrArray } from '../../basics/json.ts';
import { schemaInHeader, schemaOf, type SchemaOfBytes as Found } from '../../registry/records/schema-id.ts';

export type Format = 'null' | 'empty' | 'json' | 'text' | 'schema' | 'binary';

export interface FormattedBytes {
  readonly format: Format;
  /** The decoded text if the format is JSON or text; otherwise empty. */
  readonly text: string;
  readonly bytes: Uint8Array<ArrayBuffer>;
  /** Binary data can begin with the same bytes as data with a large id, so only the registry knows whether it has a schema. */
  readonly schema?: SchemaOfBytes;
}

type SchemaOfBytes = Found<Uint8Array<ArrayBuffer>>;

const NOTHING = new Uint8Array(0);
/** All control characters except tabs and line breaks. Data that contains one of these characters is not text. */
const CONTROL = /(?![\t\n\r])\p{Cc}/u;

/** `schemaHeader`: the content of the header that names the schema of these bytes, if the message has one. */
export function detectFormat(base64: string | null | undefined, schemaHeader?: string | null): FormattedBytes {
  if (base64 === null || base64 === undefined) return { format: 'null', text: '', bytes: NOTHING };
  const bytes = base64ToBytes(base64);
  if (bytes.length === 0) return { format: 'empty', text: '', bytes };
  const schema = schemaHeader ? schemaInHeader(base64ToBytes(schemaHeader), bytes) : schemaOf(bytes);
  if (schema !== undefined)
    return { format: typeof schema.id === 'number' && schema.id >= LARGE_ID ? 'binary' : 'schema', text: '', bytes, schema };
  const text = textOf(bytes);
  if (text === undefined || CONTROL.test(text)) return { format: 'binary', text: '', bytes };
  return { format: isJson(text) ? 'json' : 'text', text, bytes };
}

/** Decodes UTF-8 text, even if it was truncated within a character. */
function textOf(bytes: Uint8Array): string | undefined {
  try {
    return new TextDecoder('utf-8', { fatal: true, ignoreBOM: true }).decode(bytes, { stream: true }) || undefined;
  } catch {
    return undefined;
  }
}

/** Only objects and arrays count as JSON: single numbers and words are text. */
export const isJson = (text: string): boolean => tryParseJsonObjectOrArray(text) !== undefined;

const LARGE_ID = 10_000_000;

/** Returns a hex dump in the format of `xxd`: position, bytes, printable characters. */
export function hexDump(bytes: Uint8Array, bytesInRow = 16, most = 64 * 1024): string {
  const lines: string[] = [];
  for (let from = 0; from < Math.min(bytes.length, most); from += bytesInRow) {
    const row = [...bytes.subarray(from, from + bytesInRow)];
    const hex = row.map((byte) => byte.toString(16).padStart(2, '0')).join(' ');
    const letters = row.map((byte) => (byte >= 0x20 && byte < 0x7f ? String.fromCharCode(byte) : '.')).join('');
    lines.push(`${from.toString(16).padStart(8, '0')}  ${hex.padEnd(bytesInRow * 3)} ${letters}`);
  }
  return lines.join('\n');
}

export const hex = (bytes: Uint8Array, most = 64): string =>
  [...bytes.subarray(0, most)].map((byte) => byte.toString(16).padStart(2, '0')).join(' ') + (bytes.length > most ? ' …' : '');
