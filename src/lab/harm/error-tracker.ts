/**
 * Finds errors after which a client gave up: keeps each error that a client got until that client
 * asks about the same resource again.
 */
import type { ApiName } from '../../wire/generated/apis.ts';
import { ERROR_NAMES, type ErrorName } from '../../wire/generated/errors.ts';
import { RETRIABLE_ERRORS } from '../../wire/generated/retriable-errors.ts';
import { isErrorOfResource } from '../client-errors.ts';
import type { MessageResource } from '../faults/message-resources.ts';
import {
  describeAction,
  extractRequestedResources,
  truncateResourceNames,
} from '../requests/requested-resources.ts';
import { isBlumfeldClient } from '../needs-and-risks/own-clients.ts';
import type { LastError, ObservedPeriod } from './observations.ts';
import type { ObservedRequest, TrackerContext } from './observed-request.ts';
import { WorkBudget } from './work-budget.ts';

/** The earlier errors that a request retries, keyed by `buildResourceKey`. */
export type RetriedErrors = ReadonlyMap<string, LastError>;

const createErrorSet = (...resourceNames: ErrorName[]): ReadonlySet<string> =>
  new Set(resourceNames);

/**
 * These errors are ignored: they are normal steps of the protocol, or say that nothing is left to
 * do.
 */
const ROUTINE_ERRORS = createErrorSet(
  'MEMBER_ID_REQUIRED',
  'TOPIC_ALREADY_EXISTS',
  'ELECTION_NOT_NEEDED',
  'NO_REASSIGNMENT_IN_PROGRESS',
  'FETCH_SESSION_ID_NOT_FOUND',
  'INVALID_FETCH_SESSION_EPOCH',
  'SHARE_SESSION_NOT_FOUND',
);

/**
 * These errors are common in correct programs, which ask whether something exists, and delete what
 * may not exist.
 */
const NOT_FOUND_ERRORS = createErrorSet(
  'UNKNOWN_TOPIC_OR_PARTITION',
  'UNKNOWN_TOPIC_ID',
  'GROUP_ID_NOT_FOUND',
  'TRANSACTIONAL_ID_NOT_FOUND',
  'RESOURCE_NOT_FOUND',
);

/** Consumers recover from these by themselves, unless they are closing. */
const RECOVERABLE_ERRORS = createErrorSet(
  'REBALANCE_IN_PROGRESS',
  'UNKNOWN_MEMBER_ID',
  'ILLEGAL_GENERATION',
  'FENCED_MEMBER_EPOCH',
  'STALE_MEMBER_EPOCH',
  'OFFSET_OUT_OF_RANGE',
);

/**
 * The errors of these APIs are not tracked here. `write-tracker.ts` follows the records that
 * Produce refuses. Applications do not see the errors of the other APIs.
 */
const IGNORED_APIS: ReadonlySet<ApiName> = new Set([
  'produce',
  'apiVersions',
  'leaveGroup',
  'getTelemetrySubscriptions',
  'pushTelemetry',
]);

/**
 * These APIs share one key for retries, because after an error in one of them, a member goes on
 * with another.
 */
const MEMBERSHIP_API_PATTERN = /^(?:joinGroup|syncGroup|leaveGroup|heartbeat|.*GroupHeartbeat)$/;

/** Clients send requests of these APIs even when their application has not asked for anything. */
const BACKGROUND_API_PATTERN =
  /^(?:findCoordinator|joinGroup|fetch|shareFetch|offsetForLeaderEpoch|heartbeat|.*GroupHeartbeat)$/;

/**
 * Limits the decoding of requests for each API, counted in the topics, partitions and groups that
 * they name.
 */
const BUDGET_RESOURCES = 1000;
const BUDGET_RESOURCES_PER_SECOND = 50;

export class ErrorTracker {
  readonly #context: TrackerContext;
  readonly #errorByKey = new Map<string, LastError>();
  readonly #attemptAtMsByKey = new Map<string, number>();
  /**
   * For each API: its decoding budget, and the time of each client's latest request that was not
   * decoded. Such a request may have been a retry.
   */
  readonly #stateByApi = new Map<
    ApiName,
    { budget: WorkBudget; undecodedAtMsByClient: Map<string, number> }
  >();
  readonly #deletedTopics = new Set<string>();
  #undecodedClientCount = 0;

  constructor(context: TrackerContext) {
    this.#context = context;
  }

  get observationCount(): number {
    return (
      this.#errorByKey.size +
      this.#attemptAtMsByKey.size +
      this.#deletedTopics.size +
      this.#undecodedClientCount
    );
  }

  recordDeletion({ header }: ObservedRequest): void {
    for (const resource of extractRequestedResources(header, this.#context.services)) {
      const { topic } = truncateResourceNames(resource);
      if (topic !== undefined) this.#deletedTopics.add(topic);
    }
  }

  /**
   * Forgets and returns the earlier errors of which this request is a retry. Call it when the
   * request arrives, because a client that waits for a response has not given up.
   */
  recordAttempt(request: ObservedRequest): RetriedErrors | undefined {
    const { isInCluster, services } = this.#context;
    if (!isInCluster && this.#errorByKey.size === 0) return undefined;

    const { api, clientId, monotonicMs } = request;
    const { budget, undecodedAtMsByClient } = this.#stateByApi.getOrInsertComputed(api, () => ({
      budget: new WorkBudget(BUDGET_RESOURCES, BUDGET_RESOURCES_PER_SECOND),
      undecodedAtMsByClient: new Map<string, number>(),
    }));
    if (!budget.isAvailable(monotonicMs)) {
      if (!undecodedAtMsByClient.has(clientId)) this.#undecodedClientCount++;
      undecodedAtMsByClient.set(clientId, monotonicMs);
      return undefined;
    }

    const resources = extractRequestedResources(request.header, services);
    budget.spend(resources.length);

    const retriedErrors = new Map<string, LastError>();
    for (const key of resources.flatMap((resource) => this.#listAttemptKeys(request, resource))) {
      const error = this.#errorByKey.get(key);
      if (error !== undefined) retriedErrors.set(key, error);
      this.#errorByKey.delete(key);
      if (isInCluster) this.#attemptAtMsByKey.set(key, monotonicMs);
    }
    return retriedErrors;
  }

  /**
   * Lists the keys of the errors that a request retries. These include failed Metadata and
   * FindCoordinator requests, because a client that uses a topic or a coordinator has found it. A
   * request for all topics retries nothing, since clients send it in the background.
   */
  #listAttemptKeys(
    { clientId, api }: ObservedRequest,
    resource: MessageResource,
  ): readonly string[] {
    const { topic, topicId, partition, groupId, transactionalId } = resource;
    const keys = [buildResourceKey(clientId, api, resource)];
    if (topic !== undefined) keys.push(buildResourceKey(clientId, 'metadata', { topic }));
    if ((groupId ?? transactionalId) !== undefined) {
      keys.push(buildResourceKey(clientId, 'findCoordinator', resource));
    }
    // Adds a key with the topic id, because at the time of the error, the broker may have known the
    // topic only by its id.
    if (api === 'fetch' || api === 'metadata') {
      keys.push(buildResourceKey(clientId, api, { topicId, partition }));
    }
    if (api === 'listOffsets') keys.push(buildResourceKey(clientId, 'fetch', resource));
    return keys;
  }

  /**
   * Records the errors in the response to `request`. Transient errors are skipped if
   * `wasConnectedBeforeReset`, because a reset causes them on older connections.
   */
  recordErrors(
    request: ObservedRequest,
    retriedErrors: RetriedErrors | undefined,
    wasConnectedBeforeReset: boolean,
  ): void {
    const { api, clientId, monotonicMs, header } = request;
    if (IGNORED_APIS.has(api) || request.annotations.errorSource === 'clear') return;
    // Skips Blumfeld's own commands and fixtures, which print the errors that matter themselves.
    if (isBlumfeldClient(clientId, request.connection.clientSoftwareName)) return;

    const { services } = this.#context;
    const resources = extractRequestedResources(header, services);
    const mayCreateTopics = services.configs.boolean('auto.create.topics.enable');

    for (const failure of request.listErrors()) {
      const { errorCode = 0, reason } = failure;
      const error = ERROR_NAMES.get(errorCode) ?? String(errorCode);
      const origin = request.findFailureOrigin(error);
      const isTransient = RETRIABLE_ERRORS.has(errorCode) || RECOVERABLE_ERRORS.has(error);
      const isCausedByFaultOrDelay = origin.worstCaseDelayName !== undefined || origin.isInjected;

      const expectsCreation =
        request.body['allowAutoTopicCreation'] === true && error === 'UNKNOWN_TOPIC_OR_PARTITION';
      const isCreationForbidden = expectsCreation && !mayCreateTopics && !isCausedByFaultOrDelay;
      const isCausedByReset = wasConnectedBeforeReset && isTransient && !isCreationForbidden;
      if (!isCausedByFaultOrDelay && (isRoutineError(api, error) || isCausedByReset)) continue;

      const resource = resources.find((candidate) => isErrorOfResource(failure, candidate));
      if (resource === undefined) continue;

      const key = buildResourceKey(clientId, api, resource);
      const { count = 0 } = retriedErrors?.get(key) ?? {};
      const resourceNames = truncateResourceNames({
        ...resource,
        topic: resource.topic ?? failure.topic,
      });

      const isBackgroundRequest =
        BACKGROUND_API_PATTERN.test(api) ||
        (api === 'metadata' && origin.worstCaseDelayName === undefined) ||
        (api === 'initProducerId' && resource.transactionalId === undefined);
      const isCommonInCorrectPrograms =
        !isCausedByFaultOrDelay && (NOT_FOUND_ERRORS.has(error) || RECOVERABLE_ERRORS.has(error));

      this.#errorByKey.set(key, {
        ...origin,
        ...resourceNames,
        clientId,
        retryKeys: [key, buildAnyResourceKey(clientId, api)],
        timeMs: services.clock.now(),
        monotonicMs,
        count: count + 1,
        api: header.servedApi.api.name,
        action: describeAction(header, resourceNames),
        error,
        reason,
        createsTopic: mayCreateTopics && expectsCreation,
        isCreationForbidden,
        wasConnectedBeforeReset,
        mayBeHarmless: isCommonInCorrectPrograms || (isBackgroundRequest && isTransient),
      });
    }
  }

  collect(): Pick<ObservedPeriod, 'lastErrors' | 'attempts' | 'deletedTopics'> {
    const undecodedAttempts = [...this.#stateByApi].flatMap(([api, { undecodedAtMsByClient }]) =>
      Array.from(
        undecodedAtMsByClient,
        ([clientId, monotonicMs]) => [buildAnyResourceKey(clientId, api), monotonicMs] as const,
      ),
    );
    return {
      lastErrors: Array.from(this.#errorByKey.values(), (error) => ({
        ...error,
        hasTopic: this.#context.services.image.topicsByName.has(error.topic ?? ''),
      })),
      deletedTopics: [...this.#deletedTopics],
      attempts: [...this.#attemptAtMsByKey, ...undecodedAttempts],
    };
  }
}

function isRoutineError(api: ApiName, error: string): boolean {
  if (NOT_FOUND_ERRORS.has(error)) return api !== 'metadata' && api !== 'listOffsets';
  return (
    ROUTINE_ERRORS.has(error) ||
    (error === 'REBALANCE_IN_PROGRESS' && MEMBERSHIP_API_PATTERN.test(api))
  );
}

const buildAnyResourceKey = (clientId: string, api: ApiName): string =>
  `${MEMBERSHIP_API_PATTERN.test(api) ? 'membership' : api} ${clientId}`;

function buildResourceKey(clientId: string, api: ApiName, resource: MessageResource): string {
  const {
    groupId,
    transactionalId,
    topic = resource.topicId ?? '',
    partition = '',
  } = truncateResourceNames(resource);
  return `${buildAnyResourceKey(clientId, api)}\n${groupId ?? transactionalId ?? `${topic} ${partition}`}`;
}
