/** Finds the leaders of a writer's topic. Lets the broker create a missing topic, or finds out why it does not. */
import { ErrorCode } from '../../wire/generated/errors.ts';
import { Refusal } from '../../wire/refusal.ts';
import type { Answer, Kafka } from '../kafka.ts';
import { refusalFor, refuse } from '../refused.ts';
import { isRetriable, isTransient, Retries } from '../retries.ts';
import type { WriterOptions } from './writer-options.ts';

/** The id of the leader of each partition, or -1. */
export type Leaders = readonly number[];

/** The default of `max.block.ms`. */
export const BLOCK_MS = 60_000;
const NEW_TOPIC_MS = 20;
/** Most topics exist after this time, so that the search for an obstacle is rarely needed. */
const USUAL_CREATION_MS = 250;
/** A controller that does not know the topic after this time was not asked to create it. */
const LONGEST_CREATION_MS = 5000;
const BROKER_RESOURCE = 4;
/** From this version on, CreateTopics can use the defaults of the broker. */
const DEFAULTS_VERSION = 4;
const AUTO_CREATE = 'auto.create.topics.enable';

const OBSTACLES: readonly number[] = [
  ErrorCode.INVALID_REPLICATION_FACTOR,
  ErrorCode.INVALID_PARTITIONS,
  ErrorCode.INVALID_TOPIC_EXCEPTION,
  ErrorCode.POLICY_VIOLATION,
];

const metadataOf = (kafka: Kafka, name: string, allowAutoTopicCreation: boolean): Promise<Answer<'metadata'>> =>
  kafka.any('metadata', { topics: [{ name }], allowAutoTopicCreation });

const errorIn = ({ topics: [found] }: Answer<'metadata'>): number => found?.errorCode ?? ErrorCode.UNKNOWN_TOPIC_OR_PARTITION;

function leadersIn(metadata: Answer<'metadata'>, topic: string): Leaders {
  const partitions = metadata.topics[0]?.partitions ?? [];
  const errorCode = errorIn(metadata) || (partitions.length === 0 ? ErrorCode.LEADER_NOT_AVAILABLE : ErrorCode.NONE);
  refuse(`topic ${topic}`, 'cannot be written to', errorCode);
  return partitions.toSorted((a, b) => a.partitionIndex - b.partitionIndex).map(({ leaderId }) => leaderId);
}

/** Asks once. As with Java's producer, the broker may create a deleted topic again. Throws a Refusal. */
export const currentLeaders = async (kafka: Kafka, topic: string): Promise<Leaders> =>
  leadersIn(await metadataOf(kafka, topic, true), topic);

/** Waits until the topic exists. Throws a Refusal as soon as it is clear that the topic will not be created. */
export async function firstLeaders(kafka: Kafka, topic: string, options: WriterOptions): Promise<Leaders> {
  const retries = new Retries(kafka, options.blockMs ?? BLOCK_MS, NEW_TOPIC_MS);
  // A cluster that cannot be reached at all is reported at once.
  const first = await metadataOf(kafka, topic, false);
  const isMissing = errorIn(first) === ErrorCode.UNKNOWN_TOPIC_OR_PARTITION;
  if (errorIn(first) === ErrorCode.INVALID_TOPIC_EXCEPTION) throw notCreated(topic, errorIn(first));
  if (errorIn(first) === ErrorCode.NONE || !isRetriable(errorIn(first))) return leadersIn(first, topic);
  if (isMissing) await options.onMissing?.();
  const startMs = kafka.clock.monotonic();
  return retries.run(async () => {
    const waitedMs = kafka.clock.monotonic() - startMs;
    const metadata = await metadataOf(kafka, topic, true);
    const errorCode = errorIn(metadata);
    if (isMissing && errorCode !== ErrorCode.NONE && !isRetriable(errorCode)) throw notCreated(topic, errorCode);
    if (errorCode === ErrorCode.UNKNOWN_TOPIC_OR_PARTITION && waitedMs >= USUAL_CREATION_MS)
      await requireCreation(kafka, topic, metadata, waitedMs);
    return leadersIn(metadata, topic);
  });
}

function notCreated(topic: string, errorCode: number, errorMessage?: string | null): Refusal {
  const error = { what: `topic ${topic}`, errorCode, errorMessage };
  const { kind, message } = refusalFor(`Topic ${topic} does not exist and cannot be created`, error);
  return new Refusal(errorCode === ErrorCode.INVALID_REPLICATION_FACTOR ? 'missing' : kind, message);
}

/** Metadata has the same error for a topic that is being created and for one that never will be. */
async function requireCreation(kafka: Kafka, topic: string, { brokers }: Answer<'metadata'>, waitedMs: number): Promise<void> {
  const absent = (why: string): Refusal => new Refusal('missing', `Topic ${topic} does not exist, and ${why}; create it first`);
  // The trial comes first: without a controller, the list of brokers may begin with a dead one.
  const trial = await trialCreation(kafka, topic).catch(unknownIfRefused);
  const creates = await createsTopics(kafka, brokers[0]?.nodeId).catch(unknownIfRefused);
  // Somebody has just created the topic, and this broker does not know it yet.
  if (trial?.errorCode === ErrorCode.TOPIC_ALREADY_EXISTS) return;
  if (creates === false) throw absent(`the brokers create no topics (${AUTO_CREATE}=false)`);
  if (trial !== undefined && OBSTACLES.includes(trial.errorCode)) throw notCreated(topic, trial.errorCode, trial.errorMessage);
  if (creates === undefined && waitedMs >= LONGEST_CREATION_MS)
    throw absent(`the brokers have not created it, so ${AUTO_CREATE} is probably false`);
}

function unknownIfRefused(thrown: unknown): undefined {
  if (!(thrown instanceof Refusal) || thrown.kind === 'unavailable' || isTransient(thrown)) throw thrown;
  return undefined;
}

/** Returns undefined if this user may not read the configs of brokers. */
async function createsTopics(kafka: Kafka, nodeId: number | undefined): Promise<boolean | undefined> {
  if (nodeId === undefined || !(await kafka.takes('describeConfigs'))) return undefined;
  const resources = [{ resourceType: BROKER_RESOURCE, resourceName: String(nodeId), configurationKeys: [AUTO_CREATE] }];
  const { results } = await kafka.broker(nodeId, 'describeConfigs', { resources });
  const value = results[0]?.configs.find(({ name }) => name === AUTO_CREATE)?.value;
  return typeof value === 'string' ? value === 'true' : undefined;
}

/** Asks the controller whether it would create the topic with the defaults. Creates nothing. */
async function trialCreation(kafka: Kafka, name: string): Promise<Answer<'createTopics'>['topics'][number] | undefined> {
  if (!(await kafka.takes('createTopics', DEFAULTS_VERSION))) return undefined;
  const topics = [{ name, numPartitions: -1, replicationFactor: -1, assignments: [], configs: [] }];
  return (await kafka.controller('createTopics', { topics, timeoutMs: LONGEST_CREATION_MS, validateOnly: true })).topics[0];
}
