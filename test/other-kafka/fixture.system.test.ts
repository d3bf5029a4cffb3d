/** The functions of a fixture for another Kafka. Unless BLUMFELD_KAFKA names one, a broker of Blumfeld plays it. */
import { mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join as joinPath } from 'node:path';
import { expect } from 'chai';
import { describeConfigs } from '../../src/admin/configs.ts';
import { resetOffsets } from '../../src/admin/group-changes.ts';
import { findGroup, listGroups, fetchGroupOffsets } from '../../src/admin/groups.ts';
import { produce } from '../../src/admin/producing.ts';
import { changeQuota, listMatchingQuotas } from '../../src/admin/quotas.ts';
import { createTopic } from '../../src/admin/topic-changes.ts';
import type { Broker } from '../../src/library/broker.ts';
import type { KafkaClient } from '../../src/client/kafka-client.ts';
import { listNonInternalTopics } from '../../src/other-kafka/emptying.ts';
import { ConfigResourceType } from '../../src/wire/config-resource.ts';
import { randomUuid } from '../../src/wire/uuid.ts';
import { controlOf } from '../support/control.ts';
import { byValue, client, join } from '../support/kafkajs.ts';
import { adminOf, errorOf, fixtureOn, startServer } from '../support/other-kafka.ts';

describe('a fixture on another Kafka', () => {
  let server: Broker | undefined;
  let address: string;
  let admin: KafkaClient;
  before(async () => {
    if (process.env['BLUMFELD_KAFKA'] === undefined) server = await startServer();
    address = server?.bootstrapServers ?? process.env['BLUMFELD_KAFKA'] ?? '';
    admin = adminOf(address);
  });
  after(async () => {
    admin.close();
    await server?.stop();
  });
  afterEach('the fixture has left the cluster empty', async () => expect(await contents()).to.deep.equal([]));

  const contents = async (): Promise<readonly string[]> => [
    ...(await listNonInternalTopics(admin)).map(({ name, partitions }) => `${name}:${partitions.length}`),
    ...(await listGroups(admin)).map(({ groupId }) => `group ${groupId}`),
  ];
  const send = (topic: string, value: string | Buffer, partition = 0) =>
    produce(topic, { key: Buffer.from('key'), value: Buffer.from(value), partition }, admin);
  const stored = async (broker: Broker, topic = 'orders') =>
    (await broker.messages(topic)).map(({ offset, value }) => `${offset} ${value}`);
  const commit = (groupId: string, offset: number) =>
    resetOffsets(groupId, { topic: 'orders', to: { offset }, validateOnly: false }, admin);

  it('tells blumfeld run that it was used, unless that run has ended', async () => {
    const runDirectory = mkdtempSync(joinPath(tmpdir(), 'blumfeld-run-'));
    try {
      for (const path of [runDirectory, joinPath(runDirectory, 'removed')]) {
        process.env['BLUMFELD_REPORT_DIR'] = path;
        await (await fixtureOn(address)).stop();
      }
      expect(readdirSync(runDirectory)).to.deep.equal(['other-kafka']);
    } finally {
      delete process.env['BLUMFELD_REPORT_DIR'];
      rmSync(runDirectory, { recursive: true });
    }
  });

  it('shows tests only their own topics, and reads, follows and explains them', async () => {
    await using broker = await fixtureOn(` PLAINTEXT://${address} `, { topics: { orders: 2 } });
    expect(broker.bootstrapServers).to.equal(address);
    expect(await contents()).to.deep.equal(['orders:2']);
    const waiting = broker.waitFor({ topic: 'orders', messages: 2 });
    await send('orders', 'one');
    await send('orders', 'two', 1);
    expect((await waiting).map(({ value }) => value)).to.deep.equal(['one', 'two']);
    expect((await broker.messages('orders', { limit: 1 })).map(({ value }) => value)).to.deep.equal(['two']);
    expect((await errorOf(broker.waitFor({ topic: 'orders', messages: 3 }, { timeoutMs: 1 }))).message).to.equal(
      'waited 1 ms for 3 messages in orders; there are 2, the newest: "one", "two"',
    );
    expect((await broker.explain({ group: 'billing' })).text).to.include('No consumer is in the group billing');
    const tail = broker.tail('orders', { from: 0, partition: 0 });
    expect((await tail.next()).value).to.include({ value: 'one' });
    const next = tail.next();
    await broker.reset();
    await send('orders', 'three');
    expect((await next).value).to.include({ offset: 0, value: 'three' });
  });

  it('shows a transaction as soon as it is committed, and a reset aborts an open one', async () => {
    await using broker = await fixtureOn(address, { topics: { orders: 1 } });
    const producer = client(address).producer({ transactionalId: 'payments', idempotent: true, maxInFlightRequests: 1 });
    await producer.connect();
    try {
      const first = await producer.transaction();
      await first.send({ topic: 'orders', messages: [{ value: 'one' }] });
      await first.commit();
      expect(await stored(broker)).to.deep.equal(['0 one']);
      const second = await producer.transaction();
      await second.send({ topic: 'orders', messages: [{ value: 'debit' }] });
      await broker.reset();
      expect((await errorOf(second.commit())).message).to.match(/epoch|fenced/i);
    } finally {
      await producer.disconnect();
    }
  });

  it('resets topics, quotas and groups of each type, also with members', async () => {
    await using broker = await fixtureOn(address, { topics: { orders: 1 }, control: true });
    await createTopic({ name: 'payments' }, admin);
    await send('orders', 'one');
    await commit('empty', 1);
    await changeQuota({ entity: { clientId: 'shop' }, set: { producer_byte_rate: 1 } }, admin);
    const joining = { memberId: randomUuid(admin.random), memberEpoch: 0, subscribedTopicNames: ['orders'] };
    const ofConsumer = { ...joining, groupId: 'consumer', instanceId: 'one', rebalanceTimeoutMs: 1000, topicPartitions: [] };
    await admin.sendToCoordinator('consumer', 'consumerGroupHeartbeat', ofConsumer);
    await admin.sendToCoordinator('share', 'shareGroupHeartbeat', { ...joining, groupId: 'share' });
    const protocols = [{ name: 'any', metadata: Buffer.alloc(0) }];
    const timeouts = { sessionTimeoutMs: 60_000, rebalanceTimeoutMs: 60_000 };
    const ofClassic = { ...timeouts, groupId: 'classic', memberId: '', groupInstanceId: 'one', protocolType: 'any', protocols };
    await admin.sendToCoordinator('classic', 'joinGroup', ofClassic);
    for (const id of ['consumer', 'share', 'classic']) expect((await findGroup(id, admin))?.members, id).to.have.length(1);
    await broker.reset();
    expect(await contents()).to.deep.equal(['orders:1']);
    const { text } = await controlOf(() => broker).ask<{ readonly text: string }>('GET', 'explain/reset');
    expect(text).to.match(/^The reset has interrupted the members of the group share and .* classic .* clear\(\)/);
    expect(await listMatchingQuotas({ clientId: 'shop' }, admin)).to.deep.equal([]);
    await send('orders', 'two');
    expect(await stored(broker)).to.deep.equal(['0 two']);
  });

  it('clears the records while a consumer runs, and moves a group without members', async () => {
    await using broker = await fixtureOn(address, { topics: { orders: 1 } });
    await commit('shipping', 0);
    const member = await join(client(address), 'billing', { topics: ['orders'] });
    try {
      await send('orders', 'one');
      await broker.clear();
      expect((await broker.explain({ topic: 'orders' })).text).to.match(/^orders is empty/);
      expect((await fetchGroupOffsets({ groupId: 'shipping' }, admin))[0]?.committedOffset).to.equal(1);
      await send('orders', 'two');
      expect((await broker.waitFor({ group: 'billing', lag: 0 })).members).to.have.length(1);
      expect(member.received.map(byValue)).to.deep.equal(['one', 'two']);
      expect(await stored(broker)).to.deep.equal(['1 two']);
    } finally {
      await member.stop();
    }
  });

  it('throws one kind of error for what needs Blumfeld, and then deletes nothing', async () => {
    const topics = { orders: 1, prices: { configs: { 'cleanup.policy': 'compact' } } };
    await using broker = await fixtureOn(address, { topics, control: true });
    await broker.clear();
    for (const topic of ['orders', 'prices']) await send(topic, 'one');
    const calls = [
      () => broker.clear(),
      () => broker.faults.on('Produce'),
      () => broker.time.advance('1h'),
      () => broker.snapshot('seeded'),
      () => broker.fork(),
      () => broker.requests(),
      () => broker.restart(),
      () => broker.waitFor({ request: 'Produce' }),
      () => broker.waitFor(() => broker.requests()),
    ];
    for (const call of calls)
      expect(await errorOf(call), String(call)).to.include({ name: 'NeedsBlumfeld', code: 'needs-blumfeld' });
    const answer = await fetch(`${broker.controlUrl}/api/requests`);
    expect([answer.status, await answer.text()].join()).to.match(/^501,.*"needs-blumfeld"/);
    broker.faults.clear();
    expect(await stored(broker)).to.deep.equal(['0 one']);
  });

  it('sets the settings that Kafka can change for the time of its turn, and names the others', async () => {
    const retention = async (): Promise<unknown> => {
      const owner = { type: ConfigResourceType.BROKER, name: String((await admin.listBrokerIds())[0]) };
      return (await describeConfigs(owner, admin, ['log.retention.ms'])).configs[0]?.value;
    };
    const broker = await fixtureOn(address, { settings: { 'log.retention.hours': 1, 'auto.create.topics.enable': true } });
    await broker.reset();
    const during = await retention();
    await broker.stop();
    expect([during, await retention()]).to.deep.equal(['3600000', null]);
    const { code, message } = await errorOf(fixtureOn(address, { settings: { 'num.partitions': 7 } }));
    expect(code).to.equal('needs-blumfeld');
    expect(message).to.include('another value of num.partitions (there: 1)');
  });

  it('has a schema registry whose ids outlive a reset', async () => {
    const folder = mkdtempSync(joinPath(tmpdir(), 'blumfeld-schemas-'));
    const file = joinPath(folder, 'order.avsc');
    writeFileSync(file, '"string"');
    const starting = fixtureOn(address, { topics: { orders: 1 }, schemas: { 'orders-value': file } });
    await using broker = await starting.finally(() => rmSync(folder, { recursive: true }));
    const subjects = `${broker.schemaRegistryUrl}/subjects`;
    const headers = { 'content-type': 'application/json' };
    const added = await fetch(`${subjects}/other/versions`, { method: 'POST', headers, body: '{"schema":"\\"int\\""}' });
    expect(await added.json()).to.include({ id: 2 });
    await broker.reset();
    expect(await (await fetch(subjects)).json()).to.deep.equal(['orders-value']);
    for (const value of ['\0\0\0\0\x01\x06one', '\0\0\0\0\x02\x06']) await send('orders', value);
    const messages = await broker.messages('orders', { decoded: true });
    expect(messages.map(({ decoded }) => decoded)).to.deep.equal([{ value: 'one' }, { value: 3 }]);
  });

  it('returns to the data with which the tests of a JUnit class begin', async () => {
    await using broker = await fixtureOn(address, { topics: { orders: 1 }, control: true });
    const { ask } = controlOf(() => broker);
    await ask('POST', 'topics', { name: 'payments', partitions: 2 });
    await send('orders', 'seed');
    await commit('billing', 1);
    await ask('PUT', 'snapshots/before-each');
    await send('orders', 'one');
    await commit('billing', 2);
    await ask('DELETE', 'topics/payments');
    await ask('POST', 'snapshots/before-each/restore');
    expect(await contents()).to.deep.equal(['orders:1', 'payments:2', 'group billing']);
    expect(await stored(broker)).to.deep.equal(['0 seed']);
    expect((await fetchGroupOffsets({ groupId: 'billing' }, admin))[0]?.committedOffset).to.equal(1);
  });

  it('takes turns with other fixtures', async () => {
    const test = async (topic: string): Promise<readonly string[]> => {
      await using broker = await fixtureOn(address, { topics: { [topic]: 1 } });
      await send(topic, 'one');
      return [...(await stored(broker, topic)), ...(await contents())];
    };
    expect(await Promise.all(['a', 'b'].map(test))).to.deep.equal([
      ['0 one', 'a:1'],
      ['0 one', 'b:1'],
    ]);
  });
});
