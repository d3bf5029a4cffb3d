/** Checks the invariants of the consumer groups' SPEC.md. Tests and simulations call this after every step. */
import { type ConsumerGroup, newConsumerGroup } from '../../../../src/machine/group/consumer/consumer-group.ts';
import { CONSUMER_RECORD_CODEC, buildConsumerGroupRecords } from '../../../../src/machine/group/consumer/records.ts';
import { MemberState } from '../../../../src/machine/group/epoch-group.ts';
import type { GroupMachine } from '../../../../src/machine/group/group-machine.ts';
import { buildDeadlineKey } from '../../../../src/machine/group/step-context.ts';
import { LEAVE_GROUP_STATIC_MEMBER_EPOCH } from '../../../../src/wire/special-values.ts';

type Say = (number: number, what: string) => void;

/** One sentence per violated invariant, starting with its number. All records must be applied. */
export function consumerViolations(machine: GroupMachine): string[] {
  const broken: string[] = [];
  for (const group of machine.durable.groups.values()) {
    if (group.type !== 'consumer') continue;
    const say: Say = (number, what) => broken.push(`C${number} group ${group.groupId}: ${what}`);
    checkOwners(group, say);
    checkTargets(group, say);
    checkEpochs(group, say);
    checkIndexes(group, say);
    checkDeadlines(machine, group, say);
  }
  return broken;
}

function checkOwners(group: ConsumerGroup, say: Say): void {
  const owners = new Map<string, string>();
  for (const { memberId, epoch, assignedPartitions, partitionsPendingRevocation, state } of group.members.values()) {
    for (const [topicId, indexes] of [...assignedPartitions, ...partitionsPendingRevocation]) {
      for (const index of indexes.keys()) {
        const partition = `${topicId}-${index}`;
        const other = owners.get(partition);
        if (other !== undefined) say(1, `${partition} belongs to ${other} and ${memberId}`);
        owners.set(partition, memberId);
      }
    }
    if (state === MemberState.STABLE && partitionsPendingRevocation.size > 0)
      say(4, `${memberId} is stable and has to give up partitions`);
    // A static member that has left temporarily has already revoked its partitions.
    const isAway = epoch === LEAVE_GROUP_STATIC_MEMBER_EPOCH;
    if (state === MemberState.UNREVOKED && partitionsPendingRevocation.size === 0 && !isAway)
      say(4, `${memberId} has nothing to give up`);
  }
}

function checkTargets(group: ConsumerGroup, say: Say): void {
  const assigned = new Map<string, string>();
  for (const [memberId, target] of group.targetAssignments) {
    if (!group.members.has(memberId)) say(2, `${memberId} has a target and is no member`);
    for (const [topicId, indexes] of target) {
      for (const index of indexes) {
        const partition = `${topicId}-${index}`;
        const other = assigned.get(partition);
        if (other !== undefined) say(2, `${partition} is to go to ${other} and ${memberId}`);
        assigned.set(partition, memberId);
      }
    }
  }
}

function checkEpochs({ epoch, assignmentEpoch, members }: ConsumerGroup, say: Say): void {
  if (assignmentEpoch > epoch) say(3, `assignment epoch ${assignmentEpoch} is above ${epoch}`);
  for (const member of members.values()) {
    if (member.epoch > assignmentEpoch) say(3, `${member.memberId} is at ${member.epoch}, the assignment at ${assignmentEpoch}`);
  }
}

/** Rebuilds the group from its members, and compares the counts and indexes that are derived from them. */
function checkIndexes(group: ConsumerGroup, say: Say): void {
  const rebuilt = newConsumerGroup(group.groupId);
  for (const record of buildConsumerGroupRecords(group)) CONSUMER_RECORD_CODEC.apply(rebuilt, record);
  const sorted = (counts: ReadonlyMap<string, string | number>): string =>
    [...counts]
      .map(([key, value]) => `${key}=${value}`)
      .toSorted()
      .join();
  const shown = ({
    partitionEpochsByTopicId,
    subscriptions,
    staticMembers,
    memberCountByAssignor,
    memberCountByClassicProtocol,
    classicMemberCount,
  }: ConsumerGroup): string => {
    const owned = new Map(
      [...partitionEpochsByTopicId].map(([topicId, indexes]) => [topicId, [...indexes].sort(([a], [b]) => a - b).join('/')]),
    );
    const { memberCountByTopic, memberCountByRegex } = subscriptions;
    return (
      [owned, memberCountByTopic, memberCountByRegex, staticMembers, memberCountByAssignor, memberCountByClassicProtocol]
        .map(sorted)
        .join(' ') + classicMemberCount
    );
  };
  if (shown(rebuilt) !== shown(group)) say(5, `${shown(group)} is counted, ${shown(rebuilt)} follows from the members`);
  const instances = [...group.members.values()].flatMap(({ instanceId }) => instanceId ?? []);
  if (new Set(instances).size !== instances.length) say(7, `instance ids ${instances.join()}`);
}

function checkDeadlines({ volatile }: GroupMachine, { groupId, members }: ConsumerGroup, say: Say): void {
  for (const { memberId, state, classicProtocolMetadata } of members.values()) {
    if (volatile.alarms.getDeadlineMs(buildDeadlineKey('session', groupId, memberId)) === undefined)
      say(6, `no session of ${memberId}`);
    const givesUp = state === MemberState.UNREVOKED && classicProtocolMetadata === null;
    if (givesUp && volatile.alarms.getDeadlineMs(buildDeadlineKey('revocation', groupId, memberId)) === undefined)
      say(6, `no deadline for ${memberId}`);
  }
}
