/**
 * Numbers of partitions of a topology's internal topics. If the application does not set the number for a repartition topic, the
 * topic has as many partitions as the largest topic that its writers read. Topics that are joined need the same number. A
 * changelog has one partition per task.
 */
import { ErrorCode } from '../../../wire/generated/errors.ts';
import { sortLikeJavaHashMap } from '../../../wire/java-hash.ts';
import type { Topics } from '../../topics.ts';
import type { Refusal } from '../refusal.ts';
import { type MemberStatus, Status } from './status.ts';
import { type Subtopology, type Topology, sourcesOf } from './topology.ts';

/**
 * A status means that the group has no tasks until its topics change. A refusal means that this topology can never have tasks.
 */
export type TopologyFault = MemberStatus | Refusal;

type Counts = Map<string, number>;
type CountOf = (topic: string) => number;

export function partitionCounts({ subtopologies }: Topology, topics: Topics): ReadonlyMap<string, number> | TopologyFault {
  const all = [...subtopologies.values()];
  const counts = ofRepartitionTopics(all, topics);
  if (!(counts instanceof Map)) return counts;
  const countOf: CountOf = (topic) => topics.named(topic)?.partitions ?? counts.get(topic) ?? 0;
  const fault = copartition(all, counts, countOf);
  if (fault !== undefined) return fault;
  const changelogs: [string, number][] = [];
  for (const one of all) {
    const sources = sourcesOf(one);
    if (sources.length === 0) return invalidTopology(`No source topics found for subtopology ${one.subtopologyId}`);
    const most = Math.max(...sources.map(countOf));
    for (const { name } of one.stateChangelogTopics) changelogs.push([name, most]);
  }
  for (const [name, count] of changelogs) counts.set(name, count);
  return counts;
}

const invalidTopology = (message: string): Refusal => ({ error: ErrorCode.STREAMS_INVALID_TOPOLOGY, message });
const incorrect = (statusDetail: string): MemberStatus => ({
  statusCode: Status.INCORRECTLY_PARTITIONED_TOPICS,
  statusDetail,
});

const NOT_COMPUTED = 'Failed to compute number of partitions for all repartition topics';

function ofRepartitionTopics(all: readonly Subtopology[], topics: Topics): Counts | Refusal {
  const counts: Counts = new Map();
  for (const { repartitionSourceTopics } of all) {
    for (const { name, partitions } of repartitionSourceTopics) if (partitions !== 0) counts.set(name, partitions);
  }
  // The number of one topic may depend on another number that is not known yet, so this repeats until all are known.
  for (let isDone = false; !isDone; ) {
    isDone = true;
    let progresses = false;
    for (const one of all) {
      for (const sink of one.repartitionSinkTopics) {
        if (counts.has(sink)) continue;
        const known = [
          ...one.repartitionSourceTopics.map(({ name }) => counts.get(name)),
          ...one.sourceTopics.map((name) => topics.named(name)?.partitions),
        ].filter((count) => count !== undefined);
        if (known.length === 0) isDone = false;
        else {
          counts.set(sink, Math.max(...known));
          progresses = true;
        }
      }
    }
    if (!isDone && !progresses) {
      return invalidTopology(`${NOT_COMPUTED}. There may be loops in the topology that cannot be resolved.`);
    }
  }
  if (all.some(({ repartitionSourceTopics }) => repartitionSourceTopics.some(({ name }) => !counts.has(name)))) {
    return invalidTopology(`${NOT_COMPUTED}, because a repartition source topic is never used as a sink topic.`);
  }
  return counts;
}

function copartition(all: readonly Subtopology[], counts: Counts, countOf: CountOf): TopologyFault | undefined {
  const repartition = all.flatMap(({ repartitionSourceTopics }) => repartitionSourceTopics);
  const internal = new Set(repartition.map(({ name }) => name));
  const fixed = new Set(repartition.filter(({ partitions }) => partitions !== 0).map(({ name }) => name));
  for (const one of all) {
    for (const names of copartitionGroupsOf(one)) {
      if (names.size === 0) continue;
      const adjustable = sortLikeJavaHashMap(
        [...names].filter((name) => internal.has(name)),
        (name) => name,
      );
      const given = [...names].filter((name) => !internal.has(name));
      const count = commonCount(given, adjustable, fixed, countOf);
      if (typeof count !== 'number') return count;
      const before = new Map(adjustable.map((name) => [name, countOf(name)]));
      for (const [name, own] of before) {
        counts.set(name, count);
        if (fixed.has(name) && own !== count) {
          const text = `Number of partitions [${own}] of repartition topic [${name}] doesn't match number of partitions`;
          return incorrect(`${text} [${count}] of the source topic.`);
        }
      }
    }
  }
  return undefined;
}

/** Names of topics that are joined partition by partition. */
function copartitionGroupsOf(one: Subtopology): ReadonlySet<string>[] {
  return one.copartitionGroups.map((group) => {
    const names = [
      ...group.sourceTopics.map((at) => one.sourceTopics[at]),
      ...group.repartitionSourceTopics.map((at) => one.repartitionSourceTopics[at]?.name),
    ];
    return new Set(names.filter((name) => name !== undefined));
  });
}

/**
 * The number of partitions that joined topics must have. The application's own topics decide, then repartition topics whose
 * number the application sets, then the largest topic.
 */
function commonCount(
  given: readonly string[],
  adjustable: readonly string[],
  fixed: ReadonlySet<string>,
  countOf: CountOf,
): number | TopologyFault {
  const deciding = given.length > 0 ? given : [...fixed];
  const [first] = deciding;
  if (first !== undefined) {
    const count = countOf(first);
    if (deciding.every((name) => countOf(name) === count)) return count;
    const listed = [...(given.length > 0 ? given : adjustable)].sort().map((name) => `${name}=${countOf(name)}`);
    return incorrect(`Following topics do not have the same number of partitions: [{${listed.join(', ')}}]`);
  }
  const most = Math.max(...adjustable.map(countOf));
  if (most > 0) return most;
  return invalidTopology(`All topics in the copartition group had undefined partition number: [${adjustable.join(', ')}]`);
}
