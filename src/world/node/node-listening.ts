/**
 * Opens a listening node:net socket on an address.
 *
 * Node.js first checks an address with a regular expression and loads node:cluster. Together, this
 * takes a twentieth of the startup time, and the usual addresses need neither.
 */
import type { AddressInfo, Server } from 'node:net';
import type { ListeningSocket } from '../network.ts';
import { unmapIpv4Address } from './node-addresses.ts';

const MAX_PORT = 65_535;
const DEFAULT_BACKLOG = 511;
const IPV6_ONLY = 1;
/** Node.js uses this number as the port and the address family of a socket with a name. */
const NAMED_SOCKET_PLACEHOLDER = -1;

const FAMILY_BY_ADDRESS: ReadonlyMap<string, number> = new Map([
  ['0.0.0.0', 4],
  ['127.0.0.1', 4],
  ['::', 6],
  ['::1', 6],
]);

/**
 * The last step of `listen` in Node.js. It is neither documented nor typed, so it may be missing.
 */
interface ServerInternals {
  _listen2?(
    address: string,
    port: number,
    family: number,
    backlog: number,
    fd: undefined,
    flags: number,
  ): void;
}

/** Node.js 27 warns of `_listen2`. */
const getServerInternals = (server: Server): ServerInternals =>
  Number.parseInt(process.versions.node, 10) < 27 ? (server as ServerInternals) : {};

export async function listenOnAddress(
  server: Server,
  host: string,
  port: number,
  backlog = DEFAULT_BACKLOG,
): Promise<ListeningSocket> {
  const family = FAMILY_BY_ADDRESS.get(host);
  const flags = host === '::' ? IPV6_ONLY : 0;
  const internals = getServerInternals(server);

  await new Promise<void>((resolve, reject) => {
    server.once('error', reject);
    server.once('listening', () => {
      server.removeListener('error', reject);
      resolve();
    });

    const needsFullListen = family === undefined || port > MAX_PORT || isClusterWorker();
    if (needsFullListen || internals._listen2 === undefined) {
      server.listen({ host, port, backlog, ipv6Only: host === '::' });
    } else {
      internals._listen2(host, port, family, backlog, undefined, flags);
    }
  });

  server.on('error', () => undefined);
  const { address, port: boundPort } = server.address() as AddressInfo;
  // The callback of `close` waits for all connections, but the port is free before that.
  return {
    host: unmapIpv4Address(address),
    port: boundPort,
    close: async () => {
      server.close();
    },
  };
}

/** Listens on the name of a socket, which workers of node:cluster do not share. */
export function listenOnNamedSocket(server: Server, name: string): void {
  const internals = getServerInternals(server);
  if (internals._listen2 === undefined) {
    server.listen({ path: name, exclusive: true });
  } else {
    internals._listen2(
      name,
      NAMED_SOCKET_PLACEHOLDER,
      NAMED_SOCKET_PLACEHOLDER,
      DEFAULT_BACKLOG,
      undefined,
      0,
    );
  }
}

/** Workers of node:cluster share the ports of their parent, to which they have a channel. */
function isClusterWorker(): boolean {
  if (process.send === undefined) return false;

  const cluster: unknown = process.getBuiltinModule('node:cluster');
  return (cluster as { readonly isWorker: boolean }).isWorker;
}
