/** A port on loopback that passes its connections on to another one. */
import { connect, createServer, type Socket } from 'node:net';
import type { Duplex } from 'node:stream';
import type { ListeningSocket } from '../network.ts';
import { LOOPBACK_ADDRESSES } from './node-addresses.ts';
import { listenTcp } from './node-listening.ts';

const SOCKET_OPTIONS = { allowHalfOpen: true, noDelay: true };

/**
 * Closes each socket when the other one closes. After an orderly close, the data that was already
 * sent is still delivered; after an error, it is not.
 */
export function linkLifetimes(first: Duplex, second: Duplex): void {
  const link = (socket: Duplex, peer: Duplex): void => {
    socket.on('error', () => peer.destroy());
    socket.once('close', () => peer.end(() => peer.destroy()));
  };
  link(first, second);
  link(second, first);
}

export class PortRelay {
  /**
   * The port on 127.0.0.1 to which new connections are forwarded. While it is undefined, they are
   * closed.
   */
  targetPort: number | undefined;
  #listeningSocket: ListeningSocket | undefined;
  #isPaused = false;
  readonly #peerBySocket = new Map<Socket, Socket>();

  /** Port 0 selects a free port. */
  static async open(port: number): Promise<PortRelay> {
    const relay = new PortRelay();
    relay.#listeningSocket = await listenTcp(LOOPBACK_ADDRESSES, port, () =>
      createServer(SOCKET_OPTIONS, (client) => relay.#accept(client)),
    );
    return relay;
  }

  get port(): number {
    return this.#listeningSocket?.port ?? 0;
  }

  /** During a pause, connections stay open, and no byte passes. */
  setPaused(isPaused: boolean): void {
    if (isPaused === this.#isPaused) return;

    this.#isPaused = isPaused;
    for (const [socket, peer] of this.#peerBySocket) {
      if (isPaused) socket.unpipe(peer);
      else socket.pipe(peer);
    }
  }

  async close(): Promise<void> {
    this.targetPort = undefined;
    for (const socket of this.#peerBySocket.keys()) socket.destroy();
    await this.#listeningSocket?.close();
  }

  #accept(client: Socket): void {
    if (this.targetPort === undefined) {
      client.destroy();
      return;
    }

    const server = connect({ ...SOCKET_OPTIONS, host: '127.0.0.1', port: this.targetPort });
    linkLifetimes(client, server);
    this.#pass(client, server);
    this.#pass(server, client);
  }

  #pass(socket: Socket, peer: Socket): void {
    this.#peerBySocket.set(socket, peer);
    socket.once('close', () => this.#peerBySocket.delete(socket));
    if (!this.#isPaused) socket.pipe(peer);
  }
}
