/**
 * Creates what a profile has and the cluster lacks, and logs the gaps and the differences. Each node does this when it starts.
 * So the state to which it returns in a reset has the profile's ACLs and quotas, whichever controller is active then.
 */
import type { BrokerServices } from '../../api/context.ts';
import { formatCountWithNoun } from '../../basics/plural.ts';
import { formatTruncatedList } from '../../basics/shortened.ts';
import { chunkBySize } from '../../basics/portions.ts';
import { formerConfigs } from '../../config/small-segments.ts';
import { ControllerUnavailable } from '../../host/metadata/controller.ts';
import { createInProcessClient, type LocalBroker } from '../../lab/own-broker.ts';
import { KRAFT_VERSION } from '../../machine/metadata/features.ts';
import { buildQuotaKey } from '../../machine/metadata/image.ts';
import { MAX_RECORDS_PER_OPERATION } from '../../machine/metadata/operation-errors.ts';
import { gapLines, openGaps } from '../../profile/profile.ts';
import { ConfigResourceType } from '../../wire/config-resource.ts';
import { ErrorCode } from '../../wire/generated/errors.ts';
import type { MetadataRecordDraft } from '../../wire/metadata-record.ts';
import { isBroker } from '../roles.ts';
import { rightsWarnings } from '../security/profile-rights.ts';
import type { TopicToCreate } from '../settings/environment.ts';
import { createPossible } from '../topics.ts';
import { administeredBy, missingAcls, missingQuotas } from './administered.ts';
import type { Imitation } from './imitation.ts';
import { checkAvailable, throughOutages, TIMEOUT_MS, until } from './waits.ts';
import { toCurrentConfigs } from '../../api/older/configs.ts';
import { SCHEMAS_TOPIC } from '../../wire/topic-name.ts';
import { Refusal } from '../../wire/refusal.ts';

/** How long a broker waits for others if it does not know how many there will be. */
const JOIN_MS = 10_000;
const MOST_DIFFERENCES = 20;

/** Forks and the runs of `prove` share a profile, whose warnings appear only once. */
const announced = new WeakSet<Imitation>();

export interface ProfileStart {
  readonly imitation: Imitation;
  /** Those of the profile and of the options. */
  readonly topics: readonly TopicToCreate[];
  /** The number of brokers, if one program starts them all. Broker 1 then writes the schemas and the warnings. */
  readonly brokersOfCluster: number | undefined;
  readonly isRestart: boolean;
}

/** What a reset needs. */
export interface ProfileState {
  /** The configs, quotas, ACLs and users to which it returns. */
  readonly administered: readonly MetadataRecordDraft[];
  unchangedTopics(): readonly string[];
}

/** Rejects with SettingsError. */
export async function startProfile(start: ProfileStart, own: LocalBroker): Promise<ProfileState> {
  const { imitation, topics, brokersOfCluster } = start;
  const { services } = own;
  await throughOutages(services, 'ACLs and quotas', () => createAclsAndQuotas(imitation, own));
  const { records, differences } = administeredBy(imitation.profile, services);
  const state = { administered: records, unchangedTopics: () => unchangedTopics(topics, services) };
  if (!isBroker(services.settings)) return state;
  const hadSchemas = services.image.topicsByName.has(SCHEMAS_TOPIC);
  await createMissingTopics(start, services);
  if (start.isRestart || (brokersOfCluster !== undefined && services.nodeId !== 1)) return state;
  const ofSchemas =
    (await imitation.schemas?.write(own).catch((error: unknown) => {
      // The leader of the topic may wait for this broker's start.
      if (!hadSchemas || !(error instanceof Refusal) || error.kind !== 'unavailable') throw error;
      return [`the schemas were neither compared nor completed: ${error.message}`];
    })) ?? [];
  if (announced.has(imitation)) return state;
  announced.add(imitation);
  const all = [...featureDifferences(imitation, services), ...differences, ...topicDifferences(topics, services), ...ofSchemas];
  const log = services.loggers.getLogger('kafka.server.BrokerServer');
  for (const sentence of warningsOf(start, services, all)) log.warn(`profile ${imitation.file}: ${sentence}`);
  return state;
}

function* warningsOf(
  { imitation, brokersOfCluster }: ProfileStart,
  { image, settings }: BrokerServices,
  differences: readonly string[],
): Iterable<string> {
  const { profile, release, brokers, schemas } = imitation;
  for (const line of gapLines(openGaps(profile))) yield `not imitated: ${line}`;
  for (const feature of release?.ignoredFeatures ?? []) yield `not imitated: ${release?.name} cannot have ${feature}`;
  for (const line of gapLines(new Map(alteredConfigs(imitation)))) yield `not imitated: ${line}`;
  yield* rightsWarnings(profile, settings);
  yield* schemas?.warnings ?? [];
  const running = brokersOfCluster ?? image.brokers.size;
  if (running < brokers.count)
    yield `a replication factor up to ${brokers.count} is accepted, but each partition keeps at most ${formatCountWithNoun(running, 'replica')}`;
  const named = differences.map((difference) => `[${difference}]`);
  if (named.length > 0) yield `the existing data differs, and stays as it is: ${formatTruncatedList(named, MOST_DIFFERENCES)}`;
}

/** The topic configs of an older release that do not take effect as they are, each with its effect. */
function* alteredConfigs({ profile, release }: Imitation): Iterable<readonly [string, string]> {
  if (release === undefined) return;
  for (const [topic, { configs }] of profile.topics)
    for (const [name, value] of configs) {
      const [todays] = toCurrentConfigs({ name, value }, [], release.topicConfigs);
      if (todays?.value === value) continue;
      yield [`topics.${topic}.configs.${name}`, todays === undefined ? 'it has no effect' : `it counts as ${todays.value}`];
    }
}

async function createAclsAndQuotas({ profile, errorAt }: Imitation, own: LocalBroker): Promise<void> {
  const { services } = own;
  const { image } = services;
  const kafka = createInProcessClient(own);
  // A setting may have turned the authorizer off.
  const acls = () => (services.authorizer === undefined ? [] : missingAcls(profile, image));
  for (const creations of chunkBySize(acls(), MAX_RECORDS_PER_OPERATION, () => 1)) {
    const { results } = await kafka.controller('createAcls', { creations });
    checkAvailable(results);
    for (const [at, { errorCode, errorMessage }] of results.entries())
      if (errorCode !== ErrorCode.NONE) throw errorAt(['acls', creations[at]?.index ?? 0], errorMessage ?? `error ${errorCode}`);
  }
  for (const entries of chunkBySize(missingQuotas(profile, image), MAX_RECORDS_PER_OPERATION, ({ ops }) => ops.length)) {
    const answer = await kafka.controller('alterClientQuotas', { entries, validateOnly: false });
    checkAvailable(answer.entries);
    const refused = answer.entries.find(({ errorCode }) => errorCode !== ErrorCode.NONE);
    if (refused === undefined) continue;
    const index = entries.findLast(({ entity }) => buildQuotaKey(entity) === buildQuotaKey(refused.entity))?.index ?? 0;
    throw errorAt(['quotas', index], refused.errorMessage ?? `error ${refused.errorCode}`);
  }
  if (!(await until(services, TIMEOUT_MS, () => acls().length + missingQuotas(profile, image).length === 0)))
    throw new Error(`node ${services.nodeId} has not received the ACLs and quotas of its profile within ${TIMEOUT_MS} ms`);
}

async function createMissingTopics(
  { imitation, topics, brokersOfCluster }: ProfileStart,
  services: BrokerServices,
): Promise<void> {
  const { image, controller } = services;
  const missing = () => topics.filter(({ name }) => !image.topicsByName.has(name));
  // A topic gets no replicas on brokers that join later. Once there are topics, a fenced broker may have stopped for long.
  const joined = (): number => [...image.brokers.values()].filter(({ fenced }) => !fenced || image.topicsByName.size > 0).length;
  const isComplete = (): boolean => joined() >= (brokersOfCluster ?? imitation.brokers.count);
  if (
    controller.forward !== undefined &&
    (missing().length > 0 || (imitation.schemas !== undefined && image.topicsByName.size === 0))
  )
    await until(services, brokersOfCluster === undefined ? JOIN_MS : TIMEOUT_MS, isComplete);
  const defaultFactor = services.settings.int('default.replication.factor');
  const fits = ({ replicationFactor }: TopicToCreate): boolean =>
    (replicationFactor === -1 ? defaultFactor : replicationFactor) <= Math.max(imitation.brokers.count, image.brokers.size);
  await throughOutages(services, 'topics', async () => {
    const refused = await createPossible(controller, missing());
    checkAvailable(refused);
    const [first] = refused;
    if (first === undefined) {
      // The controller has the topics, but a hanging disk can keep them from this broker.
      if (missing().length > 0) throw new ControllerUnavailable('this broker has not received the latest metadata');
      return;
    }
    // After an outage, all brokers may be fenced for a moment.
    const lacksBrokers = first.errorCode === ErrorCode.INVALID_REPLICATION_FACTOR && missing().every(fits);
    throw lacksBrokers && controller.forward !== undefined ? new ControllerUnavailable(first.error().message) : first.error();
  });
}

function* featureDifferences({ profile, release }: Imitation, services: BrokerServices): Iterable<string> {
  const levels = new Map(services.finalizedFeatures().map(({ name, level }) => [name, level]));
  for (const [name, wanted] of profile.features) {
    const level = levels.get(name) ?? 0;
    const isIgnored = name === KRAFT_VERSION || release?.ignoredFeatures.includes(`${name}=${wanted}`) === true;
    if (level !== wanted && !isIgnored) yield `the feature ${name} has level ${level}, not ${wanted}`;
  }
}

function unchangedTopics(topics: readonly TopicToCreate[], services: BrokerServices): readonly string[] {
  const { settings } = services;
  return topics.flatMap((topic) => {
    const partitions = topic.partitions === -1 ? settings.int('num.partitions') : topic.partitions;
    const replicationFactor =
      topic.replicationFactor === -1 ? settings.int('default.replication.factor') : topic.replicationFactor;
    const [difference] = topicDifferences([{ ...topic, partitions, replicationFactor }], services);
    const found = services.image.topicsByName.get(topic.name);
    // A test may have created the topic again, with another factor and the same replicas.
    const placed = { topic: topic.name, topicId: found?.id ?? '', replicas: found?.partitions.get(0)?.replicas ?? [] };
    const factor = settings.imitatedBrokers?.factorOf?.(placed, services.image.brokers.size) ?? replicationFactor;
    return difference === undefined && factor === replicationFactor ? topic.name : [];
  });
}

function* topicDifferences(topics: readonly TopicToCreate[], { image, settings }: BrokerServices): Iterable<string> {
  for (const { name, partitions, replicationFactor, configs } of topics) {
    const count = image.topicsByName.get(name)?.partitions.size ?? 0;
    if (partitions !== -1 && count !== partitions)
      yield `topic ${name} has ${formatCountWithNoun(count, 'partition')}, not ${partitions}`;
    const replicas = image.partition(name, 0)?.replicas.length ?? 0;
    if (replicationFactor !== -1 && replicas !== Math.min(replicationFactor, image.brokers.size))
      yield `topic ${name} has ${formatCountWithNoun(replicas, 'replica')}, not ${replicationFactor}`;
    const stored = image.configsOf(ConfigResourceType.TOPIC, name);
    const own = settings.allowsSmallSegments === true ? formerConfigs(stored) : stored;
    for (const config of new Set([...Object.keys(configs), ...own.keys()]))
      if (own.get(config) !== configs[config])
        yield `topic ${name} has ${config}=${own.get(config) ?? '(default)'}, not ${configs[config] ?? 'the default'}`;
  }
}
