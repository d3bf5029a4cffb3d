import { expect } from 'chai';
import type { Kafka } from 'kafkajs';
import { Cluster } from '../../src/library/cluster.ts';
import { createLocalControlledBroker, runOnAllBrokers } from '../../src/control/controlled-broker.ts';
import type { BrokerList } from '../../src/control/operations/brokers.ts';
import type { GroupDescription, GroupList } from '../../src/control/operations/groups.ts';
import type { SettingsList } from '../../src/control/operations/settings.ts';
import type { TopicDescription, TopicList } from '../../src/control/operations/topics.ts';
import type { OpenTransactions } from '../../src/control/operations/transactions.ts';
import { createOperationRouter } from '../../src/control/routing.ts';
import { CONTROL_OPERATIONS } from '../../src/control/table.ts';
import { controlOf } from '../support/control.ts';
import { client, eventually } from '../support/kafkajs.ts';
import { SmallCluster } from '../support/small-cluster.ts';

describe('operations on a cluster', () => {
  let cluster: SmallCluster;
  let kafka: Kafka;

  const ask = async <T>(
    method: string,
    path: string,
    given: Readonly<Record<string, string>> = {},
    body?: unknown,
  ): Promise<T> => {
    const { route: operation, parameters } = createOperationRouter(CONTROL_OPERATIONS)(method, `/api/${path}`.split('/'));
    const actors = [...cluster.brokers].map(([id, broker]) => createLocalControlledBroker(id, () => broker.laboratory));
    const input = { parameters: { ...parameters, ...given }, body, signal: new AbortController().signal, accept: undefined };
    return (await runOnAllBrokers(actors, operation, input)) as T;
  };

  async function createWithRecords(topic: string): Promise<void> {
    await ask('POST', 'topics', {}, { name: topic, partitions: 6, replicationFactor: 2 });
    const producer = kafka.producer();
    await producer.connect();
    await producer.send({ topic, messages: [0, 1, 2, 3, 4, 5].map((partition) => ({ partition, value: 'order' })) });
    await producer.disconnect();
  }

  before(async () => {
    cluster = await SmallCluster.start(3);
    kafka = client(...[...cluster.brokers.values()].map(({ bootstrapServers }) => bootstrapServers));
    await createWithRecords('orders');
  });
  after(() => cluster.stop());

  it('count each record once, at the leader of its partition', async () => {
    const { topics } = await ask<TopicList>('GET', 'topics');
    const orders = topics.filter(({ name }) => name === 'orders');
    expect(orders.map(({ records, partitions, replicationFactor }) => [records, partitions, replicationFactor])).to.deep.equal([
      [6, 6, 2],
    ]);
    const { partitions, uncounted } = await ask<TopicDescription>('GET', 'topics/orders');
    expect([orders[0]?.uncounted, uncounted]).to.deep.equal([undefined, undefined]);
    expect(partitions.map(({ partition, endOffset }) => [partition, endOffset])).to.deep.equal(
      [0, 1, 2, 3, 4, 5].map((index) => [index, 1]),
    );
  });

  it('name the producer of an open transaction, whichever brokers lead its partitions', async () => {
    await ask('POST', 'topics', {}, { name: 'payments', partitions: 6, replicationFactor: 2 });
    const producer = kafka.producer({ transactionalId: 'payments', idempotent: true, maxInFlightRequests: 1 });
    await producer.connect();
    const transaction = await producer.transaction();
    await transaction.send({
      topic: 'payments',
      messages: [0, 1, 2, 3, 4, 5].map((partition) => ({ partition, value: 'held' })),
    });
    const { transactions } = await ask<OpenTransactions>('GET', 'topics/payments/transactions');
    expect(transactions.map(({ transactionalId, partitions }) => [transactionalId, partitions.length])).to.deep.equal([
      ['payments', 6],
    ]);
    await transaction.abort();
    await producer.disconnect();
    await ask('DELETE', 'topics/payments');
  });

  it("combine the offsets of a group's coordinator with the end offsets of the leaders", async () => {
    const of = { group: 'billing' };
    await ask('POST', 'group/offsets', of, { to: 'earliest', topic: 'orders' });
    const { groups } = await ask<GroupList>('GET', 'groups');
    expect(groups.map(({ groupId, lag }) => [groupId, lag])).to.deep.equal([['billing', 6]]);
    const { offsets } = await ask<GroupDescription>('GET', 'group', of);
    expect(offsets.map(({ lag }) => lag)).to.deep.equal([1, 1, 1, 1, 1, 1]);
  });

  it('delete records at every leader', async () => {
    await createWithRecords('refunds');
    const offsets = [0, 1, 2, 3, 4, 5].map((partition) => ({ partition, offset: -1 }));
    await ask('POST', 'topics/refunds/delete-records', {}, { offsets });
    const { topics } = await ask<TopicList>('GET', 'topics');
    expect(topics.find(({ name }) => name === 'refunds')?.records).to.equal(0);
  });

  it('change the configs of a broker at that broker', async () => {
    const of = { kind: 'brokers', name: '3' };
    await ask('PUT', 'settings', of, { set: { 'log.cleaner.threads': '2' } });
    // The controller responds before broker 3 has applied the change.
    const threads = await eventually(
      async () => (await ask<SettingsList>('GET', 'settings', of)).settings.find(({ name }) => name === 'log.cleaner.threads'),
      (setting) => setting?.source !== 'DEFAULT_CONFIG',
    );
    expect([threads?.value, threads?.source]).to.deep.equal(['2', 'DYNAMIC_BROKER_CONFIG']);
  });

  it("report the size of each broker's replicas", async () => {
    const { brokers } = await ask<BrokerList>('GET', 'brokers');
    expect(brokers.map(({ nodeId, bytes }) => [nodeId, typeof bytes])).to.deep.equal([1, 2, 3].map((id) => [id, 'number']));
  });
});

describe('the control interface of a cluster with an authorizer', () => {
  const silent = { error: () => undefined, warn: () => undefined, info: () => undefined, debug: () => undefined };
  const settings = {
    'authorizer.class.name': 'org.apache.kafka.metadata.authorizer.StandardAuthorizer',
    'super.users': 'User:admin',
  };
  const users = { admin: 'secret' };
  const acl = {
    resourceType: 'TOPIC',
    resourceName: 'made',
    patternType: 'LITERAL',
    principal: 'User:alice',
    host: '*',
    operation: 'WRITE',
    permissionType: 'ALLOW',
  };

  it('changes the cluster if the token is correct', async () => {
    await using cluster = await Cluster.start({ brokers: 2, control: true, users, settings, log: silent });
    const { ask } = controlOf(() => cluster);
    await ask('POST', 'topics', { name: 'made', partitions: 1 });
    await ask('PUT', 'settings?kind=topics&name=made', { set: { 'retention.ms': '1000' } });
    await ask('PUT', 'settings?kind=brokers&name=2', { set: { 'log.cleaner.threads': '2' } });
    await ask('PUT', 'users', { name: 'alice', password: 'wonder land' });
    await ask('PUT', 'quotas', { entity: { user: 'alice' }, set: { producer_byte_rate: 1000 } });
    await ask('POST', 'acls', acl);
    const { image } = cluster.controller.services;
    expect([...image.topicsByName.keys()]).to.deep.equal(['made']);
    expect([image.acls.size, image.clientQuotas.size]).to.deep.equal([1, 1]);
    await ask('DELETE', 'topics/made');
    expect(image.topicsByName.size).to.equal(0);
  });

  it('rejects changes if the token is wrong', async () => {
    await using cluster = await Cluster.start({ brokers: 1, control: true, users, settings, log: silent });
    const { refused } = controlOf(() => ({ controlUrl: cluster.controlUrl, controlToken: 'a guess' }));
    expect(await refused('POST', 'topics', { name: 'made' })).to.match(/^401 this request needs the token/);
    expect(cluster.controller.services.image.topicsByName.size).to.equal(0);
  });
});
