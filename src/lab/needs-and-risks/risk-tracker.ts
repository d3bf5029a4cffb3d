/**
 * Notes the facts in a broker's requests that may show risks for production, such as writes without
 * acks=all. `risks.ts` judges the notes of all brokers together, since a client commits at one
 * broker, and reads or writes at another.
 */
import {
  resolveTopicReference,
  type TopicReference,
} from '../../api/access/required-permissions.ts';
import type { Request } from '../../api/context.ts';
import type { ApiTypes } from '../../wire/generated/apis.ts';
import { ErrorCode } from '../../wire/generated/errors.ts';
import { ACKS_ALL, JOIN_GROUP_MEMBER_EPOCH } from '../../wire/special-values.ts';
import { formatPartitionName } from '../../wire/topic-name.ts';
import { readFetchPositions } from '../requests/consumer-positions.ts';
import { BoundedTable, describeDroppedRows } from './bounded-table.ts';
import type { ProduceSummary } from './produce-summary.ts';
import { toClientIdPattern } from './stable-names.ts';

/**
 * Each request gets a time at least this much after the previous one, so that the requests of one
 * millisecond keep their order.
 */
const MIN_TIME_STEP_MS = 0.001;
/**
 * Only a few partitions of a group are tracked, which is enough to show where the group begins to
 * read.
 */
const MAX_PARTITIONS_PER_GROUP = 8;
const MAX_TOPICS_PER_CONNECTION = 1000;

interface TopicWrites {
  readonly topic: string;
  readonly clientId: string;
  lacksAcksAll: boolean;
  lacksIdempotence: boolean;
  /** The connections that have written one record and no other. */
  singleRecordProducerCount: number;
  /** The time of the last write outside a transaction, or 0. */
  lastWriteMs: number;
}

export interface MemberStart {
  readonly timeMs: number;
  readonly groupId: string;
  readonly clientId: string;
  readonly committedOffsetByPartition: Record<string, number>;
}

/** The first fetch of a partition on a connection. */
export interface FirstFetch {
  readonly timeMs: number;
  readonly clientId: string;
  readonly partitionName: string;
  readonly offset: number;
}

interface NameWithClient {
  readonly name: string;
  readonly clientId: string;
}

export interface RiskNotes {
  readonly writes: readonly TopicWrites[];
  /** The time of the last OffsetCommit that has advanced an offset, or 0. */
  readonly lastCommitMs: number;
  readonly memberStarts: readonly MemberStart[];
  readonly firstFetches: readonly FirstFetch[];
  readonly unreplicatedTopics: readonly NameWithClient[];
  readonly memberlessCommits: readonly NameWithClient[];
  readonly gaps: readonly string[];
}

interface GroupState {
  readonly committedOffsetByPartition: Map<string, number>;
  /** The group's rows of `RiskTracker.#commits`, by partition name. */
  readonly commitByPartition: Map<string, { offset: number }>;
  readonly groupId: string;
  latestStart?: MemberStart;
}

/**
 * One connection of a client. Its maps cache what `RiskTracker` has recorded, so that Produce and
 * Fetch requests need no search in the tracker's tables.
 */
export class TrackedClient {
  readonly clientId: string;
  readonly topicsById: Parameters<typeof resolveTopicReference>[1];
  readonly writesByTopic = new Map<string, TopicWrites>();
  readonly fetchedPartitionsByTopic = new Map<string, Set<number>>();
  lastCommittedGroup: GroupState | undefined;
  hasWritten = false;
  /**
   * The row whose `singleRecordProducerCount` includes this connection. Set only while the
   * connection has written a single record.
   */
  singleRecordWrites: TopicWrites | undefined;

  constructor(clientId: string, topicsById: TrackedClient['topicsById']) {
    this.clientId = clientId;
    this.topicsById = topicsById;
  }

  findTopicName(reference: TopicReference): string | undefined {
    return resolveTopicReference(reference, this.topicsById);
  }
}

type OffsetFetchResponse = ApiTypes['offsetFetch']['response'];

/**
 * Collects the `RiskNotes` of one broker. An int64 field of a request may be a bigint or, in
 * recorded requests, a number.
 */
export class RiskTracker {
  readonly #writes = new BoundedTable<TopicWrites>();
  readonly #memberStarts = new BoundedTable<MemberStart>();
  readonly #firstFetches = new BoundedTable<FirstFetch>();
  readonly #unreplicatedTopics = new BoundedTable<NameWithClient>();
  readonly #memberlessCommits = new BoundedTable<NameWithClient>();
  readonly #groups = new BoundedTable<GroupState>();
  readonly #commits = new BoundedTable<{ offset: number }>();
  #lastCommitMs = 0;
  #timeMs = 0;

  getNotes(): RiskNotes {
    return {
      writes: this.#writes.rows,
      lastCommitMs: this.#lastCommitMs,
      memberStarts: this.#memberStarts.rows,
      firstFetches: this.#firstFetches.rows,
      unreplicatedTopics: this.#unreplicatedTopics.rows,
      memberlessCommits: this.#memberlessCommits.rows,
      gaps: describeDroppedRows('risks', [
        this.#writes,
        this.#memberStarts,
        this.#firstFetches,
        this.#unreplicatedTopics,
        this.#memberlessCommits,
        this.#groups,
        this.#commits,
      ]),
    };
  }

  /**
   * Sets the tracker's time for a request that has arrived at `timeMs`, and returns it. The time is
   * raised if necessary, so that no two requests have the same.
   */
  advanceTime(timeMs: number): number {
    this.#timeMs = Math.max(timeMs, this.#timeMs + MIN_TIME_STEP_MS);
    return this.#timeMs;
  }

  /**
   * Notes the acks, idempotence and time of a Produce request. Returns whether it has a topic to
   * which the connection has not written before.
   */
  trackProduce(client: TrackedClient, request: object, summary: ProduceSummary): boolean {
    const { acks, transactionalId, topicData } = request as Request<'produce'>;
    if (client.singleRecordWrites !== undefined) {
      client.singleRecordWrites.singleRecordProducerCount--;
      client.singleRecordWrites = undefined;
    }

    let hasNewTopic = false;
    for (const topicEntry of topicData) {
      const topic = client.findTopicName(topicEntry);
      if (topic === undefined) continue;

      const knownWrites = client.writesByTopic.get(topic);
      const writes = knownWrites ?? this.#addWrittenTopic(client, topic);
      hasNewTopic ||= knownWrites === undefined;

      if (acks !== ACKS_ALL) writes.lacksAcksAll = true;
      else if (!summary.isIdempotent) writes.lacksIdempotence = true;
      // Writes in a transaction are not compared with commits, because a transaction may send its
      // offsets and its records in any order.
      if (!transactionalId) writes.lastWriteMs = this.#timeMs;

      if (!client.hasWritten && summary.isSingleFirstRecord) {
        writes.singleRecordProducerCount++;
        client.singleRecordWrites = writes;
      }
    }

    client.hasWritten = true;
    return hasNewTopic;
  }

  #addWrittenTopic(client: TrackedClient, topic: string): TopicWrites {
    const clientId = toClientIdPattern(client.clientId);
    const writes = this.#writes.getOrAdd([topic, clientId], {
      topic,
      clientId,
      lacksAcksAll: false,
      lacksIdempotence: false,
      singleRecordProducerCount: 0,
      lastWriteMs: 0,
    });

    if (client.writesByTopic.size >= MAX_TOPICS_PER_CONNECTION) client.writesByTopic.clear();
    client.writesByTopic.set(topic, writes);
    return writes;
  }

  /**
   * Notes the first fetch offset of each partition on this connection. Returns false if the
   * connection has fetched all of the request's topics before.
   */
  trackFetch(client: TrackedClient, request: object): boolean {
    const { clientId, fetchedPartitionsByTopic } = client;
    if (fetchedPartitionsByTopic.size > MAX_TOPICS_PER_CONNECTION) fetchedPartitionsByTopic.clear();
    const knownTopicCount = fetchedPartitionsByTopic.size;

    for (const position of readFetchPositions(request, client.topicsById)) {
      const { topic, partition, partitionName, offset } = position;
      const fetchedPartitions = fetchedPartitionsByTopic.getOrInsertComputed(
        topic,
        () => new Set(),
      );
      if (this.#firstFetches.hasDroppedRows || fetchedPartitions.has(partition)) continue;
      fetchedPartitions.add(partition);

      const firstFetch = { timeMs: this.#timeMs, clientId, partitionName, offset };
      this.#firstFetches.getOrAdd([this.#timeMs, clientId, partitionName], firstFetch);
    }

    // A topic that is requested without partitions yields no position, so it counts as possibly
    // new.
    return (
      fetchedPartitionsByTopic.size > knownTopicCount ||
      (request as Request<'fetch'>).topics.some(({ partitions }) => partitions.length === 0)
    );
  }

  /**
   * Notes topic creations and new group members, and ignores other requests. `api` is Kafka's name
   * of the API.
   */
  trackRequest(client: TrackedClient, api: string, request: object): void {
    if (api === 'CreateTopics') {
      this.#trackTopicCreation(client, request as Request<'createTopics'>);
    } else if (api === 'JoinGroup') {
      const { groupId, memberId } = request as Request<'joinGroup'>;
      if (memberId === '') this.#trackMemberStart(client, groupId);
    } else if (api === 'ConsumerGroupHeartbeat' || api === 'StreamsGroupHeartbeat') {
      const { groupId, memberEpoch } = request as Request<'consumerGroupHeartbeat'>;
      if (memberEpoch === JOIN_GROUP_MEMBER_EPOCH) this.#trackMemberStart(client, groupId);
    }
  }

  #trackTopicCreation(client: TrackedClient, request: Request<'createTopics'>): void {
    if (request.validateOnly) return;

    const clientId = toClientIdPattern(client.clientId);
    for (const { name, replicationFactor, assignments } of request.topics) {
      const replicaCount = assignments[0]?.brokerIds.length ?? replicationFactor;
      if (replicaCount === 1) {
        this.#unreplicatedTopics.getOrAdd([name, clientId], { name, clientId });
      }
    }
  }

  #trackMemberStart({ clientId }: TrackedClient, groupId: string): void {
    const timeMs = this.#timeMs;
    const group = this.#getGroup(groupId);
    group.latestStart = this.#memberStarts.getOrAdd([timeMs, groupId, clientId], {
      timeMs,
      groupId,
      clientId,
      committedOffsetByPartition: Object.fromEntries(group.committedOffsetByPartition),
    });
  }

  /**
   * Notes the offsets of an OffsetCommit or TxnOffsetCommit that has succeeded. `timeMs` is the
   * time of its arrival.
   */
  trackCommit(client: TrackedClient, request: object, timeMs: number): void {
    const { groupId, memberId, topics } = request as Request<'offsetCommit'>;
    const isTransactional = 'transactionalId' in request;
    if (memberId === '' && !isTransactional) {
      const clientId = toClientIdPattern(client.clientId);
      this.#memberlessCommits.getOrAdd([groupId, clientId], { name: groupId, clientId });
    }

    const { lastCommittedGroup } = client;
    const group =
      lastCommittedGroup?.groupId === groupId ? lastCommittedGroup : this.#getGroup(groupId);
    client.lastCommittedGroup = group;

    for (const [partitionName, offset] of listCommittedOffsets(client, topics)) {
      storeCommittedOffset(group, partitionName, offset);
      if (isTransactional) continue;

      // Only a commit that advances the offset counts, because many clients also commit while they
      // have nothing to do.
      const previousCommit =
        group.commitByPartition.get(partitionName) ?? this.#addCommit(group, partitionName);
      if (offset > previousCommit.offset) this.#lastCommitMs = Math.max(this.#lastCommitMs, timeMs);
      previousCommit.offset = offset;
    }
  }

  /**
   * Corrects the known committed offsets from an OffsetFetch response, because a reset or an
   * aborted transaction may have changed them.
   */
  trackOffsetFetch(client: TrackedClient, request: object, response: object): void {
    const { groups, topics: singleGroupTopics } = response as OffsetFetchResponse;
    const { groupId: singleGroupId } = request as Request<'offsetFetch'>;
    const results =
      groups.length > 0 ? groups : [{ groupId: singleGroupId, topics: singleGroupTopics }];

    for (const { groupId, topics } of results) {
      const group = this.#groups.find([groupId]);
      if (group === undefined) continue;

      for (const [partitionName, offset] of listCommittedOffsets(client, topics)) {
        const commit = this.#commits.find([groupId, partitionName]);
        if (commit !== undefined) commit.offset = offset;

        const hasChanged = storeCommittedOffset(group, partitionName, offset);
        if (hasChanged && group.latestStart !== undefined) {
          group.latestStart.committedOffsetByPartition[partitionName] = offset;
        }
      }
    }
  }

  #addCommit(group: GroupState, partitionName: string): { offset: number } {
    const commit = this.#commits.getOrAdd([group.groupId, partitionName], { offset: -1 });
    if (!this.#commits.hasDroppedRows) group.commitByPartition.set(partitionName, commit);
    return commit;
  }

  #getGroup(groupId: string): GroupState {
    return this.#groups.getOrAdd([groupId], {
      groupId,
      committedOffsetByPartition: new Map(),
      commitByPartition: new Map(),
    });
  }
}

/** Returns whether the stored offsets have changed. */
function storeCommittedOffset(group: GroupState, partitionName: string, offset: number): boolean {
  const offsets = group.committedOffsetByPartition;
  const previousOffset = offsets.get(partitionName);
  const canAddPartition = offset > 0 && offsets.size < MAX_PARTITIONS_PER_GROUP;
  if (previousOffset === undefined && !canAddPartition) return false;

  offsets.set(partitionName, offset);
  return offset !== previousOffset;
}

interface CommittedTopic extends TopicReference {
  readonly partitions: readonly {
    readonly partitionIndex: number;
    readonly committedOffset: bigint;
    readonly errorCode?: number;
  }[];
}

function listCommittedOffsets(
  client: TrackedClient,
  topics: readonly CommittedTopic[],
): (readonly [string, number])[] {
  const offsets: (readonly [string, number])[] = [];
  for (const topicEntry of topics) {
    const topic = client.findTopicName(topicEntry);
    if (topic === undefined) continue;

    for (const { partitionIndex, committedOffset, errorCode } of topicEntry.partitions) {
      if ((errorCode ?? ErrorCode.NONE) !== ErrorCode.NONE) continue;
      offsets.push([formatPartitionName(topic, partitionIndex), Number(committedOffset)]);
    }
  }
  return offsets;
}
