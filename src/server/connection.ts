/**
 * One client connection: reads requests, dispatches them, writes responses.
 *
 * Invariants:
 * - Responses leave in the order of their requests.
 * - A request starts when all earlier requests are answered, as in Kafka, so that it sees their effects. Only consecutive Produce
 *   requests overlap: the next one starts once the previous one has appended its batches, and a single write covers them all.
 *   So a request that waits before its append, for whatever reason, keeps its place.
 *   docs/reference/requests.md lists what the overlap must not change.
 * - The connection outlasts its client until each Produce request that has arrived is answered, whatever the request waits for.
 * - While requests wait, at most READ_AHEAD_BYTES, plus one chunk, are read beyond the next request.
 * - No request starts while the peer does not read its responses, or while the connection is muted because the client is over a
 *   quota (KIP-219).
 * - On shutdown, requests that have already arrived are answered normally. Until the client is quiet, later requests are answered
 *   as if partitions had no leader, so every request gets a response.
 */
import type { Authentication } from '../api/context.ts';
import { LoopWork } from '../log/loop-work.ts';
import { BATCHES_KEPT } from '../log/producer-entry.ts';
import { FrameReader, releaseFrame } from '../wire/frame.ts';
import type { ApiName } from '../wire/generated/apis.ts';
import { failedResponseOf, type RequestHead, readHead, type ServedApis } from '../wire/header.ts';
import { ImpossibleSize, ProtocolViolation, UnreportedError } from '../wire/protocol-violation.ts';
import { LENT_FROM_BYTES, release } from '../wire/recycled-memory.ts';
import type { Principal, Requester } from '../wire/requester.ts';
import type { SecurityProtocol } from '../wire/security-protocol.ts';
import type { ListenerSasl } from '../security/sasl.ts';
import type { ListenerTls } from '../security/tls.ts';
import { messageOf } from '../basics/thrown.ts';
import type { Clock, Timer } from '../world/clock.ts';
import type { Chunk, StorageFailure } from '../world/files.ts';
import type { Connection } from '../world/network.ts';
import { ANSWERED_WHILE_STOPPING, timeOutProduce } from './stopping.ts';
import type { Answer, Dispatch } from './dispatch.ts';
import { type ClosedClients, foreignPeerOf, isForeign } from './closed-clients.ts';
import type { Logger } from './logger.ts';
import type { RequestMemory } from './request-memory.ts';
import type { SaslSession, SessionClient, SessionOptions } from './sasl-session.ts';
import type { Closing, Interceptor } from './interceptor.ts';

export interface ListenerSecurity {
  readonly tls: ListenerTls | undefined;
  readonly sasl: ListenerSasl | undefined;
  readonly authenticate: ((options: Omit<SessionOptions, 'sasl'>) => SaslSession) | undefined;
}

/** This is enough to notice a closed connection, and to have the next small requests ready. */
const READ_AHEAD_BYTES = 64 * 1024;
const PRODUCE_KEY = 0;
const MAX_OVERLAPPING = 64;
const MAX_OVERLAPPING_BYTES = 8 * 1024 * 1024;

/** `NOW.then` schedules a microtask, like `queueMicrotask`, but without an async resource for each call. */
const NOW = Promise.resolve();

/** A client that has been silent for this long has no request in flight. */
const SILENT_MS = 500;

/** Shutdown does not wait for these requests, since they may wait for other clients. */
const MAY_PARK: ReadonlySet<string> = new Set(['fetch', 'joinGroup', 'syncGroup']);

/** Shared by all connections without pending responses; stays empty. */
const NOTHING: Chunk[] = [];

const isLent = (chunk: Chunk): chunk is Buffer => chunk.length >= LENT_FROM_BYTES && Buffer.isBuffer(chunk);

const ANONYMOUS = { type: 'User', name: 'ANONYMOUS' } as const;

/** Placeholder timer that mutes a client until the client is authenticated. */
const UNTIL_KNOWN: Timer = { cancel: () => undefined };

interface ReceivedRequest {
  readonly head: RequestHead;
  readonly frameBytes: number;
  /** The request arrived during shutdown. */
  readonly isLate: boolean;
  /** `appended`: a Produce request waits only for its write or for replicas. */
  state: 'running' | 'appended' | 'done';
  answer: Answer;
  isWithheld?: true;
}

const isProduce = (request: ReceivedRequest | undefined): boolean => request?.head.served.name === 'produce';

/** What remains to do for a client that has closed its side of the connection. */
interface Departure {
  /** The number of frames in the reader, up to the last Produce request. */
  frames: number;
  /** False once responses cannot reach the client. */
  mayRead: boolean;
}

/** The progress of a connection through the broker's shutdown. */
interface Shutdown {
  /** The number of bytes that have arrived since shutdown began. */
  lateBytes: number;
  /** Called once every request that arrived before shutdown is answered. */
  answered: (() => void) | undefined;
  /** True when the client has stopped sending, or has not stopped in time. */
  isQuiet: boolean;
}

export interface ClientConnectionOptions {
  readonly id: number;
  readonly listenerName: string;
  readonly securityProtocol: SecurityProtocol;
  /** Undefined for PLAINTEXT. */
  readonly security: ListenerSecurity | undefined;
  readonly connection: Connection;
  readonly dispatch: Dispatch;
  readonly apis: ServedApis | undefined;
  readonly maxRequestBytes: number;
  readonly memory: RequestMemory;
  readonly log: Logger;
  readonly closed: ClosedClients;
  readonly interceptor: Interceptor | undefined;
  readonly clock: Clock;
  /** Called when the client stops keeping up with its responses. */
  readonly onSlow: () => void;
  /** While quotas are set, Produce requests do not overlap, since the previous request may cause the next one to be throttled. */
  readonly quotas: { readonly areSet: boolean };
}

export class ClientConnection implements SessionClient {
  readonly id: number;
  readonly listenerName: string;
  readonly localHost: string;
  readonly localPort: number;
  readonly remoteHost: string;
  readonly remotePort: number;
  requester: Requester;
  closed = false;
  readonly loopWork = new LoopWork();
  clientSoftwareName = 'unknown';
  clientSoftwareVersion = 'unknown';
  /** The client id in the most recent request. */
  clientId = '';
  /** The name of the most recent request, in the spelling of the codecs. */
  api: ApiName | undefined;
  /** Time of the last read or write, by the monotonic clock. */
  activeAtMs: number;
  readonly openedAtMs: number;
  readonly #o: ClientConnectionOptions;
  readonly #requests: FrameReader;
  /** Receives the client's bytes. This is `#requests`, or the reader of SASL tokens during authentication. */
  #reader: FrameReader;
  #dispatch: Dispatch;
  /** Set only on listeners with SASL. */
  readonly #session: SaslSession | undefined;
  readonly #inFlight: ReceivedRequest[] = [];
  readonly #closers = new Set<() => void>();
  readonly #retry = (): void => this.#work();
  readonly #workOn = (): void => {
    this.#flushing = false;
    this.#work();
  };
  #inFlightBytes = 0;
  #next: ReceivedRequest | undefined;
  #out: Chunk[] = NOTHING;
  #flushing = false;
  #working = false;
  #paused = false;
  #peerSlow = false;
  /** The connection's `takenBytes` at the last progress check. */
  #takenBytes: number | undefined;
  #hasAsked = false;
  #maxOverlapping = MAX_OVERLAPPING;
  #departure: Departure | undefined;
  /** See `closeWithClient`. */
  #withheldRequests = 0;
  /** Set if a later request has failed. The connection closes after the response to this one. */
  #lastToAnswer: ReceivedRequest | undefined;
  #shutdown: Shutdown | undefined;
  #muted: Timer | undefined;
  #mutedUntilMs = 0;

  constructor(options: ClientConnectionOptions) {
    const { connection } = options;
    this.#o = options;
    this.id = options.id;
    this.listenerName = options.listenerName;
    this.localHost = connection.localHost;
    this.localPort = connection.localPort;
    this.remoteHost = connection.remoteHost;
    this.remotePort = connection.remotePort;
    const { listenerName, remoteHost: host } = this;
    this.requester = { principal: ANONYMOUS, host, listenerName, securityProtocol: options.securityProtocol };
    this.activeAtMs = options.clock.monotonic();
    this.openedAtMs = this.activeAtMs;
    this.#requests = new FrameReader(options.maxRequestBytes, (bytes) => {
      if (!this.#hasAsked && isForeign(bytes)) throw new ImpossibleSize(bytes, ' as a first request');
      return options.memory.take(bytes, this.#retry);
    });
    this.#reader = this.#requests;
    const { dispatch, apis, clock, security } = options;
    this.#dispatch = dispatch;
    this.#session = security?.authenticate?.({ client: this, dispatch, apis, clock });
  }

  get authentication(): Authentication | undefined {
    return this.#session?.authentication;
  }

  /** Whether the client has closed the connection, and not the broker. */
  get hasLeft(): boolean {
    return this.#departure !== undefined;
  }

  get isSlow(): boolean {
    return this.#peerSlow;
  }

  get isFetching(): boolean {
    return this.#inFlight[0]?.head.served.name === 'fetch';
  }

  /** The API of the latest request, if it waits for its response or got it within this time. */
  activeApi(withinMs: number): string | undefined {
    const isActive = this.#inFlight.length > 0 || this.#o.clock.monotonic() - this.activeAtMs <= withinMs;
    return isActive ? this.api?.replace(/^./, (first) => first.toUpperCase()) : undefined;
  }

  /** Counts progress as activity: a client that reads a response slowly is not idle. */
  noteProgress(): void {
    const { takenBytes } = this.#o.connection;
    if (takenBytes === this.#takenBytes) return;
    this.#takenBytes = takenBytes;
    this.activeAtMs = this.#o.clock.monotonic();
  }

  get serverName(): string | undefined {
    return this.#o.connection.tlsPeer?.serverName;
  }

  start(): void {
    const { connection, security } = this.#o;
    const tls = security?.authenticate === undefined ? security?.tls : undefined;
    const data = (chunk: Buffer): void => this.#data(chunk);
    connection.start({
      data: tls === undefined ? data : (chunk) => this.#identify(tls) && this.#data(chunk),
      target: () => (this.closed ? undefined : this.#reader.target()),
      drain: () => this.#drain(),
      ended: () => this.#left(true),
      closed: (failure) => this.#lost(failure),
    });
  }

  onClosed(run: () => void): () => void {
    if (this.closed) run();
    else this.#closers.add(run);
    return () => void this.#closers.delete(run);
  }

  closeWithClient(): () => void {
    this.#withheldRequests++;
    this.#workSoon();
    return () => void this.#withheldRequests--;
  }

  withholdResponse(correlationId: number): void {
    const request = this.#inFlight.findLast(({ head }) => head.correlationId === correlationId);
    if (request !== undefined) request.isWithheld = true;
  }

  startNextProduce(isIdempotent = false): void {
    // The producer may repeat all unanswered batches, and a log recognises only the last few.
    if (isIdempotent) this.#maxOverlapping = BATCHES_KEPT;
    const latest = this.#inFlight.at(-1);
    if (latest?.state === 'running') latest.state = 'appended';
    this.#workSoon();
  }

  authenticate(reader: FrameReader): void {
    this.#muted = UNTIL_KNOWN;
    this.#readWith(reader);
  }

  serve(principal: Principal, dispatch: Dispatch): void {
    this.requester = { ...this.requester, principal };
    this.#dispatch = dispatch;
    this.#muted = undefined;
    this.#readWith(this.#requests);
  }

  /** Passes the client's further bytes to another reader. Call this only between frames. */
  #readWith(reader: FrameReader): void {
    reader.push(this.#reader.rest());
    this.#reader = reader;
  }

  nextFrame(): Buffer | undefined {
    if (this.closed || this.#peerSlow) return undefined;
    const frame = this.#reader.next();
    if (frame === undefined) return undefined;
    this.#hasAsked = true;
    if (this.#departure !== undefined) this.#departure.frames--;
    return frame;
  }

  send(answer: Answer): void {
    if (answer !== undefined) this.#add(answer);
    this.#workSoon();
  }

  refuse(reason: string): void {
    this.#remember(this.#session === undefined ? 'tls' : 'login', reason);
    this.#flush();
    this.#o.log.info(`closing a connection: ${reason}`, {
      client: `${this.remoteHost}:${this.remotePort}`,
      listener: this.listenerName,
    });
    this.end();
  }

  expire(): void {
    this.#remember('login', 'its session has expired, and it did not log in again (connections.max.reauth.ms)');
    this.#closeAfter(this.#inFlight.at(-2));
  }

  fail(error: unknown): void {
    this.#fail(error, undefined);
  }

  /** The remaining time for which a quota mutes the client. */
  get throttledMs(): number {
    const isThrottled = this.#muted !== undefined && this.#muted !== UNTIL_KNOWN;
    return isThrottled ? Math.max(0, this.#mutedUntilMs - this.#o.clock.monotonic()) : 0;
  }

  mute(ms: number): void {
    const { clock } = this.#o;
    const untilMs = clock.monotonic() + ms;
    if (ms <= 0 || this.closed || this.#shutdown !== undefined || untilMs <= this.#mutedUntilMs || this.#muted === UNTIL_KNOWN)
      return;
    this.#mutedUntilMs = untilMs;
    this.#muted?.cancel();
    this.#muted = clock.after(ms, () => {
      this.#muted = undefined;
      // Without responses, nothing else shows that the requests of a client that has left make progress.
      if (this.hasLeft) this.activeAtMs = clock.monotonic();
      this.#work();
    });
  }

  /** Runs `answered` once all requests that have arrived are answered. The connection closes when the client is quiet. */
  stop(answered: () => void): void {
    const { clock, connection } = this.#o;
    // A client that waits for a response does not count as silent, even if this process has stalled.
    const isSilent = this.#inFlight.length === 0 && clock.monotonic() - this.activeAtMs > SILENT_MS;
    this.#shutdown = { lateBytes: 0, answered, isQuiet: connection.whenQuiet === undefined || isSilent };
    this.#muted?.cancel();
    if (this.#muted !== UNTIL_KNOWN) this.#muted = undefined;
    this.#work();
  }

  /**
   * Ends a shutdown that takes too long. Produce requests that wait for replicas still get a response: if the first request of a
   * connection gets none, clients assume a mismatch of SASL, and fail their sends.
   */
  timeOut(): void {
    if (this.closed) return;
    for (const { head, state, answer, isWithheld } of this.#inFlight) {
      if (state === 'running' || isWithheld === true) break;
      const response = state === 'done' ? answer : timeOutProduce(readHead(head.body.buffer, this.#o.apis));
      if (response !== undefined) this.#add(response);
    }
    this.#flush();
    this.end();
  }

  /** Starts no further request, and closes the connection once the pending responses are sent. */
  end(): void {
    this.#o.connection.end();
    this.#gone();
  }

  destroy(): void {
    this.#o.connection.destroy();
    this.#gone();
  }

  /** The client's certificate is known when its first bytes arrive. Returns false if the client is refused. */
  #identify(tls: ListenerTls): boolean {
    if (this.#hasAsked || this.closed) return true;
    try {
      this.requester = { ...this.requester, principal: tls.principalOf(this.#o.connection.tlsPeer) };
      return true;
    } catch (error) {
      this.refuse(messageOf(error));
      return false;
    }
  }

  #data(chunk: Buffer): void {
    if (this.closed) return;
    this.activeAtMs = this.#o.clock.monotonic();
    if (this.#shutdown !== undefined) this.#shutdown.lateBytes += chunk.length;
    this.#reader.push(chunk);
    this.#work();
    this.#reader.own();
  }

  #drain(): void {
    this.activeAtMs = this.#o.clock.monotonic();
    this.#peerSlow = false;
    this.#work();
  }

  #lost(failure: StorageFailure | undefined): void {
    if (this.closed) return;
    if (failure === undefined) return this.#left(false);
    const client = `${this.remoteHost}:${this.remotePort}`;
    this.#o.log.warn(`closing a connection: ${failure.message}`, { client, listener: this.listenerName });
    this.#gone();
  }

  #left(mayRead: boolean): void {
    if (this.closed) return;
    this.#departure = { frames: this.#reader.waitingKeys().lastIndexOf(PRODUCE_KEY) + 1, mayRead };
    this.#peerSlow &&= mayRead;
    if (mayRead || this.#outlasts(this.#departure)) this.#work();
    else this.#gone();
  }

  #outlasts({ frames, mayRead }: Departure): boolean {
    if (this.#withheldRequests > 0) return false;
    if (frames > 0 || isProduce(this.#next)) return true;
    return mayRead && this.#shutdown === undefined && (this.#peerSlow || isProduce(this.#inFlight[0]));
  }

  #closeAfterClient({ mayRead }: Departure): void {
    if (mayRead) this.end();
    else this.#gone();
  }

  #gone(): void {
    if (this.closed) return;
    this.closed = true;
    this.#shutdown?.answered?.();
    this.#muted?.cancel();
    this.#o.memory.forget(this.#retry);
    this.#o.memory.give(this.#requests.admittedBytes + (this.#next?.frameBytes ?? 0) + this.#inFlightBytes);
    this.#inFlightBytes = 0;
    this.#next = undefined;
    this.#out = NOTHING;
    this.#o.interceptor?.closed(this, this.clientId, this.hasLeft);
    for (const run of this.#closers) run();
    this.#closers.clear();
  }

  #work(): void {
    if (this.#working || this.closed) return;
    this.#working = true;
    try {
      while (this.#startNext() || this.#session?.takeNext() === true);
    } catch (error) {
      this.#fail(error, undefined);
    } finally {
      this.#working = false;
    }
    if (this.closed) return;
    this.#flush();
    if (this.closed) return;
    if (this.#lastToAnswer !== undefined && !this.#inFlight.includes(this.#lastToAnswer)) this.destroy();
    else if (this.#departure === undefined) this.#readOrWait();
    else if (!this.#outlasts(this.#departure)) this.#closeAfterClient(this.#departure);
  }

  #startNext(): boolean {
    if (this.closed || this.#peerSlow || this.#muted !== undefined || this.#lastToAnswer !== undefined) return false;
    const shutdown = this.#shutdown;
    if (this.#next === undefined) {
      const frame = this.nextFrame();
      if (frame === undefined) return false;
      const isLate =
        shutdown !== undefined && (shutdown.answered === undefined || this.#reader.waitingBytes < shutdown.lateBytes);
      const head = readHead(frame, this.#o.apis);
      this.#next = { head, frameBytes: frame.length, isLate, state: 'running', answer: undefined };
    }
    const request = this.#next;
    if (!this.#mayStart(request.head) || (shutdown !== undefined && !this.#mayStartWhileStopping(request, shutdown)))
      return false;
    this.#next = undefined;
    this.#inFlight.push(request);
    this.#inFlightBytes += request.frameBytes;
    this.#start(request);
    return true;
  }

  #mayStart(head: RequestHead): boolean {
    const latest = this.#inFlight.at(-1);
    if (latest === undefined) return true;
    if (latest.head.served.name !== 'produce') return false;
    if (latest.state === 'running' || head.served.name !== 'produce' || this.#o.quotas.areSet) return false;
    return this.#inFlight.length < this.#maxOverlapping && this.#inFlightBytes < MAX_OVERLAPPING_BYTES;
  }

  #mayStartWhileStopping({ head, isLate }: ReceivedRequest, { isQuiet }: Shutdown): boolean {
    const { name } = head.served;
    return isLate ? !isQuiet && ANSWERED_WHILE_STOPPING.has(name) : !MAY_PARK.has(name);
  }

  #start(request: ReceivedRequest): void {
    this.clientId = request.head.clientId;
    this.api = request.head.served.name;
    let answer: Answer | Promise<Answer>;
    try {
      answer = this.#dispatch(request.head, this, request.isLate);
    } catch (error) {
      this.#fail(error, request.head);
      return;
    }
    if (answer instanceof Promise) {
      answer.then(
        (late) => this.#settle(request, late),
        (error: unknown) => this.#fail(error, request.head),
      );
    } else {
      this.#settle(request, answer);
    }
  }

  #settle(request: ReceivedRequest, answer: Answer): void {
    if (this.closed) return;
    request.state = 'done';
    request.answer = answer;
    const failed = answer && failedResponseOf(answer);
    if (failed !== undefined) this.#rememberErrors(request.head, failed, false);
    let first = this.#inFlight[0];
    while (first?.state === 'done') {
      this.#inFlight.shift();
      this.#inFlightBytes -= first.frameBytes;
      this.#o.memory.give(first.frameBytes);
      // Only the Produce handler is known to copy all data that it keeps, so only its request buffer is recycled.
      if (first.head.served.name === 'produce') releaseFrame(first.head.body.buffer);
      if (first.answer !== undefined) this.#add(first.answer);
      first = this.#inFlight[0];
    }
    // If no other response can follow in this turn, there is nothing to wait for.
    if (first === undefined && !this.#flushing) this.#work();
    else this.#workSoon();
  }

  #add(answer: readonly Chunk[]): void {
    if (this.#out.length === 0) this.#out = [...answer];
    else for (const chunk of answer) this.#out.push(chunk);
  }

  /** Responses that complete in the same turn share one write. */
  #workSoon(): void {
    if (this.#working || this.#flushing) return;
    this.#flushing = true;
    void NOW.then(this.#workOn);
  }

  #flush(): void {
    if (this.#departure?.mayRead === false) this.#out = NOTHING;
    if (this.#out.length > 0) {
      const chunks = this.#out;
      this.#out = NOTHING;
      this.activeAtMs = this.#o.clock.monotonic();
      const written = chunks.some(isLent) ? (): void => chunks.filter(isLent).forEach(release) : undefined;
      if (!this.#o.connection.write(chunks, written)) {
        this.#peerSlow = true;
        this.#takenBytes = this.#o.connection.takenBytes;
        this.#o.onSlow();
      }
    }
    this.#closeIfDone();
  }

  #closeIfDone(): void {
    const shutdown = this.#shutdown;
    if (shutdown === undefined || this.closed || this.#out.length > 0) return;
    if (this.#inFlight.some(({ head }) => !MAY_PARK.has(head.served.name))) return;
    const isOver = shutdown.isQuiet || this.#peerSlow || this.#next !== undefined || this.#inFlight.length > 0;
    if (isOver) return this.end();
    if (shutdown.answered === undefined) return;
    shutdown.answered();
    shutdown.answered = undefined;
    this.#o.connection.whenQuiet?.(() => {
      shutdown.isQuiet = true;
      this.#closeIfDone();
    });
  }

  #readOrWait(): void {
    const enough = this.#reader.waitingBytes > READ_AHEAD_BYTES || this.#peerSlow;
    if (enough === this.#paused) return;
    this.#paused = enough;
    if (enough) this.#o.connection.pause();
    else this.#o.connection.resume();
  }

  #fail(error: unknown, head: RequestHead | undefined): void {
    if (this.closed) return;
    const facts = {
      client: `${this.remoteHost}:${this.remotePort}`,
      listener: this.listenerName,
      clientId: head?.clientId ?? (error instanceof ProtocolViolation ? error.clientId : ''),
    };
    if (error instanceof ImpossibleSize) {
      this.#o.closed.logSize(error, !this.#hasAsked, this.remoteHost, facts);
    } else {
      this.#o.closed.log(error, head, this.remoteHost, facts);
    }
    this.clientId = facts.clientId || this.clientId;
    this.#rememberFailure(error, head);
    const failed = this.#inFlight.findIndex((request) => request.head === head);
    this.#closeAfter(this.#inFlight[(failed < 0 ? this.#inFlight.length : failed) - 1]);
  }

  /** Apache Kafka has answered the earlier Produce requests before it reads a bad one, so the client does not repeat them. */
  #closeAfter(previous: ReceivedRequest | undefined): void {
    if (isProduce(previous)) {
      this.#lastToAnswer = previous;
      return;
    }
    this.#flush();
    this.destroy();
  }

  #rememberFailure(error: unknown, head: RequestHead | undefined): void {
    if (error instanceof UnreportedError && head !== undefined) return this.#rememberErrors(head, error.response, true);
    const peer = error instanceof ImpossibleSize && !this.#hasAsked ? foreignPeerOf(error.sizeInBytes) : undefined;
    if (peer !== undefined) return this.#remember('protocol', `it looks like ${peer}`);
    if (this.authentication !== undefined) return this.#remember('login', messageOf(error));
    const isTooLarge = error instanceof ImpossibleSize && error.sizeInBytes > 0;
    const isNamed = head === undefined || error instanceof ProtocolViolation;
    const request = isNamed ? '' : `${head.served.api.name} version ${head.apiVersion} failed: `;
    this.#remember(isTooLarge ? 'size' : 'request', `${request}${messageOf(error)}`);
  }

  #remember(refusal: Closing, reason: string): void {
    this.#o.interceptor?.refused(this, this.clientId, refusal, reason);
  }

  /** The handler has moved the reader of `head`, so the header is read again. */
  #rememberErrors(head: RequestHead, response: object, isUnanswered: boolean): void {
    this.#o.interceptor?.failed(readHead(head.body.buffer, this.#o.apis), this, response, isUnanswered);
  }
}
