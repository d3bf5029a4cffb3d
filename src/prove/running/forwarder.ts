/**
 * Forwards the connections of a port on loopback to one address. It knows no protocol: a call is
 * all that a client sends until the server sends something, and that is the call's response.
 */
import type { Connection, ListeningSocket, Network } from '../../world/network.ts';

/**
 * A pipe keeps reading up to this many bytes while it is held, because only a read shows that the
 * sender has gone.
 */
const MAX_QUEUED_BYTES = 64 * 1024;

export interface NetworkAddress {
  readonly host: string;
  readonly port: number;
}

export interface ForwardedRoute {
  readonly network: Network;
  /** Clients connect here, and are forwarded to the service. */
  readonly listenAddress: NetworkAddress;
  readonly serviceAddress: NetworkAddress;
}

interface ForwarderOptions {
  readonly network: Network;
  readonly listenAddress: NetworkAddress;
  /**
   * Whether to connect to the server before the client's first call, which is needed for servers
   * that send a greeting first.
   */
  readonly shouldConnectAtOnce: boolean;
  connectToServer(connection: ForwardedConnection): Promise<Connection>;
  /** `onCall` and `onResponse` run before the first bytes are passed on, so they can hold them. */
  onCall(connection: ForwardedConnection): void;
  onResponse(connection: ForwardedConnection): void;
}

/** One direction of a connection. */
class Pipe {
  source: Connection | undefined;
  target: Connection | undefined;
  isHeld = false;
  hasSourceClosed = false;
  #queuedChunks: Buffer[] = [];
  #queuedBytes = 0;

  push(chunk: Buffer): void {
    // Copies the chunk, because the network reuses its memory.
    this.#queuedChunks.push(Buffer.from(chunk));
    this.#queuedBytes += chunk.length;
    if (this.#queuedBytes > MAX_QUEUED_BYTES) this.source?.pause();
    this.flush();
  }

  flush(): void {
    if (this.isHeld || this.target === undefined) return;

    const canWriteMore = this.#queuedBytes === 0 || this.target.write(this.#queuedChunks);
    this.#queuedChunks = [];
    this.#queuedBytes = 0;

    if (this.hasSourceClosed) this.target.end();
    else if (canWriteMore) this.source?.resume();
    else this.source?.pause();
  }
}

export class ForwardedConnection {
  readonly #options: ForwarderOptions;
  readonly #requests = new Pipe();
  readonly #responses = new Pipe();
  #hasBegunToConnect = false;
  isAwaitingResponse = false;
  isClosed = false;

  constructor(client: Connection, options: ForwarderOptions, onClosed: () => void) {
    this.#options = options;
    this.#requests.source = client;
    this.#responses.target = client;

    client.start({
      data: (chunk) => this.#onRequestBytes(chunk),
      drain: () => this.#responses.flush(),
      closed: () => {
        this.isClosed = true;
        this.#requests.hasSourceClosed = true;
        // Discards a held call when its client closes, so that the call of a killed process never
        // reaches the server.
        if (this.isCallHeld) this.cut();
        else this.#requests.flush();
        onClosed();
      },
    });
    if (options.shouldConnectAtOnce) this.#connectOnce();
  }

  get isCallHeld(): boolean {
    return this.#requests.isHeld;
  }

  /** Whether a call has arrived that the server has not got. */
  get isCallDelayed(): boolean {
    return this.isCallHeld || (this.isAwaitingResponse && this.#requests.target === undefined);
  }

  holdCall(): void {
    this.#requests.isHeld = true;
  }

  holdResponse(): void {
    this.#responses.isHeld = true;
  }

  release(): void {
    if (this.isClosed) return;

    this.#connectOnce();
    for (const pipe of [this.#requests, this.#responses]) {
      pipe.isHeld = false;
      pipe.flush();
    }
  }

  /** Closes both sides, and discards what has not been passed on. */
  cut(): void {
    this.isClosed = true;
    for (const pipe of [this.#requests, this.#responses]) {
      pipe.isHeld = true;
      pipe.source?.destroy();
    }
  }

  #onRequestBytes(chunk: Buffer): void {
    if (!this.isAwaitingResponse) {
      this.isAwaitingResponse = true;
      this.#options.onCall(this);
    }

    this.#requests.push(chunk);
    if (!this.isCallHeld) this.#connectOnce();
  }

  #onResponseBytes(chunk: Buffer): void {
    if (this.isAwaitingResponse && !this.isCallHeld) {
      this.isAwaitingResponse = false;
      this.#options.onResponse(this);
    }
    this.#responses.push(chunk);
  }

  #connectOnce(): void {
    if (this.#hasBegunToConnect) return;

    this.#hasBegunToConnect = true;
    this.#options.connectToServer(this).then(
      (server) => this.#attachServer(server),
      () => this.cut(),
    );
  }

  #attachServer(server: Connection): void {
    this.#requests.target = server;
    this.#responses.source = server;
    server.start({
      data: (chunk) => this.#onResponseBytes(chunk),
      drain: () => this.#requests.flush(),
      closed: () => {
        this.#responses.hasSourceClosed = true;
        this.#responses.flush();
      },
    });

    if (this.isClosed && this.isCallHeld) server.destroy();
    else this.#requests.flush();
  }
}

export class Forwarder {
  readonly #options: ForwarderOptions;
  readonly #connections = new Set<ForwardedConnection>();
  #listener: ListeningSocket | undefined;

  constructor(options: ForwarderOptions) {
    this.#options = options;
  }

  get connections(): readonly ForwardedConnection[] {
    return [...this.#connections];
  }

  async open(): Promise<void> {
    const { network, listenAddress } = this.#options;
    this.#listener = await network.listen(listenAddress.host, listenAddress.port, (client) => {
      const connection = new ForwardedConnection(client, this.#options, () => {
        this.#connections.delete(connection);
      });
      this.#connections.add(connection);
    });
  }

  /** Cuts all connections. The port refuses new ones until it is opened again. */
  async close(): Promise<void> {
    await this.#listener?.close();
    this.#listener = undefined;
    for (const connection of this.#connections) connection.cut();
  }
}

export async function isListening(
  network: Network,
  { host, port }: NetworkAddress,
  signal: AbortSignal,
): Promise<boolean> {
  // Gives each attempt a signal of its own, because `connectTo` never removes its abort listener.
  const connection = await network
    .connectTo(host, port, undefined, AbortSignal.any([signal]))
    .catch(() => undefined);
  connection?.destroy();
  signal.throwIfAborted();
  return connection !== undefined;
}
