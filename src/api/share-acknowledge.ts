/**
 * ShareAcknowledge, versions 1 and 2 (KIP-932): a member of a share group acknowledges records that it has acquired.
 *
 * - The response is sent once the acknowledgements are persisted. If one acknowledgement is invalid, all acknowledgements for the
 *   same partition are refused.
 * - Epoch -1 ends the session, and releases the records that the member has not yet acknowledged.
 * - Version 2 can renew acquisition locks (KIP-1222).
 */
import { ErrorCode } from '../wire/generated/errors.ts';
import type { Handler } from './context.ts';
import { unreadableTopicsOf } from './access/fetch.ts';
import { refusalOf } from './refusals/table.ts';
import { acknowledgeAll } from './shared/share-acknowledgements.ts';
import { byShareTopic, shareMemberOf } from './shared/share-member.ts';
import { FINAL_EPOCH } from '../wire/special-values.ts';

export const shareAcknowledge: Handler<'shareAcknowledge'> = async (request, context) => {
  const { shareSessionEpoch, topics } = request;
  const refuse = (error: ErrorCode) => refusalOf('shareAcknowledge', request, error, context.apiVersion);
  const member = shareMemberOf(request, context);
  if (typeof member === 'number') return refuse(member);
  const { groupId, memberId } = member;
  const shares = await context.sharePartitions();
  const error = shares.sessions.advance(groupId, memberId, shareSessionEpoch);
  if (error !== ErrorCode.NONE) return refuse(error);
  const named = topics.map(({ topicId }) => ({ topic: context.image.topicsById.get(topicId)?.name }));
  const answers = await acknowledgeAll(member, request, unreadableTopicsOf(named, context), shares, context);
  if (shareSessionEpoch === FINAL_EPOCH) void shares.release(groupId, memberId);
  return {
    throttleTimeMs: 0,
    errorCode: ErrorCode.NONE,
    acquisitionLockTimeoutMs: shares.lockDurationMs(groupId),
    ...byShareTopic(answers, ({ error: errorCode, message: errorMessage }) => ({ errorCode, errorMessage }), context),
  };
};
