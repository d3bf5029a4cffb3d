/**
 * Turns a classic group of consumers into a consumer group when the first member that uses the
 * consumer protocol (KIP-848) joins it.
 */
import { ErrorCode } from '../../../wire/generated/errors.ts';
import type { TopicLookup } from '../../topics.ts';
import type { Assignment } from '../assignor/assignor.ts';
import type { ClassicGroup, ClassicMember } from '../classic-group.ts';
import {
  CONSUMER_PROTOCOL_TYPE,
  decodeAssignment,
  decodeSubscription,
} from '../../../wire/consumer-protocol.ts';
import { FIRST_EPOCH, MemberState } from '../epoch-group.ts';
import type { OwnedPartitionEpochs } from '../epochs/owned.ts';
import { buildAssignmentEpochRecord, buildGroupEpochRecord } from '../epochs/records.ts';
import { resumeRebalance } from '../rebalance.ts';
import { buildGroupMetadataRecord } from '../record.ts';
import {
  type GroupStepContext,
  completePendingJoin,
  cancelDeadline,
  completePendingSync,
  buildJoinResponse,
  renewSession,
  buildSyncResponse,
} from '../step-context.ts';
import { type ConsumerGroup, newConsumerGroup } from './consumer-group.ts';
import { type ConsumerMember, newConsumerMember } from './member.ts';
import { CONSUMER_RECORD_CODEC, buildConsumerGroupRecords } from './records.ts';
import { type GroupRequestError, isGroupRequestError } from '../refusal.ts';
import { computeMetadataHash } from '../seen-topics.ts';
import { iterateSubscribedTopics } from '../subscriptions.ts';

/**
 * Converts a classic group to a consumer group. The records of this step store the consumer group.
 */
export function upgradeToConsumerGroup(
  context: GroupStepContext,
  classicGroup: ClassicGroup,
): ConsumerGroup | GroupRequestError {
  const consumerGroup = convertClassicGroup(context, classicGroup);
  if (isGroupRequestError(consumerGroup)) return consumerGroup;

  const { groupId } = classicGroup;
  context.records.push(
    buildGroupMetadataRecord(groupId, null),
    ...buildConsumerGroupRecords(consumerGroup),
  );
  // If the records cannot be stored, this follow-up leads to `revertUpgrade`.
  context.followUps.push({ kind: 'upgrade', group: classicGroup });

  context.volatile.groups.delete(groupId);
  cancelDeadline(context, 'join', groupId);
  cancelDeadline(context, 'sync', groupId);

  // The classic rebalance will never end, so waiting members are told to join again.
  for (const member of classicGroup.members.values()) {
    completePendingJoin(
      context,
      member,
      buildJoinResponse(member.memberId, ErrorCode.REBALANCE_IN_PROGRESS),
    );
    completePendingSync(context, member, buildSyncResponse(ErrorCode.REBALANCE_IN_PROGRESS));
    renewSession(context, groupId, member.memberId, member.sessionTimeoutMs);
  }

  return consumerGroup;
}

function convertClassicGroup(
  context: GroupStepContext,
  classicGroup: ClassicGroup,
): ConsumerGroup | GroupRequestError {
  const { groupId, generation, protocol } = classicGroup;
  const buildUpgradeError = (reason: string): GroupRequestError => ({
    error: ErrorCode.GROUP_ID_NOT_FOUND,
    message: `Cannot upgrade classic group ${groupId} to consumer group because ${reason}.`,
  });

  if (!context.config.consumer.canUpgrade) return buildUpgradeError('online upgrade is disabled');
  if (classicGroup.protocolType !== CONSUMER_PROTOCOL_TYPE) {
    return buildUpgradeError('the group does not use the consumer embedded protocol');
  }
  if (classicGroup.members.size > context.config.consumer.maxSize) {
    return buildUpgradeError('the group size exceeds the consumer group maximum size');
  }

  const classicMembers: DecodedClassicMember[] = [];
  for (const classicMember of classicGroup.members.values()) {
    const decodedMember = decodeClassicMember(classicMember, protocol);
    if (typeof decodedMember === 'string') return buildUpgradeError(decodedMember);
    classicMembers.push(decodedMember);
  }

  // All assignments come first, so that a partition belongs to the member that it is assigned to,
  // even if an earlier member still reports it as owned.
  const claimedPartitions: ClaimedPartitions = new Map();
  const assignedMembers = classicMembers.map((member) => ({
    ...member,
    ...claimPartitions(context.topics, claimedPartitions, member.assignedPartitions),
  }));
  const assignedCountByTopicId = new Map(
    [...claimedPartitions].map(([topicId, partitions]) => [topicId, partitions.size]),
  );

  const group = newConsumerGroup(groupId);
  const {
    apply,
    buildSubscriptionRecord,
    buildTargetAssignmentRecord,
    buildCurrentAssignmentRecord,
  } = CONSUMER_RECORD_CODEC;
  // A group has generation 0 during its first rebalance, but epoch 0 means that a member joins.
  const assignmentEpoch = Math.max(generation, FIRST_EPOCH);

  for (const { claimed: target, ...decodedMember } of assignedMembers) {
    // A cooperative rebalance leaves a moving partition out of all assignments, while its last
    // owner still consumes it.
    const { ownedPartitions } = decodedMember.subscription;
    const unrevoked = claimPartitions(context.topics, claimedPartitions, ownedPartitions).claimed;

    const member = convertClassicMember(decodedMember, assignmentEpoch, target, unrevoked);
    apply(group, buildSubscriptionRecord(groupId, member));
    apply(group, buildTargetAssignmentRecord(groupId, member.memberId, target));
    apply(group, buildCurrentAssignmentRecord(groupId, member));
  }

  // The joining member need not raise the epoch, since it may only replace a static member.
  const needsNewAssignment =
    classicGroup.phase.state !== 'Stable' ||
    assignedMembers.some(({ hasOverlap }) => hasOverlap) ||
    hasUnassignedPartitions(context.topics, group, assignedCountByTopicId);
  const groupEpoch = needsNewAssignment ? assignmentEpoch + 1 : assignmentEpoch;

  const metadataHash = computeMetadataHash(context, group.subscriptions);
  apply(group, buildGroupEpochRecord('consumer', groupId, groupEpoch, { metadataHash }));
  apply(group, buildAssignmentEpochRecord('consumer', groupId, assignmentEpoch, 0));
  return group;
}

const MALFORMED_PROTOCOL_MESSAGE = 'the embedded consumer protocol is malformed';

const CUSTOM_ASSIGNOR_MESSAGE =
  'an unsupported custom assignor is in use. Please refer to the documentation or switch to a default assignor before ' +
  're-attempting the upgrade';

type NamedPartitions = readonly {
  readonly topic: string;
  readonly partitions: readonly number[];
}[];

interface DecodedClassicMember {
  readonly classicMember: ClassicMember;
  /** The protocol that the group has selected is first, because a SyncGroup must name the first. */
  readonly protocols: ClassicMember['protocols'];
  readonly subscription: NonNullable<ReturnType<typeof decodeSubscription>>;
  readonly assignedPartitions: NamedPartitions;
}

/** Returns the reason as text if the member cannot be converted. */
function decodeClassicMember(
  classicMember: ClassicMember,
  selectedProtocol: string | null,
): DecodedClassicMember | string {
  const protocols = [
    ...classicMember.protocols.filter(({ name }) => name === selectedProtocol),
    ...classicMember.protocols.filter(({ name }) => name !== selectedProtocol),
  ];
  const subscription = decodeSubscription(protocols[0]?.metadata ?? Buffer.alloc(0));
  const assignment =
    classicMember.assignment.length === 0
      ? { assignedPartitions: [], userData: null }
      : decodeAssignment(classicMember.assignment);
  if (subscription === null || assignment === null) return MALFORMED_PROTOCOL_MESSAGE;

  // The assignments of custom assignors have user data, which the upgrade would lose.
  if (assignment.userData !== null && assignment.userData.length > 0) {
    return CUSTOM_ASSIGNOR_MESSAGE;
  }

  const { assignedPartitions } = assignment;
  return { classicMember, protocols, subscription, assignedPartitions };
}

/** By topic id, the partitions that have an owner. */
type ClaimedPartitions = Map<string, Set<number>>;

/**
 * Adds the partitions that exist and have no owner yet to `claimedPartitions`, and returns them.
 * `hasOverlap` tells whether any of the others had an owner.
 */
function claimPartitions(
  topics: TopicLookup,
  claimedPartitions: ClaimedPartitions,
  namedPartitions: NamedPartitions,
): { readonly claimed: Assignment; readonly hasOverlap: boolean } {
  const claimed: ClaimedPartitions = new Map();
  let hasOverlap = false;

  for (const { topic: name, partitions } of namedPartitions) {
    const topic = topics.getByName(name);
    if (topic === undefined) continue;

    const ownedPartitions = claimedPartitions.getOrInsertComputed(topic.id, () => new Set());
    for (const partition of partitions) {
      // The topic may have been created again with fewer partitions.
      if (partition < 0 || partition >= topic.partitions) continue;

      if (ownedPartitions.has(partition)) {
        hasOverlap = true;
      } else {
        ownedPartitions.add(partition);
        claimed.getOrInsertComputed(topic.id, () => new Set()).add(partition);
      }
    }
  }

  return { claimed, hasOverlap };
}

function hasUnassignedPartitions(
  topics: TopicLookup,
  { subscriptions }: ConsumerGroup,
  assignedCountByTopicId: ReadonlyMap<string, number>,
): boolean {
  for (const name of iterateSubscribedTopics(subscriptions)) {
    const topic = topics.getByName(name);
    if (topic === undefined) continue;
    if ((assignedCountByTopicId.get(topic.id) ?? 0) < topic.partitions) return true;
  }
  return false;
}

function convertClassicMember(
  { classicMember, protocols, subscription }: DecodedClassicMember,
  epoch: number,
  assigned: Assignment,
  unrevoked: Assignment,
): ConsumerMember {
  const withEpoch = (assignment: Assignment): OwnedPartitionEpochs =>
    new Map(
      [...assignment].map(([topicId, partitions]) => [
        topicId,
        new Map([...partitions].map((partition) => [partition, epoch])),
      ]),
    );

  return {
    ...newConsumerMember(classicMember.memberId),
    epoch,
    previousEpoch: epoch,
    state: unrevoked.size === 0 ? MemberState.STABLE : MemberState.UNREVOKED,
    instanceId: classicMember.groupInstanceId,
    rackId: subscription.rackId === '' ? null : subscription.rackId,
    rebalanceTimeoutMs: classicMember.rebalanceTimeoutMs,
    clientId: classicMember.clientId,
    clientHost: classicMember.clientHost,
    topicNames: new Set(subscription.topics),
    assignedPartitions: withEpoch(assigned),
    partitionsPendingRevocation: withEpoch(unrevoked),
    classicProtocolMetadata: {
      sessionTimeoutMs: classicMember.sessionTimeoutMs,
      supportedProtocols: protocols.map(({ name, metadata }) => ({ name, metadata })),
    },
  };
}

/**
 * Undoes an upgrade whose records could not be stored, so that the group stays a classic group.
 * Members whose requests were answered meanwhile send them again.
 */
export function revertUpgrade(context: GroupStepContext, group: ClassicGroup): void {
  context.volatile.groups.set(group.groupId, group);
  resumeRebalance(context, group);
}
