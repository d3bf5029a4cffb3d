/** An Avro schema as a graph of types. Recursive schemas have cycles. */
import type { Json, JsonObject } from '../../../basics/json-text.ts';

export const PRIMITIVES = [
  'null',
  'boolean',
  'int',
  'long',
  'float',
  'double',
  'bytes',
  'string',
] as const;

export interface AvroName {
  readonly simpleName: string;
  readonly namespace: string | undefined;
}

export const toFullName = ({ simpleName, namespace }: AvroName): string =>
  namespace === undefined ? simpleName : `${namespace}.${simpleName}`;

/** `props` are the attributes that Avro does not define, such as `logicalType`. Avro keeps them. */
interface WithProps {
  readonly props: JsonObject;
}

export interface PrimitiveType extends WithProps {
  readonly kind: (typeof PRIMITIVES)[number];
}

export interface ArrayType extends WithProps {
  readonly kind: 'array';
  readonly items: AvroType;
}

export interface MapType extends WithProps {
  readonly kind: 'map';
  readonly values: AvroType;
}

export interface UnionType {
  readonly kind: 'union';
  readonly branches: readonly AvroType[];
}

interface NamedTypeBase extends WithProps {
  readonly name: AvroName;
  readonly doc: string | undefined;
  readonly aliases: readonly AvroName[];
}

export interface FixedType extends NamedTypeBase {
  readonly kind: 'fixed';
  readonly size: number;
}

export interface EnumType extends NamedTypeBase {
  readonly kind: 'enum';
  readonly symbols: readonly string[];
  readonly default: string | undefined;
}

export interface RecordType extends NamedTypeBase {
  readonly kind: 'record';
  /** Whether the schema has the type `error`, which is a record for errors of RPC calls. */
  readonly isError: boolean;
  readonly fields: readonly AvroField[];
}

export interface AvroField extends WithProps {
  readonly name: string;
  readonly type: AvroType;
  readonly doc: string | undefined;
  readonly default: Json | undefined;
  readonly order: 'ascending' | 'descending' | 'ignore';
  readonly aliases: readonly string[];
}

export type NamedType = RecordType | EnumType | FixedType;
export type AvroType = PrimitiveType | ArrayType | MapType | UnionType | NamedType;

export const isNamedAvroType = (type: AvroType): type is NamedType => 'name' in type;

/**
 * The name that identifies a type in a union. A union cannot contain two types with the same one.
 */
export const getUnionBranchName = (type: AvroType): string =>
  isNamedAvroType(type) ? toFullName(type.name) : type.kind;
