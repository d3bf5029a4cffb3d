/**
 * The partitions of a share group that have state in the share coordinator, as the group's record
 * lists them. A partition can be assigned once its state is initialized.
 */
import type { ShareGroupStatePartitionMetadataValue } from '../../../wire/generated/records/share-group-state-partition-metadata.ts';
import type { TopicLookup } from '../../topics.ts';
import type { PartitionsByTopicId } from '../share-input.ts';
import type { GroupStepContext } from '../turn.ts';

export interface SharePartitionStates {
  /** Partitions whose initialization has been requested from the share coordinator. */
  readonly initializing: TopicStatesById;
  readonly initialized: TopicStatesById;
  /** Ids of topics whose offsets are being deleted. */
  readonly deleting: ReadonlySet<string>;
}

/** Partitions with state, by topic id. */
type TopicStatesById = ReadonlyMap<string, TopicState>;

interface TopicState {
  readonly name: string;
  readonly partitions: ReadonlySet<number>;
}

export const EMPTY_PARTITION_STATES: SharePartitionStates = {
  initializing: new Map(),
  initialized: new Map(),
  deleting: new Set(),
};

/** Stands for the name of a topic that no longer exists. */
const UNKNOWN_TOPIC_NAME = '<UNKNOWN>';

export function toSharePartitionStates(
  value: ShareGroupStatePartitionMetadataValue,
): SharePartitionStates {
  return {
    initializing: indexByTopicId(value.initializingTopics),
    initialized: indexByTopicId(value.initializedTopics),
    deleting: new Set(value.deletingTopics.map(({ topicId }) => topicId)),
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
    initializingTopics: toTopicList(states.initializing),
    initializedTopics: toTopicList(states.initialized),
    deletingTopics: [...states.deleting].map((topicId) => ({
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
  const initializingTopics = addPartitions(topics, states.initializing, partitions);
  return {
    ...states,
    initializing: initializingTopics,
    deleting: new Set([...states.deleting].filter((topicId) => !initializingTopics.has(topicId))),
  };
}

export function withInitializedPartitions(
  topics: TopicLookup,
  states: SharePartitionStates,
  partitions: PartitionsByTopicId,
): SharePartitionStates {
  const initializedTopics = addPartitions(topics, states.initialized, partitions);
  return {
    ...states,
    initialized: initializedTopics,
    initializing: removePartitions(states.initializing, partitions),
  };
}

/** The states after the initialization of these partitions has failed. */
export function withoutInitializingPartitions(
  states: SharePartitionStates,
  partitions: PartitionsByTopicId,
): SharePartitionStates {
  return { ...states, initializing: removePartitions(states.initializing, partitions) };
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
  const { initializing, initialized, deleting } = states;
  const dropDeletedTopics = (topicStates: TopicStatesById): TopicStatesById =>
    new Map([...topicStates].filter(([topicId]) => !topicIds.has(topicId)));

  const nextStates = {
    initializing: dropDeletedTopics(initializing),
    initialized: dropDeletedTopics(initialized),
    deleting: new Set([...deleting].filter((topicId) => !topicIds.has(topicId))),
  };

  const isUnchanged =
    nextStates.initializing.size === initializing.size &&
    nextStates.initialized.size === initialized.size &&
    nextStates.deleting.size === deleting.size;
  return isUnchanged ? states : nextStates;
}

export function toPartitionsByTopicId(states: TopicStatesById): PartitionsByTopicId {
  return new Map([...states].map(([topicId, { partitions }]) => [topicId, partitions]));
}
