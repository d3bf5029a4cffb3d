/** ShareGroupHeartbeat, version 1: a member joins a share group, follows its assignment and leaves (KIP-932). */
import { ErrorCode } from '../wire/generated/errors.ts';
import type { Handler, Request } from './context.ts';
import { refusalOf } from './refusals/table.ts';
import { groupClientOf } from './shared/group-client.ts';
import { JOINING, LEAVING } from '../wire/special-values.ts';

/** The length of a UUID in text form. */
const LONGEST_MEMBER_ID = 36;

export const shareGroupHeartbeat: Handler<'shareGroupHeartbeat'> = (request, context) => {
  const refuse = (errorCode: ErrorCode) => refusalOf('shareGroupHeartbeat', request, errorCode, context.apiVersion);
  if (!isMemberId(request.memberId)) return refuse(ErrorCode.INVALID_REQUEST);
  const invalid = problemOf(request);
  if (invalid !== undefined) return { ...refuse(ErrorCode.INVALID_REQUEST), errorMessage: invalid };
  return context.groups.share().then((groups) => groups.heartbeat(request, groupClientOf(context)));
};

export function isMemberId(memberId: string): boolean {
  return memberId !== '' && memberId.length <= LONGEST_MEMBER_ID;
}

function problemOf({ memberId, groupId, rackId, memberEpoch, subscribedTopicNames }: Request<'shareGroupHeartbeat'>) {
  if (memberId.trim() === '') return "MemberId can't be empty.";
  if (groupId.trim() === '') return "GroupId can't be empty.";
  if (rackId?.trim() === '') return "RackId can't be empty.";
  if (memberEpoch === JOINING) {
    const subscribes = subscribedTopicNames !== null && subscribedTopicNames.length > 0;
    return subscribes ? undefined : 'SubscribedTopicNames must be set in first request.';
  }
  return memberEpoch < LEAVING ? 'MemberEpoch is invalid.' : undefined;
}
