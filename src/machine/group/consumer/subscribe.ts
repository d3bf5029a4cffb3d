/**
 * Applies a member's subscription to its group: writes the records of the subscription, and raises
 * the group epoch if the group needs a new assignment.
 */
import { buildGroupEpochRecord } from '../epochs/records.ts';
import type { GroupClient } from '../group-client.ts';
import {
  type Subscriptions,
  cloneSubscriptions,
  adjustRegexMatchCounts,
  adjustSubscriberCounts,
  isSubscribed,
} from '../subscriptions.ts';
import { areTopicNamesEqual } from '../topic-names.ts';
import type { GroupStepContext } from '../step-context.ts';
import type { ConsumerGroup } from './consumer-group.ts';
import { type RegexSubscriptionChange, updateRegexSubscription } from './expressions.ts';
import type { ConsumerMember } from './member.ts';
import { buildPartitionMetadataTombstone, buildSubscriptionRecord } from './records.ts';
import type { GroupRequestError } from '../refusal.ts';
import { isTopicMetadataFresh, computeMetadataHash } from '../seen-topics.ts';

/**
 * Queues the records that change `oldMember` into `updatedMember`, and returns what has changed in
 * the subscription. `oldMember` is already in the group, unless the member is new.
 */
export function updateMemberSubscription(
  context: GroupStepContext,
  group: ConsumerGroup,
  oldMember: ConsumerMember,
  updatedMember: ConsumerMember,
  client: GroupClient,
):
  | { readonly haveTopicNamesChanged: boolean; readonly regexChange: RegexSubscriptionChange }
  | GroupRequestError {
  if (updatedMember !== oldMember) {
    context.records.push(buildSubscriptionRecord(group.groupId, updatedMember));
  }

  const regexChange = updateRegexSubscription(context, group, oldMember, updatedMember, client);
  if (typeof regexChange !== 'string') return regexChange;

  return {
    haveTopicNamesChanged: !areTopicNamesEqual(oldMember.topicNames, updatedMember.topicNames),
    regexChange,
  };
}

/** Whether a static member has returned in another rack, which an assignor may take into account. */
export function hasStaticMemberMoved(
  { staticMembers }: ConsumerGroup,
  oldMember: ConsumerMember,
  { instanceId, rackId }: ConsumerMember,
): boolean {
  return oldMember.rackId !== rackId && instanceId !== null && staticMembers.has(instanceId);
}

/** The group's state once the records of this step are applied. */
export interface PendingGroupState {
  readonly epoch: number;
  readonly subscriptions: Subscriptions;
  readonly memberCount: number;
}

/**
 * Compares the hash of the subscribed topics with the stored one, if it may be outdated. Raises the
 * group epoch if the hash has changed, or if `bumpsEpoch` is true.
 */
export function updateSubscriptionMetadata(
  context: GroupStepContext,
  group: ConsumerGroup,
  bumpsEpoch: boolean,
  oldMember: ConsumerMember,
  updatedMember: ConsumerMember,
): PendingGroupState {
  const { groupId } = group;
  const isNewMember =
    !group.members.has(updatedMember.memberId) &&
    (updatedMember.instanceId === null || !group.staticMembers.has(updatedMember.instanceId));
  const memberCount = group.members.size + (isNewMember ? 1 : 0);
  if (!bumpsEpoch && isTopicMetadataFresh(context, group)) {
    return { epoch: group.epoch, subscriptions: group.subscriptions, memberCount };
  }

  let cachedSubscriptions: Subscriptions | undefined;
  const getSubscriptions = (): Subscriptions => {
    cachedSubscriptions ??= computeUpdatedSubscriptions(group, oldMember, updatedMember);
    return cachedSubscriptions;
  };

  const metadataHash = computeUpdatedMetadataHash(
    context,
    group,
    oldMember,
    updatedMember,
    getSubscriptions,
  );

  let { epoch } = group;
  if (bumpsEpoch || metadataHash !== group.metadataHash) {
    epoch++;
    context.records.push(buildGroupEpochRecord('consumer', groupId, epoch, { metadataHash }));
  }
  context.volatile.topics.metadataRefreshEpochByGroupId.set(groupId, epoch);
  if (group.hasLegacyPartitionMetadataRecord) {
    context.records.push(buildPartitionMetadataTombstone(groupId));
  }

  return {
    epoch,
    memberCount,
    // Computed only on demand: most heartbeats compute no assignment.
    get subscriptions() {
      return getSubscriptions();
    },
  };
}

function computeUpdatedMetadataHash(
  context: GroupStepContext,
  group: ConsumerGroup,
  oldMember: ConsumerMember,
  updatedMember: ConsumerMember,
  getSubscriptions: () => Subscriptions,
): bigint {
  const isHashCurrent =
    isTopicMetadataFresh(context, group) &&
    areGroupTopicsUnchanged(group, oldMember, updatedMember);
  if (isHashCurrent) return group.metadataHash;

  const isOnlyAddingTopics =
    oldMember.topicNames.size === 0 && oldMember.topicRegex === updatedMember.topicRegex;
  return isOnlyAddingTopics
    ? computeMetadataHash(context, group.subscriptions, updatedMember.topicNames)
    : computeMetadataHash(context, getSubscriptions());
}

/**
 * Whether the set of topics that the group subscribes to certainly stays the same after this
 * member's change. It usually does, since most members subscribe to topics that others already
 * subscribe to.
 */
function areGroupTopicsUnchanged(
  { subscriptions }: ConsumerGroup,
  oldMember: ConsumerMember,
  updatedMember: ConsumerMember,
): boolean {
  if (oldMember.topicRegex !== updatedMember.topicRegex) return false;
  if (oldMember.topicNames.size > 0) {
    return areTopicNamesEqual(oldMember.topicNames, updatedMember.topicNames);
  }

  if (subscriptions.memberCountByLargeTopicSet.has(updatedMember.topicNames)) return true;
  for (const name of updatedMember.topicNames) {
    if (!isSubscribed(subscriptions, name)) return false;
  }
  return true;
}

function computeUpdatedSubscriptions(
  group: ConsumerGroup,
  oldMember: ConsumerMember,
  updatedMember: ConsumerMember,
): Subscriptions {
  const isUnchanged =
    oldMember.topicNames === updatedMember.topicNames &&
    oldMember.topicRegex === updatedMember.topicRegex;
  if (isUnchanged) return group.subscriptions;

  const subscriptions = cloneSubscriptions(group.subscriptions);
  const { topicRegex } = oldMember;
  const isLastRegexSubscriber =
    topicRegex !== null &&
    topicRegex !== updatedMember.topicRegex &&
    group.subscriptions.memberCountByRegex.get(topicRegex) === 1;
  if (isLastRegexSubscriber) {
    adjustRegexMatchCounts(subscriptions, group.resolvedRegexes.get(topicRegex)?.topics ?? [], -1);
  }

  adjustSubscriberCounts(subscriptions, oldMember, -1);
  adjustSubscriberCounts(subscriptions, updatedMember, 1);
  return subscriptions;
}
