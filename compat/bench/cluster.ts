/**
 * Compares a cluster of Apache Kafka with a cluster of Blumfeld. Each has a controller and three brokers, and the two clusters
 * run the same short loads in turn.
 * `node build/compat/bench/cluster.js BROKER-JARS TOOL-JARS FRANZ-GO`
 */
import { join } from 'node:path';
import type { BrokerName } from '../brokers.ts';
import { temporaryFolder } from '../temporary-folder.ts';
import { pause } from '../until.ts';
import { BOTH, remove } from './brokers.ts';
import { type Figures, franzGo, javaProduce } from './clients.ts';
import { MeasuredCluster, type NewCluster, startByCommand } from './measured-cluster.ts';
import { failover } from './failover.ts';
import { Journal, watchOthers } from './journal.ts';
import { withMemoryAtHand } from './memory.ts';
import { inTurn, IS_QUICK, ROUNDS, scaled, SECONDS as seconds } from './options.ts';
import type { Measured } from './samples.ts';

const PARTITIONS = 6;
const SIZE = 1024;
/** How much data a single load writes at most, on a machine without other load. */
const MEMORY_MB = scaled(2048);
const SETTLE_MS = 3000;
const REST_MS = 3000;
const JAVA_RECORDS = scaled(100_000);
const CAUGHT_UP_RECORDS = scaled(300_000);
const GO_WRITES = 'franz-go produce 1 KiB, acks=all';
const RATE = 'rate, records/s';

const [jars = '', tools = '', franzGoPath = ''] = process.argv.slice(2);
const installed = { tools, franzGo: franzGoPath, librdkafka: '' };
const journal = new Journal('cluster');
const folder = temporaryFolder('bench');
const clusters: MeasuredCluster[] = [];
let nameCount = 0;

const newName = (prefix: string): string => `${prefix}-${++nameCount}`;

/** Runs a load. Adds the CPU time of all nodes for each gigabyte of records to its figures. */
async function withCost(
  cluster: MeasuredCluster,
  run: () => Promise<Figures>,
  figuresOf: (figures: Figures) => Measured['figures'],
): Promise<Measured> {
  const others = watchOthers(() => clusters.reduce((sum, each) => sum + each.cpuSeconds(), 0));
  const before = cluster.cpuSeconds();
  const figures = await run();
  const cpu = ((cluster.cpuSeconds() - before) * 1e9) / (figures.records * SIZE);
  return { figures: { ...figuresOf(figures), 'CPU, s/GB': cpu }, othersShare: others() };
}

async function onNewTopic<T>({ bootstrap: address }: MeasuredCluster, run: (topic: string) => Promise<T>): Promise<T> {
  const topic = newName('load');
  await franzGo(installed, address, 'create', { topic, partitions: PARTITIONS, replicas: 3 });
  try {
    return await withMemoryAtHand(installed, seconds + 1, () => run(topic), MEMORY_MB);
  } finally {
    await franzGo(installed, address, 'delete', { topic });
  }
}

const rateOf = ({ rate = Number.NaN }: Figures): Measured['figures'] => ({ [RATE]: rate });

const goWrites = (cluster: MeasuredCluster): Promise<Measured> =>
  onNewTopic(cluster, (topic) =>
    withCost(cluster, () => franzGo(installed, cluster.bootstrap, 'produce', { topic, size: SIZE, seconds }), rateOf),
  );

const javaWrites = (cluster: MeasuredCluster): Promise<Measured> =>
  onNewTopic(cluster, (topic) =>
    withCost(cluster, () => javaProduce(installed, cluster.bootstrap, topic, SIZE, JAVA_RECORDS), rateOf),
  );

/** Writes at half the maximum rate of the slower cluster. */
function pacedWrites(cluster: MeasuredCluster): Promise<Measured> {
  const rates = journal.valuesOf(GO_WRITES, RATE).map((values) => Math.max(...values));
  const pace = rates.length === 0 ? 10_000 : Math.ceil(Math.min(...rates) / 2);
  return onNewTopic(cluster, (topic) =>
    withCost(
      cluster,
      () => franzGo(installed, cluster.bootstrap, 'paced', { topic, size: SIZE, seconds, pace }),
      ({ p50 = Number.NaN, p99 = Number.NaN }) => ({ 'p50, ms': p50, 'p99, ms': p99 }),
    ),
  );
}

/** Adds a third replica to a partition with a long log, and measures how fast the new replica catches up. */
async function catchUp(cluster: MeasuredCluster): Promise<Measured> {
  const topic = newName('catch-up');
  const { bootstrap: address } = cluster;
  const records = CAUGHT_UP_RECORDS;
  await franzGo(installed, address, 'assigned', { topic, brokers: '1,2' });
  const run = async (): Promise<Measured> => {
    await franzGo(installed, address, 'fill', { topic, size: SIZE, records });
    return withCost(
      cluster,
      async () => ({ ...(await franzGo(installed, address, 'assign', { topic, brokers: '1,2,3', seconds: 60 })), records }),
      ({ ms = Number.NaN }) => ({ 'rate, MB/s': (records * SIZE) / 1000 / ms }),
    );
  };
  try {
    return await withMemoryAtHand(installed, 5, run, MEMORY_MB);
  } finally {
    await franzGo(installed, address, 'delete', { topic });
  }
}

const fails = async (cluster: MeasuredCluster): Promise<Measured> => ({
  figures: {
    'from the fencing record to the next acknowledged write, ms': await failover(installed, cluster, newName('failover')),
  },
});

/** Starts a cluster, and sends loads that are not measured, because the runtimes of both brokers compile code at first. */
async function startWarm(name: BrokerName): Promise<MeasuredCluster> {
  const cluster = await new MeasuredCluster(name, jars, join(folder, newName('cluster'))).prepare();
  const { bootstrap: address } = cluster;
  clusters.push(cluster);
  await cluster.timedStart();
  await onNewTopic(cluster, async (topic) => {
    await franzGo(installed, address, 'produce', { topic, size: SIZE, seconds });
    await franzGo(installed, address, 'paced', { topic, size: SIZE, seconds: 2 * seconds, pace: 2000 });
  });
  return cluster;
}

const started = new Map<BrokerName, Promise<MeasuredCluster>>();

function clusterOf(name: BrokerName): Promise<MeasuredCluster> {
  const cluster = started.get(name) ?? startWarm(name);
  started.set(name, cluster);
  return cluster;
}

/** Measures an idle new cluster, and how long its first consumer group takes to join. */
async function footprint(name: BrokerName): Promise<Measured> {
  const own = join(folder, newName('new'));
  const cluster = name === 'Blumfeld' ? await startByCommand(own) : await startNodes(name, own);
  try {
    await pause(IS_QUICK ? 0 : SETTLE_MS);
    const idleMb = cluster.residentMb();
    const before = cluster.cpuSeconds();
    await pause(REST_MS);
    const restingMs = ((cluster.cpuSeconds() - before) * 1e6) / REST_MS;
    const topic = 'first';
    await franzGo(installed, cluster.address, 'create', { topic, partitions: 1, replicas: 3 });
    const { ms = Number.NaN } = await franzGo(installed, cluster.address, 'group', { topic });
    const figures = {
      'start to the first response, ms': cluster.startMs,
      'idle memory, MB': idleMb,
      'idle CPU, ms/s': restingMs,
      'the first group reads a record, ms': ms,
    };
    return { figures };
  } finally {
    await cluster.stop();
    remove(own);
  }
}

async function startNodes(name: BrokerName, own: string): Promise<NewCluster> {
  const nodes = await new MeasuredCluster(name, jars, own, true).prepare();
  try {
    return {
      address: nodes.bootstrap,
      startMs: await nodes.timedStart(),
      cpuSeconds: () => nodes.cpuSeconds(),
      residentMb: () => nodes.residentMb(),
      stop: () => nodes.end(),
    };
  } catch (error) {
    await nodes.end();
    throw error;
  }
}

async function measure(load: string, run: (cluster: MeasuredCluster) => Promise<Measured>): Promise<void> {
  for (const round of ROUNDS)
    for (const name of inTurn(round, BOTH)) await journal.measure(load, name, async () => run(await clusterOf(name)));
}

try {
  for (const round of ROUNDS)
    for (const name of inTurn(round, BOTH)) await journal.measure('new cluster', name, () => footprint(name));
  await measure(GO_WRITES, goWrites);
  await measure('Java produce 1 KiB, acks=all', javaWrites);
  await measure('franz-go paced at half the rate of the slower cluster', pacedWrites);
  await measure('catch-up of an empty replica', catchUp);
  for (const cluster of clusters)
    await journal.measure('after the loads', cluster.name, () =>
      Promise.resolve({ figures: { 'memory, MB': cluster.residentMb() } }),
    );
  // A failover restarts a broker, which then has neither compiled code nor its memory.
  await measure('failover', fails);
} finally {
  for (const cluster of clusters) await cluster.end();
  remove(folder);
}
journal.end();
