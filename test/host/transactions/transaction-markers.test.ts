/** Markers from other brokers (WriteTxnMarkers), for user partitions and for __consumer_offsets. */
import { expect } from 'chai';
import { TransactionMarkers } from '../../../src/host/transactions/transaction-markers.ts';
import { ErrorCode } from '../../../src/wire/generated/errors.ts';
import { SmallBroker } from '../../support/small-broker.ts';
import { type Producer, TransactionalBroker } from '../../support/transactional-broker.ts';

async function ready(): Promise<{ one: TransactionalBroker; producer: Producer }> {
  const one = new TransactionalBroker();
  await one.small.createTopic('t', 2);
  await one.ask('findCoordinator', 6, { keyType: 0, coordinatorKeys: ['g'] });
  return { one, producer: await one.init('id') };
}

interface Marker {
  readonly producerEpoch?: number;
  readonly coordinatorEpoch?: number;
  readonly committed?: boolean;
  readonly transactionVersion?: number;
  readonly topic?: string;
  readonly index?: number;
}

async function mark(one: TransactionalBroker, { producerId, producerEpoch }: Producer, marker: Marker = {}): Promise<number> {
  const { topic = 't', index = 0, committed = false, coordinatorEpoch = 3, transactionVersion = 0 } = marker;
  const answer = await one.ask('writeTxnMarkers', 2, {
    markers: [
      {
        producerId,
        producerEpoch: marker.producerEpoch ?? producerEpoch,
        transactionResult: committed,
        coordinatorEpoch,
        transactionVersion,
        topics: [{ name: topic, partitionIndexes: [index] }],
      },
    ],
  });
  return answer.markers[0]?.topics[0]?.partitions[0]?.errorCode ?? -1;
}

describe('WriteTxnMarkers', () => {
  it('ends a transaction, even a hanging one, and responds when the marker is committed', async () => {
    const { one, producer } = await ready();
    await one.produce(producer, 't', ['a']);
    const { log } = one.small.partition('t');
    expect(log.lastStableOffset).to.equal(0);
    expect(await mark(one, producer)).to.equal(ErrorCode.NONE);
    expect(log.lastStableOffset).to.equal(2);
    expect(log.producerState.get(producer.producerId)?.coordinatorEpoch).to.equal(3);
  });

  it('fences older coordinators and producers, and requires a higher epoch with transaction.version 2', async () => {
    const { one, producer } = await ready();
    await one.produce(producer, 't', ['a']);
    expect(await mark(one, producer, { transactionVersion: 2 })).to.equal(ErrorCode.INVALID_PRODUCER_EPOCH);
    expect(await mark(one, producer, { producerEpoch: 1, transactionVersion: 2 })).to.equal(ErrorCode.NONE);
    expect(await mark(one, producer, { producerEpoch: 1, transactionVersion: 2 }), 'again').to.equal(ErrorCode.NONE);
    expect(await mark(one, producer, { producerEpoch: 1, coordinatorEpoch: 2 })).to.equal(
      ErrorCode.TRANSACTION_COORDINATOR_FENCED,
    );
    expect(await mark(one, producer)).to.equal(ErrorCode.INVALID_PRODUCER_EPOCH);
  });

  it('returns UNKNOWN_TOPIC_OR_PARTITION for unknown partitions', async () => {
    const { one, producer } = await ready();
    expect(await mark(one, producer, { index: 7 })).to.equal(ErrorCode.UNKNOWN_TOPIC_OR_PARTITION);
    expect(await mark(one, producer, { topic: 'none' })).to.equal(ErrorCode.UNKNOWN_TOPIC_OR_PARTITION);
    expect((await one.ask('writeTxnMarkers', 1, { markers: [] })).markers).to.deep.equal([]);
  });

  it('writes one marker for duplicate partitions', async () => {
    const { one, producer } = await ready();
    const topics = [
      { name: 't', partitionIndexes: [0, 0] },
      { name: 't', partitionIndexes: [0] },
    ];
    const marker = { ...producer, transactionResult: true, coordinatorEpoch: 1, topics };
    const { markers } = await one.ask('writeTxnMarkers', 1, { markers: [marker] });
    expect(markers[0]?.topics.map(({ partitions }) => partitions.length)).to.deep.equal([1]);
    expect(one.small.partition('t').log.logEndOffset).to.equal(1);
  });

  it('returns the results of several markers of one producer together', async () => {
    const { one, producer } = await ready();
    const marker = (index: number) => ({
      ...producer,
      transactionResult: true,
      coordinatorEpoch: 1,
      topics: [{ name: 't', partitionIndexes: [index] }],
    });
    const { markers } = await one.ask('writeTxnMarkers', 1, { markers: [marker(0), marker(1), marker(9)] });
    expect(markers).to.have.length(1);
    expect(markers[0]?.topics[0]?.partitions.map(({ partitionIndex, errorCode }) => [partitionIndex, errorCode])).to.deep.equal([
      [0, 0],
      [1, 0],
      [9, ErrorCode.UNKNOWN_TOPIC_OR_PARTITION],
    ]);
  });

  it("commits or discards a group's offsets", async () => {
    for (const committed of [true, false]) {
      const { one, producer } = await ready();
      const index = one.groups.topic.partitionOf('g');
      const commit = await one.ask('txnOffsetCommit', 5, {
        ...producer,
        groupId: 'g',
        topics: [{ name: 't', partitions: [{ partitionIndex: 0, committedOffset: 4, committedMetadata: '' }] }],
      });
      expect(commit.topics[0]?.partitions[0]?.errorCode).to.equal(0);
      const offset = async (requireStable: boolean) => {
        const topics = [{ name: 't', partitionIndexes: [0] }];
        const { groups } = await one.ask('offsetFetch', 9, { groups: [{ groupId: 'g', topics }], requireStable });
        const found = groups[0]?.topics[0]?.partitions[0];
        return [found?.errorCode, Number(found?.committedOffset)];
      };
      expect(await offset(false)).to.deep.equal([0, -1]);
      expect(await offset(true)).to.deep.equal([ErrorCode.UNSTABLE_OFFSET_COMMIT, -1]);
      expect(await mark(one, producer, { topic: '__consumer_offsets', index, committed })).to.equal(0);
      expect(await offset(true)).to.deep.equal([0, committed ? 4 : -1]);
      one.restart();
      await one.settle();
      expect(await offset(true), 'after a load').to.deep.equal([0, committed ? 4 : -1]);
      one.groups.topic.onResigned(one.small.partition('__consumer_offsets', index));
      expect(await mark(one, producer, { topic: '__consumer_offsets', index })).to.equal(ErrorCode.NOT_LEADER_OR_FOLLOWER);
    }
  });
});

describe('TransactionMarkers', () => {
  const end = { producerId: 5, producerEpoch: 1, coordinatorEpoch: 0, committed: true, transactionVersion: 2 };

  it('waits for a partition without a leader, and does not take it for a deleted one', async () => {
    const small = new SmallBroker();
    await small.createTopic('t', 1, {}, [1, 2]);
    const { topicId } = small.partition('t');
    const elect = (leader: number) =>
      small.applyRecords([{ kind: 'PartitionChangeRecord', value: { topicId, partitionId: 0, leader } }]);
    await elect(-1);
    const steps: string[] = [];
    const { clock, image, partitions } = small;
    const markers = new TransactionMarkers({
      clock,
      image,
      partitions,
      writeOffsetsTopicMarker: () => Promise.resolve(ErrorCode.NONE),
      writeRemotely: (brokerId) => {
        steps.push(`sent to ${brokerId}`);
        return Promise.resolve(ErrorCode.NONE);
      },
    });

    markers.writeAll({
      marker: end,
      partitions: new Map([['t', new Set([0])]]),
      onMarkersWritten: () => steps.push('written'),
      onFenced: () => undefined,
    });
    await small.turn();
    await small.advance(2000);
    await elect(2);
    await small.advance(2000);

    expect(steps).to.deep.equal(['sent to 2', 'written']);
  });

  it('retries each partition, even while another one does not respond', async () => {
    const small = new SmallBroker();
    await small.createTopic('t', 2, {}, [1, 2]);
    const { topicId } = small.partition('t');
    for (const partitionId of [0, 1])
      await small.applyRecords([{ kind: 'PartitionChangeRecord', value: { topicId, partitionId, leader: 2 } }]);
    const asked: number[] = [];
    const marked: number[] = [];
    let answerFirst: (error: ErrorCode) => void = () => undefined;
    const { clock, image, partitions } = small;
    const markers = new TransactionMarkers({
      clock,
      image,
      partitions,
      writeOffsetsTopicMarker: () => Promise.resolve(ErrorCode.NONE),
      writeRemotely: (_broker, _topic, index) => {
        asked.push(index);
        if (index === 0) return new Promise((resolve) => (answerFirst = resolve));
        return Promise.resolve(asked.length > 2 ? ErrorCode.NONE : ErrorCode.NOT_LEADER_OR_FOLLOWER);
      },
    });
    markers.writeAll({
      marker: end,
      partitions: new Map([['t', new Set([0, 1])]]),
      onMarkersWritten: (partitions) => marked.push(...(partitions.get('t') ?? [])),
      onFenced: () => undefined,
    });
    await small.turn();
    await small.advance(100);
    expect(asked).to.deep.equal([0, 1, 1]);
    answerFirst(ErrorCode.NONE);
    await small.turn();
    expect(marked).to.have.members([0, 1]);
  });
});
