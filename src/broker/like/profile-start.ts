/**
 * Applies a profile, the description of an imitated cluster: creates what it has and this cluster
 * lacks, and logs what is not imitated and how existing data differs. Each node does this when it
 * starts. So every node's initial state, which `reset()` restores, has the profile's ACLs and
 * quotas, whichever controller is active then.
 */
import type { BrokerServices } from '../../api/context.ts';
import { formatCountWithNoun } from '../../basics/plural.ts';
import { formatTruncatedList } from '../../basics/shortened.ts';
import { chunkBySize } from '../../basics/chunk-by-size.ts';
import { restoreLegacySegmentBytes } from '../../config/small-segments.ts';
import { ControllerUnavailable } from '../../host/metadata/controller.ts';
import { createInProcessClient, type LocalBroker } from '../../lab/own-broker.ts';
import { KRAFT_VERSION_FEATURE } from '../../machine/metadata/features.ts';
import { buildQuotaKey } from '../../machine/metadata/image.ts';
import { MAX_RECORDS_PER_OPERATION } from '../../machine/metadata/operation-errors.ts';
import {
  formatMissingProfileParts,
  lacksTopic,
  summarizeProfileGaps,
} from '../../profile/profile.ts';
import { ConfigResourceType } from '../../wire/config-resource.ts';
import { ErrorCode } from '../../wire/generated/errors.ts';
import type { MetadataRecordDraft } from '../../wire/metadata-record.ts';
import { isBroker } from '../roles.ts';
import { generateAclWarnings } from '../security/profile-rights.ts';
import type { TopicToCreate } from '../settings/environment.ts';
import { tryCreateTopics } from '../topics.ts';
import {
  buildProfileAdminRecords,
  findMissingAcls,
  findMissingQuotas,
} from './profile-differences.ts';
import { createGroupConfigs } from './group-configs.ts';
import type { LoadedProfile } from './imitation.ts';
import {
  throwIfControllerUnavailable,
  retryDuringOutage,
  PROFILE_TIMEOUT_MS,
  pollUntil,
} from './waits.ts';
import { toCurrentReleaseConfigs } from '../../api/older/configs.ts';
import { SCHEMAS_TOPIC } from '../../wire/topic-name.ts';
import { Refusal } from '../../wire/refusal.ts';

/** How long a broker waits for others if it does not know how many there will be. */
const JOIN_TIMEOUT_MS = 10_000;
const MAX_LISTED_DIFFERENCES = 20;

/**
 * The profiles whose warnings have been logged. Forked brokers and the runs of `blumfeld prove`
 * share one loaded profile, and must not repeat its warnings.
 */
const warnedProfiles = new WeakSet<LoadedProfile>();

export interface ApplyProfileOptions {
  readonly loadedProfile: LoadedProfile;
  /** The topics of the profile, merged with those of the broker's options. */
  readonly topics: readonly TopicToCreate[];
  /**
   * The number of brokers, if one program starts them all. Broker 1 then writes the schemas and the
   * warnings.
   */
  readonly clusterBrokerCount: number | undefined;
  readonly isRestart: boolean;
}

/** What a reset of the broker needs to return to the profile. */
export interface ProfileState {
  /** The configs, quotas, ACLs and users that a reset restores. */
  readonly initialAdminRecords: readonly MetadataRecordDraft[];
  listUnchangedTopics(): readonly string[];
}

/**
 * Creates the ACLs, quotas, group configs, topics and schemas of the profile that are missing.
 * Rejects with SettingsError if the cluster refuses an ACL, quota or topic of the profile.
 */
export async function applyProfile(
  options: ApplyProfileOptions,
  localBroker: LocalBroker,
): Promise<ProfileState> {
  const { loadedProfile, topics, clusterBrokerCount } = options;
  const { services } = localBroker;

  await retryDuringOutage(services, 'ACLs and quotas', () =>
    createAclsAndQuotas(loadedProfile, localBroker),
  );

  const groupGaps = new Map<string, string>();
  await retryDuringOutage(services, 'group configs', () =>
    createGroupConfigs(loadedProfile.profile, localBroker, groupGaps),
  );

  const { records, differences } = buildProfileAdminRecords(loadedProfile.profile, services);
  const state = {
    initialAdminRecords: records,
    listUnchangedTopics: () => listUnchangedTopics(topics, services),
  };
  if (!isBroker(services.settings)) return state;

  const hadSchemas = services.image.topicsByName.has(SCHEMAS_TOPIC);
  await createMissingTopics(options, services);

  const isDoneByAnotherBroker = clusterBrokerCount !== undefined && services.nodeId !== 1;
  if (options.isRestart || isDoneByAnotherBroker) return state;

  const schemaDifferences = await loadedProfile.schemas
    ?.write(localBroker)
    .catch((error: unknown) => {
      // If the schemas topic existed before, its unavailability causes only a warning, because its
      // leader may be waiting for this broker to start.
      if (!hadSchemas || !(error instanceof Refusal) || error.kind !== 'unavailable') throw error;
      return [`the schemas were neither compared nor completed: ${error.message}`];
    });

  if (warnedProfiles.has(loadedProfile)) return state;
  warnedProfiles.add(loadedProfile);

  const allDifferences = [
    ...findFeatureDifferences(loadedProfile, services),
    ...differences,
    ...findTopicDifferences(topics, services),
    ...(schemaDifferences ?? []),
  ];
  const log = services.loggers.getLogger('kafka.server.BrokerServer');
  for (const message of generateWarnings(options, services, allDifferences, groupGaps)) {
    if (loadedProfile.claimWarning?.(message) === false) continue;
    log.warn(`profile ${loadedProfile.file}: ${message}`);
  }

  return state;
}

function* generateWarnings(
  { loadedProfile, topics, clusterBrokerCount }: ApplyProfileOptions,
  { image, settings }: BrokerServices,
  differences: readonly string[],
  groupGaps: ReadonlyMap<string, string>,
): Iterable<string> {
  const { profile, release, brokers, schemas, isChecked } = loadedProfile;
  for (const line of summarizeProfileGaps(profile)) {
    yield `not imitated: ${line}`;
  }
  for (const feature of release?.ignoredFeatures ?? []) {
    yield `not imitated: ${release?.name} cannot have ${feature}`;
  }
  for (const line of formatMissingProfileParts(
    new Map([...findAlteredConfigs(loadedProfile), ...groupGaps]),
  )) {
    yield `not imitated: ${line}`;
  }

  const extraTopics = topics.map(({ name }) => name).filter((name) => lacksTopic(profile, name));
  if (extraTopics.length > 0 && !isChecked) {
    const topicList = formatTruncatedList(extraTopics, MAX_LISTED_DIFFERENCES);
    yield `the options create topics that the profile lacks: ${topicList}; check that your cluster has them, and write the profile again with them`;
  }

  const resizedTopics = topics.flatMap(({ name, partitions }) => {
    const profilePartitions = profile.topics.get(name)?.partitions ?? partitions;
    return partitions === profilePartitions
      ? []
      : `${name} (${partitions}, not ${profilePartitions})`;
  });
  if (resizedTopics.length > 0) {
    const topicList = formatTruncatedList(resizedTopics, MAX_LISTED_DIFFERENCES);
    yield `the options give other numbers of partitions than the profile: ${topicList}; leave them out to test with those of your cluster`;
  }

  const isInRun = loadedProfile.claimWarning !== undefined;
  yield* generateAclWarnings(profile, settings, isInRun);
  yield* schemas?.warnings ?? [];

  const runningBrokerCount = clusterBrokerCount ?? image.brokers.size;
  if (runningBrokerCount < brokers.count && !isChecked) {
    const replicasText = formatCountWithNoun(runningBrokerCount, 'replica');
    yield `a replication factor up to ${brokers.count} is accepted, but each partition keeps at most ${replicasText}`;
  }

  const bracketedDifferences = differences.map((difference) => `[${difference}]`);
  if (bracketedDifferences.length > 0) {
    const differenceList = formatTruncatedList(bracketedDifferences, MAX_LISTED_DIFFERENCES);
    yield `the existing data differs, and stays as it is: ${differenceList}`;
  }
}

/**
 * Yields the path and the actual effect of each topic config of an older Kafka release that is
 * ignored, or is applied with another value.
 */
function* findAlteredConfigs({
  profile,
  release,
}: LoadedProfile): Iterable<readonly [string, string]> {
  if (release === undefined) return;

  for (const [topic, { configs }] of profile.topics) {
    for (const [name, value] of configs) {
      const [currentReleaseConfig] = toCurrentReleaseConfigs(
        { name, value },
        [],
        release.topicConfigs,
      );
      if (currentReleaseConfig?.value === value) continue;

      const effect =
        currentReleaseConfig === undefined
          ? 'it has no effect'
          : `it counts as ${currentReleaseConfig.value}`;
      yield [`topics.${topic}.configs.${name}`, effect];
    }
  }
}

async function createAclsAndQuotas(
  { profile, createErrorAtPath }: LoadedProfile,
  localBroker: LocalBroker,
): Promise<void> {
  const { services } = localBroker;
  const { image } = services;
  const kafka = createInProcessClient(localBroker);

  // No ACLs are created if a setting has turned the authorizer off.
  const listMissingAcls = () =>
    services.authorizer === undefined ? [] : findMissingAcls(profile, image);
  for (const creations of chunkBySize(listMissingAcls(), MAX_RECORDS_PER_OPERATION, () => 1)) {
    const { results } = await kafka.sendToController('createAcls', { creations });
    throwIfControllerUnavailable(results);
    for (const [resultIndex, { errorCode, errorMessage }] of results.entries()) {
      if (errorCode !== ErrorCode.NONE) {
        throw createErrorAtPath(
          ['acls', creations[resultIndex]?.index ?? 0],
          errorMessage ?? `error ${errorCode}`,
        );
      }
    }
  }

  const missingQuotas = findMissingQuotas(profile, image);
  const quotaBatches = chunkBySize(
    missingQuotas,
    MAX_RECORDS_PER_OPERATION,
    ({ ops }) => ops.length,
  );
  for (const entries of quotaBatches) {
    const response = await kafka.sendToController('alterClientQuotas', {
      entries,
      validateOnly: false,
    });
    throwIfControllerUnavailable(response.entries);

    const failedEntry = response.entries.find(({ errorCode }) => errorCode !== ErrorCode.NONE);
    if (failedEntry === undefined) continue;

    const failedKey = buildQuotaKey(failedEntry.entity);
    const failedQuota = entries.findLast(({ entity }) => buildQuotaKey(entity) === failedKey);
    throw createErrorAtPath(
      ['quotas', failedQuota?.index ?? 0],
      failedEntry.errorMessage ?? `error ${failedEntry.errorCode}`,
    );
  }

  const hasReceivedAll = (): boolean =>
    listMissingAcls().length + findMissingQuotas(profile, image).length === 0;
  if (!(await pollUntil(services, PROFILE_TIMEOUT_MS, hasReceivedAll))) {
    throw new Error(
      `node ${services.nodeId} has not received the ACLs and quotas of its profile within ${PROFILE_TIMEOUT_MS} ms`,
    );
  }
}

async function createMissingTopics(
  { loadedProfile, topics, clusterBrokerCount }: ApplyProfileOptions,
  services: BrokerServices,
): Promise<void> {
  const { image, controller } = services;
  const listMissingTopics = () => topics.filter(({ name }) => !image.topicsByName.has(name));

  // Topics are created after all brokers have joined, because a topic gets no replicas on brokers
  // that join later. If the cluster already has topics, fenced brokers count as joined, since they
  // may stay down for long.
  const countJoinedBrokers = (): number =>
    [...image.brokers.values()].filter(({ fenced }) => !fenced || image.topicsByName.size > 0)
      .length;
  const haveAllBrokersJoined = (): boolean =>
    countJoinedBrokers() >= (clusterBrokerCount ?? loadedProfile.brokers.count);

  const needsSchemasTopic = loadedProfile.schemas !== undefined && image.topicsByName.size === 0;
  // `forward` exists only if the controller may be another node.
  if (controller.forward !== undefined && (listMissingTopics().length > 0 || needsSchemasTopic)) {
    const timeoutMs = clusterBrokerCount === undefined ? JOIN_TIMEOUT_MS : PROFILE_TIMEOUT_MS;
    await pollUntil(services, timeoutMs, haveAllBrokersJoined);
  }

  const defaultFactor = services.settings.int('default.replication.factor');
  const hasEnoughBrokers = ({ replicationFactor }: TopicToCreate): boolean => {
    const factor = replicationFactor === -1 ? defaultFactor : replicationFactor;
    return factor <= Math.max(loadedProfile.brokers.count, image.brokers.size);
  };

  await retryDuringOutage(services, 'topics', async () => {
    const failures = await tryCreateTopics(controller, listMissingTopics());
    throwIfControllerUnavailable(failures);

    const [firstFailure] = failures;
    if (firstFailure === undefined) {
      // The controller has the topics, but a hanging disk can keep them from this broker.
      if (listMissingTopics().length > 0) {
        throw new ControllerUnavailable('this broker has not received the latest metadata');
      }
      return;
    }

    // After an outage, all brokers may be fenced for a moment. So a lack of brokers is retried if
    // the cluster is large enough for the topics.
    const lacksBrokers =
      firstFailure.errorCode === ErrorCode.INVALID_REPLICATION_FACTOR &&
      listMissingTopics().every(hasEnoughBrokers);
    throw lacksBrokers && controller.forward !== undefined
      ? new ControllerUnavailable(firstFailure.toError().message)
      : firstFailure.toError();
  });
}

function* findFeatureDifferences(
  { profile, release }: LoadedProfile,
  services: BrokerServices,
): Iterable<string> {
  const levels = new Map(services.finalizedFeatures().map(({ name, level }) => [name, level]));
  for (const [name, expectedLevel] of profile.features) {
    const level = levels.get(name) ?? 0;
    const isIgnored =
      name === KRAFT_VERSION_FEATURE ||
      release?.ignoredFeatures.includes(`${name}=${expectedLevel}`) === true;
    if (level !== expectedLevel && !isIgnored) {
      yield `the feature ${name} has level ${level}, not ${expectedLevel}`;
    }
  }
}

function listUnchangedTopics(
  topics: readonly TopicToCreate[],
  services: BrokerServices,
): readonly string[] {
  const { settings } = services;
  return topics.flatMap((topic) => {
    const partitions = topic.partitions === -1 ? settings.int('num.partitions') : topic.partitions;
    const replicationFactor =
      topic.replicationFactor === -1
        ? settings.int('default.replication.factor')
        : topic.replicationFactor;
    const [difference] = findTopicDifferences(
      [{ ...topic, partitions, replicationFactor }],
      services,
    );

    const topicImage = services.image.topicsByName.get(topic.name);
    // Also compare the imitated replication factor: a test may have recreated the topic with
    // another factor, which gives the same replicas if fewer brokers run.
    const placement = {
      topic: topic.name,
      topicId: topicImage?.id ?? '',
      replicas: topicImage?.partitions.get(0)?.replicas ?? [],
    };
    const factor =
      settings.imitatedBrokers?.getReplicationFactor?.(placement, services.image.brokers.size) ??
      replicationFactor;
    return difference === undefined && factor === replicationFactor ? topic.name : [];
  });
}

function* findTopicDifferences(
  topics: readonly TopicToCreate[],
  { image, settings }: BrokerServices,
): Iterable<string> {
  for (const { name, partitions, replicationFactor, configs } of topics) {
    const partitionCount = image.topicsByName.get(name)?.partitions.size ?? 0;
    if (partitions !== -1 && partitionCount !== partitions) {
      yield `topic ${name} has ${formatCountWithNoun(partitionCount, 'partition')}, not ${partitions}`;
    }

    const replicaCount = image.partition(name, 0)?.replicas.length ?? 0;
    if (
      replicationFactor !== -1 &&
      replicaCount !== Math.min(replicationFactor, image.brokers.size)
    ) {
      yield `topic ${name} has ${formatCountWithNoun(replicaCount, 'replica')}, not ${replicationFactor}`;
    }

    const storedConfigs = image.configsOf(ConfigResourceType.TOPIC, name);
    const actualConfigs =
      settings.allowsSmallSegments === true
        ? restoreLegacySegmentBytes(storedConfigs)
        : storedConfigs;
    for (const config of new Set([...Object.keys(configs), ...actualConfigs.keys()])) {
      if (actualConfigs.get(config) !== configs[config]) {
        const actualValue = actualConfigs.get(config) ?? '(default)';
        const expectedValue = configs[config] ?? 'the default';
        yield `topic ${name} has ${config}=${actualValue}, not ${expectedValue}`;
      }
    }
  }
}
