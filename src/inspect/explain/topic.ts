/** Finds out why consumers get no records from a topic, or producers cannot write to it. */
import { formatCountWithNoun } from '../../basics/plural.ts';
import { type Topic, fetchTopics } from '../../client/metadata.ts';
import { findPartitionsWithOpenTransaction } from '../../admin/transactions.ts';
import { findClosestName } from '../../basics/nearest-name.ts';
import { throwOnErrorCode } from '../../client/protocol-errors.ts';
import { ErrorCode } from '../../wire/generated/errors.ts';
import { findTopicNameError } from '../../wire/topic-name.ts';
import type { ReadablePartition } from '../messages/records.ts';
import { type Cause, formatNameList, SYMPTOM_MESSAGES } from './cause.ts';
import {
  fetchBrokerConfigs,
  type ConfigValues,
  formatSetting,
  fetchTopicConfigs,
  explainUnavailablePartitions,
} from './cluster.ts';
import type { DiagnosisFindings, DiagnosisContext } from './diagnosis-context.ts';
import { guessMissingWriteAcls } from './rights.ts';
import { readLatestRecords, openReadablePartitions } from './samples.ts';
import {
  explainAbortedRecords,
  guessDuplicateBatches,
  guessPartitionSkew,
  guessWrongTimestamps,
} from './topic-guesses.ts';
import { explainOpenTransactions } from './transaction.ts';

type TopicListing = Pick<Topic, 'name' | 'isInternal'>;

/** The latest records are read in at most this many of a group's topics. */
const MAX_TOPICS = 10;

/** The configs because of which a topic refuses or deletes records. */
const LIMITING_CONFIGS = [
  'cleanup.policy',
  'retention.ms',
  'max.message.bytes',
  'min.insync.replicas',
];

/**
 * Returns the names of the other topics that users have created. The most similar name comes first.
 */
function listOtherTopicNames(topic: string, topics: readonly TopicListing[]): readonly string[] {
  const userTopics = topics.filter(
    ({ isInternal, name }) => !isInternal && !name.startsWith('__') && name !== topic,
  );
  const topicNames = userTopics.map(({ name }) => name);

  const closestName = findClosestName(topic, topicNames);
  return closestName === undefined
    ? topicNames
    : [closestName, ...topicNames.filter((name) => name !== closestName)];
}

export function explainMissingTopic(topic: string, topics: readonly TopicListing[]): Cause {
  const otherNames = listOtherTopicNames(topic, topics);
  return {
    basis: 'seen',
    cause: SYMPTOM_MESSAGES.missingTopic(topic),
    evidence:
      otherNames.length === 0
        ? 'The broker has no topics'
        : `There are ${formatNameList(otherNames)}`,
    remedy:
      'Create it, or correct its name in the client. With auto.create.topics.enable a producer creates it',
    action: {
      label: `Create ${topic}`,
      effect: `Creates the topic ${topic} with the broker's defaults.`,
      method: 'POST',
      path: 'topics',
      body: { name: topic },
    },
  };
}

/** Explains a missing topic, with the reason why producers do not create it automatically. */
async function explainUncreatedTopic(
  name: string,
  topics: readonly TopicListing[],
  context: DiagnosisContext,
): Promise<Cause> {
  const deletionCause = context.brokerDiagnostics?.explainDeletedTopic(name);
  if (deletionCause !== undefined) return deletionCause;

  const cause = explainMissingTopic(name, topics);
  const nameError = findTopicNameError(name);
  if (nameError !== null) {
    // Remove a final full stop, which Apache Kafka's wording of the error may have.
    const evidence = `Its name is not valid: ${nameError.replace(/\.$/, '')}`;
    return {
      basis: 'seen',
      cause: cause.cause,
      evidence,
      remedy: 'Correct the name in the client',
    };
  }

  const response = await context.kafka.sendToAnyBroker('metadata', {
    topics: [{ name }],
    allowAutoTopicCreation: false,
  });
  // Check for a denial, because the list of all topics omits those that this user may not see.
  const { errorCode } = response.topics[0] ?? {};
  if (errorCode === ErrorCode.TOPIC_AUTHORIZATION_FAILED) {
    throwOnErrorCode(`topic ${name}`, 'cannot be described', errorCode);
  }

  const configs = await fetchBrokerConfigs(context);
  const remedy = 'Create it, or correct its name in the client';
  if (configs.get('auto.create.topics.enable') === 'false') {
    return {
      ...cause,
      evidence: `${cause.evidence}. Clients do not create it, because auto.create.topics.enable=false`,
      remedy,
    };
  }

  // With `--like FILE`, a Blumfeld broker imitates a larger cluster, and accepts the replication
  // factors of that cluster.
  const maxReplicas = Math.max(
    response.brokers.length,
    context.brokerDiagnostics?.imitatedBrokerCount ?? 0,
  );
  if (Number(configs.get('default.replication.factor') ?? 0) <= maxReplicas) return cause;

  return {
    basis: 'seen',
    error: 'UNKNOWN_TOPIC_OR_PARTITION',
    cause: `${cause.cause}, and clients cannot create it, because ${formatSetting(configs, 'default.replication.factor')} is above the number of brokers`,
    evidence: `The cluster has ${formatCountWithNoun(response.brokers.length, 'broker')}`,
    remedy:
      'Create the topic with fewer replicas, lower default.replication.factor, or start more brokers',
  };
}

export async function diagnoseTopic(
  name: string,
  context: DiagnosisContext,
): Promise<DiagnosisFindings> {
  const { kafka, brokerDiagnostics } = context;
  const topics = await fetchTopics(kafka);
  const topic = topics.find((candidate) => candidate.name === name);
  if (topic === undefined) return { causes: [await explainUncreatedTopic(name, topics, context)] };

  const configs = await fetchTopicConfigs(name, context);
  const topicPartitions = topic.partitions.map(({ partitionIndex }) => ({
    topic: name,
    partition: partitionIndex,
  }));
  const unavailabilityCauses = await explainUnavailablePartitions(topic, configs, context);
  const blockedPartitions = await findPartitionsWithOpenTransaction(topicPartitions, kafka);
  const transactionCauses = await explainOpenTransactions(blockedPartitions, kafka);

  const partitions = await openReadablePartitions(name, undefined, kafka);
  const offsetCount = partitions.reduce(
    (sum, { log }) => sum + log.highWatermark - log.logStartOffset,
    0,
  );
  const partitionsText = formatCountWithNoun(topicPartitions.length, 'partition');
  const offsetsText = formatCountWithNoun(offsetCount, 'offset');
  context.completedChecks.add(
    `the leaders, in-sync replicas and open transactions of ${partitionsText}, with ${offsetsText}`,
  );
  context.skippedChecks.add('the consumers of the topic: explain their group');

  const latestRecords =
    (await context.readIfAvailable('the latest records', () =>
      readLatestRecords(partitions, kafka),
    )) ?? [];
  if (configs.size > 0) {
    const limits = LIMITING_CONFIGS.map((configName) => formatSetting(configs, configName));
    context.completedChecks.add(`its limits: ${limits.join(', ')}`);
  }

  const emptyTopicCause = explainEmptyTopic(name, partitions, topics, configs, context);
  const isDeletedOnPurpose = emptyTopicCause?.cause === formatDeletionByClient(name);
  const symptom = isDeletedOnPurpose ? undefined : emptyTopicCause;
  return {
    causes: [
      ...unavailabilityCauses,
      ...transactionCauses,
      ...explainAbortedRecords(name, latestRecords),
      ...((await brokerDiagnostics?.explainSkippedRecords(name)) ?? []),
    ],
    symptom,
    ...(isDeletedOnPurpose && { findingIfHealthy: emptyTopicCause }),
    guesses: [
      ...(await guessMissingWriteAcls('topic', name, context)),
      ...guessWrongTimestamps(name, latestRecords, kafka.clock.now()),
      ...guessDuplicateBatches(name, latestRecords),
      ...guessPartitionSkew(name, partitions, latestRecords),
    ],
    // An empty topic has no known producer, so an error of an unidentified client may be the
    // reason.
    isClientMissing: symptom !== undefined,
  };
}

/**
 * Examines the existing topics that a group reads. If the group is idle, also checks whether the
 * latest records are aborted, or the topic is empty.
 */
export async function diagnoseConsumedTopics(
  names: readonly string[],
  isIdle: boolean,
  context: DiagnosisContext,
): Promise<readonly Cause[]> {
  const topics = await fetchTopics(context.kafka);
  const existingTopics = topics.filter(({ name }) => names.includes(name));

  const causes: Cause[] = [];
  for (const topic of existingTopics) {
    causes.push(...(await explainUnavailablePartitions(topic, new Map(), context)));
  }

  if (!isIdle) return causes;

  for (const { name } of existingTopics.slice(0, MAX_TOPICS)) {
    const partitions = await openReadablePartitions(name, undefined, context.kafka);
    const latestRecords =
      (await context.readIfAvailable('the latest records', () =>
        readLatestRecords(partitions, context.kafka),
      )) ?? [];
    causes.push(...explainAbortedRecords(name, latestRecords));

    // An empty topic is a problem only if its name seems to be misspelt.
    const emptyTopicCause =
      names.length === 1
        ? explainEmptyTopic(name, partitions, topics, new Map(), context)
        : undefined;
    if (emptyTopicCause?.possibilities !== undefined) causes.push(emptyTopicCause);
  }

  return causes;
}

const formatDeletionByClient = (topic: string): string =>
  `A client has deleted all records of ${topic}, as \`blumfeld topic clear\` does, or Kafka Streams after it has read a repartition topic`;

/**
 * Explains a topic whose records are all deleted. Kafka's protocol does not tell who deleted them,
 * but if the configs rule out retention, a client did.
 */
function explainDeletedRecords(name: string, offsetCount: number, configs: ConfigValues): Cause {
  const evidence = `Each partition now starts at its end offset, after ${formatCountWithNoun(offsetCount, 'offset')} in total`;

  // Only retention.bytes=0 can empty a partition. Any other size limit keeps the newest records.
  const limitName = configs.get('retention.bytes') === '0' ? 'retention.bytes' : 'retention.ms';
  if (configs.get(limitName) === '-1' || configs.get('cleanup.policy') === 'compact') {
    return {
      basis: 'seen',
      cause: formatDeletionByClient(name),
      evidence: `${evidence}, and no retention applies to the topic`,
      remedy: 'If you need the records, write them again',
    };
  }

  return {
    basis: 'seen',
    cause: `All records of ${name} are deleted`,
    evidence: `${evidence}. Either a client has deleted them, as \`blumfeld topic clear\` does, or retention has`,
    remedy: `If no client has, raise ${formatSetting(configs, limitName)} of the topic, and check that the producer's timestamps are current and in milliseconds`,
  };
}

/**
 * Explains a topic without records: they were deleted, or none was written. Returns undefined if
 * the topic has records, or if no leader responds.
 */
function explainEmptyTopic(
  name: string,
  partitions: readonly ReadablePartition[],
  topics: readonly Topic[],
  configs: ConfigValues,
  { brokerDiagnostics, resetHistory }: DiagnosisContext,
): Cause | undefined {
  if (partitions.length === 0) return undefined;
  if (partitions.some(({ log }) => log.logStartOffset < log.highWatermark)) return undefined;

  const writtenOffsetCount = partitions.reduce((sum, { log }) => sum + log.highWatermark, 0);
  // Records that a test has deleted with `clear()` do not count.
  if (writtenOffsetCount > resetHistory.getClearedOffsetSum(name)) {
    return explainDeletedRecords(name, writtenOffsetCount, configs);
  }

  // A name that only begins like this one, such as that of its dead-letter topic, is no
  // misspelling.
  const otherNames = listOtherTopicNames(name, topics).filter(
    (otherName) => !otherName.startsWith(`${name}-`) && !otherName.startsWith(`${name}.`),
  );
  const similarName =
    brokerDiagnostics?.existedBeforeReset(name) === true
      ? undefined
      : findClosestName(name, otherNames);
  const misspellingGuess = `A client has misspelt ${similarName} as ${name}, and has created this topic automatically`;

  return {
    basis: 'seen',
    cause: SYMPTOM_MESSAGES.emptyTopic(name),
    evidence:
      writtenOffsetCount === 0
        ? 'No record was ever written to it'
        : 'No record was written to it since the broker was cleared',
    ...(similarName !== undefined && { possibilities: [misspellingGuess] }),
    remedy:
      'Make the producer wait for the result of each send or call flush(), and log its errors, if you expect records by now',
  };
}
