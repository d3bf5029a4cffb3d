/** Starts the brokers on which the programs and the probes run. */
import { Cluster } from '../../src/library/cluster.ts';
import { FEW_INTERNAL_PARTITIONS, newDirectory, startApacheKafka, startBlumfeld, THREE_BROKERS } from '../brokers.ts';
import { Nodes } from '../nodes.ts';

export interface Target {
  readonly bootstrap: string;
  end(): Promise<void>;
}

/** The other suites turn this wait off. */
const DEFAULT_WAIT = 'group.initial.rebalance.delay.ms=3000';

export async function worstCase(folder: string, selection: string, settings: readonly string[] = []): Promise<Target> {
  const broker = await startBlumfeld(folder, settings, { BLUMFELD_WORST_CASE: selection });
  return { bootstrap: broker.address, end: () => broker.stop() };
}

export async function startWorstCaseCluster(brokers: number, selection: string): Promise<Target> {
  const cluster = await Cluster.start({ brokers, worstCase: selection });
  return { bootstrap: cluster.bootstrapServers, end: () => cluster.stop() };
}

export async function oneApacheKafka(folder: string, jars: string, settings: readonly string[] = []): Promise<Target> {
  const broker = await startApacheKafka(
    await newDirectory(folder, [...FEW_INTERNAL_PARTITIONS, DEFAULT_WAIT, ...settings]),
    jars,
  );
  return { bootstrap: broker.address, end: () => broker.kill() };
}

export const threeApacheKafkas = (folder: string, jars: string): Promise<Target> =>
  new Nodes(jars, folder, {
    controllers: ['Apache Kafka'],
    brokers: ['Apache Kafka', 'Apache Kafka'],
    firstControllerId: 1,
    isCombined: true,
    settingsOf: () => [...THREE_BROKERS, DEFAULT_WAIT],
  }).open();
