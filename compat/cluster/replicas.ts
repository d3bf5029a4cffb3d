/** Steps about replicas: consumers that read from the closest replica, and throttled replication. */
import type { ApiName, ApiTypes } from '../../src/wire/generated/apis.ts';
import { ERROR_NAMES, ErrorCode } from '../../src/wire/generated/errors.ts';
import { buildBatch } from '../../src/wire/record-batch-builder.ts';
import { PlainClient } from '../../test/support/plain-client.ts';
import { java } from '../apache-kafka/java.ts';
import type { Nodes } from '../nodes.ts';
import type { PlayedStep } from './step.ts';

const TOPIC_CONFIG = 2;
const BROKER_CONFIG = 4;

/** Uses the current time, because the broker would delete older records during the run. */
const batchOf = (sizeInBytes: number): Buffer =>
  buildBatch({
    baseOffset: 0,
    partitionLeaderEpoch: -1,
    records: [{ key: null, value: Buffer.alloc(sizeInBytes, 'x'), timestamp: Date.now() }],
  });

async function ask<N extends ApiName>(
  nodes: Nodes,
  to: number,
  name: N,
  request: ApiTypes[N]['requestDraft'],
  version: number,
): Promise<ApiTypes[N]['response']> {
  const client = new PlainClient({ host: '127.0.0.1', port: nodes.portOf(to) }, 60_000);
  try {
    return await client.call(name, request, version, 'replicas');
  } finally {
    client.close();
  }
}

async function create(nodes: Nodes, name: string, brokerIds: readonly number[]): Promise<void> {
  const assignments = [{ partitionIndex: 0, brokerIds }];
  const topics = [{ name, numPartitions: -1, replicationFactor: -1, assignments, configs: [] }];
  const { topics: created } = await ask(nodes, 1, 'createTopics', { topics, timeoutMs: 30_000 }, 7);
  if (created[0]?.errorCode !== ErrorCode.NONE) throw new Error(`${name} was not created: ${created[0]?.errorMessage}`);
}

const remove = (nodes: Nodes, name: string) => ask(nodes, 1, 'deleteTopics', { topics: [{ name }], timeoutMs: 30_000 }, 6);

/** Produces a batch. Retries until the leader is ready. */
async function produce(nodes: Nodes, topic: string, records: Buffer): Promise<void> {
  const topicData = [{ name: topic, partitionData: [{ index: 0, records }] }];
  for (;;) {
    const answer = await ask(nodes, 1, 'produce', { acks: -1, timeoutMs: 30_000, topicData }, 9);
    const errorCode = answer.responses[0]?.partitionResponses[0]?.errorCode;
    if (errorCode === ErrorCode.NONE) return;
    if (errorCode !== ErrorCode.UNKNOWN_TOPIC_OR_PARTITION && errorCode !== ErrorCode.NOT_LEADER_OR_FOLLOWER)
      throw new Error(`${topic} cannot be written: ${errorCode}`);
  }
}

interface Asked {
  readonly to: number;
  readonly rackId?: string;
  readonly offset?: number;
  readonly epoch?: number;
  readonly version?: number;
  readonly maxWaitMs?: number;
}

async function fetched(nodes: Nodes, topic: string, asked: Asked) {
  const { to, rackId = '', offset = 0, epoch = -1, version = 12, maxWaitMs = 0 } = asked;
  const partitions = [{ partition: 0, currentLeaderEpoch: epoch, fetchOffset: offset, partitionMaxBytes: 1000 }];
  const request = { maxWaitMs, minBytes: 1, maxBytes: 1000, rackId, topics: [{ topic, partitions }], forgottenTopicsData: [] };
  const data = (await ask(nodes, to, 'fetch', request, version)).responses[0]?.partitions[0];
  if (data === undefined) throw new Error(`${topic} is not in the answer`);
  return data;
}

const ASKED: readonly Asked[] = [
  ...['rack-1', 'rack-2', 'rack-3', 'rack-9', ''].map((rackId) => ({ to: 1, rackId })),
  ...[1, 2, 99].map((offset) => ({ to: 1, rackId: 'rack-2', offset })),
  { to: 1, rackId: 'rack-2', epoch: 99 },
  { to: 1, rackId: 'rack-2', version: 11 },
  ...['rack-2', 'rack-3', ''].map((rackId) => ({ to: 2, rackId })),
  ...[1, 2, 99].map((offset) => ({ to: 2, rackId: 'rack-2', offset })),
  { to: 2, rackId: 'rack-2', epoch: 0 },
  { to: 2, rackId: 'rack-2', epoch: 99 },
  { to: 2, rackId: 'rack-2', version: 11 },
  { to: 2, version: 10 },
];

async function nearest(nodes: Nodes): Promise<readonly string[]> {
  await create(nodes, 'near', [1, 2, 3]);
  await produce(nodes, 'near', batchOf(10));
  await produce(nodes, 'near', batchOf(10));
  // Followers learn about the new high watermark only with their next fetch, so this repeats the request.
  for (const to of [2, 3]) while ((await fetched(nodes, 'near', { to, offset: 1 })).highWatermark < 2n);
  const lines: string[] = [];
  for (const asked of ASKED) {
    const { errorCode, records, ...data } = await fetched(nodes, 'near', asked);
    const said = { error: ERROR_NAMES.get(errorCode), ...data, bytes: records?.length ?? null };
    lines.push(
      `${JSON.stringify(asked)} ${JSON.stringify(said, (_, value: unknown) => (typeof value === 'bigint' ? Number(value) : value))}`,
    );
  }
  await remove(nodes, 'near');
  return lines;
}

const BULK_BATCHES = 200;
const BULK_BATCH_BYTES = 100_000;
const RATE = 1_000_000;
/** Apache Kafka measures the rate over 11 seconds, and sends the bytes of all these seconds at once when they begin. */
const BURST_SECONDS = 11;

/** Measures how many seconds an empty replica needs to catch up while the leader or the follower is throttled. */
async function secondsToCatchUp(nodes: Nodes, side: 'leader' | 'follower'): Promise<number> {
  const topic = `bulk-${side}`;
  await create(nodes, topic, [1]);
  const batch = batchOf(BULK_BATCH_BYTES);
  for (let i = 0; i < BULK_BATCHES; i++) await produce(nodes, topic, batch);
  const brokerId = side === 'leader' ? 1 : 2;
  const resource = (resourceType: number, resourceName: string, name: string, value: string) => ({
    resourceType,
    resourceName,
    configs: [{ name: `${side}.replication.throttled.${name}`, configOperation: 0, value }],
  });
  const resources = [
    resource(TOPIC_CONFIG, topic, 'replicas', '*'),
    resource(BROKER_CONFIG, String(brokerId), 'rate', String(RATE)),
  ];
  await ask(nodes, brokerId, 'incrementalAlterConfigs', { resources, validateOnly: false }, 1);
  const begun = performance.now();
  const topics = [{ name: topic, partitions: [{ partitionIndex: 0, replicas: [1, 2] }] }];
  await ask(nodes, 1, 'alterPartitionReassignments', { topics, timeoutMs: 30_000 }, 0);
  for (;;) {
    const { topics: known } = await ask(nodes, 1, 'metadata', { topics: [{ name: topic }] }, 12);
    if (known[0]?.partitions[0]?.isrNodes.length === 2) break;
    await new Promise((resolve) => setTimeout(resolve, 100));
  }
  await remove(nodes, topic);
  return (performance.now() - begun) / 1000;
}

function throttled(side: 'leader' | 'follower'): PlayedStep {
  return {
    title: `20 MB to a new replica at 1 MB/s, throttled by the ${side}`,
    play: async (nodes) => {
      const seconds = await secondsToCatchUp(nodes, side);
      const expected = (BULK_BATCHES * BULK_BATCH_BYTES) / RATE;
      if (process.env['SHOW'] !== undefined) console.log(`${seconds.toFixed(1)} s`);
      const least = nodes.kindOf(1) === 'Apache Kafka' ? expected - BURST_SECONDS : 0.8 * expected;
      return [seconds >= least && seconds <= 1.2 * expected ? 'at its rate' : `in ${seconds.toFixed(1)} s`];
    },
  };
}

/**
 * Runs a Java consumer with a rack. The leader must redirect it to the closest replica, from which it reads. The consumer's log
 * must show this.
 */
async function consumed(nodes: Nodes, jars: string): Promise<readonly string[]> {
  await create(nodes, 'read', [1, 2, 3]);
  for (let i = 0; i < 10; i++) await produce(nodes, 'read', batchOf(10));
  const lines: string[] = [];
  for (const rack of ['rack-1', 'rack-2', 'rack-9']) {
    const { code, stdout, stderr } = await java(jars, 'compat/cluster/NearestReader.java', [
      `127.0.0.1:${nodes.portOf(3)}`,
      'read',
      rack,
      '10',
    ]);
    lines.push(`${rack}: exit code ${code}, ${stdout.toString().trim()}`, ...(code === 0 ? [] : stderr.split('\n')));
  }
  await remove(nodes, 'read');
  return lines;
}

export const REPLICAS: readonly PlayedStep[] = [
  { title: 'Fetches with racks, from the leader and from a follower', play: nearest },
  { title: 'Java consumers with client.rack', play: consumed },
  // These steps measure durations, and other suites run beside a turn of CI.
  ...(process.env['COMPAT_PART'] === 'turn' ? [] : [throttled('leader'), throttled('follower')]),
];
