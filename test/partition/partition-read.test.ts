/** A fetch of many partitions whose records have to come from the disk. */
import assert from 'node:assert/strict';
import { MultiPartitionRead } from '../../src/partition/partition-read.ts';
import type { Partition } from '../../src/partition/partition.ts';
import { BATCH_BYTES, fetchedPartition, ReplicaFixture } from './replica-fixture.ts';

const CONSUMER = {
  replicaId: -1,
  replicaEpoch: -1,
  readBound: 'highWatermark',
  canReadFromAnyReplica: false,
  replication: undefined,
} as const;
const FOLLOWER = { ...CONSUMER, replicaId: 0, readBound: 'logEnd' } as const;

describe('A read of partitions from the disk', () => {
  let fixture: ReplicaFixture;
  let partitions: Partition[];
  /** The reads that the disk has not answered. */
  let waitingReads: (() => void)[];

  async function createPartitions(batchCounts: readonly number[]): Promise<void> {
    fixture = new ReplicaFixture();
    partitions = [];
    waitingReads = [];

    for (const [index, batchCount] of batchCounts.entries()) {
      const epochs = Array.from({ length: batchCount }, () => 0);
      const partition = await fixture.createReplica({ index, epochs, highWatermark: batchCount });
      const { log } = partition;
      const read = log.read.bind(log);
      log.read = (offset, options) => new Promise((resolve) => waitingReads.push(() => resolve(read(offset, options))));
      partitions.push(partition);
    }
  }

  /** In each round, the disk answers all waiting reads, the last one first. */
  async function readAll(maxBytes: number, fetcher: typeof CONSUMER | typeof FOLLOWER = CONSUMER, partitionMaxBytes = 1_000_000) {
    const request = {
      partitions: partitions.map(({ index }) => fetchedPartition({ index, maxBytes: partitionMaxBytes })),
      findPartition: ({ index }: { readonly index: number }) => partitions[index] as Partition,
      maxBytes,
    };
    const results = new MultiPartitionRead(request, fetcher, fixture.broker.partitions).readAll();

    const readsByRound = [];
    while (waitingReads.length > 0) {
      readsByRound.push(waitingReads.length);
      for (const answer of waitingReads.splice(0).toReversed()) answer();
      await fixture.broker.turn();
    }
    return { readsByRound, sizes: (await results).map(({ sizeInBytes }) => sizeInBytes) };
  }

  const repeat = (value: number, length: number): number[] => Array.from({ length }, () => value);

  it('waits for 32 partitions at a time, not counting empty ones', async () => {
    await createPartitions([...repeat(1, 20), ...repeat(0, 20), ...repeat(1, 50)]);
    assert.deepEqual(await readAll(1_000_000), {
      readsByRound: [32, 32, 6],
      sizes: [...repeat(BATCH_BYTES, 20), ...repeat(0, 20), ...repeat(BATCH_BYTES, 50)],
    });
  });

  it('waits for them together even if no further batch fits', async () => {
    await createPartitions(repeat(1, 64));
    const { readsByRound, sizes } = await readAll(BATCH_BYTES + 10);
    assert.deepEqual(sizes, [BATCH_BYTES, ...repeat(0, 63)]);
    assert.ok(readsByRound.length <= 4, `${readsByRound.length} rounds`);
  });

  it('starts no large read whose records would not fit', async () => {
    await createPartitions(repeat(1, 4));
    for (const { log } of partitions) Object.defineProperty(log, 'sizeInBytes', { value: 1_000_000_000 });
    assert.deepEqual((await readAll(2_500_000)).readsByRound, [2, 2]);
  });

  for (const [maxBytes, partitionMaxBytes, sizes] of [
    [0, 1000, [0, BATCH_BYTES, 0, 0]],
    [1000, 1, [0, BATCH_BYTES, 0, 0]],
    [2 * BATCH_BYTES, 1000, [0, 2 * BATCH_BYTES, 0, 0]],
    [3 * BATCH_BYTES - 1, 1000, [0, 2 * BATCH_BYTES, 0, 0]],
    [3 * BATCH_BYTES, 1000, [0, 2 * BATCH_BYTES, BATCH_BYTES, 0]],
    [3 * BATCH_BYTES + 30, 1000, [0, 2 * BATCH_BYTES, BATCH_BYTES + 30, 0]],
    [6 * BATCH_BYTES, 1000, [0, 2 * BATCH_BYTES, 2 * BATCH_BYTES, 2 * BATCH_BYTES]],
  ] as const) {
    it(`gives earlier partitions the limit of ${maxBytes} bytes first, with ${partitionMaxBytes} for each`, async () => {
      await createPartitions([0, 2, 2, 2]);
      assert.deepEqual((await readAll(maxBytes, CONSUMER, partitionMaxBytes)).sizes, sizes);
    });
  }

  it('exceeds the limit for the next partition if the first read returns nothing', async () => {
    await createPartitions([1, 1, 1]);
    const { log } = partitions[0] as Partition;
    log.read = () => new Promise((resolve) => waitingReads.push(() => resolve({ records: [], sizeInBytes: 0, nextOffset: 0 })));
    assert.deepEqual((await readAll(10)).sizes, [0, BATCH_BYTES, 0]);
  });

  it("records a follower's offset once, even if a partition is read again", async () => {
    await createPartitions([2, 2, 2]);
    const recordedIndexes: number[] = [];
    for (const partition of partitions) partition.recordFollowerFetch = () => recordedIndexes.push(partition.index) > 0;

    assert.deepEqual((await readAll(3 * BATCH_BYTES, FOLLOWER)).sizes, [2 * BATCH_BYTES, BATCH_BYTES, 0]);
    assert.deepEqual(recordedIndexes, [0, 1, 2]);
  });
});
