/** Prints the lines of `consume --json`, which `library/records/record-json.ts` describes. */
import { tryDecodeUtf8 } from '../../registry/records/utf8.ts';
import type { TopicRecord } from './record-format.ts';

type JsonBytes = string | null | { readonly base64: string };

function toJsonBytes(bytes: Buffer | null): JsonBytes {
  if (bytes === null) return null;
  return tryDecodeUtf8(bytes) ?? { base64: bytes.toString('base64') };
}

/**
 * Formats a record as one line of JSON. `isReadable` marks `decoded` as the lossy form of
 * `--readable`.
 */
export function formatRecordAsJson(
  { topic, partition, record, decoded, formats, errors }: TopicRecord,
  isReadable = false,
): string {
  const { offset, timestamp, key, value, headers } = record;
  const headerPairs = headers.map((header) => [header.key, toJsonBytes(header.value)] as const);
  const line = JSON.stringify({
    topic,
    partition,
    offset,
    timestamp,
    key: toJsonBytes(key),
    value: toJsonBytes(value),
    ...(headerPairs.length > 0 ? { headers: headerPairs } : {}),
    formats,
    errors,
    readable: isReadable && decoded !== undefined ? true : undefined,
  });

  // Insert the decoded JSON as text, because its integers may have more digits than JavaScript's
  // numbers can hold.
  const decodedMembers = Object.entries(decoded ?? {}).flatMap(([part, json]) =>
    json === undefined ? [] : [`"${part}":${json}`],
  );
  return decodedMembers.length === 0
    ? line
    : `${line.slice(0, -1)},"decoded":{${decodedMembers.join(',')}}}`;
}
