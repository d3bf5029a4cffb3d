/** Finds the leaders of a writer's topic. Lets the broker create a missing topic, or finds out why it does not. */
import { ConfigResourceType } from '../../wire/config-resource.ts';
import { ErrorCode } from '../../wire/generated/errors.ts';
import { Refusal } from '../../wire/refusal.ts';
import type { Answer, Ask, Kafka } from '../kafka.ts';
import { allBrokersConfirm, contradicts, isSameTopic, type Leader, leadersIn } from '../leaders.ts';
import { refusalFor, refuse } from '../refused.ts';
import { isRetriable, isTransient, Retries } from '../retries.ts';
import type { WriterOptions } from './writer-options.ts';

/** By partition. */
export type Leaders = readonly Leader[];

/** The default of `max.block.ms`. */
export const BLOCK_MS = 60_000;
const NEW_TOPIC_MS = 20;
/** Most topics exist after this time, so that the search for an obstacle is rarely needed. */
const USUAL_CREATION_MS = 250;
/** A controller that does not know the topic after this time was not asked to create it. */
const LONGEST_CREATION_MS = 5000;
/** From this version on, CreateTopics can use the defaults of the broker. */
const DEFAULTS_VERSION = 4;
const AUTO_CREATE = 'auto.create.topics.enable';

const OBSTACLES: readonly number[] = [
  ErrorCode.INVALID_REPLICATION_FACTOR,
  ErrorCode.INVALID_PARTITIONS,
  ErrorCode.INVALID_TOPIC_EXCEPTION,
  ErrorCode.POLICY_VIOLATION,
];

const metadataOf = (ask: Ask, name: string, allowAutoTopicCreation: boolean): Promise<Answer<'metadata'>> =>
  ask('metadata', { topics: [{ name }], allowAutoTopicCreation });

const errorIn = ({ topics: [found] }: Answer<'metadata'>): number => found?.errorCode ?? ErrorCode.UNKNOWN_TOPIC_OR_PARTITION;

async function leadersOf(kafka: Kafka, metadata: Answer<'metadata'>, topic: string): Promise<Leaders> {
  const [found] = metadata.topics;
  const leaders = found === undefined ? [] : await leadersIn(kafka, found);
  const errorCode = errorIn(metadata) || (leaders.length === 0 ? ErrorCode.LEADER_NOT_AVAILABLE : ErrorCode.NONE);
  refuse(`topic ${topic}`, 'cannot be written to', errorCode);
  return leaders;
}

/**
 * Asks once, and returns `known` if the answer is stale. As with Java's producer, the broker may create a deleted topic again.
 * Throws a Refusal.
 */
export async function currentLeaders(kafka: Kafka, topic: string, known: Leaders): Promise<Leaders> {
  const askFor = async (ask: Ask, creates: boolean) => leadersOf(kafka, await metadataOf(ask, topic, creates), topic);
  const isContrary = (leaders: Leaders): boolean =>
    known.some((one, partition) => leaders[partition] === undefined || contradicts(leaders[partition], one));
  const told = await askFor(kafka.any, true);
  if (!isContrary(told)) return told;
  if (isSameTopic(told[0]?.topicId ?? '', known[0]?.topicId ?? '')) return known;
  return (await allBrokersConfirm(kafka, async (ask) => isContrary(await askFor(ask, false)))) ? told : known;
}

const SIZE_LIMITS = ['max.message.bytes', 'segment.bytes', 'internal.segment.bytes'];

/** The size is Infinity if the cluster does not tell the configs to this user. */
export async function limitsOf(kafka: Kafka, topic: string): Promise<{ maxBatchBytes: number; isUncompressed: boolean }> {
  const names = [...SIZE_LIMITS, 'compression.type'];
  const configs = await configsOf(kafka.any, ConfigResourceType.TOPIC, topic, names).catch(() => undefined);
  const maxBatchBytes = Math.min(...SIZE_LIMITS.map((name) => Number(configs?.get(name) ?? Infinity)));
  return { maxBatchBytes, isUncompressed: configs?.get('compression.type') === 'uncompressed' };
}

async function configsOf(ask: Ask, resourceType: number, resourceName: string, configurationKeys: readonly string[]) {
  const { results } = await ask('describeConfigs', { resources: [{ resourceType, resourceName, configurationKeys }] });
  return new Map(results[0]?.configs.map(({ name, value }) => [name, value ?? undefined]));
}

/** Waits until the topic exists. Throws a Refusal as soon as it is clear that the topic will not be created. */
export async function firstLeaders(kafka: Kafka, topic: string, options: WriterOptions): Promise<Leaders> {
  const retries = new Retries(kafka, options.blockMs ?? BLOCK_MS, NEW_TOPIC_MS);
  // A cluster that cannot be reached at all is reported at once.
  const first = await metadataOf(kafka.any, topic, false);
  const isMissing = errorIn(first) === ErrorCode.UNKNOWN_TOPIC_OR_PARTITION;
  if (errorIn(first) === ErrorCode.INVALID_TOPIC_EXCEPTION) throw notCreated(topic, errorIn(first));
  if (errorIn(first) === ErrorCode.NONE || !isRetriable(errorIn(first))) return leadersOf(kafka, first, topic);
  if (isMissing) await options.onMissing?.();
  const startMs = kafka.clock.monotonic();
  return retries.run(async () => {
    const waitedMs = kafka.clock.monotonic() - startMs;
    const metadata = await metadataOf(kafka.any, topic, true);
    const errorCode = errorIn(metadata);
    if (isMissing && errorCode !== ErrorCode.NONE && !isRetriable(errorCode)) throw notCreated(topic, errorCode);
    if (errorCode === ErrorCode.UNKNOWN_TOPIC_OR_PARTITION && waitedMs >= USUAL_CREATION_MS)
      await requireCreation(kafka, topic, metadata, waitedMs);
    return leadersOf(kafka, metadata, topic);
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
  const ask: Ask = (name, request) => kafka.broker(nodeId, name, request);
  const value = (await configsOf(ask, ConfigResourceType.BROKER, String(nodeId), [AUTO_CREATE])).get(AUTO_CREATE);
  return value === undefined ? undefined : value === 'true';
}

/** Asks the controller whether it would create the topic with the defaults. Creates nothing. */
async function trialCreation(kafka: Kafka, name: string): Promise<Answer<'createTopics'>['topics'][number] | undefined> {
  if (!(await kafka.takes('createTopics', DEFAULTS_VERSION))) return undefined;
  const topics = [{ name, numPartitions: -1, replicationFactor: -1, assignments: [], configs: [] }];
  return (await kafka.controller('createTopics', { topics, timeoutMs: LONGEST_CREATION_MS, validateOnly: true })).topics[0];
}
