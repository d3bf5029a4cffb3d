/** Describes the format of keys or values that name no schema. Flags and links write it as text, such as `time-window:long`. */
import { findClosestName } from '../../../basics/nearest-name.ts';
import type { WholeSchema } from '../codec.ts';

const NUMBER_NAMES = ['long', 'integer', 'short', 'double', 'float'] as const;
/** The formats that need no file. */
export const PLAIN_NAMES = ['text', 'json', ...NUMBER_NAMES, 'uuid', 'msgpack', 'raw-protobuf'] as const;
/** The formats that contain data of another format. */
const WRAPPER_NAMES = ['time-window', 'session-window', 'window-store', 'gzip'] as const;

export type NumberName = (typeof NUMBER_NAMES)[number];
export type WrapperName = (typeof WRAPPER_NAMES)[number];

export interface DataFormat {
  /** From the outside to the inside. */
  readonly wrappers: readonly WrapperName[];
  /** The format within all wrappers. */
  readonly name: (typeof PLAIN_NAMES)[number] | 'protobuf' | 'avro';
  /** For `protobuf` and `avro`: the name of the schema's file, which ends with `.proto` or `.avsc`. */
  readonly file?: string | undefined;
  /** The name of a Protobuf message. A file with a single message needs none. */
  readonly message?: string | undefined;
  /** The content of `file`, which is not part of the format's text. */
  readonly schema?: string | undefined;
  /** The files that `file` imports. */
  readonly references?: WholeSchema['references'] | undefined;
}

const MOST_WRAPPERS = 3;
/** Kafka's names for the same formats. */
const OTHER_NAMES: ReadonlyMap<string, string> = new Map([
  ['string', 'text'],
  ['int', 'integer'],
  ['messagepack', 'msgpack'],
]);

/** The inverse of `formatText`. A wrapper without an inner format contains text. Throws an Error that lists the formats. */
export function parseFormat(text: string): DataFormat {
  const parts = text.split(':');
  const wrappers: WrapperName[] = [];
  for (const part of parts) {
    const wrapper = WRAPPER_NAMES.find((one) => one === part.toLowerCase());
    if (wrapper === undefined) break;
    wrappers.push(wrapper);
  }
  if (wrappers.length > MOST_WRAPPERS) throw new Error(`at most ${MOST_WRAPPERS} formats can contain another one`);
  if (wrappers.length === parts.length) return { wrappers, name: 'text' };
  const inner = parts.slice(wrappers.length).join(':');
  if (/\.avsc$/i.test(inner)) return { wrappers, name: 'avro', file: inner };
  const [, file, message] = /^(.*\.proto)(?:#(.+))?$/is.exec(inner) ?? [];
  if (file !== undefined) return { wrappers, name: 'protobuf', file, ...(message === undefined ? {} : { message }) };
  const wanted = OTHER_NAMES.get(inner.toLowerCase()) ?? inner.toLowerCase();
  const name = PLAIN_NAMES.find((one) => one === wanted);
  if (name === undefined) throw new Error(`"${inner}" is not a format; ${adviceFor(wanted)}`);
  return { wrappers, name };
}

function adviceFor(name: string): string {
  if (name === 'avro') return 'name the file of the schema, such as order.avsc';
  if (name === 'protobuf') return 'name the file of the schema, such as order.proto, or use raw-protobuf';
  const names = [...PLAIN_NAMES, ...WRAPPER_NAMES];
  const nearest = findClosestName(name.replace(/:.*/s, ''), names);
  if (nearest !== undefined && !name.startsWith(`${nearest}:`)) return `did you mean ${nearest}?`;
  return `use ${PLAIN_NAMES.join(', ')}, FILE.proto or FILE.avsc, alone or after ${WRAPPER_NAMES.join(':, ')}:`;
}

export function formatText({ wrappers, name, file, message }: DataFormat): string {
  return [...wrappers, file ?? name].join(':') + (message === undefined ? '' : `#${message}`);
}

/** Without a schema, JSON does not tell the types of Protobuf's fields. */
export const canEncode = ({ name }: DataFormat): boolean => name !== 'raw-protobuf';

/** Whether the data is a single text or number, which people read and type without JSON's quotation marks. */
const isScalar = ({ wrappers, name }: DataFormat): boolean =>
  wrappers.every((one) => one === 'gzip') && ['text', 'uuid', ...NUMBER_NAMES].includes(name);

export const isText = (format: DataFormat): boolean => format.name === 'text' && isScalar(format);

/** What people read and search for, from the JSON that the format's codec has decoded. */
export const textOfJson = (format: DataFormat, json: string): string =>
  isScalar(format) && json.startsWith('"') ? (JSON.parse(json) as string) : json;

/** The JSON that the format's codec encodes, from what people have typed. */
export const jsonOfText = (format: DataFormat, text: string): string => (isScalar(format) ? JSON.stringify(text) : text);
