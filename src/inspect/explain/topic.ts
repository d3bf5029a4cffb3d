/** Finds out why consumers get no records from a topic, or producers cannot write to it. */
import { describedConfigs } from '../../admin/configs.ts';
import { counted } from '../../basics/plural.ts';
import type { Kafka } from '../../client/kafka.ts';
import { type Topic, topicsOf } from '../../client/metadata.ts';
import { offsetsAt, placeOf } from '../../client/partition-offsets.ts';
import { heldPartitions } from '../../admin/transactions.ts';
import { nearestName } from '../../basics/nearest-name.ts';
import { ConfigResourceType } from '../../wire/config-resource.ts';
import { EARLIEST_TIMESTAMP, LATEST_TIMESTAMP } from '../../wire/list-offsets-timestamp.ts';
import { type Cause, some, SYMPTOMS } from './cause.ts';
import { openTransactions } from './transaction.ts';

type Named = Pick<Topic, 'name' | 'isInternal'>;

/** The sum of the offsets up to which `clear` has last deleted the records of a topic. */
export type Cleared = (topic: string) => number;

/** Returns the names of the other topics that users have created. The most similar name comes first. */
function othersThan(topic: string, topics: readonly Named[]): readonly string[] {
  const names = topics.filter(({ isInternal, name }) => !isInternal && !name.startsWith('__') && name !== topic);
  const all = names.map(({ name }) => name);
  const nearest = nearestName(topic, all);
  return nearest === undefined ? all : [nearest, ...all.filter((name) => name !== nearest)];
}

export function missingTopic(topic: string, topics: readonly Named[]): Cause {
  const others = othersThan(topic, topics);
  return {
    cause: SYMPTOMS.missingTopic(topic),
    evidence: others.length === 0 ? 'The broker has no topics' : `There are ${some(others)}`,
    remedy: 'Create it, or correct its name in the client. With auto.create.topics.enable a producer creates it',
    action: {
      label: `Create ${topic}`,
      effect: `Creates the topic ${topic} with the broker's defaults.`,
      method: 'POST',
      path: 'topics',
      body: { name: topic },
    },
  };
}

export async function causesOfTopic(name: string, kafka: Kafka, cleared?: Cleared): Promise<readonly Cause[]> {
  const topics = await topicsOf(kafka);
  const topic = topics.find((one) => one.name === name);
  if (topic === undefined) return [missingTopic(name, topics)];
  const causes: Cause[] = [];
  const leaderless = topic.partitions.filter(({ leaderId }) => leaderId < 0);
  if (leaderless.length > 0) {
    causes.push({
      cause: `${counted(leaderless.length, 'partition')} of ${name} cannot be read or written`,
      evidence: `There is no leader for ${some(leaderless.map(({ partitionIndex }) => `${name}-${partitionIndex}`))}`,
      remedy: `Start broker ${some([...new Set(leaderless.flatMap(({ isrNodes }) => isrNodes.map(String)))])}, which has the records`,
    });
  }
  causes.push(...(await openTransactions(await heldPartitions(partitionsOf(topic), kafka), kafka)));
  causes.push(...(await tooFewInSync(topic, kafka)));
  const empty = causes.length === 0 ? await emptyTopic(topic, topics, kafka, cleared) : undefined;
  return empty === undefined ? causes : [empty];
}

const partitionsOf = ({ name, partitions }: Topic) =>
  partitions.map(({ partitionIndex }) => ({ topic: name, partition: partitionIndex }));

async function tooFewInSync({ name, partitions }: Topic, kafka: Kafka): Promise<readonly Cause[]> {
  const { configs } = await describedConfigs({ type: ConfigResourceType.TOPIC, name }, kafka, ['min.insync.replicas']);
  const wanted = Number(configs[0]?.value ?? 1);
  const refusing = partitions.filter(
    ({ leaderId, isrNodes, replicaNodes }) => leaderId >= 0 && isrNodes.length < Math.min(wanted, replicaNodes.length),
  );
  const [first] = refusing;
  if (first === undefined) return [];
  return [
    {
      cause: `${some(refusing.map(({ partitionIndex }) => `${name}-${partitionIndex}`))} refuses producers with acks=all`,
      evidence: `It has ${counted(first.isrNodes.length, 'replica')} in sync, and min.insync.replicas is ${wanted}`,
      remedy: 'Start the other brokers, or lower min.insync.replicas',
    },
  ];
}

/** Explains why the topic is empty. Returns undefined if the topic has records, or if no leader responds. */
export async function emptyTopic(
  topic: Topic,
  topics: readonly Topic[],
  kafka: Kafka,
  cleared?: Cleared,
): Promise<Cause | undefined> {
  const partitions = partitionsOf(topic);
  const [starts, ends] = await Promise.all([
    offsetsAt(kafka, partitions, EARLIEST_TIMESTAMP),
    offsetsAt(kafka, partitions, LATEST_TIMESTAMP),
  ]);
  if (ends.size === 0 || partitions.some((one) => starts.get(placeOf(one)) !== ends.get(placeOf(one)))) return undefined;
  const written = [...ends.values()].reduce((sum, end) => sum + end, 0);
  if (written > (cleared?.(topic.name) ?? 0)) {
    return {
      cause: `All records of ${topic.name} are deleted`,
      evidence: `Each partition now starts at its end offset, after ${counted(written, 'offset')} in total`,
      remedy: 'Check retention.ms and retention.bytes of the topic, the timestamps of the producer, and DeleteRecords requests',
    };
  }
  const similar = nearestName(topic.name, othersThan(topic.name, topics));
  const fact = written === 0 ? 'No record was ever written to it' : 'No record was written to it since the broker was cleared';
  return {
    cause: SYMPTOMS.emptyTopic(topic.name),
    evidence: `${fact}${similar === undefined ? '' : `; there is also a topic ${similar}`}`,
    remedy: 'Check that the producer writes to this topic and this broker',
  };
}
