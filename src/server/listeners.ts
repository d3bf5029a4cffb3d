/**
 * The broker's listening sockets and their connections.
 *
 * Ports are bound before any file is touched, so a second broker with the same data directory fails before it can damage the
 * data.
 *
 * Invariant: no connection is closed because the node is not ready. Clients take that for a mismatch of TLS or SASL, and fail
 * their sends. Before `serve`, a connection either waits unread, or the operating system refuses it.
 */
import type { BrokerConfigs, ConfigReader } from '../config/reader.ts';
import type { ClientQuotaImage } from '../machine/metadata/image.ts';
import type { ServedApis } from '../wire/header.ts';
import type { Clock, Timer } from '../world/clock.ts';
import type { ListenerTls } from '../security/tls.ts';
import type { Connection, ListeningSocket, Network, TlsListener } from '../world/network.ts';
import { ClientConnection, type ListenerSecurity } from './connection.ts';
import { ConnectionLimits, limitsOf } from './connection-limits.ts';
import { ConnectionRates } from './connection-rates.ts';
import type { Dispatch } from './dispatch.ts';
import { ClosedClients } from './closed-clients.ts';
import { logFailedHandshakes } from './failed-handshakes.ts';
import type { Listener } from './listener-config.ts';
import type { Logger } from './logger.ts';
import { quotaWindows } from './quotas.ts';
import { RequestMemory } from './request-memory.ts';
import { SettingsError } from '../config/settings-error.ts';
import { messageOf } from '../basics/thrown.ts';
import type { Interceptor } from './interceptor.ts';

/** The number of progress checks of slow readers within connections.max.idle.ms. */
const SLOW_CHECKS = 8;
/** How long shutdown waits for requests in progress. */
const STOP_GRACE_MS = 1000;

export interface ListenersOptions {
  readonly network: Network;
  readonly clock: Clock;
  /** Ends the grace period of a shutdown, if `clock` stands still. */
  readonly graceClock?: Clock | undefined;
  readonly settings: BrokerConfigs;
  readonly log: Logger;
  readonly interceptor?: Interceptor;
  /** The APIs that the listener serves. Default: the APIs of a broker. */
  readonly apis?: ServedApis | undefined;
}

const NO_QUOTAS = { areSet: false };

interface Waiting {
  readonly listener: Listener;
  readonly security: ListenerSecurity | undefined;
  readonly connection: Connection;
  /** Whether the connection already counts in the total connection rate. */
  isCounted: boolean;
}

interface Port {
  /** Has the actual port once it is bound. */
  listener: Listener;
  readonly security: ListenerSecurity | undefined;
  readonly tls: TlsListener | undefined;
  /** False for port 0. No client knows such a port yet, and the system could give it away, so it stays open, as in Kafka. */
  readonly isFixed: boolean;
  /** Undefined while the port refuses connections. */
  socket?: ListeningSocket | undefined;
  notice?: ListeningSocket | undefined;
}

const REASONS: Readonly<Record<string, string>> = {
  EADDRINUSE: 'is in use by another process; stop that one or choose another port',
  EACCES: 'may not be opened by this user; choose a port above 1023',
  EADDRNOTAVAIL: 'is not an address of this machine; see listeners',
  ENOTFOUND: 'cannot be resolved; see listeners',
  EAI_AGAIN: 'cannot be resolved, since no name server answers; start again later, or see listeners',
};

function bindError({ name, host, port }: Listener, error: unknown): SettingsError {
  const code = (error as { code?: string }).code ?? String(error);
  if (/^ERR_(?:OS)?SSL_/.test(code))
    return new SettingsError(`Listener ${name} cannot use its certificate and key: ${messageOf(error)}`);
  const what = code === 'EADDRINUSE' || code === 'EACCES' ? `Port ${port}` : `Address ${host}`;
  return new SettingsError(`${what} (listener ${name}) ${REASONS[code] ?? `cannot be opened: ${code}`}`);
}

export class Listeners {
  /** What anybody may read about why the ports refuse connections. */
  waitReason: string | undefined;
  readonly #o: ListenersOptions;
  readonly #limits = new ConnectionLimits();
  readonly #rates: ConnectionRates;
  readonly #memory: RequestMemory;
  readonly #closed: ClosedClients;
  readonly #ports: Port[] = [];
  readonly #connections = new Set<ClientConnection>();
  /** Accepted but not read yet, because the broker is not ready, or has reached a limit of connections. */
  readonly #waiting: Waiting[] = [];
  readonly #maxRequestBytes: number;
  readonly #maxIdleMs: number;
  #keptUntilMs = 0;
  readonly #backlog: number;
  #refuses = false;
  #dispatch: Dispatch | undefined;
  #quotas: { readonly areSet: boolean } = NO_QUOTAS;
  /** Close connections that exceeded the rate of their address. Called when the throttle time ends. */
  readonly #refused = new Set<() => void>();
  #nextId = 1;
  #sweep: Timer | undefined;
  #checksSlow = false;
  readonly #onSlow = (): void => {
    if (!this.#checksSlow) this.#planSweep();
  };
  /** While this timer runs, no waiting connection is admitted. */
  #delay: Timer | undefined;
  #stopping = false;
  #configured = 0;

  constructor(options: ListenersOptions) {
    const { network, settings } = options;
    this.#o = options;
    this.#rates = new ConnectionRates(network, quotaWindows(settings));
    this.#closed = new ClosedClients(options.log, options.clock);
    this.#memory = new RequestMemory(settings.long('queued.max.request.bytes'));
    this.#maxRequestBytes = settings.int('socket.request.max.bytes');
    this.#maxIdleMs = settings.long('connections.max.idle.ms');
    this.#backlog = settings.int('socket.listen.backlog.size');
  }

  get connections(): ReadonlySet<ClientConnection> {
    return this.#connections;
  }

  /** Applies the effective limits. If they are invalid, rejects with SettingsError and keeps the old limits. */
  async configure(inForce: ConfigReader): Promise<void> {
    const turn = ++this.#configured;
    const limits = await limitsOf(inForce, this.#o.network);
    if (turn !== this.#configured) return;
    this.#limits.configure(limits);
    this.#rates.maxPerSecond = limits.maxPerSecond;
    this.#admitWaiting();
  }

  /** Binds a listener and returns it with its actual port. Throws SettingsError with the remedy. */
  async bind(listener: Listener, security?: ListenerSecurity): Promise<Listener> {
    const tls = security?.tls && this.#tlsFor(listener, security.tls);
    const port: Port = { listener, security, tls, isFixed: listener.port !== 0 };
    this.#ports.push(port);

    await this.#listen(port);
    if (this.#refuses) await this.#release(port);
    return port.listener;
  }

  async #listen(port: Port): Promise<void> {
    const { listener, security, tls } = port;
    const accept = (connection: Connection): void => this.#accept({ listener, security, connection, isCounted: false });
    try {
      port.socket = await this.#o.network.listen(listener.host, listener.port, accept, tls);
      port.listener = { ...listener, port: port.socket.port };
    } catch (error) {
      throw bindError(listener, error);
    }
  }

  async #release(port: Port): Promise<void> {
    const { socket, listener, isFixed } = port;
    if (socket === undefined || !isFixed) return;
    port.socket = undefined;
    await socket.close();

    const { notices } = this.#o.network;
    try {
      port.notice = await notices?.post(listener.host, listener.port, () => this.waitReason ?? '');
    } catch (error) {
      // A node can start without its notice, but not on a port that another starting node is going to open.
      if ((await notices?.read(listener.host, listener.port)) !== undefined) throw bindError(listener, error);
    }
  }

  #tlsFor({ name }: Listener, tls: ListenerTls): TlsListener {
    const { log, clock } = this.#o;
    tls.onProblem = (sentence) => log.error(sentence);
    const warn = (): void => {
      const sentence = tls.expiry(clock.now());
      if (sentence !== undefined) log.warn(sentence);
    };
    warn();
    const logFailure = logFailedHandshakes(log, name);
    return {
      get terms() {
        warn();
        return tls.terms;
      },
      failed: (peer, reason) => {
        logFailure(peer, reason);
        const why = reason ?? 'the client ended the handshake; it may not trust the certificate';
        this.#o.interceptor?.refused({ remoteHost: peer.remoteHost, listenerName: name }, '', 'tls', why);
      },
      weak: (reason) =>
        log.warn(
          `The certificate of listener ${name} is signed with SHA-1, or has a short key (${reason}): some clients refuse it. It is served, as by Java, and this listener accepts such certificates of clients; renew it`,
        ),
    };
  }

  async limitRates(quotas: Iterable<ClientQuotaImage>): Promise<void> {
    for (const host of await this.#rates.configure(quotas)) {
      this.#o.log.error(`connection_creation_rate of ${host} has no effect: the host name cannot be resolved`);
    }
  }

  /**
   * Refuses new connections until `reopen`, so that clients use another broker while this node waits for other nodes. Afterwards,
   * `bind` only checks its port.
   */
  async refuseConnections(): Promise<void> {
    this.#refuses = true;
    for (const port of this.#ports) await this.#release(port);
  }

  /** Throws SettingsError if another process has taken a port meanwhile. */
  async reopen(): Promise<void> {
    this.#refuses = false;
    for (const port of this.#ports) {
      if (port.socket !== undefined) continue;
      await this.#listen(port);
      await port.notice?.close();
      port.notice = undefined;
    }
  }

  serve(dispatch: Dispatch, quotas = NO_QUOTAS): void {
    this.#dispatch = dispatch;
    this.#quotas = quotas;
    this.#admitWaiting();
  }

  /**
   * Closes the listening sockets and answers the requests that have arrived, except requests that wait for other clients.
   * Connections then close by themselves. The connections of busy clients may briefly outlive the broker, but no longer use it.
   */
  async stop(): Promise<void> {
    this.#stopping = true;
    this.#delay?.cancel();
    // The ports close first, so that a client whose connection ends is refused when it reconnects.
    const sockets = this.#ports.splice(0).flatMap(({ socket, notice }) => [socket, notice]);
    await Promise.all(sockets.flatMap((socket) => socket?.close() ?? []));
    for (const { connection } of this.#waiting.splice(0)) connection.destroy();
    for (const close of this.#refused) close();
    // Read what clients have sent so far, before any client counts as silent.
    for (let turns = 0; turns < 2; turns++) await new Promise<void>((resolve) => this.#o.clock.endOfTurn(resolve));
    await this.#answerAll();
    this.#sweep?.cancel();
  }

  /** Waits for the responses to the pending requests, but no longer than the grace period. */
  async #answerAll(): Promise<void> {
    const unanswered = new Set(this.#connections);
    if (unanswered.size === 0) return;
    await new Promise<void>((resolve) => {
      const grace = (this.#o.graceClock ?? this.#o.clock).after(STOP_GRACE_MS, resolve);
      for (const connection of this.#connections) {
        connection.stop(() => {
          unanswered.delete(connection);
          if (unanswered.size > 0) return;
          grace.cancel();
          resolve();
        });
      }
    });
    for (const connection of unanswered) connection.timeOut();
  }

  #accept(arrived: Waiting): void {
    const { connection, listener } = arrived;
    const isOverBacklog = this.#dispatch !== undefined && this.#waiting.length > this.#backlog;
    if (this.#stopping || isOverBacklog) {
      connection.destroy();
      return;
    }
    if (this.#dispatch !== undefined && this.#limits.isFull) {
      this.#o.log.warn('max.connections reached: a connection waits until another one closes', {
        client: connection.remoteHost,
        listener: listener.name,
      });
    }
    this.#waiting.push(arrived);
    this.#admitWaiting();
  }

  #begin({ connection, listener, security }: Waiting, dispatch: Dispatch): void {
    const { clock, log } = this.#o;
    const address = connection.remoteHost;
    const throttleTimeMs = this.#rates.throttleTimeMs(address, clock.monotonic());
    if (throttleTimeMs > 0) return this.#refuse(connection, throttleTimeMs);
    if (!this.#limits.enter(address)) {
      const reason = `${address} has all ${this.#limits.allowedFrom(address)} it may have (max.connections.per.ip)`;
      log.warn(`closing a connection: ${reason}`, { listener: listener.name });
      this.#o.interceptor?.refused({ remoteHost: address, listenerName: listener.name }, '', 'limit', reason);
      connection.destroy();
      return;
    }
    const client = new ClientConnection({
      id: this.#nextId++,
      listenerName: listener.name,
      securityProtocol: listener.securityProtocol,
      security,
      connection,
      dispatch,
      apis: this.#o.apis,
      maxRequestBytes: this.#maxRequestBytes,
      memory: this.#memory,
      log,
      closed: this.#closed,
      interceptor: this.#o.interceptor,
      clock,
      onSlow: this.#onSlow,
      quotas: this.#quotas,
    });
    this.#connections.add(client);
    client.onClosed(() => this.#end(client));
    client.start();
    if (this.#sweep === undefined) this.#planSweep();
  }

  /** Closes the connection after a delay, since a client whose connection closes at once also reconnects at once. */
  #refuse(connection: Connection, afterMs: number): void {
    const close = (): void => {
      timer.cancel();
      this.#refused.delete(close);
      connection.destroy();
    };
    const timer = this.#o.clock.after(afterMs, close);
    this.#refused.add(close);
  }

  #end(client: ClientConnection): void {
    this.#connections.delete(client);
    this.#limits.leave(client.remoteHost);
    this.#admitWaiting();
  }

  #admitWaiting(): void {
    while (this.#dispatch !== undefined && this.#delay === undefined && !this.#limits.isFull) {
      const [first] = this.#waiting;
      if (first === undefined || this.#isDelayed(first)) return;
      this.#waiting.shift();
      this.#begin(first, this.#dispatch);
    }
  }

  #isDelayed(next: Waiting): boolean {
    if (next.isCounted) return false;
    next.isCounted = true;
    const { clock } = this.#o;
    const delayMs = this.#rates.delayMs(clock.monotonic());
    if (delayMs === 0) return false;
    this.#delay = clock.after(delayMs, () => {
      this.#delay = undefined;
      this.#admitWaiting();
    });
    return true;
  }

  /** Counts all connections as active while the clock advances by this time. Calls add up. */
  keepOpen(ms: number): void {
    this.#keptUntilMs = Math.max(this.#o.clock.monotonic(), this.#keptUntilMs) + ms;
  }

  /** One timer for all connections: for the longest idle one, and for checks of slow readers. */
  #planSweep(): void {
    this.#sweep?.cancel();
    this.#sweep = undefined;
    this.#checksSlow = false;
    if (this.#maxIdleMs < 0 || this.#connections.size === 0 || this.#stopping) return;
    let oldest = Number.POSITIVE_INFINITY;
    for (const { activeAtMs, isSlow } of this.#connections) {
      oldest = Math.min(oldest, activeAtMs);
      this.#checksSlow ||= isSlow;
    }
    const dueInMs = Math.max(oldest, this.#keptUntilMs) + this.#maxIdleMs - this.#o.clock.monotonic();
    const inMs = this.#checksSlow ? Math.min(dueInMs, this.#maxIdleMs / SLOW_CHECKS) : dueInMs;
    this.#sweep = this.#o.clock.after(Math.max(1, inMs), () => this.#closeIdle());
  }

  #closeIdle(): void {
    const limit = this.#o.clock.monotonic() - this.#maxIdleMs;
    for (const connection of this.#connections) {
      if (connection.isSlow) connection.noteProgress();
      if (Math.max(connection.activeAtMs, this.#keptUntilMs) > limit) continue;
      this.#o.log.debug('closing a connection that was idle for connections.max.idle.ms', { client: connection.remoteHost });
      connection.destroy();
    }
    this.#planSweep();
  }
}
