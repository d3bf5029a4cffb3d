/** Consumer groups (KIP-848), as the rest of the coordinator sees them. */
import type { Response } from '../../../wire/message-types.ts';
import { NO_PARTITIONS } from '../assignor/assignor.ts';
import { computeEpochGroupState, listMembersInKafkaOrder } from '../epoch-group.ts';
import { EpochGroupAdapter } from '../epochs/epoch-group-adapter.ts';
import {
  describeCommonGroupFields,
  describeCommonMemberFields,
  toNamedTopicPartitions,
} from '../epochs/members.ts';
import type { GroupRecord } from '../record.ts';
import { isSubscribed } from '../subscriptions.ts';
import type { GroupStepContext } from '../step-context.ts';
import type { ConsumerGroup } from './consumer-group.ts';
import type { ConsumerMember } from './member.ts';
import { buildConsumerGroupTombstones } from './records.ts';
import { selectPreferredAssignor } from './target.ts';

export class ConsumerGroupAdapter extends EpochGroupAdapter<ConsumerGroup, ConsumerMember> {
  /**
   * Members that use the classic protocol can join a consumer group. An empty consumer group then
   * becomes a classic group.
   */
  override get admitsClassicMembers(): boolean {
    return true;
  }

  isSubscribedTo(topic: string): boolean {
    return isSubscribed(this.group.subscriptions, topic);
  }

  protected getAssignmentEpoch(
    { assignedPartitions, partitionsPendingRevocation }: ConsumerMember,
    topicId: string,
    partition: number,
  ): number | undefined {
    return (
      assignedPartitions.get(topicId)?.get(partition) ??
      partitionsPendingRevocation.get(topicId)?.get(partition)
    );
  }

  buildTombstones(): readonly GroupRecord[] {
    return buildConsumerGroupTombstones(this.group);
  }
}

const MEMBER_TYPE_CLASSIC = 0;
const MEMBER_TYPE_CONSUMER = 1;

export function describeConsumerGroup(
  context: GroupStepContext,
  group: ConsumerGroup,
): Response<'consumerGroupDescribe'>['groups'][number] {
  return {
    ...describeCommonGroupFields(group),
    groupState: computeEpochGroupState(group),
    assignorName: selectPreferredAssignor(context, group),
    members: listMembersInKafkaOrder(group).map((member) => ({
      ...describeCommonMemberFields(member),
      instanceId: member.instanceId,
      subscribedTopicNames: [...member.topicNames],
      subscribedTopicRegex: member.topicRegex,
      assignment: {
        topicPartitions: toNamedTopicPartitions(
          context,
          member.assignedPartitions,
          member.partitionsPendingRevocation,
        ),
      },
      targetAssignment: {
        topicPartitions: toNamedTopicPartitions(
          context,
          group.targetAssignments.get(member.memberId) ?? NO_PARTITIONS,
        ),
      },
      memberType:
        member.classicProtocolMetadata === null ? MEMBER_TYPE_CONSUMER : MEMBER_TYPE_CLASSIC,
    })),
  };
}
