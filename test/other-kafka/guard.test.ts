/** Which clusters, variables and options a fixture accepts. Brokers of Blumfeld play the other Kafka. */
import { once } from 'node:events';
import { expect } from 'chai';
import { createAcl } from '../../src/admin/acls.ts';
import { resetOffsets } from '../../src/admin/group-changes.ts';
import { changeQuota, listQuotas } from '../../src/admin/quotas.ts';
import { createTopic } from '../../src/admin/topic-changes.ts';
import type { Broker, BrokerOptions } from '../../src/library/broker.ts';
import { Cluster } from '../../src/library/cluster.ts';
import type { KafkaClient } from '../../src/client/kafka-client.ts';
import { runCommand } from '../support/child-broker.ts';
import { client, join } from '../support/kafkajs.ts';
import { adminOf, errorOf, fixtureOn, startServer, withVariable } from '../support/other-kafka.ts';

const READS = ['ApiVersions', 'Metadata', 'ListGroups', 'DescribeAcls', 'DescribeClientQuotas'];
const WITH_ACLS = {
  'authorizer.class.name': 'org.apache.kafka.metadata.authorizer.StandardAuthorizer',
  'allow.everyone.if.no.acl.found': true,
};

async function hideOrders(admin: KafkaClient): Promise<void> {
  const acl = { resourceName: 'orders', principal: 'User:shop', host: '*' };
  await createAcl({ ...acl, resourceType: 'TOPIC', patternType: 'LITERAL', operation: 'ALL', permissionType: 'ALLOW' }, admin);
}

describe('the guard of BLUMFELD_KAFKA', () => {
  const running: Broker[] = [];
  const admins: KafkaClient[] = [];
  async function server(options?: BrokerOptions) {
    const broker = await startServer({ requests: true, ...options });
    const admin = adminOf(broker.bootstrapServers);
    running.push(broker);
    admins.push(admin);
    return { broker, admin, address: broker.bootstrapServers };
  }
  afterEach(async () => {
    for (const admin of admins.splice(0)) admin.close();
    for (const broker of running.splice(0)) await broker.stop();
  });

  /** Checks that the fixture has only read, in all clusters. */
  async function refusal(variable: string, options?: BrokerOptions): Promise<string> {
    const { message, name } = await errorOf(fixtureOn(variable, { topics: { fresh: 1 }, ...options }));
    expect(name).to.equal('SettingsError');
    for (const broker of running) {
      const requests = await broker.requests({ clientId: 'blumfeld-fixture' });
      expect(READS).to.include.members([...new Set(requests.map(({ api }) => api))]);
    }
    return message;
  }

  it('refuses a cluster with a topic, even if the name looks internal', async () => {
    const { address } = await server({ topics: { __orders: 1 } });
    expect(await refusal(address)).to.include('not a throwaway cluster: it has 1 topic (__orders)');
  });

  it('refuses a cluster with only a group', async () => {
    const { address } = await server({ settings: { 'auto.create.topics.enable': false } });
    const member = await join(client(address), 'billing', { topics: [] });
    try {
      expect(await refusal(address)).to.include('it has 1 group (billing)');
    } finally {
      await member.stop();
    }
  });

  it('refuses a cluster whose ACLs hide its topics', async () => {
    const { address, admin } = await server({ topics: { orders: 1 }, settings: WITH_ACLS });
    await hideOrders(admin);
    expect(await refusal(address)).to.include('it has ACLs, which may hide topics and groups');
  });

  it('refuses ACLs that were created after a run', async () => {
    const { address, admin } = await server({ settings: WITH_ACLS });
    await (await fixtureOn(address)).stop();
    await hideOrders(admin);
    expect((await errorOf(fixtureOn(address))).message).to.include('it has ACLs, which may hide topics and groups');
  });

  it('refuses addresses that lead to a second cluster, also with the same id', async () => {
    const full = await server({ topics: { orders: 1 } });
    const empty = await server();
    expect(await refusal(`${empty.address},${full.address}`)).to.include('leads to two clusters');
    const settings = { 'advertised.listeners': `PLAINTEXT://${full.address}` };
    const misleading = await server({ clusterId: full.broker.clusterId, settings });
    expect(await refusal(misleading.address)).to.include(`leads to ${full.address}, which is not a throwaway cluster`);
  });

  it('refuses what was written after a run, and does not accept the mark of another cluster', async () => {
    const { address, admin } = await server();
    await (await fixtureOn(address)).stop();
    await createTopic({ name: 'left' }, admin);
    await resetOffsets('billing', { topic: 'left', to: 'latest', validateOnly: false }, admin);
    expect((await errorOf(fixtureOn(address))).message).to.include('the topic left (empty) and the offsets of the group billing');

    const other = await server({ topics: { orders: 1 } });
    for (const { entity, values } of await listQuotas(admin)) await changeQuota({ entity, set: values }, other.admin);
    const { message } = await errorOf(fixtureOn(other.address));
    expect(message).to.include('not a throwaway cluster: it has 1 topic (orders)');
  });

  it('deletes nothing if another cluster appears at the address', async () => {
    const first = await server();
    const fixture = await fixtureOn(first.address);
    await first.broker.stop();
    const second = await server({ port: first.address.split(':')[1] ?? '', topics: { orders: 1 } });
    for (const call of [() => fixture.reset(), () => fixture.clear(), () => fixture.stop()])
      expect((await errorOf(call)).message).to.include('no longer leads to a cluster with the mark');
    expect(await second.broker.messages('orders')).to.deep.equal([]);
    expect(await listQuotas(second.admin)).to.deep.equal([]);
  });

  it('names a Kafka that does not run, and starts no broker in its place', async () => {
    const { address, broker } = await server();
    await broker.stop();
    const { message } = await errorOf(fixtureOn(address));
    expect(message).to.include(`BLUMFELD_KAFKA names no usable Kafka: No Kafka broker answers on ${address}`);
  });

  it('starts Blumfeld if the variable is blank', async () => {
    await using broker = await fixtureOn(' ');
    expect(broker.dataDirs).to.have.length(1);
  });

  it('does not affect blumfeld start', async () => {
    const { address, broker } = await server();
    const command = runCommand(['start', '--temporary', '--host', '127.0.0.1', '--port', '0', '--control', '0'], {
      BLUMFELD_KAFKA: address,
    });
    const [line] = (await once(command.process.stdout ?? command.process, 'data')) as [unknown];
    command.process.kill();
    await command.ended;
    expect(String(line)).to.match(/^blumfeld is ready on /);
    expect(await broker.requests()).to.deep.equal([]);
  });

  it('refuses the options that need Blumfeld before it connects', async () => {
    const { address, broker } = await server();
    const all: readonly BrokerOptions[] = [
      { dataDir: 'data' },
      { tls: 'auto' },
      { users: { alice: 'secret' } },
      { like: 'kafka:2.8' },
      { kafkaDefaults: true },
      { clock: 'virtual' },
      { port: 1 },
    ];
    for (const options of all) {
      const { code, message } = await errorOf(fixtureOn(address, options));
      expect([code, message]).to.satisfy(() => code === 'needs-blumfeld' && message.includes(Object.keys(options).join()));
    }
    expect((await errorOf(withVariable(address, () => Cluster.start()))).code).to.equal('needs-blumfeld');
    expect(await broker.requests()).to.deep.equal([]);
  });
});
