/** Problems that `explain` finds in the offsets, records and history of a cluster, with and without its broker's help. */
import { expect } from 'chai';
import type { Kafka } from 'kafkajs';
import type { GroupDescription } from '../../src/admin/group-kinds.ts';
import { findGroup, fetchGroupProgress } from '../../src/admin/groups.ts';
import { Broker } from '../../src/library/broker.ts';
import type { BrokerOptions } from '../../src/library/options.ts';
import type { Cause, Explanation } from '../../src/inspect/explain/cause.ts';
import { NO_HISTORY, type MembershipPeriod } from '../../src/inspect/explain/history.ts';
import { measureCommitRates } from '../../src/inspect/explain/progress.ts';
import type { Question } from '../../src/inspect/explain/question.ts';
import { explainRemotely } from '../support/explain-remotely.ts';
import { client, CompressionTypes, join, type Member } from '../support/kafkajs.ts';
import { address, PlainClient } from '../support/plain-client.ts';

const GROUP = { group: 'billing' };

describe('explain, from evidence', () => {
  let broker: Broker;
  let kafka: Kafka;
  let plain: PlainClient;
  const members: Member[] = [];
  const start = async (options: BrokerOptions = {}): Promise<void> => {
    broker = await Broker.start({ port: 0, topics: { orders: 1 }, ...options });
    kafka = client(broker.bootstrapServers);
    plain = new PlainClient(address(broker.bootstrapServers));
  };
  afterEach(async () => {
    plain.close();
    await Promise.all(members.splice(0).map((one) => one.stop()));
    await broker.stop();
  });

  const remotely = (question: Question, meanwhile?: () => Promise<void>) => explainRemotely(broker, question, meanwhile);
  const passCommitWait = () => broker.time.advance('76s', { keepMembers: true });
  const first = async (answer: Promise<Explanation>): Promise<string> => {
    const [{ basis, cause, evidence } = {} as Cause] = (await answer).causes;
    return `${basis}: ${cause} | ${evidence}`;
  };

  async function send(
    values: readonly string[],
    compression = CompressionTypes.None,
    topic = 'orders',
    partition = 0,
  ): Promise<void> {
    const producer = kafka.producer();
    await producer.connect();
    await producer.send({ topic, compression, messages: values.map((value) => ({ value, partition })) });
    await producer.disconnect();
  }

  /** Joins a member that commits only this offset. */
  async function memberAt(offset: number): Promise<(next: number) => Promise<void>> {
    const member = await join(kafka, 'billing', { topics: ['orders'], autoCommit: false });
    members.push(member);
    const commit = (next: number) => member.consumer.commitOffsets([{ topic: 'orders', partition: 0, offset: `${next}` }]);
    await commit(offset);
    return commit;
  }

  async function transaction(transactionTimeout = 60_000) {
    const producer = kafka.producer({ transactionalId: 'payments', maxInFlightRequests: 1, transactionTimeout });
    await producer.connect();
    return {
      async write() {
        const open = await producer.transaction();
        await open.send({ topic: 'orders', messages: [{ value: 'one' }] });
        return open;
      },
      [Symbol.asyncDispose]: () => producer.disconnect(),
    };
  }
  const marked = (offset: number) =>
    broker.waitFor(() => broker.services.partitions.find('orders', 0)?.log.lastStableOffset === offset);

  it('names a commit marker, and an open transaction behind it', async () => {
    await start();
    await using producer = await transaction();
    await (await producer.write()).commit();
    await marked(2);
    await memberAt(1);
    expect(await first(remotely(GROUP))).to.match(
      /^seen: The group has read all of orders-0: its lag consists only of transaction/,
    );
    const open = await producer.write();
    const { causes } = await remotely(GROUP);
    expect(causes.map(({ cause }) => cause)).to.eql(['An open transaction holds back orders-0']);
    await open.abort();
    await marked(4);
    expect(await first(broker.explain({ topic: 'orders' }))).to.match(/^seen: The latest records of orders belong to aborted/);
  });

  it('names the timeout after which the broker aborted a transaction', async () => {
    await start();
    await using producer = await transaction(5000);
    await producer.write();
    await broker.time.advance('20s');
    await marked(2);
    expect(await first(remotely({ transactionalId: 'payments' }))).to.match(
      /^seen: .* longer than transaction\.timeout\.ms=5000/,
    );
  });

  it('guesses that a lag of one record comes from a commit that is too low', async () => {
    await start();
    await send(['a', 'b']);
    await memberAt(1);
    await passCommitWait();
    const { text } = await remotely(GROUP);
    expect(text).to.match(
      /^The group made no progress in 6 s, and has 1 unread record\. A guess: .* instead of that offset \+ 1\. /,
    );
  });

  it('does not blame a record for a slow consumer', async () => {
    await start();
    await send(['{}', '{}', '{}', '{}', '{}', 'odd', '{}']);
    const commit = await memberAt(1);
    let offset = 1;
    const { text } = await remotely(GROUP, () => commit(++offset));
    expect(text).to.match(/^The group reads about \d+ records? a \w+, and has 4 unread records\.$/);
  });

  it('knows the pace of a member that commits between the reads of its offsets and of its history', async () => {
    await start();
    await send(['{}', '{}', '{}', '{}']);
    await memberAt(1);
    const own = (await broker.laboratory).kafka;
    const group = await findGroup('billing', own);
    const progress = await fetchGroupProgress(group as GroupDescription, own);
    await broker.time.advance('8s', { keepMembers: true });
    const memberId = progress[0]?.memberId;
    const nowMs = own.clock.now();
    const commits = [
      { offset: 1, timeMs: nowMs - 4000 },
      { offset: 3, timeMs: nowMs },
    ];
    const history = {
      ...NO_HISTORY,
      memberships: [{ memberId, startMs: nowMs - 8000 } as MembershipPeriod],
      commits: new Map([['orders-0', commits.map((commit) => ({ ...commit, hadMember: true }))]]),
    };
    expect([...(await measureCommitRates(progress, history, own))]).to.deep.equal([
      [memberId, { commitIntervalMs: 4000, offsetCount: 2, isBehind: false }],
    ]);

    // With a later record, the timestamps show that offset 3 was written before the interval's middle.
    const producer = kafka.producer();
    await producer.connect();
    await producer.send({ topic: 'orders', messages: [{ value: '{}', timestamp: String(nowMs) }] });
    await producer.disconnect();
    expect([...(await measureCommitRates(progress, history, own)).values()]).to.have.nested.property('[0].isBehind', true);
  });

  describe('for a member with two partitions', () => {
    let member: Member;
    const write = (partition: number) => send(['one'], CompressionTypes.None, 'orders', partition);
    const commit = (offset: number) => member.consumer.commitOffsets([{ topic: 'orders', partition: 0, offset: `${offset}` }]);
    beforeEach(async () => {
      await start({ topics: { orders: 2 } });
      for (const partition of [0, 0, 0, 0, 1]) await write(partition);
      member = await join(kafka, 'billing', { topics: ['orders'], autoCommit: false });
      members.push(member);
    });

    it('accepts that it works through the first one first', async () => {
      let offset = 0;
      const { text } = await remotely(GROUP, () => commit(++offset));
      expect(text).to.match(/^The group reads about [^.]*, and has 3 unread records\.$/);
    });

    it('finds that it passes over the second one', async () => {
      await passCommitWait();
      let offset = 4;
      const { text } = await remotely(GROUP, () => write(0).then(() => commit(++offset)));
      expect(text).to.match(/^The group reads about [^.]*, but made no progress in orders-1\./);
    });
  });

  it('waits twice as long for a commit as the previous one took, unless the member was idle then', async () => {
    await start();
    await send(['a', 'b', 'c', 'd']);
    await plain.call('findCoordinator', { keyType: 0, coordinatorKeys: ['billing'] }, 4, 'till');
    const member = { groupId: 'billing', memberId: 'AAAAAAAAAAAAAAAAAAAAAQ' };
    const joining = { ...member, memberEpoch: 0, rebalanceTimeoutMs: 3e5, subscribedTopicNames: ['orders'], topicPartitions: [] };
    let epoch = 0;
    await broker.waitFor(async () => {
      const { assignment, memberEpoch } = await plain.call('consumerGroupHeartbeat', joining, 1, 'till');
      epoch = memberEpoch;
      return assignment?.topicPartitions.length;
    });
    const pass = async (time: string): Promise<void> => {
      await broker.time.advance(time);
      await plain.call('consumerGroupHeartbeat', { ...member, memberEpoch: epoch }, 1, 'till');
    };
    const commit = (committedOffset: number) => {
      const topics = [{ name: 'orders', partitions: [{ partitionIndex: 0, committedOffset, committedMetadata: '' }] }];
      return plain.call('offsetCommit', { ...member, generationIdOrMemberEpoch: epoch, topics }, 9, 'till');
    };
    await pass('20s');
    await commit(2);
    await pass('30s');
    expect((await remotely(GROUP)).text).to.match(/^The group reads about [56] records a minute, and has 2 unread records\.$/);
    await pass('30s');
    expect((await remotely(GROUP)).text).to.match(/^The group has not committed orders-0 for 6\d s/);
    await pass('16s');
    expect((await remotely(GROUP)).text).to.match(/^The group made no progress/);
    await commit(4);
    await pass('30s');
    const producer = kafka.producer();
    await producer.connect();
    const timestamp = `${broker.services.clock.now()}`;
    await producer.send({ topic: 'orders', messages: ['e', 'f', 'g'].map((value) => ({ value, timestamp })) });
    await producer.disconnect();
    await commit(5);
    expect((await remotely(GROUP)).text).to.match(/^The group has not committed/);
    await passCommitWait();
    expect((await remotely(GROUP)).text).to.match(/^The group made no progress/);
  });

  it('says that a group without a backlog keeps up', async () => {
    await start();
    await send(['a']);
    await memberAt(1);
    expect((await remotely(GROUP, () => send(['b', 'c']))).text).to.match(/^The group keeps up with its producers, at [^.]*\.$/);
  });

  it('does not blame a group for the errors of a producer or of an unknown client', async () => {
    await start({ topics: { orders: { configs: { 'max.message.bytes': '1000' } } } });
    await send(['a']);
    await memberAt(1);
    expect(await send(['x'.repeat(2000)]).catch(String)).to.include('larger than the max message size');
    await plain.exchangeBytes(Buffer.from([0x16, 3, 1, 2, 0])).catch(String);
    expect((await broker.explain(GROUP)).text).to.match(/^The group has read all of orders-0[^.]*\.$/);
    expect(await first(broker.explain({ topic: 'orders' }))).to.match(/^told: orders refuses a batch/);
  });

  it('reads a subscription that lacks the fields of its version, as that of kafka-go does', async () => {
    await start({ settings: { 'group.initial.rebalance.delay.ms': 0 } });
    await plain.call('findCoordinator', { keyType: 0, coordinatorKeys: ['billing'] }, 4, 'till');
    const metadata = Buffer.concat([
      Buffer.from('0001000000010005', 'hex'),
      Buffer.from('order'),
      Buffer.from('ffffffff', 'hex'),
    ]);
    const protocols = [{ name: 'range', metadata }];
    const joining = {
      groupId: 'billing',
      sessionTimeoutMs: 3e4,
      rebalanceTimeoutMs: 3e4,
      memberId: '',
      protocolType: 'consumer',
      protocols,
    };
    const { memberId, generationId } = await plain.call('joinGroup', joining, 3, 'till');
    await plain.call('syncGroup', { groupId: 'billing', generationId, memberId, assignments: [] }, 2, 'till');
    expect(await first(remotely(GROUP))).to.match(/^seen: There is no topic order /);
  });

  it('guesses at which record a consumer stops, and never advises skipping it', async () => {
    await start();
    await send(['{}', '{}', '{}']);
    const commit = await memberAt(1);
    await passCommitWait();
    const { causes, unseen } = await remotely(GROUP);
    expect(causes[0]?.cause).to.equal('The group does not get past offset 1 of orders-0');
    expect(causes).to.have.length(1);
    expect(unseen?.[0]).to.include('the errors that clients received');
    await send(['odd']);
    expect(await first(remotely(GROUP))).to.match(
      /^guess: .* record at offset 3 of orders-0 \| .* is text, but not JSON, .* JSON$/,
    );
    await send(['{}', '{}'], CompressionTypes.Snappy);
    await commit(4);
    await broker.time.advance('5m', { keepMembers: true });
    expect(await first(remotely(GROUP))).to.match(/^guess: .* at offset 4 of orders-0, which is compressed with snappy/);
    expect(JSON.stringify(await remotely(GROUP))).not.to.match(/skip/i);
  });

  it('finds a consumer that began at the end and has committed since', async () => {
    await start();
    await send(['a', 'b']);
    members.push(await join(kafka, 'billing', { topics: ['orders'], fromBeginning: false }));
    await broker.waitFor({ request: 'Fetch', topic: 'orders' });
    await send(['c']);
    await broker.waitFor({ group: 'billing', lag: 0 });
    for (const answer of [broker.explain(GROUP), remotely(GROUP)])
      expect((await answer).text).to.equal(
        'The group has read all of orders-0, or began at the end and skipped 2 earlier records.',
      );
  });

  it('finds consumers that left without a commit', async () => {
    await start();
    await (await join(kafka, 'billing', { topics: ['orders'], autoCommit: false })).stop();
    expect(await first(broker.explain(GROUP))).to.match(/^seen: The consumers of billing have left without committing/);
  });

  for (const how of ['clear', 'reset'] as const)
    it(`does not take the members and commits of earlier tests for problems after a ${how}`, async () => {
      await start();
      for (let test = 0; test < 4; test++) {
        await send(['a']);
        const member = await join(kafka, 'billing', { topics: ['orders'] });
        await broker.waitFor({ group: 'billing', lag: 0 });
        await member.stop();
        await broker[how]();
      }
      expect(await first(broker.explain(GROUP))).to.match(/^seen: No consumer is in the group billing /);
    });

  it('finds one group id for two topics', async () => {
    await start({ topics: { orders: 1, invoices: 1 } });
    await send(['a', 'b'], CompressionTypes.None, 'invoices');
    for (const topic of ['orders', 'invoices']) members.push(await join(kafka, 'billing', { topics: [topic] }));
    await broker.waitFor({ group: 'billing', members: 2 });
    const { causes } = await broker.explain(GROUP);
    expect(causes.map(({ cause }) => cause)).to.eql([
      'The group id billing is used by consumers of different topics, and none reads invoices-0',
    ]);
  });

  it('finds a consumer with assign() by its commits', async () => {
    await start();
    await send(['a', 'b', 'c']);
    await plain.call('findCoordinator', { keyType: 0, coordinatorKeys: ['billing'] }, 4, 'till');
    for (const committedOffset of [1, 2, 3]) {
      const partitions = [{ partitionIndex: 0, committedOffset, committedMetadata: '' }];
      const request = { groupId: 'billing', topics: [{ name: 'orders', partitions }] };
      await broker.waitFor(
        async () => (await plain.call('offsetCommit', request, 8, 'till')).topics[0]?.partitions[0]?.errorCode === 0,
      );
    }
    expect(await first(broker.explain(GROUP))).to.match(
      /^seen: The group commits offsets without members, .* assign\(\).* at offset 3 /,
    );
  });

  it('guesses max.poll.interval.ms for a member that leaves after this time without a reason', async () => {
    await start();
    await plain.call('findCoordinator', { keyType: 0, coordinatorKeys: ['billing'] }, 4, 'till');
    const beat = { groupId: 'billing', memberId: 'AAAAAAAAAAAAAAAAAAAAAQ' };
    const joining = {
      ...beat,
      memberEpoch: 0,
      rebalanceTimeoutMs: 20_000,
      subscribedTopicNames: ['orders'],
      topicPartitions: [],
    };
    for (let run = 0; run < 2; run++) {
      await broker.waitFor(async () => (await plain.call('consumerGroupHeartbeat', joining, 1, 'till')).errorCode === 0);
      await broker.time.advance('20s');
      await plain.call('consumerGroupHeartbeat', { ...beat, memberEpoch: -1 }, 1, 'till');
    }
    for (const answer of [broker.explain(GROUP), remotely(GROUP)])
      expect(await first(answer)).to.match(/^guess: .* max\.poll\.interval\.ms, .*\| till left 2 times, .*=20000/);
  });

  it('finds internal topics that need more brokers', async () => {
    const settings = { 'offsets.topic.replication.factor': 3, 'transaction.state.log.replication.factor': 3 };
    await start({ settings });
    expect(await first(remotely(GROUP))).to.include('offsets.topic.replication.factor=3 is above the number of brokers');
    expect(await first(remotely({ transactionalId: 'payments' }))).to.include('transaction.state.log.replication.factor=3 is');
  });

  it('says what it has checked and what it cannot see if it finds nothing', async () => {
    await start();
    await send(['a']);
    const own = await broker.explain({ topic: 'orders' });
    expect(own).to.deep.include({ causes: [], doubt: 'I cannot see why a client of orders would fail.' });
    expect(own.checked).to.include('the errors that this broker sent to clients');
    const other = await remotely({ topic: 'orders' });
    expect(other.causes).to.eql([]);
    expect(other.text).to.match(/^I cannot see .* Checked: .* Not visible: the errors that clients received/);
  });
});
