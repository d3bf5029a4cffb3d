/**
 * Reads the numbers that Spring adds to the headers of dead letters and retries, as big-endian
 * integers.
 */

const TIMESTAMP_HEADER_PATTERN =
  /^(?:(?:kafka_(?:dlt-)?|x-|retry_topic-)original|retry_topic-backoff)-timestamp$/;

const INTEGER_HEADER_PATTERN =
  /^(?:(?:kafka_(?:dlt-)?|x-)original-(?:partition|offset)|retry_topic-attempts|kafka_deliveryAttempt)$/;

const MAX_INTEGER_BYTES = 8;

/** Whether the header contains milliseconds since the Unix epoch. */
export const isTimeHeader = (name: string): boolean => TIMESTAMP_HEADER_PATTERN.test(name);

/**
 * Returns the number as decimal text. Returns undefined for other headers, and for printable bytes,
 * because some applications write text under the same names.
 */
export function decodeNumericHeader(name: string, bytes: Uint8Array): string | undefined {
  if (bytes.length > MAX_INTEGER_BYTES) return undefined;
  if (!INTEGER_HEADER_PATTERN.test(name) && !TIMESTAMP_HEADER_PATTERN.test(name)) return undefined;

  const isPrintableText = bytes.every((byte) => byte >= 0x20 && byte < 0x7f);
  if (isPrintableText) return undefined;

  const unsignedValue = bytes.reduce((sum, byte) => (sum << 8n) + BigInt(byte), 0n);
  return String(BigInt.asIntN(bytes.length * 8, unsignedValue));
}
