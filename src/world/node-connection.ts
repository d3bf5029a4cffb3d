/** A TCP connection through node:net. For TLS, a connection that has completed its handshake. */
import { Socket } from 'node:net';
import type { Chunk } from './files.ts';
import type { Connection, ConnectionEvents, TlsPeer } from './network.ts';
import { isContainerGateway, plainAddress, type PublishedAddress, returnAddress, withZoneNumber } from './node-addresses.ts';
import { recountSocket } from './node-descriptors.ts';
import { endGently, whenQuiet } from './node-ending.ts';
import { Outgoing, takenBytesOf, writeAtOnce } from './node-outgoing.ts';

/**
 * A buffer that receives the data of all connections. The data is processed or copied before the next read. If each read
 * allocated its own buffer, as streams do, these buffers would cause most of the garbage collector's work.
 */
const READ_BYTES = 256 * 1024;
let arrivals: Buffer | undefined;

/** Responses up to this size are joined, since a copy costs less than an additional chunk in a vectored write. */
const JOIN_BELOW_BYTES = 8 * 1024;

/** If a socket holds more unsent bytes than this, the writer waits, as with streams. */
const UNDER_WAY_BYTES = 16 * 1024;

/** The handle of a socket. `onread` is documented only for `net.connect`, so its support has to be checked. */
interface Accepted {
  _handle: { readonly useUserBuffer?: unknown } | null;
}

/**
 * Returns the socket `accepted`, changed to read into reused memory; undefined if this release of Node.js does not support that.
 */
function readingInPlace(accepted: Socket, target: () => Buffer, arrived: (chunk: Buffer) => void): Socket | undefined {
  let current: Buffer | undefined;
  const from = accepted as unknown as Accepted;
  const handle = from._handle;
  if (handle === null || typeof handle.useUserBuffer !== 'function') return undefined;
  from._handle = null;
  const onread = {
    // Undefined keeps the current buffer, which saves Node.js the work of passing it to the operating system again.
    buffer: (): Buffer | undefined => {
      const next = target();
      if (next === current) return undefined;
      current = next;
      return next;
    },
    callback: (size: number, bytes: Uint8Array): boolean => {
      arrived(bytes.subarray(0, size) as Buffer);
      return true;
    },
  };
  const socket = new Socket({ handle, onread, pauseOnCreate: true } as ConstructorParameters<typeof Socket>[0]);
  recountSocket(accepted, socket);
  return socket;
}

const IGNORED = (): void => undefined;

const areInMemory = (chunks: readonly Chunk[]): chunks is readonly Buffer[] => chunks.every(Buffer.isBuffer);

/** The addresses of both ends, in the form in which clients get them. */
export type Ends = Pick<Connection, 'localHost' | 'localPort' | 'remoteHost' | 'remotePort'>;

export function endsOf(socket: Socket, isOnEveryAddress: boolean, published?: PublishedAddress): Ends {
  const [local, remote] = [plainAddress(socket.localAddress ?? ''), plainAddress(socket.remoteAddress ?? '')];
  const told = published !== undefined && isContainerGateway(remote) ? published : undefined;
  return {
    localHost: told?.host ?? (isOnEveryAddress ? returnAddress(local, remote) : local),
    localPort: told?.port ?? socket.localPort ?? 0,
    remoteHost: withZoneNumber(remote),
    remotePort: socket.remotePort ?? 0,
  };
}

/** A socket that encrypts data and passes it to another socket. */
export interface Encrypted {
  readonly socket: Socket;
  readonly over: Socket;
  readonly peer: TlsPeer;
}

export class NodeConnection implements Connection {
  readonly localHost: string;
  readonly localPort: number;
  readonly remoteHost: string;
  readonly remotePort: number;
  readonly tlsPeer: TlsPeer | undefined;
  /** The socket that the operating system knows. For TLS, this is the socket below the encryption. */
  private readonly lowest: Socket;
  private readonly socket: Socket;
  private readonly inPlace: boolean;
  private events: ConnectionEvents | undefined;
  /** The number of bytes that `put` has passed to the socket and that the socket has not yet sent. */
  private underWayBytes = 0;
  private drainWanted = false;
  /** Set when the first response with a file range is written. */
  private outgoing: Outgoing | undefined;

  constructor(accepted: Socket | Encrypted, ends: Ends) {
    const isPlain = accepted instanceof Socket;
    const socket = isPlain
      ? readingInPlace(
          accepted,
          () => this.events?.target?.() ?? (arrivals ??= Buffer.allocUnsafeSlow(READ_BYTES)),
          (chunk) => this.events?.data(chunk),
        )
      : undefined;
    this.inPlace = socket !== undefined;
    this.socket = socket ?? (isPlain ? accepted : accepted.socket);
    this.lowest = isPlain ? this.socket : accepted.over;
    this.tlsPeer = isPlain ? undefined : accepted.peer;
    this.localHost = ends.localHost;
    this.localPort = ends.localPort;
    this.remoteHost = ends.remoteHost;
    this.remotePort = ends.remotePort;
    // An `error` event is always followed by `close`. If there were no listener, the error would end the process.
    this.socket.on('error', () => undefined);
    if (!isPlain) return;
    this.socket.setNoDelay(true);
    this.socket.setKeepAlive(true);
  }

  start(events: ConnectionEvents): void {
    const { socket } = this;
    if (socket.destroyed) {
      queueMicrotask(() => events.closed());
      return;
    }
    this.events = events;
    if (!this.inPlace) socket.on('data', (chunk: Buffer) => events.data(chunk));
    // While responses wait, the socket drains after each piece of a response, so the event is passed on only when no response
    // waits.
    socket.on('drain', () => {
      if (this.outgoing?.isEmpty !== false) events.drain();
    });
    if (events.ended !== undefined) {
      socket.allowHalfOpen = true;
      socket.on('end', () => this.events?.ended?.());
    }
    socket.once('close', () => events.closed(this.outgoing?.failure));
    socket.resume();
  }

  write(chunks: readonly Chunk[], written?: () => void): boolean {
    const { socket } = this;
    if (socket.destroyed || socket.writableEnded) return true;
    const done =
      written === undefined
        ? IGNORED
        : (error?: Error | null): void => {
            if (error === undefined || error === null) written();
          };
    if (this.outgoing?.isEmpty === false || !areInMemory(chunks)) return this.queue(chunks, done);
    if (chunks.length === 1 && this.tlsPeer === undefined) return this.put(chunks[0] as Buffer, done);
    let size = 0;
    for (const chunk of chunks) size += chunk.length;
    if (this.tlsPeer !== undefined && size > JOIN_BELOW_BYTES) return this.queue(chunks, done);
    if (size <= JOIN_BELOW_BYTES) return this.put(Buffer.concat(chunks, size), done);
    socket.cork();
    let more = true;
    for (const [index, chunk] of chunks.entries()) more = socket.write(chunk, index === chunks.length - 1 ? done : undefined);
    socket.uncork();
    return more;
  }

  private queue(chunks: readonly Chunk[], done: () => void): boolean {
    this.outgoing ??= new Outgoing(this.socket, () => this.events?.drain(), this.tlsPeer !== undefined);
    return this.outgoing.add(chunks, done);
  }

  /** Works like `socket.write`, but writes directly if the stream buffers nothing. */
  private put(bytes: Buffer, done: (error?: Error | null) => void): boolean {
    const { socket } = this;
    // Bytes that the stream buffers have to be sent first. TLS accepts a single write at a time, and a second direct write would
    // end the process.
    if (socket.writableLength > 0 || this.tlsPeer !== undefined) return socket.write(bytes, done);
    this.underWayBytes += bytes.length;
    writeAtOnce(socket, bytes, (error) => {
      if (socket.destroyed) return;
      this.underWayBytes -= bytes.length;
      done(error);
      if (error !== undefined && error !== null) socket.destroy();
      else if (this.drainWanted && this.underWayBytes === 0) {
        this.drainWanted = false;
        this.events?.drain();
      }
    });
    if (this.underWayBytes < UNDER_WAY_BYTES) return true;
    this.drainWanted = true;
    return false;
  }

  get takenBytes(): number {
    return takenBytesOf(this.lowest, this.outgoing);
  }

  pause(): void {
    this.socket.pause();
  }

  resume(): void {
    this.socket.resume();
  }

  whenQuiet(run: () => void): void {
    whenQuiet(this.socket, run);
  }

  end(): void {
    this.events = undefined;
    endGently(this.socket, this.outgoing);
  }

  destroy(): void {
    this.socket.destroy();
  }
}
