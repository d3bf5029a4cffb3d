/**
 * Logs when partitions lose or regain their leader or in-sync replicas. One delayed message covers
 * all partitions. Also warns of internal topics with one replica.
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

const MESSAGES_BY_PROBLEM = {
  offline: {
    formatWarning: (partitionsText: string) =>
      `${partitionsText} without a leader: start the brokers that host their replicas, or see blumfeld topic describe`,
    recoveryMessage: 'every partition with a replica here has a leader again',
  },
  underMinIsr: {
    formatWarning: (partitionsText: string) =>
      `${partitionsText} with fewer in-sync replicas than min.insync.replicas: writes with acks=all fail`,
    recoveryMessage: 'every partition that this broker leads has min.insync.replicas again',
  },
  underReplicated: {
    formatWarning: (partitionsText: string) => `${partitionsText} with out-of-sync replicas`,
    recoveryMessage: 'every replica of the partitions that this broker leads is in sync again',
  },
} as const;

type ReplicaProblem = keyof typeof MESSAGES_BY_PROBLEM;
const PROBLEM_KINDS = Object.keys(MESSAGES_BY_PROBLEM) as ReplicaProblem[];

const LOG_DELAY_MS = 1000;
const MAX_LISTED_PARTITIONS = 3;
/**
 * From this number of brokers on, an internal topic with one replica causes a warning, since such a
 * cluster is meant to survive the loss of a broker.
 */
const MIN_BROKERS_FOR_REDUNDANCY = 3;

export interface ReplicaWatchOptions {
  readonly clock: Clock;
  readonly metadata: Pick<Metadata, 'image' | 'nodeId' | 'onChange'>;
  readonly configs: BrokerConfigs;
  readonly log: Logger;
}

export function startLoggingReplicaHealth({
  clock,
  metadata,
  configs,
  log,
}: ReplicaWatchOptions): () => void {
  const { image, nodeId } = metadata;
  /**
   * The affected partitions for each kind of trouble, with the brokers whose replicas are missing.
   */
  const partitionsByProblem = new Map(
    PROBLEM_KINDS.map((kind) => [kind, new Map<string, readonly number[]>()]),
  );
  const loggedNamesByProblem = new Map<ReplicaProblem, ReadonlySet<string>>(
    PROBLEM_KINDS.map((kind) => [kind, new Set()]),
  );
  let timer: Timer | undefined;
  let isStopped = false;

  const checkPartition = (
    { name }: TopicImage,
    partition: PartitionImage,
    isDeleted: boolean,
  ): void => {
    const problems = isDeleted ? {} : findProblems(name, partition);
    for (const [kind, partitions] of partitionsByProblem) {
      const key = formatPartitionName(name, partition.index);
      const missingReplicaIds = problems[kind];
      if (missingReplicaIds === undefined) partitions.delete(key);
      else partitions.set(key, missingReplicaIds);
    }
  };

  const findProblems = (
    topic: string,
    { leader, replicas, isr }: PartitionImage,
  ): Partial<Record<ReplicaProblem, readonly number[]>> => {
    // An offline partition lists no missing brokers, because that list can change without a change
    // of the partition, and would become stale.
    if (leader === NO_LEADER) return replicas.includes(nodeId) ? { offline: [] } : {};
    if (leader !== nodeId || isr.length >= replicas.length) return {};

    const missingReplicaIds = replicas.filter((id) => !isr.includes(id));
    const minIsr = Math.min(
      resolveTopicLogConfig(image, nodeId, configs, topic).minInsyncReplicas,
      replicas.length,
    );
    return isr.length < minIsr
      ? { underMinIsr: missingReplicaIds, underReplicated: missingReplicaIds }
      : { underReplicated: missingReplicaIds };
  };

  const logChanges = (): void => {
    // After startup, partitions may have no leader until this broker is unfenced.
    if (!isBrokerActive(image.brokers.get(nodeId))) {
      timer = clock.after(LOG_DELAY_MS, logChanges);
      return;
    }
    timer = undefined;

    for (const [kind, partitions] of partitionsByProblem) {
      const previousNames = loggedNamesByProblem.get(kind) ?? new Set();
      const names = [...partitions.keys()];
      if (names.length === 0 && previousNames.size > 0) {
        log.warn(MESSAGES_BY_PROBLEM[kind].recoveryMessage);
      } else if (names.some((name) => !previousNames.has(name))) {
        log.warn(MESSAGES_BY_PROBLEM[kind].formatWarning(formatPartitions(partitions)));
      }
      loggedNamesByProblem.set(kind, new Set(names));
    }
  };

  /**
   * The internal topics that have not been checked for single replicas yet. Each is checked only
   * once, since the number of replicas rarely changes.
   */
  const uncheckedTopics = new Set(INTERNAL_TOPICS);
  const checkInternalTopics = (): void => {
    if (image.brokers.size < MIN_BROKERS_FOR_REDUNDANCY) return;

    for (const name of uncheckedTopics) {
      const partitions = [...(image.topicsByName.get(name)?.partitions.values() ?? [])];
      if (partitions.length > 0) uncheckedTopics.delete(name);
      if (partitions.some(({ replicas }) => replicas.length === 1)) {
        log.warn(formatSingleReplicaWarning(name, image.brokers.size));
      }
    }
  };

  checkInternalTopics();
  metadata.onChange((changes) => {
    checkInternalTopics();

    for (const change of changes) {
      if (!('topic' in change)) continue;
      const partitions =
        'partition' in change ? [change.partition] : change.topic.partitions.values();
      for (const partition of partitions) {
        checkPartition(change.topic, partition, change.kind === 'topicDeleted');
      }
    }

    const hasUnloggedChanges = [...partitionsByProblem].some(
      ([kind, partitions]) => !hasSameNames(partitions, loggedNamesByProblem.get(kind)),
    );
    if (hasUnloggedChanges && !isStopped) timer ??= clock.after(LOG_DELAY_MS, logChanges);
  });

  return () => {
    isStopped = true;
    timer?.cancel();
  };
}

const formatSingleReplicaWarning = (topic: string, brokerCount: number): string =>
  `${topic} has partitions with one replica in a cluster of ${brokerCount} brokers: their groups or transactions stop while one broker is down, and are lost with its disk; give them three replicas with Apache Kafka's kafka-reassign-partitions.sh`;

function hasSameNames(
  partitions: ReadonlyMap<string, unknown>,
  loggedNames: ReadonlySet<string> = new Set(),
): boolean {
  return (
    partitions.size === loggedNames.size &&
    [...partitions.keys()].every((name) => loggedNames.has(name))
  );
}

/** The message for writes that are blocked because both replicas and the controller have failed. */
export const formatBlockedWritesWarning = (
  missingReplicasByPartition: ReadonlyMap<string, readonly number[]>,
): string =>
  `writes with acks=all wait for failed replicas: ${formatPartitions(missingReplicasByPartition)}; only a controller can remove these from the in-sync sets, and none responds: start the controller`;

/** Example: 7 partitions (orders-0, orders-1, orders-2 and 4 more; missing: broker 2). */
function formatPartitions(partitions: ReadonlyMap<string, readonly number[]>): string {
  const names = [...partitions.keys()];
  const brokers = [...new Set([...partitions.values()].flat())].sort((a, b) => a - b);

  const missingText =
    brokers.length === 0
      ? ''
      : `; missing: ${pluralize(brokers.length, 'broker')} ${brokers.join(', ')}`;
  const countText = formatCountWithNoun(names.length, 'partition');
  return `${countText} (${formatTruncatedList(names, MAX_LISTED_PARTITIONS)}${missingText})`;
}
