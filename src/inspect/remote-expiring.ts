/**
 * Counts the records of any Kafka cluster that retention and compaction may delete. Kafka's protocol does not describe segments,
 * so the number of records beyond `retention.bytes` is computed from the average size of a record.
 */
import { getOrAdd } from '../basics/map-entries.ts';
import type { Kafka } from '../client/kafka.ts';
import { type Topic, fetchTopics } from '../client/metadata.ts';
import { listOffsetsFromLeaders, toPartitionKey, type TopicPartition } from '../client/partition-offsets.ts';
import { throwOnErrorCode } from '../client/refused.ts';
import { fetchReplicaSizes } from '../admin/replica-sizes.ts';
import { type ConfigLayers, buildConfigLayers, type ConfigsByResource } from '../config/sources.ts';
import { resolveTopicConfigValue } from '../config/topic-configs.ts';
import { ConfigResourceType, ConfigSource } from '../wire/config-resource.ts';
import { groupBy } from '../basics/grouped-by.ts';
import { EARLIEST_TIMESTAMP, LATEST_TIMESTAMP } from '../wire/list-offsets-timestamp.ts';
import { Refusal } from '../wire/refusal.ts';
import { type Expiry, expiringIn, type LedTopic, type Rules } from './expiring.ts';

const OF_TOPIC = ['cleanup.policy', 'retention.bytes', 'retention.ms'];
const OF_BROKER = [
  'log.cleanup.policy',
  'log.retention.bytes',
  'log.retention.hours',
  'log.retention.minutes',
  'log.retention.ms',
];
const { TOPIC, BROKER } = ConfigResourceType;
const EVERY_BROKER = '';

export async function expiringInCluster(expiry: Expiry, kafka: Kafka) {
  const { change } = expiry;
  const topics = await fetchTopics(kafka, change?.type === TOPIC ? [change.resource] : undefined);
  const { configs, layersOf } = await configsOf(topics, kafka);
  const led = topics.flatMap(({ name, partitions }) =>
    partitions.map(({ partitionIndex, leaderId }) => ({ topic: name, partition: partitionIndex, leader: leaderId })),
  );
  const { offsetsAt, sizeOf } = replicasOf(led, topics, kafka);
  const byLeader = [...groupBy(led, ({ topic, leader }) => `${leader} ${topic}`).values()];
  const counted = byLeader.map((partitions): LedTopic => {
    const [{ topic, leader } = { topic: '', leader: -1 }] = partitions;
    return {
      topic,
      rulesIn: (of) => rulesOf(of.configsOf(TOPIC, topic), layersOf(of, leader)),
      count: async (which, atMs) => {
        const [starts, ends] = await Promise.all([offsetsAt(EARLIEST_TIMESTAMP), offsetsAt(LATEST_TIMESTAMP)]);
        const keptMs = which !== 'all' && which.retentionMs >= 0 ? Math.max(0, atMs - which.retentionMs) : undefined;
        const kept = keptMs === undefined ? undefined : await offsetsAt(keptMs);
        let records = 0;
        for (const one of partitions) {
          const place = toPartitionKey(one);
          const end = ends.get(place) ?? unreported(one, 'offsets');
          const start = starts.get(place) ?? end;
          if (which === 'all') records += end - start;
          if (which === 'all' || !which.cleanupPolicy.includes('delete') || start === end) continue;
          const firstKept = kept?.get(place) ?? start;
          const expired = (firstKept < 0 ? end : firstKept) - start;
          const bytes = which.retentionBytes < 0 ? 0 : await sizeOf(one);
          const share = bytes === 0 ? 0 : Math.max(0, bytes - which.retentionBytes) / bytes;
          records += Math.max(expired, Math.ceil(share * (end - start)));
        }
        return records;
      },
    };
  });
  return expiringIn(counted, configs, expiry);
}

interface Led extends TopicPartition {
  readonly leader: number;
}

/** A count without this partition would make a change look safer than it is. */
function unreported(partition: Led, what: string): never {
  throw new Refusal(
    'conflict',
    `the leader of ${toPartitionKey(partition)} does not report its ${what}; check the broker and the ACLs`,
  );
}

/** Sends each request once, for all partitions. */
function replicasOf(led: readonly Led[], topics: readonly Topic[], kafka: Kafka) {
  const offsets = new Map<number, Promise<ReadonlyMap<string, number>>>();
  const offsetsAt = (timestamp: number): Promise<ReadonlyMap<string, number>> => {
    return getOrAdd(offsets, timestamp, () =>
      listOffsetsFromLeaders(kafka, led, ({ leader }) => leader, timestamp, 'read_uncommitted'),
    );
  };
  let sizes: ReturnType<typeof fetchReplicaSizes> | undefined;
  const sizeOf = async (one: Led): Promise<number> => {
    sizes ??= fetchReplicaSizes(kafka, topics);
    return (await sizes).get(one.leader)?.get(toPartitionKey(one)) ?? unreported(one, 'size');
  };
  return { offsetsAt, sizeOf };
}

function rulesOf(own: ReadonlyMap<string, string>, layers: ConfigLayers): Rules {
  const [policy = '', bytes, ms] = OF_TOPIC.map((name) => resolveTopicConfigValue(name, own, layers) ?? '');
  return { cleanupPolicy: policy.split(',') as Rules['cleanupPolicy'], retentionBytes: Number(bytes), retentionMs: Number(ms) };
}

/** Returns the configs that are set for the topics and brokers. */
async function configsOf(topics: readonly Topic[], kafka: Kafka) {
  const set = new Map<string, Map<string, string>>();
  const put = (owner: string, name: string, value: string | null): void => {
    if (value !== null) getOrAdd(set, owner, () => new Map()).set(name, value);
  };
  const described = topics.map(({ name }) => ({
    resourceType: TOPIC,
    resourceName: name,
    configurationKeys: OF_TOPIC,
  }));
  const { results } = await kafka.sendToAnyBroker('describeConfigs', { resources: described });
  for (const { resourceName, configs, errorCode } of results) {
    throwOnErrorCode(`the configs of topic ${resourceName}`, 'cannot be read', errorCode);
    for (const { name, value, configSource } of configs)
      if (configSource === ConfigSource.DYNAMIC_TOPIC_CONFIG) put(`${TOPIC} ${resourceName}`, name, value);
  }
  for (const id of await kafka.listBrokerIds()) {
    const owners: Readonly<Record<number, string>> = {
      [ConfigSource.DYNAMIC_BROKER_CONFIG]: `${BROKER} ${id}`,
      [ConfigSource.DYNAMIC_DEFAULT_BROKER_CONFIG]: `${BROKER} ${EVERY_BROKER}`,
      [ConfigSource.STATIC_BROKER_CONFIG]: `static ${id}`,
    };
    const resources = [{ resourceType: BROKER, resourceName: String(id), configurationKeys: OF_BROKER }];
    const { results: own } = await kafka.sendToBroker(id, 'describeConfigs', { resources, includeSynonyms: true });
    for (const { errorCode } of own) throwOnErrorCode(`the configs of broker ${id}`, 'cannot be read', errorCode);
    for (const { name, value, source } of own.flatMap(({ configs }) => configs.flatMap(({ synonyms }) => synonyms))) {
      const owner = owners[source];
      if (owner !== undefined) put(owner, name, value);
    }
  }
  const NONE: ReadonlyMap<string, string> = new Map();
  const configs: ConfigsByResource = { configsOf: (type, name) => set.get(`${type} ${name}`) ?? NONE };
  const layersOf = (of: ConfigsByResource, nodeId: number): ConfigLayers =>
    buildConfigLayers(of, nodeId, { explicit: () => set.get(`static ${nodeId}`) ?? NONE });
  return { configs, layersOf };
}
