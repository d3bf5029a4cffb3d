/**
 * Asks the share coordinator to initialize the state of partitions that a group subscribes to. The
 * group's record lists the partitions that are being initialized. A partition is assigned only
 * after its initialization has succeeded.
 */
import type { RequestDraft } from '../../../wire/message-types.ts';
import { findGroupOfType } from '../epochs/members.ts';
import type { PartitionsByTopicId, ShareGroupConfig, ShareInput } from '../share-input.ts';
import { type Subscriptions, iterateSubscribedTopics } from '../subscriptions.ts';
import { type GroupStepContext, queueReply } from '../step-context.ts';
import type { ShareGroup } from './share-group.ts';
import {
  EMPTY_PARTITION_STATES,
  writePartitionStates,
  withInitializedPartitions,
  withInitializingPartitions,
  withoutInitializingPartitions,
} from './states.ts';

/**
 * With this start offset, the config `share.auto.offset.reset` decides where the group starts to
 * read.
 */
const UNINITIALIZED_START_OFFSET = -1;
/**
 * The start offset for partitions that are added to a topic that the group already has state for.
 */
const FIRST_OFFSET = 0;

/**
 * Requests the initialization of subscribed partitions that have no state yet. `epoch` is the group
 * epoch after this step.
 */
export function initializeMissingShareState(
  context: GroupStepContext,
  group: ShareGroup,
  epoch: number,
  subscriptions: Subscriptions,
  config: ShareGroupConfig,
): void {
  const { groupId, partitionStates = EMPTY_PARTITION_STATES } = group;
  const uninitializedPartitions = findUninitializedPartitions(
    context,
    group,
    subscriptions,
    config,
  );
  if (uninitializedPartitions.size === 0) return;

  const topics = [...uninitializedPartitions].map(([topicId, partitions]) => {
    const isKnownTopic =
      partitionStates.initializedTopics.has(topicId) ||
      partitionStates.initializingTopics.has(topicId);
    const startOffset = isKnownTopic ? FIRST_OFFSET : UNINITIALIZED_START_OFFSET;
    return {
      topicId,
      partitions: [...partitions].map((partition) => ({
        partition,
        stateEpoch: epoch,
        startOffset,
      })),
    };
  });
  const request: RequestDraft<'initializeShareGroupState'> = { groupId, topics };

  writePartitionStates(
    context,
    groupId,
    withInitializingPartitions(context.topics, partitionStates, uninitializedPartitions),
  );
  context.effects.push({ kind: 'share', effect: { kind: 'initialize', request } });
}

function findUninitializedPartitions(
  { topics, volatile, now }: GroupStepContext,
  { groupId, partitionStates = EMPTY_PARTITION_STATES }: ShareGroup,
  subscriptions: Subscriptions,
  { initializeRetryIntervalMs }: ShareGroupConfig,
): PartitionsByTopicId {
  const requestedAtMs = volatile.shareStateWriteTimesMs.get(groupId);
  const isInitializationPending =
    requestedAtMs !== undefined && now.monotonicMs - requestedAtMs < initializeRetryIntervalMs;

  const uninitializedPartitions = new Map<string, Set<number>>();
  for (const name of iterateSubscribedTopics(subscriptions)) {
    const topic = topics.getByName(name);
    if (topic === undefined) continue;

    const knownTopicStates = [
      partitionStates.initializedTopics.get(topic.id),
      isInitializationPending ? partitionStates.initializingTopics.get(topic.id) : undefined,
    ];
    const partitionIndexes = new Set<number>();
    for (let index = 0; index < topic.partitions; index++) {
      if (!knownTopicStates.some((state) => state?.partitions.has(index) === true)) {
        partitionIndexes.add(index);
      }
    }
    if (partitionIndexes.size > 0) uninitializedPartitions.set(topic.id, partitionIndexes);
  }

  return uninitializedPartitions;
}

type StateInitializedInput = Extract<ShareInput, { kind: 'initialized' }>;

export function handleShareStateInitialized(
  context: GroupStepContext,
  requestId: number,
  { groupId, partitions, hasSucceeded }: StateInitializedInput,
): void {
  queueReply(context, requestId, { kind: 'shareInitialized' });

  const group = findGroupOfType<ShareGroup>(context, 'share', groupId);
  if (group === undefined) return;

  const { partitionStates = EMPTY_PARTITION_STATES } = group;
  const pendingPartitionsByTopicId = new Map<string, ReadonlySet<number>>();
  for (const [topicId, partitionIndexes] of partitions) {
    // The topic, or the group's state for the topic, may have been deleted meanwhile.
    const initializingPartitions = partitionStates.initializingTopics.get(topicId)?.partitions;
    const pendingPartitions = new Set(
      [...partitionIndexes].filter((index) => initializingPartitions?.has(index) === true),
    );
    if (pendingPartitions.size > 0) pendingPartitionsByTopicId.set(topicId, pendingPartitions);
  }
  if (pendingPartitionsByTopicId.size === 0) return;

  // After a failure, the partitions count as uninitialized, so the next heartbeat tries again.
  const nextStates = hasSucceeded
    ? withInitializedPartitions(context.topics, partitionStates, pendingPartitionsByTopicId)
    : withoutInitializingPartitions(partitionStates, pendingPartitionsByTopicId);
  writePartitionStates(context, groupId, nextStates);
}
