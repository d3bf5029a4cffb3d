/** `clear()` between tests, with clients that stay connected. */
import assert from 'node:assert/strict';
import { expect } from 'chai';
import type { Kafka, Producer } from 'kafkajs';
import { Broker } from '../../src/library/broker.ts';
import { Cluster } from '../../src/library/cluster.ts';
import type { Partition } from '../../src/partition/partition.ts';
import { ErrorCode } from '../../src/wire/generated/errors.ts';
import { controlOf } from '../support/control.ts';
import { byValue, client, join } from '../support/kafkajs.ts';
import { address, PlainClient } from '../support/plain-client.ts';

const COMPACTED = { partitions: 1, configs: { 'cleanup.policy': 'compact' } };
const TOPICS = { orders: 1, prices: COMPACTED, 'billing-counts-changelog': COMPACTED };

describe('clear', () => {
  let broker: Broker;
  let kafka: Kafka;
  let producer: Producer;
  let plain: PlainClient;
  beforeEach(async () => {
    broker = await Broker.start({ port: 0, topics: TOPICS, control: { port: 0 }, schemaRegistry: 0 });
    kafka = client(broker.bootstrapServers);
    producer = kafka.producer({ idempotent: true });
    await producer.connect();
    plain = new PlainClient(address(broker.bootstrapServers));
  });
  afterEach(async () => {
    plain.close();
    await producer.disconnect();
    await broker.stop();
  });

  const send = (topic: string, ...values: string[]) =>
    producer.send({ topic, messages: values.map((value) => ({ key: value, value })) });
  const stored = async (topic: string) => (await broker.messages(topic)).map(({ offset, value }) => `${offset} ${value}`);
  const committed = async (group: string) =>
    (await broker.waitFor({ group, lag: Infinity })).offsets.map(({ committedOffset }) => committedOffset);

  async function commit(clientId: string, groupId: string, committedOffset: number): Promise<void> {
    await plain.call('findCoordinator', { key: groupId, keyType: 0 }, 1, clientId);
    const topics = [{ name: 'orders', partitions: [{ partitionIndex: 0, committedOffset, committedMetadata: '' }] }];
    const request = { groupId, memberId: '', generationIdOrMemberEpoch: -1, topics };
    const answer = await plain.call('offsetCommit', request, 7, clientId);
    expect(answer.topics[0]?.partitions[0]?.errorCode).to.equal(ErrorCode.NONE);
  }

  it('deletes the records, also of compacted topics, and lets offsets go on after a restart', async () => {
    for (const topic of ['orders', 'prices']) await send(topic, 'one', 'two');
    await controlOf(() => broker).ask('POST', 'clear');
    await broker.restart();
    for (const topic of ['orders', 'prices']) {
      expect(await stored(topic)).to.deep.equal([]);
      await send(topic, 'three');
      expect(await stored(topic)).to.deep.equal(['2 three']);
      expect(await broker.waitFor({ topic, messages: 1 })).to.have.length(1);
    }
  });

  it('leaves out a topic that is deleted while it waits for the records to be committed', async () => {
    await send('prices', 'one');
    const partition = broker.services.partitions.find('orders', 0) as Partition;
    const onCommitted = partition.onCommitted.bind(partition);
    partition.onCommitted = (offset, done) => {
      onCommitted(offset + 1, done);
      void plain.call('deleteTopics', { topicNames: ['orders'], timeoutMs: 5000 }, 3, 'admin');
    };
    await broker.clear();
    expect(await stored('prices')).to.deep.equal([]);
  });

  it('explains an empty topic without blaming its retention', async () => {
    await send('orders', 'one');
    await broker.clear();
    expect((await broker.explain({ topic: 'orders' })).text).to.match(/^orders is empty\. No record was written to it since/);
  });

  it('keeps topics, schemas and changelogs', async () => {
    await send('made', 'one');
    await send('billing-counts-changelog', 'one');
    const headers = { 'content-type': 'application/json' };
    const body = JSON.stringify({ schema: '"string"' });
    await fetch(`${broker.schemaRegistryUrl}/subjects/orders-value/versions`, { method: 'POST', headers, body });
    const schemas = await stored('_schemas');
    await broker.clear();
    expect(await stored('made')).to.deep.equal([]);
    expect(await stored('billing-counts-changelog')).to.deep.equal(['0 one']);
    expect(await stored('_schemas')).to.deep.equal(schemas).and.not.be.empty;
  });

  it('removes faults with the records that they have held, and resets the clock', async () => {
    await broker.time.advance('1m');
    const fault = broker.faults.on('Produce').hold().once();
    const sent = send('orders', 'held');
    await broker.waitFor({ fault });
    await broker.clear();
    await sent;
    expect(broker.faults.list()).to.deep.equal([]);
    expect(await stored('orders')).to.deep.equal([]);
    expect(broker.time.now()).to.be.at.most(Date.now() + 1000);
  });

  it('leaves a transaction open, so that its producer can end it', async () => {
    const transactional = kafka.producer({ transactionalId: 'payments', idempotent: true });
    await transactional.connect();
    const transaction = await transactional.transaction();
    await transaction.send({ topic: 'orders', messages: [{ value: 'before' }] });
    await broker.clear();
    await transaction.send({ topic: 'orders', messages: [{ value: 'after' }] });
    await transaction.commit();
    await broker.waitFor({ topic: 'orders', messages: 1 });
    expect(await stored('orders')).to.deep.equal(['1 after']);
    await transactional.disconnect();
  });

  it('moves a group with a member and without commits, and keeps the member', async () => {
    const member = await join(kafka, 'billing', { topics: ['orders'], autoCommit: false });
    const before = await broker.waitFor({ group: 'billing' });
    await send('orders', 'one', 'two');
    await broker.clear();
    expect((await broker.waitFor({ group: 'billing', lag: 0 })).members).to.deep.equal(before.members);
    expect(await committed('billing')).to.deep.equal([2]);
    await member.stop();
  });

  it('keeps a group at the end after a late commit, but lets new clients commit any offset', async () => {
    await send('orders', 'one', 'two', 'three');
    await commit('consumer', 'billing', 1);
    await broker.clear();
    expect(await committed('billing')).to.deep.equal([3]);
    await commit('consumer', 'billing', 2);
    expect(await committed('billing')).to.deep.equal([3]);
    await commit('admin', 'billing', 2);
    expect(await committed('billing')).to.deep.equal([2]);
  });

  for (const [what, commits, expectedOffsets] of [
    ['only the first negative commit of a member that is behind', [1, -2, -2], [2, 2, -2]],
    ['no negative commit of a member that has caught up', [2, -1], [2, -1]],
  ] as const) {
    it(`raises ${what}`, async () => {
      const group = { groupId: 'billing', memberId: 'A'.repeat(22) };
      await plain.call('findCoordinator', { key: group.groupId, keyType: 0 }, 1, 'consumer');
      const subscription = { memberEpoch: 0, rebalanceTimeoutMs: 30_000, subscribedTopicNames: ['orders'], topicPartitions: [] };
      const { memberEpoch } = await plain.call('consumerGroupHeartbeat', { ...group, ...subscription }, 1, 'consumer');
      await send('orders', 'one', 'two');
      await broker.clear();

      const storedOffsets: number[] = [];
      for (const committedOffset of commits) {
        const topics = [{ name: 'orders', partitions: [{ partitionIndex: 0, committedOffset, committedMetadata: '' }] }];
        await plain.call('offsetCommit', { ...group, generationIdOrMemberEpoch: memberEpoch, topics }, 9, 'consumer');
        const fetched = await plain.call('offsetFetch', { groupId: group.groupId, topics: null }, 7, 'consumer');
        storedOffsets.push(Number(fetched.topics[0]?.partitions[0]?.committedOffset));
      }
      expect(storedOffsets).to.deep.equal(expectedOffsets);
    });
  }

  it('changes no commit after a reset', async () => {
    await send('orders', 'one', 'two');
    await commit('consumer', 'billing', 1);
    await broker.clear();
    await broker.reset();
    await send('orders', 'one');
    await commit('consumer', 'billing', 1);
    expect(await committed('billing')).to.deep.equal([1]);
  });

  it('tells a consumer that was behind the end at the time of the clearing, until it fetches from there', async () => {
    const latest = async (): Promise<number> => {
      const topics = [{ name: 'orders', partitions: [{ partitionIndex: 0, timestamp: -1 }] }];
      const answer = await plain.call('listOffsets', { replicaId: -1, topics }, 2, 'consumer');
      return Number(answer.topics[0]?.partitions[0]?.offset);
    };
    await send('orders', 'one', 'two');
    expect(await latest()).to.equal(2);
    await broker.clear();
    await send('orders', 'three');
    expect(await latest()).to.equal(3);
    const errorAt = async (fetchOffset: number) => {
      const topics = [{ topic: 'orders', partitions: [{ partition: 0, fetchOffset, partitionMaxBytes: 1000 }] }];
      const fetched = await plain.call('fetch', { maxWaitMs: 0, minBytes: 0, topics }, 11, 'consumer');
      return fetched.responses[0]?.partitions[0]?.errorCode;
    };
    expect(await errorAt(1)).to.equal(ErrorCode.OFFSET_OUT_OF_RANGE);
    expect([await latest(), await latest()]).to.deep.equal([2, 2]);
    expect(await errorAt(2)).to.equal(ErrorCode.NONE);
    expect(await latest()).to.equal(3);
  });

  it('moves a share group with a member', async () => {
    const heartbeat = { groupId: 'workers', memberId: 'anna', memberEpoch: 0, subscribedTopicNames: ['orders'] };
    await plain.call('findCoordinator', { key: 'workers', keyType: 0 }, 1, 'worker');
    await broker.waitFor(async () => {
      const { assignment } = await plain.call('shareGroupHeartbeat', heartbeat, 1, 'worker');
      return assignment?.topicPartitions.length;
    });
    await send('orders', 'one', 'two');
    await broker.clear();
    await send('orders', 'three');
    const { offsets } = await broker.waitFor({ group: 'workers', lag: 1, members: 1 });
    expect(offsets.map(({ committedOffset, lag }) => [committedOffset, lag])).to.deep.equal([[2, 1]]);
  });
});

describe('clear with a kafkajs consumer that is behind', function () {
  this.timeout(60_000);
  const partitions = [0, 1, 2];
  const topics = { orders: partitions.length };
  const cases = [
    ['a broker', true, () => Broker.start({ port: 0, topics })],
    ['a broker', false, () => Broker.start({ port: 0, topics })],
    ['a cluster', false, () => Cluster.start({ brokers: 3, topics })],
  ] as const;

  for (const [what, fromBeginning, start] of cases) {
    it(`keeps its group at the end after its fetch is out of range, on ${what} with fromBeginning: ${fromBeginning}`, async () => {
      await using target = await start();
      const kafka = client(...target.bootstrapServers.split(','));
      const send = (value: string) => Promise.all(partitions.map((partition) => target.produce('orders', value, { partition })));
      const member = await join(kafka, 'billing', { topics: ['orders'], fromBeginning, autoCommit: false });
      try {
        await target.waitFor({ group: 'billing', ready: true });
        member.consumer.pause([{ topic: 'orders' }]);
        await send('unread');
        await target.clear();
        // The second call finds the group at the end, although its member is still behind.
        await target.clear();

        await send('next');
        member.consumer.resume([{ topic: 'orders' }]);
        await member.until(() => member.received.length >= partitions.length);

        expect(member.received.map(byValue)).to.deep.equal(['next', 'next', 'next']);
        const { offsets } = await target.waitFor({ group: 'billing' });
        expect(offsets.map(({ committedOffset }) => committedOffset)).to.deep.equal([1, 1, 1]);
      } finally {
        await member.stop();
      }
    });
  }
});

describe('clear after many tests with their own groups', function () {
  this.timeout(60_000);
  const groupIds = Array.from({ length: 60 }, (_, index) => `test-${index}`);
  const partitionIndexes = Array.from({ length: 40 }, (_, index) => index);
  let broker: Broker;
  let plain: PlainClient;
  // On another Kafka, the start may skip the test.
  afterEach(async () => {
    plain?.close();
    await broker?.stop();
  });

  async function start(settings: Readonly<Record<string, number>> = {}): Promise<void> {
    broker = await Broker.start({ port: 0, topics: { orders: partitionIndexes.length }, settings });
    plain = new PlainClient(address(broker.bootstrapServers));
    await plain.call('findCoordinator', { key: 'any', keyType: 0 }, 1, 'test');
    for (const partition of partitionIndexes) await broker.produce('orders', 'one', { partition });
  }

  async function sendHeartbeat(groupId: string, memberEpoch: number): Promise<void> {
    const subscription = { rebalanceTimeoutMs: 30_000, subscribedTopicNames: ['orders'], topicPartitions: [] };
    const request = { groupId, memberId: 'A'.repeat(22), memberEpoch, ...(memberEpoch === 0 && subscription) };
    expect((await plain.call('consumerGroupHeartbeat', request, 1, 'test')).errorCode).to.equal(ErrorCode.NONE);
  }

  async function commit(groupId: string, committedOffset: number, indexes = partitionIndexes): Promise<void> {
    const partitions = indexes.map((partitionIndex) => ({ partitionIndex, committedOffset, committedMetadata: '' }));
    const request = { groupId, memberId: '', generationIdOrMemberEpoch: -1, topics: [{ name: 'orders', partitions }] };
    await plain.call('offsetCommit', request, 9, 'test');
  }

  async function fetchOffsets(groupId: string): Promise<readonly bigint[]> {
    const { topics } = await plain.call('offsetFetch', { groupId, topics: null }, 7, 'test');
    const partitions = topics.flatMap((topic) => topic.partitions).sort((a, b) => a.partitionIndex - b.partitionIndex);
    return partitions.map(({ committedOffset }) => committedOffset);
  }

  const allAtEnd = partitionIndexes.map(() => 1n);

  it('sends no request for a group without members, and moves all of them in several batches', async () => {
    await start({ 'offsets.topic.num.partitions': 1 });
    for (const groupId of groupIds) await commit(groupId, 0);

    const runningBroker = broker.timed;
    const dispatch = runningBroker.getInternalDispatch();
    const apiNames: string[] = [];
    runningBroker.getInternalDispatch = () => (header, connection) => {
      apiNames.push(header.servedApi.name);
      return dispatch(header, connection);
    };
    const { log } = broker.services.groups.topic.partition(0) as Partition;
    const startOffset = log.logEndOffset;
    await broker.clear();

    expect(apiNames).to.deep.equal(['listGroups']);
    for await (const batch of log.readBatches(startOffset)) expect(batch.lastOffset - batch.baseOffset).to.be.below(300);
    for (const groupId of groupIds) expect(await fetchOffsets(groupId), groupId).to.deep.equal(allAtEnd);
  });

  it('sends no request for a share group without members, and moves only the start offsets that it has', async () => {
    await start();
    const partitions = [0, 5].map((startOffset, partitionIndex) => ({ partitionIndex, startOffset }));
    for (const groupId of groupIds) {
      await plain.call('alterShareGroupOffsets', { groupId, topics: [{ topicName: 'orders', partitions }] }, 0, 'test');
    }

    const runningBroker = broker.timed;
    const dispatch = runningBroker.getInternalDispatch();
    const apiNames: string[] = [];
    runningBroker.getInternalDispatch = () => (header, connection) => {
      apiNames.push(header.servedApi.name);
      return dispatch(header, connection);
    };
    await broker.clear();

    expect(apiNames).to.deep.equal(['listGroups']);
    const request = { groups: groupIds.map((groupId) => ({ groupId, topics: null })) };
    const { groups } = await plain.call('describeShareGroupOffsets', request, 1, 'test');
    const startOffsets = groups.map(({ topics }) => topics[0]?.partitions.map(({ startOffset }) => startOffset));
    expect(startOffsets).to.deep.equal(groupIds.map(() => [1n, 5n]));
  });

  it('fails if the state of a share group without members cannot be read', async () => {
    await start();
    const topics = [{ topicName: 'orders', partitions: [{ partitionIndex: 0, startOffset: 0 }] }];
    await plain.call('alterShareGroupOffsets', { groupId: 'queue', topics }, 0, 'test');

    const persister = await broker.services.shareState();
    const { readSummary } = persister;
    const failingRead: typeof readSummary = async (request) => ({
      results: (await readSummary(request)).results.map((result) => ({
        ...result,
        partitions: result.partitions.map((state) => ({ ...state, errorCode: ErrorCode.COORDINATOR_NOT_AVAILABLE })),
      })),
    });
    Object.assign(persister, { readSummary: failingRead });

    await assert.rejects(broker.clear(), /offsets of group queue were not moved: the coordinator is not available/);
  });

  it('moves an empty group in its whole topic if it has subscribed, and otherwise where it has an offset', async () => {
    await start();
    for (const groupId of ['subscribed', 'without offsets']) {
      await sendHeartbeat(groupId, 0);
      await sendHeartbeat(groupId, -1);
    }
    await commit('subscribed', 0, [3]);
    await commit('without offsets', -1, [3]);
    await commit('manual', 0, [3]);
    await commit('manual', 5, [4]);

    await broker.clear();

    expect(await fetchOffsets('subscribed')).to.deep.equal(allAtEnd);
    expect(await fetchOffsets('without offsets')).to.deep.equal([-1n]);
    expect(await fetchOffsets('manual')).to.deep.equal([1n, 5n]);
  });

  it('moves groups whose offsets exceed a batch', async () => {
    await start({ 'message.max.bytes': 2000 });
    for (const groupId of ['active', 'empty']) await sendHeartbeat(groupId, 0);
    await sendHeartbeat('empty', -1);
    await commit('empty', 0, [0]);

    await broker.clear();

    for (const groupId of ['active', 'empty']) expect(await fetchOffsets(groupId), groupId).to.deep.equal(allAtEnd);
  });

  it('lets few offsets wait for their commit at once, so that no write times out behind the others', async () => {
    await start();
    for (const groupId of groupIds) await sendHeartbeat(groupId, 0);

    const { groups } = broker.services;
    const advanceOffsets = groups.advanceOffsets.bind(groups);
    let pendingCount = 0;
    let maxPendingCount = 0;
    groups.advanceOffsets = (groupId, offsets) => {
      pendingCount += offsets.length;
      maxPendingCount = Math.max(maxPendingCount, pendingCount);
      return advanceOffsets(groupId, offsets).finally(() => {
        pendingCount -= offsets.length;
      });
    };
    await broker.clear();
    expect(maxPendingCount).to.be.within(partitionIndexes.length, 1000);
  });
});

describe('clear of many partitions', () => {
  it('serves other clients in between', async function () {
    this.timeout(60_000);
    const partitionCount = 120;
    await using broker = await Broker.start({ port: 0, topics: { orders: partitionCount } });
    const { clock, partitions } = broker.services;
    for (let partition = 0; partition < partitionCount; partition++) await broker.produce('orders', 'one', { partition });

    const countCleared = () => partitions.listActive().filter(({ log }) => log.logStartOffset > 0).length;
    const clearedCounts = new Set<number>();
    const endOfTurn = clock.endOfTurn.bind(clock);
    Object.defineProperty(clock, 'maxItemsPerSlice', { value: 1 });
    clock.endOfTurn = (callback) => {
      clearedCounts.add(countCleared());
      endOfTurn(callback);
    };

    await broker.clear();

    expect([...clearedCounts]).to.include(100);
    expect(countCleared()).to.equal(partitionCount);
  });
});

describe('clear of a cluster', function () {
  this.timeout(60_000);
  const topics = { orders: { partitions: 3, replicas: 3 } };

  it('deletes the records of all replicas, and a paused consumer with latest reads only those of the next test', async () => {
    await using cluster = await Cluster.start({ brokers: 3, topics });
    const kafka = client(...cluster.bootstrapServers.split(','));
    const producer = kafka.producer();
    await producer.connect();
    const send = (value: string) =>
      producer.send({ topic: 'orders', messages: [0, 1, 2].map((partition) => ({ value, partition })) });
    const member = await join(kafka, 'billing', { topics: ['orders'], fromBeginning: false });
    const countOf = (value: string): number => member.received.filter((one) => byValue(one) === value).length;
    await new Promise((resolve) => void member.consumer.on(member.consumer.events.FETCH, resolve));
    await cluster.clear();
    await send('first');
    await member.until(() => countOf('first') === 3);
    member.consumer.pause([{ topic: 'orders' }]);
    await send('unread');
    await cluster.clear();
    const starts = cluster.brokers.flatMap(({ services }) =>
      [0, 1, 2].map((index) => services.partitions.find('orders', index)?.log.logStartOffset),
    );
    expect(new Set(starts)).to.deep.equal(new Set([2]));
    await cluster.waitFor({ group: 'billing', lag: 0 });
    await send('next');
    member.consumer.resume([{ topic: 'orders' }]);
    await member.until(() => countOf('next') >= 3);
    expect(['first', 'unread', 'next'].map(countOf)).to.deep.equal([3, 0, 3]);
    await Promise.all([member.stop(), producer.disconnect()]);
  });

  it('refuses while a partition has no leader', async () => {
    await using cluster = await Cluster.start({ brokers: 2, topics: { orders: { partitions: 2, replicas: 1 } } });
    await cluster.brokers[0]?.stop();
    expect(await cluster.clear().catch(String)).to.match(/orders-\d has no running leader, and cannot be cleared/);
  });
});
