/**
 * Sends requests to one address, in the order of the calls. A channel connects and authenticates on
 * the first request, renews its session, and reconnects with a backoff. It never repeats a request.
 */
import { assertNeverRejects } from '../../basics/never-rejects.ts';
import type { Api, ApiName } from '../../wire/generated/apis.ts';
import { ErrorCode } from '../../wire/generated/errors.ts';
import { formatHostAndPort } from '../../basics/host-and-port.ts';
import { getErrorMessage } from '../../basics/thrown.ts';
import type { Clock } from '../../world/clock.ts';
import type { Connection, Network, TlsCaller } from '../../world/network.ts';
import { startDelay } from '../../world/pause.ts';
import type { ApiResponse, ApiRequest } from '../kafka.ts';
import { withAbortSignal } from './abortable.ts';
import { type Address, BrokerConnection } from './broker-connection.ts';
import {
  ConnectionFailure,
  CONNECTION_REFUSED_REASON,
  AUTH_REJECTED_ERROR_CODE,
} from './connection-failure.ts';
import { resolveHostAddresses } from './host-names.ts';
import { type SaslLogin, logIn } from './login.ts';
import type { OutageReporter } from './outages.ts';
import { requestApiVersions, findCommonVersion, type ApiVersionRanges } from './versions.ts';

export interface ChannelOptions {
  readonly network: Pick<Network, 'connectTo' | 'lookUp' | 'udpStartupNotices'>;
  readonly clock: Clock;
  readonly address: Address;
  /** The client id that appears in the other side's logs. */
  readonly clientId: string;
  readonly requestTimeoutMs: number;
  /** socket.connection.setup.timeout.ms */
  readonly connectTimeoutMs: number;
  /** Minimum time between two connection attempts, such as reconnect.backoff.ms. */
  readonly backoffMs: number;
  /**
   * connections.max.idle.ms: a client replaces a connection that has been idle for longer. Unused
   * between the nodes of a cluster.
   */
  readonly maxIdleMs?: number | undefined;
  /** How to authenticate; undefined if the listener does not use SASL. */
  readonly login?: SaslLogin | undefined;
  /** The TLS settings for connecting; undefined if the listener does not use TLS. */
  readonly tls?: TlsCaller | undefined;
  readonly outageReporter?: OutageReporter | undefined;
  /** Runs after the login on each new connection of a client. If it rejects, no request is sent. */
  readonly verifyPeer?:
    | ((connection: BrokerConnection, versions: ApiVersionRanges) => Promise<void>)
    | undefined;
}

/** What differs between clients and the nodes of a cluster. */
export interface ChannelRole<Names extends ApiName> {
  /**
   * The codecs of the APIs. They are passed in, so that a broker or controller loads only those
   * that it uses.
   */
  readonly apis: {
    readonly [N in Names | 'apiVersions' | 'saslHandshake' | 'saslAuthenticate']: Api<N>;
  };
  readonly clientSoftwareInfo: ApiRequest<'apiVersions'>;
  /**
   * A client asks for the versions on every connection, obeys throttling, and replaces idle
   * connections.
   */
  readonly isClient: boolean;
}

export interface SendOptions {
  /** Default: the highest version that both sides support. */
  readonly version?: number | undefined;
  /** The highest version to choose if `version` is not given. */
  readonly highestVersion?: number;
  readonly timeoutMs?: number;
  /**
   * Aborting rejects the request, and it is not sent if it is still queued. If it is the only
   * request in flight and has a `timeoutMs`, its connection is closed.
   */
  readonly signal?: AbortSignal | undefined;
}

/**
 * A session is renewed after this fraction of its lifetime. Apache Kafka's clients renew it at this
 * point at the earliest.
 */
const SESSION_RENEWAL_FRACTION = 0.85;
/**
 * The default of connections.max.idle.ms. Brokers close idle connections a minute later, and
 * firewalls drop them silently.
 */
const MAX_IDLE_MS = 540_000;
/**
 * A broker that supports this version of ApiVersions sends a throttled response at once, and
 * expects the client to wait for `throttleTimeMs` (KIP-219).
 */
const MIN_VERSION_FOR_CLIENT_THROTTLING = 2;

/** The code for requests of a closed channel. It is not retriable. */
const CHANNEL_CLOSED_ERROR_CODE = ErrorCode.BROKER_NOT_AVAILABLE;
const CHANNEL_CLOSED_REASON = 'the connection is closed';

interface Session {
  readonly connection: BrokerConnection;
  versions?: ApiVersionRanges;
  renewsAtMs: number;
  throttledUntilMs: number;
  usedAtMs: number;
}

interface QueuedRequest {
  readonly needsVersions: boolean;
  readonly send: (session: Session) => void;
  readonly reject: (error: unknown) => void;
}

export class Channel<Names extends ApiName> {
  readonly #options: ChannelOptions;
  readonly #role: ChannelRole<Names>;
  readonly #queue: QueuedRequest[] = [];
  /**
   * Ends the current pause or connection attempt. `close` calls it, because both would keep the
   * process running.
   */
  #interrupt: (() => void) | undefined;
  #session: Session | undefined;
  #failedAtMs = Number.NEGATIVE_INFINITY;
  #isStopped = false;

  constructor(options: ChannelOptions, role: ChannelRole<Names>) {
    this.#options = options;
    this.#role = role;
  }

  get address(): Address {
    return this.#options.address;
  }

  get name(): string {
    return formatHostAndPort(this.#options.address);
  }

  /** The local address of the connection; undefined before the first connection. */
  get localHost(): string | undefined {
    return this.#session?.connection.localHost;
  }

  get isOpen(): boolean {
    return this.#session?.connection.isClosed === false && this.#session.versions !== undefined;
  }

  /**
   * Connects if necessary, and returns the versions that the other side supports. Rejects with a
   * ConnectionFailure.
   */
  getApiVersions(): Promise<ApiVersionRanges> {
    const cachedVersions = this.isOpen ? this.#session?.versions : undefined;
    if (cachedVersions !== undefined) return Promise.resolve(cachedVersions);
    return this.#sendInOrder(true, async ({ versions }) => versions ?? new Map());
  }

  /**
   * Sends a request and returns the response, which is empty for Produce with acks=0. Rejects with
   * a ConnectionFailure.
   */
  request<N extends Names>(
    name: N,
    request: ApiRequest<N>,
    options: SendOptions = {},
  ): Promise<ApiResponse<N>> {
    const { [name]: api } = this.#role.apis;
    const { signal, timeoutMs = this.#options.requestTimeoutMs } = options;
    let activeConnection: BrokerConnection | undefined;

    const responsePromise = this.#sendInOrder(
      options.version === undefined,
      async (session): Promise<ApiResponse<N>> => {
        signal?.throwIfAborted();

        const version =
          options.version ??
          findCommonVersion(api, session.versions ?? new Map(), options.highestVersion);
        if (version === undefined) {
          throw new ConnectionFailure(
            this.name,
            `it does not support ${api.name} requests`,
            ErrorCode.UNSUPPORTED_VERSION,
          );
        }

        if (name === 'produce' && (request as ApiRequest<'produce'>).acks === 0) {
          await session.connection.sendWithoutResponse(api, version, request, timeoutMs);
          return {
            responses: [],
            throttleTimeMs: 0,
            nodeEndpoints: [],
          } satisfies ApiResponse<'produce'> as ApiResponse<N>;
        }

        activeConnection = session.connection;
        const response = await activeConnection.request(api, version, request, timeoutMs);
        activeConnection = undefined;
        if (this.#role.isClient) this.#throttle(session, response);
        return response;
      },
    );

    return withAbortSignal(responsePromise, signal, () => {
      // Closes the connection, because the protocol cannot cancel a request. An aborted request
      // that waits in the broker, such as a long fetch, would delay all later responses on its
      // connection.
      if (options.timeoutMs !== undefined && activeConnection?.inFlightCount === 1) {
        activeConnection.close();
      }
    });
  }

  /**
   * Sends an encoded request, without its size field, and returns the encoded response. Changes
   * neither.
   */
  forwardRawRequest(requestData: Buffer): Promise<Buffer> {
    return this.#sendInOrder(false, ({ connection }) =>
      connection.forwardRawRequest(requestData, this.#options.requestTimeoutMs),
    );
  }

  /** Closes the connection. Pending requests fail. The next request reconnects. */
  disconnect(): void {
    this.#session?.connection.close();
  }

  close(): void {
    this.#isStopped = true;
    this.#interrupt?.();
    this.#session?.connection.close(CHANNEL_CLOSED_REASON, CHANNEL_CLOSED_ERROR_CODE);
  }

  #sendInOrder<T>(needsVersions: boolean, send: (session: Session) => Promise<T>): Promise<T> {
    const session = this.#session;
    const hasQueuedRequests = this.#queue.length > 0;
    if (!hasQueuedRequests && session !== undefined && this.#checkReady(session, needsVersions)) {
      return send(session);
    }

    return new Promise((resolve, reject) => {
      this.#queue.push({
        needsVersions,
        send: (readySession) => resolve(send(readySession)),
        reject,
      });
      // Only the first queued request starts `#sendQueued`, which also sends those that are queued
      // meanwhile.
      if (this.#queue.length === 1) assertNeverRejects(this.#sendQueued());
    });
  }

  /**
   * Whether a request can be sent on the session right now. Also closes a client's connection that
   * has been idle for too long.
   */
  #checkReady(session: Session, needsVersions: boolean): boolean {
    const { connection, versions, renewsAtMs, throttledUntilMs, usedAtMs } = session;
    const { clock, maxIdleMs = MAX_IDLE_MS } = this.#options;
    const nowMs = clock.monotonic();

    if (this.#role.isClient && connection.inFlightCount === 0 && nowMs - usedAtMs > maxIdleMs) {
      connection.close();
    }
    session.usedAtMs = nowMs;

    if (connection.isClosed) return false;
    if (needsVersions && versions === undefined) return false;
    return nowMs < renewsAtMs && nowMs >= throttledUntilMs;
  }

  async #sendQueued(): Promise<void> {
    try {
      const session = await this.#prepareSession();
      if (this.#queue.some(({ needsVersions }) => needsVersions)) {
        session.versions ??= await this.#fetchApiVersions(session);
      }

      for (const { send } of this.#queue.splice(0)) send(session);
    } catch (error) {
      for (const { reject } of this.#queue.splice(0)) reject(error);
    }
  }

  async #prepareSession(): Promise<Session> {
    const session = this.#session;
    if (session === undefined || session.connection.isClosed) return this.#connect();

    const { clock } = this.#options;
    while (!session.connection.isClosed && clock.monotonic() < session.throttledUntilMs) {
      await this.#pause(session.throttledUntilMs - clock.monotonic());
    }

    if (clock.monotonic() >= session.renewsAtMs) {
      await session.connection.waitUntilIdle();
      // If the renewal fails, reconnects instead of reporting the error, because Apache Kafka also
      // refuses to renew a session twice in a second. The login on the new connection shows whether
      // the credentials are wrong.
      await this.#logIn(session).catch(() => session.connection.close());
    }

    return session.connection.isClosed ? this.#connect() : session;
  }

  async #connect(): Promise<Session> {
    const { clock, backoffMs, outageReporter, verifyPeer } = this.#options;
    const waitMs = this.#failedAtMs + backoffMs - clock.monotonic();
    if (waitMs > 0 && !this.#isStopped) await this.#pause(waitMs);

    try {
      const pendingHandshake = this.#openSession();
      const trackedHandshake = outageReporter?.trackAttempt(this.name, pendingHandshake);
      const { session, versions } = await (trackedHandshake ?? pendingHandshake);

      await this.#logIn(session, versions);
      if (versions === undefined) return session;

      await verifyPeer?.(session.connection, versions);
      session.versions = versions;
      return session;
    } catch (error) {
      this.#failedAtMs = clock.monotonic();
      this.disconnect();
      throw error;
    }
  }

  async #openSession(): Promise<{
    readonly session: Session;
    readonly versions: ApiVersionRanges | undefined;
  }> {
    const { clock } = this.#options;
    const connection = await this.#openConnection();
    const session: Session = {
      connection,
      renewsAtMs: Infinity,
      throttledUntilMs: -Infinity,
      usedAtMs: clock.monotonic(),
    };
    this.#session = session;

    // If `close` was called while this connection was being opened, it has missed the connection,
    // so close it here.
    if (this.#isStopped) connection.close(CHANNEL_CLOSED_REASON, CHANNEL_CLOSED_ERROR_CODE);
    const versions = this.#role.isClient ? await this.#fetchApiVersions(session) : undefined;
    return { session, versions };
  }

  async #openConnection(): Promise<BrokerConnection> {
    const { network, clock, address, clientId, tls } = this.#options;
    const { name } = this;
    if (this.#isStopped) {
      throw new ConnectionFailure(name, CHANNEL_CLOSED_REASON, CHANNEL_CLOSED_ERROR_CODE);
    }

    let tlsFailure: string | undefined;
    const onTlsFailure: TlsCaller['failed'] = (peerAddress, reason, isRejection) => {
      if (isRejection) tlsFailure = reason;
      tls?.failed(peerAddress, reason, isRejection);
    };

    const attemptController = new AbortController();
    const connect = (addresses?: readonly string[]): Promise<Connection> => {
      attemptController.signal.throwIfAborted();
      return network.connectTo(
        address.host,
        address.port,
        tls && { ...tls, failed: onTlsFailure },
        attemptController.signal,
        addresses,
      );
    };

    try {
      const connection = await this.#withConnectTimeout(
        resolveHostAddresses(network, clock, address.host).then(connect),
        attemptController,
      );
      return new BrokerConnection(connection, {
        clock,
        clientId,
        name,
        getTlsFailure: () => tlsFailure,
        // For a broker or controller, an invalid response counts as a lost connection. Nobody
        // awaits most of its requests, so a DecodeError would end its process.
        closesOnInvalidResponse: !this.#role.isClient,
      });
    } catch (error) {
      if (this.#isStopped) {
        throw new ConnectionFailure(name, CHANNEL_CLOSED_REASON, CHANNEL_CLOSED_ERROR_CODE);
      }

      // ENOSYS means that this `network` does not implement outgoing connections. No later attempt
      // can succeed, so the error is not turned into a retriable ConnectionFailure.
      if ((error as { readonly code?: string }).code === 'ENOSYS') throw error;
      throw new ConnectionFailure(
        name,
        describeConnectError(error),
        tlsFailure === undefined ? undefined : AUTH_REJECTED_ERROR_CODE,
      );
    }
  }

  /**
   * Limits the time for a connection attempt. The operating system would keep trying for minutes,
   * with growing delays.
   */
  async #withConnectTimeout(
    pendingConnection: Promise<Connection>,
    attemptController: AbortController,
  ): Promise<Connection> {
    const { clock, connectTimeoutMs } = this.#options;
    const abortAttempt = (): void =>
      attemptController.abort(new Error(`no connection within ${connectTimeoutMs} ms`));
    const timer = clock.after(connectTimeoutMs, abortAttempt);
    this.#interrupt = abortAttempt;

    try {
      return await withAbortSignal(pendingConnection, attemptController.signal);
    } catch (error) {
      // Destroys a connection that is established after the timeout, because nobody else would
      // close it.
      pendingConnection.then((lateConnection) => lateConnection.destroy()).catch(() => undefined);
      throw error;
    } finally {
      timer.cancel();
      this.#interrupt = undefined;
    }
  }

  #fetchApiVersions({ connection }: Session): Promise<ApiVersionRanges> {
    return requestApiVersions(
      connection,
      this.#role.apis.apiVersions,
      this.#role.clientSoftwareInfo,
      this.#options.requestTimeoutMs,
    );
  }

  async #logIn(session: Session, versions = session.versions): Promise<void> {
    const { login, address, requestTimeoutMs: timeoutMs, clock } = this.#options;
    if (login === undefined) return;

    const { connection } = session;
    const lifetimeMs = await logIn(login, {
      connection,
      host: address.host,
      apis: this.#role.apis,
      versions,
      timeoutMs,
    });
    session.renewsAtMs = clock.monotonic() + SESSION_RENEWAL_FRACTION * lifetimeMs;
  }

  #throttle(session: Session, response: object): void {
    const { throttleTimeMs = 0 } = response as { readonly throttleTimeMs?: number };
    if (throttleTimeMs <= 0) return;

    const apiVersionsRange = session.versions?.get(this.#role.apis.apiVersions.key);
    if ((apiVersionsRange?.maxVersion ?? 0) < MIN_VERSION_FOR_CLIENT_THROTTLING) return;

    session.throttledUntilMs = this.#options.clock.monotonic() + throttleTimeMs;
    session.connection.extendTimeouts(throttleTimeMs);
  }

  async #pause(delayMs: number): Promise<void> {
    const { promise: pauseEnded, end: endPause } = startDelay(this.#options.clock, delayMs);
    this.#interrupt = endPause;
    await pauseEnded;
  }
}

function describeConnectError(error: unknown): string {
  // Node.js tries each address of a host name, and reports all errors.
  if (error instanceof AggregateError) {
    return [...new Set(error.errors.map(describeConnectError))].join('; ');
  }

  const { code } = error as { readonly code?: string };
  return code === 'ECONNREFUSED' ? CONNECTION_REFUSED_REASON : getErrorMessage(error);
}
