/** Notes where each connection begins to read a partition, and which records lie just before. */
import { getOrAdd } from '../../basics/map-entries.ts';
import { ErrorCode } from '../../wire/generated/errors.ts';
import { LATEST_TIMESTAMP } from '../../wire/list-offsets-timestamp.ts';
import { READ_COMMITTED } from '../../wire/special-values.ts';
import { formatPartitionName } from '../../wire/topic-name.ts';
import { setAndEvictOldest, truncateToLimitMemory } from '../client-errors.ts';
import type {
  ClientWait,
  EndOffsetLookup,
  FetchingConnection,
  FirstFetch,
  ObservedPeriod,
  StoredBatch,
} from './observations.ts';
import { addWait, type ObservedRequest, type TrackerContext } from './observed-request.ts';
import type { RecentBatch, WriteTracker } from './write-tracker.ts';

interface ConnectionState {
  readonly fetchingConnection: FetchingConnection;
  readonly partitionNames: Set<string>;
}

interface PendingLookup extends EndOffsetLookup {
  readonly connectionId: number;
  readonly batches: readonly RecentBatch[];
}

const MAX_PARTITIONS_PER_CONNECTION = 1000;
const MAX_LOOKUP_KEYS = 2000;
/** Several consumers may have the same client id. */
const MAX_LOOKUPS_PER_KEY = 8;
/** A consumer retries a lookup, or fetches from its result, within this time. */
const LOOKUP_VALIDITY_MS = 10_000;

export class FetchTracker {
  readonly #context: TrackerContext;
  readonly #writes: WriteTracker;
  readonly #stateByConnection: WeakMap<object, ConnectionState>;
  readonly #fetchingConnections = new Set<FetchingConnection>();
  readonly #firstFetches: FirstFetch[] = [];
  /** These two are by partition and client id, because some clients fetch on another connection. */
  readonly #lookups = new Map<string, PendingLookup[]>();
  readonly #failedLookups = new Map<
    string,
    { beganAtMs: number; atMs: number; waits: ClientWait[] }
  >();

  /** The connections of `previousTracker` are not taken for new consumers. */
  constructor(context: TrackerContext, writes: WriteTracker, previousTracker?: FetchTracker) {
    this.#context = context;
    this.#writes = writes;
    this.#stateByConnection =
      previousTracker === undefined ? new WeakMap() : previousTracker.#stateByConnection;
  }

  get factCount(): number {
    return this.#fetchingConnections.size + this.#firstFetches.length;
  }

  /** Call it with the response. */
  recordListOffsets(request: ObservedRequest): void {
    const endPartitionNames = new Set(
      request
        .decodeRequest<'listOffsets'>()
        .topics.flatMap(({ name, partitions }) =>
          partitions
            .filter(({ timestamp }) => Number(timestamp) === LATEST_TIMESTAMP)
            .map(({ partitionIndex }) => formatPartitionName(name, partitionIndex)),
        ),
    );
    if (endPartitionNames.size === 0) return;

    for (const { name, partitions } of request.decodeResponse<'listOffsets'>().topics) {
      for (const { partitionIndex, errorCode, offset } of partitions) {
        if (!endPartitionNames.has(formatPartitionName(name, partitionIndex))) continue;
        const endOffset = errorCode === ErrorCode.NONE ? Number(offset) : undefined;
        this.#recordEndLookup(request, truncateToLimitMemory(name), partitionIndex, endOffset);
      }
    }
  }

  /** `offset` is undefined after an error. */
  #recordEndLookup(
    request: ObservedRequest,
    topic: string,
    index: number,
    offset: number | undefined,
  ): void {
    const atMs = this.#context.readMonotonicMs();
    const key = buildLookupKey(request, topic, index);
    const failedLookup = this.#failedLookups.get(key);
    const isRetry = failedLookup !== undefined && atMs - failedLookup.atMs < LOOKUP_VALIDITY_MS;
    const beganAtMs = isRetry ? failedLookup.beganAtMs : request.atMs;

    // A refused client has waited until this retry.
    const waits = isRetry ? failedLookup.waits.map((wait) => ({ ...wait, endAtMs: atMs })) : [];
    const { race } = request.annotations;
    if (race?.isStale !== true) {
      addWait(waits, { startAtMs: request.atMs, endAtMs: atMs, delay: race?.delay });
    }
    if (offset === undefined) {
      setAndEvictOldest(this.#failedLookups, key, { beganAtMs, atMs, waits }, MAX_LOOKUP_KEYS);
      return;
    }

    this.#failedLookups.delete(key);
    const batches = this.#writes
      .listRecentBatches(this.#context.services.partitions.find(topic, index))
      .filter(({ firstOffset }) => firstOffset < offset);
    if (batches.length === 0) return;

    const lookup = { connectionId: request.connection.id, beganAtMs, atMs, offset, waits, batches };
    const lookups = [...(this.#lookups.get(key) ?? []), lookup].slice(-MAX_LOOKUPS_PER_KEY);
    setAndEvictOldest(this.#lookups, key, lookups, MAX_LOOKUP_KEYS);
  }

  /** Call it when the request arrives. */
  recordFetch(request: ObservedRequest): void {
    const { clientId, connection, atMs } = request;
    const state = getOrAdd(this.#stateByConnection, connection, () => ({
      fetchingConnection: { clientId, topics: [], lastAtMs: atMs },
      partitionNames: new Set<string>(),
    }));
    state.fetchingConnection.lastAtMs = atMs;

    this.#fetchingConnections.add(state.fetchingConnection);
    this.#recordNewPartitions(request, state);
  }

  #recordNewPartitions(request: ObservedRequest, state: ConnectionState): void {
    const { clientId, connection, atMs } = request;
    const { partitionNames, fetchingConnection } = state;
    const { image, clock } = this.#context.services;

    for (const { topic: name, topicId, partitions } of request.decodeRequest<'fetch'>().topics) {
      const topic = name ? truncateToLimitMemory(name) : image.topicsById.get(topicId)?.name;
      if (topic === undefined) continue;

      for (const { partition, fetchOffset } of partitions) {
        if (partitionNames.size >= MAX_PARTITIONS_PER_CONNECTION) return;
        const partitionName = formatPartitionName(topic, partition);
        if (partitionNames.has(partitionName)) continue;

        partitionNames.add(partitionName);

        if (fetchingConnection.topics.at(-1)?.topic !== topic) {
          fetchingConnection.topics.push({ topic, firstAtMs: atMs });
        }

        const endLookup = this.#takeEndLookup(request, topic, partition, Number(fetchOffset));
        this.#firstFetches.push({
          clientId,
          connectionId: connection.id,
          topic,
          partitionName,
          timeMs: clock.now(),
          atMs,
          endLookup,
        });
      }
    }
  }

  #takeEndLookup(
    request: ObservedRequest,
    topic: string,
    index: number,
    fetchOffset: number,
  ): EndOffsetLookup | undefined {
    const lookups = this.#lookups.get(buildLookupKey(request, topic, index)) ?? [];
    const candidates = lookups.filter(
      ({ offset, atMs }) => offset === fetchOffset && request.atMs - atMs < LOOKUP_VALIDITY_MS,
    );
    const lookup =
      candidates.find(({ connectionId }) => connectionId === request.connection.id) ??
      candidates.at(-1);
    if (lookup === undefined) return undefined;

    lookups.splice(lookups.indexOf(lookup), 1);
    return { ...lookup, batches: this.#selectReadableBatches(request, topic, index, lookup) };
  }

  /** A consumer from the earliest offset would not get deleted or aborted records either. */
  #selectReadableBatches(
    request: ObservedRequest,
    topic: string,
    index: number,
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

  collect(): Pick<ObservedPeriod, 'fetchingConnections' | 'firstFetches'> {
    return {
      fetchingConnections: [...this.#fetchingConnections],
      firstFetches: this.#firstFetches,
    };
  }
}

const buildLookupKey = ({ clientId }: ObservedRequest, topic: string, index: number): string =>
  `${formatPartitionName(topic, index)} ${clientId}`;
