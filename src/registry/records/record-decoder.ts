/** Decodes records for tests, by the schemas of the registry's topic. */
import { getOrAdd } from '../../basics/map-entries.ts';
import type { Kafka } from '../../client/kafka.ts';
import type { KafkaRecord } from '../../wire/record.ts';
import { getErrorMessage } from '../../basics/thrown.ts';
import type { SchemaVersion } from '../entities.ts';
import { replaceLongIntegers } from '../formats/json-text.ts';
import type { RecordCodec } from './codec.ts';
import { codecOf } from './codecs.ts';
import { RegistrySchemas } from './registry-schemas.ts';
import { schemaIn } from './schema-id.ts';

/** Keys and values as JSON in its readable form, if they have a schema. Integers beyond 2^53 are strings with all digits. */
export interface DecodedRecord {
  readonly key?: unknown;
  readonly value?: unknown;
  /** Why the key or the value cannot be decoded. */
  readonly error?: string;
}

type Decodable = Pick<KafkaRecord, 'key' | 'value' | 'headers'>;

export class RecordDecoder {
  readonly #schemas: RegistrySchemas;
  readonly #codecs = new WeakMap<SchemaVersion, Promise<RecordCodec>>();

  constructor(kafka: Kafka) {
    this.#schemas = new RegistrySchemas(kafka);
  }

  /** Returns undefined for records without a schema. The subjects of `topic` select the context of ids. */
  async decoded(records: readonly Decodable[], topic: string): Promise<readonly (DecodedRecord | undefined)[]> {
    let isRead = false;
    const found: (DecodedRecord | undefined)[] = [];
    for (const record of records) {
      const decoded: Record<string, unknown> = {};
      for (const part of ['key', 'value'] as const) {
        const schema = schemaIn(record, part);
        if (schema === undefined) continue;
        if (!isRead) await this.#schemas.read();
        isRead = true;
        try {
          decoded[part] = valueOf((await this.#codecOf(schema.id, `${topic}-${part}`)).decode(schema.data, { isReadable: true }));
        } catch (error) {
          decoded['error'] ??= `The ${part} cannot be decoded by schema ${schema.id}: ${getErrorMessage(error)}`;
        }
      }
      found.push(Object.keys(decoded).length === 0 ? undefined : decoded);
    }
    return found;
  }

  #codecOf(id: number | string, subject: string): Promise<RecordCodec> {
    const version = this.#schemas.find(id, subject);
    if (version === undefined) throw new Error('it is not registered');
    return getOrAdd(this.#codecs, version, () => codecOf(this.#schemas.withReferences(version)));
  }
}

const valueOf = (json: string): unknown =>
  JSON.parse(replaceLongIntegers(json, (digits) => (Number.isSafeInteger(Number(digits)) ? digits : `"${digits}"`)));
