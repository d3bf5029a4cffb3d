/**
 * Runs the loads of the part `single` against all brokers in alternation.
 * `node build/compat/bench/main.js BROKER-JARS TOOL-JARS FRANZ-GO LIBRDKAFKA KFAKE`
 */
import { join } from 'node:path';
import { temporaryFolder } from '../temporary-folder.ts';
import { pause } from '../until.ts';
import { type Benched, type BenchedBroker, createTunedContender, remove, startBare, startKfake, startNew } from './brokers.ts';
import { franzGo, type Installed } from './clients.ts';
import { Journal } from './journal.ts';
import { type Filled, type Load, LOADS } from './loads.ts';
import { emptyFigures, fillTopic, isCompiled, newName, sampled, SETTLE_MS, withPartitions } from './measures.ts';
import { withMemoryAtHand } from './memory.ts';
import { inTurn, ROUNDS, scaled, SECONDS } from './options.ts';
import type { Measured } from './samples.ts';
import { measureStorage } from './storage.ts';
import { TUNED } from './tunings.ts';

const BROKERS = ['Apache Kafka', 'Blumfeld', 'kfake'] as const;
type Kept = (typeof BROKERS)[number];

/** Startups of less than a second vary more, and cost nothing to repeat. */
const SHORT_STARTS = 3;
/** kfake has all records in memory, so it keeps only this many bytes of a topic that a load writes. */
const KFAKE_BYTES = 256e6;
const EMPTY = 'empty broker';
const PARTITIONS = '1,000 partitions';
const WRITING_TO_PARTITIONS = 'franz-go writes 100 B to 1,000 partitions';

const [jars = '', tools = '', franzGoPath = '', librdkafka = '', kfake = ''] = process.argv.slice(2);
const installed: Installed = { tools, franzGo: franzGoPath, librdkafka };
const journal = new Journal('single');
const folder = temporaryFolder('bench');
/** The brokers that run during all rounds, and the topics that have been filled in each. */
const running = new Map<Kept, { readonly broker: BenchedBroker; readonly filled: Set<string> }>();

function start(name: Kept | typeof TUNED): Promise<BenchedBroker> {
  if (name === 'kfake') return startKfake(kfake);

  const brokerFolder = join(folder, newName('broker'));
  if (name !== TUNED) return startNew(brokerFolder, name, jars);
  return startNew(brokerFolder, 'Apache Kafka', jars, { tuning: createTunedContender('small', jars).tuning });
}

/** Starts the broker for its first load, and again if it has crashed. */
async function brokerOf(name: Kept): Promise<BenchedBroker> {
  const known = running.get(name)?.broker;
  if (known?.isRunning() === true) return known;
  if (known !== undefined) journal.say(`${name} has crashed, and starts again`);
  const broker = await start(name);
  running.set(name, { broker, filled: new Set() });
  return broker;
}

const runningBrokers = (): BenchedBroker[] => [...running.values()].map(({ broker }) => broker);

async function onNewTopic(load: Load, broker: BenchedBroker): Promise<Measured> {
  const { address, name, dataDir } = broker;
  const { partitions = 1, reservedMb } = load;
  const topic = newName('load');
  const configs = name === 'kfake' ? `retention.bytes=${KFAKE_BYTES / partitions}` : '';
  await franzGo(installed, address, 'create', { topic, partitions, configs });
  const run = (): Promise<Measured> => sampled(broker, runningBrokers(), load, () => load.run({ installed, address, topic }));
  try {
    if (reservedMb === undefined || dataDir === undefined) return await run();
    return await withMemoryAtHand(installed, SECONDS + 1, run, scaled(reservedMb));
  } finally {
    if (broker.isRunning()) await franzGo(installed, address, 'delete', { topic });
  }
}

async function onFilledTopic(load: Load, reads: Filled, name: Kept): Promise<Measured> {
  const { size, from } = reads;
  const broker = await brokerOf(name);
  const { address, dataDir } = broker;
  const topic = `filled-${size}`;
  const filled = running.get(name)?.filled;
  if (filled?.has(topic) !== true) {
    journal.say(await fillTopic(installed, broker, topic, reads));
    filled?.add(topic);
  }
  if (dataDir !== undefined)
    await franzGo(installed, address, from === 'disk' ? 'evict' : 'cache', { folder: join(dataDir, `${topic}-0`) });
  return sampled(broker, runningBrokers(), load, () => load.run({ installed, address, topic }));
}

async function onBare(load: Load): Promise<Measured> {
  const broker = await startBare(installed.franzGo, load.bare === 'keeps');
  try {
    return await onNewTopic(load, broker);
  } finally {
    await broker.kill();
  }
}

/** kfake has no files. With Java and kafkajs, the client is its limit, so one round is enough. */
const suits = (load: Load, name: Benched, round: number): boolean =>
  name !== 'kfake' || (load.reads?.from !== 'disk' && (round === 1 || isCompiled(load)));

async function measureLoad(load: Load, round: number): Promise<void> {
  const { reads } = load;
  for (const name of inTurn(round, BROKERS).filter((one) => suits(load, one, round)))
    await journal.measure(load.name, name, async () =>
      reads === undefined ? onNewTopic(load, await brokerOf(name)) : onFilledTopic(load, reads, name),
    );
  if (load.bare !== undefined && round === 1) await journal.measure(load.name, 'bare broker', () => onBare(load));
}

/** The load that writes comes first, because its creation and deletion warm up the brokers for the one that measures them. */
async function measurePartitions(round: number): Promise<void> {
  for (const name of inTurn(round, BROKERS))
    await journal.measure(WRITING_TO_PARTITIONS, name, async () => {
      const broker = await brokerOf(name);
      const { used } = await withPartitions(installed, broker, 10, (flags) =>
        sampled(broker, runningBrokers(), { client: 'franz-go' }, () =>
          franzGo(installed, broker.address, 'many', { ...flags, size: 100, seconds: SECONDS }),
        ),
      );
      return used;
    });
  for (const name of inTurn(round, BROKERS))
    await journal.measure(PARTITIONS, name, async () => {
      const { times } = await withPartitions(installed, await brokerOf(name), 100, () => Promise.resolve());
      return { figures: times };
    });
}

async function measureEmpty(name: Kept | typeof TUNED, hasMemory: boolean): Promise<Measured> {
  const broker = await start(name);
  try {
    return { figures: await emptyFigures(broker, hasMemory) };
  } finally {
    await broker.kill();
  }
}

try {
  for (const round of ROUNDS) {
    for (const name of inTurn(round, [TUNED, ...BROKERS] as const)) {
      const starts = name === 'Apache Kafka' || name === TUNED ? 1 : scaled(SHORT_STARTS);
      for (let i = 0; i < starts; i++) await journal.measure(EMPTY, name, () => measureEmpty(name, i === 0));
    }
  }
  for (const round of ROUNDS) {
    journal.say(`round ${round} of ${ROUNDS.length}`);
    for (const load of LOADS) await measureLoad(load, round);
    await measurePartitions(round);
  }
  // The memory of kfake consists of the records.
  for (const [name, { broker }] of [...running].filter(([one]) => one !== 'kfake'))
    await journal.measure('after the loads', name, async () => {
      await pause(SETTLE_MS);
      return { figures: { 'memory, MB': broker.residentMb() } };
    });
} finally {
  for (const { broker } of running.values()) await broker.kill();
  remove(folder);
}
await measureStorage(journal, installed, jars);
journal.end();
