/** Delays by name, and pairs of delays. The test moves the clock that measures the delays. */
import { expect } from 'chai';
import { holdRequests } from '../../src/lab/snapshots/holding.ts';
import { DELAYS } from '../../src/lab/worst-case/delays.ts';
import { Broker } from '../../src/library/broker.ts';
import { Cluster } from '../../src/library/cluster.ts';
import { ErrorCode } from '../../src/wire/generated/errors.ts';
import { buildBatch } from '../../src/wire/record-batch-builder.ts';
import { parseBatches } from '../../src/wire/record-batch.ts';
import { READ_COMMITTED } from '../../src/wire/special-values.ts';
import { VirtualClock } from '../../src/world/virtual-clock.ts';
import { eventually } from '../support/kafkajs.ts';
import { FEW_PARTITIONS } from '../support/one-transaction.ts';
import { address, PlainClient } from '../support/plain-client.ts';
import { profileWriter } from '../support/profiles.ts';
import { batchOf } from '../support/small-broker.ts';
import { callOnce, rebalanceDelayOf, writeOnce } from '../support/without-retries.ts';

const { NONE, NOT_LEADER_OR_FOLLOWER, UNKNOWN_TOPIC_OR_PARTITION, NOT_COORDINATOR, COORDINATOR_LOAD_IN_PROGRESS } = ErrorCode;
const BACKOFF_MS = 100;
const GZIP = 1;

const buildProduceRequest = (acks: number, name = 'orders', records = batchOf(['a'])) => ({
  acks,
  timeoutMs: 30_000,
  topicData: [{ name, partitionData: [{ index: 0, records }] }],
});

describe('With selected delays', () => {
  let clock: VirtualClock;
  let broker: Broker;
  let timerLengthsMs: number[];

  async function start(worstCase: string, options: { readonly like?: string } = {}): Promise<void> {
    clock = new VirtualClock(1_700_000_000_000);
    const startTimer = clock.after.bind(clock);
    timerLengthsMs = [];
    clock.after = (lengthMs, ...args) => {
      timerLengthsMs.push(lengthMs);
      return startTimer(lengthMs, ...args);
    };

    broker = await Broker.start({
      port: 0,
      worstCase,
      topics: { orders: 2 },
      settings: FEW_PARTITIONS,
      world: { clock },
      ...options,
    });
    timerLengthsMs = [];
  }
  afterEach(() => broker.stop());

  const waitUntil = (condition: () => boolean) => eventually(async () => condition(), Boolean);
  const waitForTimer = (lengthMs: number) => waitUntil(() => timerLengthsMs.includes(lengthMs));
  const findPartition = () => broker.services.partitions.find('orders', 0);

  async function collectAttempts<T>(count: number, send: () => Promise<T>): Promise<T[]> {
    const responses = [await send()];
    while (responses.length < count) responses.push(await clock.advance(BACKOFF_MS).then(send));
    return responses;
  }

  const createTopic = (name: string) =>
    callOnce(broker.bootstrapServers, 'createTopics', 5, {
      topics: [{ name, numPartitions: 1, replicationFactor: 1, assignments: [], configs: [] }],
      timeoutMs: 30_000,
    });
  const findCoordinator = (keyType: number) =>
    callOnce(broker.bootstrapServers, 'findCoordinator', 2, { key: 'billing', keyType });
  const fetchOffsets = () =>
    callOnce(broker.bootstrapServers, 'offsetFetch', 5, {
      groupId: 'billing',
      topics: [{ name: 'orders', partitionIndexes: [0] }],
    });

  async function produce(acks: number, topic?: string) {
    const { responses } = await callOnce(broker.bootstrapServers, 'produce', 8, buildProduceRequest(acks, topic));
    return responses[0]?.partitionResponses[0]?.errorCode;
  }

  async function readEndOffset(isolationLevel = 0) {
    const topics = [{ name: 'orders', partitions: [{ partitionIndex: 0, timestamp: -1 }] }];
    const response = await callOnce(broker.bootstrapServers, 'listOffsets', 5, { replicaId: -1, isolationLevel, topics });
    return response.topics[0]?.partitions[0]?.offset;
  }

  /** Returns the number of batches of each partition. */
  async function fetchBatchCounts(indexes: readonly number[], isolationLevel = 0) {
    const partitions = indexes.map((partition) => ({ partition, fetchOffset: 0, partitionMaxBytes: 1000 }));
    const request = { maxWaitMs: 5000, minBytes: 1, isolationLevel, topics: [{ topic: 'orders', partitions }] };
    const { responses } = await callOnce(broker.bootstrapServers, 'fetch', 11, request);
    return responses[0]?.partitions.map(({ records }) => parseBatches(records ?? Buffer.alloc(0)).length);
  }

  async function commitTransaction(): Promise<void> {
    const servers = broker.bootstrapServers;
    const transactionalId = 'billing';
    await findCoordinator(1);
    const { producerId, producerEpoch } = await callOnce(servers, 'initProducerId', 2, {
      transactionalId,
      transactionTimeoutMs: 60_000,
    });

    const records = batchOf(['a'], { producerId: Number(producerId), producerEpoch, baseSequence: 0, transactional: true });
    await callOnce(servers, 'produce', 12, { ...buildProduceRequest(-1, 'orders', records), transactionalId });
    await callOnce(servers, 'endTxn', 5, { transactionalId, producerId, producerEpoch, committed: true });
  }

  for (const [selection, errors] of [
    ['-topics', [NOT_LEADER_OR_FOLLOWER, NONE]],
    ['-leader', [UNKNOWN_TOPIC_OR_PARTITION, NONE]],
    ['offsets', [NONE]],
  ] as const)
    it(`a new topic has only the delays of ${selection}`, async () => {
      await start(selection);
      await createTopic('new');
      expect(await collectAttempts(errors.length, () => produce(-1, 'new'))).to.deep.equal(errors);
    });

  for (const [selection, errors] of [
    ['-coordinators', [NONE]],
    ['coordinators', [NOT_COORDINATOR, COORDINATOR_LOAD_IN_PROGRESS, NONE]],
    ['election', [NOT_COORDINATOR, NONE]],
    ['loading', [COORDINATOR_LOAD_IN_PROGRESS, NONE]],
  ] as const)
    it(`the first coordinator has only the delays of ${selection}`, async () => {
      await start(selection);
      expect((await findCoordinator(0)).errorCode).to.equal(NONE);
      expect(await collectAttempts(errors.length, async () => (await fetchOffsets()).errorCode)).to.deep.equal(errors);
    });

  it('partitions arrive at once and together without high-watermark and partitions', async () => {
    await start('-high-watermark,-partitions');
    await writeOnce(broker.bootstrapServers, 'orders');
    expect(await fetchBatchCounts([0, 1])).to.deep.equal([1, 1]);
  });

  it('a consumer that starts at the end skips writes with acks=1, and sees late ends once it has fetched', async () => {
    await start('-coordinators');
    await findCoordinator(0);
    await fetchOffsets();
    await produce(1);
    await produce(1);
    expect(await readEndOffset()).to.equal(2n);

    await fetchBatchCounts([0]);
    await produce(1);
    expect(await readEndOffset()).to.equal(2n);
  });

  it('a consumer that starts at the end skips a committed transaction', async () => {
    await start('-coordinators');
    await commitTransaction();
    expect(await readEndOffset(READ_COMMITTED)).to.equal(0n);

    await findCoordinator(0);
    await fetchOffsets();
    expect(await readEndOffset(READ_COMMITTED)).to.equal(2n);
  });

  describe('a client without a group', () => {
    const clients: PlainClient[] = [];
    beforeEach(() => start('-coordinators'));
    afterEach(() => clients.splice(0).forEach((client) => client.close()));

    async function connect(clientId: string) {
      const client = new PlainClient(address(broker.bootstrapServers));
      clients.push(client);
      await client.call('metadata', { topics: [] }, 4, clientId);
      await clock.advance(1);

      return {
        write: () => client.call('produce', buildProduceRequest(1), 8, clientId),
        findCoordinator: () => client.call('findCoordinator', { key: 'billing', keyType: 0 }, 2, clientId),
        async readOffset(timestamp = -1, isolationLevel = 0) {
          const topics = [{ name: 'orders', partitions: [{ partitionIndex: 0, timestamp }] }];
          const response = await client.call('listOffsets', { replicaId: -1, isolationLevel, topics }, 5, clientId);
          return response.topics[0]?.partitions[0]?.offset;
        },
      };
    }

    it('skips a write with acks=1 after it has connected, and then sees late ends', async () => {
      const consumer = await connect('shop');
      const producer = await connect('shop');
      await producer.write();
      expect(await consumer.readOffset()).to.equal(1n);

      await producer.write();
      expect(await consumer.readOffset()).to.equal(1n);
    });

    it('skips a transaction after it has connected', async () => {
      const consumer = await connect('reader');
      await commitTransaction();
      expect(await consumer.readOffset(-1, READ_COMMITTED)).to.equal(2n);
    });

    it('skips a write between its bootstrap and its next connection', async () => {
      await connect('reader');
      await produce(1);
      expect(await (await connect('reader')).readOffset()).to.equal(1n);
    });

    it("skips a write after its search for a coordinator, also with the producer's client id", async () => {
      await (await connect('shop')).findCoordinator();
      await (await connect('shop')).write();
      expect(await (await connect('shop')).readOffset()).to.equal(1n);
    });

    it('gets the former end if it has written, asks for both ends, or connects after the write', async () => {
      const monitor = await connect('monitor');
      const producer = await connect('shop');
      await producer.write();
      await monitor.readOffset(-2);

      for (const client of [producer, monitor, await connect('shop'), await connect('reader')]) {
        expect(await client.readOffset()).to.equal(0n);
      }
    });
  });

  it('a waiting consumer gets a transaction before the bound of markers', async () => {
    await start('-coordinators');
    const batchCounts = fetchBatchCounts([0], READ_COMMITTED);
    await waitUntil(() => findPartition()?.hasWaitingConsumer === true);
    await commitTransaction();

    await clock.advance(BACKOFF_MS);
    expect(await batchCounts).to.deep.equal([2]);
  });

  it('a fetch that names no partition, as in a share session, starts the countdowns when it waits', async () => {
    await start('-coordinators');
    for (const write of [() => produce(1), commitTransaction]) {
      const waitingFetch = { wake: () => undefined };
      await write();
      timerLengthsMs = [];
      findPartition()?.addWaitingFetch(waitingFetch);
      expect(timerLengthsMs).to.deep.equal([DELAYS.markers.durationMs]);
      findPartition()?.removeWaitingFetch(waitingFetch);
    }
  });

  it('a broker with ZooKeeper shows the changes to topics that it has confirmed', async () => {
    await start('1', { like: 'kafka:2.8' });
    const servers = broker.bootstrapServers;
    await createTopic('new');
    expect(await writeOnce(servers, 'new')).to.deep.equal([NOT_LEADER_OR_FOLLOWER]);

    await callOnce(servers, 'createPartitions', 1, {
      topics: [{ name: 'new', count: 2, assignments: null }],
      validateOnly: false,
      timeoutMs: 30_000,
    });
    expect(await writeOnce(servers, 'new')).to.have.length(2);

    await callOnce(servers, 'deleteTopics', 4, { topicNames: ['new'], timeoutMs: 30_000 });
    expect(await writeOnce(servers, 'new')).to.deep.equal([]);
  });

  it('list-offsets lets a later write come first, and follows the scale', async () => {
    await start('2,+list-offsets');
    const lengthMs = 2 * DELAYS['list-offsets'].maxWaitMs;
    const endOffset = readEndOffset();
    await waitForTimer(lengthMs);
    await produce(1);

    await clock.advance(lengthMs);
    expect(await endOffset).to.equal(1n);
  });

  it('commit lets a later read come first', async () => {
    await start('commit');
    await findCoordinator(0);
    const readCommit = async () => (await fetchOffsets()).topics[0]?.partitions[0]?.committedOffset;
    const topics = [{ name: 'orders', partitions: [{ partitionIndex: 0, committedOffset: 7, committedMetadata: '' }] }];
    const commit = callOnce(broker.bootstrapServers, 'offsetCommit', 7, { groupId: 'billing', topics });
    await waitForTimer(DELAYS.commit.maxWaitMs);
    expect(await readCommit()).to.equal(-1n);

    await clock.advance(DELAYS.commit.maxWaitMs);
    await commit;
    expect(await readCommit()).to.equal(7n);
  });

  it('produce stores records late, and requests that queue up share one delay', async () => {
    await start('produce');
    const client = new PlainClient(address(broker.bootstrapServers));
    for (const formerEnd of [0n, 3n]) {
      timerLengthsMs = [];
      const writes = client.calls(
        'produce',
        [1, 1, 1].map((acks) => buildProduceRequest(acks)),
        8,
        'shop',
      );
      const responses = Promise.all([writes.next(), writes.next(), writes.next()]);
      await waitForTimer(DELAYS.produce.maxWaitMs);
      expect(await readEndOffset()).to.equal(formerEnd);

      await clock.advance(DELAYS.produce.maxWaitMs);
      await responses;
    }
    client.close();
    expect(await readEndOffset()).to.equal(6n);
  });

  it('produce lets no record pass a reset, and applies again afterwards', async () => {
    await start('produce');
    for (let i = 0; i < 2; i++) {
      timerLengthsMs = [];
      const write = produce(1);
      await waitForTimer(DELAYS.produce.maxWaitMs);
      await broker.reset();
      await write;
      expect(await readEndOffset()).to.equal(0n);
    }
  });

  it('produce lets a snapshot wait for a delayed batch that needs the worker thread', async () => {
    await start('produce');
    const record = { key: null, value: Buffer.alloc(20_000_000), timestamp: clock.now() };
    const records = buildBatch({ baseOffset: 0, partitionLeaderEpoch: -1, codec: GZIP, records: [record] });
    const write = callOnce(broker.bootstrapServers, 'produce', 8, buildProduceRequest(1, 'orders', records));
    await waitForTimer(DELAYS.produce.maxWaitMs);

    const hold = holdRequests((await broker.laboratory).running, false);
    await hold.ready;
    const endOffset = findPartition()?.log.logEndOffset;
    hold.release();
    await write;

    expect(endOffset).to.equal(1);
  });

  it('acknowledgement lets a consumer come first', async () => {
    await start('acknowledgement');
    const write = produce(-1);
    expect(await Promise.race([write, fetchBatchCounts([0])])).to.deep.equal([1]);

    await waitForTimer(DELAYS.acknowledgement.maxWaitMs);
    await clock.advance(DELAYS.acknowledgement.maxWaitMs);
    expect(await write).to.equal(NONE);
  });

  it('acknowledgement does not add up while a quota keeps requests from overlapping', async () => {
    await start('acknowledgement');
    const entity = [{ entityType: 'client-id', entityName: 'other' }];
    const entries = [{ entity, ops: [{ key: 'producer_byte_rate', value: 1e9, remove: false }] }];
    await callOnce(broker.bootstrapServers, 'alterClientQuotas', 0, { entries, validateOnly: false });

    const client = new PlainClient(address(broker.bootstrapServers));
    const writes = client.calls('produce', [buildProduceRequest(1), buildProduceRequest(1)], 8, 'shop');
    const responses = Promise.all([writes.next(), writes.next()]);
    await waitForTimer(DELAYS.acknowledgement.maxWaitMs);
    expect(await readEndOffset()).to.equal(1n);

    await clock.advance(DELAYS.acknowledgement.maxWaitMs);
    await responses.finally(() => client.close());
    expect(await readEndOffset()).to.equal(2n);
  });

  it('fetch gives a waiting consumer two writes in one response', async () => {
    await start('+fetch');
    const batchCounts = fetchBatchCounts([0]);
    await waitUntil(() => findPartition()?.hasWaitingConsumer === true);
    await produce(-1);
    await waitForTimer(DELAYS.fetch.maxWaitMs);
    await produce(1);

    await clock.advance(DELAYS.fetch.maxWaitMs);
    expect(await batchCounts).to.deep.equal([2]);
  });
});

describe('The worst case is not milder than the default:', () => {
  const writeProfile = profileWriter();

  for (const [worstCase, profileMs, expectedMs] of [
    [true, 10_000, 10_000],
    [true, 1000, 3000],
    ['-rebalance', 1000, 1000],
    [0.5, undefined, 3000],
  ] as const)
    it(`with ${worstCase}, a rebalance delay of ${profileMs ?? 'Apache Kafka'} becomes ${expectedMs}`, async () => {
      const settings = { 'group.initial.rebalance.delay.ms': profileMs };
      const options = profileMs === undefined ? { kafkaDefaults: true } : { like: writeProfile({ settings }) };
      await using broker = await Broker.start({ port: 0, worstCase, ...options });
      expect(await rebalanceDelayOf(broker.bootstrapServers)).to.equal(expectedMs);
    });

  it("a client with a broker's id as its client id meets the delays", async () => {
    await using cluster = await Cluster.start({ brokers: 2, worstCase: true });
    const client = new PlainClient(address(cluster.bootstrapServers.split(',')[0] ?? ''));
    const request = { transactionalId: null, transactionTimeoutMs: 60_000 };
    const { errorCode } = await client.call('initProducerId', request, 2, '2').finally(() => client.close());
    expect(errorCode).to.equal(COORDINATOR_LOAD_IN_PROGRESS);
  });
});
