/**
 * Converts the windowed keys of Kafka Streams: the bytes of the key, followed by the times of its
 * window.
 */
import { formatCountWithNoun } from '../../../basics/plural.ts';
import { getErrorMessage } from '../../../basics/thrown.ts';
import { isObject, type Json, JsonNumber, printJson } from '../../../basics/json-text.ts';
import { parseAvroDateOrTime, formatAvroDateOrTime } from '../avro-times.ts';
import type { RecordCodec } from '../codec.ts';
import {
  createMismatchError,
  parseRecordJson,
  createUnknownFieldError,
  createErrorAtJsonPath,
} from '../mismatch.ts';
import type { WrapperFormatName } from './data-format.ts';

type WindowMember = 'start' | 'end' | 'sequence';

interface WindowLayout {
  readonly sizeBytes: number;
  /**
   * The byte position of each member, counted from the end of the inner key. The members are listed
   * in the order in which JSON prints them.
   */
  readonly members: readonly (readonly [WindowMember, number])[];
}

/**
 * What Kafka Streams appends to the key for each kind of window. It stores no end for a time
 * window, because the application knows the size of its windows.
 */
const LAYOUTS: Readonly<Record<Exclude<WrapperFormatName, 'gzip'>, WindowLayout>> = {
  'time-window': { sizeBytes: 8, members: [['start', 0]] },
  'session-window': {
    sizeBytes: 16,
    members: [
      ['start', 8],
      ['end', 0],
    ],
  },
  'window-store': {
    sizeBytes: 12,
    members: [
      ['start', 0],
      ['sequence', 8],
    ],
  },
};

const MILLIS_LOGICAL_TYPE = 'timestamp-millis';
/**
 * The latest time of JavaScript's `Date`. The limit also rejects a text key without a window, whose
 * last eight letters would be a larger number.
 */
const MAX_TIME_MS = 8_640_000_000_000_000n;
const MAX_SEQUENCE = 0x7fff_ffffn;

type Window = Partial<Record<WindowMember, bigint>>;

export function createWindowedKeyCodec(
  name: keyof typeof LAYOUTS,
  keyCodec: RecordCodec,
): RecordCodec {
  const { sizeBytes, members } = LAYOUTS[name];
  const memberNames = ['key', ...members.map(([member]) => member)];

  return {
    decode(data, options) {
      if (data.length < sizeBytes) {
        const actualSize = formatCountWithNoun(data.length, 'byte');
        throw new Error(`the data has ${actualSize}, but the window alone has ${sizeBytes}`);
      }

      const view = new DataView(data.buffer, data.byteOffset + data.length - sizeBytes, sizeBytes);
      const window: Window = {};
      const memberTexts = members.map(([member, position]) => {
        const value =
          member === 'sequence' ? BigInt(view.getInt32(position)) : view.getBigInt64(position);
        window[member] = value;

        const isTime =
          options?.isReadable === true && !options.hasNumericTimes && member !== 'sequence';
        const valueText = isTime
          ? JSON.stringify(formatAvroDateOrTime(value, MILLIS_LOGICAL_TYPE))
          : value;
        return `"${member}":${valueText}`;
      });
      validateWindow(window);

      const keyText = withKeyErrorPath(() =>
        keyCodec.decode(data.subarray(0, -sizeBytes), options),
      );
      return `{"key":${keyText},${memberTexts.join(',')}}`;
    },

    encode(text, messageName, options) {
      const json = parseRecordJson(text);
      if (!isObject(json)) {
        // The empty JSON path stands for the whole value.
        throw createMismatchError('', `an object with ${memberNames.join(', ')}`, json);
      }

      const unknownName = [...json.keys()].find((memberName) => !memberNames.includes(memberName));
      if (unknownName !== undefined) {
        throw createUnknownFieldError('', unknownName, name, memberNames);
      }
      const missingName = memberNames.find((memberName) => !json.has(memberName));
      if (missingName !== undefined) throw createErrorAtJsonPath(missingName, 'is missing');

      const key = withKeyErrorPath(() =>
        keyCodec.encode(printJson(json.get('key') ?? null), messageName, options),
      );
      const data = new Uint8Array(key.length + sizeBytes);
      data.set(key);

      const view = new DataView(data.buffer, key.length);
      const window: Window = {};
      for (const [member, position] of members) {
        const value = parseWindowMember(member, json.get(member) ?? null);
        window[member] = value;
        if (member === 'sequence') view.setInt32(position, Number(value));
        else view.setBigInt64(position, value);
      }
      validateWindow(window);

      return data;
    },

    buildExample() {
      const keyText = keyCodec.buildExample();
      const memberTexts = members.map(([member]) => `"${member}":0`);
      return `{"key":${keyText},${memberTexts.join(',')}}`;
    },
  };
}

function parseWindowMember(member: WindowMember, json: Json): bigint {
  if (json instanceof JsonNumber && json.isInteger) return BigInt(json.text);
  if (member === 'sequence') throw createMismatchError(member, 'an integer', json);

  // A time without a zone is UTC.
  const time =
    typeof json === 'string'
      ? (parseAvroDateOrTime(json, MILLIS_LOGICAL_TYPE) ??
        parseAvroDateOrTime(`${json}Z`, MILLIS_LOGICAL_TYPE))
      : undefined;
  if (time === undefined) {
    throw createMismatchError(
      member,
      'milliseconds since 1970, or a time such as "2026-01-31T12:00:00Z"',
      json,
    );
  }
  return time;
}

function validateWindow({ start = 0n, end = start, sequence = 0n }: Window): void {
  for (const [member, time] of Object.entries({ start, end })) {
    if (time < 0n || time > MAX_TIME_MS) {
      throw createErrorAtJsonPath(member, `${time} is not the time of a window`);
    }
  }

  if (end < start) throw new Error(`the window ends at ${end}, before its start at ${start}`);
  if (sequence < 0n || sequence > MAX_SEQUENCE) {
    throw createErrorAtJsonPath('sequence', `${sequence} is not from 0 to ${MAX_SEQUENCE}`);
  }
}

function withKeyErrorPath<T>(convert: () => T): T {
  try {
    return convert();
  } catch (error) {
    throw createErrorAtJsonPath('key', getErrorMessage(error));
  }
}
