/** Turns the errors that the broker remembers into causes, for the clients that a question concerns. Also finds quotas. */
import type { Group } from '../../admin/group-kinds.ts';
import { Refusal } from '../../wire/refusal.ts';
import { findGroup, offsetsOf } from '../../admin/groups.ts';
import type { Kafka } from '../../client/kafka.ts';
import { CLIENT_SOFTWARE } from '../../client/kafka-client.ts';
import { historyOf, type Stay } from '../../inspect/explain/history.ts';
import { Inquiry } from '../../inspect/explain/inquiry.ts';
import { departuresIn } from '../../inspect/explain/membership.ts';
import { isInternalTo, wantedTopics } from '../../inspect/explain/subscriptions.ts';
import type { Question } from '../../inspect/explain/question.ts';
import { INTERNAL_TOPICS, OFFSETS_TOPIC, formatPartitionName, SCHEMAS_TOPIC } from '../../wire/topic-name.ts';
import { nearestName } from '../../basics/nearest-name.ts';
import { type Action, type Cause, some } from '../../inspect/explain/cause.ts';
import { adviceOn } from '../../inspect/explain/errors.ts';
import type { Quota } from '../../machine/quota/quota-limits.ts';
import type { ApiName } from '../../wire/generated/apis.ts';
import { ERROR_TEXTS } from '../../wire/generated/error-texts.ts';
import { ERROR_NAMES, ErrorCode } from '../../wire/generated/errors.ts';
import { RETRIABLE_ERRORS } from '../../wire/generated/retriable-errors.ts';
import { SERVER_APIS } from '../../wire/generated/server-apis.ts';
import { formatPrincipal } from '../../wire/principal.ts';
import type { RunningBroker } from '../broker-access.ts';
import { lastClearMs } from '../clearing/lagging-consumers.ts';
import { type Client, type ClientError, clientOf, keptText } from '../client-errors.ts';
import { lastResetOf } from '../snapshots/last-reset.ts';
import { adviceOnRefusal, hasReturned, strandedClients } from './connections.ts';
import { type Finding, findingOn, isOfOutsider, JOINS, type Role } from './findings.ts';
import { hostOf } from './members.ts';
import { notesOf } from '../client-notes.ts';

interface Subject extends Question {
  /** The topics that the group reads. */
  readonly topics: readonly string[];
  /** Those of them that are in its latest subscription or topology. */
  readonly wanted: readonly string[];
  /** The client ids of its members. */
  readonly clientIds: readonly string[];
  /** Its earlier members, if it has none now. */
  readonly former: readonly Stay[];
}

/** A client that retries sends its next request within this time. */
const ONGOING_MS = 10_000;
/** An error that clients retry is a problem only if it lasts this long. */
const PERSISTENT_MS = 2000;
const PERSISTENT_COUNT = 3;
/** For this long, an error from which a client recovers with a loss counts as the cause. */
const FRESH_MS = 60_000;
/** For this long, an error that stops a client counts as the cause. */
const RECENT_MS = 5 * 60_000;
const FORGOTTEN_MS = 60 * 60_000;

/** Clients retry after these errors, too, although Kafka does not call them retriable. */
const ALSO_RETRIED: ReadonlySet<number> = new Set([
  ErrorCode.REBALANCE_IN_PROGRESS,
  ErrorCode.STALE_MEMBER_EPOCH,
  ErrorCode.BROKER_NOT_AVAILABLE,
]);
const RECOVERED: ReadonlySet<number> = new Set([
  ErrorCode.OFFSET_OUT_OF_RANGE,
  ErrorCode.UNKNOWN_MEMBER_ID,
  ErrorCode.ILLEGAL_GENERATION,
  ErrorCode.FENCED_MEMBER_EPOCH,
  ErrorCode.UNKNOWN_PRODUCER_ID,
  ErrorCode.OUT_OF_ORDER_SEQUENCE_NUMBER,
  ErrorCode.INVALID_RECORD_STATE,
  ErrorCode.TRANSACTION_ABORTABLE,
]);

type Apis = ReadonlySet<ApiName | undefined>;

const READING: Apis = new Set(['fetch', 'listOffsets', 'offsetForLeaderEpoch', 'shareFetch', 'shareAcknowledge']);
const OF_MEMBERS: Apis = new Set([...JOINS, 'syncGroup', 'heartbeat', 'offsetCommit', 'offsetFetch', 'txnOffsetCommit']);
const WRITING: Apis = new Set([
  'produce',
  'initProducerId',
  'addPartitionsToTxn',
  'addOffsetsToTxn',
  'txnOffsetCommit',
  'endTxn',
]);
const LOOKING_UP: Apis = new Set(['metadata', 'findCoordinator', 'listOffsets', 'offsetFetch']);
const CHANGING_TOPICS: Apis = new Set([
  'createTopics',
  'createPartitions',
  'deleteTopics',
  'deleteRecords',
  'incrementalAlterConfigs',
  'alterConfigs',
]);

/** Whether a client is known to belong to the question, or only may. Undefined if it does not. */
type Tie = 'known' | 'possible' | undefined;

const DOUBT = 'The broker cannot tell whether this is the client in question';

const isOwn = ({ software }: Client): boolean => software === CLIENT_SOFTWARE.clientSoftwareName;

/** Blumfeld's commands ask for things that need not exist, and print the errors that matter themselves. */
const isOwnLookUp = (error: ClientError): boolean =>
  isOwn(error) &&
  (LOOKING_UP.has(error.api) || (READING.has(error.api) && [SCHEMAS_TOPIC, ...INTERNAL_TOPICS].includes(error.topic ?? '')));

/** Errors of the clients in question come before failures of clients that may be others, unless the clients have recovered. */
export async function toldCauses(question: Question, running: RunningBroker, kafka: Kafka): Promise<readonly Cause[]> {
  const subject = await subjectOf(question, running, kafka);
  const { image, clock } = running.services;
  const nowMs = clock.monotonic();
  const errors = running.clientErrors.all
    .filter(({ lastMs }) => nowMs - lastMs < FORGOTTEN_MS)
    .map((one) => ({ ...one, topic: one.topic ?? image.topicsById.get(one.topicId ?? '')?.name }))
    .filter((one) => !isOwnLookUp(one))
    .sort((a, b) => rankOf(a) - rankOf(b));
  const tieOfClient = tiesTo(subject, errors, running);
  const found = errors.flatMap((error) => {
    const tie = tieOf(error, subject, tieOfClient(error, wasMember(error, subject, running)), running);
    const cause = tie && causeOf(error, tie, subject, running);
    return cause === undefined ? [] : { tie, cause, error };
  });
  const causesWith = (wanted: Tie): readonly Cause[] => found.filter(({ tie }) => tie === wanted).map(({ cause }) => cause);
  const present = causesWith('known').filter(({ basis }) => basis === 'told');
  const concerns = (client: Client): boolean => !isOwn(client) && tieOfClient(client) !== undefined;
  // A client that got an error has a better reason to request only metadata.
  const stranded = present.length > 0 ? [] : strandedClients(running, nowMs - RECENT_MS, concerns);
  const stopping = found.flatMap(({ tie, cause, error }) => (tie === 'known' && rankOf(error) === 0 ? cause : []));
  const all = [...present, ...stopping, ...causesWith('possible'), ...stranded, ...causesWith('known')];
  return all.filter((one, index) => all.findIndex(({ cause }) => cause === one.cause) === index);
}

/** Errors that stop a client come first. */
const rankOf = (error: ClientError): number => (isPassing(error) || RECOVERED.has(error.errorCode ?? ErrorCode.NONE) ? 1 : 0);

async function subjectOf({ group, topic, transactionalId }: Question, running: RunningBroker, kafka: Kafka): Promise<Subject> {
  const { image, groups } = running.services;
  const coordinator = group === undefined ? -1 : (image.partition(OFFSETS_TOPIC, groups.topic.partitionOf(group))?.leader ?? -1);
  // Members also get errors from brokers that do not coordinate their group.
  const anywhere: Kafka = { ...kafka, coordinator: (_groupId, name, request) => kafka.broker(coordinator, name, request) };
  const found = group === undefined || coordinator < 0 ? undefined : await findGroup(group, anywhere).catch(unlessRefused);
  const members = found?.members ?? [];
  const committed = found === undefined ? [] : ((await offsetsOf(found, anywhere).catch(unlessRefused)) ?? []);
  const read = [...committed, ...members.flatMap(({ assignment }) => assignment)].map((one) => one.topic);
  const former = group === undefined || coordinator < 0 || members.length > 0 ? [] : await departuresOf(group, running, kafka);
  const wanted = (await wantedTopics(found, former, anywhere).catch(unlessRefused)) ?? [];
  return {
    wanted,
    former,
    group: group && keptText(group),
    topic: topic && keptText(topic),
    transactionalId: transactionalId && keptText(transactionalId),
    topics: [...read, ...wanted],
    clientIds: members.map(({ clientId }) => keptText(clientId)),
  };
}

async function departuresOf(groupId: string, running: RunningBroker, kafka: Kafka): Promise<readonly Stay[]> {
  const { groups, clock } = running.services;
  const history = await historyOf(groupId, groups.topic.partitionOf(groupId), new Inquiry(kafka));
  const fromMs = Math.max(clock.now() - FORGOTTEN_MS, lastResetOf(running)?.timeMs ?? 0, lastClearMs(running));
  return history === undefined ? [] : departuresIn(history, fromMs);
}

/** The errors of clients matter most when the coordinator does not answer. */
function unlessRefused(error: unknown): undefined {
  if (!(error instanceof Refusal)) throw error;
}

/** Whether a member that has gone got the error, while it joined or later. */
function wasMember(error: ClientError, { former, topics }: Subject, { services: { clock } }: RunningBroker): boolean {
  const originMs = clock.now() - clock.monotonic();
  const isDuring = ({ startMs, endMs = Infinity }: Stay): boolean =>
    originMs + error.firstMs <= endMs && originMs + error.lastMs >= startMs - FRESH_MS;
  return topics.includes(error.topic ?? '') && former.some((one) => keptText(one.clientId) === error.clientId && isDuring(one));
}

/** Most requests name no group, and applications may share a client id, so all connections with that id are compared. */
function tiesTo(subject: Subject, errors: readonly ClientError[], running: RunningBroker) {
  const open = Array.from(running.connections(), (one) => clientOf(one, one.clientId));
  const known = [...open, ...errors.map((one) => ({ ...one, askedGroup: one.askedGroup ?? one.groupId }))];
  const { group, topic, transactionalId, clientIds } = subject;
  return (client: Client, isFormer = false): Tie => {
    const same = (one: Client): boolean =>
      one.clientId === client.clientId &&
      one.host === client.host &&
      one.requester?.principal.name === client.requester?.principal.name;
    if (topic !== undefined) {
      if (client.askedTopic === undefined) return 'possible';
      return client.askedTopic === topic ? 'known' : undefined;
    }
    const askedGroup = client.askedGroup ?? open.find(({ connectionId }) => connectionId === client.connectionId)?.askedGroup;
    if (group === undefined) {
      const ids = new Set(errors.filter(same).flatMap((one) => one.transactionalId ?? []));
      return askedGroup === undefined && (ids.size === 0 || ids.has(transactionalId ?? '')) ? 'possible' : undefined;
    }
    if (askedGroup !== undefined) return askedGroup === group ? 'known' : undefined;
    const groups = new Set(known.filter(same).flatMap((one) => one.askedGroup ?? []));
    if (isFormer || clientIds.includes(client.clientId)) groups.add(group);
    if (groups.has(group)) return groups.size === 1 ? 'known' : 'possible';
    return groups.size === 0 && clientIds.length === 0 ? 'possible' : undefined;
  };
}

const atMostPossible = (tie: Tie): Tie => tie && 'possible';

function tieOf(error: ClientError, subject: Subject, ofClient: Tie, running: RunningBroker): Tie {
  // A client id does not identify a client that has named nothing yet.
  if (error.refusal !== undefined || error.api === 'saslHandshake')
    return (error.askedGroup ?? error.askedTopic) === undefined ? atMostPossible(ofClient) : ofClient;
  if (subject.topic !== undefined) return tieToTopic(error, subject.topic, ofClient, running);
  const linked = ofClient === 'possible' && !mayBeAwaited(error, subject, running) ? undefined : ofClient;
  if (subject.group !== undefined) return tieToGroup(error, subject, linked);
  if (error.transactionalId === undefined) return error.api === 'metadata' ? linked : undefined;
  const isOfProducer = WRITING.has(error.api) || error.api === 'findCoordinator';
  return isOfProducer && error.transactionalId === subject.transactionalId ? 'known' : undefined;
}

const isTopicMissing = ({ errorCode, api }: ClientError): boolean =>
  api === 'metadata' && (errorCode === ErrorCode.UNKNOWN_TOPIC_OR_PARTITION || errorCode === ErrorCode.LEADER_NOT_AVAILABLE);

/**
 * Whether an unknown client with an error for a topic may be the one in question. The topic has to fit those of the group. If
 * these are unknown, the error has to be one that keeps a client from naming its group or transactional id.
 */
function mayBeAwaited(error: ClientError, { topics }: Subject, { services: { image }, connections }: RunningBroker): boolean {
  const { topic = '', connectionId } = error;
  const isMisspelt = (names: Iterable<string>): boolean => isTopicMissing(error) && nearestName(topic, names) !== undefined;
  if (topics.length > 0) return topics.includes(topic) || isMisspelt(topics);
  if (!isTopicMissing(error)) return rankOf(error) === 0;
  const open = [...connections()].find(({ id }) => id === connectionId);
  return open === undefined ? isMisspelt(image.topicsByName.keys()) : !notesOf(open).hasArrived;
}

function tieToGroup(error: ClientError, { group = '', topics, clientIds }: Subject, ofClient: Tie): Tie {
  const { api, groupId, topic = '', askedGroup } = error;
  if (isTopicMissing(error) && isInternalTo(group, topic)) return undefined;
  if (groupId !== undefined) {
    const isOfConsumer = OF_MEMBERS.has(api) || READING.has(api) || api === 'findCoordinator' || api === 'addOffsetsToTxn';
    return isOfConsumer && groupId === group ? 'known' : undefined;
  }
  if (api !== 'metadata' && !READING.has(api)) return undefined;
  const areTopicsKnown = clientIds.length > 0 && topics.length > 0;
  return !areTopicsKnown || topics.includes(topic) || askedGroup === group ? ofClient : undefined;
}

function tieToTopic(error: ClientError, name: string, ofClient: Tie, { services: { image } }: RunningBroker): Tie {
  const { api, topic, groupId, errorCode } = error;
  if (topic === name) {
    const isAboutTopic = groupId === undefined || errorCode === ErrorCode.TOPIC_AUTHORIZATION_FAILED;
    const isOfUser = api === 'metadata' || [READING, OF_MEMBERS, WRITING, CHANGING_TOPICS].some((apis) => apis.has(api));
    return isAboutTopic && isOfUser ? 'known' : undefined;
  }
  if (topic !== undefined) return !image.topicsByName.has(topic) && nearestName(topic, [name]) === name ? 'possible' : undefined;
  // A client that cannot start never gets to write or to read.
  const isStarting = api === 'initProducerId' || api === 'findCoordinator' || WRITING.has(api);
  if (!isStarting) return undefined;
  return groupId === undefined || ofClient === 'known' ? ofClient : undefined;
}

function roleOf({ api, askedGroup }: ClientError, { group, transactionalId }: Subject): Role {
  if (OF_MEMBERS.has(api) || READING.has(api)) return 'consumer';
  if (WRITING.has(api) || transactionalId !== undefined) return 'producer';
  return (askedGroup ?? group) === undefined ? undefined : 'consumer';
}

/** Producers do not get past a damaged batch, although Kafka calls that error retriable. */
const isPassing = ({ errorCode = ErrorCode.NONE, isUnanswered }: ClientError): boolean =>
  isUnanswered !== true &&
  errorCode !== ErrorCode.CORRUPT_MESSAGE &&
  (RETRIABLE_ERRORS.has(errorCode) || ALSO_RETRIED.has(errorCode));

/** Returns undefined for an error that is overcome, or that healthy clients get, too. */
function tenseOf(error: ClientError, { holds }: Finding, running: RunningBroker): 'present' | 'past' | undefined {
  const { errorCode = ErrorCode.NONE, count, firstMs, lastMs, connectionId = -1 } = error;
  const ageMs = running.services.clock.monotonic() - lastMs;
  const within = (ms: number) => (ageMs <= ms ? 'present' : 'past');
  if (holds !== undefined) return holds ? within(RECENT_MS) : undefined;
  if (isPassing(error)) return count >= PERSISTENT_COUNT && lastMs - firstMs >= PERSISTENT_MS ? within(ONGOING_MS) : undefined;
  // `reset.ts` explains what a reset does to the clients that stay connected.
  if (RECOVERED.has(errorCode))
    return lastResetOf(running)?.connectionIds.has(connectionId) === true ? undefined : within(FRESH_MS);
  // Another application may have the same client id, so a client that seems to have returned makes the error only less likely.
  const mayHaveReturned = error.api !== 'produce' && !isStillRefused(error, running) && hasReturned(error, running);
  return mayHaveReturned ? 'past' : within(RECENT_MS);
}

/** A fenced client is replaced by one that looks the same. */
const FENCED: ReadonlySet<number | undefined> = new Set([
  ErrorCode.FENCED_INSTANCE_ID,
  ErrorCode.PRODUCER_FENCED,
  ErrorCode.INVALID_PRODUCER_EPOCH,
]);

function isStillRefused({ errorCode, connectionId }: ClientError, { connections }: RunningBroker): boolean {
  return (
    FENCED.has(errorCode) || [...connections()].some((one) => one.id === connectionId && notesOf(one).memberIds === undefined)
  );
}

function causeOf(error: ClientError, tie: Tie, subject: Subject, running: RunningBroker): Cause | undefined {
  const name = ERROR_NAMES.get(error.errorCode ?? ErrorCode.NONE) ?? '';
  const advice = error.refusal === undefined ? adviceOn(name) : adviceOnRefusal(error.refusal, error);
  const finding = findingOn(error, roleOf(error, subject), running);
  // A member that has given up gets no more errors, although their reason remains.
  const isLasting = finding.holds === true && tie === 'known' && subject.wanted.includes(error.topic ?? '');
  const tense = isLasting ? 'present' : tenseOf(error, finding, running);
  if (advice === undefined || tense === undefined || (tense === 'past' && tie !== 'known')) return undefined;
  const { cause, remedy, action } = { ...advice, ...finding };
  const evidence = [
    whatHappened(error, name, running.services.clock.monotonic()),
    finding.evidence,
    tense === 'past' ? 'The error has not come again, so it may be overcome' : undefined,
    tie === 'known' ? undefined : DOUBT,
  ];
  return {
    basis: tie === 'known' && tense === 'present' ? 'told' : 'guess',
    cause,
    evidence: evidence.filter((sentence) => sentence !== undefined).join('. '),
    remedy,
    ...(action && { action }),
    // A member that has dropped out does not explain the commits of a client that never was one.
    ...(error.refusal === undefined && !isOfOutsider(error) && { error: name }),
  };
}

const duration = (ms: number): string => (ms < 120_000 ? `${Math.round(ms / 1000)} s` : `${Math.round(ms / 60_000)} min`);

function whatHappened(error: ClientError, name: string, nowMs: number): string {
  const { api, clientId, host, requester, count, firstMs, lastMs, topic, partition } = error;
  const user =
    requester === undefined || requester.principal.name === 'ANONYMOUS' ? '' : ` (${formatPrincipal(requester.principal)})`;
  const client = `${clientId === '' ? 'a client' : `client ${clientId}`}${user} at ${host}`;
  const ago = `${duration(nowMs - lastMs)} ago`;
  const when = count === 1 ? `once, ${ago}` : `${count} times in the last ${duration(nowMs - firstMs)}, most recently ${ago}`;
  const isGeneral = error.reason === undefined || error.reason === ERROR_TEXTS.get(error.errorCode ?? ErrorCode.NONE);
  const reason = isGeneral ? '' : `: ${error.reason.replace(/(?:(?<=\d)\))?[.?]$/, '')}`;
  if (api === undefined) return `The listener ${error.listenerName} closed the connection of ${client} ${when}${reason}`;
  const place = topic === undefined ? '' : ` for ${partition === undefined ? topic : formatPartitionName(topic, partition)}`;
  const unanswered = error.isUnanswered === true ? '. With acks=0, the producer gets no error' : '';
  return `${SERVER_APIS[api].name}${place} of ${client} failed with ${name} ${when}${reason}${unanswered}`;
}

export function throttled({ members }: Group, { services: { quotas }, connections }: RunningBroker): readonly Cause[] {
  if (!quotas.hasAnyQuota) return [];
  const isMember = (clientId: string, host: string): boolean =>
    members.some((member) => member.clientId === clientId && hostOf(member) === host);
  const held = [...connections()].find((one) => one.throttledMs > 0 && isMember(one.clientId, one.remoteHost));
  if (held === undefined) return [];
  const { clientId, requester, throttledMs } = held;
  const client = { user: requester.principal.name, clientId };
  const limits = Object.entries({ consumer_byte_rate: quotas.fetch, request_percentage: quotas.request }).flatMap(
    ([name, { limits: all }]) => {
      const quota = all.findClientQuota(client);
      return quota === undefined ? [] : [{ name, ...quota }];
    },
  );
  return [
    {
      basis: 'seen',
      cause: `A quota slows ${clientId || client.user} down`,
      evidence: `Its connection is throttled for another ${Math.ceil(throttledMs)} ms because of ${some(limits.map(({ name, limit }) => `${name}=${limit}`))}`,
      remedy: 'Raise the quota with kafka-configs --alter --add-config, for its user or client id',
      ...(limits[0] && { action: removing(limits[0]) }),
    },
  ];
}

function removing({ name, limit, user, clientId }: Quota & { readonly name: string }): Action {
  const parts = Object.entries({ user, 'client id': clientId }).filter(([, value]) => value !== undefined);
  const whose = parts.map(([type, value]) => (value === null ? `the default ${type}` : `${type} ${value}`)).join(', ');
  return {
    label: `Remove ${name}`,
    effect: `Removes the quota ${name}=${limit} of ${whose}.`,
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
