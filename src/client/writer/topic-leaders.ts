/**
 * Finds the leaders of a writer's topics. Lets the broker create a missing topic, or finds out why
 * it does not.
 */
import { ConfigResourceType } from '../../wire/config-resource.ts';
import { ErrorCode } from '../../wire/generated/errors.ts';
import { Refusal } from '../../wire/refusal.ts';
import type { ApiResponse, SendRequest, Kafka } from '../kafka.ts';
import {
  confirmWithAllBrokers,
  hasOtherTopicIdOrOlderEpoch,
  isSameTopic,
  type PartitionLeader,
  extractPartitionLeaders,
} from '../leaders.ts';
import { createProtocolRefusal, throwOnErrorCode } from '../protocol-errors.ts';
import { isRetriable, isRetriableRequestError, RetryBackoff } from '../retries.ts';
import type { WriterOptions } from './writer-options.ts';

/** The leader of each partition, by partition index. */
export type PartitionLeaders = readonly PartitionLeader[];

/** The default of `max.block.ms`. */
export const DEFAULT_MAX_BLOCK_MS = 60_000;
const NEW_TOPIC_BACKOFF_MS = 20;
/**
 * Most topics are created within this time. Only after it does the writer ask why the topic is
 * still missing.
 */
const TYPICAL_CREATION_MS = 250;
/**
 * If the brokers' configs cannot be read, a topic that is still missing after this time counts as
 * one that they do not create.
 */
const MAX_CREATION_MS = 5000;
/** From this version on, CreateTopics can use the defaults of the broker. */
const CREATE_TOPICS_DEFAULTS_VERSION = 4;
const AUTO_CREATE_CONFIG = 'auto.create.topics.enable';

const PERMANENT_CREATION_ERRORS: readonly number[] = [
  ErrorCode.INVALID_REPLICATION_FACTOR,
  ErrorCode.INVALID_PARTITIONS,
  ErrorCode.INVALID_TOPIC_EXCEPTION,
  ErrorCode.POLICY_VIOLATION,
];

const fetchTopicMetadata = (
  sendRequest: SendRequest,
  name: string,
  allowAutoTopicCreation: boolean,
): Promise<ApiResponse<'metadata'>> =>
  sendRequest('metadata', { topics: [{ name }], allowAutoTopicCreation });

const getTopicErrorCode = ({ topics: [topicMetadata] }: ApiResponse<'metadata'>): number =>
  topicMetadata?.errorCode ?? ErrorCode.UNKNOWN_TOPIC_OR_PARTITION;

async function requireLeaders(
  kafka: Kafka,
  metadata: ApiResponse<'metadata'>,
  topic: string,
): Promise<PartitionLeaders> {
  const [topicMetadata] = metadata.topics;
  const leaders =
    topicMetadata === undefined ? [] : await extractPartitionLeaders(kafka, topicMetadata);

  const errorCode =
    getTopicErrorCode(metadata) ||
    (leaders.length === 0 ? ErrorCode.LEADER_NOT_AVAILABLE : ErrorCode.NONE);
  throwOnErrorCode(`topic ${topic}`, 'cannot be written to', errorCode);
  return leaders;
}

/**
 * Refreshes the leaders of the topic without retries, and returns `knownLeaders` if the response is
 * stale. The request allows the broker to create the topic again if it was deleted, like that of
 * Java's producer. Throws a Refusal for an error of the topic.
 */
export async function fetchCurrentLeaders(
  kafka: Kafka,
  topic: string,
  knownLeaders: PartitionLeaders,
): Promise<PartitionLeaders> {
  const fetchLeaders = async (sendRequest: SendRequest, allowsAutoCreation: boolean) =>
    requireLeaders(kafka, await fetchTopicMetadata(sendRequest, topic, allowsAutoCreation), topic);

  const contradictsKnownLeaders = (leaders: PartitionLeaders): boolean =>
    knownLeaders.some(
      (knownLeader, partition) =>
        leaders[partition] === undefined ||
        hasOtherTopicIdOrOlderEpoch(leaders[partition], knownLeader),
    );

  const reportedLeaders = await fetchLeaders(kafka.sendToAnyBroker, true);
  if (!contradictsKnownLeaders(reportedLeaders)) return reportedLeaders;

  // Within one topic, neither epochs nor the number of partitions go down, so the response is
  // stale.
  if (isSameTopic(reportedLeaders[0]?.topicId ?? '', knownLeaders[0]?.topicId ?? '')) {
    return knownLeaders;
  }

  // The topic seems to have been created again, but an isolated broker may report a former one.
  const isConfirmed = await confirmWithAllBrokers(kafka, async (sendRequest) =>
    contradictsKnownLeaders(await fetchLeaders(sendRequest, false)),
  );
  return isConfirmed ? reportedLeaders : knownLeaders;
}

export const SIZE_LIMIT_CONFIGS = ['max.message.bytes', 'segment.bytes', 'internal.segment.bytes'];

/**
 * Reads from the topic's configs how large a batch may be, and whether the topic stores records
 * uncompressed. If the configs cannot be read, the size is Infinity, and no config limits it.
 */
export async function fetchTopicLimits(
  kafka: Kafka,
  topic: string,
): Promise<{ maxBatchBytes: number; limitingConfig: string | undefined; isUncompressed: boolean }> {
  const names = [...SIZE_LIMIT_CONFIGS, 'compression.type'];
  const configs = await fetchConfigs(
    kafka.sendToAnyBroker,
    ConfigResourceType.TOPIC,
    topic,
    names,
  ).catch(() => undefined);

  const maxBatchBytes = Math.min(
    ...SIZE_LIMIT_CONFIGS.map((name) => Number(configs?.get(name) ?? Infinity)),
  );
  const limitingConfig = SIZE_LIMIT_CONFIGS.find(
    (name) => Number(configs?.get(name)) === maxBatchBytes,
  );
  return {
    maxBatchBytes,
    limitingConfig,
    isUncompressed: configs?.get('compression.type') === 'uncompressed',
  };
}

async function fetchConfigs(
  sendRequest: SendRequest,
  resourceType: number,
  resourceName: string,
  configurationKeys: readonly string[],
) {
  const { results } = await sendRequest('describeConfigs', {
    resources: [{ resourceType, resourceName, configurationKeys }],
  });
  return new Map(results[0]?.configs.map(({ name, value }) => [name, value ?? undefined]));
}

/** Like `waitForInitialLeaders`, but the topics that are ready share a request. */
export async function waitForLeadersOfTopics(
  kafka: Kafka,
  topics: readonly string[],
  options: WriterOptions,
): Promise<ReadonlyMap<string, PartitionLeaders>> {
  const leadersByTopic = new Map<string, PartitionLeaders>();
  for (const topic of topics) {
    if (leadersByTopic.has(topic)) continue;
    leadersByTopic.set(topic, await waitForInitialLeaders(kafka, topic, options));

    const otherTopics = topics.filter((name) => !leadersByTopic.has(name));
    if (otherTopics.length === 0) break;

    const metadata = await kafka.sendToAnyBroker('metadata', {
      topics: otherTopics.map((name) => ({ name })),
      allowAutoTopicCreation: false,
    });
    for (const topicMetadata of metadata.topics) {
      const { name, errorCode, partitions } = topicMetadata;
      if (name === null || errorCode !== ErrorCode.NONE || partitions.length === 0) continue;
      leadersByTopic.set(name, await extractPartitionLeaders(kafka, topicMetadata));
    }
  }
  return leadersByTopic;
}

/**
 * Waits until the topic exists. Throws a Refusal as soon as it is clear that the topic will not be
 * created.
 */
async function waitForInitialLeaders(
  kafka: Kafka,
  topic: string,
  options: WriterOptions,
): Promise<PartitionLeaders> {
  const retries = new RetryBackoff(
    kafka,
    options.maxBlockMs ?? DEFAULT_MAX_BLOCK_MS,
    NEW_TOPIC_BACKOFF_MS,
  );

  // This first request is not retried, so that a cluster that cannot be reached at all is reported
  // at once.
  const initialMetadata = await fetchTopicMetadata(kafka.sendToAnyBroker, topic, false);
  const initialErrorCode = getTopicErrorCode(initialMetadata);
  const isMissing = initialErrorCode === ErrorCode.UNKNOWN_TOPIC_OR_PARTITION;
  if (initialErrorCode === ErrorCode.INVALID_TOPIC_EXCEPTION) {
    throw createTopicCreationError(topic, initialErrorCode);
  }
  if (initialErrorCode === ErrorCode.NONE || !isRetriable(initialErrorCode)) {
    return requireLeaders(kafka, initialMetadata, topic);
  }

  if (isMissing) await options.onMissingTopic?.();
  const startMs = kafka.clock.monotonic();
  return retries.run(async () => {
    const waitedMs = kafka.clock.monotonic() - startMs;
    const metadata = await fetchTopicMetadata(kafka.sendToAnyBroker, topic, true);
    const errorCode = getTopicErrorCode(metadata);

    if (isMissing && errorCode !== ErrorCode.NONE && !isRetriable(errorCode)) {
      throw createTopicCreationError(topic, errorCode);
    }
    if (errorCode === ErrorCode.UNKNOWN_TOPIC_OR_PARTITION && waitedMs >= TYPICAL_CREATION_MS) {
      await assertTopicWillBeCreated(kafka, topic, metadata, waitedMs);
    }

    return requireLeaders(kafka, metadata, topic);
  });
}

function createTopicCreationError(
  topic: string,
  errorCode: number,
  errorMessage?: string | null,
): Refusal {
  const error = { subject: `topic ${topic}`, errorCode, errorMessage };
  const { kind, message } = createProtocolRefusal(
    `Topic ${topic} does not exist and cannot be created`,
    error,
  );

  return new Refusal(
    errorCode === ErrorCode.INVALID_REPLICATION_FACTOR ? 'missing' : kind,
    message,
  );
}

/**
 * Throws if the brokers will not create the topic. This needs further requests, because Metadata
 * has the same error for a topic that is being created and for one that never will be.
 */
async function assertTopicWillBeCreated(
  kafka: Kafka,
  topic: string,
  { brokers }: ApiResponse<'metadata'>,
  waitedMs: number,
): Promise<void> {
  const createAbsentTopicError = (reason: string): Refusal =>
    new Refusal('missing', `Topic ${topic} does not exist, and ${reason}; create it first`);

  // The dry run comes first, because it detects a missing controller. Without a controller,
  // `brokers[0]`, whose configs are read next, may be dead.
  const dryRunResult = await dryRunCreateTopic(kafka, topic).catch(ignorePermanentRefusal);
  const isAutoCreateEnabled = await fetchAutoCreateSetting(kafka, brokers[0]?.nodeId).catch(
    ignorePermanentRefusal,
  );

  // Somebody has just created the topic, and the broker that answered Metadata does not know it
  // yet.
  if (dryRunResult?.errorCode === ErrorCode.TOPIC_ALREADY_EXISTS) return;
  if (isAutoCreateEnabled === false) {
    throw createAbsentTopicError(`the brokers create no topics (${AUTO_CREATE_CONFIG}=false)`);
  }
  if (dryRunResult !== undefined && PERMANENT_CREATION_ERRORS.includes(dryRunResult.errorCode)) {
    throw createTopicCreationError(topic, dryRunResult.errorCode, dryRunResult.errorMessage);
  }
  if (isAutoCreateEnabled === undefined && waitedMs >= MAX_CREATION_MS) {
    throw createAbsentTopicError(
      `the brokers have not created it, so ${AUTO_CREATE_CONFIG} is probably false`,
    );
  }
}

function ignorePermanentRefusal(error: unknown): undefined {
  if (
    !(error instanceof Refusal) ||
    error.kind === 'unavailable' ||
    isRetriableRequestError(error)
  ) {
    throw error;
  }
  return undefined;
}

/**
 * Reads auto.create.topics.enable of a broker. Returns undefined if it cannot be read, for example
 * because the user lacks the permission.
 */
async function fetchAutoCreateSetting(
  kafka: Kafka,
  nodeId: number | undefined,
): Promise<boolean | undefined> {
  if (nodeId === undefined || !(await kafka.supportsApi('describeConfigs'))) return undefined;

  const sendRequest: SendRequest = (name, request) => kafka.sendToBroker(nodeId, name, request);
  const configs = await fetchConfigs(sendRequest, ConfigResourceType.BROKER, String(nodeId), [
    AUTO_CREATE_CONFIG,
  ]);
  const value = configs.get(AUTO_CREATE_CONFIG);
  return value === undefined ? undefined : value === 'true';
}

/** Asks the controller whether it would create the topic with the defaults. Creates nothing. */
async function dryRunCreateTopic(
  kafka: Kafka,
  name: string,
): Promise<ApiResponse<'createTopics'>['topics'][number] | undefined> {
  if (!(await kafka.supportsApi('createTopics', CREATE_TOPICS_DEFAULTS_VERSION))) return undefined;

  const topics = [{ name, numPartitions: -1, replicationFactor: -1, assignments: [], configs: [] }];
  const response = await kafka.sendToController('createTopics', {
    topics,
    timeoutMs: MAX_CREATION_MS,
    validateOnly: true,
  });
  return response.topics[0];
}
