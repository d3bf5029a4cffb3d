/** Takes the figures of a single broker, for the parts `single` and `tuned`. */
import { availableParallelism } from 'node:os';
import { pause } from '../until.ts';
import { type BenchedBroker, ownCpuSeconds } from './brokers.ts';
import { type Figures, franzGo, type Installed } from './clients.ts';
import { watchOthers } from './journal.ts';
import type { Filled, Load } from './loads.ts';
import { scaled } from './options.ts';
import type { Measured } from './samples.ts';
import { warmUp } from './warm-up.ts';

export const SETTLE_MS = 2000;

let nameCount = 0;

export const newName = (prefix: string): string => `${prefix}-${++nameCount}`;

/** Measures a load, and the CPU time that the broker and the client use for it. */
export async function sampled(
  broker: BenchedBroker,
  running: readonly BenchedBroker[],
  load: Pick<Load, 'client' | 'unit'>,
  run: () => Promise<Figures>,
): Promise<Measured> {
  const all = [...new Set([broker, ...running])].filter((one) => one.isRunning());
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

export const isCompiled = ({ client }: Pick<Load, 'client'>): boolean => client === 'franz-go' || client === 'librdkafka';

/** Creates a topic for consumers, and reads it until the broker is warm. Returns a sentence about that. */
export async function fillTopic(
  installed: Installed,
  broker: BenchedBroker,
  topic: string,
  { size, records }: Filled,
): Promise<string> {
  const { address } = broker;
  await franzGo(installed, address, 'create', { topic, partitions: 1 });
  await franzGo(installed, address, 'fill', { topic, size, records });
  return warmUp(broker, () => franzGo(installed, address, 'consume', { topic, records }));
}

type Flags = Readonly<Record<string, string | number>>;

/** Creates 1,000 partitions in this number of topics, runs `use`, and deletes them. */
export async function withPartitions<T>(
  installed: Installed,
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

export async function emptyFigures(broker: BenchedBroker, hasMemory: boolean): Promise<Measured['figures']> {
  if (hasMemory) await pause(SETTLE_MS);
  return {
    'start to the first Metadata response, ms': broker.startMs,
    ...(hasMemory && { 'idle memory, MB': broker.residentMb() }),
  };
}
