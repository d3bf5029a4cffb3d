import { expect } from 'chai';
import { RecordState } from '../../../src/partition/share/record-state.ts';
import { ZSTD } from '../../../src/wire/compression/codec.ts';
import { ConfigResourceType } from '../../../src/wire/config-resource.ts';
import { ErrorCode } from '../../../src/wire/generated/errors.ts';
import { buildBatch } from '../../../src/wire/record-batch-builder.ts';
import { parseBatches, type RecordBatch } from '../../../src/wire/record-batch.ts';
import { decodeBatchRecords } from '../../../src/wire/record.ts';
import { changeLeadership, DISK_FAILURE } from '../../partition/replica-fixture.ts';
import { acquiredIn, ShareBroker, ShareMember } from '../../support/share-group.ts';
import { batchOf } from '../../support/small-broker.ts';

const ACCEPT = 1;
const REJECT = 3;

describe('dead-letter queues', () => {
  let broker: ShareBroker;
  let anna: ShareMember;

  beforeEach(async () => {
    broker = new ShareBroker();
    broker.settings.set('errors.deadletterqueue.topic.name.prefix', 'dlq');
    await broker.enable();
    await broker.createTopic('orders', 4);
    await broker.configure('workers', 'share.auto.offset.reset', 'earliest');
    await broker.configure('workers', 'errors.deadletterqueue.topic.name', 'dlq-orders');
    anna = new ShareMember(broker, 'anna', 'orders');
  });

  async function reject(firstOffset: number, lastOffset: number): Promise<void> {
    anna.fetch();
    await broker.turn();
    anna.acknowledge([{ firstOffset, lastOffset, acknowledgeTypes: [REJECT] }]);
    await broker.turn();
  }

  async function batches(index: number): Promise<RecordBatch[]> {
    // First the rejection is persisted, then the topic is created and written.
    for (let step = 0; step < 10; step++) await broker.turn();
    const read = await broker
      .partition('dlq-orders', index)
      .log.read(0, { maxBytes: 1e6, minOneBatch: true, readBound: 'highWatermark' });
    const chunks = Buffer.isBuffer(read.records) ? [read.records] : read.records;
    return chunks.flatMap(parseBatches);
  }

  async function queued(index = 0): Promise<{ readonly value: string; readonly headers: Record<string, string> }[]> {
    return (await batches(index)).flatMap((batch) =>
      decodeBatchRecords(batch).map(({ value, headers }) => ({
        value: String(value),
        headers: Object.fromEntries(headers.map((header) => [header.key, String(header.value)])),
      })),
    );
  }

  it('receive rejected records, with headers that describe their origin', async () => {
    broker.settings.set('errors.deadletterqueue.auto.create.topics.enable', 'true');
    await broker.append('orders', ['a', 'b']);
    await reject(1, 1);
    const headers = {
      '__dlq.errors.topic': 'orders',
      '__dlq.errors.partition': '0',
      '__dlq.errors.offset': '1',
      '__dlq.errors.group': 'workers',
      '__dlq.errors.delivery.count': '1',
      '__dlq.errors.message': 'Offset rejected by client.',
    };
    expect(await queued()).to.deep.equal([{ value: 'null', headers }]);
  });

  it('receive copies of records that have reached the delivery limit', async () => {
    await broker.createTopic('dlq-orders');
    await broker.configure('dlq-orders', 'errors.deadletterqueue.group.enable', 'true', ConfigResourceType.TOPIC);
    await broker.configure('dlq-orders', 'max.message.bytes', '700', ConfigResourceType.TOPIC);
    await broker.configure('workers', 'errors.deadletterqueue.copy.record.enable', 'true');
    await broker.configure('workers', 'share.delivery.count.limit', '2');
    await broker.append('orders', ['a', 'b'.repeat(900), 'c', 'd']);
    for (let delivery = 1; delivery <= 2; delivery++) {
      anna.fetch();
      await broker.turn();
      await broker.advance(30_001);
    }
    const found = await queued();
    // The second record is larger than the topic accepts.
    expect(found.map(({ value }) => value)).to.deep.equal(['a', 'null', 'c', 'd']);
    expect(found.at(-1)?.headers['__dlq.errors.message']).to.equal('Offset delivery count exceeded the threshold.');
    await broker.append('orders', ['e']);
    const next = anna.fetch();
    await broker.turn();
    expect(acquiredIn(next.answer)).to.deep.equal(['4-4x1']);
  });

  it('receive batches that are as large as max.message.bytes allows', async () => {
    const maxBytes = 700;
    await broker.createTopic('dlq-orders');
    await broker.configure('dlq-orders', 'errors.deadletterqueue.group.enable', 'true', ConfigResourceType.TOPIC);
    await broker.configure('dlq-orders', 'max.message.bytes', String(maxBytes), ConfigResourceType.TOPIC);
    const values = Array.from({ length: 20 }, (_, index) => 'x'.repeat(index));
    await broker.append('orders', values);
    await reject(0, values.length - 1);
    const found = await batches(0);
    expect(found.reduce((sum, { count }) => sum + count, 0)).to.equal(values.length);
    for (const [index, batch] of found.entries()) {
      expect(batch.sizeInBytes).to.be.at.most(maxBytes);
      const [next] = found.slice(index + 1, index + 2).flatMap((one) => decodeBatchRecords(one));
      if (next === undefined) continue;
      const withNext = buildBatch({ baseOffset: 0, partitionLeaderEpoch: 0, records: [...decodeBatchRecords(batch), next] });
      expect(withNext.length).to.be.above(maxBytes);
    }
  });

  it('receive records after a retry if their leader does not know the topic yet or lacks in-sync replicas', async () => {
    await broker.createTopic('dlq-orders', 1, {}, [2]);
    await broker.configure('dlq-orders', 'errors.deadletterqueue.group.enable', 'true', ConfigResourceType.TOPIC);
    broker.produceErrors.push(
      ErrorCode.UNKNOWN_TOPIC_ID,
      ErrorCode.NOT_LEADER_OR_FOLLOWER,
      ErrorCode.NOT_ENOUGH_REPLICAS,
      ErrorCode.NOT_ENOUGH_REPLICAS_AFTER_APPEND,
    );
    await broker.append('orders', ['a']);
    await reject(0, 0);
    await broker.advance(30_000);
    expect(broker.lost).to.deep.equal([]);
    expect(broker.producedElsewhere).to.have.length(1);
  });

  it('report the retries of a share partition once a minute', async () => {
    await broker.createTopic('dlq-orders', 1, {}, [2]);
    await broker.configure('dlq-orders', 'errors.deadletterqueue.group.enable', 'true', ConfigResourceType.TOPIC);
    const rejectWithRetries = async (offset: number): Promise<void> => {
      broker.produceErrors.push(ErrorCode.NOT_ENOUGH_REPLICAS, ErrorCode.NOT_LEADER_OR_FOLLOWER, ErrorCode.NOT_ENOUGH_REPLICAS);
      await broker.append('orders', ['a']);
      await reject(offset, offset);
      await broker.advance(30_000);
    };

    await rejectWithRetries(0);
    await rejectWithRetries(1);
    expect(broker.retries).to.deep.equal([
      'attempt 1 of 5 to write records of orders-0 to the dead-letter queue of workers has failed: ' +
        'dlq-orders returns NOT_ENOUGH_REPLICAS; check the controller, and the leaders and ISRs of the queue',
    ]);

    await broker.advance(1000);
    await rejectWithRetries(2);
    expect([broker.retries.length, broker.producedElsewhere.length, broker.lost]).to.deep.equal([2, 3, []]);
  });

  describe('whose topic cannot be created for lack of a controller', () => {
    beforeEach(async () => {
      broker.settings.set('errors.deadletterqueue.auto.create.topics.enable', 'true');
      await broker.append('orders', ['a']);
    });

    it('receive the records if the fifth attempt succeeds', async () => {
      broker.unansweredRequests = 4;
      await reject(0, 0);
      await broker.advance(30_000);

      expect(broker.lost).to.deep.equal([]);
      expect(broker.retries.join()).to.include('has failed: no active controller');
      expect(await queued()).to.have.length(1);
    });

    it('report the loss after five attempts', async () => {
      broker.unansweredRequests = 5;
      await reject(0, 0);
      expect(broker.lost).to.deep.equal([]);

      await broker.advance(30_000);
      expect(broker.lost).to.deep.equal([
        'records 0 to 0 of orders-0 are not in the dead-letter queue of workers: no active controller',
      ]);
    });

    it('leave the records to the next leader if the broker stops between two attempts', async () => {
      broker.unansweredRequests = 1;
      await reject(0, 0);
      broker.end.abort();
      await broker.advance(30_000);

      expect(broker.lost).to.deep.equal([]);
      expect(broker.image.topicsByName.has('dlq-orders')).to.equal(false);
    });
  });

  describe('with copies', () => {
    const listValues = async (): Promise<string[]> => (await queued()).map(({ value }) => value);

    async function createQueue(config: Parameters<ShareBroker['createTopic']>[2] = {}): Promise<void> {
      await broker.createTopic('dlq-orders', 1, config);
      await broker.configure('dlq-orders', 'errors.deadletterqueue.group.enable', 'true', ConfigResourceType.TOPIC);
      await broker.configure('workers', 'errors.deadletterqueue.copy.record.enable', 'true');
    }

    async function appendAndAcquire(...sourceBatches: Buffer[]): Promise<void> {
      for (const batch of sourceBatches) broker.partition('orders').append(batch, { requiredAcks: -1, origin: 'client' });
      await broker.turn();
      anna.fetch({ maxRecords: 2000, batchSize: 2000 });
      await broker.turn();
    }

    const acknowledge = (acknowledgeTypes: number[], firstOffset = 0) =>
      anna.acknowledge([{ firstOffset, lastOffset: firstOffset + acknowledgeTypes.length - 1, acknowledgeTypes }]);

    it('decode only the batches of the rejected records, and each of them once', async () => {
      await createQueue();
      const values = Array.from({ length: 3000 }, (_, offset) => String(offset));
      const records = values.map((value) => ({ key: null, value: Buffer.from(value), timestamp: 0 }));
      const header = { baseOffset: 0, partitionLeaderEpoch: -1, codec: ZSTD } as const;
      await appendAndAcquire(
        ...[0, 1000, 2000].map((offset) => buildBatch({ ...header, records: records.slice(offset, offset + 1000) })),
      );
      const { log } = broker.partition('orders');
      const decodeRecords = log.decodeRecords.bind(log);
      let decodedCount = 0;
      log.decodeRecords = (batch) => {
        decodedCount++;
        return decodeRecords(batch);
      };

      acknowledge(values.slice(0, 2000).map((_, offset) => (offset % 2 === 0 ? REJECT : ACCEPT)));
      expect(await listValues()).to.deep.equal(values.slice(0, 2000).filter((_, offset) => offset % 2 === 0));
      expect(decodedCount).to.equal(2);
    });

    it('keep the order of the rejections', async () => {
      await createQueue();
      await appendAndAcquire(batchOf(['a', 'b', 'c', 'd']));
      for (const offset of [2, 3, 0, 1]) acknowledge([REJECT], offset);
      expect(await listValues()).to.deep.equal(['c', 'd', 'a', 'b']);
    });

    it('lose no other range with one that the topic refuses', async () => {
      await createQueue({ cleanupPolicy: ['compact'] });
      const records = [null, null, Buffer.from('key')].map((key) => ({ key, value: Buffer.from('a'), timestamp: 0 }));
      await appendAndAcquire(buildBatch({ baseOffset: 0, partitionLeaderEpoch: -1, records }));
      acknowledge([REJECT, ACCEPT, REJECT]);
      expect(await listValues()).to.deep.equal(['a']);
      expect(broker.lost).to.deep.equal([
        'records 0 to 0 of orders-0 are not in the dead-letter queue of workers: dlq-orders returns INVALID_RECORD',
      ]);
    });

    it("copy a record's headers, apart from those of an earlier dead letter", async () => {
      await createQueue();
      const headers = ['trace', '__dlq.errors.offset'].map((key) => ({ key, value: Buffer.from('earlier') }));
      const records = [{ key: null, value: null, timestamp: 0, headers }];
      await appendAndAcquire(buildBatch({ baseOffset: 0, partitionLeaderEpoch: -1, records }));

      acknowledge([REJECT]);

      const copied = (await batches(0)).flatMap((batch) => decodeBatchRecords(batch)).flatMap((record) => record.headers);
      expect(copied.filter(({ value }) => String(value) === 'earlier').map(({ key }) => key)).to.deep.equal(['trace']);
    });

    it('copy the records that follow a deleted one', async () => {
      await createQueue();
      await appendAndAcquire(batchOf(['a']), batchOf(['b']));
      broker.partition('orders').deleteRecordsBefore(1);
      acknowledge([REJECT, REJECT]);
      expect(await listValues()).to.deep.equal(['null', 'b']);
    });

    it('copy records above the high watermark of a new leader', async () => {
      await createQueue();
      await broker.createTopic('replicated', 1, {}, [1, 2]);
      await broker.append('replicated', ['a']);
      const { topicId, highWatermark } = broker.partition('replicated');
      const stateBatches = [{ firstOffset: 0, lastOffset: 0, deliveryState: RecordState.ARCHIVING, deliveryCount: 1 }];
      const partitions = [{ partition: 0, stateEpoch: 1, leaderEpoch: 0, startOffset: 0, stateBatches }];
      await broker.stored.write({ groupId: 'workers', topics: [{ topicId, partitions }] });
      new ShareMember(broker, 'ben', 'replicated').fetch();
      expect([highWatermark, await listValues()]).to.deep.equal([0, ['a']]);
    });

    it('do not copy from a damaged batch', async () => {
      await createQueue();
      await appendAndAcquire(batchOf(['first']), batchOf(['second']));
      const { log } = broker.partition('orders');
      const read = log.read.bind(log);
      log.read = async (offset, options) => {
        const result = await read(offset, options);
        const text = Buffer.concat([result.records].flat()).toString('latin1');
        return { ...result, records: Buffer.from(text.replace('first', 'firsT'), 'latin1') };
      };
      const reportedOffsets: number[] = [];
      log.reportDamage = (offset) => void reportedOffsets.push(offset);

      acknowledge([REJECT, REJECT]);
      expect([await listValues(), reportedOffsets]).to.deep.equal([['null', 'second'], [0]]);
    });

    it('leave the records that a former leader cannot read to the next one', async () => {
      await createQueue();
      await appendAndAcquire(batchOf(['a']));
      broker.partition('orders').log.read = () => {
        changeLeadership(broker.partition('orders'), { leader: 2 });
        return Promise.reject(DISK_FAILURE);
      };
      acknowledge([REJECT]);
      expect([await listValues(), broker.stored.writes]).to.deep.equal([[], 1]);
    });
  });

  describe('receive a record from the next leader', () => {
    beforeEach(async () => {
      await broker.createTopic('dlq-orders', 1, {}, [2]);
      await broker.configure('dlq-orders', 'errors.deadletterqueue.group.enable', 'true', ConfigResourceType.TOPIC);
      broker.produceErrors.push(...Array.from({ length: 5 }, () => ErrorCode.NOT_LEADER_OR_FOLLOWER));
      await broker.append('orders', ['a']);
      await reject(0, 0);
      while (broker.produceErrors.length === 5) await broker.turn();
    });

    async function expectRepeatedWrite(): Promise<void> {
      await Promise.all(broker.shares.pendingDeadLetterWrites);
      expect([broker.lost, broker.producedElsewhere]).to.deep.equal([[], []]);

      broker.restart();
      new ShareMember(broker, 'ben', 'orders').fetch();
      await broker.turn();
      await broker.advance(30_000);
      expect(broker.producedElsewhere).to.have.length(1);
    }

    it('if the broker stops during the write', async () => {
      broker.end.abort();
      await expectRepeatedWrite();
    });

    it('if the write of a former leader fails', async () => {
      changeLeadership(broker.partition('orders'), { leaderEpoch: 1 });
      await broker.advance(30_000);
      await expectRepeatedWrite();
    });
  });

  it('do not block the group if they cannot be written', async () => {
    await broker.append('orders', ['a']);
    await reject(0, 0);
    await broker.createTopic('dlq-orders');
    await broker.append('orders', ['b']);
    await reject(1, 1);
    await broker.configure('workers', 'errors.deadletterqueue.topic.name', 'letters');
    await broker.append('orders', ['c']);
    await reject(2, 2);
    broker.settings.set('errors.deadletterqueue.auto.create.topics.enable', 'true');
    await broker.append('orders', ['d']);
    await reject(3, 3);
    expect(broker.lost).to.deep.equal([
      'records 0 to 0 of orders-0 are not in the dead-letter queue of workers: there is no topic dlq-orders, ' +
        'and errors.deadletterqueue.auto.create.topics.enable is false',
      'records 1 to 1 of orders-0 are not in the dead-letter queue of workers: topic dlq-orders needs ' +
        'errors.deadletterqueue.group.enable=true',
      'records 2 to 2 of orders-0 are not in the dead-letter queue of workers: there is no topic letters, ' +
        'and errors.deadletterqueue.auto.create.topics.enable is false',
      'records 3 to 3 of orders-0 are not in the dead-letter queue of workers: the name of topic letters has to begin with dlq',
    ]);
    broker.restart();
    await broker.append('orders', ['e']);
    const next = new ShareMember(broker, 'ben', 'orders').fetch();
    await broker.turn();
    expect(acquiredIn(next.answer)).to.deep.equal(['4-4x1']);
  });
});
