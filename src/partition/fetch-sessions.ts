/**
 * Incremental fetch sessions (KIP-227). The broker remembers the partitions and offsets that a
 * client fetches. The client then sends only changes, and the response contains only partitions
 * that have changed.
 *
 * Invariants:
 * - `epoch` is the epoch that the session's next request must have. If the session has received
 *   another request in the meantime, the response to the earlier one is an error;
 * - a partition that returned records moves to the end of its session, so that the limits do not
 *   starve the partitions after it;
 * - there are at most `slots` sessions. A new session replaces one that was idle for
 *   EVICTION_AGE_MS, or a smaller one that is older than EVICTION_AGE_MS;
 * - a session ends with the first response that has a partition which the client may not read, or
 *   for a consumer one that does not exist. So a client cannot fill the memory with invented names;
 * - an idle session that contains a deleted topic ends within twice ABANDONED_AFTER_MS.
 */
import type { MetadataImage } from '../machine/metadata/image.ts';
import { ErrorCode } from '../wire/generated/errors.ts';
import type { FetchResponsePartitionDataDraft } from '../wire/generated/fetch.ts';
import { FINAL_SESSION_EPOCH, INITIAL_SESSION_EPOCH, NO_SESSION } from '../wire/special-values.ts';
import { ZERO_UUID } from '../wire/uuid.ts';
import type { Clock, Timer } from '../world/clock.ts';
import type { Random } from '../world/random.ts';

const MAX_INT32 = 0x7fffffff;
const EVICTION_AGE_MS = 120_000;
const ABANDONED_AFTER_MS = 30_000;

/**
 * Apache Kafka splits its session cache into this many equal shards, so its capacity is a multiple
 * of this number.
 */
const CACHE_SHARD_COUNT = 8;

/**
 * Number of sessions for `max.incremental.fetch.session.cache.slots`, rounded down to a multiple of
 * CACHE_SHARD_COUNT.
 */
export function computeSessionSlots(configuredSlots: number): number {
  return Math.trunc(configuredSlots / CACHE_SHARD_COUNT) * CACHE_SHARD_COUNT;
}

/**
 * A partition that the client fetches, with the request's fields and the offsets that the last
 * response returned.
 */
export interface FetchedPartition {
  /** Undefined if the topic id is unknown. */
  topic: string | undefined;
  /** The zero uuid if the client fetches by topic name. */
  readonly topicId: string;
  readonly index: number;
  readonly fetchOffset: number;
  readonly maxBytes: number;
  /** -1 if the request has no leader epoch. */
  readonly currentLeaderEpoch: number;
  readonly lastFetchedEpoch: number;
  /** The follower's log start offset. */
  readonly logStartOffset: number;
  returnedHighWatermark: number;
  returnedLogStartOffset: number;
}

export interface FetchedData {
  readonly partition: FetchedPartition;
  readonly data: FetchResponsePartitionDataDraft;
  readonly sizeInBytes: number;
}

export interface FetchSession {
  readonly id: number;
  readonly isFromFollower: boolean;
  readonly usesTopicIds: boolean;
  readonly createdMs: number;
  readonly partitions: Map<string, FetchedPartition>;
  epoch: number;
  lastUsedMs: number;
  /**
   * The number of partitions, and whether the session was older than EVICTION_AGE_MS, both at its
   * last use.
   */
  size: number;
  isPastEvictionAge: boolean;
}

/** The partitions to read for one request, and the session that they belong to. */
export type FetchContext = { readonly partitions: readonly FetchedPartition[] } & (
  | { readonly kind: 'refused'; readonly error: ErrorCode }
  | { readonly kind: 'sessionless' }
  | { readonly kind: 'full'; readonly usesTopicIds: boolean; readonly isFromFollower: boolean }
  | { readonly kind: 'incremental'; readonly session: FetchSession; readonly expectedEpoch: number }
);

export interface SessionRequest {
  readonly sessionId: number;
  readonly sessionEpoch: number;
  /** True for Fetch version 13 and later. */
  readonly usesTopicIds: boolean;
  readonly isFromFollower: boolean;
  /** New or changed partitions. If a partition is repeated, the last entry applies. */
  readonly partitions: readonly FetchedPartition[];
  readonly forgottenPartitions: readonly {
    readonly topic: string | undefined;
    readonly topicId: string;
    readonly index: number;
  }[];
  resolveTopicName(topicId: string): string | undefined;
}

export interface FetchSessionResponse {
  readonly error: ErrorCode;
  readonly sessionId: number;
  readonly results: readonly FetchedData[];
}

export interface FetchSessionsOptions {
  readonly clock: Clock;
  readonly random: Random;
  readonly image: Pick<MetadataImage, 'topicsByName' | 'topicsById'>;
  /** The maximum number of sessions, from `computeSessionSlots`. */
  readonly slots: number;
  /**
   * If set, a changed partition moves to the end of its session even if it returned no records, as
   * in older releases of Apache Kafka.
   */
  readonly rotatesEmptyPartitions?: boolean | undefined;
}

export class FetchSessions {
  readonly #clock: Clock;
  readonly #random: Random;
  readonly #image: FetchSessionsOptions['image'];
  readonly #maxSessions: number;
  readonly #rotatesEmptyPartitions: boolean;
  /** By session id, least recently used first. */
  readonly #sessions = new Map<number, FetchSession>();
  #evictionTimer: Timer | undefined;
  #isStopped = false;

  constructor(options: FetchSessionsOptions) {
    this.#clock = options.clock;
    this.#random = options.random;
    this.#image = options.image;
    this.#maxSessions = options.slots;
    this.#rotatesEmptyPartitions = options.rotatesEmptyPartitions === true;
  }

  get size(): number {
    return this.#sessions.size;
  }

  partitionsOf(sessionId: number): readonly FetchedPartition[] {
    return [...(this.#sessions.get(sessionId)?.partitions.values() ?? [])];
  }

  /** Determines which partitions to read for a request, and updates the request's session. */
  open(request: SessionRequest): FetchContext {
    const { sessionEpoch, sessionId } = request;
    if (sessionEpoch !== INITIAL_SESSION_EPOCH && sessionEpoch !== FINAL_SESSION_EPOCH) {
      return this.#openIncremental(request);
    }

    // A full fetch closes the client's previous session, which would otherwise keep its slot.
    if (sessionId !== NO_SESSION) this.#sessions.delete(sessionId);
    const partitions = deduplicatePartitions(request.partitions);
    if (sessionEpoch === FINAL_SESSION_EPOCH) return { kind: 'sessionless', partitions };

    return {
      kind: 'full',
      partitions,
      usesTopicIds: request.usesTopicIds,
      isFromFollower: request.isFromFollower,
    };
  }

  /**
   * Selects the results to return, and the session id. Must be called once for each opened context.
   */
  answer(context: FetchContext, results: readonly FetchedData[]): FetchSessionResponse {
    switch (context.kind) {
      case 'refused':
        return { error: context.error, sessionId: NO_SESSION, results: [] };
      case 'sessionless':
        return { error: ErrorCode.NONE, sessionId: NO_SESSION, results };
      case 'full':
        return {
          error: ErrorCode.NONE,
          sessionId: this.#createSession(context.usesTopicIds, context.isFromFollower, results),
          results,
        };
      case 'incremental':
        if (isSuperseded(context)) return this.answerNothing(context, results);
        return {
          error: ErrorCode.NONE,
          sessionId: this.#keepOrClose(context.session, results),
          results: this.#collectChangedResults(context.session, results),
        };
    }
  }

  /** Returns the same results as `answer`, but does not change the session. */
  preview(context: FetchContext, results: readonly FetchedData[]): readonly FetchedData[] {
    if (context.kind === 'refused' || isSuperseded(context)) return [];
    return context.kind === 'incremental' ? results.filter(mustRespond) : results;
  }

  /**
   * Builds a response without partitions, in place of `answer`. For a throttled client, which gets
   * the results with its next request.
   */
  answerNothing(context: FetchContext, results: readonly FetchedData[]): FetchSessionResponse {
    if (context.kind !== 'incremental') {
      return { error: ErrorCode.NONE, sessionId: NO_SESSION, results: [] };
    }

    const { session } = context;
    return isSuperseded(context)
      ? { error: ErrorCode.INVALID_FETCH_SESSION_EPOCH, sessionId: session.id, results: [] }
      : { error: ErrorCode.NONE, sessionId: this.#keepOrClose(session, results), results: [] };
  }

  /** For an error that a test injects into a partition. Returns whether it has ended the session. */
  closeIfEndedBy(sessionId: number, errorCode: number): boolean {
    const session = this.#sessions.get(sessionId);
    if (session === undefined || !endsSession(errorCode, session.isFromFollower)) return false;
    return this.#sessions.delete(sessionId);
  }

  /**
   * Schedules the eviction of idle sessions that contain a deleted topic. Must be called when a
   * topic is deleted.
   */
  scheduleAbandonedSessionCheck(): void {
    if (this.#evictionTimer !== undefined || this.#isStopped || this.#sessions.size === 0) return;
    this.#evictionTimer = this.#clock.after(ABANDONED_AFTER_MS, () => this.#evictAbandoned());
  }

  stop(): void {
    this.#isStopped = true;
    this.#evictionTimer?.cancel();
  }

  /**
   * Evicts the idle sessions that contain a deleted topic. Their clients have probably ended
   * without closing them, and otherwise open new sessions. Active sessions remain, because their
   * clients must get the error of the deleted partition.
   */
  #evictAbandoned(): void {
    this.#evictionTimer = undefined;

    const { topicsByName, topicsById } = this.#image;
    const isDeleted = ({ topic = '', topicId }: FetchedPartition): boolean =>
      topicId === ZERO_UUID ? !topicsByName.has(topic) : !topicsById.has(topicId);

    const now = this.#clock.monotonic();
    for (const { id, lastUsedMs, partitions } of this.#sessions.values()) {
      // The sessions are ordered by their last use, so all later ones are active, too.
      if (now - lastUsedMs < ABANDONED_AFTER_MS) return this.scheduleAbandonedSessionCheck();
      if ([...partitions.values()].some(isDeleted)) this.#sessions.delete(id);
    }
  }

  #openIncremental(request: SessionRequest): FetchContext {
    const session = this.#sessions.get(request.sessionId);
    if (session === undefined) return buildErrorContext(ErrorCode.FETCH_SESSION_ID_NOT_FOUND);
    // Another epoch means that a request or response was lost or reordered, so the client and the
    // broker may disagree about the session's partitions and offsets.
    if (session.epoch !== request.sessionEpoch) {
      return buildErrorContext(ErrorCode.INVALID_FETCH_SESSION_EPOCH);
    }
    if (session.usesTopicIds !== request.usesTopicIds) {
      return buildErrorContext(ErrorCode.FETCH_SESSION_TOPIC_ID_ERROR);
    }

    updateSession(session, request);
    if (session.partitions.size === 0) {
      this.#sessions.delete(session.id);
      return { kind: 'sessionless', partitions: deduplicatePartitions(request.partitions) };
    }

    this.#touch(session);
    session.epoch = getNextEpoch(session.epoch);
    return {
      kind: 'incremental',
      partitions: [...session.partitions.values()],
      session,
      expectedEpoch: session.epoch,
    };
  }

  /** Returns the session id for the response. */
  #keepOrClose({ id, isFromFollower }: FetchSession, results: readonly FetchedData[]): number {
    if (canKeepInSession(results, isFromFollower)) return id;

    this.#sessions.delete(id);
    return NO_SESSION;
  }

  #collectChangedResults(
    session: FetchSession,
    results: readonly FetchedData[],
  ): readonly FetchedData[] {
    const changedResults = results.filter((result) => {
      const isIncluded = mustRespond(result);
      recordReturnedOffsets(result.partition, result.data);
      return isIncluded;
    });
    if (session.partitions.size === 1) return changedResults;

    // The partitions that returned records move to the end of the session. Otherwise they could
    // fill every response, and starve the others.
    for (const { partition, sizeInBytes } of changedResults) {
      if (sizeInBytes === 0 && !this.#rotatesEmptyPartitions) continue;
      const key = toPartitionKey(partition);
      session.partitions.delete(key);
      session.partitions.set(key, partition);
    }

    return changedResults;
  }

  #createSession(
    usesTopicIds: boolean,
    isFromFollower: boolean,
    results: readonly FetchedData[],
  ): number {
    if (results.length === 0 || !canKeepInSession(results, isFromFollower)) return NO_SESSION;

    const isCacheFull = this.#sessions.size >= this.#maxSessions;
    if (isCacheFull && !this.#tryEvictSession(isFromFollower, results.length)) return NO_SESSION;

    const partitions = new Map<string, FetchedPartition>();
    for (const { partition, data } of results) {
      recordReturnedOffsets(partition, data);
      partitions.set(toPartitionKey(partition), partition);
    }

    const now = this.#clock.monotonic();
    const session: FetchSession = {
      id: this.#generateSessionId(),
      isFromFollower,
      usesTopicIds,
      createdMs: now,
      partitions,
      epoch: getNextEpoch(INITIAL_SESSION_EPOCH),
      lastUsedMs: now,
      size: 0,
      isPastEvictionAge: false,
    };

    this.#touch(session);
    return session.id;
  }

  #generateSessionId(): number {
    for (;;) {
      const id = 1 + this.#random.below(MAX_INT32 - 1);
      if (!this.#sessions.has(id)) return id;
    }
  }

  #touch(session: FetchSession): void {
    const now = this.#clock.monotonic();
    session.lastUsedMs = now;
    session.size = session.partitions.size;
    session.isPastEvictionAge = now - session.createdMs > EVICTION_AGE_MS;

    this.#sessions.delete(session.id);
    this.#sessions.set(session.id, session);
    this.scheduleAbandonedSessionCheck();
  }

  /**
   * Tries to make room for a new session of `size` partitions. Evicts a session that has been idle
   * for EVICTION_AGE_MS, or else a less valuable one that is older than that. A follower may also
   * evict a consumer's session of any age.
   */
  #tryEvictSession(isFromFollower: boolean, size: number): boolean {
    const [oldestSession] = this.#sessions.values();
    if (oldestSession === undefined) return false;
    if (this.#clock.monotonic() - oldestSession.lastUsedMs > EVICTION_AGE_MS) {
      return this.#sessions.delete(oldestSession.id);
    }

    let evictionCandidate: FetchSession | undefined;
    for (const session of this.#sessions.values()) {
      const hasPriority = isFromFollower && !session.isFromFollower;
      if (!session.isPastEvictionAge && !hasPriority) continue;
      if (evictionCandidate === undefined || compareEvictionOrder(session, evictionCandidate) < 0) {
        evictionCandidate = session;
      }
    }

    if (evictionCandidate === undefined) return false;

    // Evict the candidate only if the new session ranks above it: followers rank above consumers,
    // and then larger sessions above smaller ones, because they save more bytes per request.
    const newSessionKey = { isFromFollower, size, id: 0 };
    if (compareEvictionOrder(newSessionKey, evictionCandidate) < 0) return false;
    return this.#sessions.delete(evictionCandidate.id);
  }
}

function canKeepInSession(results: readonly FetchedData[], isFromFollower: boolean): boolean {
  for (const { data } of results) {
    if (data.errorCode !== ErrorCode.NONE && endsSession(data.errorCode, isFromFollower)) {
      return false;
    }
  }
  return true;
}

/** A follower keeps its session for an unknown topic, which it may know before its leader. */
function endsSession(errorCode: number | undefined, isFromFollower: boolean): boolean {
  const isUnknown =
    errorCode === ErrorCode.UNKNOWN_TOPIC_OR_PARTITION || errorCode === ErrorCode.UNKNOWN_TOPIC_ID;
  return errorCode === ErrorCode.TOPIC_AUTHORIZATION_FAILED || (isUnknown && !isFromFollower);
}

type EvictionKey = Pick<FetchSession, 'isFromFollower' | 'size' | 'id'>;

/** Negative if `a` must be evicted before `b`. */
function compareEvictionOrder(a: EvictionKey, b: EvictionKey): number {
  if (a.isFromFollower !== b.isFromFollower) return a.isFromFollower ? 1 : -1;
  return a.size === b.size ? a.id - b.id : a.size - b.size;
}

function buildErrorContext(error: ErrorCode): FetchContext {
  return { kind: 'refused', error, partitions: [] };
}

/** The largest int32 is followed by 1, because epoch 0 opens a new session. */
function getNextEpoch(epoch: number): number {
  return epoch === MAX_INT32 ? 1 : epoch + 1;
}

function toPartitionKey(partition: {
  readonly topic: string | undefined;
  readonly topicId: string;
  readonly index: number;
}): string {
  return partition.topicId === ZERO_UUID
    ? `${partition.topic}/${partition.index}`
    : `${partition.topicId}/${partition.index}`;
}

/** Removes duplicates: keeps the position of the first entry and the values of the last. */
function deduplicatePartitions(
  partitions: readonly FetchedPartition[],
): readonly FetchedPartition[] {
  if (partitions.length < 2) return partitions;

  const partitionsByKey = new Map<string, FetchedPartition>();
  for (const partition of partitions) partitionsByKey.set(toPartitionKey(partition), partition);
  return partitionsByKey.size === partitions.length ? partitions : [...partitionsByKey.values()];
}

function updateSession(session: FetchSession, request: SessionRequest): void {
  for (const partition of request.partitions) {
    const key = toPartitionKey(partition);
    const cachedPartition = session.partitions.get(key);
    // The request replaces all fields except the offsets last returned to the client. If the topic
    // was deleted in the meantime, its name is kept, too.
    if (cachedPartition !== undefined) {
      partition.topic ??= cachedPartition.topic;
      partition.returnedHighWatermark = cachedPartition.returnedHighWatermark;
      partition.returnedLogStartOffset = cachedPartition.returnedLogStartOffset;
    }
    session.partitions.set(key, partition);
  }

  for (const forgottenPartition of request.forgottenPartitions) {
    session.partitions.delete(toPartitionKey(forgottenPartition));
  }

  if (!session.usesTopicIds) return;
  for (const partition of session.partitions.values()) {
    partition.topic ??= request.resolveTopicName(partition.topicId);
  }
}

/** Whether the session has received another request in the meantime. */
function isSuperseded(context: FetchContext): boolean {
  return context.kind === 'incremental' && context.session.epoch !== context.expectedEpoch;
}

function mustRespond({ partition, data, sizeInBytes }: FetchedData): boolean {
  return sizeInBytes > 0 || hasChanged(partition, data);
}

function hasChanged(partition: FetchedPartition, data: FetchResponsePartitionDataDraft): boolean {
  return (
    data.errorCode !== ErrorCode.NONE ||
    partition.returnedHighWatermark !== Number(data.highWatermark) ||
    partition.returnedLogStartOffset !== Number(data.logStartOffset ?? -1) ||
    data.divergingEpoch !== undefined ||
    (data.preferredReadReplica ?? -1) !== -1
  );
}

/**
 * Remembers the offsets that the response tells the client. After an error, the high watermark
 * counts as not returned, so that the next response includes the partition again.
 */
function recordReturnedOffsets(
  partition: FetchedPartition,
  data: FetchResponsePartitionDataDraft,
): void {
  partition.returnedHighWatermark =
    data.errorCode === ErrorCode.NONE ? Number(data.highWatermark) : -1;
  partition.returnedLogStartOffset = Number(data.logStartOffset ?? -1);
}
