/** Prepares the topics of the target for a copy, and finishes or removes them after it. */
import { chunkBySize } from '../../basics/chunk-by-size.ts';
import { formatTruncatedList } from '../../basics/shortened.ts';
import { getErrorMessage } from '../../basics/thrown.ts';
import { alterConfigsOfResources, describeConfigsOfResources } from '../../admin/configs.ts';
import type { Kafka } from '../../client/kafka.ts';
import { createTopics, createPartitions, deleteTopics } from '../../admin/topic-changes.ts';
import { throwOnErrorCode } from '../../client/protocol-errors.ts';
import { ConfigResourceType, ConfigSource } from '../../wire/config-resource.ts';
import { EXIT_CODE, Failure, failureFromErrorCode, toCommandFailure } from '../client/failure.ts';
import { warn } from '../framework/warn.ts';
import {
  countPartitionsAfterCopy,
  type SourceAndTargetClusters,
  type TopicCopyPlan,
} from './topic.ts';

type Configs = Readonly<Record<string, string>>;

const TIMESTAMP_TYPE_CONFIG = 'message.timestamp.type';
const COPIED_CONFIG_NAMES = ['cleanup.policy', 'max.message.bytes', TIMESTAMP_TYPE_CONFIG];
const MAX_LONG = String(2n ** 63n - 1n);

/** Each topic has this type during the copy, because LogAppendTime would replace the timestamps. */
const CREATE_TIME = 'CreateTime';

/**
 * The source may hold what its own configs would refuse today, and a record that its producer had
 * compressed arrives here in its full size.
 */
const LIFTED_LIMITS: Configs = {
  'max.message.bytes': String(2 ** 31 - 1),
  'message.timestamp.after.max.ms': MAX_LONG,
  'message.timestamp.before.max.ms': MAX_LONG,
  'message.timestamp.difference.max.ms': MAX_LONG,
};

/** A compacted topic refuses the records without a key that its source had before compaction. */
const LIFTED_LIMITS_OF_NEW_TOPIC: Configs = { ...LIFTED_LIMITS, 'cleanup.policy': 'delete' };

/** The copies keep their timestamps, so any other retention could delete them at once. */
const UNLIMITED_RETENTION: Configs = { 'retention.ms': '-1' };

/** A controller writes at most 10,000 records for a request, one for each topic, partition and config. */
const MAX_PARTITIONS_PER_REQUEST = 1000;
const MAX_LISTED_TOPICS = 5;

/** By topic and config. Undefined stands for the broker's default. */
type ConfigChanges = Map<string, Map<string, string | undefined>>;

export class TargetTopics {
  readonly #plans: readonly TopicCopyPlan[];
  readonly #clusters: SourceAndTargetClusters;
  readonly #createdTopics = new Set<string>();
  readonly #writtenTopics = new Set<string>();
  readonly #changesAfterCopy: ConfigChanges = new Map();

  constructor(plans: readonly TopicCopyPlan[], clusters: SourceAndTargetClusters) {
    this.#plans = plans;
    this.#clusters = clusters;
  }

  /** Creates the missing topics, and gives all of them the partitions and configs for the copy. */
  async prepare(): Promise<void> {
    const { source, target } = this.#clusters;
    const emptyPlans = this.#plans.filter(({ hasRecords }) => !hasRecords);
    const sourceConfigsByTopic = await fetchConfigsToCopy(emptyPlans, source);

    const getLastingConfigs = ({ topic, hasRecords }: TopicCopyPlan): Configs =>
      hasRecords ? {} : { ...UNLIMITED_RETENTION, ...sourceConfigsByTopic.get(topic.name) };

    await this.#createTopics(getLastingConfigs);
    await this.#addPartitions();

    // Only the target knows which configs its release has.
    const descriptions = await describeTopicConfigs(this.#plans, target);
    const configsByTopic = new Map(descriptions.map((one) => [one.resourceName, one.configs]));

    const neededChanges: ConfigChanges = new Map();
    const liftedLimits: ConfigChanges = new Map();
    const restoredLimits: ConfigChanges = new Map();
    for (const plan of this.#plans) {
      const { name } = plan.topic;
      const isNew = this.#createdTopics.has(name);
      const limitsOfOldTopic = plan.hasRecords ? {} : LIFTED_LIMITS;
      const limits = isNew ? LIFTED_LIMITS_OF_NEW_TOPIC : limitsOfOldTopic;

      for (const { name: config, value, configSource } of configsByTopic.get(name) ?? []) {
        const ownValue = configSource === ConfigSource.DYNAMIC_TOPIC_CONFIG ? value : undefined;
        const finalValue = (isNew ? undefined : ownValue) ?? getLastingConfigs(plan)[config];

        if (config === TIMESTAMP_TYPE_CONFIG && (finalValue ?? value) !== CREATE_TIME) {
          if (value !== CREATE_TIME) addChange(neededChanges, name, config, CREATE_TIME);
          addChange(this.#changesAfterCopy, name, config, finalValue);
          continue;
        }
        if (finalValue !== undefined && finalValue !== ownValue) {
          addChange(neededChanges, name, config, finalValue);
        }
        if (config in limits && limits[config] !== (finalValue ?? value)) {
          addChange(liftedLimits, name, config, limits[config]);
          addChange(restoredLimits, name, config, finalValue);
        }
      }
    }
    await applyConfigChanges(neededChanges, target);

    // A user may have the right to create a topic, but not to alter it. Most records fit anyway.
    for (const { resourceName, errorCode } of await sendConfigChanges(liftedLimits, target)) {
      for (const [config, value] of errorCode === 0
        ? (restoredLimits.get(resourceName) ?? [])
        : []) {
        addChange(this.#changesAfterCopy, resourceName, config, value);
      }
    }
  }

  noteWrite({ topic }: TopicCopyPlan): void {
    this.#writtenTopics.add(topic.name);
  }

  /** Replaces the temporary configs. Call it after the last record. */
  finish(): Promise<void> {
    return applyConfigChanges(this.#changesAfterCopy, this.#clusters.target);
  }

  /**
   * Removes the topics that the copy has created, so that the corrected command works. Returns the
   * error for the user, which says what the target still has.
   */
  async undo(cause: unknown): Promise<Failure> {
    const remainingTopics = this.#createdTopics.union(this.#writtenTopics);
    const removedTopics: string[] = [];

    // The target may be what has failed. The message then names the topics that remain.
    for (const chunk of chunkBySize(
      [...this.#createdTopics],
      MAX_PARTITIONS_PER_REQUEST,
      () => 1,
    )) {
      const results = await deleteTopics(chunk, this.#clusters.target).catch(() => []);
      removedTopics.push(
        ...results.flatMap(({ name, errorCode }) => (errorCode ? [] : (name ?? []))),
      );
    }
    for (const name of removedTopics) {
      remainingTopics.delete(name);
      this.#changesAfterCopy.delete(name);
    }
    await this.finish().catch((error: unknown) => warn(getErrorMessage(error)));

    const error = toCommandFailure(cause);
    const lines = [getErrorMessage(error)];
    if (removedTopics.length > 0) {
      const names = formatTruncatedList(removedTopics, MAX_LISTED_TOPICS);
      lines.push(`The topics that this copy had created are removed again: ${names}`);
    }
    if (remainingTopics.size > 0) {
      const names = formatTruncatedList([...remainingTopics], MAX_LISTED_TOPICS);
      lines.push(
        `These topics of the target may have a part of the copy, which --append would write again; clear or delete them first: ${names}`,
      );
    }
    return new Failure(
      lines.join('\n'),
      error instanceof Failure ? error.exitCode : EXIT_CODE.failed,
    );
  }

  async #createTopics(getConfigs: (plan: TopicCopyPlan) => Configs): Promise<void> {
    const newTopics = this.#plans
      .filter(({ partitionCount }) => partitionCount === 0)
      .map((plan) => ({
        name: plan.topic.name,
        partitions: plan.topic.partitions.length,
        configs: { ...getConfigs(plan), [TIMESTAMP_TYPE_CONFIG]: CREATE_TIME },
      }));

    for (const chunk of chunkBySize(
      newTopics,
      MAX_PARTITIONS_PER_REQUEST,
      ({ partitions }) => partitions,
    )) {
      const results = await createTopics(chunk, this.#clusters.target);
      for (const { name, errorCode } of results) if (errorCode === 0) this.#createdTopics.add(name);
      for (const result of results) throwOnError(result.name, result);
    }
  }

  async #addPartitions(): Promise<void> {
    const topicsToGrow = this.#plans
      .filter((plan) => plan.partitionCount > 0)
      .filter((plan) => plan.partitionCount < countPartitionsAfterCopy(plan))
      .map(({ topic }) => topic);

    for (const [count, topics] of Map.groupBy(
      topicsToGrow,
      ({ partitions }) => partitions.length,
    )) {
      const names = topics.map(({ name }) => name);
      for (const result of await createPartitions(names, count, this.#clusters.target)) {
        throwOnError(result.name, result);
      }
    }
  }
}

function throwOnError(
  name: string,
  { errorCode, errorMessage }: { errorCode: number; errorMessage: string | null },
): void {
  throwOnErrorCode(`topic ${name} in the target`, 'was not changed', errorCode, errorMessage);
}

function addChange(changes: ConfigChanges, topic: string, config: string, value?: string): void {
  changes.getOrInsertComputed(topic, () => new Map()).set(config, value);
}

function sendConfigChanges(changes: ConfigChanges, target: Kafka) {
  const changesByTopic = new Map(
    [...changes].map(([name, values]) => {
      const added = [...values].filter(
        (entry): entry is [string, string] => entry[1] !== undefined,
      );
      const deleted = [...values.keys()].filter((config) => values.get(config) === undefined);
      return [name, { added, deleted }];
    }),
  );
  return alterConfigsOfResources(ConfigResourceType.TOPIC, changesByTopic, target);
}

async function applyConfigChanges(changes: ConfigChanges, target: Kafka): Promise<void> {
  for (const result of await sendConfigChanges(changes, target)) {
    throwOnError(result.resourceName, result);
  }
}

async function describeTopicConfigs(plans: readonly TopicCopyPlan[], kafka: Kafka) {
  const names = plans.map(({ topic }) => topic.name);
  return names.length === 0
    ? []
    : describeConfigsOfResources(ConfigResourceType.TOPIC, names, kafka);
}

/**
 * Returns the source topics' values of `COPIED_CONFIG_NAMES` that are not defaults. Only warns if
 * they cannot be read, because a user may have the right to read a topic but not its configs.
 */
async function fetchConfigsToCopy(
  plans: readonly TopicCopyPlan[],
  source: Kafka,
): Promise<ReadonlyMap<string, Configs>> {
  const configsByTopic = new Map<string, Configs>();
  for (const { resourceName, errorCode, configs } of await describeTopicConfigs(plans, source)) {
    if (errorCode !== 0) {
      const problem = `The configs of topic ${resourceName} cannot be read`;
      warn(
        `${failureFromErrorCode(problem, errorCode).message}; the copy has the defaults of the target`,
      );
    }

    const copiedConfigs = configs.filter(
      ({ name, configSource }) =>
        COPIED_CONFIG_NAMES.includes(name) && configSource !== ConfigSource.DEFAULT_CONFIG,
    );
    configsByTopic.set(
      resourceName,
      Object.fromEntries(copiedConfigs.map(({ name, value }) => [name, value ?? ''])),
    );
  }
  return configsByTopic;
}
