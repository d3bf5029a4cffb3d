/** Tests expel members, start rebalances, and advance the time while members stay, with real clients of each group protocol. */
import { Consumer, stringDeserializers } from '@platformatic/kafka';
import { expect } from 'chai';
import { Broker } from '../../src/library/broker.ts';
import { Cluster } from '../../src/library/cluster.ts';
import { findGroup } from '../../src/admin/groups.ts';
import { Refusal } from '../../src/wire/refusal.ts';
import { ErrorCode } from '../../src/wire/generated/errors.ts';
import type { NodeClock } from '../../src/world/node/node-clock.ts';
import { subtopology } from '../machine/group/streams/applications.ts';
import { handlersOf } from '../support/handlers.ts';
import { client, eventually, join } from '../support/kafkajs.ts';
import { address, PlainClient } from '../support/plain-client.ts';

describe('members of groups', () => {
  let broker: Broker;
  // Some tests move the clock by days, and leave records and members behind.
  beforeEach(async () => {
    broker = await Broker.start({ port: 0, topics: { orders: 2 } });
  });
  afterEach(() => broker.stop());

  const groupOf = async (groupId: string) => findGroup(groupId, (await broker.laboratory).kafka);
  const idsOf = async (groupId: string): Promise<readonly string[]> =>
    ((await groupOf(groupId))?.members ?? []).map(({ memberId }) => memberId);

  describe('that use the classic protocol', () => {
    it('find out that they were expelled, and join again', async () => {
      const member = await join(client(broker.bootstrapServers), 'classic', { topics: ['orders'] });
      const [before] = await idsOf('classic');
      expect(await broker.expel('classic')).to.deep.equal([before]);
      await broker.waitFor({ group: 'classic', members: 1 });
      expect(await idsOf('classic')).not.to.include(before);
      const stranger = await broker.expel('classic', 'stranger').catch((error: unknown) => error);
      expect(stranger)
        .to.be.instanceOf(Refusal)
        .with.property('message')
        .that.matches(/has no member stranger; it has kafkajs/);
      await member.stop();
      expect(await broker.expel('classic')).to.deep.equal([]);
      expect(await broker.rebalance('classic')).to.equal(0);
    });

    it('rebalance without leaving the group', async () => {
      const member = await join(client(broker.bootstrapServers), 'calm', { topics: ['orders'] });
      const ids = await idsOf('calm');
      let joins = 0;
      member.consumer.on(member.consumer.events.GROUP_JOIN, () => void joins++);
      expect(await broker.rebalance('calm')).to.equal(1);
      await broker.waitFor(() => joins === 1);
      await broker.waitFor({ group: 'calm' });
      expect(await idsOf('calm')).to.deep.equal(ids);
      await member.stop();
    });
  });

  it('that use the consumer protocol are expelled one by one, and rebalance', async () => {
    const options = {
      groupId: 'consumer',
      groupProtocol: 'consumer' as const,
      bootstrapBrokers: [broker.bootstrapServers],
      deserializers: stringDeserializers,
      timeout: 5000,
    };
    const consumers = ['one', 'two'].map((clientId) => new Consumer({ ...options, clientId }));
    // A stream reports the Fetch request that the end of its consumer interrupts.
    for (const consumer of consumers) (await consumer.consume({ topics: ['orders'] })).on('error', () => undefined);
    await broker.waitFor({ group: 'consumer', members: 2 });
    const epoch = (await groupOf('consumer'))?.groupEpoch ?? 0;
    expect(await broker.rebalance('consumer')).to.equal(2);
    expect((await groupOf('consumer'))?.groupEpoch).to.equal(epoch + 1);
    await broker.waitFor({ group: 'consumer', members: 2 }, { timeoutMs: 20_000 });
    const [expelled] = await broker.expel('consumer', 'one');
    expect(await idsOf('consumer'))
      .to.have.length(1)
      .and.not.to.include(expelled);
    for (const consumer of consumers) await new Promise<void>((resolve) => consumer.close(true, () => resolve()));
  });

  it('of share groups and streams groups are expelled, and rebalance', async () => {
    const ask = handlersOf(broker);
    await ask('findCoordinator', 4, { keyType: 0, coordinatorKeys: ['share'] });
    const share = { groupId: 'share', memberId: 'a', memberEpoch: 0, subscribedTopicNames: ['orders'] };
    const streams = {
      groupId: 'streams',
      memberId: 'm',
      memberEpoch: 0,
      endpointInformationEpoch: -1,
      rebalanceTimeoutMs: 3e4,
      activeTasks: [],
      standbyTasks: [],
      warmupTasks: [],
      processId: 'p',
      clientTags: [],
      topology: { epoch: 0, subtopologies: [subtopology('0', { sourceTopics: ['orders'] })] },
    };
    const isJoined = ({ errorCode }: { readonly errorCode: number }): boolean => errorCode === ErrorCode.NONE;
    await eventually(() => ask('shareGroupHeartbeat', 1, share), isJoined);
    await eventually(() => ask('streamsGroupHeartbeat', 1, streams), isJoined);
    for (const [groupId, memberId] of [['share', 'a'] as const, ['streams', 'm'] as const]) {
      const epoch = (await groupOf(groupId))?.groupEpoch ?? 0;
      expect(await broker.rebalance(groupId)).to.equal(1);
      expect((await groupOf(groupId))?.groupEpoch).to.equal(epoch + 1);
      expect(await broker.expel(groupId)).to.deep.equal([memberId]);
      expect(await idsOf(groupId)).to.deep.equal([]);
    }
  });

  it('stay during an advance of the clock, with their committed offsets', async () => {
    const kafka = client(broker.bootstrapServers);
    const member = await join(kafka, 'idle', { topics: ['orders'] });
    const producer = kafka.producer();
    await producer.connect();
    await producer.send({ topic: 'orders', messages: [{ value: 'one' }] });
    await broker.waitFor({ group: 'idle', lag: 0 });
    const ids = await idsOf('idle');
    // For the move, this looks like a minute of real time that passes on a slow machine.
    const clock = broker.services.clock as NodeClock;
    clock.after(86_400_000, () => clock.skip(60_000));
    await broker.time.advance('8d', { keepMembers: true });
    expect(await idsOf('idle')).to.deep.equal(ids);
    await producer.send({ topic: 'orders', messages: [{ value: 'two' }] });
    await member.until(() => member.received.length === 2);
    expect(await idsOf('idle')).to.deep.equal(ids);
    // Their sessions expire as before, once the clients are gone.
    await broker.time.advance('1m');
    expect(await idsOf('idle')).not.to.deep.equal(ids);
    await producer.disconnect();
    await member.stop();
  });

  it('are removed during such an advance if their clients have disconnected without leaving', async () => {
    const heartbeat = (memberId: string) => ({
      groupId: 'halved',
      memberId,
      memberEpoch: 0,
      rebalanceTimeoutMs: 3e4,
      subscribedTopicNames: ['orders'],
      topicPartitions: [],
    });
    // FindCoordinator creates the offsets topic. Without it, each heartbeat gets NOT_COORDINATOR.
    await handlersOf(broker)('findCoordinator', 4, { keyType: 0, coordinatorKeys: ['halved'] });
    const clients = ['alive', 'dead'].map((memberId) => ({ memberId, to: new PlainClient(address(broker.bootstrapServers)) }));
    for (const { memberId, to } of clients)
      await eventually(
        () => to.call('consumerGroupHeartbeat', heartbeat(memberId), 1, memberId),
        ({ errorCode }) => errorCode === ErrorCode.NONE,
      );
    expect(await idsOf('halved')).to.have.members(['alive', 'dead']);
    clients[1]?.to.close();
    const { running } = await broker.laboratory;
    await broker.waitFor(() => [...running.listConnections()].every(({ clientId }) => clientId !== 'dead'));
    await broker.time.advance('8d', { keepMembers: true });
    expect(await idsOf('halved')).to.deep.equal(['alive']);
    clients[0]?.to.close();
  });

  it('stay during the next advance if their client has given up a heartbeat that an advance held', async () => {
    const heartbeat = {
      groupId: 'impatient',
      memberId: 'a',
      memberEpoch: 0,
      rebalanceTimeoutMs: 3e4,
      subscribedTopicNames: ['orders'],
      topicPartitions: [],
    };
    await handlersOf(broker)('findCoordinator', 4, { keyType: 0, coordinatorKeys: ['impatient'] });
    const { running } = await broker.laboratory;
    const isGone = () => [...running.listConnections()].every(({ clientId }) => clientId !== 'a');
    const joinOnNewConnection = async (): Promise<PlainClient> => {
      const to = new PlainClient(address(broker.bootstrapServers));
      await eventually(
        () => to.call('consumerGroupHeartbeat', heartbeat, 1, 'a'),
        ({ errorCode }) => errorCode === ErrorCode.NONE,
      );
      return to;
    };
    // The member has lost a connection before.
    (await joinOnNewConnection()).close();
    await broker.waitFor(isGone);
    const to = await joinOnNewConnection();

    const { clock } = broker.services;
    clock.after(1000, () => void to.call('consumerGroupHeartbeat', heartbeat, 1, 'a').catch(() => undefined));
    clock.after(86_400_000, () => to.close());
    await broker.time.advance('8d', { keepMembers: true });
    await broker.waitFor(isGone);
    await broker.time.advance('8d', { keepMembers: true });

    expect(await idsOf('impatient')).to.deep.equal(['a']);
  });

  it('of a cluster are expelled by their coordinator', async () => {
    await using cluster = await Cluster.start({ brokers: 2, topics: { orders: 2 } });
    const member = await join(client(...cluster.bootstrapServers.split(',')), 'billing', { topics: ['orders'] });
    expect(await cluster.rebalance('billing')).to.equal(1);
    await cluster.waitFor({ group: 'billing', members: 1 });
    const [expelled] = await cluster.expel('billing');
    const { members } = await cluster.waitFor({ group: 'billing', members: 1 });
    expect(members[0]?.memberId).not.to.equal(expelled);
    await member.stop();
  });
});
