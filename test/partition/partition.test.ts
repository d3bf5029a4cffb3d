/** Expected values follow Apache Kafka's Partition. */
import assert from 'node:assert/strict';
import type { WorstCaseDelays } from '../../src/partition/worst-case-delays.ts';
import { Partition } from '../../src/partition/partition.ts';
import { appendEndMarker } from '../../src/partition/transaction-end.ts';
import { ErrorCode } from '../../src/wire/generated/errors.ts';
import { batchOf, idOf } from '../support/small-broker.ts';
import { batchAt, changeLeadership, DISK_FAILURE, noteFetch, ReplicaFixture } from './replica-fixture.ts';

const { NONE, NOT_LEADER_OR_FOLLOWER, KAFKA_STORAGE_ERROR, OFFSET_OUT_OF_RANGE, FENCED_LEADER_EPOCH, UNKNOWN_LEADER_EPOCH } =
  ErrorCode;
const FOUR_RECORDS = [1, 1, 1, 1];

function append(partition: Partition, requiredAcks = 1): ErrorCode {
  const result = partition.append(batchOf(['a']), { requiredAcks, origin: 'client' });
  return result.ok ? NONE : result.error;
}

function waitFor(partition: Partition, event: 'onWritten' | 'onCommitted' | 'onTrimmed', offset: number): ErrorCode[] {
  const results: ErrorCode[] = [];
  partition[event](offset, (error) => results.push(error));
  return results;
}

function countWakes(partition: Partition): { count: number } {
  const wakes = { count: 0 };
  partition.addWaitingFetch({ wake: () => void wakes.count++ });
  return wakes;
}

function tryLeaderOperations(partition: Partition): Set<ErrorCode | undefined> {
  const verification = partition.startVerification({
    producerId: 1,
    producerEpoch: 0,
    baseSequence: 0,
    supportsEpochBump: false,
  });
  return new Set([
    append(partition),
    'error' in verification ? verification.error : NONE,
    partition.checkLeader(-1),
    partition.deleteRecordsBefore(0),
    waitFor(partition, 'onCommitted', 0)[0],
    waitFor(partition, 'onTrimmed', 0)[0],
  ]);
}

describe('A partition', () => {
  let fixture: ReplicaFixture;
  beforeEach(() => {
    fixture = new ReplicaFixture();
  });

  for (const [leader, error] of [
    [-1, NOT_LEADER_OR_FOLLOWER],
    [0, NOT_LEADER_OR_FOLLOWER],
    [1, NONE],
    [2, NOT_LEADER_OR_FOLLOWER],
  ] as const) {
    it(`on broker 1 answers requests for the leader with error ${error} if the leader is ${leader}`, async () => {
      const partition = await fixture.createReplica({ leader });
      noteFetch(partition, 0, 0);
      assert.deepEqual(tryLeaderOperations(partition), new Set([error]));
      assert.equal(partition.epochStartOffset, leader === 1 ? 0 : -1);
    });
  }

  it('without a log returns its first failure, even as the leader', () => {
    const partition = new Partition({ nodeId: 1, topic: 'orders', topicId: idOf('orders'), index: 0, log: KAFKA_STORAGE_ERROR });
    changeLeadership(partition, { leader: 1, leaderEpoch: 0, replicas: [1], isr: [1] });
    partition.fail(ErrorCode.UNKNOWN_TOPIC_OR_PARTITION);
    assert.deepEqual(tryLeaderOperations(partition), new Set([KAFKA_STORAGE_ERROR]));
    assert.throws(() => partition.log, /orders-0 is offline/);
  });

  it('accepts only its own leader epoch, or none', async () => {
    const partition = await fixture.createReplica();
    const errors = [-2, -1, 0, 4, 5, 6].map((epoch) => partition.checkLeader(epoch));
    assert.deepEqual(errors, [FENCED_LEADER_EPOCH, NONE, FENCED_LEADER_EPOCH, FENCED_LEADER_EPOCH, NONE, UNKNOWN_LEADER_EPOCH]);
  });

  for (const [isr, error] of [
    [[1], ErrorCode.NOT_ENOUGH_REPLICAS],
    [[1, 0], NONE],
    [[1, 0, 2], NONE],
  ] as const) {
    it(`with ${isr.length} of 2 required in-sync replicas answers acks=all with error ${error}`, async () => {
      const partition = await fixture.createReplica({ replicas: [1, 0, 2], isr, config: { minInsyncReplicas: 2 } });
      assert.deepEqual([append(partition, -1), append(partition, 0), append(partition, 1)], [error, NONE, NONE]);
    });
  }

  for (const [event, reached] of [
    ['onWritten', 4],
    ['onCommitted', 3],
    ['onTrimmed', 2],
  ] as const) {
    it(`runs ${event} at once up to the offset that it has reached, and fails the others when it resigns`, async () => {
      const partition = await fixture.createReplica({ epochs: FOUR_RECORDS, logStartOffset: 2 });
      noteFetch(partition, 0, 3, 2);
      const results = [reached - 1, reached, reached + 1].map((offset) => waitFor(partition, event, offset));
      assert.deepEqual(results, [[NONE], [NONE], []]);

      changeLeadership(partition, { leader: 0, leaderEpoch: 6 });
      assert.deepEqual(results, [[NONE], [NONE], [NOT_LEADER_OR_FOLLOWER]]);
    });
  }

  it('as a follower keeps waiting for a write when the leader changes or the log is truncated', async () => {
    const partition = await fixture.createReplica({ leader: 0 });
    const written = waitFor(partition, 'onWritten', 1);
    changeLeadership(partition, { leader: 2, leaderEpoch: 6 });
    changeLeadership(partition, { leader: 0, leaderEpoch: 7 });
    await partition.truncate(0);
    assert.deepEqual(written, []);
  });

  it('as the leader fails waiting writes when the log is truncated', async () => {
    const partition = await fixture.createReplica({ epochs: FOUR_RECORDS });
    const committed = waitFor(partition, 'onCommitted', 4);
    await partition.truncate(2);
    assert.deepEqual(committed, [NOT_LEADER_OR_FOLLOWER]);
  });

  for (const [offset, logStartOffset] of [
    [1, 1],
    [2, 2],
    [3, 2],
    [4, 2],
    [5, 5],
  ] as const) {
    it(`with the offsets 2 and 3 starts at ${logStartOffset} after a truncation to ${offset}`, async () => {
      const partition = await fixture.createReplica({ leader: 0, epochs: FOUR_RECORDS, logStartOffset: 2 });
      await partition.truncate(offset);
      assert.deepEqual([partition.log.logStartOffset, partition.log.logEndOffset], [logStartOffset, offset]);
      assert.equal(partition.log.sizeInBytes > 0, logStartOffset === 2);
    });
  }

  for (const [partitionEpoch, isr] of [
    [9, [1, 0]],
    [10, [1]],
    [11, [1]],
  ] as const) {
    it(`at partition epoch 10 has the ISR ${isr.join()} after a shrink with epoch ${partitionEpoch}`, async () => {
      const partition = await fixture.createReplica();
      changeLeadership(partition, { partitionEpoch, isr: [1] });
      assert.deepEqual(partition.isr, isr);
    });
  }

  for (const [leader, leaderEpoch, isNew] of [
    [1, 5, false],
    [1, 6, true],
    [0, 5, true],
    [2, 5, true],
  ] as const) {
    it(`${isNew ? 'begins' : 'continues'} epoch ${leaderEpoch} if broker ${leader} has led epoch 5`, async () => {
      const partition = await fixture.createReplica({ leader });
      partition.log.append(batchAt(0), { leaderEpoch: 5, origin: 'replication' });
      const wakes = countWakes(partition);
      changeLeadership(partition, { leader: 1, leaderEpoch });
      assert.deepEqual([partition.epochStartOffset, wakes.count], isNew ? [1, 1] : [0, 0]);
    });
  }

  it('tracks followers only while it leads them', async () => {
    const partition = await fixture.createReplica({ replicas: [0, 1, 2] });
    const track = (): number[] => [0, 1, 2, 3].filter((brokerId) => noteFetch(partition, brokerId, 0));
    assert.deepEqual(track(), [0, 2]);

    changeLeadership(partition, { replicas: [1, 2], isr: [1, 2] });
    assert.deepEqual(track(), [2]);

    changeLeadership(partition, { replicas: [1], isr: [1] });
    partition.maybeShrinkIsr();
    assert.deepEqual([track(), partition.followers], [[], undefined]);
  });

  it('tells waiting consumers from waiting followers', async () => {
    const partition = await fixture.createReplica();
    partition.addWaitingFetch({ isFromFollower: true, wake: () => {} });
    assert.equal(partition.hasWaitingConsumer, false);
    partition.addWaitingFetch({ wake: () => {} });
    assert.equal(partition.hasWaitingConsumer, true);
  });

  for (const committed of [true, false]) {
    it(`ends a transaction with ${committed ? 'a commit' : 'an abort'} marker`, async () => {
      const partition = await fixture.createReplica({ replicas: [1] });
      const producer = { producerId: 3, producerEpoch: 0 };
      partition.log.producerState.verifiesTransactions = false;
      await fixture.produce(partition, batchOf(['a'], { ...producer, baseSequence: 0, transactional: true }));
      appendEndMarker(
        partition,
        { ...producer, coordinatorEpoch: 0, committed, transactionVersion: 0 },
        fixture.broker.clock.now(),
      );
      await fixture.broker.turn();
      assert.deepEqual([partition.log.lastStableOffset, partition.log.abortedTransactions(0, 2).length], [2, committed ? 0 : 1]);
    });
  }

  describe('has a high watermark that', () => {
    for (const [offset, highWatermark, wakeCount] of [
      [1, 2, 0],
      [2, 2, 0],
      [3, 3, 1],
      [5, 4, 1],
    ] as const) {
      it(`goes from 2 to ${highWatermark} if the other replica reports ${offset} and the log ends at 4`, async () => {
        for (const leader of [0, 1]) {
          const partition = await fixture.createReplica({ leader, epochs: FOUR_RECORDS, highWatermark: 2 });
          const wakes = countWakes(partition);
          if (leader === 1) noteFetch(partition, 0, offset);
          else partition.adoptLeaderHighWatermark(offset);
          assert.deepEqual([partition.highWatermark, wakes.count], [highWatermark, wakeCount]);
        }
      });
    }

    it('follows the writes only on a leader that is the only in-sync replica', async () => {
      for (const [leader, isr, highWatermark] of [
        [1, [1], 1],
        [-1, [1], 0],
        [1, [0], 0],
        [1, [2], 0],
      ] as const) {
        const partition = await fixture.createReplica({ leader, replicas: [1], isr });
        const wakes = countWakes(partition);
        partition.log.append(batchAt(0), { leaderEpoch: 5, origin: 'replication' });
        await fixture.broker.turn();
        assert.deepEqual([partition.highWatermark, wakes.count], [highWatermark, highWatermark]);
      }
    });

    it('the worst case can hold back until a write waits for it', async () => {
      const offered: number[] = [];
      const highWatermark: WorstCaseDelays['limitHighWatermark'] = (late, offset, isAwaited) => {
        offered.push(offset);
        return isAwaited ? offset : late.highWatermark;
      };
      const partition = await fixture.createReplica({
        replicas: [1],
        worstCaseDelays: { limitHighWatermark: highWatermark, onConsumerWaiting: (_partition) => {} } as WorstCaseDelays,
      });
      const wakes = countWakes(partition);
      await fixture.produce(partition);
      assert.deepEqual([partition.highWatermark, wakes.count, offered], [0, 0, [1]]);

      const committed = waitFor(partition, 'onCommitted', 1);
      partition.advanceHighWatermark();
      assert.deepEqual(committed, [NONE]);
    });
  });

  describe('deletes records', () => {
    for (const [offset, error, logStartOffset] of [
      [-2, OFFSET_OUT_OF_RANGE, 1],
      [-1, NONE, 3],
      [0, NONE, 1],
      [1, NONE, 1],
      [2, NONE, 2],
      [3, NONE, 3],
      [4, OFFSET_OUT_OF_RANGE, 1],
    ] as const) {
      it(`before ${offset} with error ${error} if the offsets 1 and 2 are committed`, async () => {
        const partition = await fixture.createReplica({ epochs: FOUR_RECORDS, logStartOffset: 1, highWatermark: 3 });
        const wakes = countWakes(partition);
        assert.equal(partition.deleteRecordsBefore(offset), error);
        assert.deepEqual([partition.log.logStartOffset, wakes.count > 0], [logStartOffset, logStartOffset > 1]);
      });
    }

    it('unless its only cleanup policy is compaction', async () => {
      for (const [cleanupPolicy, error] of [
        [['compact'], ErrorCode.POLICY_VIOLATION],
        [['compact', 'delete'], NONE],
        [[], NONE],
      ] as const) {
        const partition = await fixture.createReplica({ config: { cleanupPolicy } });
        assert.equal(partition.deleteRecordsBefore(0), error);
      }
    });

    it('at once if it has no followers, and lets consumers wait on', async () => {
      const partition = await fixture.createReplica({ replicas: [1], epochs: FOUR_RECORDS });
      const wakes = countWakes(partition);
      partition.deleteRecordsBefore(2);
      assert.deepEqual([partition.lowWatermark, wakes.count], [2, 0]);
    });

    it('and waits for live followers only', async () => {
      const partition = await fixture.createReplica({ replicas: [0, 1, 2], epochs: FOUR_RECORDS, logStartOffset: 2 });
      fixture.fenced.add(2);
      const trimmed = waitFor(partition, 'onTrimmed', 2);
      noteFetch(partition, 0, 4, 1);
      assert.deepEqual(trimmed, []);
      noteFetch(partition, 0, 4, 2);
      assert.deepEqual(trimmed, [NONE]);
    });
  });

  for (const [leader, latestEpoch] of [
    [1, 5],
    [0, -1],
  ] as const) {
    it(`led by broker ${leader} gives its new log the epoch ${latestEpoch}, and ignores a failure of the old log`, async () => {
      const partition = await fixture.createReplica({ leader });
      const oldLog = partition.log;
      partition.replaceLog(await fixture.createLog());
      oldLog.fail(DISK_FAILURE);
      assert.deepEqual([partition.unavailabilityError, partition.log.leaderEpochs.latestEpoch], [NONE, latestEpoch]);
    });
  }
});
