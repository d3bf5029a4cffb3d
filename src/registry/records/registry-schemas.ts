/** The schemas of the registry's topic, for code that reads records and changes no schemas. */
import type { Kafka } from '../../client/kafka.ts';
import type { RecordCheck } from '../../wire/record-cursor.ts';
import { SCHEMAS_TOPIC } from '../../wire/topic-name.ts';
import type { SchemaVersion } from '../entities.ts';
import { findWithId, idsWithGuid } from '../schemas/look-ups.ts';
import { closureOf } from '../schemas/parsing.ts';
import { RegistryState } from '../state/registry-state.ts';
import { SchemasTopic, type SchemasTopicOptions } from '../topic/schemas-topic.ts';
import type { WholeSchema } from './codec.ts';
import { type CheckedPart, schemaCheck } from './schema-check.ts';

export interface CheckedTopic {
  readonly name: string;
  readonly parts: readonly CheckedPart[];
}

export class RegistrySchemas {
  readonly #topic: SchemasTopic;
  #state = new RegistryState();
  /** Checks know which ids they have accepted, so they are kept until a schema changes. */
  #checks = new WeakMap<CheckedTopic, RecordCheck>();

  /** Without `end`, each `read` sends a request. */
  constructor(kafka: Kafka, end?: SchemasTopicOptions['end']) {
    this.#topic = new SchemasTopic(
      { kafka, name: SCHEMAS_TOPIC, end },
      {
        apply: (record) => {
          this.#state.apply(record);
          this.#checks = new WeakMap();
        },
        restart: () => {
          this.#state = new RegistryState();
          this.#checks = new WeakMap();
        },
      },
    );
  }

  /** Whether no schema has changed since the last `read`. */
  get isCurrent(): boolean {
    return this.#topic.isCurrent;
  }

  read(): Promise<void> {
    return this.#topic.catchUp();
  }

  /** Finds a schema by its GUID, or by its id in the context that has `subject`, else in the default context. */
  find(id: number | string, subject: string): SchemaVersion | undefined {
    if (typeof id === 'number') return findWithId(this.#state, id, subject);
    const [known] = idsWithGuid(this.#state, id);
    return known && this.#state.ids(known.context).resolve(known.id);
  }

  withReferences({ subject, schemaType, schema, references }: SchemaVersion): WholeSchema {
    const all = closureOf(this.#state, subject, references);
    return { schemaType, schema, references: Array.from(all, ([name, one]) => ({ name, schema: one.schema })) };
  }

  check(topic: CheckedTopic): RecordCheck {
    const known = this.#checks.get(topic);
    if (known !== undefined) return known;
    const check = schemaCheck(this.#state, topic.name, topic.parts);
    this.#checks.set(topic, check);
    return check;
  }
}
