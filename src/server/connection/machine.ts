/**
 * Decides which request of a connection may start, which response may leave, and when the
 * connection ends. The machine has no socket, timer or callback. Its host (`../connection.ts`)
 * reports events, asks for the next step, and carries that step out.
 *
 * Invariants:
 * - Responses leave in the order of their requests.
 * - A request starts when all earlier requests are answered, as in Kafka, so that it sees their
 *   effects. Only consecutive Produce requests overlap: the next one starts once the previous one
 *   has appended its batches, and a single write covers them all. So a request that waits before
 *   its append, for whatever reason, keeps its place.
 *   docs/reference/requests.md lists what clients can notice of the overlap.
 * - Nothing overlaps while quotas are set, so a quota throttles the next request. At most five
 *   requests of an idempotent producer overlap, so its retained batches cover all of them.
 * - No request starts while the client logs in, does not read its responses, or is over a quota
 *   (KIP-219).
 * - A client that sends many requests at once gets a bounded share of each turn of the event loop.
 *   Then its responses are written, and other clients are served.
 * - If a bad request, an error with acks=0 or an expired login closes the connection, earlier
 *   requests are answered, and later ones do not start.
 * - The connection outlasts its client until each request that has arrived has started, and each
 *   Produce request is answered, whatever it waits for. Once a response cannot be sent, only the
 *   requests up to the last Produce start.
 * - On shutdown, requests that have already arrived are answered normally. Until the client is
 *   quiet, later requests are answered as if partitions had no leader, so every request gets a
 *   response. Shutdown waits neither for other clients nor for a slow reader.
 */
import { MAX_RETAINED_BATCHES } from '../../log/producers/producer-entry.ts';
import type { ParsedRequestHeader } from '../../wire/header.ts';
import type { Chunk } from '../../world/files.ts';
import type { ResponseChunks } from '../dispatch.ts';
import { APIS_SERVED_DURING_SHUTDOWN } from '../stopping.ts';

const PRODUCE_KEY = 0;
const MAX_PIPELINED_PRODUCE_REQUESTS = 64;
const MAX_PIPELINED_PRODUCE_BYTES = 8 * 1024 * 1024;

/**
 * How much of one turn of the event loop a connection may use, in bytes of responses. Each request
 * also counts as a fixed amount, so a turn has at most 256 Produce requests or 16 others. The share
 * is not measured in time, so that simulations are reproducible.
 */
const TURN_SHARE_BYTES = 64 * 1024;
const PRODUCE_CHARGE_BYTES = TURN_SHARE_BYTES / 256;
const REQUEST_CHARGE_BYTES = TURN_SHARE_BYTES / 16;

/** Shutdown does not wait for these requests, since they may wait for other clients. */
const LONG_POLLING_APIS: ReadonlySet<string> = new Set(['fetch', 'joinGroup', 'syncGroup']);

/** The empty list that all connections without pending responses share. Nothing is added to it. */
const NO_CHUNKS: Chunk[] = [];

export type Step =
  /** Call `answerOldestRequest`. */
  | 'answer'
  /** Finish `oldestRequest` with a response that says that it has timed out. */
  | 'timeOut'
  /** Pass the next frame to `receiveRequest`. */
  | 'read'
  /** Pass the next frame to the login. */
  | 'logIn'
  /** Dispatch the result of `startNextRequest`. */
  | 'start'
  /** Write the result of `takeOutgoingChunks`. */
  | 'write'
  /** Call `beginTurn` once other connections have been served. */
  | 'yield'
  /**
   * Tell the broker that all requests from before the shutdown are answered, so that it may stop.
   * The connection stays open until its client stops sending.
   */
  | 'reportDrained'
  /** Close the socket once the written bytes are sent. */
  | 'end'
  /** Close the socket at once. */
  | 'destroy'
  /** Nothing is to be done until the next event. */
  | 'wait';

export interface ReceivedRequest {
  readonly header: ParsedRequestHeader;
  readonly frameBytes: number;
  /** The request arrived during shutdown. */
  readonly isDuringShutdown: boolean;
  /**
   * `appended` is only for Produce: its batches are appended, and it waits only for their write or
   * replication.
   */
  state: 'running' | 'appended' | 'done' | 'failed';
  responseChunks: ResponseChunks;
  isResponseWithheld?: true;
}

/** What remains to do for a client that has closed its side of the connection. */
interface ClientClose {
  /**
   * - `halfClosed`: the client sends no more, but may still read.
   * - `reset`: the client cannot read, but no response has been lost yet.
   * - `responseLost`: the client cannot read, and a response could not be sent.
   */
  kind: 'halfClosed' | 'reset' | 'responseLost';
  /** The number of frames that have arrived, and are not read yet. */
  unreadFrames: number;
  /**
   * How many of the frames that were unread at the close come after the last Produce request among
   * them; all of them if none is a Produce request.
   */
  readonly framesBehindLastProduce: number;
}

interface Shutdown {
  /** True when the client has stopped sending, or has not stopped in time. */
  isQuiet: boolean;
  isDrained: boolean;
  isTimedOut: boolean;
}

const isProduce = (request: ReceivedRequest | undefined): boolean =>
  request?.header.servedApi.name === 'produce';

const isLongPolling = ({ header }: ReceivedRequest): boolean =>
  LONG_POLLING_APIS.has(header.servedApi.name);

export class ConnectionMachine {
  /**
   * Whether there may be a frame to read. The host clears it while the reader lacks bytes or memory
   * for a frame, or the login is busy.
   */
  hasInput = false;
  isLoggingIn = false;
  isThrottled = false;
  isClientSlow = false;
  /**
   * The number of requests that injected faults hold back. While there are any, the connection
   * closes as soon as its client does.
   */
  withheldRequestCount = 0;
  readonly #quotas: { readonly hasAnyQuota: boolean };
  /** The request that has been read, and has not started. */
  #nextRequest: ReceivedRequest | undefined;
  readonly #inFlightRequests: ReceivedRequest[] = [];
  #inFlightBytes = 0;
  #maxPipelinedRequests = MAX_PIPELINED_PRODUCE_REQUESTS;
  #outgoingChunks: Chunk[] = NO_CHUNKS;
  /** How much of TURN_SHARE_BYTES the requests since the connection's last pause have used. */
  #chargedBytes = 0;
  #isYielding = false;
  /**
   * Set after a failure or refusal: how the connection closes once the earlier requests are
   * answered.
   */
  #closingStep: 'end' | 'destroy' | undefined;
  #clientClose: ClientClose | undefined;
  #shutdown: Shutdown | undefined;

  constructor(quotas: { readonly hasAnyQuota: boolean }) {
    this.#quotas = quotas;
  }

  get oldestRequest(): ReceivedRequest | undefined {
    return this.#inFlightRequests[0];
  }

  get inFlightCount(): number {
    return this.#inFlightRequests.length;
  }

  get hasNextRequest(): boolean {
    return this.#nextRequest !== undefined;
  }

  get owesResponse(): boolean {
    return this.#inFlightRequests.length > 0 || this.#outgoingChunks.length > 0;
  }

  get isClosedByClient(): boolean {
    return this.#clientClose !== undefined;
  }

  decideNextStep(): Step {
    if (this.#inFlightRequests[0]?.state === 'done') return 'answer';

    const inputStep = this.#decideInputStep();
    if (inputStep !== undefined) return inputStep;
    if (this.#shouldTimeOutOldestRequest()) return 'timeOut';

    // Writing comes this late so that consecutive responses share one write.
    if (this.#outgoingChunks.length > 0) return 'write';
    return this.#decideEnd();
  }

  #decideInputStep(): Step | undefined {
    const request = this.#nextRequest;
    if (request === undefined && !this.hasInput) return undefined;
    if (!this.#acceptsInput()) return undefined;
    if (this.#chargedBytes >= TURN_SHARE_BYTES) return this.#isYielding ? undefined : 'yield';

    if (request === undefined) return this.isLoggingIn ? 'logIn' : 'read';
    return this.#canOverlap(request) && this.#isServed(request) ? 'start' : undefined;
  }

  #acceptsInput(): boolean {
    if (this.isClientSlow || this.#closingStep !== undefined) return false;
    // A quota must not delay the shutdown.
    if (this.isThrottled && this.#shutdown === undefined) return false;

    const clientClose = this.#clientClose;
    if (clientClose === undefined || clientClose.kind === 'halfClosed') return true;
    return this.#hasWorkAfterClientClose(clientClose);
  }

  #canOverlap(request: ReceivedRequest): boolean {
    const latestRequest = this.#inFlightRequests.at(-1);
    if (latestRequest === undefined) return true;

    if (!isProduce(latestRequest) || !isProduce(request)) return false;
    // Until the previous request has appended its batches, the next one could overtake it in the
    // log.
    if (latestRequest.state === 'running' || this.#quotas.hasAnyQuota) return false;

    return (
      this.#inFlightRequests.length < this.#maxPipelinedRequests &&
      this.#inFlightBytes < MAX_PIPELINED_PRODUCE_BYTES
    );
  }

  #isServed(request: ReceivedRequest): boolean {
    const shutdown = this.#shutdown;
    if (shutdown === undefined) return true;
    if (!request.isDuringShutdown) return !isLongPolling(request);

    return !shutdown.isQuiet && APIS_SERVED_DURING_SHUTDOWN.has(request.header.servedApi.name);
  }

  #shouldTimeOutOldestRequest(): boolean {
    if (this.#shutdown?.isTimedOut !== true) return false;

    const request = this.#inFlightRequests[0];
    return request?.state === 'appended' && request.isResponseWithheld !== true;
  }

  #decideEnd(): Step {
    const shutdown = this.#shutdown;
    if (shutdown?.isTimedOut === true) return 'end';

    // Answer the requests before a bad one first, as Apache Kafka does, so that the client does not
    // repeat them.
    if (this.#closingStep !== undefined) {
      const oldestRequest = this.#inFlightRequests[0];
      if (oldestRequest === undefined || oldestRequest.state === 'failed') return this.#closingStep;
    }

    const clientClose = this.#clientClose;
    if (clientClose !== undefined && !this.#hasWorkAfterClientClose(clientClose)) {
      return clientClose.kind === 'halfClosed' ? 'end' : 'destroy';
    }

    return shutdown === undefined ? 'wait' : this.#decideEndOfShutdown(shutdown);
  }

  #decideEndOfShutdown({ isQuiet, isDrained }: Shutdown): Step {
    const oldestRequest = this.#inFlightRequests[0];
    if (oldestRequest !== undefined) return isLongPolling(oldestRequest) ? 'end' : 'wait';

    // A connection that has yielded its turn still has requests to start.
    if (this.#isYielding) return 'wait';

    if (isQuiet || this.isClientSlow || this.#nextRequest !== undefined) return 'end';
    return isDrained ? 'wait' : 'reportDrained';
  }

  /**
   * Whether the connection has to stay although its client has closed it. Like Apache Kafka, it
   * serves such a client's requests until a response cannot be sent. So a consumer's LeaveGroup
   * takes effect, and a producer with acks=0 loses no record, even after a TCP reset.
   */
  #hasWorkAfterClientClose(clientClose: ClientClose): boolean {
    // A request that a fault withholds may never finish, so the connection does not wait for it.
    if (this.withheldRequestCount > 0) return false;

    switch (clientClose.kind) {
      case 'halfClosed':
        return this.#hasUnstartedRequest(clientClose) || this.#shouldWaitToSendResponse();
      case 'reset':
        return (
          this.#hasUnstartedProduce(clientClose) ||
          (this.#hasUnstartedRequest(clientClose) && !this.#isResponseCertain())
        );
      case 'responseLost':
        return this.#hasUnstartedProduce(clientClose);
    }
  }

  #hasUnstartedRequest({ unreadFrames }: ClientClose): boolean {
    return unreadFrames > 0 || this.#nextRequest !== undefined;
  }

  #hasUnstartedProduce({ unreadFrames, framesBehindLastProduce }: ClientClose): boolean {
    return unreadFrames > framesBehindLastProduce || isProduce(this.#nextRequest);
  }

  /**
   * Whether a half-closed connection stays open in order to send responses: for a slow reader and
   * for a Produce request in flight, except during shutdown.
   */
  #shouldWaitToSendResponse(): boolean {
    return this.#shutdown === undefined && (this.isClientSlow || isProduce(this.oldestRequest));
  }

  /**
   * Whether the request in flight will have a response, which a reset connection will fail to send.
   * Only a Produce request may have none (acks=0).
   */
  #isResponseCertain(): boolean {
    return this.oldestRequest !== undefined && !isProduce(this.oldestRequest);
  }

  countReadFrame(): void {
    if (this.#clientClose !== undefined) this.#clientClose.unreadFrames--;
  }

  receiveRequest(header: ParsedRequestHeader, frameBytes: number, isDuringShutdown: boolean): void {
    this.#nextRequest = {
      header,
      frameBytes,
      isDuringShutdown,
      state: 'running',
      responseChunks: undefined,
    };
  }

  startNextRequest(): ReceivedRequest {
    const request = this.#nextRequest as ReceivedRequest;
    this.#nextRequest = undefined;
    this.#inFlightRequests.push(request);
    this.#inFlightBytes += request.frameBytes;
    return request;
  }

  markLatestRequestAppended(isIdempotent: boolean): void {
    // Limit the overlap for an idempotent producer. It may repeat all unanswered batches, and a log
    // recognises only the last MAX_RETAINED_BATCHES as duplicates.
    if (isIdempotent) this.#maxPipelinedRequests = MAX_RETAINED_BATCHES;

    const latestRequest = this.#inFlightRequests.at(-1);
    if (latestRequest?.state === 'running') latestRequest.state = 'appended';
  }

  withholdResponse(correlationId: number): void {
    const request = this.#inFlightRequests.findLast(
      ({ header }) => header.correlationId === correlationId,
    );
    if (request !== undefined) request.isResponseWithheld = true;
  }

  finishRequest(request: ReceivedRequest, responseChunks: ResponseChunks): void {
    request.state = 'done';
    request.responseChunks = responseChunks;
  }

  /** Lets the response to the oldest request leave, and returns that request. */
  answerOldestRequest(): ReceivedRequest {
    const request = this.#inFlightRequests.shift() as ReceivedRequest;
    this.#inFlightBytes -= request.frameBytes;
    this.queueResponse(request.responseChunks);
    return request;
  }

  /**
   * Counts the request towards the connection's share of this turn. If no other request is queued,
   * the count is reset instead, since the connection pauses anyway.
   */
  chargeTurn(request: ReceivedRequest, hasQueuedRequests: boolean): void {
    if (!hasQueuedRequests) {
      this.#chargedBytes = 0;
      return;
    }

    this.#chargedBytes += isProduce(request) ? PRODUCE_CHARGE_BYTES : REQUEST_CHARGE_BYTES;
    for (const chunk of request.responseChunks ?? NO_CHUNKS) this.#chargedBytes += chunk.length;
  }

  yieldTurn(): void {
    this.#isYielding = true;
  }

  beginTurn(): void {
    this.#isYielding = false;
    this.#chargedBytes = 0;
  }

  /**
   * Queues a response for the next write. A SASL login calls this directly; it overlaps with no
   * request, so its responses are in order.
   */
  queueResponse(responseChunks: ResponseChunks): void {
    if (responseChunks === undefined) return;

    if (this.#clientClose !== undefined && this.#clientClose.kind !== 'halfClosed') {
      this.#clientClose.kind = 'responseLost';
    } else if (this.#outgoingChunks.length === 0) {
      this.#outgoingChunks = [...responseChunks];
    } else {
      for (const chunk of responseChunks) this.#outgoingChunks.push(chunk);
    }
  }

  takeOutgoingChunks(): readonly Chunk[] {
    const chunks = this.#outgoingChunks;
    this.#outgoingChunks = NO_CHUNKS;
    return chunks;
  }

  /**
   * Makes the connection close once the requests before `request` are answered. Without `request`,
   * all requests in flight are answered first.
   */
  fail(request: ReceivedRequest | undefined): void {
    if (request !== undefined) request.state = 'failed';
    this.#closingStep ??= 'destroy';
  }

  /**
   * Makes the connection close after the requests in flight. Unlike after `fail`, pending bytes are
   * still sent, so that the client can read why it is refused.
   */
  refuseClient(): void {
    this.#closingStep = 'end';
  }

  /**
   * Notes that the client has closed the connection, or only its sending side if `canClientRead`.
   * `unreadApiKeys` are the API keys of the complete frames that have not been read yet.
   */
  noteClientClose(canClientRead: boolean, unreadApiKeys: readonly number[]): void {
    // A close that follows a half-close means that a response was lost, because after a half-close,
    // only a failed write shows that the client has gone.
    const isResponseLost =
      this.#clientClose !== undefined || this.isClientSlow || this.#outgoingChunks.length > 0;
    const resetKind = isResponseLost ? 'responseLost' : 'reset';

    this.#clientClose = {
      kind: canClientRead ? 'halfClosed' : resetKind,
      unreadFrames: unreadApiKeys.length,
      framesBehindLastProduce: unreadApiKeys.length - 1 - unreadApiKeys.lastIndexOf(PRODUCE_KEY),
    };
    if (canClientRead) return;

    this.isClientSlow = false;
    this.#outgoingChunks = NO_CHUNKS;
  }

  beginShutdown(isQuiet: boolean): void {
    this.#shutdown = { isQuiet, isDrained: false, isTimedOut: false };
  }

  noteDrained(): void {
    if (this.#shutdown !== undefined) this.#shutdown.isDrained = true;
  }

  noteClientQuiet(): void {
    if (this.#shutdown !== undefined) this.#shutdown.isQuiet = true;
  }

  /**
   * Ends the grace period of a shutdown, so that the connection closes. Produce requests that wait
   * for replicas first get a timeout response: if the first request of a connection gets no
   * response, clients assume a mismatch of SASL, and fail their sends.
   */
  timeOutShutdown(): void {
    if (this.#shutdown !== undefined) this.#shutdown.isTimedOut = true;
    this.#closingStep = 'end';
  }

  /**
   * Frees the request and the responses of a closed connection, since other objects may still refer
   * to the connection.
   */
  dropPendingWork(): void {
    this.#nextRequest = undefined;
    this.#outgoingChunks = NO_CHUNKS;
  }
}
