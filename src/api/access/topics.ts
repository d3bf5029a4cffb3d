/** Guards of requests for topics. Responses combine the errors for refused topics with the handler's results. */
import { AclOperation, ResourceType } from '../../wire/acl.ts';
import { ErrorCode } from '../../wire/generated/errors.ts';
import { javaHashMapOrder } from '../../wire/java-hash.ts';
import { checkProducedRecords } from '../../wire/produced-records.ts';
import { INTERNAL_TOPICS, topicNameError } from '../../wire/topic-name.ts';
import { ZERO_UUID } from '../../wire/uuid.ts';
import { NOT_ASKED } from '../shared/authorized-operations.ts';
import { NO_REPLY, type Reply } from '../context.ts';
import { textOf } from '../shared/error-text.ts';
import { mergedTopics } from '../shared/merged-topics.ts';
import { transactionalBatchOf } from '../shared/transactional-produce.ts';
import type { Access, Guard, Request } from './access.ts';
import { nameOf } from './topic-changes.ts';

const { TOPIC_AUTHORIZATION_FAILED } = ErrorCode;
const { TOPIC, TRANSACTIONAL_ID } = ResourceType;

export const produce: Guard<'produce'> = (request, access) => {
  const { transactionalId, topicData } = request;
  const first = firstDecisive(topicData, access.context.apiVersion);
  if (first === 'wrong') return access.handle(request);
  const mayCommit = (): boolean => transactionalId !== null && access.may(AclOperation.WRITE, TRANSACTIONAL_ID, transactionalId);
  if (first === 'transactional' && !mayCommit()) return access.refuse(request, ErrorCode.TRANSACTIONAL_ID_AUTHORIZATION_FAILED);
  const parted = access.partTopics(AclOperation.WRITE, topicData, access.context.apiVersion >= PRODUCE_BY_ID_FROM_VERSION);
  const { allowed } = parted;
  const denied = [...mergedTopics(parted.denied, 'partitionData', ({ index }) => index)];
  if (denied.length === 0) return access.handle({ ...request, topicData: allowed });
  // With acks=0, a refusal closes the connection, but only after the allowed batches are appended.
  const joined = (reply: Reply<'produce'>): Reply<'produce'> => {
    const { responses } = access.refuse({ ...request, topicData: denied }, TOPIC_AUTHORIZATION_FAILED);
    return reply === NO_REPLY ? reply : { ...reply, responses: [...reply.responses, ...responses] };
  };
  const answer = access.handle({ ...request, topicData: allowed });
  return answer instanceof Promise ? answer.then(joined) : joined(answer);
};

const PRODUCE_BY_ID_FROM_VERSION = 13;

/** Apache Kafka checks permissions after the first transactional batch or unreadable record, which fails the whole request. */
function firstDecisive(topics: Request<'produce'>['topicData'], apiVersion: number): 'wrong' | 'transactional' | undefined {
  for (const { partitionData } of topics) {
    for (const { records } of partitionData) {
      const rejection = checkProducedRecords(records, apiVersion);
      if (rejection?.ofWholeRequest === true && rejection.error !== ErrorCode.UNKNOWN_SERVER_ERROR) return 'wrong';
      if (transactionalBatchOf(records) !== undefined) return 'transactional';
    }
  }
  return undefined;
}

export const listOffsets: Guard<'listOffsets'> = (request, access) => {
  const { allowed, denied } = access.part(AclOperation.DESCRIBE, TOPIC, request.topics, nameOf);
  return access.joined('topics', { ...request, topics: allowed }, { ...request, topics: denied }, TOPIC_AUTHORIZATION_FAILED);
};

export const deleteRecords: Guard<'deleteRecords'> = (request, access) => {
  const { allowed, denied } = access.part(AclOperation.DELETE, TOPIC, request.topics, nameOf);
  const refused = [...mergedTopics(denied, 'partitions', ({ partitionIndex }) => partitionIndex)];
  return access.joined('topics', { ...request, topics: allowed }, { ...request, topics: refused }, TOPIC_AUTHORIZATION_FAILED);
};

/** Followers need the permission CLUSTER_ACTION, and consumers need DESCRIBE. */
export const offsetForLeaderEpoch: Guard<'offsetForLeaderEpoch'> = (request, access) => {
  if (access.mayOnCluster(AclOperation.CLUSTER_ACTION, 'filter')) return access.handle(request);
  const { allowed, denied } = access.part(AclOperation.DESCRIBE, TOPIC, request.topics, ({ topic }) => topic);
  return access.joined('topics', { ...request, topics: allowed }, { ...request, topics: denied }, TOPIC_AUTHORIZATION_FAILED);
};

export const describeProducers: Guard<'describeProducers'> = (request, access) => {
  const valid = request.topics.filter(({ name }) => topicNameError(name) === null);
  const denied = new Set(access.part(AclOperation.READ, TOPIC, valid, nameOf).denied);
  const allowed = request.topics.filter((topic) => !denied.has(topic));
  return access.handled({ ...request, topics: allowed }, (answered) => {
    const rest = answered.topics.values();
    const error = {
      errorCode: TOPIC_AUTHORIZATION_FAILED,
      errorMessage: textOf(TOPIC_AUTHORIZATION_FAILED),
      activeProducers: [],
    };
    const topics = request.topics.flatMap((topic) => {
      if (!denied.has(topic)) return rest.next().value ?? [];
      return { name: topic.name, partitions: topic.partitionIndexes.map((partitionIndex) => ({ partitionIndex, ...error })) };
    });
    return { ...answered, topics };
  });
};

export const metadata: Guard<'metadata'> = (request, access) => {
  const { apiVersion, image, settings } = access.context;
  const asked = request.topics ?? [];
  if (request.topics === null || (apiVersion === 0 && asked.length === 0)) return allMetadata(request, access);
  const byId = asked.some(({ topicId }) => topicId !== ZERO_UUID);
  if (apiVersion < 12 && (byId || asked.some(({ name }) => name === null))) return access.handle(request);
  const wanted = byId ? asked.filter(({ topicId }) => topicId !== ZERO_UUID) : asked;
  const topics = [
    ...new Map(
      wanted.map((topic) => [byId ? topic.topicId : topic.name, { ...topic, name: byId ? '' : (topic.name ?? '') }]),
    ).values(),
  ];
  const described = access.partTopics(AclOperation.DESCRIBE, topics, byId);
  const missing = byId ? [] : described.allowed.filter(({ name }) => !image.topicsByName.has(name));
  const creates = missing.length > 0 && request.allowAutoTopicCreation && settings.boolean('auto.create.topics.enable');
  const uncreated =
    creates && !access.mayOnCluster(AclOperation.CREATE, 'filter')
      ? access.part(AclOperation.CREATE, TOPIC, missing, nameOf).denied
      : [];
  const leftOut = new Set(uncreated);
  const allowed = described.allowed.filter((topic) => !leftOut.has(topic));
  const error = { errorCode: TOPIC_AUTHORIZATION_FAILED, partitions: [] };
  const refused = [
    ...uncreated.map(({ name }) => ({ ...error, name, isInternal: INTERNAL_TOPICS.has(name) })),
    ...described.denied.map(({ name, topicId }) => ({ ...error, name: byId ? null : name, topicId, isInternal: false })),
  ];
  return access.handled({ ...request, topics: allowed.map((topic) => (byId ? { ...topic, name: null } : topic)) }, (answered) => {
    // In version 0, a request without topics means all topics.
    const seen = allowed.length === 0 ? [] : answered.topics;
    return withOperations({ ...answered, topics: seen }, access, refused);
  });
};

type MetadataResponse = Parameters<Parameters<Access<'metadata'>['handled']>[1]>[0];

function allMetadata(request: Parameters<Guard<'metadata'>>[0], access: Access<'metadata'>) {
  return access.handled(request, (answered) => {
    const { allowed } = access.part(AclOperation.DESCRIBE, TOPIC, answered.topics, ({ name }) => name ?? '', 'filter');
    return withOperations({ ...answered, topics: allowed }, access, []);
  });
}

function withOperations(
  answered: MetadataResponse,
  access: Access<'metadata'>,
  refused: MetadataResponse['topics'],
): MetadataResponse {
  const { clusterAuthorizedOperations = NOT_ASKED } = answered;
  const topics = answered.topics.map((topic) => {
    const { name, topicAuthorizedOperations = NOT_ASKED } = topic;
    if (topicAuthorizedOperations === NOT_ASKED) return topic;
    return { ...topic, topicAuthorizedOperations: access.operations(TOPIC, name ?? '') };
  });
  return {
    ...answered,
    topics: [...topics, ...refused],
    clusterAuthorizedOperations: clusterAuthorizedOperations === NOT_ASKED ? NOT_ASKED : access.clusterOperations(),
  };
}

/** Pages contain only topics that the requester may describe. */
export const describeTopicPartitions: Guard<'describeTopicPartitions'> = (request, access) => {
  const { cursor } = request;
  const all = request.topics.length === 0;
  const names = all ? [...access.context.image.topicsByName.keys()] : [...new Set(request.topics.map(nameOf))];
  const isLost = cursor !== null && (cursor.partitionIndex < 0 || (!all && !names.includes(cursor.topicName)));
  if (isLost) return access.handle(request);
  const ahead = names.filter((name) => cursor === null || name >= cursor.topicName).sort();
  const { allowed, denied } = access.part(AclOperation.DESCRIBE, TOPIC, ahead, (name) => name);
  const error = { errorCode: TOPIC_AUTHORIZATION_FAILED, isInternal: false, partitions: [] };
  const refused = all ? [] : javaHashMapOrder(denied, (name) => name).map((name) => ({ name, ...error }));
  if (allowed.length === 0) return { topics: refused };
  const from = cursor !== null && allowed.includes(cursor.topicName) ? cursor : null;
  return access.handled({ ...request, topics: allowed.map((name) => ({ name })), cursor: from }, (answered) => ({
    ...answered,
    topics: [
      ...answered.topics.map((topic) => ({ ...topic, topicAuthorizedOperations: access.operations(TOPIC, topic.name ?? '') })),
      ...refused,
    ],
  }));
};
