/**
 * Measures what consumer groups (KIP-848) cost, and how long it takes to load a million committed offsets, in comparison with
 * Apache Kafka.
 * `node build/compat/bench/groups.js BROKER-JARS`
 */
import { execFileSync } from 'node:child_process';
import { join } from 'node:path';
import { ErrorCode } from '../../src/wire/generated/errors.ts';
import { address, PlainClient } from '../../test/support/plain-client.ts';
import { type BrokerName, newDirectory } from '../brokers.ts';
import { temporaryFolder } from '../temporary-folder.ts';
import { until } from '../until.ts';
import { type BenchedBroker, BOTH, remove, startIn } from './brokers.ts';
import { Members } from './groups-members.ts';
import { Journal, watchOthers } from './journal.ts';
import { inTurn, ROUNDS, scaled } from './options.ts';
import type { Measured } from './samples.ts';

const ASSIGNMENT_INTERVAL_MS = 1000;
const SETTINGS = [
  `group.consumer.assignment.interval.ms=${ASSIGNMENT_INTERVAL_MS}`,
  'offsets.topic.num.partitions=5',
  'log.retention.ms=-1',
];
const CONNECTIONS = 250;
const INTERVAL_MS = 5000;
const RATE = 2000;
const WARM_SECONDS = scaled(4);
const SECONDS = scaled(6);
const TOPIC = { name: 'shared', partitions: scaled(1000) };
/** These groups have a million committed offsets: one for each group and partition. */
const OFFSETS = { groups: scaled(10_000), topic: 'read', partitions: 100 };
const PATIENCE_MS = 120_000;

const [jars = ''] = process.argv.slice(2);
const journal = new Journal('groups');
const folder = temporaryFolder('bench-groups');

const clientOf = (broker: BenchedBroker): PlainClient => new PlainClient(address(broker.address), PATIENCE_MS);

async function createTopic(client: PlainClient, name: string, partitions: number): Promise<void> {
  const topic = { name, numPartitions: partitions, replicationFactor: 1, assignments: [], configs: [] };
  const { topics } = await client.call('createTopics', { topics: [topic], timeoutMs: 60_000, validateOnly: false }, 7, 'bench');
  if (topics[0]?.errorCode !== ErrorCode.NONE) throw new Error(`topic ${name} was not created: ${topics[0]?.errorMessage}`);
}

/** Fetches the committed offsets of a group. Retries until the coordinator responds without an error. */
async function fetched(client: PlainClient, groupId: string): Promise<number> {
  const group = { groupId, memberId: null, memberEpoch: -1, topics: [{ name: OFFSETS.topic, partitionIndexes: [0] }] };
  const ask = async () => (await client.call('offsetFetch', { groups: [group], requireStable: false }, 9, 'bench')).groups[0];
  const answer = await until(`the offsets of ${groupId}`, ask, ({ errorCode }) => errorCode === ErrorCode.NONE, PATIENCE_MS);
  return Number(answer.topics[0]?.partitions[0]?.committedOffset ?? -1);
}

/** Starts a broker in a new directory. Returns when it has these topics, and its coordinator responds. */
async function startWith(own: string, name: BrokerName, topics: Readonly<Record<string, number>>): Promise<BenchedBroker> {
  const broker = await startIn(await newDirectory(own, SETTINGS), name, jars);
  const client = clientOf(broker);
  try {
    for (const [topic, partitions] of Object.entries(topics)) await createTopic(client, topic, partitions);
    await client.call('findCoordinator', { key: '', keyType: 0, coordinatorKeys: ['g'] }, 4, 'bench');
    await fetched(client, 'g');
    return broker;
  } catch (error) {
    await broker.kill();
    throw error;
  } finally {
    client.close();
  }
}

type Figures = Measured['figures'];

/** Lets the members of a new group join, and runs `use` when each has its share. */
async function withMembers(
  broker: BenchedBroker,
  { groupId, count, intervalMs }: { readonly groupId: string; readonly count: number; readonly intervalMs: number },
  use: (members: Members) => Figures | Promise<Figures>,
): Promise<Measured> {
  const others = watchOthers(() => broker.cpuSeconds());
  const members = await Members.connect(address(broker.address).port, CONNECTIONS, intervalMs);
  try {
    await members.settle({ groupId, members: scaled(count), topics: [TOPIC.name], partitions: TOPIC.partitions });
    return { figures: await use(members), othersShare: others() };
  } finally {
    members.close();
  }
}

function joining(broker: BenchedBroker, groupId: string): Promise<Measured> {
  const before = broker.cpuSeconds();
  return withMembers(broker, { groupId, count: 200, intervalMs: INTERVAL_MS }, ({ heartbeats }) => ({
    heartbeats,
    'CPU, ms': (broker.cpuSeconds() - before) * 1000,
  }));
}

function steady(broker: BenchedBroker, count: number): Promise<Measured> {
  // The time until these members have their shares is not measured, so they send heartbeats as often as it helps.
  const intervalMs = Math.max(ASSIGNMENT_INTERVAL_MS, (count * 1000) / RATE);
  return withMembers(broker, { groupId: `steady-${count}`, count, intervalMs }, async (members) => {
    await members.keepAlive(RATE, WARM_SECONDS);
    const before = broker.cpuSeconds();
    const answered = await members.keepAlive(RATE, SECONDS);
    return { 'CPU, µs/heartbeat': ((broker.cpuSeconds() - before) / answered) * 1e6 };
  });
}

const MEMBER_LOADS: Readonly<Record<string, (broker: BenchedBroker) => Promise<Measured>>> = {
  '200 members share 1,000 partitions, in a new process': (broker) => joining(broker, 'first'),
  '200 members share 1,000 partitions, once more': (broker) => joining(broker, 'second'),
  'heartbeats without news, 500 members': (broker) => steady(broker, 500),
  'heartbeats without news, 5,000 members': (broker) => steady(broker, 5000),
};

async function measureMembers(name: BrokerName): Promise<void> {
  const own = join(folder, 'members');
  let broker: BenchedBroker | undefined;
  for (const [load, run] of Object.entries(MEMBER_LOADS))
    await journal.measure(load, name, async () =>
      run((broker ??= await startWith(own, name, { [TOPIC.name]: TOPIC.partitions, [OFFSETS.topic]: 1 }))),
    );
  await broker?.kill();
  remove(own);
}

/** Returns a data directory with the offsets. Apache Kafka writes them once, and both brokers start with copies. */
async function writeOffsets(): Promise<string> {
  const own = join(folder, 'offsets');
  const broker = await startWith(own, 'Apache Kafka', { [OFFSETS.topic]: OFFSETS.partitions });
  const clients = Array.from({ length: 4 }, () => clientOf(broker));
  try {
    const partitions = Array.from({ length: OFFSETS.partitions }, (_, partitionIndex) => {
      return { partitionIndex, committedOffset: BigInt(partitionIndex + 1), committedLeaderEpoch: -1, committedMetadata: '' };
    });
    const topics = [{ name: OFFSETS.topic, partitions }];
    const own = { generationIdOrMemberEpoch: -1, memberId: '', groupInstanceId: null, topics };
    const commit = async (client: PlainClient, from: number): Promise<void> => {
      for (let group = from; group < OFFSETS.groups; group += clients.length) {
        const answer = await client.call('offsetCommit', { groupId: `group-${group}`, ...own }, 9, 'bench');
        const error = answer.topics[0]?.partitions[0]?.errorCode;
        if (error !== ErrorCode.NONE) throw new Error(`a commit returned error ${error}`);
      }
    };
    await Promise.all(clients.map(commit));
  } finally {
    for (const client of clients) client.close();
    await broker.stop();
  }
  return join(own, 'data');
}

async function loadOffsets(name: BrokerName, written: string): Promise<Measured> {
  const directory = await newDirectory(join(folder, 'copy'), SETTINGS);
  let broker: BenchedBroker | undefined;
  let client: PlainClient | undefined;
  try {
    execFileSync('cp', ['-a', written, directory.folder]);
    // Otherwise, the broker's own syncs would wait for the copy.
    execFileSync('sync', ['-f', directory.folder]);
    const others = watchOthers(() => broker?.cpuSeconds() ?? 0);
    const begun = performance.now();
    broker = await startIn(directory, name, jars);
    client = clientOf(broker);
    // These 50 groups are spread over all partitions of __consumer_offsets, so all partitions must be loaded.
    for (let group = 0; group < 50; group++) {
      const offset = await fetched(client, `group-${OFFSETS.groups - 1 - group}`);
      if (offset !== 1) throw new Error(`${name} has offset ${offset} for group ${group}`);
    }
    const ms = performance.now() - begun;
    const figures = {
      'from the start of the process, ms': ms,
      'from the first Metadata response, ms': ms - broker.startMs,
      'CPU since the start, ms': broker.cpuSeconds() * 1000,
    };
    return { figures, othersShare: others() };
  } finally {
    client?.close();
    await broker?.kill();
    remove(directory.folder);
  }
}

try {
  let written: Promise<string> | undefined;
  for (const round of ROUNDS) {
    journal.say(`round ${round} of ${ROUNDS.length}`);
    for (const name of inTurn(round, BOTH))
      await journal.measure('a million committed offsets', name, async () =>
        loadOffsets(name, await (written ??= writeOffsets())),
      );
    for (const name of inTurn(round, BOTH)) await measureMembers(name);
  }
} finally {
  remove(folder);
}
journal.end();
