/** The condition `ready`. A held ListOffsets request keeps a member from getting its position. */
import { expect } from 'chai';
import { Broker } from '../../src/library/broker.ts';
import { client, eventually, join, type Member } from '../support/kafkajs.ts';
import { adminOf, errorOf } from '../support/other-kafka.ts';

describe('a ready group', () => {
  let broker: Broker;
  const members: Member[] = [];
  beforeEach(async () => (broker = await Broker.start({ port: 0, topics: { orders: 2 } })));
  afterEach(async () => {
    broker.faults.clear();
    await Promise.all(members.splice(0).map((member) => member.stop()));
    await broker.stop();
  });

  async function startMember(groupId: string): Promise<Member> {
    const member = await join(client(broker.bootstrapServers), groupId, { topics: ['orders'], fromBeginning: false });
    members.push(member);
    return member;
  }

  const holdLookups = () => broker.faults.on('ListOffsets').hold().everyTime();
  const waitUntilReady = (group: string, timeoutMs = 30_000) => broker.waitFor({ group, ready: true }, { timeoutMs });
  const explainUnready = async (group: string) => (await errorOf(waitUntilReady(group, 0))).message;

  it('has positions, which a stable group may lack', async () => {
    const fault = holdLookups();
    const member = await startMember('billing');
    await broker.waitFor({ group: 'billing', members: 1 });
    expect(await explainUnready('billing')).to.include('no commit or fetch shows a position in orders-0, orders-1');

    fault.remove();
    await waitUntilReady('billing');
    await broker.produce('orders', 'one');
    await member.until(() => member.received.length === 1);

    await member.stop();
    expect(await explainUnready('billing')).to.include('no member has a partition');
  });

  it('is not mistaken for another group with the same client id', async () => {
    await startMember('shipping');
    await waitUntilReady('shipping');
    const fault = broker.faults.on('OffsetFetch', { groupId: 'billing' }).hold().everyTime();
    await startMember('billing');
    for (let i = 0; i < 2; i++) await broker.waitFor({ request: 'Fetch' });
    expect(await explainUnready('billing')).to.include('Another group also has the client id kafkajs');

    fault.remove();
    await waitUntilReady('billing');
  });

  for (const api of ['consumerGroupHeartbeat', 'shareGroupHeartbeat'] as const)
    it(`has fetched after its ${api}`, async () => {
      const kafka = adminOf(broker.bootstrapServers);
      const ids = { groupId: 'billing', memberId: 'AAAAAAAAAAAAAAAAAAAAAg' };
      const heartbeat = {
        ...ids,
        memberEpoch: 0,
        rebalanceTimeoutMs: 30_000,
        subscribedTopicNames: ['orders'],
        topicPartitions: [],
      };

      try {
        const { assignment } = await eventually(
          () => kafka.sendToCoordinator('billing', api, heartbeat),
          (response) => response.assignment?.topicPartitions.length === 1,
        );
        expect(await explainUnready('billing')).to.include('no commit or fetch shows a position');

        const partitions = [0, 1].map((index) => ({
          partition: index,
          partitionIndex: index,
          fetchOffset: 0,
          partitionMaxBytes: 1,
          acknowledgementBatches: [],
        }));
        const topics = [{ topic: 'orders', topicId: assignment?.topicPartitions[0]?.topicId ?? '', partitions }];
        const limits = { maxWaitMs: 0, minBytes: 1, maxBytes: 1, maxRecords: 1, batchSize: 1 };
        const fetch = { ...ids, ...limits, shareSessionEpoch: 0, topics, forgottenTopicsData: [] };
        await kafka.sendToBroker(broker.nodeId, api === 'shareGroupHeartbeat' ? 'shareFetch' : 'fetch', fetch);
        await waitUntilReady('billing');
      } finally {
        kafka.close();
      }
    });

  it('needs another fetch after a rebalance, unless it has committed offsets', async () => {
    await startMember('billing');
    await waitUntilReady('billing');
    const fault = holdLookups();
    await broker.rebalance('billing');
    await broker.waitFor({ fault });
    expect(await explainUnready('billing')).to.include('no commit or fetch shows a position');

    fault.remove();
    await members[0]?.consumer.commitOffsets([0, 1].map((partition) => ({ topic: 'orders', partition, offset: '0' })));
    const offsetsFault = broker.faults.on('OffsetFetch').hold().everyTime();
    await broker.rebalance('billing');
    await broker.waitFor({ fault: offsetsFault });
    await waitUntilReady('billing', 0);
  });
});
