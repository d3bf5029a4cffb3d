/**
 * How older releases of Apache Kafka check the members of a group, for a broker that imitates one.
 * Source: GroupCoordinator.scala of Apache Kafka 2.8, 3.0 and 3.3.
 */
import { ErrorCode } from '../../wire/generated/errors.ts';
import type { Request } from '../../wire/message-types.ts';
import type { ClassicGroup } from './classic-group.ts';
import { isCommitWithoutMember } from './commit-errors.ts';
import type { Group } from './group.ts';
import type { GroupStepContext } from './step-context.ts';

type CommitRequest = Request<'offsetCommit' | 'txnOffsetCommit'>;

/** The request's instance id, or null if the imitated Kafka release would ignore it. */
export function getEffectiveInstanceId(
  { config }: GroupStepContext,
  group: ClassicGroup | undefined,
  { groupInstanceId }: Pick<CommitRequest, 'groupInstanceId'>,
): string | null {
  // Before 3.0, only JoinGroup refused an instance id that the group did not know.
  const isIgnored =
    config.olderReleaseBehaviour?.ignoresUnknownInstances &&
    group?.staticMembers.has(groupInstanceId ?? '') === false;
  return isIgnored ? null : groupInstanceId;
}

/**
 * The error that the imitated release returns for an OffsetCommit; undefined if the usual rules
 * apply.
 */
export function checkCommitAsOlderRelease(
  { config }: GroupStepContext,
  group: Group | undefined,
  request: CommitRequest,
): ErrorCode | undefined {
  // From 3.0 to 3.2, even an empty group checked the ids in a commit without a generation.
  if (!config.olderReleaseBehaviour?.checksCommitsToEmptyGroups) return undefined;
  if (group?.isEmpty === false) return undefined;

  return request.generationIdOrMemberEpoch < 0 && !isCommitWithoutMember(request)
    ? ErrorCode.UNKNOWN_MEMBER_ID
    : undefined;
}

/**
 * The error that the imitated release returns for a TxnOffsetCommit; undefined if the usual rules
 * apply.
 */
export function checkTxnCommitAsOlderRelease(
  context: GroupStepContext,
  group: Group | undefined,
  request: CommitRequest,
): ErrorCode | undefined {
  const { olderReleaseBehaviour } = context.config;
  if (!olderReleaseBehaviour?.ignoresUnknownInstances || group?.classicGroup === undefined) {
    return checkCommitAsOlderRelease(context, group, request);
  }

  const { memberId, groupInstanceId, generationIdOrMemberEpoch: generation } = request;
  const staticMemberId =
    groupInstanceId === null ? undefined : group.classicGroup.staticMembers.get(groupInstanceId);
  if (staticMemberId !== undefined && staticMemberId !== memberId) {
    return ErrorCode.FENCED_INSTANCE_ID;
  }

  if (memberId !== '' && !group.classicGroup.members.has(memberId)) {
    return ErrorCode.UNKNOWN_MEMBER_ID;
  }
  return generation >= 0 && generation !== group.classicGroup.generation
    ? ErrorCode.ILLEGAL_GENERATION
    : ErrorCode.NONE;
}
