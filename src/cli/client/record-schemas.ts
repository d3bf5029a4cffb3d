/** Reads records by the schemas that they name, and writes records by the schemas of their topic. */
import type { KafkaClient } from '../../admin/kafka-client.ts';
import type { SchemaRegistry } from '../../registry/client/schema-registry.ts';
import { InvalidSchema } from '../../registry/formats/format.ts';
import type { RecordCodec, WholeSchema } from '../../registry/records/codec.ts';
import { schemaIn, type SchemaOfBytes } from '../../registry/records/schema-id.ts';
import { messageOf } from '../../wire/thrown.ts';
import type { Values } from './command.ts';
import { shownLines } from './output.ts';
import type { TopicRecord } from './record-format.ts';
import type { Encode } from './record-json.ts';
import { missingAsUndefined, namedRegistry, ownRegistry, REGISTRY_OPTIONS, schemasError } from './registry.ts';

/** `raw`: without schemas. */
export const SCHEMA_OPTIONS = { ...REGISTRY_OPTIONS, raw: { type: 'boolean' } } as const;

/** Returns undefined with --raw. */
export function schemasOf(values: Values): (client: KafkaClient) => RecordSchemas | undefined {
  const named = namedRegistry(values, process.env);
  return (client) => (values.has('raw') ? undefined : new RecordSchemas(client, named));
}

/** A schema that was not found is requested again after this time, because it may have been registered. */
const RETRY_MS = 10_000;

export interface KnownSchema {
  readonly schema: WholeSchema;
  readonly codec: RecordCodec;
}

export class RecordSchemas {
  readonly #client: KafkaClient;
  readonly #named: SchemaRegistry | undefined;
  readonly #advice: string;
  readonly #find: typeof ownRegistry;
  #registry: Promise<SchemaRegistry | undefined> | undefined;
  /** By id or GUID. */
  readonly #known = new Map<number | string, KnownSchema>();
  /** When to ask again for schemas that the registry does not know. */
  readonly #retryAtMs = new Map<number | string, number>();
  /** Schemas whose records could not be decoded. */
  readonly #failed = new Set<number | string>();

  /** `named`: the registry to use instead of the one that `find` returns. `advice`: what to do if that one cannot be read. */
  constructor(
    client: KafkaClient,
    named: SchemaRegistry | undefined,
    advice = 'use --schema-registry URL, or --raw for bytes',
    find = ownRegistry,
  ) {
    this.#client = client;
    this.#named = named;
    this.#advice = advice;
    this.#find = find;
  }

  async decoded(one: TopicRecord): Promise<TopicRecord> {
    const [key, value] = [schemaIn(one.record, 'key'), schemaIn(one.record, 'value')];
    if (key === undefined && value === undefined) return one;
    return { ...one, decoded: { key: await this.#textOf(key, one), value: await this.#textOf(value, one) } };
  }

  /**
   * Returns a function that encodes JSON and puts the schema's id before the data. `schema` is an id, or a subject, whose latest
   * schema is used. `message` is the name of a Protobuf message. Returns undefined if there is no such schema.
   */
  async encoder(schema: string, message: string | undefined): Promise<Encode | undefined> {
    const registry = await this.registry();
    const { signal } = new AbortController();
    const found = await missingAsUndefined(async () => {
      if (registry === undefined) return undefined;
      const id = /^\d+$/.test(schema) ? Number(schema) : (await registry.version(schema, 'latest', signal)).id;
      return registry.schema(id, signal);
    });
    if (found === undefined) return undefined;
    const codec = await codecFor(found);
    const prefix = Buffer.alloc(5);
    prefix.writeInt32BE(found.id, 1);
    return (json) => {
      try {
        return Buffer.concat([prefix, codec.encode(json, message)]);
      } catch (error) {
        if (error instanceof InvalidSchema)
          throw new Error(`is not the JSON that schema ${found.id} (${schema}) needs; --raw writes it as it is`, {
            cause: error,
          });
        throw new Error(`does not match schema ${found.id} (${schema}): ${messageOf(error)}`, { cause: error });
      }
    };
  }

  async #textOf(schema: SchemaOfBytes | undefined, { topic, partition, record }: TopicRecord): Promise<string | undefined> {
    if (schema === undefined) return undefined;
    const known = await this.find(schema.id);
    try {
      return known?.codec.decode(schema.data);
    } catch (error) {
      if (this.#failed.has(schema.id)) return undefined;
      this.#failed.add(schema.id);
      const where = `offset ${record.offset} of ${topic}-${partition}`;
      const why = `does not match schema ${schema.id}, so its bytes are printed: ${messageOf(error)}`;
      process.stderr.write(shownLines(`blumfeld: The record at ${where} ${why}\n`));
      return undefined;
    }
  }

  /** Returns undefined if the registry does not know the schema. */
  async find(id: number | string): Promise<KnownSchema | undefined> {
    const known = this.#known.get(id);
    const now = this.#client.clock.monotonic();
    if (known !== undefined || now < (this.#retryAtMs.get(id) ?? 0)) return known;
    const registry = await this.registry();
    const { signal } = new AbortController();
    const schema = await missingAsUndefined(async () =>
      typeof id === 'number' ? registry?.schema(id, signal) : registry?.schemaWithGuid(id, signal),
    );
    const found = schema && { schema, codec: await codecFor(schema) };
    if (found === undefined) this.#retryAtMs.set(id, now + RETRY_MS);
    else this.#known.set(id, found);
    return found;
  }

  /** Returns undefined if the cluster has no schemas. */
  registry(): Promise<SchemaRegistry | undefined> {
    this.#registry ??= this.#open();
    return this.#registry;
  }

  async #open(): Promise<SchemaRegistry | undefined> {
    if (this.#named !== undefined) return this.#named;
    if ((await schemasError(this.#client)) !== 0) return undefined;
    try {
      const registry = await this.#find(this.#client);
      await registry?.subjects(false, new AbortController().signal);
      return registry;
    } catch (error) {
      const why = `The schemas of this cluster cannot be read (${messageOf(error)})`;
      process.stderr.write(shownLines(`blumfeld: ${why}; ${this.#advice}\n`));
      return undefined;
    }
  }
}

/** Most commands read and write no records with schemas, and start faster without this code. */
async function codecFor(schema: WholeSchema): Promise<RecordCodec> {
  const { codecOf } = await import('../../registry/records/codecs.ts');
  return codecOf(schema);
}
