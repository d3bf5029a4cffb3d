/**
 * The interface through which the coordinator uses a group, whatever its protocol is: classic,
 * consumer (KIP-848), share (KIP-932) or streams (KIP-1071).
 *
 * A group may change its type while it has members. Only the files of the group's own type may
 * therefore keep a `Group` after the current step.
 */
import type { Request, Response } from '../../wire/message-types.ts';
import type { ErrorCode } from '../../wire/generated/errors.ts';
import type { Alarms } from '../alarms.ts';
import type { Instant } from '../machine.ts';
import type { ClassicGroup } from './classic-group.ts';
import type { GroupAlarm } from './input.ts';
import type { GroupRecord, GroupType, StoredOffset } from './record.ts';

/** Wall-clock time at which the retention of an offset starts. */
export type RetentionStartResolver = (offset: StoredOffset) => number;

/** The member that sent OffsetCommit or TxnOffsetCommit. */
export type CommittingMember = Pick<
  Request<'offsetCommit'>,
  'memberId' | 'generationIdOrMemberEpoch'
>;

/** The part of a step's context that is needed to set the members' deadlines. */
export interface SessionContext {
  readonly now: Instant;
  /** State that is not stored in the log. */
  readonly volatile: {
    readonly alarms: Alarms<GroupAlarm>;
    /**
     * A deadline that is set before this monotonic time starts to count only at this time. Tests
     * raise it when they advance the clock, so that members do not time out.
     */
    readonly deadlinesPausedUntilMs: number;
  };
}

export interface Group {
  readonly type: GroupType;
  readonly protocolType: string;
  /** The state as ListGroups shows it. */
  readonly state: string;
  /** Whether the group has no members. Only an empty group can be deleted. */
  readonly isEmpty: boolean;
  readonly classicGroup: ClassicGroup | undefined;
  /**
   * Builds the group's entry of a DescribeGroups response. Missing if that API does not support the
   * group's type.
   */
  describe?(): Response<'describeGroups'>['groups'][number];
  isSubscribedTo(topic: string): boolean;

  /** Called for an OffsetCommit, which counts as a heartbeat of its member. */
  renewMemberSession?(sessions: SessionContext, memberId: string): void;
  checkCommit(request: Request<'offsetCommit'>, apiVersion: number): ErrorCode;
  checkCommitInTransaction(request: Request<'txnOffsetCommit'>, apiVersion: number): ErrorCode;
  /** Checks one partition of a commit. An error rejects the whole request. */
  checkPartition?(
    committer: CommittingMember,
    topicId: string,
    partition: number,
    topic: string,
  ): ErrorCode;
  checkFetch?(groupRequest: Request<'offsetFetch'>['groups'][number]): ErrorCode;
  checkDeleteOffsets(): ErrorCode;

  /**
   * Whether the group's offsets expire. An empty group is deleted together with its last offset
   * (KIP-211).
   */
  readonly canExpire: boolean;
  /**
   * Returns the function that tells when the retention of an offset starts. Null while none of the
   * group's offsets can expire.
   */
  getOffsetRetentionStartResolver(): RetentionStartResolver | null;

  /**
   * Whether the group accepts JoinGroup, the request of the classic protocol. An empty group of
   * another type then becomes a classic group.
   */
  readonly admitsClassicMembers: boolean;
  buildTombstones(): readonly GroupRecord[];
}
