/**
 * DescribeConfigs, versions 1 to 4: returns effective configs with their sources (KIP-226) and
 * types (KIP-569, version 3).
 *
 * - Resources are topics, groups, client metrics subscriptions, this broker, and this broker's
 *   loggers (KIP-412). An empty broker name stands for all brokers and returns only dynamic
 *   configs.
 * - Passwords are returned without a value. Broker configs are read-only unless they are dynamic.
 *   All other configs can be changed.
 * - An unknown resource type fails the whole request.
 * - Configs are sorted by name. In Apache Kafka they have the order of a hash table.
 * - From version 3 on, the documentation of a config describes its effect on this broker.
 */
import { mapStepwise } from '../basics/stepwise.ts';
import type { EffectiveConfig } from '../config/sources.ts';
import { buildConfigDocumentation } from '../config/documentation.ts';
import { ConfigResourceType, ConfigSource, ConfigType } from '../wire/config-resource.ts';
import { ErrorCode } from '../wire/generated/errors.ts';
import type { RequestContext, Request, Response } from './context.ts';
import { createTimeSlicedHandler } from './shared/time-sliced-handler.ts';

type DescribeConfigsResult = Response<'describeConfigs'>['results'][number];
type DescribedConfig = DescribeConfigsResult['configs'][number];

const DESCRIBABLE_RESOURCE_TYPES: ReadonlySet<number> = new Set(
  Object.values(ConfigResourceType).filter((type) => type !== ConfigResourceType.UNKNOWN),
);

export const describeConfigs = createTimeSlicedHandler<'describeConfigs'>(
  function* (request, context) {
    const results = yield* mapStepwise(request.resources, (resource) =>
      describeResource(resource, request, context),
    );

    const unknownTypeResult = results.find(
      ({ resourceType }) => !DESCRIBABLE_RESOURCE_TYPES.has(resourceType),
    );
    if (unknownTypeResult === undefined) return { throttleTimeMs: 0, results };

    const { errorCode, errorMessage } = unknownTypeResult;
    return {
      throttleTimeMs: 0,
      results: results.map((result) => ({ ...result, errorCode, errorMessage, configs: [] })),
    };
  },
);

function describeResource(
  {
    resourceType,
    resourceName,
    configurationKeys,
  }: Request<'describeConfigs'>['resources'][number],
  request: Request<'describeConfigs'>,
  context: RequestContext,
): DescribeConfigsResult {
  const isForAllKeys = configurationKeys === null || configurationKeys.length === 0;
  const requestedKeys = isForAllKeys ? undefined : new Set(configurationKeys);

  const description = context.controller.describeConfigs(
    { type: resourceType, name: resourceName },
    requestedKeys,
  );
  if (!description.ok) {
    const { error, message } = description.error;
    return {
      errorCode: error,
      errorMessage: message ?? '',
      resourceType,
      resourceName,
      configs: [],
    };
  }

  const configs: DescribedConfig[] = [];
  for (const config of description.configs) {
    if (requestedKeys?.has(config.name) === false) continue;
    configs.push(describeConfig(config, request, resourceType === ConfigResourceType.BROKER));
  }

  if (resourceType === ConfigResourceType.BROKER_LOGGER) {
    for (const [name, value] of context.loggers.levels()) {
      if (requestedKeys?.has(name) !== false) configs.push(describeLoggerLevel(name, value));
    }
  }

  return { errorCode: ErrorCode.NONE, errorMessage: '', resourceType, resourceName, configs };
}

function describeLoggerLevel(name: string, value: string): DescribedConfig {
  const configSource = ConfigSource.DYNAMIC_BROKER_LOGGER_CONFIG;
  return {
    name,
    value,
    readOnly: false,
    configSource,
    isSensitive: false,
    synonyms: [],
    configType: ConfigType.UNKNOWN,
    documentation: '',
  };
}

function describeConfig(
  config: EffectiveConfig,
  { includeSynonyms, includeDocumentation }: Request<'describeConfigs'>,
  isBroker: boolean,
): DescribedConfig {
  const { update: updateMode, type, sensitive } = config.definition;
  return {
    name: config.name,
    value: config.value,
    readOnly: isBroker && (updateMode === undefined || updateMode === 'read-only'),
    configSource: config.source,
    isSensitive: type === 'PASSWORD' || sensitive === true,
    synonyms: includeSynonyms ? config.synonyms : [],
    configType: config.isUnknown === true ? ConfigType.UNKNOWN : ConfigType[type],
    documentation:
      includeDocumentation && config.isUnknown !== true
        ? buildConfigDocumentation(config.definition)
        : null,
  };
}
