/** Prints one record: decoded if it is in an internal topic, else its bytes as text or hexadecimal. */
import { escapeControlCharacters } from '../../basics/control-characters.ts';
import type { DecodedRecord } from '../../wire/decoded-record.ts';
import type { KafkaRecord } from '../../wire/record.ts';
import { plainJson } from './item.ts';

const decoder = new TextDecoder('utf-8', { fatal: true });

/** Returns UTF-8 text unchanged, and other bytes as `0x` with hexadecimal digits. */
function shownBytes(bytes: Buffer | null): string {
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

const headersOf = (record: KafkaRecord): { key: string; value: unknown }[] =>
  record.headers.map((header) => ({ key: header.key, value: plainJson(header.value) }));

export function recordJson(record: KafkaRecord, decoded: DecodedRecord | undefined): { readonly [name: string]: unknown } {
  const { offset, timestamp, key, value } = record;
  const headers = record.headers.length > 0 ? { headers: headersOf(record) } : {};
  return decoded === undefined
    ? { offset, timestamp, key: plainJson(key), value: plainJson(value), ...headers }
    : { offset, timestamp, decoded: plainJson(decoded), ...headers };
}

export function recordText(record: KafkaRecord, decoded: DecodedRecord | undefined): string {
  const start = `| offset: ${record.offset} timestamp: ${record.timestamp}`;
  const headers = record.headers.map((header) => ` ${escapeControlCharacters(header.key)}=${shownBytes(header.value)}`).join('');
  const tail = headers === '' ? '' : ` headers:${headers}`;
  if (decoded === undefined) return `${start} key: ${shownBytes(record.key)} value: ${shownBytes(record.value)}${tail}`;
  const { kind, key, value } = decoded;
  const parts = [kind, ...(key === undefined ? [] : [JSON.stringify(plainJson(key))])];
  return `${start} ${parts.join(' ')} ${value === undefined || value === null ? 'tombstone' : JSON.stringify(plainJson(value))}${tail}`;
}
