/**
 * Remembers the latest errors that clients got, and the connections that the broker refused, for
 * `explain`. Every broker loads this file, so it only collects facts. `explain/clients.ts`
 * interprets them.
 *
 * An entry contains only numbers and short texts of its own, and no part of a request's memory.
 *
 * The generated encoders mark a response that has an error code, so the broker examines no other
 * responses.
 */
import type { ConnectionInfo } from '../api/context.ts';
import type { ConnectionCloseReason, Peer } from '../server/interceptor.ts';
import type { AuthorizationDenial } from '../wire/acl.ts';
import { ConfigResourceType } from '../wire/config-resource.ts';
import type { ApiName } from '../wire/generated/apis.ts';
import { ErrorCode } from '../wire/generated/errors.ts';
import type { ParsedRequestHeader } from '../wire/header.ts';
import type { Requester } from '../wire/requester.ts';
import type { Clock } from '../world/clock.ts';
import { countLaterRequests, getConnectionActivity } from './client-notes.ts';
import type { Struct } from './decoding.ts';
import { isInterBrokerRequest } from './inter-broker-request.ts';
import { GROUP_KEY_TYPE, TRANSACTION_KEY_TYPE } from '../wire/special-values.ts';

/**
 * The limit for each of groups, transactional ids, topics and the rest, so that one kind cannot
 * displace the others.
 */
const MAX_ENTRIES = 200;
const MAX_ERRORS_PER_RESPONSE = 20;
const MAX_TEXT_LENGTH = 300;
/** If an error has not occurred for this long, its count begins again. */
const COUNT_RESET_AFTER_MS = 60_000;

/** Healthy clients get these errors in normal operation. */
const ROUTINE_ERROR_CODES: ReadonlySet<unknown> = new Set([
  ErrorCode.MEMBER_ID_REQUIRED,
  ErrorCode.CONCURRENT_TRANSACTIONS,
  ErrorCode.TOPIC_ALREADY_EXISTS,
]);

/**
 * The APIs whose errors are remembered even if they belong to no group, topic or transactional id.
 */
const APIS_TRACKED_WITHOUT_RESOURCE: ReadonlySet<ApiName> = new Set([
  'initProducerId',
  'saslHandshake',
]);

export interface ClientDescription {
  readonly clientId: string;
  readonly software: string | undefined;
  readonly host: string;
  readonly listenerName: string;
  readonly connectionId: number | undefined;
  readonly requester: Requester | undefined;
  /** The group and the topic that the client has last asked for on this connection. */
  readonly lastRequestedGroup: string | undefined;
  readonly lastRequestedTopic: string | undefined;
}

interface ErrorLocation {
  readonly groupId?: string | undefined;
  readonly transactionalId?: string | undefined;
  readonly topic?: string | undefined;
  readonly topicId?: string | undefined;
  readonly partition?: number | undefined;
}

interface ErrorDetails extends ErrorLocation {
  readonly api?: ApiName | undefined;
  readonly errorCode?: number;
  readonly closeReason?: ConnectionCloseReason;
  /**
   * The error message of the response, or the broker's internal reason if the response has no field
   * for a message.
   */
  readonly reason?: string | undefined;
  /** For an unreadable request or a malformed batch: a text that is equal for equal mistakes. */
  readonly mistake?: string | undefined;
  /** The producer has acks=0, so the broker closed the connection instead of sending the error. */
  readonly isResponseSuppressed?: boolean;
  /** Whether a fault has caused the error. */
  readonly isInjected?: boolean | undefined;
  /** Counts the requests of the same API that the connection has sent since. */
  readonly getLaterRequestCount?: () => number;
  /** The values of the request that may have caused the error. */
  readonly requestValues?: ReturnType<typeof extractRequestValues>;
}

/**
 * An error that a client got, with its repetitions. Times are those of the monotonic clock. If
 * several partitions of a topic have the same error, the entry names one of them.
 */
export interface ClientError extends ErrorDetails, ClientDescription {
  readonly count: number;
  readonly firstMs: number;
  readonly lastSeenMs: number;
}

interface TimedDenial extends AuthorizationDenial {
  /** In milliseconds since the Unix epoch. */
  readonly timeMs: number;
}

/** The latest closed connection from a host to a listener. */
export interface ClosedConnection
  extends ClientDescription,
    Pick<ConnectionInfo, 'localHost' | 'localPort'> {
  readonly lastSeenMs: number;
  /**
   * Whether any connection from the host has sent a request that clients send only to advertised
   * addresses.
   */
  readonly hasUsedAdvertisedAddress: boolean;
}

/**
 * Cuts a text to `MAX_TEXT_LENGTH`. The result is copied, because a slice of a string keeps the
 * whole string in memory.
 */
export const truncateToLimitMemory = (text: string): string =>
  text.length > MAX_TEXT_LENGTH ? Buffer.from(text.slice(0, MAX_TEXT_LENGTH)).toString() : text;

const toOptionalText = (value: unknown): string | undefined =>
  typeof value === 'string' && value !== '' ? truncateToLimitMemory(value) : undefined;

const toOptionalNumber = (value: unknown): number | undefined =>
  value === undefined ? undefined : Number(value);

const toStructArray = (value: unknown): readonly Struct[] =>
  Array.isArray(value) && typeof value[0] === 'object' ? (value as Struct[]) : [];

export class ClientErrors {
  /** Runs at each reset, restore and clear, while the errors are still known. */
  onBeforeClear: (() => void) | undefined;
  /**
   * Called for each response with an error. The callback must not move the reader `header.body`.
   */
  onErrorResponse:
    | ((header: ParsedRequestHeader, peer: Peer, response: Struct) => void)
    | undefined;
  readonly #clock: Clock;
  /** The errors for each result of `getResourceKind`, with the latest error last. */
  readonly #errorsByResourceKind = new Map<string, Map<string, ClientError>>();
  readonly #closedConnections = new Map<string, ClosedConnection>();
  readonly #denials = new Map<string, TimedDenial>();

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** The latest first. */
  get recentErrors(): readonly ClientError[] {
    return [...this.#errorsByResourceKind.values()]
      .flatMap((errorsByKey) => [...errorsByKey.values()].reverse())
      .sort((a, b) => b.lastSeenMs - a.lastSeenMs);
  }

  get closedConnections(): readonly ClosedConnection[] {
    return [...this.#closedConnections.values()];
  }

  /** The latest first. */
  get denials(): readonly TimedDenial[] {
    return [...this.#denials.values()].reverse();
  }

  clear(): void {
    this.onBeforeClear?.();
    this.#denials.clear();
    this.#errorsByResourceKind.clear();
    for (const [key, { hasUsedAdvertisedAddress }] of this.#closedConnections) {
      if (!hasUsedAdvertisedAddress) this.#closedConnections.delete(key);
    }
  }

  /**
   * Remembers the errors in `response`, except routine ones. The reader `header.body` has to be
   * positioned at the start of the request's body.
   */
  recordResponse(
    header: ParsedRequestHeader,
    peer: Peer,
    response: Struct,
    isResponseSuppressed = false,
  ): void {
    this.onErrorResponse?.(header, peer, response);

    const { name: api } = header.servedApi;
    if (api === 'apiVersions' || ROUTINE_ERROR_CODES.has(response['errorCode'])) return;
    if (api === 'heartbeat' && response['errorCode'] === ErrorCode.REBALANCE_IN_PROGRESS) return;

    const request = header.servedApi.api.readRequest(
      header.body,
      header.apiVersion,
    ) as unknown as Struct;
    if (isInterBrokerRequest(header, request)) return;

    const errorsByKey = new Map<string, ErrorDetails>();
    visitErrors(response, resolveErrorLocation(request, {}, request), request, (details) => {
      if (!ROUTINE_ERROR_CODES.has(details.errorCode)) {
        errorsByKey.set(buildErrorKey(details), details);
      }
      return errorsByKey.size < MAX_ERRORS_PER_RESPONSE;
    });

    const client = describeClient(peer, header.clientId);
    const { injectionTestByRequest } = getConnectionActivity(peer);
    const isInjected = injectionTestByRequest?.get(header.correlationId);
    injectionTestByRequest?.delete(header.correlationId);
    for (const details of errorsByKey.values()) {
      if (getResourceKind(details) === 'other' && !APIS_TRACKED_WITHOUT_RESOURCE.has(api)) continue;
      this.#add(
        {
          ...details,
          api,
          isResponseSuppressed,
          isInjected: isInjected?.(details),
          getLaterRequestCount: countLaterRequests(peer, api),
          requestValues: extractRequestValues(request, details),
        },
        client,
      );
    }
  }

  recordDenial(denial: AuthorizationDenial): void {
    const { requester, operation, resourceType } = denial;
    const name = denial.name && truncateToLimitMemory(denial.name);
    const key = JSON.stringify([
      requester.principal.name,
      requester.host,
      operation,
      resourceType,
      name,
      denial.apiName,
    ]);

    setAndEvictOldest(this.#denials, key, { ...denial, name, timeMs: this.#clock.now() });
  }

  recordRefusedConnection(
    peer: Peer,
    clientId: string,
    closeReason: ConnectionCloseReason,
    reason: string,
    mistake?: string,
  ): void {
    const isInjected = getConnectionActivity(peer).isClosedByFault;
    this.#add(
      { closeReason, reason: truncateToLimitMemory(reason), mistake, isInjected },
      describeClient(peer, clientId),
    );
  }

  recordClosedConnection(peer: ConnectionInfo, clientId: string): void {
    const { hasUsedAdvertisedAddress, lastRequestedTopic, lastRequestedGroup } =
      getConnectionActivity(peer);
    if (!hasUsedAdvertisedAddress && (lastRequestedTopic ?? lastRequestedGroup) === undefined) {
      return;
    }

    const key = `${peer.listenerName} ${peer.remoteHost}`;
    if (this.#closedConnections.get(key)?.hasUsedAdvertisedAddress === true) return;

    const { localHost, localPort, remoteHost, listenerName } = peer;
    // The entry of a host that has used the advertised address outlasts `clear`, so it keeps no
    // client id, group or topic.
    const client = hasUsedAdvertisedAddress
      ? describeClient({ remoteHost, listenerName }, '')
      : describeClient(peer, clientId);

    const closedConnection = {
      ...client,
      localHost,
      localPort,
      hasUsedAdvertisedAddress,
      lastSeenMs: this.#clock.monotonic(),
    };
    setAndEvictOldest(this.#closedConnections, key, closedConnection);
  }

  #add(details: ErrorDetails, client: ClientDescription): void {
    const resourceKind = getResourceKind(details);
    const entries = this.#errorsByResourceKind.get(resourceKind) ?? new Map<string, ClientError>();
    this.#errorsByResourceKind.set(resourceKind, entries);

    const { clientId, host, listenerName, requester, lastRequestedGroup } = client;
    const clientKeyParts = [
      clientId,
      host,
      listenerName,
      requester?.principal.name,
      lastRequestedGroup,
    ];
    const key = JSON.stringify([
      buildErrorKey(details),
      details.isInjected === true,
      details.api,
      details.closeReason,
      details.mistake,
      ...clientKeyParts,
    ]);

    const nowMs = this.#clock.monotonic();
    const previousEntry = entries.get(key);
    const isRepeated =
      previousEntry !== undefined && nowMs - previousEntry.lastSeenMs < COUNT_RESET_AFTER_MS;
    const { count, firstMs } = isRepeated ? previousEntry : { count: 0, firstMs: nowMs };

    setAndEvictOldest(entries, key, {
      ...details,
      ...client,
      count: count + 1,
      firstMs,
      lastSeenMs: nowMs,
    });
  }
}

export function setAndEvictOldest<K, T>(
  entries: Map<K, T>,
  key: K,
  entry: T,
  maxEntries = MAX_ENTRIES,
): void {
  // A map keeps the order of insertion, so this makes an existing key the newest.
  entries.delete(key);
  entries.set(key, entry);

  const [oldestKey = key] = entries.keys();
  if (entries.size > maxEntries) entries.delete(oldestKey);
}

export function describeClient(peer: Peer, clientId: string): ClientDescription {
  const { id, remoteHost, listenerName, requester } = peer;
  const { lastRequestedGroup, lastRequestedTopic } = getConnectionActivity(peer);
  const requestedNames = {
    lastRequestedGroup: toOptionalText(lastRequestedGroup),
    lastRequestedTopic: toOptionalText(lastRequestedTopic),
  };
  const software = toOptionalText(peer.clientSoftwareName);

  return {
    clientId: truncateToLimitMemory(clientId),
    software,
    host: remoteHost,
    listenerName,
    connectionId: id,
    requester,
    ...requestedNames,
  };
}

function getResourceKind({ groupId, transactionalId, topic, topicId }: ErrorLocation): string {
  if (groupId !== undefined) return 'group';
  if (transactionalId !== undefined) return 'transaction';
  return (topic ?? topicId) === undefined ? 'other' : 'topic';
}

const buildErrorKey = ({
  errorCode,
  groupId,
  transactionalId,
  topic,
  topicId,
}: ErrorDetails): string => JSON.stringify([errorCode, groupId, transactionalId, topic ?? topicId]);

/** The first errors in a response, each with its partition, topic, group or transactional id. */
export function extractResponseErrors(response: Struct, request: Struct): readonly ErrorDetails[] {
  const errors: ErrorDetails[] = [];
  visitErrors(response, resolveErrorLocation(request, {}, request), request, (details) => {
    errors.push(details);
    return errors.length < MAX_ENTRIES;
  });
  return errors;
}

/**
 * Calls `onError` for each error in a response, until it returns false. Errors are found by the
 * names of fields, because the generated table of fields is too large to load for the errors of
 * healthy clients.
 */
function visitErrors(
  struct: Struct,
  parentLocation: ErrorLocation,
  request: Struct,
  onError: (details: ErrorDetails) => boolean,
): boolean {
  const location = resolveErrorLocation(struct, parentLocation, request);
  const errorCode = Number(
    struct['errorCode'] || struct['partitionErrorCode'] || struct['acknowledgeErrorCode'] || 0,
  );

  if (errorCode !== ErrorCode.NONE) {
    const recordErrorMessage = toStructArray(struct['recordErrors'])[0]?.['batchIndexErrorMessage'];
    const reason = toOptionalText(recordErrorMessage ?? struct['reason'] ?? struct['errorMessage']);
    const mistake = toOptionalText(struct['mistake']);
    const shouldContinue = onError({ ...location, errorCode, reason, mistake });
    if (!shouldContinue) return false;
  }

  return Object.values(struct).every((value) =>
    toStructArray(value).every((child) => visitErrors(child, location, request, onError)),
  );
}

function resolveErrorLocation(
  struct: Struct,
  parentLocation: ErrorLocation,
  { keyType }: Struct,
): ErrorLocation {
  const resource =
    struct['resourceType'] === ConfigResourceType.TOPIC ? struct['resourceName'] : undefined;
  const groupId = keyType === GROUP_KEY_TYPE ? struct['key'] : struct['groupId'];
  const transactionalId =
    keyType === TRANSACTION_KEY_TYPE ? struct['key'] : struct['transactionalId'];
  const topic = struct['topic'] ?? struct['topicName'] ?? struct['name'] ?? resource;
  const partition = struct['partitionIndex'] ?? struct['partition'] ?? struct['index'];

  return {
    groupId: toOptionalText(groupId) ?? parentLocation.groupId,
    transactionalId: toOptionalText(transactionalId) ?? parentLocation.transactionalId,
    topic: toOptionalText(topic) ?? parentLocation.topic,
    topicId: toOptionalText(struct['topicId']) ?? parentLocation.topicId,
    partition: toOptionalNumber(partition) ?? parentLocation.partition,
  };
}

function extractRequestValues(request: Struct, { topic, topicId, partition }: ErrorLocation) {
  const fetchTopic = toStructArray(request['topics']).find((requestTopic) =>
    topic === undefined ? requestTopic['topicId'] === topicId : requestTopic['topic'] === topic,
  );
  const fetchPartition = toStructArray(fetchTopic?.['partitions']).find(
    (requestPartition) => requestPartition['partition'] === partition,
  );
  const assignors = toStructArray(request['protocols']).map(({ name }) => name);

  return {
    generation: toOptionalNumber(request['generationIdOrMemberEpoch'] ?? request['generationId']),
    timeoutMs: toOptionalNumber(request['sessionTimeoutMs'] ?? request['transactionTimeoutMs']),
    instanceId: toOptionalText(request['groupInstanceId'] ?? request['instanceId']),
    protocolType: toOptionalText(request['protocolType']),
    assignors: toOptionalText(request['serverAssignor'] ?? assignors.join(', ')),
    offset: toOptionalNumber(fetchPartition?.['fetchOffset']),
  };
}

export function isErrorOfResource(error: ErrorLocation, resource: ErrorLocation): boolean {
  const identityFields = [
    error.topic === undefined ? 'topicId' : 'topic',
    'partition',
    'groupId',
    'transactionalId',
  ] as const;
  return identityFields.every(
    (name) =>
      error[name] === undefined || resource[name] === undefined || error[name] === resource[name],
  );
}
