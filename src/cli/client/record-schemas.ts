/** Reads records by the schemas that they name, and writes records by the schemas of their topic. */
import { isDeepStrictEqual } from 'node:util';
import { escapeMultilineText } from '../../basics/control-characters.ts';
import type { KafkaClient } from '../../client/kafka-client.ts';
import type { SchemaRegistry } from '../../registry/client/schema-registry.ts';
import { RegistryRefusal, RejectedLogin } from '../../registry/client/registry-requests.ts';
import { InvalidSchema } from '../../registry/formats/format.ts';
import type { RecordCodec, WholeSchema } from '../../registry/records/codec.ts';
import { type RecordPart, schemaIn, type SchemaOfBytes } from '../../registry/records/schema-id.ts';
import { ErrorCode } from '../../wire/generated/errors.ts';
import { getErrorMessage } from '../../basics/thrown.ts';
import { formatPartitionName, SCHEMAS_TOPIC } from '../../wire/topic-name.ts';
import { toggle, type Values } from '../flags.ts';
import type { TopicRecord } from './record-format.ts';
import { adviceOnJson, type Encoder } from './record-json.ts';
import { mayHaveSubjects, missingAsUndefined, namedRegistry, ownRegistry, REGISTRY_FLAGS, schemasError } from './registry.ts';

export const SCHEMA_FLAGS = {
  raw: toggle('uses bytes as they are, instead of [JSON for data with a schema](schema-registry.md#records-as-json)'),
  ...REGISTRY_FLAGS,
};

/** Returns undefined with --raw. */
export function schemasOf(values: Values<typeof SCHEMA_FLAGS>): (client: KafkaClient) => RecordSchemas | undefined {
  const named = namedRegistry(values, process.env);
  return (client) => (values.raw ? undefined : new RecordSchemas(client, named));
}

/** A schema that was not found is requested again after this time, because it may have been registered. */
const RETRY_MS = 10_000;

export interface KnownSchema {
  readonly schema: WholeSchema;
  readonly codec: RecordCodec;
}

export class RecordSchemas {
  /** Why `find` has returned undefined. */
  whyUnknown = 'the schema registry does not have the id';
  readonly #client: KafkaClient;
  readonly #named: SchemaRegistry | undefined;
  readonly #advice: string;
  readonly #find: typeof ownRegistry;
  #registry: Promise<SchemaRegistry | undefined> | undefined;
  /** By id or GUID, and by subject. */
  readonly #known = new Map<string, Promise<KnownSchema | undefined>>();
  /** When to ask again for schemas that the registry does not know. */
  readonly #retryAtMs = new Map<string, number>();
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

  /** Decodes only these parts of the record. */
  async decoded(one: TopicRecord, parts: readonly RecordPart[]): Promise<TopicRecord> {
    const key = parts.includes('key') ? schemaIn(one.record, 'key') : undefined;
    const value = parts.includes('value') ? schemaIn(one.record, 'value') : undefined;
    if (key === undefined && value === undefined) return one;
    return { ...one, decoded: { key: await this.#textOf('key', key, one), value: await this.#textOf('value', value, one) } };
  }

  /**
   * Returns an encoder that puts the schema's id before the data. `schema` is an id, or a subject, whose latest
   * schema is used. `subject` is that of the topic, and selects the context of an id. `message` is the name of a Protobuf
   * message. Returns undefined if there is no such schema.
   */
  async encoder(schema: string, subject: string, message: string | undefined): Promise<Encoder | undefined> {
    const registry = await this.registry();
    const { signal } = new AbortController();
    const found = await missingAsUndefined(async () => {
      if (registry === undefined) return undefined;
      if (/^\d+$/.test(schema)) return registry.schema(Number(schema), signal, subject);
      return registry.schema((await registry.version(schema, 'latest', signal)).id, signal, schema);
    });
    if (found === undefined) return undefined;
    const codec = await codecFor(found);
    const prefix = Buffer.alloc(5);
    prefix.writeInt32BE(found.id, 1);
    const ofJson = (json: string): Buffer => {
      try {
        return Buffer.concat([prefix, codec.encode(json, message)]);
      } catch (error) {
        if (error instanceof InvalidSchema) {
          // With --raw, broken JSON would be stored.
          const advice = adviceOnJson(json) ?? (/^\s*["[{]/.test(json) ? error.message : '--raw writes it as it is');
          throw new Error(`is not the JSON that schema ${found.id} (${schema}) needs; ${advice}`, { cause: error });
        }
        throw new Error(`does not match schema ${found.id} (${schema}): ${getErrorMessage(error)}`, { cause: error });
      }
    };
    return { ofJson };
  }

  /** Says why readers in this cluster would not get the `expected` JSON from the data. Returns undefined if they get it. */
  async misreading({ id, data }: SchemaOfBytes, subject: string, expected: unknown): Promise<string | undefined> {
    try {
      const known = await this.find(id, subject);
      if (known !== undefined)
        return isDeepStrictEqual(JSON.parse(known.codec.decode(data)), expected)
          ? undefined
          : 'by which it reads here as data other than "decoded"';
      const hasRegistry = (await this.registry()) !== undefined;
      return hasRegistry ? 'which the registry does not have' : 'which cannot be checked without --schema-registry URL';
    } catch (error) {
      return `by which it cannot be read here (${getErrorMessage(error)})`;
    }
  }

  /** Returns false if the topic has neither a subject for its keys nor one for its values. */
  async mayHaveSubjects(topic: string): Promise<boolean> {
    return this.#named !== undefined || mayHaveSubjects(this.#client, topic);
  }

  async #textOf(part: RecordPart, schema: SchemaOfBytes | undefined, one: TopicRecord): Promise<string | undefined> {
    if (schema === undefined) return undefined;
    const note = (about: number | string, why: string): undefined => {
      if (this.#failed.has(about)) return undefined;
      this.#failed.add(about);
      const where = `offset ${one.record.offset} of ${formatPartitionName(one.topic, one.partition)}`;
      return void process.stderr.write(escapeMultilineText(`blumfeld: The record at ${where} ${why}\n`));
    };
    let known: KnownSchema | undefined;
    try {
      known = await this.find(schema.id, `${one.topic}-${part}`);
    } catch (error) {
      if (error instanceof RejectedLogin || (error instanceof RegistryRefusal && error.kind === 'unavailable')) throw error;
      return note(
        schema.id,
        `has schema ${schema.id}, which cannot be used, so its bytes are printed: ${getErrorMessage(error)}`,
      );
    }
    // Binary numbers in keys look like ids, and a cluster without schemas has no records that need them.
    if (known === undefined && part === 'value' && (await this.registry()) !== undefined)
      return note('unknown', `names schema ${schema.id}, which the registry does not have, so its bytes are printed`);
    try {
      return known?.codec.decode(schema.data);
    } catch (error) {
      return note(schema.id, `does not match schema ${schema.id}, so its bytes are printed: ${getErrorMessage(error)}`);
    }
  }

  /** Returns undefined if the registry does not know the schema. `subject` selects the context of an id. */
  find(id: number | string, subject: string): Promise<KnownSchema | undefined> {
    const place = `${id} ${subject}`;
    const now = this.#client.clock.monotonic();
    const before = this.#known.get(place);
    if (before !== undefined && now < (this.#retryAtMs.get(place) ?? Infinity)) return before;
    this.#retryAtMs.set(place, now + RETRY_MS);
    const found = this.#load(id, subject).then((known) => {
      if (known !== undefined) this.#retryAtMs.delete(place);
      return known;
    });
    this.#known.set(place, found);
    return found;
  }

  async #load(id: number | string, subject: string): Promise<KnownSchema | undefined> {
    const registry = await this.registry();
    const { signal } = new AbortController();
    const schema = await missingAsUndefined(async () =>
      typeof id === 'number' ? registry?.schema(id, signal, subject) : registry?.schemaWithGuid(id, signal),
    );
    return schema && { schema, codec: await codecFor(schema) };
  }

  /** Returns undefined if the cluster has no schemas. */
  registry(): Promise<SchemaRegistry | undefined> {
    this.#registry ??= this.#open();
    return this.#registry;
  }

  async #open(): Promise<SchemaRegistry | undefined> {
    if (this.#named !== undefined) return this.#named;
    const errorCode = await schemasError(this.#client);
    if (errorCode === ErrorCode.TOPIC_AUTHORIZATION_FAILED)
      this.whyUnknown = `you may not read topic ${SCHEMAS_TOPIC}, which has the schemas`;
    else if (errorCode !== 0) this.whyUnknown = 'the cluster has no schemas';
    if (errorCode !== 0) return undefined;
    try {
      const registry = await this.#find(this.#client);
      // Reads the topic, so that its errors appear here.
      await registry?.level(undefined, new AbortController().signal);
      return registry;
    } catch (error) {
      this.whyUnknown = `the schemas of the cluster cannot be read (${getErrorMessage(error)})`;
      const why = `The schemas of this cluster cannot be read (${getErrorMessage(error)})`;
      process.stderr.write(escapeMultilineText(`blumfeld: ${why}; ${this.#advice}\n`));
      return undefined;
    }
  }
}

/** Most commands read and write no records with schemas, and start faster without this code. */
async function codecFor(schema: WholeSchema): Promise<RecordCodec> {
  const { codecOf } = await import('../../registry/records/codecs.ts');
  return codecOf(schema);
}
