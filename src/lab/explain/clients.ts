/**
 * Turns the errors that the broker has sent to clients into causes for `explain`, for the clients
 * that concern the group, topic or transactional id in question. Also finds quotas that throttle a
 * group's members.
 */
import type { GroupDescription } from '../../admin/group-kinds.ts';
import { Refusal } from '../../wire/refusal.ts';
import { findGroup, fetchGroupOffsets } from '../../admin/groups.ts';
import type { Kafka } from '../../client/kafka.ts';
import { isBlumfeldClient } from '../needs-and-risks/own-clients.ts';
import { readGroupHistory, type MembershipPeriod } from '../../inspect/explain/history.ts';
import { DiagnosisContext } from '../../inspect/explain/diagnosis-context.ts';
import { listMembersDepartedSince } from '../../inspect/explain/membership.ts';
import {
  isStreamsInternalTopic,
  findSubscribedTopics,
} from '../../inspect/explain/subscriptions.ts';
import type { Question } from '../../inspect/explain/question.ts';
import {
  INTERNAL_TOPICS,
  OFFSETS_TOPIC,
  formatPartitionName,
  SCHEMAS_TOPIC,
} from '../../wire/topic-name.ts';
import { findClosestName } from '../../basics/nearest-name.ts';
import {
  type Action,
  type CandidateCause,
  type Cause,
  formatNameList,
} from '../../inspect/explain/cause.ts';
import { getErrorAdvice } from '../../inspect/explain/errors.ts';
import { INJECTED_ERROR_REMEDY } from '../../inspect/explain/error-origins.ts';
import type { Quota } from '../../machine/quota/quota-limits.ts';
import type { ApiName } from '../../wire/generated/apis.ts';
import { ERROR_TEXTS } from '../../wire/generated/error-texts.ts';
import { ERROR_NAMES, ErrorCode } from '../../wire/generated/errors.ts';
import { RETRIABLE_ERRORS } from '../../wire/generated/retriable-errors.ts';
import { SERVER_APIS } from '../../wire/generated/server-apis.ts';
import { formatPrincipal } from '../../wire/principal.ts';
import type { RunningBroker } from '../broker-access.ts';
import { getLastClearTimeMs } from '../clearing/lagging-consumers.ts';
import {
  type ClientDescription,
  type ClientError,
  describeClient,
  truncateToLimitMemory,
} from '../client-errors.ts';
import { getLastReset } from '../snapshots/last-reset.ts';
import {
  getRefusedConnectionAdvice,
  hasReconnected,
  findUnreachableAddressCauses,
} from './connections.ts';
import {
  type ErrorDiagnosis,
  diagnoseClientError,
  isNonMemberCommitError,
  GROUP_JOIN_APIS,
  type ClientRole,
} from './findings.ts';
import { getMemberHost } from './members.ts';
import { getConnectionActivity } from '../client-notes.ts';

interface QuestionSubject extends Question {
  /** The topics that the group reads. */
  readonly topics: readonly string[];
  /** The part of `topics` that is in the group's latest subscription or topology. */
  readonly subscribedTopics: readonly string[];
  /** The client ids of the group's members. */
  readonly clientIds: readonly string[];
  /** The group's earlier members, if it has no members at present. */
  readonly formerMembers: readonly MembershipPeriod[];
  /** If the group has no members: when one last joined or committed. Otherwise 0. */
  readonly lastActiveMs: number;
}

/**
 * A retriable error counts as ongoing if it last occurred within this time, because a client that
 * still retries would have got it again.
 */
const ONGOING_ERROR_WINDOW_MS = 10_000;
/** An error that clients retry is a problem only if it lasts this long. */
const MIN_PERSISTENT_ERROR_DURATION_MS = 2000;
const MIN_PERSISTENT_ERROR_COUNT = 3;
/** How long an error in `RECOVERABLE_ERRORS` counts as a present cause after it last occurred. */
const RECOVERABLE_ERROR_WINDOW_MS = 60_000;
/** How long an error that stops a client counts as a present cause after it last occurred. */
const FATAL_ERROR_WINDOW_MS = 5 * 60_000;
const MAX_ERROR_AGE_MS = 60 * 60_000;

/** Clients retry after these errors, too, although Kafka does not call them retriable. */
const OTHER_RETRIED_ERRORS: ReadonlySet<number> = new Set([
  ErrorCode.REBALANCE_IN_PROGRESS,
  ErrorCode.STALE_MEMBER_EPOCH,
  ErrorCode.BROKER_NOT_AVAILABLE,
]);

const RECOVERABLE_ERRORS: ReadonlySet<number> = new Set([
  ErrorCode.OFFSET_OUT_OF_RANGE,
  ErrorCode.UNKNOWN_MEMBER_ID,
  ErrorCode.ILLEGAL_GENERATION,
  ErrorCode.FENCED_MEMBER_EPOCH,
  ErrorCode.UNKNOWN_PRODUCER_ID,
  ErrorCode.OUT_OF_ORDER_SEQUENCE_NUMBER,
  ErrorCode.INVALID_RECORD_STATE,
  ErrorCode.TRANSACTION_ABORTABLE,
]);

type ApiSet = ReadonlySet<ApiName | undefined>;

const READ_APIS: ApiSet = new Set([
  'fetch',
  'listOffsets',
  'offsetForLeaderEpoch',
  'shareFetch',
  'shareAcknowledge',
]);

const GROUP_MEMBER_APIS: ApiSet = new Set([
  ...GROUP_JOIN_APIS,
  'syncGroup',
  'heartbeat',
  'offsetCommit',
  'offsetFetch',
  'txnOffsetCommit',
]);

const WRITE_APIS: ApiSet = new Set([
  'produce',
  'initProducerId',
  'addPartitionsToTxn',
  'addOffsetsToTxn',
  'txnOffsetCommit',
  'endTxn',
]);

const LOOKUP_APIS: ApiSet = new Set(['metadata', 'findCoordinator', 'listOffsets', 'offsetFetch']);

const TOPIC_ADMIN_APIS: ApiSet = new Set([
  'createTopics',
  'createPartitions',
  'deleteTopics',
  'deleteRecords',
  'incrementalAlterConfigs',
  'alterConfigs',
]);

/**
 * Whether a client or an error is known to concern the question, or only may. Undefined if it does
 * not concern the question.
 */
type Relevance = 'known' | 'possible' | undefined;

const UNCERTAIN_CLIENT_MESSAGE = 'The broker cannot tell whether this is the client in question';

/**
 * Whether an error of Blumfeld's own commands can be ignored. The commands ask for things that need
 * not exist, and try steps that may be refused. They print the errors that matter themselves.
 */
const isHandledByOwnCommand = (error: ClientError): boolean =>
  isBlumfeldClient(error.clientId, error.software) &&
  (LOOKUP_APIS.has(error.api) ||
    error.api === 'deleteRecords' ||
    RECOVERABLE_ERRORS.has(error.errorCode ?? ErrorCode.NONE) ||
    (READ_APIS.has(error.api) && [SCHEMAS_TOPIC, ...INTERNAL_TOPICS].includes(error.topic ?? '')));

/**
 * Returns the causes that the errors of clients suggest, the likeliest first. Errors of clients
 * that are known to concern the question come before those of clients that only may, unless the
 * known clients have recovered.
 */
export async function findClientErrorCauses(
  question: Question,
  runningBroker: RunningBroker,
  kafka: Kafka,
): Promise<readonly Cause[]> {
  const subject = await resolveSubject(question, runningBroker, kafka);
  const { image, clock } = runningBroker.services;
  const nowMs = clock.monotonic();

  const errors = runningBroker.clientErrors.recentErrors
    .filter(({ lastSeenMs }) => nowMs - lastSeenMs < MAX_ERROR_AGE_MS)
    .map((error) => ({
      ...error,
      topic: error.topic ?? image.topicsById.get(error.topicId ?? '')?.name,
    }))
    .filter((error) => !isHandledByOwnCommand(error))
    .sort((a, b) => getSeverityRank(a) - getSeverityRank(b));

  const rateClientRelevance = createClientRelevanceRater(subject, errors, runningBroker);
  const relevantErrors = errors.flatMap((error) => {
    const clientRelevance = rateClientRelevance(error, wasMember(error, subject, runningBroker));
    const relevance = rateErrorRelevance(error, subject, clientRelevance, runningBroker);
    const cause = relevance && buildErrorCause(error, relevance, subject, runningBroker);
    return cause === undefined ? [] : { relevance, cause, error };
  });

  const selectCauses = (requiredRelevance: Relevance): readonly Cause[] =>
    relevantErrors
      .filter(({ relevance }) => relevance === requiredRelevance)
      .map(({ cause }) => cause);
  const currentCauses = selectCauses('known').filter(({ basis }) => basis === 'told');

  const isRelevantClient = (client: ClientDescription): boolean =>
    !isBlumfeldClient(client.clientId, client.software) &&
    rateClientRelevance(client) !== undefined;
  // Suspects an unreachable advertised address only if no current error was found. An error is the
  // better explanation for a client that requests only metadata.
  const unreachableAddressCauses =
    currentCauses.length > 0
      ? []
      : findUnreachableAddressCauses(
          runningBroker,
          nowMs - FATAL_ERROR_WINDOW_MS,
          isRelevantClient,
        );

  const fatalCauses = relevantErrors.flatMap(({ relevance, cause, error }) =>
    relevance === 'known' && getSeverityRank(error) === 0 ? cause : [],
  );
  const orderedCauses = [
    ...currentCauses,
    ...fatalCauses,
    ...selectCauses('possible'),
    ...unreachableAddressCauses,
    ...selectCauses('known'),
  ];
  return orderedCauses.filter(
    (candidate, index) =>
      orderedCauses.findIndex(({ cause }) => cause === candidate.cause) === index,
  );
}

/** Returns 0 for an error that stops a client, and 1 for one that it retries or recovers from. */
const getSeverityRank = (error: ClientError): number =>
  isTransientError(error) || RECOVERABLE_ERRORS.has(error.errorCode ?? ErrorCode.NONE) ? 1 : 0;

async function resolveSubject(
  { group, topic, transactionalId }: Question,
  runningBroker: RunningBroker,
  kafka: Kafka,
): Promise<QuestionSubject> {
  const { image, groups } = runningBroker.services;
  const coordinatorId =
    group === undefined
      ? -1
      : (image.partition(OFFSETS_TOPIC, groups.topic.partitionOf(group))?.leader ?? -1);

  // Asks the coordinator for the group even if it is another broker, because members also get
  // errors from brokers that do not coordinate their group.
  const coordinatorClient: Kafka = {
    ...kafka,
    sendToCoordinator: (_groupId, name, request) =>
      kafka.sendToBroker(coordinatorId, name, request),
  };
  const hasCoordinator = group !== undefined && coordinatorId >= 0;
  const describedGroup = hasCoordinator
    ? await findGroup(group, coordinatorClient).catch(ignoreRefusal)
    : undefined;
  const members = describedGroup?.members ?? [];

  const committedOffsets =
    describedGroup === undefined
      ? []
      : ((await fetchGroupOffsets(describedGroup, coordinatorClient).catch(ignoreRefusal)) ?? []);
  const consumedTopics = [
    ...committedOffsets,
    ...members.flatMap(({ assignment }) => assignment),
  ].map((partition) => partition.topic);

  const { formerMembers, lastActiveMs } =
    hasCoordinator && members.length === 0
      ? await readPastActivity(group, runningBroker, kafka)
      : NO_PAST_ACTIVITY;
  const subscribedTopics =
    (await findSubscribedTopics(describedGroup, formerMembers, coordinatorClient).catch(
      ignoreRefusal,
    )) ?? [];

  return {
    subscribedTopics,
    formerMembers,
    lastActiveMs,
    group: group && truncateToLimitMemory(group),
    topic: topic && truncateToLimitMemory(topic),
    transactionalId: transactionalId && truncateToLimitMemory(transactionalId),
    topics: [...consumedTopics, ...subscribedTopics],
    clientIds: members.map(({ clientId }) => truncateToLimitMemory(clientId)),
  };
}

type PastActivity = Pick<QuestionSubject, 'formerMembers' | 'lastActiveMs'>;

const NO_PAST_ACTIVITY: PastActivity = { formerMembers: [], lastActiveMs: 0 };

async function readPastActivity(
  groupId: string,
  runningBroker: RunningBroker,
  kafka: Kafka,
): Promise<PastActivity> {
  const { groups, clock } = runningBroker.services;
  const history = await readGroupHistory(
    groupId,
    groups.topic.partitionOf(groupId),
    new DiagnosisContext(kafka),
  );

  const fromMs = Math.max(
    clock.now() - MAX_ERROR_AGE_MS,
    getLastReset(runningBroker)?.timeMs ?? 0,
    getLastClearTimeMs(runningBroker),
  );
  if (history === undefined) return NO_PAST_ACTIVITY;

  return {
    formerMembers: listMembersDepartedSince(history, fromMs),
    lastActiveMs: Math.max(history.lastCommitMs, history.memberships.at(-1)?.startMs ?? 0),
  };
}

/**
 * Ignores a refused lookup of the group, so that the errors of clients are still reported. They
 * matter most when the coordinator does not answer.
 */
function ignoreRefusal(error: unknown): undefined {
  if (!(error instanceof Refusal)) throw error;
}

/**
 * Whether the client that got the error is a former member of the group, and got it while it was
 * joining or was a member.
 */
function wasMember(
  error: ClientError,
  { formerMembers, topics }: QuestionSubject,
  { services: { clock } }: RunningBroker,
): boolean {
  const monotonicOriginMs = clock.now() - clock.monotonic();
  const isDuringMembership = ({ startMs, endMs = Infinity }: MembershipPeriod): boolean =>
    monotonicOriginMs + error.firstMs <= endMs &&
    monotonicOriginMs + error.lastSeenMs >= startMs - RECOVERABLE_ERROR_WINDOW_MS;

  return (
    topics.includes(error.topic ?? '') &&
    formerMembers.some(
      (member) =>
        truncateToLimitMemory(member.clientId) === error.clientId && isDuringMembership(member),
    )
  );
}

const toClientKey = ({ clientId, host, requester }: ClientDescription): string =>
  JSON.stringify([clientId, host, requester?.principal.name]);

/**
 * Returns a function that rates whether a client concerns the question. Most requests name no
 * group, and applications may share a client id, so all connections with that id are compared.
 */
function createClientRelevanceRater(
  subject: QuestionSubject,
  errors: readonly ClientError[],
  runningBroker: RunningBroker,
) {
  const connectedClients = Array.from(runningBroker.listConnections(), (connection) =>
    describeClient(connection, connection.clientId),
  );
  const knownClients = [
    ...connectedClients,
    ...errors.map((error) => ({
      ...error,
      lastRequestedGroup: error.lastRequestedGroup ?? error.groupId,
    })),
  ];
  const { group, topic, transactionalId } = subject;

  // Builds lookup tables, because the rater is called for each connection and must not search all
  // connections each time.
  const memberClientIds = new Set(subject.clientIds);
  const groupByConnectionId = new Map(
    connectedClients.map((client) => [client.connectionId, client.lastRequestedGroup]),
  );
  const groupsByClient = new Map<string, Set<string>>();
  for (const client of knownClients) {
    if (client.lastRequestedGroup === undefined) continue;
    groupsByClient
      .getOrInsertComputed(toClientKey(client), () => new Set())
      .add(client.lastRequestedGroup);
  }
  const errorsByClient = Map.groupBy(errors, toClientKey);

  return (client: ClientDescription, isFormerMember = false): Relevance => {
    if (topic !== undefined) {
      if (client.lastRequestedTopic === undefined) return 'possible';
      return client.lastRequestedTopic === topic ? 'known' : undefined;
    }

    const requestedGroup =
      client.lastRequestedGroup ?? groupByConnectionId.get(client.connectionId);

    if (group === undefined) {
      const transactionalIds = new Set(
        errorsByClient.get(toClientKey(client))?.flatMap((error) => error.transactionalId ?? []),
      );
      const mayUseTransactionalId =
        transactionalIds.size === 0 || transactionalIds.has(transactionalId ?? '');
      return requestedGroup === undefined && mayUseTransactionalId ? 'possible' : undefined;
    }

    if (requestedGroup !== undefined) return requestedGroup === group ? 'known' : undefined;
    const groups = new Set(groupsByClient.get(toClientKey(client)));
    if (isFormerMember || memberClientIds.has(client.clientId)) groups.add(group);
    if (groups.has(group)) return groups.size === 1 ? 'known' : 'possible';
    return groups.size === 0 && memberClientIds.size === 0 ? 'possible' : undefined;
  };
}

const downgradeToPossible = (relevance: Relevance): Relevance => relevance && 'possible';

function rateErrorRelevance(
  error: ClientError,
  subject: QuestionSubject,
  clientRelevance: Relevance,
  runningBroker: RunningBroker,
): Relevance {
  // A refused client that has named no group or topic is at most 'possible', because its client id
  // alone does not identify it.
  if (error.closeReason !== undefined || error.api === 'saslHandshake') {
    const hasNamedResource = (error.lastRequestedGroup ?? error.lastRequestedTopic) !== undefined;
    return hasNamedResource ? clientRelevance : downgradeToPossible(clientRelevance);
  }

  if (subject.topic !== undefined) {
    return rateRelevanceToTopic(error, subject.topic, clientRelevance, runningBroker);
  }

  const isRuledOut =
    clientRelevance === 'possible' && !mayBeClientInQuestion(error, subject, runningBroker);
  const effectiveRelevance = isRuledOut ? undefined : clientRelevance;
  if (subject.group !== undefined) return rateRelevanceToGroup(error, subject, effectiveRelevance);

  if (error.transactionalId === undefined) {
    return error.api === 'metadata' ? effectiveRelevance : undefined;
  }
  const isProducerRequest = WRITE_APIS.has(error.api) || error.api === 'findCoordinator';
  return isProducerRequest && error.transactionalId === subject.transactionalId
    ? 'known'
    : undefined;
}

const isTopicMissing = ({ errorCode, api }: ClientError): boolean =>
  api === 'metadata' &&
  (errorCode === ErrorCode.UNKNOWN_TOPIC_OR_PARTITION ||
    errorCode === ErrorCode.LEADER_NOT_AVAILABLE);

/**
 * Whether an unidentified client with an error for a topic may be the one in question. The topic
 * has to be one of the group's topics, or a misspelling of one. If the group's topics are unknown,
 * the error has to be one that keeps a client from naming its group or transactional id.
 */
function mayBeClientInQuestion(
  error: ClientError,
  { topics }: QuestionSubject,
  { services: { image }, listConnections }: RunningBroker,
): boolean {
  const { topic = '', connectionId } = error;
  const isMisspelt = (names: Iterable<string>): boolean =>
    isTopicMissing(error) && findClosestName(topic, names) !== undefined;

  if (topics.length > 0) return topics.includes(topic) || isMisspelt(topics);
  if (!isTopicMissing(error)) return getSeverityRank(error) === 0;

  const openConnection = [...listConnections()].find(({ id }) => id === connectionId);
  return openConnection === undefined
    ? isMisspelt(image.topicsByName.keys())
    : !getConnectionActivity(openConnection).hasUsedAdvertisedAddress;
}

function rateRelevanceToGroup(
  error: ClientError,
  { group = '', topics, clientIds }: QuestionSubject,
  clientRelevance: Relevance,
): Relevance {
  const { api, groupId, topic = '', lastRequestedGroup } = error;
  if (isTopicMissing(error) && isStreamsInternalTopic(group, topic)) return undefined;

  if (groupId !== undefined) {
    const isConsumerRequest =
      GROUP_MEMBER_APIS.has(api) ||
      READ_APIS.has(api) ||
      api === 'findCoordinator' ||
      api === 'addOffsetsToTxn';
    return isConsumerRequest && groupId === group ? 'known' : undefined;
  }

  if (api !== 'metadata' && !READ_APIS.has(api)) return undefined;
  const areTopicsKnown = clientIds.length > 0 && topics.length > 0;
  const mayConcernGroup = !areTopicsKnown || topics.includes(topic) || lastRequestedGroup === group;
  return mayConcernGroup ? clientRelevance : undefined;
}

function rateRelevanceToTopic(
  error: ClientError,
  name: string,
  clientRelevance: Relevance,
  { services: { image } }: RunningBroker,
): Relevance {
  const { api, topic, groupId, errorCode } = error;

  if (topic === name) {
    const isAboutTopic =
      groupId === undefined || errorCode === ErrorCode.TOPIC_AUTHORIZATION_FAILED;
    const isApplicationRequest =
      api === 'metadata' ||
      [READ_APIS, GROUP_MEMBER_APIS, WRITE_APIS, TOPIC_ADMIN_APIS].some((apis) => apis.has(api));
    return isAboutTopic && isApplicationRequest ? 'known' : undefined;
  }

  if (topic !== undefined) {
    const isMisspelt = !image.topicsByName.has(topic) && findClosestName(topic, [name]) === name;
    return isMisspelt ? 'possible' : undefined;
  }

  // An error without a topic counts only if it keeps a client from starting, because that client
  // never gets to write or read the topic.
  const isStarting = api === 'initProducerId' || api === 'findCoordinator' || WRITE_APIS.has(api);
  if (!isStarting) return undefined;
  return groupId === undefined || clientRelevance === 'known' ? clientRelevance : undefined;
}

function inferClientRole(
  { api, lastRequestedGroup }: ClientError,
  { group, transactionalId }: QuestionSubject,
): ClientRole {
  if (GROUP_MEMBER_APIS.has(api) || READ_APIS.has(api)) return 'consumer';
  if (WRITE_APIS.has(api) || transactionalId !== undefined) return 'producer';
  return (lastRequestedGroup ?? group) === undefined ? undefined : 'consumer';
}

/**
 * Whether a retry can overcome the error. CORRUPT_MESSAGE is excluded although Kafka calls it
 * retriable, because producers do not get past a damaged batch.
 */
const isTransientError = ({
  errorCode = ErrorCode.NONE,
  isResponseSuppressed,
}: ClientError): boolean =>
  isResponseSuppressed !== true &&
  errorCode !== ErrorCode.CORRUPT_MESSAGE &&
  (RETRIABLE_ERRORS.has(errorCode) || OTHER_RETRIED_ERRORS.has(errorCode));

/**
 * Returns whether an error still affects its client ('present') or may be overcome ('past').
 * Returns undefined for an error that is known to be overcome, or that healthy clients get, too.
 */
function classifyErrorRecency(
  error: ClientError,
  { wouldFailAgain }: ErrorDiagnosis,
  runningBroker: RunningBroker,
): 'present' | 'past' | undefined {
  const { errorCode = ErrorCode.NONE, count, firstMs, lastSeenMs, connectionId = -1 } = error;
  const ageMs = runningBroker.services.clock.monotonic() - lastSeenMs;
  const classifyByAge = (maxAgeMs: number) => (ageMs <= maxAgeMs ? 'present' : 'past');

  if (wouldFailAgain !== undefined) {
    return wouldFailAgain ? classifyByAge(FATAL_ERROR_WINDOW_MS) : undefined;
  }

  if (isTransientError(error)) {
    const isPersistent =
      count >= MIN_PERSISTENT_ERROR_COUNT &&
      lastSeenMs - firstMs >= MIN_PERSISTENT_ERROR_DURATION_MS;
    return isPersistent ? classifyByAge(ONGOING_ERROR_WINDOW_MS) : undefined;
  }

  // Ignores recoverable errors on connections that were already open when a test last reset the
  // broker's data. `reset.ts` explains them as effects of that reset.
  if (RECOVERABLE_ERRORS.has(errorCode)) {
    const hasOutlivedReset = getLastReset(runningBroker)?.connectionIds.has(connectionId) === true;
    return hasOutlivedReset ? undefined : classifyByAge(RECOVERABLE_ERROR_WINDOW_MS);
  }

  // If the client seems to have reconnected, the error counts as 'past' instead of being dropped,
  // because the new connection may belong to another application with the same client id.
  const mayHaveReconnected =
    error.api !== 'produce' &&
    !isStillRefused(error, runningBroker) &&
    hasReconnected(error, runningBroker);
  return mayHaveReconnected ? 'past' : classifyByAge(FATAL_ERROR_WINDOW_MS);
}

/**
 * After these errors, a new connection is no sign of recovery: the client that fences another one
 * looks the same as the fenced one.
 */
const FENCING_ERRORS: ReadonlySet<number | undefined> = new Set([
  ErrorCode.FENCED_INSTANCE_ID,
  ErrorCode.PRODUCER_FENCED,
  ErrorCode.INVALID_PRODUCER_EPOCH,
]);

function isStillRefused(
  { errorCode, connectionId }: ClientError,
  { listConnections }: RunningBroker,
): boolean {
  return (
    FENCING_ERRORS.has(errorCode) ||
    [...listConnections()].some(
      (connection) =>
        connection.id === connectionId && getConnectionActivity(connection).memberIds === undefined,
    )
  );
}

/** A consumer that closes after an error still sends a last fetch and a last commit. */
const MAX_REQUESTS_WHILE_CLOSING = 2;

/**
 * Whether a consumer has gone on after an error that has ended, such as that of a fault: it has
 * repeated the request without getting the error again, or its group was active later.
 */
function hasGroupOvercome(
  error: ClientError,
  recency: 'present' | 'past',
  { group, lastActiveMs }: QuestionSubject,
  { services: { clock }, listConnections }: RunningBroker,
): boolean {
  const { errorCode, connectionId, lastSeenMs } = error;
  const ageMs = clock.monotonic() - lastSeenMs;
  if (group === undefined || ageMs <= ONGOING_ERROR_WINDOW_MS) return false;
  // A consumer goes on with other partitions than a damaged one, and the client that has fenced
  // another one keeps the group active.
  if (errorCode === ErrorCode.CORRUPT_MESSAGE || FENCING_ERRORS.has(errorCode)) return false;
  // The client went on after these errors, but has lost its position or its partitions.
  if (recency === 'present' && RECOVERABLE_ERRORS.has(errorCode ?? ErrorCode.NONE)) return false;

  const isConnected = [...listConnections()].some(({ id }) => id === connectionId);
  const laterRequestCount = error.getLaterRequestCount?.() ?? 0;
  // A later Metadata request may name other topics.
  const hasRepeatedRequest =
    error.api !== 'metadata' && laterRequestCount > (isConnected ? 0 : MAX_REQUESTS_WHILE_CLOSING);

  const errorTimeMs = clock.now() - ageMs;
  const wasActiveLater = lastActiveMs > errorTimeMs + ONGOING_ERROR_WINDOW_MS;
  return hasRepeatedRequest || (recency === 'past' && wasActiveLater);
}

function buildErrorCause(
  error: ClientError,
  relevance: Relevance,
  subject: QuestionSubject,
  runningBroker: RunningBroker,
): CandidateCause | undefined {
  const errorName = ERROR_NAMES.get(error.errorCode ?? ErrorCode.NONE) ?? '';
  const advice =
    error.closeReason === undefined
      ? getErrorAdvice(errorName)
      : getRefusedConnectionAdvice(error.closeReason, error);
  // The broker's state says nothing about an error that a fault has injected.
  const diagnosis: ErrorDiagnosis =
    error.isInjected === true
      ? describeInjectedError(error, errorName)
      : diagnoseClientError(error, inferClientRole(error, subject), runningBroker);

  // An error for a subscribed topic counts as present at any age while its reason remains, because
  // a member that has given up gets no more errors.
  const isLasting =
    diagnosis.wouldFailAgain === true &&
    relevance === 'known' &&
    subject.subscribedTopics.includes(error.topic ?? '');
  const recency = isLasting ? 'present' : classifyErrorRecency(error, diagnosis, runningBroker);
  if (advice === undefined || recency === undefined) return undefined;
  if (recency === 'past' && relevance !== 'known') return undefined;
  if (
    diagnosis.wouldFailAgain !== true &&
    hasGroupOvercome(error, recency, subject, runningBroker)
  ) {
    return undefined;
  }

  const { cause, remedy, action } = { ...advice, ...diagnosis };
  const evidence = [
    describeErrorOccurrence(error, errorName, runningBroker.services.clock.monotonic()),
    diagnosis.evidence,
    recency === 'past' ? 'The error has not come again, so it may be overcome' : undefined,
    relevance === 'known' ? undefined : UNCERTAIN_CLIENT_MESSAGE,
  ];

  return {
    basis: relevance === 'known' && recency === 'present' ? 'told' : 'guess',
    cause,
    evidence: evidence.filter((sentence) => sentence !== undefined).join('. '),
    remedy,
    ...(action && { action }),
    ...(error.isInjected === true && { isInjected: true }),
    // With the error's name in `error`, this cause can be replaced by one that explains the error,
    // such as an evicted member. The name is omitted for the commits of a client that never was a
    // member, which no eviction explains.
    ...(error.closeReason === undefined && !isNonMemberCommitError(error) && { error: errorName }),
  };
}

const describeInjectedError = ({ api }: ClientError, errorName: string): ErrorDiagnosis => ({
  cause:
    api === undefined
      ? 'An injected fault fails a Produce request with acks=0, which closes its connection'
      : `An injected fault answers ${SERVER_APIS[api].name} with ${errorName}`,
  remedy: INJECTED_ERROR_REMEDY,
});

const formatDuration = (ms: number): string =>
  ms < 120_000 ? `${Math.round(ms / 1000)} s` : `${Math.round(ms / 60_000)} min`;

function describeErrorOccurrence(error: ClientError, errorName: string, nowMs: number): string {
  const { api, clientId, host, requester, count, firstMs, lastSeenMs, topic, partition } = error;
  const isAnonymous = requester === undefined || requester.principal.name === 'ANONYMOUS';
  const user = isAnonymous ? '' : ` (${formatPrincipal(requester.principal)})`;
  const clientName = clientId === '' ? 'a client' : `client ${clientId}`;
  const client = `${clientName}${user} at ${host}`;

  const ageText = `${formatDuration(nowMs - lastSeenMs)} ago`;
  const frequencyText =
    count === 1
      ? `once, ${ageText}`
      : `${count} times in the last ${formatDuration(nowMs - firstMs)}, most recently ${ageText}`;

  const isGenericReason =
    error.reason === undefined ||
    error.reason === ERROR_TEXTS.get(error.errorCode ?? ErrorCode.NONE);
  const reason = isGenericReason ? '' : `: ${error.reason.replace(/(?:(?<=\d)\))?[.?]$/, '')}`;
  if (api === undefined) {
    return `The listener ${error.listenerName} closed the connection of ${client} ${frequencyText}${reason}`;
  }

  const locationText = formatErrorLocation(topic, partition);
  const noResponseNote =
    error.isResponseSuppressed === true ? '. With acks=0, the producer gets no error' : '';
  return `${SERVER_APIS[api].name}${locationText} of ${client} failed with ${errorName} ${frequencyText}${reason}${noResponseNote}`;
}

function formatErrorLocation(topic: string | undefined, partition: number | undefined): string {
  if (topic === undefined) return '';
  if (partition === undefined) return ` for ${topic}`;
  return ` for ${formatPartitionName(topic, partition)}`;
}

export function findThrottlingCauses(
  { members }: GroupDescription,
  { services: { quotas }, listConnections }: RunningBroker,
): readonly Cause[] {
  if (!quotas.hasAnyQuota) return [];

  const isMember = (clientId: string, host: string): boolean =>
    members.some((member) => member.clientId === clientId && getMemberHost(member) === host);
  const throttledConnection = [...listConnections()].find(
    (connection) =>
      connection.remainingThrottleMs > 0 && isMember(connection.clientId, connection.remoteHost),
  );
  if (throttledConnection === undefined) return [];

  const { clientId, requester, remainingThrottleMs, hasQueuedRequests } = throttledConnection;
  const client = { user: requester.principal.name, clientId };
  const limits = Object.entries({
    consumer_byte_rate: quotas.fetch,
    request_percentage: quotas.request,
  }).flatMap(([name, { limits: quotaLimits }]) => {
    const quota = quotaLimits.findClientQuota(client);
    return quota === undefined ? [] : [{ name, ...quota }];
  });

  const limitsText = formatNameList(limits.map(({ name, limit }) => `${name}=${limit}`));
  const queueNote = hasQueuedRequests
    ? '. It has sent a further request before that time has passed, which the broker does not read yet'
    : '';
  return [
    {
      basis: 'seen',
      cause: `A quota slows ${clientId || client.user} down`,
      evidence: `Its connection is throttled for another ${Math.ceil(remainingThrottleMs)} ms because of ${limitsText}${queueNote}`,
      remedy: 'Raise the quota with kafka-configs --alter --add-config, for its user or client id',
      ...(limits[0] && { action: buildRemoveQuotaAction(limits[0]) }),
    },
  ];
}

function buildRemoveQuotaAction({
  name,
  limit,
  user,
  clientId,
}: Quota & { readonly name: string }): Action {
  const entityComponents = Object.entries({ user, 'client id': clientId }).filter(
    ([, value]) => value !== undefined,
  );
  const entityText = entityComponents
    .map(([type, value]) => (value === null ? `the default ${type}` : `${type} ${value}`))
    .join(', ');

  return {
    label: `Remove ${name}`,
    effect: `Removes the quota ${name}=${limit} of ${entityText}.`,
    method: 'PUT',
    path: 'quotas',
    body: {
      entity: {
        user,
        clientId,
      },
      remove: [name],
    },
  };
}
