/**
 * Repeats the loads with the largest ratios, with Apache Kafka's defaults and with settings that favour it.
 * `node build/compat/bench/tuned.js BROKER-JARS FRANZ-GO`
 */
import { join } from 'node:path';
import { temporaryFolder } from '../temporary-folder.ts';
import { type BenchedBroker, type Contender, createTunedContender, remove, startNew, UNTUNED_BROKERS } from './brokers.ts';
import { franzGo } from './clients.ts';
import { fails, footprint, pacedWrites, warmUp } from './cluster-loads.ts';
import { Journal } from './journal.ts';
import { MeasuredCluster } from './measured-cluster.ts';
import { newName, sampled, withPartitions } from './measures.ts';
import { inTurn, ROUNDS, scaled, SECONDS } from './options.ts';
import type { Measured } from './samples.ts';
import { starts } from './storage.ts';
import type { TuningName } from './tunings.ts';

type Load = (broker: BenchedBroker, running: readonly BenchedBroker[]) => Promise<Measured>;

/** A failover is measured from the end of the session, so a short session only saves time. */
const SHORT_SESSION = ['broker.session.timeout.ms=4000', 'broker.heartbeat.interval.ms=1000'];

const [jars = '', franzGoPath = ''] = process.argv.slice(2);
const installed = { tools: '', franzGo: franzGoPath, librdkafka: '' };
const journal = new Journal('tuned');
const folder = temporaryFolder('bench');

const contenders = (tuningName: TuningName): Contender[] => [createTunedContender(tuningName, jars), ...UNTUNED_BROKERS];

const start = ({ name, tuning }: Contender): Promise<BenchedBroker> =>
  startNew(join(folder, newName('broker')), name, jars, { tuning });

async function newTopic({ address }: BenchedBroker): Promise<string> {
  const topic = newName('load');
  await franzGo(installed, address, 'create', { topic, partitions: 1 });
  return topic;
}

async function measureMemoryAfterWrites(contender: Contender): Promise<Measured> {
  const broker = await start(contender);
  try {
    await franzGo(installed, broker.address, 'fill', { topic: await newTopic(broker), size: 1024, records: scaled(600_000) });
    return { figures: { 'memory after 600,000 records of 1 KiB, MB': broker.residentMb() } };
  } finally {
    await broker.kill();
    if (broker.dataDir !== undefined) remove(broker.dataDir);
  }
}

const transactions: Load = async (broker, running) => {
  const flags = { topic: await newTopic(broker), seconds: SECONDS, size: 100, per: 1 };
  return sampled(broker, running, { client: 'franz-go', unit: 'transactions' }, () =>
    franzGo(installed, broker.address, 'transactions', flags),
  );
};

const partitions: Load = async (broker) => ({
  figures: (await withPartitions(installed, broker, 100, () => Promise.resolve())).times,
});

/** Runs the loads in alternation. Each broker runs each load once before it is measured. */
async function inWarmBrokers(tuningName: TuningName, loads: Readonly<Record<string, Load>>): Promise<void> {
  const running = new Map<string, BenchedBroker>();
  try {
    for (const [name, load] of Object.entries(loads))
      for (const round of ROUNDS)
        for (const contender of inTurn(round, contenders(tuningName)))
          await journal.measure(`${name} (${tuningName})`, contender.label, async () => {
            const broker = running.get(contender.label) ?? (await start(contender));
            running.set(contender.label, broker);
            if (round === 1) await load(broker, []);
            return load(broker, [...running.values()]);
          });
  } finally {
    for (const broker of running.values()) await broker.kill();
  }
}

/** Runs all rounds in one cluster, because the idle nodes of two others would disturb it. */
async function inWarmCluster({ label, name, tuning }: Contender): Promise<void> {
  const own = join(folder, newName('cluster'));
  const cluster = new MeasuredCluster(name, jars, own, {
    tuning: { ...tuning, settings: [...SHORT_SESSION, ...tuning.settings] },
  });
  const loads = {
    'cluster, 60,000 records of 1 KiB a second': () => pacedWrites({ installed, clusters: [cluster] }, cluster, scaled(60_000)),
    failover: () => fails(installed, cluster),
  };
  let warm: Promise<void> | undefined;
  try {
    for (const [load, run] of Object.entries(loads))
      for (const _ of ROUNDS)
        await journal.measure(`${load} (fast)`, label, async () => {
          await (warm ??= warmUp(installed, cluster));
          return run();
        });
  } finally {
    await cluster.end();
    remove(own);
  }
}

try {
  for (const one of contenders('small'))
    await journal.measure('new broker (small)', one.label, () => measureMemoryAfterWrites(one));
  await inWarmBrokers('back-off', { 'transactions of 1 record': transactions });
  await inWarmBrokers('fast', { 'transactions of 1 record': transactions, '1,000 partitions': partitions });
  await starts({ journal, installed, jars, folder }, 2000, contenders('fast'), ' (fast)');
  for (const one of contenders('small'))
    await journal.measure('new cluster (small)', one.label, () => footprint({ installed, jars, folder }, one));
  for (const one of contenders('fast')) await inWarmCluster(one);
} finally {
  remove(folder);
}
journal.end();
