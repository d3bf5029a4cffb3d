/**
 * Prints Avro schemas as Avro for Java does: with documentation and custom attributes, without
 * inherited namespaces.
 */
import { formatJavaDouble } from '../../../basics/java-double.ts';
import { InvalidSchema } from '../format.ts';
import {
  type Json,
  type JsonNumber,
  type JsonObject,
  MAX_DEPTH,
  printJson,
  printString,
} from '../../../basics/json-text.ts';
import {
  type AvroType,
  type AvroField,
  toFullName,
  type AvroName,
  type NamedType,
} from './types.ts';

/** How to print the parts of a schema that can be written in several equivalent ways. */
export interface AvroPrintStyle {
  readonly isSorted: boolean;
  readonly mapDoc: (doc: string | undefined, owner: NamedType) => string | undefined;
  readonly mapProps: (props: JsonObject, owner: AvroType | AvroField) => JsonObject;
  readonly mapDefaultValue: (value: Json, type: AvroType) => Json | undefined;
  readonly getRecordKeyword: (isError: boolean) => string;
}

const AS_WRITTEN_STYLE: AvroPrintStyle = {
  isSorted: false,
  mapDoc: (doc) => doc,
  mapProps: (props) => props,
  mapDefaultValue: (value) => value,
  getRecordKeyword: (isError) => (isError ? 'error' : 'record'),
};

/**
 * Prints a type as JSON. A named type is defined where it first appears; those in `definedNames`
 * appear by name only.
 */
export function printSchema(
  type: AvroType,
  definedNames: Iterable<string> = [],
  style: Partial<AvroPrintStyle> = {},
): string {
  const printer = new Printer(new Set(definedNames), { ...AS_WRITTEN_STYLE, ...style });
  return printer.printType(type, undefined, 0);
}

/** The definition of one type. It contains the names of other types, not their definitions. */
export function printDefinition(type: NamedType): string {
  const name = toFullName(type.name);
  const allOtherNames: NameSet = { has: (otherName) => otherName !== name, add: () => undefined };
  const typeWithoutAliases = { ...type, aliases: [] };

  const style: AvroPrintStyle = { ...AS_WRITTEN_STYLE, isSorted: true, mapDoc: () => undefined };
  return new Printer(allOtherNames, style).printType(typeWithoutAliases, undefined, 0);
}

interface NameSet {
  has(name: string): boolean;
  add(name: string): void;
}

class Printer {
  readonly #definedNames: NameSet;
  readonly #style: AvroPrintStyle;

  constructor(definedNames: NameSet, style: AvroPrintStyle) {
    this.#definedNames = definedNames;
    this.#style = style;
  }

  printType(type: AvroType, namespace: string | undefined, depth: number): string {
    if (depth >= MAX_DEPTH) {
      throw new InvalidSchema(
        `The types of the schema contain each other more than ${MAX_DEPTH} levels deep`,
      );
    }

    switch (type.kind) {
      case 'record':
      case 'enum':
      case 'fixed':
        return this.#printNamedType(type, namespace, depth);
      case 'union': {
        const branches = type.branches.map((branch) =>
          this.printType(branch, namespace, depth + 1),
        );
        return `[${branches.join(',')}]`;
      }
      case 'array': {
        const items = this.printType(type.items, namespace, depth + 1);
        return `{"type":"array","items":${items}${this.#printProps(type)}}`;
      }
      case 'map': {
        const values = this.printType(type.values, namespace, depth + 1);
        return `{"type":"map","values":${values}${this.#printProps(type)}}`;
      }
      default:
        return type.props.size === 0
          ? `"${type.kind}"`
          : `{"type":"${type.kind}"${this.#printProps(type)}}`;
    }
  }

  #printNamedType(type: NamedType, namespace: string | undefined, depth: number): string {
    const qualifiedName = toFullName(type.name);
    if (this.#definedNames.has(qualifiedName)) {
      return printString(toRelativeName(type.name, namespace));
    }
    this.#definedNames.add(qualifiedName);

    const typeNamespace = type.name.namespace;
    const aliases = this.#style.isSorted ? type.aliases.toSorted(compareByFullName) : type.aliases;
    const kind = type.kind === 'record' ? this.#style.getRecordKeyword(type.isError) : type.kind;

    const namespaceMember =
      typeNamespace === namespace ? '' : `,"namespace":${printString(typeNamespace ?? '')}`;
    const doc = printStringMember('doc', this.#style.mapDoc(type.doc, type));
    const definition = this.#printTypeBody(type, depth);
    const props = this.#printProps(type);
    const aliasesMember = printAliases(
      aliases.map((alias) => toRelativeName(alias, typeNamespace)),
    );

    const typeAndName = `"type":"${kind}","name":${printString(type.name.simpleName)}`;
    return `{${typeAndName}${namespaceMember}${doc}${definition}${props}${aliasesMember}}`;
  }

  #printTypeBody(type: NamedType, depth: number): string {
    switch (type.kind) {
      case 'record': {
        // `depth` grows by 3, because the type of a field is three levels deeper in JSON: in the
        // record, its array of fields and the field.
        const fields = type.fields.map((field) =>
          this.#printField(field, type.name.namespace, depth + 3),
        );
        return `,"fields":[${fields.join(',')}]`;
      }
      case 'enum': {
        const symbols = type.symbols.map(printString).join(',');
        return `,"symbols":[${symbols}]${printStringMember('default', type.default)}`;
      }
      case 'fixed':
        return `,"size":${type.size}`;
    }
  }

  #printField(field: AvroField, namespace: string | undefined, depth: number): string {
    const defaultValue =
      field.default === undefined
        ? undefined
        : this.#style.mapDefaultValue(field.default, field.type);

    const name = printString(field.name);
    const type = this.printType(field.type, namespace, depth);
    const defaultMember =
      defaultValue === undefined ? '' : `,"default":${this.#printJson(defaultValue)}`;
    const order = field.order === 'ascending' ? '' : `,"order":"${field.order}"`;
    const aliases = printAliases(this.#style.isSorted ? field.aliases.toSorted() : field.aliases);
    const doc = printStringMember('doc', field.doc);
    const props = this.#printProps(field);

    return `{"name":${name},"type":${type}${doc}${defaultMember}${order}${aliases}${props}}`;
  }

  #printProps(owner: Exclude<AvroType, { kind: 'union' }> | AvroField): string {
    if (owner.props.size === 0) return '';
    return [...this.#style.mapProps(owner.props, owner)]
      .map(([name, value]) => `,${printString(name)}:${this.#printJson(value)}`)
      .join('');
  }

  #printJson(json: Json): string {
    return printJson(json, { sortsKeys: this.#style.isSorted, printNumber });
  }
}

const printStringMember = (member: string, text: string | undefined): string =>
  text === undefined ? '' : `,"${member}":${printString(text)}`;

const printAliases = (aliases: readonly string[]): string =>
  aliases.length === 0 ? '' : `,"aliases":[${aliases.map(printString).join(',')}]`;

const compareByFullName = (a: AvroName, b: AvroName): number =>
  toFullName(a) < toFullName(b) ? -1 : 1;

const TYPE_KEYWORDS = new Set([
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

/**
 * The name by which a schema in `namespace` refers to the type: the simple name if that is
 * unambiguous, or else the full name.
 */
function toRelativeName(name: AvroName, namespace: string | undefined): string {
  const canOmitNamespace =
    name.namespace !== undefined &&
    name.namespace === namespace &&
    !TYPE_KEYWORDS.has(name.simpleName);
  return canOmitNamespace ? name.simpleName : toFullName(name);
}

const printNumber = (number: JsonNumber): string =>
  number.isInteger ? number.text : printDouble(Number(number.text));

/**
 * As Java prints a double: `1.0`, `1.0E10`. JSON has no infinite numbers, so they become strings.
 */
export function printDouble(value: number): string {
  if (!Number.isFinite(value)) return `"${value}"`;
  return Object.is(value, -0) ? '-0.0' : formatJavaDouble(value);
}
