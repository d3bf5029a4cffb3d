/**
 * Follows the requests of the application: whether it works, what it reads, and how much it writes.
 */
import type { FaultHit } from '../../lab/faults/fault.ts';
import type { RecordedRequest } from '../../lab/requests/recorded-request.ts';
import type { RequestRecorder } from '../../lab/requests/request-recorder.ts';
import type { Clock } from '../../world/clock.ts';
import { createAdvancingCommitFilter } from './requests.ts';
import { formatPartitionName } from '../../wire/topic-name.ts';

/**
 * Requests that show work. Idle clients also send fetches and commits, which only count if their
 * offsets move.
 */
const ACTIVITY_APIS = new Set([
  'Produce',
  'ShareAcknowledge',
  'AddPartitionsToTxn',
  'EndTxn',
  'InitProducerId',
  'JoinGroup',
  'SyncGroup',
  'LeaveGroup',
]);

interface FetchedTopic {
  readonly topic?: string;
  readonly topicId?: string;
  /** Fetch names a partition's index `partition`, and ShareFetch names it `partitionIndex`. */
  readonly partitions: readonly {
    readonly partition?: number;
    readonly partitionIndex?: number;
    readonly fetchOffset?: number;
  }[];
}

interface FetchResponse {
  readonly responses?: readonly {
    readonly partitions: readonly { readonly records?: { readonly sizeInBytes: number } | null }[];
  }[];
}

/** An offset of a partition, at the time of a request. */
export interface OffsetAtRequest {
  readonly requestId: number;
  readonly partitionName: string;
  readonly offset: number;
}

export interface ReadStart extends OffsetAtRequest {
  /**
   * Whether a new connection merely continues the read, at an offset that is not below that of the
   * last fetch.
   */
  readonly continuesRead?: boolean;
}

const isFetch = ({ api }: RecordedRequest): boolean => api === 'Fetch' || api === 'ShareFetch';

function hasDeliveredRecords({ response, responseBytes }: RecordedRequest): boolean {
  // A large response is not recorded, and is assumed to contain records.
  if (response === undefined) return responseBytes > 0;

  const { responses = [] } = response as FetchResponse;
  return responses.some(({ partitions }) =>
    partitions.some(({ records }) => (records?.sizeInBytes ?? 0) > 0),
  );
}

export class TrafficMonitor {
  readonly #recorder: RequestRecorder;
  readonly #clock: Clock;
  readonly #resolveTopicName: (topicId: string) => string | undefined;
  #lastRequestId = 0;
  #lastActivityMs: number;
  /** The longest idle time before a Produce request. */
  longestPauseMs = 0;
  /** Partitions that the application has read since it started, as `topic-partition`. */
  readonly fetchedPartitions = new Set<string>();
  /** The offset of the latest fetch for each of `fetchedPartitions`. */
  readonly fetchOffsetByPartition = new Map<string, number | undefined>();
  /** The fetches with which a connection has begun to read a partition, or has gone back in it. */
  readonly readStarts: ReadStart[] = [];
  /** The commits with a higher offset than those before. */
  readonly commits: RecordedRequest[] = [];
  /** The time of the present process's last advancing commit, or 0. */
  lastCommitMs = 0;
  #commitCountAtRestart = 0;
  /** The number of Produce requests. */
  writeCount = 0;
  /** The time between the first write and the last one. */
  firstToLastWriteMs = 0;
  #firstWriteMs: number | undefined;
  /** Whether the application has sent any request since it last started. */
  isConnected = false;
  #isAdvancingCommit = createAdvancingCommitFilter();
  /** The last fetch offset for each connection and partition. */
  readonly #fetchOffsets = new Map<string, number | undefined>();

  constructor(
    recorder: RequestRecorder,
    clock: Clock,
    resolveTopicName: (topicId: string) => string | undefined,
  ) {
    this.#recorder = recorder;
    this.#clock = clock;
    this.#resolveTopicName = resolveTopicName;
    this.#lastActivityMs = clock.monotonic();
  }

  get requests(): readonly RecordedRequest[] {
    return this.#recorder.list();
  }

  /** Restarts the idle time for something that is no request, such as a new process. */
  markActivity(): void {
    this.#lastActivityMs = this.#clock.monotonic();
  }

  /** Forgets what the application has read, when it starts again. */
  onRestart(): void {
    this.processNewRequests();
    this.fetchedPartitions.clear();
    this.fetchOffsetByPartition.clear();
    this.isConnected = false;
    this.lastCommitMs = 0;
    this.#commitCountAtRestart = this.commits.length;
    this.#isAdvancingCommit = createAdvancingCommitFilter();
    this.markActivity();
  }

  /**
   * Returns the time since the application's last request that shows work, or since `markActivity`.
   */
  getIdleMs(): number {
    this.processNewRequests();
    return this.#clock.monotonic() - this.#lastActivityMs;
  }

  /**
   * Returns the unanswered commit with these ids, if it commits a higher offset than those before.
   */
  getCommitIfOffsetAdvances({
    clientId,
    correlationId,
  }: Pick<FaultHit, 'clientId' | 'correlationId'>): RecordedRequest | undefined {
    this.processNewRequests();
    const isSame = (request: RecordedRequest): boolean =>
      request.clientId === clientId && request.correlationId === correlationId;

    // Skips the commits of earlier processes. A new process repeats the correlation ids of a killed
    // one, whose last commit may never be answered.
    return this.commits
      .slice(this.#commitCountAtRestart)
      .findLast((request) => isSame(request) && request.durationMs === undefined);
  }

  /**
   * Returns a function for the time at which the first fetch from now on has delivered records, if
   * one has.
   */
  watchNextDelivery(): () => number | undefined {
    const completedRequests = new Set(
      this.requests.filter(({ durationMs }) => durationMs !== undefined),
    );

    return () => {
      const fetch = this.requests.find(
        (request) =>
          !completedRequests.has(request) && isFetch(request) && hasDeliveredRecords(request),
      );
      return fetch && fetch.timeMs + (fetch.durationMs ?? 0);
    };
  }

  /** Reads the requests that have arrived since the last call. */
  processNewRequests(): void {
    const now = this.#clock.monotonic();
    const requests = this.#recorder.list();

    let firstNewIndex = requests.length;
    while (firstNewIndex > 0 && (requests[firstNewIndex - 1]?.id ?? 0) > this.#lastRequestId) {
      firstNewIndex--;
    }

    for (const request of requests.slice(firstNewIndex)) this.#trackRequest(request, now);
    this.#lastRequestId = requests.at(-1)?.id ?? this.#lastRequestId;
  }

  #trackRequest(request: RecordedRequest, now: number): void {
    if (!this.isConnected) this.#lastActivityMs = now;
    this.isConnected = true;

    if (isFetch(request)) this.#trackFetch(request, now);
    if (request.api === 'Produce') {
      this.writeCount++;
      this.#firstWriteMs ??= now;
      this.firstToLastWriteMs = now - this.#firstWriteMs;
      this.longestPauseMs = Math.max(this.longestPauseMs, now - this.#lastActivityMs);
    }

    const isAdvancing = this.#isAdvancingCommit(request);
    if (isAdvancing) {
      this.commits.push(request);
      this.lastCommitMs = request.timeMs;
    }

    if (isAdvancing || ACTIVITY_APIS.has(request.api)) this.#lastActivityMs = now;
  }

  #trackFetch({ id, request, connectionId }: RecordedRequest, now: number): void {
    const { topics = [] } = (request ?? {}) as { readonly topics?: readonly FetchedTopic[] };
    for (const { topic, topicId, partitions } of topics) {
      for (const { partition, partitionIndex = partition, fetchOffset } of partitions) {
        const partitionLabel = formatPartitionName(
          topic || String(this.#resolveTopicName(topicId ?? '')),
          String(partitionIndex),
        );
        const key = `${connectionId} ${partitionLabel}`;

        const isNewPartition = !this.fetchedPartitions.has(partitionLabel);
        const previousOffset = this.#fetchOffsets.get(key);
        const hasOffsetMoved = previousOffset !== undefined && previousOffset !== fetchOffset;
        if (isNewPartition || hasOffsetMoved) this.#lastActivityMs = now;

        if (fetchOffset !== undefined && fetchOffset < (previousOffset ?? Infinity)) {
          this.readStarts.push({
            requestId: id,
            partitionName: partitionLabel,
            offset: fetchOffset,
            continuesRead:
              fetchOffset >= (this.fetchOffsetByPartition.get(partitionLabel) ?? Infinity),
          });
        }
        this.fetchedPartitions.add(partitionLabel);
        this.fetchOffsetByPartition.set(partitionLabel, fetchOffset);
        this.#fetchOffsets.set(key, fetchOffset);
      }
    }
  }
}
