/** Decodes the records that tests read, with the schemas stored in the topic `_schemas`. */
import type { Kafka } from '../../client/kafka.ts';
import type { KafkaRecord } from '../../wire/record.ts';
import { getErrorMessage } from '../../basics/thrown.ts';
import type { SchemaVersion } from '../entities.ts';
import { replaceLongIntegers } from '../../basics/json-text.ts';
import type { RecordCodec } from './codec.ts';
import { loadSchemaCodec } from './codecs.ts';
import { RegistrySchemas } from './registry-schemas.ts';
import { findRecordSchemaId } from './schema-id.ts';

/**
 * Keys and values as JSON in its readable form, if they have a schema. Integers beyond 2^53 are
 * strings with all digits.
 */
export interface DecodedRecord {
  readonly key?: unknown;
  readonly value?: unknown;
  /** Why the key or the value cannot be decoded. */
  readonly error?: string;
}

type DecodableRecord = Pick<KafkaRecord, 'key' | 'value' | 'headers'>;

export class RecordDecoder {
  readonly #schemas: RegistrySchemas;
  readonly #codecByVersion = new WeakMap<SchemaVersion, Promise<RecordCodec>>();

  constructor(kafka: Kafka) {
    this.#schemas = new RegistrySchemas(kafka);
  }

  /**
   * Decodes the keys and values that carry a schema id. The entry of a record without one is
   * undefined. An id is looked up in the context of the subject `TOPIC-key` or `TOPIC-value`.
   */
  async decoded(
    records: readonly DecodableRecord[],
    topic: string,
  ): Promise<readonly (DecodedRecord | undefined)[]> {
    let hasReadSchemas = false;
    const decodedRecords: (DecodedRecord | undefined)[] = [];

    for (const record of records) {
      const decodedParts: Record<string, unknown> = {};
      for (const part of ['key', 'value'] as const) {
        const schema = findRecordSchemaId(record, part);
        if (schema === undefined) continue;

        if (!hasReadSchemas) await this.#schemas.catchUp();
        hasReadSchemas = true;

        try {
          const codec = await this.#getCodec(schema.id, `${topic}-${part}`);
          // The readable form shows dates, times and decimals, and omits the type names of unions.
          const json = codec.decode(schema.data, { isReadable: true, keepsLogicalBytes: true });
          decodedParts[part] = parseLosslessJson(json);
        } catch (error) {
          decodedParts['error'] ??=
            `The ${part} cannot be decoded by schema ${schema.id}: ${getErrorMessage(error)}`;
        }
      }

      decodedRecords.push(Object.keys(decodedParts).length === 0 ? undefined : decodedParts);
    }

    return decodedRecords;
  }

  #getCodec(id: number | string, subject: string): Promise<RecordCodec> {
    const version = this.#schemas.find(id, subject);
    if (version === undefined) throw new Error('it is not registered');
    return this.#codecByVersion.getOrInsertComputed(version, () =>
      loadSchemaCodec(this.#schemas.withReferences(version)),
    );
  }
}

const parseLosslessJson = (json: string): unknown =>
  JSON.parse(
    replaceLongIntegers(json, (digits) =>
      Number.isSafeInteger(Number(digits)) ? digits : `"${digits}"`,
    ),
  );
