/**
 * A group whose assignment the coordinator computes. Every change of the group's subscriptions or
 * topics raises the group epoch. The next target assignment gets this epoch, and each member moves
 * to it at its own pace, heartbeat by heartbeat.
 *
 * The group is durable state: only records change it. Consumer, share and streams groups add their
 * own fields; `epochs/` contains the code that they have in common.
 */
import { isDeepStrictEqual } from 'node:util';
import { measureAgeMs } from '../../basics/stored-time.ts';
import { sortLikeTimelineHashMap } from '../../wire/java-hash.ts';
import type { EpochGroupType } from './record.ts';
import { JOIN_GROUP_MEMBER_EPOCH } from '../../wire/special-values.ts';

export const MemberState = {
  STABLE: 0,
  /** The member has to revoke partitions or tasks before it gets new ones. */
  UNREVOKED: 1,
  /** The member waits for partitions or tasks that other members still own. */
  UNRELEASED: 2,
  /**
   * Stands for any state in a record that this code does not know, as a later Kafka release may
   * write.
   */
  UNKNOWN: 127,
} as const;

export type MemberState = (typeof MemberState)[keyof typeof MemberState];
export const MEMBER_STATES = Object.values(MemberState);

/** A member is immutable: a change replaces the whole object. */
export interface EpochMember {
  readonly memberId: string;
  readonly epoch: number;
  readonly previousEpoch: number;
  readonly state: MemberState;
  readonly instanceId: string | null;
  readonly rackId: string | null;
  readonly clientId: string;
  readonly clientHost: string;
  readonly rebalanceTimeoutMs: number;
  /** Set for a member that uses the classic protocol. */
  readonly classicProtocolMetadata?: object | null;
}

export interface EpochGroup<Member extends EpochMember = EpochMember, Target = unknown> {
  readonly type: EpochGroupType;
  readonly groupId: string;
  epoch: number;
  /** Hash of the topics that the group subscribes to, including their partitions and racks. */
  metadataHash: bigint;
  readonly members: Map<string, Member>;
  /**
   * The largest number of members so far. It determines the order in which Apache Kafka lists the
   * members.
   */
  peakMemberCount: number;
  /** Member id by instance id. */
  readonly staticMembers: Map<string, string>;
  readonly targetAssignments: Map<string, Target>;
  /** The group epoch for which `targetAssignments` was computed. */
  assignmentEpoch: number;
  /** Time of the last assignment; 0 if the next assignment need not wait for the interval. */
  assignmentTimestampMs: number;
}

export interface EpochGroupSettings {
  readonly sessionTimeoutMs: number;
  readonly heartbeatIntervalMs: number;
  readonly assignmentIntervalMs: number;
}

/** A new group and its first, empty assignment have this epoch. */
export const FIRST_EPOCH = 1;

export function newEpochGroup<Type extends EpochGroupType>(type: Type, groupId: string) {
  return {
    type,
    groupId,
    epoch: FIRST_EPOCH,
    metadataHash: 0n,
    members: new Map<string, never>(),
    peakMemberCount: 0,
    staticMembers: new Map<string, string>(),
    targetAssignments: new Map<string, never>(),
    assignmentEpoch: FIRST_EPOCH,
    assignmentTimestampMs: 0,
  };
}

export function newEpochMember(memberId: string): EpochMember {
  return {
    memberId,
    epoch: JOIN_GROUP_MEMBER_EPOCH,
    previousEpoch: -1,
    state: MemberState.STABLE,
    instanceId: null,
    rackId: null,
    clientId: '',
    clientHost: '',
    rebalanceTimeoutMs: -1,
  };
}

/**
 * The member with these changes; the same object if nothing has changed. A field whose new value is
 * deeply equal keeps its old object, so that callers can compare fields by identity.
 */
export function withMemberChanges<Member extends EpochMember>(
  member: Member,
  changes: Partial<Member>,
): Member {
  const fieldNames = Object.keys(changes) as (keyof Member)[];
  const changedFields = fieldNames.filter(
    (name) => !isDeepStrictEqual(member[name], changes[name]),
  );
  if (changedFields.length === 0) return member;

  const changedValues = Object.fromEntries(changedFields.map((name) => [name, changes[name]]));
  return { ...member, ...changedValues };
}

export function findStaticMember<Member extends EpochMember>(
  { members, staticMembers }: EpochGroup<Member>,
  instanceId: string | null,
): Member | undefined {
  const memberId = instanceId === null ? undefined : staticMembers.get(instanceId);
  return memberId === undefined ? undefined : members.get(memberId);
}

export function isReconciled({ state, epoch }: EpochMember, assignmentEpoch: number): boolean {
  return state === MemberState.STABLE && epoch === assignmentEpoch;
}

export function computeEpochGroupState(
  group: EpochGroup,
): 'Empty' | 'Assigning' | 'Reconciling' | 'Stable' {
  if (group.members.size === 0) return 'Empty';
  if (group.epoch > group.assignmentEpoch) return 'Assigning';

  for (const member of group.members.values()) {
    if (!isReconciled(member, group.assignmentEpoch)) return 'Reconciling';
  }
  return 'Stable';
}

/**
 * The members, in the iteration order of Apache Kafka's hash map, so that responses list them as
 * Kafka does.
 */
export function listMembersInKafkaOrder<Member extends EpochMember>({
  members,
  peakMemberCount,
}: EpochGroup<Member>): readonly Member[] {
  return sortLikeTimelineHashMap(
    [...members.values()],
    ({ memberId }) => memberId,
    peakMemberCount,
  );
}

/** Whether a new assignment may be computed: there is at most one per assignment interval. */
export function hasAssignmentIntervalElapsed(
  { assignmentTimestampMs }: EpochGroup,
  { timeMs }: { readonly timeMs: number },
  { assignmentIntervalMs }: EpochGroupSettings,
): boolean {
  return (
    assignmentTimestampMs === 0 ||
    measureAgeMs(assignmentTimestampMs, timeMs) >= assignmentIntervalMs
  );
}
