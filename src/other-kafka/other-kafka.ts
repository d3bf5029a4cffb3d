/**
 * Implements the functions of a test fixture on an external Kafka, using only Kafka's protocol. An
 * instance exists only after `guard.ts` has accepted the cluster as one for tests. Before each
 * change, it checks that the cluster still has the marker of fixtures, and that this fixture has
 * the lock.
 */
import type { NewTopic } from '../admin/topic-changes.ts';
import type { Kafka } from '../client/kafka.ts';
import { ByteRateLimiter } from '../client/reader/read-rate.ts';
import { createLowImpactClient } from '../inspect/low-impact-client.ts';
import type { Explanation } from '../inspect/explain/cause.ts';
import type { Question } from '../inspect/explain/question.ts';
import { explainViaKafkaProtocol } from '../inspect/explain/with-kafka.ts';
import { Registry } from '../registry/registry.ts';
import {
  buildIdPreservingRecords,
  selectRecordsMissingFromState,
} from '../registry/schemas/pre-reset-ids.ts';
import { SCHEMAS_TOPIC } from '../wire/topic-name.ts';
import {
  type AdminResourceSnapshot,
  snapshotAdminResources,
  restoreAdminResources,
} from './admin-resources.ts';
import { clearExternalKafka } from './clearing.ts';
import { wipeCluster, waitForTransactionMarkers } from './emptying.ts';
import { type VerifiedThrowawayCluster, buildClusterMarkerName } from './guard.ts';
import { TestDataInventory } from './inventory.ts';
import { fetchFixtureNotes, withoutFixtureNotes, writeFixtureNote } from './notes.ts';
import { type SeedData, captureSeedData, createSeedRestoreError, writeSeedData } from './seed.ts';
import {
  applyFixtureBrokerSettings,
  removeLeftoverSettings,
  removeFixtureBrokerSettings,
} from './settings.ts';
import { ClusterLock, type LockRequester } from './lock.ts';

export interface FixtureRequirements {
  readonly topics: readonly NewTopic[];
  readonly settings: ReadonlyMap<string, string>;
  /** Registers the fixture's schemas and writes its seeds, after each reset. */
  fill(): Promise<void>;
}

interface ClusterSnapshot extends SeedData {
  readonly adminResources: AdminResourceSnapshot;
}

export class OtherKafka {
  readonly kafka: Kafka;
  readonly #lock: ClusterLock;
  // Tracks which data in the cluster comes from tests.
  readonly #inventory: TestDataInventory;
  readonly #requirements: FixtureRequirements;
  readonly #log: LockRequester['log'];
  readonly #initialState: ClusterSnapshot;
  /** The states that `save` has captured, by name, with the time at which they were saved. */
  readonly #snapshotsByName = new Map<
    string,
    { readonly state: ClusterSnapshot; readonly createdMs: number }
  >();
  readonly #printedWarnings = new Set<string>();
  #pendingChange: Promise<unknown> = Promise.resolve();
  /**
   * The warning about clients that the latest reset or restore has interrupted. Empty if there were
   * none.
   */
  interruptedClientsWarning = '';
  /**
   * Counts the resets and restores, and says whether one is replacing the topics right now. Each
   * change assigns a new object, so readers can detect it by identity.
   */
  resetInfo = { resetNumber: 0, isBeingReplaced: false };
  /**
   * The time of the latest reset or clear. `explain` ignores what happened before it, since Kafka
   * keeps the history of deleted groups.
   */
  #lastResetAtMs = 0;
  #clearedRecordCountByTopic: ReadonlyMap<string, number> = new Map();

  private constructor(
    kafka: Kafka,
    lock: ClusterLock,
    inventory: TestDataInventory,
    requirements: FixtureRequirements,
    requester: LockRequester,
    adminResources: AdminResourceSnapshot,
  ) {
    this.#log = requester.log;
    this.kafka = kafka;
    this.#lock = lock;
    this.#inventory = inventory;
    inventory.start();
    this.#requirements = requirements;
    this.#initialState = {
      topics: requirements.topics,
      batches: [],
      groups: [],
      adminResources,
    };
  }

  /**
   * Waits for the lock, and removes what earlier tests have left. Throws SettingsError if the
   * cluster has other data. Call `reset` next, and `release` last.
   */
  static async acquire(
    kafka: Kafka,
    { clusterId, bootstrapServers }: VerifiedThrowawayCluster,
    requirements: FixtureRequirements,
    requester: LockRequester,
  ): Promise<OtherKafka> {
    // Notes, which are stored as quotas of unused client ids, hold the marker of a test cluster,
    // and a ticket for each fixture that has or awaits the lock.
    const markerName = buildClusterMarkerName(clusterId);
    const initialNotes = await fetchFixtureNotes(kafka);
    if (!initialNotes.has(markerName)) await writeFixtureNote(markerName, { value: 1 }, kafka);

    const lock = new ClusterLock(kafka, markerName, requester);
    try {
      await lock.acquire();
      await lock.assertHeldOnAllBrokers();

      // Remove leftover settings before the data is examined, even if the cluster is then refused.
      // A test's short retention would otherwise delete other people's data.
      const removedSettings = await removeLeftoverSettings(kafka);
      if (removedSettings.length > 0) {
        requester.log(`removing what earlier tests have set: ${removedSettings.join(', ')}`);
      }

      const inventory = await TestDataInventory.openIfOnlyTestData(
        kafka,
        lock,
        bootstrapServers,
        requester.log,
      );
      // If the lock was lost during the examination, the wipe would delete the data of another
      // fixture's test.
      await lock.assertHeldOnAllBrokers();
      const unclosedClients = await wipeCluster([], kafka);
      if (unclosedClients.length > 0) {
        requester.log(
          `an earlier test has not closed ${unclosedClients.join(' and ')}, which may disturb this one`,
        );
      }

      await applyFixtureBrokerSettings(requirements.settings, kafka);
      await lock.assertHeldOnAllBrokers();
      const adminResources = await snapshotAdminResources(kafka);
      return new OtherKafka(kafka, lock, inventory, requirements, requester, adminResources);
    } catch (error) {
      await lock.release().catch(() => undefined);
      throw error;
    }
  }

  readonly warnOnce = (message: string): void => {
    if (!this.#printedWarnings.has(message)) this.#log(message);
    this.#printedWarnings.add(message);
  };

  /**
   * A client for inspections. It sends no request that would create a topic, and hides the quotas
   * in which fixtures store their notes.
   */
  get readOnlyKafka(): Kafka {
    const { client: readOnlyKafka } = createLowImpactClient(
      this.kafka,
      new ByteRateLimiter(Number.MAX_SAFE_INTEGER, this.kafka.clock),
    );
    return {
      ...readOnlyKafka,
      sendToAnyBroker: withoutFixtureNotes(readOnlyKafka.sendToAnyBroker),
    };
  }

  /**
   * Waits until the changes that Kafka has acknowledged to clients are visible on all brokers.
   * Throws if this fixture has lost the lock, or the cluster its marker.
   */
  async waitUntilChangesVisible(): Promise<void> {
    // Two round trips are needed. A broker shows a change in its metadata before it has opened the
    // new partitions, but has opened them by the time it shows the next change.
    await this.#lock.assertHeldOnAllBrokers();
    await this.#lock.assertHeldOnAllBrokers();
    await waitForTransactionMarkers(this.kafka);
    await this.#inventory.update();
  }

  reset(): Promise<void> {
    return this.#enqueueChange(async () => {
      await this.#restoreState(this.#initialState);
      await this.#requirements.fill();
    });
  }

  clear(): Promise<void> {
    return this.#enqueueChange(async () => {
      this.#clearedRecordCountByTopic = await clearExternalKafka(this.kafka);
      this.#lastResetAtMs = this.kafka.clock.now();
    });
  }

  async explain(question: Question): Promise<Explanation> {
    await this.waitUntilChangesVisible();
    return explainViaKafkaProtocol(question, this.readOnlyKafka, {
      sinceMs: this.#lastResetAtMs,
      getClearedOffsetSum: (topic) => this.#clearedRecordCountByTopic.get(topic) ?? 0,
    });
  }

  get savedSnapshots(): readonly { readonly name: string; readonly createdMs: number }[] {
    return Array.from(this.#snapshotsByName, ([name, { createdMs }]) => ({ name, createdMs }));
  }

  save(name: string): Promise<void> {
    return this.#enqueueChange(async () => {
      const seedData = await captureSeedData(this.kafka);
      const adminResources = await snapshotAdminResources(this.kafka);
      const state: ClusterSnapshot = { ...seedData, adminResources };
      this.#snapshotsByName.set(name, { state, createdMs: this.kafka.clock.now() });
    });
  }

  restore(name: string): Promise<void> {
    return this.#enqueueChange(async () => {
      const { state } = this.#snapshotsByName.get(name) ?? {};
      if (state === undefined || state.unrestorableReason !== undefined) {
        throw createSeedRestoreError(state?.unrestorableReason ?? 'it was not saved');
      }
      await this.#restoreState(state);
    });
  }

  /** Empties the cluster, removes the fixture's settings, and releases the lock. */
  async release(): Promise<void> {
    try {
      await this.#enqueueChange(async () => {
        await restoreAdminResources(this.#initialState.adminResources, this.kafka);
        const unclosedClients = await wipeCluster([], this.kafka);
        if (unclosedClients.length > 0) {
          this.#log(
            `the test has not closed ${unclosedClients.join(' and ')}, which may create topics and groups again`,
          );
        }

        await this.#inventory.close();
        await removeFixtureBrokerSettings(this.kafka);
        await this.#lock.assertHeldOnAllBrokers();
      });
    } catch (error) {
      await this.#inventory.stop();
      await this.#lock.release().catch(() => undefined);
      throw error;
    }

    await this.#lock.release();
  }

  async #restoreState(state: ClusterSnapshot): Promise<void> {
    const { kafka } = this;
    const createRegistry = () => new Registry({ kafka, formats: [], topic: SCHEMAS_TOPIC });
    // Save the ids of the schemas, and write them back after the wipe, because running serializers
    // cache them.
    const previousSchemaRecords = buildIdPreservingRecords(await createRegistry().readState());

    await restoreAdminResources(state.adminResources, kafka);
    const resetNumber = this.resetInfo.resetNumber + 1;
    this.resetInfo = { resetNumber, isBeingReplaced: true };
    const interruptedClients = await wipeCluster(state.topics, kafka).finally(() => {
      this.resetInfo = { resetNumber, isBeingReplaced: false };
    });
    this.#lastResetAtMs = kafka.clock.now();
    this.#clearedRecordCountByTopic = new Map();

    const previousWarning = this.interruptedClientsWarning;
    const warning = formatInterruptedClientsWarning(interruptedClients);
    this.interruptedClientsWarning = warning;
    if (warning !== '' && warning !== previousWarning) this.#log(warning);

    await this.waitUntilChangesVisible();
    await writeSeedData(state, kafka);

    const registry = createRegistry();
    const missingRecords = selectRecordsMissingFromState(
      await registry.readState(),
      previousSchemaRecords,
    );
    for (const record of missingRecords) {
      await registry.applyChange(() => ({ records: [record], result: undefined }));
    }
  }

  /** Runs the changes one after another. */
  #enqueueChange(applyChange: () => Promise<void>): Promise<void> {
    const changePromise = this.#pendingChange
      .then(() => this.waitUntilChangesVisible())
      .then(applyChange);
    this.#pendingChange = changePromise.catch(() => undefined);
    return changePromise;
  }
}

function formatInterruptedClientsWarning(interruptedClients: readonly string[]): string {
  if (interruptedClients.length === 0) return '';

  return (
    `The reset has interrupted ${interruptedClients.join(' and ')}. On the Kafka of BLUMFELD_KAFKA, such clients may miss records, ` +
    'repeat them or fail. Close them at the end of each test, or use clear().'
  );
}
