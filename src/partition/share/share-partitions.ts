/**
 * The share partitions on this broker: one for each share group and each partition that the group consumes and this broker leads.
 * Also holds the share sessions of the groups' members. The first ShareFetch request creates this object.
 *
 * Invariants: a group has at most one share partition for each partition. It exists only while this broker leads the partition
 * and a member of the group is connected. A new share partition is loaded only after the previous one has completed all writes.
 */
import { getOrAdd } from '../../basics/map-entries.ts';
import { ErrorCode } from '../../wire/generated/errors.ts';
import { RESPONSE_TEXTS } from '../../wire/generated/response-texts.ts';
import type { Partitions } from '../partitions.ts';
import type { Acknowledgement, Refusal } from './acknowledge.ts';
import { type Delivered, fetchShared, type ShareFetchOptions } from './share-fetch.ts';
import { SharePartition, type SharePartitionOptions } from './share-partition.ts';
import { type TopicIdPartition, partitionKey, type ShareSession, ShareSessions } from './share-sessions.ts';
import { FENCING } from './state-store.ts';

export interface SharePartitionsOptions extends Omit<SharePartitionOptions, 'groupId' | 'partition' | 'deadlines'> {
  readonly partitions: Partitions;
  /** group.share.max.share.sessions */
  readonly maxSessions: number;
}

export interface GroupFetchOptions extends Omit<ShareFetchOptions, 'partitions' | 'readCommitted'> {
  readonly groupId: string;
  readonly partitions: readonly TopicIdPartition[];
}

export type { Acknowledgement, TopicIdPartition, ShareSession };

export type FetchedSharePartition = Pick<Delivered, 'error' | 'acquired' | 'records'> & {
  readonly topicPartition: TopicIdPartition;
};

const ANY_EPOCH = -1;

export class SharePartitions {
  readonly sessions: ShareSessions;
  /** The writes to dead-letter queues that are under way. They follow the response to an acknowledgement. */
  readonly archiving = new Set<Promise<unknown>>();
  readonly #o: SharePartitionsOptions;
  /** By group id, and then by topic id and partition index. */
  readonly #groups = new Map<string, Map<string, SharePartition>>();
  /** Removed share partitions whose writes are still pending. */
  readonly #leaving = new Map<string, Promise<void>>();

  constructor(options: SharePartitionsOptions) {
    this.#o = { ...options, archiving: this.archiving };
    this.sessions = new ShareSessions(options.maxSessions, (session) => this.#lost(session));
  }

  /** Number of share partitions. A partition counts once for each group that consumes it. */
  get size(): number {
    let size = 0;
    for (const partitions of this.#groups.values()) size += partitions.size;
    return size;
  }

  lockDurationMs(groupId: string): number {
    return this.#o.configs.limitsOf(groupId).lockDurationMs;
  }

  fetch(options: GroupFetchOptions): readonly FetchedSharePartition[] | Promise<readonly FetchedSharePartition[]> {
    const { groupId, partitions: places, maxRecords, maxBytes } = options;
    if (places.length === 0 || maxRecords === 0 || maxBytes === 0) return [];
    const refused: FetchedSharePartition[] = [];
    const found = new Map<SharePartition, TopicIdPartition>();
    for (const place of places) {
      const partition = this.#take(groupId, place);
      if (typeof partition === 'number') refused.push({ topicPartition: place, error: partition, acquired: [], records: [] });
      else found.set(partition, place);
    }
    if (found.size === 0) return refused;
    const readCommitted = this.#o.configs.isReadCommitted(groupId);
    const results = fetchShared({ ...options, readCommitted, partitions: [...found.keys()] }, this.#o.partitions.deadlines);
    const answer = (all: readonly Delivered[]): readonly FetchedSharePartition[] => [
      ...all.flatMap(({ partition, error, acquired, records }) => {
        const place = found.get(partition);
        return place === undefined ? [] : [{ topicPartition: place, error, acquired, records }];
      }),
      ...refused,
    ];
    return results instanceof Promise ? results.then(answer) : answer(results);
  }

  async acknowledge(
    groupId: string,
    memberId: string,
    place: TopicIdPartition,
    acknowledgements: readonly Acknowledgement[],
  ): Promise<Refusal | undefined> {
    const partition = this.#find(groupId, place);
    if (partition === undefined) return UNKNOWN;
    return this.#checked(partition, place, await partition.acknowledge(memberId, acknowledgements));
  }

  /** Closes the member's session and releases the records that it has acquired. */
  async release(groupId: string, memberId: string): Promise<void> {
    const session = this.sessions.remove(groupId, memberId);
    if (session !== undefined) await this.#release(session);
  }

  /** Must be called when topics were deleted or leaders have changed, since members may never ask for these partitions again. */
  removeLost(): void {
    for (const partitions of this.#groups.values()) for (const one of partitions.values()) if (!one.isCurrent) this.#remove(one);
  }

  /** Must be called when `share.version` was set to 0. */
  clear(): void {
    this.sessions.clear();
    for (const groupId of [...this.#groups.keys()]) this.#forget(groupId);
  }

  async #release({ groupId, memberId, partitions }: ShareSession): Promise<void> {
    const released = [...partitions.values()].map(async (place) => {
      const partition = this.#find(groupId, place);
      if (partition !== undefined) this.#checked(partition, place, await partition.release(memberId));
    });
    await Promise.all(released);
  }

  #lost(session: ShareSession): void {
    void this.#release(session);
    if (!this.sessions.hasMemberOf(session.groupId)) this.#forget(session.groupId);
  }

  #forget(groupId: string): void {
    for (const partition of this.#groups.get(groupId)?.values() ?? []) this.#remove(partition);
  }

  #checked(partition: SharePartition, place: TopicIdPartition, refusal: Refusal | undefined): Refusal | undefined {
    if (refusal !== undefined && FENCING.has(refusal.error) && this.#find(partition.groupId, place) === partition) {
      this.#remove(partition);
    }
    return refusal;
  }

  #find(groupId: string, place: Pick<TopicIdPartition, 'topicId' | 'index'>): SharePartition | undefined {
    const partition = this.#groups.get(groupId)?.get(partitionKey(place));
    if (partition === undefined || partition.isCurrent) return partition;
    this.#remove(partition);
    return undefined;
  }

  #take(groupId: string, place: TopicIdPartition): SharePartition | ErrorCode {
    const known = this.#find(groupId, place);
    if (known !== undefined) return known;
    const partition = this.#o.partitions.findById(place.topicId, place.index);
    if (partition === undefined) return ErrorCode.NOT_LEADER_OR_FOLLOWER;
    const error = partition.checkLeader(ANY_EPOCH);
    if (error !== ErrorCode.NONE) return error;
    const made = new SharePartition({ ...this.#o, groupId, partition, deadlines: this.#o.partitions.deadlines });
    getOrAdd(this.#groups, groupId, () => new Map()).set(partitionKey(place), made);
    void made.load(this.#leaving.get(leavingKey(made))).then((refusal) => {
      if (refusal !== undefined) this.#remove(made);
    });
    return made;
  }

  #remove(partition: SharePartition): void {
    const { groupId, partition: of } = partition;
    const ofGroup = this.#groups.get(groupId);
    const key = partitionKey(of);
    if (ofGroup?.get(key) !== partition) return;
    ofGroup.delete(key);
    if (ofGroup.size === 0) this.#groups.delete(groupId);
    // A share partition that is removed before it has loaded passes on the pending writes of its predecessor.
    const left = Promise.all([this.#leaving.get(leavingKey(partition)), partition.fence()]).then(() => {
      if (this.#leaving.get(leavingKey(partition)) === left) this.#leaving.delete(leavingKey(partition));
    });
    this.#leaving.set(leavingKey(partition), left);
  }
}

const UNKNOWN: Refusal = {
  error: ErrorCode.UNKNOWN_TOPIC_OR_PARTITION,
  message: RESPONSE_TEXTS.UNKNOWN_TOPIC_OR_PARTITION,
};

function leavingKey({ groupId, partition }: SharePartition): string {
  return JSON.stringify([groupId, partitionKey(partition)]);
}
