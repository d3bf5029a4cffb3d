/**
 * IncrementalAlterConfigs (KIP-339) and AlterConfigs, as Kafka's broker (ConfigAdminManager) and
 * controller (ConfigurationControlManager) decide them together. Changes to one resource are
 * atomic.
 */
import { parseJavaInt } from '../../basics/java-int.ts';
import { ConfigOperation, ConfigResourceType } from '../../wire/config-resource.ts';
import type { Request, Response } from '../../wire/message-types.ts';
import {
  CLIENT_METRICS_CONFIGS,
  type ConfigFact,
  GROUP_CONFIGS,
} from '../../wire/generated/configs.ts';
import { ErrorCode } from '../../wire/generated/errors.ts';
import { sortLikeJavaHashMap } from '../../wire/java-hash.ts';
import type { MetadataRecordDraft } from '../../wire/metadata-record.ts';
import {
  findProviderReferenceProblem,
  validateDynamicBrokerConfigs,
} from '../../config/broker-configs.ts';
import { validateClientMetricsConfigs } from '../../config/client-metrics-configs.ts';
import { rewriteSmallSegmentBytesConfigs } from '../../config/small-segments.ts';
import { BROKER_CONFIGS_BY_NAME } from '../../config/sources.ts';
import { buildConfigLayers } from '../../config/valid-layers.ts';
import {
  type ApiError,
  createInvalidConfigError,
  createInvalidRequestError,
} from '../../wire/api-error.ts';
import type { ControllerResult, ControllerContext } from './decision.ts';
import { validateGroupConfigs } from '../../config/group-configs.ts';
import { validateLoggerLevelChanges } from '../../config/logger-levels.ts';
import { fitsInProtocolString } from './operation-errors.ts';
import { validateReconfiguration } from '../../config/reconfiguration.ts';
import { isElrEnabled } from './record-versions.ts';
import { TOPIC_CONFIGS_BY_NAME, validateTopicConfigs } from '../../config/topic-configs.ts';
import { findTopicNameError } from '../../wire/topic-name.ts';

/**
 * The part of `ControllerContext` that a broker also has, when it validates a request before it
 * forwards the request.
 */
export type ConfigValidationContext = Pick<
  ControllerContext,
  'image' | 'nodeId' | 'brokerConfigs' | 'isControllerListener'
>;

const OPERATION_NAMES = ['SET', 'DELETE', 'APPEND', 'SUBTRACT'];

const MAX_VALUE_LENGTH = 32767;
const MIN_ISR_CONFIG = 'min.insync.replicas';

type ConfigRecordDraft = Extract<MetadataRecordDraft, { kind: 'ConfigRecord' }>;

type ConfigChange = Request<'incrementalAlterConfigs'>['resources'][number]['configs'][number];
type Resource = Request<'alterConfigs'>['resources'][number];

const CONFIG_DEFINITIONS_BY_RESOURCE_TYPE: ReadonlyMap<
  number,
  ReadonlyMap<string, ConfigFact>
> = new Map([
  [ConfigResourceType.TOPIC, TOPIC_CONFIGS_BY_NAME],
  [ConfigResourceType.BROKER, BROKER_CONFIGS_BY_NAME],
  [
    ConfigResourceType.CLIENT_METRICS,
    new Map(CLIENT_METRICS_CONFIGS.map((definition) => [definition.name, definition])),
  ],
  [
    ConfigResourceType.GROUP,
    new Map(GROUP_CONFIGS.map((definition) => [definition.name, definition])),
  ],
]);

export function incrementalAlterConfigs(
  request: Request<'incrementalAlterConfigs'>,
  context: ConfigValidationContext,
): ControllerResult<Response<'incrementalAlterConfigs'>['responses'][number][]> {
  return alterEachResource(request.resources, request.validateOnly, context, (resource) => {
    const { resourceType, resourceName, configs } = resource;
    if (resourceType === ConfigResourceType.BROKER_LOGGER) {
      return validateLoggerLevelChanges(resourceName, configs, context.nodeId) ?? [];
    }

    return (
      validateResourceTarget(resource, context) ??
      buildIncrementalChangeRecords(resource, configs, context)
    );
  });
}

export function alterConfigs(
  request: Request<'alterConfigs'>,
  context: ConfigValidationContext,
): ControllerResult<Response<'alterConfigs'>['responses'][number][]> {
  return alterEachResource(request.resources, request.validateOnly, context, (resource) => {
    return validateResourceTarget(resource, context) ?? buildReplacementRecords(resource, context);
  });
}

/**
 * Calls `alterResource` for each valid entry, and collects the records. Replies with one result per
 * resource, in the order of the request.
 */
function alterEachResource<R extends Resource>(
  resources: readonly R[],
  validateOnly: boolean,
  context: ConfigValidationContext,
  alterResource: (resource: R) => readonly ConfigRecordDraft[] | ApiError,
): ControllerResult<Response<'incrementalAlterConfigs'>['responses'][number][]> {
  const countByResourceKey = new Map<string, number>();
  const toResourceKey = ({ resourceType, resourceName }: R): string =>
    `${resourceType}:${resourceName}`;
  for (const resource of resources) {
    const key = toResourceKey(resource);
    countByResourceKey.set(key, (countByResourceKey.get(key) ?? 0) + 1);
  }

  const records: ConfigRecordDraft[] = [];
  const reply = resources.map((resource) => {
    const { resourceType, resourceName } = resource;
    const isDuplicate = (countByResourceKey.get(toResourceKey(resource)) ?? 0) > 1;
    const recordsOrError = isDuplicate
      ? createInvalidRequestError('Each resource must appear at most once.')
      : (validateConfigList(resource) ??
        alterResource({ ...resource, configs: toStoredConfigs(resource, context) }));
    if ('error' in recordsOrError) {
      return {
        resourceType,
        resourceName,
        errorCode: recordsOrError.error,
        errorMessage: recordsOrError.message,
      };
    }

    records.push(...recordsOrError);
    return { resourceType, resourceName, errorCode: ErrorCode.NONE, errorMessage: null };
  });

  return {
    records: validateOnly ? [] : [...records, ...buildClearElrRecords(records, context)],
    reply: failAllIfMessageTooLong(reply),
  };
}

function toStoredConfigs(
  { resourceType, configs }: Resource,
  { brokerConfigs }: ConfigValidationContext,
): Resource['configs'] {
  // A broker that imitates an older Kafka release accepts a segment.bytes below today's minimum.
  // Such a value is stored in an internal config instead.
  return brokerConfigs.allowsSmallSegments && resourceType === ConfigResourceType.TOPIC
    ? rewriteSmallSegmentBytesConfigs(configs)
    : configs;
}

/**
 * If any error message is too long for a protocol string, replaces all results with
 * UNKNOWN_SERVER_ERROR.
 */
function failAllIfMessageTooLong<R extends { readonly errorMessage: string | null }>(
  reply: R[],
): R[] {
  if (reply.every(({ errorMessage }) => fitsInProtocolString(errorMessage))) return reply;
  return reply.map((result) => ({
    ...result,
    errorCode: ErrorCode.UNKNOWN_SERVER_ERROR,
    errorMessage: null,
  }));
}

/** Errors in the list of configs that do not depend on the resource. */
function validateConfigList({ configs }: Resource): ApiError | undefined {
  if (new Set(configs.map((config) => config.name)).size < configs.length) {
    return createInvalidRequestError('Error due to duplicate config keys');
  }

  const isDelete = (config: object): boolean =>
    'configOperation' in config && config.configOperation === ConfigOperation.DELETE;
  const nullConfigNames = configs
    .filter((config) => config.value === null && !isDelete(config))
    .map((config) => config.name);
  return nullConfigNames.length > 0
    ? createInvalidRequestError(`Null value not supported for : ${nullConfigNames.join(', ')}`)
    : undefined;
}

function validateResourceTarget(
  { resourceType, resourceName }: Resource,
  context: ConfigValidationContext,
): ApiError | undefined {
  if (!CONFIG_DEFINITIONS_BY_RESOURCE_TYPE.has(resourceType)) {
    return createInvalidRequestError(`Unknown resource type ${resourceType}`);
  }
  if (resourceType !== ConfigResourceType.BROKER || resourceName === '') return undefined;

  const requestedBrokerId = parseJavaInt(resourceName);
  if (context.isControllerListener === true) {
    if (requestedBrokerId === undefined) {
      return createInvalidRequestError('Unable to parse broker name as a base 10 number.');
    }
    return requestedBrokerId < 0
      ? createInvalidRequestError('Invalid negative broker ID.')
      : undefined;
  }

  if (requestedBrokerId === undefined) {
    return createInvalidRequestError(`Node id must be an integer, but it is: ${resourceName}`);
  }
  if (requestedBrokerId === context.nodeId) return undefined;
  return createInvalidRequestError(
    `Unexpected broker id, expected ${context.nodeId}, but received ${resourceName}`,
  );
}

function buildIncrementalChangeRecords(
  resource: Resource,
  changes: readonly ConfigChange[],
  context: ConfigValidationContext,
): readonly ConfigRecordDraft[] | ApiError {
  const { resourceType, resourceName } = resource;
  const currentConfigs = context.image.configsOf(resourceType, resourceName);
  const isBroker = resourceType === ConfigResourceType.BROKER;
  const records: ConfigRecordDraft[] = [];

  // Kafka's broker validates changes to brokers in request order. The controller validates all
  // others in the iteration order of a Java HashMap.
  const orderedChanges = isBroker ? changes : sortLikeJavaHashMap(changes, ({ name }) => name);
  const requestedConfigs = new Map(currentConfigs);
  for (const change of orderedChanges) {
    const currentValue = currentConfigs.get(change.name) ?? null;
    const newValue = applyConfigOperation(resourceType, currentValue, change);
    const isError = typeof newValue === 'object' && newValue !== null;
    if (isError) return newValue;

    if (newValue !== currentValue || isBroker) {
      records.push(buildConfigRecord(resource, change.name, newValue));
    }

    if (newValue === null) {
      requestedConfigs.delete(change.name);
    } else {
      requestedConfigs.set(change.name, computeBrokerAppendValue(currentValue, change) ?? newValue);
    }
  }

  return validateConfigRecords(resource, requestedConfigs, records, context);
}

/**
 * Returns `records` if the resource would be valid with them, and otherwise the error.
 * `requestedConfigs` are all configs of the resource after the request.
 */
function validateConfigRecords(
  resource: Resource,
  requestedConfigs: ReadonlyMap<string, string>,
  records: readonly ConfigRecordDraft[],
  context: ConfigValidationContext,
): readonly ConfigRecordDraft[] | ApiError {
  const { resourceType, resourceName } = resource;
  // Validate a broker's configs as a whole first, so that the first error is Kafka's: there, the
  // broker checks such a request before it forwards it to the controller.
  const brokerError =
    resourceType === ConfigResourceType.BROKER
      ? validateResourceConfigs(resource, requestedConfigs, context)
      : undefined;
  const problem = brokerError ?? validateConfigValues(resource, records, context);
  if (problem !== undefined) return problem;

  // Only topics must exist before they are configured. The broker's id was checked earlier.
  if (resourceType !== ConfigResourceType.TOPIC || context.image.topicsByName.has(resourceName)) {
    return records;
  }
  return {
    error: ErrorCode.UNKNOWN_TOPIC_OR_PARTITION,
    message: `The topic '${resourceName}' does not exist.`,
  };
}

/**
 * The result of APPEND as Kafka's broker computes it for validation. Unlike the controller, the
 * broker keeps duplicates within the appended items.
 */
function computeBrokerAppendValue(
  currentValue: string | null,
  { name, configOperation, value }: ConfigChange,
): string | undefined {
  if (configOperation !== ConfigOperation.APPEND) return undefined;
  const items = splitNonEmptyItems(currentValue ?? BROKER_CONFIGS_BY_NAME.get(name)?.default ?? '');
  const newItems = splitLikeJava(value ?? '').filter((item) => !items.includes(item));
  return [...items, ...newItems].join(',');
}

function applyConfigOperation(
  type: number,
  currentValue: string | null,
  change: ConfigChange,
): string | null | ApiError {
  const { name, configOperation: operation, value } = change;
  if (operation === ConfigOperation.SET) return value;
  if (operation === ConfigOperation.DELETE) return null;

  const operationName = OPERATION_NAMES[operation];
  if (operationName === undefined) {
    return createInvalidRequestError(`Unknown operations type ${operation}`);
  }

  // Kafka knows the config types of brokers and topics only. For other resources no config is a
  // list.
  const isTyped = type === ConfigResourceType.BROKER || type === ConfigResourceType.TOPIC;
  const definition = isTyped ? CONFIG_DEFINITIONS_BY_RESOURCE_TYPE.get(type)?.get(name) : undefined;
  if (type === ConfigResourceType.BROKER) {
    if (definition === undefined || definition.dynamicOnly === true) {
      return createInvalidConfigError(`Unknown config name: ${name}`);
    }
    if (definition.type !== 'LIST') {
      return createInvalidConfigError(
        `Config value ${operationName.toLowerCase()} is not allowed for config key: ${name}`,
      );
    }
  }

  if (definition?.type !== 'LIST') {
    return createInvalidConfigError(
      `Can't ${operationName} to key ${name} because its type is not LIST.`,
    );
  }
  // A required config has no default to append to. Kafka does not handle that case.
  if (definition.required === true) return { error: ErrorCode.UNKNOWN_SERVER_ERROR, message: null };

  const items = splitNonEmptyItems(currentValue ?? definition.default ?? '');
  const requestedItems = splitLikeJava(value ?? '');
  if (operation === ConfigOperation.APPEND) {
    const newItems = requestedItems.filter(
      (item, index) => !items.includes(item) && requestedItems.indexOf(item) === index,
    );
    return [...items, ...newItems].join(',');
  }

  for (const item of requestedItems) {
    const itemIndex = items.indexOf(item);
    if (itemIndex !== -1) items.splice(itemIndex, 1);
  }
  return items.join(',');
}

const splitNonEmptyItems = (text: string): string[] =>
  text.split(',').filter((item) => item !== '');

/** Drops empty items at the end as Java's String.split does; empty text gives one empty item. */
function splitLikeJava(text: string): string[] {
  const items = text.split(',');
  while (text !== '' && items[items.length - 1] === '') items.pop();
  return items;
}

/**
 * Builds the records for AlterConfigs, which sets the given configs and removes every config that
 * the request does not name.
 */
function buildReplacementRecords(
  resource: Resource,
  context: ConfigValidationContext,
): readonly ConfigRecordDraft[] | ApiError {
  const { resourceType, resourceName, configs } = resource;
  const currentConfigs = context.image.configsOf(resourceType, resourceName);
  const requestedConfigs = new Map(configs.map(({ name, value }) => [name, value ?? '']));

  const records = configs
    .filter(
      ({ name, value }) =>
        resourceType === ConfigResourceType.BROKER || currentConfigs.get(name) !== value,
    )
    .map(({ name, value }) => buildConfigRecord(resource, name, value));
  for (const name of currentConfigs.keys()) {
    if (!requestedConfigs.has(name)) records.push(buildConfigRecord(resource, name, null));
  }

  return validateConfigRecords(resource, requestedConfigs, records, context);
}

export function buildConfigRecord(
  { resourceType, resourceName }: Pick<Resource, 'resourceType' | 'resourceName'>,
  name: string,
  value: string | null,
): ConfigRecordDraft {
  return { kind: 'ConfigRecord', value: { resourceType, resourceName, name, value } };
}

function validateConfigValues(
  resource: Resource,
  records: readonly ConfigRecordDraft[],
  context: ConfigValidationContext,
): ApiError | undefined {
  const { resourceType, resourceName } = resource;
  const configs = new Map(context.image.configsOf(resourceType, resourceName));
  for (const { value: config } of records) {
    const { name, value } = config;
    if (value === null) configs.delete(name);
    else configs.set(name, value);
  }

  const isBroker = resourceType === ConfigResourceType.BROKER;
  for (const { value: config } of records) {
    const { name, value } = config;
    // With eligible leader replicas (ELR), min.insync.replicas must have one value for the cluster.
    // Otherwise each node could use its own, and the ELR is safe only if leaders and the controller
    // use the same minimum.
    if (isBroker && name === MIN_ISR_CONFIG && isElrEnabled(context.image)) {
      if (resourceName !== '') {
        return createInvalidConfigError(
          `Broker-level ${MIN_ISR_CONFIG} cannot be altered while ELR is enabled.`,
        );
      }
      if (value === null) {
        return createInvalidConfigError(
          `Cluster-level ${MIN_ISR_CONFIG} cannot be removed while ELR is enabled.`,
        );
      }
    }

    if (value !== null && value.length > MAX_VALUE_LENGTH) {
      const limitText = `it exceeds the maximum value size of ${MAX_VALUE_LENGTH} bytes.`;
      return createInvalidConfigError(
        `The configuration value cannot be added because ${limitText}`,
      );
    }
  }

  return validateResourceConfigs(resource, configs, context);
}

function validateResourceConfigs(
  { resourceType, resourceName }: Resource,
  configs: ReadonlyMap<string, string>,
  context: ConfigValidationContext,
): ApiError | undefined {
  const layers = buildConfigLayers(context.image, context.nodeId, context.brokerConfigs);

  switch (resourceType) {
    case ConfigResourceType.TOPIC: {
      if (resourceName === '') {
        return createInvalidRequestError('Default topic resources are not allowed.');
      }
      const nameError = findTopicNameError(resourceName);
      if (nameError !== null) {
        return { error: ErrorCode.INVALID_TOPIC_EXCEPTION, message: nameError };
      }

      const message = validateTopicConfigs(configs, layers);
      return message === null ? undefined : createInvalidConfigError(message);
    }
    case ConfigResourceType.BROKER: {
      if (context.isControllerListener === true) return undefined;

      const isPerBroker = resourceName !== '';
      const updatedLayers = isPerBroker
        ? { ...layers, perBroker: configs }
        : { ...layers, clusterDefault: configs };
      for (const [name, text] of configs) {
        const problem = findProviderReferenceProblem(updatedLayers, name, text);
        if (problem !== null) return createInvalidRequestError(`${problem}; set the value itself`);
      }

      const message =
        validateDynamicBrokerConfigs(configs, isPerBroker, layers.isBeforeKafka4) ??
        validateReconfiguration(layers, updatedLayers);
      return message === null ? undefined : createInvalidRequestError(message);
    }
    case ConfigResourceType.CLIENT_METRICS:
      return validateClientMetricsConfigs(resourceName, configs) ?? undefined;
    default: {
      if (resourceName === '') {
        return createInvalidRequestError('Default group resources are not allowed.');
      }

      const message = validateGroupConfigs(configs, layers);
      return message === null ? undefined : createInvalidConfigError(message);
    }
  }
}

/**
 * Clears the eligible leader replicas (ELR, KIP-966) if `records` change min.insync.replicas,
 * because they were computed for the old value. A topic's config clears that topic's ELRs, and a
 * broker config clears all.
 */
function buildClearElrRecords(
  records: readonly ConfigRecordDraft[],
  context: ConfigValidationContext,
): MetadataRecordDraft[] {
  if (!isElrEnabled(context.image)) return [];

  return records.flatMap(({ value: { name, resourceType, resourceName } }) => {
    if (name !== MIN_ISR_CONFIG) return [];
    return {
      kind: 'ClearElrRecord',
      value: { topicName: resourceType === ConfigResourceType.TOPIC ? resourceName : '' },
    };
  });
}

/** Validates the configs of a new topic and returns them with their records. */
export function validateNewTopicConfigs(
  topic: Request<'createTopics'>['topics'][number],
  context: ConfigValidationContext,
):
  | {
      readonly configs: ReadonlyMap<string, string>;
      readonly records: readonly MetadataRecordDraft[];
    }
  | ApiError {
  const nullConfigNames = topic.configs
    .filter((config) => config.value === null)
    .map((config) => config.name);
  if (nullConfigNames.length > 0) {
    return createInvalidConfigError(
      `Null value not supported for topic configs: ${nullConfigNames.join(',')}`,
    );
  }

  const lastConfigByName = new Map(topic.configs.map((config) => [config.name, config]));
  const resource = {
    resourceType: ConfigResourceType.TOPIC,
    resourceName: topic.name,
    configs: [...lastConfigByName.values()],
  };
  const configs = new Map(
    toStoredConfigs(resource, context).map(({ name, value }) => [name, value ?? '']),
  );
  if (configs.size === 0) return { configs, records: [] };

  const records = [...configs].map(([name, value]) => buildConfigRecord(resource, name, value));
  const error = validateConfigValues(resource, records, context);
  if (error !== undefined) return error;

  return { configs, records: [...records, ...buildClearElrRecords(records, context)] };
}
