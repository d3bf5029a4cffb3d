/**
 * Keeps track of whether the topics that a group subscribes to have changed, for example in their
 * partitions. The group's record stores a hash of their metadata, for comparison.
 */
import type { EpochGroup } from './epoch-group.ts';
import { computeGroupHash, computeTopicHash } from './metadata-hash.ts';
import {
  type Subscriptions,
  hasNoSubscribedTopics,
  createEmptySubscriptions,
  iterateSubscribedTopics,
} from './subscriptions.ts';
import type { TopicNames } from './topic-names.ts';
import type { TopicLookup } from '../topics.ts';
import { type GroupStepContext, queueReply } from './step-context.ts';

/**
 * Whether the group's stored hash of its topics is known to be up to date. False after loading and
 * after a change of its topics, until the hash has been computed again and any new group epoch is
 * in the log.
 */
export function isTopicMetadataFresh(
  context: GroupStepContext,
  group: Pick<EpochGroup, 'groupId' | 'epoch'>,
): boolean {
  const refreshEpoch = context.volatile.topics.metadataRefreshEpochByGroupId.get(group.groupId);
  return refreshEpoch !== undefined && group.epoch >= refreshEpoch;
}

/**
 * Computes the hash of the metadata of all subscribed topics. `additionalTopics` are topics that a
 * new member adds to `subscriptions`.
 */
export function computeMetadataHash(
  { topics, volatile }: GroupStepContext,
  subscriptions: Subscriptions,
  additionalTopics: TopicNames = NO_TOPICS,
): bigint {
  const { precomputedHash } = volatile.topics;
  const isPrecomputed =
    precomputedHash !== undefined &&
    precomputedHash.names === additionalTopics &&
    precomputedHash.version === topics.metadataRevision;
  if (isPrecomputed && hasNoSubscribedTopics(subscriptions)) return precomputedHash.hash;

  const subscribedTopicHashes = new Map<string, bigint>();
  for (const names of [iterateSubscribedTopics(subscriptions), additionalTopics]) {
    for (const name of names) {
      const hash = getOrComputeTopicHash(volatile.topics.hashByTopicName, topics, name);
      if (hash !== undefined) subscribedTopicHashes.set(name, hash);
    }
  }

  return computeGroupHash(subscribedTopicHashes);
}

const NO_TOPICS: TopicNames = new Set();

function getOrComputeTopicHash(
  hashes: Map<string, bigint>,
  topics: TopicLookup,
  name: string,
): bigint | undefined {
  const cachedHash = hashes.get(name);
  if (cachedHash !== undefined) return cachedHash;

  const topic = topics.getByName(name);
  if (topic === undefined) return undefined;

  const hash = computeTopicHash(topic);
  hashes.set(name, hash);
  return hash;
}

/**
 * Caches the hashes of `names`, a part of the many topics that a member is about to subscribe to,
 * because hashing all of them in its heartbeat would take long. With `allTopicNames`, also caches
 * their combined hash.
 */
export function precomputeTopicHashes(
  context: GroupStepContext,
  requestId: number,
  names: readonly string[],
  allTopicNames: TopicNames | undefined,
): void {
  const { volatile, topics } = context;
  for (const name of names) getOrComputeTopicHash(volatile.topics.hashByTopicName, topics, name);

  if (allTopicNames !== undefined) {
    volatile.topics.precomputedHash = {
      names: allTopicNames,
      version: topics.metadataRevision,
      hash: computeMetadataHash(context, createEmptySubscriptions(), allTopicNames),
    };
  }

  queueReply(context, requestId, { kind: 'lookAhead' });
}
