/** Prepares the topics of the target: their partitions, and the configs that matter to copied records. */
import { formatCountWithNoun } from '../../basics/plural.ts';
import { alterConfigs, describeConfigs } from '../../admin/configs.ts';
import type { Kafka } from '../../client/kafka.ts';
import type { Topic } from '../../client/metadata.ts';
import { offsetsAt, placeOf } from '../../client/partition-offsets.ts';
import { createTopics, createPartitions } from '../../admin/topic-changes.ts';
import { refuse } from '../../client/refused.ts';
import { ConfigResourceType, ConfigSource } from '../../wire/config-resource.ts';
import { ErrorCode } from '../../wire/generated/errors.ts';
import { formatHostAndPort } from '../../basics/host-and-port.ts';
import { EARLIEST_TIMESTAMP, LATEST_TIMESTAMP } from '../../wire/list-offsets-timestamp.ts';
import { Failure, failureFor } from '../client/failure.ts';
import { warn } from '../client/output.ts';
import type { CopyRange } from './ranges.ts';

const TIMESTAMP_TYPE = 'message.timestamp.type';
const COPIED = ['cleanup.policy', 'max.message.bytes', TIMESTAMP_TYPE];
const RETENTION = 'retention.ms';

type Configs = Readonly<Record<string, string>>;

export interface Clusters {
  readonly source: Kafka;
  readonly target: Kafka;
}

/** Throws a Failure if both are the same cluster. */
export async function requireTwo({ source, target }: Clusters): Promise<void> {
  const [from, to] = await Promise.all([addressesOf(source), addressesOf(target)]);
  if (from.clusterId !== null && from.clusterId === to.clusterId && from.brokers === to.brokers)
    throw new Failure(
      `The source and the target are the same cluster, ${to.brokers}; name the target with --bootstrap-server HOST:PORT`,
    );
}

/** Clusters that were started from the same snapshot have the same id. */
async function addressesOf(kafka: Kafka) {
  const { clusterId, brokers } = await kafka.any('metadata', { topics: [], allowAutoTopicCreation: false });
  const addresses = brokers.map(formatHostAndPort).sort();
  return { clusterId, brokers: addresses.join(',') };
}

/** Records to copy, and the state of their topic in the target. */
export interface TopicPlan extends CopyRange {
  /** The number of partitions in the target; 0 if it lacks the topic. */
  readonly partitionCount: number;
  /** Whether the target has the topic, with records. */
  readonly hasRecords: boolean;
}

/** Changes nothing. Throws a Failure if the records cannot be copied to the target's topic. */
export async function planFor(range: CopyRange, target: Kafka, isAppending: boolean): Promise<TopicPlan> {
  const { topic, from } = range;
  const { name } = topic;
  const { topics } = await target.any('metadata', { topics: [{ name }], allowAutoTopicCreation: false });
  const found = topics[0];
  if (found?.errorCode === ErrorCode.UNKNOWN_TOPIC_OR_PARTITION) return { ...range, partitionCount: 0, hasRecords: false };
  const existing = found?.partitions ?? [];
  const partitionCount = existing.length;
  const hasRecords = await holdsRecords(name, existing, target);
  if (hasRecords && !isAppending)
    throw new Failure(`Topic ${name} has records in the target already; add --append, or delete the topic in the target`);
  // More partitions would change which partition the keys of existing records belong to.
  if (hasRecords && Math.max(...from.keys()) >= partitionCount)
    throw new Failure(
      `Topic ${name} has records and ${formatCountWithNoun(partitionCount, 'partition')} in the target, but ${formatCountWithNoun(topic.partitions.length, 'partition')} in the source; add partitions, or delete the topic in the target`,
    );
  return { ...range, partitionCount, hasRecords };
}

/**
 * Returns a function to call after the last record. It sets the timestamp type, because with LogAppendTime the broker would
 * replace the timestamps of the copied records.
 */
export async function openTopic(plan: TopicPlan, { source, target }: Clusters): Promise<() => Promise<void>> {
  const { topic, partitionCount, hasRecords } = plan;
  const { name, partitions } = topic;
  const requireDone = ({ errorCode, errorMessage }: { errorCode: number; errorMessage: string | null }): void => {
    refuse(`topic ${name} in the target`, 'was not changed', errorCode, errorMessage);
  };
  const isNew = partitionCount === 0;
  const own = isNew ? {} : await ownConfigsOf(name, target);
  // Old records would be deleted at once.
  const wanted: Configs = hasRecords ? own : { [RETENTION]: '-1', ...(await configsToCopy(name, source)), ...own };
  const set = async (before: Configs, configs: Configs): Promise<void> => {
    const added = Object.entries(configs).filter(([config, value]) => value !== before[config]);
    if (added.length > 0) requireDone(await alterConfigs({ type: ConfigResourceType.TOPIC, name }, { added }, target));
  };
  const meanwhile = { ...wanted, [TIMESTAMP_TYPE]: 'CreateTime' };
  if (isNew) {
    const topics = [{ name, partitions: partitions.length, configs: meanwhile }];
    for (const created of await createTopics(topics, target)) requireDone(created);
  } else {
    if (!hasRecords && partitionCount < partitions.length)
      for (const grown of await createPartitions([name], partitions.length, target)) requireDone(grown);
    await set({ [TIMESTAMP_TYPE]: 'CreateTime', ...own }, meanwhile);
  }
  return () => set(meanwhile, wanted);
}

async function holdsRecords(topic: string, partitions: Topic['partitions'], target: Kafka): Promise<boolean> {
  const all = partitions.map(({ partitionIndex: partition }) => ({ topic, partition }));
  const [starts, ends] = await Promise.all([
    offsetsAt(target, all, EARLIEST_TIMESTAMP),
    offsetsAt(target, all, LATEST_TIMESTAMP),
  ]);
  return all.some((one) => starts.get(placeOf(one)) !== ends.get(placeOf(one)));
}

/** Users who may only read the topic may not be allowed to read its configs. */
async function configsToCopy(name: string, source: Kafka): Promise<Configs> {
  const { errorCode, configs } = await describeConfigs({ type: ConfigResourceType.TOPIC, name }, source, COPIED);
  if (errorCode !== 0) {
    const why = failureFor(`The configs of topic ${name} cannot be read`, errorCode).message;
    warn(`${why}; the copy has the defaults of the target`);
  }
  return valuesOf(configs.filter(({ configSource }) => configSource !== ConfigSource.DEFAULT_CONFIG));
}

/** The configs that are set for the target's topic itself, and a default that would replace timestamps. */
async function ownConfigsOf(name: string, target: Kafka): Promise<Configs> {
  const { configs } = await describeConfigs({ type: ConfigResourceType.TOPIC, name }, target, [...COPIED, RETENTION]);
  return valuesOf(
    configs.filter(({ configSource, value }) => configSource === ConfigSource.DYNAMIC_TOPIC_CONFIG || value === 'LogAppendTime'),
  );
}

const valuesOf = (configs: readonly { readonly name: string; readonly value: string | null }[]): Configs =>
  Object.fromEntries(configs.map(({ name, value }) => [name, value ?? '']));
