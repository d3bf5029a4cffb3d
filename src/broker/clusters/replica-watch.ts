/**
 * Logs when partitions lose or regain their leader or in-sync replicas. One delayed message covers all partitions. Also warns of
 * internal topics with one replica.
 */
import { formatCountWithNoun, pluralize } from '../../basics/plural.ts';
import { formatTruncatedList } from '../../basics/shortened.ts';
import type { Metadata } from '../../host/metadata/controller.ts';
import { resolveTopicLogConfig } from '../../host/metadata/topic-log-config.ts';
import { isBrokerActive } from '../../machine/metadata/broker-image.ts';
import type { PartitionImage, TopicImage } from '../../machine/metadata/topic-image.ts';
import { INTERNAL_TOPICS, formatPartitionName } from '../../wire/topic-name.ts';
import type { BrokerConfigs } from '../../config/reader.ts';
import type { Clock, Timer } from '../../world/clock.ts';
import type { Logger } from '../../server/logger.ts';
import { NO_LEADER } from '../../wire/special-values.ts';

const TROUBLES = {
  offline: {
    begins: (what: string) =>
      `${what} without a leader: start the brokers that host their replicas, or see blumfeld topic describe`,
    ends: 'every partition with a replica here has a leader again',
  },
  underMinIsr: {
    begins: (what: string) => `${what} with fewer in-sync replicas than min.insync.replicas: writes with acks=all fail`,
    ends: 'every partition that this broker leads has min.insync.replicas again',
  },
  underReplicated: {
    begins: (what: string) => `${what} with out-of-sync replicas`,
    ends: 'every replica of the partitions that this broker leads is in sync again',
  },
} as const;
type Trouble = keyof typeof TROUBLES;
const KINDS = Object.keys(TROUBLES) as Trouble[];

const PAUSE_MS = 1000;
const NAMED = 3;
/** A cluster with this many brokers is meant to survive the loss of one. */
const SAFE_BROKERS = 3;

export interface ReplicaWatchOptions {
  readonly clock: Clock;
  readonly metadata: Pick<Metadata, 'image' | 'nodeId' | 'onChange'>;
  readonly configs: BrokerConfigs;
  readonly log: Logger;
}

export function watchReplicas({ clock, metadata, configs, log }: ReplicaWatchOptions): () => void {
  const { image, nodeId } = metadata;
  /** The affected partitions for each kind of trouble, with the brokers whose replicas are missing. */
  const now = new Map(KINDS.map((kind) => [kind, new Map<string, readonly number[]>()]));
  const said = new Map<Trouble, ReadonlySet<string>>(KINDS.map((kind) => [kind, new Set()]));
  let timer: Timer | undefined;
  let isOver = false;

  const look = ({ name }: TopicImage, partition: PartitionImage, isDeleted: boolean): void => {
    const found = isDeleted ? {} : troubleOf(name, partition);
    for (const [kind, partitions] of now) {
      const key = formatPartitionName(name, partition.index);
      const missing = found[kind];
      if (missing === undefined) partitions.delete(key);
      else partitions.set(key, missing);
    }
  };

  const troubleOf = (topic: string, { leader, replicas, isr }: PartitionImage): Partial<Record<Trouble, readonly number[]>> => {
    // Which brokers are missing changes without a change of the partition.
    if (leader === NO_LEADER) return replicas.includes(nodeId) ? { offline: [] } : {};
    if (leader !== nodeId || isr.length >= replicas.length) return {};
    const missing = replicas.filter((id) => !isr.includes(id));
    const least = Math.min(resolveTopicLogConfig(image, nodeId, configs, topic).minInsyncReplicas, replicas.length);
    return isr.length < least ? { underMinIsr: missing, underReplicated: missing } : { underReplicated: missing };
  };

  const say = (): void => {
    // After startup, partitions may have no leader until this broker is unfenced.
    timer = isBrokerActive(image.brokers.get(nodeId)) ? undefined : clock.after(PAUSE_MS, say);
    if (timer !== undefined) return;
    for (const [kind, partitions] of now) {
      const before = said.get(kind) ?? new Set();
      const names = [...partitions.keys()];
      if (names.length === 0 && before.size > 0) log.warn(TROUBLES[kind].ends);
      else if (names.some((name) => !before.has(name))) log.warn(TROUBLES[kind].begins(described(partitions)));
      said.set(kind, new Set(names));
    }
  };

  /** The number of replicas rarely changes, so each topic is checked once. */
  const unchecked = new Set(INTERNAL_TOPICS);
  const checkInternalTopics = (): void => {
    if (image.brokers.size < SAFE_BROKERS) return;
    for (const name of unchecked) {
      const partitions = [...(image.topicsByName.get(name)?.partitions.values() ?? [])];
      if (partitions.length > 0) unchecked.delete(name);
      if (partitions.some(({ replicas }) => replicas.length === 1)) log.warn(withOneReplica(name, image.brokers.size));
    }
  };

  checkInternalTopics();
  metadata.onChange((changes) => {
    checkInternalTopics();
    for (const change of changes) {
      if (!('topic' in change)) continue;
      const partitions = 'partition' in change ? [change.partition] : change.topic.partitions.values();
      for (const partition of partitions) look(change.topic, partition, change.kind === 'topicDeleted');
    }
    const isNews = [...now].some(([kind, partitions]) => !sameNames(partitions, said.get(kind)));
    if (isNews && !isOver) timer ??= clock.after(PAUSE_MS, say);
  });
  return () => {
    isOver = true;
    timer?.cancel();
  };
}

const withOneReplica = (topic: string, brokers: number): string =>
  `${topic} has partitions with one replica in a cluster of ${brokers} brokers: their groups or transactions stop while one broker is down, and are lost with its disk; give them three replicas with Apache Kafka's kafka-reassign-partitions.sh`;

function sameNames(partitions: ReadonlyMap<string, unknown>, said: ReadonlySet<string> = new Set()): boolean {
  return partitions.size === said.size && [...partitions.keys()].every((name) => said.has(name));
}

/** The message for writes that are blocked because both replicas and the controller have failed. */
export const waitingForController = (missing: ReadonlyMap<string, readonly number[]>): string =>
  `writes with acks=all wait for failed replicas: ${described(missing)}; only a controller can remove these from the in-sync sets, and none responds: start the controller`;

/** Example: 7 partitions (orders-0, orders-1, orders-2 and 4 more; missing: broker 2). */
function described(partitions: ReadonlyMap<string, readonly number[]>): string {
  const names = [...partitions.keys()];
  const brokers = [...new Set([...partitions.values()].flat())].sort((a, b) => a - b);
  const missing = brokers.length === 0 ? '' : `; missing: ${pluralize(brokers.length, 'broker')} ${brokers.join(', ')}`;
  const count = formatCountWithNoun(names.length, 'partition');
  return `${count} (${formatTruncatedList(names, NAMED)}${missing})`;
}
