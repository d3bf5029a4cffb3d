/** The target assignment of a streams group, computed at most once per assignment interval. */
import { isDeepStrictEqual } from 'node:util';
import { sortLikeJavaHashMap } from '../../../wire/java-hash.ts';
import { hasAssignmentIntervalElapsed, findStaticMember } from '../epoch-group.ts';
import { buildAssignmentEpochRecord } from '../epochs/records.ts';
import { hasDeadline } from '../step-context.ts';
import {
  type AssignedTasks,
  type StreamsAssignorMember,
  assignTasksSticky,
} from './assignor/sticky.ts';
import type { ConfiguredTopology } from './configured-topology.ts';
import { getStreamsLiveStates, getMemberTaskOffsets } from './live-streams.ts';
import type { StreamsMember } from './member.ts';
import { buildTargetAssignmentRecord } from './records.ts';
import type { StreamsStepContext } from './settings.ts';
import { type MemberStatus, StreamsStatusCode } from './status.ts';
import type { StreamsGroup } from './streams-group.ts';
import { NO_TASKS, type TasksByRole } from './tasks.ts';

export interface StreamsTargetAssignment {
  readonly epoch: number;
  readonly tasks: TasksByRole;
  /** Why a newer assignment has to wait. */
  readonly delayStatus?: MemberStatus;
}

const buildDelayStatus = (reason: string): MemberStatus => ({
  statusCode: StreamsStatusCode.ASSIGNMENT_DELAYED,
  statusDetail: `Assignment delayed due to the configured ${reason}.`,
});

/**
 * Returns the target assignment of `updatedMember`, and first computes a new one for the group if
 * that is due. `epoch` is the group epoch once the records of this step are applied.
 */
export function getOrComputeStreamsTargetAssignment(
  context: StreamsStepContext,
  group: StreamsGroup,
  epoch: number,
  updatedMember: StreamsMember,
  topology: ConfiguredTopology,
): StreamsTargetAssignment {
  const { groupId, assignmentEpoch } = group;
  if (hasDeadline(context, 'firstAssignment', groupId)) {
    return {
      epoch: assignmentEpoch,
      tasks: NO_TASKS,
      delayStatus: buildDelayStatus('initial rebalance delay'),
    };
  }

  const replacedMember = findStaticMember(group, updatedMember.instanceId) ?? updatedMember;
  const previousTarget = {
    epoch: assignmentEpoch,
    tasks: group.targetAssignments.get(replacedMember.memberId) ?? NO_TASKS,
  };
  if (assignmentEpoch >= epoch) return previousTarget;

  const settings = context.streamsConfig.getGroupSettings(groupId);
  if (!hasAssignmentIntervalElapsed(group, context.now, settings)) {
    return { ...previousTarget, delayStatus: buildDelayStatus('assignment interval') };
  }

  const members = new Map(group.members);
  const targetAssignments = new Map(group.targetAssignments);
  members.set(updatedMember.memberId, updatedMember);
  if (replacedMember.memberId !== updatedMember.memberId) {
    // A static member has returned under a new id. Remove its old id, or the assignor would give it
    // tasks for two members.
    members.delete(replacedMember.memberId);
    targetAssignments.delete(replacedMember.memberId);
    targetAssignments.set(updatedMember.memberId, previousTarget.tasks);
  }

  const tasksByMemberId = computeAndWriteAssignment(
    context,
    groupId,
    epoch,
    members,
    targetAssignments,
    topology,
  );
  return { epoch, tasks: tasksByMemberId.get(updatedMember.memberId) ?? NO_TASKS };
}

/** Computes the first assignment after the initial delay, in which more members may have joined. */
export function computeFirstAssignment(context: StreamsStepContext, group: StreamsGroup): void {
  const { groupId, epoch, members, targetAssignments } = group;
  const topology = getStreamsLiveStates(context.volatile).get(groupId)?.configuredTopology;
  if (members.size === 0 || epoch <= group.assignmentEpoch || topology === undefined) return;

  const settings = context.streamsConfig.getGroupSettings(groupId);
  if (!hasAssignmentIntervalElapsed(group, context.now, settings)) return;

  computeAndWriteAssignment(context, groupId, epoch, members, targetAssignments, topology);
}

function computeAndWriteAssignment(
  context: StreamsStepContext,
  groupId: string,
  epoch: number,
  members: ReadonlyMap<string, StreamsMember>,
  targetAssignments: ReadonlyMap<string, TasksByRole>,
  topology: ConfiguredTopology,
): ReadonlyMap<string, TasksByRole> {
  const tasksByMemberId = runAssignor(context, groupId, members, topology);

  const newTargets = new Map<string, TasksByRole>();
  for (const memberId of sortLikeJavaHashMap([...members.keys()], (id) => id)) {
    const tasks: TasksByRole = { ...NO_TASKS, ...tasksByMemberId.get(memberId) };
    const previousTasks = targetAssignments.get(memberId);
    newTargets.set(memberId, tasks);
    if (previousTasks === undefined || !isDeepStrictEqual(previousTasks, tasks)) {
      context.records.push(buildTargetAssignmentRecord(groupId, memberId, tasks));
    }
  }

  context.records.push(buildAssignmentEpochRecord('streams', groupId, epoch, context.now.timeMs));
  return newTargets;
}

function runAssignor(
  { streamsConfig, volatile }: StreamsStepContext,
  groupId: string,
  members: ReadonlyMap<string, StreamsMember>,
  { subtopologies, notReadyStatus }: ConfiguredTopology,
): ReadonlyMap<string, AssignedTasks> {
  if (subtopologies === undefined || notReadyStatus !== undefined) return new Map();

  const liveState = getStreamsLiveStates(volatile).get(groupId);
  const memberSpecs = new Map<string, StreamsAssignorMember>();
  for (const [memberId, { processId, assignedTasks }] of members) {
    const activeTasks = new Map(
      [...assignedTasks.active].map(([id, epochByTask]) => [id, new Set(epochByTask.keys())]),
    );
    const { currentOffsets: offsets } = getMemberTaskOffsets(liveState, memberId);
    memberSpecs.set(memberId, {
      processId,
      active: activeTasks,
      standby: assignedTasks.standby,
      offsets,
    });
  }

  return assignTasksSticky({
    members: memberSpecs,
    subtopologies: new Map(
      [...subtopologies].map(([id, { taskCount, stateChangelogTopics }]) => [
        id,
        { taskCount, isStateful: stateChangelogTopics.length > 0 },
      ]),
    ),
    standbyReplicas: streamsConfig.getGroupSettings(groupId).standbyReplicas,
  });
}
