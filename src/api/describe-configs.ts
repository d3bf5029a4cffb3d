/**
 * DescribeConfigs, versions 1 to 4: returns effective configs with their sources (KIP-226) and types (KIP-569, version 3).
 *
 * - Resources are topics, groups, client metrics subscriptions, this broker, and this broker's loggers (KIP-412). An empty broker
 *   name stands for all brokers and returns only dynamic configs.
 * - Passwords are returned without a value. Broker configs are read-only unless they are dynamic. All other configs can be
 *   changed.
 * - An unknown resource type fails the whole request.
 * - Configs are sorted by name. In Apache Kafka they have the order of a hash table.
 * - From version 3 on, the documentation of a config describes its effect on this broker.
 */
import { mapped } from '../basics/stepwise.ts';
import type { EffectiveConfig } from '../config/sources.ts';
import { documentationOf } from '../config/documentation.ts';
import { ConfigResourceType, ConfigSource, ConfigType } from '../wire/config-resource.ts';
import { ErrorCode } from '../wire/generated/errors.ts';
import type { Context, Request, Response } from './context.ts';
import { sliced } from './shared/sliced.ts';

type Result = Response<'describeConfigs'>['results'][number];
type ConfigAnswer = Result['configs'][number];

const DESCRIBABLE: ReadonlySet<number> = new Set(
  Object.values(ConfigResourceType).filter((type) => type !== ConfigResourceType.UNKNOWN),
);

export const describeConfigs = sliced<'describeConfigs'>(function* (request, context) {
  const results = yield* mapped(request.resources, (resource) => resourceAnswer(resource, request, context));
  const stranger = results.find(({ resourceType }) => !DESCRIBABLE.has(resourceType));
  if (stranger === undefined) return { throttleTimeMs: 0, results };
  const { errorCode, errorMessage } = stranger;
  return { throttleTimeMs: 0, results: results.map((one) => ({ ...one, errorCode, errorMessage, configs: [] })) };
});

function resourceAnswer(
  { resourceType, resourceName, configurationKeys }: Request<'describeConfigs'>['resources'][number],
  request: Request<'describeConfigs'>,
  context: Context,
): Result {
  const wanted = configurationKeys === null || configurationKeys.length === 0 ? undefined : new Set(configurationKeys);
  const found = context.controller.describeConfigs({ type: resourceType, name: resourceName }, wanted);
  if (!found.ok) {
    const { error, message } = found.error;
    return { errorCode: error, errorMessage: message ?? '', resourceType, resourceName, configs: [] };
  }
  const configs: ConfigAnswer[] = [];
  for (const config of found.configs) {
    if (wanted?.has(config.name) === false) continue;
    configs.push(configAnswer(config, request, resourceType === ConfigResourceType.BROKER));
  }
  if (resourceType === ConfigResourceType.BROKER_LOGGER) {
    for (const [name, value] of context.loggers.levels()) if (wanted?.has(name) !== false) configs.push(levelAnswer(name, value));
  }
  return { errorCode: ErrorCode.NONE, errorMessage: '', resourceType, resourceName, configs };
}

function levelAnswer(name: string, value: string): ConfigAnswer {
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

function configAnswer(
  config: EffectiveConfig,
  { includeSynonyms, includeDocumentation }: Request<'describeConfigs'>,
  isBroker: boolean,
): ConfigAnswer {
  const { update, type, sensitive } = config.fact;
  return {
    name: config.name,
    value: config.value,
    readOnly: isBroker && (update === undefined || update === 'read-only'),
    configSource: config.source,
    isSensitive: type === 'PASSWORD' || sensitive === true,
    synonyms: includeSynonyms ? config.synonyms : [],
    configType: config.isUnknown === true ? ConfigType.UNKNOWN : ConfigType[type],
    documentation: includeDocumentation && config.isUnknown !== true ? documentationOf(config.fact) : null,
  };
}
