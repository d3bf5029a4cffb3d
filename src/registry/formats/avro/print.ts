/** Prints Avro schemas as Avro for Java does: with documentation and custom attributes, without inherited namespaces. */
import { formatJavaDouble } from '../../../basics/java-double.ts';
import { InvalidSchema } from '../format.ts';
import { type Json, type JsonNumber, type JsonObject, MAX_DEPTH, printJson, printString } from '../json-text.ts';
import { type AvroType, type Field, fullName, type Name, type NamedType } from './types.ts';

/** How to print the parts of a schema that can be written in several equivalent ways. */
export interface Style {
  readonly sorted: boolean;
  readonly doc: (doc: string | undefined, of: NamedType) => string | undefined;
  readonly props: (props: JsonObject, of: AvroType | Field) => JsonObject;
  readonly defaultValue: (value: Json, type: AvroType) => Json | undefined;
  readonly recordType: (isError: boolean) => string;
}

const AS_WRITTEN: Style = {
  sorted: false,
  doc: (doc) => doc,
  props: (props) => props,
  defaultValue: (value) => value,
  recordType: (isError) => (isError ? 'error' : 'record'),
};

/** Prints the definition of each type where it first appears, except for those in `known`. */
export function printSchema(type: AvroType, known: Iterable<string> = [], style: Partial<Style> = {}): string {
  return new Printer(new Set(known), { ...AS_WRITTEN, ...style }).type(type, undefined, 0);
}

/** The definition of one type. It contains the names of other types, not their definitions. */
export function printDefinition(type: NamedType): string {
  const name = fullName(type.name);
  const others: Known = { has: (other) => other !== name, add: () => undefined };
  const undocumented = { ...type, aliases: [] };
  return new Printer(others, { ...AS_WRITTEN, sorted: true, doc: () => undefined }).type(undocumented, undefined, 0);
}

interface Known {
  has(name: string): boolean;
  add(name: string): void;
}

class Printer {
  readonly #known: Known;
  readonly #style: Style;

  constructor(known: Known, style: Style) {
    this.#known = known;
    this.#style = style;
  }

  type(type: AvroType, namespace: string | undefined, depth: number): string {
    if (depth >= MAX_DEPTH)
      throw new InvalidSchema(`The types of the schema contain each other more than ${MAX_DEPTH} levels deep`);
    switch (type.kind) {
      case 'record':
      case 'enum':
      case 'fixed':
        return this.#named(type, namespace, depth);
      case 'union':
        return `[${type.branches.map((branch) => this.type(branch, namespace, depth + 1)).join(',')}]`;
      case 'array':
        return `{"type":"array","items":${this.type(type.items, namespace, depth + 1)}${this.#props(type)}}`;
      case 'map':
        return `{"type":"map","values":${this.type(type.values, namespace, depth + 1)}${this.#props(type)}}`;
      default:
        return type.props.size === 0 ? `"${type.kind}"` : `{"type":"${type.kind}"${this.#props(type)}}`;
    }
  }

  #named(type: NamedType, namespace: string | undefined, depth: number): string {
    const full = fullName(type.name);
    if (this.#known.has(full)) return printString(relativeName(type.name, namespace));
    this.#known.add(full);
    const own = type.name.namespace;
    const aliases = this.#style.sorted ? type.aliases.toSorted(byFullName) : type.aliases;
    const kind = type.kind === 'record' ? this.#style.recordType(type.isError) : type.kind;
    const space = own === namespace ? '' : `,"namespace":${printString(own ?? '')}`;
    const doc = printText('doc', this.#style.doc(type.doc, type));
    const definition = this.#definition(type, depth);
    const rest = `${this.#props(type)}${printAliases(aliases.map((alias) => relativeName(alias, own)))}`;
    return `{"type":"${kind}","name":${printString(type.name.simple)}${space}${doc}${definition}${rest}}`;
  }

  #definition(type: NamedType, depth: number): string {
    switch (type.kind) {
      case 'record':
        return `,"fields":[${type.fields.map((field) => this.#field(field, type.name.namespace, depth + 3)).join(',')}]`;
      case 'enum':
        return `,"symbols":[${type.symbols.map(printString).join(',')}]${printText('default', type.default)}`;
      case 'fixed':
        return `,"size":${type.size}`;
    }
  }

  #field(field: Field, namespace: string | undefined, depth: number): string {
    const value = field.default === undefined ? undefined : this.#style.defaultValue(field.default, field.type);
    const definition = `"name":${printString(field.name)},"type":${this.type(field.type, namespace, depth)}`;
    const initial = value === undefined ? '' : `,"default":${this.#json(value)}`;
    const order = field.order === 'ascending' ? '' : `,"order":"${field.order}"`;
    const aliases = printAliases(this.#style.sorted ? field.aliases.toSorted() : field.aliases);
    return `{${definition}${printText('doc', field.doc)}${initial}${order}${aliases}${this.#props(field)}}`;
  }

  #props(of: Exclude<AvroType, { kind: 'union' }> | Field): string {
    if (of.props.size === 0) return '';
    return [...this.#style.props(of.props, of)].map(([name, value]) => `,${printString(name)}:${this.#json(value)}`).join('');
  }

  #json(json: Json): string {
    return printJson(json, { sorted: this.#style.sorted, number: printNumber });
  }
}

/** The functions for optional members return an empty text if there is nothing to print. */
const printText = (member: string, text: string | undefined): string =>
  text === undefined ? '' : `,"${member}":${printString(text)}`;

const printAliases = (aliases: readonly string[]): string =>
  aliases.length === 0 ? '' : `,"aliases":[${aliases.map(printString).join(',')}]`;

const byFullName = (a: Name, b: Name): number => (fullName(a) < fullName(b) ? -1 : 1);

const KINDS = new Set([
  'record',
  'enum',
  'array',
  'map',
  'union',
  'fixed',
  'string',
  'bytes',
  'int',
  'long',
  'float',
  'double',
  'boolean',
  'null',
]);

/** The name as a schema in that namespace refers to it. */
function relativeName(name: Name, namespace: string | undefined): string {
  const isShort = name.namespace !== undefined && name.namespace === namespace && !KINDS.has(name.simple);
  return isShort ? name.simple : fullName(name);
}

const printNumber = (number: JsonNumber): string => (number.isInteger ? number.text : printedDouble(Number(number.text)));

/** As Java prints a double: `1.0`, `1.0E10`. JSON has no infinite numbers, so they become strings. */
export function printedDouble(value: number): string {
  if (!Number.isFinite(value)) return `"${value}"`;
  return Object.is(value, -0) ? '-0.0' : formatJavaDouble(value);
}
