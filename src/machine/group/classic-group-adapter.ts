/** Groups of the classic protocol: JoinGroup, SyncGroup, Heartbeat, LeaveGroup. */
import type { Request, Response } from '../../wire/message-types.ts';
import { ErrorCode } from '../../wire/generated/errors.ts';
import { sortLikeJavaHashMap } from '../../wire/java-hash.ts';
import {
  type ClassicGroup,
  checkMemberIdentity,
  isSubscribedToTopic,
  getProtocolMetadata,
} from './classic-group.ts';
import { isCommitWithoutMember } from './commit-errors.ts';
import { CONSUMER_PROTOCOL_TYPE } from '../../wire/consumer-protocol.ts';
import type { Group, RetentionStartResolver, SessionContext } from './group.ts';
import { type GroupRecord, buildGroupMetadataRecord } from './record.ts';
import { renewSession } from './step-context.ts';

export class ClassicGroupAdapter implements Group {
  readonly type = 'classic';
  readonly canExpire = true;
  readonly admitsClassicMembers = true;
  readonly classicGroup: ClassicGroup;

  constructor(group: ClassicGroup) {
    this.classicGroup = group;
  }

  get protocolType(): string {
    return this.classicGroup.protocolType ?? '';
  }

  get state(): string {
    return this.classicGroup.phase.state;
  }

  get isEmpty(): boolean {
    return this.classicGroup.phase.state === 'Empty';
  }

  /** Only a Stable group has the protocol's name, and its members' metadata and assignments. */
  describe(): Response<'describeGroups'>['groups'][number] {
    const group = this.classicGroup;
    const isStable = group.phase.state === 'Stable';
    const members = sortLikeJavaHashMap([...group.members.values()], ({ memberId }) => memberId);

    return {
      errorCode: ErrorCode.NONE,
      groupId: group.groupId,
      groupState: this.state,
      protocolType: this.protocolType,
      protocolData: isStable ? (group.protocol ?? '') : '',
      members: members.map((member) => ({
        memberId: member.memberId,
        groupInstanceId: member.groupInstanceId,
        clientId: member.clientId,
        clientHost: member.clientHost,
        memberMetadata: isStable ? getProtocolMetadata(member, group.protocol) : Buffer.alloc(0),
        memberAssignment: isStable ? member.assignment : Buffer.alloc(0),
      })),
    };
  }

  isSubscribedTo(topic: string): boolean {
    return isSubscribedToTopic(this.classicGroup, topic);
  }

  renewMemberSession(sessions: SessionContext, memberId: string): void {
    const member = this.classicGroup.members.get(memberId);
    if (member !== undefined) {
      renewSession(sessions, this.classicGroup.groupId, memberId, member.sessionTimeoutMs);
    }
  }

  checkCommit({
    memberId,
    groupInstanceId,
    generationIdOrMemberEpoch: generation,
  }: Request<'offsetCommit'>): ErrorCode {
    const group = this.classicGroup;
    if (generation < 0 && this.isEmpty) return ErrorCode.NONE;

    const error = checkMemberIdentity(group, memberId, groupInstanceId);
    if (error !== ErrorCode.NONE) return error;
    // A member of an earlier generation may have lost its partitions, and would overwrite the
    // offsets of their new owner.
    if (generation !== group.generation) return ErrorCode.ILLEGAL_GENERATION;

    // Accept commits in PreparingRebalance, when members commit before they give up their
    // partitions. Refuse them in CompletingRebalance, when members have the new generation but no
    // assignment yet.
    return group.phase.state === 'CompletingRebalance'
      ? ErrorCode.REBALANCE_IN_PROGRESS
      : ErrorCode.NONE;
  }

  /** Unlike OffsetCommit, TxnOffsetCommit is also accepted in CompletingRebalance. */
  checkCommitInTransaction(request: Request<'txnOffsetCommit'>): ErrorCode {
    const { memberId, groupInstanceId, generationIdOrMemberEpoch: generation } = request;
    if (generation < 0 && this.isEmpty) return ErrorCode.NONE;
    if (isCommitWithoutMember(request)) return ErrorCode.NONE;

    const error = checkMemberIdentity(this.classicGroup, memberId, groupInstanceId);
    if (error !== ErrorCode.NONE) return error;
    return generation === this.classicGroup.generation
      ? ErrorCode.NONE
      : ErrorCode.ILLEGAL_GENERATION;
  }

  /**
   * The coordinator can read only the subscriptions of consumers. In other groups, offsets can be
   * deleted only while the group is empty.
   */
  checkDeleteOffsets(): ErrorCode {
    return this.isEmpty || this.classicGroup.protocolType === CONSUMER_PROTOCOL_TYPE
      ? ErrorCode.NONE
      : ErrorCode.NON_EMPTY_GROUP;
  }

  getOffsetRetentionStartResolver(): RetentionStartResolver | null {
    const group = this.classicGroup;
    if (group.protocolType === null) return getCommitTimestampMs;
    if (this.isEmpty) return (offset) => group.stateChangeTimeMs ?? offset.commitTimestampMs;

    const areSubscribedTopicsKnown =
      group.protocolType === CONSUMER_PROTOCOL_TYPE && group.subscribedTopics !== null;
    return areSubscribedTopicsKnown && group.phase.state === 'Stable' ? getCommitTimestampMs : null;
  }

  buildTombstones(): readonly GroupRecord[] {
    return [buildGroupMetadataRecord(this.classicGroup.groupId, null)];
  }
}

const getCommitTimestampMs: RetentionStartResolver = (offset) => offset.commitTimestampMs;
