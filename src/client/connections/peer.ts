/**
 * A client of another node. It connects on the first request, and reconnects with a backoff. Requests use the highest version
 * that both nodes support, unless the caller sets a version. Brokers set it: the cluster's metadata.version determines the
 * versions of their requests (KIP-584).
 */
import type { ApiTypes } from '../../wire/generated/apis.ts';
import { ErrorCode } from '../../wire/generated/errors.ts';
import type { Clock } from '../../world/clock.ts';
import type { Connection, Network, TlsCaller } from '../../world/network.ts';
import { messageOf } from '../../wire/thrown.ts';
import { PEER_APIS, type PeerApi } from './peer-apis.ts';
import { type PeerAddress, PeerConnection, PeerGone } from './peer-connection.ts';
import { logIn, type PeerLogin } from './peer-login.ts';

export interface PeerOptions {
  readonly network: Network;
  readonly clock: Clock;
  readonly address: PeerAddress;
  /** The client id that appears in the other node's logs. */
  readonly clientId: string;
  readonly requestTimeoutMs: number;
  /** socket.connection.setup.timeout.ms */
  readonly connectTimeoutMs: number;
  /** Minimum time between two connection attempts, such as reconnect.backoff.ms. */
  readonly backoffMs: number;
  /** Undefined if the listener does not use SASL. */
  readonly login?: PeerLogin | undefined;
  /** Undefined if the listener does not use TLS. */
  readonly tls?: TlsCaller | undefined;
}

/** A session is renewed after this fraction of its lifetime. Apache Kafka's clients renew it at this point at the earliest. */
const RENEWED_AFTER = 0.85;

interface Ranges {
  readonly connection: PeerConnection;
  readonly versions: ReadonlyMap<number, { readonly min: number; readonly max: number }>;
}

export class Peer {
  readonly #o: PeerOptions;
  #connecting: Promise<PeerConnection> | undefined;
  #open: PeerConnection | undefined;
  #ranges: Ranges | undefined;
  #failedAtMs = Number.NEGATIVE_INFINITY;
  #renewsAtMs = Number.POSITIVE_INFINITY;
  #isStopped = false;

  constructor(o: PeerOptions) {
    this.#o = o;
  }

  get address(): PeerAddress {
    return this.#o.address;
  }

  get name(): string {
    return `${this.#o.address.host}:${this.#o.address.port}`;
  }

  /** The local address of the connection; undefined before the first connection. */
  get localHost(): string | undefined {
    return this.#open?.localHost;
  }

  /** Sends a request and returns the response. Rejects with PeerGone. */
  async request<N extends PeerApi>(
    name: N,
    draft: ApiTypes[N]['requestDraft'],
    o: { readonly version?: number; readonly timeoutMs?: number } = {},
  ): Promise<ApiTypes[N]['response']> {
    const connection = await this.#connection();
    const version = o.version ?? (await this.#versionOf(name, connection));
    return connection.request(name, version, draft, o.timeoutMs ?? this.#o.requestTimeoutMs);
  }

  /**
   * Sends an encoded request, without its size field, and returns the encoded response. Changes neither. Rejects with PeerGone.
   */
  async pass(requestData: Buffer): Promise<Buffer> {
    return (await this.#connection()).pass(requestData, this.#o.requestTimeoutMs);
  }

  /** Closes the connection. Pending requests fail with PeerGone. The next request reconnects. */
  hangUp(): void {
    this.#open?.close();
  }

  close(): void {
    this.#isStopped = true;
    this.#open?.close();
  }

  async #versionOf(name: PeerApi, connection: PeerConnection): Promise<number> {
    if (this.#ranges?.connection !== connection) {
      const draft = { clientSoftwareName: 'blumfeld', clientSoftwareVersion: '1' };
      const answer = await connection.request('apiVersions', 3, draft, this.#o.requestTimeoutMs);
      if (answer.errorCode !== ErrorCode.NONE) throw new PeerGone(`${this.name} refuses ApiVersions: error ${answer.errorCode}`);
      const versions = new Map(answer.apiKeys.map((one) => [one.apiKey, { min: one.minVersion, max: one.maxVersion }]));
      this.#ranges = { connection, versions };
    }
    const api = PEER_APIS[name];
    const theirs = this.#ranges.versions.get(api.key);
    const version = Math.min(api.maxVersion, theirs?.max ?? -1);
    if (theirs === undefined || version < theirs.min || version < api.minVersion) {
      throw new PeerGone(`${this.name} does not support a common version of ${api.name}`);
    }
    return version;
  }

  #connection(): Promise<PeerConnection> {
    const open = this.#open?.isClosed === false ? this.#open : undefined;
    if (open !== undefined && this.#o.clock.monotonic() < this.#renewsAtMs) return Promise.resolve(open);
    this.#connecting ??= (open === undefined ? this.#connect() : this.#loggedIn(open)).finally(() => {
      this.#connecting = undefined;
    });
    return this.#connecting;
  }

  async #connect(): Promise<PeerConnection> {
    const { network, clock, address, clientId, backoffMs, tls } = this.#o;
    if (this.#isStopped) throw new PeerGone(`the connection to ${this.name} is closed`);
    if (network.connectTo === undefined)
      throw new Error('this network cannot open connections: give world.network a method connectTo');
    const waitMs = this.#failedAtMs + backoffMs - clock.monotonic();
    if (waitMs > 0) await new Promise<void>((resolve) => void clock.after(waitMs, resolve));
    try {
      const connected = await this.#inTime(network.connectTo(address.host, address.port, tls));
      const connection = await this.#loggedIn(new PeerConnection(connected, { clock, clientId, name: this.name }));
      if (this.#isStopped) connection.close();
      this.#open = connection;
      return connection;
    } catch (error) {
      this.#failedAtMs = clock.monotonic();
      throw new PeerGone(`${this.name} cannot be reached: ${messageOf(error)}`, { cause: error });
    }
  }

  /** Authenticates a connection if the listener requires it. Also used to renew the session of an open connection. */
  async #loggedIn(connection: PeerConnection): Promise<PeerConnection> {
    const { login, requestTimeoutMs, clock } = this.#o;
    if (login === undefined) return connection;
    try {
      const lifetimeMs = await logIn(connection, login, this.name, requestTimeoutMs);
      this.#renewsAtMs = clock.monotonic() + RENEWED_AFTER * lifetimeMs;
      return connection;
    } catch (error) {
      connection.close();
      throw error;
    }
  }

  /** Limits the time for a connection attempt. The operating system would keep trying for minutes, with growing delays. */
  #inTime(connecting: Promise<Connection>): Promise<Connection> {
    const { clock, connectTimeoutMs } = this.#o;
    return new Promise((resolve, reject) => {
      let isLate = false;
      const timer = clock.after(connectTimeoutMs, () => {
        isLate = true;
        reject(new Error(`no connection within ${connectTimeoutMs} ms`));
      });
      connecting
        .then((connection) => (isLate ? connection.destroy() : resolve(connection)), reject)
        .finally(() => timer.cancel());
    });
  }
}
