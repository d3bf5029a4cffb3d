/**
 * StreamsGroupHeartbeat: a member joins with the topology of its application, reports its tasks,
 * receives its assignment, and leaves.
 *
 * Source: KIP-1071.
 */
import { isDeepStrictEqual } from 'node:util';
import { ErrorCode } from '../../../wire/generated/errors.ts';
import type { Request, Response } from '../../../wire/message-types.ts';
import { findStaticMember, withMemberChanges } from '../epoch-group.ts';
import { removeMembers } from '../epochs/deadlines.ts';
import {
  getOrCreateMember,
  getGroupOrError,
  getMemberOrError,
  getOrCreateGroup,
  validateMemberEpoch,
  checkGroupCapacity,
} from '../epochs/members.ts';
import { resetAssignmentEpochs } from '../epochs/owned.ts';
import { type GroupRequestError, isGroupRequestError } from '../refusal.ts';
import type { GroupClient } from '../group-client.ts';
import type { InternalTopic, StreamsInput } from '../streams-input.ts';
import {
  type GroupStepContext,
  hasDeadline,
  renewSession,
  queueReply,
  scheduleDeadline,
} from '../step-context.ts';
import { listPartitionsByEndpoint } from './endpoints.ts';
import {
  type StreamsGroupLiveState,
  getStreamsLiveStates,
  getOrCreateStreamsLiveState,
  storeTaskOffsets,
} from './live-streams.ts';
import type { StreamsMember } from './member.ts';
import { reconcileStreamsMember } from './reconcile.ts';
import {
  STREAMS_RECORD_CODEC,
  buildCurrentAssignmentRecord,
  buildStreamsEpochRecord,
  buildSubscriptionRecord,
} from './records.ts';
import type { StreamsGroupSettings, StreamsStepContext } from './settings.ts';
import { type MemberStatus, StreamsStatusCode } from './status.ts';
import type { StreamsGroup } from './streams-group.ts';
import { getOrComputeStreamsTargetAssignment } from './target.ts';
import {
  NO_OWNED_TASKS,
  type TasksByRole,
  ownsOnlyAssignedTasks,
  fromTaskIdLists,
  toTaskIdLists,
} from './tasks.ts';
import { refreshTopology, validateReportedTasks } from './topics.ts';
import {
  JOIN_GROUP_MEMBER_EPOCH,
  LEAVE_GROUP_MEMBER_EPOCH,
  LEAVE_GROUP_STATIC_MEMBER_EPOCH,
} from '../../../wire/special-values.ts';

type HeartbeatRequest = Request<'streamsGroupHeartbeat'>;
type HeartbeatResponse = Response<'streamsGroupHeartbeat'>;

interface HeartbeatResult {
  readonly response: HeartbeatResponse;
  readonly topicsToCreate: readonly InternalTopic[];
}

export function handleStreamsGroupHeartbeat(
  context: StreamsStepContext,
  requestId: number,
  { request, client }: Extract<StreamsInput, { kind: 'heartbeat' }>,
): void {
  const isLeaving =
    request.memberEpoch === LEAVE_GROUP_MEMBER_EPOCH ||
    request.memberEpoch === LEAVE_GROUP_STATIC_MEMBER_EPOCH;
  const result = isLeaving
    ? processLeave(context, request)
    : processHeartbeat(context, request, client);

  queueReply(context, requestId, {
    kind: 'streamsHeartbeat',
    ...(isGroupRequestError(result) ? rollBackAndBuildErrorResult(context, result) : result),
  });
}

/** Returns the error, and drops the records of this step. */
function rollBackAndBuildErrorResult(
  context: StreamsStepContext,
  { error, message }: GroupRequestError,
): HeartbeatResult {
  context.records.length = 0;
  context.followUps.length = 0;

  return {
    response: { ...buildBaseResponse('', 0), errorCode: error, errorMessage: message },
    topicsToCreate: [],
  };
}

function buildBaseResponse(memberId: string, memberEpoch: number): HeartbeatResponse {
  const errorCode = ErrorCode.NONE;
  const defaultFields = {
    heartbeatIntervalMs: 0,
    taskOffsetIntervalMs: 0,
    endpointInformationEpoch: 0,
    status: [],
  };
  return { throttleTimeMs: 0, errorCode, memberId, memberEpoch, ...defaultFields };
}

function processHeartbeat(
  context: StreamsStepContext,
  request: HeartbeatRequest,
  client: GroupClient,
): HeartbeatResult | GroupRequestError {
  const { groupId, memberId, memberEpoch, instanceId } = request;
  const isJoining = memberEpoch === JOIN_GROUP_MEMBER_EPOCH;
  const group = isJoining
    ? getOrCreateGroup(context, 'streams', groupId, STREAMS_RECORD_CODEC.create)
    : getGroupOrError<StreamsGroup>(context, 'streams', groupId, 'Streams group');
  if (isGroupRequestError(group)) return group;
  const groupFullError = isJoining
    ? checkGroupCapacity(group, memberId, instanceId, context.streamsConfig.maxSize)
    : undefined;
  if (groupFullError !== undefined) return groupFullError;

  const replacedMember = findStaticMember(group, instanceId);
  const oldMember = isJoining
    ? getOrCreateMember(context, group, memberId, instanceId, STREAMS_RECORD_CODEC)
    : getMemberOrError(group, memberId, instanceId);
  if (isGroupRequestError(oldMember)) return oldMember;
  const epochError = validateMemberEpoch('streams', oldMember, memberEpoch, () =>
    ownsOnlyAssignedTasks(request, oldMember.assignedTasks),
  );
  if (epochError !== undefined) return epochError;

  const updatedMember = applyHeartbeatToMember(oldMember, request, client);
  if (updatedMember !== oldMember) {
    context.records.push(buildSubscriptionRecord(groupId, updatedMember));
  }

  const liveState = getOrCreateStreamsLiveState(context, group);
  // Forget a shutdown request once the group is empty, or the application could never start again.
  if (group.members.size === 0) liveState.shutdownRequesterId = undefined;
  if (replacedMember !== undefined && replacedMember.memberId !== memberId) {
    liveState.offsetsByMemberId.delete(replacedMember.memberId);
  }

  const topology = refreshTopology(context, group, liveState, request);
  if (isGroupRequestError(topology)) return topology;
  const { configuredTopology } = topology;
  const taskError =
    validateReportedTasks(configuredTopology, request) ?? storeTaskOffsets(liveState, request);
  if (taskError !== undefined) return taskError;

  const settings = context.streamsConfig.getGroupSettings(groupId);
  const assignmentConfigs = buildAssignmentConfigs(settings);
  const validatedTopologyEpoch =
    configuredTopology.notReadyStatus === undefined ? topology.epoch : -1;
  const bumpsEpoch =
    topology.hasChanged ||
    needsNewTasks(oldMember, updatedMember, instanceId) ||
    validatedTopologyEpoch !== group.validatedTopologyEpoch ||
    !isDeepStrictEqual(assignmentConfigs, group.assignmentConfigs);
  const epoch = bumpsEpoch ? group.epoch + 1 : group.epoch;
  if (bumpsEpoch) {
    // Carry `topologyDescriptionEpochs` over unchanged. Only a plug-in of Apache Kafka sets them.
    const { topologyDescriptionEpochs } = group;
    const details = {
      metadataHash: topology.metadataHash,
      validatedTopologyEpoch,
      assignmentConfigs,
      topologyDescriptionEpochs,
    };
    context.records.push(buildStreamsEpochRecord(groupId, epoch, details));
  }
  liveState.metadataRefreshEpoch = epoch;

  const delayMs = group.members.size === 0 ? settings.initialRebalanceDelayMs : 0;
  // Delay the first assignment, so that members that start together get their first tasks together.
  if (delayMs > 0 && !hasDeadline(context, 'firstAssignment', groupId)) {
    scheduleDeadline(context, delayMs, { kind: 'firstAssignment', groupId });
  }

  const target = getOrComputeStreamsTargetAssignment(
    context,
    group,
    epoch,
    updatedMember,
    configuredTopology,
  );
  const reportedTasks = getReportedTasks(request);
  const reconciledMember = reconcileStreamsMember(
    context,
    group,
    updatedMember,
    target,
    reportedTasks,
  );
  if (isGroupRequestError(reconciledMember)) return reconciledMember;

  renewSession(context, groupId, memberId, settings.sessionTimeoutMs);
  if (request.shutdownApplication) liveState.shutdownRequesterId ??= memberId;

  const hasNewTasks = !isDeepStrictEqual(oldMember.assignedTasks, reconciledMember.assignedTasks);
  const status = [
    getStaleTopologyStatus(group, updatedMember),
    target.delayStatus,
    configuredTopology.notReadyStatus,
    getShutdownStatus(liveState),
    client.apiVersion >= MISSING_TAGS_STATUS_MIN_VERSION
      ? getMissingTagsStatus(settings, updatedMember)
      : undefined,
  ].filter((memberStatus) => memberStatus !== undefined);

  // A member reports all its tasks after a failed heartbeat, whose response may have had new ones.
  const shouldSendTasks = isJoining || hasNewTasks || reportedTasks !== null;
  const response: HeartbeatResponse = {
    ...buildBaseResponse(memberId, reconciledMember.epoch),
    heartbeatIntervalMs: settings.heartbeatIntervalMs,
    taskOffsetIntervalMs: settings.taskOffsetIntervalMs,
    acceptableRecoveryLag: settings.acceptableRecoveryLag,
    status,
    ...(shouldSendTasks ? toTaskIdLists(reconciledMember.assignedTasks) : {}),
  };

  const { userEndpoint } = reconciledMember;
  const hasEndpointInformationChanged =
    !isDeepStrictEqual(oldMember.userEndpoint, userEndpoint) ||
    (hasNewTasks && userEndpoint !== null);
  if (hasEndpointInformationChanged) liveState.endpointEpoch++;

  const otherMembers = [...group.members.values()].filter(
    (member) => member.memberId !== memberId && member !== replacedMember,
  );
  const endpoints =
    liveState.endpointEpoch === request.endpointInformationEpoch
      ? {}
      : {
          partitionsByUserEndpoint: listPartitionsByEndpoint(
            [...otherMembers, reconciledMember],
            configuredTopology,
            context.topics,
          ),
        };

  // A group that this step creates is not in `durable` yet, and reports epoch 0. It starts to count
  // endpoint epochs with the next heartbeat.
  const endpointInformationEpoch = context.durable.groups.has(groupId)
    ? liveState.endpointEpoch
    : 0;
  return {
    response: { ...response, ...endpoints, endpointInformationEpoch },
    topicsToCreate: configuredTopology.topicsToCreate,
  };
}

const MISSING_TAGS_STATUS_MIN_VERSION = 1;

function applyHeartbeatToMember(
  oldMember: StreamsMember,
  request: HeartbeatRequest,
  client: GroupClient,
): StreamsMember {
  const { rebalanceTimeoutMs, userEndpoint, clientTags } = request;
  const endpoint = userEndpoint && { host: userEndpoint.host, port: userEndpoint.port };
  const isJoining = request.memberEpoch === JOIN_GROUP_MEMBER_EPOCH;

  return withMemberChanges(oldMember, {
    instanceId: request.instanceId ?? oldMember.instanceId,
    rackId: isJoining ? request.rackId : (request.rackId ?? oldMember.rackId),
    rebalanceTimeoutMs:
      rebalanceTimeoutMs === -1 ? oldMember.rebalanceTimeoutMs : rebalanceTimeoutMs,
    topologyEpoch: request.topology?.epoch ?? oldMember.topologyEpoch,
    processId: request.processId ?? oldMember.processId,
    userEndpoint: isJoining ? endpoint : (endpoint ?? oldMember.userEndpoint),
    clientTags:
      clientTags === null
        ? oldMember.clientTags
        : new Map(clientTags.map(({ key, value }) => [key, value])),
    clientId: client.clientId,
    clientHost: `/${client.host}`,
  });
}

/**
 * Whether the changed member needs a new assignment. A static member that returns with another
 * address keeps its tasks.
 */
function needsNewTasks(
  oldMember: StreamsMember,
  updatedMember: StreamsMember,
  instanceId: string | null,
): boolean {
  if (updatedMember === oldMember) return false;
  return (
    instanceId === null ||
    oldMember.topologyEpoch !== updatedMember.topologyEpoch ||
    oldMember.rackId !== updatedMember.rackId ||
    oldMember.processId !== updatedMember.processId ||
    !isDeepStrictEqual(oldMember.clientTags, updatedMember.clientTags)
  );
}

/** The assignor's configs, under the names that Apache Kafka stores. */
function buildAssignmentConfigs({
  standbyReplicas,
  rackAwareTags,
}: StreamsGroupSettings): ReadonlyMap<string, string> {
  const configs = new Map([['num.standby.replicas', String(standbyReplicas)]]);
  if (rackAwareTags.length > 0) configs.set('rack.aware.assignment.tags', rackAwareTags.join(','));
  return configs;
}

function getReportedTasks({
  activeTasks,
  standbyTasks,
  warmupTasks,
}: HeartbeatRequest): TasksByRole | null {
  if (activeTasks === null || standbyTasks === null || warmupTasks === null) return null;
  return fromTaskIdLists({ activeTasks, standbyTasks, warmupTasks });
}

function getStaleTopologyStatus(
  { topology }: StreamsGroup,
  { topologyEpoch }: StreamsMember,
): MemberStatus | undefined {
  if (topology === undefined || topologyEpoch >= topology.epoch) return undefined;
  const statusDetail = `The member's topology epoch ${topologyEpoch} is behind the group's topology epoch ${topology.epoch}.`;
  return { statusCode: StreamsStatusCode.STALE_TOPOLOGY, statusDetail };
}

function getShutdownStatus({
  shutdownRequesterId,
}: StreamsGroupLiveState): MemberStatus | undefined {
  if (shutdownRequesterId === undefined) return undefined;

  const description =
    'encountered a fatal error and requested a shutdown for the entire application';
  return {
    statusCode: StreamsStatusCode.SHUTDOWN_APPLICATION,
    statusDetail: `Streams group member ${shutdownRequesterId} ${description}.`,
  };
}

function getMissingTagsStatus(
  { rackAwareTags }: StreamsGroupSettings,
  { clientTags }: StreamsMember,
): MemberStatus | undefined {
  const missingTagNames = rackAwareTags.filter((tag) => !clientTags.has(tag));
  if (missingTagNames.length === 0) return undefined;

  const tagList = missingTagNames.join(', ');
  const description = `Missing required client tags for rack-aware standby assignment: [${tagList}]`;
  return {
    statusCode: StreamsStatusCode.MISSING_CLIENT_TAGS,
    statusDetail: `${description}. Configure them via 'client.tag.<tagKey>' in your Streams config.`,
  };
}

function processLeave(
  context: StreamsStepContext,
  request: HeartbeatRequest,
): HeartbeatResult | GroupRequestError {
  const { groupId, memberId, memberEpoch, instanceId, shutdownApplication } = request;
  const group = getGroupOrError<StreamsGroup>(context, 'streams', groupId);
  if (isGroupRequestError(group)) return group;

  if (shutdownApplication) {
    getOrCreateStreamsLiveState(context, group).shutdownRequesterId ??= memberId;
  }
  const member = getMemberOrError(group, memberId, instanceId);
  if (isGroupRequestError(member)) return member;

  if (instanceId !== null && memberEpoch === LEAVE_GROUP_STATIC_MEMBER_EPOCH) {
    // A static member that leaves only for a restart keeps its tasks until its session expires.
    const assignedTasks = {
      ...member.assignedTasks,
      active: resetAssignmentEpochs(member.assignedTasks.active),
    };
    const staticLeaveFields = {
      epoch: LEAVE_GROUP_STATIC_MEMBER_EPOCH,
      tasksPendingRevocation: NO_OWNED_TASKS,
      assignedTasks,
    };
    context.records.push(
      buildCurrentAssignmentRecord(groupId, { ...member, ...staticLeaveFields }),
    );
  } else {
    fenceStreamsMembers(context, group, new Set([member]));
  }

  return { response: buildBaseResponse(memberId, memberEpoch), topicsToCreate: [] };
}

/** Removes the members and bumps the group epoch, so that the others get their tasks. */
export function fenceStreamsMembers(
  context: GroupStepContext,
  group: StreamsGroup,
  members: ReadonlySet<StreamsMember>,
): void {
  const { groupId } = group;
  for (const { memberId } of members) {
    getStreamsLiveStates(context.volatile).get(groupId)?.offsetsByMemberId.delete(memberId);
  }

  removeMembers(context, group, members, (epoch) =>
    context.records.push(buildStreamsEpochRecord(groupId, epoch, group)),
  );
}
