/** Lists and describes topics with their configs, and with the offsets and sizes that partition leaders report. */
import { groupedBy } from '../basics/grouped-by.ts';
import { ConfigResourceType } from '../wire/config-resource.ts';
import { EARLIEST_TIMESTAMP, LATEST_TIMESTAMP } from '../wire/list-offsets-timestamp.ts';
import type { Kafka } from '../client/kafka.ts';
import { type Topic, topicOf, topicsOf } from '../client/metadata.ts';
import { type End, offsetsOfLeaders, placeOf, type TopicPartition } from '../client/partition-offsets.ts';
import { giveWay } from '../world/slices.ts';
import { replicaSizes } from './replica-sizes.ts';

/** Number of topics per turn of the event loop, so that requests of clients are processed in between. */
const TOPICS_AT_ONCE = 100;

export async function topicSummaries(kafka: Kafka) {
  const topics = await topicsOf(kafka);
  const leaders = await leadersOf(kafka);
  const found: Promise<ReturnType<typeof summariesOf>>[] = [];
  for (let at = 0; at < topics.length; at += TOPICS_AT_ONCE) {
    const some = topics.slice(at, at + TOPICS_AT_ONCE);
    // Does not wait for the responses, because a cluster may be far away.
    const summaries = factsOf(some, leaders, kafka).then((facts) => summariesOf(some, leaders, facts));
    // A failure before the end of this loop would be an unhandled rejection, which ends the process.
    summaries.catch(() => undefined);
    found.push(summaries);
    await giveWay(kafka.clock);
  }
  return (await Promise.all(found)).flat();
}

/** Offsets and sizes of partitions are null if the leader is unavailable. */
export async function topicDescription(name: string, kafka: Kafka) {
  const topic = await topicOf(kafka, name);
  const leaders = await leadersOf(kafka, [topic]);
  const led = leaders.partitionsOf([topic]);
  const at = (timestamp: number, end?: End) => offsetsOf(led, timestamp, kafka, end);
  const [starts, highWatermarks, stable, ends] = await Promise.all([
    at(EARLIEST_TIMESTAMP),
    at(LATEST_TIMESTAMP, 'read_uncommitted'),
    at(LATEST_TIMESTAMP, 'read_committed'),
    at(LATEST_TIMESTAMP),
  ]);
  const [summary] = summariesOf([topic], leaders, { starts, ends, retentions: await retentionsOf([topic], kafka) });
  if (summary === undefined) throw new Error(`topic ${name} has no summary`);
  const partitions = topic.partitions.map(({ partitionIndex: partition, leaderId, leaderEpoch, replicaNodes, isrNodes }) => {
    const place = placeOf({ topic: name, partition });
    return {
      partition,
      leader: leaderId,
      leaderEpoch,
      replicas: replicaNodes,
      isr: isrNodes,
      startOffset: starts?.get(place) ?? null,
      highWatermark: highWatermarks?.get(place) ?? null,
      lastStableOffset: stable?.get(place) ?? null,
      endOffset: ends?.get(place) ?? null,
      bytes: leaders.bytesOf(leaderId, place) ?? null,
    };
  });
  return { topic: summary, partitions };
}

/** Asks each replica for its end offset. Offsets are null if their broker does not respond. */
export async function replicaOffsets(topic: string, kafka: Kafka) {
  const { partitions } = await topicOf(kafka, topic);
  const led = partitions.map(({ partitionIndex, leaderId }) => ({ topic, partition: partitionIndex, leader: leaderId }));
  const followed = partitions.flatMap(({ partitionIndex: partition, leaderId, replicaNodes }) =>
    replicaNodes.filter((id) => id !== leaderId).map((nodeId) => ({ topic, partition, nodeId })),
  );
  // In this order, neither the high watermark nor a follower seems to be ahead of the leader while records arrive.
  const highWatermarks = await offsetsOf(led, LATEST_TIMESTAMP, kafka, 'read_uncommitted');
  const asked = [...groupedBy(followed, ({ nodeId }) => nodeId)].map(
    async ([nodeId, own]) => [nodeId, await offsetsOfLeaders(kafka, own, () => nodeId, LATEST_TIMESTAMP, 'log_end')] as const,
  );
  const followerEnds = new Map(await Promise.all(asked));
  const leaderEnds = await offsetsOf(led, LATEST_TIMESTAMP, kafka);
  return partitions.map(({ partitionIndex: partition, leaderId: leader, leaderEpoch, replicaNodes, isrNodes }) => {
    const place = placeOf({ topic, partition });
    const replicas = replicaNodes.map((nodeId) => ({
      nodeId,
      isInSync: isrNodes.includes(nodeId),
      endOffset: (nodeId === leader ? leaderEnds : followerEnds.get(nodeId))?.get(place) ?? null,
    }));
    return { partition, leader, leaderEpoch, highWatermark: highWatermarks.get(place) ?? null, replicas };
  });
}

interface Led extends TopicPartition {
  readonly leader: number;
}

type Leaders = Awaited<ReturnType<typeof leadersOf>>;

/** Default: all topics. */
async function leadersOf(kafka: Kafka, topics?: readonly Topic[]) {
  const sizes = await replicaSizes(kafka, topics);
  const asked = new Set(await kafka.brokerIds());
  return {
    /** The partitions with an available leader. */
    partitionsOf: (topics: readonly Topic[]): readonly Led[] =>
      topics.flatMap(({ name, partitions }) =>
        partitions
          .filter(({ leaderId }) => asked.has(leaderId))
          .map(({ partitionIndex, leaderId }) => ({ topic: name, partition: partitionIndex, leader: leaderId })),
      ),
    hasSizes: sizes.size > 0,
    bytesOf: (leader: number, place: string) => sizes.get(leader)?.get(place),
  };
}

const offsetsOf = (led: readonly Led[], timestamp: number, kafka: Kafka, end: End = 'log_end') =>
  offsetsOfLeaders(kafka, led, ({ leader }) => leader, timestamp, end);

interface Facts {
  readonly starts: ReadonlyMap<string, number>;
  readonly ends: ReadonlyMap<string, number>;
  readonly retentions: Awaited<ReturnType<typeof retentionsOf>>;
}

async function factsOf(topics: readonly Topic[], leaders: Leaders, kafka: Kafka): Promise<Facts> {
  const led = leaders.partitionsOf(topics);
  const [ends, retentions] = await Promise.all([offsetsOf(led, LATEST_TIMESTAMP, kafka), retentionsOf(topics, kafka)]);
  // Skips partitions that end at offset 0, because they also start there. This saves requests, since the console lists all topics
  // every two seconds.
  const written = led.filter((one) => ends.get(placeOf(one)) !== 0);
  return { ends, retentions, starts: await offsetsOf(written, EARLIEST_TIMESTAMP, kafka) };
}

function summariesOf(topics: readonly Topic[], leaders: Leaders, { starts, ends, retentions }: Facts) {
  return topics.map(({ name, topicId, isInternal, partitions }) => {
    let [records, endOffsets, bytes, leaderless, underReplicated] = [0, 0, 0, 0, 0];
    for (const { partitionIndex, leaderId, isrNodes, replicaNodes } of partitions) {
      if (leaderId < 0) leaderless++;
      if (isrNodes.length < replicaNodes.length) underReplicated++;
      const place = placeOf({ topic: name, partition: partitionIndex });
      const end = ends.get(place) ?? 0;
      records += end - (starts.get(place) ?? end);
      endOffsets += end;
      bytes += leaders.bytesOf(leaderId, place) ?? 0;
    }
    const uncounted = partitions.filter(
      ({ partitionIndex }) => !ends.has(placeOf({ topic: name, partition: partitionIndex })),
    ).length;
    const configs = retentions.get(name);
    const replicationFactor = partitions[0]?.replicaNodes.length ?? 0;
    const [cleanupPolicy = '', retentionMs] = [configs?.get('cleanup.policy'), configs?.get('retention.ms')];
    return {
      name,
      topicId,
      isInternal,
      partitions: partitions.length,
      replicationFactor,
      records,
      endOffsets,
      bytes: leaders.hasSizes ? bytes : null,
      cleanupPolicy,
      retentionMs: retentionMs === undefined ? null : Number(retentionMs),
      leaderless,
      underReplicated,
      ...(uncounted === 0 ? {} : { uncounted }),
    };
  });
}

async function retentionsOf(topics: readonly Topic[], kafka: Kafka): Promise<ReadonlyMap<string, ReadonlyMap<string, string>>> {
  const configurationKeys = ['cleanup.policy', 'retention.ms'];
  const resources = topics.map(({ name }) => ({ resourceType: ConfigResourceType.TOPIC, resourceName: name, configurationKeys }));
  const { results } = await kafka.any('describeConfigs', { resources });
  return new Map(
    results.map(({ resourceName, configs }) => [resourceName, new Map(configs.map(({ name, value }) => [name, value ?? '']))]),
  );
}
