/** Expected values follow Apache Kafka's AbstractFetcherThread, FetchSessionHandler and Partition. */
import assert from 'node:assert/strict';
import type { Partition } from '../../src/partition/partition.ts';
import type { AlterPartitionResponse } from '../../src/wire/generated/alter-partition.ts';
import { ErrorCode } from '../../src/wire/generated/errors.ts';
import { idOf } from '../support/small-broker.ts';
import {
  BATCH_BYTES,
  batchAt,
  changeLeadership,
  DISK_FAILURE,
  MAX_LAG_MS,
  noteFetch,
  observe,
  ReplicaFixture,
} from './replica-fixture.ts';
import { reportGap } from './gap.ts';

const { NONE, OFFSET_OUT_OF_RANGE, UNKNOWN_SERVER_ERROR, NOT_LEADER_OR_FOLLOWER, KAFKA_STORAGE_ERROR } = ErrorCode;
const FOUR_RECORDS = [0, 0, 2, 2];

const rangeOf = ({ log }: Partition): number[] => [log.logStartOffset, log.logEndOffset];

describe('Replication', () => {
  let fixture: ReplicaFixture;
  beforeEach(() => {
    fixture = new ReplicaFixture();
  });

  const leaders = (): number[] => fixture.fetches.map(({ leaderId }) => leaderId);
  const sentPartitions = () => fixture.fetches[0]?.request.topics.flatMap(({ partitions }) => partitions) ?? [];

  function nextFetch() {
    const request = fixture.fetches[0]?.request;
    const forgotten = request?.forgottenTopicsData?.flatMap(({ partitions }) => partitions);
    return { epoch: request?.sessionEpoch, sent: sentPartitions().map(({ partition }) => partition), forgotten };
  }

  describe('fetches', () => {
    it('once from each other live broker that leads a partition', async () => {
      fixture.fenced.add(3);
      await fixture.replicate({}, ...[-1, 0, 1, 2, 3].map((leader, index) => ({ leader, index: index + 1 })));
      assert.deepEqual(leaders(), [0, 2]);
    });

    for (const [before, leader, expected] of [
      [0, 2, [2]],
      [2, 0, [0]],
      [0, 1, []],
      [0, -1, []],
    ] as const) {
      it(`no longer from broker ${before} when the leader becomes ${leader}`, async () => {
        const partition = await fixture.replicate({ leader: before });
        changeLeadership(partition, { leader });
        fixture.replication.update(partition);
        await fixture.respond([{ records: batchAt(0) }]);
        assert.deepEqual([leaders(), rangeOf(partition)], [expected, [0, 0]]);
      });
    }

    it('no partition that has failed', async () => {
      const partition = await fixture.replicate();
      partition.fail(KAFKA_STORAGE_ERROR);
      fixture.replication.update(partition);
      await fixture.respond([]);
      assert.deepEqual([leaders(), fixture.broker.clock.nextAt()], [[], undefined]);
    });

    it('anew from a broker that has changed, and on from the others', async () => {
      await fixture.replicate({}, { index: 1, leader: 2 }, { index: 2, leader: 3 });
      await fixture.replication.handleBrokerChange(2);
      await fixture.broker.advance(10);
      assert.deepEqual([leaders(), fixture.interruptions], [[0, 3, 2], 1]);
    });

    it('nothing after it has stopped', async () => {
      await fixture.replicate();
      const stopping = observe(fixture.replication.stop());
      await fixture.replicate({ index: 1, leader: 2 });
      assert.deepEqual([stopping.isDone, leaders()], [true, []]);
    });

    it('without an interruption for partitions that it adds between two requests', async () => {
      await fixture.replicate({}, { index: 1 });
      await fixture.broker.advance(10);
      assert.equal(fixture.interruptions, 0);
    });

    for (const [isr, applies, isExceeded, expected] of [
      [[0], true, true, []],
      [[0], true, false, [0]],
      [[0], false, true, [0]],
      [[0, 1], true, true, [0]],
    ] as const) {
      it(`${expected.length > 0 ? 'on' : 'no more'} with the throttle ${JSON.stringify({ isr, applies, isExceeded })}`, async () => {
        await fixture.replicate({ isr }, { isr, index: 1 });
        Object.assign(fixture.throttles.follower, { applies, isExceeded });
        await fixture.respond([{ records: batchAt(0) }, { partitionIndex: 1 }]);
        assert.deepEqual([leaders(), fixture.throttles.follower.recorded], [expected, applies ? [BATCH_BYTES] : []]);

        await fixture.replication.stop();
        assert.equal(fixture.interruptions, expected.length);
      });
    }
  });

  describe('has a fetch session that', () => {
    it('gets only the partitions whose position has changed', async () => {
      const partition = await fixture.replicate({ epochs: [5, 5] }, { index: 1 });
      assert.deepEqual(nextFetch(), { epoch: 0, sent: [0, 1], forgotten: [] });

      await fixture.respond([{ records: null }]);
      assert.deepEqual(nextFetch(), { epoch: 1, sent: [], forgotten: [] });

      const changes = [
        { records: batchAt(2) },
        { highWatermark: 1, logStartOffset: 1 },
        { divergingEpoch: { epoch: 5, endOffset: 2 } },
      ];
      for (const [index, change] of changes.entries()) {
        await fixture.respond([change]);
        assert.deepEqual(nextFetch(), { epoch: index + 2, sent: [0], forgotten: [] });
      }

      partition.log.leaderEpochs.assign(6, 2);
      await fixture.respond([]);
      assert.equal(sentPartitions()[0]?.lastFetchedEpoch, 6);
    });

    for (const response of [
      { sessionId: 0 },
      { errorCode: ErrorCode.INVALID_FETCH_SESSION_EPOCH },
      { errorCode: UNKNOWN_SERVER_ERROR },
    ]) {
      it(`begins again after ${JSON.stringify(response)}`, async () => {
        fixture.replication.removePartition(await fixture.replicate({}, { index: 1 }));
        await fixture.respond([], response);
        assert.deepEqual(nextFetch(), { epoch: 0, sent: [1], forgotten: [] });
      });
    }

    it('gets a log start offset that a truncation has lowered', async () => {
      const partition = await fixture.replicate({ epochs: [5, 5], logStartOffset: 2 });
      await fixture.respond([{ records: batchAt(0, 5, 2) }]);
      assert.deepEqual([rangeOf(partition), sentPartitions()[0]?.logStartOffset], [[0, 2], 0]);
    });

    it('forgets a removed partition', async () => {
      fixture.replication.removePartition(await fixture.replicate({}, { index: 1 }));
      await fixture.respond([{}]);
      assert.deepEqual(nextFetch(), { epoch: 1, sent: [], forgotten: [0] });
    });

    it('does not keep a partition that is removed while all others back off', async () => {
      fixture.replication.removePartition(await fixture.replicate({}, { index: 1 }));
      await fixture.respond([{ partitionIndex: 1, errorCode: ErrorCode.UNKNOWN_LEADER_EPOCH }]);
      await fixture.broker.advance(50);
      assert.deepEqual(nextFetch(), { epoch: 1, sent: [1], forgotten: [0] });
    });

    it('keeps a partition with a new leader epoch', async () => {
      const partition = await fixture.replicate();
      changeLeadership(partition, { leaderEpoch: 6 });
      fixture.replication.update(partition);
      await fixture.respond([{ records: batchAt(0) }]);
      assert.deepEqual(nextFetch(), { epoch: 1, sent: [0], forgotten: [] });
      assert.deepEqual([sentPartitions()[0]?.currentLeaderEpoch, rangeOf(partition)], [6, [0, 0]]);
    });

    it('forgets a partition whose disk has failed', async () => {
      const partition = await fixture.replicate({}, { index: 1 });
      partition.fail(KAFKA_STORAGE_ERROR);
      await fixture.respond([{ records: batchAt(0) }]);
      assert.deepEqual([nextFetch(), rangeOf(partition)], [{ epoch: 1, sent: [], forgotten: [0] }, [0, 0]]);
    });

    it('forgets a throttled partition that has got a new leader epoch', async () => {
      const partition = await fixture.replicate({ isr: [0] }, { index: 1 });
      Object.assign(fixture.throttles.follower, { applies: true, isExceeded: true });
      changeLeadership(partition, { leaderEpoch: 6 });
      fixture.replication.update(partition);
      await fixture.respond([]);
      assert.deepEqual(nextFetch(), { epoch: 1, sent: [], forgotten: [0] });
    });

    for (const errorCode of [NOT_LEADER_OR_FOLLOWER, UNKNOWN_SERVER_ERROR]) {
      it(`leaves out a partition for replica.fetch.backoff.ms after error ${errorCode}`, async () => {
        const partition = await fixture.replicate({ epochs: [0] }, { index: 1 });
        await fixture.broker.advance(1000);
        await fixture.respond([{ errorCode, highWatermark: 1 }]);
        assert.deepEqual([nextFetch().forgotten, partition.highWatermark], [[0], 0]);

        for (const [passedMs, sent, maxWaitMs] of [
          [49, [], 1],
          [1, [0], 500],
        ] as const) {
          await fixture.broker.advance(passedMs);
          await fixture.respond([]);
          assert.deepEqual(
            [nextFetch().sent, nextFetch().forgotten, fixture.fetches[0]?.request.maxWaitMs],
            [sent, [], maxWaitMs],
          );
        }
      });
    }
  });

  describe('on a follower', () => {
    for (const [epoch, endOffset, logEndOffset, warning] of [
      [0, 1, 1, /were committed, and are lost/],
      [0, 3, 2, /were not committed/],
      [2, 3, 3, /were not committed/],
      [2, 4, 4, /^$/],
      [3, 3, 3, /from offset 4 to 3/],
      [3, 5, 4, /^$/],
    ] as const) {
      it(`truncates to ${logEndOffset} if the leader's epoch ${epoch} ends at ${endOffset}`, async () => {
        const partition = await fixture.replicate({ epochs: FOUR_RECORDS, highWatermark: 2 });
        await fixture.respond([{ divergingEpoch: { epoch, endOffset }, highWatermark: 9 }]);
        assert.deepEqual([rangeOf(partition), partition.highWatermark], [[0, logEndOffset], Math.min(2, logEndOffset)]);
        assert.match(fixture.logged.join(), warning);
      });
    }

    it('takes no high watermark from a response that diverges at epoch 0', async () => {
      const partition = await fixture.replicate({ epochs: FOUR_RECORDS });
      await fixture.respond([{ divergingEpoch: { epoch: 0, endOffset: 2 }, highWatermark: 2 }]);
      assert.equal(partition.highWatermark, 0);
    });

    for (const [offsets, range, logCount] of [
      [{ startOffset: 0, endOffset: 3 }, [0, 3], 1],
      [{ startOffset: 0, endOffset: 4 }, [0, 4], 0],
      [{ startOffset: 4, endOffset: 9 }, [0, 4], 0],
      [{ startOffset: 5, endOffset: 9 }, [5, 5], 1],
      [undefined, [0, 4], 0],
    ] as const) {
      it(`that is out of range at 4 keeps ${range.join(' to ')} if the leader has ${JSON.stringify(offsets)}`, async () => {
        const partition = await fixture.replicate({ epochs: FOUR_RECORDS });
        fixture.leaderOffsets = () => Promise.resolve(offsets);
        await fixture.respond([{ errorCode: OFFSET_OUT_OF_RANGE }]);
        assert.deepEqual([rangeOf(partition), fixture.logged.length], [range, logCount]);
      });
    }

    for (const [logStartOffset, expected] of [
      [0, 1],
      [2, 2],
      [3, 3],
      [4, 1],
    ] as const) {
      it(`with the high watermark 3 moves its start from 1 to ${expected} if the leader starts at ${logStartOffset}`, async () => {
        const partition = await fixture.replicate({ epochs: FOUR_RECORDS, logStartOffset: 1 });
        await fixture.respond([{ highWatermark: 3, logStartOffset }]);
        assert.deepEqual([rangeOf(partition), fixture.logged], [[expected, 4], []]);
      });
    }

    for (const [errorCode, logEndOffset] of [
      [OFFSET_OUT_OF_RANGE, 2],
      [NOT_LEADER_OR_FOLLOWER, 4],
      [UNKNOWN_SERVER_ERROR, 4],
    ] as const) {
      it(`with a gap at 2 ends at ${logEndOffset} after error ${errorCode}`, async () => {
        const partition = await fixture.replicate({ epochs: FOUR_RECORDS });
        reportGap(partition.log, 2);
        await fixture.respond([]);
        await fixture.respond([{ errorCode }]);
        assert.equal(partition.log.logEndOffset, logEndOffset);
      });
    }

    it('does not replace its records with an overlapping batch', async () => {
      const partition = await fixture.replicate({ epochs: FOUR_RECORDS });
      await fixture.respond([{ records: batchAt(3, 5, 3) }]);
      assert.deepEqual([rangeOf(partition), leaders()], [[0, 4], []]);
      assert.match(fixture.logged.join(), /refuses the batches of its source/);
    });

    it('keeps its log start offset if compaction has removed the first batches', async () => {
      const partition = await fixture.replicate();
      await fixture.respond([{ records: batchAt(3).subarray(0, 5) }]);
      await fixture.respond([{ records: batchAt(3) }]);
      assert.deepEqual(rangeOf(partition), [0, 4]);
    });

    it("accepts an overlapping batch if its records end before the leader's log start offset", async () => {
      const partition = await fixture.replicate({ epochs: FOUR_RECORDS });
      await fixture.respond([{ records: batchAt(3, 5, 3), logStartOffset: 5 }]);
      assert.deepEqual([partition.log.logEndOffset, fixture.logged], [6, []]);
    });

    it('leaves the report of a disk failure to the log directory', async () => {
      const partition = await fixture.replicate();
      const append = partition.log.append.bind(partition.log);
      partition.log.append = (records, options) => {
        partition.log.fail(DISK_FAILURE);
        return append(records, options);
      };
      await fixture.respond([{ records: batchAt(0) }]);
      assert.deepEqual([partition.unavailabilityError, fixture.logged], [KAFKA_STORAGE_ERROR, []]);
    });

    describe('ignores a response', () => {
      const elect = (partition: Partition): void => changeLeadership(partition, { leader: 2, leaderEpoch: 6 });

      for (const [what, change, logEndOffset] of [
        ['a new leader epoch', elect, 4],
        ['a truncation', (partition: Partition) => partition.truncate(3), 3],
        ['an append', ({ log }: Partition) => void log.append(batchAt(4), { leaderEpoch: 5, origin: 'replication' }), 5],
      ] as const) {
        it(`that follows ${what}`, async () => {
          const partition = await fixture.replicate({ epochs: FOUR_RECORDS });
          await change(partition);
          await fixture.respond([{ divergingEpoch: { epoch: 0, endOffset: 1 } }]);
          assert.equal(partition.log.logEndOffset, logEndOffset);
        });
      }

      it('with the offsets of an earlier leader', async () => {
        const partition = await fixture.replicate({ epochs: FOUR_RECORDS });
        fixture.leaderOffsets = async () => {
          elect(partition);
          return { startOffset: 0, endOffset: 1 };
        };
        await fixture.respond([{ errorCode: OFFSET_OUT_OF_RANGE }]);
        assert.deepEqual(rangeOf(partition), [0, 4]);
      });

      it('if the leader changes while the log restarts', async () => {
        const partition = await fixture.replicate({ epochs: [0], logStartOffset: 1 });
        const truncate = partition.truncate.bind(partition);
        partition.truncate = (offset) => truncate(offset).then(() => elect(partition));
        await fixture.respond([{ records: batchAt(0, 5, 3) }]);
        assert.deepEqual(rangeOf(partition), [0, 0]);
      });

      for (const [what, change] of [
        ['leader changes', elect],
        ['disk fails', (partition: Partition) => partition.fail(KAFKA_STORAGE_ERROR)],
      ] as const) {
        it(`with a high watermark if the ${what} during the write`, async () => {
          const partition = await fixture.replicate();
          partition.onWritten(1, () => change(partition));
          await fixture.respond([{ records: batchAt(0), highWatermark: 1 }]);
          assert.deepEqual([rangeOf(partition), partition.highWatermark], [[0, 1], 0]);
        });
      }
    });
  });

  describe('on a leader', () => {
    const proposedIsrs = () =>
      fixture.alterations.map(({ request }) =>
        request.topics.flatMap(({ partitions }) =>
          partitions.map(({ newIsrWithEpochs }) => newIsrWithEpochs?.map(({ brokerId }) => brokerId).join()),
        ),
      );

    /** The result for orders-1, after those of other partitions. */
    function responseWith(errorCode: number): AlterPartitionResponse {
      const result = {
        partitionIndex: 1,
        errorCode,
        leaderId: 1,
        leaderEpoch: 5,
        partitionEpoch: 11,
        isr: [0, 1],
        leaderRecoveryState: 0,
      };
      const other = { ...result, errorCode: NONE, isr: [9] };
      const topics = [
        { topicId: idOf('other'), partitions: [other] },
        { topicId: idOf('orders'), partitions: [{ ...other, partitionIndex: 0 }, { ...other, partitionIndex: 2 }, result] },
      ];
      return { throttleTimeMs: 0, errorCode: NONE, topics };
    }

    async function respond(response: AlterPartitionResponse | undefined): Promise<void> {
      fixture.alterations.shift()?.respond(response);
      await fixture.broker.turn();
    }

    async function proposeExpansion(index = 1): Promise<Partition> {
      const partition = await fixture.createReplica({ index, replicas: [0, 1, 2], isr: [1] });
      noteFetch(partition, 0, 0);
      await fixture.broker.turn();
      return partition;
    }

    it('removes the lagging followers of all partitions in one request, with one timer', async () => {
      await fixture.replicate({ leader: 1 }, { leader: 1, index: 1 });
      await fixture.broker.advance(MAX_LAG_MS);
      assert.deepEqual(proposedIsrs(), []);

      await fixture.broker.advance(MAX_LAG_MS / 2);
      assert.deepEqual(proposedIsrs(), [['1', '1']]);

      await fixture.replication.stop();
      await respond(undefined);
      assert.deepEqual([proposedIsrs(), fixture.broker.clock.nextAt()], [[], undefined]);
    });

    it('needs no timer without followers', async () => {
      await fixture.replicate({ leader: 1, replicas: [1] });
      assert.equal(fixture.broker.clock.nextAt(), undefined);
    });

    for (const [what, response, isr, proposals] of [
      ['applies an accepted ISR', responseWith(NONE), [0, 1], [['0,1,2']]],
      ['may propose again after INELIGIBLE_REPLICA', responseWith(ErrorCode.INELIGIBLE_REPLICA), [1], [['1,2']]],
      ['waits for the metadata after INVALID_UPDATE_VERSION', responseWith(ErrorCode.INVALID_UPDATE_VERSION), [1], []],
      [
        'repeats a proposal after an error of the request',
        { ...responseWith(NONE), errorCode: ErrorCode.STALE_BROKER_EPOCH },
        [1],
        [['0,1']],
      ],
      [
        'repeats a proposal after an unknown error of the request',
        { ...responseWith(NONE), errorCode: UNKNOWN_SERVER_ERROR },
        [1],
        [['0,1']],
      ],
      ['repeats a proposal without a response', undefined, [1], [['0,1']]],
    ] as const) {
      it(what, async () => {
        const partition = await proposeExpansion();
        await respond(response);
        noteFetch(partition, 2, 0);
        await fixture.broker.turn();
        assert.deepEqual([partition.isr, proposedIsrs()], [isr, proposals]);
      });
    }

    for (const [what, response, proposals] of [
      ['an outdated controller', responseWith(ErrorCode.NOT_CONTROLLER), [['0,1']]],
      ['an unknown error', responseWith(UNKNOWN_SERVER_ERROR), [['0,1']]],
      ['a missing result', { ...responseWith(NONE), topics: responseWith(NONE).topics.slice(0, 1) }, [['0,1']]],
      ['a fenced leader epoch', responseWith(ErrorCode.FENCED_LEADER_EPOCH), []],
    ] as const) {
      it(`${proposals.length > 0 ? 'repeats' : 'gives up'} the proposal for a partition after ${what}`, async () => {
        const partition = await proposeExpansion();
        fixture.replication.update(partition);
        await respond(response);
        await fixture.broker.advance(MAX_LAG_MS);
        assert.deepEqual([partition.isr, proposedIsrs()], [[1], proposals]);
      });
    }

    for (const [what, change] of [
      ['changed', (partition: Partition) => changeLeadership(partition, { isr: [0, 1] })],
      ['gone offline', (partition: Partition) => partition.fail(KAFKA_STORAGE_ERROR)],
    ] as const) {
      it(`does not repeat a failed proposal after the partition has ${what}`, async () => {
        const partition = await proposeExpansion();
        fixture.replication.update(partition);
        await respond(responseWith(UNKNOWN_SERVER_ERROR));
        change(partition);
        await fixture.broker.advance(MAX_LAG_MS);
        assert.deepEqual(proposedIsrs(), []);
      });
    }

    it('sends one request at a time, and does not repeat a proposal that a newer one has replaced', async () => {
      const partition = await proposeExpansion();
      changeLeadership(partition, { isr: [0, 1] });
      noteFetch(partition, 2, 0);
      await fixture.broker.turn();
      assert.deepEqual(proposedIsrs(), [['0,1']]);

      await respond(undefined);
      assert.deepEqual(proposedIsrs(), [['0,1,2']]);
    });

    it('reports once per outage that it has been unable to remove a follower for two seconds', async () => {
      const reports: unknown[] = [];
      fixture = new ReplicaFixture({ onIsrShrinkBlocked: (missing) => void reports.push([...missing]) });
      const failAfter = async (delayMs: number): Promise<number> => {
        await fixture.broker.advance(delayMs);
        await respond(undefined);
        return reports.length;
      };
      await proposeExpansion();
      assert.deepEqual([await failAfter(0), await failAfter(2000)], [0, 0]);

      await fixture.replicate({ leader: 1 });
      await fixture.broker.advance(2 * MAX_LAG_MS);
      await respond({ ...responseWith(NONE), errorCode: ErrorCode.NOT_CONTROLLER });
      assert.deepEqual([await failAfter(0), await failAfter(1999), await failAfter(1), await failAfter(5000)], [0, 0, 1, 1]);
      assert.deepEqual(reports, [[['orders-0', [0]]]]);
    });
  });
});
