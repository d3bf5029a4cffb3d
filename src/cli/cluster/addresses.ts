/** Finds free ports for the nodes of a cluster. */
import { isWildcard } from '../../broker/connections/listener-config.ts';
import { SettingsError } from '../../config/settings-error.ts';
import { hostAndPort } from '../../basics/host-and-port.ts';
import { messageOf } from '../../basics/thrown.ts';
import { NodeNetwork } from '../../world/node-network.ts';
import { NodeRandom } from '../../world/node-random.ts';
import type { ListeningSocket } from '../../world/network.ts';
import type { ClusterCommand } from './options.ts';

const CONTROLLER_HOST = 'localhost';

export interface NodeAddress {
  /** `host:port` that the node binds. */
  readonly listener: string;
  /** `host:port` that the node advertises. */
  readonly address: string;
}

/** Returns the addresses of the brokers, followed by the address of the controller. Throws SettingsError if a port is in use. */
export async function freeAddresses({ brokers, host, port: first }: ClusterCommand): Promise<readonly NodeAddress[]> {
  const network = new NodeNetwork();
  const reachable = isWildcard(host) ? await network.addressOf('') : host;
  const sockets: ListeningSocket[] = [];
  try {
    for (let i = 0; i < brokers; i++) sockets.push(await bound(network, host, first === 0 ? 0 : first + i, 'of a broker'));
    sockets.push(await bound(network, CONTROLLER_HOST, first === 0 ? 0 : first + brokers, 'of the controller'));
    return sockets.map(({ port }, i) => {
      if (i === brokers) return { listener: `${CONTROLLER_HOST}:${port}`, address: `${CONTROLLER_HOST}:${port}` };
      return { listener: hostAndPort({ host, port }), address: hostAndPort({ host: reachable, port }) };
    });
  } finally {
    for (const socket of sockets) await socket.close();
  }
}

/**
 * The nodes open these ports a moment later. Operating systems give higher ports to outgoing connections, which could take them
 * in the meantime.
 */
const [LOWEST_PORT, PORTS] = [20_000, 12_000];
const ATTEMPTS = 20;

async function freePort(network: NodeNetwork, host: string): Promise<ListeningSocket> {
  const random = new NodeRandom();
  for (let i = 0; i < ATTEMPTS; i++) {
    const port = LOWEST_PORT + random.below(PORTS);
    try {
      return await network.listen(host, port, (connection) => connection.destroy());
    } catch {
      // The port is in use, or reserved by the system.
    }
  }
  return network.listen(host, 0, (connection) => connection.destroy());
}

async function bound(network: NodeNetwork, host: string, port: number, whose: string): Promise<ListeningSocket> {
  try {
    if (port === 0) return await freePort(network, host);
    return await network.listen(host, port, (connection) => connection.destroy());
  } catch (error) {
    const { code } = error as { code?: string };
    const why = code === 'EADDRINUSE' ? 'is in use by another process' : `cannot be opened: ${code ?? messageOf(error)}`;
    throw new SettingsError(`Port ${port} (${whose}) ${why}; stop that one or choose other ports with --port`);
  }
}
