/**
 * The registry: its state, and the topic that stores it. Reads wait until all records of the topic
 * are applied. Changes run one after another, so that no id is assigned twice.
 *
 * `schemas/` decides which records a change writes, and the response waits until they are committed
 * and applied. The registry uses only the interface `Kafka`, so the same code runs in a broker and
 * for any other cluster.
 */
import type { Kafka } from '../client/kafka.ts';
import type { Threads } from '../world/threads.ts';
import type { CompatibilityLevel } from './entities.ts';
import type { SchemaFormat } from './formats/format.ts';
import { SchemaParser } from './schemas/parsing.ts';
import {
  type RegistryChange,
  planRegistration,
  type RegisteredVersion,
  findExistingRegistration,
  type Registration,
} from './schemas/registration.ts';
import { RegistryState } from './state/registry-state.ts';
import { SchemasTopic, type SchemasTopicOptions } from './topic/schemas-topic.ts';

export interface RegistryOptions {
  readonly kafka: Kafka;
  readonly formats: readonly SchemaFormat[];
  readonly topic: string;
  readonly getTopicEnd?: SchemasTopicOptions['getTopicEnd'];
  readonly isReadOnlyIfForeignWriter?: SchemasTopicOptions['isReadOnlyIfForeignWriter'];
  /** Worker threads for large schemas. Without them, the event loop processes those schemas. */
  readonly threads?: Threads | undefined;
  /** The compatibility level of subjects without a config. The default is BACKWARD. */
  readonly defaultCompatibilityLevel?: CompatibilityLevel | undefined;
}

export class Registry {
  readonly parser: SchemaParser;
  readonly kafka: Kafka;
  readonly #topic: SchemasTopic;
  #state: RegistryState;
  #lastChange: Promise<unknown> = Promise.resolve();

  constructor({
    kafka,
    formats,
    topic,
    getTopicEnd,
    isReadOnlyIfForeignWriter,
    threads,
    defaultCompatibilityLevel,
  }: RegistryOptions) {
    this.#state = new RegistryState(defaultCompatibilityLevel);
    this.kafka = kafka;
    this.parser = new SchemaParser({ formats, clock: kafka.clock, threads });
    this.#topic = new SchemasTopic(
      { kafka, name: topic, getTopicEnd, isReadOnlyIfForeignWriter },
      {
        apply: (record) => this.#state.apply(record),
        restart: () => {
          this.#state = new RegistryState(defaultCompatibilityLevel);
        },
      },
    );
  }

  /** Whether a registry of another vendor writes to the topic. */
  async hasForeignWriter(): Promise<boolean> {
    await this.#topic.catchUp();
    return this.#topic.hasForeignWriter;
  }

  /** Returns the state after all records that the topic contains at the time of the call. */
  async readState(): Promise<RegistryState> {
    await this.#topic.catchUp();
    return this.#state;
  }

  /**
   * Writes the records from `planChange`, and resolves with its result once they are applied.
   * If another registry has changed the topic in the meantime, `planChange` is called again.
   */
  applyChange<T>(
    planChange: (state: RegistryState) => RegistryChange<T> | Promise<RegistryChange<T>>,
  ): Promise<T> {
    return this.#runExclusively(async () => {
      for (let attempt = 1; ; attempt++) {
        await this.#topic.prepareForWriting();
        const { records, result } = await planChange(this.#state);
        if (records.length === 0) return result;

        const isWritten = await this.#topic.write(records);
        if (isWritten) return result;

        await this.#topic.backOff(attempt);
      }
    });
  }

  /** Runs `action` after all earlier changes. */
  #runExclusively<T>(action: () => Promise<T>): Promise<T> {
    const result = this.#lastChange.then(action);
    this.#lastChange = result.catch(() => undefined);
    return result;
  }

  async register(registration: Registration): Promise<RegisteredVersion> {
    // Looks for an existing version first, without queueing behind other changes, because
    // serializers mostly register schemas that exist already.
    const existingVersion = await findExistingRegistration(
      await this.readState(),
      registration,
      this.parser,
    );
    if (existingVersion !== undefined) return existingVersion;

    return this.applyChange((state) => planRegistration(state, registration, this.parser));
  }

  close(): void {
    this.parser.close();
  }
}
