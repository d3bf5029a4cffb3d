/**
 * The functions of a fixture for another Kafka, only with Kafka's protocol. An object exists only after the guard has accepted
 * the cluster, and each function first checks that the cluster is still marked, and that this fixture has the lock.
 */
import type { NewTopic } from '../admin/topic-changes.ts';
import type { Kafka } from '../client/kafka.ts';
import { ByteRateLimiter } from '../client/reader/read-rate.ts';
import { createLowImpactClient } from '../inspect/careful-kafka.ts';
import type { Explanation } from '../inspect/explain/cause.ts';
import type { Question } from '../inspect/explain/question.ts';
import { explainWithKafka } from '../inspect/explain/with-kafka.ts';
import { Registry } from '../registry/registry.ts';
import { formerRecords, missingOf } from '../registry/schemas/former-ids.ts';
import { SCHEMAS_TOPIC } from '../wire/topic-name.ts';
import { type Administered, administeredIn, restoreAdministered } from './administered.ts';
import { clearIn } from './clearing.ts';
import { empty, transactionsEnded } from './emptying.ts';
import { type Accepted, markOf, oldMarkOf } from './guard.ts';
import { Inventory } from './inventory.ts';
import { notesOf, removeNote, withoutNotes, writeNote } from './notes.ts';
import { type Seed, seedIn, seedNeedsBlumfeld, writeSeed } from './seed.ts';
import { applySettings, removeLeftSettings, removeSettings } from './settings.ts';
import { Lock, ticketsIn, type Waiter } from './lock.ts';

export interface Wanted {
  readonly topics: readonly NewTopic[];
  readonly settings: ReadonlyMap<string, string>;
  /** Registers the schemas of the fixture after each reset. */
  registerSchemas(): Promise<void>;
}

interface State extends Seed {
  readonly administered: Administered;
}

export class OtherKafka {
  readonly kafka: Kafka;
  readonly #lock: Lock;
  readonly #inventory: Inventory;
  readonly #wanted: Wanted;
  readonly #say: Waiter['say'];
  readonly #start: State;
  /** By name, with the time at which they were saved. */
  readonly #saved = new Map<string, { readonly state: State; readonly createdMs: number }>();
  #changing: Promise<unknown> = Promise.resolve();
  /** What the latest reset has done to clients that were still at work. Empty if there were none. */
  disturbance = '';
  /** The time of the latest reset or clear. Kafka keeps the history of deleted groups. */
  #sinceMs = 0;
  #cleared: ReadonlyMap<string, number> = new Map();

  private constructor(
    kafka: Kafka,
    lock: Lock,
    inventory: Inventory,
    wanted: Wanted,
    waiter: Waiter,
    administered: Administered,
  ) {
    this.#say = waiter.say;
    this.kafka = kafka;
    this.#lock = lock;
    this.#inventory = inventory;
    inventory.start();
    this.#wanted = wanted;
    this.#start = { topics: wanted.topics, batches: [], groups: [], administered };
  }

  /**
   * Waits for the lock, and removes what earlier tests have left. Throws SettingsError if the cluster has other data.
   * Call `reset` next, and `leave` last.
   */
  static async take(
    kafka: Kafka,
    { clusterId, bootstrapServers }: Accepted,
    wanted: Wanted,
    waiter: Waiter,
  ): Promise<OtherKafka> {
    if (!(await notesOf(kafka)).has(markOf(clusterId))) await writeNote(markOf(clusterId), { value: 1 }, kafka);
    const lock = new Lock(kafka, markOf(clusterId), waiter);
    try {
      await lock.acquire();
      await lock.confirm();
      const notes = await notesOf(kafka);
      // A waiting fixture of 1.0.0 would fail without its mark.
      if (notes.has(oldMarkOf(clusterId)) && ticketsIn(notes).length === 1) await removeNote(oldMarkOf(clusterId), kafka);
      // Also before a refusal, because the short retention of a test would delete other data.
      const removed = await removeLeftSettings(kafka);
      if (removed.length > 0) waiter.say(`removing what earlier tests have set: ${removed.join(', ')}`);
      const inventory = await Inventory.examine(kafka, lock, bootstrapServers, waiter.say);
      await lock.confirm();
      const left = await empty([], kafka);
      if (left.length > 0) waiter.say(`an earlier test has not closed ${left.join(' and ')}, which may disturb this one`);
      await applySettings(wanted.settings, kafka);
      await lock.confirm();
      return new OtherKafka(kafka, lock, inventory, wanted, waiter, await administeredIn(kafka));
    } catch (error) {
      await lock.release().catch(() => undefined);
      throw error;
    }
  }

  /** Sends no request that would create a topic. */
  get reader(): Kafka {
    const { client: careful } = createLowImpactClient(this.kafka, new ByteRateLimiter(Number.MAX_SAFE_INTEGER, this.kafka.clock));
    return { ...careful, sendToAnyBroker: withoutNotes(careful.sendToAnyBroker) };
  }

  /** Waits until all brokers show what clients have been told is done. Throws if the cluster must not be changed any more. */
  async settle(): Promise<void> {
    // A broker shows a change in its metadata first, and has opened the new partitions when it shows the next one.
    await this.#lock.confirm();
    await this.#lock.confirm();
    await transactionsEnded(this.kafka);
    await this.#inventory.update();
  }

  reset(): Promise<void> {
    return this.#change(async () => {
      await this.#returnTo(this.#start);
      await this.#wanted.registerSchemas();
    });
  }

  clear(): Promise<void> {
    return this.#change(async () => {
      this.#cleared = await clearIn(this.kafka);
      this.#sinceMs = this.kafka.clock.now();
    });
  }

  async explain(question: Question): Promise<Explanation> {
    await this.settle();
    return explainWithKafka(question, this.reader, {
      sinceMs: this.#sinceMs,
      getClearedOffsetSum: (topic) => this.#cleared.get(topic) ?? 0,
    });
  }

  get saved(): readonly { readonly name: string; readonly createdMs: number }[] {
    return Array.from(this.#saved, ([name, { createdMs }]) => ({ name, createdMs }));
  }

  save(name: string): Promise<void> {
    return this.#change(async () => {
      const state = { ...(await seedIn(this.kafka)), administered: await administeredIn(this.kafka) };
      this.#saved.set(name, { state, createdMs: this.kafka.clock.now() });
    });
  }

  restore(name: string): Promise<void> {
    return this.#change(async () => {
      const { state } = this.#saved.get(name) ?? {};
      if (state === undefined || state.obstacle !== undefined) throw seedNeedsBlumfeld(state?.obstacle ?? 'it was not saved');
      await this.#returnTo(state);
    });
  }

  /** Leaves the cluster empty, and gives it back. */
  async leave(): Promise<void> {
    try {
      await this.#change(async () => {
        await restoreAdministered(this.#start.administered, this.kafka);
        const left = await empty([], this.kafka);
        if (left.length > 0) this.#say(`the test has not closed ${left.join(' and ')}, which may create topics and groups again`);
        await this.#inventory.close();
        await removeSettings(this.kafka);
        await this.#lock.confirm();
      });
    } catch (error) {
      await this.#inventory.stop();
      await this.#lock.release().catch(() => undefined);
      throw error;
    }
    await this.#lock.release();
  }

  async #returnTo(state: State): Promise<void> {
    const { kafka } = this;
    const schemas = () => new Registry({ kafka, formats: [], topic: SCHEMAS_TOPIC });
    // Serializers cache the ids of schemas.
    const former = formerRecords(await schemas().current());
    await restoreAdministered(state.administered, kafka);
    const disturbed = await empty(state.topics, kafka);
    this.#sinceMs = kafka.clock.now();
    this.#cleared = new Map();
    const before = this.disturbance;
    this.disturbance =
      disturbed.length === 0
        ? ''
        : `The reset has interrupted ${disturbed.join(' and ')}. On the Kafka of BLUMFELD_KAFKA, such clients may miss records, ` +
          'repeat them or fail. Close them at the end of each test, or use clear().';
    if (this.disturbance !== '' && this.disturbance !== before) this.#say(this.disturbance);
    await this.settle();
    await writeSeed(state, kafka);
    const registry = schemas();
    for (const record of missingOf(await registry.current(), former))
      await registry.change(() => ({ records: [record], answer: undefined }));
  }

  /** Runs the changes one after another. */
  #change(act: () => Promise<void>): Promise<void> {
    const done = this.#changing.then(() => this.settle()).then(act);
    this.#changing = done.catch(() => undefined);
    return done;
  }
}
