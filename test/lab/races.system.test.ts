/** The report, `explain` and the recorded requests name the races of `--worst-case`. The test moves the clock of the delays. */
import { readFileSync } from 'node:fs';
import { expect } from 'chai';
import { Broker } from '../../src/library/broker.ts';
import { buildBrokersReport } from '../../src/lab/failure-report.ts';
import { DELAYS } from '../../src/lab/worst-case/delays.ts';
import { encodeAssignment, encodeSubscription } from '../../src/wire/consumer-protocol.ts';
import { ErrorCode } from '../../src/wire/generated/errors.ts';
import { VirtualClock } from '../../src/world/virtual-clock.ts';
import { FEW_PARTITIONS } from '../support/one-transaction.ts';
import { address, NoAnswer, PlainClient } from '../support/plain-client.ts';
import { batchOf } from '../support/small-broker.ts';

const CLIENT = 'billing';
const LATEST = -1;
const EARLIEST = -2;
/** All delays that have begun are over after this time. */
const ALL_OVER_MS = 20_000;

describe('A race in the worst case', () => {
  let clock: VirtualClock;
  let broker: Broker;
  let client: PlainClient;
  let other: PlainClient;

  beforeEach(async () => {
    clock = new VirtualClock(1_700_000_000_000);
    const topics = { orders: 2, payments: 1 };
    broker = await Broker.start({ port: 0, worstCase: true, requests: true, topics, settings: FEW_PARTITIONS, world: { clock } });
    client = new PlainClient(address(broker.bootstrapServers));
    other = new PlainClient(address(broker.bootstrapServers));
  });
  afterEach(async () => {
    client.close();
    other.close();
    await broker.stop();
  });

  const report = () => buildBrokersReport([broker.laboratory], { explainMs: 0 });
  const racesOf = async (wanted: string) =>
    (await report()).races.filter(({ delay }) => delay === wanted).map(({ suspicion, cause }) => `${suspicion}: ${cause}`);
  const create = (...names: string[]) => {
    const topics = names.map((name) => ({ name, numPartitions: 1, replicationFactor: -1, assignments: [], configs: [] }));
    return client.call('createTopics', { topics }, 5, CLIENT);
  };
  const offsetOf = (name: string, timestamp = LATEST, clientId = CLIENT) =>
    client.call(
      'listOffsets',
      { replicaId: -1, topics: [{ name, partitions: [{ partitionIndex: 0, timestamp }] }] },
      6,
      clientId,
    );
  const produce = (name: string, acks = -1, index = 0) =>
    other.call(
      'produce',
      { acks, timeoutMs: 1000, topicData: [{ name, partitionData: [{ index, records: batchOf(['a']) }] }] },
      9,
      'shop',
    );
  const fetch = (fetchOffset = 0) => {
    const partitions = [0, 1].map((partition) => ({
      partition,
      fetchOffset: partition === 0 ? fetchOffset : 0,
      partitionMaxBytes: 1000,
    }));
    return client.call('fetch', { maxWaitMs: 0, minBytes: 1, topics: [{ topic: 'orders', partitions }] }, 11, CLIENT);
  };
  const committed = (groupId: string) =>
    client.call('offsetFetch', { groupId, topics: [{ name: 'orders', partitionIndexes: [0] }] }, 5, CLIENT);

  async function loadCoordinators(): Promise<void> {
    for (const keyType of [0, 1]) await client.call('findCoordinator', { key: 'x', keyType }, 2, CLIENT);
    await clock.advance(ALL_OVER_MS);
    await broker.waitFor(async () => (await client.call('listGroups', {}, 3, CLIENT)).errorCode === ErrorCode.NONE);
    await broker.waitFor(
      async () =>
        (await client.call('listTransactions', { stateFilters: [], producerIdFilters: [] }, 0, CLIENT)).errorCode ===
        ErrorCode.NONE,
    );
  }

  it('is in the report, the explanation and the request, and loses its rank when the client retries', async () => {
    await create('new');
    await clock.advance(DELAYS.topics.maxWaitMs + 12);
    await offsetOf('new');
    const cause = `billing asked for the offsets of new-0 12 ms after the partition appeared in the metadata, which failed with NOT_LEADER_OR_FOLLOWER`;
    const { advice } = DELAYS.leader;
    expect((await broker.requests()).at(-1)).to.include({ delay: 'leader', race: `${cause}. ${advice}.` });
    await clock.advance(ALL_OVER_MS);
    await offsetOf('new', LATEST, 'another');
    await offsetOf('orders');
    expect((await report()).text.replace(/\d\d:\S+/, 'TIME').split('\n')).to.deep.equal([
      'Harm that the broker saw:',
      `  TIME Worst-case delay leader: ${cause}.`,
      '    It has not asked again.',
      `    ${advice}.`,
      '    To run without this delay: --worst-case=-leader',
    ]);
    expect((await broker.explain({ topic: 'new' })).causes[0]).to.include({ basis: 'told', cause, remedy: advice });
    expect((await broker.explain({ topic: 'orders' })).text).to.not.include(cause);
    await offsetOf('new');
    expect((await broker.requests()).at(-1)?.race).to.equal(undefined);
    expect((await report()).text).to.equal('');
    expect(await racesOf('leader')).to.deep.equal([`unlikely: ${cause}`]);
    expect((await broker.explain({ topic: 'new' })).text).to.not.include(cause);
  });

  it('keeps its rank if the client goes on only while the report is written', async () => {
    await create('new');
    await offsetOf('new');
    await clock.advance(ALL_OVER_MS);
    const laboratory = await broker.laboratory;
    laboratory.settle = () => offsetOf('new').then(() => undefined);

    const { races, causes } = await buildBrokersReport([laboratory], { explainMs: 60_000 });
    expect(races.map(({ delay, suspicion }) => [delay, suspicion])).to.deep.equal([['topics', 'likely']]);
    expect(causes).to.deep.equal([]);
    expect((await report()).harms).to.deep.equal([]);
  });

  it('makes a consumer without a group skip the record that is written before its retry', async () => {
    await create('new');
    await clock.advance(DELAYS.topics.maxWaitMs + 12);
    await offsetOf('new');
    await clock.advance(100);
    await produce('new');
    await offsetOf('new');
    const partitions = [{ partition: 0, fetchOffset: 1, partitionMaxBytes: 1000 }];
    await client.call('fetch', { maxWaitMs: 0, minBytes: 0, topics: [{ topic: 'new', partitions }] }, 11, CLIENT);

    expect((await report()).text).to.match(/^Harm.*\n.* Worst-case delay leader: billing skipped 1 record of new-0/);
  });

  it('loses a refused first batch that the second one overtakes', async () => {
    const send = (baseSequence: number) => {
      const records = batchOf([`order ${baseSequence}`], { producerId: 7, producerEpoch: 0, baseSequence });
      return other.call(
        'produce',
        { acks: -1, timeoutMs: 1000, topicData: [{ name: 'new', partitionData: [{ index: 0, records }] }] },
        9,
        'shop',
      );
    };
    await create('new');
    await clock.advance(DELAYS.topics.maxWaitMs + 12);
    await send(0);
    await clock.advance(100);
    await send(1);
    await send(0);

    expect((await report()).text).to.match(/leader: shop lost 1 record for new-0.\n.*overtook it.*\n.*max.in.flight/);
    expect((await broker.explain({ topic: 'new' })).text)
      .to.match(/^shop lost 1 record/)
      .and.not.include('broker lost');
  });

  it('displaces a symptom without a certain cause, if it is likely', async () => {
    await offsetOf('orders');
    expect(await broker.report({ explainMs: 60_000 })).to.include('orders is empty');
    await client.call('initProducerId', { transactionalId: null, transactionTimeoutMs: 1000 }, 2, CLIENT);
    expect(await broker.report({ explainMs: 60_000 }))
      .to.include('producer-ids: billing')
      .and.not.include('is empty');
  });

  it('with acks=0 stays a loss, and gets no advice to retry on an error', async () => {
    await create('first', 'new');
    expect(await produce('new', 0).catch((error: unknown) => error)).to.be.instanceOf(NoAnswer);
    await clock.advance(ALL_OVER_MS);
    other = new PlainClient(address(broker.bootstrapServers));
    await produce('new');
    expect((await report()).text).to.match(
      /shop wrote to new-0 0 ms after the topic was created.* got no error\.\n.*Set acks=all/,
    );
    expect((await broker.requests({ api: 'Produce' })).map(({ delay }) => delay)).to.deep.equal(['topics', undefined]);
  });

  it('names the topic that the client has missed, and ignores what the delay has not changed', async () => {
    await client.call('findCoordinator', { key: 'x', keyType: 0 }, 2, CLIENT);
    await client.call('metadata', { topics: null }, 9, 'early');
    await create('new');
    await client.call('metadata', { topics: [{ name: 'missing' }], allowAutoTopicCreation: false }, 9, CLIENT);
    await client.call('metadata', { topics: null }, 9, CLIENT);
    expect(await racesOf('topics')).to.deep.equal([
      'possible: billing listed the topics 0 ms after new was created, and met the former state',
      'possible: billing asked for the coordinator of the group x 0 ms after __consumer_offsets was created, which failed with COORDINATOR_NOT_AVAILABLE',
    ]);
    expect((await report()).text).to.include('billing: Metadata missing: UNKNOWN_TOPIC_OR_PARTITION');
  });

  it('of configs needs a request for the changed config', async () => {
    const resources = Object.entries({ payments: 'segment.ms', orders: 'retention.ms' }).map(([resourceName, name]) => ({
      resourceType: 2,
      resourceName,
      configs: [{ name, configOperation: 0, value: '9000000' }],
    }));
    await client.call('incrementalAlterConfigs', { resources, validateOnly: false }, 1, CLIENT);
    const read = (key: string) =>
      client.call(
        'describeConfigs',
        { resources: [{ resourceType: 2, resourceName: 'orders', configurationKeys: [key] }] },
        4,
        CLIENT,
      );
    await read('segment.ms');
    expect(await racesOf('configs')).to.deep.equal([]);
    await read('retention.ms');
    expect(await racesOf('configs')).to.deep.equal([
      'possible: billing sent DescribeConfigs 0 ms after retention.ms of orders was changed, and met the former state',
    ]);
  });

  it('of the high watermark needs a request for the end', async () => {
    await produce('orders', 1);
    await offsetOf('orders', EARLIEST);
    expect(await racesOf('high-watermark')).to.deep.equal([]);
    await offsetOf('orders');
    await offsetOf('orders', EARLIEST);
    expect((await racesOf('high-watermark')).join()).to.match(
      /^possible: billing asked for the offsets of orders-0 0 ms after a write/,
    );
  });

  it('of markers affects the transaction and its own group', async () => {
    await loadCoordinators();
    const { producerId, producerEpoch } = await client.call(
      'initProducerId',
      { transactionalId: 'x', transactionTimeoutMs: 60_000 },
      2,
      CLIENT,
    );
    const ids = { transactionalId: 'x', producerId, producerEpoch, groupId: 'own' };
    await client.call('addOffsetsToTxn', ids, 2, CLIENT);
    const topics = [{ name: 'orders', partitions: [{ partitionIndex: 0, committedOffset: 1, committedMetadata: '' }] }];
    await client.call('txnOffsetCommit', { ...ids, topics }, 2, CLIENT);
    await client.call('endTxn', { ...ids, committed: true }, 3, CLIENT);
    await committed('another');
    await committed('own');
    await client.call('addOffsetsToTxn', ids, 2, CLIENT);
    expect(await racesOf('markers')).to.deep.equal([
      'likely: billing sent AddOffsetsToTxn for the group own 0 ms after the transaction of x ended, which failed with CONCURRENT_TRANSACTIONS',
      'likely: billing asked for the committed offsets of the group own 0 ms after the transaction of x ended, and met the former state',
    ]);
  });

  for (const [timestamp, suspicion] of [
    [LATEST, 'likely'],
    [EARLIEST, 'unlikely'],
  ] as const)
    it(`of a new member is ${suspicion} if it starts at timestamp ${timestamp} after a write`, async () => {
      await loadCoordinators();
      const protocols = [{ name: 'range', metadata: encodeSubscription({ topics: ['orders'] }) }];
      const request = { groupId: 'g', sessionTimeoutMs: 60_000, rebalanceTimeoutMs: 60_000, protocolType: 'consumer', protocols };
      const { memberId } = await client.call('joinGroup', { ...request, memberId: '' }, 5, CLIENT);
      expect(await racesOf('rebalance')).to.deep.equal([]);
      const joining = client.call('joinGroup', { ...request, memberId }, 5, CLIENT);
      const waiting = await broker.waitFor(async () => (await racesOf('rebalance'))[0]);
      expect(waiting).to.equal('likely: billing joined the empty group g, which waits 3000 ms for more members');
      await produce('orders');
      await clock.advance(ALL_OVER_MS);
      await client.call(
        'syncGroup',
        {
          groupId: 'g',
          memberId,
          generationId: (await joining).generationId,
          assignments: [{ memberId, assignment: encodeAssignment([{ topic: 'orders', partitions: [0] }], 0) }],
        },
        3,
        CLIENT,
      );
      await committed('another');
      const asking = committed('g');
      await broker.waitFor(async () => (await racesOf('offsets'))[0]);
      await clock.advance(ALL_OVER_MS);
      await asking;
      await offsetOf('orders', timestamp);
      await fetch(timestamp === LATEST ? 1 : 0);
      await client.call('joinGroup', { ...request, memberId }, 5, CLIENT);
      expect(await racesOf('offsets')).to.deep.equal([
        `${suspicion}: billing joined the group g, and had to wait for its offsets`,
      ]);
      expect(await racesOf('rebalance')).to.deep.equal([waiting.replace('likely', suspicion)]);
    });

  it('of partitions names both, and is a guess of the explanation', async () => {
    for (const index of [0, 1]) await produce('orders', -1, index);
    await fetch();
    const cause = 'billing received records of orders-1 without those of orders-0';
    expect(await racesOf('partitions')).to.deep.equal([`possible: ${cause}`]);
    expect((await broker.explain({ topic: 'orders' })).causes.at(-1)).to.include({ basis: 'guess', cause });
  });

  for (const name of ['reset', 'clear'] as const)
    it(`takes bounded memory, and is gone after ${name}`, async () => {
      await create('new');
      for (let index = 0; index < 60; index++) await offsetOf('new', LATEST, String(index).padEnd(10_000));
      const races = await racesOf('topics');
      expect([races.length, races.every(({ length }) => length < 1000)]).to.deep.equal([50, true]);
      expect((await report()).harms.map(({ count }) => count)).to.deep.equal([60]);
      await clock.advance(ALL_OVER_MS);
      await broker[name]();
      expect((await report()).races).to.deep.equal([]);
    });
});

describe('The reference of the worst case', () => {
  it('has each delay with its length and bound', () => {
    const rows = readFileSync('docs/reference/worst-case.md', 'utf8').matchAll(
      /^\| `([a-z-]+)` .*?\| (\d+) ms \|(?: (\d+) ms)?/gm,
    );
    expect(Array.from(rows, (row) => row.slice(1).join(' ').trim())).to.have.members(
      Object.entries(DELAYS).map(([name, { durationMs, maxWaitMs }]) => [name, durationMs ?? [], maxWaitMs].flat().join(' ')),
    );
  });
});
