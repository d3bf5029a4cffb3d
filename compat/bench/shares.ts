/**
 * Measures how many records per second a share group can read and acknowledge, in comparison with Apache Kafka. Prints the
 * results as they arrive, and writes a table to compat/bench/SHARES.md.
 * `node build/compat/bench/shares.js BROKER-JARS TOOL-JARS`
 * ROUNDS=1 runs one round instead of three, and writes no file.
 */
import { writeFileSync } from 'node:fs';
import { availableParallelism } from 'node:os';
import { join } from 'node:path';
import { address, PlainClient } from '../../test/support/plain-client.ts';
import { java } from '../apache-kafka/java.ts';
import { type Broker, type BrokerName, newDirectory, startApacheKafka, startBlumfeld } from '../brokers.ts';
import { removeFolder, temporaryFolder } from '../temporary-folder.ts';
import { cpuSecondsOf } from './brokers.ts';
import { aboutCells, number, spread, verdict } from './report.ts';
import { median } from './samples.ts';

const RESULTS = 'compat/bench/SHARES.md';
const KINDS: readonly BrokerName[] = ['Apache Kafka', 'Blumfeld'];
const TOPIC = 'shared';
const PARTITIONS = 6;
const RECORDS = 300_000;
const RECORD_BYTES = 100;
const TOOLS = 'org.apache.kafka.tools';
/** The type of group configs in IncrementalAlterConfigs. */
const GROUP = 32;
const RATE = 'records a second';
const CPU = "CPU of the broker's process, µs a record";

const figures = new Map<string, Map<BrokerName, number[]>>([
  [RATE, new Map()],
  [CPU, new Map()],
]);

function note(name: BrokerName, what: string, value: number): void {
  const of = figures.get(what);
  of?.set(name, [...(of.get(name) ?? []), value]);
  console.log(`${new Date().toISOString().slice(11, 19)} ${name}: ${what}: ${number(value)}`);
}

async function tool(jars: string, main: string, args: readonly string[]): Promise<string> {
  const { code, stdout, stderr } = await java(jars, `${TOOLS}.${main}`, args);
  if (code !== 0) throw new Error(`${main} ended with ${code}: ${stderr}${stdout.toString()}`);
  return stdout.toString();
}

/** Creates a topic with records, and groups that start at the beginning of the topic. */
async function prepare(broker: Broker, jars: string, groups: readonly string[]): Promise<void> {
  const client = new PlainClient(address(broker.address));
  try {
    const topic = { name: TOPIC, numPartitions: PARTITIONS, replicationFactor: 1, assignments: [], configs: [] };
    await client.call('createTopics', { topics: [topic], timeoutMs: 60_000 }, 7, 'bench');
    const configs = [{ name: 'share.auto.offset.reset', configOperation: 0, value: 'earliest' }];
    const resources = groups.map((resourceName) => ({ resourceType: GROUP, resourceName, configs }));
    await client.call('incrementalAlterConfigs', { resources, validateOnly: false }, 1, 'bench');
  } finally {
    client.close();
  }
  const size = ['--num-records', String(RECORDS), '--record-size', String(RECORD_BYTES), '--throughput', '-1'];
  await tool(jars, 'ProducerPerformance', ['--bootstrap-server', broker.address, '--topic', TOPIC, ...size]);
}

/** Runs two groups, and measures only the second one, because both brokers are then warmed up. */
async function measure(name: BrokerName, folder: string, brokerJars: string, toolJars: string): Promise<void> {
  const directory = await newDirectory(folder);
  const broker = await (name === 'Blumfeld'
    ? startBlumfeld(directory)
    : startApacheKafka(directory, brokerJars, { isServer: true }));
  const groups = ['first', 'second'];
  try {
    await prepare(broker, toolJars, groups);
    for (const group of groups) {
      const before = cpuSecondsOf(broker.pid);
      const args = ['--bootstrap-server', broker.address, '--topic', TOPIC, '--group', group, '--num-records', String(RECORDS)];
      const told = await tool(toolJars, 'ShareConsumerPerformance', [...args, '--hide-header', '--timeout', '100000']);
      const rate = Number(told.trim().split('\n').at(-1)?.split(',')[4]);
      if (!(rate > 0)) throw new Error(`ShareConsumerPerformance says: ${told}`);
      if (group !== groups.at(-1)) continue;
      note(name, RATE, rate);
      note(name, CPU, ((cpuSecondsOf(broker.pid) - before) / RECORDS) * 1e6);
    }
  } finally {
    await broker.stop();
  }
}

function row(what: string, of: ReadonlyMap<BrokerName, number[]>): string {
  const [kafka, ours] = [of.get('Apache Kafka') ?? [], of.get('Blumfeld') ?? []];
  const ratio = (median(ours) ?? Number.NaN) / (median(kafka) ?? Number.NaN);
  const judged = what === RATE ? verdict(ratio, undefined, 1.2, true) : verdict(ratio, undefined, 0.6, false);
  return `| ${what} | ${spread(kafka)} | ${spread(ours)} | **${ratio.toFixed(2)}** | ${judged} |`;
}

const [brokerJars = '', toolJars = ''] = process.argv.slice(2);
const rounds = Number(process.env['ROUNDS'] ?? '3');
const begun = new Date();
const folder = temporaryFolder('bench-shares');
try {
  for (let round = 1; round <= rounds; round++)
    for (const name of round % 2 === 0 ? KINDS : KINDS.toReversed())
      await measure(name, join(folder, `${name} ${round}`), brokerJars, toolJars);
} finally {
  removeFolder(folder);
}
const text = [
  '# What share groups cost',
  '',
  `Written by \`compat/bench/run shares\` on ${begun.toISOString().slice(0, 16)}Z: ${rounds} round(s), one broker after another on one machine of ${availableParallelism()} cores that the client shares. ${aboutCells(rounds)}`,
  `One share consumer of Java (\`kafka-share-consumer-perf-test\`) reads and acknowledges ${RECORDS.toLocaleString('en-US')} records of ${RECORD_BYTES} bytes in ${PARTITIONS} partitions.`,
  '',
  '| figure | Apache Kafka | Blumfeld | ratio | wanted |',
  '|---|--:|--:|--:|---|',
  ...[...figures].map(([what, of]) => row(what, of)),
  '',
].join('\n');
console.log(text);
if (process.env['ROUNDS'] === undefined) writeFileSync(RESULTS, text);
