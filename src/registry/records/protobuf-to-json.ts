/**
 * Writes Protobuf's JSON format. Fields with the default value are included, as in Confluent's console tools. Fields that know
 * whether they are set are left out if they are not, so that the JSON can be converted back.
 */
import protobuf, { type Field, type MapField, type Type } from 'protobufjs/light.js';
import protojson from 'protobufjs/ext/protojson.js';
import { getErrorMessage } from '../../basics/thrown.ts';
import { memberPath, wrongAt } from './mismatch.ts';
import { doubleText, floatText } from './numbers.ts';
import { formOf, type Message, type ProtobufTypes } from './protobuf-types.ts';
import { utf8Of } from './utf8.ts';

/** No valid text is decoded as half of a surrogate pair. */
const NOT_UTF8 = '\ud800';
/** The library limits the depth of each message, but an Any begins a new one. */
const MOST_NESTED_ANYS = 100;

/** Keeps unknown fields and marks invalid text, so that errors can name their place. */
class ExactReader extends protobuf.Reader {
  override discardUnknown = false;

  override string(): string {
    return utf8Of(this.bytes()) ?? NOT_UTF8;
  }

  override stringVerify(): string {
    return this.string();
  }
}

function messageIn(type: Type, data: Uint8Array, path: string): Message {
  try {
    return type.decode(new ExactReader(data));
  } catch (error) {
    // The library reports only positions in its buffer.
    throw getErrorMessage(error).startsWith('index out of range')
      ? wrongAt(path, 'the data is truncated, or has another schema')
      : error;
  }
}

export class ProtobufPrinter {
  readonly #types: ProtobufTypes;
  readonly #isReadable: boolean;
  #anys = 0;

  constructor(types: ProtobufTypes, isReadable: boolean) {
    this.#types = types;
    this.#isReadable = isReadable;
  }

  data(type: Type, data: Uint8Array, path: string): string {
    return this.#message(type, messageIn(type, data, path), path);
  }

  #message(type: Type, message: Message, path: string): string {
    const form = formOf(type);
    const unknown = (message['$unknowns'] ?? []) as readonly Uint8Array[];
    if (unknown[0] !== undefined && !(this.#isReadable && form === 'fields')) throw unknownField(type, unknown[0], path);
    switch (form) {
      case 'text':
        return textOfMessage(type, message, path);
      case 'only field':
        return this.#field(type.fieldsArray[0] as Field, message, path);
      case 'value': {
        const field = type.fieldsArray.find(({ name }) => Object.hasOwn(message, name));
        if (field?.type === 'double' && !Number.isFinite(message[field.name]))
          throw wrongAt(path, `the Value is ${String(message[field.name])}, which JSON does not have`);
        return field === undefined ? 'null' : this.#field(field, message, path);
      }
      case 'any':
        return this.#any(message, path);
      case 'fields': {
        const members = type.fieldsArray
          .filter((field) => Object.hasOwn(message, field.name) || !isTracked(field))
          .map((field) => `${JSON.stringify(field.jsonName)}:${this.#field(field, message, memberPath(path, field.jsonName))}`);
        if (unknown.length > 0) members.push(`"(fields that are not in the schema)":${JSON.stringify(unknown.map(base64))}`);
        return `{${members.join(',')}}`;
      }
    }
  }

  #any(message: Message, path: string): string {
    const [url, data] = [message['type_url'] as string, Uint8Array.from(message['value'] as Uint8Array)];
    if (url === '' && data.length === 0) return '{}';
    const type = this.#types.withUrl(url, memberPath(path, '@type'));
    if (++this.#anys > MOST_NESTED_ANYS) throw wrongAt(path, `more than ${MOST_NESTED_ANYS} messages of type Any are nested`);
    const text = this.data(type, data, path);
    this.#anys--;
    const start = `{"@type":${JSON.stringify(url)}`;
    if (formOf(type) !== 'fields') return `${start},"value":${text}}`;
    return text === '{}' ? `${start}}` : `${start},${text.slice(1)}`;
  }

  #field(field: Field, message: Message, path: string): string {
    const value = Object.hasOwn(message, field.name) ? message[field.name] : undefined;
    if (field.repeated)
      return `[${((value ?? []) as readonly unknown[]).map((item, index) => this.#item(field, item, `${path}[${index}]`)).join(',')}]`;
    if (!field.map) return value === undefined ? JSON.stringify(defaultOf(field)) : this.#item(field, value, path);
    const { keyType } = field as unknown as MapField;
    const entries = Object.entries((value ?? {}) as Message).map(([key, item]) => {
      const name = keyType.endsWith('64') ? longText(protobuf.util.longFromHash(key, /^[uf]/.test(keyType))) : key;
      return `${quoted(name, path)}:${this.#item(field, item, memberPath(path, name))}`;
    });
    return `{${entries.join(',')}}`;
  }

  #item({ type, resolvedType }: Field, value: unknown, path: string): string {
    if (resolvedType instanceof protobuf.Type) return this.#message(resolvedType, value as Message, path);
    if (resolvedType instanceof protobuf.Enum) {
      if (resolvedType.fullName === '.google.protobuf.NullValue' && value === 0) return 'null';
      // Of several names for a number, the first one counts.
      return JSON.stringify(Object.keys(resolvedType.values).find((name) => resolvedType.values[name] === value) ?? value);
    }
    if (type === 'float') return floatText(value as number);
    if (type === 'double') return doubleText(value as number);
    if (type === 'string') return quoted(value as string, path);
    if (type === 'bytes') return `"${base64(value as Uint8Array)}"`;
    return type.endsWith('64') ? `"${longText(value)}"` : JSON.stringify(value);
  }
}

const isTracked = (field: Field): boolean =>
  !field.repeated && !field.map && (field.hasPresence || field.resolvedType instanceof protobuf.Type);

const longText = (long: unknown): string => (long as { toString(): string }).toString();
const base64 = (bytes: Uint8Array): string => protobuf.util.base64.encode(bytes, 0, bytes.length);

function quoted(text: string, path: string): string {
  if (text === NOT_UTF8) throw wrongAt(path, 'the data contains text that is not UTF-8');
  return JSON.stringify(text);
}

function textOfMessage(type: Type, message: Message, path: string): string {
  if (((message['paths'] ?? []) as readonly string[]).some((one) => one === '' || one === NOT_UTF8 || one.includes(',')))
    throw wrongAt(path, 'the FieldMask has a path that is not a name');
  try {
    return JSON.stringify(protojson.toJson(type, message));
  } catch (error) {
    throw wrongAt(path, getErrorMessage(error));
  }
}

/** `bytes` begins with the tag. Values that the type of their field does not have are unknown fields, too. */
function unknownField(type: Type, bytes: Uint8Array, path: string): Error {
  const number = protobuf.Reader.create(bytes).uint32() >>> 3;
  const field = type.fieldsById[number];
  if (field !== undefined)
    return wrongAt(memberPath(path, field.jsonName), 'the data contains a value that its type does not have');
  return wrongAt(path, `the data contains field ${number}, which ${type.name} does not have`);
}

/** The default value of a field that is neither a message nor repeated. */
export function defaultOf({ type, resolvedType }: Field): unknown {
  if (resolvedType?.fullName === '.google.protobuf.NullValue') return null;
  if (resolvedType instanceof protobuf.Enum) return Object.keys(resolvedType.values)[0];
  if (type === 'bool') return false;
  if (type === 'string' || type === 'bytes') return '';
  return type.endsWith('64') ? '0' : 0;
}
