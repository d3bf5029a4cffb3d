import { expect } from 'chai';
import type { Kafka } from 'kafkajs';
import { Broker } from '../../src/library/broker.ts';
import type { GroupDescription, GroupList, ResetOffsetsResponse } from '../../src/control/operations/groups.ts';
import { controlOf } from '../support/control.ts';
import { client, join, type Member } from '../support/kafkajs.ts';
import { address, PlainClient } from '../support/plain-client.ts';

/** A recent timestamp, so that retention does not delete the records. */
const TIME = Date.now() - 3_600_000;

describe('groups in the control interface', () => {
  let broker: Broker;
  let kafka: Kafka;
  const { ask, refused } = controlOf(() => broker);
  const at = (groupId: string, path = 'group'): string => `${path}?group=${encodeURIComponent(groupId)}`;

  before(async () => {
    broker = await Broker.start({ port: 0, control: true, topics: { orders: 2 } });
    kafka = client(broker.bootstrapServers);
    const producer = kafka.producer();
    await producer.connect();
    const messages = [0, 1, 2, 3].map((n) => ({ partition: 0, value: `order ${n}`, timestamp: String(TIME + n * 1000) }));
    await producer.send({ topic: 'orders', messages });
    await producer.disconnect();
  });
  after(() => broker.stop());

  /** Commits an offset for a group without members, like kafkajs but faster. */
  const commit = async (groupId: string, offset: number): Promise<void> => {
    const plain = new PlainClient(address(broker.bootstrapServers));
    await plain.call('findCoordinator', { keyType: 0, coordinatorKeys: [groupId] }, 4, 'shop');
    const partitions = [{ partitionIndex: 0, committedOffset: BigInt(offset), committedMetadata: '' }];
    const { topics } = await plain.call('offsetCommit', { groupId, topics: [{ name: 'orders', partitions }] }, 9, 'shop');
    plain.close();
    expect(topics.flatMap((topic) => topic.partitions.map(({ errorCode }) => errorCode))).to.deep.equal([0]);
  };

  const committed = async (groupId: string): Promise<string[]> => {
    const admin = kafka.admin();
    await admin.connect();
    const [topic] = await admin.fetchOffsets({ groupId, topics: ['orders'] });
    await admin.disconnect();
    return (topic?.partitions ?? []).toSorted((a, b) => a.partition - b.partition).map(({ offset }) => offset);
  };

  describe('with a member', () => {
    let member: Member;
    before(async () => {
      member = await join(kafka, 'billing', { topics: ['orders'], autoCommit: false });
      await member.until(() => member.received.length === 4);
      await member.consumer.commitOffsets([{ topic: 'orders', partition: 0, offset: '3' }]);
    });
    after(() => member.stop());

    it('are listed with their lag', async () => {
      const { groups } = await ask<GroupList>('GET', 'groups');
      expect(groups.find(({ groupId }) => groupId === 'billing')).to.deep.equal({
        groupId: 'billing',
        type: 'classic',
        state: 'Stable',
        protocolType: 'consumer',
        members: 1,
        topics: ['orders'],
        lag: 1,
      });
      const readersOf = async (topic: string): Promise<string[]> =>
        (await ask<GroupList>('GET', `groups?topic=${topic}`)).groups.map(({ groupId }) => groupId);
      expect(await readersOf('orders')).to.include('billing');
      expect(await readersOf('refunds')).to.deep.equal([]);
    });

    it('show the assignments and offsets of members', async () => {
      const group = await ask<GroupDescription>('GET', at('billing'));
      const memberId = group.members[0]?.memberId ?? '';
      expect(group).to.include({ type: 'classic', state: 'Stable', coordinator: broker.nodeId });
      expect(group.members.map(({ assignment }) => assignment)).to.deep.equal([[{ topic: 'orders', partitions: [0, 1] }]]);
      const of = { topic: 'orders', startOffset: 0, metadata: '', memberId };
      expect(group.offsets).to.deep.equal([
        { ...of, partition: 0, committedOffset: 3, endOffset: 4, lag: 1 },
        { ...of, partition: 1, committedOffset: -1, endOffset: 0, lag: 0 },
      ]);
    });

    it('cannot be reset or deleted', async () => {
      const reset = { to: 'earliest', validateOnly: true };
      expect(await refused('POST', at('billing', 'group/offsets'), reset)).to.equal(
        '409 offsets of group billing can only be reset while it is inactive, and it is Stable: stop its member first',
      );
      expect(await refused('DELETE', at('billing'))).to.equal(
        '409 group billing was not deleted: it has members; stop them first',
      );
      expect(await refused('DELETE', `${at('billing', 'group/offsets')}&topic=orders`)).to.match(
        /^409 .* subscribed to the topic/,
      );
    });
  });

  it('have a lag and can be reset before they commit an offset in every partition', async () => {
    const member = await join(kafka, 'mailing', { topics: ['orders'], autoCommit: false });
    const lagOf = async (): Promise<unknown> =>
      (await ask<GroupList>('GET', 'groups')).groups.find(({ groupId }) => groupId === 'mailing')?.lag;
    expect(await lagOf()).to.equal(4);
    await member.consumer.commitOffsets([{ topic: 'orders', partition: 0, offset: '3' }]);
    await member.stop();
    const { offsets } = await ask<ResetOffsetsResponse>('POST', at('mailing', 'group/offsets'), { to: 'earliest' });
    expect(offsets).to.deep.equal([
      { topic: 'orders', partition: 0, committedOffset: 3, newOffset: 0 },
      { topic: 'orders', partition: 1, committedOffset: -1, newOffset: 0 },
    ]);
  });

  it('can use the consumer protocol', async () => {
    const plain = new PlainClient(address(broker.bootstrapServers));
    const memberId = 'AAAAAAAAAAAAAAAAAAAAAQ';
    const beat = { groupId: 'new', memberId, memberEpoch: 0, rebalanceTimeoutMs: 60_000, subscribedTopicNames: ['orders'] };
    await plain.call('findCoordinator', { keyType: 0, coordinatorKeys: ['new'] }, 4, 'shop');
    const { errorCode } = await plain.call('consumerGroupHeartbeat', { ...beat, topicPartitions: [] }, 1, 'shop');
    const group = await ask<GroupDescription>('GET', at('new'));
    plain.close();
    expect([errorCode, group.type, group.protocolType]).to.deep.equal([0, 'consumer', 'consumer']);
    expect(group.members.map(({ clientId, ...one }) => [one.memberId, clientId])).to.deep.equal([[memberId, 'shop']]);
  });

  const positions = [
    { name: 'the beginning', to: 'earliest', expected: ['0', '0'] },
    { name: 'the end', to: 'latest', expected: ['4', '0'] },
    { name: 'an offset', to: { offset: 2 }, expected: ['2', '0'] },
    { name: 'offset 0', to: { offset: 0 }, expected: ['0', '0'] },
    { name: 'an offset beyond the end', to: { offset: 99 }, expected: ['4', '0'] },
    { name: 'a time', to: { timeMs: TIME + 1500 }, expected: ['2', '0'] },
    { name: 'a time after the last record', to: { timeMs: TIME + 9000 }, expected: ['4', '0'] },
  ];
  for (const { name, to, expected } of positions) {
    it(`are reset to ${name}, after a preview`, async () => {
      await commit('reports', 1);
      const path = at('reports', 'group/offsets');
      const { offsets } = await ask<ResetOffsetsResponse>('POST', path, { to, topic: 'orders', validateOnly: true });
      expect(offsets.map(({ newOffset }) => String(newOffset))).to.deep.equal(expected);
      expect((await committed('reports'))[0]).to.equal('1');
      await ask('POST', path, { to, topic: 'orders' });
      expect(await committed('reports')).to.deep.equal(expected);
    });
  }

  it('can have their offsets shifted by a number of records', async () => {
    await commit('shifted', 3);
    const path = at('shifted', 'group/offsets');
    expect(await ask('POST', path, { to: { shiftBy: -2 } })).to.deep.equal({
      offsets: [{ topic: 'orders', partition: 0, committedOffset: 3, newOffset: 1 }],
    });
    expect(await refused('POST', path, { to: { shiftBy: 1 }, topic: 'orders', partitions: [1] })).to.match(
      /^409 orders-1 has no committed offset to shift/,
    );
  });

  for (const groupId of ['..', 'a/b', 'with spaces', `"it's" <b>`, 'Zählung 数え', '%2e?&#']) {
    it(`can have the id ${groupId}`, async () => {
      await commit(groupId, 1);
      const { groups } = await ask<GroupList>('GET', 'groups');
      expect(groups.map((group) => group.groupId)).to.include(groupId);
      expect(await ask('GET', at(groupId))).to.include({ groupId, state: 'Empty' });
      await ask('DELETE', `${at(groupId, 'group/offsets')}&topic=orders`);
      expect((await committed(groupId))[0]).to.equal('-1');
      await commit(groupId, 1);
      await ask('DELETE', at(groupId));
      expect(await refused('GET', at(groupId))).to.equal(
        `404 there is no group ${groupId}; check the name in the list of groups`,
      );
    });
  }
});
