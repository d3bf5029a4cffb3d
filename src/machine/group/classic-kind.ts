/** Groups of the classic protocol: JoinGroup, SyncGroup, Heartbeat, LeaveGroup. */
import type { Request, Response } from '../../wire/message-types.ts';
import { ErrorCode } from '../../wire/generated/errors.ts';
import { sortLikeJavaHashMap } from '../../wire/java-hash.ts';
import { type ClassicGroup, checkMember, isSubscribedToTopic, metadataOf } from './classic-group.ts';
import { isAnonymous } from './commit-errors.ts';
import { CONSUMER_PROTOCOL_TYPE } from '../../wire/consumer-protocol.ts';
import type { Group, RetainedSince, Sessions } from './group.ts';
import { type GroupRecord, groupRecord } from './record.ts';
import { renewSession } from './turn.ts';

export class ClassicKind implements Group {
  readonly type = 'classic';
  readonly expires = true;
  readonly admitsClassicMembers = true;
  readonly classic: ClassicGroup;

  constructor(group: ClassicGroup) {
    this.classic = group;
  }

  get protocolType(): string {
    return this.classic.protocolType ?? '';
  }

  get state(): string {
    return this.classic.phase.state;
  }

  get isEmpty(): boolean {
    return this.classic.phase.state === 'Empty';
  }

  /** Only a Stable group shows its protocol and its members' metadata. */
  describe(): Response<'describeGroups'>['groups'][number] {
    const group = this.classic;
    const isStable = group.phase.state === 'Stable';
    return {
      errorCode: ErrorCode.NONE,
      groupId: group.groupId,
      groupState: this.state,
      protocolType: this.protocolType,
      protocolData: isStable ? (group.protocol ?? '') : '',
      members: sortLikeJavaHashMap([...group.members.values()], ({ memberId }) => memberId).map((member) => ({
        memberId: member.memberId,
        groupInstanceId: member.groupInstanceId,
        clientId: member.clientId,
        clientHost: member.clientHost,
        memberMetadata: isStable ? metadataOf(member, group.protocol) : Buffer.alloc(0),
        memberAssignment: member.assignment,
      })),
    };
  }

  isSubscribedTo(topic: string): boolean {
    return isSubscribedToTopic(this.classic, topic);
  }

  renewMemberSession(sessions: Sessions, memberId: string): void {
    const member = this.classic.members.get(memberId);
    if (member !== undefined) renewSession(sessions, this.classic.groupId, memberId, member.sessionTimeoutMs);
  }

  checkCommit({ memberId, groupInstanceId, generationIdOrMemberEpoch: generation }: Request<'offsetCommit'>): ErrorCode {
    const group = this.classic;
    if (generation < 0 && this.isEmpty) return ErrorCode.NONE;
    const error = checkMember(group, memberId, groupInstanceId);
    if (error !== ErrorCode.NONE) return error;
    if (generation !== group.generation) return ErrorCode.ILLEGAL_GENERATION;
    return group.phase.state === 'CompletingRebalance' ? ErrorCode.REBALANCE_IN_PROGRESS : ErrorCode.NONE;
  }

  /** Unlike OffsetCommit, TxnOffsetCommit is accepted while the group rebalances. */
  checkCommitInTransaction(request: Request<'txnOffsetCommit'>): ErrorCode {
    const { memberId, groupInstanceId, generationIdOrMemberEpoch: generation } = request;
    if (generation < 0 && this.isEmpty) return ErrorCode.NONE;
    if (isAnonymous(request)) return ErrorCode.NONE;
    const error = checkMember(this.classic, memberId, groupInstanceId);
    if (error !== ErrorCode.NONE) return error;
    return generation === this.classic.generation ? ErrorCode.NONE : ErrorCode.ILLEGAL_GENERATION;
  }

  /**
   * The coordinator can read only the subscriptions of consumers. In other groups, offsets can be deleted only while the group is
   * empty.
   */
  checkDeleteOffsets(): ErrorCode {
    return this.isEmpty || this.classic.protocolType === CONSUMER_PROTOCOL_TYPE ? ErrorCode.NONE : ErrorCode.NON_EMPTY_GROUP;
  }

  retainedSince(): RetainedSince | null {
    const group = this.classic;
    if (group.protocolType === null) return sinceCommit;
    if (this.isEmpty) return (offset) => group.stateTimeMs ?? offset.commitTimestampMs;
    const knowsTopics = group.protocolType === CONSUMER_PROTOCOL_TYPE && group.subscribedTopics !== null;
    return knowsTopics && group.phase.state === 'Stable' ? sinceCommit : null;
  }

  tombstones(): readonly GroupRecord[] {
    return [groupRecord(this.classic.groupId, null)];
  }
}

const sinceCommit: RetainedSince = (offset) => offset.commitTimestampMs;
