/**
 * A consumer group becomes a classic group when the last member that uses the new protocol leaves, or when a classic member
 * replaces it.
 */
import {
  type ClassicMember,
  EMPTY_ASSIGNMENT,
  addMember,
  computeSubscribedTopics,
  metadataOf,
  newClassicGroup,
  selectProtocol,
  storedGroup,
} from '../classic-group.ts';
import { CONSUMER_PROTOCOL_TYPE, encodeAssignment, decodeSubscription } from '../../../wire/consumer-protocol.ts';
import { NO_PARTITIONS } from '../assignor/assignor.ts';
import { prepareRebalance } from '../rebalance.ts';
import { type Turn, endDeadline, endDeadlines, renewSession } from '../turn.ts';
import type { ConsumerGroup } from './consumer-group.ts';
import type { ConsumerMember } from './member.ts';
import { groupTombstones } from './records.ts';

export function becomesClassicWithout(turn: Turn, group: ConsumerGroup, leaving: ReadonlySet<ConsumerMember>): boolean {
  const left = group.members.size - leaving.size;
  const leavingClassic = [...leaving].filter((member) => member.classic !== null).length;
  return group.classicMembers - leavingClassic === left && left > 0 && mayBecomeClassic(turn, left);
}

export function becomesClassicWithReplaced(turn: Turn, group: ConsumerGroup, replaced: ConsumerMember): boolean {
  const { size } = group.members;
  return replaced.classic === null && group.classicMembers === size - 1 && mayBecomeClassic(turn, size);
}

function mayBecomeClassic({ config }: Turn, members: number): boolean {
  return config.consumer.mayDowngrade && members <= config.groupMaxSize;
}

export interface Downgrade {
  readonly leaving?: ReadonlySet<ConsumerMember>;
  /** The joining classic member, and the static member that it replaces. */
  readonly joining?: { readonly member: ConsumerMember; readonly replaced: ConsumerMember };
  /** The members' assignments are out of date. */
  readonly rebalances: boolean;
}

export function toClassicGroup(turn: Turn, group: ConsumerGroup, { leaving, joining, rebalances }: Downgrade): void {
  const { groupId } = group;
  const classic = newClassicGroup(groupId, turn.now.timeMs);
  classic.phase = { state: 'Stable', pendingSync: new Set() };
  classic.generation = group.epoch;
  const targets = new Map(group.targets);
  const memberIds = new Set(group.members.keys());
  for (const member of group.members.values()) {
    endDeadlines(turn, groupId, member.memberId);
    if (leaving?.has(member) !== true && member !== joining?.replaced) addMember(classic, classicMemberOf(member));
  }
  if (joining !== undefined) {
    const { member, replaced } = joining;
    addMember(classic, classicMemberOf(member));
    targets.set(member.memberId, group.targets.get(replaced.memberId) ?? NO_PARTITIONS);
    memberIds.delete(replaced.memberId);
    memberIds.add(member.memberId);
  }
  classic.protocol = selectProtocol(classic);
  computeSubscribedTopics(classic);
  for (const member of classic.members.values()) {
    const version = decodeSubscription(metadataOf(member, classic.protocol))?.version ?? 0;
    const topics = [...(targets.get(member.memberId) ?? NO_PARTITIONS)].flatMap(([topicId, partitions]) => {
      const topic = turn.topics.identified(topicId)?.name;
      return topic === undefined ? [] : { topic, partitions: [...partitions] };
    });
    member.assignment = encodeAssignment(topics, version);
  }
  turn.records.push(
    ...groupTombstones(group, memberIds),
    storedGroup(classic, (member) => member.assignment),
  );
  turn.after.push({ kind: 'downgrade', groupId });
  turn.volatile.groups.set(groupId, classic);
  for (const { memberId, sessionTimeoutMs } of classic.members.values()) renewSession(turn, groupId, memberId, sessionTimeoutMs);
  if (rebalances) prepareRebalance(turn, classic);
}

function classicMemberOf(member: ConsumerMember): ClassicMember {
  return {
    memberId: member.memberId,
    groupInstanceId: member.instanceId,
    clientId: member.clientId,
    clientHost: member.clientHost,
    protocolType: CONSUMER_PROTOCOL_TYPE,
    rebalanceTimeoutMs: member.rebalanceTimeoutMs,
    sessionTimeoutMs: member.classic?.sessionTimeoutMs ?? 0,
    protocols: member.classic?.supportedProtocols ?? [],
    assignment: EMPTY_ASSIGNMENT,
    awaitingJoin: null,
    awaitingSync: null,
    isNew: false,
  };
}

/** The classic group could not be stored, so the group stays a consumer group. */
export function downgradeNotStored(turn: Turn, groupId: string): void {
  turn.volatile.groups.delete(groupId);
  endDeadline(turn, 'join', groupId);
}
