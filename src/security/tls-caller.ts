/**
 * Creates the TLS options for connections to a listener of other nodes. As in Apache Kafka, they
 * use the key store and trust store of this node's own listener of the same name.
 */
import type { TlsCaller } from '../world/network.ts';
import type { ListenerTls } from './tls.ts';

export const createInterNodeTls = (
  tls: ListenerTls,
  reportProblem: (message: string) => void,
): TlsCaller => ({
  get terms() {
    return tls.terms;
  },
  get checksHost() {
    return tls.checksHost;
  },
  failed: ({ remoteHost, remotePort }, reason) =>
    reportProblem(`${remoteHost}:${remotePort} cannot be used over TLS: ${reason}`),
});
