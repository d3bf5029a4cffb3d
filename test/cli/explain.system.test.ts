import { expect } from 'chai';
import { freePort } from '../../compat/free-port.ts';
import { Broker } from '../../src/library/broker.ts';
import { EXPLAIN_COMMAND } from '../../src/cli/explain.ts';
import { splitShellWords } from '../../src/basics/shell-words.ts';
import { buildOffsetResetCommand } from '../../src/inspect/explain/offset-actions.ts';
import { buildConnectionFlags } from '../../src/inspect/explain/tool-command.ts';
import { runCommand } from '../support/child-broker.ts';
import { controlOf } from '../support/control.ts';
import { client, join } from '../support/kafkajs.ts';

describe('blumfeld explain', () => {
  /** Returns the exit code and the output. */
  async function said(...args: readonly string[]): Promise<string> {
    const written: string[] = [];
    const out = process.stdout.write;
    const err = process.stderr.write;
    const take = (text: unknown): boolean => written.push(String(text)) > 0;
    Object.assign(process.stdout, { write: take });
    Object.assign(process.stderr, { write: take });
    try {
      return `${await EXPLAIN_COMMAND.main('explain', args)}: ${written.join('')}`;
    } finally {
      Object.assign(process.stdout, { write: out });
      Object.assign(process.stderr, { write: err });
    }
  }

  it('prints the explanation that the control interface returns', async () => {
    await using broker = await Broker.start({ port: 0, control: true, topics: { orders: 1 } });
    const control = ['--control', broker.controlUrl ?? ''];
    expect(await said('topic', 'orders', ...control)).to.match(/^0: orders is empty\.\n/);
    expect(await said('group', 'billing', ...control)).to.match(/^0: No consumer is in the group billing\.\n/);
    expect(await said('transaction', 'payments', ...control, '--json')).to.match(/^0: \{.*"causes":\[\{/);
  });

  it('sends the token to a broker with authentication', async () => {
    await using broker = await Broker.start({ port: 0, control: true, users: { alice: 'secret' }, topics: { orders: 1 } });
    const { controlUrl = '', controlToken = '' } = broker;
    expect(await said('topic', 'orders', '--control', controlUrl)).to.match(/^1: .* answers with status 401/);
    expect(await said('topic', 'orders', '--control', `${controlUrl}/?token=${controlToken}`)).to.match(
      /^0: orders is empty\.\n/,
    );
  });

  it("uses Kafka's protocol to explain problems in any Kafka cluster", async () => {
    await using broker = await Broker.start({ port: 0, topics: { orders: 1 } });
    const servers = ['--bootstrap-server', broker.bootstrapServers];
    const asked = `Asked ${broker.bootstrapServers}, cluster ${broker.clusterId}.`;
    expect(await said('topic', 'orders', ...servers))
      .to.match(/^0: orders is empty\.\n/)
      .and.to.include(asked);
    expect(await said('group', 'billing', ...servers)).to.match(/^0: No consumer is in the group billing\.\n/);
    expect(await said('transaction', 'payments', ...servers, '--json')).to.match(/^0: \{.*"causes":\[\{/);
  });

  it('finds an open transaction in any Kafka cluster, and the partitions that it blocks', async () => {
    await using broker = await Broker.start({ port: 0, topics: { orders: 2 } });
    const producer = client(broker.bootstrapServers).producer({ transactionalId: 'payments', maxInFlightRequests: 1 });
    await producer.connect();
    const transaction = await producer.transaction();
    await transaction.send({ topic: 'orders', messages: [0, 1].map((partition) => ({ value: 'held', partition })) });
    expect(await said('topic', 'orders', '--bootstrap-server', broker.bootstrapServers)).to.match(
      /^0: An open transaction holds back orders-0, orders-1\.\n {2}Seen: Transactional id payments began it at offset 0 of orders-0, 0 of orders-1, /,
    );
    await transaction.abort();
    await producer.disconnect();
  });

  for (const way of ['--bootstrap-server', '--control'] as const) {
    it(`prints a command that works as it is, with ${way}`, async () => {
      await using broker = await Broker.start({ port: 0, control: true, topics: { orders: 1 } });
      await broker.produce('orders', 'first');
      const admin = client(broker.bootstrapServers).admin();
      await admin.connect();
      await admin.setOffsets({ groupId: 'billing', topic: 'orders', partitions: [{ partition: 0, offset: '7' }] });

      const output = await said(
        'group',
        'billing',
        way,
        (way === '--control' ? broker.controlUrl : broker.bootstrapServers) ?? '',
      );
      const [command = ''] = /kafka-consumer-groups .*/.exec(output) ?? [];
      const { code, stderr } = await runCommand(splitShellWords(command)).ended;
      const partitions = (await admin.fetchOffsets({ groupId: 'billing', topics: ['orders'] }))[0]?.partitions ?? [];
      await admin.disconnect();
      expect([code, partitions[0]?.offset], output + stderr).to.deep.equal([0, '0']);
    });
  }

  it('names the input topic of a streams group as its tool does, and passes the login on', () => {
    const flags = buildConnectionFlags({ bootstrapServers: 'kafka:9093' }, 'my client.properties');
    expect(buildOffsetResetCommand({ groupId: 'counts', type: 'streams' }, 'orders', flags)).to.equal(
      "kafka-streams-groups --bootstrap-server kafka:9093 --command-config 'my client.properties' --group counts --input-topic orders --reset-offsets --to-earliest --execute",
    );
  });

  describe('in a cluster with ACLs', () => {
    let broker: Broker;
    const allow = async (principal: string, kind: 'GROUP' | 'TOPIC', resourceName: string, operation = 'READ'): Promise<void> => {
      const pattern = { resourceType: kind, resourceName, patternType: 'LITERAL', host: '*', permissionType: 'ALLOW' };
      await controlOf(() => broker).ask('POST', 'acls', { ...pattern, principal, operation });
    };
    const explained = (group: string): Promise<string> => said('group', group, '--bootstrap-server', broker.bootstrapServers);

    beforeEach(async () => {
      const authorizer = 'org.apache.kafka.metadata.authorizer.StandardAuthorizer';
      const settings = { 'authorizer.class.name': authorizer, 'super.users': 'User:ANONYMOUS' };
      broker = await Broker.start({ port: 0, control: true, settings, topics: { orders: 1 } });
      await controlOf(() => broker).ask('POST', 'group/offsets?group=billing', { to: 'earliest', topic: 'orders' });
    });
    afterEach(() => broker.stop());

    it('finds a group that no user may read', async () => {
      expect(await explained('billing')).to.match(/^0: The group makes no progress\.\n\nNo consumer is in the group billing\.\n/);
      await allow('User:alice', 'GROUP', 'other');
      expect(await explained('billing')).to.include("Replace User:NAME with the client's user: kafka-acls");
      expect(await explained('billing')).to.match(
        /^0: The group makes no progress\.\n\nNo user may read the group billing, so no consumer can join it\.\n/,
      );
    });

    it('finds a topic that the users of the group may not read', async () => {
      await allow('User:alice', 'GROUP', 'billing');
      expect(await explained('billing')).to.match(/^0: The group makes no progress\.\n\nNo consumer is in the group billing\.\n/);
      await allow('User:bob', 'TOPIC', 'orders');
      expect(await explained('billing')).to.match(
        /\n\nUser:alice may read the group billing, but not its topic orders\.\n.*\n.*--allow-principal User:alice --operation Read --topic orders/,
      );
      await allow('User:alice', 'TOPIC', 'orders', 'ALL');
      expect(await explained('billing')).to.match(/^0: The group makes no progress\.\n\nNo consumer is in the group billing\.\n/);
    });
  });

  it('prints one line for a healthy group', async () => {
    await using broker = await Broker.start({ port: 0, control: true, topics: { orders: 1 } });
    await controlOf(() => broker).ask('POST', 'topics/orders/messages', { value: 'one' });
    const member = await join(client(broker.bootstrapServers), 'billing', { topics: ['orders'] });
    await broker.waitFor({ group: 'billing', lag: 0 });
    const answer = await said('group', 'billing', '--control', broker.controlUrl ?? '');
    await member.stop();
    expect(answer).to.equal(`0: The group has read all of orders-0. Asked ${broker.controlUrl}.\n`);
  });

  it('does not say that a group has read everything if its offset is beyond the end', async () => {
    await using broker = await Broker.start({ port: 0, control: true, topics: { orders: 1 } });
    await controlOf(() => broker).ask('POST', 'topics/orders/messages', { value: 'one' });
    const admin = client(broker.bootstrapServers).admin();
    await admin.setOffsets({ groupId: 'billing', topic: 'orders', partitions: [{ partition: 0, offset: '50' }] });
    await admin.disconnect();

    const answer = await said('group', 'billing', '--bootstrap-server', broker.bootstrapServers);
    expect(answer).to.match(/^0: The group's offset is beyond the end of orders-0/);
  });

  it('escapes control characters in names, which could move the cursor of a terminal', async () => {
    await using broker = await Broker.start({ port: 0 });
    const answer = await said('group', 'a\u001b[2J', '--bootstrap-server', broker.bootstrapServers);
    expect(answer).to.include('a\\x1b[2J').and.not.to.include('\u001b');
  });

  it('reports an advertised address that clients cannot reach', async () => {
    const port = await freePort();
    const settings = { 'advertised.listeners': `PLAINTEXT://127.0.0.1:${port}` };
    await using broker = await Broker.start({ port: 0, settings });
    expect(await said('group', 'billing', '--bootstrap-server', broker.bootstrapServers)).to.match(
      new RegExp(`^0: Clients cannot reach the advertised address 127.0.0.1:${port}\\.\n`),
    );
  });

  it('rejects the control interface of another cluster', async () => {
    await using broker = await Broker.start({ port: 0, control: true, topics: { orders: 1 } });
    await using other = await Broker.start({ port: 0 });
    const asking = (servers: string) =>
      said('topic', 'orders', '--bootstrap-server', servers, '--control', broker.controlUrl ?? '');
    expect(await asking(broker.bootstrapServers)).to.match(/^0: orders is empty\.\n/);
    expect(await asking(other.bootstrapServers)).to.match(/^1: --control .* belongs to cluster .*; leave --control out/);
  });

  it('reports invalid arguments', async () => {
    expect(await said('billing')).to.match(/^1: blumfeld explain takes group, topic or transaction, and a name/);
    expect(await said('group', 'billing', '--control', 'nowhere..invalid')).to.match(
      /^1: --control nowhere\.\.invalid is not a URL/,
    );
  });
});
