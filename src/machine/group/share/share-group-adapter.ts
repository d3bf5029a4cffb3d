/**
 * Share groups (KIP-932), as the rest of the coordinator sees them. They have no offsets in
 * `__consumer_offsets`.
 */
import { ErrorCode } from '../../../wire/generated/errors.ts';
import type { Request, Response } from '../../../wire/message-types.ts';
import { TXN_OFFSET_COMMIT_KIP_848_MIN_VERSION } from '../commit-errors.ts';
import { listMembersInKafkaOrder } from '../epoch-group.ts';
import { EpochGroupAdapter } from '../epochs/epoch-group-adapter.ts';
import {
  EMPTY_GROUP_DESCRIPTION,
  describeCommonGroupFields,
  describeGroupsOfType,
  describeCommonMemberFields,
  toNamedTopicPartitions,
} from '../epochs/members.ts';
import type { GroupRecord } from '../record.ts';
import { isSubscribed } from '../subscriptions.ts';
import { type GroupStepContext, queueReply } from '../step-context.ts';
import type { ShareGroup, ShareMember } from './share-group.ts';
import { SHARE_ASSIGNOR_NAME } from './target.ts';

export class ShareGroupAdapter extends EpochGroupAdapter<ShareGroup, ShareMember> {
  override readonly canExpire = false;

  override get admitsClassicMembers(): boolean {
    return false;
  }

  override get state(): string {
    return getShareGroupState(this.group);
  }

  isSubscribedTo(topic: string): boolean {
    return isSubscribed(this.group.subscriptions, topic);
  }

  protected getAssignmentEpoch(): undefined {
    return undefined;
  }

  override checkCommit(_request: Request<'offsetCommit'>): ErrorCode {
    return ErrorCode.GROUP_ID_NOT_FOUND;
  }

  override checkCommitInTransaction(
    _request: Request<'txnOffsetCommit'>,
    apiVersion: number,
  ): ErrorCode {
    return apiVersion >= TXN_OFFSET_COMMIT_KIP_848_MIN_VERSION
      ? ErrorCode.GROUP_ID_NOT_FOUND
      : ErrorCode.ILLEGAL_GENERATION;
  }

  /** OffsetFetch succeeds, but returns no offsets. */
  override checkFetch(): ErrorCode {
    return ErrorCode.NONE;
  }

  override checkDeleteOffsets(): ErrorCode {
    return ErrorCode.GROUP_ID_NOT_FOUND;
  }

  override getOffsetRetentionStartResolver(): null {
    return null;
  }

  buildTombstones(): readonly GroupRecord[] {
    const key = { groupId: this.group.groupId };
    return [
      { kind: 'ShareGroupTargetAssignmentMetadata', key, value: null },
      { kind: 'ShareGroupStatePartitionMetadata', key, value: null },
      { kind: 'ShareGroupMetadata', key, value: null },
    ];
  }
}

function getShareGroupState({ members }: ShareGroup): 'Empty' | 'Stable' {
  return members.size === 0 ? 'Empty' : 'Stable';
}

export function handleShareGroupDescribe(
  context: GroupStepContext,
  requestId: number,
  groupIds: readonly string[],
): void {
  const groups = describeGroupsOfType(
    context,
    'share',
    groupIds,
    EMPTY_GROUP_DESCRIPTION,
    (group: ShareGroup) => describeShareGroup(context, group),
  );
  queueReply(context, requestId, { kind: 'describeShares', groups });
}

function describeShareGroup(
  context: GroupStepContext,
  group: ShareGroup,
): Response<'shareGroupDescribe'>['groups'][number] {
  return {
    ...describeCommonGroupFields(group),
    groupState: getShareGroupState(group),
    assignorName: SHARE_ASSIGNOR_NAME,
    members: listMembersInKafkaOrder(group).map((member) => ({
      ...describeCommonMemberFields(member),
      subscribedTopicNames: [...member.topicNames],
      assignment: { topicPartitions: toNamedTopicPartitions(context, member.assignedPartitions) },
    })),
  };
}
