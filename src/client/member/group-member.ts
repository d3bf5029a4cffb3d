/**
 * Reads topics as a member of a group, in either protocol. Commits offsets only for records that the caller has written out.
 * Heartbeats and commits continue while the caller writes.
 */
import { Refusal } from '../../wire/refusal.ts';
import type { Kafka } from '../kafka.ts';
import type { TopicPartition } from '../partition-offsets.ts';
import type { ReaderOptions } from '../reader/assigned-partition.ts';
import { PartitionReader } from '../reader/partition-reader.ts';
import { Alarm } from './alarm.ts';
import { ClassicMembership, type ClassicOptions } from './classic-membership.ts';
import { ConsumerMembership, type ConsumerProtocolOptions } from './consumer-membership.ts';
import type { Group, Membership } from './group.ts';
import { OwnedPartitions, type Write } from './owned-partitions.ts';
import { Subscription, type SubscriptionOptions } from './subscription.ts';

export interface MemberOptions extends SubscriptionOptions, ClassicOptions, ConsumerProtocolOptions {
  readonly groupId: string;
  readonly reader: ReaderOptions;
  /** Default: classic. */
  readonly protocol?: 'classic' | 'consumer' | undefined;
  /** Makes the member static. */
  readonly instanceId?: string | undefined;
  /** How long a rebalance waits for this member: `max.poll.interval.ms`. */
  readonly rebalanceTimeoutMs?: number | undefined;
  /** `max.poll.records`. A rebalance waits until so many records are written out. */
  readonly recordsAtOnce?: number | undefined;
  /** With Infinity, nothing is committed. */
  readonly commitIntervalMs?: number | undefined;
  /** How long the last commit may take. */
  readonly timeoutMs?: number | undefined;
  readonly warn?: ((text: string) => void) | undefined;
  /** Gets all partitions of the member after each change. */
  readonly onAssignment?: ((partitions: readonly TopicPartition[]) => void) | undefined;
}

const REBALANCE_TIMEOUT_MS = 300_000;
const RECORDS_AT_ONCE = 500;
const CLOSE_TIMEOUT_MS = 30_000;
/** Shorter than in Java, because people watch the lag. An offset that has not changed is not committed again. */
const COMMIT_INTERVAL_MS = 1000;
/** An interval of 0 would keep an idle member busy. */
const LEAST_COMMIT_INTERVAL_MS = 50;
/** How long `stop` waits for a blocked output. */
const LAST_WRITE_MS = 3000;
/** If the coordinator does not answer, it removes the member at the end of its session. */
const LEAVE_MS = 3000;

export class GroupMember {
  readonly #o: MemberOptions;
  readonly #group: Group;
  readonly #reader: PartitionReader;
  readonly #subscription: Subscription;
  readonly #owned: OwnedPartitions;
  readonly #membership: Membership;
  readonly #stopped = new AbortController();
  readonly #ended = new AbortController();
  readonly #failures: unknown[] = [];

  constructor(kafka: Kafka, o: MemberOptions) {
    this.#o = o;
    const group: Group = {
      kafka,
      groupId: o.groupId,
      instanceId: o.instanceId ?? null,
      rebalanceTimeoutMs: o.rebalanceTimeoutMs ?? REBALANCE_TIMEOUT_MS,
      signal: this.#ended.signal,
      spawn: (task) => void task.catch((thrown: unknown) => this.#fail(thrown)),
      warn: o.warn ?? (() => undefined),
    };
    this.#group = group;
    this.#reader = new PartitionReader(kafka, { ...o.reader, keepsTopicIds: o.protocol === 'consumer' });
    this.#subscription = new Subscription(group, o);
    this.#owned = new OwnedPartitions(group, {
      reader: this.#reader,
      recordsAtOnce: o.recordsAtOnce ?? RECORDS_AT_ONCE,
      commits: o.commitIntervalMs !== Infinity,
      membership: () => this.#membership,
      onAssignment: o.onAssignment,
    });
    const Protocol = o.protocol === 'consumer' ? ConsumerMembership : ClassicMembership;
    this.#membership = new Protocol(group, o, this.#subscription, this.#owned);
  }

  /** Ends `read` after the records that are being written. */
  stop(): void {
    this.#stopped.abort();
  }

  /**
   * Passes records to `write` until `stop` is called. Then commits, and leaves the group. Waits for unavailable brokers without a
   * limit. Throws what `write` throws, or a Refusal if the cluster refuses the member or the last commit.
   */
  async read(write: Write): Promise<void> {
    const { kafka, groupId, spawn, warn } = this.#group;
    const { signal } = this.#stopped;
    if (signal.aborted) return;
    spawn(this.#takePart());
    spawn(this.#commitPeriodically());
    const reading = this.#owned.read(write, signal).catch((thrown: unknown) => this.#fail(thrown));
    void reading.then(() => this.stop());
    await new Alarm(kafka.clock).sleep(Infinity, signal);
    if (!(await this.#endsWithin(LAST_WRITE_MS, reading)))
      warn(`The output is blocked, so group ${groupId} will read the last records again`);
    this.#reader.close();
    const { timeoutMs = CLOSE_TIMEOUT_MS } = this.#o;
    const committing = this.#owned.commit(timeoutMs).catch((thrown: unknown) => this.#fail(thrown));
    if (!(await this.#endsWithin(timeoutMs, committing)))
      this.#fail(new Refusal('unavailable', `The coordinator of group ${groupId} did not answer the last commit`));
    this.#ended.abort();
    const leaving = new AbortController();
    await this.#endsWithin(LEAVE_MS, this.#membership.leave(leaving.signal));
    leaving.abort();
    if (this.#failures.length > 0) throw this.#failures[0];
  }

  /** Tasks that the end of the member interrupts have not failed. */
  #fail(thrown: unknown): void {
    if (!this.#ended.signal.aborted) this.#failures.push(thrown);
    this.stop();
  }

  async #takePart(): Promise<void> {
    await this.#subscription.refresh();
    if (this.#stopped.signal.aborted) return;
    this.#group.spawn(this.#subscription.watch(() => this.#membership.onMetadata()));
    await this.#membership.run();
  }

  async #commitPeriodically(): Promise<void> {
    const { signal } = this.#stopped;
    const intervalMs = Math.max(this.#o.commitIntervalMs ?? COMMIT_INTERVAL_MS, LEAST_COMMIT_INTERVAL_MS);
    const interval = new Alarm(this.#group.kafka.clock);
    for (;;) {
      await interval.sleep(intervalMs, signal);
      if (signal.aborted) return;
      await this.#owned.tryToCommit(0);
    }
  }

  /** Ignores a failure of the task. */
  async #endsWithin(ms: number, task: Promise<void>): Promise<boolean> {
    const alarm = new Alarm(this.#group.kafka.clock);
    let hasEnded = false;
    const onEnd = (): void => {
      hasEnded = true;
      alarm.ring();
    };
    task.then(onEnd, onEnd);
    await alarm.sleep(ms);
    return hasEnded;
  }
}
