/** JSON schemas as Confluent's registry stores and compares them. */
import { getErrorMessage } from '../../../basics/thrown.ts';
import { type ComparedAs, LongComparison, type ParsedSchema, type Referenced, type SchemaFormat } from '../format.ts';
import { type Json, parseJson, printJson } from '../json-text.ts';
import { differences } from './compatibility.ts';
import { printNumber } from './decimal.ts';
import { describeDifference } from './differences.ts';
import { loadSchema } from './load.ts';
import type { JsonSchema } from './model.ts';

export const jsonSchema: SchemaFormat = {
  type: 'JSON',
  parse: (text, referenced) => new ParsedJsonSchema(parseJson(text), referenced),
  incompatibilities,
};

class ParsedJsonSchema implements ParsedSchema {
  readonly text: string;
  readonly schema: JsonSchema;
  readonly #json: Json;

  constructor(json: Json, referenced: Referenced) {
    this.#json = json;
    this.schema = loadSchema(json, referenced);
    this.text = printJson(json, { number: printNumber });
  }

  normalized(): string {
    return printJson(this.#json, { number: printNumber, sorted: true });
  }

  identity(): string {
    return this.text;
  }

  /** JSON schemas have no other formats. */
  formatted(): undefined {
    return undefined;
  }
}

function incompatibilities(reader: ParsedSchema, writer: ParsedSchema, as: ComparedAs, isBrief = false): readonly string[] {
  try {
    const found = differences((reader as ParsedJsonSchema).schema, (writer as ParsedJsonSchema).schema, as.policy, isBrief);
    return found.map((difference) => describeDifference(difference, as));
  } catch (error) {
    if (error instanceof LongComparison) throw error;
    return [`Unexpected exception during compatibility check: ${getErrorMessage(error)}`];
  }
}
