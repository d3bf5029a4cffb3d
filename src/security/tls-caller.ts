/**
 * TLS to other nodes, with the stores of this node's own listener of the same name, like Apache
 * Kafka.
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
