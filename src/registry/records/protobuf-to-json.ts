/**
 * Writes Protobuf's JSON format. Fields with the default value are included, as in Confluent's
 * console tools. Fields with explicit presence are left out if they are not set, so that the JSON
 * can be converted back.
 */
import protobuf, {
  type Enum,
  type Field,
  type Long,
  type MapField,
  type Type,
} from 'protobufjs/light.js';
import protojson from 'protobufjs/ext/protojson.js';
import { quoteJsonString } from '../../basics/json-text.ts';
import { getOwnValue } from '../../basics/own-value.ts';
import { getErrorMessage } from '../../basics/thrown.ts';
import { createErrorAtJsonPath, formatJsonPath } from './mismatch.ts';
import { formatDouble, formatFloat } from './numbers.ts';
import {
  getJsonForm,
  type JsonForm,
  type ProtobufFieldValues,
  type ProtobufTypes,
} from './protobuf-types.ts';

/**
 * Stands for a string that is not valid UTF-8. It is half of a surrogate pair, which valid text
 * never decodes to.
 */
const INVALID_UTF8_MARKER = '\ud800';
/**
 * Limits nested Any messages. The depth limit of protobufjs does not cover them, because the
 * content of each Any is decoded separately.
 */
const MAX_ANY_DEPTH = 100;

/** Keeps unknown fields and marks invalid text, so that errors can name their place. */
class LosslessReader extends protobuf.Reader {
  override discardUnknown = false;

  // A map entry without a key gets the number 0. An explicit 0 has to be the same key.
  override int64(): Long {
    return simplifyZero(super.int64());
  }
  override uint64(): Long {
    return simplifyZero(super.uint64());
  }
  override sint64(): Long {
    return simplifyZero(super.sint64());
  }
  override fixed64(): Long {
    return simplifyZero(super.fixed64());
  }
  override sfixed64(): Long {
    return simplifyZero(super.sfixed64());
  }

  override string(): string {
    return this.stringVerify();
  }

  override stringVerify(): string {
    try {
      return super.stringVerify();
    } catch (error) {
      // Truncated data gives another error.
      if (error instanceof TypeError) return INVALID_UTF8_MARKER;
      throw error;
    }
  }
}

const simplifyZero = (long: Long): Long =>
  long.low === 0 && long.high === 0 ? (0 as unknown as Long) : long;

function decodeMessage(type: Type, data: Uint8Array): ProtobufFieldValues {
  try {
    return type.decode(new LosslessReader(data));
  } catch (error) {
    // Replaces the library's message for truncated data, which names only positions in its buffer.
    if (!getErrorMessage(error).startsWith('index out of range')) throw error;
    throw new Error('the data is truncated, or has another schema', { cause: error });
  }
}

/** What the printer needs of a type for each record. The library's getters compute it anew. */
interface PrintedType {
  readonly jsonForm: JsonForm;
  readonly fields: readonly PrintedField[];
}

interface PrintedField {
  readonly field: Field;
  readonly name: string;
  readonly jsonName: string;
  /** Such as `"total":`. */
  readonly prefix: string;
  readonly tracksPresence: boolean;
  readonly container: 'array' | 'map' | undefined;
  readonly messageType: Type | undefined;
  /** Prints an item that is no message. */
  readonly formatItem: (value: never) => string;
}

const printedTypeByType = new WeakMap<Type, PrintedType>();

export class ProtobufPrinter {
  readonly #types: ProtobufTypes;
  readonly #isHumanReadable: boolean;
  /** The field names and indexes that lead to the value that is being printed, for error messages. */
  readonly #path: (string | number)[] = [];
  #anyDepth = 0;

  constructor(types: ProtobufTypes, isHumanReadable: boolean) {
    this.#types = types;
    this.#isHumanReadable = isHumanReadable;
  }

  /** An error names the path of the field that could not be printed. */
  decodeToJson(type: Type, data: Uint8Array): string {
    try {
      return this.#printMessage(type, decodeMessage(type, data));
    } catch (error) {
      throw createErrorAtJsonPath(formatJsonPath(this.#path), getErrorMessage(error));
    }
  }

  #printMessage(type: Type, message: ProtobufFieldValues): string {
    // Well-known types appear as a string ('text'), as their only field, as a Value or as an Any.
    const { jsonForm, fields } = printedTypeByType.get(type) ?? describeType(type);
    const unknownFields = message['$unknowns'] as readonly Uint8Array[] | undefined;
    // Only the readable form shows unknown fields. Other JSON may be encoded again and would
    // silently lose them, so they are an error.
    const canShowUnknownFields = this.#isHumanReadable && jsonForm === 'fields';
    if (unknownFields?.[0] !== undefined && !canShowUnknownFields) {
      this.#refuseUnknownField(type, unknownFields[0]);
    }

    switch (jsonForm) {
      case 'fields':
        return this.#printFields(fields, message, unknownFields);
      case 'text':
        return printAsString(type, message);
      case 'only field': {
        const field = fields[0] as PrintedField;
        return this.#printField(field, getOwnValue(message, field.name));
      }
      case 'value': {
        const field = fields.find(({ name }) => Object.hasOwn(message, name));
        if (field === undefined) return 'null';

        const value = message[field.name];
        if (field.field.type === 'double' && !Number.isFinite(value)) {
          throw new Error(`the Value is ${String(value)}, which JSON does not have`);
        }
        return this.#printField(field, value);
      }
      case 'any':
        return this.#printAny(message);
    }
  }

  /**
   * Throws for a field that protobufjs could not decode. `bytes` is the field, beginning with its
   * tag. A declared field ends up here, too, if its value does not fit its type.
   */
  #refuseUnknownField(type: Type, bytes: Uint8Array): never {
    const fieldNumber = protobuf.Reader.create(bytes).uint32() >>> 3;
    const field = type.fieldsById[fieldNumber];
    if (field === undefined) {
      throw new Error(`the data contains field ${fieldNumber}, which ${type.name} does not have`);
    }

    this.#path.push(field.jsonName);
    throw new Error('the data contains a value that its type does not have');
  }

  #printFields(
    fields: readonly PrintedField[],
    message: ProtobufFieldValues,
    unknownFields: readonly Uint8Array[] | undefined,
  ): string {
    let members = '';
    for (const field of fields) {
      const value = getOwnValue(message, field.name);
      if (value === undefined && field.tracksPresence) continue;

      this.#path.push(field.jsonName);
      if (members !== '') members += ',';
      members += field.prefix + this.#printField(field, value);
      this.#path.pop();
    }

    if (unknownFields?.[0] !== undefined) {
      const unknownFieldsText = JSON.stringify(unknownFields.map(toBase64));
      if (members !== '') members += ',';
      members += `"(fields that are not in the schema)":${unknownFieldsText}`;
    }
    return `{${members}}`;
  }

  #printAny(message: ProtobufFieldValues): string {
    const url = message['type_url'] as string;
    const data = Uint8Array.from(message['value'] as Uint8Array);
    if (url === '' && data.length === 0) return '{}';

    this.#path.push('@type');
    const type = this.#types.resolveTypeUrl(url, '');
    this.#path.pop();

    this.#anyDepth++;
    if (this.#anyDepth > MAX_ANY_DEPTH) {
      throw new Error(`more than ${MAX_ANY_DEPTH} messages of type Any are nested`);
    }
    const text = this.#printMessage(type, decodeMessage(type, data));
    this.#anyDepth--;

    const prefix = `{"@type":${JSON.stringify(url)}`;
    if (getJsonForm(type) !== 'fields') return `${prefix},"value":${text}}`;
    return text === '{}' ? `${prefix}}` : `${prefix},${text.slice(1)}`;
  }

  #printField(field: PrintedField, value: unknown): string {
    if (field.container === 'array') return this.#printArray(field, (value ?? []) as unknown[]);
    if (field.container === 'map') {
      return this.#printMap(field, (value ?? {}) as ProtobufFieldValues);
    }

    return value === undefined
      ? JSON.stringify(getDefaultValue(field.field))
      : this.#printItem(field, value);
  }

  #printArray(field: PrintedField, items: readonly unknown[]): string {
    let itemsText = '';
    for (let index = 0; index < items.length; index++) {
      this.#path.push(index);
      if (index > 0) itemsText += ',';
      itemsText += this.#printItem(field, items[index]);
      this.#path.pop();
    }
    return `[${itemsText}]`;
  }

  #printMap(field: PrintedField, map: ProtobufFieldValues): string {
    const { keyType } = field.field as unknown as MapField;
    const hasLongKeys = keyType.endsWith('64');

    let entriesText = '';
    for (const key of Object.keys(map)) {
      // The library keeps each other 64-bit key as eight characters, one for each byte.
      const name =
        hasLongKeys && key !== '0'
          ? formatLong(protobuf.util.longFromHash(key, /^[uf]/.test(keyType)))
          : key;
      entriesText += `${entriesText === '' ? '' : ','}${quoteString(name)}:`;

      this.#path.push(name);
      entriesText += this.#printItem(field, map[key]);
      this.#path.pop();
    }
    return `{${entriesText}}`;
  }

  #printItem({ messageType, formatItem }: PrintedField, value: unknown): string {
    return messageType === undefined
      ? formatItem(value as never)
      : this.#printMessage(messageType, value as ProtobufFieldValues);
  }
}

function describeType(type: Type): PrintedType {
  const fields = type.fieldsArray.map((field): PrintedField => {
    const { name, jsonName, resolvedType, repeated, map } = field;
    const messageType = resolvedType instanceof protobuf.Type ? resolvedType : undefined;
    const mapContainer = map ? 'map' : undefined;
    return {
      field,
      name,
      jsonName,
      prefix: `${JSON.stringify(jsonName)}:`,
      tracksPresence: !repeated && !map && (field.hasPresence || messageType !== undefined),
      container: repeated ? 'array' : mapContainer,
      messageType,
      formatItem: selectItemFormatter(field),
    };
  });

  const printedType = { jsonForm: getJsonForm(type), fields };
  printedTypeByType.set(type, printedType);
  return printedType;
}

function selectItemFormatter({ type, resolvedType }: Field): PrintedField['formatItem'] {
  if (resolvedType instanceof protobuf.Enum) {
    const textByNumber = listConstantTexts(resolvedType);
    return (number: number) => textByNumber.get(number) ?? String(number);
  }

  switch (type) {
    case 'string':
      return quoteString;
    case 'double':
      return formatDouble;
    case 'float':
      return formatFloat;
    case 'bytes':
      return (bytes: Uint8Array) => `"${toBase64(bytes)}"`;
    default:
      return type.endsWith('64') ? (long: unknown) => `"${formatLong(long)}"` : String;
  }
}

/** The JSON of each number of an enum. If it has aliases for a number, the first name counts. */
function listConstantTexts(type: Enum): ReadonlyMap<number, string> {
  const constants = Object.entries(type.values).toReversed();
  const texts = new Map(constants.map(([name, number]) => [number, JSON.stringify(name)]));
  if (type.fullName === '.google.protobuf.NullValue') texts.set(0, 'null');
  return texts;
}

/** The library's `toString` divides 64 bits by hand, which only the largest numbers need. */
function formatLong(value: unknown): string {
  const long = value as number | { toNumber(): number; toString(): string };
  const number = typeof long === 'number' ? long : long.toNumber();
  return Number.isSafeInteger(number) ? String(number) : long.toString();
}

const toBase64 = (bytes: Uint8Array): string => protobuf.util.base64.encode(bytes, 0, bytes.length);

function quoteString(text: string): string {
  if (text === INVALID_UTF8_MARKER) throw new Error('the data contains text that is not UTF-8');
  return quoteJsonString(text);
}

function printAsString(type: Type, message: ProtobufFieldValues): string {
  const maskPaths = (message['paths'] ?? []) as readonly string[];
  const hasInvalidPath = maskPaths.some(
    (maskPath) => maskPath === '' || maskPath === INVALID_UTF8_MARKER || maskPath.includes(','),
  );
  if (hasInvalidPath) throw new Error('the FieldMask has a path that is not a name');

  return JSON.stringify(protojson.toJson(type, message));
}

/** The default value of a field that is neither a message nor repeated. */
export function getDefaultValue({ type, resolvedType }: Field): unknown {
  if (resolvedType?.fullName === '.google.protobuf.NullValue') return null;
  if (resolvedType instanceof protobuf.Enum) return Object.keys(resolvedType.values)[0];
  if (type === 'bool') return false;
  if (type === 'string' || type === 'bytes') return '';
  return type.endsWith('64') ? '0' : 0;
}
