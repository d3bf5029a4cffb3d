/** JSON schemas as Confluent's registry stores and compares them. */
import { getErrorMessage } from '../../../basics/thrown.ts';
import {
  type ComparisonOptions,
  ComparisonWorkLimitExceeded,
  type ParsedSchema,
  type ReferencedSchemas,
  type SchemaFormat,
} from '../format.ts';
import { type Json, printJson } from '../../../basics/json-text.ts';
import { parseSchemaJson } from '../schema-json.ts';
import { findJsonSchemaDifferences } from './compatibility.ts';
import { printNumber } from './decimal.ts';
import { describeDifference } from './differences.ts';
import { loadSchema } from './load.ts';
import type { JsonSchema } from './model.ts';

export const jsonSchemaFormat: SchemaFormat = {
  type: 'JSON',
  parse: (text, referencedSchemas) =>
    new ParsedJsonSchema(parseSchemaJson(text), referencedSchemas),
  findIncompatibilities,
};

class ParsedJsonSchema implements ParsedSchema {
  readonly text: string;
  readonly schema: JsonSchema;
  readonly #json: Json;

  constructor(json: Json, referencedSchemas: ReferencedSchemas) {
    this.#json = json;
    this.schema = loadSchema(json, referencedSchemas);
    this.text = printJson(json, { printNumber });
  }

  toNormalizedText(): string {
    return printJson(this.#json, { printNumber, sortsKeys: true });
  }

  toIdentityKey(): string {
    return this.text;
  }

  /** The query parameter `format` has no effect on JSON schemas. */
  toFormat(): undefined {
    return undefined;
  }
}

function findIncompatibilities(
  reader: ParsedSchema,
  writer: ParsedSchema,
  options: ComparisonOptions,
  hasWorkLimit = false,
): readonly string[] {
  try {
    const schemaDifferences = findJsonSchemaDifferences(
      (reader as ParsedJsonSchema).schema,
      (writer as ParsedJsonSchema).schema,
      options.policy,
      hasWorkLimit,
    );
    return schemaDifferences.map((difference) => describeDifference(difference, options));
  } catch (error) {
    if (error instanceof ComparisonWorkLimitExceeded) throw error;
    return [`Unexpected exception during compatibility check: ${getErrorMessage(error)}`];
  }
}
