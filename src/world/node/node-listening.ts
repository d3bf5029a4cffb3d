/** Opens listening TCP ports with node:net. */
import type { AddressInfo, Server } from 'node:net';
import { listenOnAllAddresses, type OptionalAddress } from '../joint-listening.ts';
import type { ListeningSocket } from '../network.ts';
import { ReservedPortError } from '../port-failures.ts';
import { unmapIpv4Address } from './node-addresses.ts';
import { assertNoOverlap } from './node-port-overlap.ts';

const DEFAULT_BACKLOG = 511;
const OS_ALLOWS_OVERLAPPING_BINDS = process.platform !== 'linux';

interface TcpListenOptions {
  readonly backlog?: number;
  readonly optionalAddress?: OptionalAddress | undefined;
}

/**
 * Opens the same port on all `addresses`. Skips those that the machine does not have, but fails if
 * the port is in use on one, except on `optionalAddress`.
 */
export function listenTcp(
  addresses: readonly string[],
  port: number,
  createServer: (address: string) => Server,
  { backlog = DEFAULT_BACKLOG, optionalAddress }: TcpListenOptions = {},
): Promise<ListeningSocket> {
  const open = async (address: string, chosenPort: number): Promise<ListeningSocket> => {
    // Port 0 needs no check, because the system then chooses a port that no other socket has.
    if (OS_ALLOWS_OVERLAPPING_BINDS && port !== 0) await assertNoOverlap(address, port);
    return listenOnAddress(createServer(address), address, chosenPort, backlog);
  };
  return listenOnAllAddresses(addresses, port, open, optionalAddress);
}

async function listenOnAddress(
  server: Server,
  host: string,
  port: number,
  backlog: number,
): Promise<ListeningSocket> {
  await new Promise<void>((resolve, reject) => {
    const onError = (error: NodeJS.ErrnoException): void => {
      const isReserved = error.code === 'EACCES' && process.platform === 'win32';
      reject(isReserved ? new ReservedPortError(port, error) : error);
    };

    server.once('error', onError);
    server.listen({ host, port, backlog, ipv6Only: host === '::' }, () => {
      server.removeListener('error', onError);
      resolve();
    });
  });

  server.on('error', () => undefined);
  const { address, port: boundPort } = server.address() as AddressInfo;
  // Does not wait for the callback of `server.close`. It comes only after all connections have
  // ended, but the port is free before that.
  return {
    host: unmapIpv4Address(address),
    port: boundPort,
    close: async () => {
      server.close();
    },
  };
}
