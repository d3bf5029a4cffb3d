/**
 * TxnOffsetCommit: offsets that become visible when the producer's transaction commits (KIP-98, KIP-447 for the check of the
 * group member). The records are the same as for OffsetCommit, in transactional batches.
 */
import { ErrorCode } from '../../wire/generated/errors.ts';
import type { Request } from '../../wire/message-types.ts';
import { TXN_OFFSET_COMMIT_NEW_ERRORS, checkCommitWithoutGroup } from './commit-errors.ts';
import { checkPartitions, commitTopics } from './offsets.ts';
import { checkOlderCommitInTransaction } from './older-rules.ts';
import { type Turn, refuse, reply } from './turn.ts';

export function commitInTransaction(
  turn: Turn,
  requestId: number,
  request: Request<'txnOffsetCommit'>,
  apiVersion: number,
): void {
  const knowsNewErrors = apiVersion >= TXN_OFFSET_COMMIT_NEW_ERRORS;
  const group = turn.find(request.groupId);
  const error =
    checkOlderCommitInTransaction(turn, group, request) ??
    group?.checkCommitInTransaction(request, apiVersion) ??
    checkCommitWithoutGroup(request.generationIdOrMemberEpoch, knowsNewErrors);
  if (error !== ErrorCode.NONE) return refuse(turn, requestId, error);
  const stale = group === undefined ? ErrorCode.NONE : checkPartitions(turn, group, request);
  if (stale !== ErrorCode.NONE) return refuse(turn, requestId, knowsNewErrors ? stale : ErrorCode.ILLEGAL_GENERATION);
  const topics = commitTopics(turn, request, null);
  reply(turn, requestId, { kind: 'commitInTransaction', response: { throttleTimeMs: 0, topics } });
}
