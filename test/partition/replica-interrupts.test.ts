/** A follower whose fetch waits at the leader because there are no new records. */
import { expect } from 'chai';
import { Replication } from '../../src/partition/replication.ts';
import { ErrorCode } from '../../src/wire/generated/errors.ts';
import type { FetchResponse } from '../../src/wire/generated/fetch.ts';
import { idOf, partitionRecord, SmallBroker } from '../support/small-broker.ts';

const SELF = 1;
const LEADER = 2;
const NO_THROTTLE = { isThrottled: () => false, record: () => undefined, isExceeded: false };

describe("A follower's fetch that waits for records", () => {
  let broker: SmallBroker;
  let replication: Replication;
  /** The partitions that each fetch includes. */
  let fetches: number[][];
  let waitsMs: number[];
  let end: (answer: FetchResponse | undefined) => void;

  beforeEach(async () => {
    broker = new SmallBroker();
    const topic = { kind: 'TopicRecord', value: { name: 'orders', topicId: idOf('orders') } } as const;
    await broker.applyRecords([topic, ...[0, 1, 2].map((index) => partitionRecord('orders', index, [LEADER, SELF], LEADER))]);
    fetches = [];
    waitsMs = [];
    replication = new Replication({
      clock: broker.clock,
      nodeId: SELF,
      getBrokerEpoch: () => 1,
      maxLagMs: 30_000,
      maxWaitMs: 500,
      minBytes: 1,
      maxBytes: 1000,
      partitionMaxBytes: 1000,
      backoffMs: 1000,
      isEligibleForIsr: () => true,
      throttles: { leader: NO_THROTTLE, follower: NO_THROTTLE },
      createLeaderEndPoint: () => ({
        fetch: ({ topics, maxWaitMs }) => {
          waitsMs.push(maxWaitMs);
          fetches.push(topics.flatMap(({ partitions }) => partitions.map(({ partition }) => partition)));
          return new Promise<FetchResponse | undefined>((resolve) => {
            end = resolve;
          });
        },
        interrupt: () => end(undefined),
        fetchOffsetRange: () => Promise.resolve(undefined),
      }),
      alterPartition: () => Promise.resolve(undefined),
      log: (message) => expect.fail(message),
    });
    replication.update(broker.partition('orders', 0));
    replication.update(broker.partition('orders', 1));
    await broker.turn();
  });

  afterEach(() => replication.stop());

  it('includes all partitions that were added in the same turn', () => {
    expect(fetches).to.deep.equal([[0, 1]]);
  });

  it('is interrupted when another partition is added', async () => {
    replication.update(broker.partition('orders', 2));
    await broker.advance(10);
    expect(fetches).to.deep.equal([
      [0, 1],
      [0, 1, 2],
    ]);
  });

  it('continues if only the ISR has changed', async () => {
    const partition = broker.partition('orders', 0);
    const { leaderId: leader, leaderEpoch, partitionEpoch, replicas } = partition;
    partition.applyLeaderAndIsr({ leader, leaderEpoch, partitionEpoch: partitionEpoch + 1, replicas, isr: [LEADER] });
    replication.update(partition);
    await broker.advance(10);
    expect(fetches).to.deep.equal([[0, 1]]);
  });

  /** Answers the current fetch, without a session. Partition 0 gets the error. */
  async function answer(errorCode?: ErrorCode): Promise<void> {
    const data = { partitionIndex: 0, errorCode, records: null, divergingEpoch: { epoch: -1 } };
    const responses = errorCode === undefined ? [] : [{ topicId: idOf('orders'), partitions: [data] }];
    end({ errorCode: 0, sessionId: 0, responses } as unknown as FetchResponse);
    await broker.turn();
  }

  it('soon asks again for a partition that its new leader does not know yet, and backs off in full later', async () => {
    await answer(ErrorCode.UNKNOWN_TOPIC_ID);
    await broker.advance(5);
    await answer();
    await broker.advance(60_000);
    await answer(ErrorCode.UNKNOWN_TOPIC_ID);
    await broker.advance(900);
    await answer();
    expect(fetches).to.deep.equal([[0, 1], [1], [0, 1], [1], [1]]);
    expect(waitsMs).to.deep.equal([500, 5, 500, 500, 100]);
  });

  it('is short while a new follower is outside the ISR, since only a fetch lets it join', async () => {
    const partition = broker.partition('orders', 0);
    const { leaderId: leader, leaderEpoch, partitionEpoch, replicas } = partition;
    partition.applyLeaderAndIsr({ leader, leaderEpoch, partitionEpoch: partitionEpoch + 1, replicas, isr: [LEADER] });
    for (const ms of [0, 40, 1000]) {
      await broker.advance(ms);
      await answer();
    }
    expect(waitsMs).to.deep.equal([500, 5, 40, 500]);
  });

  it('does not delay shutdown', async () => {
    await replication.stop();
    expect(fetches).to.have.length(1);
  });
});
