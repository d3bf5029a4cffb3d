/** Turns the records that an application wrote into text, so that their fields can be compared. */
import type { Message } from '../../lab/messages.ts';
import { writeControlRecord } from '../../wire/control-record.ts';
import type { InputRecord } from '../setup.ts';
import type { OutputRecord } from './comparison.ts';

export const BASE64_PREFIX = 'base64:';

/**
 * Converts a message's key and value to text: JSON if they have a schema, otherwise UTF-8 or
 * Base64.
 */
export const toOutputRecord = (
  topic: string,
  { keyBytes, valueBytes, decoded }: Message,
): OutputRecord => ({
  topic,
  key: formatKeyOrValue(keyBytes, decoded?.key),
  value: formatKeyOrValue(valueBytes, decoded?.value),
});

export const toComparableInput = ({ topic, key, value, decoded }: InputRecord): OutputRecord => ({
  topic,
  key: formatKeyOrValue(key, decoded?.key),
  value: formatKeyOrValue(value, decoded?.value),
});

/**
 * Whether the application has passed on the marker of an aborted transaction, with or without its
 * key.
 */
export function isAbortMarker({ key, value }: OutputRecord): boolean {
  const marker = writeControlRecord({ kind: 'Abort', value: { coordinatorEpoch: 0 } });
  return (
    value === toTextOrBase64(marker.value) && (key === null || key === toTextOrBase64(marker.key))
  );
}

function formatKeyOrValue(bytes: Buffer | null, decoded: unknown): string | null {
  if (decoded === undefined) return bytes && toTextOrBase64(bytes);
  return typeof decoded === 'string' ? decoded : JSON.stringify(decoded);
}

/**
 * Returns bytes as text if they are valid UTF-8 without NUL, and otherwise in Base64 after
 * `BASE64_PREFIX`.
 */
export function toTextOrBase64(bytes: Buffer): string {
  const text = bytes.toString();
  const isText = Buffer.from(text).equals(bytes) && !text.includes('\0');
  return isText ? text : `${BASE64_PREFIX}${bytes.toString('base64')}`;
}
