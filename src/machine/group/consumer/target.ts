/**
 * The target assignment of a group. The assignor that most members prefer computes it, at most once
 * per assignment interval. For a large group, the effect `assign` computes it in another thread.
 * The result comes back as input, and the last assignment stays valid until then.
 */
import { ErrorCode } from '../../../wire/generated/errors.ts';
import {
  type AssignorMember,
  type Assignment,
  NO_PARTITIONS,
  isSameAssignment,
} from '../assignor/assignor.ts';
import { type GroupToAssign, decodeChangedAssignments } from '../assignor/job.ts';
import { findAssignor } from '../assignor/table.ts';
import { hasAssignmentIntervalElapsed, findStaticMember } from '../epoch-group.ts';
import { findGroupOfType } from '../epochs/members.ts';
import { buildAssignmentEpochRecord } from '../epochs/records.ts';
import type { GroupInput } from '../input.ts';
import {
  areSubscriptionsHomogeneous,
  adjustCount,
  countSubscriptionsByName,
  iterateSubscribedTopics,
} from '../subscriptions.ts';
import { type TopicNames, resolveTopicIds } from '../topic-names.ts';
import { type GroupStepContext, queueReply } from '../step-context.ts';
import type { TopicLookup } from '../../topics.ts';
import { type ConsumerGroup, getTargetAssignment } from './consumer-group.ts';
import type { ConsumerMember } from './member.ts';
import { buildTargetAssignmentRecord } from './records.ts';
import type { GroupRequestError } from '../refusal.ts';
import type { PendingGroupState } from './subscribe.ts';

export interface MemberTargetAssignment {
  readonly epoch: number;
  readonly assignment: Assignment;
}

/**
 * If an assignment is too large to be stored in one record batch, it is computed again after this
 * time, or earlier if the group epoch changes.
 */
const ASSIGNMENT_RETRY_DELAY_MS = 10_000;

/**
 * Returns the target assignment of `updatedMember`, which replaces `oldMember`. If the group's
 * target is outdated and the assignment interval has passed, first computes a new one. A large
 * group only requests that from another thread, and keeps the current target meanwhile.
 */
export function getOrComputeTargetAssignment(
  context: GroupStepContext,
  group: ConsumerGroup,
  pendingGroupState: PendingGroupState,
  oldMember: ConsumerMember,
  updatedMember: ConsumerMember,
): MemberTargetAssignment {
  const { groupId } = group;
  const { getGroupSettings } = context.config.consumer;
  const keepsCurrentTarget =
    group.assignmentEpoch >= pendingGroupState.epoch ||
    !hasAssignmentIntervalElapsed(group, context.now, getGroupSettings(groupId)) ||
    isAssignmentInProgress(context, groupId);
  if (keepsCurrentTarget) {
    return { epoch: group.assignmentEpoch, assignment: getTargetAssignment(group, updatedMember) };
  }

  const assignorName = selectPreferredAssignor(context, group, oldMember, updatedMember);
  const replacedMember = findStaticMember(group, updatedMember.instanceId) ?? updatedMember;
  const members = new Map(group.members);
  if (replacedMember.memberId !== updatedMember.memberId) members.delete(replacedMember.memberId);
  members.set(updatedMember.memberId, updatedMember);

  const isHomogeneous = areSubscriptionsHomogeneous(
    pendingGroupState.subscriptions,
    pendingGroupState.memberCount,
  );
  if (shouldAssignInWorker(context, groupId, pendingGroupState, isHomogeneous)) {
    const targetAssignments = new Map(group.targetAssignments);
    targetAssignments.set(updatedMember.memberId, getTargetAssignment(group, updatedMember));
    const groupToAssign = {
      assignor: assignorName,
      isHomogeneous,
      members,
      targetAssignments,
      resolvedRegexes: new Map(group.resolvedRegexes),
    };

    requestAssignment(context, groupId, pendingGroupState.epoch, groupToAssign);
    return { epoch: group.assignmentEpoch, assignment: getTargetAssignment(group, updatedMember) };
  }

  const assign = findAssignor(assignorName);
  if (assign === undefined) throw new Error(`there is no assignor '${assignorName}'`);

  const getMemberTopicIds = createTopicIdResolver(context, group, isHomogeneous);
  const memberSpecs = new Map<string, AssignorMember>();
  for (const [memberId, member] of members) {
    const previousMemberId =
      memberId === updatedMember.memberId ? replacedMember.memberId : memberId;
    const assignment = group.targetAssignments.get(previousMemberId) ?? NO_TARGET;
    const { instanceId, rackId } = member;
    memberSpecs.set(memberId, {
      instanceId,
      rackId,
      topicIds: getMemberTopicIds(member),
      assignment,
    });
  }

  const assignments = assign({
    members: memberSpecs,
    isHomogeneous,
    getPartitionCount: (topicId) => context.topics.getById(topicId)?.partitions ?? 0,
  });

  for (const [memberId, { assignment: target }] of memberSpecs) {
    const assignment = assignments.get(memberId) ?? NO_PARTITIONS;
    if (target === NO_TARGET || !isSameAssignment(target, assignment)) {
      context.records.push(buildTargetAssignmentRecord(groupId, memberId, assignment));
    }
  }
  context.records.push(
    buildAssignmentEpochRecord('consumer', groupId, pendingGroupState.epoch, context.now.timeMs),
  );

  return {
    epoch: pendingGroupState.epoch,
    assignment: assignments.get(updatedMember.memberId) ?? NO_PARTITIONS,
  };
}

/** Has another thread compute the assignment. `handleAssignmentComputed` gets the result. */
function requestAssignment(
  context: GroupStepContext,
  groupId: string,
  epoch: number,
  group: GroupToAssign,
): void {
  context.volatile.pendingAssignments.set(groupId, {
    epoch,
    group,
    retryAtMs: Number.POSITIVE_INFINITY,
  });
  context.effects.push({ kind: 'assign', groupId, group });
  // If this step's records cannot be stored, the follow-up removes the pending assignment, so that
  // the next heartbeat requests it again.
  context.followUps.push({ kind: 'assigning', groupId });
}

/** Marks a member that has no target assignment yet. */
const NO_TARGET: Assignment = new Map();

function shouldAssignInWorker(
  { config, topics }: GroupStepContext,
  groupId: string,
  pendingGroupState: PendingGroupState,
  isHomogeneous: boolean,
): boolean {
  const { maxInlineAssignmentSize } = config.consumer.getGroupSettings(groupId);
  if (maxInlineAssignmentSize === Number.POSITIVE_INFINITY) return false;

  const { subscriptions, memberCount } = pendingGroupState;
  let assignmentSize = memberCount;
  if (!isHomogeneous) assignmentSize += countSubscriptionsByName(subscriptions);
  for (const name of iterateSubscribedTopics(subscriptions)) {
    if (assignmentSize > maxInlineAssignmentSize) return true;
    assignmentSize += topics.getByName(name)?.partitions ?? 0;
  }
  return assignmentSize > maxInlineAssignmentSize;
}

function isAssignmentInProgress({ volatile }: GroupStepContext, groupId: string): boolean {
  return volatile.pendingAssignments.get(groupId)?.group !== undefined;
}

/**
 * The error to return while the assignment of the current group epoch cannot be stored, because it
 * is too large for one batch.
 */
export function checkAssignmentStorable(
  { volatile, now }: GroupStepContext,
  groupId: string,
  { epoch }: PendingGroupState,
): GroupRequestError | undefined {
  const lastAttempt = volatile.pendingAssignments.get(groupId);
  if (lastAttempt === undefined || lastAttempt.group !== undefined) return undefined;
  if (lastAttempt.epoch === epoch && now.monotonicMs < lastAttempt.retryAtMs) {
    return { error: ErrorCode.UNKNOWN_SERVER_ERROR, message: null };
  }

  volatile.pendingAssignments.delete(groupId);
  return undefined;
}

type AssignmentComputedInput = Extract<GroupInput, { kind: 'assigned' }>;

/**
 * Stores an assignment that another thread has computed. The group may have changed meanwhile: new
 * members get no partitions yet, and a member that replaced a static member gets the static
 * member's partitions. The next heartbeat requests the next assignment.
 */
export function handleAssignmentComputed(
  context: GroupStepContext,
  requestId: number,
  { groupId, group: assignedGroup, outcome }: AssignmentComputedInput,
): void {
  queueReply(context, requestId, { kind: 'assigned' });

  const pendingAssignment = context.volatile.pendingAssignments.get(groupId);
  // Ignore an outdated result: since the request, the group has been deleted and created again, or
  // loaded again.
  if (pendingAssignment?.group !== assignedGroup) return;
  context.volatile.pendingAssignments.delete(groupId);

  const group = findGroupOfType<ConsumerGroup>(context, 'consumer', groupId);
  if (group === undefined || group.assignmentEpoch >= pendingAssignment.epoch) return;
  if (outcome === undefined) return;

  const membersWithoutTarget = new Set<string>();
  for (const memberId of group.members.keys()) {
    if (!group.targetAssignments.has(memberId)) membersWithoutTarget.add(memberId);
  }

  const changedAssignments = decodeChangedAssignments(outcome.job, outcome.changes);
  for (const { memberId, instanceId, topicPartitions } of changedAssignments) {
    const currentMemberId = instanceId === null ? memberId : group.staticMembers.get(instanceId);
    if (currentMemberId === undefined || !group.members.has(currentMemberId)) continue;

    membersWithoutTarget.delete(currentMemberId);
    const key = { groupId, memberId: currentMemberId };
    context.records.push({
      kind: 'ConsumerGroupTargetAssignmentMember',
      key,
      value: { topicPartitions },
    });
  }

  for (const memberId of membersWithoutTarget) {
    context.records.push(buildTargetAssignmentRecord(groupId, memberId, NO_PARTITIONS));
  }
  context.records.push(
    buildAssignmentEpochRecord('consumer', groupId, pendingAssignment.epoch, context.now.timeMs),
  );
  context.followUps.push({ kind: 'assigned', groupId, epoch: pendingAssignment.epoch });
}

export function onComputedAssignmentNotStored(
  { volatile, now }: GroupStepContext,
  { groupId, epoch }: { readonly groupId: string; readonly epoch: number },
  error: ErrorCode,
): void {
  // UNKNOWN_SERVER_ERROR means that the batch is too large, so the next attempt is delayed. After
  // any other error, such as a lack of replicas, the next heartbeat requests the assignment again.
  if (error !== ErrorCode.UNKNOWN_SERVER_ERROR) return;

  volatile.pendingAssignments.set(groupId, {
    epoch,
    group: undefined,
    retryAtMs: now.monotonicMs + ASSIGNMENT_RETRY_DELAY_MS,
  });
}

/** In a homogeneous group, all members share one set of topic ids. */
function createTopicIdResolver(
  { topics }: GroupStepContext,
  { resolvedRegexes }: ConsumerGroup,
  isHomogeneous: boolean,
) {
  const resolveMemberTopicIds = (member: ConsumerMember) =>
    resolveTopicIds(topics, ...getSubscribedNameSets(member, resolvedRegexes));
  let sharedTopicIds: ReadonlySet<string> | undefined;

  return (member: ConsumerMember): ReadonlySet<string> => {
    if (!isHomogeneous) return resolveMemberTopicIds(member);

    sharedTopicIds ??= resolveMemberTopicIds(member);
    return sharedTopicIds;
  };
}

/** The topics that the member names, and those that its expression matches. */
const getSubscribedNameSets = (
  { topicNames, topicRegex }: ConsumerMember,
  resolvedRegexes: ConsumerGroup['resolvedRegexes'],
): readonly TopicNames[] => [
  topicNames,
  resolvedRegexes.get(topicRegex ?? '')?.topics ?? NO_TOPIC_NAMES,
];

const NO_TOPIC_NAMES: TopicNames = new Set();

/**
 * Tells whether a member subscribes to the existing topic with a given id. Topics are looked up
 * only on demand, since the member may subscribe to many topics and few of them are needed.
 */
export class SubscribedTopicIds {
  readonly #topics: TopicLookup;
  readonly #topicNameSets: readonly TopicNames[];

  constructor(
    topics: TopicLookup,
    member: ConsumerMember,
    resolvedRegexes: ConsumerGroup['resolvedRegexes'],
  ) {
    this.#topics = topics;
    this.#topicNameSets = getSubscribedNameSets(member, resolvedRegexes);
  }

  has(topicId: string): boolean {
    const name = this.#topics.getById(topicId)?.name;
    return name !== undefined && this.#topicNameSets.some((names) => names.has(name));
  }

  /** 1 if the member subscribes to any existing topic, otherwise 0. */
  get sizeCappedAtOne(): number {
    for (const names of this.#topicNameSets) {
      for (const name of names) {
        if (this.#topics.getByName(name) !== undefined) return 1;
      }
    }
    return 0;
  }
}

/**
 * The assignor that most members prefer after `updatedMember` has replaced `oldMember`; the first
 * configured assignor if no member prefers any.
 */
export function selectPreferredAssignor(
  { config }: GroupStepContext,
  group: ConsumerGroup,
  oldMember?: ConsumerMember,
  updatedMember?: ConsumerMember,
): string {
  let memberCountByAssignor: ReadonlyMap<string, number> = group.memberCountByAssignor;
  if (oldMember?.assignor !== updatedMember?.assignor) {
    const updatedCounts = new Map(group.memberCountByAssignor);
    if (oldMember !== undefined && oldMember.assignor !== null) {
      adjustCount(updatedCounts, oldMember.assignor, -1);
    }
    if (updatedMember !== undefined && updatedMember.assignor !== null) {
      adjustCount(updatedCounts, updatedMember.assignor, 1);
    }
    memberCountByAssignor = updatedCounts;
  }

  const { assignors } = config.consumer;
  const votes = assignors.map((name) => memberCountByAssignor.get(name) ?? 0);
  const winnerIndex = votes.indexOf(Math.max(...votes));
  return assignors[winnerIndex] ?? '';
}
