/**
 * Remembers the latest errors that clients got, and the connections that the broker refused, for `explain`. Every broker loads
 * this file, so it only collects facts. `explain/clients.ts` interprets them.
 *
 * An entry contains only numbers and short texts of its own, and no part of a request's memory.
 *
 * The generated encoders mark a response that has an error code, so the broker examines no other responses.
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
import { notesOf } from './client-notes.ts';
import type { Struct } from './decoding.ts';
import { isOfBroker } from './faults/fetches.ts';
import { GROUP_KEY_TYPE, TRANSACTION_KEY_TYPE } from '../wire/special-values.ts';

/** The limit for each of groups, transactional ids, topics and the rest, so that one kind cannot displace the others. */
const MOST_ENTRIES = 200;
const MOST_OF_RESPONSE = 20;
const MOST_CHARACTERS = 300;
/** After such a pause, the count of an error begins again. */
const PAUSE_MS = 60_000;

/** Healthy clients get these errors in normal operation. */
const ROUTINE: ReadonlySet<unknown> = new Set([
  ErrorCode.MEMBER_ID_REQUIRED,
  ErrorCode.CONCURRENT_TRANSACTIONS,
  ErrorCode.TOPIC_ALREADY_EXISTS,
]);
/** Errors of other APIs matter only if they belong to a group, a topic or a transactional id. */
const WITHOUT_SUBJECT: ReadonlySet<ApiName> = new Set(['initProducerId', 'saslHandshake']);

export interface Client {
  readonly clientId: string;
  readonly software: string | undefined;
  readonly host: string;
  readonly listenerName: string;
  readonly connectionId: number | undefined;
  readonly requester: Requester | undefined;
  /** The group and the topic that the client has last asked for on this connection. */
  readonly askedGroup: string | undefined;
  readonly askedTopic: string | undefined;
}

interface Place {
  readonly groupId?: string | undefined;
  readonly transactionalId?: string | undefined;
  readonly topic?: string | undefined;
  readonly topicId?: string | undefined;
  readonly partition?: number | undefined;
}

interface Facts extends Place {
  readonly api?: ApiName | undefined;
  readonly errorCode?: number;
  readonly refusal?: ConnectionCloseReason;
  /** The broker's message, or its reason if the response has no place for it. */
  readonly reason?: string | undefined;
  /** The producer has acks=0, so the broker closed the connection instead of sending the error. */
  readonly isUnanswered?: boolean;
  /** The values of the request that may have caused the error. */
  readonly asked?: ReturnType<typeof askedIn>;
}

/** Times are those of the monotonic clock. Of several partitions with the same error, an entry names one. */
export interface ClientError extends Facts, Client {
  readonly count: number;
  readonly firstMs: number;
  readonly lastMs: number;
}

interface TimedDenial extends AuthorizationDenial {
  /** In milliseconds since the Unix epoch. */
  readonly timeMs: number;
}

/** The latest closed connection from a host to a listener. */
export interface Visit extends Client, Pick<ConnectionInfo, 'localHost' | 'localPort'> {
  readonly lastMs: number;
  /** Whether any connection from the host has sent a request that clients send only to advertised addresses. */
  readonly hasArrived: boolean;
}

/** A slice of a string keeps the whole string in memory, so the slice is copied. */
export const keptText = (text: string): string =>
  text.length > MOST_CHARACTERS ? Buffer.from(text.slice(0, MOST_CHARACTERS)).toString() : text;

const textOf = (value: unknown): string | undefined => (typeof value === 'string' && value !== '' ? keptText(value) : undefined);
const numberOf = (value: unknown): number | undefined => (value === undefined ? undefined : Number(value));
const structsIn = (value: unknown): readonly Struct[] =>
  Array.isArray(value) && typeof value[0] === 'object' ? (value as Struct[]) : [];

export class ClientErrors {
  readonly #clock: Clock;
  /** By kind of subject, the latest last. */
  readonly #errors = new Map<string, Map<string, ClientError>>();
  readonly #visits = new Map<string, Visit>();
  readonly #denials = new Map<string, TimedDenial>();

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** The latest first. */
  get all(): readonly ClientError[] {
    return [...this.#errors.values()].flatMap((kind) => [...kind.values()].reverse()).sort((a, b) => b.lastMs - a.lastMs);
  }

  get visits(): readonly Visit[] {
    return [...this.#visits.values()];
  }

  /** The latest first. */
  get denials(): readonly TimedDenial[] {
    return [...this.#denials.values()].reverse();
  }

  clear(): void {
    this.#denials.clear();
    this.#errors.clear();
    for (const [key, { hasArrived }] of this.#visits) if (!hasArrived) this.#visits.delete(key);
  }

  /** `head` has to be positioned before the body of the request. */
  answered(head: ParsedRequestHeader, peer: Peer, response: Struct, isUnanswered = false): void {
    const { name: api } = head.servedApi;
    if (api === 'apiVersions' || ROUTINE.has(response['errorCode'])) return;
    if (api === 'heartbeat' && response['errorCode'] === ErrorCode.REBALANCE_IN_PROGRESS) return;
    const request = head.servedApi.api.readRequest(head.body, head.apiVersion) as unknown as Struct;
    if (isOfBroker(head, request)) return;
    const found = new Map<string, Facts>();
    collect(response, placeIn(request, {}, request), request, (facts) => {
      if (!ROUTINE.has(facts.errorCode)) found.set(keyOf(facts), facts);
      return found.size < MOST_OF_RESPONSE;
    });
    const client = clientOf(peer, head.clientId);
    for (const facts of found.values()) {
      if (kindOf(facts) === 'other' && !WITHOUT_SUBJECT.has(api)) continue;
      this.#add({ ...facts, api, isUnanswered, asked: askedIn(request, facts) }, client);
    }
  }

  denied(denial: AuthorizationDenial): void {
    const { requester, operation, resourceType } = denial;
    const name = denial.name && keptText(denial.name);
    const key = JSON.stringify([requester.principal.name, requester.host, operation, resourceType, name, denial.apiName]);
    keepLatest(this.#denials, key, { ...denial, name, timeMs: this.#clock.now() });
  }

  refused(peer: Peer, clientId: string, refusal: ConnectionCloseReason, reason: string): void {
    this.#add({ refusal, reason: keptText(reason) }, clientOf(peer, clientId));
  }

  closed(peer: ConnectionInfo, clientId: string): void {
    const { hasArrived, askedTopic, askedGroup } = notesOf(peer);
    if (!hasArrived && (askedTopic ?? askedGroup) === undefined) return;
    const key = `${peer.listenerName} ${peer.remoteHost}`;
    if (this.#visits.get(key)?.hasArrived === true) return;
    const { localHost, localPort, remoteHost, listenerName } = peer;
    // The visit of a host that has arrived stays for ever, so it keeps no names.
    const client = hasArrived ? clientOf({ remoteHost, listenerName }, '') : clientOf(peer, clientId);
    const visit = { ...client, localHost, localPort, hasArrived, lastMs: this.#clock.monotonic() };
    keepLatest(this.#visits, key, visit);
  }

  #add(facts: Facts, client: Client): void {
    const kind = kindOf(facts);
    const entries = this.#errors.get(kind) ?? new Map<string, ClientError>();
    this.#errors.set(kind, entries);
    const { clientId, host, listenerName, requester, askedGroup } = client;
    const who = [clientId, host, listenerName, requester?.principal.name, askedGroup];
    const key = JSON.stringify([keyOf(facts), facts.api, facts.refusal, ...who]);
    const nowMs = this.#clock.monotonic();
    const before = entries.get(key);
    const { count, firstMs } = before !== undefined && nowMs - before.lastMs < PAUSE_MS ? before : { count: 0, firstMs: nowMs };
    keepLatest(entries, key, { ...facts, ...client, count: count + 1, firstMs, lastMs: nowMs });
  }
}

export function keepLatest<T>(entries: Map<string, T>, key: string, entry: T): void {
  entries.delete(key);
  entries.set(key, entry);
  const [oldest = key] = entries.keys();
  if (entries.size > MOST_ENTRIES) entries.delete(oldest);
}

export function clientOf(peer: Peer, clientId: string): Client {
  const { id, remoteHost, listenerName, requester } = peer;
  const { askedGroup, askedTopic } = notesOf(peer);
  const asked = { askedGroup: textOf(askedGroup), askedTopic: textOf(askedTopic) };
  const software = textOf(peer.clientSoftwareName);
  return { clientId: keptText(clientId), software, host: remoteHost, listenerName, connectionId: id, requester, ...asked };
}

function kindOf({ groupId, transactionalId, topic, topicId }: Place): string {
  if (groupId !== undefined) return 'group';
  if (transactionalId !== undefined) return 'transaction';
  return (topic ?? topicId) === undefined ? 'other' : 'topic';
}

const keyOf = ({ errorCode, groupId, transactionalId, topic, topicId }: Facts): string =>
  JSON.stringify([errorCode, groupId, transactionalId, topic ?? topicId]);

/** The first errors in a response, each with its partition, topic, group or transactional id. */
export function errorsIn(response: Struct, request: Struct): readonly Facts[] {
  const found: Facts[] = [];
  collect(response, placeIn(request, {}, request), request, (facts) => found.push(facts) < MOST_ENTRIES);
  return found;
}

/**
 * Goes by the names of fields, because the generated table of places is too large to load for the errors of healthy clients.
 * Ends when `take` returns false.
 */
function collect(struct: Struct, outer: Place, request: Struct, take: (facts: Facts) => boolean): boolean {
  const place = placeIn(struct, outer, request);
  const errorCode = Number(struct['errorCode'] || struct['partitionErrorCode'] || struct['acknowledgeErrorCode'] || 0);
  if (errorCode !== ErrorCode.NONE) {
    const ofRecord = structsIn(struct['recordErrors'])[0]?.['batchIndexErrorMessage'];
    if (!take({ ...place, errorCode, reason: textOf(ofRecord ?? struct['reason'] ?? struct['errorMessage']) })) return false;
  }
  return Object.values(struct).every((value) => structsIn(value).every((inner) => collect(inner, place, request, take)));
}

function placeIn(struct: Struct, outer: Place, { keyType }: Struct): Place {
  const resource = struct['resourceType'] === ConfigResourceType.TOPIC ? struct['resourceName'] : undefined;
  return {
    groupId: textOf(keyType === GROUP_KEY_TYPE ? struct['key'] : struct['groupId']) ?? outer.groupId,
    transactionalId:
      textOf(keyType === TRANSACTION_KEY_TYPE ? struct['key'] : struct['transactionalId']) ?? outer.transactionalId,
    topic: textOf(struct['topic'] ?? struct['topicName'] ?? struct['name'] ?? resource) ?? outer.topic,
    topicId: textOf(struct['topicId']) ?? outer.topicId,
    partition: numberOf(struct['partitionIndex'] ?? struct['partition'] ?? struct['index']) ?? outer.partition,
  };
}

function askedIn(request: Struct, { topic, topicId, partition }: Place) {
  const fetched = structsIn(request['topics']).find((one) =>
    topic === undefined ? one['topicId'] === topicId : one['topic'] === topic,
  );
  const assignors = structsIn(request['protocols']).map(({ name }) => name);
  return {
    generation: numberOf(request['generationIdOrMemberEpoch'] ?? request['generationId']),
    timeoutMs: numberOf(request['sessionTimeoutMs'] ?? request['transactionTimeoutMs']),
    instanceId: textOf(request['groupInstanceId'] ?? request['instanceId']),
    protocolType: textOf(request['protocolType']),
    assignors: textOf(request['serverAssignor'] ?? assignors.join(', ')),
    offset: numberOf(structsIn(fetched?.['partitions']).find((one) => one['partition'] === partition)?.['fetchOffset']),
  };
}
