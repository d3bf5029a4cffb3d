/**
 * Guards (ACL checks before the handler) of requests for topics. Responses combine the errors for
 * refused topics with the handler's results.
 */
import { AclOperation, ResourceType } from '../../wire/acl.ts';
import { ErrorCode } from '../../wire/generated/errors.ts';
import { sortLikeJavaHashMap } from '../../wire/java-hash.ts';
import { checkProducedRecords } from '../../wire/produced-records.ts';
import { INTERNAL_TOPICS, findTopicNameError } from '../../wire/topic-name.ts';
import { ZERO_UUID } from '../../wire/uuid.ts';
import { AUTHORIZED_OPERATIONS_OMITTED } from '../shared/authorized-operations.ts';
import { NO_REPLY, type Reply } from '../context.ts';
import { getDefaultErrorMessage } from '../shared/error-text.ts';
import { mergeDuplicateTopics } from '../shared/merged-topics.ts';
import { readTransactionalBatch } from '../shared/transactional-produce.ts';
import type { RequestAccess, AuthorizationGuard, Request, Response } from './access.ts';
import { getTopicName } from './topic-changes.ts';

const { TOPIC_AUTHORIZATION_FAILED } = ErrorCode;
const { TOPIC, TRANSACTIONAL_ID } = ResourceType;

export const guardProduce: AuthorizationGuard<'produce'> = (request, access) => {
  const { transactionalId, topicData } = request;
  const batchKind = detectInvalidOrTransactionalBatch(topicData, access.context.apiVersion);
  if (batchKind === 'invalid') return access.handle(request);

  const canWriteTransactionalId = (): boolean =>
    transactionalId !== null &&
    access.isAllowed(AclOperation.WRITE, TRANSACTIONAL_ID, transactionalId);
  if (batchKind === 'transactional' && !canWriteTransactionalId()) {
    return access.buildErrorResponse(request, ErrorCode.TRANSACTIONAL_ID_AUTHORIZATION_FAILED);
  }

  const topicSplit = access.splitTopicsByPermission(
    AclOperation.WRITE,
    topicData,
    access.context.apiVersion >= PRODUCE_BY_ID_FROM_VERSION,
  );
  const { allowed } = topicSplit;
  const deniedTopics = [
    ...mergeDuplicateTopics(topicSplit.denied, 'partitionData', ({ index }) => index),
  ];
  if (deniedTopics.length === 0) return access.handle({ ...request, topicData: allowed });

  // The errors for denied topics are built after the handler has run. With acks=0, building them
  // closes the connection, and the allowed batches must be appended before that.
  const appendDeniedResults = (reply: Reply<'produce'>): Reply<'produce'> => {
    const { responses } = access.buildErrorResponse(
      { ...request, topicData: deniedTopics },
      TOPIC_AUTHORIZATION_FAILED,
    );
    return reply === NO_REPLY ? reply : { ...reply, responses: [...reply.responses, ...responses] };
  };

  const result = access.handle({ ...request, topicData: allowed });
  return result instanceof Promise ? result.then(appendDeniedResults) : appendDeniedResults(result);
};

const PRODUCE_BY_ID_FROM_VERSION = 13;

/**
 * Returns the kind of the first batch that is transactional, or so invalid that it fails the whole
 * request. Apache Kafka reads the batches up to that one before it checks permissions.
 */
function detectInvalidOrTransactionalBatch(
  topics: Request<'produce'>['topicData'],
  apiVersion: number,
): 'invalid' | 'transactional' | undefined {
  for (const { partitionData } of topics) {
    for (const { records } of partitionData) {
      const rejection = checkProducedRecords(records, apiVersion);
      const isInvalid =
        rejection?.failsWholeRequest === true && rejection.error !== ErrorCode.UNKNOWN_SERVER_ERROR;
      if (isInvalid) return 'invalid';
      if (readTransactionalBatch(records) !== undefined) return 'transactional';
    }
  }

  return undefined;
}

export const guardListOffsets: AuthorizationGuard<'listOffsets'> = (request, access) => {
  const { allowed, denied } = access.splitByPermission(
    AclOperation.DESCRIBE,
    TOPIC,
    request.topics,
    getTopicName,
  );

  return access.handleAndAppendErrors(
    'topics',
    { ...request, topics: allowed },
    { ...request, topics: denied },
    TOPIC_AUTHORIZATION_FAILED,
  );
};

export const guardDeleteRecords: AuthorizationGuard<'deleteRecords'> = (request, access) => {
  const { allowed, denied } = access.splitByPermission(
    AclOperation.DELETE,
    TOPIC,
    request.topics,
    getTopicName,
  );
  const mergedDeniedTopics = [
    ...mergeDuplicateTopics(denied, 'partitions', ({ partitionIndex }) => partitionIndex),
  ];

  return access.handleAndAppendErrors(
    'topics',
    { ...request, topics: allowed },
    { ...request, topics: mergedDeniedTopics },
    TOPIC_AUTHORIZATION_FAILED,
  );
};

/** Followers need the permission CLUSTER_ACTION, and consumers need DESCRIBE. */
export const guardOffsetForLeaderEpoch: AuthorizationGuard<'offsetForLeaderEpoch'> = (
  request,
  access,
) => {
  if (access.isAllowedOnCluster(AclOperation.CLUSTER_ACTION, 'optionalPermission')) {
    return access.handle(request);
  }

  const { allowed, denied } = access.splitByPermission(
    AclOperation.DESCRIBE,
    TOPIC,
    request.topics,
    ({ topic }) => topic,
  );

  return access.handleAndAppendErrors(
    'topics',
    { ...request, topics: allowed },
    { ...request, topics: denied },
    TOPIC_AUTHORIZATION_FAILED,
  );
};

export const guardDescribeProducers: AuthorizationGuard<'describeProducers'> = (
  request,
  access,
) => {
  const validTopics = request.topics.filter(({ name }) => findTopicNameError(name) === null);
  const deniedTopics = new Set(
    access.splitByPermission(AclOperation.READ, TOPIC, validTopics, getTopicName).denied,
  );
  const allowedTopics = request.topics.filter((topic) => !deniedTopics.has(topic));

  return access.handleAndTransform({ ...request, topics: allowedTopics }, (response) => {
    const handlerResults = response.topics.values();
    const errorFields = {
      errorCode: TOPIC_AUTHORIZATION_FAILED,
      errorMessage: getDefaultErrorMessage(TOPIC_AUTHORIZATION_FAILED),
      activeProducers: [],
    };

    const topics = request.topics.flatMap((topic) => {
      if (!deniedTopics.has(topic)) return handlerResults.next().value ?? [];
      return {
        name: topic.name,
        partitions: topic.partitionIndexes.map((partitionIndex) => ({
          partitionIndex,
          ...errorFields,
        })),
      };
    });
    return { ...response, topics };
  });
};

export const guardMetadata: AuthorizationGuard<'metadata'> = (request, access) => {
  const { apiVersion, image, settings } = access.context;
  const requestedTopics = request.topics ?? [];
  if (request.topics === null || (apiVersion === 0 && requestedTopics.length === 0)) {
    return guardAllTopicsMetadata(request, access);
  }

  const usesTopicIds = requestedTopics.some(({ topicId }) => topicId !== ZERO_UUID);
  // Before version 12, topics must be requested by name. The handler refuses anything else.
  if (apiVersion < 12 && (usesTopicIds || requestedTopics.some(({ name }) => name === null))) {
    return access.handle(request);
  }

  const topicsToLookUp = usesTopicIds
    ? requestedTopics.filter(({ topicId }) => topicId !== ZERO_UUID)
    : requestedTopics;
  const topicsByIdOrName = new Map(
    topicsToLookUp.map((topic) => {
      if (usesTopicIds) return [topic.topicId, { ...topic, name: '' }];
      return [topic.name, { ...topic, name: topic.name ?? '' }];
    }),
  );
  const topics = [...topicsByIdOrName.values()];
  const describeSplit = access.splitTopicsByPermission(AclOperation.DESCRIBE, topics, usesTopicIds);

  const missingTopics = usesTopicIds
    ? []
    : describeSplit.allowed.filter(({ name }) => !image.topicsByName.has(name));
  const shouldAutoCreate =
    missingTopics.length > 0 &&
    request.allowAutoTopicCreation &&
    settings.boolean('auto.create.topics.enable');
  const uncreatableTopics =
    shouldAutoCreate && !access.isAllowedOnCluster(AclOperation.CREATE, 'optionalPermission')
      ? access.splitByPermission(AclOperation.CREATE, TOPIC, missingTopics, getTopicName).denied
      : [];

  const excludedTopics = new Set(uncreatableTopics);
  const allowedTopics = describeSplit.allowed.filter((topic) => !excludedTopics.has(topic));

  const errorFields = { errorCode: TOPIC_AUTHORIZATION_FAILED, partitions: [] };
  const deniedResults = [
    ...uncreatableTopics.map(({ name }) => ({
      ...errorFields,
      name,
      isInternal: INTERNAL_TOPICS.has(name),
    })),
    ...describeSplit.denied.map(({ name, topicId }) => ({
      ...errorFields,
      name: usesTopicIds ? null : name,
      topicId,
      isInternal: false,
    })),
  ];

  const allowedRequest = {
    ...request,
    topics: allowedTopics.map((topic) => (usesTopicIds ? { ...topic, name: null } : topic)),
  };
  return access.handleAndTransform(allowedRequest, (response) => {
    // Drops the handler's topics if every requested topic was denied. In version 0, the handler
    // takes the empty list for all topics, whose permissions nobody has checked.
    const visibleTopics = allowedTopics.length === 0 ? [] : response.topics;
    return withAuthorizedOperations({ ...response, topics: visibleTopics }, access, deniedResults);
  });
};

type MetadataResponse = Response<'metadata'>;

function guardAllTopicsMetadata(request: Request<'metadata'>, access: RequestAccess<'metadata'>) {
  return access.handleAndTransform(request, (response) => {
    const { allowed } = access.splitByPermission(
      AclOperation.DESCRIBE,
      TOPIC,
      response.topics,
      ({ name }) => name ?? '',
      'optionalPermission',
    );
    return withAuthorizedOperations({ ...response, topics: allowed }, access, []);
  });
}

function withAuthorizedOperations(
  response: MetadataResponse,
  access: RequestAccess<'metadata'>,
  deniedResults: MetadataResponse['topics'],
): MetadataResponse {
  const { clusterAuthorizedOperations = AUTHORIZED_OPERATIONS_OMITTED } = response;
  const topics = response.topics.map((topic) => {
    const { name, topicAuthorizedOperations = AUTHORIZED_OPERATIONS_OMITTED } = topic;
    if (topicAuthorizedOperations === AUTHORIZED_OPERATIONS_OMITTED) return topic;
    return {
      ...topic,
      topicAuthorizedOperations: access.getAuthorizedOperations(TOPIC, name ?? ''),
    };
  });

  return {
    ...response,
    topics: [...topics, ...deniedResults],
    clusterAuthorizedOperations:
      clusterAuthorizedOperations === AUTHORIZED_OPERATIONS_OMITTED
        ? AUTHORIZED_OPERATIONS_OMITTED
        : access.getClusterAuthorizedOperations(),
  };
}

/**
 * Filters the topics before the handler splits them into pages, so that denied topics take up no
 * room in a page.
 */
export const guardDescribeTopicPartitions: AuthorizationGuard<'describeTopicPartitions'> = (
  request,
  access,
) => {
  const { cursor } = request;
  const isForAllTopics = request.topics.length === 0;
  const names = isForAllTopics
    ? [...access.context.image.topicsByName.keys()]
    : [...new Set(request.topics.map(getTopicName))];

  const isCursorInvalid =
    cursor !== null &&
    (cursor.partitionIndex < 0 || (!isForAllTopics && !names.includes(cursor.topicName)));
  if (isCursorInvalid) return access.handle(request);

  const namesFromCursor = names
    .filter((name) => cursor === null || name >= cursor.topicName)
    .sort();
  const { allowed, denied } = access.splitByPermission(
    AclOperation.DESCRIBE,
    TOPIC,
    namesFromCursor,
    (name) => name,
  );

  const errorFields = { errorCode: TOPIC_AUTHORIZATION_FAILED, isInternal: false, partitions: [] };
  const deniedResults = isForAllTopics
    ? []
    : sortLikeJavaHashMap(denied, (name) => name).map((name) => ({ name, ...errorFields }));
  // Skips the handler if no topic is allowed, because it would take the empty list for a request
  // for all topics.
  if (allowed.length === 0) return { topics: deniedResults };

  const allowedCursor = cursor !== null && allowed.includes(cursor.topicName) ? cursor : null;
  const allowedRequest = {
    ...request,
    topics: allowed.map((name) => ({ name })),
    cursor: allowedCursor,
  };
  return access.handleAndTransform(allowedRequest, (response) => {
    const describedTopics = response.topics.map((topic) => ({
      ...topic,
      topicAuthorizedOperations: access.getAuthorizedOperations(TOPIC, topic.name ?? ''),
    }));
    return { ...response, topics: [...describedTopics, ...deniedResults] };
  });
};
