/**
 * ConsumerGroupHeartbeat: a member joins, reports its subscription and its partitions, receives its assignment, and leaves.
 *
 * Source: KIP-848, KIP-1082 (since version 1, the client generates the member id), KIP-1263 (assignment interval).
 */
import { isDeepStrictEqual } from 'node:util';
import type { Request, Response } from '../../../wire/message-types.ts';
import { ErrorCode } from '../../../wire/generated/errors.ts';
import { withChanges } from '../epoch-group.ts';
import {
  admittedMember,
  existingGroup,
  existingMember,
  groupToJoin,
  refusalOfEpoch,
  refusalWhenFull,
} from '../epochs/members.ts';
import { NOTHING_OWNED, sinceJoining } from '../epochs/owned.ts';
import type { GroupInput } from '../input.ts';
import { type Refusal, isRefusal } from '../refusal.ts';
import { sharedNames } from '../subscriptions.ts';
import { setOfNames } from '../topic-names.ts';
import { type Turn, renewSession, reply } from '../turn.ts';
import { type ConsumerGroup, newConsumerGroup } from './consumer-group.ts';
import { fence } from './fence.ts';
import type { ConsumerMember } from './member.ts';
import { follow, ownsOnlyAssigned } from './reconcile.ts';
import { CONSUMER_RECORDS, currentAssignmentRecord } from './records.ts';
import { changeSubscription, refresh } from './subscribe.ts';
import { currentTarget, preferredAssignor, refusalOfTarget } from './target.ts';
import { undo } from './undo.ts';
import { toConsumerGroup } from './upgrade.ts';
import {
  JOIN_GROUP_MEMBER_EPOCH,
  LEAVE_GROUP_MEMBER_EPOCH,
  LEAVE_GROUP_STATIC_MEMBER_EPOCH,
} from '../../../wire/special-values.ts';

type HeartbeatInput = Extract<GroupInput, { kind: 'consumerHeartbeat' }>;
type HeartbeatResponse = Response<'consumerGroupHeartbeat'>;

export function consumerHeartbeat(turn: Turn, requestId: number, input: HeartbeatInput): void {
  const { request } = input;
  const leaves = request.memberEpoch === LEAVE_GROUP_MEMBER_EPOCH || request.memberEpoch === LEAVE_GROUP_STATIC_MEMBER_EPOCH;
  const answer = leaves ? leave(turn, request) : beat(turn, input);
  const response = isRefusal(answer) ? refused(turn, answer) : answer;
  reply(turn, requestId, { kind: 'consumerHeartbeat', response });
}

function refused(turn: Turn, { error, message }: Refusal): HeartbeatResponse {
  undo(turn);
  return { throttleTimeMs: 0, errorCode: error, errorMessage: message, memberEpoch: 0, heartbeatIntervalMs: 0 };
}

function beat(turn: Turn, { request, client, freshUuid }: HeartbeatInput): HeartbeatResponse | Refusal {
  const { groupId, instanceId, memberEpoch, topicPartitions } = request;
  const joins = memberEpoch === JOIN_GROUP_MEMBER_EPOCH;
  const group = joins
    ? groupToJoin(turn, 'consumer', groupId, newConsumerGroup, (classic) => toConsumerGroup(turn, classic))
    : existingGroup<ConsumerGroup>(turn, 'consumer', groupId, 'Consumer group');
  if (isRefusal(group)) return group;
  const full = refusalWhenFull(group, request.memberId, instanceId, turn.config.consumer.maxSize);
  if (full !== undefined) return full;
  const memberId = request.memberId === '' ? freshUuid : request.memberId;
  const before = joins
    ? admittedMember(turn, group, memberId, instanceId, CONSUMER_RECORDS)
    : existingMember(group, memberId, instanceId);
  if (isRefusal(before)) return before;
  const outdated = refusalOfEpoch('consumer', before, memberEpoch, () => ownsOnlyAssigned(before, topicPartitions));
  if (outdated !== undefined) return outdated;

  const { subscribedTopicNames, rebalanceTimeoutMs } = request;
  const after = withChanges(before, {
    instanceId: instanceId ?? before.instanceId,
    rackId: request.rackId ?? before.rackId,
    rebalanceTimeoutMs: rebalanceTimeoutMs === -1 ? before.rebalanceTimeoutMs : rebalanceTimeoutMs,
    assignor: request.serverAssignor ?? before.assignor,
    topicNames:
      subscribedTopicNames === null ? before.topicNames : sharedNames(group.subscriptions, setOfNames(subscribedTopicNames)),
    topicRegex: request.subscribedTopicRegex ?? before.topicRegex,
    clientId: client.clientId,
    clientHost: `/${client.host}`,
    classic: null,
  });
  const change = changeSubscription(turn, group, before, after, client);
  if (isRefusal(change)) return change;
  const rises =
    change.names ||
    change.expression === 'resolved' ||
    (before.assignor !== after.assignor && preferredAssignor(turn, group) !== preferredAssignor(turn, group, before, after));
  const coming = refresh(turn, group, rises, before, after);
  const unstorable = refusalOfTarget(turn, groupId, coming);
  if (unstorable !== undefined) return unstorable;
  const target = currentTarget(turn, group, coming, before, after);
  const subscriptionChanged = change.names || change.expression !== 'none';
  const next = follow(turn, group, after, target, subscriptionChanged, topicPartitions);
  if (isRefusal(next)) return next;

  const { sessionTimeoutMs, heartbeatIntervalMs } = turn.config.consumer.settingsOf(groupId);
  renewSession(turn, groupId, memberId, sessionTimeoutMs);
  const response = { throttleTimeMs: 0, errorCode: ErrorCode.NONE, memberId, memberEpoch: next.epoch, heartbeatIntervalMs };
  const isFull = isFullRequest(request);
  return joins || isFull || !isDeepStrictEqual(before.assigned, next.assigned)
    ? { ...response, assignment: assignmentFor(next) }
    : response;
}

/** Whether the request contains all fields. Then the response contains the assignment even if it has not changed. */
function isFullRequest(request: Request<'consumerGroupHeartbeat'>): boolean {
  const subscribes = request.subscribedTopicNames !== null || request.subscribedTopicRegex !== null;
  return request.rebalanceTimeoutMs !== -1 && subscribes && request.topicPartitions !== null;
}

function assignmentFor({ assigned }: ConsumerMember) {
  return { topicPartitions: [...assigned].map(([topicId, partitions]) => ({ topicId, partitions: [...partitions.keys()] })) };
}

function leave(
  turn: Turn,
  { groupId, memberId, memberEpoch, instanceId }: Request<'consumerGroupHeartbeat'>,
): HeartbeatResponse | Refusal {
  const group = existingGroup<ConsumerGroup>(turn, 'consumer', groupId);
  if (isRefusal(group)) return group;
  const member = existingMember(group, memberId, instanceId);
  if (isRefusal(member)) return member;
  if (instanceId !== null && memberEpoch === LEAVE_GROUP_STATIC_MEMBER_EPOCH) {
    // The member keeps its partitions until its session expires.
    const away = { epoch: LEAVE_GROUP_STATIC_MEMBER_EPOCH, revoking: NOTHING_OWNED, assigned: sinceJoining(member.assigned) };
    turn.records.push(currentAssignmentRecord(groupId, { ...member, ...away }));
  } else fence(turn, group, new Set([member]));
  return { throttleTimeMs: 0, errorCode: ErrorCode.NONE, memberId, memberEpoch, heartbeatIntervalMs: 0 };
}
