/**
 * Parses Avro schemas with the rules and the error messages of Avro for Java, which Confluent's
 * registry uses.
 */
import { truncateText } from '../../../basics/shortened.ts';
import { InvalidSchema, type ReferencedSchemas } from '../format.ts';
import {
  isArray,
  isObject,
  type Json,
  JsonNumber,
  type JsonObject,
  printJson,
} from '../../../basics/json-text.ts';
import { parseSchemaJson } from '../schema-json.ts';
import { validateAvroFieldDefaults } from './defaults.ts';
import { printDefinition, printDouble, printSchema } from './print.ts';
import {
  type ArrayType,
  type AvroType,
  getUnionBranchName,
  type AvroField,
  toFullName,
  isNamedAvroType,
  type MapType,
  type AvroName,
  type NamedType,
  PRIMITIVES,
  type UnionType,
} from './types.ts';

export interface AvroParseResult {
  readonly type: AvroType;
  /**
   * The full names of the types that the referenced schemas define. When this schema is printed,
   * these types appear by name only.
   */
  readonly referencedNames: readonly string[];
}

/**
 * Parses a schema, which may use the types of `referencedSchemas`. Without `shouldValidate`, it may
 * have any defaults and names, such as the hyphens that Debezium writes in namespaces.
 */
export function parseAvroSchema(
  text: string,
  referencedSchemas: ReferencedSchemas,
  { shouldValidate }: { readonly shouldValidate: boolean },
): AvroParseResult {
  const parser = new Parser(shouldValidate);
  const references = [...referencedSchemas.values()].map((reference) => parser.parse(reference));
  return {
    type: parser.parse(text),
    referencedNames: references.filter(isNamedAvroType).map(({ name }) => toFullName(name)),
  };
}

/**
 * The names of the types that a schema uses but does not define, spelled as in the schema. Returns
 * an empty list for an invalid schema.
 */
export function findUndefinedAvroTypeNames(text: string): readonly string[] {
  try {
    return new Parser(false).findUndefinedNames(text);
  } catch (error) {
    if (error instanceof InvalidSchema) return [];
    throw error;
  }
}

const RESERVED_ATTRIBUTES = [
  'doc',
  'fields',
  'items',
  'name',
  'namespace',
  'size',
  'symbols',
  'values',
  'type',
  'aliases',
];

const RESERVED_IN_ENUMS = new Set([...RESERVED_ATTRIBUTES, 'default']);
const RESERVED_IN_SCHEMAS = new Set(RESERVED_ATTRIBUTES);
const RESERVED_IN_FIELDS = new Set(['default', 'doc', 'name', 'order', 'type', 'aliases']);
const MAX_FIXED_SIZE = 2 ** 31 - 1;

/**
 * Replaces a type in one place: a field, a branch of a union, the items of an array or the values
 * of a map.
 */
type TypeReplacer = (type: AvroType) => void;
type Writable<T> = { -readonly [K in keyof T]: T[K] };

interface UnresolvedReference {
  readonly name: string;
  readonly nameAsWritten: string;
  readonly replace: TypeReplacer;
  /** The error if the type is never defined. */
  readonly problem: string;
}

class Parser {
  readonly #shouldValidate: boolean;
  readonly #typesByName = new Map<string, NamedType>();
  /**
   * Uses of names that are not defined yet. A type may be used before its definition, or within it.
   */
  readonly #unresolvedReferences: UnresolvedReference[] = [];
  readonly #unions: UnionType[] = [];
  readonly #fieldsWithDefaults: AvroField[] = [];

  constructor(shouldValidate: boolean) {
    this.#shouldValidate = shouldValidate;
  }

  parse(text: string): AvroType {
    let rootType = this.#parseType(
      parseSchemaJson(text, { allowsComments: true }),
      undefined,
      (type) => {
        rootType = type;
      },
    );

    for (const { name, replace, problem } of this.#unresolvedReferences.splice(0)) {
      const type = this.#typesByName.get(name);
      if (type === undefined) throw new InvalidSchema(problem);
      replace(type);
    }

    for (const union of this.#unions.splice(0)) checkBranches(union);
    if (this.#shouldValidate) validateAvroFieldDefaults(this.#fieldsWithDefaults.splice(0));
    return rootType;
  }

  findUndefinedNames(text: string): readonly string[] {
    this.#parseType(parseSchemaJson(text, { allowsComments: true }), undefined, () => undefined);
    return this.#unresolvedReferences
      .filter(({ name }) => !this.#typesByName.has(name))
      .map(({ nameAsWritten }) => nameAsWritten);
  }

  #parseType(json: Json, namespace: string | undefined, replace: TypeReplacer): AvroType {
    if (typeof json === 'string') return this.#resolveReference(json, namespace, replace);
    if (isArray(json)) return this.#parseUnion(json, namespace);
    if (isObject(json)) return this.#parseComplexType(json, namespace, replace);
    throw new InvalidSchema(`Schema not yet supported: ${formatJsonExcerpt(json)}`);
  }

  #resolveReference(
    name: string,
    namespace: string | undefined,
    replace: TypeReplacer,
    problem?: string,
  ): AvroType {
    const kind = findPrimitiveKind(name);
    if (kind !== undefined) return { kind, props: NO_PROPS };

    const qualifiedName =
      namespace === undefined || name.includes('.') ? name : `${namespace}.${name}`;
    const type = this.#typesByName.get(qualifiedName) ?? this.#typesByName.get(name);
    if (type !== undefined) return type;

    this.#unresolvedReferences.push({
      name: qualifiedName,
      nameAsWritten: name,
      replace,
      problem: problem ?? `Undefined schema: ${qualifiedName}`,
    });

    // A placeholder. `parse` replaces it once it has read all definitions.
    return {
      kind: 'fixed',
      name: parseName(qualifiedName, undefined),
      doc: undefined,
      aliases: [],
      size: 0,
      props: NO_PROPS,
    };
  }

  #parseUnion(json: readonly Json[], namespace: string | undefined): UnionType {
    const branches: AvroType[] = json.map((branch, index) =>
      this.#parseType(branch, namespace, (type) => {
        branches[index] = type;
      }),
    );

    const union: UnionType = { kind: 'union', branches };
    this.#unions.push(union);
    return union;
  }

  #parseComplexType(
    json: JsonObject,
    namespace: string | undefined,
    replaceSelf: TypeReplacer,
  ): AvroType {
    const type = readRequiredString(json, 'type', 'No type');
    const kind = findPrimitiveKind(type);
    if (kind !== undefined) return { kind, props: extractProps(json, RESERVED_IN_SCHEMAS) };

    switch (type) {
      case 'record':
      case 'error':
        return this.#parseRecord(json, namespace, type === 'error');
      case 'enum':
        return this.#parseEnum(json, namespace);
      case 'fixed':
        return this.#parseFixed(json, namespace);
      case 'array': {
        const items = json.get('items');
        if (items === undefined) {
          throw new InvalidSchema(`Array has no items type: ${formatJsonExcerpt(json)}`);
        }

        const replace: TypeReplacer = (resolvedType) => {
          array.items = resolvedType;
        };
        const array: Writable<ArrayType> = {
          kind: type,
          items: this.#parseType(items, namespace, replace),
          props: extractProps(json, RESERVED_IN_SCHEMAS),
        };
        return array;
      }
      case 'map': {
        const values = json.get('values');
        if (values === undefined) {
          throw new InvalidSchema(`Map has no values type: ${formatJsonExcerpt(json)}`);
        }

        const replace: TypeReplacer = (resolvedType) => {
          map.values = resolvedType;
        };
        const map: Writable<MapType> = {
          kind: type,
          values: this.#parseType(values, namespace, replace),
          props: extractProps(json, RESERVED_IN_SCHEMAS),
        };
        return map;
      }
      default:
        return this.#resolveReference(type, namespace, replaceSelf, `Type not supported: ${type}`);
    }
  }

  #parseRecord(json: JsonObject, namespace: string | undefined, isError: boolean): NamedType {
    const nameAttributes = this.#parseNameAttributes(json, namespace);
    const rawFields = json.get('fields');
    if (!isArray(rawFields)) {
      throw new InvalidSchema(`Record has no fields: ${formatJsonExcerpt(json)}`);
    }

    const fields = rawFields.map((rawField) =>
      this.#parseField(rawField, nameAttributes.name.namespace),
    );
    const seenNames = new Set<string>();
    for (const { name } of fields) {
      if (seenNames.has(name)) {
        throw new InvalidSchema(
          `Duplicate field ${name} in record ${toFullName(nameAttributes.name)}`,
        );
      }
      seenNames.add(name);
    }

    return this.#defineType({
      kind: 'record',
      ...nameAttributes,
      isError,
      fields,
      props: extractProps(json, RESERVED_IN_SCHEMAS),
    });
  }

  #parseField(json: Json, namespace: string | undefined): AvroField {
    if (!isObject(json)) throw new InvalidSchema(`No field name: ${formatJsonExcerpt(json)}`);
    const name = readRequiredString(json, 'name', 'No field name');
    const rawType = json.get('type');
    if (rawType === undefined) throw new InvalidSchema(`No field type: ${formatJsonExcerpt(json)}`);

    const replace: TypeReplacer = (resolvedType) => {
      field.type = resolvedType;
    };
    const type = this.#parseType(rawType, namespace, replace);
    this.#checkName(name);

    const defaultValue = json.get('default');
    const isFloatingPoint = type.kind === 'float' || type.kind === 'double';
    const field: Writable<AvroField> = {
      name,
      type,
      doc: readOptionalString(json, 'doc'),
      default:
        typeof defaultValue === 'string' && isFloatingPoint
          ? parseFloatDefault(defaultValue)
          : defaultValue,
      order: parseOrder(json),
      aliases: parseAliases(json),
      props: extractProps(json, RESERVED_IN_FIELDS),
    };

    if (defaultValue !== undefined) this.#fieldsWithDefaults.push(field);
    return field;
  }

  #parseEnum(json: JsonObject, namespace: string | undefined): NamedType {
    const nameAttributes = this.#parseNameAttributes(json, namespace);
    const symbols = json.get('symbols');
    if (!isArray(symbols)) {
      throw new InvalidSchema(`Enum has no symbols: ${formatJsonExcerpt(json)}`);
    }

    const seenNames = new Set<string>();
    for (const symbol of symbols) {
      if (typeof symbol !== 'string') throw new InvalidSchema('Null name');
      this.#checkName(symbol);
      if (seenNames.has(symbol)) throw new InvalidSchema(`Duplicate enum symbol: ${symbol}`);
      seenNames.add(symbol);
    }

    const defaultValue = readOptionalString(json, 'default');
    if (defaultValue !== undefined && !seenNames.has(defaultValue)) {
      const symbolList = [...seenNames].join(', ');
      throw new InvalidSchema(
        `The Enum Default: ${defaultValue} is not in the enum symbol set: [${symbolList}]`,
      );
    }

    return this.#defineType({
      kind: 'enum',
      ...nameAttributes,
      symbols: [...seenNames],
      default: defaultValue,
      props: extractProps(json, RESERVED_IN_ENUMS),
    });
  }

  #parseFixed(json: JsonObject, namespace: string | undefined): NamedType {
    const nameAttributes = this.#parseNameAttributes(json, namespace);
    const size = json.get('size');
    const sizeBytes = size instanceof JsonNumber && size.isInteger ? Number(size.text) : -1;
    if (sizeBytes < 0 || sizeBytes > MAX_FIXED_SIZE) {
      throw new InvalidSchema(`Invalid or no size: ${formatJsonExcerpt(json)}`);
    }

    return this.#defineType({
      kind: 'fixed',
      ...nameAttributes,
      size: sizeBytes,
      props: extractProps(json, RESERVED_IN_SCHEMAS),
    });
  }

  #parseNameAttributes(
    json: JsonObject,
    namespace: string | undefined,
  ): Pick<NamedType, 'name' | 'doc' | 'aliases'> {
    const name = parseName(
      readRequiredString(json, 'name', 'No name in schema'),
      readOptionalString(json, 'namespace') ?? namespace,
    );
    this.#checkName(name.simpleName);

    const qualifiedName = toFullName(name);
    if (findPrimitiveKind(qualifiedName) !== undefined) {
      throw new InvalidSchema(`Schemas may not be named after primitives: ${qualifiedName}`);
    }

    if (this.#shouldValidate) {
      for (const part of name.namespace?.split('.') ?? []) {
        const problem = findNameProblem(part);
        if (problem !== undefined) {
          throw new InvalidSchema(`Namespace part "${part}" is invalid: ${problem}`);
        }
      }
    }

    return {
      name,
      doc: readOptionalString(json, 'doc'),
      aliases: parseAliases(json).map((alias) => parseName(alias, name.namespace)),
    };
  }

  #checkName(name: string): void {
    const problem = this.#shouldValidate ? findNameProblem(name) : undefined;
    if (problem !== undefined) throw new InvalidSchema(problem);
  }

  /**
   * Registers a type under its full name, and returns the registered type. A name may be defined
   * twice if both definitions are equal.
   */
  #defineType(type: NamedType): NamedType {
    const name = toFullName(type.name);
    const existingType = this.#typesByName.get(name);
    if (existingType === undefined) {
      this.#typesByName.set(name, type);
    } else if (printDefinition(existingType) !== printDefinition(type)) {
      throw new InvalidSchema(`Can't redefine: ${name}`);
    }

    return existingType ?? type;
  }
}

const findPrimitiveKind = (name: string): (typeof PRIMITIVES)[number] | undefined =>
  PRIMITIVES.find((kind) => kind === name);

function findNameProblem(name: string): string | undefined {
  if (name === '') return 'Empty name';
  if (!/^[A-Za-z_]/.test(name)) return `Illegal initial character: ${name}`;
  return /^\w*$/.test(name) ? undefined : `Illegal character in: ${name}`;
}

function parseName(name: string, namespace: string | undefined): AvroName {
  const lastDotIndex = name.lastIndexOf('.');
  const effectiveNamespace = lastDotIndex < 0 ? namespace : name.slice(0, lastDotIndex);
  return {
    simpleName: name.slice(lastDotIndex + 1),
    namespace: effectiveNamespace === '' ? undefined : effectiveNamespace,
  };
}

function checkBranches(union: UnionType): void {
  const seenNames = new Set<string>();
  for (const branch of union.branches) {
    if (branch.kind === 'union') {
      throw new InvalidSchema(`Nested union: ${toExcerpt(printSchema(union))}`);
    }

    const key = getUnionBranchName(branch);
    if (seenNames.has(key)) throw new InvalidSchema(`Duplicate in union:${key}`);
    seenNames.add(key);
  }
}

const NO_PROPS: JsonObject = new Map();

function extractProps(json: JsonObject, reservedNames: ReadonlySet<string>): JsonObject {
  const customEntries = [...json].filter(([name]) => !reservedNames.has(name));
  return customEntries.length === 0 ? NO_PROPS : new Map(customEntries);
}

function parseOrder(json: JsonObject): AvroField['order'] {
  const rawOrder = json.get('order');
  if (rawOrder === undefined) return 'ascending';

  const order = (['ascending', 'descending', 'ignore'] as const).find(
    (name) => typeof rawOrder === 'string' && name === rawOrder.toLowerCase(),
  );
  if (order === undefined) {
    throw new InvalidSchema(`Invalid order of a field: ${formatJsonExcerpt(rawOrder)}`);
  }

  return order;
}

function parseAliases(json: JsonObject): readonly string[] {
  const names = json.get('aliases');
  if (names === undefined) return [];
  if (!isArray(names)) throw new InvalidSchema(`aliases not an array: ${formatJsonExcerpt(json)}`);

  const invalidAlias = names.find((name) => typeof name !== 'string');
  if (invalidAlias !== undefined) {
    throw new InvalidSchema(`alias not a string: ${formatJsonExcerpt(invalidAlias)}`);
  }

  return [...new Set(names as readonly string[])];
}

/** Avro accepts the default of a float as a string, too. */
function parseFloatDefault(text: string): JsonNumber {
  const value = text.trim() === '' ? Number.NaN : Number(text);
  if (Number.isNaN(value) && text !== 'NaN') {
    throw new InvalidSchema(`For input string: ${formatJsonExcerpt(text)}`);
  }
  return new JsonNumber(printDouble(value));
}

function readRequiredString(json: JsonObject, name: string, missingMessage: string): string {
  const text = readOptionalString(json, name);
  if (text === undefined) throw new InvalidSchema(`${missingMessage}: ${formatJsonExcerpt(json)}`);
  return text;
}

function readOptionalString(json: JsonObject, name: string): string | undefined {
  const value = json.get(name);
  return typeof value === 'string' ? value : undefined;
}

const MAX_EXCERPT_LENGTH = 1000;

const formatJsonExcerpt = (json: Json): string => toExcerpt(printJson(json));
const toExcerpt = (text: string): string => truncateText(text, MAX_EXCERPT_LENGTH, '...');
