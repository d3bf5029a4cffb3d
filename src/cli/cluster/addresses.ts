/** Finds free ports for the nodes of a cluster. */
import { reserveFreePort } from '../../broker/clusters/cluster-ports.ts';
import { isWildcard } from '../../server/listener-config.ts';
import { SettingsError } from '../../config/settings-error.ts';
import { formatHostAndPort } from '../../basics/host-and-port.ts';
import { getErrorMessage } from '../../basics/thrown.ts';
import { NodeNetwork } from '../../world/node-network.ts';
import type { ListeningSocket } from '../../world/network.ts';
import type { ClusterCommand } from './options.ts';

const CONTROLLER_HOST = 'localhost';

export interface NodeAddress {
  /** `host:port` that the node binds. */
  readonly listener: string;
  /** `host:port` that the node advertises. */
  readonly address: string;
}

interface Addresses {
  /** Those of the brokers, followed by those of the controllers. */
  readonly addresses: readonly NodeAddress[];
  /** Never 0, so that the schema registry keeps its port when its broker restarts. */
  readonly registryPort: number | undefined;
}

/** Throws SettingsError if a port is in use. */
export async function freeAddresses({
  brokers,
  controllers,
  host,
  port: first,
  schemaRegistry,
}: ClusterCommand): Promise<Addresses> {
  const network = new NodeNetwork();
  const reachable = isWildcard(host) ? await network.addressOf('') : host;
  const sockets: ListeningSocket[] = [];
  const nextPort = (): number => (first === 0 ? 0 : first + sockets.length);
  const ofController = controllers === 1 ? 'of the controller' : 'of a controller';
  try {
    for (let i = 0; i < brokers; i++) sockets.push(await bound(network, host, nextPort(), 'of a broker'));
    for (let i = 0; i < controllers; i++) sockets.push(await bound(network, CONTROLLER_HOST, nextPort(), ofController));
    const addresses = sockets.map(({ port }, i) => {
      if (i >= brokers) return { listener: `${CONTROLLER_HOST}:${port}`, address: `${CONTROLLER_HOST}:${port}` };
      return { listener: formatHostAndPort({ host, port }), address: formatHostAndPort({ host: reachable, port }) };
    });
    if (schemaRegistry?.port !== 0) return { addresses, registryPort: schemaRegistry?.port };
    for (;;) {
      const ofRegistry = await bound(network, host, 0, 'of the schema registry');
      const isOfNode = sockets.some(({ port }) => port === ofRegistry.port);
      sockets.push(ofRegistry);
      if (!isOfNode) return { addresses, registryPort: ofRegistry.port };
    }
  } finally {
    for (const socket of sockets) await socket.close();
  }
}

async function bound(network: NodeNetwork, host: string, port: number, whose: string): Promise<ListeningSocket> {
  try {
    if (port === 0) return await reserveFreePort(network, host);
    // Clients of an earlier run may know this port, so it must not stay open while the other ports are checked.
    const socket = await network.listen(host, port, (connection) => connection.destroy());
    await socket.close();
    return socket;
  } catch (error) {
    const { code } = error as { code?: string };
    const why = code === 'EADDRINUSE' ? 'is in use by another process' : `cannot be opened: ${code ?? getErrorMessage(error)}`;
    throw new SettingsError(`Port ${port} (${whose}) ${why}; stop that one or choose other ports with --port`);
  }
}
