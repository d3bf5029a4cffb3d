/** Opens a listening node:net socket on an address. */
import type { AddressInfo, Server } from 'node:net';
import type { ListeningSocket } from '../network.ts';
import { unmapIpv4Address } from './node-addresses.ts';

const DEFAULT_BACKLOG = 511;

export async function listenOnAddress(
  server: Server,
  host: string,
  port: number,
  backlog = DEFAULT_BACKLOG,
): Promise<ListeningSocket> {
  await new Promise<void>((resolve, reject) => {
    server.once('error', reject);
    server.listen({ host, port, backlog, ipv6Only: host === '::' }, () => {
      server.removeListener('error', reject);
      resolve();
    });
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
