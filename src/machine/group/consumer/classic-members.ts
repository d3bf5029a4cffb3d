/**
 * Members of a consumer group that still use the classic protocol. The coordinator also computes their assignment. Their
 * generation is their member epoch, and REBALANCE_IN_PROGRESS makes them rejoin for the next generation.
 */
import { ErrorCode } from '../../../wire/generated/errors.ts';
import type { Request } from '../../../wire/message-types.ts';
import { CONSUMER_PROTOCOL_TYPE, encodeAssignment, decodeSubscription } from '../../../wire/consumer-protocol.ts';
import { NO_PARTITIONS } from '../assignor/assignor.ts';
import { MemberState, staticMember, withChanges } from '../epoch-group.ts';
import { admittedMember, existingMember, refusalWhenFull, unknownMember } from '../epochs/members.ts';
import type { GroupInput } from '../input.ts';
import {
  type Turn,
  endDeadline,
  hasDeadline,
  startDeadline,
  joinResponse,
  refuse,
  renewSession,
  reply,
  replyJoin,
  replySync,
  syncResponse,
} from '../turn.ts';
import type { ConsumerGroup } from './consumer-group.ts';
import { becomesClassicWithReplaced, toClassicGroup } from './downgrade.ts';
import { fence } from './fence.ts';
import type { ConsumerMember } from './member.ts';
import { type SaidToOwn, follow } from './reconcile.ts';
import { CONSUMER_RECORDS } from './records.ts';
import { type Refusal, isRefusal } from '../refusal.ts';
import { changeSubscription, refresh } from './subscribe.ts';
import { currentTarget } from './target.ts';
import { undo } from './undo.ts';

/** From this version on, a client that joins without a member id first gets an id, and then has to join again with this id. */
export const MEMBER_ID_REQUIRED_FROM_VERSION = 4;

type JoinInput = Extract<GroupInput, { kind: 'join' }>;

export function joinConsumerGroup(turn: Turn, requestId: number, group: ConsumerGroup, input: JoinInput): void {
  const { request, client } = input;
  const { groupInstanceId: instanceId, protocols } = request;
  const memberId = request.memberId === '' ? input.freshUuid : request.memberId;
  const refusal = refusalToJoin(turn, group, memberId, input);
  if (refusal !== undefined) return refuse(turn, requestId, refusal.error);
  if (request.memberId === '' && instanceId === null && client.apiVersion >= MEMBER_ID_REQUIRED_FROM_VERSION) {
    return replyJoin(turn, requestId, joinResponse(memberId, ErrorCode.MEMBER_ID_REQUIRED));
  }
  const joined = joinAs(turn, group, memberId, input);
  if (isRefusal(joined)) {
    undo(turn);
    return refuse(turn, requestId, joined.error);
  }
  const { epoch: generationId } = joined;
  const protocolName = protocols[0]?.name ?? null;
  const response = { generationId, protocolType: CONSUMER_PROTOCOL_TYPE, protocolName };
  replyJoin(turn, requestId, joinResponse(memberId, ErrorCode.NONE, response));
}

function refusalToJoin(turn: Turn, group: ConsumerGroup, memberId: string, { request }: JoinInput): Refusal | undefined {
  const inconsistent: Refusal = { error: ErrorCode.INCONSISTENT_GROUP_PROTOCOL, message: null };
  if (!turn.config.consumer.mayUpgrade && !turn.config.consumer.mayDowngrade) return inconsistent;
  const full = refusalWhenFull(group, memberId, request.groupInstanceId, turn.config.consumer.maxSize);
  if (full !== undefined) return full;
  const supports = request.protocols.some(({ name }) => (group.classicProtocols.get(name) ?? 0) === group.classicMembers);
  return request.protocolType === CONSUMER_PROTOCOL_TYPE && supports ? undefined : inconsistent;
}

function joinAs(turn: Turn, group: ConsumerGroup, memberId: string, { request, client }: JoinInput): ConsumerMember | Refusal {
  const { groupId } = group;
  const { groupInstanceId: instanceId, sessionTimeoutMs, rebalanceTimeoutMs } = request;
  const replaces = instanceId === null || request.memberId === '';
  const before = replaces
    ? admittedMember(turn, group, memberId, instanceId, CONSUMER_RECORDS, true)
    : existingMember(group, memberId, instanceId);
  if (isRefusal(before)) return before;
  const holder = staticMember(group, instanceId);
  const becomesClassic = holder !== undefined && becomesClassicWithReplaced(turn, group, holder);
  // Copies, so that a member does not keep its request's frame in memory.
  const supportedProtocols = request.protocols.map(({ name, metadata }) => ({ name, metadata: Buffer.from(metadata) }));
  const subscription = decodeSubscription(supportedProtocols[0]?.metadata ?? Buffer.alloc(0));
  if (subscription === null) return { error: ErrorCode.INCONSISTENT_GROUP_PROTOCOL, message: null };
  const after = withChanges(before, {
    instanceId: instanceId ?? before.instanceId,
    rackId: subscription.rackId || before.rackId,
    rebalanceTimeoutMs: rebalanceTimeoutMs === -1 ? before.rebalanceTimeoutMs : rebalanceTimeoutMs,
    topicNames: new Set(subscription.topics),
    topicRegex: '',
    clientId: client.clientId,
    clientHost: `/${client.host}`,
    classic: { sessionTimeoutMs, supportedProtocols },
  });
  const change = changeSubscription(turn, group, before, after, client);
  if (isRefusal(change)) return change;
  const rises = change.names || change.expression !== 'none';
  const coming = refresh(turn, group, rises, before, after);
  const saidToOwn = ownedIn(turn, subscription.ownedPartitions);
  if (holder !== undefined && becomesClassic) {
    const rebalances = group.assignmentEpoch < coming.epoch;
    const target = { epoch: group.assignmentEpoch, assignment: group.targets.get(holder.memberId) ?? NO_PARTITIONS };
    const member = rebalances ? after : follow(turn, group, after, target, rises, saidToOwn);
    if (isRefusal(member)) return member;
    toClassicGroup(turn, group, { joining: { member, replaced: holder }, rebalances });
    return member;
  }
  const member = follow(turn, group, after, currentTarget(turn, group, coming, before, after), rises, saidToOwn);
  if (isRefusal(member)) return member;
  endDeadline(turn, 'rejoin', groupId, memberId);
  renewSession(turn, groupId, memberId, sessionTimeoutMs);
  startDeadline(turn, rebalanceTimeoutMs, { kind: 'resync', groupId, memberId });
  return member;
}

/** Starts the deadline for a classic member to rejoin. Asking the member again does not extend the deadline. */
function expectRejoin(turn: Turn, groupId: string, { memberId, rebalanceTimeoutMs }: ConsumerMember): void {
  if (hasDeadline(turn, 'rejoin', groupId, memberId)) return;
  startDeadline(turn, rebalanceTimeoutMs, { kind: 'rejoin', groupId, memberId });
}

function ownedIn({ topics }: Turn, owned: readonly { readonly topic: string; readonly partitions: number[] }[]): SaidToOwn {
  return owned.flatMap(({ topic, partitions }) => {
    const topicId = topics.named(topic)?.id;
    return topicId === undefined ? [] : [{ topicId, partitions }];
  });
}

/** The member that sent the request, if it uses the classic protocol and has this generation. */
function classicMember(group: ConsumerGroup, speaker: Omit<Request<'heartbeat'>, 'groupId'>): ConsumerMember | Refusal {
  const member = existingMember(group, speaker.memberId, speaker.groupInstanceId);
  if (isRefusal(member)) return member;
  if (member.classic === null) return unknownMember(group.groupId, speaker.memberId);
  return member.epoch === speaker.generationId ? member : { error: ErrorCode.ILLEGAL_GENERATION, message: null };
}

export function syncWithConsumerGroup(turn: Turn, requestId: number, group: ConsumerGroup, request: Request<'syncGroup'>): void {
  const { groupId } = group;
  const member = classicMember(group, request);
  if (isRefusal(member)) return refuse(turn, requestId, member.error);
  const { memberId, classic } = member;
  const [protocol] = classic?.supportedProtocols ?? [];
  const { protocolType, protocolName } = request;
  if (
    (protocolType ?? CONSUMER_PROTOCOL_TYPE) !== CONSUMER_PROTOCOL_TYPE ||
    (protocolName ?? protocol?.name) !== protocol?.name
  ) {
    return refuse(turn, requestId, ErrorCode.INCONSISTENT_GROUP_PROTOCOL);
  }
  if (group.assignmentEpoch > member.epoch && member.state !== MemberState.UNREVOKED) {
    expectRejoin(turn, groupId, member);
    return refuse(turn, requestId, ErrorCode.REBALANCE_IN_PROGRESS);
  }
  endDeadline(turn, 'resync', groupId, memberId);
  renewSession(turn, groupId, memberId, classic?.sessionTimeoutMs ?? 0);
  const topics = [...member.assigned].flatMap(([topicId, partitions]) => {
    const topic = turn.topics.identified(topicId)?.name;
    return topic === undefined ? [] : [{ topic, partitions: [...partitions.keys()] }];
  });
  const version = decodeSubscription(protocol?.metadata ?? Buffer.alloc(0))?.version ?? 0;
  const assignment = encodeAssignment(topics, version);
  replySync(turn, requestId, syncResponse(ErrorCode.NONE, { protocolType, protocolName, assignment }));
}

export function heartbeatToConsumerGroup(
  turn: Turn,
  requestId: number,
  group: ConsumerGroup,
  request: Request<'heartbeat'>,
): void {
  const { groupId } = group;
  const member = classicMember(group, request);
  if (isRefusal(member)) return refuse(turn, requestId, member.error);
  renewSession(turn, groupId, member.memberId, member.classic?.sessionTimeoutMs ?? 0);
  const isToRejoin = member.epoch < group.assignmentEpoch || mayHaveMore(group, member);
  if (isToRejoin) expectRejoin(turn, groupId, member);
  const errorCode = isToRejoin ? ErrorCode.REBALANCE_IN_PROGRESS : ErrorCode.NONE;
  reply(turn, requestId, { kind: 'heartbeat', response: { errorCode } });
}

/** Whether the member has partitions to revoke, or all partitions that it has been waiting for are free now. */
function mayHaveMore(group: ConsumerGroup, member: ConsumerMember): boolean {
  if (member.state === MemberState.UNREVOKED) return true;
  if (member.state !== MemberState.UNRELEASED) return false;
  for (const [topicId, partitions] of group.targets.get(member.memberId) ?? []) {
    for (const index of partitions) {
      if (!member.assigned.get(topicId)?.has(index) && group.owners.get(topicId)?.has(index)) return false;
    }
  }
  return true;
}

export function leaveConsumerGroup(turn: Turn, requestId: number, group: ConsumerGroup, request: Request<'leaveGroup'>): void {
  const leaving = new Set<ConsumerMember>();
  const members = request.members.map(({ memberId, groupInstanceId }) => {
    const holder = memberId === '' ? staticMember(group, groupInstanceId) : undefined;
    const member = holder ?? existingMember(group, memberId, groupInstanceId);
    if (isRefusal(member)) return { memberId, groupInstanceId, errorCode: member.error };
    leaving.add(member);
    return { memberId, groupInstanceId, errorCode: ErrorCode.NONE };
  });
  fence(turn, group, leaving);
  reply(turn, requestId, { kind: 'leave', response: { errorCode: ErrorCode.NONE, members } });
}
