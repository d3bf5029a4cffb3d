/**
 * A share group (KIP-932). In addition to the fields of `EpochGroup`, it tracks which partitions
 * have state in the share coordinator.
 */
import { type Assignment, NO_PARTITIONS } from '../assignor/assignor.ts';
import {
  type EpochGroup,
  type EpochMember,
  MemberState,
  newEpochGroup,
  newEpochMember,
} from '../epoch-group.ts';
import {
  fromTopicPartitionList,
  toTopicPartitionList,
  createGroupRecordCodec,
} from '../epochs/records.ts';
import type { GroupRecord } from '../record.ts';
import {
  type Subscriber,
  type Subscriptions,
  adjustSubscriberCounts,
  createEmptySubscriptions,
} from '../subscriptions.ts';
import { toSortedTopicNames } from '../topic-names.ts';
import { type SharePartitionStates, toSharePartitionStates } from './states.ts';

export interface ShareMember extends EpochMember, Subscriber {
  readonly assignedPartitions: Assignment;
}

export interface ShareGroup extends EpochGroup<ShareMember, Assignment> {
  readonly type: 'share';
  readonly subscriptions: Subscriptions;
  /**
   * The partitions that have state in the share coordinator. Undefined until the first record lists
   * them.
   */
  partitionStates: SharePartitionStates | undefined;
}

export const SHARE_RECORD_CODEC = createGroupRecordCodec({
  type: 'share',
  create: (groupId): ShareGroup => ({
    ...newEpochGroup('share', groupId),
    subscriptions: createEmptySubscriptions(),
    partitionStates: undefined,
  }),
  newMember: (memberId): ShareMember => {
    return {
      ...newEpochMember(memberId),
      topicNames: new Set(),
      topicRegex: null,
      assignedPartitions: NO_PARTITIONS,
    };
  },
  emptyTarget: NO_PARTITIONS,
  withMetadata: (member, { rackId, clientId, clientHost, subscribedTopicNames }) => {
    return { ...member, rackId, clientId, clientHost, topicNames: new Set(subscribedTopicNames) };
  },
  toMetadataValue: ({ rackId, clientId, clientHost, topicNames }) => {
    return { rackId, clientId, clientHost, subscribedTopicNames: toSortedTopicNames(topicNames) };
  },
  // A member of a share group never revokes partitions or waits for others, so STABLE is its only
  // known state.
  withCurrentAssignment: (member, { state, assignedPartitions }) => ({
    ...member,
    state: state === MemberState.STABLE ? MemberState.STABLE : MemberState.UNKNOWN,
    assignedPartitions: fromTopicPartitionList(assignedPartitions),
  }),
  withoutCurrentAssignment: (member) => ({ ...member, assignedPartitions: NO_PARTITIONS }),
  toCurrentAssignmentValue: ({ state, assignedPartitions }) => ({
    state,
    assignedPartitions: toTopicPartitionList(assignedPartitions),
  }),
  fromTargetValue: ({ topicPartitions }) => fromTopicPartitionList(topicPartitions),
  toTargetValue: (target) => ({ topicPartitions: toTopicPartitionList(target) }),
  onMemberChanged({ subscriptions }, oldMember, updatedMember) {
    if (oldMember?.topicNames === updatedMember?.topicNames) return;
    if (oldMember !== undefined) adjustSubscriberCounts(subscriptions, oldMember, -1);
    if (updatedMember !== undefined) adjustSubscriberCounts(subscriptions, updatedMember, 1);
  },
  applyTypeSpecificRecord(group, { kind, value }: GroupRecord) {
    if (kind === 'ShareGroupStatePartitionMetadata') {
      group.partitionStates = value === null ? undefined : toSharePartitionStates(value);
    }
  },
});
