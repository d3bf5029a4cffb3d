/**
 * Owns a node's channels to other nodes, and the pauses between its attempts.
 *
 * Invariant: a stopped pool has no connection and no timer, which would keep the process running.
 * Work that is still under way gets closed channels, whose requests fail at once.
 */
import { startDelay } from '../../world/pause.ts';
import type { Address } from './broker-connection.ts';
import { Peer, type PeerOptions } from './peer.ts';

export type PeerPoolOptions = Omit<PeerOptions, 'address'>;

export class PeerPool<Key> {
  readonly #options: PeerPoolOptions;
  readonly #peerByKey = new Map<Key, Peer>();
  readonly #stopController = new AbortController();

  constructor(options: PeerPoolOptions) {
    this.#options = options;
  }

  get isStopped(): boolean {
    return this.#stopController.signal.aborted;
  }

  /**
   * Returns the channel for `key`. Creates it if there is none, and replaces it if it leads to
   * another address.
   */
  getPeer(key: Key, { host, port }: Address): Peer {
    const existingPeer = this.#peerByKey.get(key);
    if (existingPeer?.address.host === host && existingPeer.address.port === port) {
      return existingPeer;
    }

    existingPeer?.close();
    const peer = new Peer({ ...this.#options, address: { host, port } });
    if (this.isStopped) peer.close();
    this.#peerByKey.set(key, peer);
    return peer;
  }

  closePeersExcept(keptKey: Key): void {
    for (const [key, peer] of this.#peerByKey) {
      if (key === keptKey) continue;
      this.#peerByKey.delete(key);
      peer.close();
    }
  }

  /** Resolves when the next attempt is due, or when the pool stops. */
  backOff(): Promise<void> {
    const { clock, backoffMs } = this.#options;
    return startDelay(clock, backoffMs, this.#stopController.signal).promise;
  }

  stop(): void {
    this.#stopController.abort();
    for (const peer of this.#peerByKey.values()) peer.close();
  }
}
