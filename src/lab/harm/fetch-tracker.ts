/**
 * Notes the offset at which each connection begins to read a partition, and the recently written
 * records that it skipped by starting at the end.
 */
import { ErrorCode } from '../../wire/generated/errors.ts';
import { READ_COMMITTED } from '../../wire/special-values.ts';
import { formatPartitionName } from '../../wire/topic-name.ts';
import { setAndEvictOldest, truncateToLimitMemory } from '../client-errors.ts';
import {
  type FetchPosition,
  listEndLookupPartitions,
  readFetchPositions,
} from '../requests/consumer-positions.ts';
import type {
  ClientWait,
  EndOffsetLookup,
  FetchingConnection,
  FirstFetch,
  ObservedPeriod,
  RepeatedFetch,
  StoredBatch,
} from './observations.ts';
import {
  addWait,
  type ObservedRequest,
  type ResponseListener,
  type TrackerContext,
} from './observed-request.ts';
import type { RecentBatch, WriteTracker } from './write-tracker.ts';

interface FetchTimes {
  readonly monotonicMs: number;
  /** When the response was sent. Unset if sampling may have hidden further requests. */
  idleSinceAtMs?: number;
}

interface LastFetch {
  readonly offset: number;
  readonly times: FetchTimes;
}

interface ConnectionState {
  readonly fetchingConnection: FetchingConnection;
  readonly lastFetchByPartition: Map<string, LastFetch>;
  /** The batches that the connection skipped in each partition in which it began at the end. */
  readonly skippedByPartition: Map<string, { batches: readonly StoredBatch[] }>;
  /**
   * The latest fetch in a fetch session. Such a request also reads the partitions that it does not
   * name.
   */
  lastSessionFetch?: FetchTimes;
}

interface PendingLookup extends EndOffsetLookup {
  readonly clientId: string;
  readonly partitionName: string;
  readonly connectionId: number;
  readonly batches: readonly RecentBatch[];
}

const MAX_PARTITIONS_PER_CONNECTION = 1000;
const MAX_LOOKUP_KEYS = 2000;
/** Several lookups are kept for each key, because several consumers may have the same client id. */
const MAX_LOOKUPS_PER_KEY = 8;
/** How long a ListOffsets lookup is linked to a later retry, or to a fetch from its result. */
const LOOKUP_VALIDITY_MS = 10_000;

export class FetchTracker {
  readonly #context: TrackerContext;
  readonly #writes: WriteTracker;
  readonly #stateByConnection: WeakMap<object, ConnectionState>;
  readonly #fetchingConnections = new Set<FetchingConnection>();
  readonly #firstFetches: FirstFetch[] = [];
  readonly #repeatedFetches: RepeatedFetch[] = [];
  /**
   * `#lookups` and `#failedLookups` are keyed by partition and client id, because some clients look
   * up an offset on one connection and fetch on another.
   */
  readonly #lookups = new Map<string, PendingLookup[]>();
  readonly #failedLookups = new Map<
    string,
    { beganAtMs: number; monotonicMs: number; waits: ClientWait[] }
  >();

  /**
   * Takes over the connection states of `previousTracker`, so that its connections are not mistaken
   * for new consumers.
   */
  constructor(context: TrackerContext, writes: WriteTracker, previousTracker?: FetchTracker) {
    this.#context = context;
    this.#writes = writes;
    this.#stateByConnection =
      previousTracker === undefined ? new WeakMap() : previousTracker.#stateByConnection;
  }

  get observationCount(): number {
    return (
      this.#fetchingConnections.size +
      this.#lookups.size +
      this.#firstFetches.length +
      this.#repeatedFetches.length
    );
  }

  /** Records the lookups of end offsets. Call it when `request` has its response. */
  recordListOffsets(request: ObservedRequest): void {
    const endPartitionNames = listEndLookupPartitions(request.body);
    if (endPartitionNames.size === 0) return;

    for (const { name, partitions } of request.decodeResponse<'listOffsets'>().topics) {
      for (const { partitionIndex, errorCode, offset } of partitions) {
        if (!endPartitionNames.has(formatPartitionName(name, partitionIndex))) continue;
        const endOffset = errorCode === ErrorCode.NONE ? Number(offset) : undefined;
        this.#recordEndLookup(request, truncateToLimitMemory(name), partitionIndex, endOffset);
      }
    }
  }

  /**
   * Records one partition's lookup of the end offset, with the recent batches before that offset.
   * `offset` is undefined if the lookup failed.
   */
  #recordEndLookup(
    request: ObservedRequest,
    topic: string,
    index: number,
    offset: number | undefined,
  ): void {
    const monotonicMs = this.#context.readMonotonicMs();
    const partitionName = formatPartitionName(topic, index);
    const key = buildLookupKey(request, partitionName);
    const failedLookup = this.#failedLookups.get(key);
    const isRetry =
      failedLookup !== undefined && monotonicMs - failedLookup.monotonicMs < LOOKUP_VALIDITY_MS;
    const beganAtMs = isRetry ? failedLookup.beganAtMs : request.monotonicMs;

    // Extends the waits of a failed lookup until this retry, because the client has waited that
    // long.
    const waits = isRetry
      ? failedLookup.waits.map((wait) => ({ ...wait, endAtMs: monotonicMs }))
      : [];
    const { race } = request.annotations;
    if (race?.isStale !== true) {
      addWait(waits, {
        startAtMs: request.monotonicMs,
        endAtMs: monotonicMs,
        worstCaseDelayName: race?.delay,
      });
    }
    if (offset === undefined) {
      setAndEvictOldest(
        this.#failedLookups,
        key,
        { beganAtMs, monotonicMs, waits },
        MAX_LOOKUP_KEYS,
      );
      return;
    }

    this.#failedLookups.delete(key);
    const batches = this.#writes
      .listRecentBatches(this.#context.services.partitions.find(topic, index))
      .filter(({ firstOffset }) => firstOffset < offset);
    if (batches.length === 0) return;

    const lookup = {
      clientId: request.clientId,
      partitionName,
      connectionId: request.connection.id,
      beganAtMs,
      monotonicMs,
      offset,
      waits,
      batches,
    };
    const lookups = [...(this.#lookups.get(key) ?? []), lookup].slice(-MAX_LOOKUPS_PER_KEY);
    setAndEvictOldest(this.#lookups, key, lookups, MAX_LOOKUP_KEYS);
  }

  /**
   * Records the fetch positions. Call it when the request arrives, and the returned function with
   * the response.
   */
  observeFetch(request: ObservedRequest): ResponseListener {
    const { clientId, connection, monotonicMs } = request;
    const state = this.#stateByConnection.getOrInsertComputed(
      connection,
      (): ConnectionState => ({
        fetchingConnection: { clientId, topics: [], lastAtMs: monotonicMs },
        lastFetchByPartition: new Map(),
        skippedByPartition: new Map(),
      }),
    );
    state.fetchingConnection.lastAtMs = monotonicMs;

    this.#fetchingConnections.add(state.fetchingConnection);

    const times: FetchTimes = { monotonicMs };
    this.#recordPartitions(request, state, times);
    if (request.decodeRequest<'fetch'>().sessionId !== 0) state.lastSessionFetch = times;

    return () => {
      if (!request.isSample) times.idleSinceAtMs = this.#context.readMonotonicMs();
    };
  }

  #recordPartitions(request: ObservedRequest, state: ConnectionState, times: FetchTimes): void {
    const { lastFetchByPartition, fetchingConnection, lastSessionFetch } = state;
    const { image } = this.#context.services;

    for (const position of readFetchPositions(request.body, image.topicsById)) {
      const { topic, partitionName, offset } = position;
      const lastFetch = lastFetchByPartition.get(partitionName);
      if (!lastFetch && lastFetchByPartition.size >= MAX_PARTITIONS_PER_CONNECTION) return;
      lastFetchByPartition.set(partitionName, { offset, times });

      if (lastFetch === undefined) {
        if (fetchingConnection.topics.at(-1)?.topic !== topic) {
          fetchingConnection.topics.push({ topic, firstAtMs: request.monotonicMs });
        }
        this.#recordFirstFetch(request, position, state);
      } else if (offset > lastFetch.offset) {
        this.#recordRepeatedFetch(request, position, lastFetch, lastSessionFetch);
      } else if (offset < lastFetch.offset) {
        recordSeekBack(state, position);
      }
    }
  }

  #recordFirstFetch(
    request: ObservedRequest,
    position: FetchPosition,
    state: ConnectionState,
  ): void {
    const lookups = this.#lookups.get(buildLookupKey(request, position.partitionName)) ?? [];
    const lookup = findEndLookup(lookups, request, position.offset);
    if (lookup !== undefined) lookups.splice(lookups.indexOf(lookup), 1);

    const endLookup = lookup && {
      ...lookup,
      batches: this.#selectReadableBatches(request, position, lookup),
    };
    this.#firstFetches.push({ ...this.#describeFetch(request, position), endLookup });
    if (endLookup !== undefined) state.skippedByPartition.set(position.partitionName, endLookup);
  }

  /**
   * Records that a connection which already read the partition jumps to the result of an end
   * lookup. The lookup is not removed, because it may belong to a new consumer with the same client
   * id.
   */
  #recordRepeatedFetch(
    request: ObservedRequest,
    position: FetchPosition,
    { offset: lastOffset, times }: LastFetch,
    lastSessionFetch = times,
  ): void {
    const lookups = this.#lookups.get(buildLookupKey(request, position.partitionName));
    const lookup = lookups && findEndLookup(lookups, request, position.offset);
    if (lookup === undefined || lookup.monotonicMs < times.monotonicMs) return;

    const batches = this.#selectReadableBatches(request, position, lookup).filter(
      ({ firstOffset }) => firstOffset >= lastOffset,
    );
    this.#repeatedFetches.push({
      ...this.#describeFetch(request, position),
      endLookup: { ...lookup, batches },
      previousAtMs: times.monotonicMs,
      idleSinceAtMs: (lastSessionFetch.monotonicMs > times.monotonicMs ? lastSessionFetch : times)
        .idleSinceAtMs,
    });
  }

  #describeFetch(
    { clientId, connection, monotonicMs }: ObservedRequest,
    { topic, partitionName }: FetchPosition,
  ): FirstFetch {
    const timeMs = this.#context.services.clock.now();
    return { clientId, connectionId: connection.id, topic, partitionName, timeMs, monotonicMs };
  }

  /**
   * Returns the batches that a consumer skipped by starting at the end. Leaves out deleted and
   * aborted records, which a consumer from the earliest offset would not get either.
   */
  #selectReadableBatches(
    request: ObservedRequest,
    { topic, partition: index }: FetchPosition,
    { batches, offset }: PendingLookup,
  ): readonly StoredBatch[] {
    const partition = this.#context.services.partitions.find(topic, index);
    if (partition?.unavailabilityError !== ErrorCode.NONE) return [];

    const { log } = partition;
    const retainedBatches = batches.filter(({ firstOffset }) => firstOffset >= log.logStartOffset);
    const transactionalBatch = retainedBatches.find(({ producerId }) => producerId !== undefined);
    const isReadCommitted = request.decodeRequest<'fetch'>().isolationLevel === READ_COMMITTED;
    if (transactionalBatch === undefined || !isReadCommitted) return retainedBatches;

    const abortedTransactions = log.abortedTransactions(transactionalBatch.firstOffset, offset);
    const isAborted = (batch: RecentBatch): boolean =>
      abortedTransactions.some(
        ({ producerId, firstOffset, lastOffset }) =>
          producerId === batch.producerId &&
          firstOffset <= batch.firstOffset &&
          batch.firstOffset <= lastOffset,
      );
    return retainedBatches.filter((batch) => !isAborted(batch));
  }

  collect(): Pick<
    ObservedPeriod,
    'fetchingConnections' | 'firstFetches' | 'repeatedFetches' | 'unusedEndLookups'
  > {
    const unusedEndLookups = [...this.#lookups.values()]
      .flatMap((lookups) => lookups.slice(-1))
      .map(({ clientId, partitionName, monotonicMs, batches }) => ({
        clientId,
        partitionName,
        monotonicMs,
        lastWriteAtMs: batches.at(-1)?.monotonicMs ?? 0,
      }));
    return {
      unusedEndLookups,
      repeatedFetches: this.#repeatedFetches,
      fetchingConnections: [...this.#fetchingConnections],
      firstFetches: this.#firstFetches,
    };
  }
}

function recordSeekBack(state: ConnectionState, { partitionName, offset }: FetchPosition): void {
  const skipped = state.skippedByPartition.get(partitionName);
  if (skipped === undefined) return;
  skipped.batches = skipped.batches.filter(({ firstOffset }) => firstOffset < offset);
}

const buildLookupKey = ({ clientId }: ObservedRequest, partitionName: string): string =>
  `${partitionName} ${clientId}`;

function findEndLookup(
  lookups: readonly PendingLookup[],
  request: ObservedRequest,
  fetchOffset: number,
): PendingLookup | undefined {
  const candidates = lookups.filter(
    ({ offset, monotonicMs }) =>
      offset === fetchOffset && request.monotonicMs - monotonicMs < LOOKUP_VALIDITY_MS,
  );
  return (
    candidates.find(({ connectionId }) => connectionId === request.connection.id) ??
    candidates.at(-1)
  );
}
