/** The cluster of a project, as its edits see it. */
import { refuseUnfitClusterDirectory } from '../../../library/cluster/cluster-directory.ts';
import { buildClusterDefaults } from '../../../library/cluster/cluster-settings.ts';
import {
  type ChosenPorts,
  describeStart,
  refuseLostProtections,
} from '../../../library/description/last-start.ts';
import type { SchemaRegistrar } from '../../../library/registry/start-schemas.ts';
import { NodeFiles } from '../../../world/node/node-files.ts';
import { isTemporaryPath } from '../../../world/node/node-temporary.ts';
import { listFixedPorts } from '../../cluster/addresses.ts';
import { openAdminClient } from '../../cluster/admin-client.ts';
import {
  type ClusterCommandOptions,
  type DescribedCluster,
  reserveTemporaryDirectory,
} from '../../cluster/options.ts';
import { ClusterProcesses } from '../../cluster/processes.ts';
import { readDeclared } from './declared.ts';
import {
  listHttpPorts,
  prepareStart,
  type ProjectKafka,
  type RunningKafka,
} from './project-start.ts';

export { summarizeProject } from './summary.ts';

const toRunningKafka = (processes: ClusterProcesses, options: DescribedCluster): RunningKafka => ({
  dataDir: options.dataDir,
  async useKafka(task) {
    const client = openAdminClient(processes);
    try {
      return await task(client);
    } finally {
      client.close();
    }
  },
  getRegistry: () => processes.control.createRegistryClient(),
  seedTopics: (sources) =>
    processes.seedTopics({ ...sources, imitation: options.compared.imitation }),
  stop: () => processes.stop(),
});

function withRegistrar<Options extends ClusterCommandOptions>(
  options: Options,
  registrar: SchemaRegistrar,
): Options {
  const { schemaRegistry } = options;
  return schemaRegistry
    ? { ...options, schemaRegistry: { ...schemaRegistry, registrar } }
    : options;
}

/** The start that follows gives the same warnings. */
async function startSilently(
  options: DescribedCluster,
  lastPorts?: ChosenPorts,
): Promise<ClusterProcesses> {
  const silentOptions = { ...options, control: undefined, warnings: [], logLevel: 'error' };
  const processes = await ClusterProcesses.start(silentOptions, lastPorts);
  await processes.ready.catch(async (error: unknown) => {
    await processes.stop();
    throw error;
  });
  return processes;
}

export function describeCluster(options: DescribedCluster, lastPorts?: ChosenPorts): ProjectKafka {
  const { dataDir, brokers, compared, schemaRegistry } = options;
  const nodePorts = listFixedPorts(options).map((port) => [port, 'of a node'] as const);

  return {
    declared: readDeclared(
      compared,
      buildClusterDefaults({ brokers, sessionTimeoutMs: undefined }),
    ),
    dataDir: isTemporaryPath(dataDir) ? undefined : dataDir,
    ports: new Map([...nodePorts, ...listHttpPorts(options)]),
    checkDataDir() {
      refuseUnfitClusterDirectory(
        { files: new NodeFiles(), optionName: '--data-dir' },
        dataDir,
        options,
      );
      refuseLostProtections(dataDir, describeStart(compared));
    },
    async startTrial(registrar) {
      const trialOptions = {
        ...options,
        port: 0,
        dataDir: reserveTemporaryDirectory(),
        forContainers: undefined,
        ...(schemaRegistry && { schemaRegistry: { ...schemaRegistry, port: 0, registrar } }),
      };
      return toRunningKafka(await startSilently(trialOptions), trialOptions);
    },
    async startWith(registrar, values) {
      const overrides = new Map([...options.overrides, ...values]);
      const changedOptions = withRegistrar({ ...options, overrides }, registrar);
      return toRunningKafka(await startSilently(changedOptions, lastPorts), options);
    },
  };
}

/** `ready` resolves once the edits since the last start are applied. */
export async function startProjectCluster(
  options: DescribedCluster,
  lastPorts: ChosenPorts | undefined,
): Promise<{ readonly processes: ClusterProcesses; readonly ready: Promise<void> }> {
  const start = await prepareStart(describeCluster(options, lastPorts));
  const processes = await ClusterProcesses.start(
    withRegistrar(options, start.registrar),
    lastPorts,
  );
  const ready = processes.ready.then(() => start.finish(toRunningKafka(processes, options)));
  return { processes, ready };
}
