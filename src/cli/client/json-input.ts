/** Reads the lines of `produce --json`, and refuses records that readers would get wrong. */
import type { RecordPart } from '../../registry/records/schema-id.ts';
import { RECORD_PARTS } from './data-formats.ts';
import { warn } from '../framework/warn.ts';
import {
  type KeyValueEncoders,
  type JsonRecord,
  createLineWarningReporter,
  findSchemaId,
  parseJsonRecord,
} from '../../library/records/record-json.ts';
import type { RecordSchemas } from './record-schemas.ts';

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

  constructor(options: JsonInputOptions) {
    this.#options = options;
  }

  /** The message of an Error completes a sentence that begins with `Line 7`. */
  async read(line: string, lineNumber: number): Promise<JsonRecord> {
    const { encoders, shouldEncodeDecodedField, keepsTimestamps } = this.#options;
    const warnForLine = this.#createWarnForLine(`Line ${lineNumber}`);
    const record = parseJsonRecord(line, encoders, warnForLine, {
      shouldEncodeDecodedField,
      ignoresTimestamp: !keepsTimestamps,
    });

    for (const part of RECORD_PARTS) await this.#refuseForeignSchemaId(record, part);
    return record;
  }

  /**
   * Throws if the bytes keep a schema id that does not decode to the line's "decoded" JSON in this
   * cluster, because ids differ between clusters.
   */
  async #refuseForeignSchemaId(record: JsonRecord, part: RecordPart): Promise<void> {
    const { topic, schemas } = this.#options;
    const expectedJson = record.expectedJsonByPart[part];
    if (expectedJson === undefined) return;

    const schemaReference = findSchemaId(part, record[part], record.headers);
    if (schemaReference === undefined) return;

    const reason = await schemas?.explainDecodeMismatch(
      schemaReference,
      `${topic}-${part}`,
      expectedJson,
    );
    if (reason === undefined) return;
    throw new Error(
      `has a ${part} that keeps the id of schema ${schemaReference.id}, ${reason}; add --from-decoded to encode "decoded" instead, or --raw to write these bytes`,
    );
  }
}
