/**
 * A record for assertions, with key, value and headers as strings. Other properties contain the
 * exact bytes.
 */
import { appendToMultiMap } from '../../basics/map-entries.ts';
import type { DecodedRecord } from '../../registry/records/record-decoder.ts';
import type { RecordHeader } from '../../wire/record.ts';
import type { RecordEntry } from '../../inspect/messages/records.ts';

export interface Message {
  readonly partition: number;
  readonly offset: number;
  /** Milliseconds since 1970. */
  readonly timestamp: number;
  readonly key: string | null;
  readonly value: string | null;
  /** If a header occurs several times, its value is a list. */
  readonly headers: Readonly<Record<string, string | null | readonly (string | null)[]>>;
  /**
   * The key and value as JSON. Present only with the option `decoded`, and if one of them has a
   * schema.
   */
  readonly decoded?: DecodedRecord;
  /**
   * The exact bytes. These three properties are not enumerable, so that comparisons of messages
   * ignore them.
   */
  readonly keyBytes: Buffer | null;
  readonly valueBytes: Buffer | null;
  readonly headerBytes: readonly RecordHeader[];
}

const toNullableString = (bytes: Buffer | null): string | null => bytes && bytes.toString();
/** Copies the bytes, because a view would keep the whole buffer of the read in memory. */
const copyBytes = (bytes: Buffer | null): Buffer | null => bytes && Buffer.from(bytes);

export function toMessage({ partition, record }: RecordEntry): Message {
  const { offset, timestamp } = record;
  const enumerableFields = {
    partition,
    offset,
    timestamp,
    key: toNullableString(record.key),
    value: toNullableString(record.value),
    headers: decodeHeaders(record.headers),
  };

  return Object.defineProperties(enumerableFields, {
    keyBytes: { value: copyBytes(record.key) },
    valueBytes: { value: copyBytes(record.value) },
    headerBytes: {
      value: record.headers.map(({ key, value }) => ({ key, value: copyBytes(value) })),
    },
  }) as Message;
}

function decodeHeaders(headers: readonly RecordHeader[]): Message['headers'] {
  const valuesByKey = new Map<string, (string | null)[]>();
  for (const { key, value } of headers) appendToMultiMap(valuesByKey, key, toNullableString(value));

  return Object.fromEntries(
    [...valuesByKey].map(([key, values]) => [
      key,
      values.length === 1 ? (values[0] ?? null) : values,
    ]),
  );
}
