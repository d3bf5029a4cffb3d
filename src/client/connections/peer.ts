/**
 * A channel from one node of a cluster to another. Callers pass an explicit version for most
 * requests, because the cluster's metadata.version determines it (KIP-584).
 */
import { Channel, type ChannelOptions } from './channel.ts';
import { PEER_APIS, type PeerApi } from './peer-apis.ts';

export type PeerOptions = ChannelOptions;

const CLUSTER_NODE_ROLE = {
  apis: PEER_APIS,
  clientSoftwareInfo: { clientSoftwareName: 'blumfeld', clientSoftwareVersion: '1' },
  // Only clients negotiate versions on every connection, and obey throttling.
  isClient: false,
};

export class Peer extends Channel<PeerApi> {
  constructor(options: PeerOptions) {
    super(options, CLUSTER_NODE_ROLE);
  }
}
