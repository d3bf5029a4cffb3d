/**
 * Creates topics on behalf of the broker: those requested at startup, and internal topics on first
 * use.
 */
import type { InternalTopic } from '../host/coordinated-topic.ts';
import type { Controller, Metadata } from '../host/metadata/controller.ts';
import type { MutationQuotaCheck } from '../machine/metadata/decision.ts';
import { ERROR_NAMES, ErrorCode } from '../wire/generated/errors.ts';
import { OFFSETS_TOPIC, SHARE_STATE_TOPIC, TRANSACTION_TOPIC } from '../wire/topic-name.ts';
import type { TopicToCreate } from './settings/environment.ts';
import type { Logger } from '../server/logger.ts';
import { SettingsError } from '../config/settings-error.ts';
import { chunkBySize } from '../basics/chunk-by-size.ts';
import { MAX_RECORDS_PER_OPERATION } from '../machine/metadata/operation-errors.ts';
import { getOwnValue } from '../basics/own-value.ts';

const TIMEOUT_MS = 30_000;
/**
 * The partition count assumed for a topic with the default count, when the number of its metadata
 * records is estimated. The real count is the controller's `num.partitions`.
 */
const ASSUMED_PARTITIONS = 1000;

const REPLICATION_SETTINGS: Readonly<Record<string, string>> = {
  [OFFSETS_TOPIC]: 'offsets.topic.replication.factor',
  [TRANSACTION_TOPIC]: 'transaction.state.log.replication.factor',
  [SHARE_STATE_TOPIC]: 'share.coordinator.state.topic.replication.factor',
};

/**
 * Reduces topics with `mayHaveFewerReplicas` to one replica, with a warning. Other topics with
 * several replicas stay unchanged, so that the controller refuses them.
 */
export function adaptTopicsToSingleBroker(
  topics: readonly TopicToCreate[],
  log: Logger,
): readonly TopicToCreate[] {
  const reducedTopics = topics.filter(
    (topic) => topic.mayHaveFewerReplicas === true && topic.replicationFactor > 1,
  );
  if (reducedTopics.length > 0) {
    const names = reducedTopics.map(({ name }) => name).join(', ');
    log.warn(
      `KAFKA_CREATE_TOPICS requests several replicas of ${names}; a single broker creates one`,
    );
  }

  return withOneReplicaWhereAllowed(topics);
}

export const withOneReplicaWhereAllowed = (
  topics: readonly TopicToCreate[],
): readonly TopicToCreate[] =>
  topics.map((topic) =>
    topic.mayHaveFewerReplicas === true ? { ...topic, replicationFactor: 1 } : topic,
  );

export interface TopicCreationFailure {
  readonly name: string;
  readonly errorCode: number;
  /** Creates an error whose message names the topic and the reason. */
  readonly toError: () => SettingsError;
}

/**
 * Creates the topics that do not exist yet. If one cannot be created, throws SettingsError with the
 * controller's reason.
 */
export async function createTopics(
  controller: Controller & Metadata,
  topics: readonly TopicToCreate[],
): Promise<void> {
  const [failure] = await tryCreateTopics(controller, topics);
  if (failure !== undefined) throw failure.toError();
}

/** Creates the topics that the controller accepts. Resolves with the topics that it refuses. */
export async function tryCreateTopics(
  controller: Controller & Metadata,
  topics: readonly TopicToCreate[],
  mutationQuota?: MutationQuotaCheck,
): Promise<readonly TopicCreationFailure[]> {
  // All requests are submitted at once, so that no other change comes between them.
  const batches = [...chunkBySize(topics, MAX_RECORDS_PER_OPERATION, estimateMaxRecords)];
  const failuresByBatch = await Promise.all(
    batches.map((batch) => createTopicBatch(controller, batch, mutationQuota)),
  );
  return failuresByBatch.flat();
}

/**
 * Estimates the number of metadata records for a new topic. Each config counts twice, because a
 * config of an older Kafka release may be stored as two configs.
 */
const estimateMaxRecords = ({ partitions, configs }: TopicToCreate): number =>
  1 + (partitions === -1 ? ASSUMED_PARTITIONS : partitions) + 2 * Object.keys(configs).length;

async function createTopicBatch(
  controller: Controller,
  topics: readonly TopicToCreate[],
  mutationQuota?: MutationQuotaCheck,
): Promise<readonly TopicCreationFailure[]> {
  const request = {
    timeoutMs: TIMEOUT_MS,
    validateOnly: false,
    topics: topics.map(({ name, partitions, replicationFactor, configs }) => ({
      name,
      numPartitions: partitions,
      replicationFactor,
      assignments: [],
      configs: Object.entries(configs).map(([config, value]) => ({ name: config, value })),
    })),
  };
  const results = await controller.submit('createTopics', request, {
    mayChangePartitions: mutationQuota,
  });

  return results
    .filter(
      ({ errorCode }) =>
        errorCode !== ErrorCode.NONE && errorCode !== ErrorCode.TOPIC_ALREADY_EXISTS,
    )
    .map(({ name, errorCode, errorMessage }) => {
      const reason = errorMessage ?? ERROR_NAMES.get(errorCode) ?? `error ${errorCode}`;
      const createError = topics.find((topic) => topic.name === name)?.createError;
      return {
        name,
        errorCode,
        toError: () =>
          createError?.(reason) ?? new SettingsError(`Topic ${name} cannot be created: ${reason}`),
      };
    });
}

/**
 * Returns a function that creates an internal topic unless it exists, subject to the controller
 * mutation quota. The function logs a failure and does not reject.
 */
export function createInternalTopicCreator(
  controller: Controller & Metadata,
  log: Logger,
  getMutationQuota: () => MutationQuotaCheck,
): (topic: InternalTopic) => Promise<void> {
  // Every request that needs the topic tries to create it again, since brokers may be missing only
  // temporarily. This map keeps the same warning from being logged each time.
  const lastWarningByTopic = new Map<string, string | undefined>();

  return async (topic) => {
    if (controller.image.topicsByName.has(topic.name)) return;

    try {
      const [failure] = await tryCreateTopics(controller, [topic], getMutationQuota());
      const warning = failure && formatCreationWarning(failure);
      if (warning !== undefined && warning !== lastWarningByTopic.get(topic.name)) {
        log.warn(warning);
      }
      lastWarningByTopic.set(topic.name, warning);
    } catch (error) {
      log.warn(`internal topic ${topic.name} cannot be created`, { error });
    }
  };
}

function formatCreationWarning({ name, errorCode, toError }: TopicCreationFailure): string {
  const setting =
    errorCode === ErrorCode.INVALID_REPLICATION_FACTOR
      ? getOwnValue(REPLICATION_SETTINGS, name)
      : undefined;
  return setting === undefined
    ? toError().message
    : `${toError().message} Start more brokers, or lower ${setting}`;
}
