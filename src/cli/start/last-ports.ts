/** Takes the ports again that the last start has chosen for 0, so that an `.env` file stays true. */
import { splitAddress } from '../../basics/host-and-port.ts';
import { splitCommaList } from '../../config/list.ts';
import { resolveContainerAddress } from '../../library/container-listener.ts';
import type { ChosenPorts } from '../../library/description/last-start.ts';
import { CONTAINER_LISTENER_NAME } from '../../server/listener-config.ts';
import { NodeNetwork } from '../../world/node/node-network.ts';
import type { StartOptions } from './options.ts';

/** Leaves out the ports that are in use, or that this start needs for something else. */
export async function selectFreePorts(
  lastPorts: ChosenPorts,
  host: string | undefined,
  fixedPorts: readonly (number | undefined)[],
): Promise<ChosenPorts> {
  const network = new NodeNetwork();
  const isFree = async (port: number): Promise<boolean> => {
    try {
      for (const probedHost of new Set(['localhost', host ?? 'localhost'])) {
        const socket = await network.listen(probedHost, port, (connection) => connection.destroy());
        await socket.close();
      }
      return true;
    } catch {
      return false;
    }
  };

  const freePorts = new Map<string, number>();
  for (const [purpose, port] of Object.entries(lastPorts)) {
    if (port === undefined || [...fixedPorts, ...freePorts.values()].includes(port)) continue;
    if (await isFree(port)) freePorts.set(purpose, port);
  }
  return Object.fromEntries(freePorts);
}

/** Replaces each 0 in the options of a single broker with its last port, if that is free. */
export async function withLastPorts(
  options: StartOptions,
  lastPorts: ChosenPorts,
): Promise<StartOptions> {
  const { port, schemaRegistry, control, forContainers, sources, description } = options;
  const listenersText = sources
    .findLast(({ values }) => values.has('listeners'))
    ?.values.get('listeners');
  const listeners = splitCommaList(listenersText ?? '').map(splitAddress);
  const containers =
    forContainers === undefined ? undefined : resolveContainerAddress(forContainers);

  const free = await selectFreePorts(lastPorts, description.values.host, [
    port ?? listeners[0]?.port,
    ...listeners.slice(1).map((listener) => listener.port),
    schemaRegistry?.port,
    control?.port,
    containers?.port,
  ]);

  const hasOwnContainerListener = listeners.some(
    ({ protocol }) => protocol.toUpperCase() === CONTAINER_LISTENER_NAME,
  );
  const choosesContainerPort =
    port === 0 && containers && containers.port === undefined && !hasOwnContainerListener;
  return {
    ...options,
    ...(port === 0 && { port: free['broker'] ?? 0 }),
    ...(choosesContainerPort && {
      forContainers: `${containers.host}:${free['broker for containers'] ?? 0}`,
    }),
    ...(schemaRegistry?.port === 0 && {
      schemaRegistry: { ...schemaRegistry, port: free['schema registry'] ?? 0 },
    }),
    ...(control?.port === 0 && { control: { ...control, port: free['control interface'] ?? 0 } }),
  };
}
