/**
 * StreamsGroupHeartbeat: a member joins with the topology of its application, reports its tasks, receives its assignment, and
 * leaves.
 *
 * Source: KIP-1071.
 */
import { isDeepStrictEqual } from 'node:util';
import { ErrorCode } from '../../../wire/generated/errors.ts';
import type { Request, Response } from '../../../wire/message-types.ts';
import { staticMember, withChanges } from '../epoch-group.ts';
import { removeMembers } from '../epochs/deadlines.ts';
import {
  admittedMember,
  existingGroup,
  existingMember,
  groupToJoin,
  refusalOfEpoch,
  refusalWhenFull,
} from '../epochs/members.ts';
import { sinceJoining } from '../epochs/owned.ts';
import { type Refusal, isRefusal } from '../refusal.ts';
import type { GroupClient } from '../group-client.ts';
import type { InternalTopic, StreamsInput } from '../streams-input.ts';
import { type Turn, hasDeadline, renewSession, reply, startDeadline } from '../turn.ts';
import { partitionsByEndpoint } from './endpoints.ts';
import { type LiveStreams, liveStreams, liveStreamsOf, putOffsets } from './live-streams.ts';
import type { StreamsMember } from './member.ts';
import { follow } from './reconcile.ts';
import { STREAMS_RECORDS, currentAssignmentRecord, streamsEpochRecord, subscriptionRecord } from './records.ts';
import type { StreamsGroupSettings, StreamsTurn } from './settings.ts';
import { type MemberStatus, Status } from './status.ts';
import type { StreamsGroup } from './streams-group.ts';
import { currentTarget } from './target.ts';
import { NOTHING_OWNED, type Tasks, areOnlyAssigned, areOwned, tasksIn, tasksOf } from './tasks.ts';
import { currentTopology, refusalOfTasks } from './topics.ts';
import {
  JOIN_GROUP_MEMBER_EPOCH,
  LEAVE_GROUP_MEMBER_EPOCH,
  LEAVE_GROUP_STATIC_MEMBER_EPOCH,
} from '../../../wire/special-values.ts';

type HeartbeatRequest = Request<'streamsGroupHeartbeat'>;
type HeartbeatResponse = Response<'streamsGroupHeartbeat'>;

interface Answer {
  readonly response: HeartbeatResponse;
  readonly toCreate: readonly InternalTopic[];
}

export function streamsHeartbeat(
  turn: StreamsTurn,
  requestId: number,
  { request, client }: Extract<StreamsInput, { kind: 'heartbeat' }>,
): void {
  const leaves = request.memberEpoch === LEAVE_GROUP_MEMBER_EPOCH || request.memberEpoch === LEAVE_GROUP_STATIC_MEMBER_EPOCH;
  const answer = leaves ? leave(turn, request) : beat(turn, request, client);
  reply(turn, requestId, { kind: 'streamsHeartbeat', ...(isRefusal(answer) ? refused(turn, answer) : answer) });
}

/** Returns the error, and drops the records of this step. */
function refused(turn: StreamsTurn, { error, message }: Refusal): Answer {
  turn.records.length = 0;
  turn.after.length = 0;
  return { response: { ...responseTo('', 0), errorCode: error, errorMessage: message }, toCreate: [] };
}

function responseTo(memberId: string, memberEpoch: number): HeartbeatResponse {
  const errorCode = ErrorCode.NONE;
  const none = { heartbeatIntervalMs: 0, taskOffsetIntervalMs: 0, endpointInformationEpoch: 0, status: [] };
  return { throttleTimeMs: 0, errorCode, memberId, memberEpoch, ...none };
}

function beat(turn: StreamsTurn, request: HeartbeatRequest, client: GroupClient): Answer | Refusal {
  const { groupId, memberId, memberEpoch, instanceId } = request;
  const joins = memberEpoch === JOIN_GROUP_MEMBER_EPOCH;
  const group = joins
    ? groupToJoin(turn, 'streams', groupId, STREAMS_RECORDS.create)
    : existingGroup<StreamsGroup>(turn, 'streams', groupId, 'Streams group');
  if (isRefusal(group)) return group;
  const full = joins ? refusalWhenFull(group, memberId, instanceId, turn.streams.maxSize) : undefined;
  if (full !== undefined) return full;
  const replaced = staticMember(group, instanceId);
  const before = joins
    ? admittedMember(turn, group, memberId, instanceId, STREAMS_RECORDS)
    : existingMember(group, memberId, instanceId);
  if (isRefusal(before)) return before;
  const outdated = refusalOfEpoch('streams', before, memberEpoch, () => areOnlyAssigned(request, before.assigned));
  if (outdated !== undefined) return outdated;

  const after = memberAfter(before, request, client);
  if (after !== before) turn.records.push(subscriptionRecord(groupId, after));
  const live = liveStreamsOf(turn, group);
  if (group.members.size === 0) live.shutdownBy = undefined;
  if (replaced !== undefined && replaced.memberId !== memberId) live.offsets.delete(replaced.memberId);
  const topology = currentTopology(turn, group, live, request);
  if (isRefusal(topology)) return topology;
  const { configured } = topology;
  const wrong = refusalOfTasks(configured, request) ?? putOffsets(live, request);
  if (wrong !== undefined) return wrong;

  const settings = turn.streams.settingsOf(groupId);
  const assignmentConfigs = assignmentConfigsOf(settings);
  const validatedTopologyEpoch = configured.problem === undefined ? topology.epoch : -1;
  const rises =
    topology.hasChanged ||
    needsNewTasks(before, after, instanceId) ||
    validatedTopologyEpoch !== group.validatedTopologyEpoch ||
    !isDeepStrictEqual(assignmentConfigs, group.assignmentConfigs);
  const epoch = rises ? group.epoch + 1 : group.epoch;
  if (rises) {
    const { descriptionEpochs } = group;
    const details = { metadataHash: topology.metadataHash, validatedTopologyEpoch, assignmentConfigs, descriptionEpochs };
    turn.records.push(streamsEpochRecord(groupId, epoch, details));
  }
  live.seenAt = epoch;
  const delayMs = group.members.size === 0 ? settings.initialRebalanceDelayMs : 0;
  // Members that start together get their first tasks together.
  if (delayMs > 0 && !hasDeadline(turn, 'firstAssignment', groupId))
    startDeadline(turn, delayMs, { kind: 'firstAssignment', groupId });
  const target = currentTarget(turn, group, epoch, after, configured);
  const said = saidToOwn(request);
  const next = follow(turn, group, after, target, said);
  if (isRefusal(next)) return next;
  renewSession(turn, groupId, memberId, settings.sessionTimeoutMs);
  if (request.shutdownApplication) live.shutdownBy ??= memberId;

  const hasNewTasks = !isDeepStrictEqual(before.assigned, next.assigned);
  // The member does not report its latest tasks, so it has missed a response.
  const isBehind = said !== null && !areOwned(said, next.assigned);
  const status = [
    staleStatus(group, after),
    target.delay,
    configured.problem,
    shutdownStatus(live),
    client.apiVersion >= TAGS_FROM_VERSION ? missingTags(settings, after) : undefined,
  ].filter((one) => one !== undefined);
  const response: HeartbeatResponse = {
    ...responseTo(memberId, next.epoch),
    heartbeatIntervalMs: settings.heartbeatIntervalMs,
    taskOffsetIntervalMs: settings.taskOffsetIntervalMs,
    acceptableRecoveryLag: settings.acceptableRecoveryLag,
    status,
    ...(joins || hasNewTasks || isBehind ? tasksOf(next.assigned) : {}),
  };
  const { userEndpoint } = next;
  if (!isDeepStrictEqual(before.userEndpoint, userEndpoint) || (hasNewTasks && userEndpoint !== null)) live.endpointEpoch++;
  const others = [...group.members.values()].filter((member) => member.memberId !== memberId && member !== replaced);
  const endpoints =
    live.endpointEpoch === request.endpointInformationEpoch
      ? {}
      : { partitionsByUserEndpoint: partitionsByEndpoint([...others, next], configured, turn.topics) };
  // A new group starts to count endpoint epochs with the next heartbeat.
  const endpointInformationEpoch = turn.durable.groups.has(groupId) ? live.endpointEpoch : 0;
  return { response: { ...response, ...endpoints, endpointInformationEpoch }, toCreate: configured.toCreate };
}

const TAGS_FROM_VERSION = 1;

function memberAfter(before: StreamsMember, request: HeartbeatRequest, client: GroupClient): StreamsMember {
  const { rebalanceTimeoutMs, userEndpoint, clientTags } = request;
  const endpoint = userEndpoint && { host: userEndpoint.host, port: userEndpoint.port };
  return withChanges(before, {
    instanceId: request.instanceId ?? before.instanceId,
    rackId: request.rackId ?? before.rackId,
    rebalanceTimeoutMs: rebalanceTimeoutMs === -1 ? before.rebalanceTimeoutMs : rebalanceTimeoutMs,
    topologyEpoch: request.topology?.epoch ?? before.topologyEpoch,
    processId: request.processId ?? before.processId,
    userEndpoint: request.memberEpoch === JOIN_GROUP_MEMBER_EPOCH ? endpoint : (endpoint ?? before.userEndpoint),
    clientTags: clientTags === null ? before.clientTags : new Map(clientTags.map(({ key, value }) => [key, value])),
    clientId: client.clientId,
    clientHost: `/${client.host}`,
  });
}

/** Whether the changed member needs a new assignment. A static member that returns with another address keeps its tasks. */
function needsNewTasks(before: StreamsMember, after: StreamsMember, instanceId: string | null): boolean {
  if (after === before) return false;
  return (
    instanceId === null ||
    before.topologyEpoch !== after.topologyEpoch ||
    before.rackId !== after.rackId ||
    before.processId !== after.processId ||
    !isDeepStrictEqual(before.clientTags, after.clientTags)
  );
}

/** The assignor's configs, under the names that Apache Kafka stores. */
function assignmentConfigsOf({ standbyReplicas, rackAwareTags }: StreamsGroupSettings): ReadonlyMap<string, string> {
  const configs = new Map([['num.standby.replicas', String(standbyReplicas)]]);
  if (rackAwareTags.length > 0) configs.set('rack.aware.assignment.tags', rackAwareTags.join(','));
  return configs;
}

function saidToOwn({ activeTasks, standbyTasks, warmupTasks }: HeartbeatRequest): Tasks | null {
  if (activeTasks === null || standbyTasks === null || warmupTasks === null) return null;
  return tasksIn({ activeTasks, standbyTasks, warmupTasks });
}

function staleStatus({ topology }: StreamsGroup, { topologyEpoch }: StreamsMember): MemberStatus | undefined {
  if (topology === undefined || topologyEpoch >= topology.epoch) return undefined;
  const statusDetail = `The member's topology epoch ${topologyEpoch} is behind the group's topology epoch ${topology.epoch}.`;
  return { statusCode: Status.STALE_TOPOLOGY, statusDetail };
}

function shutdownStatus({ shutdownBy }: LiveStreams): MemberStatus | undefined {
  if (shutdownBy === undefined) return undefined;
  const what = 'encountered a fatal error and requested a shutdown for the entire application';
  return { statusCode: Status.SHUTDOWN_APPLICATION, statusDetail: `Streams group member ${shutdownBy} ${what}.` };
}

function missingTags({ rackAwareTags }: StreamsGroupSettings, { clientTags }: StreamsMember): MemberStatus | undefined {
  const missing = rackAwareTags.filter((tag) => !clientTags.has(tag));
  if (missing.length === 0) return undefined;
  const what = `Missing required client tags for rack-aware standby assignment: [${missing.join(', ')}]`;
  return {
    statusCode: Status.MISSING_CLIENT_TAGS,
    statusDetail: `${what}. Configure them via 'client.tag.<tagKey>' in your Streams config.`,
  };
}

function leave(turn: StreamsTurn, request: HeartbeatRequest): Answer | Refusal {
  const { groupId, memberId, memberEpoch, instanceId, shutdownApplication } = request;
  const group = existingGroup<StreamsGroup>(turn, 'streams', groupId);
  if (isRefusal(group)) return group;
  if (shutdownApplication) liveStreamsOf(turn, group).shutdownBy ??= memberId;
  const member = existingMember(group, memberId, instanceId);
  if (isRefusal(member)) return member;
  if (instanceId !== null && memberEpoch === LEAVE_GROUP_STATIC_MEMBER_EPOCH) {
    // The member keeps its tasks until its session expires.
    const assigned = { ...member.assigned, active: sinceJoining(member.assigned.active) };
    const away = { epoch: LEAVE_GROUP_STATIC_MEMBER_EPOCH, revoking: NOTHING_OWNED, assigned };
    turn.records.push(currentAssignmentRecord(groupId, { ...member, ...away }));
  } else fence(turn, group, new Set([member]));
  return { response: responseTo(memberId, memberEpoch), toCreate: [] };
}

export function fence(turn: Turn, group: StreamsGroup, members: ReadonlySet<StreamsMember>): void {
  const { groupId } = group;
  for (const { memberId } of members) liveStreams(turn.volatile).get(groupId)?.offsets.delete(memberId);
  removeMembers(turn, group, members, (epoch) => turn.records.push(streamsEpochRecord(groupId, epoch, group)));
}
