/**
 * The functions that tests call in the same way on a broker, on a cluster and on the Kafka of
 * BLUMFELD_KAFKA.
 */
import type { ProducedRecordMetadata } from '../admin/producing.ts';
import { Refusal } from '../wire/refusal.ts';
import { rejectUnknownOptions } from '../basics/unknown-option.ts';
import type { Kafka } from '../client/kafka.ts';
import type { checkArguments } from '../lab/arguments.ts';
import type { Explanation, Question } from '../lab/explain.ts';
import type { Faults } from '../lab/faults.ts';
import type { RunningBroker } from '../lab/broker-access.ts';
import type { Laboratory } from '../lab/laboratory.ts';
import type { Message, MessagesOptions, TailOptions } from '../lab/messages.ts';
import type { ProduceOptions, RecordContent } from '../lab/producing.ts';
import type { RecordedRequest } from '../lab/requests/recorded-request.ts';
import type { RequestFilter } from '../lab/requests/request-recorder.ts';
import type { DataFingerprints, FingerprintScope } from '../lab/snapshots/fingerprints.ts';
import type { SnapshotStore } from '../lab/snapshots/restorable.ts';
import type { SnapshotInfo } from '../lab/snapshots/snapshot-folder.ts';
import type { InspectionSource } from '../lab/sources/source.ts';
import type { Condition, Met, WaitOptions } from '../lab/waiting/condition.ts';
import { withRequestsBufferedWhileLoading } from '../lab/waiting/early-requests.ts';
import type { checkOptions } from '../lab/waiting/unknown-properties.ts';
import { NodeClock } from '../world/node/node-clock.ts';
import type { VirtualClock } from '../world/virtual-clock.ts';
import type { ReportOptions } from '../lab/failure-report.ts';
import type { TopicOptions } from './options.ts';

const SET_UP_SNAPSHOT_NAME = 'before-each';

/**
 * What a broker, a cluster or an external Kafka has to provide for the functions of `TestKafka`.
 */
export interface TestTarget
  extends Pick<TestKafka, 'faults' | 'time' | 'reset' | 'clear' | 'explain' | 'stop'> {
  /** Waits until every change that was acknowledged to a client is visible on the brokers. */
  settle(topic?: string): Promise<unknown>;
  getInspectionSource(): Promise<InspectionSource>;
  /**
   * Runs `change` with a Kafka client that may write. If this member is absent, the client of
   * `getInspectionSource` is used.
   */
  applyChange?<T>(change: (kafka: Kafka) => Promise<T>): Promise<T>;
  /**
   * Saves and restores the data that a test suite's set-up has written. Only an external Kafka
   * needs it, since it has no snapshots.
   */
  readonly setUpStore?: Pick<SnapshotStore, 'snapshot' | 'restore'>;
  report(options?: ReportOptions): Promise<{ readonly text: string }>;
  /** The running brokers in this process. */
  listRunningBrokers(): readonly RunningBroker[];
  /**
   * Returns the functions that need a broker in this process. For an external Kafka, throws
   * NeedsBlumfeld with these arguments.
   */
  requireInProcess(feature: string, requiredCapability?: string): InProcessTarget;
}

export interface InProcessTarget extends Pick<TestKafka, 'requests'> {
  /** Returns the test tools of the broker that coordinates the group. */
  findCoordinator(groupId: string): Promise<Laboratory>;
  getSnapshotStore(): Promise<SnapshotStore>;
}

async function validateArguments(...args: Parameters<typeof checkArguments>): Promise<void> {
  const argumentChecks = await import('../lab/arguments.ts');
  argumentChecks.checkArguments(...args);
}

export function emitBlumfeldWarning(warning: string | undefined): void {
  if (warning !== undefined) process.emitWarning(warning, 'BlumfeldWarning');
}

async function validateOptions(...args: Parameters<typeof checkOptions>): Promise<void> {
  const optionChecks = await import('../lab/waiting/unknown-properties.ts');
  optionChecks.checkOptions(...args);
}

/** Loads nothing, because requests that arrive during a wait would not be recorded. */
export function checkRequestFilter(functionName: string, filter: RequestFilter | undefined): void {
  const names: (keyof RequestFilter)[] = ['api', 'clientId', 'connectionId', 'topic'];
  if (typeof filter === 'object') rejectUnknownOptions(functionName, filter, names);
}

/** The functions that `Broker` and `Cluster` share. */
export abstract class TestKafka {
  /**
   * `host:port` of each listener of a broker, or of each broker of a cluster, separated by commas.
   */
  abstract readonly bootstrapServers: string;
  readonly #target: TestTarget;

  /** @internal */
  protected constructor(target: TestTarget) {
    this.#target = target;
  }

  async #getSettledTarget(
    feature: string,
    requiredCapability?: string,
    topic?: string,
  ): Promise<InProcessTarget> {
    const inProcessTarget = this.#target.requireInProcess(feature, requiredCapability);
    await this.#target.settle(topic);
    return inProcessTarget;
  }

  /**
   * Client requests, the newest last. Recording begins with the first call, or at startup if the
   * option `requests` is true.
   */
  async requests(filter?: RequestFilter): Promise<readonly RecordedRequest[]> {
    checkRequestFilter('requests', filter);
    return this.#target.requireInProcess('requests()', 'recorded requests').requests(filter);
  }

  /**
   * Empties all brokers between two tests. Only the topics that they were started with remain,
   * with only their seeds. Clients stay connected.
   */
  reset(): Promise<void>;
  async reset(...args: readonly unknown[]): Promise<void> {
    refuseSelection('reset', args);
    await this.#target.reset();
  }

  /**
   * Deletes the records between two tests, moves all groups to the end, and removes faults. Offsets
   * go on. Topics, members, producers, schemas and the changelogs of Kafka Streams stay.
   */
  clear(): Promise<void>;
  async clear(...args: readonly unknown[]): Promise<void> {
    refuseSelection('clear', args);
    await this.#target.clear();
  }

  /** Creates a topic, with a number of partitions or the options of an entry in `topics`. */
  async createTopic(name: string, options: TopicOptions = {}): Promise<void> {
    await validateArguments('createTopic', name);

    const { parseBrokerOptions } = await import('./options.ts');
    const { topics } = parseBrokerOptions({ topics: { [name]: options } });
    if (topics[0]?.seed !== undefined) {
      throw new Refusal(
        'invalid',
        `createTopic takes no seed; declare ${name} in the option topics`,
      );
    }

    const { createTopic } = await import('../admin/topic-changes.ts');
    await this.#applyChange(name, (kafka) => createTopic({ name, ...topics[0] }, kafka));
  }

  /** Writes a record to an existing topic, without a client. Faults and ACLs do not apply. */
  async produce(
    topic: string,
    value: RecordContent,
    options?: ProduceOptions,
  ): Promise<ProducedRecordMetadata> {
    await validateArguments('produce', topic);
    await validateOptions('produce', options);

    const { produceTestRecord } = await import('../lab/producing.ts');
    return this.#applyChange(topic, (kafka) => produceTestRecord(kafka, topic, value, options));
  }

  async #applyChange<T>(topic: string, change: (kafka: Kafka) => Promise<T>): Promise<T> {
    await this.#target.settle(topic);
    const { kafka } = await this.#target.getInspectionSource();
    const result = await (this.#target.applyChange?.(change) ?? change(kafka));

    await this.#target.settle(topic);
    return result;
  }

  /** Messages of a topic as consumers get them: committed and decompressed, the newest last. */
  async messages(topic: string, options?: MessagesOptions): Promise<readonly Message[]> {
    await validateArguments('messages', topic);
    await validateOptions('messages', options);

    await this.#target.settle(topic);
    const { readTopicMessages } = await import('../lab/messages.ts');
    return readTopicMessages(await this.#target.getInspectionSource(), topic, options);
  }

  /**
   * Yields each message of the topic as soon as consumers can read it, until the loop breaks, the
   * signal aborts, or `stop`.
   */
  async *tail(topic: string, options?: TailOptions): AsyncGenerator<Message> {
    await Promise.all([validateArguments('tail', topic), validateOptions('tail', options)]);

    const { tailTopic } = await import('../lab/messages.ts');
    const source = await this.#target.getInspectionSource();
    yield* tailTopic(source, topic, () => this.#target.settle(topic), options);
  }

  /**
   * Resolves when the condition is met: `{ topic: 'orders', messages: 3 }`,
   * `{ group: 'billing', lag: 0 }`, `{ request: 'Produce' }` or a function of your own. After
   * `timeoutMs`, rejects with an error that describes the current state.
   */
  async waitFor<C extends Condition>(condition: C, options?: WaitOptions): Promise<Met<C>> {
    return withRequestsBufferedWhileLoading(
      this.#target.listRunningBrokers(),
      condition,
      async (takeEarlyRequests) => {
        const checks = await import('../lab/waiting/unknown-properties.ts');
        checks.checkConditionProperties(condition);
        checks.checkOptions('waitFor', options);

        if (checks.waitsForStateNotEvent(condition)) await this.#target.settle();
        const { waitFor } = await import('../lab/waiting.ts');
        return waitFor(await this.#target.getInspectionSource(), condition, {
          ...options,
          takeEarlyRequests,
        });
      },
    );
  }

  /** Saves all data under a name, next to the data directory. */
  async snapshot(name: string): Promise<void> {
    await validateArguments('snapshot', name);

    const target = await this.#getSettledTarget('snapshot()', 'snapshots');
    const store = await target.getSnapshotStore();
    await store.snapshot(name);
  }

  /**
   * Restores a snapshot, any number of times. All brokers have to be running. Clients stay
   * connected, and an advanced clock is set back.
   */
  async restore(name: string): Promise<void> {
    await validateArguments('restore', name);

    const store = await this.#target.requireInProcess('restore()', 'snapshots').getSnapshotStore();
    await store.restore(name);
  }

  /** Snapshots that `restore` accepts, the oldest first. */
  async snapshots(): Promise<readonly SnapshotInfo[]> {
    const store = await this.#target
      .requireInProcess('snapshots()', 'snapshots')
      .getSnapshotStore();
    return store.snapshots();
  }

  /**
   * Explains why a consumer gets no records, a group keeps rebalancing or a transaction stays open:
   * `{ group: 'billing' }`, `{ transactionalId: 'payments' }` or `{ topic: 'orders' }`. The most
   * likely cause comes first.
   */
  async explain(question: Question): Promise<Explanation> {
    await validateArguments('explain', question);
    await validateOptions('explain', question);
    return this.#target.explain(question);
  }

  /**
   * Says why a test may have failed: the injected faults, the races that `worstCase` has provoked,
   * the last errors in the recorded requests, and the most likely cause. Empty if there is nothing
   * to report. Rejects only for an unknown option.
   */
  async report(options?: ReportOptions): Promise<string> {
    await validateOptions('report', options);
    return (await this.#target.report(options)).text;
  }

  /**
   * Removes members from a group, as if their sessions had expired, and returns their member ids.
   * `member` is a member id, a group instance id or a client id. Default: all members.
   */
  async expel(groupId: string, member?: string): Promise<readonly string[]> {
    await validateArguments('expel', groupId);

    const target = await this.#getSettledTarget('expel()');
    const coordinator = await target.findCoordinator(groupId);
    return coordinator.expel(groupId, member);
  }

  /** Starts a rebalance of the group. Its members stay. Returns their number. */
  async rebalance(groupId: string): Promise<number> {
    await validateArguments('rebalance', groupId);

    const target = await this.#getSettledTarget('rebalance()');
    const coordinator = await target.findCoordinator(groupId);
    return coordinator.rebalance(groupId);
  }

  /**
   * Loses the records of a partition from this offset on, as an unclean leader election does. A
   * batch is lost as a whole. Returns the offset of the next record.
   */
  async truncate(topic: string, partition: number, offset: number): Promise<number> {
    await validateArguments('truncate', topic, partition, offset);

    const target = await this.#getSettledTarget('truncate()', undefined, topic);
    const store = await target.getSnapshotStore();
    return store.truncate({ topic, partition, offset });
  }

  /**
   * Faults to inject, such as `broker.faults.on('Produce').after().disconnect().once()`. In a
   * cluster, the brokers share them, so `once()` means once in the whole cluster.
   */
  get faults(): Faults {
    return this.#target.faults;
  }

  /**
   * The nodes' clock. `await broker.time.advance('7d')` runs everything that is due within that
   * time. The clock also runs by itself, unless the broker was started with `clock: 'virtual'`.
   */
  get time(): VirtualClock {
    return this.#target.time;
  }

  /**
   * @internal The real time. It is read in the broker's thread, because a test runner may have
   * replaced the clock in the thread of the tests.
   */
  getMachineTimeMs(): number {
    return new NodeClock().now();
  }

  /** @internal */
  async fingerprintData(scope: FingerprintScope): Promise<DataFingerprints> {
    if (scope === 'contents') await this.#target.settle();
    const { fingerprintData } = await import('../lab/snapshots/fingerprints.ts');
    return fingerprintData(await this.#target.getInspectionSource(), scope);
  }

  /** @internal */
  async saveSetUpData(): Promise<void> {
    await this.undoTestControls();
    await (this.#target.setUpStore ?? this).snapshot(SET_UP_SNAPSHOT_NAME);
  }

  /** @internal */
  async restoreSetUpData(): Promise<void> {
    // Undo faults first. A request that a fault holds would write to the restored topics.
    await this.undoTestControls();
    await (this.#target.setUpStore ?? this).restore(SET_UP_SNAPSHOT_NAME);
  }

  /** @internal Removes faults and recorded requests, and sets the clock back. */
  protected abstract undoTestControls(): Promise<void>;

  /** Shuts all nodes down cleanly. May be called repeatedly. */
  stop(): Promise<void> {
    return this.#target.stop();
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.stop();
  }
}

/**
 * Whoever passes a topic or options expects that other topics stay. The context that a test runner
 * passes to a hook is an instance of its own class, or a function.
 */
function refuseSelection(functionName: string, [argument]: readonly unknown[]): void {
  const isSelection = ['String', 'Array', 'Object'].includes(
    (argument as object | null | undefined)?.constructor?.name ?? '',
  );
  if (!isSelection) return;

  throw new Refusal(
    'invalid',
    `${functionName} takes no arguments, and empties all topics; write ${functionName}()`,
  );
}
