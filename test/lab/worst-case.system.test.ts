/** The answers of `--worst-case`. The test moves the clock that measures the delays. */
import { expect } from 'chai';
import { Broker } from '../../src/library/broker.ts';
import { Cluster } from '../../src/library/cluster.ts';
import { DelayedSteps } from '../../src/lab/worst-case/delayed-steps.ts';
import { DELAYS } from '../../src/lab/worst-case/delays.ts';
import { PendingSteps } from '../../src/lab/worst-case/pending-steps.ts';
import { parseDelaySelection } from '../../src/lab/worst-case/selection.ts';
import { ConfigResourceType } from '../../src/wire/config-resource.ts';
import { ErrorCode } from '../../src/wire/generated/errors.ts';
import { VirtualClock } from '../../src/world/virtual-clock.ts';
import { eventually } from '../support/kafkajs.ts';
import { FEW_PARTITIONS } from '../support/one-transaction.ts';
import { address, PlainClient } from '../support/plain-client.ts';
import { batchOf } from '../support/small-broker.ts';

const { NONE, NOT_LEADER_OR_FOLLOWER, UNKNOWN_TOPIC_OR_PARTITION, COORDINATOR_LOAD_IN_PROGRESS } = ErrorCode;
const CLIENT = 'billing';
/** Most clients wait this long before they retry. */
const BACKOFF_MS = 100;

describe('In the worst case', () => {
  let clock: VirtualClock;
  let broker: Broker;
  let client: PlainClient;

  beforeEach(async () => {
    clock = new VirtualClock(1_700_000_000_000);
    broker = await Broker.start({ port: 0, worstCase: true, topics: { orders: 3 }, settings: FEW_PARTITIONS, world: { clock } });
    client = new PlainClient(address(broker.bootstrapServers));
  });
  afterEach(async () => {
    client.close();
    await broker.stop();
  });

  /** The answers of a client that backs off between its attempts. */
  async function attempts<T>(count: number, ask: () => Promise<T>): Promise<T[]> {
    const answers = [await ask()];
    while (answers.length < count) answers.push(await clock.advance(BACKOFF_MS).then(ask));
    return answers;
  }

  const create = (name: string) =>
    client.call(
      'createTopics',
      { topics: [{ name, numPartitions: 1, replicationFactor: 1, assignments: [], configs: [] }] },
      5,
      CLIENT,
    );
  const metadataOf = async (name: string) =>
    (await client.call('metadata', { topics: [{ name }], allowAutoTopicCreation: false }, 9, CLIENT)).topics[0]?.errorCode;

  async function produce(
    name: string,
    { index = 0, acks = -1, transactionalId = null as string | null } = {},
    records = batchOf(['a']),
  ) {
    const request = { acks, timeoutMs: 1000, transactionalId, topicData: [{ name, partitionData: [{ index, records }] }] };
    return (await client.call('produce', request, 9, CLIENT)).responses[0]?.partitionResponses[0]?.errorCode;
  }

  async function endOf(name: string, isolationLevel = 0) {
    const topics = [{ name, partitions: [{ partitionIndex: 0, timestamp: -1 }] }];
    const answer = (await client.call('listOffsets', { replicaId: -1, isolationLevel, topics }, 6, CLIENT)).topics[0]
      ?.partitions[0];
    return answer?.errorCode === NONE ? answer.offset : answer?.errorCode;
  }

  const init = (transactionalId: string | null) =>
    client.call('initProducerId', { transactionalId, transactionTimeoutMs: 60_000 }, 2, CLIENT);
  const find = async (keyType: number) => (await client.call('findCoordinator', { key: 'x', keyType }, 2, CLIENT)).errorCode;

  it('a new topic is unknown, then has no leader, although the client backs off', async () => {
    await create('new');
    expect(await attempts(3, () => produce('new'))).to.deep.equal([UNKNOWN_TOPIC_OR_PARTITION, NOT_LEADER_OR_FOLLOWER, NONE]);
    await create('next');
    expect(await attempts(2, () => metadataOf('next'))).to.deep.equal([UNKNOWN_TOPIC_OR_PARTITION, NONE]);
    expect(await attempts(2, () => endOf('next'))).to.deep.equal([NOT_LEADER_OR_FOLLOWER, 0n]);
  });

  it('a delay that no request meets ends by itself, and the delays of several changes do not add up', async () => {
    for (const name of ['a', 'b', 'c', 'd']) await create(name);
    expect(await attempts(2, () => metadataOf('d'))).to.deep.equal([UNKNOWN_TOPIC_OR_PARTITION, NONE]);
    await clock.advance(2000);
    expect([await produce('a'), await produce('d')]).to.deep.equal([NONE, NONE]);
  });

  it('a new topic shows in time, although the timers of a busy broker are late', async () => {
    await create('new');
    const monotonic = clock.monotonic.bind(clock);
    clock.monotonic = () => monotonic() + BACKOFF_MS;
    expect(await metadataOf('new')).to.equal(NONE);
  });

  it('a slow client still finds a deleted topic', async () => {
    await client.call('deleteTopics', { topicNames: ['orders'], timeoutMs: 1000 }, 5, CLIENT);
    await clock.advance(800);
    expect(await attempts(2, () => metadataOf('orders'))).to.deep.equal([NONE, UNKNOWN_TOPIC_OR_PARTITION]);
  });

  it('a changed config has its former value', async () => {
    const resource = { resourceType: 2, resourceName: 'orders' };
    const configs = [{ name: 'cleanup.policy', configOperation: 0, value: 'compact' }];
    await client.call('incrementalAlterConfigs', { resources: [{ ...resource, configs }], validateOnly: false }, 1, CLIENT);
    const request = { resources: [{ ...resource, configurationKeys: ['cleanup.policy'] }] };
    const read = async () => (await client.call('describeConfigs', request, 4, CLIENT)).results[0]?.configs[0]?.value;
    expect(await attempts(2, read)).to.deep.equal(['delete', 'compact']);
  });

  it('a topic that exists for the controller is still unknown to the broker', async () => {
    await create('new');
    const again = (await create('new')).topics[0]?.errorCode;
    expect([again, await metadataOf('new')]).to.deep.equal([ErrorCode.TOPIC_ALREADY_EXISTS, UNKNOWN_TOPIC_OR_PARTITION]);
  });

  it('the first producer id is late', async () => {
    const errors = await attempts(2, async () => (await init(null)).errorCode);
    expect([...errors, (await init(null)).errorCode]).to.deep.equal([COORDINATOR_LOAD_IN_PROGRESS, NONE, NONE]);
  });

  const ofCoordinators = {
    groups: async () => (await client.call('offsetFetch', { groupId: 'x', topics: [] }, 5, CLIENT)).errorCode,
    transactions: async () => (await init('x')).errorCode,
  };
  for (const [keyType, [kind, ask]] of Object.entries(ofCoordinators).entries())
    it(`the coordinator of ${kind} is missing, then not elected, then loading`, async () => {
      expect(await attempts(2, () => find(keyType))).to.deep.equal([ErrorCode.COORDINATOR_NOT_AVAILABLE, NONE]);
      expect(await attempts(3, ask)).to.deep.equal([ErrorCode.NOT_COORDINATOR, COORDINATOR_LOAD_IN_PROGRESS, NONE]);
    });

  it('the markers follow EndTxn', async () => {
    await attempts(2, () => find(1));
    await clock.advance(10_000);
    const transactionalId = 'x';
    const { producerId, producerEpoch } = await init(transactionalId);
    const adding = {
      v3AndBelowTransactionalId: transactionalId,
      v3AndBelowProducerId: producerId,
      v3AndBelowProducerEpoch: producerEpoch,
      v3AndBelowTopics: [{ name: 'orders', partitions: [0] }],
    };
    const add = async () =>
      (await client.call('addPartitionsToTxn', adding, 3, CLIENT)).resultsByTopicV3AndBelow[0]?.resultsByPartition[0]
        ?.partitionErrorCode;
    await add();
    await produce(
      'orders',
      { transactionalId },
      batchOf(['a'], { producerId: Number(producerId), producerEpoch, baseSequence: 0, transactional: true }),
    );
    await client.call('endTxn', { transactionalId, producerId, producerEpoch, committed: true }, 3, CLIENT);
    expect([await add(), await endOf('orders', 1)]).to.deep.equal([ErrorCode.CONCURRENT_TRANSACTIONS, 0n]);
    await clock.advance(BACKOFF_MS);
    await broker.waitFor(async () => (await add()) === NONE);
    expect(await endOf('orders', 1)).to.equal(2n);
    // The producer alone starts the countdown, too.
    await client.call('endTxn', { transactionalId, producerId, producerEpoch, committed: true }, 3, CLIENT);
    expect(await add()).to.equal(ErrorCode.CONCURRENT_TRANSACTIONS);
    await clock.advance(BACKOFF_MS);
    await eventually(add, (errorCode) => errorCode === NONE);
    broker.faults.on('AddPartitionsToTxn', { transactionalId }).error('NOT_COORDINATOR').once();
    expect(await add()).to.equal(ErrorCode.NOT_COORDINATOR);
  });

  it('the end offset follows each write with acks=1, and includes each write with acks=all', async () => {
    await produce('orders', { acks: 1 });
    await produce('orders', { acks: 1 });
    expect(await attempts(3, () => endOf('orders'))).to.deep.equal([0n, 1n, 2n]);
    await produce('orders', { acks: 1 });
    await produce('orders');
    expect(await attempts(2, () => endOf('orders'))).to.deep.equal([4n, 4n]);
  });

  it('a write with acks=all ends the delay of earlier writes, and the next write gets only its own', async () => {
    for (const acks of [1, -1, 1]) await produce('orders', { acks });
    expect(await attempts(2, () => endOf('orders'))).to.deep.equal([2n, 3n]);
  });

  it('the waiting fetch of a consumer starts the countdown of a write, and that of a follower does not', async () => {
    const partitions = [false, true].map((isOfFollower, index) => {
      const partition = broker.services.partitions.find('orders', index);
      partition?.addWaitingFetch({ isFromFollower: isOfFollower, wake: () => undefined });
      return partition;
    });
    for (const index of partitions.keys()) await produce('orders', { index, acks: 1 });
    await clock.advance(BACKOFF_MS);
    expect(partitions.map((partition) => partition?.highWatermark)).to.deep.equal([1, 0]);
  });

  it('the end offset keeps up with a steady stream of writes', async () => {
    const ends = await attempts(6, () => produce('orders', { acks: 1 }).then(() => endOf('orders')));
    expect(ends).to.deep.equal([0n, 1n, 2n, 3n, 4n, 5n]);
  });

  it('a steady stream of new connections prolongs a delay only up to its bound', async () => {
    await create('new');
    await clock.advance(DELAYS.topics.maxWaitMs);
    const { maxWaitMs, durationMs = 0 } = DELAYS.leader;
    const stepMs = durationMs - 1;
    let waitedMs = 0;
    for (; (await endOf('new')) !== 0n && waitedMs < 2 * maxWaitMs; waitedMs += stepMs) {
      client.close();
      client = new PlainClient(address(broker.bootstrapServers));
      await clock.advance(stepMs);
    }
    expect(waitedMs).to.be.within(durationMs, maxWaitMs + 2 * durationMs);
  });

  it('a topic that is created again gets neither the records nor the delays of its predecessor', async () => {
    await produce('orders', { acks: 1 });
    await client.call('deleteTopics', { topicNames: ['orders'], timeoutMs: 1000 }, 4, CLIENT);
    await create('orders');
    expect(await attempts(3, () => endOf('orders'))).to.deep.equal([UNKNOWN_TOPIC_OR_PARTITION, NOT_LEADER_OR_FOLLOWER, 0n]);
  });

  it('partitions arrive separately, the latest write first, and each gets its turn', async () => {
    for (const index of [1, 0, 2]) await produce('orders', { index });
    const partitions = [0, 1, 2].map((partition) => ({ partition, fetchOffset: 0, partitionMaxBytes: 1000 }));
    const fetch = async () => {
      const request = { maxWaitMs: 500, minBytes: 1, topics: [{ topic: 'orders', partitions }] };
      const { responses } = await client.call('fetch', request, 11, CLIENT);
      return responses[0]?.partitions.flatMap((one) => (one.records?.length ? [one.partitionIndex] : []));
    };
    expect(await attempts(4, fetch)).to.deep.equal([[2], [0], [1], [2]]);
  });
});

describe('The worst case', () => {
  it('does not delay the records of an earlier leader', () => {
    const steps = new DelayedSteps(
      new PendingSteps(new VirtualClock(0), parseDelaySelection(true), () => false),
      false,
      () => undefined,
    );
    const offsets = { highWatermark: 2, epochStartOffset: 5, advanceHighWatermark: () => undefined };
    const partition = { name: 'orders-0', isInternal: false, hasWaitingConsumer: false, ...offsets };
    expect([4, 7].map((offset) => steps.limitHighWatermark(partition, offset, false))).to.deep.equal([4, 5]);
  });

  const settings = {
    ...FEW_PARTITIONS,
    'share.coordinator.state.topic.num.partitions': '1',
    'errors.deadletterqueue.auto.create.topics.enable': 'true',
  };
  const options = { worstCase: true, topics: { orders: 1 }, settings };
  const starts = {
    broker: () => Broker.start({ port: 0, ...options }),
    cluster: () => Cluster.start({ brokers: 1, ...options }),
  };
  for (const [kind, start] of Object.entries(starts))
    it(`keeps the rejected record for which a ${kind} creates the dead-letter queue`, async () => {
      await using kafka = await start();
      const client = new PlainClient(address(kafka.bootstrapServers));
      await rejectOneRecord(client, 'dlq.orders').finally(() => client.close());
      expect(await kafka.messages('dlq.orders')).to.have.length(1);
    });
});

async function rejectOneRecord(client: PlainClient, queue: string): Promise<void> {
  const REJECT = 3;
  const ids = { groupId: 'workers', memberId: 'anna' };
  const values = { 'share.auto.offset.reset': 'earliest', 'errors.deadletterqueue.topic.name': queue };
  const configs = Object.entries(values).map(([name, value]) => ({ name, value, configOperation: 0 }));
  const resources = [{ resourceType: ConfigResourceType.GROUP, resourceName: ids.groupId, configs }];
  await client.call('incrementalAlterConfigs', { resources, validateOnly: false }, 1, CLIENT);
  const topicData = [{ name: 'orders', partitionData: [{ index: 0, records: batchOf(['a']) }] }];
  await client.call('produce', { acks: -1, timeoutMs: 30_000, topicData }, 9, CLIENT);
  await client.call('findCoordinator', { key: ids.groupId, keyType: 0 }, 2, CLIENT);
  await eventually(
    () => client.call('shareGroupHeartbeat', { ...ids, memberEpoch: 0, subscribedTopicNames: ['orders'] }, 1, CLIENT),
    ({ errorCode }) => errorCode === NONE,
  );
  const topicId = (await client.call('metadata', { topics: [{ name: 'orders' }] }, 12, CLIENT)).topics[0]?.topicId ?? '';
  const rejection = { firstOffset: 0, lastOffset: 0, acknowledgeTypes: [REJECT] };
  let epoch = 0;
  const requestWith = (...acknowledgementBatches: (typeof rejection)[]) => ({
    ...ids,
    shareSessionEpoch: epoch++,
    topics: [{ topicId, partitions: [{ partitionIndex: 0, acknowledgementBatches }] }],
  });
  const limits = { maxWaitMs: 50, minBytes: 1, maxBytes: 1000, maxRecords: 1, batchSize: 1, forgottenTopicsData: [] };
  await eventually(
    () => client.call('shareFetch', { ...requestWith(), ...limits }, 1, CLIENT),
    ({ responses }) => responses[0]?.partitions[0]?.acquiredRecords.length === 1,
  );
  await client.call('shareAcknowledge', requestWith(rejection), 1, CLIENT);
}
