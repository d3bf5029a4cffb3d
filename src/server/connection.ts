/**
 * One client connection. It reports the events of its socket, its handlers, its login and its
 * timers to `connection/machine.ts`, and carries out the steps that the machine decides.
 *
 * Invariant: steps never nest. An event during a step only changes the machine's state, and the
 * loop in `#runSteps` acts on it afterwards.
 */
import type { Authentication } from '../api/context.ts';
import { assertNeverRejects } from '../basics/never-rejects.ts';
import { getErrorMessage } from '../basics/thrown.ts';
import { EventLoopBudget } from '../log/appending/event-loop-budget.ts';
import type { ListenerSasl } from '../security/sasl.ts';
import type { ListenerTls } from '../security/tls.ts';
import { type FrameReader, releaseFrame } from '../wire/frame.ts';
import type { ApiName } from '../wire/generated/apis.ts';
import { getResponseIfHasError, parseRequestHeader } from '../wire/header.ts';
import type { Principal, Requester } from '../wire/requester.ts';
import type { SecurityProtocol } from '../wire/security-protocol.ts';
import type { Clock } from '../world/clock.ts';
import type { StorageFailure } from '../world/files.ts';
import type { Connection } from '../world/network.ts';
import {
  type FailureObservers,
  logClose,
  reportErrorResponse,
  reportFailure,
  reportRejection,
  reportUnfinishedFrame,
} from './connection/failures.ts';
import { ConnectionMachine, type ReceivedRequest, type Step } from './connection/machine.ts';
import { RequestReader } from './connection/request-reader.ts';
import { ResponseWriter } from './connection/response-writer.ts';
import { ConnectionShutdown, isClientQuiet } from './connection/shutdown.ts';
import { Throttle } from './connection/throttle.ts';
import type { Dispatch, ResponseChunks } from './dispatch.ts';
import type { RequestMemory } from './request-memory.ts';
import type { SaslSession, SaslSessionConnection, SaslSessionOptions } from './sasl-session.ts';
import { buildProduceTimeoutResponse } from './stopping.ts';

export interface ListenerSecurity {
  readonly tls: ListenerTls | undefined;
  readonly sasl: ListenerSasl | undefined;
  readonly createSaslSession:
    | ((options: Omit<SaslSessionOptions, 'sasl'>) => SaslSession)
    | undefined;
}

/**
 * `RESOLVED_PROMISE.then` schedules a microtask, like `queueMicrotask`, but without an async
 * resource for each call.
 */
const RESOLVED_PROMISE = Promise.resolve();

const ANONYMOUS = { type: 'User', name: 'ANONYMOUS' } as const;

export interface ClientConnectionOptions extends FailureObservers {
  readonly id: number;
  readonly listenerName: string;
  readonly securityProtocol: SecurityProtocol;
  /** The listener's TLS and SASL settings; undefined for PLAINTEXT. */
  readonly security: ListenerSecurity | undefined;
  readonly connection: Connection;
  readonly dispatch: Dispatch;
  readonly maxRequestBytes: number;
  readonly memory: RequestMemory;
  readonly clock: Clock;
  /** Called when the client stops keeping up with its responses. */
  readonly onSlowClient: () => void;
  readonly quotas: { readonly hasAnyQuota: boolean };
}

export class ClientConnection implements SaslSessionConnection {
  readonly id: number;
  readonly listenerName: string;
  readonly localHost: string;
  readonly localPort: number;
  readonly remoteHost: string;
  readonly remotePort: number;
  requester: Requester;
  closed = false;
  /** Limits the work that this client's compressed batches cause in one turn of the event loop. */
  readonly eventLoopBudget = new EventLoopBudget();
  clientSoftwareName = 'unknown';
  clientSoftwareVersion = 'unknown';
  /** The client id in the most recent request. */
  clientId = '';
  /** The API of the most recent request, in camel case, such as `joinGroup`. */
  api: ApiName | undefined;
  /** Time of the last read or write, by the monotonic clock. */
  lastActiveMs: number;
  readonly openedAtMs: number;
  readonly #options: ClientConnectionOptions;
  readonly #machine: ConnectionMachine;
  readonly #reader: RequestReader;
  readonly #writer: ResponseWriter;
  /** Set only on listeners with SASL. */
  readonly #saslSession: SaslSession | undefined;
  #dispatch: Dispatch;
  #throttle: Throttle | undefined;
  #shutdown: ConnectionShutdown | undefined;
  readonly #closeListeners = new Set<() => void>();
  #areStepsRunning = false;
  #areStepsScheduled = false;
  readonly #runScheduledSteps = (): void => {
    this.#areStepsScheduled = false;
    this.#runSteps();
  };

  constructor(options: ClientConnectionOptions) {
    const { connection } = options;
    this.#options = options;
    this.id = options.id;
    this.listenerName = options.listenerName;
    this.localHost = connection.localHost;
    this.localPort = connection.localPort;
    this.remoteHost = connection.remoteHost;
    this.remotePort = connection.remotePort;

    const { listenerName, remoteHost: host } = this;
    this.requester = {
      principal: ANONYMOUS,
      host,
      listenerName,
      securityProtocol: options.securityProtocol,
    };
    this.lastActiveMs = options.clock.monotonic();
    this.openedAtMs = this.lastActiveMs;

    this.#machine = new ConnectionMachine(options.quotas);
    this.#reader = new RequestReader(options, this.#machine, () => this.#handleInput());
    this.#writer = new ResponseWriter(connection);

    const { dispatch, apis, clock, security } = options;
    this.#dispatch = dispatch;
    this.#saslSession = security?.createSaslSession?.({ client: this, dispatch, apis, clock });
  }

  get authentication(): Authentication | undefined {
    return this.#saslSession?.authentication;
  }

  get serverName(): string | undefined {
    return this.#options.connection.tlsPeer?.serverName;
  }

  /** Whether the client has closed the connection, and not the broker. */
  get isClosedByClient(): boolean {
    return this.#machine.isClosedByClient;
  }

  get isSlow(): boolean {
    return this.#machine.isClientSlow;
  }

  get hasQueuedRequests(): boolean {
    return this.#machine.hasNextRequest || this.#reader.frames.bufferedBytes > 0;
  }

  get isFetching(): boolean {
    return this.#machine.oldestRequest?.header.servedApi.name === 'fetch';
  }

  /** The remaining time for which a quota mutes the client. */
  get remainingThrottleMs(): number {
    return this.#throttle?.remainingMs ?? 0;
  }

  /**
   * The time since the last activity, or 0 while a request is in flight: a client that waits for a
   * response is not silent, even if this process has stalled.
   */
  get #silenceMs(): number {
    if (this.#machine.inFlightCount > 0) return 0;
    return this.#options.clock.monotonic() - this.lastActiveMs;
  }

  /**
   * The capitalised API name of the latest request, if a request is in flight or the connection was
   * active within `withinMs`. Otherwise undefined.
   */
  getActiveApi(withinMs: number): string | undefined {
    if (this.#silenceMs > withinMs) return undefined;
    return this.api?.replace(/^./, (firstLetter) => firstLetter.toUpperCase());
  }

  /** Counts progress as activity: a client that reads a response slowly is not idle. */
  recordWriteProgress(): void {
    if (this.#writer.checkProgress()) this.#recordActivity();
  }

  #recordActivity(): void {
    this.lastActiveMs = this.#options.clock.monotonic();
  }

  onClosed(listener: () => void): () => void {
    if (this.closed) listener();
    else this.#closeListeners.add(listener);
    return () => {
      this.#closeListeners.delete(listener);
    };
  }

  // Events of the socket.

  start(): void {
    const { connection, security } = this.#options;
    // With SASL, the login determines the principal, and the certificate does not.
    const tls = security?.createSaslSession === undefined ? security?.tls : undefined;
    const onData = (chunk: Buffer): void => this.#handleData(chunk);

    connection.start({
      data:
        tls === undefined
          ? onData
          : (chunk) => this.#identifyTlsClient(tls) && this.#handleData(chunk),
      target: () => (this.closed ? undefined : this.#reader.frames.getReadBuffer()),
      drain: () => this.#handleDrain(),
      ended: () => this.#handleHalfClose(),
      closed: (failure) => this.#handleSocketClosed(failure),
    });
  }

  #handleData(chunk: Buffer): void {
    if (this.closed) return;

    this.#recordActivity();
    if (this.#shutdown !== undefined) this.#shutdown.arrivedBytes += chunk.length;

    this.#reader.frames.push(chunk);
    this.#handleInput();
    this.#reader.frames.copyBorrowedChunks();
  }

  #handleInput(): void {
    this.#machine.hasInput = true;
    this.#runSteps();
  }

  #handleDrain(): void {
    this.#recordActivity();
    this.#machine.isClientSlow = false;
    this.#runSteps();
  }

  #handleSocketClosed(failure: StorageFailure | undefined): void {
    if (this.closed) return;
    if (failure === undefined) return this.#handleClientClose(false);

    logClose(this.#options, this, 'warn', failure.message);
    this.#markClosed();
  }

  /**
   * A Produce request may wait for a follower until its timeout, long after its producer has gone.
   * So if memory is short, the connection is treated as reset. Its records are still replicated.
   */
  #handleHalfClose(): void {
    this.#handleClientClose(true);
    if (this.closed || this.#machine.oldestRequest?.header.servedApi.name !== 'produce') return;

    const { memory } = this.#options;
    const giveUp = (): void => this.#handleClientClose(false);
    this.onClosed(() => memory.removeHalfClosed(giveUp));
    memory.addHalfClosed(this.#reader.acquiredBytes, giveUp);
  }

  #handleClientClose(canClientRead: boolean): void {
    if (this.closed) return;

    this.#machine.noteClientClose(canClientRead, this.#reader.frames.peekBufferedApiKeys());
    this.#runSteps();
  }

  // Events of the handlers.

  startNextProduce(isIdempotent = false): void {
    this.#machine.markLatestRequestAppended(isIdempotent);
    this.#scheduleSteps();
  }

  /**
   * Call it while an injected fault holds back a request. The connection then closes as soon as the
   * client leaves, instead of waiting for that request. The returned function ends that effect.
   */
  closeWhenClientLeaves(): () => void {
    this.#machine.withheldRequestCount++;
    this.#scheduleSteps();
    return () => {
      this.#machine.withheldRequestCount--;
    };
  }

  withholdResponse(correlationId: number): void {
    this.#machine.withholdResponse(correlationId);
  }

  mute(durationMs: number): void {
    if (durationMs <= 0 || this.closed || this.#shutdown !== undefined) return;

    this.#throttle ??= new Throttle(this.#options.clock, () => this.#handleEndOfThrottle());
    this.#throttle.extend(durationMs);
    this.#machine.isThrottled = true;
  }

  endThrottling(): void {
    if (this.remainingThrottleMs === 0) return;

    this.#throttle?.cancel();
    this.#handleEndOfThrottle();
  }

  #handleEndOfThrottle(): void {
    // After the client has closed, no response is written that would count as activity. So the end
    // of a throttle counts as activity, or the connection could be closed as idle before its
    // remaining requests have run.
    if (this.isClosedByClient) this.#recordActivity();

    this.#machine.isThrottled = false;
    this.#runSteps();
  }

  #finishRequest(request: ReceivedRequest, responseChunks: ResponseChunks): void {
    if (this.closed) return;

    this.#machine.finishRequest(request, responseChunks);
    const errorResponse = responseChunks && getResponseIfHasError(responseChunks);
    if (errorResponse !== undefined) {
      reportErrorResponse(this.#options, this, request.header, errorResponse, false);
    }

    // Send the response at once if it is the only one in flight. Otherwise wait a microtask, so
    // that the responses of this turn share one write.
    if (this.#machine.inFlightCount === 1 && !this.#areStepsScheduled) this.#runSteps();
    else this.#scheduleSteps();
  }

  /** Pass `frame` if the error is that of a frame which has not become a request. */
  fail(error: unknown, request?: ReceivedRequest, frame = request?.header.body.buffer): void {
    if (this.closed) return;

    const isFirstFrame = !this.#reader.hasReceivedFrame;
    reportFailure(this.#options, this, { error, header: request?.header, frame, isFirstFrame });
    this.#machine.fail(request);
    this.#runSteps();
  }

  // Events of the login.

  /**
   * Sets the principal from the client's certificate, which is known when its first bytes arrive.
   * Returns false if the client is refused.
   */
  #identifyTlsClient(tls: ListenerTls): boolean {
    if (this.#reader.hasReceivedFrame || this.closed) return true;

    try {
      const principal = tls.resolvePrincipal(this.#options.connection.tlsPeer);
      this.requester = { ...this.requester, principal };
      return true;
    } catch (error) {
      this.refuse(getErrorMessage(error));
      return false;
    }
  }

  beginAuthentication(tokenFrames: FrameReader): void {
    this.#machine.isLoggingIn = true;
    this.#reader.switchTo(tokenFrames);
  }

  serve(principal: Principal, dispatch: Dispatch): void {
    this.requester = { ...this.requester, principal };
    this.#dispatch = dispatch;
    this.#machine.isLoggingIn = false;
    this.#reader.switchTo();
  }

  send(responseChunks: ResponseChunks): void {
    this.#machine.queueResponse(responseChunks);
    this.#machine.hasInput = true;
    this.#scheduleSteps();
  }

  refuse(reason: string): void {
    reportRejection(this.#options, this, this.#saslSession === undefined ? 'tls' : 'login', reason);
    logClose(this.#options, this, 'info', reason);
    this.#machine.refuseClient();
    this.#runSteps();
  }

  closeExpiredSession(): void {
    const reason =
      'its session has expired, and it did not log in again (connections.max.reauth.ms)';
    reportRejection(this.#options, this, 'login', reason);
    this.#machine.fail(undefined);
    this.#runSteps();
  }

  // Events of the broker.

  /**
   * Begins the shutdown of this connection. Runs `onDrained` once all requests that have arrived
   * are answered. The connection closes when the client stops sending.
   */
  stop(onDrained: () => void): void {
    this.#shutdown = new ConnectionShutdown(onDrained);
    this.#throttle?.cancel();
    this.#machine.beginShutdown(isClientQuiet(this.#options.connection, this.#silenceMs));
    this.#runSteps();
  }

  /** Ends a shutdown that takes too long. */
  timeOutShutdown(): void {
    this.#machine.timeOutShutdown();
    this.#runSteps();
  }

  destroy(): void {
    this.#options.connection.destroy();
    this.#markClosed();
  }

  // The steps.

  /**
   * Runs the steps in a microtask, so that responses that complete in the same turn share one
   * write.
   */
  #scheduleSteps(): void {
    if (this.#areStepsRunning || this.#areStepsScheduled) return;
    this.#areStepsScheduled = true;
    assertNeverRejects(RESOLVED_PROMISE.then(this.#runScheduledSteps));
  }

  #runSteps(): void {
    if (this.#areStepsRunning) return;

    const machine = this.#machine;
    this.#areStepsRunning = true;
    try {
      while (!this.closed) {
        const step = machine.decideNextStep();
        if (step === 'wait') break;
        this.#carryOut(step);
      }
    } finally {
      this.#areStepsRunning = false;
    }

    if (this.closed || machine.isClosedByClient) return;
    this.#reader.updateBackpressure(machine.isClientSlow);
  }

  #carryOut(step: Exclude<Step, 'wait'>): void {
    switch (step) {
      case 'read':
        return this.#readRequest();
      case 'start':
        return this.#startRequest();
      case 'answer':
        return this.#answerRequest();
      case 'write':
        return this.#writeResponses();
      case 'yield':
        return this.#yieldTurn();
      case 'logIn':
        return this.#continueLogin();
      case 'timeOut':
        return this.#timeOutRequest();
      case 'reportDrained':
        return this.#reportDrained();
      case 'end':
        this.#options.connection.end();
        return this.#markClosed();
      case 'destroy':
        return this.destroy();
    }
  }

  readNextFrame(): Buffer | undefined {
    const frame = this.#reader.readNextFrame();
    if (frame === undefined) this.#machine.hasInput = false;
    else this.#machine.countReadFrame();
    return frame;
  }

  #readRequest(): void {
    let frame: Buffer | undefined;
    try {
      frame = this.readNextFrame();
      if (frame === undefined) return;

      const header = parseRequestHeader(frame, this.#options.apis);
      const isLate = this.#shutdown?.isFrameLate(this.#reader.frames.bufferedBytes) ?? false;
      this.#machine.receiveRequest(header, frame.length, isLate);
    } catch (error) {
      this.fail(error, undefined, frame);
    }
  }

  #continueLogin(): void {
    try {
      if (this.#saslSession?.processNextFrame() !== true) this.#machine.hasInput = false;
    } catch (error) {
      this.fail(error);
    }
  }

  #startRequest(): void {
    const request = this.#machine.startNextRequest();
    const { header } = request;
    this.clientId = header.clientId;
    this.api = header.servedApi.name;

    try {
      const response = this.#dispatch(header, this, request.isDuringShutdown);
      if (!(response instanceof Promise)) return this.#finishRequest(request, response);

      response.then(
        (delayedResponse) => this.#finishRequest(request, delayedResponse),
        (error: unknown) => this.fail(error, request),
      );
    } catch (error) {
      this.fail(error, request);
    }
  }

  #answerRequest(): void {
    const request = this.#machine.answerOldestRequest();
    const { header, frameBytes } = request;
    this.#machine.chargeTurn(request, this.hasQueuedRequests);

    // Recycle the request's buffer only for Produce, the only handler that is known to copy all
    // data that it keeps. Not during shutdown, where a request may get a timeout response while its
    // handler still runs.
    const isFrameUnused = header.servedApi.name === 'produce' && this.#shutdown === undefined;
    if (isFrameUnused) releaseFrame(header.body.buffer);
    this.#reader.releaseMemory(frameBytes);
  }

  #writeResponses(): void {
    this.#recordActivity();
    this.#reader.retryReadAhead();
    if (this.#writer.write(this.#machine.takeOutgoingChunks())) return;

    this.#machine.isClientSlow = true;
    this.#options.onSlowClient();
  }

  #yieldTurn(): void {
    this.#machine.yieldTurn();
    this.#options.clock.endOfTurn(() => {
      this.#machine.beginTurn();
      this.#runSteps();
    });
  }

  #timeOutRequest(): void {
    const request = this.#machine.oldestRequest as ReceivedRequest;
    const header = parseRequestHeader(request.header.body.buffer, this.#options.apis);
    this.#machine.finishRequest(request, buildProduceTimeoutResponse(header));
  }

  #reportDrained(): void {
    this.#machine.noteDrained();
    this.#shutdown?.reportDrained();
    this.#options.connection.whenQuiet?.(() => {
      this.#machine.noteClientQuiet();
      this.#runSteps();
    });
  }

  #markClosed(): void {
    if (this.closed) return;
    this.closed = true;

    this.#shutdown?.reportDrained();
    this.#throttle?.cancel();
    this.#machine.dropPendingWork();
    this.#reader.close();

    const { unfinishedFrame } = this.#reader.frames;
    if (unfinishedFrame !== undefined) reportUnfinishedFrame(this.#options, this, unfinishedFrame);

    this.#options.interceptor?.onConnectionClosed(this, this.clientId, this.isClosedByClient);
    for (const listener of this.#closeListeners) listener();
    this.#closeListeners.clear();
  }
}
