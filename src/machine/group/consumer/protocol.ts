/** Consumer groups (KIP-848) as a protocol of the group machine. */
import { collectTimedOutMembers, setMissingMemberDeadlines } from '../epochs/deadlines.ts';
import { buildGroupEpochRecord } from '../epochs/records.ts';
import type { EpochGroupProtocol } from '../protocol.ts';
import type { ConsumerGroup } from './consumer-group.ts';
import { ConsumerGroupAdapter } from './consumer-group-adapter.ts';
import { fenceConsumerMembers } from './fence.ts';
import type { ConsumerMember } from './member.ts';
import { CONSUMER_RECORD_CODEC } from './records.ts';

export const CONSUMER_PROTOCOL: EpochGroupProtocol<ConsumerGroup> = {
  create: CONSUMER_RECORD_CODEC.create,
  apply: CONSUMER_RECORD_CODEC.apply,
  createAdapter: (group) => new ConsumerGroupAdapter(group),
  buildEpochRecord: ({ groupId, metadataHash }, epoch) =>
    buildGroupEpochRecord('consumer', groupId, epoch, { metadataHash }),
  restoreDeadlines(context, group) {
    const { sessionTimeoutMs } = context.config.consumer.getGroupSettings(group.groupId);
    setMissingMemberDeadlines(context, group, sessionTimeoutMs);
  },
  onDeadlinesPassed(context, alarms) {
    const timedOutMembers = collectTimedOutMembers<ConsumerGroup, ConsumerMember>(context, alarms);
    for (const [group, members] of timedOutMembers) {
      fenceConsumerMembers(context, group, members);
    }
  },
  onGroupRemoved({ pendingAssignments }, groupId) {
    pendingAssignments.delete(groupId);
  },
};
