/**
 * Starts a broker that test programs can crash. By default, this is a single Blumfeld broker. CLUSTER=1 starts a cluster of three
 * brokers, and APACHE_KAFKA=JARS starts Apache Kafka. BOOTSTRAP uses an existing broker, which is never killed.
 */
import { FEW_INTERNAL_PARTITIONS, newDirectory, startApacheKafka, startBlumfeld } from '../brokers.ts';
import { CommandCluster } from '../nodes.ts';
import { allInSync, BROKER_IDS, placesOf } from '../failover/questions.ts';
import { until } from '../until.ts';

export interface CrashingBroker {
  readonly address: string;
  /** Kills the broker with SIGKILL, and restarts it. */
  crash(): Promise<void>;
  stop(): Promise<void>;
}

/** A short session timeout, so that the group soon removes killed applications, as with the classic protocol. */
const SHORT_SESSIONS = [
  'group.streams.min.session.timeout.ms=6000',
  'group.streams.session.timeout.ms=6000',
  'group.streams.min.heartbeat.interval.ms=500',
  'group.streams.heartbeat.interval.ms=500',
  'group.streams.initial.rebalance.delay.ms=0',
] as const;

/** Starts the broker. Its data directory is in `folder`. */
export async function startedIn(folder: string): Promise<CrashingBroker> {
  const given = process.env['BOOTSTRAP'];
  const nothing = (): Promise<void> => Promise.resolve();
  if (given !== undefined) return { address: given, crash: nothing, stop: nothing };
  if (process.env['CLUSTER'] !== undefined) return clusterIn(folder);
  const jars = process.env['APACHE_KAFKA'];
  const directory = await newDirectory(folder, [...FEW_INTERNAL_PARTITIONS, ...SHORT_SESSIONS]);
  const broker = await (jars === undefined ? startBlumfeld(directory) : startApacheKafka(directory, jars));
  return {
    address: broker.address,
    async crash() {
      await broker.kill();
      await broker.start();
    },
    stop: () => broker.stop(),
  };
}

/** Starts a cluster. A crash kills the coordinator of all groups, and the other brokers continue without it for a while. */
async function clusterIn(folder: string): Promise<CrashingBroker> {
  const cluster = await CommandCluster.start(folder, ['offsets.topic.num.partitions=1', ...SHORT_SESSIONS]);
  const coordinator = async (): Promise<number> =>
    (await placesOf(cluster)).find(({ topic }) => topic === '__consumer_offsets')?.leaderId ?? -1;
  return {
    address: BROKER_IDS.map((id) => `localhost:${cluster.portOf(id)}`).join(),
    async crash() {
      const victim = await coordinator();
      await cluster.kill(victim);
      await until('another coordinator', coordinator, (id) => id >= 0 && id !== victim);
      await cluster.start(victim);
      await allInSync(cluster);
    },
    stop: () => cluster.end(),
  };
}
