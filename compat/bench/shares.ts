/**
 * Measures how many records per second a share group can read and acknowledge, in comparison with Apache Kafka.
 * `node build/compat/bench/shares.js BROKER-JARS TOOL-JARS`
 */
import { join } from 'node:path';
import { address, PlainClient } from '../../test/support/plain-client.ts';
import { java } from '../apache-kafka/java.ts';
import { type BrokerName, newDirectory } from '../brokers.ts';
import { temporaryFolder } from '../temporary-folder.ts';
import { type BenchedBroker, BOTH, remove, startIn } from './brokers.ts';
import { Journal, watchOthers } from './journal.ts';
import { inTurn, ROUNDS, scaled } from './options.ts';
import type { Measured } from './samples.ts';

const LOAD = 'a share consumer reads 300,000 records of 100 B';
const TOPIC = 'shared';
const PARTITIONS = 6;
const RECORDS = scaled(300_000);
const RECORD_BYTES = 100;
const TOOLS = 'org.apache.kafka.tools';
/** The type of group configs in IncrementalAlterConfigs. */
const GROUP = 32;
const WARM_UP = 'warm-up';

const [brokerJars = '', toolJars = ''] = process.argv.slice(2);
const journal = new Journal('shares');
const folder = temporaryFolder('bench-shares');
/** The brokers run during all rounds. */
const running = new Map<BrokerName, BenchedBroker>();

const groupOf = (round: number): string => `round-${round}`;

async function tool(main: string, args: readonly string[]): Promise<string> {
  const { code, stdout, stderr } = await java(toolJars, `${TOOLS}.${main}`, args);
  if (code !== 0) throw new Error(`${main} ended with ${code}: ${stderr}${stdout.toString()}`);
  return stdout.toString();
}

/** Creates a topic with records, and groups that start at the beginning of the topic. */
async function prepare(broker: BenchedBroker, groups: readonly string[]): Promise<void> {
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
  await tool('ProducerPerformance', ['--bootstrap-server', broker.address, '--topic', TOPIC, ...size]);
}

async function read(broker: BenchedBroker, group: string): Promise<Measured> {
  const others = watchOthers(() => [...running.values()].reduce((sum, one) => sum + one.cpuSeconds(), 0));
  const before = broker.cpuSeconds();
  const args = ['--bootstrap-server', broker.address, '--topic', TOPIC, '--group', group, '--num-records', String(RECORDS)];
  const told = await tool('ShareConsumerPerformance', [...args, '--hide-header', '--timeout', '30000']);
  const [rate = 0, records = 0] = told.trim().split('\n').at(-1)?.split(',').slice(4).map(Number) ?? [];
  if (!(rate > 0 && records >= RECORDS)) throw new Error(`ShareConsumerPerformance says: ${told}`);
  const figures = { 'rate, records/s': rate, 'CPU, µs/record': ((broker.cpuSeconds() - before) / RECORDS) * 1e6 };
  return { figures, othersShare: others() };
}

async function warmBroker(name: BrokerName): Promise<BenchedBroker> {
  const broker = await startIn(await newDirectory(join(folder, name)), name, brokerJars);
  running.set(name, broker);
  await prepare(broker, [WARM_UP, ...ROUNDS.map(groupOf)]);
  await read(broker, WARM_UP);
  return broker;
}

try {
  for (const round of ROUNDS)
    for (const name of inTurn(round, BOTH))
      await journal.measure(LOAD, name, async () => read(running.get(name) ?? (await warmBroker(name)), groupOf(round)));
} finally {
  for (const broker of running.values()) await broker.kill();
  remove(folder);
}
journal.end();
