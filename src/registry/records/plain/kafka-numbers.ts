/**
 * Converts the big-endian numbers of Kafka's own serializers, such as LongSerializer. When
 * encoding, a number in quotes is accepted, too.
 */
import { formatCountWithNoun } from '../../../basics/plural.ts';
import { type Json, JsonNumber } from '../../../basics/json-text.ts';
import type { RecordCodec } from '../codec.ts';
import { createMismatchError, parseRecordJson } from '../mismatch.ts';
import { formatDouble, formatFloat, roundToFloat, NON_FINITE_NUMBER_NAMES } from '../numbers.ts';
import type { NumberFormatName } from './data-format.ts';

interface NumberType {
  /** The name with its article, such as "a Long". */
  readonly displayName: string;
  readonly sizeBytes: number;
  read(view: DataView): string;
  write(view: DataView, json: Json): void;
}

function createNumberCodec(type: NumberType): RecordCodec {
  return {
    decode(data) {
      if (data.length !== type.sizeBytes) {
        const actualSize = formatCountWithNoun(data.length, 'byte');
        throw new Error(
          `the data has ${actualSize}, but ${type.displayName} has ${type.sizeBytes}`,
        );
      }
      return type.read(new DataView(data.buffer, data.byteOffset, data.length));
    },

    encode(json) {
      const data = new Uint8Array(type.sizeBytes);
      type.write(new DataView(data.buffer), parseRecordJson(json));
      return data;
    },

    buildExample: () => '0',
  };
}

function toNumberText(json: Json): string {
  if (json instanceof JsonNumber) return json.text;
  return typeof json === 'string' ? json.trim() : '';
}

function parseInteger(json: Json, bits: number): bigint {
  const digits = toNumberText(json);
  const limit = 1n << BigInt(bits - 1);
  const value = /^[+-]?\d{1,100}$/.test(digits) ? BigInt(digits) : undefined;
  if (value === undefined || value < -limit || value >= limit) {
    // The empty JSON path stands for the whole value.
    throw createMismatchError('', `an integer from ${-limit} to ${limit - 1n}`, json);
  }
  return value;
}

/** Parses a number, or NaN or Infinity. `round` converts it to the nearest float or double. */
function parseFloatingPoint(
  json: Json,
  displayName: string,
  round: (number: JsonNumber) => number,
): number {
  const digits = toNumberText(json);
  if (NON_FINITE_NUMBER_NAMES.includes(digits)) return Number(digits);

  const [, sign, integerPart, fraction, exponent = ''] =
    /^([+-]?)(?=\.?\d)(\d*)(?:\.(\d*))?(e[+-]?\d+)?$/i.exec(digits) ?? [];
  if (integerPart === undefined) throw createMismatchError('', 'a number', json);

  const minusSign = sign === '-' ? sign : '';
  const mantissa = `${integerPart || 0}.${fraction || 0}`;
  const value = round(new JsonNumber(`${minusSign}${mantissa}${exponent}`));
  if (!Number.isFinite(value)) {
    throw createMismatchError('', `a number within the range of ${displayName}`, json);
  }
  return value;
}

export const NUMBER_CODECS: Readonly<Record<NumberFormatName, RecordCodec>> = {
  long: createNumberCodec({
    displayName: 'a Long',
    sizeBytes: 8,
    read: (view) => String(view.getBigInt64(0)),
    write: (view, json) => view.setBigInt64(0, parseInteger(json, 64)),
  }),
  integer: createNumberCodec({
    displayName: 'an Integer',
    sizeBytes: 4,
    read: (view) => String(view.getInt32(0)),
    write: (view, json) => view.setInt32(0, Number(parseInteger(json, 32))),
  }),
  short: createNumberCodec({
    displayName: 'a Short',
    sizeBytes: 2,
    read: (view) => String(view.getInt16(0)),
    write: (view, json) => view.setInt16(0, Number(parseInteger(json, 16))),
  }),
  double: createNumberCodec({
    displayName: 'a Double',
    sizeBytes: 8,
    read: (view) => formatDouble(view.getFloat64(0)),
    write: (view, json) =>
      view.setFloat64(
        0,
        parseFloatingPoint(json, 'a Double', ({ text }) => Number(text)),
      ),
  }),
  float: createNumberCodec({
    displayName: 'a Float',
    sizeBytes: 4,
    read: (view) => formatFloat(view.getFloat32(0)),
    write: (view, json) => view.setFloat32(0, parseFloatingPoint(json, 'a Float', roundToFloat)),
  }),
};
