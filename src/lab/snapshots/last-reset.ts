/** Remembers the clients that were connected during the latest reset or restore, and the topics that they lost. */
import type { Group } from '../../admin/group-kinds.ts';
import type { MemberEvictedEffect } from '../../machine/group/input.ts';
import { giveWay } from '../../world/slices.ts';
import type { ClientConnection, RunningBroker } from '../broker-access.ts';
import { notesOf } from '../client-notes.ts';

/** A client that was a member of a group when it was reset. */
export interface FormerMember {
  readonly groupId: string;
  readonly clientId: string;
  readonly software: string;
  readonly connectionIds: readonly number[];
  readonly subscribed: readonly string[];
  /** The topics of its state stores, if it belongs to Kafka Streams. */
  readonly changelogs: readonly string[];
}

export interface FormerClient {
  readonly clientId: string;
  readonly software: string;
}

export interface LastReset {
  /** When the broker held the requests, by its clock. */
  readonly timeMs: number;
  readonly connectionIds: ReadonlySet<number>;
  /** The clients that were still connected when the reset ended, without other brokers. They may have failed and gone since. */
  readonly clients: readonly FormerClient[];
  readonly members: readonly FormerMember[];
  /** The topics that this reset or an earlier one deleted and did not create again, with their numbers of partitions. */
  readonly deleted: ReadonlyMap<string, number>;
  /** Also the topics that were created again. */
  readonly formerTopics: ReadonlySet<string>;
  /** The evictions before the reset. */
  readonly evicted: ReadonlySet<MemberEvictedEffect>;
}

const MOST_DELETED = 1000;
/** Node.js needs one turn each to read the last request, read the end, and shut the socket down. TLS may need more. */
const CLOSING_TURNS = 6;

const lastResets = new WeakMap<RunningBroker['services'], LastReset>();

export const lastResetOf = ({ services }: RunningBroker): LastReset | undefined => lastResets.get(services);

/** Returns an empty text if the client has not named its software. */
export const softwareOf = ({ clientSoftwareName: name, clientSoftwareVersion: version }: ClientConnection): string =>
  name === 'unknown' ? '' : `${name} ${version}`;

/** A reset can end within one turn of the event loop, before the broker has noticed that a client has just closed. */
export async function noticeClosedConnections(running: RunningBroker): Promise<void> {
  for (let turn = 0; turn < CLOSING_TURNS; turn++) await giveWay(running.services.clock);
}

/** Call this function before the topics are replaced, and the returned function afterwards. */
export function rememberReset(running: RunningBroker, groups: readonly Group[]): () => void {
  const { services } = running;
  const { clock } = services;
  const startMs = clock.now();
  const connections = [...running.connections()];
  const connectionIds = new Set(connections.map(({ id }) => id));
  const previous = lastResetOf(running);
  const topics = Array.from(services.image.topicsByName.values(), ({ name, partitions }) => [name, partitions.size] as const);
  const before = [...(previous?.deleted ?? []), ...topics].slice(-MOST_DELETED);
  // Brokers use their node id as client id.
  const isBroker = (clientId: string): boolean =>
    running.elsewhere !== undefined && /^\d+$/.test(clientId) && services.image.brokers.has(Number(clientId));
  const earlier = (previous?.members ?? []).filter((member) => member.connectionIds.some((id) => connectionIds.has(id)));
  const current = groups.flatMap((group) => membersOf(group, changelogsOf(group, running), connections, earlier));
  return () => {
    for (const connection of connections) notesOf(connection).missingTopic = undefined;
    running.clientErrors.clear();
    running.worstCase?.races.clear();
    lastResets.set(services, {
      // A reset may set the clock back.
      timeMs: Math.min(startMs, clock.now()),
      connectionIds,
      clients: connections
        .filter(({ closed, api, clientId }) => !closed && api !== undefined && !isBroker(clientId))
        .map((connection) => ({ clientId: connection.clientId, software: softwareOf(connection) })),
      members: [...new Map([...earlier, ...current].map((one) => [`${one.groupId} ${one.clientId}`, one])).values()],
      deleted: new Map(before.filter(([name]) => !services.image.topicsByName.has(name))),
      formerTopics: new Set(before.map(([name]) => name)),
      evicted: new Set(services.groups.evicted),
    });
  };
}

/** Omits topics that are known to be empty, because their stores are empty, too. */
function changelogsOf({ groupId }: Group, { services: { image, partitions } }: RunningBroker): readonly string[] {
  const isEmpty = (name: string, index: number): boolean => partitions.find(name, index)?.log.logEndOffset === 0;
  return Array.from(image.topicsByName.values())
    .filter(({ name }) => name.startsWith(`${groupId}-`) && name.endsWith('-changelog'))
    .filter((topic) => ![...topic.partitions.keys()].every((index) => isEmpty(topic.name, index)))
    .map(({ name }) => name);
}

function membersOf(
  { groupId, members }: Group,
  changelogs: readonly string[],
  connections: readonly ClientConnection[],
  earlier: readonly FormerMember[],
): readonly FormerMember[] {
  return members.flatMap(({ memberId, clientId, subscribed }) => {
    const named = connections.filter((one) => one.clientId === clientId);
    // Many clients have the default client id of their library. Each thread of Kafka Streams has its own.
    const beating = clientId.includes('StreamThread')
      ? []
      : named.filter((one) => notesOf(one).memberIds?.has(memberId) === true);
    const own = beating.length > 0 ? beating : named;
    const [first] = own;
    if (first === undefined) return [];
    const known = earlier.find((one) => one.groupId === groupId && one.clientId === clientId);
    const client = { clientId, software: softwareOf(first), connectionIds: own.map(({ id }) => id) };
    // A group that is rebalancing does not show the topics of its members.
    const topics = subscribed.length > 0 ? subscribed : (known?.subscribed ?? []);
    return [{ groupId, ...client, subscribed: topics, changelogs: [...new Set([...(known?.changelogs ?? []), ...changelogs])] }];
  });
}
