/**
 * Brings consumers that had not read all records to the offsets at which the partitions were
 * cleared.
 *
 * Their next fetch gets OFFSET_OUT_OF_RANGE. With auto.offset.reset=latest, they then ask for the
 * end, and would miss the records that the next test has written in the meantime. So they get the
 * end as it was when the partition was cleared. Their commits of earlier offsets count as commits
 * of this offset, as if the group had been moved again. So does the negative offset that kafkajs
 * commits after OFFSET_OUT_OF_RANGE, which would leave the group without a committed offset.
 */
import type { GroupDescription } from '../../admin/group-kinds.ts';
import type { Dispatch, MutableConnection } from '../../api/dispatching.ts';
import { toPartitionKey, type TopicPartition } from '../../client/partition-offsets.ts';
import type { ParsedRequestHeader } from '../../wire/header.ts';
import { EARLIEST_TIMESTAMP, LATEST_TIMESTAMP } from '../../wire/list-offsets-timestamp.ts';
import type { Request } from '../../wire/message-types.ts';
import type { RunningBroker } from '../broker-access.ts';
import { decodeRequestBody, withReplacedRequestBody } from '../decoding.ts';
import { isInterBrokerRequest } from '../inter-broker-request.ts';
import { annotateErrorSource } from '../requests/request-notes.ts';
import { getResetNumber } from '../snapshots/replacing.ts';
import { NO_EPOCH } from '../../wire/special-values.ts';

/** The offset at which each partition was cleared, keyed by `toPartitionKey`. */
type EndOffsetsByPartition = ReadonlyMap<
  string,
  { readonly topicId: string; readonly offset: number }
>;

/**
 * A fetch below the cleared offset, after which its client has not yet fetched from a new offset.
 */
interface OutOfRangeFetch {
  readonly clientId: string;
  readonly connection: MutableConnection;
  /** When the client first asked for a new offset. */
  firstListOffsetsAtMs?: number;
}

interface GroupWithLag {
  readonly group: GroupDescription;
  readonly laggingPartitions: readonly TopicPartition[];
}

const toMemberKey = (groupId: string, memberId: string): string =>
  JSON.stringify([groupId, memberId]);

/**
 * How long after its first ListOffsets request a client still counts as resetting its offset.
 * kafkajs asks again for each broker that has refused a fetch. A client that has not fetched after
 * this time has stopped.
 */
const OFFSET_RESET_WINDOW_MS = 5000;

const laggingConsumersByBroker = new WeakMap<RunningBroker['services'], LaggingConsumers>();

export function moveConsumersToClearedOffsets(
  runningBroker: RunningBroker,
  endOffsets: EndOffsetsByPartition,
): void {
  const consumers = laggingConsumersByBroker.getOrInsertComputed(
    runningBroker.services,
    () => new LaggingConsumers(runningBroker),
  );
  consumers.onCleared(endOffsets);
}

/**
 * Remembers which members may still be behind the cleared offsets, so that their next negative
 * commit can be raised. `groups` lists the groups that have members, each with the partitions in
 * which its offsets are about to be advanced.
 */
export function trackLaggingMembers(
  { services }: RunningBroker,
  groups: readonly GroupWithLag[],
): void {
  laggingConsumersByBroker.get(services)?.trackMembers(groups);
}

/** The sum of the offsets at which the partitions of a topic were last cleared. */
export function sumClearedOffsets({ services }: RunningBroker, topic: string): number {
  const partitions = Array.from(services.image.topicsByName.get(topic)?.partitions.keys() ?? []);
  const consumers = laggingConsumersByBroker.get(services);
  if (consumers === undefined) return 0;

  return partitions.reduce(
    (sum, partition) => sum + consumers.getClearedOffset(topic, partition),
    0,
  );
}

/** Returns 0 if the broker was never cleared. */
export const getLastClearTimeMs = ({ services }: RunningBroker): number =>
  laggingConsumersByBroker.get(services)?.clearedAtMs ?? 0;

class LaggingConsumers {
  clearedAtMs = 0;
  readonly #runningBroker: RunningBroker;
  /** The fetches below the cleared offset of each partition, keyed by `toPartitionKey`. */
  readonly #outOfRangeFetchesByPartition = new Map<string, readonly OutOfRangeFetch[]>();
  #endOffsets: EndOffsetsByPartition = new Map();
  /**
   * The keys of the partitions in which a member may still be behind, by `toMemberKey`. In a
   * cluster, the group's coordinator does not see the fetch that is out of range.
   */
  #laggingPartitionsByMember: ReadonlyMap<string, Set<string>> = new Map();
  /**
   * The ids of the clients that were connected at the last `clear()`. Ids are kept instead of
   * connections, because a client may open some of its connections later.
   */
  #clientIds: ReadonlySet<string> = new Set();
  /** The number of the latest reset or restore before the last `clear()`. */
  #resetNumber = 0;

  constructor(runningBroker: RunningBroker) {
    this.#runningBroker = runningBroker;
    runningBroker.intercept(
      (next): Dispatch =>
        (header, connection, isDuringShutdown) =>
          next(this.#rewriteRequest(header, connection), connection, isDuringShutdown),
    );
  }

  /**
   * Whether the cleared logs have been replaced. Their ids do not tell, because a restored topic
   * has its id again. Commits in it would be raised beyond its end.
   */
  get #isOutdated(): boolean {
    return this.#resetNumber !== getResetNumber(this.#runningBroker.services);
  }

  onCleared(endOffsets: EndOffsetsByPartition): void {
    if (this.#isOutdated) this.#outOfRangeFetchesByPartition.clear();
    this.#resetNumber = getResetNumber(this.#runningBroker.services);
    this.#endOffsets = endOffsets;
    this.clearedAtMs = this.#runningBroker.services.clock.now();
    this.#clientIds = new Set(
      Array.from(this.#runningBroker.listConnections(), ({ clientId }) => clientId),
    );
  }

  trackMembers(groups: readonly GroupWithLag[]): void {
    const partitionsByMember = new Map<string, Set<string>>();
    for (const { group, laggingPartitions } of groups) {
      const partitionKeys = laggingPartitions.map(toPartitionKey);
      for (const { memberId } of group.members) {
        const memberKey = toMemberKey(group.groupId, memberId);
        // Keeps the partitions from an earlier `clear()`, because the member may not have fetched
        // since.
        const earlierKeys = this.#laggingPartitionsByMember.get(memberKey) ?? [];
        partitionsByMember.set(memberKey, new Set([...earlierKeys, ...partitionKeys]));
      }
    }

    this.#laggingPartitionsByMember = partitionsByMember;
  }

  #rewriteRequest(header: ParsedRequestHeader, connection: MutableConnection): ParsedRequestHeader {
    const client = { clientId: header.clientId ?? '', connection };
    if (!this.#clientIds.has(client.clientId) || this.#isOutdated) return header;

    const { name } = header.servedApi;
    if (name === 'fetch') this.#trackFetch(header, client);
    if (name === 'listOffsets') return this.#rewriteListOffsets(header, client);
    if (name === 'offsetCommit' || name === 'txnOffsetCommit') {
      return this.#raiseCommittedOffsets(header);
    }
    return header;
  }

  /**
   * Returns the offset at which the partition was last cleared; 0 for a partition that was not
   * cleared, and for a new topic with the name of a cleared one.
   */
  getClearedOffset(topic: string, partition: number): number {
    const end = this.#endOffsets.get(toPartitionKey({ topic, partition }));
    if (end === undefined || this.#isOutdated) return 0;

    const currentTopicId = this.#runningBroker.services.image.topicsByName.get(topic)?.id;
    return end.topicId === currentTopicId ? end.offset : 0;
  }

  #resolveTopicName(name: string, topicId: string): string {
    return name || (this.#runningBroker.services.image.topicsById.get(topicId)?.name ?? '');
  }

  #trackFetch(header: ParsedRequestHeader, client: OutOfRangeFetch): void {
    const fields = decodeRequestBody(header);
    if (isInterBrokerRequest(header, fields)) return;
    const { sessionId, topics } = fields as unknown as Request<'fetch'>;

    const trackPartition = (topic: string, partition: number, fetchOffset: number): void => {
      const key = toPartitionKey({ topic, partition });
      const outOfRangeFetches = (this.#outOfRangeFetchesByPartition.get(key) ?? []).filter(
        ({ connection }) => connection !== client.connection && !connection.closed,
      );
      if (fetchOffset < this.getClearedOffset(topic, partition)) {
        outOfRangeFetches.push({ ...client });
      }

      if (outOfRangeFetches.length > 0) {
        this.#outOfRangeFetchesByPartition.set(key, outOfRangeFetches);
      } else {
        this.#outOfRangeFetchesByPartition.delete(key);
      }
    };

    // A request in a fetch session names only the partitions whose offsets have changed.
    const { fetchSessions } = this.#runningBroker.services;
    for (const { topic, index, fetchOffset } of fetchSessions.partitionsOf(sessionId)) {
      trackPartition(topic ?? '', index, fetchOffset);
    }
    for (const { topic, topicId, partitions } of topics) {
      for (const { partition, fetchOffset } of partitions) {
        trackPartition(this.#resolveTopicName(topic, topicId), partition, Number(fetchOffset));
      }
    }

    const isOutOfRange = Array.from(this.#outOfRangeFetchesByPartition.values()).some(
      (outOfRangeFetches) =>
        outOfRangeFetches.some(({ connection }) => connection === client.connection),
    );
    // Notes that `clear()` causes this request's error, and not the client.
    if (isOutOfRange) annotateErrorSource(client.connection, header, 'clear');
  }

  /**
   * Returns whether the client's last fetch of this partition was below the cleared offset, and
   * starts its `OFFSET_RESET_WINDOW_MS`. Falls back to the client id, because some clients fetch on
   * one connection, and ask for offsets on another.
   */
  #isRecovering(key: string, { clientId, connection }: OutOfRangeFetch): boolean {
    const { clock } = this.#runningBroker.services;
    const nowMs = clock.steady.monotonic();
    const outOfRangeFetches = (this.#outOfRangeFetchesByPartition.get(key) ?? []).filter(
      (outOfRangeFetch) =>
        !outOfRangeFetch.connection.closed &&
        nowMs - (outOfRangeFetch.firstListOffsetsAtMs ?? nowMs) < OFFSET_RESET_WINDOW_MS,
    );

    const clientFetch =
      outOfRangeFetches.find((outOfRangeFetch) => outOfRangeFetch.connection === connection) ??
      outOfRangeFetches.find((outOfRangeFetch) => outOfRangeFetch.clientId === clientId);
    if (clientFetch !== undefined) clientFetch.firstListOffsetsAtMs ??= nowMs;
    return clientFetch !== undefined;
  }

  #rewriteListOffsets(header: ParsedRequestHeader, client: OutOfRangeFetch): ParsedRequestHeader {
    if (this.#outOfRangeFetchesByPartition.size === 0) return header;

    const request = decodeRequestBody(header) as unknown as Request<'listOffsets'>;
    const topics = request.topics.map(({ name, partitions }) => ({
      name,
      partitions: partitions.map((requestedPartition) => {
        const wasOutOfRange = this.#isRecovering(
          toPartitionKey({ topic: name, partition: requestedPartition.partitionIndex }),
          client,
        );
        // Asks for the earliest offset instead of the latest, because the log starts at the offset
        // where it ended when it was cleared.
        return wasOutOfRange && Number(requestedPartition.timestamp) === LATEST_TIMESTAMP
          ? { ...requestedPartition, timestamp: EARLIEST_TIMESTAMP }
          : requestedPartition;
      }),
    }));

    return withReplacedRequestBody(header, { ...request, topics });
  }

  #raiseCommittedOffsets(header: ParsedRequestHeader): ParsedRequestHeader {
    const request = decodeRequestBody(header) as unknown as Request<'offsetCommit'>;
    const laggingPartitions = this.#laggingPartitionsByMember.get(
      toMemberKey(request.groupId, request.memberId),
    );

    let isRaised = false;
    const topics = request.topics.map((topic) => ({
      ...topic,
      partitions: topic.partitions.map((commit) => {
        const topicName = this.#resolveTopicName(topic.name, topic.topicId);
        const clearedOffset = this.getClearedOffset(topicName, commit.partitionIndex);

        if (commit.committedOffset < 0 || commit.committedOffset >= clearedOffset) {
          // Forgets the partition, so that only the member's first negative commit is raised. By
          // the time of a later one, the cleared offset may be out of range, too.
          const key = toPartitionKey({ topic: topicName, partition: commit.partitionIndex });
          const wasBehind = laggingPartitions?.delete(key) === true && clearedOffset > 0;
          if (commit.committedOffset >= 0 || !wasBehind) return commit;
        }

        isRaised = true;
        return {
          ...commit,
          committedOffset: BigInt(clearedOffset),
          committedLeaderEpoch: NO_EPOCH,
        };
      }),
    }));

    return isRaised ? withReplacedRequestBody(header, { ...request, topics }) : header;
  }
}
