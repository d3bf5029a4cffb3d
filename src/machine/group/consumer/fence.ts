/** Removes members from a consumer group when they leave or miss a deadline. */
import { removeMembers } from '../epochs/deadlines.ts';
import { buildGroupEpochRecord } from '../epochs/records.ts';
import { computeMetadataHash } from '../seen-topics.ts';
import {
  cloneSubscriptions,
  adjustRegexMatchCounts,
  adjustSubscriberCounts,
} from '../subscriptions.ts';
import { type GroupStepContext, cancelMemberDeadlines } from '../step-context.ts';
import type { ConsumerGroup } from './consumer-group.ts';
import { shouldDowngradeAfterLeave, downgradeToClassicGroup } from './downgrade.ts';
import type { ConsumerMember } from './member.ts';
import { buildRegexTombstone } from './records.ts';

/** Removes members. If only classic members remain, the group may become a classic group. */
export function fenceConsumerMembers(
  context: GroupStepContext,
  group: ConsumerGroup,
  members: ReadonlySet<ConsumerMember>,
): void {
  if (members.size === 0) return;

  const { groupId } = group;
  for (const { memberId } of members) cancelMemberDeadlines(context, groupId, memberId);

  if (shouldDowngradeAfterLeave(context, group, members)) {
    return downgradeToClassicGroup(context, group, {
      leavingMembers: members,
      shouldRebalance: true,
    });
  }

  removeMembers(context, group, members, (epoch) => {
    const subscriptions = cloneSubscriptions(group.subscriptions);
    for (const member of members) adjustSubscriberCounts(subscriptions, member, -1);

    // Delete each regular expression that has lost its last subscriber, or its topics would still
    // count as subscribed.
    for (const regex of group.subscriptions.memberCountByRegex.keys()) {
      if (subscriptions.memberCountByRegex.has(regex)) continue;
      context.records.push(buildRegexTombstone(groupId, regex));
      adjustRegexMatchCounts(subscriptions, group.resolvedRegexes.get(regex)?.topics ?? [], -1);
    }

    const metadataHash = computeMetadataHash(context, subscriptions);
    context.records.push(buildGroupEpochRecord('consumer', groupId, epoch, { metadataHash }));
  });
}
