/**
 * Data directories of earlier releases whose brokers were killed while they ran. Every later release has to open them without
 * losing data.
 *
 * Each archive in `test/fixtures` contains twenty orders in two partitions, a committed and an aborted transaction, a compacted
 * topic, and the offsets of a group. From b212504 on, it also contains a snapshot of the laboratory. From 98233ab on, it also
 * contains schemas of each format. The subject `later-value` was registered after the snapshot. `voters-95400d4` has the same
 * data on three brokers, with three controllers that have elected a second leader.
 */
import { execFileSync } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect } from 'chai';
import { Kafka, logLevel } from 'kafkajs';
import { Broker } from '../../src/library/broker.ts';
import { Cluster } from '../../src/library/cluster.ts';

const ARCHIVES_WITH_SCHEMAS = [
  'released-98233ab',
  'released-95400d4',
  'released-1.0.0',
  'released-1.1.0',
  'released-1.2.0',
  'released-1.3.0',
  'released-1.4.0',
  'released-1.5.0',
  'released-1.6.0',
  'released-2.0.0',
  'released-3.0.0',
];

describe('A data directory of an earlier release', () => {
  const folder = mkdtempSync(join(tmpdir(), 'blumfeld-released-'));
  after(() => rmSync(folder, { recursive: true, force: true }));

  function unpacked(archive: string): string {
    const home = mkdtempSync(join(folder, archive));
    execFileSync('tar', ['xzf', `test/fixtures/${archive}.tar.gz`, '-C', home]);
    return home;
  }

  /** Returns the committed records and the metadata that clients see. */
  async function told(broker: Broker | Cluster, groupId: string) {
    const kafka = new Kafka({ brokers: broker.bootstrapServers.split(','), logLevel: logLevel.NOTHING });
    const admin = kafka.admin();
    const consumer = kafka.consumer({ groupId, maxWaitTimeInMs: 100 });
    await Promise.all([admin.connect(), consumer.connect()]);
    await consumer.subscribe({ topics: ['orders', 'latest'], fromBeginning: true });
    const records: string[] = [];
    await new Promise<void>((resolve, reject) => {
      const eachMessage = ({ message }: { message: { key: Buffer | null; value: Buffer | null } }): Promise<void> => {
        records.push(`${String(message.key)}: ${String(message.value)}`);
        if (records.length === 23) resolve();
        return Promise.resolve();
      };
      consumer.run({ eachMessage }).catch(reject);
    });
    const offsets = await admin.fetchOffsets({ groupId: 'readers', topics: ['orders'] });
    await Promise.all([admin.disconnect(), consumer.disconnect()]);
    return { records: records.toSorted(), offset: offsets[0]?.partitions.find(({ partition }) => partition === 0)?.offset };
  }

  const orders = Array.from({ length: 20 }, (_unused, i) => `k${i}: order ${i}`);
  const wanted = { records: [...orders, 'a: one', 'a: two', 'paid: yes'].toSorted(), offset: '7' };

  for (const [archive, path] of [
    ['released', '.'],
    ['released-abf5448', 'data'],
    ['released-b212504', 'data'],
    ['released-98233ab', 'data'],
    ['released-95400d4', 'data'],
    ['released-1.0.0', 'data'],
    ['released-1.1.0', 'data'],
    ['released-1.2.0', 'data'],
    ['released-1.3.0', 'data'],
    ['released-1.4.0', 'data'],
    ['released-1.5.0', 'data'],
    ['released-1.6.0', 'data'],
    ['released-2.0.0', 'data'],
    ['released-3.0.0', 'data'],
  ] as const) {
    it(`can be opened without data loss, and again after a clean shutdown: ${archive}`, async () => {
      const dataDir = join(unpacked(archive), path);
      for (let start = 0; start < 2; start++) {
        const broker = await Broker.start({ port: 0, dataDir, logLevel: 'error' });
        expect(broker.services.image.configsOf(2, 'latest').get('cleanup.policy')).to.equal('compact');
        expect(await told(broker, `start ${start}`)).to.deep.equal(wanted);
        await broker.stop();
      }
    });
  }

  for (const archive of ['released-b212504', ...ARCHIVES_WITH_SCHEMAS])
    it(`still has its snapshots: ${archive}`, async () => {
      const dataDir = join(unpacked(archive), 'data');
      const broker = await Broker.start({ port: 0, dataDir, topics: { later: 1 }, logLevel: 'error' });
      await broker.restore('seeded');
      expect([...broker.services.image.topicsByName.keys()])
        .to.include('orders')
        .and.not.include('later');
      expect(await told(broker, 'snapshot')).to.deep.equal(wanted);
      await broker.stop();
    });

  for (const archive of ARCHIVES_WITH_SCHEMAS)
    it(`still has its schemas, also in the snapshot: ${archive}`, async () => {
      const dataDir = join(unpacked(archive), 'data');
      await using broker = await Broker.start({ port: 0, dataDir, schemaRegistry: true, logLevel: 'error' });
      await expectSchemas(broker);
    });

  it('has all data of three voters, also after the loss of their leader and in the snapshot', async () => {
    const dataDir = join(unpacked('voters-95400d4'), 'data');
    await using cluster = await Cluster.start({ brokers: 3, controllers: 3, dataDir, schemaRegistry: true, logLevel: 'error' });
    expect(await told(cluster, 'start')).to.deep.equal(wanted);
    const leader = await cluster.activeController();
    await leader.kill();
    expect((await cluster.activeController()).id).not.to.equal(leader.id);
    expect(await told(cluster, 'successor')).to.deep.equal(wanted);
    await leader.restart();
    await expectSchemas(cluster);
    expect(await told(cluster, 'snapshot')).to.deep.equal(wanted);
  });

  it('starts with all records if a move of a batch above segment.bytes has ended each start of 54b4bcad', async () => {
    const home = unpacked('failed-move-54b4bcad');
    const errors: string[] = [];
    const ignore = (): void => undefined;
    await using broker = await Broker.start({
      port: 0,
      settings: { 'log.dirs': `${join(home, 'a')},${join(home, 'b')}` },
      log: { error: (message) => void errors.push(message), warn: ignore, info: ignore, debug: ignore },
    });
    await broker.services.partitions.movesSettled();

    const messages = await broker.messages('large');
    expect(messages.map(({ value }) => value?.length)).to.deep.equal([1, 1_100_000, 1]);
    expect(errors.join()).to.contain('the batch at offset 1 of');
  });

  async function expectSchemas(broker: Broker | Cluster): Promise<void> {
    const get = async (path: string): Promise<unknown> => (await fetch(`${broker.schemaRegistryUrl}${path}`)).json();
    const schemas = async (): Promise<unknown[]> =>
      ((await get('/schemas')) as Record<string, unknown>[]).map((one) =>
        ['subject', 'version', 'id', 'schemaType', 'schema'].map((name) => one[name]),
      );
    const id = { name: 'id', type: 'int' };
    const order = (...fields: object[]): string => JSON.stringify({ type: 'record', name: 'Order', fields });
    const seeded = [
      ['latest-value', 1, 4, 'JSON', '{"type":"string"}'],
      ['orders-value', 1, 1, 'AVRO', order(id)],
      ['orders-value', 2, 2, 'AVRO', order(id, { name: 'note', type: 'string', default: '' })],
      ['payments-value', 1, 3, 'PROTOBUF', 'syntax = "proto3";\n\nmessage Payment {\n  int32 cents = 1;\n}\n'],
    ];
    expect(await schemas()).to.deep.equal([['later-value', 1, 5, 'AVRO', '"long"'], ...seeded]);
    expect(await get('/config/orders-value')).to.include({ compatibilityLevel: 'FULL' });
    await broker.restore('seeded');
    expect(await schemas()).to.deep.equal(seeded);
    expect(await get('/config/orders-value')).to.include({ compatibilityLevel: 'FULL' });
  }
});
