/** Reads and waits of consumers and followers. Expected values follow Apache Kafka's Partition.readRecords and DelayedFetch. */
import assert from 'node:assert/strict';
import { CorruptBatch } from '../../src/log/segments/corrupt-batch.ts';
import type { FetchedPartition } from '../../src/partition/fetch-sessions.ts';
import { type FetchOptions, fetchPartitions } from '../../src/partition/fetch.ts';
import type { Partition } from '../../src/partition/partition.ts';
import { ErrorCode } from '../../src/wire/generated/errors.ts';
import { VirtualClock } from '../../src/world/virtual-clock.ts';
import { batchOf } from '../support/small-broker.ts';
import {
  BATCH_BYTES,
  changeLeadership,
  DISK_FAILURE,
  fetchedPartition,
  noteFetch,
  observe,
  readFromDisk,
  ReplicaFixture,
} from './replica-fixture.ts';

const { NONE, OFFSET_OUT_OF_RANGE, NOT_LEADER_OR_FOLLOWER } = ErrorCode;
const FOLLOWER = { replicaId: 0 };

describe('A fetch of partitions', () => {
  let fixture: ReplicaFixture;
  let partition: Partition;

  beforeEach(async () => {
    fixture = new ReplicaFixture();
    partition = await fixture.createReplica({ epochs: [0, 0, 2, 2], highWatermark: 3 });
  });

  function fetch(wanted: Partial<FetchedPartition>, options: Partial<FetchOptions> = {}) {
    const defaults = {
      partitions: [fetchedPartition(wanted)],
      findPartition: () => partition,
      replicaId: -1,
      replicaEpoch: -1,
      canReadFromAnyReplica: false,
      readCommitted: false,
      minBytes: 1,
      maxBytes: 10_000,
      maxWaitMs: 500,
      connection: fixture.broker.connection,
    };
    return fetchPartitions({ ...defaults, ...options }, fixture.broker.partitions, fixture.replication);
  }

  async function read(wanted: Partial<FetchedPartition>, options: Partial<FetchOptions> = {}) {
    const [result] = await fetch(wanted, { maxWaitMs: 0, ...options });
    assert.ok(result);
    return { ...result.data, batchCount: result.sizeInBytes / BATCH_BYTES };
  }

  for (const [event, cause] of Object.entries<(steadyClock: VirtualClock) => void>({
    'its time has really passed': (steadyClock) => steadyClock.advanceNow(500),
    'the high watermark has changed': () => partition.log.setHighWatermark(4),
    'the log start offset has changed': () => partition.log.advanceLogStartOffset(1),
  })) {
    it(`lets a follower wait through skipped time until ${event}`, async () => {
      // The other follower holds the high watermark back.
      partition = await fixture.createReplica({ replicas: [1, 0, 2], epochs: [0, 0, 2, 2], highWatermark: 3 });
      const steadyClock = new VirtualClock();
      const clock = Object.assign(fixture.broker.clock, { steady: steadyClock });
      const response = observe(fetch({ fetchOffset: 4, returnedHighWatermark: 3, returnedLogStartOffset: 0 }, FOLLOWER));
      clock.advanceNow(1000);
      await fixture.broker.turn();
      assert.equal(response.isDone, false);

      cause(steadyClock);
      clock.advanceNow(500);
      await fixture.broker.turn();
      assert.equal(response.isDone, true);
    });
  }

  it('reads up to the last stable offset, the high watermark or the log end offset', async () => {
    partition.log.producerState.verifiesTransactions = false;
    await fixture.produce(
      partition,
      batchOf(['a'], { timestamp: 2000, producerId: 1, producerEpoch: 0, baseSequence: 0, transactional: true }),
    );
    await fixture.produce(partition, batchOf(['a'], { timestamp: 2000 }));
    noteFetch(partition, 0, 5);

    for (const [reader, endOffset] of [
      [{ readCommitted: true }, 4],
      [{}, 5],
      [FOLLOWER, 6],
    ] as const) {
      assert.equal((await read({ fetchOffset: endOffset - 1 }, reader)).batchCount, 1);
      const waiting = observe(fetch({ fetchOffset: endOffset }, reader));
      partition.wakeWaitingFetches();
      await fixture.broker.turn();
      assert.equal(waiting.isDone, false);
    }
  });

  it('accepts offsets from the log start offset to the log end offset, and notes no others', async () => {
    partition.deleteRecordsBefore(2);
    for (const [fetchOffset, error, notedOffset] of [
      [1, OFFSET_OUT_OF_RANGE, -1],
      [2, NONE, 2],
      [4, NONE, 4],
      [5, OFFSET_OUT_OF_RANGE, 4],
    ] as const) {
      assert.equal((await read({ fetchOffset }, FOLLOWER)).errorCode, error);
      assert.equal(partition.followers?.get(0)?.endOffset, notedOffset);
    }
  });

  for (const [lastFetchedEpoch, fetchOffset, diverging] of [
    [0, 1, undefined],
    [0, 2, undefined],
    [0, 3, { epoch: 0, endOffset: 2 }],
    [1, 1, { epoch: 0, endOffset: 2 }],
    [2, 3, undefined],
    [3, 4, { epoch: 2, endOffset: 4 }],
  ] as const) {
    it(`at offset ${fetchOffset} after epoch ${lastFetchedEpoch} ${diverging ? 'diverges' : 'continues'} at once`, () => {
      const data = observe(fetch({ lastFetchedEpoch, fetchOffset }, FOLLOWER)).value?.[0]?.data;
      assert.deepEqual([data?.errorCode, data?.divergingEpoch], [NONE, diverging]);
      assert.equal(partition.followers?.get(0)?.endOffset, diverging ? -1 : fetchOffset);
    });
  }

  it('is out of range after an unknown epoch, but diverges after an epoch that ends at offset 0', async () => {
    partition = await fixture.createReplica();
    assert.equal((await read({ lastFetchedEpoch: 6 })).errorCode, OFFSET_OUT_OF_RANGE);
    assert.deepEqual((await read({ lastFetchedEpoch: 4, fetchOffset: 1 })).divergingEpoch, { epoch: 4, endOffset: 0 });
  });

  it('reads from a follower only for a consumer that may use any replica', async () => {
    changeLeadership(partition, { leader: 0 });
    assert.equal((await read({}, { canReadFromAnyReplica: true })).batchCount, 3);
    assert.equal((await read({})).errorCode, NOT_LEADER_OR_FOLLOWER);
    assert.equal(
      (await read({ currentLeaderEpoch: 5 }, { ...FOLLOWER, canReadFromAnyReplica: true })).errorCode,
      NOT_LEADER_OR_FOLLOWER,
    );
  });

  it('refuses a failed replica and another topic id, even if any replica would do', async () => {
    assert.equal((await read({ topicId: partition.topicId })).errorCode, NONE);
    assert.equal((await read({ topicId: 'other' })).errorCode, ErrorCode.INCONSISTENT_TOPIC_ID);

    partition.fail(ErrorCode.KAFKA_STORAGE_ERROR);
    assert.equal(observe(fetch({}, { canReadFromAnyReplica: true })).value?.[0]?.data.errorCode, ErrorCode.KAFKA_STORAGE_ERROR);
  });

  it('of a follower with a stale broker epoch confirms no records', async () => {
    const { errorCode } = await read({ fetchOffset: 4 }, { ...FOLLOWER, isReplicaEpochStale: true });
    assert.deepEqual([errorCode, partition.highWatermark], [NOT_LEADER_OR_FOLLOWER, 3]);
  });

  it('tells an unknown replica to wait for the metadata only if it has sent a leader epoch', async () => {
    partition = await fixture.createReplica({ leaderEpoch: 0 });
    assert.equal((await read({ currentLeaderEpoch: 0 }, { replicaId: 9 })).errorCode, ErrorCode.UNKNOWN_LEADER_EPOCH);
    assert.equal((await read({}, { replicaId: 9 })).errorCode, NOT_LEADER_OR_FOLLOWER);
  });

  it('lists aborted transactions only with READ_COMMITTED, even above the last stable offset', async () => {
    assert.equal((await read({})).abortedTransactions, null);
    assert.deepEqual((await read({ fetchOffset: 4 }, { readCommitted: true })).abortedTransactions, []);
  });

  it('lets its caller replace the read', async () => {
    const options = {
      partitions: [fetchedPartition()],
      findPartition: () => partition,
      replicaId: -1,
      maxBytes: 1,
      maxWaitMs: 0,
    } as unknown as FetchOptions;
    const { partitions } = fixture.broker;
    assert.equal((await partitions.fetch(options)).length, 1);
    assert.deepEqual(await partitions.fetch(options, async () => []), []);
  });

  it('refuses a broker that is no longer a replica', async () => {
    changeLeadership(partition, { replicas: [1, 2], isr: [1, 2] });
    assert.equal((await read({ currentLeaderEpoch: 5 }, FOLLOWER)).errorCode, ErrorCode.UNKNOWN_LEADER_EPOCH);
  });

  it('exceeds a limit of 0 for the first partition that has records', async () => {
    const partitions = [3, 0, 0].map((fetchOffset) => fetchedPartition({ fetchOffset }));
    const results = await fetch({}, { partitions, maxBytes: 0, maxWaitMs: 0, readCommitted: true });
    assert.deepEqual(
      results.map(({ sizeInBytes, data }) => [sizeInBytes, data.abortedTransactions]),
      [
        [0, []],
        [BATCH_BYTES, []],
        [0, []],
      ],
    );
  });

  it('has no list of aborted transactions if the first batch does not fit', async () => {
    const partitions = [fetchedPartition({ maxBytes: 1 }), fetchedPartition({ maxBytes: 1 })];
    const results = await fetch({}, { partitions, readCommitted: true });
    assert.deepEqual(
      results.map(({ data }) => data.abortedTransactions),
      [[], null],
    );
  });

  it('reports failed reads as errors of the partition, but hides no defect', async () => {
    const readLog = partition.log.read.bind(partition.log);
    partition.log.read = (_offset, options) => readLog(99, options);
    assert.equal((await read({})).errorCode, OFFSET_OUT_OF_RANGE);

    partition.log.read = () => Promise.reject(DISK_FAILURE);
    assert.equal((await read({})).errorCode, ErrorCode.KAFKA_STORAGE_ERROR);

    partition.log.read = () => Promise.reject(new CorruptBatch('/data', 0, 'wrong size'));
    assert.equal((await read({})).errorCode, ErrorCode.CORRUPT_MESSAGE);

    partition.log.read = () => Promise.reject(new Error('a defect'));
    await assert.rejects(read({}), /a defect/);
  });

  it('reads again if the log has moved to another directory during a read', async () => {
    const copy = await fixture.createLog({ epochs: [0, 0, 2, 2], highWatermark: 3 });
    partition.log.read = () => Promise.reject(DISK_FAILURE);
    const reading = read({});
    partition.replaceLog(copy);
    assert.equal((await reading).batchCount, 3);
  });

  it('gives way after slow reads, except after the last one', async () => {
    const readLog = partition.log.read.bind(partition.log);
    partition.log.read = (offset, options) => {
      fixture.broker.clock.advanceNow(5);
      return readLog(offset, options);
    };
    const isDoneAtOnce = (length: number): boolean =>
      observe(fetch({}, { partitions: Array.from({ length }, () => fetchedPartition()) })).isDone;
    assert.deepEqual([isDoneAtOnce(17), isDoneAtOnce(18)], [true, false]);
  });

  it('reads and checks many empty partitions in slices', async () => {
    const replicas = await Promise.all([0, 1, 2].map((index) => fixture.createReplica({ index })));
    Object.assign(fixture.broker.clock, { maxItemsPerSlice: 2 });
    void fetch(
      {},
      {
        partitions: replicas.map(({ index }) => fetchedPartition({ index })),
        findPartition: ({ index }) => replicas[index] as Partition,
      },
    );
    assert.equal(fixture.broker.partitions.pendingWork.size, 1);
    await fixture.broker.turn();

    for (const replica of replicas) replica.wakeWaitingFetches();
    await Promise.resolve();
    assert.equal(fixture.broker.partitions.pendingWork.size, 1);
  });

  for (const [reader, isr, applies, isExceeded, batchCount, recorded] of [
    [FOLLOWER, [1], true, true, 0, []],
    [FOLLOWER, [1], true, false, 4, [4 * BATCH_BYTES]],
    [FOLLOWER, [1], false, true, 4, []],
    [FOLLOWER, [1, 0], true, true, 4, [4 * BATCH_BYTES]],
    [{ replicaId: -1 }, [1, 0], true, true, 3, []],
  ] as const) {
    it(`returns ${batchCount} batches with the throttle ${JSON.stringify({ ...reader, isr, applies, isExceeded })}`, async () => {
      changeLeadership(partition, { isr });
      Object.assign(fixture.throttles.leader, { applies, isExceeded });
      assert.equal((await read({}, reader)).batchCount, batchCount);
      assert.deepEqual(fixture.throttles.leader.recorded, recorded);
    });
  }

  describe('waits', () => {
    it('only for missing bytes', () => {
      const areDone = [-1, 0, 1].map((extra) => observe(fetch({}, { minBytes: 3 * BATCH_BYTES + extra })).isDone);
      assert.deepEqual(areDone, [true, true, false]);
      assert.equal(partition.hasWaitingConsumer, true);
    });

    it('not if maxWaitMs is 0 or less, or if the disk has returned enough', async () => {
      for (const maxWaitMs of [0, -1]) assert.equal(observe(fetch({ fetchOffset: 3 }, { maxWaitMs })).isDone, true);

      readFromDisk(partition.log);
      assert.equal((await fetch({}))[0]?.sizeInBytes, 3 * BATCH_BYTES);
    });

    for (const minBytes of [2 * BATCH_BYTES - 1, 2 * BATCH_BYTES]) {
      it(`for the second batch if it wants ${minBytes} bytes`, async () => {
        const waiting = observe(fetch({ fetchOffset: 4 }, { ...FOLLOWER, minBytes }));
        await fixture.produce(partition);
        assert.equal(waiting.isDone, false);
        await fixture.produce(partition);
        assert.equal(waiting.isDone, true);
      });
    }

    it('above the high watermark', async () => {
      const waiting = observe(fetch({ fetchOffset: 4 }));
      await fixture.produce(partition);
      assert.equal(waiting.isDone, false);
    });

    it('until the leader changes', async () => {
      const waiting = observe(fetch({ fetchOffset: 3 }));
      changeLeadership(partition, { leader: 0 });
      await fixture.broker.turn();
      assert.equal(waiting.value?.[0]?.data.errorCode, NOT_LEADER_OR_FOLLOWER);
    });

    it('not for a record that was committed during a pause of its first read', async () => {
      const other = await fixture.createReplica();
      Object.assign(fixture.broker.clock, { maxItemsPerSlice: 2 });
      const partitions = [fetchedPartition({ fetchOffset: 3 }), fetchedPartition({ index: 1 }), fetchedPartition({ index: 2 })];
      const waiting = observe(fetch({}, { partitions, findPartition: ({ index }) => (index === 0 ? partition : other) }));
      noteFetch(partition, 0, 4);
      await fixture.broker.turn();
      assert.equal(waiting.value?.[0]?.sizeInBytes, BATCH_BYTES);
    });

    it('with one listener for all fetches of a connection', () => {
      const listeners: unknown[] = [];
      const onClosed = (listener: () => void) => {
        listeners.push(listener);
        return () => {};
      };
      const connection = { closed: false, onClosed };
      for (const fetchOffset of [3, 4]) void fetch({ fetchOffset }, { connection });
      assert.equal(listeners.length, 1);
    });

    it('as a follower until a record is written', async () => {
      const waiting = observe(fetch({ fetchOffset: 4 }, FOLLOWER));
      assert.equal(partition.hasWaitingConsumer, false);
      await fixture.produce(partition);
      assert.equal(waiting.value?.[0]?.sizeInBytes, BATCH_BYTES);
    });

    it('as a follower without counting as caught up again at the end', async () => {
      const waiting = observe(fetch({ fetchOffset: 4 }, FOLLOWER));
      await fixture.broker.advance(500);
      assert.deepEqual([waiting.isDone, partition.followers?.get(0)?.lastCaughtUpMs], [true, 0]);
    });

    it('as a throttled follower despite new records', async () => {
      changeLeadership(partition, { isr: [1] });
      Object.assign(fixture.throttles.leader, { applies: true, isExceeded: true });
      const waiting = observe(fetch({}, FOLLOWER));
      await fixture.produce(partition);
      assert.equal(waiting.isDone, false);
    });

    it('no longer if its records have to come from the disk', async () => {
      const waiting = observe(fetch({}, { ...FOLLOWER, minBytes: 9000 }));
      readFromDisk(partition.log);
      partition.wakeWaitingFetches();
      await fixture.broker.turn();
      assert.equal(waiting.value?.[0]?.sizeInBytes, 4 * BATCH_BYTES);
    });

    it('not for a partition that was removed during the first read', async () => {
      const found = [partition];
      const waiting = observe(fetch({ fetchOffset: 3 }, { findPartition: () => found.pop() ?? NOT_LEADER_OR_FOLLOWER }));
      await fixture.broker.turn();
      assert.equal(waiting.value?.[0]?.data.errorCode, NOT_LEADER_OR_FOLLOWER);
    });

    it('not for a closed connection', async () => {
      const fetches = [observe(fetch({ fetchOffset: 3 })), observe(fetch({ fetchOffset: 3 }))];
      noteFetch(partition, 0, 4);
      fixture.broker.connection.close();
      fetches.push(observe(fetch({ fetchOffset: 4 })));
      await fixture.broker.turn();
      assert.deepEqual([partition.waiterCount, fetches.some(({ isDone }) => isDone)], [0, false]);
    });

    for (const [what, hasRacks, replicaId, returnedHighWatermark, returnedLogStartOffset, isDone] of [
      ['if the follower has no session', true, 0, -1, -1, false],
      ['if the follower knows both offsets', true, 0, 2, 1, false],
      ['not with a new log start offset for a follower', false, 0, 0, 0, true],
      ['not with a new high watermark for a follower that serves consumers', true, 0, 1, 1, true],
      ['with a new high watermark for other followers', false, 0, 1, 1, false],
      ['with new offsets for a consumer', true, -1, 0, 0, false],
    ] as const) {
      it(what, async () => {
        fixture = new ReplicaFixture({ rackOf: hasRacks ? () => 'a' : undefined });
        partition = await fixture.createReplica({ epochs: [0, 0], highWatermark: 2, logStartOffset: 1 });
        assert.equal(
          observe(fetch({ fetchOffset: 2, returnedHighWatermark, returnedLogStartOffset }, { replicaId })).isDone,
          isDone,
        );
      });
    }
  });

  describe('with a rack prefers', () => {
    beforeEach(async () => {
      fixture = new ReplicaFixture({ rackOf: (brokerId) => (brokerId < 2 ? 'a' : 'b') });
      partition = await fixture.createReplica({ replicas: [1, 0, 3, 4, 2], epochs: [0, 0, 0, 0] });
    });

    const select = (fetchOffset: number, rackId = 'b', isReachable = true): number | undefined =>
      observe(fetch({ fetchOffset }, { rackAwareConsumer: { rackId, isReachable: () => isReachable } })).value?.[0]?.data
        .preferredReadReplica;

    it('a follower whose log contains the offset', () => {
      noteFetch(partition, 2, 3, 1);
      assert.deepEqual(
        [0, 1, 3, 4].map((offset) => select(offset)),
        [undefined, 2, 2, undefined],
      );
    });

    it('the leader, unless only a reachable in-sync follower is in the rack', async () => {
      for (const brokerId of [0, 2]) noteFetch(partition, brokerId, 4);
      assert.deepEqual([select(0, 'a'), select(0, 'c'), select(0, 'b', false)], [undefined, undefined, undefined]);
      assert.equal((await read({})).preferredReadReplica, undefined);
      partition.log.setHighWatermark(4);
      assert.equal((await read({}, { rackAwareConsumer: { rackId: 'a', isReachable: () => true } })).batchCount, 4);

      changeLeadership(partition, { isr: [1, 0] });
      assert.equal(select(0), undefined);

      changeLeadership(partition, { replicas: [1], isr: [1] });
      assert.equal(select(0), undefined);
    });

    it('the longest log, then the follower that has caught up last, then the highest id', () => {
      for (const brokerId of [2, 3, 4]) noteFetch(partition, brokerId, 3);
      assert.equal(select(0), 4);

      noteFetch(partition, 3, 4);
      assert.equal(select(0), 3);

      fixture.broker.clock.advanceNow(1);
      noteFetch(partition, 2, 4);
      assert.equal(select(0), 2);
    });

    it('no replica without replica.selector.class', async () => {
      noteFetch(partition, 2, 4);
      fixture = new ReplicaFixture();
      assert.equal(select(0), undefined);
    });
  });
});
