/**
 * Sets of the topic names to which a member subscribes. There may be a hundred thousand names, so a
 * large set is cached for its list: the request, the record and the member then share one set.
 */
import type { TopicLookup } from '../topics.ts';

export type TopicNames = ReadonlySet<string>;

/** A set with more names than this counts as large, and is cached in `largeSetsByList`. */
const LARGE_SET_THRESHOLD = 10_000;

const largeSetsByList = new WeakMap<readonly string[], TopicNames>();

export function isLargeSet(names: TopicNames): boolean {
  return names.size > LARGE_SET_THRESHOLD;
}

export function toTopicNameSet(list: readonly string[]): TopicNames {
  const cachedSet = list.length > LARGE_SET_THRESHOLD ? largeSetsByList.get(list) : undefined;
  return cachedSet ?? cacheIfLarge(list, new Set(list));
}

/** The sorted names, as records contain them. */
export function toSortedTopicNames(names: TopicNames): string[] {
  const list = [...names].sort();
  cacheIfLarge(list, names);
  return list;
}

function cacheIfLarge(list: readonly string[], names: TopicNames): TopicNames {
  if (isLargeSet(names)) largeSetsByList.set(list, names);
  return names;
}

export function areTopicNamesEqual(a: TopicNames, b: TopicNames): boolean {
  if (a === b) return true;
  if (a.size !== b.size) return false;
  for (const name of a) {
    if (!b.has(name)) return false;
  }
  return true;
}

/** A set of names, or a map with names as its keys. */
type NameCollection = Pick<TopicNames, 'size' | 'has'> & { keys(): Iterable<string> };

/**
 * Whether a name is in both collections. Goes through the smaller one, since either may have
 * thousands of names.
 */
export function haveCommonName(a: NameCollection, b: NameCollection): boolean {
  if (a.size > b.size) return haveCommonName(b, a);
  for (const name of a.keys()) {
    if (b.has(name)) return true;
  }
  return false;
}

/** Ids of the topics that exist. */
export function resolveTopicIds(
  topics: TopicLookup,
  ...nameSets: readonly TopicNames[]
): ReadonlySet<string> {
  const ids = new Set<string>();
  for (const names of nameSets) {
    for (const name of names) {
      const topic = topics.getByName(name);
      if (topic !== undefined) ids.add(topic.id);
    }
  }
  return ids;
}
