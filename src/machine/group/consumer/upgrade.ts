/** A classic group of consumers becomes a consumer group when the first member that uses the new protocol joins it. */
import { ErrorCode } from '../../../wire/generated/errors.ts';
import { type Assignment, NO_PARTITIONS } from '../assignor/assignor.ts';
import { type ClassicGroup, type ClassicMember, metadataOf } from '../classic-group.ts';
import { CONSUMER_PROTOCOL_TYPE, decodeAssignment, decodeSubscription } from '../../../wire/consumer-protocol.ts';
import { assignmentEpochRecord, groupEpochRecord } from '../epochs/records.ts';
import { resumeRebalance } from '../rebalance.ts';
import { groupRecord } from '../record.ts';
import { type Turn, endJoin, endDeadline, endSync, joinResponse, renewSession, syncResponse } from '../turn.ts';
import { type ConsumerGroup, newConsumerGroup } from './consumer-group.ts';
import { type ConsumerMember, newMember } from './member.ts';
import { CONSUMER_RECORDS, groupRecords } from './records.ts';
import { type Refusal, isRefusal } from '../refusal.ts';
import { metadataHashOf } from '../seen-topics.ts';

/** Converts a classic group to a consumer group. The records of this step store the consumer group. */
export function toConsumerGroup(turn: Turn, classic: ClassicGroup): ConsumerGroup | Refusal {
  const upgraded = upgradedGroup(turn, classic);
  if (isRefusal(upgraded)) return upgraded;
  const { groupId } = classic;
  turn.records.push(groupRecord(groupId, null), ...groupRecords(upgraded));
  turn.after.push({ kind: 'upgrade', group: classic });
  turn.volatile.groups.delete(groupId);
  endDeadline(turn, 'join', groupId);
  endDeadline(turn, 'sync', groupId);
  for (const member of classic.members.values()) {
    endJoin(turn, member, joinResponse(member.memberId, ErrorCode.REBALANCE_IN_PROGRESS));
    endSync(turn, member, syncResponse(ErrorCode.REBALANCE_IN_PROGRESS));
    renewSession(turn, groupId, member.memberId, member.sessionTimeoutMs);
  }
  return upgraded;
}

function upgradedGroup(turn: Turn, classic: ClassicGroup): ConsumerGroup | Refusal {
  const { groupId, generation, protocol } = classic;
  const refuse = (because: string): Refusal => ({
    error: ErrorCode.GROUP_ID_NOT_FOUND,
    message: `Cannot upgrade classic group ${groupId} to consumer group because ${because}.`,
  });
  if (!turn.config.consumer.mayUpgrade) return refuse('online upgrade is disabled');
  if (classic.protocolType !== CONSUMER_PROTOCOL_TYPE) return refuse('the group does not use the consumer embedded protocol');
  if (classic.members.size > turn.config.consumer.maxSize) {
    return refuse('the group size exceeds the consumer group maximum size');
  }
  // Apache Kafka fails here while the group is in its first rebalance.
  if (protocol === null) return { error: ErrorCode.UNKNOWN_SERVER_ERROR, message: null };
  const group = newConsumerGroup(groupId);
  const { apply, subscriptionRecord, targetRecord, currentAssignmentRecord } = CONSUMER_RECORDS;
  for (const own of classic.members.values()) {
    const subscription = decodeSubscription(metadataOf(own, protocol));
    const target = targetIn(turn, own.assignment);
    if (subscription === null || target === 'malformed') return refuse('the embedded consumer protocol is malformed');
    if (target === 'custom') return refuse(CUSTOM_ASSIGNOR);
    const member = upgradedMember(own, new Set(subscription.topics), subscription.rackId, generation, target);
    apply(group, subscriptionRecord(groupId, member));
    apply(group, targetRecord(groupId, own.memberId, target));
    apply(group, currentAssignmentRecord(groupId, member));
  }
  apply(group, groupEpochRecord('consumer', groupId, generation, { metadataHash: metadataHashOf(turn, group.subscriptions) }));
  apply(group, assignmentEpochRecord('consumer', groupId, generation, 0));
  return group;
}

const CUSTOM_ASSIGNOR =
  'an unsupported custom assignor is in use. Please refer to the documentation or switch to a default assignor before ' +
  're-attempting the upgrade';

/** The assignment as topic ids. Assignments of a custom assignor are rejected, since their user data would be lost. */
function targetIn({ topics }: Turn, assignment: Buffer): Assignment | 'custom' | 'malformed' {
  if (assignment.length === 0) return NO_PARTITIONS;
  const read = decodeAssignment(assignment);
  if (read === null) return 'malformed';
  if (read.userData !== null && read.userData.length > 0) return 'custom';
  return new Map(
    read.assignedPartitions.flatMap(({ topic, partitions }) => {
      const id = topics.named(topic)?.id;
      return id === undefined ? [] : [[id, new Set(partitions)] as const];
    }),
  );
}

function upgradedMember(
  own: ClassicMember,
  topicNames: ReadonlySet<string>,
  rackId: string | null,
  epoch: number,
  target: Assignment,
): ConsumerMember {
  return {
    ...newMember(own.memberId),
    epoch,
    previousEpoch: epoch,
    instanceId: own.groupInstanceId,
    rackId: rackId === '' ? null : rackId,
    rebalanceTimeoutMs: own.rebalanceTimeoutMs,
    clientId: own.clientId,
    clientHost: own.clientHost,
    topicNames,
    assigned: new Map([...target].map(([id, partitions]) => [id, new Map([...partitions].map((index) => [index, epoch]))])),
    classic: {
      sessionTimeoutMs: own.sessionTimeoutMs,
      supportedProtocols: own.protocols.map(({ name, metadata }) => ({ name, metadata })),
    },
  };
}

/**
 * The consumer group could not be stored, so the group stays a classic group. Members whose requests were answered meanwhile send
 * them again.
 */
export function upgradeNotStored(turn: Turn, group: ClassicGroup): void {
  turn.volatile.groups.set(group.groupId, group);
  resumeRebalance(turn, group);
}
