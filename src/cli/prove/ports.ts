/**
 * Chooses the ports for one run of `blumfeld prove`: those of the application, and those of the TCP
 * forwarders. These sit between `--caller` and the application, and between the application and
 * each `--dependency`, so that `prove` can hold back or cut the traffic.
 */
import type { Environment } from '../../basics/environment.ts';
import { findFreePorts } from '../../library/cluster/cluster-ports.ts';
import type { ForwardedRoute } from '../../prove/running/forwarder.ts';
import { type DependencyRoute, INSTANCE_NUMBERS } from '../../prove/setup.ts';
import { NodeNetwork } from '../../world/node/node-network.ts';
import type { ProveOptions } from './options.ts';

export interface RunPorts {
  readonly instancePorts: readonly number[];
  readonly callerRoute: ForwardedRoute;
  readonly dependencyRoutes: readonly DependencyRoute[];
  /** The variables of `--dependency` with the addresses of the forwarders, for the application. */
  readonly forwardedVariables: Environment;
  /**
   * The variables of `--dependency` with the real addresses, for `--between`, `--check` and
   * `--caller`.
   */
  readonly directVariables: Environment;
}

const mergeVariables = (environments: readonly Environment[]): Environment =>
  Object.fromEntries(environments.flatMap((environment) => Object.entries(environment)));

export async function planRunPorts({
  dependencies,
  fixedServicePort,
}: ProveOptions): Promise<RunPorts> {
  const network = new NodeNetwork();
  const portCount = INSTANCE_NUMBERS.length + 1 + dependencies.length;
  const [firstPort = 0, secondPort = 0, callerPort = 0, ...dependencyPorts] = await findFreePorts(
    network,
    'localhost',
    portCount,
  );
  const servicePort = fixedServicePort ?? firstPort;

  const dependencyRoutes = dependencies.map((dependency, index) => {
    // Keep `localhost` if the dependency uses it, so that its TLS certificate matches. Otherwise
    // use 127.0.0.1, because some clients treat `localhost` as a Unix socket.
    const host = dependency.serviceAddress.host === 'localhost' ? 'localhost' : '127.0.0.1';
    return { ...dependency, network, listenAddress: { host, port: dependencyPorts[index] ?? 0 } };
  });

  return {
    instancePorts: [servicePort, secondPort],
    callerRoute: {
      network,
      listenAddress: { host: 'localhost', port: callerPort },
      serviceAddress: { host: 'localhost', port: servicePort },
    },
    dependencyRoutes,
    forwardedVariables: mergeVariables(
      dependencyRoutes.map((route) => route.buildForwardedVariables(route.listenAddress)),
    ),
    directVariables: mergeVariables(dependencies.map(({ directVariables }) => directVariables)),
  };
}
