/**
 * Samples requests while a console page is open: records a few of each connection and API, and
 * counts the others.
 */
import type { ResponseChunks, Dispatch, MutableConnection } from '../../api/dispatching.ts';
import type { ParsedRequestHeader } from '../../wire/header.ts';
import { ChangeSignal } from '../../inspect/change-signal.ts';
import type { RunningBroker } from '../broker-access.ts';
import { AS_OUTERMOST_LAYER } from '../interception.ts';
import type { RecordedRequest } from './recorded-request.ts';
import { RecentRequestBuffer, createRecordedRequest, tapResponse } from './recording.ts';
import { deleteRequestAnnotations } from './request-notes.ts';

/**
 * The most requests that are recorded between two batches: for one connection and API, and in
 * total. 20 consecutive requests show the pattern of a client.
 */
const MAX_SAMPLES_PER_API = 20;
const MAX_SAMPLES_PER_BATCH = 100;
/** Limits for the recorded requests that are kept so that the console can show their details. */
const MAX_STORED_REQUESTS = 5000;
const MAX_STORED_BYTES = 8 * 1024 * 1024;

/** The number of requests of one connection and API that were counted but not recorded. */
export interface UnsampledRequestCount {
  readonly nodeId: number;
  readonly connectionId: number;
  readonly api: string;
  requests: number;
}

export interface SampledRequestBatch {
  readonly requests: readonly RecordedRequest[];
  readonly unsampledCounts: readonly UnsampledRequestCount[];
}

interface Watcher {
  readonly changeSignal: ChangeSignal;
  requests: RecordedRequest[];
  unsampledCounts: Map<string, UnsampledRequestCount>;
}

export class RequestSampler {
  readonly #getBroker: () => RunningBroker;
  readonly #watchers = new Set<Watcher>();
  /** Number of requests recorded since the last batch, by connection and API. */
  readonly #sampleCountByKey = new Map<string, number>();
  #totalSampleCount = 0;
  /** The recorded requests that `find` searches. Cleared when the first watcher starts. */
  readonly #recentRequests = new RecentRequestBuffer(MAX_STORED_REQUESTS, MAX_STORED_BYTES);
  #nextId = 1;
  #removeInterceptor: (() => void) | undefined;

  constructor(getBroker: () => RunningBroker) {
    this.#getBroker = getBroker;
  }

  /** Returns undefined if the request was only counted, or is no longer kept. */
  find(id: number): RecordedRequest | undefined {
    return this.#recentRequests.requests.find((request) => request.id === id);
  }

  /** Yields the requests since the previous batch, until `signal` is aborted. */
  async *streamSampledBatches(signal: AbortSignal): AsyncGenerator<SampledRequestBatch> {
    const watcher: Watcher = {
      changeSignal: new ChangeSignal(signal),
      requests: [],
      unsampledCounts: new Map(),
    };
    if (this.#watchers.size === 0) this.#startSampling();
    this.#watchers.add(watcher);

    try {
      while (!signal.aborted) {
        watcher.changeSignal.reset();
        this.#sampleCountByKey.clear();
        this.#totalSampleCount = 0;

        const { requests, unsampledCounts } = watcher;
        if (requests.length === 0 && unsampledCounts.size === 0) {
          await watcher.changeSignal.waitForChange();
          continue;
        }

        watcher.requests = [];
        watcher.unsampledCounts = new Map();
        yield { requests, unsampledCounts: [...unsampledCounts.values()] };
      }
    } finally {
      this.#watchers.delete(watcher);
      if (this.#watchers.size === 0) this.#removeInterceptor?.();
    }
  }

  #startSampling(): void {
    this.#recentRequests.clear();
    this.#removeInterceptor = this.#getBroker().intercept(
      (next) => (header, connection, isDuringShutdown) =>
        this.#sampleRequest(next, header, connection, isDuringShutdown),
      AS_OUTERMOST_LAYER,
    );
  }

  #sampleRequest(
    next: Dispatch,
    header: ParsedRequestHeader,
    connection: MutableConnection,
    isDuringShutdown?: boolean,
  ): ResponseChunks | Promise<ResponseChunks> {
    const key = `${connection.id} ${header.servedApi.name}`;
    const sampleCount = this.#sampleCountByKey.get(key) ?? 0;
    if (sampleCount >= MAX_SAMPLES_PER_API || this.#totalSampleCount >= MAX_SAMPLES_PER_BATCH) {
      this.#countUnsampledRequest(key, header, connection);
      return next(header, connection, isDuringShutdown);
    }

    const { services } = this.#getBroker();
    const request = createRecordedRequest(header, connection, services, () => this.#nextId++);
    if (request === undefined) return next(header, connection, isDuringShutdown);
    this.#sampleCountByKey.set(key, sampleCount + 1);
    this.#totalSampleCount++;

    const startedMs = services.clock.monotonic();
    return tapResponse(next(header, connection, isDuringShutdown), (response) => {
      request.answered(response, services.clock.monotonic() - startedMs);
      deleteRequestAnnotations(connection, request.correlationId);
      this.#recentRequests.add(request);

      for (const { requests, changeSignal } of this.#watchers) {
        requests.push(request);
        // Limits each watcher's queue, which would grow while that watcher does not read its stream
        // and others go on.
        if (requests.length > MAX_STORED_REQUESTS) requests.shift();
        changeSignal.wake();
      }
    });
  }

  #countUnsampledRequest(
    key: string,
    { servedApi }: ParsedRequestHeader,
    { id: connectionId }: MutableConnection,
  ): void {
    for (const { unsampledCounts, changeSignal } of this.#watchers) {
      const existingCount = unsampledCounts.get(key);
      if (existingCount !== undefined) {
        existingCount.requests++;
      } else {
        unsampledCounts.set(key, {
          nodeId: this.#getBroker().services.nodeId,
          connectionId,
          api: servedApi.api.name,
          requests: 1,
        });
        changeSignal.wake();
      }
    }
  }
}
