/**
 * Prepares the topics of the target: their partitions, and the configs that matter to copied
 * records.
 */
import { formatCountWithNoun } from '../../basics/plural.ts';
import { alterConfigs, describeConfigs } from '../../admin/configs.ts';
import type { Kafka } from '../../client/kafka.ts';
import type { Topic } from '../../client/metadata.ts';
import { listOffsetsAtTimestamp, toPartitionKey } from '../../client/partition-offsets.ts';
import { createTopics, createPartitions } from '../../admin/topic-changes.ts';
import { throwOnErrorCode } from '../../client/protocol-errors.ts';
import { ConfigResourceType, ConfigSource } from '../../wire/config-resource.ts';
import { ErrorCode } from '../../wire/generated/errors.ts';
import { formatHostAndPort } from '../../basics/host-and-port.ts';
import { EARLIEST_TIMESTAMP, LATEST_TIMESTAMP } from '../../wire/list-offsets-timestamp.ts';
import { Failure, failureFromErrorCode } from '../client/failure.ts';
import { warn } from '../warn.ts';
import type { CopyRange } from './ranges.ts';

const TIMESTAMP_TYPE_CONFIG = 'message.timestamp.type';
const COPIED_CONFIG_NAMES = ['cleanup.policy', 'max.message.bytes', TIMESTAMP_TYPE_CONFIG];
const RETENTION_CONFIG = 'retention.ms';

type Configs = Readonly<Record<string, string>>;

export interface SourceAndTargetClusters {
  readonly source: Kafka;
  readonly target: Kafka;
}

/** Throws a Failure if both are the same cluster. */
export async function requireDistinctClusters({
  source,
  target,
}: SourceAndTargetClusters): Promise<void> {
  const [sourceIdentity, targetIdentity] = await Promise.all([
    fetchClusterIdentity(source),
    fetchClusterIdentity(target),
  ]);

  const isSameCluster =
    sourceIdentity.clusterId !== null &&
    sourceIdentity.clusterId === targetIdentity.clusterId &&
    sourceIdentity.brokers === targetIdentity.brokers;
  if (isSameCluster) {
    throw new Failure(
      `The source and the target are the same cluster, ${targetIdentity.brokers}; name the target with --bootstrap-server HOST:PORT`,
    );
  }
}

/**
 * Returns the brokers' addresses as well as the id, because different clusters that were started
 * from the same snapshot have the same id.
 */
async function fetchClusterIdentity(kafka: Kafka) {
  const { clusterId, brokers } = await kafka.sendToAnyBroker('metadata', {
    topics: [],
    allowAutoTopicCreation: false,
  });
  const addresses = brokers.map(formatHostAndPort).sort();
  return { clusterId, brokers: addresses.join(',') };
}

/** Records to copy, and the state of their topic in the target. */
export interface TopicCopyPlan extends CopyRange {
  /** The number of partitions in the target; 0 if it lacks the topic. */
  readonly partitionCount: number;
  /** Whether the target has the topic, with records. */
  readonly hasRecords: boolean;
}

/**
 * Returns how many partitions the target topic will have. It is grown to the source's count only if
 * it has no records.
 */
export const countPartitionsAfterCopy = ({
  topic,
  partitionCount,
  hasRecords,
}: TopicCopyPlan): number =>
  hasRecords ? partitionCount : Math.max(partitionCount, topic.partitions.length);

/**
 * Inspects the topic in the target, without changing it. Throws a Failure if the records cannot be
 * copied to it.
 */
export async function planTopicCopy(
  range: CopyRange,
  target: Kafka,
  isAppending: boolean,
): Promise<TopicCopyPlan> {
  const { topic, startOffsets } = range;
  const { name } = topic;
  const { topics } = await target.sendToAnyBroker('metadata', {
    topics: [{ name }],
    allowAutoTopicCreation: false,
  });
  const targetTopic = topics[0];
  if (targetTopic?.errorCode === ErrorCode.UNKNOWN_TOPIC_OR_PARTITION) {
    return { ...range, partitionCount: 0, hasRecords: false };
  }

  const existingPartitions = targetTopic?.partitions ?? [];
  const partitionCount = existingPartitions.length;
  const hasRecords = await topicHasRecords(name, existingPartitions, target);
  if (hasRecords && !isAppending) {
    throw new Failure(
      `Topic ${name} has records in the target already; add --append, or delete the topic in the target`,
    );
  }

  // Do not add partitions to a topic with records, because its existing keys would then hash to
  // other partitions.
  if (hasRecords && Math.max(...startOffsets.keys()) >= partitionCount) {
    const targetPartitionsText = formatCountWithNoun(partitionCount, 'partition');
    const sourcePartitionsText = formatCountWithNoun(topic.partitions.length, 'partition');
    throw new Failure(
      `Topic ${name} has records and ${targetPartitionsText} in the target, but ${sourcePartitionsText} in the source; add partitions, or delete the topic in the target`,
    );
  }

  return { ...range, partitionCount, hasRecords };
}

/**
 * Creates or adjusts the topic in the target. It has CreateTime during the copy, because
 * LogAppendTime would replace the copied timestamps. Returns a function that sets the final
 * timestamp type; call it after the last record.
 */
export async function prepareTargetTopic(
  plan: TopicCopyPlan,
  { source, target }: SourceAndTargetClusters,
): Promise<() => Promise<void>> {
  const { topic, partitionCount, hasRecords } = plan;
  const { name, partitions } = topic;

  const throwOnError = ({
    errorCode,
    errorMessage,
  }: {
    errorCode: number;
    errorMessage: string | null;
  }): void => {
    throwOnErrorCode(`topic ${name} in the target`, 'was not changed', errorCode, errorMessage);
  };

  const isNew = partitionCount === 0;
  const targetConfigs = isNew ? {} : await fetchTargetTopicConfigs(name, target);
  // The copies keep their timestamps. Without unlimited retention, old ones would be deleted at
  // once.
  const finalConfigs: Configs = hasRecords
    ? targetConfigs
    : { [RETENTION_CONFIG]: '-1', ...(await fetchConfigsToCopy(name, source)), ...targetConfigs };

  const applyConfigChanges = async (currentConfigs: Configs, configs: Configs): Promise<void> => {
    const changedEntries = Object.entries(configs).filter(
      ([config, value]) => value !== currentConfigs[config],
    );
    if (changedEntries.length === 0) return;

    const resource = { type: ConfigResourceType.TOPIC, name };
    throwOnError(await alterConfigs(resource, { added: changedEntries }, target));
  };

  const configsDuringCopy = { ...finalConfigs, [TIMESTAMP_TYPE_CONFIG]: 'CreateTime' };
  if (isNew) {
    const topics = [{ name, partitions: partitions.length, configs: configsDuringCopy }];
    for (const result of await createTopics(topics, target)) throwOnError(result);
  } else {
    if (partitionCount < countPartitionsAfterCopy(plan)) {
      for (const result of await createPartitions([name], partitions.length, target)) {
        throwOnError(result);
      }
    }
    await applyConfigChanges(
      { [TIMESTAMP_TYPE_CONFIG]: 'CreateTime', ...targetConfigs },
      configsDuringCopy,
    );
  }

  return () => applyConfigChanges(configsDuringCopy, finalConfigs);
}

async function topicHasRecords(
  topic: string,
  partitions: Topic['partitions'],
  target: Kafka,
): Promise<boolean> {
  const topicPartitions = partitions.map(({ partitionIndex: partition }) => ({ topic, partition }));
  const [startOffsets, endOffsets] = await Promise.all([
    listOffsetsAtTimestamp(target, topicPartitions, EARLIEST_TIMESTAMP),
    listOffsetsAtTimestamp(target, topicPartitions, LATEST_TIMESTAMP),
  ]);

  return topicPartitions
    .map(toPartitionKey)
    .some((key) => startOffsets.get(key) !== endOffsets.get(key));
}

/**
 * Returns the source topic's values of `COPIED_CONFIG_NAMES` that are not defaults. Only warns if
 * they cannot be read, because a user may have the right to read the topic but not its configs.
 */
async function fetchConfigsToCopy(name: string, source: Kafka): Promise<Configs> {
  const { errorCode, configs } = await describeConfigs(
    { type: ConfigResourceType.TOPIC, name },
    source,
    COPIED_CONFIG_NAMES,
  );
  if (errorCode !== 0) {
    const reason = failureFromErrorCode(
      `The configs of topic ${name} cannot be read`,
      errorCode,
    ).message;
    warn(`${reason}; the copy has the defaults of the target`);
  }

  return toConfigValues(
    configs.filter(({ configSource }) => configSource !== ConfigSource.DEFAULT_CONFIG),
  );
}

/**
 * Returns those configs relevant to a copy that are set on the target's topic itself. Includes
 * LogAppendTime even if it is the brokers' default, because it would replace the copied timestamps.
 */
async function fetchTargetTopicConfigs(name: string, target: Kafka): Promise<Configs> {
  const { configs } = await describeConfigs({ type: ConfigResourceType.TOPIC, name }, target, [
    ...COPIED_CONFIG_NAMES,
    RETENTION_CONFIG,
  ]);

  return toConfigValues(
    configs.filter(
      ({ configSource, value }) =>
        configSource === ConfigSource.DYNAMIC_TOPIC_CONFIG || value === 'LogAppendTime',
    ),
  );
}

const toConfigValues = (
  configs: readonly { readonly name: string; readonly value: string | null }[],
): Configs => Object.fromEntries(configs.map(({ name, value }) => [name, value ?? '']));
