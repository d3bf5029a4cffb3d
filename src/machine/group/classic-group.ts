/**
 * A group of the classic protocol in memory: its members, their pending requests and its state. The
 * group is loaded from the log. During a rebalance, it is ahead of the log.
 *
 * SPEC.md lists the numbered invariants. The functions in this file change only the group that they
 * are given; rebalance.ts and the files next to it handle time and replies.
 */
import type {
  GroupMetadataValue,
  GroupMetadataValueMemberMetadata,
} from '../../wire/generated/records/group-metadata.ts';
import { ErrorCode } from '../../wire/generated/errors.ts';
import { CONSUMER_PROTOCOL_TYPE, decodeSubscribedTopics } from '../../wire/consumer-protocol.ts';
import { type GroupRecord, buildGroupMetadataRecord } from './record.ts';
import { GROUP_STATE_TRANSITIONS } from './transitions.ts';

export interface StoredClassicGroup {
  readonly type: 'classic';
  /**
   * The group's last GroupMetadata record. Null for a group that only has offsets: no member has
   * ever joined.
   */
  readonly value: GroupMetadataValue | null;
}

/** Kafka's state Dead has no phase here, because a dead group is not kept in memory. */
export type ClassicGroupPhase =
  | { readonly state: 'Empty' }
  | {
      readonly state: 'PreparingRebalance';
      /**
       * Set if the group was Empty before the rebalance. The join phase then lasts for `delayMs`.
       * If a member joins during that time (`wasMemberAdded`), it is extended, by at most
       * `remainingMs` in total.
       */
      readonly initialDelay: {
        readonly delayMs: number;
        readonly remainingMs: number;
        readonly wasMemberAdded: boolean;
      } | null;
    }
  | {
      readonly state: 'CompletingRebalance';
      /** Members that have not sent SyncGroup in this generation. */
      readonly pendingSyncMembers: Set<string>;
      /** The leader's assignment is being appended. */
      readonly isStoringAssignment: boolean;
    }
  | { readonly state: 'Stable'; readonly pendingSyncMembers: Set<string> };

export interface JoinProtocol {
  readonly name: string;
  readonly metadata: Buffer;
}

export interface ClassicMember {
  readonly memberId: string;
  readonly groupInstanceId: string | null;
  readonly clientId: string;
  readonly clientHost: string;
  readonly protocolType: string;
  rebalanceTimeoutMs: number;
  sessionTimeoutMs: number;
  /** The member's protocols, in its order of preference. */
  protocols: readonly JoinProtocol[];
  assignment: Buffer;
  /** The pending JoinGroup request, answered when the join phase ends. */
  pendingJoinRequestId: number | null;
  /** The pending SyncGroup request, answered when the assignment is committed. */
  pendingSyncRequestId: number | null;
  /**
   * The member has not completed its first rebalance. It does not know its id yet, so it cannot
   * send heartbeats.
   */
  isAwaitingFirstRebalance: boolean;
}

export interface ClassicGroup {
  readonly groupId: string;
  phase: ClassicGroupPhase;
  /**
   * Wall-clock time of the last state change; null if the stored record is too old to contain it.
   */
  stateChangeTimeMs: number | null;
  generation: number;
  /** Null for a group that only has offsets. */
  protocolType: string | null;
  protocol: string | null;
  leader: string | null;
  readonly members: Map<string, ClassicMember>;
  /** Member id by group instance id (KIP-345). */
  readonly staticMembers: Map<string, string>;
  /** Member ids handed out to clients that have not joined with them yet (KIP-394). */
  readonly pendingMembers: Set<string>;
  subscribedTopics: ReadonlySet<string> | null;
}

export const EMPTY_ASSIGNMENT = Buffer.alloc(0);

export function newClassicGroup(groupId: string, timeMs: number): ClassicGroup {
  return {
    groupId,
    phase: { state: 'Empty' },
    stateChangeTimeMs: timeMs,
    generation: 0,
    protocolType: null,
    protocol: null,
    leader: null,
    members: new Map(),
    staticMembers: new Map(),
    pendingMembers: new Set(),
    subscribedTopics: null,
  };
}

export function restoreClassicGroup(
  groupId: string,
  storedClassicGroup: StoredClassicGroup,
): ClassicGroup {
  const group = newClassicGroup(groupId, 0);
  const value = storedClassicGroup.value;
  group.stateChangeTimeMs = null;
  if (value === null) return group;

  group.phase =
    value.members.length === 0
      ? { state: 'Empty' }
      : { state: 'Stable', pendingSyncMembers: new Set() };
  group.stateChangeTimeMs =
    value.currentStateTimestamp === -1n ? null : Number(value.currentStateTimestamp);
  group.generation = value.generation;
  group.protocolType = value.protocolType === '' ? null : value.protocolType;
  group.protocol = value.protocol;
  group.leader = value.leader;

  for (const member of value.members) {
    group.members.set(member.memberId, restoreMember(member, value));
    if (member.groupInstanceId !== null) {
      group.staticMembers.set(member.groupInstanceId, member.memberId);
    }
  }

  updateSubscribedTopics(group);
  return group;
}

function restoreMember(
  member: GroupMetadataValueMemberMetadata,
  group: GroupMetadataValue,
): ClassicMember {
  return {
    memberId: member.memberId,
    groupInstanceId: member.groupInstanceId,
    clientId: member.clientId,
    clientHost: member.clientHost,
    protocolType: group.protocolType,
    rebalanceTimeoutMs:
      member.rebalanceTimeout === -1 ? member.sessionTimeout : member.rebalanceTimeout,
    sessionTimeoutMs: member.sessionTimeout,
    protocols: [{ name: group.protocol ?? '', metadata: member.subscription }],
    assignment: member.assignment,
    pendingJoinRequestId: null,
    pendingSyncRequestId: null,
    isAwaitingFirstRebalance: false,
  };
}

/** The record that stores the group with these assignments. */
export function buildClassicGroupRecord(
  group: ClassicGroup,
  getAssignment: (member: ClassicMember) => Buffer = getEmptyAssignment,
): GroupRecord {
  return buildGroupMetadataRecord(group.groupId, {
    protocolType: group.protocolType ?? '',
    generation: group.generation,
    protocol: group.protocol,
    leader: group.leader,
    currentStateTimestamp: BigInt(group.stateChangeTimeMs ?? -1),
    members: [...group.members.values()].map((member) => ({
      memberId: member.memberId,
      groupInstanceId: member.groupInstanceId,
      clientId: member.clientId,
      clientHost: member.clientHost,
      rebalanceTimeout: member.rebalanceTimeoutMs,
      sessionTimeout: member.sessionTimeoutMs,
      subscription: getProtocolMetadata(member, group.protocol),
      assignment: getAssignment(member),
    })),
  });
}

const getEmptyAssignment = (): Buffer => EMPTY_ASSIGNMENT;

/** The member's metadata for this protocol; empty if the member does not support the protocol. */
export function getProtocolMetadata(member: ClassicMember, protocol: string | null): Buffer {
  const matchingProtocol = member.protocols.find(({ name }) => name === protocol);
  return matchingProtocol?.metadata ?? EMPTY_ASSIGNMENT;
}

export function setPhase(group: ClassicGroup, phase: ClassicGroupPhase, timeMs: number): void {
  const { state } = group.phase;
  if (!GROUP_STATE_TRANSITIONS[state].includes(phase.state)) {
    throw new Error(`group ${group.groupId} cannot go from ${state} to ${phase.state}`);
  }

  group.phase = phase;
  group.stateChangeTimeMs = timeMs;
}

/** The first member of an empty group sets its protocol type and becomes leader. */
export function addMember(group: ClassicGroup, member: ClassicMember): void {
  if (group.members.size === 0) group.protocolType = member.protocolType;
  group.leader ??= member.memberId;

  group.members.set(member.memberId, member);
  if (member.groupInstanceId !== null) {
    group.staticMembers.set(member.groupInstanceId, member.memberId);
  }
  group.pendingMembers.delete(member.memberId);
}

export function removeMember(group: ClassicGroup, memberId: string): void {
  const instanceId = group.members.get(memberId)?.groupInstanceId ?? null;
  if (instanceId !== null) group.staticMembers.delete(instanceId);
  group.members.delete(memberId);

  const [firstMemberId = null] = group.members.keys();
  if (group.leader === memberId) group.leader = firstMemberId;

  group.pendingMembers.delete(memberId);
  if (group.phase.state === 'CompletingRebalance' || group.phase.state === 'Stable') {
    group.phase.pendingSyncMembers.delete(memberId);
  }
}

/**
 * Gives a static member a new member id and drops its pending requests. Everything else stays the
 * same (KIP-345).
 */
export function renameStaticMember(
  group: ClassicGroup,
  member: ClassicMember,
  memberId: string,
): ClassicMember {
  const renamedMember: ClassicMember = {
    ...member,
    memberId,
    pendingJoinRequestId: null,
    pendingSyncRequestId: null,
    isAwaitingFirstRebalance: false,
  };

  group.members.delete(member.memberId);
  group.members.set(memberId, renamedMember);
  if (member.groupInstanceId !== null) group.staticMembers.set(member.groupInstanceId, memberId);
  if (group.leader === member.memberId) group.leader = memberId;
  return renamedMember;
}

export function countMembersAwaitingJoin(group: ClassicGroup): number {
  let count = 0;
  for (const member of group.members.values()) {
    if (member.pendingJoinRequestId !== null) count++;
  }
  return count;
}

export function haveAllMembersJoined(group: ClassicGroup): boolean {
  return group.pendingMembers.size === 0 && countMembersAwaitingJoin(group) === group.members.size;
}

/**
 * Keeps the leader if it has rejoined. Otherwise the first member that has rejoined becomes leader.
 * The leader computes the assignment from its JoinGroup response, so it must be waiting for one.
 * Returns false if no member has rejoined.
 */
export function electLeaderAmongRejoinedMembers(group: ClassicGroup): boolean {
  const leader = group.leader === null ? undefined : group.members.get(group.leader);
  if (leader !== undefined && leader.pendingJoinRequestId !== null) return true;

  for (const member of group.members.values()) {
    if (member.pendingJoinRequestId === null) continue;
    group.leader = member.memberId;
    return true;
  }
  return false;
}

/** The longest rebalance timeout of any member. */
export function getMaxRebalanceTimeoutMs(group: ClassicGroup): number {
  let maxTimeoutMs = 0;
  for (const member of group.members.values()) {
    maxTimeoutMs = Math.max(maxTimeoutMs, member.rebalanceTimeoutMs);
  }
  return maxTimeoutMs;
}

export function supportsProtocols(
  group: ClassicGroup,
  protocolType: string,
  protocols: readonly JoinProtocol[],
): boolean {
  if (group.phase.state === 'Empty') return protocolType !== '' && protocols.length > 0;
  if (group.protocolType !== protocolType) return false;
  return protocols.some((protocol) => isSupportedByAll(group, protocol.name));
}

function isSupportedByAll(group: ClassicGroup, name: string): boolean {
  for (const member of group.members.values()) {
    if (!member.protocols.some((memberProtocol) => memberProtocol.name === name)) return false;
  }
  return true;
}

/**
 * Every member votes for the first of its protocols that all members support. The protocol with the
 * most votes wins.
 */
export function selectProtocol(group: ClassicGroup): string | null {
  const votes = new Map<string, number>();
  for (const member of group.members.values()) {
    const preferredProtocol = member.protocols.find((memberProtocol) =>
      isSupportedByAll(group, memberProtocol.name),
    );
    if (preferredProtocol !== undefined) {
      votes.set(preferredProtocol.name, (votes.get(preferredProtocol.name) ?? 0) + 1);
    }
  }

  let selectedProtocol: string | null = null;
  let maxVotes = 0;
  for (const [name, count] of votes) {
    if (count > maxVotes) {
      selectedProtocol = name;
      maxVotes = count;
    }
  }
  return selectedProtocol;
}

export function updateSubscribedTopics(group: ClassicGroup): void {
  group.subscribedTopics = collectSubscribedTopics(group);
}

/**
 * The topics to which any member subscribes. Null when they are unknown: the group has another
 * protocol type, has no protocol yet, or has unreadable member metadata.
 */
function collectSubscribedTopics({
  protocolType,
  protocol,
  members,
}: ClassicGroup): ReadonlySet<string> | null {
  if (protocolType !== CONSUMER_PROTOCOL_TYPE) return null;
  if (members.size > 0 && protocol === null) return null;

  const topics = new Set<string>();
  for (const member of members.values()) {
    const memberTopics = decodeSubscribedTopics(getProtocolMetadata(member, protocol));
    if (memberTopics === null) return null;
    for (const topic of memberTopics) topics.add(topic);
  }
  return topics;
}

export function isSubscribedToTopic(group: ClassicGroup, topic: string): boolean {
  // Consumers whose subscriptions are unknown may read any topic, so none of their offsets may be
  // deleted.
  return group.subscribedTopics === null
    ? group.protocolType === CONSUMER_PROTOCOL_TYPE
    : group.subscribedTopics.has(topic);
}

/**
 * Returns UNKNOWN_MEMBER_ID, FENCED_INSTANCE_ID if the instance id belongs to a newer member id, or
 * NONE.
 */
export function checkMemberIdentity(
  group: ClassicGroup,
  memberId: string,
  groupInstanceId: string | null,
): ErrorCode {
  if (groupInstanceId !== null) {
    const currentMemberId = group.staticMembers.get(groupInstanceId);
    if (currentMemberId === undefined) return ErrorCode.UNKNOWN_MEMBER_ID;
    // Another process has joined with this instance id. Unless the older one stops, both would
    // consume the same partitions.
    if (currentMemberId !== memberId) return ErrorCode.FENCED_INSTANCE_ID;
  }

  return group.members.has(memberId) ? ErrorCode.NONE : ErrorCode.UNKNOWN_MEMBER_ID;
}

export function areProtocolsEqual(a: readonly JoinProtocol[], b: readonly JoinProtocol[]): boolean {
  return (
    a.length === b.length &&
    a.every(
      (memberProtocol, index) =>
        memberProtocol.name === b[index]?.name && memberProtocol.metadata.equals(b[index].metadata),
    )
  );
}

/**
 * Whether a member counts as alive even after its session timeout: it has completed a rebalance
 * before, and has a pending JoinGroup or SyncGroup.
 */
export function isExemptFromSessionTimeout(member: ClassicMember): boolean {
  return (
    !member.isAwaitingFirstRebalance &&
    (member.pendingJoinRequestId !== null || member.pendingSyncRequestId !== null)
  );
}
