/**
 * Reads the lines of `produce --json`, and warns once of each way in which the records differ from
 * what the lines say.
 */
import { findRecordSchemaId } from '../../registry/records/schema-id.ts';
import { RECORD_PARTS } from './data-formats.ts';
import { warn } from '../warn.ts';
import {
  type KeyValueEncoders,
  type JsonRecord,
  createLineWarningReporter,
  parseJsonRecord,
} from './record-json.ts';
import type { RecordSchemas } from './record-schemas.ts';
import type { RawRecordBatches } from './record-sender.ts';

interface JsonInputOptions {
  readonly topic: string;
  readonly encoders: KeyValueEncoders;
  /** Looks up the schemas of the target cluster. Undefined with `--raw`. */
  readonly schemas: RecordSchemas | undefined;
  readonly shouldEncodeDecodedField: boolean;
  readonly keepsTimestamps: boolean;
}

export class JsonInput {
  readonly #options: JsonInputOptions;
  readonly #createWarnForLine = createLineWarningReporter(warn);
  /** The records whose schemas are still to be checked, with the numbers of their lines. */
  readonly #uncheckedRecords: (readonly [JsonRecord, number])[] = [];

  constructor(options: JsonInputOptions) {
    this.#options = options;
  }

  read(line: string, lineNumber: number): JsonRecord {
    const { encoders, shouldEncodeDecodedField, keepsTimestamps } = this.#options;
    const record = parseJsonRecord(
      line,
      encoders,
      this.#createWarnForLine(`Line ${lineNumber}`),
      shouldEncodeDecodedField,
    );

    this.#uncheckedRecords.push([record, lineNumber]);
    return keepsTimestamps ? record : { ...record, timestamp: undefined };
  }

  /**
   * Yields each batch of lines. Once the caller has passed them to `read`, warns if a schema id in
   * their records does not decode to the line's "decoded" JSON in this cluster, because ids differ
   * between clusters.
   */
  async *withSchemaChecks(input: RawRecordBatches): AsyncGenerator<readonly Buffer[]> {
    let hasWarned = false;
    for await (const lines of input) {
      yield lines;
      const records = this.#uncheckedRecords.splice(0);
      hasWarned ||= await this.#warnAboutSchemaMismatch(records);
    }
  }

  async #warnAboutSchemaMismatch(
    records: readonly (readonly [JsonRecord, number])[],
  ): Promise<boolean> {
    const { topic, schemas, shouldEncodeDecodedField } = this.#options;
    for (const [record, lineNumber] of records) {
      for (const part of RECORD_PARTS) {
        const expectedJson = record.expectedJsonByPart[part];
        // Only values are warned about for a missing "decoded", because a binary number in a key
        // can look like a schema id.
        const lacksDecodedValue =
          shouldEncodeDecodedField && part === 'value' && part in record.expectedJsonByPart;
        if (expectedJson === undefined && !lacksDecodedValue) continue;

        const headers = record.headers.map(([key, value]) => ({ key: key.toString(), value }));
        const schemaReference = findRecordSchemaId({ ...record, headers }, part);
        if (schemaReference === undefined) continue;

        const reason = lacksDecodedValue
          ? 'because the line has no "decoded"'
          : await schemas?.explainDecodeMismatch(schemaReference, `${topic}-${part}`, expectedJson);
        if (reason === undefined) continue;

        const advice = lacksDecodedValue
          ? 'let consume read the schemas of the source'
          : 'add --from-decoded to encode "decoded" instead';
        warn(
          `Line ${lineNumber} has a ${part} that keeps the id of schema ${schemaReference.id}, ${reason}; ${advice}`,
        );
        return true;
      }
    }

    return false;
  }
}
