/**
 * Prints one record: decoded if it is in an internal topic, else its bytes as text or hexadecimal.
 */
import { escapeControlCharacters } from '../../basics/control-characters.ts';
import type { DecodedRecord } from '../../wire/decoded-record.ts';
import type { KafkaRecord } from '../../wire/record.ts';
import { toPlainJson } from './item.ts';

const decoder = new TextDecoder('utf-8', { fatal: true });

/**
 * Returns UTF-8 text without control characters unchanged, and other bytes as `0x` with hexadecimal
 * digits.
 */
function formatBytes(bytes: Buffer | null): string {
  if (bytes === null) return 'null';

  try {
    const text = decoder.decode(bytes);
    // Control characters would garble the terminal.
    if (/^[^\p{Cc}]*$/u.test(text)) return text;
  } catch {
    // Not UTF-8: shown in hexadecimal.
  }
  return `0x${bytes.toString('hex')}`;
}

const headersToJson = (record: KafkaRecord): { key: string; value: unknown }[] =>
  record.headers.map((header) => ({ key: header.key, value: toPlainJson(header.value) }));

export function recordToJson(
  record: KafkaRecord,
  decodedRecord: DecodedRecord | undefined,
): { readonly [name: string]: unknown } {
  const { offset, timestamp, key, value } = record;
  const headers = record.headers.length > 0 ? { headers: headersToJson(record) } : {};
  return decodedRecord === undefined
    ? { offset, timestamp, key: toPlainJson(key), value: toPlainJson(value), ...headers }
    : { offset, timestamp, decoded: toPlainJson(decodedRecord), ...headers };
}

export function formatRecord(
  record: KafkaRecord,
  decodedRecord: DecodedRecord | undefined,
): string {
  const prefix = `| offset: ${record.offset} timestamp: ${record.timestamp}`;
  const headers = record.headers
    .map((header) => ` ${escapeControlCharacters(header.key)}=${formatBytes(header.value)}`)
    .join('');
  const headersSuffix = headers === '' ? '' : ` headers:${headers}`;
  if (decodedRecord === undefined) {
    return `${prefix} key: ${formatBytes(record.key)} value: ${formatBytes(record.value)}${headersSuffix}`;
  }

  const { kind, key, value } = decodedRecord;
  const keyText = key === undefined ? '' : ` ${JSON.stringify(toPlainJson(key))}`;
  const isTombstone = value === undefined || value === null;
  const valueText = isTombstone ? 'tombstone' : JSON.stringify(toPlainJson(value));
  return `${prefix} ${kind}${keyText} ${valueText}${headersSuffix}`;
}
