/**
 * TxnOffsetCommit: offsets that become visible when the producer's transaction commits (KIP-98,
 * KIP-447 for the check of the group member). The records are the same as for OffsetCommit, in
 * transactional batches.
 */
import { ErrorCode } from '../../wire/generated/errors.ts';
import type { Request } from '../../wire/message-types.ts';
import { TXN_OFFSET_COMMIT_KIP_848_MIN_VERSION, checkCommitWithoutGroup } from './commit-errors.ts';
import { validateCommitPartitions, commitTopicOffsets } from './offsets.ts';
import { checkTxnCommitAsOlderRelease } from './older-rules.ts';
import { type GroupStepContext, replyWithError, queueReply } from './step-context.ts';

export function handleTxnOffsetCommit(
  context: GroupStepContext,
  requestId: number,
  request: Request<'txnOffsetCommit'>,
  apiVersion: number,
): void {
  const supportsKip848Errors = apiVersion >= TXN_OFFSET_COMMIT_KIP_848_MIN_VERSION;
  const group = context.findGroup(request.groupId);

  // A member that has lost its partitions must not commit: their new owner processes the same
  // records, so the results would be written twice.
  const error =
    checkTxnCommitAsOlderRelease(context, group, request) ??
    group?.checkCommitInTransaction(request, apiVersion) ??
    checkCommitWithoutGroup(request.generationIdOrMemberEpoch, supportsKip848Errors);
  if (error !== ErrorCode.NONE) return replyWithError(context, requestId, error);

  const partitionError =
    group === undefined ? ErrorCode.NONE : validateCommitPartitions(context, group, request);
  if (partitionError !== ErrorCode.NONE) {
    const reportedError = supportsKip848Errors ? partitionError : ErrorCode.ILLEGAL_GENERATION;
    return replyWithError(context, requestId, reportedError);
  }

  // TxnOffsetCommit has no retention time, so the offsets get no expiry timestamp.
  const topics = commitTopicOffsets(context, request, null);
  queueReply(context, requestId, {
    kind: 'commitInTransaction',
    response: { throttleTimeMs: 0, topics },
  });
}
