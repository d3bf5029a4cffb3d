/**
 * Creates the internal topics of a Kafka Streams application, and reports failures to its members.
 */
import { assertNeverRejects } from '../basics/never-rejects.ts';
import { formatTruncatedList } from '../basics/shortened.ts';
import { getErrorMessage } from '../basics/thrown.ts';
import type { InternalTopic } from '../machine/group/streams-input.ts';
import { AclOperation, CLUSTER_RESOURCE_NAME, ResourceType } from '../wire/acl.ts';
import { ErrorCode } from '../wire/generated/errors.ts';
import type { RequestContext, Response } from './context.ts';
import { getDefaultErrorMessage } from './shared/error-text.ts';

type StreamsResponse = Response<'streamsGroupHeartbeat'>;

type TopicCreations = Awaited<
  ReturnType<RequestContext['groups']['streams']>
>['topicCreationTracker'];

const MISSING_INTERNAL_TOPICS_STATUS = 3;
const MAX_LISTED_FAILURES = 3;

/**
 * Starts to create missing topics, but does not wait. Members get their tasks with a later
 * heartbeat.
 */
export function startInternalTopicCreation(
  response: StreamsResponse,
  topics: readonly InternalTopic[],
  creationTracker: TopicCreations,
  context: RequestContext,
): StreamsResponse {
  const deniedNames = findDeniedTopics(topics, context);
  if (deniedNames.length > 0) {
    return appendStatusDetail(
      response,
      `Unauthorized to CREATE on topics ${deniedNames.join(', ')}.`,
    );
  }

  const nowMs = context.clock.monotonic();
  const startedTopics = creationTracker.begin(topics, nowMs);
  // A failure is remembered for two heartbeat intervals, so that the next heartbeat returns it. A
  // heartbeat after that time starts a new attempt.
  const failureExpiryMs = nowMs + 2 * response.heartbeatIntervalMs;
  if (startedTopics.length > 0) {
    assertNeverRejects(
      context.partitions.trackPendingWork(
        createInternalTopics(startedTopics, creationTracker, failureExpiryMs, context),
      ),
    );
  }

  const failures = [...creationTracker.getRecentFailures(topics, nowMs)].map(
    ([name, message]) => `${name} (${message})`,
  );
  if (failures.length === 0) return response;

  const failuresText = formatTruncatedList(failures, MAX_LISTED_FAILURES);
  return appendStatusDetail(response, `Creation failed: ${failuresText}.`);
}

function findDeniedTopics(
  topics: readonly InternalTopic[],
  { authorizer, requester }: RequestContext,
): readonly string[] {
  if (authorizer === undefined || authorizer.allowsAll) return [];

  const logContext = { apiName: 'StreamsGroupHeartbeat', kind: 'optionalPermission' } as const;
  const { CREATE } = AclOperation;
  const allowedClusterNames = authorizer.allowed(
    requester,
    CREATE,
    ResourceType.CLUSTER,
    [CLUSTER_RESOURCE_NAME],
    logContext,
  );
  if (allowedClusterNames.size > 0) return [];

  const names = topics.map(({ name }) => name);
  const allowedNames = authorizer.allowed(requester, CREATE, ResourceType.TOPIC, names, {
    ...logContext,
    kind: 'denialRefusesQuietly',
  });
  return names.filter((name) => !allowedNames.has(name));
}

function appendStatusDetail(response: StreamsResponse, detail: string): StreamsResponse {
  const status = (response.status ?? []).map((statusEntry) =>
    statusEntry.statusCode === MISSING_INTERNAL_TOPICS_STATUS
      ? { ...statusEntry, statusDetail: `${statusEntry.statusDetail}; ${detail}` }
      : statusEntry,
  );
  return { ...response, status };
}

async function createInternalTopics(
  topics: readonly InternalTopic[],
  creationTracker: TopicCreations,
  failureExpiryMs: number,
  context: RequestContext,
): Promise<void> {
  const request = {
    topics: topics.map(({ name, partitions, replicationFactor, topicConfigs }) => ({
      name,
      numPartitions: partitions,
      replicationFactor: replicationFactor === 0 ? -1 : replicationFactor,
      assignments: [],
      configs: topicConfigs.map(({ key, value }) => ({ name: key, value })),
    })),
    timeoutMs: context.configs.int('request.timeout.ms'),
    validateOnly: false,
  };
  const mutationQuota = context.quotaCharge?.createMutationQuota({ isStrict: true });

  const finishedNames = new Set<string>();
  try {
    const results = await context.controller.submit('createTopics', request, {
      requester: context.requester,
      mayChangePartitions: mutationQuota?.tryConsume,
    });

    for (const { name = '', errorCode, errorMessage } of results) {
      finishedNames.add(name ?? '');
      if ((errorCode ?? ErrorCode.NONE) === ErrorCode.NONE) {
        creationTracker.complete(name ?? '');
      } else {
        creationTracker.complete(
          name ?? '',
          errorMessage || getDefaultErrorMessage(errorCode),
          failureExpiryMs,
        );
      }
    }
  } catch (failure) {
    const message = getErrorMessage(failure);
    for (const { name } of topics) {
      if (!finishedNames.has(name)) creationTracker.complete(name, message, failureExpiryMs);
    }
  }
}
