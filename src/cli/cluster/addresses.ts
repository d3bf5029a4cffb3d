/** Finds free ports for the nodes of a cluster. */
import type { NodePlace } from '../../library/cluster/cluster-options.ts';
import { reserveFreePort } from '../../library/cluster/cluster-ports.ts';
import {
  getNodeFolderName,
  isController,
  listBrokerIds,
  listControllerIds,
} from '../../library/cluster/cluster-settings.ts';
import { deriveContainerPort, resolveContainerAddress } from '../../library/container-listener.ts';
import type { ChosenPorts } from '../../library/description/last-start.ts';
import { isWildcardHost } from '../../server/listener-config.ts';
import { PortInUseError } from '../../config/port-in-use-error.ts';
import { SettingsError } from '../../config/settings-error.ts';
import { formatHostAndPort } from '../../basics/host-and-port.ts';
import { NodeNetwork } from '../../world/node/node-network.ts';
import type { ListeningSocket } from '../../world/network.ts';
import {
  describeHostFailure,
  describePortFailure,
  isPortInUse,
} from '../../world/port-failures.ts';
import { selectFreePorts } from '../start/last-ports.ts';
import type { ClusterCommandOptions } from './options.ts';

const CONTROLLER_HOST = 'localhost';

export interface NodeAddress extends NodePlace {
  /** `host:port` that the node binds. */
  readonly listener: string;
}

interface ClusterAddresses {
  /** The addresses of the brokers, followed by those of the controllers. */
  readonly addresses: readonly NodeAddress[];
  /**
   * The port of the schema registry, if there is one. Never 0, so that the registry keeps its port
   * when its broker restarts.
   */
  readonly registryPort: number | undefined;
  /** Undefined for the default. */
  readonly controlPort: number | undefined;
  readonly chosenPorts: ChosenPorts;
}

const listPortsFrom = (firstPort: number, length: number): number[] =>
  firstPort === 0 ? [] : Array.from({ length }, (_, index) => firstPort + index);

const listFixedNodePorts = ({ port, brokers, controllers }: ClusterCommandOptions): number[] =>
  listPortsFrom(port, brokers + controllers);

function listFixedContainerPorts({
  port,
  brokers,
  forContainers,
}: ClusterCommandOptions): number[] {
  if (forContainers === undefined) return [];

  // Each broker's port for containers is its own port plus `distance`. Take the distance from the
  // last broker, so that these ports all lie above or all below the brokers' ports, even near port
  // 65535.
  const lastPort = port + brokers - 1;
  const distance = deriveContainerPort(lastPort) - lastPort;
  const namedPort = resolveContainerAddress(forContainers).port;
  return listPortsFrom(namedPort ?? (port === 0 ? 0 : port + distance), brokers);
}

export const listFixedPorts = (options: ClusterCommandOptions): number[] => [
  ...listFixedNodePorts(options),
  ...listFixedContainerPorts(options),
];

/**
 * Replaces each 0 with its port in `lastPorts` if that is free, and else with another one. Throws
 * SettingsError if a fixed port is in use.
 */
export async function findFreeAddresses(
  options: ClusterCommandOptions,
  lastPorts: ChosenPorts = {},
): Promise<ClusterAddresses> {
  const { brokers, controllers, host, schemaRegistry, control, forContainers } = options;
  const network = new NodeNetwork();
  const sockets: ListeningSocket[] = [];
  const controllerLabel = controllers === 1 ? 'of the controller' : 'of a controller';
  const nodeIds = [...listBrokerIds(options), ...listControllerIds(options)];

  const httpPorts = [schemaRegistry?.port, control?.port];
  const fixedNodePorts = listFixedNodePorts(options);
  const freePorts = await selectFreePorts(lastPorts, host, [...fixedNodePorts, ...httpPorts]);
  const chosenPorts: Record<string, number> = {};

  const takePort = async (
    portHost: string,
    port: number,
    purpose: string,
    ownerLabel = `of the ${purpose}`,
  ): Promise<number> => {
    // The sockets of fixed and former ports are closed, so the system may hand out one of them.
    const takenPorts = [
      ...sockets.map((socket) => socket.port),
      ...Object.values(freePorts),
      ...httpPorts,
    ];
    const wantedPort = port === 0 ? (freePorts[purpose] ?? 0) : port;
    for (;;) {
      const socket = await probePort(network, portHost, wantedPort, ownerLabel);
      sockets.push(socket);
      if (wantedPort === 0 && takenPorts.includes(socket.port)) continue;

      if (port === 0) chosenPorts[purpose] = socket.port;
      return socket.port;
    }
  };

  try {
    const nodePorts: number[] = [];
    for (const [index, id] of nodeIds.entries()) {
      const [nodeHost, label] = isController(id)
        ? [CONTROLLER_HOST, controllerLabel]
        : [host, 'of a broker'];
      nodePorts.push(
        await takePort(nodeHost, fixedNodePorts[index] ?? 0, getNodeFolderName(id), label),
      );
    }

    const containerPorts: number[] = [];
    if (forContainers) {
      const fixedContainerPorts = listFixedContainerPorts(options);
      for (const [i, id] of listBrokerIds(options).entries()) {
        const port = fixedContainerPorts[i] ?? 0;
        if (port > 65535 || nodePorts.includes(port)) {
          throw new SettingsError(
            `--for-containers needs port ${port}, which a node has or which does not exist; choose another --port, or another port for containers`,
          );
        }
        const purpose = `${getNodeFolderName(id)} for containers`;
        containerPorts.push(await takePort('localhost', port, purpose, 'for containers'));
      }
    }

    const addresses = nodePorts.map((port, i) => {
      if (i >= brokers) {
        return { listener: `${CONTROLLER_HOST}:${port}`, address: `${CONTROLLER_HOST}:${port}` };
      }
      return {
        listener: formatHostAndPort({ host, port }),
        address: formatHostAndPort({ host: isWildcardHost(host) ? '127.0.0.1' : host, port }),
        containerPort: containerPorts[i],
      };
    });
    const registryPort =
      schemaRegistry?.port === 0
        ? await takePort(host, 0, 'schema registry')
        : schemaRegistry?.port;
    const controlPort =
      control?.port === 0 ? await takePort('localhost', 0, 'control interface') : control?.port;
    return { addresses, registryPort, controlPort, chosenPorts };
  } finally {
    for (const socket of sockets) await socket.close();
  }
}

async function probePort(
  network: NodeNetwork,
  host: string,
  port: number,
  ownerLabel: string,
): Promise<ListeningSocket> {
  try {
    // For 127.0.0.1, reserve the port on `localhost`, because the broker or its schema registry may
    // open the same port on ::1, too.
    const reservedHost = host === '127.0.0.1' ? 'localhost' : host;
    if (port === 0) return await reserveFreePort(network, reservedHost);

    // Close a fixed port at once. Clients of an earlier run may know it, and must not connect while
    // the other ports are checked.
    const socket = await network.listen(host, port, (connection) => connection.destroy());
    await socket.close();
    return socket;
  } catch (error) {
    const hostProblem = describeHostFailure(error);
    if (hostProblem !== undefined) {
      throw new SettingsError(`--host ${host} ${hostProblem}; name another one, or leave it out`);
    }

    if (isPortInUse(error)) throw new PortInUseError(port, ownerLabel, 'other ports');
    throw new SettingsError(
      `Port ${port} (${ownerLabel}) ${describePortFailure(error)}; choose other ports with --port`,
    );
  }
}
