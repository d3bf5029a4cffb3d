/**
 * A topology combined with the existing topics: the number of tasks of each subtopology, and the internal topics that have to be
 * created. There are no tasks until all topics exist with the right numbers of partitions.
 */
import { firstNames } from '../../../basics/shortened.ts';
import { ErrorCode } from '../../../wire/generated/errors.ts';
import { sortLikeJavaHashMap } from '../../../wire/java-hash.ts';
import type { Topics } from '../../topics.ts';
import { type Refusal, isRefusal } from '../refusal.ts';
import type { InternalTopic } from '../streams-input.ts';
import { partitionCounts } from './partition-counts.ts';
import { type MemberStatus, Status } from './status.ts';
import { type Subtopology, type Topology, requiredTopics, sourcesOf } from './topology.ts';

export interface ConfiguredSubtopology extends Subtopology {
  readonly tasks: number;
}

export interface ConfiguredTopology {
  readonly epoch: number;
  /** Subtopologies by id, sorted. Undefined while source topics are missing or numbers of partitions do not match. */
  readonly subtopologies: ReadonlyMap<string, ConfiguredSubtopology> | undefined;
  readonly toCreate: readonly InternalTopic[];
  /** Why there are no tasks yet; undefined if there are tasks. */
  readonly problem: MemberStatus | undefined;
}

/** The error for topologies that Apache Kafka fails to handle. */
const UNFORESEEN: Refusal = { error: ErrorCode.UNKNOWN_SERVER_ERROR, message: null };

export function configuredTopology(topology: Topology, topics: Topics): ConfiguredTopology | Refusal {
  const { epoch } = topology;
  const all = [...topology.subtopologies.values()];
  if (all.some(copartitionsUnknown)) return UNFORESEEN;
  const without = (problem: MemberStatus): ConfiguredTopology => ({ epoch, subtopologies: undefined, toCreate: [], problem });
  const missing = new Set(all.flatMap(({ sourceTopics }) => sourceTopics).filter((name) => topics.named(name) === undefined));
  if (missing.size > 0) {
    const statusDetail = `Source topics ${summary([...missing].sort())} are missing.`;
    return without({ statusCode: Status.MISSING_SOURCE_TOPICS, statusDetail });
  }
  const counts = partitionCounts(topology, topics);
  if ('statusCode' in counts) return without(counts);
  if (isRefusal(counts)) return counts;
  const internal = (topic: InternalTopic): InternalTopic => ({
    ...topic,
    partitions: topic.partitions === 0 ? (counts.get(topic.name) ?? 0) : topic.partitions,
  });
  const subtopologies = new Map<string, ConfiguredSubtopology>();
  for (const one of all.sort((a, b) => (a.subtopologyId < b.subtopologyId ? -1 : 1))) {
    subtopologies.set(one.subtopologyId, {
      ...one,
      tasks: Math.max(...sourcesOf(one).map((name) => topics.named(name)?.partitions ?? counts.get(name) ?? 0)),
      repartitionSourceTopics: one.repartitionSourceTopics.map(internal),
      stateChangelogTopics: one.stateChangelogTopics.map(internal),
    });
  }
  const ofSubtopologies = [...subtopologies.values()].flatMap((one) => [
    ...one.repartitionSourceTopics,
    ...one.stateChangelogTopics,
  ]);
  const wanted = new Map(ofSubtopologies.map((topic) => [topic.name, topic]));
  for (const { partitions } of wanted.values()) if (partitions < 1) return UNFORESEEN;
  const mismatch = mismatchOf(topology, wanted, topics);
  if (mismatch !== undefined) return without(mismatch);
  const toCreate = sortLikeJavaHashMap([...wanted.values()], ({ name }) => name).filter(
    ({ name }) => topics.named(name) === undefined,
  );
  const problem: MemberStatus | undefined =
    toCreate.length === 0
      ? undefined
      : {
          statusCode: Status.MISSING_INTERNAL_TOPICS,
          statusDetail: `Internal topics are missing: ${summary(toCreate.map(({ name }) => name))}`,
        };
  return { epoch, subtopologies, toCreate, problem };
}

function copartitionsUnknown({ copartitionGroups, sourceTopics, repartitionSourceTopics }: Subtopology): boolean {
  return copartitionGroups.some(
    (group) =>
      group.sourceTopics.some((at) => sourceTopics[at] === undefined) ||
      group.repartitionSourceTopics.some((at) => repartitionSourceTopics[at] === undefined),
  );
}

function mismatchOf(topology: Topology, wanted: ReadonlyMap<string, InternalTopic>, topics: Topics): MemberStatus | undefined {
  for (const name of sortLikeJavaHashMap([...requiredTopics(topology)], (topic) => topic)) {
    const expected = wanted.get(name)?.partitions;
    const found = topics.named(name)?.partitions;
    if (expected === undefined || found === undefined || expected === found) continue;
    const statusDetail = `Existing topic ${name} has different number of partitions: expected ${expected}, found ${found}`;
    return { statusCode: Status.INCORRECTLY_PARTITIONED_TOPICS, statusDetail };
  }
  return undefined;
}

const MOST_NAMED = 3;

const summary = (names: readonly string[]): string => firstNames(names, MOST_NAMED, 'additional topics');
