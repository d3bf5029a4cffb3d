/** Parses Avro schemas with the rules and the error messages of Avro for Java, which Confluent's registry uses. */
import { truncateText } from '../../../basics/shortened.ts';
import { InvalidSchema, type Referenced } from '../format.ts';
import { isArray, isObject, type Json, JsonNumber, type JsonObject, parseJson, printJson } from '../json-text.ts';
import { checkDefaults } from './defaults.ts';
import { printDefinition, printedDouble, printSchema } from './print.ts';
import {
  type ArrayType,
  type AvroType,
  branchKey,
  type Field,
  fullName,
  isNamed,
  type MapType,
  type Name,
  type NamedType,
  PRIMITIVES,
  type UnionType,
} from './types.ts';

export interface Parsed {
  readonly type: AvroType;
  /** The names of the types that references define. The canonical text does not repeat their definitions. */
  readonly referencedNames: readonly string[];
}

/** Without `validates`, a schema may have any defaults and names, such as the hyphens that Debezium writes in namespaces. */
export function parseSchema(text: string, referenced: Referenced, validates: boolean): Parsed {
  const parser = new Parser(validates);
  const references = [...referenced.values()].map((reference) => parser.schema(reference));
  return { type: parser.schema(text), referencedNames: references.filter(isNamed).map(({ name }) => fullName(name)) };
}

/** The names of the types that a schema uses but does not define, as it writes them. An invalid schema has none. */
export function undefinedNames(text: string): readonly string[] {
  try {
    return new Parser(false).undefinedNames(text);
  } catch (error) {
    if (error instanceof InvalidSchema) return [];
    throw error;
  }
}

const RESERVED = ['doc', 'fields', 'items', 'name', 'namespace', 'size', 'symbols', 'values', 'type', 'aliases'];
const RESERVED_IN_ENUMS = new Set([...RESERVED, 'default']);
const RESERVED_IN_SCHEMAS = new Set(RESERVED);
const RESERVED_IN_FIELDS = new Set(['default', 'doc', 'name', 'order', 'type', 'aliases']);
const MAX_FIXED_SIZE = 2 ** 31 - 1;

/** Replaces a type in one place: a field, a branch of a union, the items of an array or the values of a map. */
type Replace = (type: AvroType) => void;
type Writable<T> = { -readonly [K in keyof T]: T[K] };

interface Unresolved {
  readonly name: string;
  readonly written: string;
  readonly replace: Replace;
  /** The error if the type is never defined. */
  readonly problem: string;
}

class Parser {
  readonly #validates: boolean;
  readonly #named = new Map<string, NamedType>();
  /** Names may be used before the type is defined, and by the type itself. */
  readonly #unresolved: Unresolved[] = [];
  readonly #unions: UnionType[] = [];
  readonly #fields: Field[] = [];

  constructor(validates: boolean) {
    this.#validates = validates;
  }

  schema(text: string): AvroType {
    let main = this.#type(parseJson(text, { comments: true }), undefined, (type) => {
      main = type;
    });
    for (const { name, replace, problem } of this.#unresolved.splice(0)) {
      const type = this.#named.get(name);
      if (type === undefined) throw new InvalidSchema(problem);
      replace(type);
    }
    for (const union of this.#unions.splice(0)) checkBranches(union);
    if (this.#validates) checkDefaults(this.#fields.splice(0));
    return main;
  }

  undefinedNames(text: string): readonly string[] {
    this.#type(parseJson(text, { comments: true }), undefined, () => undefined);
    return this.#unresolved.filter(({ name }) => !this.#named.has(name)).map(({ written }) => written);
  }

  #type(json: Json, namespace: string | undefined, replace: Replace): AvroType {
    if (typeof json === 'string') return this.#reference(json, namespace, replace);
    if (isArray(json)) return this.#union(json, namespace);
    if (isObject(json)) return this.#complexType(json, namespace, replace);
    throw new InvalidSchema(`Schema not yet supported: ${shown(json)}`);
  }

  #reference(name: string, namespace: string | undefined, replace: Replace, problem?: string): AvroType {
    const kind = primitive(name);
    if (kind !== undefined) return { kind, props: NO_PROPS };
    const full = namespace === undefined || name.includes('.') ? name : `${namespace}.${name}`;
    const type = this.#named.get(full) ?? this.#named.get(name);
    if (type !== undefined) return type;
    this.#unresolved.push({ name: full, written: name, replace, problem: problem ?? `Undefined schema: ${full}` });
    return { kind: 'fixed', name: nameOf(full, undefined), doc: undefined, aliases: [], size: 0, props: NO_PROPS };
  }

  #union(json: readonly Json[], namespace: string | undefined): UnionType {
    const branches: AvroType[] = json.map((branch, index) =>
      this.#type(branch, namespace, (type) => {
        branches[index] = type;
      }),
    );
    const union: UnionType = { kind: 'union', branches };
    this.#unions.push(union);
    return union;
  }

  #complexType(json: JsonObject, namespace: string | undefined, replaceWhole: Replace): AvroType {
    const type = requiredText(json, 'type', 'No type');
    const kind = primitive(type);
    if (kind !== undefined) return { kind, props: props(json, RESERVED_IN_SCHEMAS) };
    switch (type) {
      case 'record':
      case 'error':
        return this.#record(json, namespace, type === 'error');
      case 'enum':
        return this.#enum(json, namespace);
      case 'fixed':
        return this.#fixed(json, namespace);
      case 'array': {
        const items = json.get('items');
        if (items === undefined) throw new InvalidSchema(`Array has no items type: ${shown(json)}`);
        const replace: Replace = (resolved) => {
          array.items = resolved;
        };
        const array: Writable<ArrayType> = {
          kind: type,
          items: this.#type(items, namespace, replace),
          props: props(json, RESERVED_IN_SCHEMAS),
        };
        return array;
      }
      case 'map': {
        const values = json.get('values');
        if (values === undefined) throw new InvalidSchema(`Map has no values type: ${shown(json)}`);
        const replace: Replace = (resolved) => {
          map.values = resolved;
        };
        const map: Writable<MapType> = {
          kind: type,
          values: this.#type(values, namespace, replace),
          props: props(json, RESERVED_IN_SCHEMAS),
        };
        return map;
      }
      default:
        return this.#reference(type, namespace, replaceWhole, `Type not supported: ${type}`);
    }
  }

  #record(json: JsonObject, namespace: string | undefined, isError: boolean): NamedType {
    const named = this.#nameAndDoc(json, namespace);
    const members = json.get('fields');
    if (!isArray(members)) throw new InvalidSchema(`Record has no fields: ${shown(json)}`);
    const fields = members.map((member) => this.#field(member, named.name.namespace));
    const seen = new Set<string>();
    for (const { name } of fields) {
      if (seen.has(name)) throw new InvalidSchema(`Duplicate field ${name} in record ${fullName(named.name)}`);
      seen.add(name);
    }
    return this.#define({ kind: 'record', ...named, isError, fields, props: props(json, RESERVED_IN_SCHEMAS) });
  }

  #field(json: Json, namespace: string | undefined): Field {
    if (!isObject(json)) throw new InvalidSchema(`No field name: ${shown(json)}`);
    const name = requiredText(json, 'name', 'No field name');
    const written = json.get('type');
    if (written === undefined) throw new InvalidSchema(`No field type: ${shown(json)}`);
    const replace: Replace = (resolved) => {
      field.type = resolved;
    };
    const type = this.#type(written, namespace, replace);
    this.#checkName(name);
    const value = json.get('default');
    const isDecimal = type.kind === 'float' || type.kind === 'double';
    const field: Writable<Field> = {
      name,
      type,
      doc: optionalText(json, 'doc'),
      default: typeof value === 'string' && isDecimal ? decimal(value) : value,
      order: order(json),
      aliases: aliases(json),
      props: props(json, RESERVED_IN_FIELDS),
    };
    if (value !== undefined) this.#fields.push(field);
    return field;
  }

  #enum(json: JsonObject, namespace: string | undefined): NamedType {
    const named = this.#nameAndDoc(json, namespace);
    const symbols = json.get('symbols');
    if (!isArray(symbols)) throw new InvalidSchema(`Enum has no symbols: ${shown(json)}`);
    const seen = new Set<string>();
    for (const symbol of symbols) {
      if (typeof symbol !== 'string') throw new InvalidSchema('Null name');
      this.#checkName(symbol);
      if (seen.has(symbol)) throw new InvalidSchema(`Duplicate enum symbol: ${symbol}`);
      seen.add(symbol);
    }
    const value = optionalText(json, 'default');
    if (value !== undefined && !seen.has(value)) {
      throw new InvalidSchema(`The Enum Default: ${value} is not in the enum symbol set: [${[...seen].join(', ')}]`);
    }
    return this.#define({ kind: 'enum', ...named, symbols: [...seen], default: value, props: props(json, RESERVED_IN_ENUMS) });
  }

  #fixed(json: JsonObject, namespace: string | undefined): NamedType {
    const named = this.#nameAndDoc(json, namespace);
    const size = json.get('size');
    const bytes = size instanceof JsonNumber && size.isInteger ? Number(size.text) : -1;
    if (bytes < 0 || bytes > MAX_FIXED_SIZE) throw new InvalidSchema(`Invalid or no size: ${shown(json)}`);
    return this.#define({ kind: 'fixed', ...named, size: bytes, props: props(json, RESERVED_IN_SCHEMAS) });
  }

  #nameAndDoc(json: JsonObject, namespace: string | undefined): Pick<NamedType, 'name' | 'doc' | 'aliases'> {
    const name = nameOf(requiredText(json, 'name', 'No name in schema'), optionalText(json, 'namespace') ?? namespace);
    this.#checkName(name.simple);
    const full = fullName(name);
    if (primitive(full) !== undefined) {
      throw new InvalidSchema(`Schemas may not be named after primitives: ${full}`);
    }
    if (this.#validates) {
      for (const part of name.namespace?.split('.') ?? []) {
        const problem = nameProblem(part);
        if (problem !== undefined) throw new InvalidSchema(`Namespace part "${part}" is invalid: ${problem}`);
      }
    }
    return { name, doc: optionalText(json, 'doc'), aliases: aliases(json).map((alias) => nameOf(alias, name.namespace)) };
  }

  #checkName(name: string): void {
    const problem = this.#validates ? nameProblem(name) : undefined;
    if (problem !== undefined) throw new InvalidSchema(problem);
  }

  /** A type may be defined twice if both definitions are equal. */
  #define(type: NamedType): NamedType {
    const name = fullName(type.name);
    const earlier = this.#named.get(name);
    if (earlier === undefined) this.#named.set(name, type);
    else if (printDefinition(earlier) !== printDefinition(type)) throw new InvalidSchema(`Can't redefine: ${name}`);
    return earlier ?? type;
  }
}

const primitive = (name: string): (typeof PRIMITIVES)[number] | undefined => PRIMITIVES.find((kind) => kind === name);

function nameProblem(name: string): string | undefined {
  if (name === '') return 'Empty name';
  if (!/^[A-Za-z_]/.test(name)) return `Illegal initial character: ${name}`;
  return /^\w*$/.test(name) ? undefined : `Illegal character in: ${name}`;
}

function nameOf(name: string, namespace: string | undefined): Name {
  const dot = name.lastIndexOf('.');
  const space = dot < 0 ? namespace : name.slice(0, dot);
  return { simple: name.slice(dot + 1), namespace: space === '' ? undefined : space };
}

function checkBranches(union: UnionType): void {
  const seen = new Set<string>();
  for (const branch of union.branches) {
    if (branch.kind === 'union') throw new InvalidSchema(`Nested union: ${cut(printSchema(union))}`);
    const key = branchKey(branch);
    if (seen.has(key)) throw new InvalidSchema(`Duplicate in union:${key}`);
    seen.add(key);
  }
}

const NO_PROPS: JsonObject = new Map();

function props(json: JsonObject, reserved: ReadonlySet<string>): JsonObject {
  const others = [...json].filter(([name]) => !reserved.has(name));
  return others.length === 0 ? NO_PROPS : new Map(others);
}

function order(json: JsonObject): Field['order'] {
  const written = json.get('order');
  if (written === undefined) return 'ascending';
  const known = (['ascending', 'descending', 'ignore'] as const).find(
    (name) => typeof written === 'string' && name === written.toLowerCase(),
  );
  if (known === undefined) throw new InvalidSchema(`Invalid order of a field: ${shown(written)}`);
  return known;
}

function aliases(json: JsonObject): readonly string[] {
  const names = json.get('aliases');
  if (names === undefined) return [];
  if (!isArray(names)) throw new InvalidSchema(`aliases not an array: ${shown(json)}`);
  const wrong = names.find((name) => typeof name !== 'string');
  if (wrong !== undefined) throw new InvalidSchema(`alias not a string: ${shown(wrong)}`);
  return [...new Set(names as readonly string[])];
}

/** Avro accepts the default of a float as a string, too. */
function decimal(text: string): JsonNumber {
  const value = text.trim() === '' ? Number.NaN : Number(text);
  if (Number.isNaN(value) && text !== 'NaN') throw new InvalidSchema(`For input string: ${shown(text)}`);
  return new JsonNumber(printedDouble(value));
}

function requiredText(json: JsonObject, name: string, missing: string): string {
  const text = optionalText(json, name);
  if (text === undefined) throw new InvalidSchema(`${missing}: ${shown(json)}`);
  return text;
}

function optionalText(json: JsonObject, name: string): string | undefined {
  const value = json.get(name);
  return typeof value === 'string' ? value : undefined;
}

const MAX_SHOWN = 1000;

const shown = (json: Json): string => cut(printJson(json));
const cut = (text: string): string => truncateText(text, MAX_SHOWN, '...');
