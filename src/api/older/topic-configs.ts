/**
 * CreateTopics, AlterConfigs, IncrementalAlterConfigs and DescribeConfigs with the configs of an
 * older release.
 */
import { findDuplicates } from '../../basics/duplicates.ts';
import { TOPIC_CONFIGS_BY_NAME } from '../../config/topic-configs.ts';
import { toConfigDisplayValue } from '../../config/value.ts';
import {
  ConfigOperation,
  ConfigResourceType,
  ConfigSource,
  ConfigType,
} from '../../wire/config-resource.ts';
import { ErrorCode } from '../../wire/generated/errors.ts';
import type { DescribeConfigsResponseDraft } from '../../wire/generated/older/describe-configs.ts';
import { ZERO_UUID } from '../../wire/uuid.ts';
import {
  type RequestContext,
  type Handler,
  NO_REPLY,
  type OlderRelease,
  type Reply,
  type Request,
  type Response,
} from '../context.ts';
import { hasExpiredOnArrival } from '../shared/expired-requests.ts';
import { validateOlderConfigValue, toCurrentReleaseConfigs, type OlderConfigs } from './configs.ts';

type NewTopic = Request<'createTopics'>['topics'][number];
type CreateTopicResult = Response<'createTopics'>['topics'][number];

interface ValidationProblem {
  readonly errorCode: ErrorCode;
  readonly errorMessage: string;
}

const UNKNOWN_CONFIG_MESSAGE_PREFIX = 'Unknown topic config name: ';

export function adaptCreateTopicsToRelease(
  handler: Handler<'createTopics'>,
  release: OlderRelease,
): Handler<'createTopics'> {
  return async (request, context) => {
    // The controller validates nothing of an expired request.
    if (hasExpiredOnArrival(request, context)) return handler(request, context);

    const errorResults: CreateTopicResult[] = [];
    const isRepeated = createDuplicateCheck(request.topics, ({ name }) => name);
    const topics = request.topics.flatMap((topic) => {
      if (isRepeated(topic)) return topic;

      const problem =
        validateTopicCounts(topic, release) ?? validateTopicConfigs(topic.configs, release);
      if (problem === undefined) {
        return {
          ...topic,
          configs: translateToCurrentConfigs(topic.configs, 'topic', topic.name, release, context),
        };
      }

      errorResults.push({ name: topic.name, ...problem });
      return [];
    });

    const reply = await handler({ ...request, topics }, context);
    if (reply === NO_REPLY) return reply;

    const topicResults = reply.topics.map((topic) => {
      const resultWithId = withOlderError(topic, release);
      // With ZooKeeper, a request that only validates gets no topic id, because the id is assigned
      // when the topic is stored.
      const topicResult =
        request.validateOnly && release.hasZooKeeper
          ? { ...resultWithId, topicId: ZERO_UUID }
          : resultWithId;
      if ((topicResult.configs ?? []).length === 0) return topicResult;

      const configs = translateToOlderConfigs(topicResult.configs ?? [], 'topic', release);
      return {
        ...topicResult,
        configs: release.hasZooKeeper ? configs.map(withParsedValue) : configs,
      };
    });

    return { ...reply, topics: [...topicResults, ...errorResults] };
  };
}

/**
 * Returns a test for entries whose key is repeated. Such entries go to the current handler
 * unchanged, because it has to see all of them to refuse them.
 */
function createDuplicateCheck<T>(
  entries: readonly T[],
  getKey: (entry: T) => string,
): (entry: T) => boolean {
  const repeatedKeys = findDuplicates(entries.map(getKey));
  return (entry) => repeatedKeys.has(getKey(entry));
}

/**
 * Normalizes the value of a new topic's config, as brokers with ZooKeeper do: `TRUE` becomes
 * `true`. Brokers with KRaft return the text of the request.
 */
function withParsedValue<C extends PartialDescribedConfig>(config: C): C {
  const definition = TOPIC_CONFIGS_BY_NAME.get(config.name ?? '');
  return definition === undefined
    ? config
    : { ...config, value: toConfigDisplayValue(definition, config.value) };
}

function validateTopicCounts(
  topic: NewTopic,
  { behaviourFlags }: OlderRelease,
): ValidationProblem | undefined {
  if (behaviourFlags.acceptsDefaultCounts || topic.assignments.length > 0) return undefined;

  if (topic.numPartitions === -1) {
    return {
      errorCode: ErrorCode.INVALID_PARTITIONS,
      errorMessage: 'Number of partitions must be larger than 0.',
    };
  }

  if (topic.replicationFactor !== -1) return undefined;
  return {
    errorCode: ErrorCode.INVALID_REPLICATION_FACTOR,
    errorMessage: 'Replication factor must be larger than 0.',
  };
}

type ConfigEntries = readonly {
  readonly name: string;
  readonly value: string | null;
  readonly configOperation?: number;
}[];

type ConfigOwnerType = 'topic' | 'broker';

/**
 * Translates the configs of the older release into today's. Logs a warning if a value is changed or
 * has no effect, unless it is the release's default or is being deleted.
 */
function translateToCurrentConfigs<C extends ConfigEntries[number]>(
  configs: readonly C[],
  ownerType: ConfigOwnerType,
  ownerName: string,
  { topicConfigs, brokerConfigs }: OlderRelease,
  { loggers }: RequestContext,
): C[] {
  const olderConfigs = ownerType === 'topic' ? topicConfigs : brokerConfigs;
  return configs.flatMap((config) => {
    const { name, value, configOperation } = config;
    const currentConfigs = toCurrentReleaseConfigs(config, configs, olderConfigs);

    const [firstCurrentConfig] = currentConfigs;
    const defaultValue = brokerConfigs.get(ownerType === 'topic' ? `log.${name}` : name)?.default;
    const shouldWarn =
      firstCurrentConfig?.value !== value &&
      value !== defaultValue &&
      configOperation !== ConfigOperation.DELETE;
    if (shouldWarn) {
      const effect =
        firstCurrentConfig === undefined
          ? 'has no effect'
          : `counts as ${firstCurrentConfig.value}`;
      const displayText = olderConfigs.get(name)?.type === 'PASSWORD' ? name : `${name}=${value}`;
      loggers
        .getLogger('kafka.server.ConfigAdminManager')
        .warn(`${displayText} (${ownerType} ${ownerName || 'defaults'}) ${effect} in Blumfeld`);
    }

    return currentConfigs;
  });
}

/**
 * Deletions are left out of the check for unknown configs, because with KRaft, the deletion of an
 * unknown config succeeds.
 */
const isNotDeletion = ({ configOperation }: ConfigEntries[number]): boolean =>
  configOperation !== ConfigOperation.DELETE;

function validateTopicConfigs(
  configs: ConfigEntries,
  { topicConfigs, behaviourFlags, hasZooKeeper }: OlderRelease,
): ValidationProblem | undefined {
  const checkedConfigs = hasZooKeeper ? configs : configs.filter(isNotDeletion);
  const unknownConfig = checkedConfigs.find(({ name }) => !topicConfigs.has(name));
  if (unknownConfig !== undefined) {
    return {
      errorCode: ErrorCode.INVALID_CONFIG,
      errorMessage: `${UNKNOWN_CONFIG_MESSAGE_PREFIX}${unknownConfig.name}`,
    };
  }

  const errorMessage = configs
    .map((config) => validateOlderConfigValue(config, topicConfigs))
    .find((message) => message !== undefined);
  return errorMessage === undefined
    ? undefined
    : { errorCode: getInvalidValueErrorCode(behaviourFlags), errorMessage };
}

const hasGroupConfigs = ({ behaviourFlags }: OlderRelease): boolean =>
  !behaviourFlags.hasFormerCoordinator;

function validateGroupConfigs(
  configs: ConfigEntries,
  { groupConfigs }: OlderRelease,
): ValidationProblem | undefined {
  const unknownConfig = configs.filter(isNotDeletion).find(({ name }) => !groupConfigs.has(name));
  if (unknownConfig === undefined) return undefined;

  return {
    errorCode: ErrorCode.INVALID_CONFIG,
    errorMessage: `Unknown group config name: ${unknownConfig.name}`,
  };
}

const getInvalidValueErrorCode = ({
  returnsInvalidConfig,
}: OlderRelease['behaviourFlags']): ErrorCode =>
  returnsInvalidConfig ? ErrorCode.INVALID_CONFIG : ErrorCode.UNKNOWN_SERVER_ERROR;

function withOlderError(
  topic: CreateTopicResult,
  { behaviourFlags }: OlderRelease,
): CreateTopicResult {
  if (topic.errorCode !== ErrorCode.INVALID_CONFIG) return topic;
  if (topic.errorMessage?.startsWith(UNKNOWN_CONFIG_MESSAGE_PREFIX) === true) return topic;
  return { ...topic, errorCode: getInvalidValueErrorCode(behaviourFlags) };
}

type AlterConfigsApiName = 'alterConfigs' | 'incrementalAlterConfigs';

/**
 * Wraps the handler of AlterConfigs or IncrementalAlterConfigs. Refuses topic and group configs
 * that the release does not accept, and translates topic and broker configs into today's.
 */
export function adaptAlterConfigsToRelease<N extends AlterConfigsApiName>(
  handler: Handler<N>,
  release: OlderRelease,
): Handler<N> {
  return async (request, context) => {
    const errorResults: Response<AlterConfigsApiName>['responses'][number][] = [];
    const requestedResources: readonly Request<N>['resources'][number][] = request.resources;
    const isRepeated = createDuplicateCheck(
      requestedResources,
      ({ resourceType, resourceName }) => `${resourceType}:${resourceName}`,
    );

    const resources = requestedResources.flatMap((resource) => {
      if (isRepeated(resource)) return resource;

      const { resourceType, resourceName, configs } = resource;
      if (resourceType === ConfigResourceType.BROKER) {
        return {
          ...resource,
          configs: translateToCurrentConfigs(configs, 'broker', resourceName, release, context),
        };
      }

      const isGroup = resourceType === ConfigResourceType.GROUP && hasGroupConfigs(release);
      if (resourceType !== ConfigResourceType.TOPIC && !isGroup) return resource;

      const problem = isGroup
        ? validateGroupConfigs(configs, release)
        : validateTopicConfigs(configs, release);
      if (problem !== undefined) {
        errorResults.push({ ...problem, resourceType, resourceName });
        return [];
      }

      if (isGroup) return resource;
      return {
        ...resource,
        configs: translateToCurrentConfigs(configs, 'topic', resourceName, release, context),
      };
    });

    const reply = (await handler({ ...request, resources }, context)) as Reply<AlterConfigsApiName>;
    if (reply === NO_REPLY || errorResults.length === 0) return reply;
    return { ...reply, responses: [...reply.responses, ...errorResults] } as Reply<N>;
  };
}

type DescribedConfig = Response<'describeConfigs'>['results'][number]['configs'][number];

type OlderDescribedConfig = DescribedConfig &
  Pick<DescribeConfigsResponseDraft['results'][number]['configs'][number], 'isDefault'>;

export function adaptDescribeConfigsToRelease(
  handler: Handler<'describeConfigs'>,
  release: OlderRelease,
): Handler<'describeConfigs'> {
  return async (request, context) => {
    const resources = request.resources.map((resource) => {
      const olderConfigs =
        resource.resourceType === ConfigResourceType.TOPIC
          ? release.topicConfigs
          : release.brokerConfigs;
      const configurationKeys =
        resource.configurationKeys?.flatMap((name) => [
          name,
          ...findSuccessorsUnknownToRelease(name, olderConfigs),
        ]) ?? null;
      return { ...resource, configurationKeys };
    });

    const reply = await handler({ ...request, resources }, context);
    if (reply === NO_REPLY) return reply;

    const shouldFlagDefaults = context.apiVersion === 0 && release.behaviourFlags.showsDefaults;
    const results = reply.results.map((result, index) => {
      if (result.resourceType === ConfigResourceType.GROUP && hasGroupConfigs(release)) {
        return {
          ...result,
          configs: result.configs.filter(({ name }) => release.groupConfigs.has(name)),
        };
      }

      const isTopic = result.resourceType === ConfigResourceType.TOPIC;
      const isBroker =
        result.resourceType === ConfigResourceType.BROKER && result.resourceName !== '';
      if (result.errorCode !== ErrorCode.NONE || !(isTopic || isBroker)) return result;

      const requestedKeys = request.resources[index]?.configurationKeys ?? [];
      const configs = translateToOlderConfigs(
        result.configs,
        isTopic ? 'topic' : 'broker',
        release,
        requestedKeys,
      );
      return { ...result, configs: shouldFlagDefaults ? configs.map(withIsDefaultFlag) : configs };
    });
    return { ...reply, results };
  };
}

const withIsDefaultFlag = (config: DescribedConfig): OlderDescribedConfig => ({
  ...config,
  isDefault: config.configSource === ConfigSource.DEFAULT_CONFIG,
});

const LISTENER_PREFIX_PATTERN =
  /^listener\.name\.[^.]+\.(?:[^.]+\.(?=sasl\.|connections\.max\.reauth))?/;

type PartialDescribedConfig = Partial<Pick<DescribedConfig, 'name' | 'value' | 'configSource'>>;

/**
 * Returns the configs that have replaced `name` in later releases (its field `now`), as far as the
 * imitated release does not have them yet.
 */
const findSuccessorsUnknownToRelease = (
  name: string,
  olderConfigs: OlderConfigs,
): readonly string[] =>
  olderConfigs.get(name)?.now?.filter((successor) => !olderConfigs.has(successor)) ?? [];

/**
 * Translates today's configs of a topic or broker into those of the older release. A config that no
 * longer exists gets the value of its successor if that is set, or else its old default.
 */
function translateToOlderConfigs<C extends PartialDescribedConfig>(
  configs: readonly C[],
  ownerType: ConfigOwnerType,
  { topicConfigs, brokerConfigs, defaults }: OlderRelease,
  requestedKeys: readonly string[] = [],
): (C | DescribedConfig)[] {
  const olderConfigs = ownerType === 'topic' ? topicConfigs : brokerConfigs;
  const removedConfigs = [...olderConfigs.values()].flatMap(
    ({ name, type, ...definition }): (C | DescribedConfig)[] => {
      if (type === undefined) return [];
      if (requestedKeys.length > 0 && !requestedKeys.includes(name)) return [];

      const [successor] = findSuccessorsUnknownToRelease(name, olderConfigs);
      const configuredSuccessor = configs.find(
        (config) =>
          config.name === successor && config.configSource !== ConfigSource.DEFAULT_CONFIG,
      );
      if (configuredSuccessor !== undefined) {
        return [{ ...configuredSuccessor, name, synonyms: [] }];
      }

      const brokerDefinition =
        ownerType === 'topic' ? brokerConfigs.get(`log.${name}`) : definition;
      const value = brokerDefinition?.default ?? null;
      return [
        {
          name,
          value,
          readOnly: ownerType === 'broker',
          configSource: ConfigSource.DEFAULT_CONFIG,
          isSensitive: type === 'PASSWORD',
          synonyms: [],
          configType: ConfigType[type],
          documentation: null,
        },
      ];
    },
  );

  const commonConfigs = configs
    .filter(({ name = '' }) => olderConfigs.has(name.replace(LISTENER_PREFIX_PATTERN, '')))
    .map((config) => withOlderConfigSource(config, ownerType, defaults));
  return [...commonConfigs, ...removedConfigs];
}

/**
 * Reports a default of the older release with the source DEFAULT_CONFIG. Internally, this broker
 * sets such defaults as static configs.
 */
function withOlderConfigSource<C extends PartialDescribedConfig>(
  config: C,
  ownerType: ConfigOwnerType,
  defaults: OlderRelease['defaults'],
): C {
  if (config.configSource !== ConfigSource.STATIC_BROKER_CONFIG) return config;

  const brokerSynonyms =
    ownerType === 'topic' ? TOPIC_CONFIGS_BY_NAME.get(config.name ?? '')?.broker : config.name;
  const name = typeof brokerSynonyms === 'object' ? brokerSynonyms[0]?.name : brokerSynonyms;
  return defaults.get(name ?? '') === config.value
    ? { ...config, configSource: ConfigSource.DEFAULT_CONFIG }
    : config;
}
