/**
 * A JSON schema as Confluent's registry compares it: keywords for one type of value form a schema
 * of that type.
 */
import type { JsonNumber } from '../../../basics/json-text.ts';

interface SchemaBase {
  readonly hasDefault: boolean;
  /** The value of the keyword `connect.type`, which Kafka Connect adds to name its own type. */
  readonly connectType: string | undefined;
  /**
   * Returns a key that is used to find equal subschemas. Schemas with the same key have the same
   * JSON.
   */
  readonly getKey: () => string;
}

/** `any` is `true` or `{}`, `none` is `false`. A conditional schema has `if`, `then` or `else`. */
export interface PlainSchema extends SchemaBase {
  readonly kind: 'any' | 'none' | 'boolean' | 'null' | 'conditional';
}

export interface ReferenceSchema extends SchemaBase {
  readonly kind: 'reference';
  readonly getTarget: () => JsonSchema;
}

export interface StringSchema extends SchemaBase {
  readonly kind: 'string';
  readonly minLength: number | undefined;
  readonly maxLength: number | undefined;
  readonly pattern: string | undefined;
}

export interface NumberSchema extends SchemaBase {
  readonly kind: 'number';
  readonly isInteger: boolean;
  readonly minimum: number | undefined;
  readonly maximum: number | undefined;
  readonly exclusiveMinimum: number | undefined;
  readonly exclusiveMaximum: number | undefined;
  readonly multipleOf: JsonNumber | undefined;
}

/** Which properties or items are allowed beyond the listed ones. */
export interface ContentModel {
  readonly additional: boolean | JsonSchema;
  readonly unevaluated: JsonSchema | undefined;
}

export interface ArraySchema extends SchemaBase, ContentModel {
  readonly kind: 'array';
  readonly allItemsSchema: JsonSchema | undefined;
  readonly items: readonly JsonSchema[];
  readonly minItems: number | undefined;
  readonly maxItems: number | undefined;
  readonly minContains: number | undefined;
  readonly maxContains: number | undefined;
  readonly hasUniqueItems: boolean;
}

export interface ObjectSchema extends SchemaBase, ContentModel {
  readonly kind: 'object';
  readonly properties: ReadonlyMap<string, JsonSchema>;
  readonly patternProperties: ReadonlyMap<string, JsonSchema>;
  readonly required: ReadonlySet<string>;
  readonly minProperties: number | undefined;
  readonly maxProperties: number | undefined;
  readonly dependentRequired: ReadonlyMap<string, ReadonlySet<string>>;
  readonly dependentSchemas: ReadonlyMap<string, JsonSchema>;
}

/** A schema with `const` or `enum`. `values` holds the allowed values as JSON texts. */
export interface ConstOrEnumSchema extends SchemaBase {
  readonly kind: 'const' | 'enum';
  readonly values: ReadonlySet<string>;
}

export interface NotSchema extends SchemaBase {
  readonly kind: 'not';
  readonly schema: JsonSchema;
}

export interface CombinedSchema extends SchemaBase {
  readonly kind: 'combined';
  readonly combiningKeyword: 'allOf' | 'anyOf' | 'oneOf';
  /**
   * True if the schema has no `allOf` keyword of its own for this list, but several parts that must
   * all hold, such as keywords for several types of values.
   */
  readonly isImplicitAllOf: boolean;
  readonly schemas: readonly JsonSchema[];
}

export type JsonSchema =
  | ArraySchema
  | CombinedSchema
  | NotSchema
  | NumberSchema
  | ObjectSchema
  | PlainSchema
  | ReferenceSchema
  | StringSchema
  | ConstOrEnumSchema;
