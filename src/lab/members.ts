/** Expels members of groups and starts rebalances. */
import { describedGroups, type Group, type Member } from '../admin/group-kinds.ts';
import { findGroup, listedGroups, missingGroup } from '../admin/groups.ts';
import type { Ask } from '../client/kafka.ts';
import { kafkaOf } from './own-broker.ts';
import { refuse } from '../client/refused.ts';
import { Refusal } from '../wire/refusal.ts';
import { endOfTurn } from '../world/slices.ts';
import type { RunningBroker } from './broker-access.ts';
import { LEAVE_GROUP_MEMBER_EPOCH } from '../wire/special-values.ts';

/**
 * The members then find out with their next request that the group has removed them, as after an expired session. `named` is a
 * member id, a group instance id or a client id; without it, all members are expelled. Returns their member ids.
 */
export async function expel(running: RunningBroker, groupId: string, named?: string): Promise<readonly string[]> {
  const group = await existingGroup(running, groupId);
  const isNamed = (one: Member): boolean => [one.memberId, one.groupInstanceId, one.clientId].includes(named ?? one.memberId);
  const members = group.members.filter(isNamed);
  if (members.length === 0 && named !== undefined) {
    const known = group.members.map(({ clientId, memberId }) => `${clientId} (${memberId})`).join(', ');
    throw new Refusal('missing', `group ${groupId} has no member ${named}; it has ${known || 'no members'}`);
  }
  await remove(group, members, kafkaOf(running).any);
  return members.map(({ memberId }) => memberId);
}

/** No member leaves. A rebalance that is under way continues. Returns the number of members. */
export async function rebalance(running: RunningBroker, groupId: string): Promise<number> {
  const { members } = await existingGroup(running, groupId);
  refuse(`group ${groupId}`, 'cannot rebalance', await running.services.groups.rebalance(groupId));
  return members.length;
}

async function existingGroup(running: RunningBroker, groupId: string): Promise<Group> {
  const group = await findGroup(groupId, kafkaOf(running));
  if (group === undefined) throw missingGroup(groupId);
  return group;
}

/**
 * Removes restored members, whose clients no longer exist: the groups would wait for them. Resolves when all groups are loaded
 * and empty. The groups keep their committed offsets.
 */
export async function removeMembers(running: RunningBroker): Promise<void> {
  await coordinatorsLoaded(running);
  if (!running.services.groups.topic.exists) return;
  const kafka = kafkaOf(running);
  for (const group of await describedGroups(await listedGroups(kafka), kafka, kafka.any))
    await remove(group, group.members, kafka.any);
}

export async function coordinatorsLoaded({ services: { clock, groups, transactions } }: RunningBroker): Promise<void> {
  const isLoading = (): boolean =>
    [...groups.topic.hosts(), ...transactions.topic.hosts()].some(({ state }) => state === 'loading');
  while (isLoading()) await endOfTurn(clock);
}

async function remove({ groupId, type }: Group, members: readonly Member[], ask: Ask): Promise<void> {
  const classic = members.filter(({ isClassic = type === 'classic' }) => isClassic);
  if (classic.length > 0) await ask('leaveGroup', { groupId, members: classic });
  for (const { memberId, groupInstanceId: instanceId, isClassic = type === 'classic' } of members) {
    const leaving = { groupId, memberId, memberEpoch: LEAVE_GROUP_MEMBER_EPOCH };
    if (isClassic) continue;
    if (type === 'share') await ask('shareGroupHeartbeat', leaving);
    else if (type === 'streams') await ask('streamsGroupHeartbeat', { ...leaving, instanceId, endpointInformationEpoch: -1 });
    else await ask('consumerGroupHeartbeat', { ...leaving, instanceId });
  }
}
