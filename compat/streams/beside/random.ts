/**
 * Runs random streams groups on both brokers. Members with random topologies join, send heartbeats, leave and return. Some
 * heartbeats lack the member's tasks or contain an old epoch. Reports the first response that differs, with its request.
 */
import { randomOf } from '../../../test/support/property.ts';
import { sortLikeJavaHashMap } from '../../../src/wire/java-hash.ts';
import type { StreamsGroupHeartbeatRequestDraft } from '../../../src/wire/generated/streams-group-heartbeat.ts';
import type { Beside, BesideThread } from './threads.ts';

type Topology = StreamsGroupHeartbeatRequestDraft['topology'] & {};
type Subtopology = Topology['subtopologies'][number];
type Request = Partial<StreamsGroupHeartbeatRequestDraft>;

/** The source topics and their number of partitions. The topic `absent` is never created. */
export const SOURCES: Readonly<Record<string, number>> = { one: 1, two: 2, three: 3, 'three-too': 3 };

const MISSING_SOURCE_TOPICS = 1;
const INCORRECTLY_PARTITIONED_TOPICS = 2;
const MISSING_INTERNAL_TOPICS = 3;

export interface Histories {
  readonly groups: number;
  readonly steps: number;
  thread(groupId: string, memberId: string, own: Request): BesideThread;
  /** Waits until both brokers know the topics. */
  awaitTopics(...names: readonly string[]): Promise<void>;
}

/**
 * Returns whether two ids are in the same bucket of a Java HashMap, which returns such ids in the order of their insertion. If
 * two members of a process have equally many tasks, this order determines which of them gets the next task. In Apache Kafka, it
 * depends on members that have left the group before.
 */
function shareBucket(a: string, b: string): boolean {
  const firstOf = (...ids: readonly string[]) => sortLikeJavaHashMap(ids, (id) => id)[0];
  return firstOf(a, b) !== firstOf(b, a);
}

export async function playHistories(beside: Beside, seed: number, histories: Histories): Promise<void> {
  const random = randomOf(seed);
  const below = (bound: number): number => Math.floor(random() * bound);
  const pick = <T>(items: readonly T[]): T => items[below(items.length)] as T;

  function topologyOf(groupId: string): Topology {
    const count = 1 + below(3);
    const sources = [...Object.keys(SOURCES), ...(below(6) === 0 ? ['absent'] : [])];
    const internal = (name: string, partitions = 0) => ({ name, partitions, replicationFactor: 0, topicConfigs: [] });
    const subtopologies = Array.from({ length: count }, (_, at): Subtopology => {
      const reads = at > 0 && below(2) === 0 ? [internal(`${groupId}-r${at}`, below(5) === 0 ? 1 + below(3) : 0)] : [];
      const sourceTopics = reads.length > 0 && below(2) === 0 ? [] : [...new Set([pick(sources), pick(sources)])].sort();
      const joins = below(3) === 0 && sourceTopics.length + reads.length > 1;
      return {
        subtopologyId: String(at),
        sourceTopics,
        sourceTopicRegex: [],
        stateChangelogTopics: below(2) === 0 ? [internal(`${groupId}-c${at}`)] : [],
        // Earlier nodes in the topology write to these topics, so that every node can be reached.
        repartitionSinkTopics: [],
        repartitionSourceTopics: reads,
        copartitionGroups: joins
          ? [
              {
                sourceTopics: sourceTopics.map((_name, index) => index),
                sourceTopicRegex: [],
                repartitionSourceTopics: reads.map(() => 0),
              },
            ]
          : [],
      };
    });
    const sinksOf = (at: number) => (subtopologies[at + 1]?.repartitionSourceTopics ?? []).map(({ name }) => name);
    return { epoch: 0, subtopologies: subtopologies.map((one, at) => ({ ...one, repartitionSinkTopics: sinksOf(at) })) };
  }

  for (let number = 0; number < histories.groups; number++) {
    const groupId = `random-${seed}-${number}`;
    const topology = topologyOf(groupId);
    const places: (BesideThread | undefined)[] = [undefined, undefined, undefined, undefined];
    let names = 0;
    /** The ids of all members by their process, including members that have left. */
    const admitted = new Map<string, string[]>();
    const newMemberId = (processId: string): string => {
      for (;;) {
        const memberId = `${groupId}-${names++}-${below(1000)}`;
        if (admitted.get(processId)?.some((other) => shareBucket(memberId, other)) !== true) return memberId;
      }
    };
    // True if the group has tasks. Apache Kafka fails if a member has an endpoint but no tasks.
    let hasTasks = false;
    for (let step = 0; step < histories.steps; step++) {
      const at = below(places.length);
      let thread = places[at];
      let answers;
      if (thread === undefined) {
        const processId = `p${at % 3}`;
        const own = {
          processId,
          topology,
          ...(at === 0 ? { instanceId: 'i' } : {}),
          ...(at === 1 && hasTasks ? ENDPOINT : {}),
        };
        thread = histories.thread(groupId, newMemberId(processId), own);
        answers = await thread.beat(`${groupId}, step ${step}`);
        if (answers[0].errorCode === 0) {
          places[at] = thread;
          admitted.set(processId, [...(admitted.get(processId) ?? []), thread.memberId]);
        }
      } else {
        const act = below(12);
        let leaves: number | undefined;
        if (act === 0) leaves = -1;
        else if (act === 1 && at === 0) leaves = -2;
        const memberEpoch = act === 2 ? 1 + below(9) : leaves;
        const more: Request = memberEpoch === undefined ? {} : { memberEpoch };
        const acknowledges = act > 4;
        answers = await thread.beat(`${groupId}, step ${step}`, more, acknowledges, below(4) === 0 ? 0 : 1);
        const isOut = leaves !== undefined || answers[0].errorCode !== 0;
        // After a rejection, the member joins again with a new id. Its old session still exists, so its instance id remains in
        // use.
        if (isOut && at !== 0) places[at] = undefined;
        if (leaves !== undefined && at === 0) places[at] = undefined;
      }
      const codes = answers[0].status?.map(({ statusCode }) => statusCode) ?? [];
      hasTasks ||= answers[0].memberEpoch > 0 && !codes.some((code) => WITHOUT_TASKS.has(code));
      if (!codes.includes(MISSING_INTERNAL_TOPICS)) continue;
      const internal = topology.subtopologies.flatMap((one) => [...one.repartitionSourceTopics, ...one.stateChangelogTopics]);
      await histories.awaitTopics(...internal.map(({ name }) => name));
    }
    await beside.ask(`${groupId}, described`, 'streamsGroupDescribe', { groupIds: [groupId] } as never, 1);
  }
}

const WITHOUT_TASKS: ReadonlySet<number> = new Set([MISSING_SOURCE_TOPICS, INCORRECTLY_PARTITIONED_TOPICS]);
const ENDPOINT: Request = { userEndpoint: { host: 'h', port: 1 } };
