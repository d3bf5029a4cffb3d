/** `explain` for real clients, one test for each cause. */
import { createServer } from 'node:net';
import { once } from 'node:events';
import { expect } from 'chai';
import { buildExplanation } from '../../src/inspect/explain/cause.ts';
import type { Consumer, Kafka } from 'kafkajs';
import { Broker } from '../../src/library/broker.ts';
import type { BrokerOptions } from '../../src/library/options.ts';
import type { Question } from '../../src/lab/explain.ts';
import { encodeSubscription } from '../../src/wire/consumer-protocol.ts';
import { client, join, latch, type Member, type MemberOptions } from '../support/kafkajs.ts';
import { address, PlainClient } from '../support/plain-client.ts';

const MEMBER = 'AAAAAAAAAAAAAAAAAAAAAQ';
/** The default of fetch.max.wait.ms: an idle consumer of Apache Kafka fetches this often. */
const FETCH_INTERVAL_MS = 500;

/** Resolves when the consumer has begun and ended a turn of its fetch loop. A paused consumer sends no request in it. */
async function awaitFetchTurn(consumer: Consumer): Promise<void> {
  for (const event of [consumer.events.FETCH_START, consumer.events.FETCH]) {
    const emitted = latch();
    const removeListener = consumer.on(event, () => emitted.release());
    await emitted.promise;
    removeListener();
  }
}

describe('explain', function () {
  this.timeout(60_000);
  let broker: Broker;
  let kafka: Kafka;
  /** For each running consumer, a function that resolves after its next fetch. */
  const fetchTurns = new Set<() => Promise<void>>();

  const startInRealTime = async (options: BrokerOptions = {}): Promise<void> => {
    broker = await Broker.start({ port: 0, topics: { orders: 1 }, ...options });
    kafka = client(broker.bootstrapServers);
  };

  /** While `explain` observes a group, the broker's clock advances as soon as all consumers have fetched. */
  async function start(options?: BrokerOptions): Promise<void> {
    await startInRealTime(options);
    const pause = async (durationMs: number): Promise<void> => {
      for (let elapsedMs = 0; elapsedMs < durationMs; elapsedMs += FETCH_INTERVAL_MS) {
        await Promise.all([...fetchTurns].map((takeTurn) => takeTurn()));
        await broker.time.advance(FETCH_INTERVAL_MS);
      }
    };
    Object.assign(await broker.laboratory, { pause });
  }

  async function consume(groupId: string, options: Partial<MemberOptions> = {}): Promise<Member> {
    const member = await join(kafka, groupId, { topics: ['orders'], heartbeatInterval: 10, maxWaitTimeInMs: 10, ...options });
    const takeTurn = () => awaitFetchTurn(member.consumer);
    fetchTurns.add(takeTurn);
    member.consumer.on(member.consumer.events.STOP, () => fetchTurns.delete(takeTurn));
    return member;
  }

  afterEach(() => {
    fetchTurns.clear();
    return broker.stop();
  });

  const send = async (...values: readonly string[]): Promise<void> => {
    const producer = kafka.producer();
    await producer.connect();
    await producer.send({ topic: 'orders', messages: values.map((value) => ({ value, partition: 0 })) });
    await producer.disconnect();
  };
  /** Returns the first cause in one line. */
  const first = async (question: Question): Promise<string> => {
    const { causes, text } = await broker.explain(question);
    const [{ cause, evidence, remedy } = { cause: text, evidence: '', remedy: '' }] = causes;
    return `${cause} | ${evidence} | ${remedy}`;
  };

  it('finds a consumer that started at the end of the log', async () => {
    await startInRealTime();
    await send('one');
    const member = await consume('billing', { fromBeginning: false });
    expect(await first({ group: 'billing' })).to.match(
      /^The consumer began at the end of orders-0, and no records have arrived since \| .* waits at offset 1, .* already had 1 record \| Set auto\.offset\.reset=earliest/,
    );
    await member.stop();
  });

  it('finds a consumer that started at the end of the log, and has stopped', async () => {
    await start({ requests: true });
    await send('one');
    const member = await consume('billing', { fromBeginning: false });
    await broker.waitFor({ request: 'Fetch', topic: 'orders' });
    await member.stop();
    expect(await first({ topic: 'orders' })).to.match(
      /^The consumer began at the end of orders-0, .* \| kafkajs read from offset 1 on; .* had 1 record \| Set auto\.offset\.reset=earliest/,
    );
    const other = await consume('shipping', { fromBeginning: true });
    await broker.waitFor({ request: 'Fetch', topic: 'orders' });
    await other.stop();
    expect(await first({ topic: 'orders' })).to.match(/^I cannot see why a client of orders would fail\. Checked: /);
  });

  it('accepts a consumer that continues after its committed offset', async () => {
    await start({ requests: true });
    await send('one');
    await commit(1);
    const member = await consume('billing', { fromBeginning: false });
    await broker.waitFor({ request: 'Fetch', topic: 'orders' });
    await member.stop();
    expect(await first({ topic: 'orders' })).to.match(/^I cannot see why a client of orders would fail\. Checked: /);
  });

  it('finds a group with more members than partitions', async () => {
    await start();
    await send('one');
    const members = [await consume('billing'), await consume('billing')];
    await broker.waitFor({ group: 'billing', members: 2 });
    expect(await first({ group: 'billing' })).to.match(
      /^1 member of the group got no partition.*\| 2 members share 1 partition of orders/,
    );
    for (const member of members) await member.stop();
  });

  it('finds an open transaction and its producer', async () => {
    await start();
    const producer = kafka.producer({ transactionalId: 'payments', idempotent: true, maxInFlightRequests: 1 });
    await producer.connect();
    const transaction = await producer.transaction();
    await transaction.send({ topic: 'orders', messages: [{ value: 'held' }] });
    const member = await consume('billing');
    const said =
      /An open transaction holds back orders-0 \| Transactional id payments began it at offset 0, open for \d+ s, and it holds back 1 offset from there on .* transaction\.timeout\.ms=60000/;
    expect(await first({ group: 'billing' })).to.match(said);
    expect(await first({ topic: 'orders' })).to.match(said);
    expect(await first({ transactionalId: 'payments' })).to.match(
      /^The transaction of payments has been open.* written to orders-0, and consumers .* wait in orders-0/,
    );
    await transaction.commit();
    // The broker writes the transaction markers after it has responded to the client.
    await broker.waitFor(async () =>
      (await first({ transactionalId: 'payments' })).startsWith('payments has no open transaction'),
    );
    await producer.disconnect();
    await member.stop();
  });

  it('finds a wrong advertised address', async () => {
    const elsewhere = createServer((socket) => socket.destroy()).listen(0, '127.0.0.1');
    await once(elsewhere, 'listening');
    const { port } = elsewhere.address() as { port: number };
    await start({ settings: { 'advertised.listeners': `PLAINTEXT://127.0.0.1:${port}` } });
    const plain = new PlainClient(address(broker.bootstrapServers));
    await plain.call('metadata', { topics: [] }, 12, 'test');
    expect(await first({ group: 'billing' })).to.include(
      `A client has not connected to the advertised address 127.0.0.1:${port}`,
    );
    plain.close();
    elsewhere.close();
  });

  it('accepts an advertised name that the broker cannot compare with its own address, if clients use it', async () => {
    await start({ settings: { 'advertised.listeners': 'PLAINTEXT://broker1.example:9092' } });
    const plain = new PlainClient(address(broker.bootstrapServers));
    await plain.call('metadata', { topics: [] }, 12, 'test');
    expect(await first({ group: 'billing' })).to.include('not connected to the advertised address broker1.example:9092');
    await plain.call('listOffsets', { replicaId: -1, isolationLevel: 0, topics: [] }, 7, 'test');
    expect(await first({ group: 'billing' })).not.to.include('advertised');
    plain.close();
  });

  it('finds a quota that throttles a consumer', async () => {
    // kafkajs waits for the end of a throttle by its own clock.
    await startInRealTime();
    const plain = new PlainClient(address(broker.bootstrapServers));
    const entity = [{ entityType: 'client-id', entityName: 'kafkajs' }];
    const ops = [{ key: 'consumer_byte_rate', value: 1000, remove: false }];
    await plain.call('alterClientQuotas', { entries: [{ entity, ops }], validateOnly: false }, 1, 'test');
    plain.close();
    await send('x'.repeat(13_000));
    const member = await consume('billing');
    expect(await first({ group: 'billing' })).to.match(/^A quota slows kafkajs down \|.* because of consumer_byte_rate=1000/);
    await member.stop();
  });

  /** Commits an offset of orders-0 for the group `billing`, which has no members. */
  const commit = async (committedOffset: number): Promise<void> => {
    const plain = new PlainClient(address(broker.bootstrapServers));
    const partitions = [{ partitionIndex: 0, committedOffset, committedMetadata: '' }];
    await plain.call('findCoordinator', { keyType: 0, coordinatorKeys: ['billing'] }, 4, 'test');
    await broker.waitFor(async () => {
      const request = { groupId: 'billing', topics: [{ name: 'orders', partitions }] };
      const { topics } = await plain.call('offsetCommit', request, 8, 'test');
      return topics[0]?.partitions[0]?.errorCode === 0;
    });
    plain.close();
  };

  it('finds a committed offset beyond the end of the log', async () => {
    await start();
    await send('one');
    await commit(100);
    const { text } = await broker.explain({ group: 'billing' });
    expect(text).to.include(
      'committed an offset of orders-0 that does not exist. It committed 100, and the partition has offsets 0 to 1,',
    );
  });

  it('says that a group has nothing to read, and finds a missing topic', async () => {
    await start();
    const member = await consume('billing');
    expect(await first({ group: 'billing' })).to.match(/^The group has nothing to read \| There are no records in orders-0 \|/);
    expect(await first({ topic: 'order' })).to.equal(
      'There is no topic order | There are orders | Create it, or correct its name in the client. With auto.create.topics.enable a producer creates it',
    );
    await member.stop();
  });

  it('finds a missing ACL', async () => {
    const settings = {
      'authorizer.class.name': 'org.apache.kafka.metadata.authorizer.StandardAuthorizer',
      'allow.everyone.if.no.acl.found': 'true',
    };
    await start({ settings });
    const plain = new PlainClient(address(broker.bootstrapServers));
    const acl = { resourceType: 3, resourceName: 'billing', resourcePatternType: 3, principal: 'User:alice', host: '*' };
    await plain.call('createAcls', { creations: [{ ...acl, operation: 3, permissionType: 3 }] }, 3, 'test');
    expect(await first({ group: 'billing' })).to.match(/^No consumer is in the group billing/);
    await plain.call('findCoordinator', { keyType: 0, coordinatorKeys: ['billing'] }, 4, 'till');
    expect(await first({ group: 'billing' })).to.match(
      /^User:ANONYMOUS may not read the group billing \|.*kafka-acls --bootstrap-server \S+:\d+ --add/,
    );
    plain.close();
  });

  it('finds a member whose session timed out before the first question', async () => {
    await start();
    const member = await consume('billing');
    await broker.waitFor({ request: 'Heartbeat', groupId: 'billing' });
    const again = latch();
    member.consumer.on(member.consumer.events.GROUP_JOIN, () => again.release());
    await broker.time.advance('1m');
    await again.promise;
    expect(await first({ group: 'billing' })).to.match(
      /^A member sent no heartbeat within its session timeout.*\| The broker removed kafkajs once after session\.timeout\.ms=10000, at/,
    );
    await member.stop();
  });

  it('finds a member that says that it polls too rarely', async () => {
    await start({ settings: { 'group.initial.rebalance.delay.ms': 0 } });
    const plain = new PlainClient(address(broker.bootstrapServers));
    await plain.call('findCoordinator', { keyType: 0, coordinatorKeys: ['billing'] }, 4, 'test');
    const request = {
      groupId: 'billing',
      sessionTimeoutMs: 1e4,
      rebalanceTimeoutMs: 1e4,
      memberId: '',
      groupInstanceId: 'till-1',
      protocolType: 'consumer',
      protocols: [
        {
          name: 'range',
          metadata: Buffer.alloc(0),
        },
      ],
    };
    const { memberId } = await plain.call('joinGroup', request, 9, 'till');
    const reason = 'consumer poll timeout has expired.';
    await plain.call('leaveGroup', { groupId: 'billing', members: [{ memberId, groupInstanceId: 'till-1', reason }] }, 5, 'till');
    const { causes } = await broker.explain({ group: 'billing' });
    expect(causes[0]?.cause).to.include('longer between two polls than max.poll.interval.ms');
    plain.close();
  });

  it('reports a group without lag, unless its members often come and go', async () => {
    await start({ topics: { orders: 2 } });
    await send('one');
    const member = await consume('billing', { autoCommit: true });
    await broker.waitFor({ group: 'billing', lag: 0 });
    expect(await first({ group: 'billing' })).to.match(
      /^The group has read all of orders-0 \| It is at offset 1 of orders-0, which ends at 1 \|/,
    );
    await member.stop();
    for (let run = 0; run < 2; run++) await (await consume('billing')).stop();
    const last = await consume('billing');
    const { causes } = await broker.explain({ group: 'billing' });
    expect(causes.map(({ cause }) => cause)).to.deep.equal([
      'Members leave the group and join it again, and each time it rebalances',
    ]);
    await last.stop();
  });

  it('finds a record that the consumer reads repeatedly', async () => {
    await start();
    await send('good', 'poison', 'later');
    const consumer = kafka.consumer({ groupId: 'billing', retry: { initialRetryTime: 50, maxRetryTime: 100 } });
    await consumer.connect();
    await consumer.subscribe({ topics: ['orders'], fromBeginning: true });
    const failed = latch();
    await consumer.run({
      eachMessage: ({ message }) => {
        if (String(message.value) !== 'poison') return Promise.resolve();
        failed.release();
        return Promise.reject(new Error('cannot read it'));
      },
    });
    await failed.promise;
    fetchTurns.add(() => awaitFetchTurn(consumer));
    await broker.waitFor({ group: 'billing', lag: 2 });
    const { causes, text } = await broker.explain({ group: 'billing' });
    expect(causes[0]?.cause).to.match(/reads the same records of orders-0 again and again/);
    const command = `blumfeld consume orders --partition 0 --from 1 --max 1 --bootstrap-server ${broker.bootstrapServers}`;
    expect(causes[0]?.remedy).to.include(`the record at offset 1 (${command})`);
    expect(text)
      .to.match(/^The group made no progress in \d+ s, and has 2 unread records\./)
      .and.not.match(/skip/i);
    expect(causes[0]?.action).to.equal(undefined);
    await consumer.disconnect();
  });

  it('does not take plain numbers for the ids of schemas', async () => {
    await start({ schemaRegistry: true });
    const body = JSON.stringify({ schema: '"string"' });
    await fetch(`${broker.schemaRegistryUrl}/subjects/others-value/versions`, { method: 'POST', body });
    const time = '\0\0\u0001\u0002\u0003\u0004\u0005\u0006';
    await send(time, time);
    await commit(0);
    expect(await first({ group: 'billing' })).not.to.include('cannot decode');
  });

  it('finds a record whose schema the consumer cannot find, and a record without a schema', async () => {
    await start({ schemaRegistry: true });
    const body = JSON.stringify({ schema: '"string"' });
    await fetch(`${broker.schemaRegistryUrl}/subjects/orders-value/versions`, { method: 'POST', body });
    await send('\0\0\0\0\u0001\u0002a', '\0\0\0\0\u0007\u0002a', 'text', '\0\0\0\0\u0001\u0002b');
    await commit(0);
    expect(await first({ group: 'billing' })).to.equal(
      'Consumers cannot decode the value at offset 1 of orders-0: its schema 7 is not registered | ' +
        'billing continues at offset 0, and the topic _schemas has no schema with this id | ' +
        'Correct the producer, and make the consumer handle such records. ' +
        'With confluent.value.schema.validation=true, the topic refuses them',
    );
    await commit(2);
    expect(await first({ group: 'billing' })).to.match(
      /^Consumers cannot decode the value at offset 2 of orders-0: it has no schema \| .* 2 other values nearby begin with the id/,
    );
    await commit(3);
    expect(await first({ group: 'billing' })).not.to.include('cannot decode');
  });

  describe('while a record is fetched repeatedly', () => {
    const REPEATED = /^A consumer reads the same records of orders-0 again and again/;
    const NOT_COMMITTED = /^The group has [^|]*not committed/;
    const topicsAt = (fetchOffset: number, partition = 0) => [
      { topic: 'orders', partitions: [{ partition, fetchOffset, partitionMaxBytes: 1000 }] },
    ];
    const fetch = (connection: PlainClient, fields: object) =>
      connection.call('fetch', { maxWaitMs: 0, minBytes: 1, topics: [], ...fields }, 12, 'till');
    const connect = () => new PlainClient(address(broker.bootstrapServers));
    let member: PlainClient;

    beforeEach(async () => {
      await start({ topics: { orders: 2 } });
      await send('poison');
      member = await joined('orders');
    });
    afterEach(() => member.close());

    it('finds it over another connection each time', async () => {
      fetchTurns.add(async () => {
        const connection = connect();
        await fetch(connection, { topics: topicsAt(0) });
        connection.close();
      });
      expect(await first({ group: 'billing' })).to.match(REPEATED);
    });

    it('finds it if each connection closes only after the fetch of the next one', async () => {
      let connection = connect();
      fetchTurns.add(async () => {
        const previousConnection = connection;
        connection = connect();
        await fetch(connection, { topics: topicsAt(0) });
        previousConnection.close();
      });
      expect(await first({ group: 'billing' })).to.match(REPEATED);
      connection.close();
    });

    for (const [fate, maxWaitMs] of [
      ['still waits', 600_000],
      ['starts after the fetch of the next one', FETCH_INTERVAL_MS - 100],
    ] as const) {
      it(`finds it if a fetch on a connection that the consumer has closed ${fate}`, async () => {
        const { running } = await broker.laboratory;
        const countOpenConnections = () =>
          [...running.listConnections()].filter(({ clientId, isClosedByClient }) => clientId === 'till' && !isClosedByClient)
            .length;

        let connection = connect();
        await fetch(connection, { topics: topicsAt(0) });
        fetchTurns.add(async () => {
          // franz-go may send a fetch behind the one that it cancels, before it closes the connection.
          fetch(connection, { maxWaitMs, topics: topicsAt(1) }).catch(() => {});
          fetch(connection, { topics: topicsAt(0) }).catch(() => {});
          connection.close();
          await broker.waitFor(() => countOpenConnections() === 1);

          connection = connect();
          await fetch(connection, { topics: topicsAt(0) });
        });
        expect(await first({ group: 'billing' })).to.match(REPEATED);
        connection.close();
      });
    }

    it('finds it in a fetch session, whose requests leave out an unchanged offset', async () => {
      const { sessionId } = await fetch(member, { sessionEpoch: 0, topics: topicsAt(0) });
      let sessionEpoch = 0;
      fetchTurns.add(async () => void (await fetch(member, { sessionId, sessionEpoch: ++sessionEpoch })));
      expect(await first({ group: 'billing' })).to.match(REPEATED);
    });

    it('allows for a session whose responses are filled by another partition', async () => {
      const { sessionId } = await fetch(member, { sessionEpoch: 0, topics: topicsAt(0) });
      let sessionEpoch = 0;
      fetchTurns.add(async () => {
        const topics = topicsAt(sessionEpoch, 1);
        await broker.produce('orders', 'other', { partition: 1 });
        await fetch(member, { sessionId, sessionEpoch: ++sessionEpoch, topics });
      });
      expect(await first({ group: 'billing' })).to.match(NOT_COMMITTED);
    });

    it('does not count a partition that the session has forgotten as fetched again', async () => {
      const partitions = [0, 1].map((partition) => ({ partition, fetchOffset: 0, partitionMaxBytes: 1000 }));
      const { sessionId } = await fetch(member, { sessionEpoch: 0, topics: [{ topic: 'orders', partitions }] });
      let sessionEpoch = 1;
      await fetch(member, { sessionId, sessionEpoch, forgottenTopicsData: [{ topic: 'orders', partitions: [0] }] });
      fetchTurns.add(async () => void (await fetch(member, { sessionId, sessionEpoch: ++sessionEpoch })));
      expect(await first({ group: 'billing' })).to.match(NOT_COMMITTED);
    });

    it('does not take the request that closes a session for a repetition', async () => {
      let fetchOffset = 0;
      fetchTurns.add(async () => {
        await broker.produce('orders', 'next', { partition: 0 });
        const { sessionId } = await fetch(member, { sessionEpoch: 0, topics: topicsAt(fetchOffset++) });
        await fetch(member, { sessionId, sessionEpoch: -1 });
      });
      expect(await first({ group: 'billing' })).to.match(NOT_COMMITTED);
    });

    it('does not blame the consumer for others with its client id, whose connections stay open', async () => {
      const connections: PlainClient[] = [];
      fetchTurns.add(async () => {
        const connection = connect();
        connections.push(connection);
        await fetch(connection, { topics: topicsAt(0) });
      });
      expect(await first({ group: 'billing' })).to.match(NOT_COMMITTED);
      for (const connection of connections) connection.close();
    });

    it('does not blame the consumer for another one with its client id, which takes turns with it and then ends', async () => {
      fetchTurns.add(async () => {
        const other = connect();
        await fetch(other, { topics: topicsAt(0) });
        await fetch(member, { topics: topicsAt(1) });
        await fetch(other, { topics: topicsAt(0) });
        await fetch(member, { topics: topicsAt(1) });
        other.close();
      });
      expect(await first({ group: 'billing' })).to.match(NOT_COMMITTED);
    });
  });

  describe('while one Fetch request waits longer than the observation', () => {
    let member: PlainClient;
    let fetcher: PlainClient;

    async function waitAt(offsets: Record<number, number>, minBytes = 1): Promise<void> {
      const partitions = Object.entries(offsets).map(([partition, fetchOffset]) => ({
        partition: Number(partition),
        fetchOffset,
        partitionMaxBytes: 1000,
      }));
      const request = { maxWaitMs: 600_000, minBytes, topics: [{ topic: 'orders', partitions }] };
      fetcher.call('fetch', request, 12, 'till').catch(() => {});
      const { running } = await broker.laboratory;
      await broker.waitFor(() => [...running.listConnections()].some(({ isFetching }) => isFetching));
    }

    beforeEach(async () => {
      await start({ topics: { orders: 2 } });
      await send('one');
      member = await joined('orders');
      fetcher = new PlainClient(address(broker.bootstrapServers));
    });
    afterEach(() => [member, fetcher].forEach((connection) => connection.close()));

    it('finds a consumer that started at the end of the log', async () => {
      const topics = [{ name: 'orders', partitions: [{ partitionIndex: 0, timestamp: -1n }] }];
      await fetcher.call('listOffsets', { replicaId: -1, topics }, 7, 'till');
      await waitAt({ 0: 1, 1: 0 });
      expect(await first({ group: 'billing' })).to.match(/^The consumer began at the end of orders-0/);
    });

    it('sees that the consumer has fetched everything, and not committed yet', async () => {
      await waitAt({ 0: 1, 1: 0 });
      expect(await first({ group: 'billing' })).to.match(/^The group has [^|]*not committed/);
    });

    it('finds a consumer that waits for more bytes than have arrived', async () => {
      await waitAt({ 0: 0, 1: 0 }, 100_000);
      expect(await first({ group: 'billing' })).to.match(
        /^The consumer waits for more bytes of orders-0 .* Lower fetch.min.bytes/,
      );
    });

    it('does not take a member whose fetch delays a rebalance for a busy one', async () => {
      const protocols = [{ name: 'range', metadata: encodeSubscription({ topics: ['orders'], ownedPartitions: [] }) }];
      const request = {
        groupId: 'shipping',
        memberId: '',
        sessionTimeoutMs: 6e4,
        rebalanceTimeoutMs: 6e4,
        protocolType: 'consumer',
        protocols,
      };
      await fetcher.call('findCoordinator', { keyType: 0, coordinatorKeys: ['shipping'] }, 4, 'till');
      const { memberId, generationId } = await fetcher.call('joinGroup', request, 3, 'till');
      await fetcher.call('syncGroup', { groupId: 'shipping', memberId, generationId, assignments: [] }, 2, 'till');
      await waitAt({ 0: 1 });

      member.call('joinGroup', request, 3, 'second').catch(() => {});
      await broker.waitFor({ group: 'shipping', state: 'PreparingRebalance' });
      const { text } = await broker.explain({ group: 'shipping' });
      expect(text).to.include('Lower fetch.max.wait.ms').and.not.include('does not poll');
    });

    it('does not blame fetch.min.bytes for a partition that the request leaves out', async () => {
      await waitAt({ 1: 0 });
      expect(await first({ group: 'billing' })).not.to.include('fetch.min.bytes');
    });
  });

  it('finds a paused consumer', async () => {
    await start({ topics: { orders: 2 } });
    const member = await consume('billing', { autoCommit: true });
    member.consumer.pause([{ topic: 'orders' }]);
    const producer = kafka.producer();
    await producer.connect();
    await producer.send({ topic: 'orders', messages: [0, 1].map((partition) => ({ value: 'one', partition })) });
    await producer.disconnect();
    // The Fetch request that was already waiting still returns the new records.
    const { causes } = await broker.explain({ group: 'billing' });
    expect(causes.map(({ cause }) => cause)).to.deep.equal([
      'The consumer does not fetch orders-0, orders-1: it has paused, is busy with one poll, or hangs at a record',
    ]);
    await member.stop();
  });

  /** Joins a member that sends no further requests. */
  const joined = async (topic: string): Promise<PlainClient> => {
    const plain = new PlainClient(address(broker.bootstrapServers));
    await plain.call('findCoordinator', { keyType: 0, coordinatorKeys: ['billing'] }, 4, 'till');
    const joining = {
      groupId: 'billing',
      memberId: MEMBER,
      memberEpoch: 0,
      rebalanceTimeoutMs: 6e4,
      subscribedTopicNames: [topic],
      topicPartitions: [],
    };
    await broker.waitFor(async () => (await plain.call('consumerGroupHeartbeat', joining, 1, 'till')).assignment);
    return plain;
  };

  it('finds a member that died before its session timed out', async () => {
    await start();
    await send('one');
    (await joined('orders')).close();
    expect(await first({ group: 'billing' })).to.match(
      /^till disappeared without leaving the group, and no member reads orders-0 \|/,
    );
  });

  it('finds a misspelt topic name', async () => {
    await start({ topics: { invoices: 1, orders: 1 } });
    const plain = await joined('order');
    expect(await first({ group: 'billing' })).to.match(/^There is no topic order \| There are orders, invoices \|/);
    plain.close();
  });

  it('finds a misspelt topic name of a client that has not joined its group', async () => {
    await start({ topics: { invoices: 1, orders: 1 } });
    const plain = new PlainClient(address(broker.bootstrapServers));
    await plain.call('metadata', { topics: [{ name: 'order' }], allowAutoTopicCreation: false }, 12, 'till');
    expect(await first({ group: 'billing' })).to.match(/^There is no topic order \| .* There are orders, invoices\./);
    plain.close();
  });

  it('finds a client without access to any topic', async () => {
    const settings = {
      'authorizer.class.name': 'org.apache.kafka.metadata.authorizer.StandardAuthorizer',
      'allow.everyone.if.no.acl.found': 'true',
    };
    await start({ settings });
    const plain = new PlainClient(address(broker.bootstrapServers));
    const acl = { resourceType: 2, resourceName: 'orders', resourcePatternType: 3, principal: 'User:alice', host: '*' };
    await plain.call('createAcls', { creations: [{ ...acl, operation: 3, permissionType: 3 }] }, 3, 'test');
    await plain.call('metadata', { topics: [{ name: 'orders' }] }, 12, 'till');
    expect(await first({ group: 'billing' })).to.match(/^User:ANONYMOUS may not read the topic orders \|/);
    plain.close();
  });

  it('finds a share group that started at the end of the log', async () => {
    await start();
    await send('one');
    const plain = new PlainClient(address(broker.bootstrapServers));
    await plain.call('findCoordinator', { keyType: 0, coordinatorKeys: ['sharing'] }, 4, 'till');
    const member = { groupId: 'sharing', memberId: 'AAAAAAAAAAAAAAAAAAAAAQ', subscribedTopicNames: ['orders'] };
    await broker.waitFor(
      async () =>
        (await plain.call('shareGroupHeartbeat', { ...member, memberEpoch: 0 }, 1, 'till')).assignment?.topicPartitions.length,
    );
    expect(await first({ group: 'sharing' })).to.match(
      /^The group has read all of orders-0, or began at the end \|.* share\.auto\.offset\.reset=earliest/,
    );
    plain.close();
  });
});

describe('an explanation', () => {
  it('contains at most one guess', () => {
    const guess = { basis: 'guess', cause: 'a', evidence: 'It fits', remedy: 'Check it' } as const;
    const seen = { ...guess, basis: 'seen', cause: 'c' } as const;
    expect(buildExplanation([guess, { ...guess, cause: 'b' }, { ...seen, possibilities: ['d'] }]).causes).to.eql([guess, seen]);
  });

  it('contains at most three causes, the most likely first', () => {
    const causes = ['a', 'b', 'c', 'd'].map(
      (cause) => ({ basis: 'seen', cause, evidence: 'It was seen', remedy: 'Mend it' }) as const,
    );
    expect(buildExplanation(causes).causes.map(({ cause }) => cause)).to.deep.equal(['a', 'b', 'c']);
  });
});
