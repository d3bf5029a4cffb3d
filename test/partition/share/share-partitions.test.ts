/** Share partitions and their fetches. The test plays the share coordinator and the dead-letter queue. */
import assert from 'node:assert/strict';
import { AcknowledgeType } from '../../../src/partition/share/acknowledge.ts';
import type { OffsetReset } from '../../../src/partition/share/share-partition.ts';
import { type GroupFetchOptions, SharePartitions } from '../../../src/partition/share/share-partitions.ts';
import type { ShareStatePersister } from '../../../src/partition/share/state-store.ts';
import { ErrorCode } from '../../../src/wire/generated/errors.ts';
import { buildBatch } from '../../../src/wire/record-batch-builder.ts';
import { BATCH_HEADER_BYTES } from '../../../src/wire/record-batch.ts';
import { withinCpuTime } from '../../support/cpu-time.ts';
import { batchOf, FakeConnection, idOf, SmallBroker } from '../../support/small-broker.ts';
import { BATCH_BYTES, changeLeadership, DISK_FAILURE, observe, readFromDisk } from '../replica-fixture.ts';
import { formatAcquired, formatRun, LIMITS, LOCK_MS, parseRange, parseRun } from './in-flight-fixture.ts';

const { ACCEPT, RELEASE, REJECT, RENEW } = AcknowledgeType;
const { NONE, NOT_LEADER_OR_FOLLOWER, UNKNOWN_SERVER_ERROR, UNKNOWN_TOPIC_OR_PARTITION, COORDINATOR_NOT_AVAILABLE } = ErrorCode;
const placeOf = (index: number) => ({ topicId: idOf('orders'), topic: 'orders', index });
const BOTH = [placeOf(0), placeOf(1)];
const WAITING = undefined;

class FakeCoordinator implements ShareStatePersister {
  startOffset = -1;
  batches: readonly string[] = [];
  /** Undefined for a response without a result. */
  errorCode: ErrorCode | undefined = NONE;
  readonly written: string[] = [];
  #held: Promise<void> | undefined;

  /** Delays the writes that begin from now on, until the returned function is called. */
  holdWrites(): () => void {
    let resume = (): void => {};
    this.#held = new Promise((resolve) => (resume = resolve));
    return resume;
  }

  read: ShareStatePersister['read'] = async () => {
    const stateBatches = this.batches.map(parseRun).map(({ firstOffset, lastOffset, state, deliveryCount }) => ({
      firstOffset: BigInt(firstOffset),
      lastOffset: BigInt(lastOffset),
      deliveryState: state,
      deliveryCount,
    }));
    return this.#respond({ stateEpoch: 1, startOffset: BigInt(this.startOffset), stateBatches });
  };

  write: ShareStatePersister['write'] = async ({ topics }) => {
    const runs = topics[0]?.partitions[0]?.stateBatches.map(({ firstOffset, lastOffset, deliveryState, deliveryCount }) =>
      formatRun({ firstOffset: Number(firstOffset), lastOffset: Number(lastOffset), state: deliveryState, deliveryCount }),
    );
    this.written.push(runs?.join(', ') ?? '');
    await this.#held;
    return this.#respond({});
  };

  #respond<T>(fields: T) {
    const { errorCode } = this;
    const partitions = errorCode === undefined ? [] : [{ partition: 0, errorCode, errorMessage: null, ...fields }];
    return { results: [{ topicId: idOf('orders'), partitions }] };
  }
}

class Group {
  readonly broker = new SmallBroker();
  readonly coordinator = new FakeCoordinator();
  readonly limits = { ...LIMITS };
  readonly deadLetters: number[] = [];
  reset: OffsetReset | undefined = 'earliest';
  latestOffset: number | undefined;
  isReadCommitted = false;
  readonly shares = new SharePartitions({
    partitions: this.broker.partitions,
    clock: this.broker.clock,
    store: this.coordinator,
    maxSessions: 10,
    configs: {
      getGroupLimits: () => this.limits,
      loadOffsetReset: async () => this.reset,
      latestOffsetOf: () => this.latestOffset,
      isReadCommitted: () => this.isReadCommitted,
    },
    sendToDeadLetterQueue: async (_source, changes) => {
      this.deadLetters.push(...changes.map(({ firstOffset }) => firstOffset));
      return 'finished';
    },
  });

  /** The result has the error or the acquired records of each partition. */
  async startFetch(options: Partial<GroupFetchOptions> = {}) {
    const { connection } = this.broker;
    const limits = {
      isRecordLimitStrict: false,
      batchSize: 100,
      maxRecords: 100,
      minBytes: 1,
      maxBytes: 1_000_000,
      maxWaitMs: 500,
    };
    const results = this.shares.fetch({
      groupId: 'group',
      memberId: 'anna',
      partitions: [placeOf(0)],
      connection,
      ...limits,
      ...options,
    });
    const state = observe(
      Promise.resolve(results).then((all) => all.map(({ error, acquiredRecords }) => error || formatAcquired(acquiredRecords))),
    );
    await this.broker.turn();
    return state;
  }

  async fetch(options: Partial<GroupFetchOptions> = {}) {
    return (await this.startFetch(options)).value;
  }

  async acknowledge(range: string, type: number): Promise<ErrorCode> {
    const refusal = await this.shares.acknowledge('group', 'anna', placeOf(0), [{ ...parseRange(range), types: [type] }]);
    await this.broker.turn();
    return refusal?.error ?? NONE;
  }

  join(memberId: string): FakeConnection {
    const connection = new FakeConnection();
    this.shares.sessions.open({
      groupId: 'group',
      memberId,
      connection,
      epoch: 0,
      partitions: BOTH,
      forgottenPartitions: [],
      hasAcknowledgements: false,
    });
    return connection;
  }
}

describe('A share partition', () => {
  let group: Group;
  let broker: SmallBroker;

  beforeEach(async () => {
    group = new Group();
    broker = group.broker;
    await broker.createTopic('orders', 2);
    for (const timestamp of [1000, 2000, 3000]) await broker.append('orders', ['a'], 0, timestamp);
  });

  describe('starts', () => {
    for (const [startOffset, reset, latestOffset, expected] of [
      [-1, 'earliest', 2, '0-2#1'],
      [-1, 'latest', undefined, ''],
      [-1, 'latest', 2, '2-2#1'],
      [-1, { timestamp: 1000 }, 2, '0-2#1'],
      [-1, { timestamp: 1001 }, 2, '1-2#1'],
      [-1, { timestamp: 3001 }, 2, ''],
      [-1, undefined, 2, ErrorCode.OFFSET_NOT_AVAILABLE],
      [0, 'latest', 2, '0-2#1'],
    ] as const) {
      it(`with '${expected}' for the stored offset ${startOffset} and the reset ${JSON.stringify(reset)}`, async () => {
        Object.assign(group, { reset, latestOffset });
        group.coordinator.startOffset = startOffset;
        const fetch = await group.startFetch();
        await broker.advance(500);
        assert.deepEqual(fetch.value, [expected]);
      });
    }

    for (const [errorCode, batches, expected] of [
      [ErrorCode.NOT_COORDINATOR, [], COORDINATOR_NOT_AVAILABLE],
      [UNKNOWN_SERVER_ERROR, [], UNKNOWN_SERVER_ERROR],
      [undefined, [], UNKNOWN_SERVER_ERROR],
      [NONE, ['0-1 available 1', '1 available 1'], UNKNOWN_SERVER_ERROR],
    ] as const) {
      it(`not after the read result ${errorCode} with ${batches.length} batches, which it reports after maxWaitMs`, async () => {
        Object.assign(group.coordinator, { errorCode, batches });
        const fetch = await group.startFetch();
        assert.deepEqual([fetch.isDone, group.shares.size], [false, 0]);
        await broker.advance(500);
        assert.deepEqual(fetch.value, [expected]);
      });
    }

    it('at the latest offset without a search in the log', async () => {
      group.reset = 'latest';
      broker.partition('orders').log.offsetForTimestamp = () => Promise.reject(DISK_FAILURE);
      assert.deepEqual(await group.fetch({ minBytes: 0 }), ['']);
    });

    it('with a record that arrives during the search for its first offset', async () => {
      group.reset = { timestamp: 4000 };
      let endSearch = (): void => {};
      broker.partition('orders').log.offsetForTimestamp = () => new Promise((resolve) => (endSearch = () => resolve(undefined)));
      const fetch = await group.startFetch();
      await broker.append('orders', ['a'], 0, 5000);
      endSearch();
      await broker.turn();
      assert.deepEqual(fetch.value, ['3-3#1']);
    });

    it('no write to the dead-letter queue if it is removed while it loads', async () => {
      Object.assign(group.coordinator, { startOffset: 0, batches: ['0-0 archiving 1'] });
      const fetching = group.fetch();
      group.shares.clear();
      await fetching;
      await group.fetch();
      assert.deepEqual(group.deadLetters, [0]);
    });

    it('not if the search for its first offset fails', async () => {
      group.reset = { timestamp: 1 };
      broker.partition('orders').log.offsetForTimestamp = () => Promise.reject(DISK_FAILURE);
      const fetch = await group.startFetch();
      await broker.advance(500);
      assert.deepEqual(fetch.value, [ErrorCode.KAFKA_STORAGE_ERROR]);
    });

    it('not if the leader changes while it loads', async () => {
      const fetching = group.fetch();
      changeLeadership(broker.partition('orders'), { leader: 2, leaderEpoch: 1 });
      assert.deepEqual([await fetching, group.shares.size], [[NOT_LEADER_OR_FOLLOWER], 0]);
    });

    it('only on the leader, and only for a fetch that wants records', async () => {
      for (const options of [{ partitions: [] }, { maxRecords: 0 }, { maxBytes: 0 }])
        assert.deepEqual(await group.fetch(options), []);
      assert.deepEqual(await group.fetch({ partitions: [placeOf(2)] }), [NOT_LEADER_OR_FOLLOWER]);

      group.coordinator.startOffset = 0;
      changeLeadership(broker.partition('orders'), { leader: 2 });
      assert.deepEqual([await group.fetch(), group.shares.size], [[NOT_LEADER_OR_FOLLOWER], 0]);
      assert.equal(await group.acknowledge('0', ACCEPT), UNKNOWN_TOPIC_OR_PARTITION);
    });

    it('at the log start offset if its stored offset is lower', async () => {
      group.coordinator.startOffset = 0;
      broker.partition('orders').deleteRecordsBefore(1);
      assert.deepEqual(await group.fetch(), ['1-2#1']);
    });

    it('after the writes of its predecessor, whose errors do not remove it', async () => {
      await group.fetch();
      const resume = group.coordinator.holdWrites();
      void group.acknowledge('0', ACCEPT);
      changeLeadership(broker.partition('orders'), { leaderEpoch: 1 });
      const fetch = await group.startFetch();
      assert.equal(fetch.isDone, false);

      group.coordinator.errorCode = ErrorCode.FENCED_LEADER_EPOCH;
      group.coordinator.read = new FakeCoordinator().read;
      resume();
      await broker.turn();
      assert.deepEqual([fetch.value, group.shares.size], [['0-2#1'], 1]);
    });

    it('although the load of its predecessor fails late', async () => {
      const { coordinator } = group;
      const { read } = coordinator;
      let failRead = (): void => {};
      coordinator.read = () => new Promise((resolve) => (failRead = () => resolve({ results: [] })));
      await group.fetch();
      group.shares.clear();
      coordinator.read = read;
      await group.fetch();

      failRead();
      await broker.turn();
      assert.equal(await group.acknowledge('0', ACCEPT), NONE);
    });

    it('after the writes of an earlier predecessor, too', async () => {
      await group.fetch();
      const resume = group.coordinator.holdWrites();
      void group.acknowledge('0', ACCEPT);
      group.shares.clear();
      await group.startFetch();
      group.shares.clear();
      const fetch = await group.startFetch();
      assert.equal(fetch.isDone, false);

      group.coordinator.startOffset = 1;
      resume();
      await broker.turn();
      assert.deepEqual(fetch.value, ['1-2#1']);
    });
  });

  describe('answers a fetch', () => {
    for (const [minBytes, expected] of [
      [3 * BATCH_BYTES - 1, ['0-2#1']],
      [3 * BATCH_BYTES, ['0-2#1']],
      [3 * BATCH_BYTES + 1, WAITING],
      [0, ['0-2#1']],
    ] as const) {
      it(`for ${minBytes} of ${3 * BATCH_BYTES} bytes ${expected ? 'at once' : 'later'}`, async () => {
        assert.deepEqual(await group.fetch({ minBytes }), expected);
      });
    }

    it('without records only if minBytes or maxWaitMs is 0', async () => {
      await group.fetch();
      assert.deepEqual([await group.fetch({ minBytes: 0 }), await group.fetch({ maxWaitMs: 0 })], [[''], ['']]);

      const fetch = await group.startFetch();
      await broker.append('orders', ['a']);
      assert.deepEqual([fetch.value, broker.partition('orders').waiterCount], [['3-3#1'], 0]);
    });

    for (const [isReadCommitted, expected] of [
      [true, WAITING],
      [false, ['3-3#1']],
    ] as const) {
      it(`${isReadCommitted ? 'without' : 'with'} the records of an open transaction`, async () => {
        group.isReadCommitted = isReadCommitted;
        await group.fetch();
        const partition = broker.partition('orders');
        partition.log.producerState.verifiesTransactions = false;
        partition.append(batchOf(['a'], { producerId: 1, producerEpoch: 0, baseSequence: 0, transactional: true }), {
          requiredAcks: 1,
          origin: 'client',
        });
        assert.deepEqual(await group.fetch(), expected);
      });
    }

    for (const [options, expected] of [
      [{ maxRecords: 3 }, ['0-2#1', '']],
      [{ maxRecords: 4 }, ['0-2#1', '0-0#1']],
      [{ maxBytes: 1 }, ['0-0#1', '']],
      [{ maxBytes: 2 * BATCH_BYTES }, ['0-0#1', '0-0#1']],
    ] as const) {
      it(`whose partitions share ${JSON.stringify(options)}`, async () => {
        await broker.append('orders', ['a'], 1);
        assert.deepEqual(await group.fetch({ partitions: BOTH, maxWaitMs: 0 }), []);
        assert.deepEqual(await group.fetch({ partitions: BOTH, ...options }), expected);
      });
    }

    it('without a read at or after the high watermark', async () => {
      broker.partition('orders').log.read = () => Promise.reject(DISK_FAILURE);
      for (const startOffset of [3, 4]) {
        group.shares.clear();
        group.coordinator.startOffset = startOffset;
        assert.deepEqual([await group.fetch(), await group.fetch({ maxWaitMs: 0 })], [WAITING, ['']]);
      }
    });

    it('without a read of further partitions once it has maxRecords', async () => {
      await broker.append('orders', ['a'], 1);
      broker.partition('orders', 1).log.read = () => Promise.reject(DISK_FAILURE);
      await group.fetch({ partitions: BOTH, maxWaitMs: 0 });
      assert.deepEqual(await group.fetch({ partitions: BOTH, maxRecords: 3 }), ['0-2#1', '']);
    });

    it('with all bytes if the other partition is still loading', async () => {
      await group.fetch({ maxWaitMs: 0 });
      assert.deepEqual(await group.fetch({ partitions: BOTH, maxBytes: 2 * BATCH_BYTES }), ['0-1#1']);
    });

    it('with new records only when a lock is free', async () => {
      group.limits.maxRecordLocks = 2;
      assert.deepEqual(await group.fetch(), ['0-1#1']);
      await group.acknowledge('1', RELEASE);
      assert.deepEqual(await group.fetch(), ['1-1#2']);

      const fetch = await group.startFetch();
      await group.acknowledge('0', ACCEPT);
      assert.deepEqual(fetch.value, ['2-2#1']);
    });

    it('with as many reads as its records and the free locks need', async () => {
      for (let count = 0; count < 6; count++) await broker.append('orders', ['a'.repeat(40_000)], 1);
      const { log } = broker.partition('orders', 1);
      const read = log.read.bind(log);
      const readOffsets: number[] = [];
      log.read = (offset, options) => {
        readOffsets.push(offset);
        return read(offset, options);
      };
      const fetchWithLocks = async (maxRecordLocks: number) => {
        group.limits.maxRecordLocks = maxRecordLocks;
        const acquired = await group.fetch({ partitions: [placeOf(1)], maxWaitMs: 1 });
        return [acquired, readOffsets.splice(0)];
      };

      assert.deepEqual(await fetchWithLocks(1), [['0-0#1'], [0]]);
      await broker.advance(LOCK_MS);
      assert.deepEqual(await fetchWithLocks(1), [['0-0#2'], [0]]);
      assert.deepEqual(await fetchWithLocks(3), [['1-2#1'], [1, 2]]);
      await broker.advance(LOCK_MS);
      assert.deepEqual(await fetchWithLocks(3), [['0-0#3 1-2#2'], [0, 1]]);
      assert.deepEqual(await fetchWithLocks(5), [['3-4#1'], [3, 4]]);
      assert.deepEqual(await fetchWithLocks(100), [['5-5#1'], [5]]);
    });

    it('from the disk for one member at a time, without waiting for minBytes', async () => {
      await group.fetch({ maxWaitMs: 0 });
      readFromDisk(broker.partition('orders').log);
      const fetches = ['anna', 'ben'].map((memberId) => group.fetch({ memberId, minBytes: 9000, maxBytes: 1 }));
      assert.deepEqual(await Promise.all(fetches), [['0-0#1'], ['1-1#1']]);
    });

    for (const [event, interfere, expected] of [
      ['its leader changes', () => changeLeadership(broker.partition('orders'), { leader: 2 }), NOT_LEADER_OR_FOLLOWER],
      ['its leader epoch changes', () => changeLeadership(broker.partition('orders'), { leaderEpoch: 1 }), ''],
      ['it is removed', () => group.shares.clear(), ''],
    ] as const) {
      it(`without records if ${event} during a read from the disk`, async () => {
        await group.fetch({ maxWaitMs: 0 });
        readFromDisk(broker.partition('orders').log);
        const fetching = group.fetch();
        interfere();
        assert.deepEqual([await fetching, broker.partitions.deadlines.size], [[expected], 0]);
      });
    }

    for (const isOnDisk of [false, true]) {
      it(`with the other partitions if a transaction marker ${isOnDisk ? 'on the disk' : 'in memory'} is damaged`, async () => {
        const abort = { key: Buffer.alloc(4), value: Buffer.alloc(6), timestamp: 0 };
        const records = buildBatch({ baseOffset: 2, partitionLeaderEpoch: 0, producerId: 7, control: true, records: [abort] });
        records.fill(0xff, BATCH_HEADER_BYTES);
        const { log } = broker.partition('orders');
        const abortedTransactions = [{ producerId: 7, firstOffset: 0 }];
        log.read = () => ({ records, sizeInBytes: records.length, nextOffset: 3, abortedTransactions });
        if (isOnDisk) readFromDisk(log);
        const reportedOffsets: number[] = [];
        log.reportDamage = (offset) => void reportedOffsets.push(offset);
        await broker.append('orders', ['a'], 1);

        await group.fetch({ partitions: BOTH, maxWaitMs: 0 });
        assert.deepEqual([await group.fetch({ partitions: BOTH }), reportedOffsets], [[UNKNOWN_SERVER_ERROR, '0-0#1'], [2]]);
      });
    }

    it('without an error if its log moves to another directory during the read', async () => {
      const partition = broker.partition('orders');
      partition.log.read = () => {
        Object.defineProperty(partition, 'log', { value: broker.partition('orders', 1).log });
        return Promise.reject(DISK_FAILURE);
      };
      assert.deepEqual(await group.fetch(), ['']);
    });

    it('with the error of a read, unless the log was only truncated', async () => {
      const { log } = broker.partition('orders');
      const read = log.read.bind(log);
      log.read = (_offset, options) => read(99, options);
      assert.deepEqual(await group.fetch(), ['']);

      log.read = () => Promise.reject(DISK_FAILURE);
      assert.deepEqual(await group.fetch(), [ErrorCode.KAFKA_STORAGE_ERROR]);
    });

    it('with the error of the read that counts its bytes', async () => {
      await group.fetch({ maxWaitMs: 0 });
      broker.partition('orders').log.read = () => {
        throw DISK_FAILURE;
      };
      assert.deepEqual(await group.fetch({ minBytes: 2 }), [ErrorCode.KAFKA_STORAGE_ERROR]);
    });

    it('without acquiring records or waiting if the connection is closed', async () => {
      const connection = new FakeConnection();
      connection.close();
      assert.equal(await group.fetch({ connection }), WAITING);
      assert.deepEqual([await group.fetch({ connection }), await group.fetch()], [[''], ['0-2#1']]);
    });

    it('never if the connection closes just after records have arrived', async () => {
      const fetch = await group.startFetch({ minBytes: 9000 });
      group.shares.clear();
      broker.connection.close();
      await broker.turn();
      assert.equal(fetch.isDone, false);
    });

    for (const [what, change, expected] of [
      ['the leader changes', () => changeLeadership(broker.partition('orders'), { leader: 2 }), [NOT_LEADER_OR_FOLLOWER]],
      ['the leader epoch changes', () => changeLeadership(broker.partition('orders'), { leaderEpoch: 1 }), []],
      ['share groups are disabled', () => group.shares.clear(), []],
    ] as const) {
      it(`at once when ${what}`, async () => {
        const fetch = await group.startFetch({ minBytes: 9000 });
        change();
        await broker.turn();
        assert.deepEqual(fetch.value, expected);
      });
    }
  });

  describe('has locks that', () => {
    it('expire one by one, unless they are renewed', async () => {
      await group.fetch({ maxRecords: 2 });
      await broker.advance(10);
      await group.fetch();
      await broker.advance(10);
      await group.acknowledge('1', RENEW);
      const fetch = await group.startFetch();
      await broker.advance(LOCK_MS - 21);
      assert.deepEqual(group.coordinator.written, []);

      const resume = group.coordinator.holdWrites();
      await broker.advance(1);
      assert.deepEqual(fetch.value, ['0-0#2']);

      resume();
      await broker.advance(LOCK_MS);
      assert.deepEqual(group.coordinator.written, ['0-0 available 1', '2-2 available 1', '1-1 available 1', '0-0 available 2']);
      assert.equal(broker.partitions.deadlines.size, 0);
    });

    it('a former leader does not end', async () => {
      await group.fetch();
      changeLeadership(broker.partition('orders'), { leaderEpoch: 1 });
      await broker.advance(LOCK_MS);
      assert.deepEqual(group.coordinator.written, []);
    });

    it('end with the session of their member', async () => {
      group.join('anna');
      await group.fetch();
      for (const memberId of ['unknown', 'anna']) await group.shares.release('group', memberId);
      assert.deepEqual(group.coordinator.written, ['0-2 available 1']);
    });
  });

  it('rolls back an acknowledgement that is refused in part or cannot be written', async () => {
    await group.fetch();
    await group.acknowledge('2', ACCEPT);
    assert.equal(await group.acknowledge('0-2', ACCEPT), ErrorCode.INVALID_RECORD_STATE);

    group.coordinator.errorCode = ErrorCode.COORDINATOR_LOAD_IN_PROGRESS;
    assert.equal(await group.acknowledge('0-1', ACCEPT), COORDINATOR_NOT_AVAILABLE);

    group.coordinator.errorCode = NONE;
    assert.equal(await group.acknowledge('0-1', RELEASE), NONE);
    assert.deepEqual(await group.fetch(), ['0-1#2']);
  });

  it(
    'takes no quadratic time for alternating acknowledgements',
    withinCpuTime(4000, async () => {
      const count = 10_000;
      Object.assign(group.limits, { hasDeadLetterQueue: true, maxRecordLocks: count });
      await broker.append(
        'orders',
        Array.from({ length: count }, () => ''),
      );
      await group.fetch({ maxRecords: count, batchSize: count, isRecordLimitStrict: true });

      const acknowledgements = Array.from({ length: count }, (_, offset) => {
        return { firstOffset: offset, lastOffset: offset, types: [offset % 2 === 0 ? REJECT : ACCEPT] };
      });
      await Promise.all([group.shares.acknowledge('group', 'anna', placeOf(0), acknowledgements), broker.turn()]);
      assert.equal(group.deadLetters.length, count / 2);
    }),
  );

  describe('sends to the dead-letter queue', () => {
    beforeEach(async () => {
      Object.assign(group.limits, { hasDeadLetterQueue: true, maxDeliveryCount: 1 });
      await group.fetch();
    });

    it('rejected records, and archives them', async () => {
      await group.acknowledge('0', ACCEPT);
      await group.acknowledge('1', REJECT);
      assert.deepEqual(
        [group.deadLetters, group.coordinator.written],
        [[1], ['0-0 acknowledged 1', '1-1 archiving 1', '1-1 archived 1']],
      );
    });

    it('after a failed write only the records whose last lock has expired', async () => {
      group.coordinator.errorCode = COORDINATOR_NOT_AVAILABLE;
      await group.acknowledge('1', REJECT);
      await broker.advance(LOCK_MS);
      assert.deepEqual(group.deadLetters, [0]);
    });
  });

  describe('is removed', () => {
    beforeEach(() => group.fetch({ partitions: BOTH }));

    it('when the coordinator fences it', async () => {
      group.coordinator.errorCode = ErrorCode.FENCED_STATE_EPOCH;
      assert.deepEqual([await group.acknowledge('0', ACCEPT), group.shares.size], [NOT_LEADER_OR_FOLLOWER, 1]);
    });

    it('when its leader changes', () => {
      changeLeadership(broker.partition('orders'), { leader: 2 });
      group.shares.removeStalePartitions();
      assert.equal(group.shares.size, 1);
    });

    it('when the last member disconnects', () => {
      const sizes = [group.join('anna'), group.join('ben')].map((connection) => {
        connection.close();
        return group.shares.size;
      });
      assert.deepEqual(sizes, [2, 0]);
    });
  });
});
