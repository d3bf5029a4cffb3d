/** Clients that know the topic ids from before a reset. */
import { expect } from 'chai';
import { Broker } from '../../src/library/broker.ts';
import { ErrorCode } from '../../src/wire/generated/errors.ts';
import { buildBatch } from '../../src/wire/record-batch-builder.ts';
import { controlOf } from '../support/control.ts';
import { address, PlainClient } from '../support/plain-client.ts';

describe('clients that use topic ids through a reset', function () {
  this.timeout(60_000);
  let broker: Broker;
  let plain: PlainClient;
  let topicId: string;
  const control = controlOf(() => broker);
  const currentId = (): string => broker.services.image.topicsByName.get('orders')?.id ?? '';
  beforeEach(async () => {
    broker = await Broker.start({ port: 0, control: 0, topics: { orders: 1 } });
    plain = new PlainClient(address(broker.bootstrapServers));
    topicId = currentId();
    for (const keyType of [0, 1]) await plain.call('findCoordinator', { key: 'billing', keyType }, 3, 'till');
  });
  afterEach(async () => {
    plain.close();
    await broker.stop();
  });

  it('write with the former id, and faults find their topic', async () => {
    await broker.reset();
    const fault = broker.faults.on('Produce', { topic: 'orders' }).delay(0).once();
    const records = buildBatch({
      baseOffset: 0,
      partitionLeaderEpoch: -1,
      records: [{ key: null, value: null, timestamp: Date.now() }],
    });
    const topicData = [{ topicId, partitionData: [{ index: 0, records }] }];
    const { responses } = await plain.call('produce', { acks: -1, timeoutMs: 30_000, topicData }, 13, 'till');
    expect(responses.map((one) => [one.topicId, one.partitionResponses[0]?.errorCode])).to.eql([[topicId, ErrorCode.NONE]]);
    expect(fault.hits).to.have.length(1);
  });

  it('commit offsets in a transaction, and read them, with the former id', async () => {
    const ids = { transactionalId: 'payments', transactionTimeoutMs: 60_000 };
    const { producerId, producerEpoch } = await plain.call('initProducerId', ids, 4, 'till');
    const producer = { transactionalId: 'payments', producerId, producerEpoch };
    await broker.reset();
    await broker.reset();
    const partitions = [{ partitionIndex: 0, committedOffset: 7, committedMetadata: '' }];
    const commit = { ...producer, groupId: 'billing', topics: [{ topicId, partitions }] };
    const { topics } = await plain.call('txnOffsetCommit', commit, 6, 'till');
    expect(topics.map((one) => [one.topicId, one.partitions[0]?.errorCode])).to.eql([[topicId, ErrorCode.NONE]]);
    await plain.call('endTxn', { ...producer, committed: true }, 5, 'till');
    await broker.waitFor({ group: 'billing', state: 'Empty' });
    const asked = { groups: [{ groupId: 'billing', topics: [{ topicId, partitionIndexes: [0] }] }] };
    const [stored] = (await plain.call('offsetFetch', asked, 10, 'till')).groups[0]?.topics ?? [];
    expect([stored?.topicId, stored?.partitions[0]?.committedOffset]).to.eql([topicId, 7n]);
  });

  const member = { groupId: 'workers', memberId: 'AAAAAAAAAAAAAAAAAAAAAQ' };

  /** Returns the offsets that the member gets first. */
  async function joinAndFetch(groupId = member.groupId): Promise<readonly bigint[]> {
    let memberEpoch = 0;
    await broker.waitFor(async () => {
      const beat = { ...member, groupId, memberEpoch, subscribedTopicNames: ['orders'] };
      const answer = await plain.call('shareGroupHeartbeat', beat, 1, 'till');
      memberEpoch = answer.memberEpoch;
      return answer.assignment?.topicPartitions.length;
    });
    const topics = [{ topicId: currentId(), partitions: [{ partitionIndex: 0, acknowledgementBatches: [] }] }];
    const limits = { maxWaitMs: 200, minBytes: 1, maxBytes: 1e6, maxRecords: 10, batchSize: 10 };
    const request = { ...member, groupId, ...limits, shareSessionEpoch: 0, topics, forgottenTopicsData: [] };
    const { responses } = await plain.call('shareFetch', request, 1, 'till');
    return responses
      .flatMap((one) => one.partitions.flatMap(({ acquiredRecords }) => acquiredRecords))
      .map((one) => one.firstOffset);
  }

  it('get the records that were written before their share group was back, unlike a new group', async () => {
    await joinAndFetch();
    await broker.reset();
    await broker.reset();
    await control.ask('POST', 'topics/orders/messages', { value: 'one' });
    expect(await joinAndFetch('newcomers')).to.eql([]);
    await broker.waitFor(async () => (await joinAndFetch()).includes(0n));
  });
});
