/** Reads a schema from a FileDescriptorProto, as the clients for Python send it. Confluent's registry gives the same schema. */
import type { Buffer } from 'node:buffer';
import { appendToMultiMap } from '../../../basics/map-entries.ts';
import { InvalidSchema } from '../format.ts';
import {
  type Enum,
  type Extend,
  type Field,
  type Label,
  type Message,
  type Option,
  orderedOptions,
  type ProtoFile,
  type Range,
  type Reserved,
  type Service,
  type Value,
} from './file.ts';
import { decodeMessage, type Entries } from './message-codec.ts';
import { Scanner } from './scanner.ts';
import type { Scope } from './scope.ts';

/** Options that Confluent's registry does not take from descriptors. */
const FORGOTTEN: ReadonlySet<string> = new Set([
  'lazy',
  'unverified_lazy',
  'weak',
  'message_set_wire_format',
  'deprecated_legacy_json_field_conflicts',
  'uninterpreted_option',
]);

/** Fields and methods without a value have their default, which is not in a descriptor. */
class Decoded {
  readonly #entries: Entries;

  constructor(entries: Value | undefined) {
    this.#entries = entries instanceof Map ? (entries as Entries) : new Map();
  }

  text(name: string): string {
    const value = this.#entries.get(name);
    if (value === undefined || typeof value === 'string') return value ?? '';
    return 'word' in value ? value.word : '';
  }

  optional(name: string): string | undefined {
    return this.#entries.has(name) ? this.text(name) : undefined;
  }

  number(name: string): number {
    return Number(this.text(name) || 0);
  }

  is(name: string): boolean {
    return this.text(name) === 'true';
  }

  values(name: string): readonly Value[] {
    const value = this.#entries.get(name);
    return Array.isArray(value) ? (value as readonly Value[]) : [];
  }

  texts(name: string): readonly string[] {
    return this.values(name).filter((value) => typeof value === 'string');
  }

  numbers(name: string): readonly number[] {
    return this.values(name).flatMap((value) => (typeof value === 'object' && 'word' in value ? Number(value.word) : []));
  }

  all<T>(name: string, read: (one: Decoded) => T): T[] {
    return this.values(name).map((value) => read(new Decoded(value)));
  }

  /** A repeated option becomes several options. */
  get options(): Option[] {
    const options = this.#entries.get('options');
    if (!(options instanceof Map)) return [];
    return [...(options as Entries)].flatMap(([name, value]) => {
      if (FORGOTTEN.has(name)) return [];
      const isExtension = name.startsWith('[');
      const path = [{ name: isExtension ? name.slice(1, -1) : name, isExtension }] as const;
      const values = Array.isArray(value) ? (value as readonly Value[]) : [value];
      return values.map((one) => ({ path, value: isExtension ? metadata(one) : one }));
    });
  }
}

/** `types`: those of the files that every schema can import. */
export function decodeDescriptor(bytes: Buffer, types: Scope): ProtoFile {
  const type = types.typeNamed('google.protobuf.FileDescriptorProto');
  if (type === undefined) throw new InvalidSchema('The type of descriptors is missing');
  const file = new Decoded(decodeMessage(bytes, type, types));
  const syntax = file.text('syntax');
  const name = file.text('package');
  const [publicOnes, weakOnes] = [new Set(file.numbers('public_dependency')), new Set(file.numbers('weak_dependency'))];
  const imports = file.texts('dependency');
  const reader = new DescriptorReader(syntax === 'proto3');
  return {
    ...(syntax === 'proto2' || syntax === 'proto3' ? { syntax } : {}),
    ...(name === '' ? {} : { package: name }),
    imports: imports.filter((_, index) => !publicOnes.has(index) && !weakOnes.has(index)),
    publicImports: imports.filter((_, index) => publicOnes.has(index)),
    optionImports: [],
    options: file.options,
    messages: file.all('message_type', (one) => reader.message(one)),
    enums: file.all('enum_type', enumOf),
    extends: reader.extensions(file),
    services: file.all('service', serviceOf),
  };
}

class DescriptorReader {
  readonly #isProto3: boolean;

  constructor(isProto3: boolean) {
    this.#isProto3 = isProto3;
  }

  message(one: Decoded): Message {
    const fields = one.all('field', (field) => {
      const index = field.is('proto3_optional') ? undefined : field.optional('oneof_index');
      return { index, field: this.#field(field, index !== undefined) };
    });
    const oneofs = one.all('oneof_decl', (oneof) => oneof);
    return {
      name: one.text('name'),
      options: one.options,
      reserved: reservedOf(one, 1),
      fields: fields.filter(({ index }) => index === undefined).map(({ field }) => field),
      oneofs: oneofs
        .map((oneof, at) => ({
          name: oneof.text('name'),
          options: oneof.options,
          fields: fields.filter(({ index }) => index === String(at)).map(({ field }) => field),
        }))
        .filter((oneof) => oneof.fields.length > 0),
      extensions: one.all('extension_range', (range) => ({ values: [rangeOf(range, 1)], options: range.options })),
      extends: this.extensions(one),
      messages: one.all('nested_type', (inner) => this.message(inner)),
      enums: one.all('enum_type', enumOf),
    };
  }

  extensions(one: Decoded): Extend[] {
    const byName = new Map<string, Field[]>();
    for (const [name, field] of one.all('extension', (field) => [field.text('extendee'), this.#field(field, false)] as const)) {
      appendToMultiMap(byName, name, field);
    }
    return [...byName].map(([name, fields]) => ({ name, fields }));
  }

  #field(one: Decoded, isInOneof: boolean): Field {
    const type = one.optional('type_name') ?? one.text('type').replace('TYPE_', '').toLowerCase();
    const label = this.#label(one);
    const special = (name: string, value: string | undefined): Option[] =>
      value === undefined ? [] : [{ path: [{ name, isExtension: false }], value }];
    const given = this.#isProto3 ? undefined : one.optional('default_value');
    const defaultValue = given !== undefined && type === 'bytes' ? new Scanner(`"${given}"`).string() : given;
    const options = [...one.options, ...special('default', defaultValue), ...special('json_name', one.optional('json_name'))];
    return {
      ...(isInOneof || label === undefined ? {} : { label }),
      type,
      name: one.text('name'),
      number: one.number('number'),
      options: orderedOptions(type, options),
    };
  }

  /** In proto3, only optional fields that track their presence have the label `optional`. */
  #label(one: Decoded): Label | undefined {
    const label = (one.text('label').replace('LABEL_', '').toLowerCase() || 'optional') as Label;
    return this.#isProto3 && label !== 'repeated' && !one.is('proto3_optional') ? undefined : label;
  }
}

function enumOf(one: Decoded): Enum {
  return {
    name: one.text('name'),
    options: one.options,
    reserved: reservedOf(one, 0),
    constants: one.all('value', (value) => ({
      name: value.text('name'),
      number: value.number('number'),
      options: value.options,
    })),
  };
}

const serviceOf = (one: Decoded): Service => ({
  name: one.text('name'),
  options: one.options,
  methods: one.all('method', (method) => ({
    name: method.text('name'),
    input: method.text('input_type'),
    output: method.text('output_type'),
    isInputStreamed: method.is('client_streaming'),
    isOutputStreamed: method.is('server_streaming'),
    options: method.options,
  })),
});

const reservedOf = (one: Decoded, beyond: number): Reserved[] => [
  ...one.all('reserved_range', (range) => ({ values: [rangeOf(range, beyond)] })),
  ...one.texts('reserved_name').map((name) => ({ values: [name] })),
];

/** `beyond`: 1 if the end of a range is exclusive, 0 if it is inclusive. */
function rangeOf(range: Decoded, beyond: number): number | Range {
  const [from, to] = [range.number('start'), range.number('end') - beyond];
  return from === to ? from : { from, to };
}

/**
 * The value of one of Confluent's own options. For decimals, Confluent's converters have always written the value of a parameter
 * before its key.
 */
function metadata(value: Value): Value {
  const params = value instanceof Map ? ((value as Entries).get('params') as readonly Entries[] | undefined) : undefined;
  if (params === undefined) return value;
  const isReversed = (one: Entries): boolean => ['precision', 'scale'].includes(one.get('key') as string);
  return new Map(value as Entries).set(
    'params',
    params.map((one) => (isReversed(one) ? new Map([...one].reverse()) : one)),
  );
}
