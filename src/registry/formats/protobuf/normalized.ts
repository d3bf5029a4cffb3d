/**
 * Rewrites schemas so that those with the same meaning have the same text. The order of messages stays, because records refer to
 * it.
 */
import { compareStrings } from '../../../basics/compare-texts.ts';
import { getOrAdd } from '../../../basics/map-entries.ts';
import { InvalidSchema } from '../format.ts';
import {
  type Constant,
  type Declarations,
  type Enum,
  type Extend,
  type Field,
  type Message,
  mapTypes,
  type Oneof,
  optionText,
  type ProtoFile,
  type Range,
  type Service,
} from './file.ts';
import { normalizedOptions } from './normalized-options.ts';
import { type DeclaredType, joined, type Scope } from './scope.ts';

export const SCALAR = /^(?:bool|bytes|double|float|string|s?fixed(?:32|64)|[su]?int(?:32|64))$/;

/** Throws if a type does not exist. */
export function normalizedFile(file: ProtoFile, types: Scope): ProtoFile {
  const { syntax, ...rest } = file;
  const within = file.package ?? '';
  return {
    ...rest,
    ...(syntax === 'proto3' ? { syntax } : {}),
    ...declarations(file, within, types),
    imports: unique(file.imports),
    publicImports: unique(file.publicImports),
    optionImports: unique(file.optionImports),
    options: normalizedOptions(file.options, within, types),
    services: file.services.map((one) => service(one, within, types)),
  };
}

const unique = (paths: readonly string[]): string[] => [...new Set(paths)].sort();

function declarations({ messages, enums, extends: extensions }: Declarations, within: string, types: Scope): Declarations {
  return {
    messages: messages.filter((one) => !isMapEntry(one)).map((one) => message(one, joined(within, one.name), types)),
    enums: enums.map((one) => enumOf(one, joined(within, one.name), types)),
    extends: extendsOf(extensions, within, types),
  };
}

/** Descriptors declare a message for the entries of each map. */
export const isMapEntry = ({ options }: Message): boolean => optionText(options, 'map_entry') === 'true';

function message(one: Message, within: string, types: Scope): Message {
  const extensions = one.extensions.flatMap(({ values, options }) =>
    values.map((value) => ({ values: [shortest(value)], options: normalizedOptions(options, within, types) })),
  );
  return {
    ...one,
    ...declarations(one, within, types),
    options: normalizedOptions(one.options, within, types),
    reserved: reserved(one.reserved),
    fields: fields(one.fields, within, types),
    oneofs: one.oneofs
      .filter((oneof) => oneof.fields.length > 0)
      .map(
        (oneof): Oneof => ({
          ...oneof,
          options: normalizedOptions(oneof.options, within, types),
          fields: fields(oneof.fields, within, types),
        }),
      )
      .sort((a, b) => (a.fields[0]?.number ?? 0) - (b.fields[0]?.number ?? 0)),
    extensions: extensions.sort((a, b) => startOf(a.values[0]) - startOf(b.values[0])),
  };
}

const fields = (all: readonly Field[], within: string, types: Scope): Field[] =>
  all.map((one) => field(one, within, types)).sort((a, b) => a.number - b.number);

function field(one: Field, within: string, types: Scope): Field {
  const { label, ...rest } = one;
  const options = normalizedOptions(one.options, within, types, one.type === 'bytes');
  if (one.group !== undefined) return { ...one, options, group: message(one.group, joined(within, one.group.name), types) };
  const type = typeOf(one.type, within, types);
  return type.startsWith('map<') || label === undefined ? { ...rest, type, options } : { ...rest, label, type, options };
}

function typeOf(type: string, within: string, types: Scope): string {
  if (SCALAR.test(type)) return type;
  const map = mapTypes(type) ?? mapOf(resolved(type, within, types));
  if (map === undefined) return `.${resolved(type, within, types).name}`;
  const value = SCALAR.test(map.value) ? undefined : types.type(map.value, within);
  return `map<${map.key}, ${value === undefined ? map.value : `.${value.name}`}>`;
}

/** The types of the keys and values, if a type stands for the entries of a map. */
export function mapOf({ message }: DeclaredType): { readonly key: string; readonly value: string } | undefined {
  if (message === undefined || !isMapEntry(message)) return undefined;
  const [key, value] = ['key', 'value'].map((name) => message.fields.find((one) => one.name === name)?.type);
  return key === undefined || value === undefined ? undefined : { key, value };
}

function resolved(type: string, within: string, types: Scope): DeclaredType {
  const found = types.type(type, within);
  if (found === undefined) throw new InvalidSchema(`Could not resolve type: ${type}`);
  return found;
}

/** One declaration for each extended message. */
function extendsOf(all: readonly Extend[], within: string, types: Scope): Extend[] {
  const byName = new Map<string, Field[]>();
  for (const { name, fields } of all) {
    const full = `.${resolved(name, within, types).name}`;
    getOrAdd(byName, full, () => []).push(...fields);
  }
  return [...byName].map(([name, extended]) => ({ name, fields: fields(extended, within, types) }));
}

function enumOf(one: Enum, within: string, types: Scope): Enum {
  const constants = one.constants.map(
    (constant): Constant => ({ ...constant, options: normalizedOptions(constant.options, within, types) }),
  );
  return {
    ...one,
    options: normalizedOptions(one.options, within, types),
    reserved: reserved(one.reserved),
    constants: constants.sort((a, b) => a.number - b.number || compareStrings(a.name, b.name)),
  };
}

/** One statement for each number, range and name. */
function reserved(all: Message['reserved']): Message['reserved'] {
  const single = all.flatMap((one) =>
    one.values.map((value) => ({ ...one, value: typeof value === 'string' ? value : shortest(value) })),
  );
  const sorted = single.sort((a, b) => startOf(a.value) - startOf(b.value) || compareStrings(textOf(a.value), textOf(b.value)));
  return sorted.map(({ value, ...one }) => ({ ...one, values: [value] }));
}

const shortest = (value: number | Range): number | Range =>
  typeof value === 'object' && value.from === value.to ? value.from : value;

const textOf = (value: number | Range | string): string =>
  typeof value === 'object' ? `${value.from}..${value.to}` : String(value);

function startOf(value: number | Range | string | undefined): number {
  if (typeof value === 'object') return value.from;
  return typeof value === 'number' ? value : Number.MAX_SAFE_INTEGER;
}

function service(one: Service, within: string, types: Scope): Service {
  const methods = one.methods.map((method) => ({
    ...method,
    input: `.${resolved(method.input, within, types).name}`,
    output: `.${resolved(method.output, within, types).name}`,
    options: normalizedOptions(method.options, within, types),
  }));
  return { ...one, options: normalizedOptions(one.options, within, types), methods };
}
