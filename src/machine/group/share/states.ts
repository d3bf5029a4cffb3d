/**
 * The partitions of a share group that have state in the share coordinator, as the group's record
 * lists them. A partition can be assigned once its state is initialized.
 */
import type { ShareGroupStatePartitionMetadataValue } from '../../../wire/generated/records/share-group-state-partition-metadata.ts';
import type { TopicLookup } from '../../topics.ts';
import type { PartitionsByTopicId } from '../share-input.ts';
import type { GroupStepContext } from '../step-context.ts';

export interface SharePartitionStates {
  /** Partitions whose initialization has been requested from the share coordinator. */
  readonly initializingTopics: TopicStatesById;
  readonly initializedTopics: TopicStatesById;
  /** Ids of topics whose offsets are being deleted. */
  readonly deletingTopicIds: ReadonlySet<string>;
}

/** Partitions with state, by topic id. */
type TopicStatesById = ReadonlyMap<string, TopicState>;

interface TopicState {
  readonly name: string;
  readonly partitions: ReadonlySet<number>;
}

export const EMPTY_PARTITION_STATES: SharePartitionStates = {
  initializingTopics: new Map(),
  initializedTopics: new Map(),
  deletingTopicIds: new Set(),
};

/** Stands for the name of a topic that no longer exists. */
const UNKNOWN_TOPIC_NAME = '<UNKNOWN>';

export function toSharePartitionStates(
  value: ShareGroupStatePartitionMetadataValue,
): SharePartitionStates {
  return {
    initializingTopics: indexByTopicId(value.initializingTopics),
    initializedTopics: indexByTopicId(value.initializedTopics),
    deletingTopicIds: new Set(value.deletingTopics.map(({ topicId }) => topicId)),
  };
}

function indexByTopicId(
  topics: readonly {
    readonly topicId: string;
    readonly topicName: string;
    readonly partitions: readonly number[];
  }[],
): TopicStatesById {
  return new Map(
    topics.map(({ topicId, topicName: name, partitions }) => [
      topicId,
      { name, partitions: new Set(partitions) },
    ]),
  );
}

function toStateMetadataValue(
  topics: TopicLookup,
  states: SharePartitionStates,
): ShareGroupStatePartitionMetadataValue {
  return {
    initializingTopics: toTopicList(states.initializingTopics),
    initializedTopics: toTopicList(states.initializedTopics),
    deletingTopics: [...states.deletingTopicIds].map((topicId) => ({
      topicId,
      topicName: getTopicName(topics, topicId),
    })),
  };
}

/** Writes the record that lists the partitions with state. */
export function writePartitionStates(
  context: GroupStepContext,
  groupId: string,
  states: SharePartitionStates,
): void {
  const value = toStateMetadataValue(context.topics, states);
  context.records.push({ kind: 'ShareGroupStatePartitionMetadata', key: { groupId }, value });
  markPartitionStatesChanged(context, groupId);
}

export function markPartitionStatesChanged(
  { volatile, now }: GroupStepContext,
  groupId: string,
): void {
  volatile.shareStateWriteTimesMs.set(groupId, now.monotonicMs);
}

function toTopicList(topics: TopicStatesById) {
  return [...topics].map(([topicId, { name, partitions }]) => ({
    topicId,
    topicName: name,
    partitions: [...partitions],
  }));
}

function getTopicName(topics: TopicLookup, topicId: string): string {
  return topics.getById(topicId)?.name ?? UNKNOWN_TOPIC_NAME;
}

export function withInitializingPartitions(
  topics: TopicLookup,
  states: SharePartitionStates,
  partitions: PartitionsByTopicId,
): SharePartitionStates {
  const initializingTopics = addPartitions(topics, states.initializingTopics, partitions);
  return {
    ...states,
    initializingTopics,
    deletingTopicIds: new Set(
      [...states.deletingTopicIds].filter((topicId) => !initializingTopics.has(topicId)),
    ),
  };
}

export function withInitializedPartitions(
  topics: TopicLookup,
  states: SharePartitionStates,
  partitions: PartitionsByTopicId,
): SharePartitionStates {
  const initializedTopics = addPartitions(topics, states.initializedTopics, partitions);
  return {
    ...states,
    initializedTopics,
    initializingTopics: removePartitions(states.initializingTopics, partitions),
  };
}

/** The states after the initialization of these partitions has failed. */
export function withoutInitializingPartitions(
  states: SharePartitionStates,
  partitions: PartitionsByTopicId,
): SharePartitionStates {
  return { ...states, initializingTopics: removePartitions(states.initializingTopics, partitions) };
}

function addPartitions(
  topics: TopicLookup,
  states: TopicStatesById,
  partitions: PartitionsByTopicId,
): TopicStatesById {
  const mergedStates = new Map(states);
  for (const [topicId, indexes] of partitions) {
    const existingState = states.get(topicId);
    mergedStates.set(topicId, {
      name: getTopicName(topics, topicId),
      partitions: new Set([...(existingState?.partitions ?? []), ...indexes]),
    });
  }

  return mergedStates;
}

function removePartitions(
  states: TopicStatesById,
  partitions: PartitionsByTopicId,
): TopicStatesById {
  const remainingStates = new Map(states);
  for (const [topicId, indexes] of partitions) {
    const existingState = states.get(topicId);
    if (existingState === undefined) continue;

    const remainingPartitions = new Set(
      [...existingState.partitions].filter((index) => !indexes.has(index)),
    );
    if (remainingPartitions.size === 0) remainingStates.delete(topicId);
    else remainingStates.set(topicId, { ...existingState, partitions: remainingPartitions });
  }

  return remainingStates;
}

/** The states without deleted topics; the same object if none of these topics has state. */
export function withoutTopics(
  states: SharePartitionStates,
  topicIds: ReadonlySet<string>,
): SharePartitionStates {
  const { initializingTopics, initializedTopics, deletingTopicIds } = states;
  const dropDeletedTopics = (topicStates: TopicStatesById): TopicStatesById =>
    new Map([...topicStates].filter(([topicId]) => !topicIds.has(topicId)));

  const nextStates = {
    initializingTopics: dropDeletedTopics(initializingTopics),
    initializedTopics: dropDeletedTopics(initializedTopics),
    deletingTopicIds: new Set([...deletingTopicIds].filter((topicId) => !topicIds.has(topicId))),
  };

  const isUnchanged =
    nextStates.initializingTopics.size === initializingTopics.size &&
    nextStates.initializedTopics.size === initializedTopics.size &&
    nextStates.deletingTopicIds.size === deletingTopicIds.size;
  return isUnchanged ? states : nextStates;
}

export function toPartitionsByTopicId(states: TopicStatesById): PartitionsByTopicId {
  return new Map([...states].map(([topicId, { partitions }]) => [topicId, partitions]));
}
