/**
 * Reads a schema from a FileDescriptorProto, as the clients for Python send it. The result is the
 * same schema that Confluent's registry derives from it.
 */
import type { Buffer } from 'node:buffer';
import { appendToMultiMap } from '../../../basics/map-entries.ts';
import { InvalidSchema } from '../format.ts';
import {
  type ProtoEnum,
  type ExtendBlock,
  type ProtoField,
  type FieldLabel,
  type ProtoMessage,
  type ProtoOption,
  moveDefaultAndJsonNameLast,
  type ProtoFile,
  type NumberRange,
  type ReservedStatement,
  type Service,
  type ProtoValue,
} from './file.ts';
import { decodeMessage, type MessageFields } from './message-codec.ts';
import { ProtoScanner } from './scanner.ts';
import type { TypeScope } from './scope.ts';

/** Options that Confluent's registry does not take from descriptors. */
const IGNORED_OPTIONS: ReadonlySet<string> = new Set([
  'lazy',
  'unverified_lazy',
  'weak',
  'message_set_wire_format',
  'deprecated_legacy_json_field_conflicts',
  'uninterpreted_option',
]);

/**
 * Reads the fields of a decoded descriptor. A descriptor omits fields that have their default
 * value, so the getters return "", 0, false or [] for a missing field.
 */
class DecodedDescriptor {
  readonly #entries: MessageFields;

  constructor(entries: ProtoValue | undefined) {
    this.#entries = entries instanceof Map ? (entries as MessageFields) : new Map();
  }

  getString(name: string): string {
    const value = this.#entries.get(name);
    if (value === undefined) return '';
    if (typeof value === 'string') return value;
    return 'word' in value ? value.word : '';
  }

  getOptionalString(name: string): string | undefined {
    return this.#entries.has(name) ? this.getString(name) : undefined;
  }

  getNumber(name: string): number {
    return Number(this.getString(name) || 0);
  }

  getBoolean(name: string): boolean {
    return this.getString(name) === 'true';
  }

  getValues(name: string): readonly ProtoValue[] {
    const value = this.#entries.get(name);
    return Array.isArray(value) ? (value as readonly ProtoValue[]) : [];
  }

  getStrings(name: string): readonly string[] {
    return this.getValues(name).filter((value) => typeof value === 'string');
  }

  getNumbers(name: string): readonly number[] {
    return this.getValues(name).flatMap((value) =>
      typeof value === 'object' && 'word' in value ? Number(value.word) : [],
    );
  }

  mapChildren<T>(name: string, read: (descriptor: DecodedDescriptor) => T): T[] {
    return this.getValues(name).map((value) => read(new DecodedDescriptor(value)));
  }

  /**
   * The options of the described element. A repeated option becomes one option for each of its
   * values.
   */
  get options(): ProtoOption[] {
    const options = this.#entries.get('options');
    if (!(options instanceof Map)) return [];

    return [...(options as MessageFields)].flatMap(([name, value]) => {
      if (IGNORED_OPTIONS.has(name)) return [];

      const isExtension = name.startsWith('[');
      const path = [{ name: isExtension ? name.slice(1, -1) : name, isExtension }] as const;
      const values = Array.isArray(value) ? (value as readonly ProtoValue[]) : [value];
      return values.map((item) => ({
        path,
        value: isExtension ? reorderMetadataParams(item) : item,
      }));
    });
  }
}

/**
 * Decodes a serialized FileDescriptorProto. `types` must be the well-known types, which define that
 * message.
 */
export function decodeDescriptor(bytes: Buffer, types: TypeScope): ProtoFile {
  const type = types.getTypeByName('google.protobuf.FileDescriptorProto');
  if (type === undefined) throw new InvalidSchema('The type of descriptors is missing');

  const file = new DecodedDescriptor(decodeMessage(bytes, type, types));
  const syntax = file.getString('syntax');
  const packageName = file.getString('package');
  const publicIndexes = new Set(file.getNumbers('public_dependency'));
  const weakIndexes = new Set(file.getNumbers('weak_dependency'));
  const imports = file.getStrings('dependency');

  const reader = new DescriptorReader(syntax === 'proto3');
  return {
    ...(syntax === 'proto2' || syntax === 'proto3' ? { syntax } : {}),
    ...(packageName === '' ? {} : { package: packageName }),
    imports: imports.filter((_, index) => !publicIndexes.has(index) && !weakIndexes.has(index)),
    publicImports: imports.filter((_, index) => publicIndexes.has(index)),
    optionImports: [],
    options: file.options,
    messages: file.mapChildren('message_type', (descriptor) => reader.readMessage(descriptor)),
    enums: file.mapChildren('enum_type', readEnum),
    extends: reader.readExtensions(file),
    services: file.mapChildren('service', readService),
  };
}

class DescriptorReader {
  readonly #isProto3: boolean;

  constructor(isProto3: boolean) {
    this.#isProto3 = isProto3;
  }

  readMessage(descriptor: DecodedDescriptor): ProtoMessage {
    const fields = descriptor.mapChildren('field', (field) => {
      // Ignores the `oneof_index` of a proto3 `optional` field. The descriptor puts each such field
      // into a synthetic oneof that the schema does not have.
      const index = field.getBoolean('proto3_optional')
        ? undefined
        : field.getOptionalString('oneof_index');
      return { index, field: this.#readField(field, index !== undefined) };
    });
    const oneofs = descriptor.mapChildren('oneof_decl', (oneof) => oneof);

    return {
      name: descriptor.getString('name'),
      options: descriptor.options,
      reserved: readReserved(descriptor, 1),
      fields: fields.filter(({ index }) => index === undefined).map(({ field }) => field),
      oneofs: oneofs
        .map((oneof, oneofIndex) => ({
          name: oneof.getString('name'),
          options: oneof.options,
          fields: fields
            .filter(({ index }) => index === String(oneofIndex))
            .map(({ field }) => field),
        }))
        .filter((oneof) => oneof.fields.length > 0),
      extensions: descriptor.mapChildren('extension_range', (range) => ({
        values: [readRange(range, 1)],
        options: range.options,
      })),
      extends: this.readExtensions(descriptor),
      messages: descriptor.mapChildren('nested_type', (nestedDescriptor) =>
        this.readMessage(nestedDescriptor),
      ),
      enums: descriptor.mapChildren('enum_type', readEnum),
    };
  }

  readExtensions(descriptor: DecodedDescriptor): ExtendBlock[] {
    const extensions = descriptor.mapChildren(
      'extension',
      (field) => [field.getString('extendee'), this.#readField(field, false)] as const,
    );

    const fieldsByExtendee = new Map<string, ProtoField[]>();
    for (const [name, field] of extensions) {
      appendToMultiMap(fieldsByExtendee, name, field);
    }

    return [...fieldsByExtendee].map(([name, fields]) => ({ name, fields }));
  }

  #readField(descriptor: DecodedDescriptor, isInOneof: boolean): ProtoField {
    const type =
      descriptor.getOptionalString('type_name') ??
      descriptor.getString('type').replace('TYPE_', '').toLowerCase();
    const label = this.#readLabel(descriptor);

    const toPseudoOption = (name: string, value: string | undefined): ProtoOption[] =>
      value === undefined ? [] : [{ path: [{ name, isExtension: false }], value }];
    const rawDefault = this.#isProto3 ? undefined : descriptor.getOptionalString('default_value');
    const defaultValue =
      rawDefault !== undefined && type === 'bytes'
        ? new ProtoScanner(`"${rawDefault}"`).readString()
        : rawDefault;

    const options = [
      ...descriptor.options,
      ...toPseudoOption('default', defaultValue),
      ...toPseudoOption('json_name', descriptor.getOptionalString('json_name')),
    ];

    return {
      ...(isInOneof || label === undefined ? {} : { label }),
      type,
      name: descriptor.getString('name'),
      number: descriptor.getNumber('number'),
      options: moveDefaultAndJsonNameLast(type, options),
    };
  }

  /** In proto3, only optional fields that track their presence have the label `optional`. */
  #readLabel(descriptor: DecodedDescriptor): FieldLabel | undefined {
    const labelName = descriptor.getString('label').replace('LABEL_', '').toLowerCase();
    const label = (labelName || 'optional') as FieldLabel;
    const isImplicit =
      this.#isProto3 && label !== 'repeated' && !descriptor.getBoolean('proto3_optional');
    return isImplicit ? undefined : label;
  }
}

function readEnum(descriptor: DecodedDescriptor): ProtoEnum {
  return {
    name: descriptor.getString('name'),
    options: descriptor.options,
    reserved: readReserved(descriptor, 0),
    constants: descriptor.mapChildren('value', (value) => ({
      name: value.getString('name'),
      number: value.getNumber('number'),
      options: value.options,
    })),
  };
}

const readService = (descriptor: DecodedDescriptor): Service => ({
  name: descriptor.getString('name'),
  options: descriptor.options,
  methods: descriptor.mapChildren('method', (method) => ({
    name: method.getString('name'),
    inputType: method.getString('input_type'),
    outputType: method.getString('output_type'),
    isInputStreamed: method.getBoolean('client_streaming'),
    isOutputStreamed: method.getBoolean('server_streaming'),
    options: method.options,
  })),
});

const readReserved = (
  descriptor: DecodedDescriptor,
  endAdjustment: number,
): ReservedStatement[] => [
  ...descriptor.mapChildren('reserved_range', (range) => ({
    values: [readRange(range, endAdjustment)],
  })),
  ...descriptor.getStrings('reserved_name').map((name) => ({ values: [name] })),
];

/** `endAdjustment`: 1 if the end of a range is exclusive, 0 if it is inclusive. */
function readRange(range: DecodedDescriptor, endAdjustment: number): number | NumberRange {
  const from = range.getNumber('start');
  const to = range.getNumber('end') - endAdjustment;
  return from === to ? from : { from, to };
}

/**
 * If `value` is a Confluent option with `params`, such as `confluent.field_meta`, reorders the
 * entries `precision` and `scale` to `{ value, key }`. Confluent's converters write decimals in
 * that order.
 */
function reorderMetadataParams(value: ProtoValue): ProtoValue {
  if (!(value instanceof Map)) return value;
  const params = (value as MessageFields).get('params') as readonly MessageFields[] | undefined;
  if (params === undefined) return value;

  const reorderedParams = params.map((parameter) => {
    const isDecimalParameter = ['precision', 'scale'].includes(parameter.get('key') as string);
    return isDecimalParameter ? new Map([...parameter].reverse()) : parameter;
  });
  return new Map(value as MessageFields).set('params', reorderedParams);
}
