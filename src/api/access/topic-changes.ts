/**
 * Guards (ACL checks before the handler) of the requests that create topics, add partitions and
 * delete topics. Topics that a request repeats are left to the handler, which refuses them.
 */
import { findDuplicates } from '../../basics/duplicates.ts';
import { AclOperation, ResourceType } from '../../wire/acl.ts';
import { ErrorCode } from '../../wire/generated/errors.ts';
import { CLUSTER_METADATA_TOPIC } from '../../wire/topic-name.ts';
import { ZERO_UUID } from '../../wire/uuid.ts';
import { getDefaultErrorMessage } from '../shared/error-text.ts';
import { hasDeletionExpired, hasExpiredOnArrival } from '../shared/expired-requests.ts';
import type { AuthorizationGuard, Response } from './access.ts';

const { REQUEST_TIMED_OUT, TOPIC_AUTHORIZATION_FAILED } = ErrorCode;
const { TOPIC } = ResourceType;

interface NamedTopic {
  readonly name: string;
}

export const getTopicName = ({ name }: NamedTopic): string => name;

function filterUnrepeatedTopics<T extends NamedTopic>(topics: readonly T[]): T[] {
  const repeatedNames = findDuplicates(topics.map(getTopicName));
  return topics.filter(({ name }) => !repeatedNames.has(name));
}

function withoutTopics<T>(topics: readonly T[], deniedTopics: readonly T[]): T[] {
  const denied = new Set(deniedTopics);
  return topics.filter((topic) => !denied.has(topic));
}

export const guardCreateTopics: AuthorizationGuard<'createTopics'> = (request, access) => {
  const unrepeatedTopics = filterUnrepeatedTopics(request.topics).filter(
    ({ name }) => name !== CLUSTER_METADATA_TOPIC,
  );
  const deniedTopics = access.isAllowedOnCluster(AclOperation.CREATE, 'optionalPermission')
    ? []
    : access.splitByPermission(AclOperation.CREATE, TOPIC, unrepeatedTopics, getTopicName).denied;

  const describeConfigsSplit = access.splitByPermission(
    AclOperation.DESCRIBE_CONFIGS,
    TOPIC,
    unrepeatedTopics,
    getTopicName,
    'optionalPermission',
  );
  const topicsWithHiddenConfigs = new Set(describeConfigsSplit.denied.map(getTopicName));

  const topics = withoutTopics(request.topics, deniedTopics);
  return access.handleAndTransform({ ...request, topics }, (response) => {
    const failure = findRequestLevelError(
      response.topics,
      hasExpiredOnArrival(request, access.context),
    );
    if (failure !== undefined) {
      return access.buildErrorResponse(
        request,
        failure.errorCode as ErrorCode,
        failure.errorMessage,
      );
    }

    const visibleResults = response.topics.map((topic) =>
      topic.errorCode === ErrorCode.NONE && topicsWithHiddenConfigs.has(topic.name)
        ? withoutConfigs(topic)
        : topic,
    );
    const errorResponse = access.buildErrorResponse(
      { ...request, topics: deniedTopics },
      TOPIC_AUTHORIZATION_FAILED,
      'Authorization failed.',
    );
    return { ...response, topics: [...visibleResults, ...errorResponse.topics] };
  });
};

/**
 * Finds a topic whose error stands for the whole request. Such an error replaces all other results
 * in the response, including authorization errors. With ZooKeeper, single topics time out.
 */
function findRequestLevelError<T extends { readonly errorCode?: number }>(
  results: readonly T[],
  hasRequestExpired: boolean,
): T | undefined {
  return results.find(
    ({ errorCode }) =>
      errorCode === ErrorCode.POLICY_VIOLATION ||
      errorCode === ErrorCode.UNKNOWN_SERVER_ERROR ||
      (errorCode === REQUEST_TIMED_OUT && hasRequestExpired),
  );
}

function withoutConfigs({
  name,
  topicId,
  errorCode,
  errorMessage,
}: Response<'createTopics'>['topics'][number]) {
  return {
    name,
    topicId: topicId ?? ZERO_UUID,
    errorCode,
    errorMessage: errorMessage ?? null,
    topicConfigErrorCode: TOPIC_AUTHORIZATION_FAILED,
  };
}

export const guardCreatePartitions: AuthorizationGuard<'createPartitions'> = (request, access) => {
  const { denied } = access.splitByPermission(
    AclOperation.ALTER,
    TOPIC,
    filterUnrepeatedTopics(request.topics),
    getTopicName,
  );
  const topics = withoutTopics(request.topics, denied);

  return access.handleAndTransform({ ...request, topics }, (response) => {
    const failure = findRequestLevelError(
      response.results,
      hasExpiredOnArrival(request, access.context),
    );
    if (failure !== undefined) {
      return access.buildErrorResponse(
        request,
        failure.errorCode as ErrorCode,
        failure.errorMessage,
      );
    }

    const deniedResults = access.buildErrorResponse(
      { ...request, topics: denied },
      TOPIC_AUTHORIZATION_FAILED,
    ).results;
    return { ...response, results: [...deniedResults, ...response.results] };
  });
};

/**
 * Without the permission DESCRIBE, the response reveals neither whether a topic exists nor which
 * name belongs to an id.
 */
export const guardDeleteTopics: AuthorizationGuard<'deleteTopics'> = (request, access) => {
  const { image, settings, olderRelease } = access.context;
  if (!settings.boolean('delete.topic.enable')) return access.handle(request);
  if (hasDeletionExpired(request, access.context)) {
    return access.buildErrorResponse(request, REQUEST_TIMED_OUT);
  }
  if (access.isAllowedOnCluster(AclOperation.DELETE, 'optionalPermission')) {
    return access.handle(request);
  }

  const requestedNames = [
    ...request.topicNames,
    ...request.topics.flatMap(({ name, topicId }) => (topicId === ZERO_UUID ? (name ?? []) : [])),
  ];
  const namesOfRequestedIds = request.topics.flatMap(({ name, topicId }) =>
    name === null ? (image.topicsById.get(topicId)?.name ?? []) : [],
  );
  const names = [...new Set([...requestedNames, ...namesOfRequestedIds])];

  const undescribableNames = new Set(
    access.splitByPermission(AclOperation.DESCRIBE, TOPIC, names, (name) => name).denied,
  );
  const undeletableNames = new Set(
    access.splitByPermission(AclOperation.DELETE, TOPIC, names, (name) => name).denied,
  );

  const deniedResults: Response<'deleteTopics'>['responses'][number][] = [];
  const addErrorResult = (
    name: string | null,
    topicId: string,
    errorCode: ErrorCode = TOPIC_AUTHORIZATION_FAILED,
  ): void => {
    deniedResults.push({
      name,
      topicId,
      errorCode,
      errorMessage: getDefaultErrorMessage(errorCode),
    });
  };

  const repeatedNames = findDuplicates(requestedNames);
  const repeatedIds = findDuplicates(
    request.topics.flatMap(({ name, topicId }) => (name === null ? [topicId] : [])),
  );

  const authorizeTopicName = (name: string): boolean => {
    if (repeatedNames.has(name)) return true;
    if (!undescribableNames.has(name) && !undeletableNames.has(name)) return true;

    // The guard answers for a missing topic itself, and does not pass its name on: the controller
    // may be about to create the topic, and would then delete it. Brokers with ZooKeeper check
    // DELETE before they look for the topic.
    const isMissing =
      olderRelease?.hasZooKeeper !== true &&
      !undescribableNames.has(name) &&
      !image.topicsByName.has(name);
    addErrorResult(
      name,
      ZERO_UUID,
      isMissing ? ErrorCode.UNKNOWN_TOPIC_OR_PARTITION : TOPIC_AUTHORIZATION_FAILED,
    );
    return false;
  };

  const topicNames = request.topicNames.filter(authorizeTopicName);
  const topics = request.topics.filter(({ name, topicId }) => {
    if (name !== null) return topicId !== ZERO_UUID || authorizeTopicName(name);

    const resolvedName = image.topicsById.get(topicId)?.name;
    if (resolvedName === undefined || !undeletableNames.has(resolvedName)) return true;
    if (repeatedIds.has(topicId)) return true;

    addErrorResult(undescribableNames.has(resolvedName) ? null : resolvedName, topicId);
    return false;
  });

  return access.handleAndTransform({ ...request, topicNames, topics }, (response) => ({
    ...response,
    responses: [...response.responses, ...deniedResults],
  }));
};
