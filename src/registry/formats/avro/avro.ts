/** Avro schemas as Confluent's registry stores and compares them. */
import { getErrorMessage } from '../../../basics/thrown.ts';
import {
  type ComparisonOptions,
  ComparisonWorkLimitExceeded,
  type ParsedSchema,
  type ParseOptions,
  type SchemaFormat,
} from '../format.ts';
import { type AvroDifference, findAvroDifferences } from './compatibility.ts';
import { NORMALIZED_PRINT_STYLE } from './normalize.ts';
import { type AvroParseResult, parseAvroSchema } from './parse.ts';
import { printSchema } from './print.ts';
import type { AvroType } from './types.ts';

export const avroFormat: SchemaFormat = {
  type: 'AVRO',
  parse: (text, referencedSchemas, options = {}) =>
    new AvroSchema(
      parseAvroSchema(text, referencedSchemas, { shouldValidate: shouldValidate(options) }),
    ),
  findIncompatibilities,
};

/**
 * Whether to check names and default values. They are checked for a new schema, unless this or
 * another registry has already accepted it.
 */
const shouldValidate = ({ isNew = false, isRegistered = false }: ParseOptions): boolean =>
  isNew && !isRegistered;

class AvroSchema implements ParsedSchema {
  readonly text: string;
  readonly type: AvroType;
  readonly #referencedNames: readonly string[];

  constructor({ type, referencedNames }: AvroParseResult) {
    this.type = type;
    this.#referencedNames = referencedNames;
    this.text = printSchema(type, referencedNames);
  }

  toNormalizedText(): string {
    return printSchema(this.type, this.#referencedNames, NORMALIZED_PRINT_STYLE);
  }

  toIdentityKey(): string {
    return printSchema(this.type, [], { isSorted: true });
  }

  toFormat(format: string): string | undefined {
    const name = format.toLowerCase();
    if (name === 'resolved') return printSchema(this.type);
    return name === 'default' ? this.text : undefined;
  }
}

function findIncompatibilities(
  reader: ParsedSchema,
  writer: ParsedSchema,
  roleLabels: ComparisonOptions,
  hasWorkLimit = false,
): readonly string[] {
  try {
    const readerType = (reader as AvroSchema).type;
    const writerType = (writer as AvroSchema).type;
    const differences = findAvroDifferences(readerType, writerType, hasWorkLimit);
    return differences.map((difference) => formatDifference(difference, roleLabels));
  } catch (error) {
    if (error instanceof ComparisonWorkLimitExceeded) throw error;
    return [`Unexpected exception during compatibility check: ${getErrorMessage(error)}`];
  }
}

function formatDifference(
  { type, path, detail }: AvroDifference,
  { reader, writer }: ComparisonOptions,
): string {
  const descriptions: Readonly<Record<AvroDifference['type'], string>> = {
    FIXED_SIZE_MISMATCH: `The size of FIXED type field at path '${path}' in the ${reader} schema does not match with the ${writer} schema`,
    MISSING_ENUM_SYMBOLS: `The ${reader} schema is missing enum symbols '${detail}' at path '${path}' in the ${writer} schema`,
    MISSING_UNION_BRANCH: `The ${reader} schema is missing a type inside a union field at path '${path}' in the ${writer} schema`,
    NAME_MISMATCH: `The name of the schema has changed (path '${path}')`,
    READER_FIELD_MISSING_DEFAULT_VALUE: `The field '${detail}' at path '${path}' in the ${reader} schema has no default value and is missing in the ${writer} schema`,
    TYPE_MISMATCH: `The type (path '${path}') of a field in the ${reader} schema does not match with the ${writer} schema`,
  };

  return `{errorType:'${type}', description:'${descriptions[type]}', additionalInfo:'${detail}'}`;
}
