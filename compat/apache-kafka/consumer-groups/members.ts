/**
 * The members of a long-lived consumer group. One member has joined in each possible way, and each member tracks its own state.
 */
import type { PlainClient } from '../../../test/support/plain-client.ts';
import { decodeSubscription } from '../../../src/wire/consumer-protocol.ts';
import type { ApiTypes } from '../../../src/wire/generated/apis.ts';
import { GroupMembers } from '../differential/stream/group-members.ts';
import { plain, type Plain } from '../differential/plain.ts';
import { settled } from '../graduation/calls.ts';

const CLIENT = 'members';
export const GROUP = 'lasting';
export const TOPIC = 'lasting-topic';
export const PARTITIONS = 6;

type Heartbeat = ApiTypes['consumerGroupHeartbeat']['requestDraft'];
type Owned = NonNullable<Heartbeat['topicPartitions']>;

export interface Member {
  readonly memberId: string;
  readonly instanceId: string | null;
  /** Whether the member subscribes by topic names, by a regular expression, or with the classic protocol. */
  readonly how: 'names' | 'expression' | 'classic';
  epoch: number;
  owned: Owned;
}

export const newMember = (memberId: string, how: Member['how'] = 'names', instanceId: string | null = null): Member => ({
  memberId,
  instanceId,
  how,
  epoch: 0,
  owned: [],
});

async function heartbeat(client: PlainClient, member: Member, more: Partial<Heartbeat>): Promise<void> {
  const { memberId, instanceId, epoch: memberEpoch, owned: topicPartitions } = member;
  const request = { groupId: GROUP, memberId, instanceId, memberEpoch, topicPartitions, ...more };
  const answer = await client.call('consumerGroupHeartbeat', request, 1, CLIENT);
  if (answer.errorCode !== 0) throw new Error(`${memberId} got error ${answer.errorCode}: ${answer.errorMessage}`);
  member.epoch = answer.memberEpoch;
  if (answer.assignment !== null) member.owned = answer.assignment.topicPartitions;
}

async function joinAsClassic(client: PlainClient, member: Member): Promise<void> {
  const { memberId } = member;
  const metadata = new GroupMembers().subscription([TOPIC], '');
  if (decodeSubscription(metadata) === null) throw new Error('the subscription cannot be read');
  const request = {
    groupId: GROUP,
    memberId,
    sessionTimeoutMs: 300_000,
    rebalanceTimeoutMs: 300_000,
    protocolType: 'consumer',
    protocols: [{ name: 'range', metadata }],
  };
  await settled(`the join of ${memberId}`, async () => {
    const joined = await client.call('joinGroup', request, 9, CLIENT);
    member.epoch = joined.generationId;
    if (joined.errorCode !== 0) return joined.errorCode;
    const { epoch: generationId } = member;
    const sync = { groupId: GROUP, memberId, generationId, protocolType: 'consumer', protocolName: 'range', assignments: [] };
    return (await client.call('syncGroup', sync, 5, CLIENT)).errorCode;
  });
}

export async function join(client: PlainClient, member: Member): Promise<void> {
  if (member.how === 'classic') return joinAsClassic(client, member);
  const byName = member.how === 'names';
  await heartbeat(client, member, {
    memberEpoch: 0,
    rebalanceTimeoutMs: 300_000,
    subscribedTopicNames: byName ? [TOPIC] : null,
    subscribedTopicRegex: byName ? null : `${TOPIC.slice(0, -1)}.`,
    topicPartitions: [],
  });
  if (byName) return;
  await settled('the topics of the expression', async () => {
    const { errorCode, groupEpoch } = await described(client);
    return errorCode || groupEpoch > member.epoch;
  });
}

/** Sends a heartbeat for a member. If a classic member gets a rebalance error, it joins again. */
export async function beat(client: PlainClient, member: Member): Promise<void> {
  if (member.how !== 'classic') return heartbeat(client, member, {});
  const { memberId, epoch: generationId } = member;
  const { errorCode } = await client.call('heartbeat', { groupId: GROUP, memberId, generationId }, 4, CLIENT);
  const none = 0;
  const rebalanceInProgress = 27;
  if (errorCode === rebalanceInProgress) return joinAsClassic(client, member);
  if (errorCode !== none) throw new Error(`${memberId} got error ${errorCode}`);
}

/** Leaves the group temporarily as a static member. The group keeps the member's partitions. */
export async function leaveForNow(client: PlainClient, member: Member): Promise<void> {
  const { epoch } = member;
  await heartbeat(client, member, { memberEpoch: -2 });
  member.epoch = epoch;
}

/**
 * All members leave. Classic members must leave first, because a group in which only classic members remain becomes a classic
 * group.
 */
export async function leave(client: PlainClient, members: readonly Member[]): Promise<void> {
  for (const member of members.toSorted((a, b) => (a.how < b.how ? -1 : 1))) await heartbeat(client, member, { memberEpoch: -1 });
}

export async function described(client: PlainClient) {
  const { groups } = await client.call(
    'consumerGroupDescribe',
    { groupIds: [GROUP], includeAuthorizedOperations: false },
    1,
    CLIENT,
  );
  const [group] = groups;
  if (group === undefined) throw new Error('no group is described');
  return group;
}

/** Sends heartbeats until each member has reached its target assignment and every partition has an owner. */
export async function follow(client: PlainClient, members: readonly Member[]): Promise<void> {
  await settled('a stable group', async () => {
    for (const member of members) await beat(client, member);
    const group = await described(client);
    const owned = group.members.flatMap(({ assignment }) => assignment.topicPartitions.flatMap(({ partitions }) => partitions));
    return group.errorCode || (group.groupState === 'Stable' && owned.length === PARTITIONS);
  });
}

const ordered = (value: Plain): Plain => {
  if (Array.isArray(value)) return value.map(ordered).toSorted((a, b) => (JSON.stringify(a) < JSON.stringify(b) ? -1 : 1));
  if (value === null || typeof value !== 'object') return value;
  return Object.fromEntries(Object.entries(value).map(([name, inner]) => [name, ordered(inner)]));
};

/** Returns everything that a client can find out about the group, in a stable order. */
export async function factsOfGroup(client: PlainClient): Promise<string> {
  const groups = [{ groupId: GROUP, memberId: null, memberEpoch: -1, topics: null }];
  const offsets = await client.call('offsetFetch', { groups, requireStable: true }, 9, CLIENT);
  const filters = { statesFilter: [], typesFilter: [] };
  // This request fails while the coordinator is still loading a partition of __consumer_offsets.
  await settled('a list of groups', async () => (await client.call('listGroups', filters, 5, CLIENT)).errorCode);
  const listed = await client.call('listGroups', filters, 5, CLIENT);
  const listing = listed.groups.filter(({ groupId }) => groupId === GROUP);
  return JSON.stringify(ordered(plain([await described(client), offsets.groups, listing])), null, 1);
}
