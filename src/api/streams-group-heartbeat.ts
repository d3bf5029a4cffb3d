/**
 * StreamsGroupHeartbeat, versions 0 and 1 (KIP-1071): a member joins its group, follows its tasks and leaves. Version 1 adds task
 * offsets, and the tags that members lack.
 */
import { isBlank } from '../basics/blank.ts';
import { ErrorCode } from '../wire/generated/errors.ts';
import { INTERNAL_TOPICS, topicNameError } from '../wire/topic-name.ts';
import type { Context, Handler, Request, Response } from './context.ts';
import { refusalOf } from './refusals/table.ts';
import { groupClientOf } from './shared/group-client.ts';
import { withInternalTopics } from './streams-internal-topics.ts';
import { JOINING, LEAVING_FOR_NOW } from '../wire/special-values.ts';

type Heartbeat = Request<'streamsGroupHeartbeat'>;
type Answer = Response<'streamsGroupHeartbeat'>;

export const streamsGroupHeartbeat: Handler<'streamsGroupHeartbeat'> = (request, context) => {
  const refuse = (errorCode: ErrorCode): Answer => refusalOf('streamsGroupHeartbeat', request, errorCode, context.apiVersion);
  const problem = problemOfTopics(request) ?? problemOf(request);
  return problem === undefined ? answered(request, context) : { ...refuse(problem.errorCode), errorMessage: problem.message };
};

async function answered(request: Heartbeat, context: Context): Promise<Answer> {
  const groups = await context.groups.streams();
  const { response, toCreate } = await groups.heartbeat(request, groupClientOf(context));
  return toCreate.length === 0 ? response : withInternalTopics(response, toCreate, groups.creations, context);
}

interface Problem {
  readonly errorCode: ErrorCode;
  readonly message: string;
}

const invalidTopology = (message: string): Problem => ({ errorCode: ErrorCode.STREAMS_INVALID_TOPOLOGY, message });
const invalidRequest = (message: string): Problem => ({ errorCode: ErrorCode.INVALID_REQUEST, message });

export function topicsOfTopology({ topology }: Heartbeat): readonly string[] {
  const names = (topology?.subtopologies ?? []).flatMap((one) => [
    ...one.sourceTopics,
    ...one.repartitionSinkTopics,
    ...one.repartitionSourceTopics.map(({ name }) => name),
    ...one.stateChangelogTopics.map(({ name }) => name),
  ]);
  return [...new Set(names)];
}

/** Returns the error for a topology with invalid topic names. It takes precedence over authorization errors. */
export function problemOfTopics(request: Heartbeat): Problem | undefined {
  const topics = topicsOfTopology(request);
  const prohibited = topics.filter((name) => INTERNAL_TOPICS.has(name));
  if (prohibited.length > 0) {
    return invalidTopology(`Use of Kafka internal topics ${prohibited.join(',')} in a Kafka Streams topology is prohibited.`);
  }
  const invalid = topics.filter((name) => topicNameError(name) !== null);
  return invalid.length > 0 ? invalidTopology(`Topic names ${invalid.join(',')} are not valid topic names.`) : undefined;
}

function problemOf(request: Heartbeat): Problem | undefined {
  const { memberEpoch, topology } = request;
  if (topology?.subtopologies.some(({ sourceTopicRegex }) => sourceTopicRegex.length > 0) === true) {
    return invalidRequest('Regular expressions for source topics are not supported yet.');
  }
  if (isBlank(request.memberId)) return invalidRequest("MemberId can't be empty.");
  if (isBlank(request.groupId)) return invalidRequest("GroupId can't be empty.");
  if (isBlank(request.instanceId)) return invalidRequest("InstanceId can't be empty.");
  if (isBlank(request.rackId)) return invalidRequest("RackId can't be empty.");
  if (memberEpoch === JOINING) return problemOfJoining(request);
  if (memberEpoch === LEAVING_FOR_NOW && request.instanceId === null) return invalidRequest("InstanceId can't be null.");
  if (memberEpoch < LEAVING_FOR_NOW) {
    return invalidRequest(`MemberEpoch is ${memberEpoch}, but must be greater than or equal to -2.`);
  }
  const tasks = [request.activeTasks, request.standbyTasks, request.warmupTasks];
  if (tasks.some((ids) => ids !== null) && tasks.includes(null)) {
    return invalidRequest('If one task-type is non-null, all must be non-null.');
  }
  return topology === null ? undefined : invalidRequest('Topology can only be provided when (re-)joining.');
}

function problemOfJoining(request: Heartbeat): Problem | undefined {
  if (request.rebalanceTimeoutMs === -1) return invalidRequest('RebalanceTimeoutMs must be provided in first request.');
  const { activeTasks, standbyTasks, warmupTasks, topology } = request;
  for (const [name, tasks] of Object.entries({
    ActiveTasks: activeTasks,
    StandbyTasks: standbyTasks,
    WarmupTasks: warmupTasks,
  })) {
    if (tasks === null || tasks.length > 0) return invalidRequest(`${name} must be empty when (re-)joining.`);
  }
  if (topology === null) return invalidRequest('Topology must be non-null when (re-)joining.');
  const changelogs = topology.subtopologies.flatMap(({ stateChangelogTopics }) => stateChangelogTopics);
  const wrong = changelogs.find(({ partitions }) => partitions !== 0);
  if (wrong === undefined) return undefined;
  const { name, partitions } = wrong;
  return invalidTopology(`Changelog topic ${name} must have an undefined partition count, but it is set to ${partitions}.`);
}
