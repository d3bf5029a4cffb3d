/**
 * Subscriptions by regular expression. The effect `resolveExpressions` requests the matching topics
 * for all expressions of a group at once, and the result comes back as input. The effect names the
 * client whose heartbeat caused it, and only topics that this client may describe can match. Until
 * the result arrives, a new expression matches no topics.
 */
import { measureAgeMs } from '../../../basics/stored-time.ts';
import { ErrorCode } from '../../../wire/generated/errors.ts';
import { findPatternError } from '../../../wire/re2-pattern.ts';
import { findGroupOfType } from '../epochs/members.ts';
import { buildGroupEpochRecord } from '../epochs/records.ts';
import type { GroupClient } from '../group-client.ts';
import type { GroupInput } from '../input.ts';
import { cloneSubscriptions, adjustCount, adjustRegexMatchCounts } from '../subscriptions.ts';
import { type GroupStepContext, queueReply } from '../step-context.ts';
import type { ConsumerGroup } from './consumer-group.ts';
import type { ConsumerMember } from './member.ts';
import { buildRegexRecord, buildRegexTombstone } from './records.ts';
import type { GroupRequestError } from '../refusal.ts';
import { computeMetadataHash } from '../seen-topics.ts';

/**
 * How a request changes a member's regular expression. `changed`: the topics of the new expression
 * are not known yet. `resolved`: they are known, or the member has dropped its expression.
 */
export type RegexSubscriptionChange = 'none' | 'changed' | 'resolved';

/** Minimum time between two requests for the matching topics of a group's expressions. */
const MIN_REFRESH_INTERVAL_MS = 10_000;

export function updateRegexSubscription(
  context: GroupStepContext,
  group: ConsumerGroup,
  oldMember: ConsumerMember,
  updatedMember: ConsumerMember,
  client: GroupClient,
): RegexSubscriptionChange | GroupRequestError {
  const { groupId, subscriptions } = group;
  const oldRegex = oldMember.topicRegex ?? '';
  const newRegex = updatedMember.topicRegex ?? '';

  let change: RegexSubscriptionChange = 'none';
  let isNewRegexUnresolved = false;
  if (oldMember.topicRegex !== updatedMember.topicRegex) {
    change = 'changed';
    if (oldRegex !== '' && subscriptions.memberCountByRegex.get(oldRegex) === 1) {
      // Delete the old expression's record, because this member was its last subscriber.
      context.records.push(buildRegexTombstone(groupId, oldRegex));
    }

    if (newRegex === '') {
      if (oldRegex !== '') change = 'resolved';
    } else if (!subscriptions.memberCountByRegex.has(newRegex)) {
      const syntaxError =
        client.regexValidation === undefined
          ? (findPatternError(newRegex) ?? null)
          : client.regexValidation.error;
      if (syntaxError !== null) {
        const message = `SubscribedTopicRegex \`${newRegex}\` is not a valid regular expression: ${syntaxError}.`;
        return { error: ErrorCode.INVALID_REGULAR_EXPRESSION, message };
      }
      isNewRegexUnresolved = true;
    } else if (group.resolvedRegexes.has(newRegex)) {
      change = 'resolved';
    }
  }

  if (isNewRegexUnresolved || subscriptions.memberCountByRegex.size > 0) {
    maybeRequestRegexResolution(context, group, oldRegex, newRegex, isNewRegexUnresolved, client);
  }
  return change;
}

/**
 * Requests the matching topics for all expressions of the group if any of them are unknown or
 * outdated.
 */
function maybeRequestRegexResolution(
  context: GroupStepContext,
  group: ConsumerGroup,
  oldRegex: string,
  newRegex: string,
  isNewRegexUnresolved: boolean,
  client: GroupClient,
): void {
  const { groupId, resolvedRegexes } = group;
  const { topics } = context.volatile;
  if (topics.groupsResolvingRegexes.has(groupId)) return;

  const [lastResolution] = resolvedRegexes.values();
  const resolutionAgeMs =
    lastResolution === undefined
      ? undefined
      : measureAgeMs(lastResolution.timestampMs, context.now.timeMs);
  if (resolutionAgeMs !== undefined && resolutionAgeMs <= MIN_REFRESH_INTERVAL_MS) return;

  const subscriberCountByRegex = new Map(group.subscriptions.memberCountByRegex);
  if (oldRegex !== '') adjustCount(subscriberCountByRegex, oldRegex, -1);
  if (newRegex !== '') adjustCount(subscriberCountByRegex, newRegex, 1);

  const isOutdated =
    isNewRegexUnresolved ||
    subscriberCountByRegex.size !== resolvedRegexes.size ||
    (lastResolution?.version ?? 0) < topics.lastTopicCreationVersion ||
    (resolutionAgeMs ?? 0) > context.config.consumer.regexRefreshIntervalMs;
  if (!isOutdated || subscriberCountByRegex.size === 0) return;

  topics.groupsResolvingRegexes.add(groupId);
  context.effects.push({
    kind: 'resolveExpressions',
    groupId,
    expressions: [...subscriberCountByRegex.keys()],
    client,
  });
  // If this step's records cannot be stored, the follow-up removes the group from
  // `groupsResolvingRegexes`, so that the next heartbeat requests the topics again.
  context.followUps.push({ kind: 'expressions', groupId });
}

type RegexesResolvedInput = Extract<GroupInput, { kind: 'expressionsResolved' }>;

export function handleRegexesResolved(
  context: GroupStepContext,
  requestId: number,
  { groupId, resolvedRegexes }: RegexesResolvedInput,
): void {
  context.volatile.topics.groupsResolvingRegexes.delete(groupId);
  queueReply(context, requestId, { kind: 'expressionsResolved' });

  const group = findGroupOfType<ConsumerGroup>(context, 'consumer', groupId);
  if (group === undefined) return;

  const subscriptions = cloneSubscriptions(group.subscriptions);
  let bumpsEpoch = false;
  for (const [regex, resolvedRegex] of resolvedRegexes) {
    // The last subscriber may have left while the expression was being resolved.
    if (!subscriptions.memberCountByRegex.has(regex)) continue;

    // The heartbeat with a new expression raises no epoch. So its first result must, even if it has
    // no topics: the member has given up its former partitions.
    if (!group.resolvedRegexes.has(regex)) bumpsEpoch = true;

    const oldTopics = group.resolvedRegexes.get(regex)?.topics ?? NO_TOPICS;
    const haveTopicsChanged =
      oldTopics.size !== resolvedRegex.topics.size ||
      [...resolvedRegex.topics].some((topic) => !oldTopics.has(topic));
    if (haveTopicsChanged) {
      bumpsEpoch = true;
      adjustRegexMatchCounts(subscriptions, oldTopics, -1);
      adjustRegexMatchCounts(subscriptions, resolvedRegex.topics, 1);
    }
    context.records.push(buildRegexRecord(groupId, regex, resolvedRegex));
  }

  const metadataHash = computeMetadataHash(context, subscriptions);
  if (!bumpsEpoch && metadataHash === group.metadataHash) return;

  context.records.push(
    buildGroupEpochRecord('consumer', groupId, group.epoch + 1, { metadataHash }),
  );
  context.volatile.topics.metadataRefreshEpochByGroupId.set(groupId, group.epoch + 1);
}

const NO_TOPICS: ReadonlySet<string> = new Set();
