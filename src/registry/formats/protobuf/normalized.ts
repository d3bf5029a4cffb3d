/**
 * Rewrites schemas so that those with the same meaning have the same text. Messages keep their
 * order, because records identify their message by its index.
 */
import { compareStrings } from '../../../basics/compare-texts.ts';
import { InvalidSchema } from '../format.ts';
import {
  type EnumConstant,
  type Declarations,
  type ProtoEnum,
  type ExtendBlock,
  type ProtoField,
  type ProtoMessage,
  parseMapType,
  type Oneof,
  findOptionText,
  type ProtoFile,
  type NumberRange,
  type Service,
} from './file.ts';
import { normalizeOptions } from './normalized-options.ts';
import { type DeclaredType, qualifyName, type TypeScope } from './scope.ts';

export const SCALAR_TYPE_PATTERN =
  /^(?:bool|bytes|double|float|string|s?fixed(?:32|64)|[su]?int(?:32|64))$/;

/**
 * Returns the file with sorted imports, fields and options, and with fully qualified type names.
 * Throws an InvalidSchema if a type cannot be resolved.
 */
export function normalizeProtoFile(file: ProtoFile, types: TypeScope): ProtoFile {
  const { syntax, ...otherProperties } = file;
  const scopeName = file.package ?? '';

  return {
    ...otherProperties,
    ...(syntax === 'proto3' ? { syntax } : {}),
    ...normalizeDeclarations(file, scopeName, types),
    imports: sortUnique(file.imports),
    publicImports: sortUnique(file.publicImports),
    optionImports: sortUnique(file.optionImports),
    options: normalizeOptions(file.options, scopeName, types),
    services: file.services.map((service) => normalizeService(service, scopeName, types)),
  };
}

const sortUnique = (paths: readonly string[]): string[] => [...new Set(paths)].sort();

function normalizeDeclarations(
  { messages, enums, extends: extensions }: Declarations,
  scopeName: string,
  types: TypeScope,
): Declarations {
  return {
    messages: messages
      .filter((message) => !isMapEntry(message))
      .map((message) => normalizeMessage(message, qualifyName(scopeName, message.name), types)),
    enums: enums.map((enumType) =>
      normalizeEnum(enumType, qualifyName(scopeName, enumType.name), types),
    ),
    extends: normalizeExtends(extensions, scopeName, types),
  };
}

/** Whether this is the synthetic message that a descriptor declares for the entries of a map. */
export const isMapEntry = ({ options }: ProtoMessage): boolean =>
  findOptionText(options, 'map_entry') === 'true';

function normalizeMessage(
  message: ProtoMessage,
  scopeName: string,
  types: TypeScope,
): ProtoMessage {
  const extensions = message.extensions.flatMap(({ values, options }) =>
    values.map((value) => ({
      values: [collapseRange(value)],
      options: normalizeOptions(options, scopeName, types),
    })),
  );

  return {
    ...message,
    ...normalizeDeclarations(message, scopeName, types),
    options: normalizeOptions(message.options, scopeName, types),
    reserved: normalizeReserved(message.reserved),
    fields: normalizeFields(message.fields, scopeName, types),
    oneofs: message.oneofs
      .filter((oneof) => oneof.fields.length > 0)
      .map(
        (oneof): Oneof => ({
          ...oneof,
          options: normalizeOptions(oneof.options, scopeName, types),
          fields: normalizeFields(oneof.fields, scopeName, types),
        }),
      )
      .sort((a, b) => (a.fields[0]?.number ?? 0) - (b.fields[0]?.number ?? 0)),
    extensions: extensions.sort((a, b) => getRangeStart(a.values[0]) - getRangeStart(b.values[0])),
  };
}

const normalizeFields = (
  fields: readonly ProtoField[],
  scopeName: string,
  types: TypeScope,
): ProtoField[] =>
  fields
    .map((field) => normalizeField(field, scopeName, types))
    .sort((a, b) => a.number - b.number);

function normalizeField(field: ProtoField, scopeName: string, types: TypeScope): ProtoField {
  const { label, ...otherProperties } = field;
  const options = normalizeOptions(field.options, scopeName, types, field.type === 'bytes');

  if (field.group !== undefined) {
    return {
      ...field,
      options,
      group: normalizeMessage(field.group, qualifyName(scopeName, field.group.name), types),
    };
  }

  const type = normalizeTypeName(field.type, scopeName, types);
  return type.startsWith('map<') || label === undefined
    ? { ...otherProperties, type, options }
    : { ...otherProperties, label, type, options };
}

function normalizeTypeName(type: string, scopeName: string, types: TypeScope): string {
  if (SCALAR_TYPE_PATTERN.test(type)) return type;

  const map = parseMapType(type) ?? getMapEntryTypes(resolveType(type, scopeName, types));
  if (map === undefined) return `.${resolveType(type, scopeName, types).name}`;

  const value = SCALAR_TYPE_PATTERN.test(map.value)
    ? undefined
    : types.resolveType(map.value, scopeName);
  const valueTypeName = value === undefined ? map.value : `.${value.name}`;
  return `map<${map.key}, ${valueTypeName}>`;
}

/** The types of the keys and values, if a type stands for the entries of a map. */
export function getMapEntryTypes({
  message,
}: DeclaredType): { readonly key: string; readonly value: string } | undefined {
  if (message === undefined || !isMapEntry(message)) return undefined;

  const key = message.fields.find((field) => field.name === 'key')?.type;
  const value = message.fields.find((field) => field.name === 'value')?.type;
  return key === undefined || value === undefined ? undefined : { key, value };
}

function resolveType(type: string, scopeName: string, types: TypeScope): DeclaredType {
  const declaredType = types.resolveType(type, scopeName);
  if (declaredType === undefined) throw new InvalidSchema(`Could not resolve type: ${type}`);
  return declaredType;
}

/** Merges the `extend` blocks that extend the same message into one. */
function normalizeExtends(
  extendBlocks: readonly ExtendBlock[],
  scopeName: string,
  types: TypeScope,
): ExtendBlock[] {
  const fieldsByExtendee = new Map<string, ProtoField[]>();
  for (const { name, fields } of extendBlocks) {
    const fullName = `.${resolveType(name, scopeName, types).name}`;
    fieldsByExtendee.getOrInsertComputed(fullName, () => []).push(...fields);
  }

  return [...fieldsByExtendee].map(([name, extensionFields]) => ({
    name,
    fields: normalizeFields(extensionFields, scopeName, types),
  }));
}

function normalizeEnum(enumType: ProtoEnum, scopeName: string, types: TypeScope): ProtoEnum {
  const constants = enumType.constants.map(
    (constant): EnumConstant => ({
      ...constant,
      options: normalizeOptions(constant.options, scopeName, types),
    }),
  );

  return {
    ...enumType,
    options: normalizeOptions(enumType.options, scopeName, types),
    reserved: normalizeReserved(enumType.reserved),
    constants: constants.sort((a, b) => a.number - b.number || compareStrings(a.name, b.name)),
  };
}

/** Splits the `reserved` statements into one for each number, range and name, and sorts them. */
function normalizeReserved(statements: ProtoMessage['reserved']): ProtoMessage['reserved'] {
  const singleValueStatements = statements.flatMap((statement) =>
    statement.values.map((value) => ({
      ...statement,
      value: typeof value === 'string' ? value : collapseRange(value),
    })),
  );

  const sortedStatements = singleValueStatements.sort(
    (a, b) =>
      getRangeStart(a.value) - getRangeStart(b.value) ||
      compareStrings(formatReservedValue(a.value), formatReservedValue(b.value)),
  );
  return sortedStatements.map(({ value, ...statement }) => ({ ...statement, values: [value] }));
}

const collapseRange = (value: number | NumberRange): number | NumberRange =>
  typeof value === 'object' && value.from === value.to ? value.from : value;

const formatReservedValue = (value: number | NumberRange | string): string =>
  typeof value === 'object' ? `${value.from}..${value.to}` : String(value);

function getRangeStart(value: number | NumberRange | string | undefined): number {
  if (typeof value === 'object') return value.from;
  return typeof value === 'number' ? value : Number.MAX_SAFE_INTEGER;
}

function normalizeService(service: Service, scopeName: string, types: TypeScope): Service {
  const methods = service.methods.map((method) => ({
    ...method,
    inputType: `.${resolveType(method.inputType, scopeName, types).name}`,
    outputType: `.${resolveType(method.outputType, scopeName, types).name}`,
    options: normalizeOptions(method.options, scopeName, types),
  }));

  return { ...service, options: normalizeOptions(service.options, scopeName, types), methods };
}
