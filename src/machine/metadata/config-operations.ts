/**
 * IncrementalAlterConfigs (KIP-339) and AlterConfigs, as Kafka's broker (ConfigAdminManager) and controller
 * (ConfigurationControlManager) decide them together. Changes to one resource are atomic.
 */
import { javaInt } from '../../basics/java-int.ts';
import { ConfigOperation, ConfigResourceType } from '../../wire/config-resource.ts';
import type { Request, Response } from '../../wire/message-types.ts';
import { CLIENT_METRICS_CONFIGS, type ConfigFact, GROUP_CONFIGS } from '../../wire/generated/configs.ts';
import { ErrorCode } from '../../wire/generated/errors.ts';
import { sortLikeJavaHashMap } from '../../wire/java-hash.ts';
import type { MetadataRecordDraft } from '../../wire/metadata-record.ts';
import { brokerConfigsError } from '../../config/broker-configs.ts';
import { clientMetricsConfigsError } from '../../config/client-metrics-configs.ts';
import { storedChanges } from '../../config/small-segments.ts';
import { BROKER_CONFIG_FACTS, configLayers } from '../../config/sources.ts';
import { type ApiError, createInvalidConfigError, createInvalidRequestError } from '../../wire/api-error.ts';
import type { Decision, Surroundings } from './decision.ts';
import { groupConfigsError } from '../../config/group-configs.ts';
import { loggerLevelsError } from '../../config/logger-levels.ts';
import { fitsInResponse } from './operation-errors.ts';
import { reconfigurationError } from '../../config/reconfiguration.ts';
import { isElrEnabled } from './record-versions.ts';
import { TOPIC_CONFIG_FACTS, topicConfigsError } from '../../config/topic-configs.ts';
import { findTopicNameError } from '../../wire/topic-name.ts';

/** The part of `Surroundings` that a broker also has, when it validates a request before it forwards the request. */
export type ConfigSurroundings = Pick<Surroundings, 'image' | 'nodeId' | 'brokerConfigs' | 'isControllerListener'>;

const OPERATION_NAMES = ['SET', 'DELETE', 'APPEND', 'SUBTRACT'];

const MAX_VALUE_LENGTH = 32767;
const MIN_ISR = 'min.insync.replicas';

type ConfigDraft = Extract<MetadataRecordDraft, { kind: 'ConfigRecord' }>;

type Change = Request<'incrementalAlterConfigs'>['resources'][number]['configs'][number];
type Resource = Request<'alterConfigs'>['resources'][number];

const FACTS: ReadonlyMap<number, ReadonlyMap<string, ConfigFact>> = new Map([
  [ConfigResourceType.TOPIC, TOPIC_CONFIG_FACTS],
  [ConfigResourceType.BROKER, BROKER_CONFIG_FACTS],
  [ConfigResourceType.CLIENT_METRICS, new Map(CLIENT_METRICS_CONFIGS.map((fact) => [fact.name, fact]))],
  [ConfigResourceType.GROUP, new Map(GROUP_CONFIGS.map((fact) => [fact.name, fact]))],
]);

export function incrementalAlterConfigs(
  request: Request<'incrementalAlterConfigs'>,
  around: ConfigSurroundings,
): Decision<Response<'incrementalAlterConfigs'>['responses'][number][]> {
  return alterEach(request.resources, request.validateOnly, around, (resource) => {
    const { resourceType, resourceName, configs } = resource;
    if (resourceType === ConfigResourceType.BROKER_LOGGER) return loggerLevelsError(resourceName, configs, around.nodeId) ?? [];
    return targetProblem(resource, around) ?? incrementalChange(resource, configs, around);
  });
}

export function alterConfigs(
  request: Request<'alterConfigs'>,
  around: ConfigSurroundings,
): Decision<Response<'alterConfigs'>['responses'][number][]> {
  return alterEach(request.resources, request.validateOnly, around, (resource) => {
    return targetProblem(resource, around) ?? replacement(resource, around);
  });
}

/** One result per resource, in the order of the request. */
function alterEach<R extends Resource>(
  resources: readonly R[],
  validateOnly: boolean,
  around: ConfigSurroundings,
  alter: (resource: R) => readonly ConfigDraft[] | ApiError,
): Decision<Response<'incrementalAlterConfigs'>['responses'][number][]> {
  const counts = new Map<string, number>();
  const keyOf = ({ resourceType, resourceName }: R): string => `${resourceType}:${resourceName}`;
  for (const resource of resources) counts.set(keyOf(resource), (counts.get(keyOf(resource)) ?? 0) + 1);
  const records: ConfigDraft[] = [];
  const reply = resources.map((resource) => {
    const { resourceType, resourceName } = resource;
    const altered =
      (counts.get(keyOf(resource)) ?? 0) > 1
        ? createInvalidRequestError('Each resource must appear at most once.')
        : (configListProblem(resource) ?? alter({ ...resource, configs: asStored(resource, around) }));
    if ('error' in altered) return { resourceType, resourceName, errorCode: altered.error, errorMessage: altered.message };
    records.push(...altered);
    return { resourceType, resourceName, errorCode: ErrorCode.NONE, errorMessage: null };
  });
  return { records: validateOnly ? [] : [...records, ...clearedElrs(records, around)], reply: refusedIfTooLong(reply) };
}

function asStored({ resourceType, configs }: Resource, { brokerConfigs }: ConfigSurroundings): Resource['configs'] {
  return brokerConfigs.allowsSmallSegments && resourceType === ConfigResourceType.TOPIC ? storedChanges(configs) : configs;
}

/** An error message too long for the response makes the whole request fail. */
function refusedIfTooLong<R extends { readonly errorMessage: string | null }>(reply: R[]): R[] {
  if (reply.every(({ errorMessage }) => fitsInResponse(errorMessage))) return reply;
  return reply.map((one) => ({ ...one, errorCode: ErrorCode.UNKNOWN_SERVER_ERROR, errorMessage: null }));
}

/** Errors in the list of configs that do not depend on the resource. */
function configListProblem({ configs }: Resource): ApiError | undefined {
  if (new Set(configs.map((config) => config.name)).size < configs.length)
    return createInvalidRequestError('Error due to duplicate config keys');
  const isDelete = (config: object): boolean => 'configOperation' in config && config.configOperation === ConfigOperation.DELETE;
  const nulls = configs.filter((config) => config.value === null && !isDelete(config)).map((config) => config.name);
  return nulls.length > 0 ? createInvalidRequestError(`Null value not supported for : ${nulls.join(', ')}`) : undefined;
}

function targetProblem({ resourceType, resourceName }: Resource, around: ConfigSurroundings): ApiError | undefined {
  if (!FACTS.has(resourceType)) return createInvalidRequestError(`Unknown resource type ${resourceType}`);
  if (resourceType !== ConfigResourceType.BROKER || resourceName === '') return undefined;
  const named = javaInt(resourceName);
  if (around.isControllerListener === true) {
    if (named === undefined) return createInvalidRequestError('Unable to parse broker name as a base 10 number.');
    return named < 0 ? createInvalidRequestError('Invalid negative broker ID.') : undefined;
  }
  if (named === undefined) return createInvalidRequestError(`Node id must be an integer, but it is: ${resourceName}`);
  if (named === around.nodeId) return undefined;
  return createInvalidRequestError(`Unexpected broker id, expected ${around.nodeId}, but received ${resourceName}`);
}

function incrementalChange(
  resource: Resource,
  changes: readonly Change[],
  around: ConfigSurroundings,
): readonly ConfigDraft[] | ApiError {
  const { resourceType, resourceName } = resource;
  const current = around.image.configsOf(resourceType, resourceName);
  const isBroker = resourceType === ConfigResourceType.BROKER;
  const records: ConfigDraft[] = [];
  // Kafka's broker validates changes to brokers in request order. The controller validates all others in the iteration order of a
  // Java HashMap.
  const inOrder = isBroker ? changes : sortLikeJavaHashMap(changes, ({ name }) => name);
  const asked = new Map(current);
  for (const change of inOrder) {
    const changed = changedValue(resourceType, current.get(change.name) ?? null, change);
    if (typeof changed === 'object' && changed !== null) return changed;
    if (changed !== (current.get(change.name) ?? null) || isBroker) records.push(configRecord(resource, change.name, changed));
    if (changed === null) asked.delete(change.name);
    else asked.set(change.name, askedValue(current.get(change.name) ?? null, change) ?? changed);
  }
  return checked(resource, asked, records, around);
}

/** Returns the records if the resource would be valid with them. `asked`: its configs as the request sets them. */
function checked(
  resource: Resource,
  asked: ReadonlyMap<string, string>,
  records: readonly ConfigDraft[],
  around: ConfigSurroundings,
): readonly ConfigDraft[] | ApiError {
  const { resourceType, resourceName } = resource;
  // For brokers, Kafka validates the configs on the broker before the controller validates anything.
  const early = resourceType === ConfigResourceType.BROKER ? resourceConfigsProblem(resource, asked, around) : undefined;
  const problem = early ?? valuesProblem(resource, records, around);
  if (problem !== undefined) return problem;
  // Only topics must exist before they are configured. The broker's id was checked earlier.
  if (resourceType !== ConfigResourceType.TOPIC || around.image.topicsByName.has(resourceName)) return records;
  return { error: ErrorCode.UNKNOWN_TOPIC_OR_PARTITION, message: `The topic '${resourceName}' does not exist.` };
}

/**
 * The result of APPEND as Kafka's broker computes it for validation. Unlike the controller, the broker keeps duplicates within
 * the appended items.
 */
function askedValue(current: string | null, { name, configOperation, value }: Change): string | undefined {
  if (configOperation !== ConfigOperation.APPEND) return undefined;
  const items = listed(current ?? BROKER_CONFIG_FACTS.get(name)?.default ?? '');
  return [...items, ...itemsOf(value ?? '').filter((item) => !items.includes(item))].join(',');
}

function changedValue(type: number, current: string | null, change: Change): string | null | ApiError {
  const { name, configOperation: operation, value } = change;
  if (operation === ConfigOperation.SET) return value;
  if (operation === ConfigOperation.DELETE) return null;
  const operationName = OPERATION_NAMES[operation];
  if (operationName === undefined) return createInvalidRequestError(`Unknown operations type ${operation}`);
  // Kafka knows the config types of brokers and topics only. For other resources no config is a list.
  const isTyped = type === ConfigResourceType.BROKER || type === ConfigResourceType.TOPIC;
  const fact = isTyped ? FACTS.get(type)?.get(name) : undefined;
  if (type === ConfigResourceType.BROKER) {
    if (fact === undefined || fact.dynamicOnly === true) return createInvalidConfigError(`Unknown config name: ${name}`);
    if (fact.type !== 'LIST')
      return createInvalidConfigError(`Config value ${operationName.toLowerCase()} is not allowed for config key: ${name}`);
  }
  if (fact?.type !== 'LIST')
    return createInvalidConfigError(`Can't ${operationName} to key ${name} because its type is not LIST.`);
  // A required config has no default to append to. Kafka does not handle that case.
  if (fact.required === true) return { error: ErrorCode.UNKNOWN_SERVER_ERROR, message: null };
  const items = listed(current ?? fact.default ?? '');
  const named = itemsOf(value ?? '');
  if (operation === ConfigOperation.APPEND)
    return [...items, ...named.filter((item, i) => !items.includes(item) && named.indexOf(item) === i)].join(',');
  for (const item of named) {
    const at = items.indexOf(item);
    if (at !== -1) items.splice(at, 1);
  }
  return items.join(',');
}

const listed = (text: string): string[] => text.split(',').filter((item) => item !== '');

/** Drops empty items at the end as Java's String.split does; empty text gives one empty item. */
function itemsOf(text: string): string[] {
  const items = text.split(',');
  while (text !== '' && items[items.length - 1] === '') items.pop();
  return items;
}

/** AlterConfigs: removes every config that the request does not name. */
function replacement(resource: Resource, around: ConfigSurroundings): readonly ConfigDraft[] | ApiError {
  const { resourceType, resourceName, configs } = resource;
  const current = around.image.configsOf(resourceType, resourceName);
  const asked = new Map(configs.map(({ name, value }) => [name, value ?? '']));
  const records = configs
    .filter(({ name, value }) => resourceType === ConfigResourceType.BROKER || current.get(name) !== value)
    .map(({ name, value }) => configRecord(resource, name, value));
  for (const name of current.keys()) if (!asked.has(name)) records.push(configRecord(resource, name, null));
  return checked(resource, asked, records, around);
}

function configRecord({ resourceType, resourceName }: Resource, name: string, value: string | null): ConfigDraft {
  return { kind: 'ConfigRecord', value: { resourceType, resourceName, name, value } };
}

function valuesProblem(resource: Resource, records: readonly ConfigDraft[], around: ConfigSurroundings): ApiError | undefined {
  const { resourceType, resourceName } = resource;
  const configs = new Map(around.image.configsOf(resourceType, resourceName));
  for (const { value: config } of records) {
    const { name, value } = config;
    if (value === null) configs.delete(name);
    else configs.set(name, value);
  }
  const isBroker = resourceType === ConfigResourceType.BROKER;
  for (const { value: config } of records) {
    const { name, value } = config;
    if (isBroker && name === MIN_ISR && isElrEnabled(around.image)) {
      if (resourceName !== '') return createInvalidConfigError(`Broker-level ${MIN_ISR} cannot be altered while ELR is enabled.`);
      if (value === null) return createInvalidConfigError(`Cluster-level ${MIN_ISR} cannot be removed while ELR is enabled.`);
    }
    if (value !== null && value.length > MAX_VALUE_LENGTH) {
      const limit = `it exceeds the maximum value size of ${MAX_VALUE_LENGTH} bytes.`;
      return createInvalidConfigError(`The configuration value cannot be added because ${limit}`);
    }
  }
  return resourceConfigsProblem(resource, configs, around);
}

function resourceConfigsProblem(
  { resourceType, resourceName }: Resource,
  configs: ReadonlyMap<string, string>,
  around: ConfigSurroundings,
): ApiError | undefined {
  const layers = configLayers(around.image, around.nodeId, around.brokerConfigs);
  switch (resourceType) {
    case ConfigResourceType.TOPIC: {
      if (resourceName === '') return createInvalidRequestError('Default topic resources are not allowed.');
      const nameError = findTopicNameError(resourceName);
      if (nameError !== null) return { error: ErrorCode.INVALID_TOPIC_EXCEPTION, message: nameError };
      const message = topicConfigsError(configs, layers);
      return message === null ? undefined : createInvalidConfigError(message);
    }
    case ConfigResourceType.BROKER: {
      if (around.isControllerListener === true) return undefined;
      const perBroker = resourceName !== '';
      const after = perBroker ? { ...layers, perBroker: configs } : { ...layers, clusterDefault: configs };
      const message = brokerConfigsError(configs, perBroker, layers.isBeforeKafka4) ?? reconfigurationError(layers, after);
      return message === null ? undefined : createInvalidRequestError(message);
    }
    case ConfigResourceType.CLIENT_METRICS:
      return clientMetricsConfigsError(resourceName, configs) ?? undefined;
    default: {
      if (resourceName === '') return createInvalidRequestError('Default group resources are not allowed.');
      const message = groupConfigsError(configs, layers);
      return message === null ? undefined : createInvalidConfigError(message);
    }
  }
}

/** A change of min.insync.replicas invalidates stored ELRs (KIP-966). */
function clearedElrs(records: readonly ConfigDraft[], around: ConfigSurroundings): MetadataRecordDraft[] {
  if (!isElrEnabled(around.image)) return [];
  return records.flatMap(({ value: { name, resourceType, resourceName } }) => {
    if (name !== MIN_ISR) return [];
    return { kind: 'ClearElrRecord', value: { topicName: resourceType === ConfigResourceType.TOPIC ? resourceName : '' } };
  });
}

/** Validates the configs of a new topic and returns them with their records. */
export function checkedTopicConfigs(
  topic: Request<'createTopics'>['topics'][number],
  around: ConfigSurroundings,
): { readonly configs: ReadonlyMap<string, string>; readonly records: readonly MetadataRecordDraft[] } | ApiError {
  const nulls = topic.configs.filter((config) => config.value === null).map((config) => config.name);
  if (nulls.length > 0) return createInvalidConfigError(`Null value not supported for topic configs: ${nulls.join(',')}`);
  const last = new Map(topic.configs.map((config) => [config.name, config]));
  const resource = { resourceType: ConfigResourceType.TOPIC, resourceName: topic.name, configs: [...last.values()] };
  const configs = new Map(asStored(resource, around).map(({ name, value }) => [name, value ?? '']));
  if (configs.size === 0) return { configs, records: [] };
  const records = [...configs].map(([name, value]) => configRecord(resource, name, value));
  return valuesProblem(resource, records, around) ?? { configs, records: [...records, ...clearedElrs(records, around)] };
}
