/**
 * Quickly checks whether a batch has only ordinary records, as nearly all batches do. Does not decode each record.
 *
 * Invariant: ordinary records would pass every check of record-check.ts. Batches with other records, valid or not, are checked
 * there. Ordinary records have offset deltas 0, 1, 2 and so on, timestamps not before the base timestamp, no headers, and exactly
 * the size that they declare.
 */
import type { RecordCheck } from '../wire/record-cursor.ts';

const SHORTEST_RECORD_BYTES = 7;
const NOT_ORDINARY = -1;

/**
 * Reads a varint of up to three bytes. Returns `value << 2 | length`, or 0 if the varint is longer. `value` is the zigzag
 * encoding: its lowest bit is set for negative numbers, and the other bits are the magnitude (minus one for negative numbers).
 */
function numberAt(bytes: Buffer, at: number): number {
  const first = bytes[at] as number;
  if (first < 0x80) return (first << 2) | 1;
  const second = bytes[at + 1] as number;
  if (second < 0x80) return (((first & 0x7f) | (second << 7)) << 2) | 2;
  const third = bytes[at + 2] as number;
  return third < 0x80 ? (((first & 0x7f) | ((second & 0x7f) << 7) | (third << 14)) << 2) | 3 : 0;
}

const lengthOf = (number: number): number => number & 3;
const isNegative = (number: number): boolean => (number & 4) !== 0;
const sizeOf = (number: number): number => number >>> 3;

const ID_BYTES = 5;

/** The schema id of a key or value: serializers write a zero byte and the positive id before the data. 0 if there is none. */
const schemaIdAt = (bytes: Buffer, at: number, size: number): number =>
  size < ID_BYTES || bytes[at] !== 0 || (bytes[at + 1] as number) >= 0x80
    ? 0
    : ((bytes[at + 1] as number) << 24) |
      ((bytes[at + 2] as number) << 16) |
      ((bytes[at + 3] as number) << 8) |
      (bytes[at + 4] as number);

const ALL_PASS = { keyIds: undefined, valueIds: undefined };

/** The greatest timestamp delta of the `count` records in `bytes[from, to)`; -1 if they are not all ordinary. */
export function newestOfOrdinary(
  bytes: Buffer,
  from: number,
  to: number,
  count: number,
  needKeys: boolean,
  { keyIds, valueIds }: Pick<RecordCheck, 'keyIds' | 'valueIds'> = ALL_PASS,
): number {
  let at = from;
  let newest = 0;
  /** The schema ids of the previous record, since most records of a batch have the same ones. */
  let keyId = -1;
  let valueId = -1;
  for (let i = 0; i < count; i++) {
    if (to - at < SHORTEST_RECORD_BYTES) return NOT_ORDINARY;
    const size = numberAt(bytes, at);
    at += lengthOf(size);
    const end = at + sizeOf(size);
    if (lengthOf(size) === 0 || isNegative(size) || end > to || end - at < SHORTEST_RECORD_BYTES - 1) return NOT_ORDINARY;
    const timestamp = numberAt(bytes, at + 1);
    if (lengthOf(timestamp) === 0 || isNegative(timestamp)) return NOT_ORDINARY;
    if (sizeOf(timestamp) > newest) newest = sizeOf(timestamp);
    at += 1 + lengthOf(timestamp);
    const offset = numberAt(bytes, at);
    if (lengthOf(offset) === 0 || isNegative(offset) || sizeOf(offset) !== i) return NOT_ORDINARY;
    at += lengthOf(offset);
    const key = numberAt(bytes, at);
    if (lengthOf(key) === 0 || (needKeys && isNegative(key))) return NOT_ORDINARY;
    const keyAt = at + lengthOf(key);
    at = keyAt + (isNegative(key) ? 0 : sizeOf(key));
    if (at >= end) return NOT_ORDINARY;
    if (keyIds !== undefined && !isNegative(key)) {
      const id = schemaIdAt(bytes, keyAt, sizeOf(key));
      if (id !== keyId && !keyIds.has(id)) return NOT_ORDINARY;
      keyId = id;
    }
    const value = numberAt(bytes, at);
    const valueAt = at + lengthOf(value);
    at = valueAt + (isNegative(value) ? 0 : sizeOf(value));
    if (lengthOf(value) === 0 || at !== end - 1 || bytes[at] !== 0) return NOT_ORDINARY;
    if (valueIds !== undefined && !isNegative(value)) {
      const id = schemaIdAt(bytes, valueAt, sizeOf(value));
      if (id !== valueId && !valueIds.has(id)) return NOT_ORDINARY;
      valueId = id;
    }
    at = end;
  }
  return at === to ? newest : NOT_ORDINARY;
}
