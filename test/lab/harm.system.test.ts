/** The harm that brokers see without the worst case. `races.system.test.ts` has the delays, and `compat/harm` real clients. */
import { expect } from 'chai';
import kafkajs from 'kafkajs';
import { formatScreenReport } from '../../src/cli/run/report-text.ts';
import type { HarmObserver } from '../../src/lab/harm/harm-observer.ts';
import { createHarm } from '../../src/lab/harm/harm.ts';
import { judgeHarms } from '../../src/lab/harm/judge.ts';
import { formatHarms } from '../../src/lab/harm/text.ts';
import { mergeReportParts } from '../../src/lab/failure-report/text.ts';
import { mergeReviews } from '../../src/lab/needs-and-risks/review.ts';
import { Broker } from '../../src/library/broker.ts';
import { Cluster } from '../../src/library/cluster.ts';
import { encodeAssignment, encodeSubscription } from '../../src/wire/consumer-protocol.ts';
import { ErrorCode } from '../../src/wire/generated/errors.ts';
import { startHarmObservers } from '../support/harm-observers.ts';
import { FEW_PARTITIONS } from '../support/one-transaction.ts';
import { address, NoAnswer, PlainClient } from '../support/plain-client.ts';
import { batchOf } from '../support/small-broker.ts';

let kafka: Broker | Cluster;
let observers: HarmObserver[];
let clients: PlainClient[] = [];

async function start(settings = {}, brokerCount = 1): Promise<void> {
  const options = { requests: true, topics: { orders: 1 }, settings: { ...FEW_PARTITIONS, ...settings } };
  kafka =
    brokerCount === 1 ? await Broker.start({ ...options, port: 0 }) : await Cluster.start({ ...options, brokers: brokerCount });
  observers = await startHarmObservers(kafka);
}

function connect(nodeId = 1): PlainClient {
  const client = new PlainClient(address(kafka.bootstrapServers.split(',')[nodeId - 1] ?? ''));
  clients.push(client);
  return client;
}

const judgeRun = () => judgeHarms(observers.map((observer) => observer.collectRun()));
const listCertainHarms = () => judgeRun().harms.filter(({ isCertain }) => isCertain);
const listCauses = () => listCertainHarms().map(({ cause }) => cause);

const produce = (records: Buffer, client = connect(), transactionalId: string | null = null) =>
  client.call(
    'produce',
    { transactionalId, acks: -1, timeoutMs: 20_000, topicData: [{ name: 'orders', partitionData: [{ index: 0, records }] }] },
    12,
    'app',
  );

async function listEndOffset(client: PlainClient, isolationLevel = 0): Promise<number> {
  const topics = [{ name: 'orders', partitions: [{ partitionIndex: 0, timestamp: -1 }] }];
  const response = await client.call('listOffsets', { replicaId: -1, isolationLevel, topics }, 6, 'app');
  return Number(response.topics[0]?.partitions[0]?.offset);
}

function fetchFrom(client: PlainClient, fetchOffset: number, isolationLevel = 0) {
  const topics = [{ topic: 'orders', partitions: [{ partition: 0, fetchOffset, partitionMaxBytes: 1000 }] }];
  return client.call('fetch', { maxWaitMs: 0, minBytes: 0, isolationLevel, topics }, 11, 'app');
}

const startAtEnd = async (client: PlainClient) => fetchFrom(client, await listEndOffset(client));

const requestAutomaticTopic = (name: string) =>
  connect().call('metadata', { topics: [{ name }], allowAutoTopicCreation: true }, 9, 'app');

async function join(groupId: string, partitions = [0]) {
  const lookupClient = connect();
  const protocols = [{ name: 'range', metadata: encodeSubscription({ topics: ['orders'] }) }];
  const request = {
    groupId,
    memberId: '',
    sessionTimeoutMs: 60_000,
    rebalanceTimeoutMs: 60_000,
    protocolType: 'consumer',
    protocols,
  };
  const { client, memberId, generationId } = await kafka.waitFor(
    async () => {
      const { nodeId } = await lookupClient.call('findCoordinator', { key: groupId, keyType: 0 }, 2, 'app');
      const coordinatorClient = connect(Math.max(1, nodeId));
      const response = await coordinatorClient.call('joinGroup', request, 3, 'app');
      return response.errorCode === ErrorCode.NONE ? { ...response, client: coordinatorClient } : undefined;
    },
    { timeoutMs: 30_000 },
  );

  const assignment = encodeAssignment([{ topic: 'orders', partitions }], 0);
  await client.call('syncGroup', { groupId, memberId, generationId, assignments: [{ memberId, assignment }] }, 3, 'app');
  return {
    client,
    rejoin: async () => {
      const response = await client.call('joinGroup', { ...request, memberId }, 3, 'app');
      const assignments = [{ memberId, assignment }];
      await client.call('syncGroup', { groupId, memberId, generationId: response.generationId, assignments }, 3, 'app');
    },
    fetchCommits: () => client.call('offsetFetch', { groupId, topics: [{ name: 'orders', partitionIndexes: [0] }] }, 5, 'app'),
    leave: () => client.call('leaveGroup', { groupId, memberId }, 2, 'app'),
    commit: (committedOffset: number, committedMetadata = '') => {
      const topics = [{ name: 'orders', partitions: [{ partitionIndex: 0, committedOffset, committedMetadata }] }];
      return client.call('offsetCommit', { groupId, memberId, generationIdOrMemberEpoch: generationId, topics }, 5, 'app');
    },
  };
}

describe('The harm that a broker sees', function () {
  this.timeout(120_000);
  afterEach(async () => {
    for (const client of clients) client.close();
    clients = [];
    await kafka.stop();
  });

  it('counts the skipped records that were written after the consumer began', async () => {
    await start();
    await produce(batchOf(['earlier']));
    const { client } = await join('billing');
    await produce(batchOf(['a', 'b']));
    await startAtEnd(client);

    expect(listCauses()).to.deep.equal(['app of the group billing skipped 2 records of orders-0']);
    expect(await kafka.report({ explainMs: 0 })).to.include("waitFor({ group: 'billing', ready: true })");
  });

  it('does not count the records to which the consumer seeks back', async () => {
    await start();
    const { client } = await join('billing');
    for (const value of ['a', 'b']) await produce(batchOf([value]));
    await startAtEnd(client);

    await fetchFrom(client, 1);
    expect(listCauses()).to.deep.equal(['app of the group billing skipped 1 record of orders-0']);
    await fetchFrom(client, 0);
    expect(judgeRun().harms).to.deep.equal([]);
  });

  for (const [title, fetchOffset] of [
    ['asks for its lag', 0],
    ['seeks', 1],
  ] as const)
    it(`is none for a consumer that ${title}`, async () => {
      await start();
      const { client } = await join('billing');
      await produce(batchOf(['a', 'b']));
      await listEndOffset(client);
      await fetchFrom(client, fetchOffset);
      await fetchFrom(client, 2);

      expect(judgeRun().harms).to.deep.equal([]);
    });

  it('is none for a member that continues at its committed offset', async () => {
    await start();
    const { client, commit } = await join('billing');
    await produce(batchOf(['a']));
    await commit(1);
    await client.call('offsetFetch', { groupId: 'billing', topics: [{ name: 'orders', partitionIndexes: [0] }] }, 5, 'app');
    await startAtEnd(client);

    expect(judgeRun().harms).to.deep.equal([]);
  });

  for (const [title, fetchOffsets, hasCommit, expectedCauses] of [
    ['has not fetched the record', [], false, ['app of the group billing skipped 1 record of orders-0']],
    ['may have read the record', [0], false, []],
    ['has read the record', [0, 1], false, []],
    ['has committed', [], true, []],
  ] as const)
    it(`has ${expectedCauses.length} skips after the rebalance of a member that ${title}`, async () => {
      await start();
      const { client, commit, rejoin, fetchCommits } = await join('billing');
      await fetchCommits();
      await startAtEnd(client);
      await produce(batchOf(['a']));
      for (const offset of fetchOffsets) await fetchFrom(client, offset);
      if (hasCommit) await commit(1);

      await rejoin();
      await fetchCommits();
      await startAtEnd(client);
      expect(listCauses()).to.deep.equal(expectedCauses);
    });

  it('names a group that rebalances again and again', async () => {
    await start();
    const { client, rejoin } = await join('billing');
    await fetchFrom(client, 0);
    await rejoin();
    expect(judgeRun().harms).to.deep.equal([]);

    for (let i = 0; i < 3; i++) await rejoin();
    expect(await kafka.report({ explainMs: 0 })).to.include('The group billing rebalanced again and again');
  });

  it('names a wait that took most of the time of a consumer, as possible', async () => {
    await start({ 'group.initial.rebalance.delay.ms': 100 });
    await produce(batchOf(['a']));
    await fetchFrom((await join('billing')).client, 0);

    const judgeAfterReading = (readingMs: number) => {
      const observations = observers.map((observer) => observer.collectRun());
      for (const period of observations.flatMap(({ periods }) => periods)) {
        const wait = { startAtMs: period.endAtMs - 700, endAtMs: period.endAtMs, worstCaseDelayName: 'offsets' };
        Object.assign(period.members[0] ?? {}, { waits: [wait], leftAtMs: period.endAtMs + readingMs });
      }
      return judgeHarms(observations).harms;
    };
    expect(judgeAfterReading(700)[0]).to.deep.include({ isCertain: false, delays: ['offsets'] });
    expect(judgeAfterReading(10_000)).to.deep.equal([]);
  });

  it('lists a consumer of an empty topic apart, and last', async () => {
    await start();
    await (await join('idle')).leave();
    await kafka.reset();
    await produce(batchOf(['a']));
    await (await join('billing')).leave();
    await connect().call('metadata', { topics: [{ name: 'missing' }], allowAutoTopicCreation: false }, 9, 'app');

    const screen = formatScreenReport({ ...judgeRun(), review: mergeReviews([]) }, 1);
    expect(screen).to.match(/billing never started.*Possible harm:.*On topics without records:.*idle never started/s);
    expect(screen).to.not.include('waitFor');
  });

  it('describes the consumer of a failed test first, although it starts after the report', async () => {
    await start();
    await produce(batchOf(['a']));
    await (await join('passing')).leave();
    await kafka.reset();

    await produce(batchOf(['a']));
    const { client } = await join('failing');
    await kafka.report({ explainMs: 0 });
    await fetchFrom(client, 0);
    await kafka.reset();
    expect(listCertainHarms()[0]).to.include({ cause: 'app of the group failing never started to read orders', count: 2 });
  });

  it('names the setting that forbids automatic topics, and repeats no error', async () => {
    await start({ 'auto.create.topics.enable': false });
    for (let i = 0; i < 5; i++) await requestAutomaticTopic('missing');

    expect(listCertainHarms()[0]).to.include({ kind: 'gave-up', setting: 'auto.create.topics.enable=false' });
    expect(await kafka.report({ explainMs: 0 }))
      .to.include('auto.create.topics.enable=false')
      .and.include('received:\n  app: Metadata missing: UNKNOWN_TOPIC_OR_PARTITION\n  the same 4 more times')
      .and.not.include('waited');
  });

  for (const [name, hint] of [
    ['ordres', 'some were stored in orders'],
    ['invoices', 'check that it flushes'],
  ] as const)
    it(`points to the producer if a client misses ${name}, to which nobody has written`, async () => {
      await start();
      await produce(batchOf(['a']));
      await connect().call('metadata', { topics: [{ name }], allowAutoTopicCreation: false }, 9, 'app');

      expect(judgeRun().harms[0]?.evidence).to.include(hint);
    });

  it('stays after a list of all topics, until the client uses the topic', async () => {
    await start();
    const client = connect();
    await client.call('metadata', { topics: [{ name: 'late' }], allowAutoTopicCreation: false }, 9, 'app');
    await kafka.createTopic('late', { partitions: 1 });
    await client.call('metadata', { topics: null, allowAutoTopicCreation: false }, 9, 'app');
    expect(judgeRun().harms.map(({ kind, topics }) => [kind, ...topics])).to.deep.equal([['gave-up', 'late']]);

    const topicData = [{ name: 'late', partitionData: [{ index: 0, records: batchOf(['a']) }] }];
    await client.call('produce', { transactionalId: null, acks: -1, timeoutMs: 20_000, topicData }, 12, 'app');
    expect(judgeRun().harms).to.deep.equal([]);
  });

  it('is not certain for a client that refreshes the metadata of a deleted topic', async () => {
    await start({ 'auto.create.topics.enable': false });
    await connect().call('deleteTopics', { topicNames: ['orders'], timeoutMs: 20_000 }, 4, 'app');
    await requestAutomaticTopic('orders');

    expect(judgeRun().harms.map(({ isCertain }) => isCertain)).to.deep.equal([false]);
  });

  for (const groupType of ['share', 'streams'] as const)
    it(`says that it does not follow the start of a ${groupType} member`, async () => {
      await start();
      await connect().call(
        `${groupType}GroupHeartbeat`,
        { groupId: 'g', memberId: 'm', memberEpoch: 0 },
        groupType === 'share' ? 1 : 0,
        'app',
      );
      expect(await kafka.report({ explainMs: 0 })).to.include(`members of ${groupType} groups`);

      await kafka.reset();
      expect(await kafka.report({ explainMs: 0 })).to.not.include('members of');
      expect(judgeRun().gaps.join()).to.include(`members of ${groupType} groups`);
    });

  it('is none for deleted records', async () => {
    await start();
    const { client } = await join('billing');
    await produce(batchOf(['a']));
    await client.call(
      'deleteRecords',
      { topics: [{ name: 'orders', partitions: [{ partitionIndex: 0, offset: 1 }] }], timeoutMs: 20_000 },
      1,
      'app',
    );
    await startAtEnd(client);

    expect(judgeRun().harms).to.deep.equal([]);
  });

  for (const committed of [true, false])
    it(`${committed ? 'includes committed' : 'leaves out aborted'} records for read_committed`, async () => {
      await start();
      const { client } = await join('billing');
      const { producerId, producerEpoch } = await kafka.waitFor(async () => {
        await client.call('findCoordinator', { key: 'x', keyType: 1 }, 2, 'app');
        const response = await client.call('initProducerId', { transactionalId: 'x', transactionTimeoutMs: 60_000 }, 2, 'app');
        return response.errorCode === ErrorCode.NONE ? response : undefined;
      });
      await produce(
        batchOf(['a'], { producerId: Number(producerId), producerEpoch, baseSequence: 0, transactional: true }),
        client,
        'x',
      );
      await client.call('endTxn', { transactionalId: 'x', producerId, producerEpoch, committed }, 5, 'app');
      await kafka.waitFor(async () => (await listEndOffset(client, 1)) === 2);
      await fetchFrom(client, 2, 1);

      expect(listCauses()).to.deep.equal(committed ? ['app of the group billing skipped 1 record of orders-0'] : []);
    });

  it('does not take the start of one consumer for that of another with the same client id', async () => {
    await start();
    const firstMember = await join('billing');
    await produce(batchOf(['a']));
    const secondMember = await join('audit');
    await startAtEnd(secondMember.client);
    await fetchFrom(firstMember.client, 0);
    await startAtEnd(connect());

    expect(listCauses()).to.deep.equal([]);
  });

  it('names the setting for which a consumer has waited, until it fetches', async () => {
    await start({ 'group.initial.rebalance.delay.ms': 100 });
    const { client } = await join('billing');
    expect(listCertainHarms()[0]).to.include({ kind: 'never-started', setting: 'group.initial.rebalance.delay.ms=100' });

    await fetchFrom(client, 0);
    expect(judgeRun().harms).to.deep.equal([]);
  });

  it('tells a member that left at the end, beyond a new record, from one that needed more time', async () => {
    await start();
    for (const groupId of ['slow', 'skipping']) {
      const { client, leave } = await join(groupId);
      await produce(batchOf(['a']));
      if (groupId === 'skipping') await listEndOffset(client);
      await leave();
    }

    const findRemedy = (groupId: string) => listCertainHarms().find(({ groups }) => groups.includes(groupId))?.remedy;
    expect(findRemedy('slow')).to.include('longer timeout');
    expect(findRemedy('skipping')).to.include('auto.offset.reset=earliest');
  });

  it('is possible in the worst case if a consumer reads from several leaders, or asks for the end before a marker', async () => {
    kafka = await Cluster.start({ brokers: 2, worstCase: 'markers', topics: { orders: 2 }, settings: FEW_PARTITIONS });
    observers = await startHarmObservers(kafka);
    const client = new kafkajs.Kafka({
      brokers: kafka.bootstrapServers.split(','),
      logLevel: kafkajs.logLevel.NOTHING,
      retry: { retries: 10 },
    });
    const producer = client.producer({ transactionalId: 'billing' });
    await producer.connect();
    const transaction = await producer.transaction();
    await transaction.send({ topic: 'orders', messages: [0, 1].map((partition) => ({ partition, value: 'a' })) });

    const listPossibleCauses = () => judgeRun().harms.flatMap(({ kind, cause }) => (kind === 'delayed-response' ? cause : []));
    const metadata = await requestAutomaticTopic('orders');
    for (const { partitionIndex, leaderId } of metadata.topics[0]?.partitions ?? []) {
      expect(listPossibleCauses()).to.deep.equal([]);
      const topics = [{ topic: 'orders', partitions: [{ partition: partitionIndex, fetchOffset: 0, partitionMaxBytes: 1000 }] }];
      await connect(leaderId).call('fetch', { maxWaitMs: 0, minBytes: 0, topics }, 11, 'app');
    }
    expect(listPossibleCauses().join()).to.match(/^app read orders-. and orders-. from different brokers$/);

    const countStaleEnds = async () => {
      for (const nodeId of [1, 2]) await listEndOffset(connect(nodeId), 1);
      return judgeRun().harms.find(({ cause }) => cause.endsWith('got the end before a transaction'))?.count;
    };
    expect(await countStaleEnds()).to.equal(1);

    await transaction.commit();
    await producer.disconnect();
    await kafka.messages('orders');
    expect(await countStaleEnds()).to.equal(1);
  });

  it('is possible in the worst case if a member fetches from only one of the leaders with its records', async () => {
    kafka = await Cluster.start({ brokers: 2, worstCase: 'markers', topics: { orders: 2 }, settings: FEW_PARTITIONS });
    observers = await startHarmObservers(kafka);
    const listPossibleCauses = () => judgeRun().harms.flatMap(({ kind, cause }) => (kind === 'delayed-response' ? cause : []));
    const metadata = await requestAutomaticTopic('orders');
    const firstPartition = metadata.topics[0]?.partitions.find(({ partitionIndex }) => partitionIndex === 0);

    for (const partition of [0, 1]) await kafka.produce('orders', 'a', { partition });
    await join('with-one-partition', [0]);
    await fetchFrom(connect(firstPartition?.leaderId), 0);
    expect(listPossibleCauses()).to.deep.equal([]);

    await join('with-both-partitions', [0, 1]);
    expect(listPossibleCauses()).to.deep.equal(['app read orders-0, but never fetched its partition orders-1']);
  });

  it('counts equal harms together across resets and restarts, but reports only those of the test', async () => {
    await start();
    for (const groupId of ['billing', 'audit']) {
      await (await join(groupId)).leave();
      expect(await kafka.report({ explainMs: 0 })).to.include(`${groupId} never started to read orders.`);
      await kafka.reset();
    }
    await (kafka as Broker).restart();
    expect(await kafka.report({ explainMs: 0 })).to.not.include('never started');

    await join('shipping');
    expect(judgeRun().harms.map(({ count, groups }) => [count, groups])).to.deep.equal([[3, ['billing', 'audit', 'shipping']]]);
  });

  it('is a lost write until each record is stored, in whichever batch', async () => {
    await start();
    kafka.faults.on('Produce').error('NOT_ENOUGH_REPLICAS').times(2);
    for (const timestamp of [1, 2]) await produce(batchOf(['a', 'b'], { timestamp }));
    await (kafka as Broker).restart();
    await produce(batchOf(['other']));
    expect(listCertainHarms()[0]).to.include({ cause: 'app lost 2 records for orders-0', count: 1 });

    await produce(batchOf(['a']));
    expect(listCauses()).to.deep.equal(['app lost 1 record for orders-0']);
    await produce(batchOf(['b', 'c']));
    expect(judgeRun().harms).to.deep.equal([]);
  });

  it('is a lost write if a fault drops the request, but not if it changes only the response', async () => {
    await start();
    kafka.faults.on('Produce').after().error('NOT_LEADER_OR_FOLLOWER').once();
    await produce(batchOf(['a']));
    expect(judgeRun().harms).to.deep.equal([]);

    kafka.faults.on('Produce').disconnect().once();
    expect(await produce(batchOf(['b'])).catch((error: unknown) => error)).to.be.instanceOf(NoAnswer);
    expect(listCauses()).to.deep.equal(['app lost 1 record for orders-0']);
  });

  it('is none for a topic that exists already, or that is gone already', async () => {
    await start();
    const topics = [{ name: 'orders', numPartitions: 1, replicationFactor: 1, assignments: [], configs: [] }];
    await connect().call('createTopics', { topics }, 5, 'app');
    await connect().call('deleteTopics', { topicNames: ['missing'], timeoutMs: 1000 }, 4, 'app');

    expect(judgeRun().harms).to.deep.equal([]);
  });

  it('has the refusals of ACLs, also after a reset', async () => {
    await start({ 'authorizer.class.name': 'org.apache.kafka.metadata.authorizer.StandardAuthorizer' });
    await listEndOffset(connect());
    await kafka.reset();

    expect(listCauses()).to.deep.equal(['User:ANONYMOUS may not describe the topic orders']);
    expect(listCertainHarms()[0]).to.deep.include({ clientIds: ['app'], topics: ['orders'] });
    for (const operation of ['Write', 'Read']) {
      const command = `kafka-acls --add --allow-principal User:ANONYMOUS --operation ${operation} --topic orders`;
      expect(listCertainHarms()[0]?.remedy).to.include(command);
    }
  });

  it('has the refusal of a limit whose records were stored later', async () => {
    await start({ 'message.max.bytes': 1000 });
    const values = ['a'.repeat(600), 'b'.repeat(600)];
    await produce(batchOf(values));
    for (const value of values) await produce(batchOf([value]));

    expect(listCertainHarms().map(({ kind, error }) => `${kind} ${error}`)).to.deep.equal(['refusal MESSAGE_TOO_LARGE']);
  });

  it('has an oversized record only once', async () => {
    await start({ 'message.max.bytes': 1000 });
    await produce(batchOf(['a'.repeat(2000)]));

    expect(listCertainHarms().map(({ kind, error }) => `${kind} ${error}`)).to.deep.equal(['lost-write MESSAGE_TOO_LARGE']);
    expect(listCertainHarms()[0]?.evidence).to.include('maximum configured value of 1000');
  });

  it('misses no refused write of a busy connection', async () => {
    await start({ 'message.max.bytes': 1000 });
    const client = connect();
    for (let i = 1; i <= 300; i++) await produce(batchOf([String(i).padEnd(i % 100 === 0 ? 2000 : 0)]), client);

    expect(observers[0]?.requestCount).to.be.below(300);
    expect(listCertainHarms().at(-1)).to.include({ kind: 'lost-write', count: 3 });
  });

  it('misses no refused commit of a busy connection, nor its retry', async () => {
    await start({ 'offset.metadata.max.bytes': 10 });
    const { commit } = await join('billing');
    for (let i = 0; i < 100; i++) await commit(i);
    expect(observers[0]?.requestCount).to.be.below(100);

    const hasGivenUp = () =>
      judgeHarms(observers.map((observer) => observer.collectTest(0))).harms.some(({ kind }) => kind === 'gave-up');
    await commit(100, 'x'.repeat(11));
    expect(hasGivenUp()).to.equal(true);
    await commit(100);
    expect(hasGivenUp()).to.equal(false);
  });

  it('keeps a bounded number of facts, and says so', async () => {
    await start();
    const partitions = Array.from({ length: 1000 }, (_, partition) => ({ partition, fetchOffset: 0, partitionMaxBytes: 1 }));
    for (let i = 0; i < 45; i++) {
      await connect().call('fetch', { maxWaitMs: 0, minBytes: 0, topics: [{ topic: 'orders', partitions }] }, 11, 'app');
    }

    expect(observers[0]?.collectRun().periods.flatMap(({ firstFetches }) => firstFetches).length).to.be.within(1, 31_000);
    expect(judgeRun().gaps.join()).to.include('too many');
  });

  it('follows a client from one broker of a cluster to another', async () => {
    await start({}, 2);
    const metadata = await connect().call('metadata', { topics: [{ name: 'orders' }] }, 9, 'app');
    const leaderId = metadata.topics[0]?.partitions[0]?.leaderId ?? 0;
    const followerClient = connect(3 - leaderId);
    await join('billing');
    await produce(batchOf(['a'], { timestamp: 1 }), followerClient);
    await listEndOffset(followerClient);
    expect(listCertainHarms().map(({ kind }) => kind)).to.deep.equal(['lost-write', 'gave-up', 'never-started']);

    await produce(batchOf(['a'], { timestamp: 2 }), connect(leaderId));
    await startAtEnd(connect(leaderId));
    await kafka.reset();
    expect(listCauses()).to.deep.equal(['app of the group billing skipped 1 record of orders-0']);

    const harmsOfSingleBrokers = observers.flatMap((observer) => judgeHarms([observer.collectRun()]).harms);
    expect(new Set(harmsOfSingleBrokers.map(({ isCertain }) => isCertain))).to.deep.equal(new Set([false]));
  });

  it('claims no harm that a broker has put right before its restart', async () => {
    await start({}, 2);
    const metadata = await connect().call('metadata', { topics: [{ name: 'orders' }] }, 9, 'app');
    const leaderId = metadata.topics[0]?.partitions[0]?.leaderId ?? 0;
    await produce(batchOf(['a']), connect(3 - leaderId));
    expect(await kafka.report({ explainMs: 0 })).to.include('lost 1 record');

    await produce(batchOf(['a']), connect(leaderId));
    await (kafka as Cluster).brokers[leaderId - 1]?.restart();
    expect(await kafka.report({ explainMs: 0 })).to.not.include('lost 1 record');
  });

  it('does not take a member that commits and leaves during an explanation for a user of assign()', async () => {
    await start();
    await produce(batchOf(['a', 'b']));
    const { client, commit, leave } = await join('billing');
    await commit(1);

    const laboratory = await (kafka as Broker).laboratory;
    const pause = async (): Promise<void> => {
      await fetchFrom(client, 1);
      await commit(2);
      await leave();
    };
    Object.assign(laboratory, { pause });
    expect((await kafka.explain({ group: 'billing' })).text)
      .to.include('has no members')
      .and.not.include('assign()');
  });
});

describe('The text of harms', () => {
  it('has no risks before the likely cause', () => {
    expect(mergeReportParts([{ risks: ['risk'], causes: [{ rank: 0, text: 'cause' }] }]).text).to.equal('cause');
  });

  it('does not claim the same number of records for similar harms', () => {
    const details = { kind: 'skipped-records', isCertain: true, cause: 'skipped 2', evidence: '', remedy: '', count: 7 } as const;
    expect(formatHarms([createHarm({ timeMs: 0 }, details)], 10)).to.include('skipped 2 (and 6 similar cases)');
  });

  it('names all topics if its rows are not limited', () => {
    const details = { kind: 'gave-up', isCertain: true, cause: '', evidence: '', remedy: '' } as const;
    const harm = createHarm({ timeMs: 0 }, { ...details, count: 6, topics: ['a', 'b', 'c', 'd', 'e', 'last'] });
    expect(formatHarms([harm], Infinity)).to.include('last');
  });

  it('fits its rows, and says how much it leaves out', () => {
    const harm = createHarm(
      { timeMs: 0 },
      { kind: 'gave-up', isCertain: true, cause: 'cause', evidence: 'evidence', remedy: 'remedy' },
    );
    const lines = formatHarms(
      Array.from({ length: 30 }, () => harm),
      10,
    ).split('\n');

    expect([lines.length, lines.at(-1)]).to.deep.equal([10, '  Not shown: 26 further findings.']);
    expect(formatHarms([], 10)).to.equal('');
  });
});
