/** CreateTopics, DeleteTopics and CreatePartitions (Kafka's ReplicationControlManager). */
import { findDuplicates } from '../../basics/duplicates.ts';
import type { Request, Response } from '../../wire/message-types.ts';
import { ErrorCode } from '../../wire/generated/errors.ts';
import type { MetadataRecordDraft } from '../../wire/metadata-record.ts';
import { ZERO_UUID } from '../../wire/uuid.ts';
import { validateNewTopicConfigs } from './config-operations.ts';
import { buildConfigLayers } from '../../config/valid-layers.ts';
import { type ApiError, createInvalidRequestError } from '../../wire/api-error.ts';
import type { ControllerResult, ControllerContext } from './decision.ts';
import {
  createAdditionalPartitions,
  createManuallyAssignedPartitions,
  createPartitionPlacer,
  type PartitionCreationTask,
  resolveReplicationFactor,
} from './new-partitions.ts';
import {
  MAX_RECORDS_PER_OPERATION,
  MUTATION_QUOTA_EXCEEDED_ERROR,
  BATCH_TOO_LARGE_ERROR,
  UNKNOWN_TOPIC,
  UNKNOWN_TOPIC_ID,
  fitsInProtocolString,
} from './operation-errors.ts';
import { buildPartitionRecord, getMetadataRecordVersions } from './record-versions.ts';
import { describeCreatedTopicConfigs } from '../../config/topic-configs.ts';
import type { TopicImage } from './topic-image.ts';
import {
  CLUSTER_METADATA_TOPIC,
  isWindowsDeviceName,
  findTopicNameError,
} from '../../wire/topic-name.ts';
import { endsGrowingStep, forEachStepwise, type StepwiseTask } from '../../basics/stepwise.ts';

const MAX_PARTITIONS_PER_REQUEST = 10_000;

/** How the file systems of the log directories treat the names of partition directories. */
export interface FileSystemNameRules {
  /** `Orders` and `orders` are the same directory, as on Windows and macOS. */
  readonly isCaseInsensitive: boolean;
  /** Names such as `nul.x` refer to a device and cannot be used for a directory, as on Windows. */
  readonly hasReservedDeviceNames: boolean;
}

/**
 * The context for creating topics. Without `fileSystemNameRules`, no topic name is refused because
 * of the file system.
 */
export type CreateTopicsContext = ControllerContext & {
  readonly fileSystemNameRules?: FileSystemNameRules | undefined;
};

/** Topic names by their lower-case form; undefined when disks are case-sensitive. */
type TopicNamesByLowerCase = Map<string, string> | undefined;

type NewTopic = Request<'createTopics'>['topics'][number];
type TopicResult = Response<'createTopics'>['topics'][number];

type ConfigDescriber = (
  configs: ReadonlyMap<string, string>,
) => NonNullable<TopicResult['configs']>;

/** What the topics of one request share. */
interface CreateTopicsState {
  readonly records: MetadataRecordDraft[];
  readonly namesByLowerCase: TopicNamesByLowerCase;
  readonly describeConfigs: ConfigDescriber;
  readonly placePartitions: (topic: NewTopic) => PartitionCreationTask;
}

/**
 * Handles CreateTopics. The results are in request order, except that those for duplicate names and
 * for the metadata topic come last.
 */
export function* createTopics(
  request: Request<'createTopics'>,
  context: CreateTopicsContext,
): StepwiseTask<ControllerResult<TopicResult[]>> {
  const duplicates = findDuplicates(request.topics.map((topic) => topic.name));
  const candidates = request.topics.filter(
    ({ name }) => !duplicates.has(name) && name !== CLUSTER_METADATA_TOPIC,
  );

  const defaultPartitions = context.brokerConfigs.int('num.partitions');
  if (countRequestedPartitions(candidates, defaultPartitions) > MAX_PARTITIONS_PER_REQUEST) {
    const error = {
      error: ErrorCode.POLICY_VIOLATION,
      message: 'Excessively large number of partitions per request.',
    };
    return {
      records: [],
      reply: request.topics.map(({ name }) => buildTopicErrorResult(name, error)),
    };
  }

  const records: MetadataRecordDraft[] = [];
  const requestState: CreateTopicsState = {
    records,
    namesByLowerCase: indexNamesByLowerCase(context),
    describeConfigs: createConfigDescriber(context),
    placePartitions: createPartitionPlacer(context),
  };
  const results: TopicResult[] = [];
  const creationRules = context.brokerConfigs.imitatedBrokers?.topicCreation;
  for (const candidate of candidates) {
    const topic = creationRules?.findProfileTopic(candidate.name) ?? candidate;
    results.push(yield* createTopic(topic, context, requestState));
    yield;
  }

  if (records.length > MAX_RECORDS_PER_OPERATION) {
    return {
      records: [],
      reply: request.topics.map(({ name }) => buildTopicErrorResult(name, BATCH_TOO_LARGE_ERROR)),
    };
  }

  for (const name of duplicates) {
    results.push(
      buildTopicErrorResult(name, {
        error: ErrorCode.INVALID_REQUEST,
        message: 'Duplicate topic name.',
      }),
    );
  }

  const requestsMetadataTopic = request.topics.some(({ name }) => name === CLUSTER_METADATA_TOPIC);
  if (requestsMetadataTopic && !duplicates.has(CLUSTER_METADATA_TOPIC)) {
    const message = `Creation of internal topic ${CLUSTER_METADATA_TOPIC} is prohibited.`;
    results.push(
      buildTopicErrorResult(CLUSTER_METADATA_TOPIC, { error: ErrorCode.INVALID_REQUEST, message }),
    );
  }

  return { records: request.validateOnly ? [] : records, reply: failAllIfMessageTooLong(results) };
}

/**
 * If any error message is too long for a protocol string, replaces all results with
 * UNKNOWN_SERVER_ERROR.
 */
function failAllIfMessageTooLong(results: TopicResult[]): TopicResult[] {
  if (results.every(({ errorMessage }) => fitsInProtocolString(errorMessage ?? null))) {
    return results;
  }
  return results.map(({ name }) =>
    buildTopicErrorResult(name, { error: ErrorCode.UNKNOWN_SERVER_ERROR, message: null }),
  );
}

function* createTopic(
  topic: NewTopic,
  context: CreateTopicsContext,
  { records, namesByLowerCase, describeConfigs, placePartitions }: CreateTopicsState,
): StepwiseTask<TopicResult> {
  const { name } = topic;
  const nameError =
    validateNewTopicName(name, context) ??
    validateNameForFileSystem(name, context, namesByLowerCase);
  if (nameError !== null) return buildTopicErrorResult(name, nameError);

  const validatedConfigs = validateNewTopicConfigs(topic, context);
  if ('error' in validatedConfigs) return buildTopicErrorResult(name, validatedConfigs);

  const partitionCreation =
    topic.assignments.length > 0
      ? createManuallyAssignedPartitions(topic, context)
      : placePartitions(topic);
  const partitions = yield* partitionCreation;
  if ('error' in partitions) return buildTopicErrorResult(name, partitions);
  if (!context.tryConsumeMutationQuota(partitions.length)) {
    return buildTopicErrorResult(name, MUTATION_QUOTA_EXCEEDED_ERROR);
  }

  namesByLowerCase?.set(name.toLowerCase(), name);
  const topicId = context.generateUuid();
  context.brokerConfigs.imitatedBrokers?.recordReplicationFactor?.(
    name,
    topicId,
    resolveReplicationFactor(topic, context),
  );

  const version = getMetadataRecordVersions(context.image).partitionRecord;
  records.push({ kind: 'TopicRecord', value: { name, topicId } }, ...validatedConfigs.records);
  for (const partition of partitions) {
    records.push(buildPartitionRecord(topicId, partition, version));
    if (endsGrowingStep(records.length)) yield;
  }

  return {
    name,
    topicId,
    errorCode: ErrorCode.NONE,
    errorMessage: null,
    topicConfigErrorCode: ErrorCode.NONE,
    numPartitions: partitions.length,
    replicationFactor: partitions[0]?.replicas.length ?? 0,
    configs: describeConfigs(validatedConfigs.configs),
  };
}

/**
 * Returns a function that describes a new topic's configs for the response. Topics with equal
 * configs share one description, since a request may have a thousand topics.
 */
function createConfigDescriber(context: ControllerContext): ConfigDescriber {
  const layers = buildConfigLayers(context.image, context.nodeId, context.brokerConfigs);
  const descriptionByConfigs = new Map<string, ReturnType<ConfigDescriber>>();

  return (configs) =>
    descriptionByConfigs.getOrInsertComputed(JSON.stringify([...configs]), () =>
      describeCreatedTopicConfigs(configs, layers).map(({ name, value, source }) => ({
        name,
        value,
        readOnly: false,
        configSource: source,
        isSensitive: false,
      })),
    );
}

function buildTopicErrorResult(name: string, { error, message }: ApiError): TopicResult {
  return { name, errorCode: error, errorMessage: message, configs: [] };
}

function validateNewTopicName(name: string, context: ControllerContext): ApiError | null {
  if (context.image.topicsByName.has(name)) {
    return { error: ErrorCode.TOPIC_ALREADY_EXISTS, message: `Topic '${name}' already exists.` };
  }

  const [collidingName] = context.image.collidingTopics(name) ?? [];
  if (collidingName !== undefined) {
    return {
      error: ErrorCode.INVALID_TOPIC_EXCEPTION,
      message: `Topic '${name}' collides with existing topic: ${collidingName}`,
    };
  }

  const message = findTopicNameError(name);
  return message === null ? null : { error: ErrorCode.INVALID_TOPIC_EXCEPTION, message };
}

function indexNamesByLowerCase({
  image,
  fileSystemNameRules,
}: CreateTopicsContext): TopicNamesByLowerCase {
  if (fileSystemNameRules?.isCaseInsensitive !== true) return undefined;

  const topicNames = [CLUSTER_METADATA_TOPIC, ...image.topicsByName.keys()];
  return new Map(topicNames.map((name) => [name.toLowerCase(), name]));
}

/**
 * Rejects a topic whose partition directories cannot be created on this file system. Apache Kafka
 * has no such check, and cannot go on after creating such a topic.
 */
function validateNameForFileSystem(
  name: string,
  { fileSystemNameRules }: CreateTopicsContext,
  namesByLowerCase: TopicNamesByLowerCase,
): ApiError | null {
  const buildInvalidTopicError = (message: string): ApiError => ({
    error: ErrorCode.INVALID_TOPIC_EXCEPTION,
    message,
  });

  const collidingName = namesByLowerCase?.get(name.toLowerCase());
  if (collidingName !== undefined) {
    return buildInvalidTopicError(
      `Topic '${name}' collides with existing topic: ${collidingName}; the broker's disk does not tell upper case from lower case`,
    );
  }

  if (fileSystemNameRules?.hasReservedDeviceNames !== true || !isWindowsDeviceName(name)) {
    return null;
  }
  return buildInvalidTopicError(
    `Topic name is invalid: '${name}' is the name of a device on the broker's system`,
  );
}

function countRequestedPartitions(topics: readonly NewTopic[], defaultPartitions: number): number {
  let total = 0;
  for (const { assignments, numPartitions } of topics) {
    if (assignments.length > 0) total += assignments.length;
    else if (numPartitions === -1) total += defaultPartitions;
    else if (numPartitions > 0) total += numPartitions;
  }
  return total;
}

/**
 * Deletes topics by name (before v6, or without an id) or by id. Errors in the request itself come
 * first in the response.
 */
export function* deleteTopics(
  request: Request<'deleteTopics'>,
  context: ControllerContext,
): StepwiseTask<ControllerResult<Response<'deleteTopics'>['responses'][number][]>> {
  const results: Response<'deleteTopics'>['responses'][number][] = [];
  const addResult = (name: string | null, topicId: string, { error, message }: ApiError): void => {
    results.push({ name, topicId, errorCode: error, errorMessage: message });
  };

  const names: string[] = [...request.topicNames];
  const ids: string[] = [];
  for (const { name, topicId } of request.topics) {
    if (name === null && topicId === ZERO_UUID) {
      addResult(
        null,
        ZERO_UUID,
        createInvalidRequestError('Neither topic name nor id were specified.'),
      );
    } else if (name === null) {
      ids.push(topicId);
    } else if (topicId === ZERO_UUID) {
      names.push(name);
    } else {
      addResult(
        name,
        topicId,
        createInvalidRequestError('You may not specify both topic name and topic id.'),
      );
    }
  }

  const duplicateNames = findDuplicates(names);
  const duplicateIds = findDuplicates(ids);
  for (const name of duplicateNames) {
    addResult(name, ZERO_UUID, createInvalidRequestError('Duplicate topic name.'));
  }
  for (const id of duplicateIds) {
    addResult(null, id, createInvalidRequestError('Duplicate topic id.'));
  }

  const topicsToDelete = new Map<string, TopicImage>();
  for (const id of ids) {
    if (duplicateIds.has(id)) continue;
    const topic = context.image.topicsById.get(id);
    if (topic === undefined) addResult(null, id, UNKNOWN_TOPIC_ID);
    else topicsToDelete.set(id, topic);
  }

  for (const name of names) {
    if (duplicateNames.has(name)) continue;
    const topic = context.image.topicsByName.get(name);
    if (topic === undefined) {
      addResult(name, ZERO_UUID, UNKNOWN_TOPIC);
    } else if (topicsToDelete.has(topic.id) || duplicateIds.has(topic.id)) {
      // The response reports an error for this topic, so it must not be deleted by its id, either.
      topicsToDelete.delete(topic.id);
      addResult(
        name,
        topic.id,
        createInvalidRequestError(
          'The provided topic name maps to an ID that was already supplied.',
        ),
      );
    } else {
      topicsToDelete.set(topic.id, topic);
    }
    yield;
  }

  const records: MetadataRecordDraft[] = [];
  for (const topic of topicsToDelete.values()) {
    if (!context.tryConsumeMutationQuota(topic.partitions.size)) {
      addResult(topic.name, topic.id, MUTATION_QUOTA_EXCEEDED_ERROR);
      continue;
    }

    records.push({ kind: 'RemoveTopicRecord', value: { topicId: topic.id } });
    addResult(topic.name, topic.id, { error: ErrorCode.NONE, message: null });
    yield;
  }

  return { records, reply: results };
}

export function* createPartitions(
  request: Request<'createPartitions'>,
  context: ControllerContext,
): StepwiseTask<ControllerResult<Response<'createPartitions'>['results'][number][]>> {
  const duplicates = findDuplicates(request.topics.map((topic) => topic.name));
  const results: Response<'createPartitions'>['results'][number][] = [];
  const records: MetadataRecordDraft[] = [];
  const version = getMetadataRecordVersions(context.image).partitionRecord;

  let additionalCount = 0;
  for (const { name, count } of request.topics) {
    const existingCount = context.image.topicsByName.get(name)?.partitions.size;
    if (existingCount !== undefined && !duplicates.has(name)) {
      additionalCount += Math.max(0, count - existingCount);
    }
  }
  if (additionalCount > MAX_RECORDS_PER_OPERATION) {
    const errorMessage = 'Excessively large number of additional partitions per request.';
    const reply = request.topics.map(({ name }) => ({
      name,
      errorCode: ErrorCode.POLICY_VIOLATION,
      errorMessage,
    }));
    return { records: [], reply };
  }

  for (const name of duplicates) {
    results.push({
      name,
      errorCode: ErrorCode.INVALID_REQUEST,
      errorMessage: 'Duplicate topic name.',
    });
  }

  for (const topic of request.topics) {
    if (duplicates.has(topic.name)) continue;
    const existingTopic = context.image.topicsByName.get(topic.name);
    const newPartitions =
      existingTopic === undefined
        ? { ...UNKNOWN_TOPIC, message: null }
        : yield* createAdditionalPartitions(topic, existingTopic, context);

    const { error, message } =
      'error' in newPartitions ? newPartitions : { error: ErrorCode.NONE, message: null };
    if (existingTopic !== undefined && !('error' in newPartitions)) {
      yield* forEachStepwise(newPartitions, (partition) =>
        records.push(buildPartitionRecord(existingTopic.id, partition, version)),
      );
    }

    results.push({ name: topic.name, errorCode: error, errorMessage: message });
    yield;
  }

  return { records: request.validateOnly ? [] : records, reply: results };
}
