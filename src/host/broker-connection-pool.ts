/**
 * Connections to the other brokers of the cluster, through the inter-broker listener
 * (inter.broker.listener.name).
 */
import type { MetadataImage } from '../machine/metadata/image.ts';
import { Peer, type PeerOptions } from '../client/connections/peer.ts';

export interface BrokerConnectionPoolOptions extends Omit<PeerOptions, 'address'> {
  readonly image: MetadataImage;
  /** In upper case, like the names of registered listeners. */
  readonly listenerName: string;
}

export class BrokerConnectionPool {
  readonly #options: BrokerConnectionPoolOptions;
  readonly #peerByBrokerId = new Map<number, Peer>();

  constructor(options: BrokerConnectionPoolOptions) {
    this.#options = options;
  }

  /** Returns undefined if the broker is not registered or does not have this listener. */
  getPeer(brokerId: number): Peer | undefined {
    const broker = this.#options.image.brokers.get(brokerId);
    const endpoint = broker?.endpoints.find(({ name }) => name === this.#options.listenerName);
    if (endpoint === undefined) return undefined;

    const { host, port } = endpoint;
    const existingPeer = this.#peerByBrokerId.get(brokerId);
    if (existingPeer?.address.host === host && existingPeer.address.port === port) {
      return existingPeer;
    }

    existingPeer?.close();
    const peer = new Peer({ ...this.#options, address: { host, port } });
    this.#peerByBrokerId.set(brokerId, peer);
    return peer;
  }

  /**
   * Returns separate connections to the same brokers, so that a slow request does not delay others.
   */
  withSeparateConnections(): BrokerConnectionPool {
    return new BrokerConnectionPool(this.#options);
  }

  stop(): void {
    for (const peer of this.#peerByBrokerId.values()) peer.close();
    this.#peerByBrokerId.clear();
  }
}
