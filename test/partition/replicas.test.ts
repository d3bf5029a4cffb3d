/** What followers know, and what waits for them. Runs whole clusters with a virtual clock. */
import { expect } from 'chai';
import { ErrorCode } from '../../src/wire/generated/errors.ts';
import { batchOf } from '../support/small-broker.ts';
import { Orders } from './orders.ts';

const FEW_PARTITIONS = { 'offsets.topic.num.partitions': '1', 'transaction.state.log.num.partitions': '1' };
const GROUP = 0;
const TRANSACTION = 1;
const ID = 'billing';

/** Asks again until the response has no error. */
async function accepted<T extends { readonly errorCode: number }>(orders: Orders, ask: () => Promise<T | undefined>): Promise<T> {
  for (let tries = 0; ; tries++) {
    const response = await ask();
    if (response?.errorCode === ErrorCode.NONE) return response;
    if (tries === 100) throw new Error(`the error code still is ${response?.errorCode}`);
    await orders.cluster.time.advance(100);
  }
}

async function coordinatorOf(orders: Orders, keyType: number): Promise<number> {
  return (await accepted(orders, () => orders.ask(1, 'findCoordinator', 3, { keyType, key: ID }))).nodeId;
}

const initProducer = (orders: Orders, id: number) =>
  orders.send(id, 'initProducerId', 4, { transactionalId: ID, transactionTimeoutMs: 600_000 });

/** Nothing is committed until the controller is back, because only it can remove the dead follower from the ISR. */
async function stall(orders: Orders, follower: number): Promise<void> {
  await orders.cluster.controller.kill();
  await orders.broker(follower).kill();
}

const otherThan = (...ids: readonly number[]): number => [1, 2, 3].find((id) => !ids.includes(id)) ?? -1;

describe('In a cluster,', function () {
  this.timeout(60_000);

  it('a new leader recognizes retries of the last five batches that it has replicated', async () => {
    const orders = await Orders.start(3, {});
    await using _cluster = orders.cluster;
    const producer = { timestamp: orders.cluster.time.now(), producerId: 7, producerEpoch: 0 };
    const send = (id: number, index: number) =>
      orders.produceBatch(id, batchOf(['a', 'b'], { ...producer, baseSequence: 2 * index }));
    for (let index = 0; index < 6; index++) await send(1, index);
    await orders.kill(1);
    const { leader } = orders.image;
    await orders.cluster.time.advance(500);
    for (let index = 1; index < 6; index++)
      expect(await send(leader, index)).to.include({ errorCode: ErrorCode.NONE, baseOffset: BigInt(2 * index) });
    expect(await send(leader, 0)).to.include({ errorCode: ErrorCode.OUT_OF_ORDER_SEQUENCE_NUMBER });
    expect(orders.logOf(leader).logEndOffset).to.equal(12);
    expect(await send(leader, 6)).to.include({ errorCode: ErrorCode.NONE, baseOffset: 12n });
  });

  it('followers describe the same producers as their leader, also after a restart', async () => {
    const orders = await Orders.start(3, {}, { 'transaction.partition.verification.enable': 'false' });
    await using _cluster = orders.cluster;
    const timestamp = orders.cluster.time.now();
    await orders.produceBatch(1, batchOf(['a', 'b'], { timestamp, producerId: 7, producerEpoch: 0, baseSequence: 0 }));
    const open = batchOf(['c'], { timestamp, producerId: 8, producerEpoch: 3, baseSequence: 0, transactional: true });
    await orders.produceBatch(1, open, { transactionalId: ID });
    await orders.broker(3).restart();
    const common = { lastTimestamp: BigInt(timestamp), coordinatorEpoch: -1 };
    for (const id of [1, 2, 3]) {
      const { topics } = await orders.ask(id, 'describeProducers', 0, { topics: [{ name: 'orders', partitionIndexes: [0] }] });
      expect(topics[0]?.partitions[0]?.activeProducers, `broker ${id}`).to.have.deep.members([
        { ...common, producerId: 7n, producerEpoch: 0, lastSequence: 1, currentTxnStartOffset: -1n },
        { ...common, producerId: 8n, producerEpoch: 3, lastSequence: 0, currentTxnStartOffset: 2n },
      ]);
    }
  });

  it('followers and consumers miss no batch if their fetches end inside closed segments', async () => {
    const batch = batchOf(['x'.repeat(100)]);
    const limit = Math.floor(2.5 * batch.length);
    const orders = await Orders.start(
      2,
      { 'min.insync.replicas': '1', 'retention.ms': '-1' },
      { 'replica.fetch.max.bytes': String(limit) },
    );
    await using _cluster = orders.cluster;
    await orders.kill(2);
    const count = 15;
    for (let offset = 0; offset < count; offset++) {
      expect(await orders.produceBatch(1, batch)).to.include({ errorCode: ErrorCode.NONE });
      if (offset % 5 === 4) orders.logOf(1).roll();
    }
    // The restart empties the memory of recent batches, so all reads use the files.
    await orders.broker(1).restart();
    await orders.broker(2).restart();
    await orders.until(({ isr }) => isr.length === 2);
    const all = Buffer.from(await orders.batchesOf(2), 'hex');
    expect(all).to.have.length(count * batch.length);
    for (const partitionMaxBytes of [1, 2 * batch.length, limit]) {
      for (let fetchOffset = 0; fetchOffset < count; fetchOffset++) {
        const fetched = Buffer.concat([(await orders.fetch(1, 12, { fetchOffset, partitionMaxBytes }))?.records ?? []].flat());
        const position = fetchOffset * batch.length;
        expect(fetched.length).to.be.at.least(batch.length);
        expect(fetched, `offset ${fetchOffset}`).to.deep.equal(all.subarray(position, position + fetched.length));
      }
    }
  });

  const commit = async (orders: Orders, id: number) => {
    const topics = [{ name: 'orders', partitions: [{ partitionIndex: 0, committedOffset: 1, committedMetadata: '' }] }];
    const request = { groupId: ID, generationIdOrMemberEpoch: -1, memberId: '', topics };
    return (await orders.send(id, 'offsetCommit', 8, request)).topics[0]?.partitions[0];
  };
  const writes = [
    ['group', GROUP, commit],
    ['transaction', TRANSACTION, initProducer],
  ] as const;
  for (const [name, keyType, write] of writes) {
    it(`a ${name} coordinator responds only when all in-sync replicas have its record`, async () => {
      const orders = await Orders.start(3, {}, { ...FEW_PARTITIONS, 'offsets.commit.timeout.ms': '60000' });
      await using _cluster = orders.cluster;
      const coordinator = await coordinatorOf(orders, keyType);
      await accepted<{ errorCode: number }>(orders, () =>
        orders.during<{ errorCode: number } | undefined>(write(orders, coordinator)),
      );
      const topic = keyType === GROUP ? '__consumer_offsets' : '__transaction_state';
      const endOffset = () => orders.broker(coordinator).services.partitions.find(topic, 0)?.log.logEndOffset;
      const before = endOffset();
      await stall(orders, otherThan(coordinator));
      let errorCode: number | undefined;
      const response = write(orders, coordinator).then((answer) => (errorCode = answer?.errorCode));
      while (endOffset() === before) await orders.cluster.time.advance(1);
      await orders.cluster.time.advance(3000);
      expect(errorCode).to.equal(undefined);
      await orders.cluster.controller.restart();
      expect(await orders.during(response)).to.equal(ErrorCode.NONE);
    });
  }

  for (const where of ['its coordinator', 'another broker']) {
    it(`a transaction is complete only when all in-sync replicas have its marker, if ${where} leads the partition`, async () => {
      const unreplicated = { 'transaction.state.log.replication.factor': '1', 'transaction.state.log.min.isr': '1' };
      const orders = await Orders.start(3, {}, { ...FEW_PARTITIONS, ...unreplicated });
      await using _cluster = orders.cluster;
      const coordinator = await coordinatorOf(orders, TRANSACTION);
      const leader = where === 'its coordinator' ? coordinator : otherThan(coordinator);
      await orders.cluster.moveLeader('orders', 0, leader);
      const { producerId, producerEpoch } = await accepted(orders, () => orders.during(initProducer(orders, coordinator)));
      await orders.ask(coordinator, 'addPartitionsToTxn', 3, {
        v3AndBelowTransactionalId: ID,
        v3AndBelowProducerId: producerId,
        v3AndBelowProducerEpoch: producerEpoch,
        v3AndBelowTopics: [{ name: 'orders', partitions: [0] }],
      });
      const batch = batchOf(['a'], { producerId: Number(producerId), producerEpoch, baseSequence: 0, transactional: true });
      await accepted(orders, () => orders.produceBatch(leader, batch, { transactionalId: ID }));
      const state = async () => {
        const { transactionStates } = await orders.ask(coordinator, 'describeTransactions', 0, { transactionalIds: [ID] });
        return transactionStates[0]?.transactionState;
      };

      await stall(orders, otherThan(coordinator, leader));
      await orders.ask(coordinator, 'endTxn', 3, { transactionalId: ID, producerId, producerEpoch, committed: true });
      const log = orders.logOf(leader);
      while (log.logEndOffset < 2) await orders.cluster.time.advance(1);
      await orders.cluster.time.advance(3000);
      expect([await state(), log.lastStableOffset]).to.deep.equal(['PrepareCommit', 0]);
      await orders.cluster.controller.restart();
      while ((await state()) === 'PrepareCommit') await orders.cluster.time.advance(100);
      expect([await state(), log.lastStableOffset]).to.deep.equal(['CompleteCommit', log.logEndOffset]);
    });
  }

  for (const end of ['stop', 'kill'] as const) {
    it(`new topics and partitions get three replicas after a ${end} of one of three brokers`, async () => {
      const orders = await Orders.start(3, {}, FEW_PARTITIONS);
      await using _cluster = orders.cluster;
      const { image } = orders.cluster.controller.services;
      // Only a broker that leads a partition goes through controlled shutdown.
      await orders.cluster.moveLeader('orders', 0, 3);
      await orders.broker(3)[end]();
      await orders.until(() => image.brokers.get(3)?.fenced === true);
      const topic = { name: 'new', numPartitions: 1, replicationFactor: 3, assignments: [], configs: [] };
      const { topics } = await orders.ask(1, 'createTopics', 7, { topics: [topic], timeoutMs: 10_000 });
      expect(topics[0]).to.include({ errorCode: ErrorCode.NONE });
      const more = { topics: [{ name: 'orders', count: 2, assignments: null }], timeoutMs: 10_000, validateOnly: false };
      expect((await orders.ask(1, 'createPartitions', 3, more)).results[0]).to.include({ errorCode: ErrorCode.NONE });
      await coordinatorOf(orders, GROUP);
      const created = () => [image.partition('new', 0), image.partition('orders', 1), image.partition('__consumer_offsets', 0)];
      for (const partition of created()) {
        expect(partition?.replicas).to.have.members([1, 2, 3]);
        expect(partition?.isr).to.have.members([1, 2]);
      }
      await orders.broker(3).restart();
      await orders.until(() => created().every((partition) => partition?.isr.length === 3));
    });
  }
});
