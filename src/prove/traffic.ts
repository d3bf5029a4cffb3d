/** Follows the requests of the application: whether it works, what it reads, and how much it writes. */
import type { FaultHit } from '../lab/faults/fault.ts';
import type { RecordedRequest } from '../lab/requests/recorded-request.ts';
import type { RequestRecorder } from '../lab/requests/request-recorder.ts';
import type { Clock } from '../world/clock.ts';
import { advancing } from './requests.ts';
import { formatPartitionName } from '../wire/topic-name.ts';

/** Requests that show work. Idle clients also send fetches and commits, which only count if their offsets move. */
const WORK = new Set([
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
  /** The index has another name in ShareFetch. */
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

const isFetch = ({ api }: RecordedRequest): boolean => api === 'Fetch' || api === 'ShareFetch';

function hasDelivered({ response, responseBytes }: RecordedRequest): boolean {
  // A large response is not kept.
  if (response === undefined) return responseBytes > 0;
  const { responses = [] } = response as FetchResponse;
  return responses.some(({ partitions }) => partitions.some(({ records }) => (records?.sizeInBytes ?? 0) > 0));
}

export class Traffic {
  readonly #recorder: RequestRecorder;
  readonly #clock: Clock;
  readonly #nameOf: (topicId: string) => string | undefined;
  #lastId = 0;
  #workedMs: number;
  /** The longest time without work between two requests that show work. */
  longestPauseMs = 0;
  /** Partitions that the application has read since it started, as `topic-partition`. */
  readonly fetched = new Set<string>();
  /** The commits with a higher offset than those before. */
  readonly commits: RecordedRequest[] = [];
  /** The time of the last one of the present process, or 0. */
  committedMs = 0;
  #earlierCommits = 0;
  /** The number of writes. */
  writes = 0;
  /** The time between the first write and the last one. */
  writingMs = 0;
  #firstWriteMs: number | undefined;
  /** Whether the application has sent anything since it started. */
  isConnected = false;
  #isAdvancing = advancing();
  /** The last fetch offset for each connection and partition. */
  readonly #fetchOffsets = new Map<string, number | undefined>();

  constructor(recorder: RequestRecorder, clock: Clock, nameOf: (topicId: string) => string | undefined) {
    this.#recorder = recorder;
    this.#clock = clock;
    this.#nameOf = nameOf;
    this.#workedMs = clock.monotonic();
  }

  get requests(): readonly RecordedRequest[] {
    return this.#recorder.list();
  }

  /** Counts something else as work, such as a new process. */
  worked(): void {
    this.#workedMs = this.#clock.monotonic();
  }

  /** Forgets what the application has read, when it starts again. */
  restarted(): void {
    this.follow();
    this.fetched.clear();
    this.isConnected = false;
    this.committedMs = 0;
    this.#earlierCommits = this.commits.length;
    this.#isAdvancing = advancing();
    this.worked();
  }

  /** Returns the time since the last work. */
  idleMs(): number {
    this.follow();
    return this.#clock.monotonic() - this.#workedMs;
  }

  /** Returns this commit, which has just arrived, if it has a higher offset than those before. */
  advancingCommit({ clientId, correlationId }: Pick<FaultHit, 'clientId' | 'correlationId'>): RecordedRequest | undefined {
    this.follow();
    const isSame = (one: RecordedRequest): boolean => one.clientId === clientId && one.correlationId === correlationId;
    // A new process repeats the correlation ids of a killed one, whose last commit may never be answered.
    return this.commits.slice(this.#earlierCommits).findLast((one) => isSame(one) && one.durationMs === undefined);
  }

  /** Returns a function for the time at which the first fetch from now on has delivered records, if one has. */
  nextDelivery(): () => number | undefined {
    const answered = new Set(this.requests.filter(({ durationMs }) => durationMs !== undefined));
    return () => {
      const fetch = this.requests.find((one) => !answered.has(one) && isFetch(one) && hasDelivered(one));
      return fetch && fetch.timeMs + (fetch.durationMs ?? 0);
    };
  }

  /** Reads the requests that have arrived since the last call. */
  follow(): void {
    const now = this.#clock.monotonic();
    const requests = this.#recorder.list();
    let at = requests.length;
    while (at > 0 && (requests[at - 1]?.id ?? 0) > this.#lastId) at--;
    for (const one of requests.slice(at)) this.#note(one, now);
    this.#lastId = requests.at(-1)?.id ?? this.#lastId;
  }

  #note(one: RecordedRequest, now: number): void {
    if (!this.isConnected) this.#workedMs = now;
    this.isConnected = true;
    if (isFetch(one)) this.#noteFetch(one, now);
    if (one.api === 'Produce') {
      this.writes++;
      this.#firstWriteMs ??= now;
      this.writingMs = now - this.#firstWriteMs;
      this.longestPauseMs = Math.max(this.longestPauseMs, now - this.#workedMs);
    }
    const isAdvancing = this.#isAdvancing(one);
    if (isAdvancing) {
      this.commits.push(one);
      this.committedMs = one.timeMs;
    }
    if (isAdvancing || WORK.has(one.api)) this.#workedMs = now;
  }

  #noteFetch({ request, connectionId }: RecordedRequest, now: number): void {
    const { topics = [] } = (request ?? {}) as { readonly topics?: readonly FetchedTopic[] };
    for (const { topic, topicId, partitions } of topics)
      for (const { partition, partitionIndex = partition, fetchOffset } of partitions) {
        const place = formatPartitionName(topic || String(this.#nameOf(topicId ?? '')), String(partitionIndex));
        const key = `${connectionId} ${place}`;
        if (!this.fetched.has(place) || (this.#fetchOffsets.get(key) ?? fetchOffset) !== fetchOffset) this.#workedMs = now;
        this.fetched.add(place);
        this.#fetchOffsets.set(key, fetchOffset);
      }
  }
}
