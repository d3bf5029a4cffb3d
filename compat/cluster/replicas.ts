/** Steps about replicas: consumers that read from the closest replica, and throttled replication. */
import { ERROR_NAMES } from '../../src/wire/generated/errors.ts';
import { java } from '../apache-kafka/java.ts';
import { reportAim } from '../checks.ts';
import type { Nodes } from '../nodes.ts';
import { pause } from '../until.ts';
import { type Asked, batchOf, create, fetched, partitionOf, produce, reassign, remove, throttle } from './calls.ts';
import type { PlayedStep } from './step.ts';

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
  await throttle(nodes, topic, side, RATE);
  const begun = performance.now();
  await reassign(nodes, topic, [1, 2]);
  while ((await partitionOf(nodes, topic))?.isrNodes.length !== 2) await pause(100);
  await remove(nodes, topic);
  return (performance.now() - begun) / 1000;
}

function throttled(side: 'leader' | 'follower'): PlayedStep {
  return {
    title: `20 MB to a new replica at 1 MB/s, throttled by the ${side}`,
    play: async (nodes) => {
      const seconds = await secondsToCatchUp(nodes, side);
      const expected = (BULK_BATCHES * BULK_BATCH_BYTES) / RATE;
      reportAim(`${nodes.kindOf(1)} catches up, throttled by the ${side}`, seconds, 1.2 * expected, 's');

      // A busy machine can only make the replica slower.
      const least = nodes.kindOf(1) === 'Apache Kafka' ? expected - BURST_SECONDS : 0.8 * expected;
      return [seconds >= least ? 'not above its rate' : `${nodes.kindOf(1)} takes only ${seconds.toFixed(1)} s`];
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
  throttled('leader'),
  throttled('follower'),
];
