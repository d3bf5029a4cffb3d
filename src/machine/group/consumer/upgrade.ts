/**
 * Turns a classic group of consumers into a consumer group when the first member that uses the
 * consumer protocol (KIP-848) joins it.
 */
import { ErrorCode } from '../../../wire/generated/errors.ts';
import { type Assignment, NO_PARTITIONS } from '../assignor/assignor.ts';
import { type ClassicGroup, type ClassicMember, getProtocolMetadata } from '../classic-group.ts';
import {
  CONSUMER_PROTOCOL_TYPE,
  decodeAssignment,
  decodeSubscription,
} from '../../../wire/consumer-protocol.ts';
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
  // A group has no protocol during its first rebalance. Apache Kafka fails in that case, too.
  if (protocol === null) return { error: ErrorCode.UNKNOWN_SERVER_ERROR, message: null };

  const group = newConsumerGroup(groupId);
  const {
    apply,
    buildSubscriptionRecord,
    buildTargetAssignmentRecord,
    buildCurrentAssignmentRecord,
  } = CONSUMER_RECORD_CODEC;

  for (const classicMember of classicGroup.members.values()) {
    const subscription = decodeSubscription(getProtocolMetadata(classicMember, protocol));
    const target = decodeTargetAssignment(context, classicMember.assignment);
    if (subscription === null || target === 'malformed') {
      return buildUpgradeError('the embedded consumer protocol is malformed');
    }
    if (target === 'custom') return buildUpgradeError(CUSTOM_ASSIGNOR_MESSAGE);

    const member = convertClassicMember(
      classicMember,
      new Set(subscription.topics),
      subscription.rackId,
      generation,
      target,
    );
    apply(group, buildSubscriptionRecord(groupId, member));
    apply(group, buildTargetAssignmentRecord(groupId, classicMember.memberId, target));
    apply(group, buildCurrentAssignmentRecord(groupId, member));
  }

  const metadataHash = computeMetadataHash(context, group.subscriptions);
  apply(group, buildGroupEpochRecord('consumer', groupId, generation, { metadataHash }));
  apply(group, buildAssignmentEpochRecord('consumer', groupId, generation, 0));
  return group;
}

const CUSTOM_ASSIGNOR_MESSAGE =
  'an unsupported custom assignor is in use. Please refer to the documentation or switch to a default assignor before ' +
  're-attempting the upgrade';

/**
 * Decodes a classic member's assignment into partitions by topic id. Returns 'custom' if it has
 * user data, as those of custom assignors do, because the upgrade would lose that data.
 */
function decodeTargetAssignment(
  { topics }: GroupStepContext,
  assignment: Buffer,
): Assignment | 'custom' | 'malformed' {
  if (assignment.length === 0) return NO_PARTITIONS;
  const decodedAssignment = decodeAssignment(assignment);
  if (decodedAssignment === null) return 'malformed';
  if (decodedAssignment.userData !== null && decodedAssignment.userData.length > 0) return 'custom';

  return new Map(
    decodedAssignment.assignedPartitions.flatMap(({ topic, partitions }) => {
      const id = topics.getByName(topic)?.id;
      return id === undefined ? [] : [[id, new Set(partitions)] as const];
    }),
  );
}

function convertClassicMember(
  classicMember: ClassicMember,
  topicNames: ReadonlySet<string>,
  rackId: string | null,
  epoch: number,
  target: Assignment,
): ConsumerMember {
  const assignedPartitions = new Map<string, ReadonlyMap<number, number>>();
  for (const [topicId, partitions] of target) {
    assignedPartitions.set(
      topicId,
      new Map([...partitions].map((partition) => [partition, epoch])),
    );
  }

  return {
    ...newConsumerMember(classicMember.memberId),
    epoch,
    previousEpoch: epoch,
    instanceId: classicMember.groupInstanceId,
    rackId: rackId === '' ? null : rackId,
    rebalanceTimeoutMs: classicMember.rebalanceTimeoutMs,
    clientId: classicMember.clientId,
    clientHost: classicMember.clientHost,
    topicNames,
    assignedPartitions,
    classicProtocolMetadata: {
      sessionTimeoutMs: classicMember.sessionTimeoutMs,
      supportedProtocols: classicMember.protocols.map(({ name, metadata }) => ({ name, metadata })),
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
