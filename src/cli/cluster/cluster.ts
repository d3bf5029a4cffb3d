/**
 * `blumfeld cluster`: starts controllers and brokers as processes, prints a ready line with their
 * addresses, and stops them.
 */
import { getNodeFolderName, isController } from '../../library/cluster/cluster-settings.ts';
import { refuseForeignEntries } from '../../broker/storage/foreign-entries.ts';
import { SecurityProtocol, type SecurityProtocolName } from '../../wire/security-protocol.ts';
import { NodeClock } from '../../world/node/node-clock.ts';
import { NodeFiles } from '../../world/node/node-files.ts';
import { type ClusterCommandOptions, type DescribedCluster, toClusterOptions } from './options.ts';
import { ClusterProcesses } from './processes.ts';
import { waitForAbandonedPort } from '../background/abandoned-port.ts';
import { type OptionSummary, summarizeOptions } from '../background/option-summary.ts';
import { type ReadyState, StateRecorder } from '../background/state-file.ts';
import { watchStateFile } from '../background/stop-sources.ts';
import { defineCommand } from '../framework/command.ts';
import { IneffectiveFlag } from '../framework/ineffective-flags.ts';
import { warn } from '../framework/warn.ts';
import { formatDataDirAdvice } from '../project/location.ts';
import {
  type Description,
  findOrigin,
  getDeclaration,
  getFlagName,
  mergeSources,
} from '../../library/description/description.ts';
import {
  type ChosenPorts,
  describeStart,
  recordStart,
  refuseLostProtections,
} from '../../library/description/last-start.ts';
import { createOptionFlags, describeCommand } from '../start/described-command.ts';
import { onStdinEnd, onShutdownSignals } from '../framework/signals.ts';
import {
  formatReadyMessage,
  parseOpenAccess,
  type ReadyMessageInfo,
} from '../start/ready-message.ts';

export const CLUSTER_COMMAND = defineCommand({
  usage: '[options]',
  description:
    'runs several brokers and their controllers as separate processes; `KAFKA_...` variables have no effect',
  commonFlags: [
    'detach',
    'brokers',
    'controllers',
    'host',
    'port',
    'data-dir',
    'temporary',
    'topic',
    'like',
  ],
  flags: createOptionFlags('cluster'),
  run: async (args) => startCluster(await describeCommand('cluster', args), args.positionals),
});

/** Runs the cluster that `blumfeld start` was asked for with `--brokers` or by the project's file. */
export function runClusterForStart(
  { entries, project }: Description,
  positionals: readonly string[],
): Promise<number> {
  const brokerEntry = entries.find(
    ({ option }) => !getDeclaration(option).takers.includes('cluster'),
  );
  if (brokerEntry !== undefined) {
    throw new IneffectiveFlag(
      getFlagName(brokerEntry.option),
      'on a cluster; leave it out, or write --brokers 1',
    );
  }

  return startCluster(mergeSources('cluster', [entries], project), positionals);
}

async function startCluster(
  description: Description,
  positionals: readonly string[],
): Promise<number> {
  if (positionals.length > 0) {
    throw new Error(
      `What is ${positionals.join(' ')}? Settings of a cluster are written --override KEY=VALUE`,
    );
  }

  const options = await toClusterOptions(description);
  const edits = description.project && (await import('../project/edits/cluster.ts'));
  const plainSummary = summarizeOptions(options.compared);
  const summary = edits?.summarizeProject(plainSummary, options.compared) ?? plainSummary;
  if (findOrigin(description, 'dataDir')?.kind !== 'flag') {
    const { project } = description;
    refuseForeignEntries(
      new NodeFiles(),
      options.dataDir,
      project && (() => formatDataDirAdvice(project.file)),
    );
  }
  await waitForAbandonedPort(options.port);
  if (!description.values.detach) return runCluster(options, summary);

  const { detach } = await import('../background/detach.ts');
  const outcome = await detach({
    kind: 'cluster',
    dataDirs: [options.dataDir],
    description,
    loadProjectKafka: edits && (async () => edits.describeCluster(options)),
    ...summary,
  });
  return typeof outcome === 'number' ? outcome : runCluster(options, summary, outcome);
}

/**
 * Runs the cluster until it is stopped or all its nodes have ended, and returns the exit code.
 * `logFile` is undefined unless this process is detached.
 */
async function runCluster(
  options: DescribedCluster,
  summary: OptionSummary,
  logFile?: string,
): Promise<number> {
  const { description } = options.compared;
  const { project } = description;
  const startRecord = describeStart(options.compared);
  const lastStart = refuseLostProtections(options.dataDir, startRecord);

  const recorder = new StateRecorder('cluster', logFile);
  let processes: ClusterProcesses | undefined;
  let stop = (): void => undefined;
  const stopRequested = new Promise<'stopped'>((resolve) => {
    stop = () => {
      recorder.recordStopping();
      resolve('stopped');
    };
  });

  onShutdownSignals(stop, () => processes?.kill());
  if (options.stopAtEof) onStdinEnd(stop);
  await watchStateFile(recorder, logFile !== undefined, stop);

  try {
    const started = await recorder.recordStartup(
      () => startProcesses(options, lastStart?.ports),
      options.dataDir,
    );
    ({ processes } = started);
    const startupOutcome = await Promise.race([started.ready, stopRequested]);
    if (startupOutcome !== 'stopped') {
      await recordStart(options.dataDir, { ...startRecord, ports: processes.chosenPorts }, warn);
      const ready = { ...(await reportReady(options, processes, project?.file)), ...summary };
      recorder.recordReady(ready, options.port !== 0);
    }

    const outcome = await Promise.race([processes.waitUntilAllNodesEnd(), stopRequested]);
    return outcome === 'stopped' ? 0 : 1;
  } catch (error) {
    const { explainUsedPort } = await import('../background/used-port.ts');
    throw await explainUsedPort(error, options, description);
  } finally {
    recorder.recordStopping();
    if (recorder.isDataDiscarded) processes?.kill();
    await processes?.stop();
    processes?.throwIfDirectoryGone();
  }
}

async function startProcesses(options: DescribedCluster, lastPorts: ChosenPorts | undefined) {
  if (options.compared.description.project !== undefined) {
    return (await import('../project/edits/cluster.ts')).startProjectCluster(options, lastPorts);
  }

  const processes = await ClusterProcesses.start(options, lastPorts);
  return { processes, ready: processes.ready };
}

async function reportReady(
  options: ClusterCommandOptions,
  processes: ClusterProcesses,
  projectFile: string | undefined,
): Promise<Omit<ReadyState, 'options'>> {
  const { bootstrapServers, control } = processes;
  const containerAddresses = options.forContainers ? processes.containerAddresses : undefined;
  const containerRecipe = containerAddresses
    ? (await import('../start/container-recipe.ts')).formatContainerRecipe(containerAddresses)
    : '';
  const connection = {
    bootstrapServers,
    securityProtocol: getSecurityProtocol(options),
    caFile: processes.security?.certificates?.caFile,
  };
  const settingsText =
    connection.securityProtocol === 'PLAINTEXT'
      ? ''
      : `\n${(await import('../start/client-settings.ts')).formatClientSettings({
          ...connection,
          securityProtocol: SecurityProtocol[connection.securityProtocol],
          users: Object.keys(options.users ?? {}),
        })}`;

  const addresses = {
    bootstrapServers,
    containerBootstrapServers: containerAddresses?.containerBootstrapServers,
    controlUrl: control.address,
    schemaRegistryUrl: control.registryUrl,
  };

  const nodes = processes.nodes.map(({ id, address, child }) => ({ id, address, pid: child.pid }));
  const message: ReadyMessageInfo = {
    ...addresses,
    ...parseOpenAccess(control.readyLines),
    projectFile,
    dataDirs: [options.dataDir],
    startupMs: Math.round(new NodeClock().getProcessUptimeMs()),
    // The defaults for development that a single broker's message lists do not describe a cluster.
    hasKafkaDefaults: true,
    worstCase: options.nodeOptions.worstCase,
    brokers: nodes.filter(({ id }) => !isController(id)),
    controllers: nodes.filter(({ id }) => isController(id)),
    instructions: containerRecipe + settingsText,
  };
  process.stdout.write(formatReadyMessage(message, process.stdout.isTTY));

  return {
    addresses,
    message,
    connection,
    nodes: processes.nodes.map(({ id, address, file, flags }) => ({
      id,
      name: getNodeFolderName(id),
      address,
      startArgs: [file, ...flags],
    })),
  };
}

function getSecurityProtocol({ tls, users }: ClusterCommandOptions): SecurityProtocolName {
  const transport = tls === undefined ? 'PLAINTEXT' : 'SSL';
  return users === undefined ? transport : `SASL_${transport}`;
}
