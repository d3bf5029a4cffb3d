/** How groups of older releases check members. Source: GroupCoordinator.scala of Apache Kafka 2.8, 3.0 and 3.3. */
import { ErrorCode } from '../../wire/generated/errors.ts';
import type { Request } from '../../wire/message-types.ts';
import type { ClassicGroup } from './classic-group.ts';
import { isAnonymous } from './commit-errors.ts';
import type { Group } from './group.ts';
import type { Turn } from './turn.ts';

type Commit = Request<'offsetCommit' | 'txnOffsetCommit'>;

/** The request's instance id, or null if the release ignores it. */
export function checkedInstanceId(
  { config }: Turn,
  group: ClassicGroup | undefined,
  { groupInstanceId }: Pick<Commit, 'groupInstanceId'>,
): string | null {
  const isIgnored = config.older?.ignoresUnknownInstances && group?.staticMembers.has(groupInstanceId ?? '') === false;
  return isIgnored ? null : groupInstanceId;
}

/** Returns undefined if today's rules apply. */
export function checkOlderCommit({ config }: Turn, group: Group | undefined, request: Commit): ErrorCode | undefined {
  if (!config.older?.checksCommitsToEmptyGroups || group?.isEmpty === false) return undefined;
  return request.generationIdOrMemberEpoch < 0 && !isAnonymous(request) ? ErrorCode.UNKNOWN_MEMBER_ID : undefined;
}

/** Returns undefined if today's rules apply. */
export function checkOlderCommitInTransaction(turn: Turn, group: Group | undefined, request: Commit): ErrorCode | undefined {
  if (!turn.config.older?.ignoresUnknownInstances || group?.classic === undefined) return checkOlderCommit(turn, group, request);
  const { memberId, groupInstanceId, generationIdOrMemberEpoch: generation } = request;
  const holder = groupInstanceId === null ? undefined : group.classic.staticMembers.get(groupInstanceId);
  if (holder !== undefined && holder !== memberId) return ErrorCode.FENCED_INSTANCE_ID;
  if (memberId !== '' && !group.classic.members.has(memberId)) return ErrorCode.UNKNOWN_MEMBER_ID;
  return generation >= 0 && generation !== group.classic.generation ? ErrorCode.ILLEGAL_GENERATION : ErrorCode.NONE;
}
