/**
 * Adapts consumer, share and streams groups to the interface `Group`. Offset requests are checked
 * against the member's epoch.
 */
import { ErrorCode } from '../../../wire/generated/errors.ts';
import type { Request } from '../../../wire/message-types.ts';
import {
  OFFSET_COMMIT_KIP_848_MIN_VERSION,
  TXN_OFFSET_COMMIT_KIP_848_MIN_VERSION,
  isCommitWithoutMember,
} from '../commit-errors.ts';
import { type EpochGroup, type EpochMember, computeEpochGroupState } from '../epoch-group.ts';
import type { CommittingMember, Group, RetentionStartResolver } from '../group.ts';
import type { EpochGroupType, GroupRecord } from '../record.ts';

export abstract class EpochGroupAdapter<
  TGroup extends EpochGroup<Member>,
  Member extends EpochMember,
> implements Group
{
  readonly group: TGroup;
  readonly canExpire: boolean = true;
  readonly classicGroup = undefined;

  constructor(group: TGroup) {
    this.group = group;
  }

  get type(): EpochGroupType {
    return this.group.type;
  }

  get protocolType(): string {
    return this.group.type;
  }

  get state(): string {
    return computeEpochGroupState(this.group);
  }

  get isEmpty(): boolean {
    return this.group.members.size === 0;
  }

  /**
   * Whether a classic member can join. By default the group must be empty, and then becomes a
   * classic group.
   */
  get admitsClassicMembers(): boolean {
    return this.isEmpty;
  }

  abstract isSubscribedTo(topic: string): boolean;
  /**
   * The epoch at which the member got the partition; undefined if the member does not own the
   * partition.
   */
  protected abstract getAssignmentEpoch(
    member: Member,
    topicId: string,
    partition: number,
    topic: string,
  ): number | undefined;

  checkCommit(
    { memberId, generationIdOrMemberEpoch: epoch }: Request<'offsetCommit'>,
    apiVersion: number,
  ): ErrorCode {
    if (epoch < 0 && this.isEmpty) return ErrorCode.NONE;

    const member = this.group.members.get(memberId);
    if (member === undefined) return ErrorCode.UNKNOWN_MEMBER_ID;
    if (!member.classicProtocolMetadata && apiVersion < OFFSET_COMMIT_KIP_848_MIN_VERSION) {
      return ErrorCode.UNSUPPORTED_VERSION;
    }

    // An older epoch may still be valid: `checkPartition` decides that for each partition.
    return epoch > member.epoch ? getStaleEpochError(member) : ErrorCode.NONE;
  }

  checkCommitInTransaction(request: Request<'txnOffsetCommit'>, apiVersion: number): ErrorCode {
    if (request.generationIdOrMemberEpoch < 0 && this.isEmpty) return ErrorCode.NONE;
    if (isCommitWithoutMember(request)) return ErrorCode.NONE;

    const member = this.group.members.get(request.memberId);
    if (member === undefined) return ErrorCode.UNKNOWN_MEMBER_ID;
    if (request.generationIdOrMemberEpoch <= member.epoch) return ErrorCode.NONE;
    return apiVersion >= TXN_OFFSET_COMMIT_KIP_848_MIN_VERSION
      ? getStaleEpochError(member)
      : ErrorCode.ILLEGAL_GENERATION;
  }

  /**
   * The epoch of a commit must not be lower than the epoch at which the member got the partition
   * (KIP-1251). An older commit could overwrite the offset of a member that owned it in between.
   */
  checkPartition(
    { memberId, generationIdOrMemberEpoch: epoch }: CommittingMember,
    topicId: string,
    partition: number,
    topic: string,
  ): ErrorCode {
    const member = this.group.members.get(memberId);
    if (member === undefined || epoch === member.epoch) return ErrorCode.NONE;

    const assignmentEpoch = this.getAssignmentEpoch(member, topicId, partition, topic);
    return assignmentEpoch === undefined || epoch < assignmentEpoch
      ? getStaleEpochError(member)
      : ErrorCode.NONE;
  }

  /**
   * Checks the member id and epoch of an OffsetFetch. Admin tools send neither, and are accepted.
   */
  checkFetch({ memberId, memberEpoch }: Request<'offsetFetch'>['groups'][number]): ErrorCode {
    if (memberId === null && memberEpoch < 0) return ErrorCode.NONE;

    const member = this.group.members.get(memberId ?? '');
    if (member === undefined) return ErrorCode.UNKNOWN_MEMBER_ID;
    return member.epoch === memberEpoch ? ErrorCode.NONE : getStaleEpochError(member);
  }

  checkDeleteOffsets(): ErrorCode {
    return ErrorCode.NONE;
  }

  getOffsetRetentionStartResolver(): RetentionStartResolver | null {
    return (offset) => offset.commitTimestampMs;
  }

  abstract buildTombstones(): readonly GroupRecord[];
}

function getStaleEpochError({ classicProtocolMetadata: classicMetadata }: EpochMember): ErrorCode {
  return classicMetadata ? ErrorCode.ILLEGAL_GENERATION : ErrorCode.STALE_MEMBER_EPOCH;
}
