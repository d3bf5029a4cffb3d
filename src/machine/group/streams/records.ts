/** The records of a streams group, as Apache Kafka 4.4 writes them. */
import type { StreamsGroupCurrentMemberAssignmentValue } from '../../../wire/generated/records/streams-group-current-member-assignment.ts';
import type { StreamsGroupTopologyValue } from '../../../wire/generated/records/streams-group-topology.ts';
import { MEMBER_STATES, MemberState } from '../epoch-group.ts';
import { type OwnedPartitionEpochs, toOwnedPartitionEpochs } from '../epochs/owned.ts';
import {
  buildGroupEpochRecord,
  createGroupRecordCodec,
  pickCommonMemberMetadata,
} from '../epochs/records.ts';
import type { GroupRecord } from '../record.ts';
import { newStreamsMember } from './member.ts';
import { type StreamsGroup, applyStreamsOnlyRecord, newStreamsGroup } from './streams-group.ts';
import {
  NO_OWNED_TASKS,
  NO_TASKS,
  type TaskIds,
  toSortedTaskIds,
  toTaskSet,
  fromTaskIdLists,
  toTaskIdLists,
} from './tasks.ts';

export const STREAMS_RECORD_CODEC = createGroupRecordCodec({
  type: 'streams',
  create: newStreamsGroup,
  newMember: newStreamsMember,
  emptyTarget: NO_TASKS,
  withMetadata: (member, value) => ({
    ...member,
    ...pickCommonMemberMetadata(value),
    topologyEpoch: value.topologyEpoch,
    processId: value.processId,
    userEndpoint: value.userEndpoint,
    clientTags: new Map(value.clientTags.map(({ key, value: tag }) => [key, tag])),
  }),
  toMetadataValue: (member) => ({
    ...pickCommonMemberMetadata(member),
    topologyEpoch: member.topologyEpoch,
    processId: member.processId,
    userEndpoint: member.userEndpoint,
    clientTags: toSortedKeyValues(member.clientTags),
  }),
  withCurrentAssignment: (member, value) => ({
    ...member,
    state:
      MEMBER_STATES.find((state) => encodeMemberState(state) === value.state) ??
      MemberState.UNKNOWN,
    assignedTasks: {
      active: toOwnedPartitionEpochs(value.activeTasks, getSubtopologyId, value.memberEpoch),
      standby: toTaskSet(value.standbyTasks),
      warmup: toTaskSet(value.warmupTasks),
    },
    tasksPendingRevocation: {
      active: toOwnedPartitionEpochs(
        value.activeTasksPendingRevocation,
        getSubtopologyId,
        value.memberEpoch,
      ),
      standby: toTaskSet(value.standbyTasksPendingRevocation),
      warmup: toTaskSet(value.warmupTasksPendingRevocation),
    },
  }),
  withoutCurrentAssignment: (member) => ({
    ...member,
    assignedTasks: NO_OWNED_TASKS,
    tasksPendingRevocation: NO_OWNED_TASKS,
  }),
  toCurrentAssignmentValue: ({ state, assignedTasks, tasksPendingRevocation }) => ({
    state: encodeMemberState(state),
    activeTasks: toTaskIdsWithEpochs(assignedTasks.active),
    standbyTasks: toTaskIdsWithoutEpochs(assignedTasks.standby),
    warmupTasks: toTaskIdsWithoutEpochs(assignedTasks.warmup),
    activeTasksPendingRevocation: toTaskIdsWithEpochs(tasksPendingRevocation.active),
    standbyTasksPendingRevocation: toTaskIdsWithoutEpochs(tasksPendingRevocation.standby),
    warmupTasksPendingRevocation: toTaskIdsWithoutEpochs(tasksPendingRevocation.warmup),
  }),
  fromTargetValue: fromTaskIdLists,
  toTargetValue: toTaskIdLists,
  applyTypeSpecificRecord: applyStreamsOnlyRecord,
});

export const {
  buildSubscriptionRecord,
  buildTargetAssignmentRecord,
  buildCurrentAssignmentRecord,
} = STREAMS_RECORD_CODEC;

const getSubtopologyId = ({ subtopologyId }: TaskIds): string => subtopologyId;

/** The records of streams groups number the member states from 1, and `MemberState` from 0. */
export function encodeMemberState(state: MemberState): number {
  return state === MemberState.UNKNOWN ? state : state + 1;
}

/** The fields of the group record other than the epoch. */
type GroupEpochDetails = Pick<
  StreamsGroup,
  'metadataHash' | 'validatedTopologyEpoch' | 'assignmentConfigs' | 'topologyDescriptionEpochs'
>;

export function buildStreamsEpochRecord(
  groupId: string,
  epoch: number,
  details: GroupEpochDetails,
): GroupRecord {
  return buildGroupEpochRecord('streams', groupId, epoch, {
    metadataHash: details.metadataHash,
    validatedTopologyEpoch: details.validatedTopologyEpoch,
    lastAssignmentConfigs: toSortedKeyValues(details.assignmentConfigs),
    storedDescriptionTopologyEpoch: details.topologyDescriptionEpochs.storedEpoch,
    failedDescriptionTopologyEpoch: details.topologyDescriptionEpochs.failedEpoch,
  });
}

function toSortedKeyValues(
  pairs: ReadonlyMap<string, string>,
): { readonly key: string; readonly value: string }[] {
  return [...pairs.keys()].sort().map((key) => ({ key, value: pairs.get(key) ?? '' }));
}

export function buildTopologyRecord(
  groupId: string,
  value: StreamsGroupTopologyValue,
): GroupRecord {
  return { kind: 'StreamsGroupTopology', key: { groupId }, value };
}

type RecordedTasks = StreamsGroupCurrentMemberAssignmentValue['activeTasks'];

function toTaskIdsWithEpochs(activeTasks: OwnedPartitionEpochs): RecordedTasks {
  return toSortedTaskIds(activeTasks).map(({ subtopologyId, partitions }) => {
    const epochs = activeTasks.get(subtopologyId);
    return {
      subtopologyId,
      partitions,
      assignmentEpochs: partitions.map((taskNumber) => epochs?.get(taskNumber) ?? 0),
    };
  });
}

function toTaskIdsWithoutEpochs(tasks: Parameters<typeof toSortedTaskIds>[0]): RecordedTasks {
  return toSortedTaskIds(tasks).map((ids) => ({ ...ids, assignmentEpochs: null }));
}
