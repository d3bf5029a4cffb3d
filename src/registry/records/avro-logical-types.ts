/** Reads the logical types of Avro schemas, and converts those that are stored as bytes. */
import { type Json, JsonNumber, type JsonObject } from '../../basics/json-text.ts';
import type { FixedType, PrimitiveType } from '../formats/avro/types.ts';

export type BytesType = PrimitiveType | FixedType;

/** Decimals with more digits are treated as bytes. */
const MAX_DECIMAL_DIGITS = 1000;

export const UUID_PATTERN = /^[\da-f]{8}(?:-[\da-f]{4}){3}-[\da-f]{12}$/i;
export const NIL_UUID = '00000000-0000-0000-0000-000000000000';

/**
 * The `logicalType`, or '' if there is none. Like Avro, ignores a decimal with an invalid precision
 * or scale.
 */
export const getLogicalType = (props: JsonObject): string => {
  const name = props.get('logicalType');
  if (typeof name !== 'string') return '';

  const precision = precisionOf(props);
  const scale = scaleOf(props);
  const isValid =
    precision > 0 && precision <= MAX_DECIMAL_DIGITS && scale >= 0 && scale <= precision;
  return name === 'decimal' && !isValid ? '' : name;
};

/** What `bytes` or `fixed` stand for. Like Avro, ignores a logical type on the wrong type. */
export function getBytesMeaning(
  type: BytesType,
): 'decimal' | 'big-decimal' | 'uuid' | 'duration' | 'bytes' {
  const name = getLogicalType(type.props);
  const size = 'size' in type ? type.size : undefined;
  if (name === 'decimal' || (name === 'big-decimal' && size === undefined)) return name;
  return (name === 'uuid' && size === 16) || (name === 'duration' && size === 12) ? name : 'bytes';
}

export const precisionOf = (props: JsonObject): number => toInteger(props.get('precision'));

export const scaleOf = (props: JsonObject): number =>
  toInteger(props.get('scale') ?? new JsonNumber('0'));

const toInteger = (json: Json | undefined): number =>
  json instanceof JsonNumber && json.isInteger ? Number(json.text) : -1;

/** Prints a two's complement with its decimal point. */
export function formatDecimal(bytes: Uint8Array, scale: number): string {
  if (scale < 0 || scale > MAX_DECIMAL_DIGITS) return `${formatDecimal(bytes, 0)}E${-scale}`;

  const hexDigits = toHexPairs(bytes).join('');
  const value = BigInt.asIntN(bytes.length * 8, BigInt(`0x0${hexDigits}`));
  const digits = String(value < 0n ? -value : value).padStart(scale + 1, '0');

  const pointIndex = digits.length - scale;
  const sign = value < 0n ? '-' : '';
  const fraction = scale === 0 ? '' : `.${digits.slice(pointIndex)}`;
  return `${sign}${digits.slice(0, pointIndex)}${fraction}`;
}

/** The shortest two's complement that has at least `minLength` bytes. */
export function toTwosComplement(value: bigint, minLength = 1): Uint8Array {
  let length = minLength;
  while (BigInt.asIntN(length * 8, value) !== value) length++;

  return Uint8Array.from({ length }, (_unused, index) => {
    const shiftBits = BigInt(8 * (length - 1 - index));
    return Number((value >> shiftBits) & 0xffn);
  });
}

export const formatUuidBytes = (bytes: Uint8Array): string =>
  toHexPairs(bytes)
    .join('')
    .replace(/^(.{8})(.{4})(.{4})(.{4})/, '$1-$2-$3-$4-');

export const parseUuidBytes = (uuid: string): Uint8Array =>
  Uint8Array.from(uuid.match(/\w\w/g) ?? [], (pair) => Number.parseInt(pair, 16));

export const toHexPairs = (bytes: Uint8Array): string[] =>
  Array.from(bytes, (byte) => byte.toString(16).padStart(2, '0'));
