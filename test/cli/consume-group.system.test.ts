/** `consume --group` and `kafka-console-consumer --group`, with transactions, other clients, and brokers that stop. */
import { once } from 'node:events';
import { expect } from 'chai';
import kafkajs from 'kafkajs';
import { Broker } from '../../src/library/broker.ts';
import { type ClientCommand, runClient, startClient } from '../support/client-command.ts';
import { client } from '../support/kafkajs.ts';
import { SmallCluster } from '../support/small-cluster.ts';

const SETTINGS = {
  'offsets.topic.num.partitions': '1',
  'transaction.state.log.num.partitions': '1',
  'group.initial.rebalance.delay.ms': '0',
};

/** Resolves when the command has printed this line. Rejects if it ends before. */
function printed({ process: child, done }: ClientCommand, line: string): Promise<void> {
  return new Promise((resolve, reject) => {
    child.stdout?.on('data', (chunk: Buffer) => void (chunk.toString().split('\n').includes(line) && resolve()));
    void done.then(({ code, stderr }) => reject(new Error(`exit code ${code}: ${stderr}`)));
  });
}

describe('a command that joins a group', function () {
  this.timeout(60_000);
  let broker: Broker;

  before(async () => {
    broker = await Broker.start({ port: 0, settings: SETTINGS, topics: { aborts: 1, shared: 1, long: 1, sizes: 1 } });
  });

  after(() => broker.stop());

  const tool = (topic: string, group: string, ...more: string[]): string[] => [
    ...`kafka-console-consumer --bootstrap-server ${broker.bootstrapServers} --topic ${topic} --group ${group}`.split(' '),
    '--from-beginning',
    ...more,
  ];

  it('leaves out aborted records, and commits the offset after the last marker', async () => {
    const producer = client(broker.bootstrapServers).producer({ transactionalId: 'a', idempotent: true, maxInFlightRequests: 1 });
    await producer.connect();
    for (const end of ['abort', 'abort', 'commit', 'abort'] as const) {
      const transaction = await producer.transaction();
      await transaction.send({ topic: 'aborts', messages: [{ value: end }] });
      await transaction[end]();
    }
    await producer.disconnect();
    const commands = {
      own: ['consume', 'aborts', '--group', 'own'],
      tool: tool('aborts', 'tool', '--isolation-level', 'read_committed'),
    };
    for (const [group, args] of Object.entries(commands)) {
      const { process: child, done } = startClient(broker.bootstrapServers, args);
      await broker.waitFor({ group, lag: 0 }, { timeoutMs: 20_000 }).finally(() => child.kill('SIGINT'));
      expect((await done).stdout.toString(), group).to.equal('commit\n');
    }
  });

  for (const name of ['range', 'roundrobin', 'sticky', 'cooperative-sticky']) {
    it(`accepts a member that has only the assignor ${name}`, async () => {
      await runClient(broker.bootstrapServers, ['produce', 'shared', name]);
      const command = startClient(
        broker.bootstrapServers,
        tool('shared', name, '--command-property', 'heartbeat.interval.ms=50'),
      );
      await printed(command, name);
      const metadata = kafkajs.AssignerProtocol.MemberMetadata.encode({
        version: 0,
        topics: ['shared'],
        userData: Buffer.alloc(0),
      });
      const assigner = () => ({ name, version: 0, assign: () => Promise.resolve([]), protocol: () => ({ name, metadata }) });
      const other = client(broker.bootstrapServers).consumer({
        groupId: name,
        partitionAssigners: [assigner],
        maxWaitTimeInMs: 50,
      });
      try {
        const joined = new Promise((resolve, reject) => {
          other.on(other.events.GROUP_JOIN, ({ payload }) => resolve(payload.groupProtocol));
          other.on(other.events.CRASH, ({ payload }) => reject(payload.error));
        });
        await other.subscribe({ topic: 'shared' });
        expect((await Promise.all([joined, other.run({ eachMessage: () => Promise.resolve() })]))[0]).to.equal(name);
      } finally {
        command.process.kill('SIGINT');
        await Promise.all([command.done, other.disconnect()]);
      }
    });
  }

  it('commits the records before one that it cannot print', async () => {
    await runClient(broker.bootstrapServers, ['produce', 'sizes', '1234', 'too long']);
    const args = tool('sizes', 'sizes', '--value-deserializer', 'org.apache.kafka.common.serialization.IntegerDeserializer');
    const { code, stdout } = await runClient('', [...args, '--timeout-ms', '600000']);
    expect([code, stdout.toString()]).to.deep.equal([1, '825373492\n']);
    const rest = await runClient(broker.bootstrapServers, ['consume', 'sizes', '--group', 'sizes', '--max', '1']);
    expect(rest.stdout.toString()).to.equal('too long\n');
  });

  it('leaves the group at a signal while its output is blocked', async () => {
    await runClient(broker.bootstrapServers, ['produce', 'long'], `${'x'.repeat(999)}\n`.repeat(2000));
    const { process: child, done } = startClient(broker.bootstrapServers, ['consume', 'long', '--group', 'blocked']);
    await once(child.stdout ?? child, 'data');
    child.stdout?.pause();
    child.kill('SIGINT');
    await broker.waitFor({ group: 'blocked', state: 'Empty' }, { timeoutMs: 30_000 }).finally(() => child.stdout?.resume());
    expect((await done).code).to.equal(0);
  });

  it('continues when its coordinator and leader shut down', async () => {
    const cluster = await SmallCluster.start(3, {
      ...SETTINGS,
      'default.replication.factor': '3',
      'offsets.topic.replication.factor': '3',
    });
    const servers = [...cluster.brokers.values()].map(({ bootstrapServers }) => bootstrapServers).join();
    try {
      await runClient(servers, ['produce', 'moves', 'before']);
      const command = startClient(servers, ['consume', 'moves', '--group', 'g', '--max', '2']);
      await printed(command, 'before');
      const leaders = ['__consumer_offsets', 'moves'].map(
        (topic) => cluster.controller.services.image.partition(topic, 0)?.leader,
      );
      for (const id of new Set(leaders)) await cluster.brokers.get(id ?? -1)?.stop();
      await runClient(servers, ['produce', 'moves', 'after', 'last']);
      const { code, stdout, stderr } = await command.done;
      expect([code, stdout.toString()], stderr).to.deep.equal([0, 'before\nafter\n']);
      expect((await runClient(servers, ['consume', 'moves', '--group', 'g', '--max', '1'])).stdout.toString()).to.equal('last\n');
    } finally {
      await cluster.stop();
    }
  });

  for (const like of ['kafka:2.1', 'kafka:2.3', 'kafka:2.8', 'kafka:3.1']) {
    it(`works with a cluster like ${like}`, async () => {
      await using older = await Broker.start({ port: 0, like, settings: SETTINGS });
      await runClient(older.bootstrapServers, ['produce', 'old', '1', '2']);
      for (const value of ['1\n', '2\n']) {
        const read = await runClient(older.bootstrapServers, ['consume', 'old', '--group', 'g', '--max', '1']);
        expect([read.code, read.stdout.toString(), read.stderr]).to.deep.equal([0, value, '']);
      }
    });
  }
});
