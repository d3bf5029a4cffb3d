/** StreamsGroupDescribe: epochs, topology, members and their tasks. */
import type { Response } from '../../../wire/message-types.ts';
import { listMembersInKafkaOrder } from '../epoch-group.ts';
import {
  EMPTY_GROUP_DESCRIPTION,
  describeCommonGroupFields,
  describeGroupsOfType,
  describeCommonMemberFields,
} from '../epochs/members.ts';
import type { InternalTopic } from '../streams-input.ts';
import { type GroupStepContext, queueReply } from '../step-context.ts';
import { type TaskOffsets, getStreamsLiveStates, getMemberTaskOffsets } from './live-streams.ts';
import type { StreamsMember } from './member.ts';
import { type StreamsGroup, computeStreamsGroupState } from './streams-group.ts';
import { NO_TASKS, mergeTasks, toTaskIdLists } from './tasks.ts';
import type { Subtopology } from './topology.ts';

type StreamsGroupDescription = Response<'streamsGroupDescribe'>['groups'][number];
type DescribedTopology = Response<'streamsGroupDescribe'>['groups'][number]['topology'] & {};

const ASSIGNOR_NAME = 'sticky';
export const EMPTY_STREAMS_GROUP_DESCRIPTION = { ...EMPTY_GROUP_DESCRIPTION, assignorName: null };

export function handleStreamsGroupDescribe(
  context: GroupStepContext,
  requestId: number,
  groupIds: readonly string[],
): void {
  const groups = describeGroupsOfType(
    context,
    'streams',
    groupIds,
    EMPTY_STREAMS_GROUP_DESCRIPTION,
    (group: StreamsGroup) => describeStreamsGroup(context, group),
  );
  queueReply(context, requestId, { kind: 'describeStreams', groups });
}

function describeStreamsGroup(
  { volatile }: GroupStepContext,
  group: StreamsGroup,
): StreamsGroupDescription {
  const { groupId, topology, targetAssignments } = group;
  const liveState = getStreamsLiveStates(volatile).get(groupId);
  const configuredTopology = liveState?.configuredTopology;
  const readySubtopologies =
    configuredTopology?.notReadyStatus === undefined
      ? configuredTopology?.subtopologies
      : undefined;

  return {
    ...describeCommonGroupFields(group),
    groupState: computeStreamsGroupState(group),
    assignorName: ASSIGNOR_NAME,
    topology:
      topology === undefined
        ? null
        : describeTopology(topology.epoch, readySubtopologies ?? topology.subtopologies),
    members: listMembersInKafkaOrder(group).map((member) => {
      const { currentOffsets, endOffsets } = getMemberTaskOffsets(liveState, member.memberId);
      return {
        ...describeMember(member),
        taskOffsets: toTaskOffsetList(currentOffsets),
        taskEndOffsets: toTaskOffsetList(endOffsets),
        targetAssignment: toTaskIdLists(targetAssignments.get(member.memberId) ?? NO_TASKS),
      };
    }),
  };
}

function describeMember(member: StreamsMember) {
  return {
    ...describeCommonMemberFields(member),
    instanceId: member.instanceId,
    topologyEpoch: member.topologyEpoch,
    processId: member.processId,
    userEndpoint: member.userEndpoint,
    clientTags: [...member.clientTags].map(([key, value]) => ({ key, value })),
    assignment: toTaskIdLists(mergeTasks(member.assignedTasks, member.tasksPendingRevocation)),
    isClassic: false,
  };
}

function toTaskOffsetList(offsets: TaskOffsets) {
  return [...offsets.keys()].sort().flatMap((subtopologyId) => {
    const sortedOffsets = [...(offsets.get(subtopologyId) ?? [])].sort(([a], [b]) => a - b);
    return sortedOffsets.map(([partition, offset]) => ({ subtopologyId, partition, offset }));
  });
}

const compareByName = (a: InternalTopic, b: InternalTopic): number => (a.name < b.name ? -1 : 1);

/**
 * Builds the topology for the response. The caller passes the subtopologies with their numbers of
 * partitions filled in or, until those are known, as the application sent them.
 */
function describeTopology(
  epoch: number,
  subtopologies: ReadonlyMap<string, Subtopology>,
): DescribedTopology {
  const sortedSubtopologies = [...subtopologies.values()].sort((a, b) =>
    a.subtopologyId < b.subtopologyId ? -1 : 1,
  );

  return {
    epoch,
    subtopologies: sortedSubtopologies.map((subtopology) => ({
      subtopologyId: subtopology.subtopologyId,
      sourceTopics: [...subtopology.sourceTopics].sort(),
      repartitionSinkTopics: [...subtopology.repartitionSinkTopics].sort(),
      repartitionSourceTopics: [...subtopology.repartitionSourceTopics].sort(compareByName),
      stateChangelogTopics: [...subtopology.stateChangelogTopics].sort(compareByName),
    })),
  };
}
