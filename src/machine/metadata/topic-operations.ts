/** CreateTopics, DeleteTopics and CreatePartitions (Kafka's ReplicationControlManager). */
import type { Request, Response } from '../../wire/message-types.ts';
import { ErrorCode } from '../../wire/generated/errors.ts';
import type { MetadataRecordDraft } from '../../wire/metadata-record.ts';
import { ZERO_UUID } from '../../wire/uuid.ts';
import { checkedTopicConfigs } from './config-operations.ts';
import { configLayers } from '../../config/sources.ts';
import type { ApiError } from '../../wire/api-error.ts';
import type { Decision, Surroundings } from './decision.ts';
import { addedPartitions, manualPartitions, placedPartitions, requestedFactor } from './new-partitions.ts';
import {
  MAX_RECORDS_PER_OPERATION,
  THROTTLED,
  TOO_LARGE,
  UNKNOWN_TOPIC,
  UNKNOWN_TOPIC_ID,
  fitsInResponse,
} from './operation-errors.ts';
import { partitionRecord, recordVersions } from './record-versions.ts';
import { createdTopicConfigs } from '../../config/topic-configs.ts';
import type { TopicImage } from './topic-image.ts';
import { CLUSTER_METADATA_TOPIC, isWindowsDeviceName, findTopicNameError } from '../../wire/topic-name.ts';
import { forEach, type Stepwise } from '../../basics/stepwise.ts';

const MAX_PARTITIONS_PER_REQUEST = 10_000;

/** How the file systems of the log directories treat the names of partition directories. */
export interface DiskNames {
  /** `Orders` and `orders` are the same directory, as on Windows and macOS. */
  readonly isCaseInsensitive: boolean;
  /** `nul.x` is a device, not a directory, as on Windows. */
  readonly hasDevices: boolean;
}

/** If `diskNames` is undefined, every topic name is usable, and no two names share a directory. */
export type AroundTopics = Surroundings & { readonly diskNames?: DiskNames | undefined };

/** Topic names by their lower-case form; undefined when disks are case-sensitive. */
type TakenNames = Map<string, string> | undefined;

type NewTopic = Request<'createTopics'>['topics'][number];
type TopicResult = Response<'createTopics'>['topics'][number];

/** Results start with the topics that were validated, in request order. Duplicate and prohibited names follow. */
export function* createTopics(request: Request<'createTopics'>, around: AroundTopics): Stepwise<Decision<TopicResult[]>> {
  const duplicates = repeated(request.topics.map((topic) => topic.name));
  const candidates = request.topics.filter(({ name }) => !duplicates.has(name) && name !== CLUSTER_METADATA_TOPIC);
  const defaultPartitions = around.brokerConfigs.int('num.partitions');
  if (totalPartitions(candidates, defaultPartitions) > MAX_PARTITIONS_PER_REQUEST) {
    const error = { error: ErrorCode.POLICY_VIOLATION, message: 'Excessively large number of partitions per request.' };
    return { records: [], reply: request.topics.map(({ name }) => failedTopic(name, error)) };
  }
  const records: MetadataRecordDraft[] = [];
  const taken = takenNames(around);
  const results: TopicResult[] = [];
  for (const topic of candidates) {
    results.push(yield* createTopic(topic, records, around, taken));
    yield;
  }
  if (records.length > MAX_RECORDS_PER_OPERATION) {
    return { records: [], reply: request.topics.map(({ name }) => failedTopic(name, TOO_LARGE)) };
  }
  for (const name of duplicates) {
    results.push(failedTopic(name, { error: ErrorCode.INVALID_REQUEST, message: 'Duplicate topic name.' }));
  }
  if (request.topics.some(({ name }) => name === CLUSTER_METADATA_TOPIC) && !duplicates.has(CLUSTER_METADATA_TOPIC)) {
    const message = `Creation of internal topic ${CLUSTER_METADATA_TOPIC} is prohibited.`;
    results.push(failedTopic(CLUSTER_METADATA_TOPIC, { error: ErrorCode.INVALID_REQUEST, message }));
  }
  return { records: request.validateOnly ? [] : records, reply: refusedIfTooLong(results) };
}

/** An error message too long for the response makes the whole request fail. */
function refusedIfTooLong(results: TopicResult[]): TopicResult[] {
  if (results.every(({ errorMessage }) => fitsInResponse(errorMessage ?? null))) return results;
  return results.map(({ name }) => failedTopic(name, { error: ErrorCode.UNKNOWN_SERVER_ERROR, message: null }));
}

function* createTopic(
  topic: NewTopic,
  records: MetadataRecordDraft[],
  around: AroundTopics,
  taken: TakenNames,
): Stepwise<TopicResult> {
  const { name } = topic;
  const refusal = nameProblem(name, around) ?? diskProblem(name, around, taken);
  if (refusal !== null) return failedTopic(name, refusal);
  const configs = checkedTopicConfigs(topic, around);
  if ('error' in configs) return failedTopic(name, configs);
  const placed = yield* topic.assignments.length > 0 ? manualPartitions(topic, around) : placedPartitions(topic, around);
  if ('error' in placed) return failedTopic(name, placed);
  if (!around.mayChangePartitions(placed.length)) return failedTopic(name, THROTTLED);

  taken?.set(name.toLowerCase(), name);
  const topicId = around.uuid();
  around.brokerConfigs.imitatedBrokers?.noteFactor?.(name, topicId, requestedFactor(topic, around));
  const version = recordVersions(around.image).partitionRecord;
  records.push({ kind: 'TopicRecord', value: { name, topicId } }, ...configs.records);
  yield* forEach(placed, (partition) => records.push(partitionRecord(topicId, partition, version)));
  return {
    name,
    topicId,
    errorCode: ErrorCode.NONE,
    errorMessage: null,
    topicConfigErrorCode: ErrorCode.NONE,
    numPartitions: placed.length,
    replicationFactor: placed[0]?.replicas.length ?? 0,
    configs: createdTopicConfigs(configs.configs, configLayers(around.image, around.nodeId, around.brokerConfigs)).map(
      (config) => ({
        name: config.name,
        value: config.value,
        readOnly: false,
        configSource: config.source,
        isSensitive: false,
      }),
    ),
  };
}

function failedTopic(name: string, { error, message }: ApiError): TopicResult {
  return { name, errorCode: error, errorMessage: message, configs: [] };
}

function nameProblem(name: string, around: Surroundings): ApiError | null {
  if (around.image.topicsByName.has(name)) {
    return { error: ErrorCode.TOPIC_ALREADY_EXISTS, message: `Topic '${name}' already exists.` };
  }
  const [other] = around.image.collidingTopics(name) ?? [];
  if (other !== undefined) {
    return { error: ErrorCode.INVALID_TOPIC_EXCEPTION, message: `Topic '${name}' collides with existing topic: ${other}` };
  }
  const message = findTopicNameError(name);
  return message === null ? null : { error: ErrorCode.INVALID_TOPIC_EXCEPTION, message };
}

function takenNames({ image, diskNames }: AroundTopics): TakenNames {
  if (diskNames?.isCaseInsensitive !== true) return undefined;
  return new Map([CLUSTER_METADATA_TOPIC, ...image.topicsByName.keys()].map((name) => [name.toLowerCase(), name]));
}

/**
 * Rejects a topic whose directory cannot be created. Apache Kafka has no such check, and cannot go on after creating such a
 * topic.
 */
function diskProblem(name: string, { diskNames }: AroundTopics, taken: TakenNames): ApiError | null {
  const refused = (message: string): ApiError => ({ error: ErrorCode.INVALID_TOPIC_EXCEPTION, message });
  const other = taken?.get(name.toLowerCase());
  if (other !== undefined) {
    return refused(
      `Topic '${name}' collides with existing topic: ${other}; the broker's disk does not tell upper case from lower case`,
    );
  }
  if (diskNames?.hasDevices !== true || !isWindowsDeviceName(name)) return null;
  return refused(`Topic name is invalid: '${name}' is the name of a device on the broker's system`);
}

function totalPartitions(topics: readonly NewTopic[], defaultPartitions: number): number {
  let total = 0;
  for (const { assignments, numPartitions } of topics) {
    if (assignments.length > 0) total += assignments.length;
    else if (numPartitions === -1) total += defaultPartitions;
    else if (numPartitions > 0) total += numPartitions;
  }
  return total;
}

/** Deletes topics by name (before v6, or without an id) or by id. Errors in the request itself come first in the response. */
export function* deleteTopics(
  request: Request<'deleteTopics'>,
  around: Surroundings,
): Stepwise<Decision<Response<'deleteTopics'>['responses'][number][]>> {
  const results: Response<'deleteTopics'>['responses'][number][] = [];
  const answer = (name: string | null, topicId: string, { error, message }: ApiError): void => {
    results.push({ name, topicId, errorCode: error, errorMessage: message });
  };
  const wrong = (message: string): ApiError => ({ error: ErrorCode.INVALID_REQUEST, message });
  const names: string[] = [...request.topicNames];
  const ids: string[] = [];
  for (const { name, topicId } of request.topics) {
    if (name === null && topicId === ZERO_UUID) answer(null, ZERO_UUID, wrong('Neither topic name nor id were specified.'));
    else if (name === null) ids.push(topicId);
    else if (topicId === ZERO_UUID) names.push(name);
    else answer(name, topicId, wrong('You may not specify both topic name and topic id.'));
  }
  const duplicateNames = repeated(names);
  const duplicateIds = repeated(ids);
  for (const name of duplicateNames) answer(name, ZERO_UUID, wrong('Duplicate topic name.'));
  for (const id of duplicateIds) answer(null, id, wrong('Duplicate topic id.'));

  const toDelete = new Map<string, TopicImage>();
  for (const id of ids) {
    if (duplicateIds.has(id)) continue;
    const topic = around.image.topicsById.get(id);
    if (topic === undefined) answer(null, id, UNKNOWN_TOPIC_ID);
    else toDelete.set(id, topic);
  }
  for (const name of names) {
    if (duplicateNames.has(name)) continue;
    const topic = around.image.topicsByName.get(name);
    if (topic === undefined) {
      answer(name, ZERO_UUID, UNKNOWN_TOPIC);
    } else if (toDelete.has(topic.id) || duplicateIds.has(topic.id)) {
      toDelete.delete(topic.id);
      answer(name, topic.id, wrong('The provided topic name maps to an ID that was already supplied.'));
    } else {
      toDelete.set(topic.id, topic);
    }
    yield;
  }
  const records: MetadataRecordDraft[] = [];
  for (const topic of toDelete.values()) {
    if (!around.mayChangePartitions(topic.partitions.size)) {
      answer(topic.name, topic.id, THROTTLED);
      continue;
    }
    records.push({ kind: 'RemoveTopicRecord', value: { topicId: topic.id } });
    answer(topic.name, topic.id, { error: ErrorCode.NONE, message: null });
    yield;
  }
  return { records, reply: results };
}

export function* createPartitions(
  request: Request<'createPartitions'>,
  around: Surroundings,
): Stepwise<Decision<Response<'createPartitions'>['results'][number][]>> {
  const duplicates = repeated(request.topics.map((topic) => topic.name));
  const results: Response<'createPartitions'>['results'][number][] = [];
  const records: MetadataRecordDraft[] = [];
  const version = recordVersions(around.image).partitionRecord;
  let additional = 0;
  for (const { name, count } of request.topics) {
    const existing = around.image.topicsByName.get(name)?.partitions.size;
    if (existing !== undefined && !duplicates.has(name)) additional += Math.max(0, count - existing);
  }
  if (additional > MAX_RECORDS_PER_OPERATION) {
    const errorMessage = 'Excessively large number of additional partitions per request.';
    const reply = request.topics.map(({ name }) => ({ name, errorCode: ErrorCode.POLICY_VIOLATION, errorMessage }));
    return { records: [], reply };
  }
  for (const name of duplicates) {
    results.push({ name, errorCode: ErrorCode.INVALID_REQUEST, errorMessage: 'Duplicate topic name.' });
  }
  for (const topic of request.topics) {
    if (duplicates.has(topic.name)) continue;
    const image = around.image.topicsByName.get(topic.name);
    const added = image === undefined ? { ...UNKNOWN_TOPIC, message: null } : yield* addedPartitions(topic, image, around);
    const { error, message } = 'error' in added ? added : { error: ErrorCode.NONE, message: null };
    if (image !== undefined && !('error' in added)) {
      yield* forEach(added, (partition) => records.push(partitionRecord(image.id, partition, version)));
    }
    results.push({ name: topic.name, errorCode: error, errorMessage: message });
    yield;
  }
  return { records: request.validateOnly ? [] : records, reply: results };
}

/** Values that occur more than once. */
function repeated(values: readonly string[]): ReadonlySet<string> {
  const seen = new Set<string>();
  return new Set(values.filter((value) => seen.has(value) || !seen.add(value)));
}
