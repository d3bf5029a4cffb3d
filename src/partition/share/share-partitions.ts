/**
 * The share partitions on this broker: one for each share group and each partition that the group
 * consumes and this broker leads. Also holds the share sessions of the groups' members. The first
 * ShareFetch request creates this object.
 *
 * Invariants: a group has at most one share partition for each partition. It exists only while this
 * broker leads the partition and a member of the group is connected. A new share partition is
 * loaded only after the previous one has completed all writes.
 */
import { assertNeverRejects } from '../../basics/never-rejects.ts';
import { ErrorCode } from '../../wire/generated/errors.ts';
import { RESPONSE_TEXTS } from '../../wire/generated/response-texts.ts';
import type { Partitions } from '../partitions.ts';
import type { Acknowledgement, SharePartitionFailure } from './acknowledge.ts';
import {
  type SharePartitionFetchResult,
  runShareFetch,
  type ShareFetchOptions,
} from './share-fetch.ts';
import { SharePartition, type SharePartitionOptions } from './share-partition.ts';
import {
  type TopicIdPartition,
  partitionKey,
  type ShareSession,
  ShareSessions,
} from './share-sessions.ts';
import { FENCING_ERRORS } from './state-store.ts';

export interface SharePartitionsOptions
  extends Omit<SharePartitionOptions, 'groupId' | 'partition' | 'deadlines'> {
  readonly partitions: Partitions;
  /** group.share.max.share.sessions */
  readonly maxSessions: number;
}

export interface GroupFetchOptions extends Omit<ShareFetchOptions, 'partitions' | 'readCommitted'> {
  readonly groupId: string;
  readonly partitions: readonly TopicIdPartition[];
}

export type { Acknowledgement, TopicIdPartition, ShareSession };

export type FetchedSharePartition = Pick<
  SharePartitionFetchResult,
  'error' | 'acquiredRecords' | 'records'
> & {
  readonly topicPartition: TopicIdPartition;
};

const ANY_EPOCH = -1;

export class SharePartitions {
  readonly sessions: ShareSessions;
  /**
   * The writes to dead-letter queues that are under way. They follow the response to an
   * acknowledgement.
   */
  readonly pendingDeadLetterWrites = new Set<Promise<unknown>>();
  readonly #options: SharePartitionsOptions;
  /** The share partitions by group id, and then by `partitionKey`. */
  readonly #partitionsByGroupId = new Map<string, Map<string, SharePartition>>();
  /**
   * The pending writes of removed share partitions, by group and partition. A successor loads its
   * state only after them.
   */
  readonly #predecessorWritesByKey = new Map<string, Promise<void>>();

  constructor(options: SharePartitionsOptions) {
    this.#options = { ...options, pendingDeadLetterWrites: this.pendingDeadLetterWrites };
    this.sessions = new ShareSessions(options.maxSessions, (session) =>
      this.#handleSessionDisconnect(session),
    );
  }

  /** Number of share partitions. A partition counts once for each group that consumes it. */
  get size(): number {
    let size = 0;
    for (const partitions of this.#partitionsByGroupId.values()) size += partitions.size;
    return size;
  }

  /**
   * The names of the partitions whose state the group has loaded on this broker. The group has a
   * start offset in them, even if it is not stored yet.
   */
  listLoadedNames(groupId: string): readonly string[] {
    return [...(this.#partitionsByGroupId.get(groupId)?.values() ?? [])]
      .filter(({ isLoaded, isLeadershipUnchanged }) => isLoaded && isLeadershipUnchanged)
      .map(({ partition }) => partition.name);
  }

  getLockDurationMs(groupId: string): number {
    return this.#options.configs.getGroupLimits(groupId).lockDurationMs;
  }

  fetch(
    options: GroupFetchOptions,
  ): readonly FetchedSharePartition[] | Promise<readonly FetchedSharePartition[]> {
    const { groupId, partitions: topicPartitions, maxRecords, maxBytes } = options;
    if (topicPartitions.length === 0 || maxRecords === 0 || maxBytes === 0) return [];

    const errorResults: FetchedSharePartition[] = [];
    const topicPartitionBySharePartition = new Map<SharePartition, TopicIdPartition>();
    for (const topicPartition of topicPartitions) {
      const partition = this.#getOrCreate(groupId, topicPartition);
      if (typeof partition === 'number') {
        errorResults.push({ topicPartition, error: partition, acquiredRecords: [], records: [] });
      } else {
        topicPartitionBySharePartition.set(partition, topicPartition);
      }
    }
    if (topicPartitionBySharePartition.size === 0) return errorResults;

    const readCommitted = this.#options.configs.isReadCommitted(groupId);
    const results = runShareFetch(
      { ...options, readCommitted, partitions: [...topicPartitionBySharePartition.keys()] },
      this.#options.partitions.deadlines,
    );

    const buildResults = (
      fetchResults: readonly SharePartitionFetchResult[],
    ): readonly FetchedSharePartition[] => [
      ...fetchResults.flatMap(({ partition, error, acquiredRecords, records }) => {
        const topicPartition = topicPartitionBySharePartition.get(partition);
        if (topicPartition === undefined) return [];
        return [{ topicPartition, error, acquiredRecords, records }];
      }),
      ...errorResults,
    ];

    return results instanceof Promise ? results.then(buildResults) : buildResults(results);
  }

  async acknowledge(
    groupId: string,
    memberId: string,
    topicPartition: TopicIdPartition,
    acknowledgements: readonly Acknowledgement[],
  ): Promise<SharePartitionFailure | undefined> {
    const partition = this.#find(groupId, topicPartition);
    if (partition === undefined) return UNKNOWN_PARTITION_FAILURE;

    const failure = await partition.acknowledge(memberId, acknowledgements);
    return this.#removeIfFenced(partition, topicPartition, failure);
  }

  /** Closes the member's session and releases the records that it has acquired. */
  async release(groupId: string, memberId: string): Promise<void> {
    const session = this.sessions.remove(groupId, memberId);
    if (session !== undefined) await this.#release(session);
  }

  /**
   * Removes the share partitions whose leadership has changed. Must be called when topics were
   * deleted or leaders have changed, since members may never ask for these partitions again.
   */
  removeStalePartitions(): void {
    for (const partitions of this.#partitionsByGroupId.values()) {
      for (const sharePartition of partitions.values()) {
        if (!sharePartition.isLeadershipUnchanged) this.#remove(sharePartition);
      }
    }
  }

  /** Removes all sessions and share partitions. Must be called when `share.version` is set to 0. */
  clear(): void {
    this.sessions.clear();
    for (const groupId of [...this.#partitionsByGroupId.keys()]) this.#removeGroup(groupId);
  }

  #release({ groupId, memberId, partitions }: ShareSession): Promise<void> {
    return this.releasePartitions(groupId, memberId, [...partitions.values()]);
  }

  /** Releases the records that the member has acquired in these partitions. */
  async releasePartitions(
    groupId: string,
    memberId: string,
    topicPartitions: readonly TopicIdPartition[],
  ): Promise<void> {
    const pendingReleases = topicPartitions.map(async (topicPartition) => {
      const partition = this.#find(groupId, topicPartition);
      if (partition === undefined) return;

      const failure = await partition.release(memberId);
      this.#removeIfFenced(partition, topicPartition, failure);
    });
    await Promise.all(pendingReleases);
  }

  #handleSessionDisconnect(session: ShareSession): void {
    assertNeverRejects(this.#release(session));
    if (!this.sessions.hasMemberOf(session.groupId)) this.#removeGroup(session.groupId);
  }

  #removeGroup(groupId: string): void {
    for (const partition of this.#partitionsByGroupId.get(groupId)?.values() ?? []) {
      this.#remove(partition);
    }
  }

  #removeIfFenced(
    partition: SharePartition,
    topicPartition: TopicIdPartition,
    failure: SharePartitionFailure | undefined,
  ): SharePartitionFailure | undefined {
    if (failure === undefined || !FENCING_ERRORS.has(failure.error)) return failure;

    // The state in memory is outdated, and the coordinator would refuse every further write of it.
    // The next fetch loads the state again.
    if (this.#find(partition.groupId, topicPartition) === partition) this.#remove(partition);
    return failure;
  }

  #find(
    groupId: string,
    topicPartition: Pick<TopicIdPartition, 'topicId' | 'index'>,
  ): SharePartition | undefined {
    const partition = this.#partitionsByGroupId.get(groupId)?.get(partitionKey(topicPartition));
    if (partition === undefined || partition.isLeadershipUnchanged) return partition;

    this.#remove(partition);
    return undefined;
  }

  #getOrCreate(groupId: string, topicPartition: TopicIdPartition): SharePartition | ErrorCode {
    const existingPartition = this.#find(groupId, topicPartition);
    if (existingPartition !== undefined) return existingPartition;

    const partition = this.#options.partitions.findById(
      topicPartition.topicId,
      topicPartition.index,
    );
    if (partition === undefined) return ErrorCode.NOT_LEADER_OR_FOLLOWER;
    const error = partition.checkLeader(ANY_EPOCH);
    if (error !== ErrorCode.NONE) return error;

    const sharePartition = new SharePartition({
      ...this.#options,
      groupId,
      partition,
      deadlines: this.#options.partitions.deadlines,
    });
    const groupPartitions = this.#partitionsByGroupId.getOrInsertComputed(groupId, () => new Map());
    groupPartitions.set(partitionKey(topicPartition), sharePartition);

    // Load the state only after the previous share partition's writes. An earlier load would
    // deliver acknowledged records again.
    const predecessorWrites = this.#predecessorWritesByKey.get(toGroupPartitionKey(sharePartition));
    const load = sharePartition.load(predecessorWrites).then((failure) => {
      if (failure !== undefined) this.#remove(sharePartition);
    });
    assertNeverRejects(load);
    return sharePartition;
  }

  #remove(partition: SharePartition): void {
    const { groupId, partition: replica } = partition;
    const groupPartitions = this.#partitionsByGroupId.get(groupId);
    const key = partitionKey(replica);
    if (groupPartitions?.get(key) !== partition) return;

    groupPartitions.delete(key);
    if (groupPartitions.size === 0) this.#partitionsByGroupId.delete(groupId);

    // A share partition that is removed before it has loaded passes on the pending writes of its
    // predecessor.
    const groupPartitionKey = toGroupPartitionKey(partition);
    const predecessorWrites = this.#predecessorWritesByKey.get(groupPartitionKey);
    const pendingWrites = Promise.all([predecessorWrites, partition.fence()]).then(() => {
      if (this.#predecessorWritesByKey.get(groupPartitionKey) === pendingWrites) {
        this.#predecessorWritesByKey.delete(groupPartitionKey);
      }
    });
    this.#predecessorWritesByKey.set(groupPartitionKey, pendingWrites);
  }
}

const UNKNOWN_PARTITION_FAILURE: SharePartitionFailure = {
  error: ErrorCode.UNKNOWN_TOPIC_OR_PARTITION,
  message: RESPONSE_TEXTS.UNKNOWN_TOPIC_OR_PARTITION,
};

function toGroupPartitionKey({ groupId, partition }: SharePartition): string {
  return JSON.stringify([groupId, partitionKey(partition)]);
}
