/**
 * Replicates partitions between brokers and maintains their ISRs. There is one fetcher per leader. ISR changes of all partitions
 * are sent together, in one AlterPartition request at a time (KIP-497).
 *
 * Source: Apache Kafka's ReplicaManager, ReplicaFetcherManager and DefaultAlterPartitionManager.
 */
import type { ApiTypes } from '../wire/generated/apis.ts';
import type { AlterPartitionResponse } from '../wire/generated/alter-partition.ts';
import { ErrorCode } from '../wire/generated/errors.ts';
import { groupedBy } from '../basics/grouped-by.ts';
import type { Clock, Timer } from '../world/clock.ts';
import type { FetchedPartition } from './fetch-sessions.ts';
import type { IsrProposal } from './in-sync-set.ts';
import { nearestReplica, type RackClient } from './nearest-replica.ts';
import type { Partition, ReplicaControl } from './partition.ts';
import { type LeaderEndPoint, ReplicaFetcher, type ReplicaFetcherOptions } from './replica-fetcher.ts';
import { partitionName } from '../wire/topic-name.ts';

/** One of this broker's two replication throttles: as leader or as follower. */
export interface Throttle {
  /** Whether the throttle applies to this broker's replica of the partition. */
  holds(topic: string, index: number): boolean;
  record(bytes: number): void;
  readonly isExceeded: boolean;
}

export interface ReplicationOptions extends Omit<ReplicaFetcherOptions, 'leader' | 'mayFetch' | 'onBytes'> {
  readonly maxLagMs: number;
  isEligible(brokerId: number, brokerEpoch: number): boolean;
  /** Returns the rack of a broker. Undefined unless consumers read from the nearest replica. */
  readonly rackOf?: ((brokerId: number) => string | null) | undefined;
  readonly throttles: { readonly leader: Throttle; readonly follower: Throttle };
  /** Returns undefined if the broker is unknown or fenced. */
  leaderAt(brokerId: number): LeaderEndPoint | undefined;
  /** Resolves with undefined, after a delay, if no controller responds. */
  alterPartition(request: ApiTypes['alterPartition']['requestDraft']): Promise<AlterPartitionResponse | undefined>;
  /**
   * Called when appends with acks=all are blocked by an outage of the controllers: they wait for lagging replicas that only a
   * controller can remove from the ISR. Called once per outage, with the ids of the lagging brokers by partition.
   */
  onStuck?(missing: ReadonlyMap<string, readonly number[]>): void;
}

interface Proposed {
  readonly partition: Partition;
  readonly proposal: IsrProposal;
}

/** After any other error, the controller may have recorded the proposal. The metadata log then contains the change. */
const NOT_RECORDED: ReadonlySet<number> = new Set([ErrorCode.INELIGIBLE_REPLICA, ErrorCode.OPERATION_NOT_ATTEMPTED]);

/** After these errors, the metadata log brings a newer state of the partition, so the proposal is not repeated. */
const OUTDATED: ReadonlySet<number> = new Set([
  ErrorCode.UNKNOWN_TOPIC_OR_PARTITION,
  ErrorCode.UNKNOWN_TOPIC_ID,
  ErrorCode.FENCED_LEADER_EPOCH,
  ErrorCode.INVALID_UPDATE_VERSION,
  ErrorCode.INVALID_REQUEST,
  ErrorCode.NEW_LEADER_ELECTED,
]);

/** A controller election takes less time than this. */
const STUCK_AFTER_MS = 2000;

export class Replication implements ReplicaControl {
  readonly clock: Clock;
  readonly maxLagMs: number;
  readonly #o: ReplicationOptions;
  readonly #fetchers = new Map<number, ReplicaFetcher>();
  /** The leader from which each partition is fetched, and the leader epoch. */
  readonly #leaders = new Map<Partition, { readonly id: number; readonly epoch: number }>();
  readonly #led = new Set<Partition>();
  /** Proposals that have not been sent yet. */
  #proposed = new Map<Partition, IsrProposal>();
  /** Proposals that the next sweep repeats. Their partitions can propose nothing else until they have a result. */
  readonly #undecided: Proposed[] = [];
  #sending = false;
  /** Time of the first proposal that received no response. Infinity once the outage has been reported. */
  #unansweredSinceMs: number | undefined;
  #sweep: Timer | undefined;
  #isStopped = false;

  constructor(o: ReplicationOptions) {
    this.#o = o;
    this.clock = o.clock;
    this.maxLagMs = o.maxLagMs;
  }

  isEligible = (brokerId: number, brokerEpoch: number): boolean => this.#o.isEligible(brokerId, brokerEpoch);

  /** Whether consumers read from followers. Followers then need each new high watermark immediately. */
  get servesConsumers(): boolean {
    return this.#o.rackOf !== undefined;
  }

  /** The broker from which the consumer should read instead of this leader. Undefined if there is none. */
  nearestTo(client: RackClient, partition: Partition, fetchOffset: number): number | undefined {
    const { rackOf } = this.#o;
    return rackOf && nearestReplica(partition, fetchOffset, client, rackOf);
  }

  /** In-sync followers are never throttled, because they would drop out of the ISR. */
  isHeldBack({ isr, topic, index }: Partition, followerId: number): boolean {
    const { leader } = this.#o.throttles;
    return !isr.includes(followerId) && leader.holds(topic, index) && leader.isExceeded;
  }

  sent({ topic, index }: Pick<FetchedPartition, 'topic' | 'index'>, bytes: number): void {
    const { leader } = this.#o.throttles;
    if (topic !== undefined && leader.holds(topic, index)) leader.record(bytes);
  }

  /** Must be called when the partition is created on this broker, and after each change of its leader or replicas. */
  update(partition: Partition): void {
    if (this.#isStopped) return;
    const { leaderId, leaderEpoch } = partition;
    if (partition.isLeader) {
      this.#unfollow(partition);
      if (partition.replicas.length > 1) this.#led.add(partition);
      else this.#led.delete(partition);
      this.#planSweep();
      return;
    }
    this.#led.delete(partition);
    const followed = this.#leaders.get(partition);
    // If only the ISR has changed, the fetcher is not affected.
    if (followed?.id === leaderId && followed.epoch === leaderEpoch && partition.failure === ErrorCode.NONE) return;
    this.#unfollow(partition);
    const leader = leaderId < 0 || leaderId === this.#o.nodeId ? undefined : this.#fetcherFrom(leaderId);
    if (leader === undefined || partition.failure !== ErrorCode.NONE) return;
    this.#leaders.set(partition, { id: leaderId, epoch: leaderEpoch });
    leader.follow(partition);
  }

  /** Must be called when the partition was removed from this broker, or its disk has failed. */
  drop(partition: Partition): void {
    this.#led.delete(partition);
    this.#proposed.delete(partition);
    this.#unfollow(partition);
  }

  /** Restarts the fetches from a broker that was fenced or unfenced, or has a new address. */
  async brokerChanged(brokerId: number): Promise<void> {
    const fetcher = this.#fetchers.get(brokerId);
    this.#fetchers.delete(brokerId);
    const followed = [...this.#leaders].filter(([, { id }]) => id === brokerId).map(([partition]) => partition);
    for (const partition of followed) this.#leaders.delete(partition);
    await fetcher?.stop();
    for (const partition of followed) this.update(partition);
  }

  async stop(): Promise<void> {
    this.#isStopped = true;
    this.#sweep?.cancel();
    await Promise.all([...this.#fetchers.values()].map((fetcher) => fetcher.stop()));
    this.#fetchers.clear();
  }

  #unfollow(partition: Partition): void {
    const leader = this.#leaders.get(partition);
    if (leader === undefined) return;
    this.#leaders.delete(partition);
    this.#fetchers.get(leader.id)?.forget(partition);
  }

  #fetcherFrom(brokerId: number): ReplicaFetcher | undefined {
    const known = this.#fetchers.get(brokerId);
    if (known !== undefined) return known;
    const leader = this.#o.leaderAt(brokerId);
    if (leader === undefined) return undefined;
    const { follower } = this.#o.throttles;
    const fetcher = new ReplicaFetcher({
      ...this.#o,
      leader,
      mayFetch: ({ isr, topic, index }) => isr.includes(this.#o.nodeId) || !follower.holds(topic, index) || !follower.isExceeded,
      onBytes: ({ topic, index }, bytes) => {
        if (follower.holds(topic, index)) follower.record(bytes);
      },
    });
    this.#fetchers.set(brokerId, fetcher);
    return fetcher;
  }

  /** As often as in Apache Kafka, so that a lagging replica is removed soon after replica.lag.time.max.ms. */
  #planSweep(): void {
    if (this.#sweep !== undefined || this.#led.size === 0 || this.#isStopped) return;
    this.#sweep = this.clock.after(Math.max(1, this.maxLagMs / 2), () => {
      this.#sweep = undefined;
      for (const partition of this.#led) partition.checkFollowers();
      for (const { partition, proposal } of this.#undecided.splice(0)) {
        if (partition.isLeader && proposal.partitionEpoch === partition.partitionEpoch) this.alterIsr(partition, proposal);
      }
      this.#planSweep();
    });
  }

  alterIsr(partition: Partition, proposal: IsrProposal): void {
    this.#proposed.set(partition, proposal);
    if (this.#sending) return;
    this.#sending = true;
    this.clock.endOfTurn(() => void this.#sendAll());
  }

  async #sendAll(): Promise<void> {
    while (this.#proposed.size > 0 && !this.#isStopped) {
      const batch = [...this.#proposed].map(([partition, proposal]) => ({ partition, proposal }));
      this.#proposed = new Map();
      const answer = await this.#o.alterPartition(this.#request(batch));
      const isTaken = answer?.errorCode === ErrorCode.NONE;
      if (answer === undefined) this.#noteUnanswered(batch);
      else this.#unansweredSinceMs = undefined;
      if (isTaken) for (const one of batch) this.#settle(one, answer);
      // It is safe to repeat a proposal: if it was already recorded, its partition epoch is outdated, and the controller rejects
      // it.
      else for (const one of batch) if (!this.#proposed.has(one.partition)) this.#proposed.set(one.partition, one.proposal);
    }
    this.#sending = false;
  }

  #noteUnanswered(batch: readonly Proposed[]): void {
    const nowMs = this.clock.monotonic();
    this.#unansweredSinceMs ??= nowMs;
    if (nowMs - this.#unansweredSinceMs < STUCK_AFTER_MS) return;
    const missing = batch.map(({ partition, proposal }) => {
      const ids = partition.isr.filter((id) => !proposal.isr.includes(id));
      return [partitionName(partition.topic, partition.index), ids] as const;
    });
    const stuck = new Map(missing.filter(([, ids]) => ids.length > 0));
    if (stuck.size === 0) return;
    this.#unansweredSinceMs = Number.POSITIVE_INFINITY;
    this.#o.onStuck?.(stuck);
  }

  #request(batch: readonly Proposed[]): ApiTypes['alterPartition']['requestDraft'] {
    return {
      brokerId: this.#o.nodeId,
      brokerEpoch: this.#o.brokerEpoch(),
      topics: [...groupedBy(batch, ({ partition }) => partition.topicId)].map(([topicId, some]) => ({
        topicId,
        partitions: some.map(({ partition, proposal }) => ({
          partitionIndex: partition.index,
          leaderEpoch: proposal.leaderEpoch,
          partitionEpoch: proposal.partitionEpoch,
          // Sorted by id, as in the requests of Apache Kafka's leaders.
          newIsrWithEpochs: proposal.isr
            .toSorted((a, b) => a - b)
            .map((brokerId) => ({
              brokerId,
              brokerEpoch: partition.followers?.get(brokerId)?.brokerEpoch ?? -1,
            })),
        })),
      })),
    };
  }

  #settle({ partition, proposal }: Proposed, answer: AlterPartitionResponse): void {
    const topic = answer.topics.find(({ topicId }) => topicId === partition.topicId);
    const data = topic?.partitions.find(({ partitionIndex }) => partitionIndex === partition.index);
    if (data === undefined) this.#undecided.push({ partition, proposal });
    else if (data.errorCode === ErrorCode.NONE) {
      partition.lead({
        leader: data.leaderId,
        leaderEpoch: data.leaderEpoch,
        partitionEpoch: data.partitionEpoch,
        replicas: partition.replicas,
        isr: data.isr,
      });
    } else if (NOT_RECORDED.has(data.errorCode)) partition.isrRefused(proposal);
    else if (!OUTDATED.has(data.errorCode)) this.#undecided.push({ partition, proposal });
  }
}
