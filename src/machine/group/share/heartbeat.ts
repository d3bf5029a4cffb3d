/** ShareGroupHeartbeat: a member joins, reports its subscription, receives its assignment, and leaves. */
import { ErrorCode } from '../../../wire/generated/errors.ts';
import type { Request, Response } from '../../../wire/message-types.ts';
import { sameAssignment } from '../assignor/assignor.ts';
import { MemberState, isReconciled, withChanges } from '../epoch-group.ts';
import { removeMembers } from '../epochs/deadlines.ts';
import { existingGroup, existingMember, refusalOfEpoch, refusalWhenFull } from '../epochs/members.ts';
import { groupEpochRecord, listed } from '../epochs/records.ts';
import type { GroupClient } from '../group-client.ts';
import { type Refusal, isRefusal } from '../refusal.ts';
import { isFresh, metadataHashOf } from '../seen-topics.ts';
import type { ShareGroupConfig, ShareInput } from '../share-input.ts';
import { copyOfSubscriptions, countSubscriber } from '../subscriptions.ts';
import { topicIdsOf } from '../topic-names.ts';
import { type Turn, renewSession, reply } from '../turn.ts';
import { initializeMissing } from './initialization.ts';
import { type ShareGroup, type ShareMember, SHARE_RECORDS } from './share-group.ts';
import { type Target, currentTarget, isAssignmentPending } from './target.ts';
import { JOIN_GROUP_MEMBER_EPOCH, LEAVE_GROUP_MEMBER_EPOCH } from '../../../wire/special-values.ts';

type Heartbeat = Extract<ShareInput, { kind: 'heartbeat' }>;
type HeartbeatResponse = Response<'shareGroupHeartbeat'>;

export function shareHeartbeat(turn: Turn, requestId: number, { request, client }: Heartbeat, config: ShareGroupConfig): void {
  const answer = request.memberEpoch === LEAVE_GROUP_MEMBER_EPOCH ? leave(turn, request) : beat(turn, request, client, config);
  reply(turn, requestId, { kind: 'shareHeartbeat', response: isRefusal(answer) ? refused(answer) : answer });
}

function refused({ error, message }: Refusal): HeartbeatResponse {
  return { throttleTimeMs: 0, errorCode: error, errorMessage: message, memberEpoch: 0, heartbeatIntervalMs: 0 };
}

function leave(turn: Turn, { groupId, memberId, memberEpoch }: Request<'shareGroupHeartbeat'>): HeartbeatResponse | Refusal {
  const group = existingGroup<ShareGroup>(turn, 'share', groupId);
  if (isRefusal(group)) return group;
  const member = existingMember(group, memberId, null);
  if (isRefusal(member)) return member;
  fence(turn, group, new Set([member]));
  return { throttleTimeMs: 0, errorCode: ErrorCode.NONE, memberId, memberEpoch, heartbeatIntervalMs: 0 };
}

function beat(
  turn: Turn,
  request: Request<'shareGroupHeartbeat'>,
  client: GroupClient,
  config: ShareGroupConfig,
): HeartbeatResponse | Refusal {
  const { groupId, memberId, memberEpoch } = request;
  const joins = memberEpoch === JOIN_GROUP_MEMBER_EPOCH;
  const group = joins ? shareGroupToJoin(turn, groupId) : existingGroup<ShareGroup>(turn, 'share', groupId, 'Share group');
  if (isRefusal(group)) return group;
  const full = refusalWhenFull(group, memberId, null, config.maxSize);
  if (full !== undefined) return full;
  const known = joins ? (group.members.get(memberId) ?? SHARE_RECORDS.newMember(memberId)) : undefined;
  const before = known ?? existingMember(group, memberId, null);
  if (isRefusal(before)) return before;
  const outdated = refusalOfEpoch('share', before, memberEpoch, () => true);
  if (outdated !== undefined) return outdated;

  const names = request.subscribedTopicNames;
  const after = withChanges(before, {
    rackId: request.rackId ?? before.rackId,
    topicNames: names === null ? before.topicNames : new Set(names),
    clientId: client.clientId,
    clientHost: `/${client.host}`,
  });
  if (after !== before) turn.records.push(SHARE_RECORDS.subscriptionRecord(groupId, after));
  const settings = config.settingsOf(groupId);
  const { epoch, subscriptions, rises } = refreshed(turn, group, before, after);
  const target = currentTarget(turn, group, after, epoch, subscriptions, settings);
  const next = reconciled(turn, after, target, rises);
  if (next !== after) turn.records.push(SHARE_RECORDS.currentAssignmentRecord(groupId, next));
  renewSession(turn, groupId, memberId, settings.sessionTimeoutMs);
  initializeMissing(turn, group, epoch, subscriptions, config);

  const { heartbeatIntervalMs } = settings;
  const response = { throttleTimeMs: 0, errorCode: ErrorCode.NONE, memberId, memberEpoch: next.epoch, heartbeatIntervalMs };
  const isToldAll = joins || names !== null || !sameAssignment(before.assigned, next.assigned);
  return isToldAll ? { ...response, assignment: { topicPartitions: listed(next.assigned) } } : response;
}

/** The group after this heartbeat. Its epoch rises if its subscriptions, topics or initialized partitions have changed. */
function refreshed(turn: Turn, group: ShareGroup, before: ShareMember, after: ShareMember) {
  const { groupId, epoch } = group;
  const isChanged = before.topicNames !== after.topicNames;
  const calls = isChanged || (group.assignmentEpoch >= epoch && group.members.size > 0 && isAssignmentPending(group));
  if (!calls && isFresh(turn, group)) return { epoch, subscriptions: group.subscriptions, rises: false };
  const subscriptions = isChanged ? copyOfSubscriptions(group.subscriptions) : group.subscriptions;
  if (isChanged) {
    countSubscriber(subscriptions, before, -1);
    countSubscriber(subscriptions, after, 1);
  }
  const metadataHash = metadataHashOf(turn, subscriptions);
  const rises = calls || metadataHash !== group.metadataHash;
  const next = rises ? epoch + 1 : epoch;
  if (rises) turn.records.push(groupEpochRecord('share', groupId, next, { metadataHash }));
  turn.volatile.topics.seenAt.set(groupId, next);
  return { epoch: next, subscriptions, rises };
}

/** The member's new assignment. Members share partitions, so no member waits for another. */
function reconciled(turn: Turn, member: ShareMember, target: Target, groupChanged: boolean): ShareMember {
  if (!groupChanged && isReconciled(member, target.epoch)) return member;
  const topicIds = topicIdsOf(turn.topics, member.topicNames);
  const assigned = new Map([...target.assignment].filter(([topicId]) => topicIds.has(topicId)));
  if (target.epoch === member.epoch) return withChanges(member, { assigned });
  return { ...member, state: MemberState.STABLE, epoch: target.epoch, previousEpoch: member.epoch, assigned };
}

export function shareGroupToJoin(turn: Turn, groupId: string): ShareGroup | Refusal {
  return turn.find(groupId) === undefined ? SHARE_RECORDS.create(groupId) : existingGroup<ShareGroup>(turn, 'share', groupId);
}

export function fence(turn: Turn, group: ShareGroup, members: ReadonlySet<ShareMember>): void {
  removeMembers(turn, group, members, (epoch) => {
    const subscriptions = copyOfSubscriptions(group.subscriptions);
    for (const member of members) countSubscriber(subscriptions, member, -1);
    turn.records.push(groupEpochRecord('share', group.groupId, epoch, { metadataHash: metadataHashOf(turn, subscriptions) }));
  });
}
