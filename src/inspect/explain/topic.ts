/** Finds out why consumers get no records from a topic, or producers cannot write to it. */
import { counted } from '../../basics/plural.ts';
import { type Topic, topicsOf } from '../../client/metadata.ts';
import { heldPartitions } from '../../admin/transactions.ts';
import { nearestName } from '../../basics/nearest-name.ts';
import { refuse } from '../../client/refused.ts';
import { ErrorCode } from '../../wire/generated/errors.ts';
import { topicNameError } from '../../wire/topic-name.ts';
import type { ReadablePartition } from '../messages/records.ts';
import { type Cause, some, SYMPTOMS } from './cause.ts';
import { brokerConfigs, type Configs, quotaGuesses, setting, topicConfigs, unavailablePartitions } from './cluster.ts';
import type { Findings, Inquiry } from './inquiry.ts';
import { deniedWriters } from './rights.ts';
import { latestIn, readable } from './samples.ts';
import { abortedRecords, guessesFromRecords, refusedRecords } from './topic-guesses.ts';
import { openTransactions } from './transaction.ts';

type Named = Pick<Topic, 'name' | 'isInternal'>;

/** The topics of a group are examined up to this number. */
const MOST_TOPICS = 10;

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
    basis: 'seen',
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

/** Adds the reason why producers do not create the topic. */
async function uncreatedTopic(name: string, topics: readonly Named[], inquiry: Inquiry): Promise<Cause> {
  const deleted = inquiry.insight?.deleted(name);
  if (deleted !== undefined) return deleted;
  const cause = missingTopic(name, topics);
  const invalid = topicNameError(name);
  if (invalid !== null) {
    const evidence = `Its name is not valid: ${invalid.replace(/\.$/, '')}`;
    return { basis: 'seen', cause: cause.cause, evidence, remedy: 'Correct the name in the client' };
  }
  const answer = await inquiry.kafka.any('metadata', { topics: [{ name }], allowAutoTopicCreation: false });
  // The list of all topics omits those that this user may not see.
  const { errorCode } = answer.topics[0] ?? {};
  if (errorCode === ErrorCode.TOPIC_AUTHORIZATION_FAILED) refuse(`topic ${name}`, 'cannot be described', errorCode);
  const configs = await brokerConfigs(inquiry);
  const remedy = 'Create it, or correct its name in the client';
  if (configs.get('auto.create.topics.enable') === 'false')
    return { ...cause, evidence: `${cause.evidence}. Clients do not create it, because auto.create.topics.enable=false`, remedy };
  if (Number(configs.get('default.replication.factor') ?? 0) <= answer.brokers.length) return cause;
  return {
    basis: 'seen',
    error: 'UNKNOWN_TOPIC_OR_PARTITION',
    cause: `${cause.cause}, and clients cannot create it, because ${setting(configs, 'default.replication.factor')} is above the number of brokers`,
    evidence: `The cluster has ${counted(answer.brokers.length, 'broker')}`,
    remedy: 'Create the topic with fewer replicas, lower default.replication.factor, or start more brokers',
  };
}

export async function findingsOfTopic(name: string, inquiry: Inquiry): Promise<Findings> {
  const { kafka, insight } = inquiry;
  const topics = await topicsOf(kafka);
  const topic = topics.find((one) => one.name === name);
  if (topic === undefined) return { causes: [await uncreatedTopic(name, topics, inquiry)] };
  const configs = await topicConfigs(name, inquiry);
  const all = topic.partitions.map(({ partitionIndex }) => ({ topic: name, partition: partitionIndex }));
  const unavailable = await unavailablePartitions(topic, configs, inquiry);
  const transactions = await openTransactions(await heldPartitions(all, kafka), kafka);
  const partitions = await readable(name, undefined, kafka);
  const records = partitions.reduce((sum, { log }) => sum + log.highWatermark - log.logStartOffset, 0);
  inquiry.checked.add(
    `the leaders, in-sync replicas and open transactions of ${counted(all.length, 'partition')}, with ${counted(records, 'offset')}`,
  );
  inquiry.unseen.add('the consumers of the topic: explain their group');
  const latest = (await inquiry.check('the latest records', () => latestIn(partitions, kafka))) ?? [];
  const empty = emptyTopic(name, partitions, topics, configs, inquiry);
  const isRemote = insight === undefined;
  const causes = [
    ...unavailable.filter(({ basis }) => basis === 'seen'),
    ...transactions,
    ...empty.causes,
    ...abortedRecords(name, latest),
    ...((await insight?.readers(name)) ?? []),
    ...(await deniedWriters('topic', name, inquiry)),
    ...(await quotaGuesses('producer_byte_rate', undefined, inquiry)),
    ...guessesFromRecords({ name, partitions, configs, latest }, inquiry),
    ...(isRemote ? unavailable : []),
  ];
  const refused = isRemote ? [refusedRecords(name, all.length, configs, await brokerConfigs(inquiry))] : [];
  return { causes, otherwise: [...(empty.otherwise ?? []), ...refused] };
}

/** Examines the topics that a group reads. `hasReadAll`: whether the group has no unread records. */
export async function findingsInTopics(
  names: readonly string[],
  topics: readonly Topic[],
  hasReadAll: boolean,
  inquiry: Inquiry,
): Promise<Findings> {
  const existing = topics.filter(({ name }) => names.includes(name));
  const missing = names.filter((name) => !existing.some((one) => one.name === name));
  const causes = missing.map((name) => inquiry.insight?.deleted(name) ?? missingTopic(name, topics));
  for (const topic of existing) causes.push(...(await unavailablePartitions(topic, new Map(), inquiry)));
  const otherwise: Cause[] = [];
  for (const { name } of hasReadAll ? existing.slice(0, MOST_TOPICS) : []) {
    const partitions = await readable(name, undefined, inquiry.kafka);
    const empty = emptyTopic(name, partitions, topics, await topicConfigs(name, inquiry), inquiry);
    const latest = (await inquiry.check('the latest records', () => latestIn(partitions, inquiry.kafka))) ?? [];
    otherwise.push(...empty.causes, ...(empty.otherwise ?? []), ...abortedRecords(name, latest));
  }
  return { causes, otherwise };
}

/** Finds nothing if the topic has records, or if no leader responds. */
function emptyTopic(
  name: string,
  partitions: readonly ReadablePartition[],
  topics: readonly Topic[],
  configs: Configs,
  { insight, removed }: Inquiry,
): Findings {
  if (partitions.length === 0 || partitions.some(({ log }) => log.logStartOffset < log.highWatermark)) return { causes: [] };
  const written = partitions.reduce((sum, { log }) => sum + log.highWatermark, 0);
  if (written > removed.cleared(name)) {
    const deleted: Cause = {
      basis: 'seen',
      cause: `All records of ${name} are deleted`,
      evidence: `Each partition now starts at its end offset, after ${counted(written, 'offset')} in total`,
      possibilities: [
        `The records were older than ${setting(configs, 'retention.ms')}, or exceeded ${setting(configs, 'retention.bytes')}. Compare these with your needs`,
        'The producer sets old timestamps, or seconds instead of milliseconds, so that records expire at once. Check its timestamps',
        'A client has sent DeleteRecords, as Kafka Streams does for its repartition topics. Check your tools',
      ],
      remedy: 'Raise retention.ms or retention.bytes of the topic, or set message.timestamp.type=LogAppendTime',
    };
    return { causes: [deleted] };
  }
  const similar = insight?.isFormer(name) === true ? undefined : nearestName(name, othersThan(name, topics));
  const fact = written === 0 ? 'No record was ever written to it' : 'No record was written to it since the broker was cleared';
  const misspelt = `A client has misspelt ${similar} as ${name}, and has created this topic automatically. Compare the names in the clients`;
  const empty: Cause = {
    basis: 'seen',
    cause: SYMPTOMS.emptyTopic(name),
    evidence: `${fact}${similar === undefined ? '' : `; there is also a topic ${similar}`}`,
    possibilities: [
      ...(similar === undefined ? [] : [misspelt]),
      'The producer ends before it has sent its records. Check that it calls flush() or close(), or awaits send()',
      insight === undefined
        ? 'The producer or the broker refuses the records. Check the result of each send'
        : 'The producer refuses the records itself, in a serializer or because of max.request.size. Check the result of each send',
      'The producer does not run, or writes to another topic or cluster. Check its topic and bootstrap.servers',
    ],
    remedy: 'Make the producer wait for the result of a send, and log its errors',
  };
  return { causes: [], otherwise: [empty] };
}
