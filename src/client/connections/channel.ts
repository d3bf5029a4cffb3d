/**
 * Sends requests to one address, in the order of the calls. A channel connects and authenticates on the first request, renews its
 * session, and reconnects with a backoff. It never repeats a request.
 */
import type { Api, ApiName } from '../../wire/generated/apis.ts';
import { ErrorCode } from '../../wire/generated/errors.ts';
import { formatHostAndPort } from '../../basics/host-and-port.ts';
import { getErrorMessage } from '../../basics/thrown.ts';
import type { Clock } from '../../world/clock.ts';
import type { Connection, Network, TlsCaller } from '../../world/network.ts';
import { pause } from '../../world/pause.ts';
import type { Answer, Draft } from '../kafka.ts';
import { abortable } from './abortable.ts';
import { type Address, BrokerConnection } from './broker-connection.ts';
import { ConnectionFailure, NOTHING_LISTENS, REJECTED } from './connection-failure.ts';
import { addressesOfHost } from './host-names.ts';
import { type Login, logIn } from './login.ts';
import type { Outages } from './outages.ts';
import { askVersions, commonVersion, type Versions } from './versions.ts';

export interface ChannelOptions {
  readonly network: Pick<Network, 'connectTo' | 'lookUp' | 'notices'>;
  readonly clock: Clock;
  readonly address: Address;
  /** The client id that appears in the other side's logs. */
  readonly clientId: string;
  readonly requestTimeoutMs: number;
  /** socket.connection.setup.timeout.ms */
  readonly connectTimeoutMs: number;
  /** Minimum time between two connection attempts, such as reconnect.backoff.ms. */
  readonly backoffMs: number;
  /** connections.max.idle.ms, for clients. */
  readonly maxIdleMs?: number | undefined;
  /** Undefined if the listener does not use SASL. */
  readonly login?: Login | undefined;
  /** Undefined if the listener does not use TLS. */
  readonly tls?: TlsCaller | undefined;
  readonly outages?: Outages | undefined;
}

/** What differs between clients and the nodes of a cluster. */
export interface Role<Names extends ApiName> {
  /** The codecs are passed in, so that a node loads only those that it uses. */
  readonly apis: { readonly [N in Names | 'apiVersions' | 'saslHandshake' | 'saslAuthenticate']: Api<N> };
  readonly software: Draft<'apiVersions'>;
  /** A client asks for the versions on every connection, obeys throttling, and replaces idle connections. */
  readonly isClient: boolean;
}

export interface SendOptions {
  /** Default: the highest version that both sides support. */
  readonly version?: number | undefined;
  /** Limits the default version. */
  readonly highestVersion?: number;
  readonly timeoutMs?: number;
  /** An aborted request is not sent. If it is the only one in flight and has its own timeout, its connection is closed. */
  readonly signal?: AbortSignal | undefined;
}

/** A session is renewed after this fraction of its lifetime. Apache Kafka's clients renew it at this point at the earliest. */
const RENEWED_AFTER = 0.85;
/** The default of connections.max.idle.ms. Brokers close idle connections a minute later, and firewalls drop them silently. */
const MAX_IDLE_MS = 540_000;
/** Brokers with this version of ApiVersions respond before they throttle, and expect the client to wait (KIP-219). */
const CLIENT_THROTTLES_FROM = 2;

/** The code for requests of a closed channel. It is not retriable. */
const STOPPED = ErrorCode.BROKER_NOT_AVAILABLE;
const CLOSED = 'the connection is closed';

interface Session {
  readonly connection: BrokerConnection;
  versions?: Versions;
  renewsAtMs: number;
  throttledUntilMs: number;
  usedAtMs: number;
}

interface Queued {
  readonly needsVersions: boolean;
  readonly send: (session: Session) => void;
  readonly reject: (error: unknown) => void;
}

export class Channel<Names extends ApiName> {
  readonly #o: ChannelOptions;
  readonly #role: Role<Names>;
  readonly #queue: Queued[] = [];
  /** Ends pauses and connection attempts, which would keep the process running. */
  #interrupt: (() => void) | undefined;
  #session: Session | undefined;
  #failedAtMs = Number.NEGATIVE_INFINITY;
  #isStopped = false;

  constructor(o: ChannelOptions, role: Role<Names>) {
    this.#o = o;
    this.#role = role;
  }

  get address(): Address {
    return this.#o.address;
  }

  get name(): string {
    return formatHostAndPort(this.#o.address);
  }

  /** The local address of the connection; undefined before the first connection. */
  get localHost(): string | undefined {
    return this.#session?.connection.localHost;
  }

  get isOpen(): boolean {
    return this.#session?.connection.isClosed === false && this.#session.versions !== undefined;
  }

  /** Connects if necessary, and returns the versions that the other side supports. Rejects with a ConnectionFailure. */
  versions(): Promise<Versions> {
    const known = this.isOpen ? this.#session?.versions : undefined;
    return known === undefined ? this.#inTurn(true, async ({ versions }) => versions ?? new Map()) : Promise.resolve(known);
  }

  /** Sends a request and returns the response, which is empty for Produce with acks=0. Rejects with a ConnectionFailure. */
  request<N extends Names>(name: N, draft: Draft<N>, o: SendOptions = {}): Promise<Answer<N>> {
    const { [name]: api } = this.#role.apis;
    const { signal, timeoutMs = this.#o.requestTimeoutMs } = o;
    let sentOn: BrokerConnection | undefined;
    const answer = this.#inTurn(o.version === undefined, async (session): Promise<Answer<N>> => {
      signal?.throwIfAborted();
      const version = o.version ?? commonVersion(api, session.versions ?? new Map(), o.highestVersion);
      if (version === undefined)
        throw new ConnectionFailure(this.name, `it does not support ${api.name} requests`, ErrorCode.UNSUPPORTED_VERSION);
      if (name === 'produce' && (draft as Draft<'produce'>).acks === 0) {
        await session.connection.tell(api, version, draft, timeoutMs);
        return { responses: [], throttleTimeMs: 0, nodeEndpoints: [] } satisfies Answer<'produce'> as Answer<N>;
      }
      sentOn = session.connection;
      const response = await sentOn.request(api, version, draft, timeoutMs);
      sentOn = undefined;
      if (this.#role.isClient) this.#throttle(session, response);
      return response;
    });
    return abortable(answer, signal, () => {
      if (o.timeoutMs !== undefined && sentOn?.inFlight === 1) sentOn.close();
    });
  }

  /** Sends an encoded request, without its size field, and returns the encoded response. Changes neither. */
  pass(requestData: Buffer): Promise<Buffer> {
    return this.#inTurn(false, ({ connection }) => connection.pass(requestData, this.#o.requestTimeoutMs));
  }

  /** Closes the connection. Pending requests fail. The next request reconnects. */
  hangUp(): void {
    this.#session?.connection.close();
  }

  close(): void {
    this.#isStopped = true;
    this.#interrupt?.();
    this.#session?.connection.close(CLOSED, STOPPED);
  }

  #inTurn<T>(needsVersions: boolean, send: (session: Session) => Promise<T>): Promise<T> {
    const session = this.#session;
    if (this.#queue.length === 0 && session !== undefined && this.#isReady(session, needsVersions)) return send(session);
    return new Promise((resolve, reject) => {
      if (this.#queue.push({ needsVersions, send: (ready) => resolve(send(ready)), reject }) === 1) void this.#sendQueued();
    });
  }

  #isReady(session: Session, needsVersions: boolean): boolean {
    const { connection, versions, renewsAtMs, throttledUntilMs, usedAtMs } = session;
    const { clock, maxIdleMs = MAX_IDLE_MS } = this.#o;
    const nowMs = clock.monotonic();
    if (this.#role.isClient && connection.inFlight === 0 && nowMs - usedAtMs > maxIdleMs) connection.close();
    session.usedAtMs = nowMs;
    return !connection.isClosed && nowMs < renewsAtMs && nowMs >= throttledUntilMs && !(needsVersions && versions === undefined);
  }

  async #sendQueued(): Promise<void> {
    try {
      const session = await this.#prepared();
      if (this.#queue.some(({ needsVersions }) => needsVersions)) session.versions ??= await this.#askVersions(session);
      for (const { send } of this.#queue.splice(0)) send(session);
    } catch (error) {
      for (const { reject } of this.#queue.splice(0)) reject(error);
    }
  }

  async #prepared(): Promise<Session> {
    const session = this.#session;
    if (session === undefined || session.connection.isClosed) return this.#connect();
    const { clock } = this.#o;
    while (!session.connection.isClosed && clock.monotonic() < session.throttledUntilMs)
      await this.#pause(session.throttledUntilMs - clock.monotonic());
    if (clock.monotonic() >= session.renewsAtMs) {
      await session.connection.idle();
      // Apache Kafka refuses to renew a session twice in a second. A new connection shows whether the login is wrong.
      await this.#logIn(session).catch(() => session.connection.close());
    }
    return session.connection.isClosed ? this.#connect() : session;
  }

  async #connect(): Promise<Session> {
    const { clock, backoffMs, outages } = this.#o;
    const waitMs = this.#failedAtMs + backoffMs - clock.monotonic();
    if (waitMs > 0 && !this.#isStopped) await this.#pause(waitMs);
    try {
      const greeting = this.#greeted();
      const { session, versions } = await (outages?.watch(this.name, greeting) ?? greeting);
      await this.#logIn(session, versions);
      if (versions !== undefined) session.versions = versions;
      return session;
    } catch (error) {
      this.#failedAtMs = clock.monotonic();
      this.hangUp();
      throw error;
    }
  }

  async #greeted(): Promise<{ readonly session: Session; readonly versions: Versions | undefined }> {
    const { clock } = this.#o;
    const connection = await this.#opened();
    const session: Session = { connection, renewsAtMs: Infinity, throttledUntilMs: -Infinity, usedAtMs: clock.monotonic() };
    this.#session = session;
    if (this.#isStopped) connection.close(CLOSED, STOPPED);
    const versions = this.#role.isClient ? await this.#askVersions(session) : undefined;
    return { session, versions };
  }

  async #opened(): Promise<BrokerConnection> {
    const { network, clock, address, clientId, tls } = this.#o;
    const { name } = this;
    if (this.#isStopped) throw new ConnectionFailure(name, CLOSED, STOPPED);
    let tlsFailure: string | undefined;
    const failed: TlsCaller['failed'] = (to, reason, isRejection) => {
      if (isRejection) tlsFailure = reason;
      tls?.failed(to, reason, isRejection);
    };
    const attempt = new AbortController();
    const connect = (addresses?: readonly string[]): Promise<Connection> => {
      attempt.signal.throwIfAborted();
      return network.connectTo(address.host, address.port, tls && { ...tls, failed }, attempt.signal, addresses);
    };
    try {
      const connected = await this.#inTime(addressesOfHost(network, clock, address.host).then(connect), attempt);
      return new BrokerConnection(connected, { clock, clientId, name, tlsFailure: () => tlsFailure });
    } catch (error) {
      if (this.#isStopped) throw new ConnectionFailure(name, CLOSED, STOPPED);
      // The network has no such function, so no later attempt can succeed.
      if ((error as { readonly code?: string }).code === 'ENOSYS') throw error;
      throw new ConnectionFailure(name, reasonOf(error), tlsFailure === undefined ? undefined : REJECTED);
    }
  }

  /** Limits the time for a connection attempt. The operating system would keep trying for minutes, with growing delays. */
  async #inTime(connecting: Promise<Connection>, attempt: AbortController): Promise<Connection> {
    const { clock, connectTimeoutMs } = this.#o;
    const giveUp = (): void => attempt.abort(new Error(`no connection within ${connectTimeoutMs} ms`));
    const timer = clock.after(connectTimeoutMs, giveUp);
    this.#interrupt = giveUp;
    try {
      return await abortable(connecting, attempt.signal);
    } catch (error) {
      connecting.then((late) => late.destroy()).catch(() => undefined);
      throw error;
    } finally {
      timer.cancel();
      this.#interrupt = undefined;
    }
  }

  #askVersions({ connection }: Session): Promise<Versions> {
    return askVersions(connection, this.#role.apis.apiVersions, this.#role.software, this.#o.requestTimeoutMs);
  }

  async #logIn(session: Session, versions = session.versions): Promise<void> {
    const { login, address, requestTimeoutMs: timeoutMs, clock } = this.#o;
    if (login === undefined) return;
    const { connection } = session;
    const lifetimeMs = await logIn(login, { connection, host: address.host, apis: this.#role.apis, versions, timeoutMs });
    session.renewsAtMs = clock.monotonic() + RENEWED_AFTER * lifetimeMs;
  }

  #throttle(session: Session, response: object): void {
    const { throttleTimeMs = 0 } = response as { readonly throttleTimeMs?: number };
    if (throttleTimeMs <= 0) return;
    if ((session.versions?.get(this.#role.apis.apiVersions.key)?.maxVersion ?? 0) < CLIENT_THROTTLES_FROM) return;
    session.throttledUntilMs = this.#o.clock.monotonic() + throttleTimeMs;
    session.connection.extendTimeouts(throttleTimeMs);
  }

  async #pause(ms: number): Promise<void> {
    const { over, end } = pause(this.#o.clock, ms);
    this.#interrupt = end;
    await over;
  }
}

function reasonOf(error: unknown): string {
  // Node.js tries each address of a host name, and reports all errors.
  if (error instanceof AggregateError) return [...new Set(error.errors.map(reasonOf))].join('; ');
  return (error as { readonly code?: string }).code === 'ECONNREFUSED' ? NOTHING_LISTENS : getErrorMessage(error);
}
