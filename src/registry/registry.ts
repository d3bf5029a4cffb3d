/**
 * The registry: its state, and the topic that stores it. Reads wait until all records of the topic are applied. Changes run one
 * after another, so that no id is assigned twice.
 *
 * `schemas/` decides which records a change writes, and the response waits until they are committed and applied. The registry
 * uses only the interface `Kafka`, so the same code runs in a broker and for any other cluster.
 */
import type { Kafka } from '../client/kafka.ts';
import type { Threads } from '../world/threads.ts';
import type { Level } from './entities.ts';
import type { SchemaFormat } from './formats/format.ts';
import type { Different } from './schemas/matching.ts';
import { Parser } from './schemas/parsing.ts';
import { type Decision, register, type Registered, registeredAlready, type Registration } from './schemas/registration.ts';
import { RegistryState } from './state/registry-state.ts';
import { SchemasTopic, type SchemasTopicOptions } from './topic/schemas-topic.ts';

export interface RegistryOptions {
  readonly kafka: Kafka;
  readonly formats: readonly SchemaFormat[];
  readonly topic: string;
  readonly end?: SchemasTopicOptions['end'];
  readonly isGuest?: SchemasTopicOptions['isGuest'];
  /** Process large schemas. Without threads, the event loop processes them. */
  readonly threads?: Threads | undefined;
  /** The compatibility level of subjects without a config. The default is BACKWARD. */
  readonly defaultLevel?: Level | undefined;
}

export class Registry {
  readonly parser: Parser;
  readonly kafka: Kafka;
  readonly #topic: SchemasTopic;
  #state: RegistryState;
  #lastChange: Promise<unknown> = Promise.resolve();

  constructor({ kafka, formats, topic, end, isGuest, threads, defaultLevel }: RegistryOptions) {
    this.#state = new RegistryState(defaultLevel);
    this.kafka = kafka;
    this.parser = new Parser({ formats, clock: kafka.clock, threads });
    this.#topic = new SchemasTopic(
      { kafka, name: topic, end, isGuest },
      {
        apply: (record) => this.#state.apply(record),
        restart: () => void (this.#state = new RegistryState(defaultLevel)),
      },
    );
  }

  /** Whether a registry of another vendor writes to the topic. */
  async isOfOther(): Promise<boolean> {
    await this.#topic.catchUp();
    return this.#topic.isOfOther;
  }

  /** Returns the state after all records that the topic contains at the time of the call. */
  async current(): Promise<RegistryState> {
    await this.#topic.catchUp();
    return this.#state;
  }

  /**
   * Writes the records that `decide` returns, and resolves with its answer once they are applied. If another registry has changed
   * the topic in the meantime, `decide` is called again.
   */
  change<T>(decide: (state: RegistryState) => Decision<T> | Promise<Decision<T>>): Promise<T> {
    return this.#alone(async () => {
      for (let attempt = 1; ; attempt++) {
        await this.#topic.open();
        const { records, answer } = await decide(this.#state);
        if (records.length === 0 || (await this.#topic.write(records))) return answer;
        await this.#topic.giveWay(attempt);
      }
    });
  }

  /** Runs `act` after all earlier changes. */
  #alone<T>(act: () => Promise<T>): Promise<T> {
    const result = this.#lastChange.then(act);
    this.#lastChange = result.catch(() => undefined);
    return result;
  }

  async register(wanted: Registration): Promise<Registered> {
    const different: Different = new Map();
    const known = await registeredAlready(await this.current(), wanted, this.parser, different);
    if (known !== undefined) return known;
    return this.change((state) => register(state, wanted, this.parser, different));
  }

  close(): void {
    this.parser.close();
  }
}
