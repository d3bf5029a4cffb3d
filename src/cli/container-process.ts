/** The child process in which `--testcontainers` runs a tool or the registry of a container. */
import { RoutedNetwork, type Routes } from '../containers/routed-network.ts';
import { disconnectFromParent, onParentDisconnect } from '../world/node/node-children.ts';
import type * as ClientModule from './client.ts';

/** Returns the exit code. */
export async function runContainerProcess(
  args: readonly string[],
  { runKafkaTool, SCHEMA_REGISTRY_COMMAND, setClientNetwork }: typeof ClientModule,
): Promise<number> {
  const [routesJson = '{}', name = '', ...commandArgs] = args;
  const routes = JSON.parse(routesJson) as Routes;
  onParentDisconnect(() => process.exit(1));

  setClientNetwork(new RoutedNetwork(() => routes));

  const exitCode = await (name === 'schema-registry'
    ? SCHEMA_REGISTRY_COMMAND.main(name, commandArgs)
    : runKafkaTool(name, commandArgs));
  disconnectFromParent();
  return exitCode;
}
