/**
 * Runs the loads of the part `single` against all brokers in alternation.
 * `node build/compat/bench/main.js BROKER-JARS TOOL-JARS FRANZ-GO LIBRDKAFKA KFAKE`
 */
import { availableParallelism } from 'node:os';
import { join } from 'node:path';
import { temporaryFolder } from '../temporary-folder.ts';
import { pause } from '../until.ts';
import { type Benched, type BenchedBroker, ownCpuSeconds, remove, startBare, startKfake, startNew } from './brokers.ts';
import { type Figures, franzGo, type Installed } from './clients.ts';
import { Journal, watchOthers } from './journal.ts';
import { type Filled, type Load, LOADS } from './loads.ts';
import { withMemoryAtHand } from './memory.ts';
import { inTurn, ROUNDS, scaled, SECONDS } from './options.ts';
import type { Measured } from './samples.ts';
import { measureStorage } from './storage.ts';

const BROKERS = ['Apache Kafka', 'Blumfeld', 'kfake'] as const;
type Kept = (typeof BROKERS)[number];

const SETTLE_MS = 2000;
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
let nameCount = 0;

const newName = (prefix: string): string => `${prefix}-${++nameCount}`;
const start = (name: Kept): Promise<BenchedBroker> =>
  name === 'kfake' ? startKfake(kfake) : startNew(join(folder, newName('broker')), name, jars);

/** Starts the broker for its first load, and again if it has crashed. */
async function brokerOf(name: Kept): Promise<BenchedBroker> {
  const known = running.get(name)?.broker;
  if (known?.isRunning() === true) return known;
  if (known !== undefined) journal.say(`${name} has crashed, and starts again`);
  const broker = await start(name);
  running.set(name, { broker, filled: new Set() });
  return broker;
}

/** Measures a load, and the CPU time that the broker and the client use for it. */
async function sampled(
  broker: BenchedBroker,
  load: Pick<Load, 'client' | 'unit'>,
  run: () => Promise<Figures>,
): Promise<Measured> {
  const all = [...new Set([broker, ...[...running.values()].map((one) => one.broker)])].filter((one) => one.isRunning());
  const others = watchOthers(() => all.reduce((sum, one) => sum + one.cpuSeconds(), 0));
  const before = { broker: broker.cpuSeconds(), client: ownCpuSeconds() };
  const { rate, p50, p99, part, records } = await run();
  const cpuUs = ((broker.cpuSeconds() - before.broker) / records) * 1e6;
  const mostRate = (availableParallelism() * records) / (ownCpuSeconds() - before.client);
  const figures = {
    ...(rate !== undefined && { [`rate, ${load.unit ?? 'records'}/s`]: rate }),
    ...(p50 !== undefined && { 'p50, ms': p50 }),
    ...(p99 !== undefined && { 'p99, ms': p99 }),
    ...(part !== undefined && { 'fraction of the plain rate': part }),
    'CPU, µs/record': cpuUs,
  };
  // The CPU time of Java and Node.js includes their compilers.
  const hasLimit = isCompiled(load) && load.unit === undefined && part === undefined;
  return { figures, othersShare: others(), ...(hasLimit && { mostRate }) };
}

const isCompiled = ({ client }: Pick<Load, 'client'>): boolean => client === 'franz-go' || client === 'librdkafka';

async function onNewTopic(load: Load, broker: BenchedBroker): Promise<Measured> {
  const { address, name, dataDir } = broker;
  const { partitions = 1, reservedMb } = load;
  const topic = newName('load');
  const configs = name === 'kfake' ? `retention.bytes=${KFAKE_BYTES / partitions}` : '';
  await franzGo(installed, address, 'create', { topic, partitions, configs });
  const run = (): Promise<Measured> => sampled(broker, load, () => load.run({ installed, address, topic }));
  try {
    if (reservedMb === undefined || dataDir === undefined) return await run();
    return await withMemoryAtHand(installed, SECONDS + 1, run, scaled(reservedMb));
  } finally {
    if (broker.isRunning()) await franzGo(installed, address, 'delete', { topic });
  }
}

async function onFilledTopic(load: Load, { size, records, from }: Filled, name: Kept): Promise<Measured> {
  const broker = await brokerOf(name);
  const { address, dataDir } = broker;
  const topic = `filled-${size}`;
  const filled = running.get(name)?.filled;
  if (filled?.has(topic) !== true) {
    await franzGo(installed, address, 'create', { topic, partitions: 1 });
    await franzGo(installed, address, 'fill', { topic, size, records });
    // Both runtimes compile the code for fetches during this pass.
    await franzGo(installed, address, 'consume', { topic, records });
    filled?.add(topic);
  }
  if (dataDir !== undefined)
    await franzGo(installed, address, from === 'disk' ? 'evict' : 'cache', { folder: join(dataDir, `${topic}-0`) });
  return sampled(broker, load, () => load.run({ installed, address, topic }));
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

type Flags = Readonly<Record<string, string | number>>;

/** Creates 1,000 partitions in this number of topics, runs `use`, and deletes them. */
async function withPartitions<T>(
  { address, dataDir = '' }: BenchedBroker,
  topics: number,
  use: (flags: Flags) => Promise<T>,
): Promise<{ readonly used: T; readonly times: Measured['figures'] }> {
  const flags = { topic: newName('many'), topics: scaled(topics), partitions: 1000 / topics, folder: dataDir };
  const { ms: createMs = Number.NaN, replyMs = Number.NaN } = await franzGo(installed, address, 'createMany', flags);
  const used = await use(flags);
  const { ms: deleteMs = Number.NaN } = await franzGo(installed, address, 'deleteMany', flags);
  return {
    used,
    times: { 'time to the reply to CreateTopics, ms': replyMs, 'time to create, ms': createMs, 'time to delete, ms': deleteMs },
  };
}

/** The load that writes comes first, because its creation and deletion warm up the brokers for the one that measures them. */
async function measurePartitions(round: number): Promise<void> {
  for (const name of inTurn(round, BROKERS))
    await journal.measure(WRITING_TO_PARTITIONS, name, async () => {
      const broker = await brokerOf(name);
      const { used } = await withPartitions(broker, 10, (flags) =>
        sampled(broker, { client: 'franz-go' }, () =>
          franzGo(installed, broker.address, 'many', { ...flags, size: 100, seconds: SECONDS }),
        ),
      );
      return used;
    });
  for (const name of inTurn(round, BROKERS))
    await journal.measure(PARTITIONS, name, async () => {
      const { times } = await withPartitions(await brokerOf(name), 100, () => Promise.resolve());
      return { figures: times };
    });
}

async function measureEmpty(name: Kept, hasMemory: boolean): Promise<Measured> {
  const broker = await start(name);
  try {
    if (hasMemory) await pause(SETTLE_MS);
    return {
      figures: {
        'start to the first Metadata response, ms': broker.startMs,
        ...(hasMemory && { 'idle memory, MB': broker.residentMb() }),
      },
    };
  } finally {
    await broker.kill();
  }
}

try {
  for (const round of ROUNDS) {
    for (const name of inTurn(round, BROKERS)) {
      const starts = name === 'Apache Kafka' ? 1 : scaled(SHORT_STARTS);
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
