/** The schemas of the registry's topic, for code that reads records and changes no schemas. */
import type { Kafka } from '../../client/kafka.ts';
import type { RecordCheck } from '../../wire/record-cursor.ts';
import { SCHEMAS_TOPIC } from '../../wire/topic-name.ts';
import type { SchemaVersion } from '../entities.ts';
import { findSchemaById, findIdsByGuid, resolveAlias } from '../schemas/look-ups.ts';
import { collectTransitiveReferences } from '../schemas/parsing.ts';
import { RegistryState } from '../state/registry-state.ts';
import { SchemasTopic, type SchemasTopicOptions } from '../topic/schemas-topic.ts';
import type { SchemaWithReferences } from './codec.ts';
import { type KeyOrValueValidationConfig, createSchemaCheck } from './schema-check.ts';

export interface TopicValidationConfig {
  readonly name: string;
  readonly keyAndValueConfigs: readonly KeyOrValueValidationConfig[];
}

export class RegistrySchemas {
  readonly #topic: SchemasTopic;
  #state = new RegistryState();
  /**
   * The schema id check of each topic. A check caches the ids that it has accepted, so it is reused
   * until the next record of the registry's topic is applied.
   */
  #checkByTopic = new WeakMap<TopicValidationConfig, RecordCheck>();

  /** Without `getTopicEnd`, each `catchUp` sends a request for the end offset of the topic. */
  constructor(kafka: Kafka, getTopicEnd?: SchemasTopicOptions['getTopicEnd']) {
    this.#topic = new SchemasTopic(
      { kafka, name: SCHEMAS_TOPIC, getTopicEnd },
      {
        apply: (record) => {
          this.#state.apply(record);
          this.#checkByTopic = new WeakMap();
        },
        restart: () => {
          this.#state = new RegistryState();
          this.#checkByTopic = new WeakMap();
        },
      },
    );
  }

  /** Whether no schema has changed since the last `catchUp`. */
  get isCurrent(): boolean {
    return this.#topic.isCurrent;
  }

  catchUp(): Promise<void> {
    return this.#topic.catchUp();
  }

  /**
   * Finds a schema by its GUID, or by its id in the context that has `subject`, else in the default
   * context.
   */
  find(id: number | string, subject: string): SchemaVersion | undefined {
    if (typeof id === 'number') {
      return findSchemaById(this.#state, id, resolveAlias(this.#state, subject));
    }

    const [contextAndId] = findIdsByGuid(this.#state, id);
    return (
      contextAndId && this.#state.getSchemaIdIndex(contextAndId.context).resolve(contextAndId.id)
    );
  }

  withReferences({ subject, schemaType, schema, references }: SchemaVersion): SchemaWithReferences {
    const versionsByName = collectTransitiveReferences(this.#state, subject, references);
    return {
      schemaType,
      schema,
      references: Array.from(versionsByName, ([name, version]) => ({
        name,
        schema: version.schema,
      })),
    };
  }

  getRecordCheck(topic: TopicValidationConfig): RecordCheck {
    const cachedCheck = this.#checkByTopic.get(topic);
    if (cachedCheck !== undefined) return cachedCheck;

    const check = createSchemaCheck(this.#state, topic.name, topic.keyAndValueConfigs);
    this.#checkByTopic.set(topic, check);
    return check;
  }
}
