/**
 * Runs one of Blumfeld's own commands for a container: a tool of Kafka, or the schema registry. The
 * child process reaches only the container's routes, and ends with its parent.
 */
import type { Environment } from '../../basics/environment.ts';
import {
  disconnectFromParent,
  forkChild,
  onParentDisconnect,
} from '../../world/node/node-children.ts';
import { CONTAINER_PROCESS_COMMAND } from '../client-commands.ts';
import type * as ClientModule from '../client.ts';
import type { StreamName } from './output.ts';
import { RoutedNetwork, type Routes } from './routed-network.ts';

/** The tests' own variables must not reach into a container. */
const CLIENT_VARIABLE_PATTERN = /^(?:KAFKA_|SCHEMA_REGISTRY_|BLUMFELD_SCHEMA_|NODE_OPTIONS$)/;

export interface ContainerProcess {
  readonly exitCode: Promise<number>;
  kill(): void;
}

export function startContainerProcess(
  command: readonly string[],
  { routes, variables }: { readonly routes: Routes; readonly variables: Environment },
  onOutput: (stream: StreamName, bytes: Buffer) => void,
): ContainerProcess {
  // A container's NODE_OPTIONS or LD_PRELOAD would run its code on this machine.
  const environment = Object.fromEntries([
    ...Object.entries(process.env).filter(([name]) => !CLIENT_VARIABLE_PATTERN.test(name)),
    ...Object.entries(variables).filter(([name]) => /^(?:KAFKA_OPTS$|SCHEMA_REGISTRY_)/.test(name)),
  ]);

  const args = [CONTAINER_PROCESS_COMMAND, JSON.stringify(routes), ...command];
  const child = forkChild(args, environment);
  child.stdout?.on('data', (bytes: Buffer) => onOutput('stdout', bytes));
  child.stderr?.on('data', (bytes: Buffer) => onOutput('stderr', bytes));

  const exitCode = new Promise<number>((resolve) => {
    child.once('close', (code) => resolve(code ?? 1));
    child.on('error', (error) => {
      onOutput('stderr', Buffer.from(`blumfeld: ${error.message}\n`));
      resolve(1);
    });
  });
  return { exitCode, kill: () => void child.kill('SIGKILL') };
}

/** The child's side. Returns the exit code. */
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
