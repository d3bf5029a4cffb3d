/**
 * Counts the subscriptions of the members of a consumer or share group. A topic is subscribed to
 * while a member names it or a member's regular expression matches it.
 */
import { type TopicNames, isLargeSet, areTopicNamesEqual, haveCommonName } from './topic-names.ts';

export interface Subscriptions {
  /**
   * Number of members that name each topic. Members with a large set of names are counted in
   * `memberCountByLargeTopicSet` instead.
   */
  readonly memberCountByTopic: Map<string, number>;
  /**
   * Number of members that subscribe to each large set of names (`isLargeSet`). The set is counted
   * as a whole, because counting each of a hundred thousand names would take long.
   */
  readonly memberCountByLargeTopicSet: Map<TopicNames, number>;
  /** Number of expressions that match each topic. */
  readonly regexCountByTopic: Map<string, number>;
  /** Number of members that subscribe with each expression. */
  readonly memberCountByRegex: Map<string, number>;
}

/** The subscription of one member. */
export interface Subscriber {
  readonly topicNames: TopicNames;
  /** Null or empty if the member has no regular expression. */
  readonly topicRegex: string | null;
}

export function createEmptySubscriptions(): Subscriptions {
  return {
    memberCountByTopic: new Map(),
    memberCountByLargeTopicSet: new Map(),
    regexCountByTopic: new Map(),
    memberCountByRegex: new Map(),
  };
}

export function cloneSubscriptions({
  memberCountByTopic,
  memberCountByLargeTopicSet,
  regexCountByTopic,
  memberCountByRegex,
}: Subscriptions): Subscriptions {
  return {
    memberCountByTopic: new Map(memberCountByTopic),
    memberCountByLargeTopicSet: new Map(memberCountByLargeTopicSet),
    regexCountByTopic: new Map(regexCountByTopic),
    memberCountByRegex: new Map(memberCountByRegex),
  };
}

/** Adds to a count, and removes it at zero. */
export function adjustCount<K>(counts: Map<K, number>, key: K, delta: 1 | -1): void {
  const newCount = (counts.get(key) ?? 0) + delta;
  if (newCount > 0) counts.set(key, newCount);
  else counts.delete(key);
}

export function adjustSubscriberCounts(
  { memberCountByTopic, memberCountByLargeTopicSet, memberCountByRegex }: Subscriptions,
  { topicNames, topicRegex }: Subscriber,
  delta: 1 | -1,
): void {
  if (isLargeSet(topicNames)) {
    adjustCount(
      memberCountByLargeTopicSet,
      internLargeSet(memberCountByLargeTopicSet, topicNames),
      delta,
    );
  } else {
    for (const name of topicNames) adjustCount(memberCountByTopic, name, delta);
  }

  if (topicRegex !== null && topicRegex !== '') adjustCount(memberCountByRegex, topicRegex, delta);
}

/**
 * Returns the set of another member if it is large and has the same names, so that it is stored
 * only once.
 */
export function internTopicNames(
  { memberCountByLargeTopicSet }: Subscriptions,
  names: TopicNames,
): TopicNames {
  return isLargeSet(names) ? internLargeSet(memberCountByLargeTopicSet, names) : names;
}

function internLargeSet(
  memberCountByLargeSet: Subscriptions['memberCountByLargeTopicSet'],
  names: TopicNames,
): TopicNames {
  if (memberCountByLargeSet.has(names)) return names;
  for (const existingNames of memberCountByLargeSet.keys()) {
    if (areTopicNamesEqual(existingNames, names)) return existingNames;
  }
  return names;
}

export function adjustRegexMatchCounts(
  { regexCountByTopic }: Subscriptions,
  topics: Iterable<string>,
  delta: 1 | -1,
): void {
  for (const topic of topics) adjustCount(regexCountByTopic, topic, delta);
}

export function hasNoSubscribedTopics({
  memberCountByTopic,
  memberCountByLargeTopicSet,
  regexCountByTopic,
}: Subscriptions): boolean {
  return memberCountByTopic.size + memberCountByLargeTopicSet.size + regexCountByTopic.size === 0;
}

export function isSubscribed(subscriptions: Subscriptions, topic: string): boolean {
  return subscriptions.regexCountByTopic.has(topic) || isSubscribedByName(subscriptions, topic);
}

export function isSubscribedToAny(
  { memberCountByTopic, memberCountByLargeTopicSet, regexCountByTopic }: Subscriptions,
  topics: TopicNames,
): boolean {
  return [memberCountByTopic, regexCountByTopic, ...memberCountByLargeTopicSet.keys()].some(
    (names) => haveCommonName(names, topics),
  );
}

function isSubscribedByName(
  {
    memberCountByTopic,
    memberCountByLargeTopicSet,
  }: Pick<Subscriptions, 'memberCountByTopic' | 'memberCountByLargeTopicSet'>,
  topic: string,
): boolean {
  if (memberCountByTopic.has(topic)) return true;
  for (const names of memberCountByLargeTopicSet.keys()) {
    if (names.has(topic)) return true;
  }
  return false;
}

/** All subscribed topics, each of them once. */
export function* iterateSubscribedTopics(subscriptions: Subscriptions): Iterable<string> {
  const { memberCountByTopic, memberCountByLargeTopicSet, regexCountByTopic } = subscriptions;
  yield* memberCountByTopic.keys();

  const yieldedSubscriptions = {
    memberCountByTopic,
    memberCountByLargeTopicSet: new Map<TopicNames, number>(),
  };
  for (const [names, memberCount] of memberCountByLargeTopicSet) {
    const isFirst =
      memberCountByTopic.size === 0 && yieldedSubscriptions.memberCountByLargeTopicSet.size === 0;
    for (const name of names) {
      if (isFirst || !isSubscribedByName(yieldedSubscriptions, name)) yield name;
    }
    yieldedSubscriptions.memberCountByLargeTopicSet.set(names, memberCount);
  }

  for (const topic of regexCountByTopic.keys()) {
    if (!isSubscribedByName(subscriptions, topic)) yield topic;
  }
}

/** Number of topics that each member names, summed over all members. */
export function countSubscriptionsByName({
  memberCountByTopic,
  memberCountByLargeTopicSet,
}: Subscriptions): number {
  let sum = 0;
  for (const memberCount of memberCountByTopic.values()) sum += memberCount;
  for (const [names, memberCount] of memberCountByLargeTopicSet) sum += names.size * memberCount;
  return sum;
}

/**
 * Whether all of `memberCount` members subscribe to the same topics: all by the same names, or all
 * with one expression.
 */
export function areSubscriptionsHomogeneous(
  subscriptions: Subscriptions,
  memberCount: number,
): boolean {
  const { memberCountByTopic, memberCountByLargeTopicSet, regexCountByTopic, memberCountByRegex } =
    subscriptions;
  const [firstRegexMemberCount] = memberCountByRegex.values();

  if (firstRegexMemberCount === undefined) {
    for (const topic of regexCountByTopic.keys()) {
      if (!isSubscribedByName(subscriptions, topic)) return false;
    }
    for (const counts of [memberCountByTopic, memberCountByLargeTopicSet]) {
      for (const subscriberCount of counts.values()) {
        if (subscriberCount !== memberCount) return false;
      }
    }
    return true;
  }

  const hasSubscriptionsByName = memberCountByTopic.size > 0 || memberCountByLargeTopicSet.size > 0;
  if (firstRegexMemberCount !== memberCount || hasSubscriptionsByName) return false;

  for (const regexCount of regexCountByTopic.values()) {
    if (regexCount !== 1) return false;
  }
  return true;
}
