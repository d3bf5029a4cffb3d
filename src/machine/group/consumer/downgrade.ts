/**
 * Turns a consumer group into a classic group when the last member that uses the consumer protocol
 * (KIP-848) leaves, or when a classic member replaces it.
 */
import {
  type ClassicMember,
  EMPTY_ASSIGNMENT,
  addMember,
  updateSubscribedTopics,
  getProtocolMetadata,
  newClassicGroup,
  selectProtocol,
  buildClassicGroupRecord,
} from '../classic-group.ts';
import {
  CONSUMER_PROTOCOL_TYPE,
  encodeAssignment,
  decodeSubscription,
} from '../../../wire/consumer-protocol.ts';
import { NO_PARTITIONS } from '../assignor/assignor.ts';
import { prepareRebalance } from '../rebalance.ts';
import {
  type GroupStepContext,
  cancelDeadline,
  cancelMemberDeadlines,
  renewSession,
} from '../step-context.ts';
import type { ConsumerGroup } from './consumer-group.ts';
import type { ConsumerMember } from './member.ts';
import { buildConsumerGroupTombstones } from './records.ts';

export function shouldDowngradeAfterLeave(
  context: GroupStepContext,
  group: ConsumerGroup,
  leavingMembers: ReadonlySet<ConsumerMember>,
): boolean {
  const remainingMemberCount = group.members.size - leavingMembers.size;
  const leavingClassicMemberCount = [...leavingMembers].filter(
    (member) => member.classicProtocolMetadata !== null,
  ).length;
  const remainingClassicMemberCount = group.classicMemberCount - leavingClassicMemberCount;

  return (
    remainingClassicMemberCount === remainingMemberCount &&
    remainingMemberCount > 0 &&
    canDowngrade(context, remainingMemberCount)
  );
}

export function shouldDowngradeAfterReplacement(
  context: GroupStepContext,
  group: ConsumerGroup,
  replacedMember: ConsumerMember,
): boolean {
  const { size } = group.members;
  return (
    replacedMember.classicProtocolMetadata === null &&
    group.classicMemberCount === size - 1 &&
    canDowngrade(context, size)
  );
}

function canDowngrade({ config }: GroupStepContext, memberCount: number): boolean {
  return config.consumer.canDowngrade && memberCount <= config.groupMaxSize;
}

export interface DowngradeOptions {
  readonly leavingMembers?: ReadonlySet<ConsumerMember>;
  /** The joining classic member, and the static member that it replaces. */
  readonly staticReplacement?: {
    readonly member: ConsumerMember;
    readonly replacedMember: ConsumerMember;
  };
  /**
   * Whether the classic group must rebalance at once, because the members' assignments are out of
   * date.
   */
  readonly shouldRebalance: boolean;
}

export function downgradeToClassicGroup(
  context: GroupStepContext,
  group: ConsumerGroup,
  { leavingMembers, staticReplacement, shouldRebalance }: DowngradeOptions,
): void {
  const { groupId } = group;
  const classicGroup = newClassicGroup(groupId, context.now.timeMs);
  classicGroup.phase = { state: 'Stable', pendingSyncMembers: new Set() };
  classicGroup.generation = group.epoch;

  const targetAssignments = new Map(group.targetAssignments);
  const memberIds = new Set(group.members.keys());
  for (const member of group.members.values()) {
    cancelMemberDeadlines(context, groupId, member.memberId);
    if (leavingMembers?.has(member) !== true && member !== staticReplacement?.replacedMember) {
      addMember(classicGroup, toClassicMember(member));
    }
  }

  if (staticReplacement !== undefined) {
    const { member, replacedMember } = staticReplacement;
    addMember(classicGroup, toClassicMember(member));
    targetAssignments.set(
      member.memberId,
      group.targetAssignments.get(replacedMember.memberId) ?? NO_PARTITIONS,
    );
    memberIds.delete(replacedMember.memberId);
    memberIds.add(member.memberId);
  }

  classicGroup.protocol = selectProtocol(classicGroup);
  updateSubscribedTopics(classicGroup);
  for (const member of classicGroup.members.values()) {
    const metadata = getProtocolMetadata(member, classicGroup.protocol);
    const version = decodeSubscription(metadata)?.version ?? 0;
    const targetAssignment = targetAssignments.get(member.memberId) ?? NO_PARTITIONS;
    const topics = [...targetAssignment].flatMap(([topicId, partitions]) => {
      const topic = context.topics.getById(topicId)?.name;
      return topic === undefined ? [] : { topic, partitions: [...partitions] };
    });
    member.assignment = encodeAssignment(topics, version);
  }

  // The tombstones come first, so that the group id never has two types when the log is replayed.
  context.records.push(
    ...buildConsumerGroupTombstones(group, memberIds),
    buildClassicGroupRecord(classicGroup, (member) => member.assignment),
  );
  // If the records cannot be stored, this follow-up leads to `revertDowngrade`.
  context.followUps.push({ kind: 'downgrade', groupId });

  // The classic group takes effect in memory at once, before its records are stored.
  context.volatile.groups.set(groupId, classicGroup);
  for (const { memberId, sessionTimeoutMs } of classicGroup.members.values()) {
    renewSession(context, groupId, memberId, sessionTimeoutMs);
  }
  if (shouldRebalance) prepareRebalance(context, classicGroup);
}

function toClassicMember(member: ConsumerMember): ClassicMember {
  return {
    memberId: member.memberId,
    groupInstanceId: member.instanceId,
    clientId: member.clientId,
    clientHost: member.clientHost,
    protocolType: CONSUMER_PROTOCOL_TYPE,
    rebalanceTimeoutMs: member.rebalanceTimeoutMs,
    sessionTimeoutMs: member.classicProtocolMetadata?.sessionTimeoutMs ?? 0,
    protocols: member.classicProtocolMetadata?.supportedProtocols ?? [],
    assignment: EMPTY_ASSIGNMENT,
    pendingJoinRequestId: null,
    pendingSyncRequestId: null,
    isAwaitingFirstRebalance: false,
  };
}

/**
 * Undoes a downgrade whose records could not be stored, so that the group stays a consumer group.
 */
export function revertDowngrade(context: GroupStepContext, groupId: string): void {
  context.volatile.groups.delete(groupId);
  cancelDeadline(context, 'join', groupId);
}
