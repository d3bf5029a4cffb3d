/** Errors of OffsetCommit and TxnOffsetCommit that depend on the request's version (KIP-848). */
import { ErrorCode } from '../../wire/generated/errors.ts';
import type { Request } from '../../wire/message-types.ts';

/** First versions that may return GROUP_ID_NOT_FOUND and STALE_MEMBER_EPOCH. */
export const OFFSET_COMMIT_KIP_848_MIN_VERSION = 9;
export const TXN_OFFSET_COMMIT_KIP_848_MIN_VERSION = 6;

/**
 * Checks a commit for a group that does not exist. A commit without a generation is accepted: it
 * comes from a tool, or from a consumer that assigns its partitions itself.
 */
export function checkCommitWithoutGroup(
  generation: number,
  supportsKip848Errors: boolean,
): ErrorCode {
  if (generation < 0) return ErrorCode.NONE;
  return supportsKip848Errors ? ErrorCode.GROUP_ID_NOT_FOUND : ErrorCode.ILLEGAL_GENERATION;
}

/**
 * Whether the commit names no member of the group. Before version 3 of TxnOffsetCommit, a producer
 * could not name one.
 */
export function isCommitWithoutMember(
  request: Pick<
    Request<'offsetCommit'>,
    'memberId' | 'groupInstanceId' | 'generationIdOrMemberEpoch'
  >,
): boolean {
  return (
    request.generationIdOrMemberEpoch < 0 &&
    request.memberId === '' &&
    request.groupInstanceId === null
  );
}
