/**
 * Detects the format of bytes from their content: JSON, text, data with a schema, or other binary
 * data.
 */
import { base64ToBytes } from '../../basics/browser-base64.ts';
import { tryParseJsonObjectOrArray } from '../../basics/json.ts';
import {
  parseSchemaIdHeader,
  parseSchemaIdPrefix,
  type SchemaIdAndData,
} from '../../registry/records/schema-id.ts';
import type { EncodedContent } from './message.ts';

export type Format = 'null' | 'empty' | 'json' | 'text' | 'schema' | 'binary';

export interface DetectedContent {
  readonly format: Format;
  /** The decoded text if the format is JSON or text; otherwise empty. */
  readonly text: string;
  readonly bytes: Uint8Array<ArrayBuffer>;
  /**
   * The schema id that the bytes or their header seem to name, and the data after it. It is also
   * set for an implausibly large id. Binary data can begin with the same bytes, so only the
   * registry knows whether the schema exists.
   */
  readonly schema?: SchemaIdAndData<Uint8Array<ArrayBuffer>>;
}

const EMPTY_BYTES = new Uint8Array(0);
/**
 * All control characters except tabs and line breaks. Data that contains one of these characters is
 * not text.
 */
const CONTROL_CHARACTER_PATTERN = /(?![\t\n\r])\p{Cc}/u;

/**
 * Decodes `base64` and classifies the bytes. `schemaHeader` is the value, in base64, of the record
 * header that holds their schema id, if the record has one. Only truncated text may end within a
 * character.
 */
export function detectFormat(
  base64: string | null | undefined,
  schemaHeader?: string | null,
  isTruncated = false,
): DetectedContent {
  if (base64 === null || base64 === undefined) {
    return { format: 'null', text: '', bytes: EMPTY_BYTES };
  }

  const bytes = base64ToBytes(base64);
  const schema = schemaHeader
    ? parseSchemaIdHeader(base64ToBytes(schemaHeader), bytes)
    : parseSchemaIdPrefix(bytes);
  if (schema !== undefined) {
    const isIdImplausible = typeof schema.id === 'number' && schema.id >= MIN_IMPLAUSIBLE_SCHEMA_ID;
    return { format: isIdImplausible ? 'binary' : 'schema', text: '', bytes, schema };
  }

  if (bytes.length === 0) return { format: 'empty', text: '', bytes };

  const text = decodeUtf8(bytes, isTruncated);
  if (text === undefined || CONTROL_CHARACTER_PATTERN.test(text)) {
    return { format: 'binary', text: '', bytes };
  }
  return { format: isJsonObjectOrArray(text) ? 'json' : 'text', text, bytes };
}

export const detectContent = ({
  base64,
  schemaIdHeader,
  fullSizeBytes,
}: EncodedContent): DetectedContent =>
  detectFormat(base64, schemaIdHeader, fullSizeBytes !== undefined);

function decodeUtf8(bytes: Uint8Array, isTruncated: boolean): string | undefined {
  try {
    const decoder = new TextDecoder('utf-8', { fatal: true, ignoreBOM: true });
    const text = decoder.decode(bytes, { stream: isTruncated });
    return text === '' ? undefined : text;
  } catch {
    return undefined;
  }
}

/** Only objects and arrays count as JSON: single numbers and words are text. */
export const isJsonObjectOrArray = (text: string): boolean =>
  tryParseJsonObjectOrArray(text) !== undefined;

const MIN_IMPLAUSIBLE_SCHEMA_ID = 10_000_000;

/** Returns a hex dump in the format of `xxd`: position, bytes, printable characters. */
export function formatHexDump(bytes: Uint8Array, bytesInRow = 16, maxBytes = 64 * 1024): string {
  const lines: string[] = [];
  for (let position = 0; position < Math.min(bytes.length, maxBytes); position += bytesInRow) {
    const row = [...bytes.subarray(position, position + bytesInRow)];
    const hex = row.map((byte) => byte.toString(16).padStart(2, '0')).join(' ');
    const printableChars = row
      .map((byte) => (byte >= 0x20 && byte < 0x7f ? String.fromCharCode(byte) : '.'))
      .join('');

    const positionText = position.toString(16).padStart(8, '0');
    lines.push(`${positionText}  ${hex.padEnd(bytesInRow * 3)} ${printableChars}`);
  }

  return lines.join('\n');
}

/** Reads what `formatHex` prints. Returns undefined for any other text. */
export function parseHex(text: string): Uint8Array | undefined {
  const digits = text.replaceAll(/\s/g, '');
  if (digits.length % 2 === 1 || /[^\da-f]/i.test(digits)) return undefined;
  return Uint8Array.from(digits.match(/../g) ?? [], (pair) => Number.parseInt(pair, 16));
}

export function formatHex(bytes: Uint8Array, maxBytes = 64): string {
  const shownBytes = [...bytes.subarray(0, maxBytes)];
  const hex = shownBytes.map((byte) => byte.toString(16).padStart(2, '0')).join(' ');
  return bytes.length > maxBytes ? `${hex} …` : hex;
}
