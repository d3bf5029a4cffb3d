/**
 * Flips one bit of a stored batch after a workload, and starts the broker again. Kafka promises little for that partition,
 * but the process and the other partitions go on.
 */
import { listPartitionFolders } from '../../src/log/directories/partition-directory-name.ts';
import { BATCH_OVERHEAD } from '../../src/log/segments/batch-header.ts';
import { parseBatches } from '../../src/wire/record-batch.ts';
import { CLUSTER_METADATA_TOPIC, formatPartitionName } from '../../src/wire/topic-name.ts';
import { flipBits } from '../log/log-fixture.ts';
import { Client } from './client.ts';
import { modelOf, type Target } from './cluster-model.ts';
import { fetchToEnd, MAX_TIMESTAMP } from './fetcher.ts';
import { recover } from './operator.ts';
import { producePlainly } from './producer.ts';
import type { SimulatedNode } from './simulated-node.ts';
import { demand } from './violation.ts';
import type { SimulatedWorld } from './world.ts';

interface StoredBatch {
  readonly topic: string;
  readonly partition: number;
  readonly path: string;
  readonly position: number;
  readonly sizeInBytes: number;
  readonly baseOffset: number;
  readonly maxTimestamp: number;
}

const MAX_TIMESTAMP_POSITION = 35;

/** Call it after `finish`. It does nothing in a cluster, whose followers could not catch up behind the batch. */
export async function surviveFlippedBit(world: SimulatedWorld, targets: readonly Target[]): Promise<void> {
  const [node] = world.nodes;
  if (!world.isSingle || node?.state !== 'down') return;
  const client = new Client(world, 'survivor');
  const { random } = client;

  const batches = listStoredBatches(node);
  // The time index names the newest batch, and a search for it meets a wrong timestamp there.
  const hitsNewest = random.oneIn(5);
  const batch = hitsNewest ? batches.reduce((a, b) => (b.maxTimestamp > a.maxTimestamp ? b : a)) : random.pick(batches);
  const name = formatPartitionName(batch.topic, batch.partition);
  const position = hitsNewest
    ? MAX_TIMESTAMP_POSITION + random.below(8)
    : random.below(random.oneIn(2) ? BATCH_OVERHEAD : batch.sizeInBytes);
  const mask = 1 << random.below(8);
  world.note(`byte ${position} of the batch at offset ${batch.baseOffset} of ${batch.path} is flipped by ${mask}`);
  flipBits(node.files, batch.path, batch.position + position, mask);
  const file = node.files.open(batch.path, 'write');
  file.syncNow?.();
  file.close();

  // The checkers read all logs, and would report the damage itself.
  world.checkers.length = 0;
  world.expectedErrors.push(new RegExp(name));

  await recover(world);
  await useDamagedPartition(client, node, batch);
  if (random.oneIn(2)) node.die('kill');
  await recover(world);

  const others = targets.filter((target) => modelOf(target).name !== name);
  await producePlainly(client, others, -1, 2);
  await fetchToEnd(client, others);
  await node.stop();
  world.count('flipped bit');
}

function listStoredBatches({ files, logDirectories }: SimulatedNode): StoredBatch[] {
  const batches: StoredBatch[] = [];
  for (const directory of logDirectories) {
    for (const { name: folder, state, topic, partition } of listPartitionFolders(files, directory)) {
      if (state !== 'live' || topic === CLUSTER_METADATA_TOPIC) continue;
      for (const { name } of files.list(`${directory}/${folder}`)) {
        if (!name.endsWith('.log')) continue;
        const path = `${directory}/${folder}/${name}`;
        for (const { position, sizeInBytes, baseOffset, maxTimestamp } of parseBatches(files.readFile(path)))
          batches.push({ topic, partition, path, position, sizeInBytes, baseOffset, maxTimestamp });
      }
    }
  }
  return batches;
}

/** Any response will do. */
async function useDamagedPartition(client: Client, node: SimulatedNode, { topic, partition, baseOffset }: StoredBatch) {
  const { random } = client;
  const fetched = [{ topic, partitions: [{ partition, fetchOffset: baseOffset, partitionMaxBytes: random.pick([1, 100_000]) }] }];
  const search = (timestamp: number) => ({
    replicaId: -1,
    topics: [{ name: topic, partitions: [{ partitionIndex: partition, timestamp }] }],
  });
  const dirs = [{ path: random.pick(node.logDirectories), topics: [{ name: topic, partitions: [partition] }] }];

  const answers = [
    await client.askNode(node, 'fetch', 11, { maxWaitMs: 0, minBytes: 0, isolationLevel: random.below(2), topics: fetched }),
    await client.askNode(node, 'listOffsets', 5, search(0)),
    await client.askNode(node, 'listOffsets', 7, search(MAX_TIMESTAMP)),
    await client.askNode(node, 'alterReplicaLogDirs', 2, { dirs }),
  ];
  demand(!answers.includes(undefined), () => `a request for the damaged partition of ${topic} gets no response`);
  await client.pause(2000);
}
