/** Finds out why consumers get no records from a topic, or producers cannot write to it. */
import { formatCountWithNoun } from '../../basics/plural.ts';
import { type Topic, fetchTopics } from '../../client/metadata.ts';
import { findBlockedPartitions } from '../../admin/transactions.ts';
import { findClosestName } from '../../basics/nearest-name.ts';
import { throwOnErrorCode } from '../../client/refused.ts';
import { ErrorCode } from '../../wire/generated/errors.ts';
import { findTopicNameError } from '../../wire/topic-name.ts';
import type { ReadablePartition } from '../messages/records.ts';
import { type Cause, some, SYMPTOMS } from './cause.ts';
import { brokerConfigs, type Configs, setting, topicConfigs, unavailablePartitions } from './cluster.ts';
import type { Findings, Inquiry } from './inquiry.ts';
import { deniedWriters } from './rights.ts';
import { latestIn, readable } from './samples.ts';
import { abortedRecords, duplicates, skew, timestamps } from './topic-guesses.ts';
import { openTransactions } from './transaction.ts';

type Named = Pick<Topic, 'name' | 'isInternal'>;

/** The topics of a group are examined up to this number. */
const MOST_TOPICS = 10;
/** The configs because of which a topic refuses or deletes records. */
const LIMITS = ['cleanup.policy', 'retention.ms', 'max.message.bytes', 'min.insync.replicas'];

/** Returns the names of the other topics that users have created. The most similar name comes first. */
function othersThan(topic: string, topics: readonly Named[]): readonly string[] {
  const names = topics.filter(({ isInternal, name }) => !isInternal && !name.startsWith('__') && name !== topic);
  const all = names.map(({ name }) => name);
  const nearest = findClosestName(topic, all);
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
  const invalid = findTopicNameError(name);
  if (invalid !== null) {
    const evidence = `Its name is not valid: ${invalid.replace(/\.$/, '')}`;
    return { basis: 'seen', cause: cause.cause, evidence, remedy: 'Correct the name in the client' };
  }
  const answer = await inquiry.kafka.sendToAnyBroker('metadata', { topics: [{ name }], allowAutoTopicCreation: false });
  // The list of all topics omits those that this user may not see.
  const { errorCode } = answer.topics[0] ?? {};
  if (errorCode === ErrorCode.TOPIC_AUTHORIZATION_FAILED) throwOnErrorCode(`topic ${name}`, 'cannot be described', errorCode);
  const configs = await brokerConfigs(inquiry);
  const remedy = 'Create it, or correct its name in the client';
  if (configs.get('auto.create.topics.enable') === 'false')
    return { ...cause, evidence: `${cause.evidence}. Clients do not create it, because auto.create.topics.enable=false`, remedy };
  const mostReplicas = Math.max(answer.brokers.length, inquiry.insight?.imitatedBrokers ?? 0);
  if (Number(configs.get('default.replication.factor') ?? 0) <= mostReplicas) return cause;
  return {
    basis: 'seen',
    error: 'UNKNOWN_TOPIC_OR_PARTITION',
    cause: `${cause.cause}, and clients cannot create it, because ${setting(configs, 'default.replication.factor')} is above the number of brokers`,
    evidence: `The cluster has ${formatCountWithNoun(answer.brokers.length, 'broker')}`,
    remedy: 'Create the topic with fewer replicas, lower default.replication.factor, or start more brokers',
  };
}

export async function findingsOfTopic(name: string, inquiry: Inquiry): Promise<Findings> {
  const { kafka, insight } = inquiry;
  const topics = await fetchTopics(kafka);
  const topic = topics.find((one) => one.name === name);
  if (topic === undefined) return { causes: [await uncreatedTopic(name, topics, inquiry)] };
  const configs = await topicConfigs(name, inquiry);
  const all = topic.partitions.map(({ partitionIndex }) => ({ topic: name, partition: partitionIndex }));
  const unavailable = await unavailablePartitions(topic, configs, inquiry);
  const transactions = await openTransactions(await findBlockedPartitions(all, kafka), kafka);
  const partitions = await readable(name, undefined, kafka);
  const records = partitions.reduce((sum, { log }) => sum + log.highWatermark - log.logStartOffset, 0);
  inquiry.checked.add(
    `the leaders, in-sync replicas and open transactions of ${formatCountWithNoun(all.length, 'partition')}, with ${formatCountWithNoun(records, 'offset')}`,
  );
  inquiry.unseen.add('the consumers of the topic: explain their group');
  const latest = (await inquiry.check('the latest records', () => latestIn(partitions, kafka))) ?? [];
  if (configs.size > 0) inquiry.checked.add(`its limits: ${LIMITS.map((one) => setting(configs, one)).join(', ')}`);
  const symptom = emptyTopic(name, partitions, topics, configs, inquiry);
  return {
    causes: [...unavailable, ...transactions, ...abortedRecords(name, latest), ...((await insight?.readers(name)) ?? [])],
    symptom,
    guesses: [
      ...(await deniedWriters('topic', name, inquiry)),
      ...timestamps(name, latest, kafka.clock.now()),
      ...duplicates(name, latest),
      ...skew(name, partitions, latest),
    ],
    isAbsent: symptom !== undefined,
  };
}

/** Examines the existing topics that a group reads. If it `isIdle`, their records may be the reason. */
export async function causesInTopics(names: readonly string[], isIdle: boolean, inquiry: Inquiry): Promise<readonly Cause[]> {
  const topics = await fetchTopics(inquiry.kafka);
  const existing = topics.filter(({ name }) => names.includes(name));
  const causes: Cause[] = [];
  for (const topic of existing) causes.push(...(await unavailablePartitions(topic, new Map(), inquiry)));
  for (const { name } of isIdle ? existing.slice(0, MOST_TOPICS) : []) {
    const partitions = await readable(name, undefined, inquiry.kafka);
    const latest = (await inquiry.check('the latest records', () => latestIn(partitions, inquiry.kafka))) ?? [];
    causes.push(...abortedRecords(name, latest));
    // An empty topic is a fault only if its name seems to be misspelt.
    const empty = names.length === 1 ? emptyTopic(name, partitions, topics, new Map(), inquiry) : undefined;
    if (empty?.possibilities !== undefined) causes.push(empty);
  }
  return causes;
}

/** Finds nothing if the topic has records, or if no leader responds. */
function emptyTopic(
  name: string,
  partitions: readonly ReadablePartition[],
  topics: readonly Topic[],
  configs: Configs,
  { insight, removed }: Inquiry,
): Cause | undefined {
  if (partitions.length === 0 || partitions.some(({ log }) => log.logStartOffset < log.highWatermark)) return undefined;
  const written = partitions.reduce((sum, { log }) => sum + log.highWatermark, 0);
  if (written > removed.cleared(name))
    return {
      basis: 'seen',
      cause: `All records of ${name} are deleted`,
      evidence: `Each partition now starts at its end offset, after ${formatCountWithNoun(written, 'offset')} in total`,
      remedy: `Raise ${setting(configs, 'retention.ms')} or ${setting(configs, 'retention.bytes')} of the topic, and check that the producer's timestamps are current and in milliseconds`,
    };
  // A name that only begins like this one, such as that of its dead-letter topic, is no misspelling.
  const others = othersThan(name, topics).filter((one) => !one.startsWith(`${name}-`) && !one.startsWith(`${name}.`));
  const similar = insight?.isFormer(name) === true ? undefined : findClosestName(name, others);
  const misspelt = `A client has misspelt ${similar} as ${name}, and has created this topic automatically`;
  return {
    basis: 'seen',
    cause: SYMPTOMS.emptyTopic(name),
    evidence: written === 0 ? 'No record was ever written to it' : 'No record was written to it since the broker was cleared',
    ...(similar !== undefined && { possibilities: [misspelt] }),
    remedy: 'Make the producer wait for the result of each send or call flush(), and log its errors',
  };
}
