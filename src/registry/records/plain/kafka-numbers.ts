/** Converts the numbers of Kafka's own serializers, which are big-endian. JSON may have them as strings, too. */
import { formatCountWithNoun } from '../../../basics/plural.ts';
import { type Json, JsonNumber } from '../../formats/json-text.ts';
import type { RecordCodec } from '../codec.ts';
import { mismatch, parseRecord } from '../mismatch.ts';
import { doubleText, floatText, nearestFloat, NOT_NUMBERS } from '../numbers.ts';
import type { NumberName } from './data-format.ts';

interface NumberType {
  /** With its article. */
  readonly title: string;
  readonly size: number;
  read(view: DataView): string;
  write(view: DataView, json: Json): void;
}

function numberCodec(type: NumberType): RecordCodec {
  return {
    decode(data) {
      if (data.length !== type.size)
        throw new Error(`the data has ${formatCountWithNoun(data.length, 'byte')}, but ${type.title} has ${type.size}`);
      return type.read(new DataView(data.buffer, data.byteOffset, data.length));
    },
    encode(json) {
      const data = new Uint8Array(type.size);
      type.write(new DataView(data.buffer), parseRecord(json));
      return data;
    },
    example: () => '0',
  };
}

function digitsOf(json: Json): string {
  if (json instanceof JsonNumber) return json.text;
  return typeof json === 'string' ? json.trim() : '';
}

function integerOf(json: Json, bits: number): bigint {
  const digits = digitsOf(json);
  const limit = 1n << BigInt(bits - 1);
  const value = /^[+-]?\d{1,100}$/.test(digits) ? BigInt(digits) : limit;
  if (value < -limit || value >= limit) throw mismatch('', `an integer from ${-limit} to ${limit - 1n}`, json);
  return value;
}

/** `round` returns the nearest value of the type. */
function fractionOf(json: Json, title: string, round: (number: JsonNumber) => number): number {
  const digits = digitsOf(json);
  if (NOT_NUMBERS.includes(digits)) return Number(digits);
  const [, sign, whole, fraction, exponent = ''] = /^([+-]?)(?=\.?\d)(\d*)(?:\.(\d*))?(e[+-]?\d+)?$/i.exec(digits) ?? [];
  if (whole === undefined) throw mismatch('', 'a number', json);
  const value = round(new JsonNumber(`${sign === '-' ? sign : ''}${whole || 0}.${fraction || 0}${exponent}`));
  if (!Number.isFinite(value)) throw mismatch('', `a number within the range of ${title}`, json);
  return value;
}

export const NUMBER_CODECS: Readonly<Record<NumberName, RecordCodec>> = {
  long: numberCodec({
    title: 'a Long',
    size: 8,
    read: (view) => String(view.getBigInt64(0)),
    write: (view, json) => view.setBigInt64(0, integerOf(json, 64)),
  }),
  integer: numberCodec({
    title: 'an Integer',
    size: 4,
    read: (view) => String(view.getInt32(0)),
    write: (view, json) => view.setInt32(0, Number(integerOf(json, 32))),
  }),
  short: numberCodec({
    title: 'a Short',
    size: 2,
    read: (view) => String(view.getInt16(0)),
    write: (view, json) => view.setInt16(0, Number(integerOf(json, 16))),
  }),
  double: numberCodec({
    title: 'a Double',
    size: 8,
    read: (view) => doubleText(view.getFloat64(0)),
    write: (view, json) =>
      view.setFloat64(
        0,
        fractionOf(json, 'a Double', ({ text }) => Number(text)),
      ),
  }),
  float: numberCodec({
    title: 'a Float',
    size: 4,
    read: (view) => floatText(view.getFloat32(0)),
    write: (view, json) => view.setFloat32(0, fractionOf(json, 'a Float', nearestFloat)),
  }),
};
