/** Observes the members of a group for a short time: their fetches, and whether they are still connected. */
import type { Group, Member } from '../../admin/group-kinds.ts';
import type { Kafka } from '../../client/kafka.ts';
import { topicsOf } from '../../client/metadata.ts';
import { offsetsAt, placeOf, type TopicPartition } from '../../client/partition-offsets.ts';
import { EARLIEST_TIMESTAMP, LATEST_TIMESTAMP } from '../../wire/list-offsets-timestamp.ts';
import { requestOf, type Struct } from '../decoding.ts';
import { isOfBroker } from '../faults/fetches.ts';
import type { RunningBroker } from '../broker-access.ts';
import { type Cause, some } from '../../inspect/explain/cause.ts';
import type { Position, Seen } from '../../inspect/explain/inquiry.ts';
import { notesOf } from '../client-notes.ts';

interface FetchRequest {
  readonly sessionId: number;
  readonly topics: readonly {
    readonly topic: string;
    readonly topicId: string;
    readonly partitions: readonly { readonly partition: number; readonly fetchOffset: bigint }[];
  }[];
}

/** Apache Kafka's consumers fetch at least every 500 ms, and send heartbeats every 3 s. */
const LOOK_MS = 1000;
const LOOKS = 4;

/** Returns the member's address without the slash that Kafka writes before it. */
export const hostOf = ({ clientHost }: Member): string => clientHost.replace('/', '');

/**
 * Takes a second, or longer if some partitions are not fetched. Omits the positions of partitions that several consumers read if
 * these consumers cannot be distinguished.
 */
export async function watchMembers(
  { members, type }: Group,
  { services, intercept, connections }: RunningBroker,
  kafka: Kafka,
  pause: (ms: number) => Promise<void>,
  leastMs: number,
): Promise<Seen> {
  const found = new Map<string, Position & { readonly connection: number }>();
  const doubtful = new Set<string>();
  const heard = new Set<string>();
  const fetchers = new Set<number>();
  const isMember = (clientId: string, host: string): boolean =>
    members.some((member) => member.clientId === clientId && hostOf(member) === host);
  // Members of share groups do not send Fetch requests.
  const assigned = type === 'share' ? [] : members.flatMap(partitionsOf);
  const [topics, stableOffsets] = await Promise.all([
    topicsOf(kafka),
    offsetsAt(kafka, assigned, LATEST_TIMESTAMP, 'read_committed'),
  ]);
  const names = new Map(topics.map(({ topicId, name }) => [topicId, name]));
  const leaders = new Map(
    topics.flatMap(({ name, partitions }) =>
      partitions.map(({ partitionIndex, leaderId }) => [placeOf({ topic: name, partition: partitionIndex }), leaderId]),
    ),
  );
  const led = assigned.map(placeOf).filter((place) => leaders.get(place) === services.nodeId);
  const remove = intercept((next) => (head, connection, isLate) => {
    if (/heartbeat$/i.test(head.servedApi.name)) heard.add(String((requestOf(head) as { readonly memberId?: string }).memberId));
    if (head.servedApi.name === 'fetch' && isMember(head.clientId, connection.remoteHost)) {
      const request = requestOf(head);
      fetchers.add(connection.id);
      if (!isOfBroker(head, request)) note(head.clientId, connection.id, request);
    }
    return next(head, connection, isLate);
  });
  const unfetched = (): readonly string[] => led.filter((place) => !found.has(place));
  const isOpen = (connection: number): boolean => [...connections()].some(({ id }) => id === connection);
  const isConnected = (member: Member): boolean =>
    [...connections()].some(({ clientId, remoteHost }) => clientId === member.clientId && remoteHost === hostOf(member));
  try {
    await pause(Math.max(LOOK_MS, leastMs));
    for (let look = 1; look < LOOKS && unfetched().length > 0 && members.every(isConnected); look++) await pause(LOOK_MS);
  } finally {
    remove();
  }
  const missed = new Set(unfetched());
  const connected = new Set([...heard, ...[...connections()].flatMap((one) => [...(notesOf(one).memberIds ?? [])])]);
  const isGone = (member: Member): boolean =>
    !isConnected(member) ||
    (!connected.has(member.memberId) && missed.size > 0 && placesOf(member).every((place) => missed.has(place)));
  const gone = members.filter((member) => placesOf(member).length > 0 && isGone(member));
  for (const place of [...doubtful, ...gone.flatMap(placesOf)]) found.delete(place);
  const own = [...connections()].filter((one) => notesOf(one).lookedUp !== undefined && isMember(one.clientId, one.remoteHost));
  const fetching = own.filter(({ id }) => [...found.values()].some(({ connection }) => connection === id));
  // Some clients fetch on one connection, and ask for offsets on another.
  const lookedUp = commonEnd((fetching.length > 0 ? fetching : own).map((one) => notesOf(one).lookedUp));
  const isWaiting = [...connections()].some(
    (one) => one.isFetching && !fetchers.has(one.id) && isMember(one.clientId, one.remoteHost),
  );
  return { positions: found, unfetched: missed, lookedUp, connected, isWaiting, causes: causeOfGone(gone) };

  function note(clientId: string, connection: number, request: Struct): void {
    const { sessionId, topics } = request as unknown as FetchRequest;
    const nameOf = (topic: string, topicId: string): string => topic || (names.get(topicId) ?? '');
    for (const { topic = '', topicId, index, fetchOffset } of services.fetchSessions.partitionsOf(sessionId)) {
      const place = placeOf({ topic: nameOf(topic, topicId), partition: index });
      if (!found.has(place)) found.set(place, { clientId, fetchOffset, isRepeated: false, connection });
    }
    for (const { topic, topicId, partitions } of topics)
      for (const { partition, fetchOffset } of partitions) {
        const place = placeOf({ topic: nameOf(topic, topicId), partition });
        const known = found.get(place);
        // Some consumers close their connection to cancel a fetch, and continue with another one.
        if (known !== undefined && known.connection !== connection && isOpen(known.connection)) doubtful.add(place);
        const offset = Number(fetchOffset);
        // At the end of a partition, consumers repeat the same fetch offset until a record arrives.
        const hasRecords = offset < (stableOffsets.get(place) ?? 0);
        const isRepeated = known?.isRepeated === true || (known !== undefined && offset <= known.fetchOffset && hasRecords);
        found.set(place, { clientId, fetchOffset: offset, isRepeated, connection });
      }
  }
}

function commonEnd(timestamps: readonly (number | undefined)[]): Seen['lookedUp'] {
  if (new Set(timestamps).size !== 1) return undefined;
  if (timestamps[0] === EARLIEST_TIMESTAMP) return 'earliest';
  return timestamps[0] === LATEST_TIMESTAMP ? 'latest' : undefined;
}

const partitionsOf = ({ assignment }: Member): readonly TopicPartition[] =>
  assignment.flatMap(({ topic, partitions }) => partitions.map((partition) => ({ topic, partition })));

const placesOf = (member: Member): readonly string[] => partitionsOf(member).map(placeOf);

function causeOfGone(gone: readonly Member[]): readonly Cause[] {
  if (gone.length === 0) return [];
  return [
    {
      basis: 'seen',
      cause: `${some(gone.map(({ clientId }) => clientId))} disappeared without leaving the group, and no member reads ${some(gone.flatMap(placesOf))}`,
      evidence: 'Its connection has ended, and it keeps its partitions until its session expires',
      remedy: 'Wait for session.timeout.ms, or lower it. A consumer that calls close() leaves the group at once',
    },
  ];
}
