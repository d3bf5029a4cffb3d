/**
 * Reads topics as a member of a group, in either protocol. Commits offsets only for records that
 * the caller has written out. Heartbeats and commits continue while the caller writes.
 */
import { Refusal } from '../../wire/refusal.ts';
import type { Kafka } from '../kafka.ts';
import type { TopicPartition } from '../partition-offsets.ts';
import type { ReaderOptions } from '../reader/assigned-partition.ts';
import { PartitionReader } from '../reader/partition-reader.ts';
import { WakeableSleeper } from './wakeable-sleeper.ts';
import { ClassicMembership, type ClassicProtocolOptions } from './classic-membership.ts';
import { ConsumerMembership, type ConsumerProtocolOptions } from './consumer-membership.ts';
import type { GroupContext, Membership } from './group.ts';
import { OwnedPartitions, type RecordSink } from './owned-partitions.ts';
import { Subscription, type SubscriptionOptions } from './subscription.ts';

export interface GroupMemberOptions
  extends SubscriptionOptions,
    ClassicProtocolOptions,
    ConsumerProtocolOptions {
  readonly groupId: string;
  readonly reader: ReaderOptions;
  /** Default: classic. */
  readonly protocol?: 'classic' | 'consumer' | undefined;
  /** Makes the member static. */
  readonly instanceId?: string | undefined;
  /** How long a rebalance waits for this member: `max.poll.interval.ms`. */
  readonly rebalanceTimeoutMs?: number | undefined;
  /**
   * `max.poll.records`: the most records in one call of `write`. A rebalance waits for the call
   * that is in progress.
   */
  readonly maxPollRecords?: number | undefined;
  /** The time between commits. With Infinity, nothing is committed. */
  readonly commitIntervalMs?: number | undefined;
  /** How long the final commit after `stop` may take. */
  readonly timeoutMs?: number | undefined;
  readonly warn?: ((text: string) => void) | undefined;
  /** Gets all partitions of the member after each change. */
  readonly onAssignment?: ((partitions: readonly TopicPartition[]) => void) | undefined;
}

const REBALANCE_TIMEOUT_MS = 300_000;
const DEFAULT_MAX_POLL_RECORDS = 500;
const CLOSE_TIMEOUT_MS = 30_000;
/**
 * The default commit interval is shorter than in Java's consumer, so that people who watch the
 * group's lag see progress. An offset that has not changed is not committed again.
 */
const COMMIT_INTERVAL_MS = 1000;
/** The lower limit for `commitIntervalMs`. An interval of 0 would keep an idle member busy. */
const MIN_COMMIT_INTERVAL_MS = 50;
/**
 * How long `read` waits after `stop` for a `write` that is in progress, for example to a blocked
 * pipe.
 */
const FINAL_WRITE_TIMEOUT_MS = 3000;
/**
 * How long to wait for the response when leaving the group. If the coordinator does not answer, it
 * removes the member at the end of its session anyway.
 */
const LEAVE_TIMEOUT_MS = 3000;

export class GroupMember {
  readonly #options: GroupMemberOptions;
  readonly #group: GroupContext;
  readonly #reader: PartitionReader;
  readonly #subscription: Subscription;
  readonly #ownedPartitions: OwnedPartitions;
  readonly #membership: Membership;
  readonly #stopController = new AbortController();
  readonly #shutdownController = new AbortController();
  readonly #failures: unknown[] = [];

  constructor(kafka: Kafka, options: GroupMemberOptions) {
    this.#options = options;
    const group: GroupContext = {
      kafka,
      groupId: options.groupId,
      instanceId: options.instanceId ?? null,
      rebalanceTimeoutMs: options.rebalanceTimeoutMs ?? REBALANCE_TIMEOUT_MS,
      signal: this.#shutdownController.signal,
      runInBackground: (task) => void task.catch((error: unknown) => this.#fail(error)),
      warn: options.warn ?? (() => undefined),
    };
    this.#group = group;

    this.#reader = new PartitionReader(kafka, {
      ...options.reader,
      // The protocol `consumer` assigns partitions by topic id, so the reader must not switch to a
      // new topic of the same name.
      keepsTopicIds: options.protocol === 'consumer',
    });
    this.#subscription = new Subscription(group, options);
    this.#ownedPartitions = new OwnedPartitions(group, {
      reader: this.#reader,
      maxPollRecords: options.maxPollRecords ?? DEFAULT_MAX_POLL_RECORDS,
      shouldCommit: options.commitIntervalMs !== Infinity,
      getMembership: () => this.#membership,
      onAssignment: options.onAssignment,
    });

    const MembershipClass =
      options.protocol === 'consumer' ? ConsumerMembership : ClassicMembership;
    this.#membership = new MembershipClass(
      group,
      options,
      this.#subscription,
      this.#ownedPartitions,
    );
  }

  /** Ends `read` after the records that are being written. */
  stop(): void {
    this.#stopController.abort();
  }

  /**
   * Passes records to `write` until `stop` is called. Then commits, and leaves the group. Waits for
   * unavailable brokers without a limit. Throws what `write` throws, or a Refusal if the cluster
   * refuses the member or the last commit.
   */
  async read(write: RecordSink): Promise<void> {
    const { kafka, groupId, runInBackground, warn } = this.#group;
    const { signal } = this.#stopController;
    if (signal.aborted) return;

    runInBackground(this.#runMembership());
    runInBackground(this.#commitPeriodically());
    const readTask = this.#ownedPartitions
      .read(write, signal)
      .catch((error: unknown) => this.#fail(error));
    void readTask.then(() => this.stop());

    // Waits for `stop`.
    await new WakeableSleeper(kafka.clock).sleep(Infinity, signal);
    const hasFinishedWriting = await this.#settlesWithin(FINAL_WRITE_TIMEOUT_MS, readTask);
    if (!hasFinishedWriting) {
      warn(`The output is blocked, so group ${groupId} will read the last records again`);
    }
    this.#reader.close();

    // The commit comes first, because the coordinator rejects that of a member that has left.
    const { timeoutMs = CLOSE_TIMEOUT_MS } = this.#options;
    const commitTask = this.#ownedPartitions
      .commit(timeoutMs)
      .catch((error: unknown) => this.#fail(error));
    const hasCommitSettled = await this.#settlesWithin(timeoutMs, commitTask);
    if (!hasCommitSettled) {
      const message = `The coordinator of group ${groupId} did not answer the last commit`;
      this.#fail(new Refusal('unavailable', message));
    }

    this.#shutdownController.abort();
    const leaveController = new AbortController();
    await this.#settlesWithin(LEAVE_TIMEOUT_MS, this.#membership.leave(leaveController.signal));
    leaveController.abort();

    if (this.#failures.length > 0) throw this.#failures[0];
  }

  /**
   * Records the failure of a task and stops the member. Errors after the shutdown are ignored,
   * because the shutdown itself interrupts the tasks.
   */
  #fail(error: unknown): void {
    if (!this.#shutdownController.signal.aborted) this.#failures.push(error);
    this.stop();
  }

  async #runMembership(): Promise<void> {
    await this.#subscription.refresh();
    if (this.#stopController.signal.aborted) return;

    this.#group.runInBackground(this.#subscription.watch(() => this.#membership.onMetadata()));
    await this.#membership.run();
  }

  async #commitPeriodically(): Promise<void> {
    const { signal } = this.#stopController;
    const intervalMs = Math.max(
      this.#options.commitIntervalMs ?? COMMIT_INTERVAL_MS,
      MIN_COMMIT_INTERVAL_MS,
    );
    const sleeper = new WakeableSleeper(this.#group.kafka.clock);

    for (;;) {
      await sleeper.sleep(intervalMs, signal);
      if (signal.aborted) return;
      // A timeout of 0 ms: a commit that fails is left to the next interval.
      await this.#ownedPartitions.tryToCommit(0);
    }
  }

  /** Returns whether the task resolves or rejects within `timeoutMs`. Its error is ignored. */
  async #settlesWithin(timeoutMs: number, task: Promise<void>): Promise<boolean> {
    const sleeper = new WakeableSleeper(this.#group.kafka.clock);
    let hasEnded = false;
    const onEnd = (): void => {
      hasEnded = true;
      sleeper.wake();
    };

    task.then(onEnd, onEnd);
    await sleeper.sleep(timeoutMs);
    return hasEnded;
  }
}
