/** `blumfeld console` with a cluster that reveals only a part of its state. */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect } from 'chai';
import { Broker } from '../../src/library/broker.ts';
import { Cluster } from '../../src/library/cluster.ts';
import type { BrokerList } from '../../src/control/operations/brokers.ts';
import type { GroupDescription, GroupList } from '../../src/control/operations/groups.ts';
import type { TopicDescription, TopicList } from '../../src/control/operations/topics.ts';
import { type ConsoleCommand, startConsole, untilGroupsAreListed } from '../support/console-command.ts';
import { controlOf } from '../support/control.ts';

const idsOf = ({ groups }: GroupList): string[] => groups.map(({ groupId }) => groupId);

describe('blumfeld console with a user who has few rights', function () {
  this.timeout(60_000);
  let folder: string;
  let broker: Broker;
  let shown: ConsoleCommand;
  const own = controlOf(() => broker);
  const allow = (resourceType: string, resourceName: string, operation: string): Promise<unknown> =>
    own.ask('POST', 'acls', {
      resourceType,
      resourceName,
      patternType: 'LITERAL',
      principal: 'User:bob',
      host: '*',
      operation,
      permissionType: 'ALLOW',
    });

  beforeEach(async () => {
    folder = mkdtempSync(join(tmpdir(), 'blumfeld-console-'));
    const settings = { 'allow.everyone.if.no.acl.found': 'false', 'super.users': 'User:admin' };
    broker = await Broker.start({ port: 0, control: true, users: { bob: 'secret' }, settings, topics: { orders: 1 } });
    await own.ask('POST', 'topics/orders/messages', { value: 'first' });
    for (const group of ['billing', 'payroll'])
      await own.ask('POST', `group/offsets?group=${group}`, { to: 'earliest', topic: 'orders' });
    await allow('TOPIC', 'orders', 'READ');
    await allow('GROUP', 'billing', 'READ');
    const file = join(folder, 'client.properties');
    const login = 'org.apache.kafka.common.security.scram.ScramLoginModule required username="bob" password="secret";';
    writeFileSync(file, `security.protocol=SASL_PLAINTEXT\nsasl.mechanism=SCRAM-SHA-256\nsasl.jaas.config=${login}\n`);
    shown = await startConsole(broker.bootstrapServers, '--command-config', file, '--allow-changes');
  });

  afterEach(async () => {
    await shown?.stop();
    await broker?.stop();
    rmSync(folder, { recursive: true });
  });

  it('reports sizes and configs as unknown, and not as zero', async () => {
    const unknown = { records: 1, bytes: null, cleanupPolicy: '', retentionMs: null };
    expect((await shown.ask<TopicList>('GET', 'topics')).topics[0]).to.include(unknown);
    expect(await shown.ask<TopicDescription>('GET', 'topics/orders')).to.include(unknown);
    expect((await shown.ask<BrokerList>('GET', 'brokers')).brokers.map(({ bytes }) => bytes)).to.deep.equal([null]);
  });

  it('does not claim that a new setting deletes nothing if it cannot count the records', async () => {
    const count = (): Promise<string> => shown.refused('GET', 'expiring?name=orders&setting=retention.bytes&value=1');
    expect(await count()).to.match(/^409 the configs of topic orders cannot be read: /);
    await allow('TOPIC', 'orders', 'DESCRIBE_CONFIGS');
    expect(await count()).to.match(/^409 the configs of broker 1 cannot be read: /);
    await allow('CLUSTER', 'kafka-cluster', 'DESCRIBE_CONFIGS');
    expect(await count()).to.match(/^409 the leader of orders-0 does not report its size/);
  });

  it('lists the groups that the user may describe, and says how many others there are', async () => {
    expect(await shown.ask('GET', 'groups')).to.have.keys('groups');
    await allow('CLUSTER', 'kafka-cluster', 'DESCRIBE');
    const list = await shown.ask<GroupList>('GET', 'groups');
    expect(idsOf(list)).to.deep.equal(['billing']);
    expect(list.omitted).to.deep.equal(['1 group that the user of this connection may not describe']);
  });
});

describe('blumfeld console with a cluster that still lists a dead broker', function () {
  this.timeout(60_000);
  let cluster: Cluster;
  let shown: ConsoleCommand;

  before(async () => {
    cluster = await Cluster.start({ brokers: 3, topics: { orders: 1 }, settings: { 'broker.session.timeout.ms': '600000' } });
    shown = await startConsole(cluster.brokers[0]?.bootstrapServers ?? '', '--allow-changes');
    for (const [group, broker] of Object.entries({ billing: 1, payroll: 3 })) {
      await shown.ask('POST', `group/offsets?group=${group}`, { to: 'earliest', topic: 'orders' });
      await cluster.moveCoordinator({ group }, broker);
    }
    await cluster.moveLeader('orders', 0, 3);
    await untilGroupsAreListed(shown, 2);
    await cluster.brokers[2]?.kill();
  });

  after(async () => {
    await shown?.stop();
    // A controlled shutdown would wait for the end of the dead broker's session.
    for (const broker of cluster?.brokers ?? []) await broker.kill();
    await cluster?.stop();
  });

  it('describes the groups of the other brokers', async () => {
    expect(await shown.ask<GroupDescription>('GET', 'group?group=billing')).to.include({ coordinator: 1 });
  });

  it('lists the groups of the other brokers, and names the dead one', async () => {
    const list = await shown.ask<GroupList>('GET', 'groups');
    expect(idsOf(list)).to.deep.equal(['billing']);
    expect(list.omitted).to.have.lengthOf(1);
    expect(list.omitted?.[0]).to.match(/^The groups of broker 3: No Kafka broker answers on 127/);
  });

  it('says how many partitions of a topic it has not counted', async () => {
    const { topics } = await shown.ask<TopicList>('GET', 'topics');
    expect(topics.find(({ name }) => name === 'orders')).to.include({ leaderless: 0, uncounted: 1 });
  });

  it('does not claim that a new setting deletes nothing', async () => {
    expect(await shown.refused('GET', 'expiring?name=orders&setting=retention.ms&value=1')).to.match(/^503 No Kafka broker/);
  });
});

describe('blumfeld console with a cluster whose groups are all on a dead broker', function () {
  this.timeout(60_000);

  it('does not claim that a group is missing', async () => {
    const cluster = await Cluster.start({
      brokers: 3,
      topics: { orders: 1 },
      settings: { 'broker.session.timeout.ms': '600000' },
    });
    const shown = await startConsole(cluster.brokers[0]?.bootstrapServers ?? '', '--allow-changes');
    try {
      await shown.ask('POST', 'group/offsets?group=payroll', { to: 'earliest', topic: 'orders' });
      await cluster.moveCoordinator({ group: 'payroll' }, 3);
      await untilGroupsAreListed(shown, 1);
      await cluster.brokers[2]?.kill();
      expect(await shown.refused('GET', 'group?group=payroll')).to.match(/^503 No Kafka broker answers/);
    } finally {
      await shown.stop();
      for (const broker of cluster.brokers) await broker.kill();
      await cluster.stop();
    }
  });
});
