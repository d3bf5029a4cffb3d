/**
 * Quickly checks whether a batch has only ordinary records, as nearly all batches do. Does not
 * decode each record.
 *
 * Invariant: ordinary records would pass every check of record-check.ts. Batches with other
 * records, valid or not, are checked there. Ordinary records have offset deltas 0, 1, 2 and so on,
 * timestamps not before the base timestamp, no headers, and exactly the size that they declare.
 */
import type { RecordCheck } from '../../wire/record-cursor.ts';

const MIN_RECORD_BYTES = 7;
const NEEDS_FULL_VALIDATION = -1;

/**
 * Reads a varint of up to three bytes. Returns `value << 2 | length`, or 0 if the varint is longer.
 * `value` is the zigzag encoding: its lowest bit is set for negative numbers, and the
 * other bits are the magnitude (minus one for negative numbers).
 */
function readPackedVarint(bytes: Buffer, position: number): number {
  const firstByte = bytes[position] as number;
  if (firstByte < 0x80) return (firstByte << 2) | 1;

  const secondByte = bytes[position + 1] as number;
  if (secondByte < 0x80) return (((firstByte & 0x7f) | (secondByte << 7)) << 2) | 2;

  const thirdByte = bytes[position + 2] as number;
  return thirdByte < 0x80
    ? (((firstByte & 0x7f) | ((secondByte & 0x7f) << 7) | (thirdByte << 14)) << 2) | 3
    : 0;
}

const encodedLengthOf = (packedVarint: number): number => packedVarint & 3;
const isNegative = (packedVarint: number): boolean => (packedVarint & 4) !== 0;
const magnitudeOf = (packedVarint: number): number => packedVarint >>> 3;

const SCHEMA_ID_PREFIX_BYTES = 5;

/**
 * The schema id of a key or value: serializers write a zero byte and the positive id before the
 * data. 0 if there is none.
 */
function readSchemaId(bytes: Buffer, position: number, size: number): number {
  if (size < SCHEMA_ID_PREFIX_BYTES || bytes[position] !== 0) return 0;

  const highestByte = bytes[position + 1] as number;
  if (highestByte >= 0x80) return 0;

  return (
    (highestByte << 24) |
    ((bytes[position + 2] as number) << 16) |
    ((bytes[position + 3] as number) << 8) |
    (bytes[position + 4] as number)
  );
}

const NO_SCHEMA_CHECK = { allowedKeySchemaIds: undefined, allowedValueSchemaIds: undefined };

/**
 * The greatest timestamp delta of the `count` records in `bytes[startPosition, endPosition)`; -1 if
 * they are not all ordinary.
 */
export function fastScanMaxTimestampDelta(
  bytes: Buffer,
  startPosition: number,
  endPosition: number,
  count: number,
  requiresKeys: boolean,
  {
    allowedKeySchemaIds,
    allowedValueSchemaIds,
  }: Pick<RecordCheck, 'allowedKeySchemaIds' | 'allowedValueSchemaIds'> = NO_SCHEMA_CHECK,
): number {
  let position = startPosition;
  let maxTimestampDelta = 0;
  /** The schema ids of the previous record, since most records of a batch have the same ones. */
  let previousKeySchemaId = -1;
  let previousValueSchemaId = -1;

  for (let i = 0; i < count; i++) {
    if (endPosition - position < MIN_RECORD_BYTES) return NEEDS_FULL_VALIDATION;

    const sizeVarint = readPackedVarint(bytes, position);
    position += encodedLengthOf(sizeVarint);
    const recordEnd = position + magnitudeOf(sizeVarint);
    if (encodedLengthOf(sizeVarint) === 0 || isNegative(sizeVarint)) return NEEDS_FULL_VALIDATION;
    if (recordEnd > endPosition || recordEnd - position < MIN_RECORD_BYTES - 1) {
      return NEEDS_FULL_VALIDATION;
    }

    // One byte of attributes comes before the timestamp.
    const timestampVarint = readPackedVarint(bytes, position + 1);
    if (encodedLengthOf(timestampVarint) === 0 || isNegative(timestampVarint)) {
      return NEEDS_FULL_VALIDATION;
    }
    if (magnitudeOf(timestampVarint) > maxTimestampDelta) {
      maxTimestampDelta = magnitudeOf(timestampVarint);
    }
    position += 1 + encodedLengthOf(timestampVarint);

    const offsetVarint = readPackedVarint(bytes, position);
    if (encodedLengthOf(offsetVarint) === 0 || isNegative(offsetVarint)) {
      return NEEDS_FULL_VALIDATION;
    }
    if (magnitudeOf(offsetVarint) !== i) return NEEDS_FULL_VALIDATION;
    position += encodedLengthOf(offsetVarint);

    const keyLengthVarint = readPackedVarint(bytes, position);
    if (encodedLengthOf(keyLengthVarint) === 0 || (requiresKeys && isNegative(keyLengthVarint))) {
      return NEEDS_FULL_VALIDATION;
    }
    const keyPosition = position + encodedLengthOf(keyLengthVarint);
    position = keyPosition + (isNegative(keyLengthVarint) ? 0 : magnitudeOf(keyLengthVarint));
    if (position >= recordEnd) return NEEDS_FULL_VALIDATION;

    if (allowedKeySchemaIds !== undefined && !isNegative(keyLengthVarint)) {
      const schemaId = readSchemaId(bytes, keyPosition, magnitudeOf(keyLengthVarint));
      if (schemaId !== previousKeySchemaId && !allowedKeySchemaIds.has(schemaId)) {
        return NEEDS_FULL_VALIDATION;
      }
      previousKeySchemaId = schemaId;
    }

    const valueLengthVarint = readPackedVarint(bytes, position);
    const valuePosition = position + encodedLengthOf(valueLengthVarint);
    position = valuePosition + (isNegative(valueLengthVarint) ? 0 : magnitudeOf(valueLengthVarint));
    if (encodedLengthOf(valueLengthVarint) === 0) return NEEDS_FULL_VALIDATION;
    // Only the number of headers may follow, and it has to be zero.
    if (position !== recordEnd - 1 || bytes[position] !== 0) return NEEDS_FULL_VALIDATION;

    if (allowedValueSchemaIds !== undefined && !isNegative(valueLengthVarint)) {
      const schemaId = readSchemaId(bytes, valuePosition, magnitudeOf(valueLengthVarint));
      if (schemaId !== previousValueSchemaId && !allowedValueSchemaIds.has(schemaId)) {
        return NEEDS_FULL_VALIDATION;
      }
      previousValueSchemaId = schemaId;
    }

    position = recordEnd;
  }

  return position === endPosition ? maxTimestampDelta : NEEDS_FULL_VALIDATION;
}
