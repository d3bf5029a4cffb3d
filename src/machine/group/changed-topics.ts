/**
 * Finds which of a group's topics a metadata change affects, even if it changes thousands of
 * topics. The machines of all partitions get the same `TopicsChange`, so they share one index of
 * it.
 */
import type { TopicsChange } from '../machine.ts';
import type { TopicOffsets } from './stored-offsets.ts';
import type { TopicNames } from './topic-names.ts';

const indexByChange = new WeakMap<TopicsChange, ReturnType<typeof buildIndex>>();

function buildIndex({
  deletedTopics,
  createdOrExpandedTopics,
  reassignedTopics = [],
}: TopicsChange) {
  const changedTopics = [...deletedTopics, ...createdOrExpandedTopics, ...reassignedTopics];
  return {
    changedNames: new Set(changedTopics.map(({ name }) => name)),
    // A list for each name, because one change may delete several topics of the same name.
    deletionsByName: Map.groupBy(deletedTopics.entries(), ([, { name }]) => name),
  };
}

const getIndex = (change: TopicsChange) =>
  indexByChange.getOrInsertComputed(change, () => buildIndex(change));

export const getChangedTopicNames = (change: TopicsChange): TopicNames =>
  getIndex(change).changedNames;

/** Returns the deleted topics for which a group has offsets, in the order of the change. */
export function selectDeletedTopics(
  change: TopicsChange,
  offsets: TopicOffsets,
): TopicsChange['deletedTopics'] {
  const { deletedTopics } = change;
  if (deletedTopics.length <= offsets.size) {
    return deletedTopics.filter(({ name }) => offsets.has(name));
  }

  const { deletionsByName } = getIndex(change);
  return [...offsets.keys()]
    .flatMap((name) => deletionsByName.get(name) ?? [])
    .sort(([a], [b]) => a - b)
    .map(([, topic]) => topic);
}
