/** The single broker of a project, as its edits see it. */
import { createYieldingClient } from '../../../lab/own-broker.ts';
import { Broker } from '../../../library/broker.ts';
import {
  deriveContainerPort,
  resolveContainerAddress,
} from '../../../library/container-listener.ts';
import { listDataDirs } from '../../../library/description/data-dirs.ts';
import { describeStart, refuseLostProtections } from '../../../library/description/last-start.ts';
import { buildForkStartOptions } from '../../../library/laboratory/fork.ts';
import type { BrokerSources, DescribedSources } from '../../../library/options.ts';
import type { SchemaRegistrar } from '../../../library/registry/start-schemas.ts';
import type { Logger } from '../../../server/logger.ts';
import { NodeClock } from '../../../world/node/node-clock.ts';
import { getFirstPort } from '../../background/option-summary.ts';
import { readDeclared } from './declared.ts';
import {
  listHttpPorts,
  prepareStart,
  type ProjectKafka,
  type RunningKafka,
} from './project-start.ts';

export { summarizeProject } from './summary.ts';

const ignore = (): void => undefined;
/** The start that follows gives the same warnings. */
const SILENT_LOG: Logger = { error: ignore, warn: ignore, info: ignore, debug: ignore };

const toRunningKafka = (broker: Broker): RunningKafka => ({
  dataDir: broker.dataDirs[0] ?? '',
  useKafka: (task) => task(createYieldingClient(broker.timed)),
  getRegistry: () => broker.ownRegistry(),
  seedTopics: (sources) => broker.seedTopics(sources),
  stop: () => broker.stop(),
});

function startWithRegistrar(options: BrokerSources, registrar: SchemaRegistrar): Promise<Broker> {
  const { schemaRegistry } = options;
  return Broker.startFrom(
    schemaRegistry ? { ...options, schemaRegistry: { ...schemaRegistry, registrar } } : options,
  );
}

function listPorts(options: DescribedSources): [number, string][] {
  const port = getFirstPort(options);
  const { forContainers } = options;
  const containerPort =
    forContainers && (resolveContainerAddress(forContainers).port ?? deriveContainerPort(port));
  return [
    [port, 'of the broker'],
    [containerPort || 0, 'for containers'],
    ...listHttpPorts(options),
  ];
}

export function describeBroker(options: DescribedSources, propertiesFile?: string): ProjectKafka {
  const [dataDir] = listDataDirs(options.sources);
  return {
    declared: readDeclared(options),
    dataDir,
    ports: new Map(listPorts(options)),
    checkDataDir() {
      if (dataDir === undefined) return;
      refuseLostProtections(dataDir, describeStart(options, propertiesFile));
    },
    async startTrial(registrar) {
      const trialOptions = buildForkStartOptions(options, new NodeClock(), { log: SILENT_LOG });
      return toRunningKafka(await startWithRegistrar(trialOptions, registrar));
    },
    async startWith(registrar, values) {
      const sources = [...options.sources, { origin: 'settings', values }];
      const changedOptions = { ...options, sources, log: SILENT_LOG };
      return toRunningKafka(await startWithRegistrar(changedOptions, registrar));
    },
  };
}

/** Resolves once the edits since the last start are applied. */
export async function startProjectBroker(options: DescribedSources): Promise<Broker> {
  const start = await prepareStart(describeBroker(options));
  const broker = await startWithRegistrar(options, start.registrar);
  await start.finish(toRunningKafka(broker));
  return broker;
}
