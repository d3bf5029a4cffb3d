/** Converts the windowed keys of Kafka Streams: the bytes of the key, followed by the times of its window. */
import { formatCountWithNoun } from '../../../basics/plural.ts';
import { getErrorMessage } from '../../../basics/thrown.ts';
import { isObject, type Json, JsonNumber, printJson } from '../../formats/json-text.ts';
import { timeOf, timeText } from '../avro-times.ts';
import type { RecordCodec } from '../codec.ts';
import { mismatch, parseRecord, unknownMember, wrongAt } from '../mismatch.ts';
import type { WrapperName } from './data-format.ts';

type Member = 'start' | 'end' | 'sequence';

interface Layout {
  readonly size: number;
  /** The position of each member after the key, in the order of the JSON. */
  readonly members: readonly (readonly [Member, number])[];
}

/** The end of a time window is not stored, because the application knows the size of its windows. */
const LAYOUTS: Readonly<Record<Exclude<WrapperName, 'gzip'>, Layout>> = {
  'time-window': { size: 8, members: [['start', 0]] },
  'session-window': {
    size: 16,
    members: [
      ['start', 8],
      ['end', 0],
    ],
  },
  'window-store': {
    size: 12,
    members: [
      ['start', 0],
      ['sequence', 8],
    ],
  },
};

const MILLISECONDS = 'timestamp-millis';
/** The latest time of JavaScript. Eight letters at the end of a key without a window are a larger number. */
const LATEST_MS = 8_640_000_000_000_000n;
const MOST_SEQUENCE = 0x7fff_ffffn;

type Window = Partial<Record<Member, bigint>>;

export function windowCodec(name: keyof typeof LAYOUTS, inner: RecordCodec): RecordCodec {
  const { size, members } = LAYOUTS[name];
  const names = ['key', ...members.map(([member]) => member)];
  return {
    decode(data, options) {
      if (data.length < size)
        throw new Error(`the data has ${formatCountWithNoun(data.length, 'byte')}, but the window alone has ${size}`);
      const view = new DataView(data.buffer, data.byteOffset + data.length - size, size);
      const window: Window = {};
      const texts = members.map(([member, position]) => {
        const value = member === 'sequence' ? BigInt(view.getInt32(position)) : view.getBigInt64(position);
        window[member] = value;
        const isTime = options?.isReadable === true && member !== 'sequence';
        return `"${member}":${isTime ? JSON.stringify(timeText(value, MILLISECONDS)) : value}`;
      });
      check(window);
      return `{"key":${inKey(() => inner.decode(data.subarray(0, -size), options))},${texts.join(',')}}`;
    },
    encode(text) {
      const json = parseRecord(text);
      if (!isObject(json)) throw mismatch('', `an object with ${names.join(', ')}`, json);
      const unknown = [...json.keys()].find((one) => !names.includes(one));
      if (unknown !== undefined) throw unknownMember('', unknown, name, names);
      const missing = names.find((one) => !json.has(one));
      if (missing !== undefined) throw wrongAt(missing, 'is missing');
      const key = inKey(() => inner.encode(printJson(json.get('key') ?? null)));
      const data = new Uint8Array(key.length + size);
      data.set(key);
      const view = new DataView(data.buffer, key.length);
      const window: Window = {};
      for (const [member, position] of members) {
        const value = numberOf(member, json.get(member) ?? null);
        window[member] = value;
        if (member === 'sequence') view.setInt32(position, Number(value));
        else view.setBigInt64(position, value);
      }
      check(window);
      return data;
    },
    example: () => `{"key":${inner.example()},${members.map(([member]) => `"${member}":0`).join(',')}}`,
  };
}

function numberOf(member: Member, json: Json): bigint {
  if (json instanceof JsonNumber && json.isInteger) return BigInt(json.text);
  if (member === 'sequence') throw mismatch(member, 'an integer', json);
  // A time without a zone is UTC.
  const time = typeof json === 'string' ? (timeOf(json, MILLISECONDS) ?? timeOf(`${json}Z`, MILLISECONDS)) : undefined;
  if (time === undefined) throw mismatch(member, 'milliseconds since 1970, or a time such as "2026-01-31T12:00:00Z"', json);
  return time;
}

function check({ start = 0n, end = start, sequence = 0n }: Window): void {
  for (const [member, time] of Object.entries({ start, end }))
    if (time < 0n || time > LATEST_MS) throw wrongAt(member, `${time} is not the time of a window`);
  if (end < start) throw new Error(`the window ends at ${end}, before its start at ${start}`);
  if (sequence < 0n || sequence > MOST_SEQUENCE) throw wrongAt('sequence', `${sequence} is not from 0 to ${MOST_SEQUENCE}`);
}

function inKey<T>(convert: () => T): T {
  try {
    return convert();
  } catch (error) {
    throw wrongAt('key', getErrorMessage(error));
  }
}
