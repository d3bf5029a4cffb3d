/** Records requests, and keeps the latest ones. */
import type { BrokerServices } from '../../api/context.ts';
import type { ResponseChunks, MutableConnection } from '../../api/dispatching.ts';
import { DecodeError } from '../../wire/decode-error.ts';
import { ErrorCode } from '../../wire/generated/errors.ts';
import { PLACES } from '../../wire/generated/places.ts';
import type { ParsedRequestHeader } from '../../wire/header.ts';
import { UnreportedError } from '../../wire/protocol-violation.ts';
import { findUnreadableField } from '../../wire/unreadable-request.ts';
import { decodeRequestBody, type Struct } from '../decoding.ts';
import { expandIncrementalFetch } from '../faults/fetches.ts';
import { isInterBrokerRequest } from '../inter-broker-request.ts';
import { filterMessageResources } from '../faults/message-resources.ts';
import { RecordedRequest } from './recorded-request.ts';

/**
 * Creates the record of a request that has arrived. Returns undefined for requests between brokers,
 * and for unsupported versions.
 */
export function createRecordedRequest(
  header: ParsedRequestHeader,
  connection: MutableConnection,
  services: BrokerServices,
  allocateId: () => number,
  timeMs = services.clock.now(),
): RecordedRequest | undefined {
  const { servedApi, apiVersion } = header;
  const isVersionSupported =
    apiVersion >= servedApi.minVersion && apiVersion <= servedApi.maxVersion;
  if (!isVersionSupported || servedApi.name === 'writeTxnMarkers') return undefined;

  const request = decodeOrDescribeRequest(header);
  const isReadable = typeof request !== 'string';
  if (isReadable && isInterBrokerRequest(header, request)) return undefined;

  const { nodeId } = services;
  const topicIdByName = isReadable
    ? extractTopics(request, header, services)
    : new Map<string, undefined>();
  return new RecordedRequest(
    { id: allocateId(), timeMs, nodeId, topicIdByName },
    header,
    connection,
    request,
  );
}

/** Returns the request, or the reason why it cannot be read. */
function decodeOrDescribeRequest(header: ParsedRequestHeader): Struct | string {
  try {
    return decodeRequestBody(header);
  } catch (error) {
    if (!(error instanceof DecodeError)) throw error;
    return findUnreadableField(header.body.buffer)?.message ?? error.message;
  }
}

/**
 * Runs `forward`, and calls `onOutcome` before the client learns the outcome. A producer with acks=0
 * gets no response: `unsentResponse` then has the errors of the records that were refused. An
 * unreadable request gets no response either.
 */
export function tapOutcome(
  forward: () => ResponseChunks | Promise<ResponseChunks>,
  onOutcome: (response: ResponseChunks, unsentResponse?: object) => void,
): ResponseChunks | Promise<ResponseChunks> {
  const notifyAndRethrow = (error: unknown): never => {
    if (error instanceof UnreportedError) onOutcome(undefined, error.response);
    if (error instanceof DecodeError) {
      onOutcome(undefined, { errorCode: ErrorCode.INVALID_REQUEST });
    }
    throw error;
  };

  try {
    return tapResponse(forward(), onOutcome, notifyAndRethrow);
  } catch (error) {
    return notifyAndRethrow(error);
  }
}

/** Calls `onResponse` before the client gets the answer. */
export function tapResponse(
  response: ResponseChunks | Promise<ResponseChunks>,
  onResponse: (response: ResponseChunks) => void,
  onRejected?: (error: unknown) => never,
): ResponseChunks | Promise<ResponseChunks> {
  const notifyListener = (resolvedResponse: ResponseChunks): ResponseChunks => {
    onResponse(resolvedResponse);
    return resolvedResponse;
  };
  return response instanceof Promise
    ? response.then(notifyListener, onRejected)
    : notifyListener(response);
}

function extractTopics(
  request: Struct,
  { servedApi, apiVersion }: ParsedRequestHeader,
  services: BrokerServices,
): ReadonlyMap<string, string | undefined> {
  const topicIdByName = new Map<string, string | undefined>();
  const fullRequest =
    servedApi.name === 'fetch' ? expandIncrementalFetch(request, services) : request;

  filterMessageResources(
    fullRequest,
    PLACES[servedApi.name].request,
    { version: apiVersion, topicLookup: services.image },
    ({ topic, topicId }) => {
      if (topic !== undefined) topicIdByName.set(topic, topicId);
      return true;
    },
  );
  return topicIdByName;
}

/** Keeps the latest requests. Limits their number and their memory. */
export class RecentRequestBuffer {
  readonly #maxCount: number;
  readonly #maxBytes: number;
  #requests: RecordedRequest[] = [];
  #totalBytes = 0;

  constructor(maxCount: number, maxBytes: number) {
    this.#maxCount = maxCount;
    this.#maxBytes = maxBytes;
  }

  /** The kept requests, newest last. */
  get requests(): readonly RecordedRequest[] {
    return this.#requests;
  }

  add(request: RecordedRequest): void {
    this.#requests.push(request);
    this.#addBytesAndEvict(request.keptBytes);
  }

  /** Adds the size of a response, unless its request was evicted or cleared while it waited. */
  countResponseBytes(request: RecordedRequest, bytes: number): void {
    if (this.#requests.lastIndexOf(request) >= 0) this.#addBytesAndEvict(bytes);
  }

  #addBytesAndEvict(bytes: number): void {
    this.#totalBytes += bytes;
    while (this.#isOverLimit()) {
      const evictedRequest = this.#requests.shift();
      this.#totalBytes -= evictedRequest?.keptBytes ?? 0;
    }
  }

  /** The newest request stays even if it exceeds the limit of the memory by itself. */
  #isOverLimit(): boolean {
    const count = this.#requests.length;
    return count > this.#maxCount || (this.#totalBytes > this.#maxBytes && count > 1);
  }

  clear(): void {
    this.#requests = [];
    this.#totalBytes = 0;
  }
}
