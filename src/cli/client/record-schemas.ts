/**
 * Decodes records with the registry schemas whose ids they carry, and encodes records with the
 * schemas of their topic.
 */
import { escapeMultilineText } from '../../basics/control-characters.ts';
import { continueWith, type MaybePromise } from '../../basics/maybe-promise.ts';
import type { KafkaClient } from '../../client/kafka-client.ts';
import type { SchemaRegistry } from '../../registry/client/schema-registry.ts';
import {
  ignoreNotFound,
  RegistryRefusal,
  RejectedLogin,
} from '../../registry/client/registry-requests.ts';
import { InvalidJson } from '../../basics/json-text.ts';
import type {
  DecodeOptions,
  RecordCodec,
  SchemaWithReferences,
} from '../../registry/records/codec.ts';
import { isJsonOfData } from '../../registry/records/json-of-data.ts';
import {
  type RecordPart,
  findRecordSchemaId,
  type SchemaIdAndData,
} from '../../registry/records/schema-id.ts';
import { DEFAULT_CONTEXT } from '../../registry/subject.ts';
import { ErrorCode } from '../../wire/generated/errors.ts';
import { getErrorMessage } from '../../basics/thrown.ts';
import { formatPartitionName, SCHEMAS_TOPIC } from '../../wire/topic-name.ts';
import { booleanFlag } from '../framework/flags.ts';
import type { TopicRecord } from './record-format.ts';
import {
  beginsArrayOfRecords,
  SPLIT_ARRAY_ADVICE,
  suggestJsonFix,
  type RecordPartEncoder,
} from '../../library/records/record-json.ts';
import {
  mayTopicHaveSchemaSubjects,
  openRegistryUnlessOtherVendor,
  REGISTRY_FLAGS,
  fetchSchemasTopicErrorCode,
} from './registry.ts';
import type { CommandSession } from './command.ts';

export const SCHEMA_FLAGS = {
  raw: booleanFlag(
    'uses bytes as they are, instead of [JSON for data with a schema](schema-registry.md#records-as-json)',
  ),
  ...REGISTRY_FLAGS,
  'schema-registry': { ...REGISTRY_FLAGS['schema-registry'], notWith: ['raw'] },
};

export const createRecordSchemas = ({ client, target }: CommandSession): RecordSchemas =>
  new RecordSchemas(client, target.registry?.client);

/**
 * A schema that was not found is requested again after this time, because it may have been
 * registered.
 */
const SCHEMA_LOOKUP_RETRY_MS = 10_000;

interface SchemaWithCodec {
  readonly schema: SchemaWithReferences;
  readonly codec: RecordCodec;
}

type SchemaLookup = Promise<SchemaWithCodec | undefined>;

interface CachedLookup {
  readonly lookup: SchemaWithCodec | SchemaLookup;
  /** When to ask again for a schema that the registry does not know. */
  readonly retryAtMs: number;
}

export class RecordSchemas {
  /** Why `findSchema` has returned undefined. */
  unknownSchemaReason = 'the schema registry does not have the id';
  readonly #client: KafkaClient;
  readonly #explicitRegistry: SchemaRegistry | undefined;
  readonly #advice: string;
  readonly #findClusterRegistry: typeof openRegistryUnlessOtherVendor;
  #registry: Promise<SchemaRegistry | undefined> | undefined;
  #contexts: Promise<readonly string[]> | undefined;
  #hasReportedAmbiguousId = false;
  /** The cached results of `findSchema`. A joined key would be hashed anew for each record. */
  readonly #lookupsBySubject = new Map<string, Map<number | string, CachedLookup>>();
  readonly #subjectsByTopic = new Map<string, Readonly<Record<RecordPart, string>>>();
  /** The schemas for which a warning has been printed, so that each gets only one. */
  readonly #reportedSchemaIds = new Set<number | string>();

  /**
   * If `explicitRegistry` is given, it is used instead of the registry that `findClusterRegistry`
   * returns. `advice` ends the warning that is printed if the cluster's registry cannot be read.
   */
  constructor(
    client: KafkaClient,
    explicitRegistry: SchemaRegistry | undefined,
    advice = 'use --schema-registry URL, or --raw for bytes',
    findClusterRegistry = openRegistryUnlessOtherVendor,
  ) {
    this.#client = client;
    this.#explicitRegistry = explicitRegistry;
    this.#advice = advice;
    this.#findClusterRegistry = findClusterRegistry;
  }

  /** Decodes the key, the value or both, as `parts` says. Waits only to look up a schema. */
  decode(
    topicRecord: TopicRecord,
    parts: readonly RecordPart[],
    options: DecodeOptions = {},
  ): MaybePromise<TopicRecord> {
    const keySchemaReference = parts.includes('key')
      ? findRecordSchemaId(topicRecord.record, 'key')
      : undefined;
    const valueSchemaReference = parts.includes('value')
      ? findRecordSchemaId(topicRecord.record, 'value')
      : undefined;
    if (keySchemaReference === undefined && valueSchemaReference === undefined) return topicRecord;

    return continueWith(this.#decodePart('key', keySchemaReference, topicRecord, options), (key) =>
      continueWith(
        this.#decodePart('value', valueSchemaReference, topicRecord, options),
        (value) => ({ ...topicRecord, decoded: { key, value } }),
      ),
    );
  }

  /**
   * Returns an encoder that puts the schema's id before the data. `idOrSubject` is an id, or a
   * subject whose latest schema is used. `subject` is that of the topic, and selects the registry
   * context in which an id is looked up. Returns undefined if there is no such schema.
   */
  async createEncoder(
    idOrSubject: string,
    subject: string,
    protobufMessageName: string | undefined,
  ): Promise<RecordPartEncoder | undefined> {
    const registry = await this.getRegistry();
    const { signal } = new AbortController();
    const registeredSchema = await ignoreNotFound(async () => {
      if (registry === undefined) return undefined;
      if (/^\d+$/.test(idOrSubject)) {
        return registry.getSchemaById(Number(idOrSubject), signal, subject);
      }

      const latestSchema = await registry.getSchemaByVersion(idOrSubject, 'latest', signal);
      const { id, context } = latestSchema;
      if (context !== (registry.context ?? DEFAULT_CONTEXT)) {
        const readersSchema = await ignoreNotFound(() =>
          registry.getSchemaById(id, signal, subject),
        );
        if (readersSchema?.schema !== latestSchema.schema) {
          printWarning(
            `Schema ${id} (${idOrSubject}) belongs to another context than ${subject}, so readers need a registry URL that ends in ${toContextPath(context)}`,
          );
        }
      }
      return latestSchema;
    });
    if (registeredSchema === undefined) return undefined;

    const codec = await loadSchemaCodecLazily(registeredSchema);
    // The magic byte 0, followed by the id.
    const prefix = Buffer.alloc(5);
    prefix.writeInt32BE(registeredSchema.id, 1);

    const encodeJson = (json: string): Buffer => {
      try {
        return Buffer.concat([prefix, codec.encode(json, protobufMessageName)]);
      } catch (error) {
        if (error instanceof InvalidJson) {
          // Suggest --raw only for plain text. For broken JSON, it would store the mistake.
          const advice =
            suggestJsonFix(json) ??
            (/^\s*["[{]/.test(json) ? error.message : '--raw writes it as it is');
          throw new Error(
            `is not the JSON that schema ${registeredSchema.id} (${idOrSubject}) needs; ${advice}`,
            { cause: error },
          );
        }

        const suffix = beginsArrayOfRecords(json) ? `; ${SPLIT_ARRAY_ADVICE}` : '';
        throw new Error(
          `does not match schema ${registeredSchema.id} (${idOrSubject}): ${getErrorMessage(error)}${suffix}`,
          { cause: error },
        );
      }
    };

    return { encodeJson };
  }

  /**
   * Says why readers in this cluster would not get `expectedJson` from the data. Returns
   * undefined if they get it.
   */
  async explainDecodeMismatch(
    { id, data }: SchemaIdAndData,
    subject: string,
    expectedJson: unknown,
  ): Promise<string | undefined> {
    try {
      const resolvedSchema = await this.findSchema(id, subject);
      if (resolvedSchema !== undefined) {
        return isJsonOfData(expectedJson, resolvedSchema.codec, data)
          ? undefined
          : 'by which it reads here as data other than "decoded"';
      }

      const hasRegistry = (await this.getRegistry()) !== undefined;
      return hasRegistry
        ? 'which the registry does not have'
        : 'which cannot be checked without --schema-registry URL';
    } catch (error) {
      return `by which it cannot be read here (${getErrorMessage(error)})`;
    }
  }

  /**
   * A quick test before a schema is looked up. False means that the topic has a subject neither for
   * its keys nor for its values.
   */
  async mayHaveSubjects(topic: string): Promise<boolean> {
    return this.#explicitRegistry !== undefined || mayTopicHaveSchemaSubjects(this.#client, topic);
  }

  #decodePart(
    part: RecordPart,
    schemaReference: SchemaIdAndData | undefined,
    topicRecord: TopicRecord,
    options: DecodeOptions,
  ): MaybePromise<string | undefined> {
    if (schemaReference === undefined) return undefined;

    const { id, data } = schemaReference;
    return continueWith(this.#findSchemaOrWarn(id, part, topicRecord), (resolvedSchema) => {
      try {
        return resolvedSchema?.codec.decode(data, options);
      } catch (error) {
        const problem = `does not match schema ${id}, so its bytes are printed: ${getErrorMessage(error)}`;
        return this.#warnOnce(id, topicRecord, problem);
      }
    });
  }

  #findSchemaOrWarn(
    id: number | string,
    part: RecordPart,
    topicRecord: TopicRecord,
  ): MaybePromise<SchemaWithCodec | undefined> {
    const { topic } = topicRecord;
    const subjects = this.#subjectsByTopic.getOrInsertComputed(topic, () => ({
      key: `${topic}-key`,
      value: `${topic}-value`,
    }));
    const lookup = this.findSchema(id, subjects[part]);
    if (!(lookup instanceof Promise)) return lookup;

    return lookup.then(
      async (resolvedSchema) => {
        // Warn about an unknown schema id only for values, because a binary number in a key can
        // look like an id. In a cluster without a registry, no record is expected to have a schema.
        const hasUnknownValueSchema = resolvedSchema === undefined && part === 'value';
        if (!hasUnknownValueSchema || (await this.getRegistry()) === undefined) {
          return resolvedSchema;
        }

        const problem = `names schema ${id}, which the registry does not have, so its bytes are printed`;
        return this.#warnOnce('unknown', topicRecord, problem);
      },
      (error: unknown) => {
        const isRegistryUnavailable =
          error instanceof RegistryRefusal && error.kind === 'unavailable';
        if (error instanceof RejectedLogin || isRegistryUnavailable) throw error;

        const problem = `has schema ${id}, which cannot be used, so its bytes are printed: ${getErrorMessage(error)}`;
        return this.#warnOnce(id, topicRecord, problem);
      },
    );
  }

  #warnOnce(warningKey: number | string, topicRecord: TopicRecord, problem: string): undefined {
    if (this.#reportedSchemaIds.has(warningKey)) return undefined;
    this.#reportedSchemaIds.add(warningKey);

    const partitionName = formatPartitionName(topicRecord.topic, topicRecord.partition);
    const recordLocation = `offset ${topicRecord.record.offset} of ${partitionName}`;
    printWarning(`The record at ${recordLocation} ${problem}`);
    return undefined;
  }

  /**
   * Looks up a schema by id or GUID, and caches it with its codec. Returns undefined if the
   * registry does not know it. `subject` selects the registry context in which an id is looked up.
   * A schema that has been found before is returned at once.
   */
  findSchema(id: number | string, subject: string): SchemaWithCodec | SchemaLookup {
    const lookupById = this.#lookupsBySubject.getOrInsertComputed(subject, () => new Map());
    const cached = lookupById.get(id);
    if (cached !== undefined && !(cached.lookup instanceof Promise)) return cached.lookup;

    const now = this.#client.clock.monotonic();
    if (cached !== undefined && now < cached.retryAtMs) return cached.lookup;

    const pendingLookup = this.#load(id, subject).then((resolvedSchema) => {
      if (resolvedSchema !== undefined) {
        lookupById.set(id, { lookup: resolvedSchema, retryAtMs: Infinity });
      }
      return resolvedSchema;
    });
    lookupById.set(id, { lookup: pendingLookup, retryAtMs: now + SCHEMA_LOOKUP_RETRY_MS });
    return pendingLookup;
  }

  async #load(id: number | string, subject: string): Promise<SchemaWithCodec | undefined> {
    const registry = await this.getRegistry();
    const { signal } = new AbortController();
    const schema = await ignoreNotFound(async () =>
      typeof id === 'number'
        ? registry?.getSchemaById(id, signal, subject)
        : registry?.getSchemaByGuid(id, signal),
    );
    if (registry === undefined || schema === undefined) return undefined;

    if (typeof id === 'number') await this.#warnOfAmbiguousId(registry, id, subject);
    return { schema, codec: await loadSchemaCodecLazily(schema) };
  }

  /**
   * Warns once if another context of the registry has a different schema with this id. A record
   * does not name its context, and the wrong schema may fit its bytes.
   */
  async #warnOfAmbiguousId(registry: SchemaRegistry, id: number, subject: string): Promise<void> {
    if (registry.context !== undefined || this.#hasReportedAmbiguousId) return;

    const { signal } = new AbortController();
    this.#contexts ??= registry.listContexts(signal);
    const contexts = await this.#contexts;
    if (contexts.length <= 1) return;

    const otherContext = await registry.findConflictingContext(id, subject, contexts, signal);
    if (otherContext === undefined) return;

    this.#hasReportedAmbiguousId = true;
    printWarning(
      `Schema ${id} is taken from the default context, but context ${otherContext} has another schema with this id; to choose, name a registry URL that ends in ${toContextPath(otherContext)} or ${toContextPath(DEFAULT_CONTEXT)}`,
    );
  }

  /**
   * Returns the explicit registry, or else opens that of the cluster once. Undefined if the cluster
   * has no schemas, or they cannot be read.
   */
  getRegistry(): Promise<SchemaRegistry | undefined> {
    this.#registry ??= this.#openRegistry();
    return this.#registry;
  }

  async #openRegistry(): Promise<SchemaRegistry | undefined> {
    if (this.#explicitRegistry !== undefined) return this.#explicitRegistry;

    const errorCode = await fetchSchemasTopicErrorCode(this.#client);
    if (errorCode === ErrorCode.TOPIC_AUTHORIZATION_FAILED) {
      this.unknownSchemaReason = `you may not read topic ${SCHEMAS_TOPIC}, which has the schemas`;
    } else if (errorCode !== 0) {
      this.unknownSchemaReason = 'the cluster has no schemas';
    }
    if (errorCode !== 0) return undefined;

    try {
      const registry = await this.#findClusterRegistry(this.#client);
      // Any request makes the registry read its topic, so that an error of that read is caught
      // here.
      await registry?.getCompatibilityLevel(undefined, new AbortController().signal);
      return registry;
    } catch (error) {
      this.unknownSchemaReason = `the schemas of the cluster cannot be read (${getErrorMessage(error)})`;
      const problem = `The schemas of this cluster cannot be read (${getErrorMessage(error)})`;
      printWarning(`${problem}; ${this.#advice}`);
      return undefined;
    }
  }
}

function printWarning(text: string): void {
  process.stderr.write(escapeMultilineText(`blumfeld: ${text}\n`));
}

const toContextPath = (context: string): string => `/contexts/${context.slice(1) || context}`;

/** Imports the codecs on demand, because most commands need none, and start faster without them. */
async function loadSchemaCodecLazily(schema: SchemaWithReferences): Promise<RecordCodec> {
  const { loadSchemaCodec } = await import('../../registry/records/codecs.ts');
  return loadSchemaCodec(schema);
}
