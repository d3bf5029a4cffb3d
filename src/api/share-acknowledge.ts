/**
 * ShareAcknowledge, versions 1 and 2 (KIP-932): a member of a share group acknowledges records that
 * it has acquired.
 *
 * - The response is sent once the acknowledgements are persisted. If one acknowledgement is
 *   invalid, all acknowledgements for the same partition are refused.
 * - Epoch -1 ends the session, and releases the records that the member has not yet acknowledged.
 * - Version 2 can renew acquisition locks (KIP-1222).
 */
import { assertNeverRejects } from '../basics/never-rejects.ts';
import { ErrorCode } from '../wire/generated/errors.ts';
import type { Handler } from './context.ts';
import { findTopicsWithoutReadAccess } from './access/fetch.ts';
import { buildErrorResponse } from './refusals/table.ts';
import { applyShareAcknowledgements } from './shared/share-acknowledgements.ts';
import { groupShareResultsByTopic, validateShareMember } from './shared/share-member.ts';
import { FINAL_SESSION_EPOCH } from '../wire/special-values.ts';

export const shareAcknowledge: Handler<'shareAcknowledge'> = async (request, context) => {
  const { shareSessionEpoch, topics } = request;
  const respondWithError = (error: ErrorCode) =>
    buildErrorResponse('shareAcknowledge', request, error, context.apiVersion);

  const member = validateShareMember(request, context);
  if (typeof member === 'number') return respondWithError(member);

  const { groupId, memberId } = member;
  const sharePartitions = await context.sharePartitions();
  const error = sharePartitions.sessions.advanceEpoch(groupId, memberId, shareSessionEpoch);
  if (error !== ErrorCode.NONE) return respondWithError(error);

  const resolvedTopics = topics.map(({ topicId }) => ({
    topic: context.image.topicsById.get(topicId)?.name,
  }));
  const acknowledgeResults = await applyShareAcknowledgements(
    member,
    request,
    findTopicsWithoutReadAccess(resolvedTopics, context),
    sharePartitions,
    context,
  );

  // Release only after the acknowledgements, or the records that this request accepts would be
  // delivered again.
  if (shareSessionEpoch === FINAL_SESSION_EPOCH) {
    assertNeverRejects(sharePartitions.release(groupId, memberId));
  }

  return {
    throttleTimeMs: 0,
    errorCode: ErrorCode.NONE,
    acquisitionLockTimeoutMs: sharePartitions.getLockDurationMs(groupId),
    ...groupShareResultsByTopic(
      acknowledgeResults,
      ({ error: errorCode, message: errorMessage }) => ({ errorCode, errorMessage }),
      context,
    ),
  };
};
