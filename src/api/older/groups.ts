/**
 * Wraps group handlers, so that they answer like the group coordinators of Apache Kafka before 4.0.
 */
import { ErrorCode } from '../../wire/generated/errors.ts';
import { type RequestContext, type Handler, NO_REPLY, type Reply } from '../context.ts';
import { toGroupClientInfo } from '../shared/group-client.ts';

const COMPLETING_REBALANCE_STATE = 'CompletingRebalance';

/**
 * After offsets were deleted, runs the group's expiry at once. So an empty group is deleted with
 * its last offset, even if a member is about to join.
 */
export function withEmptyGroupDeletion(handler: Handler<'offsetDelete'>): Handler<'offsetDelete'> {
  return async (request, context) => {
    const reply = await handler(request, context);
    const hasDeletedOffsets =
      reply !== NO_REPLY &&
      (reply.topics ?? []).some(({ partitions }) => partitions?.some(hasNoError));
    if (hasDeletedOffsets) await context.groups.expire(request.groupId);
    return reply;
  };
}

const hasNoError = ({ errorCode }: { readonly errorCode?: number }): boolean =>
  errorCode === ErrorCode.NONE;

/**
 * Replaces GROUP_ID_NOT_FOUND with ILLEGAL_GENERATION, which these releases return in every version
 * of OffsetCommit if a member commits to an unknown group.
 */
export function withoutGroupNotFoundError(
  handler: Handler<'offsetCommit'>,
): Handler<'offsetCommit'> {
  return async (request, context) => {
    const reply = await handler(request, context);
    return replaceErrorCodes(reply, [ErrorCode.GROUP_ID_NOT_FOUND], ErrorCode.ILLEGAL_GENERATION);
  };
}

const MEMBERSHIP_ERRORS: readonly number[] = [
  ErrorCode.UNKNOWN_MEMBER_ID,
  ErrorCode.ILLEGAL_GENERATION,
];

/**
 * Returns REBALANCE_IN_PROGRESS instead of an error about the member or generation while the group
 * is completing a rebalance. For releases that check the group's state before the member.
 */
export function withRebalanceCheckedBeforeMember(
  handler: Handler<'offsetCommit'>,
): Handler<'offsetCommit'> {
  return async (request, context) => {
    const reply = await handler(request, context);
    const rebalanceErrorReply = replaceErrorCodes(
      reply,
      MEMBERSHIP_ERRORS,
      ErrorCode.REBALANCE_IN_PROGRESS,
    );
    if (rebalanceErrorReply === reply) return reply;

    const isRebalancing = await isCompletingRebalance(request.groupId, context);
    return isRebalancing ? rebalanceErrorReply : reply;
  };
}

/** For releases that refuse heartbeats while the group is completing a rebalance. */
export function withHeartbeatsRejectedBeforeSync(
  handler: Handler<'heartbeat'>,
): Handler<'heartbeat'> {
  return async (request, context) => {
    const reply = await handler(request, context);
    if (reply === NO_REPLY || reply.errorCode !== ErrorCode.NONE) return reply;

    const isRebalancing = await isCompletingRebalance(request.groupId, context);
    return isRebalancing ? { ...reply, errorCode: ErrorCode.REBALANCE_IN_PROGRESS } : reply;
  };
}

async function isCompletingRebalance(groupId: string, context: RequestContext): Promise<boolean> {
  const [group] = await context.groups.describeGroups([groupId], toGroupClientInfo(context));
  return group?.groupState === COMPLETING_REBALANCE_STATE;
}

/**
 * Replaces `errorsToReplace` with `errorCode` in the partitions. Returns the same object if no
 * partition has one of these errors.
 */
function replaceErrorCodes(
  reply: Reply<'offsetCommit'>,
  errorsToReplace: readonly number[],
  errorCode: ErrorCode,
): Reply<'offsetCommit'> {
  if (reply === NO_REPLY) return reply;

  const shouldReplace = (partitionResult: { readonly errorCode: number }): boolean =>
    errorsToReplace.includes(partitionResult.errorCode);
  if (!reply.topics.some(({ partitions }) => partitions.some(shouldReplace))) return reply;

  const topics = reply.topics.map((topic) => ({
    ...topic,
    partitions: topic.partitions.map((partitionResult) =>
      shouldReplace(partitionResult) ? { ...partitionResult, errorCode } : partitionResult,
    ),
  }));
  return { ...reply, topics };
}

/** For some releases, renames the state CompletingRebalance to AwaitingSync. */
export function withOlderGroupDescriptions(
  handler: Handler<'describeGroups'>,
): Handler<'describeGroups'> {
  return async (request, context) => {
    const reply = await handler(request, context);
    if (reply === NO_REPLY) return reply;

    const { awaitsSync: usesAwaitingSyncName = false } = context.olderRelease?.behaviourFlags ?? {};
    if (!usesAwaitingSyncName) return reply;

    const groups = reply.groups.map((group) =>
      group.groupState === COMPLETING_REBALANCE_STATE
        ? { ...group, groupState: 'AwaitingSync' }
        : group,
    );
    return { ...reply, groups };
  };
}

type GroupMemberApiName = 'heartbeat' | 'leaveGroup' | 'syncGroup';

/**
 * For releases that do not validate the group id of these requests. They answer an empty group id
 * with UNKNOWN_MEMBER_ID instead of INVALID_GROUP_ID.
 */
export function withoutInvalidGroupIdError<N extends GroupMemberApiName>(
  handler: Handler<N> | null,
): Handler<N> | null {
  if (handler === null) return null;

  return async (request, context) => {
    const reply = (await handler(request, context)) as Reply<GroupMemberApiName>;
    if (reply === NO_REPLY || reply.errorCode !== ErrorCode.INVALID_GROUP_ID) return reply;
    return { ...reply, errorCode: ErrorCode.UNKNOWN_MEMBER_ID } as Reply<N>;
  };
}
