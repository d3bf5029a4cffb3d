/** `blumfeld cluster`: starts a controller and brokers as processes, prints a ready line with their addresses, and stops them. */
import { CONTROLLER_ID } from '../../broker/clusters/cluster-settings.ts';
import { SecurityProtocol } from '../../wire/security-protocol.ts';
import { NodeClock } from '../../world/node-clock.ts';
import type { ClusterControl } from './control.ts';
import { CLUSTER_FLAGS, type ClusterCommand, clusterCommandOf } from './options.ts';
import { ClusterProcesses } from './processes.ts';
import { command } from '../command.ts';
import { onEndOfInput, onSignals } from '../signals.ts';

export const CLUSTER = command({
  usage: '[options]',
  about: 'runs a controller and several brokers as separate processes; `KAFKA_...` variables have no effect',
  flags: CLUSTER_FLAGS,
  run: (args) => run(clusterCommandOf(args)),
});

async function run(command: ClusterCommand): Promise<number> {
  let processes: ClusterProcesses | undefined;
  const stopped = new Promise<'stopped'>((resolve) => {
    onSignals(
      () => resolve('stopped'),
      () => processes?.kill(),
    );
    if (command.stopAtEof) onEndOfInput(() => resolve('stopped'));
  });
  try {
    processes = await ClusterProcesses.start(command);
    const { ready, ended, control } = processes;
    if ((await Promise.race([ready, stopped])) !== 'stopped') {
      process.stdout.write(readyMessage(command, processes, control, process.stdout.isTTY));
      if (command.tls !== undefined || command.users !== undefined)
        process.stdout.write(`\n${await settingsOfClients(command, processes)}`);
    }
    return (await Promise.race([ended, stopped])) === 'stopped' ? 0 : 1;
  } finally {
    await processes?.stop();
  }
}

/** The message starts like the message of `blumfeld start`, because programs parse it. */
function readyMessage(
  { dataDir }: ClusterCommand,
  { nodes, bootstrapServers }: ClusterProcesses,
  { address: control, registryUrl }: ClusterControl,
  isTerminal: boolean,
): string {
  const controller = nodes.find(({ id }) => id === CONTROLLER_ID);
  const brokers = nodes.filter(({ id }) => id !== CONTROLLER_ID);
  const processes = brokers.map(({ id, child }) => `${id} is ${child.pid}`).join(', ');
  const sinceMs = Math.round(new NodeClock().processMs());
  const ready = `blumfeld is ready on ${bootstrapServers}, controller on ${controller?.address}`;
  if (isTerminal) {
    const console = control === undefined ? '' : `Console: ${control}\n`;
    const registry = registryUrl === undefined ? '' : `Schema registry: ${registryUrl}\n`;
    return `${console}${ready}, ${sinceMs} ms after its start\nData: ${dataDir}\n${registry}Processes of the brokers: ${processes}\n`;
  }
  const console = control === undefined ? '' : `; control at ${control}`;
  const registry = registryUrl === undefined ? '' : `; schema registry on ${registryUrl}`;
  return `${ready}, data in ${dataDir}, ${sinceMs} ms since the process began; processes of the brokers: ${processes}${registry}${console}\n`;
}

async function settingsOfClients(
  { tls, users = {} }: ClusterCommand,
  { bootstrapServers, security }: ClusterProcesses,
): Promise<string> {
  const { clientSettings } = await import('../start/client-settings.ts');
  const [names, transport] = [Object.keys(users), tls === undefined ? 'PLAINTEXT' : 'SSL'] as const;
  const securityProtocol = SecurityProtocol[names.length > 0 ? (`SASL_${transport}` as const) : transport];
  return clientSettings({ bootstrapServers, securityProtocol, caFile: security?.certificates?.caFile, users: names });
}
