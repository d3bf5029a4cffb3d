/** Consumers that set `client.rack`, in a cluster of three brokers in three racks. */
import assert from 'node:assert/strict';
import { ErrorCode } from '../../src/wire/generated/errors.ts';
import type { FetchResponsePartitionData } from '../../src/wire/generated/fetch.ts';
import { buildBatch } from '../../src/wire/record-batch-builder.ts';
import { SmallCluster } from '../support/small-cluster.ts';

const LEADER = 1;
const FOLLOWER = 2;
const THIRD = 3;
const PATIENCE_MS = 15_000;
const RACKS = new Map([
  [LEADER, 'a'],
  [FOLLOWER, 'b'],
  [THIRD, 'c'],
]);

const batch = buildBatch({
  baseOffset: 0,
  partitionLeaderEpoch: -1,
  records: [{ key: null, value: Buffer.from('x'), timestamp: Date.now() }],
});

interface Asked {
  readonly rackId?: string;
  readonly offset?: number;
  readonly maxWaitMs?: number;
  readonly epoch?: number;
  readonly version?: number;
}

describe('A fetch with client.rack', () => {
  let cluster: SmallCluster;
  /** The offset of the record that was written for the current test. Fetches start there by default. */
  let ownOffset: number;

  async function start(): Promise<void> {
    cluster = await SmallCluster.start(0);
    const settings = {
      'replica.selector.class': 'org.apache.kafka.common.replica.RackAwareReplicaSelector',
      // Longer than the tests wait. They therefore fail if a follower receives a new high watermark only when its fetch times
      // out.
      'replica.fetch.wait.max.ms': String(2 * PATIENCE_MS),
      'replica.lag.time.max.ms': String(3 * PATIENCE_MS),
    };
    await Promise.all([...RACKS].map(([id, rack]) => cluster.join(id, { ...settings, 'broker.rack': rack })));
    const topic = { name: 'orders', numPartitions: -1, replicationFactor: -1, configs: [] };
    const assignments = [{ partitionIndex: 0, brokerIds: [LEADER, FOLLOWER, THIRD] }];
    const created = await cluster.ask(LEADER, 'createTopics', { topics: [{ ...topic, assignments }], timeoutMs: 5000 }, 7);
    assert.equal(created.topics[0]?.errorCode, ErrorCode.NONE);
  }

  async function produce(): Promise<number> {
    const topicData = [{ name: 'orders', partitionData: [{ index: 0, records: batch }] }];
    const request = { transactionalId: null, acks: -1, timeoutMs: 5000, topicData };
    const answer = (await cluster.ask(LEADER, 'produce', request, 9)).responses[0]?.partitionResponses[0];
    assert.equal(answer?.errorCode, ErrorCode.NONE);
    return Number(answer?.baseOffset);
  }

  async function fetch(from: number, asked: Asked = {}): Promise<FetchResponsePartitionData> {
    const { rackId = '', offset = ownOffset, maxWaitMs = 0, epoch = -1, version = 12 } = asked;
    const partition = { partition: 0, currentLeaderEpoch: epoch, fetchOffset: offset, partitionMaxBytes: 1000 };
    const topics = [{ topic: 'orders', partitions: [partition] }];
    const limits = { maxWaitMs, minBytes: 1, maxBytes: 1000 };
    const answer = await cluster.ask(from, 'fetch', { ...limits, topics, rackId, forgottenTopicsData: [] }, version);
    const data = answer.responses[0]?.partitions[0];
    assert.ok(data);
    return data;
  }

  const sizeOf = ({ records }: FetchResponsePartitionData): number => records?.length ?? 0;

  describe('while all brokers run', () => {
    before(start);
    beforeEach(async () => void (ownOffset = await produce()));
    after(() => cluster.stop());

    it("returns the replica in the consumer's rack, immediately and without records", async () => {
      const data = await fetch(LEADER, { rackId: 'b', maxWaitMs: PATIENCE_MS });
      assert.equal(data.preferredReadReplica, FOLLOWER);
      assert.equal(sizeOf(data), 0);
      assert.equal(Number(data.highWatermark), ownOffset + 1);
      assert.equal((await fetch(LEADER, { rackId: 'c' })).preferredReadReplica, THIRD);
    });

    it("returns records if the consumer is in the leader's rack, in an unknown rack, or in no rack", async () => {
      for (const rackId of ['a', 'z', '']) {
        const data = await fetch(LEADER, { rackId });
        assert.equal(data.preferredReadReplica, -1, rackId);
        assert.equal(sizeOf(data), batch.length, rackId);
      }
    });

    it('returns OFFSET_OUT_OF_RANGE, not another replica, if the offset does not exist', async () => {
      assert.equal((await fetch(LEADER, { rackId: 'b', offset: 99 })).errorCode, ErrorCode.OFFSET_OUT_OF_RANGE);
    });

    it('returns records from a follower as soon as they are committed', async () => {
      for (let i = 0; i < 3; i++) {
        const offset = Number((await fetch(LEADER)).highWatermark);
        const waiting = fetch(FOLLOWER, { rackId: 'b', offset, maxWaitMs: PATIENCE_MS });
        assert.equal(await produce(), offset);
        assert.equal(sizeOf(await waiting), batch.length);
      }
    });

    it('returns the errors of a follower', async () => {
      const errorOf = async (asked: Asked): Promise<number> => (await fetch(FOLLOWER, asked)).errorCode;
      assert.equal(await errorOf({ offset: 99 }), ErrorCode.OFFSET_OUT_OF_RANGE);
      assert.equal(await errorOf({ epoch: 99 }), ErrorCode.UNKNOWN_LEADER_EPOCH);
      assert.equal(await errorOf({ version: 10 }), ErrorCode.NOT_LEADER_OR_FOLLOWER);
      assert.equal((await fetch(FOLLOWER, { rackId: 'c' })).preferredReadReplica, -1);
    });

    it('observes a new log start offset on followers immediately', async () => {
      const offset = BigInt(await produce());
      const topics = [{ name: 'orders', partitions: [{ partitionIndex: 0, offset }] }];
      const answer = await cluster.ask(LEADER, 'deleteRecords', { topics, timeoutMs: PATIENCE_MS }, 2);
      assert.deepEqual(answer.topics[0]?.partitions, [{ partitionIndex: 0, lowWatermark: offset, errorCode: ErrorCode.NONE }]);
      assert.equal((await fetch(FOLLOWER, { rackId: 'b' })).errorCode, ErrorCode.OFFSET_OUT_OF_RANGE);
    });
  });

  describe('when a broker stops', () => {
    before(start);
    beforeEach(async () => void (ownOffset = await produce()));
    after(() => cluster.stop());

    it('returns records from the leader again once the nearest replica has left the ISR', async () => {
      await cluster.brokers.get(FOLLOWER)?.stop();
      cluster.brokers.delete(FOLLOWER);
      let data: FetchResponsePartitionData;
      do data = await fetch(LEADER, { rackId: 'b' });
      while (data.preferredReadReplica === FOLLOWER);
      assert.ok(sizeOf(data) > 0);
    });
  });
});
