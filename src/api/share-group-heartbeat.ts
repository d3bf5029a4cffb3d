/**
 * ShareGroupHeartbeat, version 1: a member joins a share group, follows its assignment and leaves
 * (KIP-932).
 */
import { ErrorCode } from '../wire/generated/errors.ts';
import type { Handler, Request } from './context.ts';
import { buildErrorResponse } from './refusals/table.ts';
import { toGroupClientInfo } from './shared/group-client.ts';
import { JOIN_GROUP_MEMBER_EPOCH, LEAVE_GROUP_MEMBER_EPOCH } from '../wire/special-values.ts';

/** The length of a UUID in text form. */
const MAX_MEMBER_ID_LENGTH = 36;

export const shareGroupHeartbeat: Handler<'shareGroupHeartbeat'> = (request, context) => {
  const respondWithError = (errorCode: ErrorCode) =>
    buildErrorResponse('shareGroupHeartbeat', request, errorCode, context.apiVersion);

  if (!isValidShareMemberId(request.memberId)) return respondWithError(ErrorCode.INVALID_REQUEST);
  const problem = findRequestProblem(request);
  if (problem !== undefined) {
    return { ...respondWithError(ErrorCode.INVALID_REQUEST), errorMessage: problem };
  }

  return context.groups
    .share()
    .then((groups) => groups.heartbeat(request, toGroupClientInfo(context)));
};

export function isValidShareMemberId(memberId: string): boolean {
  return memberId !== '' && memberId.length <= MAX_MEMBER_ID_LENGTH;
}

function findRequestProblem({
  memberId,
  groupId,
  rackId,
  memberEpoch,
  subscribedTopicNames,
}: Request<'shareGroupHeartbeat'>) {
  if (memberId.trim() === '') return "MemberId can't be empty.";
  if (groupId.trim() === '') return "GroupId can't be empty.";
  if (rackId?.trim() === '') return "RackId can't be empty.";

  if (memberEpoch === JOIN_GROUP_MEMBER_EPOCH) {
    const hasSubscription = subscribedTopicNames !== null && subscribedTopicNames.length > 0;
    return hasSubscription ? undefined : 'SubscribedTopicNames must be set in first request.';
  }
  return memberEpoch < LEAVE_GROUP_MEMBER_EPOCH ? 'MemberEpoch is invalid.' : undefined;
}
