/**
 * StreamsGroupHeartbeat, versions 0 and 1 (KIP-1071): a member joins its group, follows its tasks
 * and leaves. Version 1 adds task offsets, and the tags that members lack.
 */
import { isBlank } from '../basics/blank.ts';
import { ErrorCode } from '../wire/generated/errors.ts';
import { INTERNAL_TOPICS, findTopicNameError } from '../wire/topic-name.ts';
import type { RequestContext, Handler, Request, Response } from './context.ts';
import { buildErrorResponse } from './refusals/table.ts';
import { toGroupClientInfo } from './shared/group-client.ts';
import { startInternalTopicCreation } from './streams-internal-topics.ts';
import {
  JOIN_GROUP_MEMBER_EPOCH,
  LEAVE_GROUP_STATIC_MEMBER_EPOCH,
} from '../wire/special-values.ts';

type HeartbeatRequest = Request<'streamsGroupHeartbeat'>;
type HeartbeatResponse = Response<'streamsGroupHeartbeat'>;

export const streamsGroupHeartbeat: Handler<'streamsGroupHeartbeat'> = (request, context) => {
  const respondWithError = (errorCode: ErrorCode): HeartbeatResponse =>
    buildErrorResponse('streamsGroupHeartbeat', request, errorCode, context.apiVersion);

  const problem = findTopologyTopicsProblem(request) ?? findRequestProblem(request);
  return problem === undefined
    ? processHeartbeat(request, context)
    : { ...respondWithError(problem.errorCode), errorMessage: problem.message };
};

async function processHeartbeat(
  request: HeartbeatRequest,
  context: RequestContext,
): Promise<HeartbeatResponse> {
  const groups = await context.groups.streams();
  const { response, topicsToCreate } = await groups.heartbeat(request, toGroupClientInfo(context));

  return topicsToCreate.length === 0
    ? response
    : startInternalTopicCreation(response, topicsToCreate, groups.topicCreationTracker, context);
}

interface ValidationProblem {
  readonly errorCode: ErrorCode;
  readonly message: string;
}

const toInvalidTopologyProblem = (message: string): ValidationProblem => ({
  errorCode: ErrorCode.STREAMS_INVALID_TOPOLOGY,
  message,
});

const toInvalidRequestProblem = (message: string): ValidationProblem => ({
  errorCode: ErrorCode.INVALID_REQUEST,
  message,
});

export function listTopologyTopics({ topology }: HeartbeatRequest): readonly string[] {
  const names = (topology?.subtopologies ?? []).flatMap((subtopology) => [
    ...subtopology.sourceTopics,
    ...subtopology.repartitionSinkTopics,
    ...subtopology.repartitionSourceTopics.map(({ name }) => name),
    ...subtopology.stateChangelogTopics.map(({ name }) => name),
  ]);
  return [...new Set(names)];
}

/**
 * Returns the error for a topology with invalid topic names. It takes precedence over authorization
 * errors.
 */
export function findTopologyTopicsProblem(
  request: HeartbeatRequest,
): ValidationProblem | undefined {
  const topics = listTopologyTopics(request);
  const prohibitedTopics = topics.filter((name) => INTERNAL_TOPICS.has(name));
  if (prohibitedTopics.length > 0) {
    return toInvalidTopologyProblem(
      `Use of Kafka internal topics ${prohibitedTopics.join(',')} in a Kafka Streams topology is prohibited.`,
    );
  }

  const invalidNames = topics.filter((name) => findTopicNameError(name) !== null);
  return invalidNames.length > 0
    ? toInvalidTopologyProblem(`Topic names ${invalidNames.join(',')} are not valid topic names.`)
    : undefined;
}

function findRequestProblem(request: HeartbeatRequest): ValidationProblem | undefined {
  const { memberEpoch, topology } = request;
  const usesRegex = topology?.subtopologies.some(
    ({ sourceTopicRegex }) => sourceTopicRegex.length > 0,
  );
  if (usesRegex === true) {
    return toInvalidRequestProblem('Regular expressions for source topics are not supported yet.');
  }

  if (isBlank(request.memberId)) return toInvalidRequestProblem("MemberId can't be empty.");
  if (isBlank(request.groupId)) return toInvalidRequestProblem("GroupId can't be empty.");
  if (isBlank(request.instanceId)) return toInvalidRequestProblem("InstanceId can't be empty.");
  if (isBlank(request.rackId)) return toInvalidRequestProblem("RackId can't be empty.");

  if (memberEpoch === JOIN_GROUP_MEMBER_EPOCH) return findJoinProblem(request);
  if (memberEpoch === LEAVE_GROUP_STATIC_MEMBER_EPOCH && request.instanceId === null) {
    return toInvalidRequestProblem("InstanceId can't be null.");
  }
  if (memberEpoch < LEAVE_GROUP_STATIC_MEMBER_EPOCH) {
    return toInvalidRequestProblem(
      `MemberEpoch is ${memberEpoch}, but must be greater than or equal to -2.`,
    );
  }

  const tasks = [request.activeTasks, request.standbyTasks, request.warmupTasks];
  if (tasks.some((ids) => ids !== null) && tasks.includes(null)) {
    return toInvalidRequestProblem('If one task-type is non-null, all must be non-null.');
  }

  return topology === null
    ? undefined
    : toInvalidRequestProblem('Topology can only be provided when (re-)joining.');
}

function findJoinProblem(request: HeartbeatRequest): ValidationProblem | undefined {
  if (request.rebalanceTimeoutMs === -1) {
    return toInvalidRequestProblem('RebalanceTimeoutMs must be provided in first request.');
  }

  const { activeTasks, standbyTasks, warmupTasks, topology } = request;
  const tasksByFieldName = {
    ActiveTasks: activeTasks,
    StandbyTasks: standbyTasks,
    WarmupTasks: warmupTasks,
  };
  for (const [name, tasks] of Object.entries(tasksByFieldName)) {
    if (tasks === null || tasks.length > 0) {
      return toInvalidRequestProblem(`${name} must be empty when (re-)joining.`);
    }
  }

  if (topology === null) {
    return toInvalidRequestProblem('Topology must be non-null when (re-)joining.');
  }
  const changelogs = topology.subtopologies.flatMap(
    ({ stateChangelogTopics }) => stateChangelogTopics,
  );
  const invalidChangelog = changelogs.find(({ partitions }) => partitions !== 0);
  if (invalidChangelog === undefined) return undefined;

  const { name, partitions } = invalidChangelog;
  return toInvalidTopologyProblem(
    `Changelog topic ${name} must have an undefined partition count, but it is set to ${partitions}.`,
  );
}
