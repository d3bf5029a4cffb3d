/**
 * Observes the members of a group for a short time: their fetches, and whether they are still
 * connected.
 */
import type { GroupDescription, GroupMemberDescription } from '../../admin/group-kinds.ts';
import type { Kafka } from '../../client/kafka.ts';
import { fetchTopics } from '../../client/metadata.ts';
import {
  listOffsetsAtTimestamp,
  toPartitionKey,
  type TopicPartition,
} from '../../client/partition-offsets.ts';
import { EARLIEST_TIMESTAMP, LATEST_TIMESTAMP } from '../../wire/list-offsets-timestamp.ts';
import { decodeRequestBody, type Struct } from '../decoding.ts';
import { isInterBrokerRequest } from '../inter-broker-request.ts';
import type { RunningBroker } from '../broker-access.ts';
import { type Cause, formatNameList } from '../../inspect/explain/cause.ts';
import type {
  MemberFetchPosition,
  MemberActivity,
} from '../../inspect/explain/diagnosis-context.ts';
import { getConnectionActivity } from '../client-notes.ts';

interface FetchRequest {
  readonly sessionId: number;
  readonly topics: readonly {
    readonly topic: string;
    readonly topicId: string;
    readonly partitions: readonly { readonly partition: number; readonly fetchOffset: bigint }[];
  }[];
}

/** Apache Kafka's consumers fetch at least every 500 ms, and send heartbeats every 3 s. */
const POLL_INTERVAL_MS = 1000;
const MAX_POLLS = 4;

/** Returns the member's address without the slash that Kafka writes before it. */
export const getMemberHost = ({ clientHost }: GroupMemberDescription): string =>
  clientHost.replace('/', '');

/**
 * Takes a second, or longer if some partitions are not fetched. Omits the positions of partitions
 * that several consumers read if these consumers cannot be distinguished.
 */
export async function sampleGroupMemberActivity(
  { members, type }: GroupDescription,
  { services, intercept, listConnections }: RunningBroker,
  kafka: Kafka,
  sleep: (ms: number) => Promise<void>,
  minDurationMs: number,
): Promise<MemberActivity> {
  const positionsByPartition = new Map<
    string,
    MemberFetchPosition & { readonly connectionId: number }
  >();
  const ambiguousPartitions = new Set<string>();
  const heartbeatingMemberIds = new Set<string>();
  const fetchingConnectionIds = new Set<number>();
  const isMember = (clientId: string, host: string): boolean =>
    members.some((member) => member.clientId === clientId && getMemberHost(member) === host);

  // Members of share groups do not send Fetch requests.
  const assignedPartitions = type === 'share' ? [] : members.flatMap(listAssignedPartitions);
  const [topics, stableOffsets] = await Promise.all([
    fetchTopics(kafka),
    listOffsetsAtTimestamp(kafka, assignedPartitions, LATEST_TIMESTAMP, 'read_committed'),
  ]);

  const topicNamesById = new Map(topics.map(({ topicId, name }) => [topicId, name]));
  const leaderByPartition = new Map(
    topics.flatMap(({ name, partitions }) =>
      partitions.map(({ partitionIndex, leaderId }) => [
        toPartitionKey({ topic: name, partition: partitionIndex }),
        leaderId,
      ]),
    ),
  );
  const leaderPartitionKeys = assignedPartitions
    .map(toPartitionKey)
    .filter((key) => leaderByPartition.get(key) === services.nodeId);

  const removeInterceptor = intercept((next) => (header, connection, isDuringShutdown) => {
    if (/heartbeat$/i.test(header.servedApi.name)) {
      const { memberId } = decodeRequestBody(header) as { readonly memberId?: string };
      heartbeatingMemberIds.add(String(memberId));
    }

    if (header.servedApi.name === 'fetch' && isMember(header.clientId, connection.remoteHost)) {
      const request = decodeRequestBody(header);
      fetchingConnectionIds.add(connection.id);
      if (!isInterBrokerRequest(header, request)) {
        trackFetch(header.clientId, connection.id, request);
      }
    }
    return next(header, connection, isDuringShutdown);
  });

  const listUnfetchedPartitions = (): readonly string[] =>
    leaderPartitionKeys.filter((key) => !positionsByPartition.has(key));
  const isOpen = (connectionId: number): boolean =>
    [...listConnections()].some(({ id }) => id === connectionId);
  const isConnected = (member: GroupMemberDescription): boolean =>
    [...listConnections()].some(
      ({ clientId, remoteHost }) =>
        clientId === member.clientId && remoteHost === getMemberHost(member),
    );

  try {
    await sleep(Math.max(POLL_INTERVAL_MS, minDurationMs));
    for (let pollCount = 1; pollCount < MAX_POLLS; pollCount++) {
      if (listUnfetchedPartitions().length === 0 || !members.every(isConnected)) break;
      await sleep(POLL_INTERVAL_MS);
    }
  } finally {
    removeInterceptor();
  }

  const unfetchedPartitions = new Set(listUnfetchedPartitions());
  const connectedMemberIds = new Set([
    ...heartbeatingMemberIds,
    ...[...listConnections()].flatMap((connection) => [
      ...(getConnectionActivity(connection).memberIds ?? []),
    ]),
  ]);

  const hasDisconnected = (member: GroupMemberDescription): boolean =>
    !isConnected(member) ||
    (!connectedMemberIds.has(member.memberId) &&
      unfetchedPartitions.size > 0 &&
      listAssignedPartitionKeys(member).every((key) => unfetchedPartitions.has(key)));
  const disconnectedMembers = members.filter(
    (member) => listAssignedPartitionKeys(member).length > 0 && hasDisconnected(member),
  );

  const abandonedPartitions = disconnectedMembers.flatMap(listAssignedPartitionKeys);
  for (const key of [...ambiguousPartitions, ...abandonedPartitions]) {
    positionsByPartition.delete(key);
  }

  const listOffsetsConnections = [...listConnections()].filter(
    (connection) =>
      getConnectionActivity(connection).listOffsetsTimestamp !== undefined &&
      isMember(connection.clientId, connection.remoteHost),
  );
  const fetchingConnections = listOffsetsConnections.filter(({ id }) =>
    [...positionsByPartition.values()].some(({ connectionId }) => connectionId === id),
  );
  // Some clients fetch on one connection, and ask for offsets on another.
  const lookupConnections =
    fetchingConnections.length > 0 ? fetchingConnections : listOffsetsConnections;
  const offsetResetStrategy = inferOffsetResetStrategy(
    lookupConnections.map((connection) => getConnectionActivity(connection).listOffsetsTimestamp),
  );

  const isFetchWaiting = [...listConnections()].some(
    (connection) =>
      connection.isFetching &&
      !fetchingConnectionIds.has(connection.id) &&
      isMember(connection.clientId, connection.remoteHost),
  );

  return {
    positions: positionsByPartition,
    unfetchedPartitions,
    lastOffsetLookup: offsetResetStrategy,
    connectedMemberIds,
    isFetchWaiting,
    causes: explainDisconnectedMembers(disconnectedMembers),
  };

  function trackFetch(clientId: string, connectionId: number, request: Struct): void {
    const { sessionId, topics } = request as unknown as FetchRequest;
    const resolveTopicName = (topic: string, topicId: string): string =>
      topic || (topicNamesById.get(topicId) ?? '');

    const sessionPartitions = services.fetchSessions.partitionsOf(sessionId);
    for (const { topic = '', topicId, index, fetchOffset } of sessionPartitions) {
      const key = toPartitionKey({ topic: resolveTopicName(topic, topicId), partition: index });
      if (!positionsByPartition.has(key)) {
        positionsByPartition.set(key, {
          clientId,
          fetchOffset,
          refetchesSameRecords: false,
          connectionId,
        });
      }
    }

    for (const { topic, topicId, partitions } of topics) {
      for (const { partition, fetchOffset } of partitions) {
        const key = toPartitionKey({ topic: resolveTopicName(topic, topicId), partition });
        const previousPosition = positionsByPartition.get(key);

        // Some consumers close their connection to cancel a fetch, and continue with another one.
        const hasOtherReader =
          previousPosition !== undefined &&
          previousPosition.connectionId !== connectionId &&
          isOpen(previousPosition.connectionId);
        if (hasOtherReader) ambiguousPartitions.add(key);

        const offset = Number(fetchOffset);
        // At the end of a partition, consumers repeat the same fetch offset until a record arrives.
        const hasRecords = offset < (stableOffsets.get(key) ?? 0);
        const isRepeated =
          previousPosition?.refetchesSameRecords === true ||
          (previousPosition !== undefined && offset <= previousPosition.fetchOffset && hasRecords);
        positionsByPartition.set(key, {
          clientId,
          fetchOffset: offset,
          refetchesSameRecords: isRepeated,
          connectionId,
        });
      }
    }
  }
}

function inferOffsetResetStrategy(
  timestamps: readonly (number | undefined)[],
): MemberActivity['lastOffsetLookup'] {
  if (new Set(timestamps).size !== 1) return undefined;
  if (timestamps[0] === EARLIEST_TIMESTAMP) return 'earliest';
  return timestamps[0] === LATEST_TIMESTAMP ? 'latest' : undefined;
}

const listAssignedPartitions = ({
  assignment,
}: GroupMemberDescription): readonly TopicPartition[] =>
  assignment.flatMap(({ topic, partitions }) =>
    partitions.map((partition) => ({ topic, partition })),
  );

const listAssignedPartitionKeys = (member: GroupMemberDescription): readonly string[] =>
  listAssignedPartitions(member).map(toPartitionKey);

function explainDisconnectedMembers(
  disconnectedMembers: readonly GroupMemberDescription[],
): readonly Cause[] {
  if (disconnectedMembers.length === 0) return [];

  const clientNames = formatNameList(disconnectedMembers.map(({ clientId }) => clientId));
  const partitionNames = formatNameList(disconnectedMembers.flatMap(listAssignedPartitionKeys));
  return [
    {
      basis: 'seen',
      cause: `${clientNames} disappeared without leaving the group, and no member reads ${partitionNames}`,
      evidence: 'Its connection has ended, and it keeps its partitions until its session expires',
      remedy:
        'Wait for session.timeout.ms, or lower it. A consumer that calls close() leaves the group at once',
    },
  ];
}
