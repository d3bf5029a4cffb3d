/**
 * Counts the records of any Kafka cluster that retention and compaction may delete. Kafka's
 * protocol does not describe segments, so the number of records beyond `retention.bytes` is
 * computed from the average size of a record.
 */
import type { Kafka } from '../client/kafka.ts';
import { type Topic, fetchTopics } from '../client/metadata.ts';
import {
  listOffsetsFromLeaders,
  toPartitionKey,
  type TopicPartition,
} from '../client/partition-offsets.ts';
import { throwOnErrorCode } from '../client/protocol-errors.ts';
import { fetchReplicaSizes } from '../admin/replica-sizes.ts';
import { type ConfigLayers, readStoredLayers, type ConfigsByResource } from '../config/sources.ts';
import { resolveTopicConfigValue } from '../config/topic-configs.ts';
import { ConfigResourceType, ConfigSource } from '../wire/config-resource.ts';
import { EARLIEST_TIMESTAMP, LATEST_TIMESTAMP } from '../wire/list-offsets-timestamp.ts';
import { Refusal } from '../wire/refusal.ts';
import {
  type ExpiryScenario,
  countExpiringRecordsByTopic,
  type TopicExpiryCounter,
  type RetentionRules,
} from './expiring.ts';

const TOPIC_RETENTION_CONFIGS = ['cleanup.policy', 'retention.bytes', 'retention.ms'];

const BROKER_RETENTION_CONFIGS = [
  'log.cleanup.policy',
  'log.retention.bytes',
  'log.retention.hours',
  'log.retention.minutes',
  'log.retention.ms',
];

const { TOPIC, BROKER } = ConfigResourceType;
const DEFAULT_BROKER_RESOURCE_NAME = '';

export async function countExpiringRecordsInCluster(scenario: ExpiryScenario, kafka: Kafka) {
  const { change } = scenario;
  const topics = await fetchTopics(kafka, change?.type === TOPIC ? [change.resource] : undefined);
  const { configs, getConfigLayers } = await fetchRetentionConfigs(topics, kafka);

  const partitionsWithLeader = topics.flatMap(({ name, partitions }) =>
    partitions.map(({ partitionIndex, leaderId }) => ({
      topic: name,
      partition: partitionIndex,
      leader: leaderId,
    })),
  );
  const { fetchOffsetsAt, fetchReplicaSize } = createReplicaLookup(
    partitionsWithLeader,
    topics,
    kafka,
  );

  const partitionsPerLeaderAndTopic = [
    ...Map.groupBy(partitionsWithLeader, ({ topic, leader }) => `${leader} ${topic}`).values(),
  ];
  const topicCounters = partitionsPerLeaderAndTopic.map((partitions): TopicExpiryCounter => {
    const { topic, leader } = partitions[0] ?? { topic: '', leader: -1 };
    return {
      topic,
      resolveRetentionRules: (configsByResource) =>
        resolveRetentionRules(
          configsByResource.configsOf(TOPIC, topic),
          getConfigLayers(configsByResource, leader),
        ),
      countExpiringRecords: async (rules, atMs) => {
        const [startOffsets, endOffsets] = await Promise.all([
          fetchOffsetsAt(EARLIEST_TIMESTAMP),
          fetchOffsetsAt(LATEST_TIMESTAMP),
        ]);
        // The rules `all` count every record, for a topic that is about to become compacted.
        const retentionCutoffMs =
          rules !== 'all' && rules.retentionMs >= 0
            ? Math.max(0, atMs - rules.retentionMs)
            : undefined;
        const offsetsAtCutoff =
          retentionCutoffMs === undefined ? undefined : await fetchOffsetsAt(retentionCutoffMs);

        let recordCount = 0;
        for (const partition of partitions) {
          const key = toPartitionKey(partition);
          const endOffset = endOffsets.get(key) ?? throwNotReported(partition, 'offsets');
          const startOffset = startOffsets.get(key) ?? endOffset;
          if (rules === 'all') {
            recordCount += endOffset - startOffset;
            continue;
          }
          if (!rules.cleanupPolicy.includes('delete') || startOffset === endOffset) continue;

          // ListOffsets returns -1 if all records are older than the cutoff.
          const firstRetainedOffset = offsetsAtCutoff?.get(key) ?? startOffset;
          const expiredCount =
            (firstRetainedOffset < 0 ? endOffset : firstRetainedOffset) - startOffset;
          const sizeBytes = rules.retentionBytes < 0 ? 0 : await fetchReplicaSize(partition);
          const excessRatio =
            sizeBytes === 0 ? 0 : Math.max(0, sizeBytes - rules.retentionBytes) / sizeBytes;
          // Both limits delete from the start of the log, so a sum would count records twice.
          recordCount += Math.max(expiredCount, Math.ceil(excessRatio * (endOffset - startOffset)));
        }
        return recordCount;
      },
    };
  });

  return countExpiringRecordsByTopic(topicCounters, configs, scenario);
}

interface PartitionWithLeader extends TopicPartition {
  readonly leader: number;
}

/**
 * Fails the whole count, because a count without this partition would make a change look safer than
 * it is.
 */
function throwNotReported(partition: PartitionWithLeader, missingValue: string): never {
  throw new Refusal(
    'conflict',
    `the leader of ${toPartitionKey(partition)} does not report its ${missingValue}; check the broker and the ACLs`,
  );
}

/**
 * Returns functions that fetch offsets and replica sizes. They request these for all partitions at
 * once, and reuse the responses.
 */
function createReplicaLookup(
  partitionsWithLeader: readonly PartitionWithLeader[],
  topics: readonly Topic[],
  kafka: Kafka,
) {
  const offsetsByTimestamp = new Map<number, Promise<ReadonlyMap<string, number>>>();
  const fetchOffsetsAt = (timestamp: number): Promise<ReadonlyMap<string, number>> => {
    return offsetsByTimestamp.getOrInsertComputed(timestamp, () =>
      listOffsetsFromLeaders(
        kafka,
        partitionsWithLeader,
        ({ leader }) => leader,
        timestamp,
        'read_uncommitted',
      ),
    );
  };

  let sizesByBroker: ReturnType<typeof fetchReplicaSizes> | undefined;
  const fetchReplicaSize = async (partition: PartitionWithLeader): Promise<number> => {
    sizesByBroker ??= fetchReplicaSizes(kafka, topics);
    const sizeByPartition = (await sizesByBroker).get(partition.leader);
    return sizeByPartition?.get(toPartitionKey(partition)) ?? throwNotReported(partition, 'size');
  };

  return { fetchOffsetsAt, fetchReplicaSize };
}

function resolveRetentionRules(
  topicConfigs: ReadonlyMap<string, string>,
  layers: ConfigLayers,
): RetentionRules {
  const [policy = '', retentionBytesText, retentionMsText] = TOPIC_RETENTION_CONFIGS.map(
    (name) => resolveTopicConfigValue(name, topicConfigs, layers) ?? '',
  );
  return {
    cleanupPolicy: policy.split(',') as RetentionRules['cleanupPolicy'],
    retentionBytes: Number(retentionBytesText),
    retentionMs: Number(retentionMsText),
  };
}

/** Returns the configs that are set for the topics and brokers. */
async function fetchRetentionConfigs(topics: readonly Topic[], kafka: Kafka) {
  const configsByOwner = new Map<string, Map<string, string>>();
  const addConfig = (owner: string, name: string, value: string | null): void => {
    if (value !== null) configsByOwner.getOrInsertComputed(owner, () => new Map()).set(name, value);
  };

  const topicResources = topics.map(({ name }) => ({
    resourceType: TOPIC,
    resourceName: name,
    configurationKeys: TOPIC_RETENTION_CONFIGS,
  }));
  const { results } = await kafka.sendToAnyBroker('describeConfigs', { resources: topicResources });
  for (const { resourceName, configs, errorCode } of results) {
    throwOnErrorCode(`the configs of topic ${resourceName}`, 'cannot be read', errorCode);
    for (const { name, value, configSource } of configs) {
      if (configSource === ConfigSource.DYNAMIC_TOPIC_CONFIG) {
        addConfig(`${TOPIC} ${resourceName}`, name, value);
      }
    }
  }

  for (const brokerId of await kafka.listBrokerIds()) {
    const ownerBySource: Readonly<Record<number, string>> = {
      [ConfigSource.DYNAMIC_BROKER_CONFIG]: `${BROKER} ${brokerId}`,
      [ConfigSource.DYNAMIC_DEFAULT_BROKER_CONFIG]: `${BROKER} ${DEFAULT_BROKER_RESOURCE_NAME}`,
      [ConfigSource.STATIC_BROKER_CONFIG]: `static ${brokerId}`,
    };
    const resources = [
      {
        resourceType: BROKER,
        resourceName: String(brokerId),
        configurationKeys: BROKER_RETENTION_CONFIGS,
      },
    ];
    const { results: brokerResults } = await kafka.sendToBroker(brokerId, 'describeConfigs', {
      resources,
      includeSynonyms: true,
    });

    for (const { errorCode } of brokerResults) {
      throwOnErrorCode(`the configs of broker ${brokerId}`, 'cannot be read', errorCode);
    }

    const brokerConfigs = brokerResults.flatMap(({ configs }) => configs);
    for (const { name, value, source } of brokerConfigs.flatMap(({ synonyms }) => synonyms)) {
      const owner = ownerBySource[source];
      if (owner !== undefined) addConfig(owner, name, value);
    }
  }

  const NO_CONFIGS: ReadonlyMap<string, string> = new Map();
  const configs: ConfigsByResource = {
    configsOf: (type, name) => configsByOwner.get(`${type} ${name}`) ?? NO_CONFIGS,
  };
  const getConfigLayers = (configsByResource: ConfigsByResource, nodeId: number): ConfigLayers =>
    readStoredLayers(configsByResource, nodeId, {
      explicit: () => configsByOwner.get(`static ${nodeId}`) ?? NO_CONFIGS,
    });
  return { configs, getConfigLayers };
}
