/**
 * The context of one step of the group machine: the state that it reads, and the records, replies
 * and effects that it has queued. Also has helpers for responses and deadlines.
 */
import type { ExpiryAges } from '../../basics/stored-time.ts';
import { ErrorCode } from '../../wire/generated/errors.ts';
import type { Response } from '../../wire/message-types.ts';
import type { Alarms } from '../alarms.ts';
import type { StepContext } from '../machine.ts';
import type { TopicLookup } from '../topics.ts';
import type { GroupToAssign } from './assignor/job.ts';
import { type ClassicGroup, type ClassicMember, EMPTY_ASSIGNMENT } from './classic-group.ts';
import type { GroupFollowUp, GroupAlarm, GroupConfig, GroupEffect, GroupReply } from './input.ts';
import type { GroupDurableState } from './durable-state.ts';
import type { Group, SessionContext } from './group.ts';
import type { GroupRecord } from './record.ts';
import type { TopicNames } from './topic-names.ts';

/** State that is lost on restart: groups in memory and all deadlines. */
export interface GroupVolatileState {
  readonly groups: Map<string, ClassicGroup>;
  readonly alarms: Alarms<GroupAlarm>;
  readonly topics: TopicMetadataCache;
  /** Assignments of consumer groups that another thread computes, by group id. */
  readonly pendingAssignments: Map<string, PendingAssignment>;
  /** The time at which each share group's `partitionStates` were last written, by group id. */
  readonly shareStateWriteTimesMs: Map<string, number>;
  /** How much of each offset's retention has passed. */
  readonly offsetAges: ExpiryAges;
  /**
   * A deadline that is set before this monotonic time starts to count only at this time. Tests
   * raise it when they advance the clock, so that members do not time out.
   */
  deadlinesPausedUntilMs: number;
  /**
   * How many deadlines of consumer, share and streams groups one step handles. It is lowered when
   * the records of a step are too large for a batch, and restored once all passed deadlines are
   * handled.
   */
  maxEpochAlarmsPerStep: number;
}

export interface PendingAssignment {
  /** The group epoch for which the assignment is computed. */
  readonly epoch: number;
  /**
   * The input of the running computation. Undefined if the result was too large to be stored; the
   * assignment of this epoch is then not computed again before `retryAtMs`.
   */
  readonly group: GroupToAssign | undefined;
  readonly retryAtMs: number;
}

/**
 * Caches hashes of the topics' metadata, and tracks which groups have to check their topics for
 * changes.
 */
export interface TopicMetadataCache {
  /**
   * The group epoch when a group last checked its topics; missing if the topics may have changed
   * since then.
   */
  readonly metadataRefreshEpochByGroupId: Map<string, number>;
  readonly hashByTopicName: Map<string, bigint>;
  /** The combined hash of many topics that a member is about to subscribe to. */
  precomputedHash:
    | { readonly names: TopicNames; readonly version: number; readonly hash: bigint }
    | undefined;
  /** Groups that wait for the result of `resolveExpressions`. */
  readonly groupsResolvingRegexes: Set<string>;
  /**
   * The metadata revision at which a topic was last created or got more partitions. Regular
   * expressions that were resolved before it are outdated.
   */
  lastTopicCreationVersion: number;
}

export interface GroupStepContext extends StepContext<GroupRecord, GroupReply, GroupFollowUp> {
  readonly config: GroupConfig;
  /** Rebuilt from the log. The records of the current step are not applied yet. */
  readonly durable: GroupDurableState;
  /** Only in memory: lost when the coordinator moves or restarts. */
  readonly volatile: GroupVolatileState;
  readonly topics: TopicLookup;
  /**
   * Finds a group in `volatile.groups`, or else in `durable`. A classic group from `durable` is a
   * new copy, so changes to it are lost unless the caller adds it to `volatile.groups`.
   */
  findGroup(groupId: string): Group | undefined;
  readonly effects: GroupEffect[];
}

export function queueReply(
  context: GroupStepContext,
  requestId: number,
  groupReply: GroupReply,
): void {
  context.replies.push({ requestId, reply: groupReply });
}

export function replyWithError(
  context: GroupStepContext,
  requestId: number,
  error: ErrorCode,
): void {
  queueReply(context, requestId, { kind: 'refused', error });
}

export function buildJoinResponse(
  memberId: string,
  errorCode: ErrorCode,
  overrides: Partial<Response<'joinGroup'>> = {},
): Response<'joinGroup'> {
  return {
    errorCode,
    generationId: -1,
    protocolType: null,
    protocolName: null,
    leader: '',
    memberId,
    members: [],
    ...overrides,
  };
}

export function replyJoin(
  context: GroupStepContext,
  requestId: number,
  response: Response<'joinGroup'>,
): void {
  queueReply(context, requestId, { kind: 'join', response });
}

/** A JoinGroup response with the current generation. */
export function buildCurrentJoinResponse(
  group: ClassicGroup,
  memberId: string,
): Response<'joinGroup'> {
  return buildJoinResponse(memberId, ErrorCode.NONE, {
    generationId: group.generation,
    protocolType: group.protocolType,
    protocolName: group.protocol,
    leader: group.leader ?? '',
  });
}

/** Answers a pending JoinGroup request. */
export function completePendingJoin(
  context: GroupStepContext,
  member: ClassicMember,
  response: Response<'joinGroup'>,
): void {
  if (member.pendingJoinRequestId === null) return;
  replyJoin(context, member.pendingJoinRequestId, response);
  member.pendingJoinRequestId = null;
}

export function buildSyncResponse(
  errorCode: ErrorCode,
  overrides: Partial<Response<'syncGroup'>> = {},
): Response<'syncGroup'> {
  return {
    errorCode,
    protocolType: null,
    protocolName: null,
    assignment: EMPTY_ASSIGNMENT,
    ...overrides,
  };
}

export function replySync(
  context: GroupStepContext,
  requestId: number,
  response: Response<'syncGroup'>,
): void {
  queueReply(context, requestId, { kind: 'sync', response });
}

/** Answers a pending SyncGroup request. Returns false if there is none. */
export function completePendingSync(
  context: GroupStepContext,
  member: ClassicMember,
  response: Response<'syncGroup'>,
): boolean {
  if (member.pendingSyncRequestId === null) return false;

  replySync(context, member.pendingSyncRequestId, response);
  member.pendingSyncRequestId = null;
  return true;
}

/**
 * The key of a deadline: a group or a member has at most one of each kind. The key contains the
 * length of the group id to keep the two ids apart, since they may contain spaces.
 */
export function buildDeadlineKey(kind: GroupAlarm['kind'], groupId: string, memberId = ''): string {
  return `${kind} ${groupId.length} ${groupId} ${memberId}`;
}

export function scheduleDeadline(
  { volatile, now }: SessionContext,
  delayMs: number,
  alarm: GroupAlarm & { readonly groupId: string; readonly memberId?: string },
): void {
  const startMs = Math.max(now.monotonicMs, volatile.deadlinesPausedUntilMs);
  const key = buildDeadlineKey(alarm.kind, alarm.groupId, alarm.memberId);
  volatile.alarms.set(key, startMs + delayMs, alarm);
}

export function hasDeadline(
  { volatile }: GroupStepContext,
  ...key: Parameters<typeof buildDeadlineKey>
): boolean {
  return volatile.alarms.getDeadlineMs(buildDeadlineKey(...key)) !== undefined;
}

export function cancelDeadline(
  { volatile }: Pick<SessionContext, 'volatile'>,
  ...key: Parameters<typeof buildDeadlineKey>
): void {
  volatile.alarms.cancel(buildDeadlineKey(...key));
}

export function renewSession(
  context: SessionContext,
  groupId: string,
  memberId: string,
  timeoutMs: number,
): void {
  scheduleDeadline(context, timeoutMs, { kind: 'session', groupId, memberId });
}

export function cancelMemberDeadlines(
  context: GroupStepContext,
  groupId: string,
  memberId: string,
): void {
  for (const kind of ['session', 'revocation', 'rejoin', 'resync'] as const) {
    cancelDeadline(context, kind, groupId, memberId);
  }
}
