/**
 * The clients that outlive a reset or a restore. They still have the member ids, positions and fetch sessions of the former
 * topics. `former-members.ts` makes them join their groups again, and `former-positions.ts` makes them read from the right
 * offsets.
 *
 * A client uses several connections, and only its client id and its host show that they belong together.
 */
import type { Group, Member } from '../../admin/group-kinds.ts';
import type { Clock } from '../../world/clock.ts';
import type { ClientConnection, RunningBroker } from '../broker-access.ts';

/** The members that a client had in one group. */
export interface Membership {
  readonly groupId: string;
  readonly type: Group['type'];
  /** Without the members that have left since the reset. */
  memberIds: readonly string[];
  /** Empty if the group was rebalancing, and did not show the topics. */
  readonly topics: ReadonlySet<string>;
  /** True once the members have joined again, or are no longer expected. */
  isBack: boolean;
  /** When the first Fetch request had to wait for the members. */
  awaitedSinceMs?: number;
}

export interface Survivor {
  readonly clientId: string;
  readonly host: string;
  readonly memberships: readonly Membership[];
  readonly connections: Map<number, FormerConnection>;
}

/** A connection that was open during the reset. */
export interface FormerConnection {
  readonly connection: ClientConnection;
  /** Also true if its first Fetch request came after the reset, and had to wait for the members. */
  wasFetching: boolean;
  /** True once a Fetch request has been served with a position in the new topics. */
  hasFetched: boolean;
}

/** What a broker knows from one reset to the next. */
export interface Survivors {
  readonly running: RunningBroker;
  /** The machine's time, in which clients live. */
  readonly clock: Clock;
  readonly byClient: ReadonlyMap<string, Survivor>;
  /** True once the next reset has begun. */
  isOver: boolean;
}

export const keyOf = (clientId: string, host: string): string => `${host} ${clientId}`;

export const survivorAt = (
  { byClient }: Survivors,
  clientId: string,
  { requester }: Pick<ClientConnection, 'requester'>,
): Survivor | undefined => byClient.get(keyOf(clientId, requester.host));

export const isMemberOf = ({ clientId, host }: Pick<Survivor, 'clientId' | 'host'>, member: Member): boolean =>
  member.clientId === clientId && member.clientHost === `/${host}`;

/** The connections, also closed ones, that have waited for the members of a client that is still connected. */
export function awaitingRecords({ connections, memberships }: Survivor): readonly ClientConnection[] {
  const all = [...connections.values()];
  if (memberships.every(({ isBack }) => isBack) || all.every(({ connection }) => connection.closed)) return [];
  return all.filter(({ wasFetching, hasFetched }) => wasFetching && !hasFetched).map(({ connection }) => connection);
}

/** Includes the groups that the client has not joined again since the previous reset. */
export function membershipsOf(
  client: Pick<Survivor, 'clientId' | 'host'>,
  groups: readonly Group[],
  before: Survivor | undefined,
): readonly Membership[] {
  const found = new Map<string, Membership>();
  const isWaiting = before !== undefined && awaitingRecords(before).length > 0;
  for (const { groupId, type, memberIds, topics, isBack } of before?.memberships ?? [])
    if (!isBack && (isWaiting || (type === 'share' && memberIds.length > 0)))
      found.set(groupId, { groupId, type, memberIds, topics, isBack });
  for (const { groupId, type, protocolType, members } of groups) {
    const own = members.filter((member) => isMemberOf(client, member));
    if (own.length === 0 || (type === 'classic' && protocolType !== 'consumer')) continue;
    const topics = new Set(own.flatMap(({ subscribed, assignment }) => [...subscribed, ...assignment.map(({ topic }) => topic)]));
    const awaited = found.get(groupId)?.memberIds ?? [];
    const memberIds = awaited.length > own.length ? awaited : own.map(({ memberId }) => memberId);
    found.set(groupId, { groupId, type, memberIds, topics, isBack: false });
  }
  return [...found.values()];
}
