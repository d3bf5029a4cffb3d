/**
 * `blumfeld cluster`: starts controllers and brokers as processes, prints a ready line with their
 * addresses, and stops them.
 */
import { isController } from '../../library/cluster/cluster-settings.ts';
import { SecurityProtocol } from '../../wire/security-protocol.ts';
import { NodeClock } from '../../world/node/node-clock.ts';
import type { ClusterControl } from './control.ts';
import { CLUSTER_FLAGS, type ClusterCommandOptions, parseClusterOptions } from './options.ts';
import { ClusterProcesses, type NodeProcess } from './processes.ts';
import { defineCommand } from '../command.ts';
import { onStdinEnd, onShutdownSignals } from '../signals.ts';
import { formatWorstCaseNotice } from '../start/ready-message.ts';

export const CLUSTER_COMMAND = defineCommand({
  usage: '[options]',
  description:
    'runs several brokers and their controllers as separate processes; `KAFKA_...` variables have no effect',
  commonFlags: ['brokers', 'controllers', 'port', 'data-dir', 'temporary', 'topic', 'like'],
  flags: CLUSTER_FLAGS,
  run: async (args) => runCluster(await parseClusterOptions(args)),
});

async function runCluster(options: ClusterCommandOptions): Promise<number> {
  let processes: ClusterProcesses | undefined;
  const stopRequested = new Promise<'stopped'>((resolve) => {
    onShutdownSignals(
      () => resolve('stopped'),
      () => processes?.kill(),
    );
    if (options.stopAtEof) onStdinEnd(() => resolve('stopped'));
  });

  try {
    processes = await ClusterProcesses.start(options);
    const { ready, allProcessesExited, control } = processes;
    const startupOutcome = await Promise.race([ready, stopRequested]);
    if (startupOutcome !== 'stopped') {
      const containerRecipe = options.forContainers
        ? (await import('../start/container-recipe.ts')).formatContainerRecipe(
            processes.containerAddresses,
          )
        : '';
      process.stdout.write(
        formatReadyMessage(options, processes, control, process.stdout.isTTY) + containerRecipe,
      );
      if (options.tls !== undefined || options.users !== undefined) {
        process.stdout.write(`\n${await formatClusterClientSettings(options, processes)}`);
      }
    }

    const outcome = await Promise.race([allProcessesExited, stopRequested]);
    return outcome === 'stopped' ? 0 : 1;
  } finally {
    await processes?.stop();
    processes?.throwIfDirectoryGone();
  }
}

/** The message starts like the message of `blumfeld start`, because programs parse it. */
function formatReadyMessage(
  { dataDir, nodeOptions }: ClusterCommandOptions,
  { nodes, bootstrapServers }: ClusterProcesses,
  { address: controlAddress, registryUrl }: ClusterControl,
  isTerminal: boolean,
): string {
  const controllers = nodes.filter(({ id }) => isController(id));
  const hasMultipleControllers = controllers.length > 1;
  const brokerPidsText = formatNodePids(nodes.filter(({ id }) => !isController(id)));

  const startupMs = Math.round(new NodeClock().getProcessUptimeMs());
  const addresses = controllers.map(({ address }) => address).join();
  const controllerNoun = hasMultipleControllers ? 'controllers' : 'controller';
  const readyText = `blumfeld is ready on ${bootstrapServers}, ${controllerNoun} on ${addresses}`;
  const worstCaseText = formatWorstCaseNotice(nodeOptions.worstCase, isTerminal);

  if (isTerminal) {
    const consoleText = controlAddress === undefined ? '' : `Console: ${controlAddress}\n`;
    const registryText = registryUrl === undefined ? '' : `Schema registry: ${registryUrl}\n`;
    const controllerPidsText = hasMultipleControllers
      ? `Processes of the controllers: ${formatNodePids(controllers)}\n`
      : '';
    return [
      consoleText,
      `${readyText}, ${startupMs} ms after its start\n`,
      `Data: ${dataDir}\n`,
      registryText,
      `Processes of the brokers: ${brokerPidsText}\n`,
      controllerPidsText,
      worstCaseText,
    ].join('');
  }

  const consoleText = controlAddress === undefined ? '' : `; control at ${controlAddress}`;
  const registryText = registryUrl === undefined ? '' : `; schema registry on ${registryUrl}`;
  const controllerPidsText = hasMultipleControllers
    ? `; processes of the controllers: ${formatNodePids(controllers)}`
    : '';
  return [
    `${readyText}, data in ${dataDir}, ${startupMs} ms since the process began`,
    `; processes of the brokers: ${brokerPidsText}`,
    controllerPidsText,
    worstCaseText,
    registryText,
    consoleText,
    '\n',
  ].join('');
}

const formatNodePids = (nodes: readonly NodeProcess[]): string =>
  nodes.map(({ id, child }) => `${id} is ${child.pid}`).join(', ');

async function formatClusterClientSettings(
  { tls, users = {} }: ClusterCommandOptions,
  { bootstrapServers, security }: ClusterProcesses,
): Promise<string> {
  const { formatClientSettings } = await import('../start/client-settings.ts');
  const userNames = Object.keys(users);
  const transport = tls === undefined ? 'PLAINTEXT' : 'SSL';
  const securityProtocol =
    SecurityProtocol[userNames.length > 0 ? (`SASL_${transport}` as const) : transport];

  return formatClientSettings({
    bootstrapServers,
    securityProtocol,
    caFile: security?.certificates?.caFile,
    users: userNames,
  });
}
