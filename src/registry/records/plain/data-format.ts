/**
 * Describes how to decode keys or values whose bytes carry no id of a schema in a registry.
 * Command-line flags and the console's URLs give the format as text, such as `time-window:long`.
 */
import { findClosestName } from '../../../basics/nearest-name.ts';
import type { SchemaWithReferences } from '../codec.ts';

const NUMBER_FORMAT_NAMES = ['long', 'integer', 'short', 'double', 'float'] as const;

/** The formats that need no `.proto` or `.avsc` file. */
export const SCHEMALESS_FORMAT_NAMES = [
  'text',
  'json',
  ...NUMBER_FORMAT_NAMES,
  'uuid',
  'msgpack',
  'raw-protobuf',
] as const;

/** The formats that contain data of another format. */
const WRAPPER_NAMES = ['time-window', 'session-window', 'window-store', 'gzip'] as const;

export type NumberFormatName = (typeof NUMBER_FORMAT_NAMES)[number];
export type WrapperFormatName = (typeof WRAPPER_NAMES)[number];

export interface DataFormat {
  /** The encodings around the data, from the outside to the inside. */
  readonly wrappers: readonly WrapperFormatName[];
  /** The format within all wrappers. */
  readonly name: (typeof SCHEMALESS_FORMAT_NAMES)[number] | 'protobuf' | 'avro';
  /**
   * For `protobuf` and `avro`: the name of the schema's file, which ends with `.proto` or `.avsc`.
   */
  readonly file?: string | undefined;
  /** The name of a Protobuf message. A file with a single message needs none. */
  readonly message?: string | undefined;
  /** The content of `file`, which is not part of the format's text. */
  readonly schema?: string | undefined;
  /** The files that `file` imports. */
  readonly references?: SchemaWithReferences['references'] | undefined;
}

const MAX_WRAPPERS = 3;

/** Other names that users may type, such as those of Kafka's serializers. */
const FORMAT_ALIASES: ReadonlyMap<string, string> = new Map([
  ['string', 'text'],
  ['int', 'integer'],
  ['messagepack', 'msgpack'],
]);

/**
 * Parses a format such as `gzip:json` or `order.proto#Order`. After a wrapper without an inner
 * format, `text` is assumed. For an unknown name, throws an Error that suggests valid ones.
 */
export function parseDataFormat(text: string): DataFormat {
  const parts = text.split(':');
  const wrappers: WrapperFormatName[] = [];
  for (const part of parts) {
    const wrapper = WRAPPER_NAMES.find((candidate) => candidate === part.toLowerCase());
    if (wrapper === undefined) break;
    wrappers.push(wrapper);
  }

  if (wrappers.length > MAX_WRAPPERS) {
    throw new Error(`at most ${MAX_WRAPPERS} formats can contain another one`);
  }
  if (wrappers.length === parts.length) return { wrappers, name: 'text' };

  const innerFormat = parts.slice(wrappers.length).join(':');
  if (/\.avsc$/i.test(innerFormat)) return { wrappers, name: 'avro', file: innerFormat };
  const [, file, message] = /^(.*\.proto)(?:#(.+))?$/is.exec(innerFormat) ?? [];
  if (file !== undefined) {
    return { wrappers, name: 'protobuf', file, ...(message === undefined ? {} : { message }) };
  }

  const requestedName = FORMAT_ALIASES.get(innerFormat.toLowerCase()) ?? innerFormat.toLowerCase();
  const name = SCHEMALESS_FORMAT_NAMES.find((candidate) => candidate === requestedName);
  if (name === undefined) {
    throw new Error(`"${innerFormat}" is not a format; ${suggestFormat(requestedName)}`);
  }
  return { wrappers, name };
}

function suggestFormat(name: string): string {
  if (name === 'avro') return 'name the file of the schema, such as order.avsc';
  if (name === 'protobuf') {
    return 'name the file of the schema, such as order.proto, or use raw-protobuf';
  }

  const names = [...SCHEMALESS_FORMAT_NAMES, ...WRAPPER_NAMES];
  const suggestion = findClosestName(name.replace(/:.*/s, ''), names);
  if (suggestion !== undefined && !name.startsWith(`${suggestion}:`)) {
    return `did you mean ${suggestion}?`;
  }

  const formatList = SCHEMALESS_FORMAT_NAMES.join(', ');
  const wrapperList = WRAPPER_NAMES.join(':, ');
  return `use ${formatList}, FILE.proto or FILE.avsc, alone or after ${wrapperList}:`;
}

export function stringifyDataFormat({ wrappers, name, file, message }: DataFormat): string {
  const messageSuffix = message === undefined ? '' : `#${message}`;
  return [...wrappers, file ?? name].join(':') + messageSuffix;
}

/**
 * `raw-protobuf` can only be decoded: without a schema, JSON does not tell the types of Protobuf's
 * fields.
 */
export const canEncodeDataFormat = ({ name }: DataFormat): boolean => name !== 'raw-protobuf';

/**
 * Whether the data is a single text or number, which people read and type without JSON's quotation
 * marks.
 */
const isScalar = ({ wrappers, name }: DataFormat): boolean =>
  wrappers.every((wrapper) => wrapper === 'gzip') &&
  ['text', 'uuid', ...NUMBER_FORMAT_NAMES].includes(name);

export const isPlainTextFormat = (format: DataFormat): boolean =>
  format.name === 'text' && isScalar(format);

/**
 * Converts a codec's JSON to the text that users see and search: a scalar loses its quotation
 * marks, and other JSON is unchanged.
 */
export const jsonToDisplayText = (format: DataFormat, json: string): string =>
  isScalar(format) && json.startsWith('"') ? (JSON.parse(json) as string) : json;

/**
 * Converts what a user has typed to the JSON that the codec encodes: a scalar is put in quotation
 * marks.
 */
export const displayTextToJson = (format: DataFormat, text: string): string =>
  isScalar(format) ? JSON.stringify(text) : text;
