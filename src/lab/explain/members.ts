/**
 * Observes the members of a group for a short time: their fetches, and whether they are still
 * connected.
 */
import type { GroupDescription, GroupMemberDescription } from '../../admin/group-kinds.ts';
import { latestFetchByConnection } from '../../api/shared/consumer-notes.ts';
import type { Kafka } from '../../client/kafka.ts';
import { fetchTopics } from '../../client/metadata.ts';
import {
  listOffsetsAtTimestamp,
  toPartitionKey,
  type TopicPartition,
} from '../../client/partition-offsets.ts';
import { EARLIEST_TIMESTAMP, LATEST_TIMESTAMP } from '../../wire/list-offsets-timestamp.ts';
import { INITIAL_SESSION_EPOCH } from '../../wire/special-values.ts';
import { decodeRequestBody, type Struct } from '../decoding.ts';
import { isInterBrokerRequest } from '../inter-broker-request.ts';
import type { ClientConnection, RunningBroker } from '../broker-access.ts';
import { type Cause, formatNameList } from '../../inspect/explain/cause.ts';
import type {
  MemberFetchPosition,
  MemberActivity,
} from '../../inspect/explain/diagnosis-context.ts';
import { getConnectionActivity } from '../client-notes.ts';

interface FetchRequest {
  readonly sessionId: number;
  readonly sessionEpoch: number;
  readonly forgottenTopicsData: readonly unknown[];
  readonly topics: readonly {
    readonly topic: string;
    readonly topicId: string;
    readonly partitions: readonly { readonly partition: number; readonly fetchOffset: bigint }[];
  }[];
}

interface ConnectionPosition extends MemberFetchPosition {
  readonly connectionId: number;
}

/** A partition of a Fetch request that has waited since before the observation. */
interface WaitingPosition extends Omit<ConnectionPosition, 'refetchesSameRecords'> {
  readonly key: string;
}

/**
 * The time between two checks of the observed fetches, at most `MAX_POLLS` of them. Apache Kafka's
 * consumers fetch at least every 500 ms, and send heartbeats every 3 s.
 */
const POLL_INTERVAL_MS = 1000;
const MAX_POLLS = 4;

/** Returns the member's address without the slash that Kafka writes before it. */
export const getMemberHost = ({ clientHost }: GroupMemberDescription): string =>
  clientHost.replace('/', '');

/** The key is unambiguous, because a host contains no space. */
const toClientKey = (clientId: string, host: string): string => `${host} ${clientId}`;

const toMemberClientKey = (member: GroupMemberDescription): string =>
  toClientKey(member.clientId, getMemberHost(member));

/**
 * Watches the members' fetches and heartbeats for a second, or longer if some partitions are not
 * fetched. Omits the position in a partition that several consumers read, if these consumers cannot
 * be distinguished.
 */
export async function sampleGroupMemberActivity(
  { members, type }: GroupDescription,
  { services, intercept, listConnections }: RunningBroker,
  kafka: Kafka,
  sleep: (ms: number) => Promise<void>,
  minDurationMs: number,
): Promise<MemberActivity> {
  const positionsByPartition = new Map<string, ConnectionPosition>();
  const formerConnectionIdsByPartition = new Map<string, Set<number>>();
  const ambiguousPartitions = new Set<string>();
  const heartbeatingMemberIds = new Set<string>();
  const fetchingConnectionIds = new Set<number>();
  const memberClientKeys = new Set(members.map(toMemberClientKey));
  const isMember = (clientId: string, host: string): boolean =>
    memberClientKeys.has(toClientKey(clientId, host));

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
      // Ignores a fetch on a connection that the client has closed. A request that is queued behind
      // a waiting fetch starts late, when the consumer may already have a new connection.
      const { isClosedByClient } = connection as ClientConnection;
      if (!isClosedByClient && !isInterBrokerRequest(header, request)) {
        trackFetch(header.clientId, connection.id, request);
      }
    }
    return next(header, connection, isDuringShutdown);
  });

  // Only a fetch below the last stable offset can return records. At the end of a partition,
  // consumers wait, or repeat their fetch, until a record arrives.
  const hasRecordsAt = (key: string, fetchOffset: number): boolean =>
    fetchOffset < (stableOffsets.get(key) ?? 0);
  const areAllPartitionsRequested = (): boolean => {
    const waitingKeys = new Set(listWaitingPositions().map(({ key }) => key));
    return leaderPartitionKeys.every(
      (key) => positionsByPartition.has(key) || waitingKeys.has(key),
    );
  };
  const findMembersWithoutConnection = (): ReadonlySet<GroupMemberDescription> => {
    const connectedKeys = new Set(
      [...listConnections()].map(({ clientId, remoteHost }) => toClientKey(clientId, remoteHost)),
    );
    return new Set(members.filter((member) => !connectedKeys.has(toMemberClientKey(member))));
  };

  try {
    await sleep(Math.max(POLL_INTERVAL_MS, minDurationMs));
    for (let pollCount = 1; pollCount < MAX_POLLS; pollCount++) {
      if (areAllPartitionsRequested() || findMembersWithoutConnection().size > 0) break;
      await sleep(POLL_INTERVAL_MS);
    }
  } finally {
    removeInterceptor();
  }

  const waitingPositions = listWaitingPositions();
  const partitionsAwaitingMoreBytes = new Set<string>();
  for (const { key, ...position } of waitingPositions) {
    if (hasRecordsAt(key, position.fetchOffset)) partitionsAwaitingMoreBytes.add(key);
    else trackPosition(key, position);
  }

  // Waits for former connections to close. Some consumers close their connection to cancel a fetch,
  // and continue on another one, whose fetch may arrive first. Only a connection that stays open
  // belongs to a second consumer.
  if (listPartitionsWithOpenFormerConnection().length > 0) await sleep(POLL_INTERVAL_MS);
  for (const key of listPartitionsWithOpenFormerConnection()) ambiguousPartitions.add(key);

  const unfetchedPartitions = new Set(
    leaderPartitionKeys.filter((key) => !positionsByPartition.has(key)),
  );
  const connectedMemberIds = new Set([
    ...heartbeatingMemberIds,
    ...[...listConnections()].flatMap((connection) => [
      ...(getConnectionActivity(connection).memberIds ?? []),
    ]),
  ]);

  const membersWithoutConnection = findMembersWithoutConnection();
  const hasDisconnected = (member: GroupMemberDescription): boolean =>
    membersWithoutConnection.has(member) ||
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
  const positionConnectionIds = new Set(
    [...positionsByPartition.values()].map(({ connectionId }) => connectionId),
  );
  const fetchingConnections = listOffsetsConnections.filter(({ id }) =>
    positionConnectionIds.has(id),
  );
  // Prefers the ListOffsets requests of the fetching connections. Falls back to all connections of
  // the members, because some clients ask for offsets on a separate one.
  const lookupConnections =
    fetchingConnections.length > 0 ? fetchingConnections : listOffsetsConnections;
  const offsetResetStrategy = inferOffsetResetStrategy(
    lookupConnections.map((connection) => getConnectionActivity(connection).listOffsetsTimestamp),
  );

  return {
    positions: positionsByPartition,
    unfetchedPartitions,
    lastOffsetLookup: offsetResetStrategy,
    connectedMemberIds,
    partitionsAwaitingMoreBytes,
    waitingClientIds: new Set(waitingPositions.map(({ clientId }) => clientId)),
    causes: explainDisconnectedMembers(disconnectedMembers),
  };

  /**
   * Lists the positions of fetches that were already waiting when the observation began. The
   * interceptor sees only new requests, and a fetch may wait longer than the observation.
   */
  function listWaitingPositions(): readonly WaitingPosition[] {
    return [...listConnections()].flatMap((connection) => {
      const { id: connectionId, clientId, remoteHost, isFetching, isClosedByClient } = connection;
      if (!isFetching || isClosedByClient || fetchingConnectionIds.has(connectionId)) return [];
      if (!isMember(clientId, remoteHost)) return [];

      const partitions = latestFetchByConnection.get(connection)?.partitions ?? [];
      return partitions.map(({ topic = '', index, fetchOffset }) => {
        const key = toPartitionKey({ topic, partition: index });
        return { key, clientId, connectionId, fetchOffset };
      });
    });
  }

  function trackFetch(clientId: string, connectionId: number, request: Struct): void {
    const { sessionId, sessionEpoch, topics, forgottenTopicsData } =
      request as unknown as FetchRequest;
    const toKey = (topic: string, topicId: string, partition: number): string =>
      toPartitionKey({ topic: topic || (topicNamesById.get(topicId) ?? ''), partition });

    // The session's unchanged partitions count as fetched again only if the request changes
    // nothing. If it changes any offset, the last response may have had no room for the other
    // partitions.
    const repeatsLastRequest =
      sessionEpoch > INITIAL_SESSION_EPOCH && topics.length + forgottenTopicsData.length === 0;
    const sessionPartitions = services.fetchSessions.partitionsOf(sessionId);
    for (const { topic = '', topicId, index, fetchOffset } of sessionPartitions) {
      const key = toKey(topic, topicId, index);
      if (repeatsLastRequest || !positionsByPartition.has(key)) {
        trackPosition(key, { clientId, connectionId, fetchOffset });
      }
    }

    for (const { topic, topicId, partitions } of topics) {
      for (const { partition, fetchOffset } of partitions) {
        const position = { clientId, connectionId, fetchOffset: Number(fetchOffset) };
        trackPosition(toKey(topic, topicId, partition), position);
      }
    }
  }

  function trackPosition(
    key: string,
    position: Omit<ConnectionPosition, 'refetchesSameRecords'>,
  ): void {
    const { connectionId, fetchOffset } = position;
    const previousPosition = positionsByPartition.get(key);

    if (previousPosition !== undefined && previousPosition.connectionId !== connectionId) {
      const formerConnectionIds = formerConnectionIdsByPartition.get(key) ?? new Set();
      if (formerConnectionIds.has(connectionId)) ambiguousPartitions.add(key);
      formerConnectionIds.add(previousPosition.connectionId);
      formerConnectionIdsByPartition.set(key, formerConnectionIds);
    }

    const refetchesSameRecords =
      previousPosition !== undefined &&
      (previousPosition.refetchesSameRecords ||
        (fetchOffset <= previousPosition.fetchOffset && hasRecordsAt(key, fetchOffset)));
    positionsByPartition.set(key, { ...position, refetchesSameRecords });
  }

  function listPartitionsWithOpenFormerConnection(): readonly string[] {
    // Leaves out connections that the client has closed, which the broker still lists until their
    // queued requests are done.
    const openIds = new Set(
      [...listConnections()]
        .filter(({ isClosedByClient }) => !isClosedByClient)
        .map(({ id }) => id),
    );
    return [...formerConnectionIdsByPartition]
      .filter(
        ([key, ids]) => !ambiguousPartitions.has(key) && [...ids].some((id) => openIds.has(id)),
      )
      .map(([key]) => key);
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
