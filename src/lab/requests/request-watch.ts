/**
 * Samples requests while a console page is open: records a few of each connection and API, and
 * counts the others. Failures have limits of their own, so that successes cannot displace them.
 */
import type { ResponseChunks, MutableConnection } from '../../api/dispatching.ts';
import { getResponseIfHasError, type ParsedRequestHeader } from '../../wire/header.ts';
import { ERROR_NAMES } from '../../wire/generated/errors.ts';
import { Reader } from '../../wire/reader.ts';
import { isFailure } from '../../inspect/explain/error-origins.ts';
import { ChangeSignal } from '../../inspect/change-signal.ts';
import type { RunningBroker } from '../broker-access.ts';
import { AS_OUTERMOST_LAYER } from '../interception.ts';
import { formatClientAddress, type RecordedRequest } from './recorded-request.ts';
import { RecentRequestBuffer, createRecordedRequest, tapOutcome } from './recording.ts';
import {
  createRequestAnnotations,
  deleteRequestAnnotations,
  type RequestAnnotations,
} from './request-notes.ts';

/**
 * The most requests that are recorded between two batches: for one connection and API, and in
 * total. 20 consecutive requests show the pattern of a client. The first request of a connection and
 * API is recorded even beyond the total, so that every client appears.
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
  readonly clientAddress: string;
  readonly api: string;
  requests: number;
  /** How many of them failed, or were cut off by a fault. */
  errors: number;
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

/** Counts the requests that were recorded since the last batch. A key is a connection and an API. */
class SampleBudget {
  readonly #countByKey = new Map<string, number>();
  #totalCount = 0;

  hasRoomFor(key: string): boolean {
    const count = this.#countByKey.get(key) ?? 0;
    return count === 0 || (count < MAX_SAMPLES_PER_API && this.#totalCount < MAX_SAMPLES_PER_BATCH);
  }

  add(key: string): void {
    this.#countByKey.set(key, (this.#countByKey.get(key) ?? 0) + 1);
    this.#totalCount++;
  }

  clear(): void {
    this.#countByKey.clear();
    this.#totalCount = 0;
  }
}

export class RequestSampler {
  readonly #getBroker: () => RunningBroker;
  readonly #watchers = new Set<Watcher>();
  readonly #sampleBudget = new SampleBudget();
  /** For requests that fail after `#sampleBudget` has had no room for them. */
  readonly #failureBudget = new SampleBudget();
  /** The recorded requests that `find` searches. Cleared when the first watcher starts. */
  readonly #recentRequests = new RecentRequestBuffer(MAX_STORED_REQUESTS, MAX_STORED_BYTES);
  readonly #recentFailures = new RecentRequestBuffer(MAX_STORED_REQUESTS, MAX_STORED_BYTES);
  #nextId: number;
  #interception: { readonly broker: RunningBroker; readonly remove: () => void } | undefined;

  constructor(getBroker: () => RunningBroker, firstRequestId = 1) {
    this.#getBroker = getBroker;
    this.#nextId = firstRequestId;
  }

  /** Returns undefined if the request was only counted, or is no longer kept. */
  find(id: number): RecordedRequest | undefined {
    const hasId = (request: RecordedRequest): boolean => request.id === id;
    return this.#recentFailures.requests.find(hasId) ?? this.#recentRequests.requests.find(hasId);
  }

  /** Yields the requests since the previous batch, until `signal` is aborted. */
  async *streamSampledBatches(signal: AbortSignal): AsyncGenerator<SampledRequestBatch> {
    const watcher: Watcher = {
      changeSignal: new ChangeSignal(signal),
      requests: [],
      unsampledCounts: new Map(),
    };
    if (this.#watchers.size === 0) {
      this.#recentRequests.clear();
      this.#recentFailures.clear();
    }
    this.#attachToRunningBroker();
    this.#watchers.add(watcher);

    try {
      while (!signal.aborted) {
        watcher.changeSignal.reset();
        this.#sampleBudget.clear();
        this.#failureBudget.clear();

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
      if (this.#watchers.size === 0) {
        this.#interception?.remove();
        this.#interception = undefined;
      }
    }
  }

  /** Follows the running broker, also after a restart. */
  #attachToRunningBroker(): void {
    const broker = this.#getBroker();
    if (broker === this.#interception?.broker) return;

    this.#interception?.remove();
    const remove = broker.intercept(
      (next, hasInnerLayers) => (header, connection, isDuringShutdown) =>
        this.#sampleRequest(
          { header, connection, forward: () => next(header, connection, isDuringShutdown) },
          broker,
          hasInnerLayers,
        ),
      AS_OUTERMOST_LAYER,
    );
    this.#interception = { broker, remove };
  }

  #sampleRequest(
    call: Call,
    { services }: RunningBroker,
    mayMeetFault: boolean,
  ): ResponseChunks | Promise<ResponseChunks> {
    const { header, connection } = call;
    const key = `${connection.id} ${connection.remotePort} ${header.servedApi.name}`;
    const { buffer, position, end } = header.body;
    const startedMs = services.clock.monotonic();

    let request: RecordedRequest | undefined;
    if (this.#sampleBudget.hasRoomFor(key)) {
      request = createRecordedRequest(header, connection, services, () => this.#nextId++);
      if (request === undefined) return call.forward();
      this.#sampleBudget.add(key);
    }

    return observeEnd(call, mayMeetFault, (requestEnd) => {
      const hasFailed = isFailedEnd(header, requestEnd);
      if (request === undefined && hasFailed && this.#failureBudget.hasRoomFor(key)) {
        // The handler has moved the reader. The memory is reused only after the response.
        const unreadHeader = { ...header, body: new Reader(buffer, position, end) };
        const timeMs = Math.round(services.clock.now() - (services.clock.monotonic() - startedMs));
        request = createRecordedRequest(
          unreadHeader,
          connection,
          services,
          () => this.#nextId++,
          timeMs,
        );
        this.#failureBudget.add(key);
      }

      if (request !== undefined) {
        const { response, unsentResponse, cutOffBy, annotations } = requestEnd;
        Object.assign(request.annotations, annotations, cutOffBy && { cutOffBy });
        if (cutOffBy === undefined) {
          request.answered(response, services.clock.monotonic() - startedMs, unsentResponse);
        }
        deleteRequestAnnotations(connection, request.correlationId);
        (hasFailed ? this.#recentFailures : this.#recentRequests).add(request);
      }

      for (const watcher of this.#watchers) {
        // Limits each watcher's queue, which would grow while that watcher does not read its stream
        // and others go on.
        if (request !== undefined && watcher.requests.length < MAX_STORED_REQUESTS) {
          watcher.requests.push(request);
          watcher.changeSignal.wake();
        } else {
          countUnsampledRequest(watcher, key, call, services.nodeId, hasFailed);
        }
      }
    });
  }
}

function countUnsampledRequest(
  { unsampledCounts, changeSignal }: Watcher,
  key: string,
  { header, connection }: Call,
  nodeId: number,
  hasFailed: boolean,
): void {
  const count = unsampledCounts.getOrInsertComputed(key, () => {
    changeSignal.wake();
    return {
      nodeId,
      connectionId: connection.id,
      clientAddress: formatClientAddress(connection),
      api: header.servedApi.api.name,
      requests: 0,
      errors: 0,
    };
  });

  count.requests++;
  if (hasFailed) count.errors++;
}

function isFailedEnd(
  { servedApi }: ParsedRequestHeader,
  { response, unsentResponse, cutOffBy, annotations }: RequestEnd,
): boolean {
  const failedResponse = unsentResponse ?? (response && getResponseIfHasError(response));
  if (failedResponse === undefined) return cutOffBy !== undefined;

  // Only an error of the whole response can be a normal step of the protocol.
  const { errorCode = 0 } = failedResponse as { readonly errorCode?: number };
  const isInjected = annotations?.errorSource === 'fault';
  return errorCode === 0 || isFailure(servedApi.api.name, ERROR_NAMES.get(errorCode), isInjected);
}

interface Call {
  readonly header: ParsedRequestHeader;
  readonly connection: MutableConnection;
  readonly forward: () => ResponseChunks | Promise<ResponseChunks>;
}

interface RequestEnd {
  readonly response?: ResponseChunks;
  readonly unsentResponse?: object | undefined;
  readonly cutOffBy?: RequestAnnotations['cutOffBy'];
  /** What faults and delays have done to the request. */
  readonly annotations?: RequestAnnotations;
}

/** Forwards a request, and calls `onEnd` once: with its outcome, or when a fault has cut it off. */
function observeEnd(
  { header, connection, forward }: Call,
  mayMeetFault: boolean,
  onEnd: (end: RequestEnd) => void,
): ResponseChunks | Promise<ResponseChunks> {
  if (!mayMeetFault) {
    return tapOutcome(forward, (response, unsentResponse) => onEnd({ response, unsentResponse }));
  }

  const { correlationId } = header;
  const annotations = createRequestAnnotations(connection, correlationId);
  const getFaultEffect = () => annotations.faults?.at(-1)?.effect.kind;

  let hasEnded = false;
  let removeCloseListener = (): void => undefined;
  const end = (requestEnd: RequestEnd): void => {
    if (hasEnded) return;
    hasEnded = true;
    removeCloseListener();
    deleteRequestAnnotations(connection, correlationId);
    onEnd({ ...requestEnd, annotations });
  };

  const outcome = tapOutcome(forward, (response, unsentResponse) =>
    end({ response, unsentResponse }),
  );
  if (getFaultEffect() === 'silence') end({ cutOffBy: 'silence' });
  if (hasEnded) return outcome;

  // A request that no fault has hit is not cut off: clients close connections on which a Fetch waits.
  removeCloseListener = connection.onClosed(() => {
    const cutOffBy = getFaultEffect();
    if (cutOffBy !== undefined) end({ cutOffBy });
  });
  return outcome;
}
