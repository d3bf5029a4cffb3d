/**
 * Connections to the other brokers of the cluster, through the inter-broker listener
 * (inter.broker.listener.name).
 */
import type { MetadataImage } from '../machine/metadata/image.ts';
import { PeerPool, type PeerPoolOptions } from '../client/connections/peer-pool.ts';
import type { Peer } from '../client/connections/peer.ts';

export interface BrokerConnectionPoolOptions extends PeerPoolOptions {
  readonly image: MetadataImage;
  /**
   * The name of the inter-broker listener. It is in upper case, like the names of registered
   * listeners.
   */
  readonly listenerName: string;
}

export class BrokerConnectionPool {
  readonly #options: BrokerConnectionPoolOptions;
  readonly #peers: PeerPool<number>;

  constructor(options: BrokerConnectionPoolOptions) {
    this.#options = options;
    this.#peers = new PeerPool(options);
  }

  /** Returns undefined if the broker is not registered or does not have this listener. */
  getPeer(brokerId: number): Peer | undefined {
    const broker = this.#options.image.brokers.get(brokerId);
    const endpoint = broker?.endpoints.find(({ name }) => name === this.#options.listenerName);
    return endpoint && this.#peers.getPeer(brokerId, endpoint);
  }

  /**
   * Returns separate connections to the same brokers, so that a slow request does not delay others.
   */
  withSeparateConnections(): BrokerConnectionPool {
    return new BrokerConnectionPool(this.#options);
  }

  stop(): void {
    this.#peers.stop();
  }
}
