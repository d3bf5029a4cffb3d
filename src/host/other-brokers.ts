/** Connections to the other brokers of the cluster, through the inter-broker listener (inter.broker.listener.name). */
import type { MetadataImage } from '../machine/metadata/image.ts';
import { Peer, type PeerOptions } from '../client/connections/peer.ts';

export interface OtherBrokersOptions extends Omit<PeerOptions, 'address'> {
  readonly image: MetadataImage;
  /** In upper case, like the names of registered listeners. */
  readonly listenerName: string;
}

export class OtherBrokers {
  readonly #o: OtherBrokersOptions;
  readonly #peers = new Map<number, Peer>();

  constructor(o: OtherBrokersOptions) {
    this.#o = o;
  }

  /** Returns undefined if the broker is not registered or does not have this listener. */
  peer(brokerId: number): Peer | undefined {
    const endpoint = this.#o.image.brokers.get(brokerId)?.endpoints.find(({ name }) => name === this.#o.listenerName);
    if (endpoint === undefined) return undefined;
    const known = this.#peers.get(brokerId);
    if (known?.address.host === endpoint.host && known.address.port === endpoint.port) return known;
    known?.close();
    const peer = new Peer({ ...this.#o, address: { host: endpoint.host, port: endpoint.port } });
    this.#peers.set(brokerId, peer);
    return peer;
  }

  /** Returns separate connections to the same brokers, so that a slow request does not delay others. */
  withSeparateConnections(): OtherBrokers {
    return new OtherBrokers(this.#o);
  }

  stop(): void {
    for (const peer of this.#peers.values()) peer.close();
    this.#peers.clear();
  }
}
