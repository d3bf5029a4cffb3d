/** The functions that tests call in the same way on a broker, on a cluster and on the Kafka of BLUMFELD_KAFKA. */
import type { checkArguments } from '../lab/arguments.ts';
import type { Explanation, Question } from '../lab/explain.ts';
import type { Faults } from '../lab/faults.ts';
import type { RunningBroker } from '../lab/broker-access.ts';
import type { Laboratory } from '../lab/laboratory.ts';
import type { Message, MessagesOptions, TailOptions } from '../lab/messages.ts';
import type { RecordedRequest } from '../lab/requests/recorded-request.ts';
import type { RequestFilter } from '../lab/requests/request-recorder.ts';
import type { SnapshotStore } from '../lab/snapshots/restorable.ts';
import type { SnapshotInfo } from '../lab/snapshots/snapshot-folder.ts';
import type { InspectionSource } from '../lab/sources/source.ts';
import type { Condition, Met, WaitOptions } from '../lab/waiting/condition.ts';
import { withEarlyRequests } from '../lab/waiting/early-requests.ts';
import type { VirtualClock } from '../world/virtual-clock.ts';
import type { ReportOptions } from '../lab/report.ts';

/** What a broker, a cluster or another Kafka supplies. */
export interface Target extends Pick<TestKafka, 'faults' | 'time' | 'reset' | 'clear' | 'explain' | 'stop'> {
  /** Waits until the brokers show all that their clients have been told is done. */
  settle(topic?: string): Promise<unknown>;
  source(): Promise<InspectionSource>;
  report(options?: ReportOptions): Promise<{ readonly text: string }>;
  /** The running brokers in this process. */
  brokers(): readonly RunningBroker[];
  /** Another Kafka throws NeedsBlumfeld with these arguments. */
  own(what: string, need?: string): OwnTarget;
}

export interface OwnTarget extends Pick<TestKafka, 'requests'> {
  coordinatorOf(groupId: string): Promise<Laboratory>;
  snapshotStore(): Promise<SnapshotStore>;
}

const check = async (...given: Parameters<typeof checkArguments>) =>
  (await import('../lab/arguments.ts')).checkArguments(...given);

export function warn(warning: string | undefined): void {
  if (warning !== undefined) process.emitWarning(warning, 'BlumfeldWarning');
}

const warnOfOptions = async (called: 'messages' | 'tail', options: unknown) =>
  (await import('../lab/waiting/unknown-properties.ts')).findOptionWarnings(called, options).forEach(warn);

/** The functions that `Broker` and `Cluster` share. */
export abstract class TestKafka {
  /** `host:port` of each listener of a broker, or of each broker of a cluster, separated by commas. */
  abstract readonly bootstrapServers: string;
  readonly #target: Target;

  /** @internal */
  protected constructor(target: Target) {
    this.#target = target;
  }

  async #settled(what: string, need?: string, topic?: string): Promise<OwnTarget> {
    const own = this.#target.own(what, need);
    await this.#target.settle(topic);
    return own;
  }

  /** Client requests, the newest last. Recording begins with the first call, or at startup if the option `requests` is true. */
  async requests(filter?: RequestFilter): Promise<readonly RecordedRequest[]> {
    return this.#target.own('requests()', 'recorded requests').requests(filter);
  }

  /**
   * Empties all brokers between two tests. Only the topics that they were started with remain, without records. Clients stay
   * connected.
   */
  async reset(): Promise<void> {
    await this.#target.reset();
  }

  /**
   * Deletes the records between two tests, moves all groups to the end, and removes faults. Offsets go on. Topics, members,
   * producers, schemas and the changelogs of Kafka Streams stay.
   */
  async clear(): Promise<void> {
    await this.#target.clear();
  }

  /** Messages of a topic as consumers get them: committed and decompressed, the newest last. */
  async messages(topic: string, options?: MessagesOptions): Promise<readonly Message[]> {
    await check('messages', topic);
    await warnOfOptions('messages', options);
    await this.#target.settle(topic);
    return (await import('../lab/messages.ts')).readTopicMessages(await this.#target.source(), topic, options);
  }

  /** Yields each message of the topic as soon as consumers can read it, until the loop breaks, the signal aborts, or `stop`. */
  async *tail(topic: string, options?: TailOptions): AsyncGenerator<Message> {
    await Promise.all([check('tail', topic), warnOfOptions('tail', options)]);
    const { tailTopic } = await import('../lab/messages.ts');
    yield* tailTopic(await this.#target.source(), topic, () => this.#target.settle(topic), options);
  }

  /**
   * Resolves when the condition is met: `{ topic: 'orders', messages: 3 }`, `{ group: 'billing', lag: 0 }`, `{ request: 'Produce'
   * }` or a function of your own. After `timeoutMs`, rejects with an error that describes the current state.
   */
  async waitFor<C extends Condition>(condition: C, options?: WaitOptions): Promise<Met<C>> {
    return withEarlyRequests(this.#target.brokers(), condition, async (takeEarlyRequests) => {
      const { isStateCondition, findUnknownPropertyWarnings, findOptionWarnings } = await import(
        '../lab/waiting/unknown-properties.ts'
      );
      findUnknownPropertyWarnings(condition).forEach(warn);
      findOptionWarnings('waitFor', options).forEach(warn);
      if (isStateCondition(condition)) await this.#target.settle();
      const { waitFor } = await import('../lab/waiting.ts');
      return waitFor(await this.#target.source(), condition, { ...options, takeEarlyRequests });
    });
  }

  /** Saves all data under a name, next to the data directory. */
  async snapshot(name: string): Promise<void> {
    await check('snapshot', name);
    await (await (await this.#settled('snapshot()', 'snapshots')).snapshotStore()).snapshot(name);
  }

  /** Restores a snapshot, any number of times. All brokers have to be running. Clients stay connected. */
  async restore(name: string): Promise<void> {
    await check('restore', name);
    await (await this.#target.own('restore()', 'snapshots').snapshotStore()).restore(name);
  }

  /** Snapshots that `restore` accepts, the oldest first. */
  async snapshots(): Promise<readonly SnapshotInfo[]> {
    return (await this.#target.own('snapshots()', 'snapshots').snapshotStore()).snapshots();
  }

  /**
   * Explains why a consumer gets no records, a group keeps rebalancing or a transaction stays open: `{ group: 'billing' }`, `{
   * transactionalId: 'payments' }` or `{ topic: 'orders' }`. The most likely cause comes first.
   */
  async explain(question: Question): Promise<Explanation> {
    await check('explain', question);
    return this.#target.explain(question);
  }

  /**
   * Says why a test may have failed: the injected faults, the races of `worstCase`, the last errors in the recorded requests, and
   * the most likely cause. Empty if there is nothing to report. Never rejects.
   */
  async report(options?: ReportOptions): Promise<string> {
    return (await this.#target.report(options)).text;
  }

  /**
   * Removes members from a group, as if their sessions had expired, and returns their member ids. `member` is a member id, a
   * group instance id or a client id. Default: all members.
   */
  async expel(groupId: string, member?: string): Promise<readonly string[]> {
    await check('expel', groupId);
    return (await (await this.#settled('expel()')).coordinatorOf(groupId)).expel(groupId, member);
  }

  /** Starts a rebalance of the group. Its members stay. Returns their number. */
  async rebalance(groupId: string): Promise<number> {
    await check('rebalance', groupId);
    return (await (await this.#settled('rebalance()')).coordinatorOf(groupId)).rebalance(groupId);
  }

  /**
   * Loses the records of a partition from this offset on, as an unclean leader election does. A batch is lost as a whole. Returns
   * the offset of the next record.
   */
  async truncate(topic: string, partition: number, offset: number): Promise<number> {
    await check('truncate', topic, partition, offset);
    return (await (await this.#settled('truncate()', undefined, topic)).snapshotStore()).truncate({ topic, partition, offset });
  }

  /** Faults to inject, such as `broker.faults.on('Produce').after().disconnect().once()`: once in the whole cluster. */
  get faults(): Faults {
    return this.#target.faults;
  }

  /**
   * The nodes' clock. `await broker.time.advance('7d')` runs everything that is due within that time. The clock also runs by
   * itself, unless the broker was started with `clock: 'virtual'`.
   */
  get time(): VirtualClock {
    return this.#target.time;
  }

  /** Shuts all nodes down cleanly. May be called repeatedly. */
  stop(): Promise<void> {
    return this.#target.stop();
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.stop();
  }
}
