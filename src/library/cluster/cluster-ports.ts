/** Chooses free ports for nodes that have to know each other's addresses before they start. */
import type { ListeningSocket, Network } from '../../world/network.ts';
import { NodeRandom } from '../../world/node/node-random.ts';

/**
 * Ports are chosen below the range that operating systems use for outgoing connections. The nodes
 * open them only a moment later, and such a connection could take one in the meantime.
 */
const LOWEST_PORT = 20_000;
const PORT_RANGE_SIZE = 12_000;
const MAX_ATTEMPTS = 20;

/** Listens on a free port, which keeps it reserved until the returned socket is closed. */
export async function reserveFreePort(network: Network, host: string): Promise<ListeningSocket> {
  const random = new NodeRandom();
  for (let i = 0; i < MAX_ATTEMPTS; i++) {
    const port = LOWEST_PORT + random.below(PORT_RANGE_SIZE);
    try {
      return await network.listen(host, port, (connection) => connection.destroy());
    } catch {
      // The port is in use, or reserved by the system.
    }
  }

  return network.listen(host, 0, (connection) => connection.destroy());
}

export async function findFreePorts(
  network: Network,
  host: string,
  count: number,
): Promise<readonly number[]> {
  const sockets: ListeningSocket[] = [];
  try {
    while (sockets.length < count) sockets.push(await reserveFreePort(network, host));
    return sockets.map(({ port }) => port);
  } finally {
    for (const socket of sockets) await socket.close();
  }
}
