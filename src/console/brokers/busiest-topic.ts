/**
 * Finds the topic that is growing fastest, or, if none is growing, the one with the highest sum of
 * end offsets.
 */
import { useLayoutEffect, useState } from 'preact/hooks';
import type { TopicList, TopicSummary } from '../../control/operations/topics.ts';
import { isExternalCluster } from '../served-as.ts';
import { usePolledResource } from '../polled-resource.ts';

const POLL_INTERVAL_MS = 1000;
/**
 * The number of topic lists after which the choice is final, so that the page does not change while
 * the user reads it. An external cluster gets fewer polls, because a large cluster takes seconds to
 * list its topics.
 */
const MAX_POLLS = isExternalCluster ? 2 : 5;

interface BusiestTopicSearch {
  readonly name?: string | undefined;
  readonly remainingPolls: number;
  readonly previousTopicsByName: ReadonlyMap<string, TopicSummary>;
}

/**
 * The names of internal topics, and of those of tools such as a schema registry, begin with an
 * underscore.
 */
export const isSystemTopic = (topic: string): boolean => topic.startsWith('_');

export function useBusiestTopic(isNeeded: boolean): string | undefined {
  const [search, setSearch] = useState<BusiestTopicSearch>({
    remainingPolls: MAX_POLLS,
    previousTopicsByName: new Map(),
  });
  const { uncachedValue } = usePolledResource<TopicList>(
    isNeeded && search.remainingPolls > 0 ? 'topics' : undefined,
    POLL_INTERVAL_MS,
  );

  useLayoutEffect(() => {
    if (uncachedValue !== undefined) setSearch(applyTopicList(search, uncachedValue));
  }, [uncachedValue]);

  return search.name;
}

function applyTopicList(
  { remainingPolls, previousTopicsByName }: BusiestTopicSearch,
  { topics }: TopicList,
): BusiestTopicSearch {
  const computeOffsetGrowth = ({
    name,
    endOffsets,
    uncounted: partitionsWithoutEndOffset,
  }: TopicSummary): number => {
    const previousSummary = previousTopicsByName.get(name);
    if (previousSummary === undefined) return 0;
    // `endOffsets` is a sum over the partitions that have a leader. It also changes when a leader
    // fails or returns, which must not count as growth.
    if (previousSummary.uncounted !== partitionsWithoutEndOffset) return 0;

    return endOffsets - previousSummary.endOffsets;
  };

  const [busiestTopic] = topics
    .filter(({ name, endOffsets }) => !isSystemTopic(name) && endOffsets > 0)
    .sort((a, b) => computeOffsetGrowth(b) - computeOffsetGrowth(a) || b.endOffsets - a.endOffsets);
  const isGrowing = busiestTopic !== undefined && computeOffsetGrowth(busiestTopic) > 0;

  return {
    name: busiestTopic?.name,
    remainingPolls: isGrowing ? 0 : remainingPolls - 1,
    previousTopicsByName: new Map(topics.map((topic) => [topic.name, topic])),
  };
}
