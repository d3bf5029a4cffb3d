/**
 * What the registry requires of a schema format. Implementations are pure: they read no files, no
 * network and no clock.
 */

export type SchemaType = 'AVRO' | 'JSON' | 'PROTOBUF';

/**
 * The canonical texts of all referenced schemas by reference name. A schema comes after the schemas
 * that it refers to.
 */
export type ReferencedSchemas = ReadonlyMap<string, string>;

export interface ParsedSchema {
  /** The canonical text. The registry stores and returns it. */
  readonly text: string;
  /** The canonical text with `normalize=true`. */
  toNormalizedText(): string;
  /**
   * Returns a key with which the registry recognizes the same schema in different texts. For Avro
   * and Protobuf, the key also covers the referenced schemas, unlike `text`.
   */
  toIdentityKey(): string;
  /**
   * The schema's text in the form that the query parameter `format` asks for, such as `resolved`.
   * Undefined if this schema type has no such form.
   */
  toFormat(format: string): string | undefined;
}

/**
 * `reader` and `writer` say which schema error messages call "new" and which "old", since the
 * registry compares in both directions.
 */
export interface ComparisonOptions {
  readonly reader: 'new' | 'old';
  readonly writer: 'new' | 'old';
  readonly policy: 'STRICT' | 'LENIENT';
}

export interface ParseOptions {
  /**
   * Whether to apply the stricter checks for a new schema, such as those of Avro's names and
   * defaults.
   */
  readonly isNew?: boolean;
  /**
   * The schema is registered already, here or in another registry. Then it may name types that do
   * not exist.
   */
  readonly isRegistered?: boolean;
}

export interface SchemaFormat {
  readonly type: SchemaType;
  /** Parses and validates a schema. Throws an `InvalidSchema` with a message for the user. */
  parse(text: string, referencedSchemas: ReferencedSchemas, options?: ParseOptions): ParsedSchema;
  /**
   * The reasons why a reader with one schema cannot read data written with the other, as
   * Confluent's registry words them. With `hasWorkLimit`, throws `ComparisonWorkLimitExceeded`
   * after a few milliseconds of work.
   */
  findIncompatibilities(
    reader: ParsedSchema,
    writer: ParsedSchema,
    options: ComparisonOptions,
    hasWorkLimit?: boolean,
  ): readonly string[];
}

export class InvalidSchema extends Error {}

/**
 * Thrown by a comparison with `hasWorkLimit` that takes too long. Even short schemas can have very
 * many pairs of parts to compare.
 */
export class ComparisonWorkLimitExceeded extends Error {}
