/** Creates topics on behalf of the broker: those requested at startup, and internal topics on first use. */
import type { InternalTopic } from '../host/coordinated-topic.ts';
import type { Controller, Metadata } from '../host/metadata/controller.ts';
import type { PartitionChangeQuota } from '../machine/metadata/decision.ts';
import { ERROR_NAMES, ErrorCode } from '../wire/generated/errors.ts';
import { OFFSETS_TOPIC, SHARE_STATE_TOPIC, TRANSACTION_TOPIC } from '../wire/topic-name.ts';
import type { TopicToCreate } from './settings/environment.ts';
import type { Logger } from '../server/logger.ts';
import { SettingsError } from '../config/settings-error.ts';
import { chunkBySize } from '../basics/portions.ts';
import { MAX_RECORDS_PER_OPERATION } from '../machine/metadata/operation-errors.ts';

const TIMEOUT_MS = 30_000;
/** Stands for `num.partitions` of the controller when the size of a request is estimated. */
const ASSUMED_PARTITIONS = 1000;
const REPLICATION_SETTINGS: Readonly<Record<string, string>> = {
  [OFFSETS_TOPIC]: 'offsets.topic.replication.factor',
  [TRANSACTION_TOPIC]: 'transaction.state.log.replication.factor',
  [SHARE_STATE_TOPIC]: 'share.coordinator.state.topic.replication.factor',
};

/** A topic that requires several replicas is left unchanged, so that the controller refuses it. */
export function topicsOfOneBroker(topics: readonly TopicToCreate[], log: Logger): readonly TopicToCreate[] {
  const reduced = topics.filter((topic) => topic.mayHaveFewerReplicas === true && topic.replicationFactor > 1);
  if (reduced.length > 0) {
    const names = reduced.map(({ name }) => name).join(', ');
    log.warn(`KAFKA_CREATE_TOPICS requests several replicas of ${names}; a single broker creates one`);
  }
  return withOneReplica(topics);
}

export const withOneReplica = (topics: readonly TopicToCreate[]): readonly TopicToCreate[] =>
  topics.map((topic) => (topic.mayHaveFewerReplicas === true ? { ...topic, replicationFactor: 1 } : topic));

export interface RefusedTopic {
  readonly name: string;
  readonly errorCode: number;
  /** The error message names the topic and the reason. */
  readonly error: () => SettingsError;
}

/** Existing topics stay unchanged. If a topic cannot be created, throws SettingsError with the controller's reason. */
export async function createTopics(controller: Controller & Metadata, topics: readonly TopicToCreate[]): Promise<void> {
  const [refused] = await createPossible(controller, topics);
  if (refused !== undefined) throw refused.error();
}

/** Creates the topics that the controller accepts. Resolves with the topics that it refuses. */
export async function createPossible(
  controller: Controller & Metadata,
  topics: readonly TopicToCreate[],
  mayChangePartitions?: PartitionChangeQuota,
): Promise<readonly RefusedTopic[]> {
  // All requests are submitted at once, so that no other change comes between them.
  const portions = [...chunkBySize(topics, MAX_RECORDS_PER_OPERATION, mostRecordsOf)];
  return (await Promise.all(portions.map((portion) => createPortion(controller, portion, mayChangePartitions)))).flat();
}

/** A config of an older release may be stored as two. */
const mostRecordsOf = ({ partitions, configs }: TopicToCreate): number =>
  1 + (partitions === -1 ? ASSUMED_PARTITIONS : partitions) + 2 * Object.keys(configs).length;

async function createPortion(
  controller: Controller,
  topics: readonly TopicToCreate[],
  mayChangePartitions?: PartitionChangeQuota,
): Promise<readonly RefusedTopic[]> {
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
  const replies = await controller.submit('createTopics', request, { mayChangePartitions });
  return replies
    .filter(({ errorCode }) => errorCode !== ErrorCode.NONE && errorCode !== ErrorCode.TOPIC_ALREADY_EXISTS)
    .map(({ name, errorCode, errorMessage }) => {
      const why = errorMessage ?? ERROR_NAMES.get(errorCode) ?? `error ${errorCode}`;
      const errorOf = topics.find((topic) => topic.name === name)?.errorOf;
      return { name, errorCode, error: () => errorOf?.(why) ?? new SettingsError(`Topic ${name} cannot be created: ${why}`) };
    });
}

/** Resolves when the topic exists or its creation has failed, which is logged. Subject to the quota on mutations. */
export function internalTopics(
  controller: Controller & Metadata,
  log: Logger,
  mutations: () => PartitionChangeQuota,
): (topic: InternalTopic) => Promise<void> {
  // Each request retries, since brokers may be missing only temporarily.
  const lastWarnings = new Map<string, string | undefined>();
  return async (topic) => {
    if (controller.image.topicsByName.has(topic.name)) return;
    try {
      const [refused] = await createPossible(controller, [topic], mutations());
      const warning = refused && warningOf(refused);
      if (warning !== undefined && warning !== lastWarnings.get(topic.name)) log.warn(warning);
      lastWarnings.set(topic.name, warning);
    } catch (error) {
      log.warn(`internal topic ${topic.name} cannot be created`, { error });
    }
  };
}

function warningOf({ name, errorCode, error }: RefusedTopic): string {
  const setting = errorCode === ErrorCode.INVALID_REPLICATION_FACTOR ? REPLICATION_SETTINGS[name] : undefined;
  return setting === undefined ? error().message : `${error().message} Start more brokers, or lower ${setting}`;
}
