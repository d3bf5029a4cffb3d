/** Reads the topics of a cluster with their configs, and counts its brokers. */
import { describeConfigsOfResources } from '../../admin/configs.ts';
import { compareStrings } from '../../basics/compare-texts.ts';
import type { ApiResponse, Kafka } from '../../client/kafka.ts';
import { toConfigDisplayValue } from '../../config/value.ts';
import { ConfigResourceType, ConfigSource } from '../../wire/config-resource.ts';
import { ErrorCode } from '../../wire/generated/errors.ts';
import { SCHEMAS_TOPIC, findTopicNameError } from '../../wire/topic-name.ts';
import { findTopicNameCollisions, isBrokerManagedTopic } from '../format.ts';
import { CANNOT_IMITATE_REASON, type ProfileTopic } from '../profile.ts';
import {
  canImitateTopicConfig,
  PROFILE_TOPIC_CONFIGS,
  getBrokerSynonyms,
  findProfileValueProblem,
} from '../settings.ts';
import { type ReasonByUnreadablePart, explainReadError, explainReadErrorCode } from './gaps.ts';
import { fetchMetadataWithOperations, toObservedTopicRights } from './observed-rights.ts';
import type { ReleaseCapabilities } from './release.ts';

export interface TopicSelection {
  readonly matches: (topic: string) => boolean;
  /**
   * The topics of the file that the cluster is compared with. They are requested by name if the
   * cluster does not list them. The response then shows whether a topic is deleted or only hidden
   * from this user.
   */
  readonly expectedTopics: ReadonlySet<string>;
}

/** Version 0 of DescribeConfigs has `isDefault` instead of the source. */
type DescribedConfig = ApiResponse<'describeConfigs'>['results'][number]['configs'][number] & {
  readonly isDefault?: boolean;
};

const TOPICS_PER_REQUEST = 200;
const REQUIRED_PERMISSION = 'DESCRIBE_CONFIGS on the topic';
/**
 * A profile leaves out these configs, because reassignments set and remove them, and they name
 * brokers.
 */
const TRANSIENT_CONFIG_PATTERN = /\.replication\.throttled\.replicas$/;

/**
 * Reads the selected topics with their configs, and the user's rights on topics.
 * `inheritedSettings` in the result are the broker's defaults, as the topics' configs reveal them.
 * `gaps` collects a reason for each part that cannot be read or imitated.
 */
export async function readTopics(
  kafka: Kafka,
  selection: TopicSelection,
  release: ReleaseCapabilities,
  gaps: ReasonByUnreadablePart,
) {
  const cluster = await fetchMetadataWithOperations(kafka, null);

  const listedNames = new Set(cluster.topics.map(({ name }) => name));
  const missingTopics = [...selection.expectedTopics].filter((name) => !listedNames.has(name));
  let unlistedTopics: typeof cluster.topics = [];
  if (missingTopics.length > 0) {
    const response = await fetchMetadataWithOperations(kafka, missingTopics);
    unlistedTopics = response.topics;
  }

  // Also count the brokers in replica lists, because Metadata omits a broker that is down but still
  // lists its replicas.
  const brokerIds = new Set(cluster.brokers.map(({ nodeId }) => nodeId));
  const topics = new Map<string, ProfileTopic>();
  const allTopics = [...cluster.topics, ...unlistedTopics];
  for (const { name, errorCode, isInternal, partitions } of allTopics) {
    for (const { replicaNodes } of partitions) {
      for (const id of replicaNodes) brokerIds.add(id);
    }

    if (name === null || isInternal || isBrokerManagedTopic(name)) continue;
    if (errorCode === ErrorCode.UNKNOWN_TOPIC_OR_PARTITION) continue;
    if (!isTopicSelected(name, selection)) continue;

    if (partitions.length === 0 || findTopicNameError(name) !== null) {
      const reason =
        errorCode === ErrorCode.NONE
          ? CANNOT_IMITATE_REASON
          : explainReadErrorCode(errorCode, 'DESCRIBE on the topic');
      gaps.set(`topics.${name}`, reason);
      continue;
    }

    // The lowest count is taken as the replication factor, because a partition has more replicas
    // while it is reassigned.
    const replicaCounts = new Set(
      partitions.map(({ replicaNodes }) => Math.max(1, new Set(replicaNodes).size)),
    );
    if (replicaCounts.size > 1) {
      gaps.set(
        `topics.${name}.replicationFactor`,
        'the partitions differ; the profile has the lowest number',
      );
    }

    topics.set(name, {
      partitions: partitions.length,
      replicationFactor: Math.min(...replicaCounts),
      configs: new Map(),
    });
  }

  // A cluster can have topics with colliding names, such as `a.b` and `a_b`, if one CreateTopics
  // request created both. A profile with both would be invalid.
  for (const [name, reason] of findTopicNameCollisions([...topics.keys()].sort(compareStrings))) {
    topics.delete(name);
    gaps.set(`topics.${name}`, reason);
  }

  const inheritedSettings = new Map<string, string | null>();
  const sortedNames = [...topics.keys()].sort(compareStrings);
  for await (const [name, configs] of describeTopicConfigs(sortedNames, kafka, gaps)) {
    topics.set(name, {
      ...topics.get(name),
      configs: extractTopicOverrides(name, configs, release, gaps),
    });

    for (const config of configs) {
      const [setting] = getBrokerSynonyms(config.name);
      if (setting !== undefined && !isTopicOverride(config) && !config.isSensitive) {
        inheritedSettings.set(setting.name, config.value);
      }
    }
  }

  return {
    topics,
    topicRights: allTopics.map(toObservedTopicRights),
    inheritedSettings,
    brokerCount: Math.max(1, brokerIds.size),
  };
}

export function isTopicSelected(name: string, selection: TopicSelection): boolean {
  if (selection.expectedTopics.has(name)) return true;
  return name !== SCHEMAS_TOPIC && selection.matches(name);
}

async function* describeTopicConfigs(
  names: readonly string[],
  kafka: Kafka,
  gaps: ReasonByUnreadablePart,
): AsyncGenerator<[string, readonly DescribedConfig[]]> {
  for (let index = 0; index < names.length; index += TOPICS_PER_REQUEST) {
    const batchNames = names.slice(index, index + TOPICS_PER_REQUEST);
    const results = await describeConfigsOfResources(
      ConfigResourceType.TOPIC,
      batchNames,
      kafka,
    ).catch((error: unknown) => explainReadError(error, REQUIRED_PERMISSION));
    if (typeof results === 'string') {
      // Give up on all remaining topics, because each further request could take a whole timeout.
      for (const name of names.slice(index)) gaps.set(`topics.${name}.configs`, results);
      return;
    }

    const resultsByName = new Map(results.map((result) => [result.resourceName, result]));
    for (const name of batchNames) {
      const { errorCode = ErrorCode.NONE, configs = [] } = resultsByName.get(name) ?? {};
      if (errorCode !== ErrorCode.NONE) {
        gaps.set(`topics.${name}.configs`, explainReadErrorCode(errorCode, REQUIRED_PERMISSION));
      } else if (configs.length === 0) {
        gaps.set(`topics.${name}.configs`, 'the cluster does not show them');
      } else {
        yield [name, configs];
      }
    }
  }
}

/**
 * Whether the config is set for the topic itself. A value of an unknown source counts as such,
 * because as a topic config it has the right effect whatever its source is.
 */
const isTopicOverride = ({ configSource, isDefault = false }: DescribedConfig): boolean =>
  configSource === ConfigSource.DYNAMIC_TOPIC_CONFIG ||
  (configSource <= ConfigSource.UNKNOWN && !isDefault);

function extractTopicOverrides(
  topic: string,
  configs: readonly DescribedConfig[],
  release: ReleaseCapabilities,
  gaps: ReasonByUnreadablePart,
): Map<string, string> {
  const overridingConfigs = configs.filter(
    (config) => isTopicOverride(config) && !TRANSIENT_CONFIG_PATTERN.test(config.name),
  );

  const overrides = new Map<string, string>();
  for (const { name, value, isSensitive } of overridingConfigs) {
    const definition = release.topicConfigs.has(name) ? PROFILE_TOPIC_CONFIGS.get(name) : undefined;
    const gapPath = `topics.${topic}.configs.${name}`;

    if (value === null || isSensitive) {
      gaps.set(gapPath, 'the cluster does not show the value');
      continue;
    }

    const isSupported =
      definition !== undefined &&
      findProfileValueProblem(definition, value) === undefined &&
      canImitateTopicConfig(name, value);
    if (isSupported) overrides.set(name, toConfigDisplayValue(definition, value) ?? value);
    else gaps.set(gapPath, CANNOT_IMITATE_REASON);
  }

  return overrides;
}
