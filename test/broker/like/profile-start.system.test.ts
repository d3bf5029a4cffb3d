/** Brokers and clusters in this process that start with a profile. */
import { rmSync } from 'node:fs';
import { expect } from 'chai';
import { Kafka, logLevel } from 'kafkajs';
import { createAcl, deleteMatchingAcls } from '../../../src/admin/acls.ts';
import { changeQuota } from '../../../src/admin/quotas.ts';
import { createTopic } from '../../../src/admin/topic-changes.ts';
import { Broker, type BrokerOptions } from '../../../src/library/broker.ts';
import { Cluster } from '../../../src/library/cluster.ts';
import { PRODUCTION, profileWriter, SHOWN, shownBy, withClient } from '../../support/profiles.ts';
import { ConfigResourceType } from '../../../src/wire/config-resource.ts';
import { buildBatch } from '../../../src/wire/record-batch-builder.ts';
import { address, PlainClient } from '../../support/plain-client.ts';

async function produce({ bootstrapServers }: Broker, topic: string, acks = -1): Promise<string> {
  const producer = new Kafka({ brokers: [bootstrapServers], logLevel: logLevel.NOTHING, retry: { retries: 0 } }).producer();
  await producer.connect();
  const outcome = await producer.send({ topic, acks, messages: [{ value: 'one' }] }).then(() => 'stored', String);
  await producer.disconnect();
  return outcome;
}

async function changeEverything(broker: Broker | Cluster): Promise<void> {
  await fetch(`${broker.schemaRegistryUrl}/subjects/order`, { method: 'DELETE' });
  await withClient(broker, async (kafka) => {
    await deleteMatchingAcls([{}], kafka);
    const resource = { resourceType: 'TOPIC', resourceName: '*', patternType: 'LITERAL' } as const;
    await createAcl({ ...resource, principal: 'User:other', host: '*', operation: 'ALL', permissionType: 'ALLOW' }, kafka);
    await changeQuota({ entity: { user: 'billing' }, set: { producer_byte_rate: 5 } }, kafka);
    await kafka.sendToController('createPartitions', {
      topics: [{ name: 'orders', count: 4, assignments: null }],
      timeoutMs: 60_000,
      validateOnly: false,
    });
  });
}

describe('a start with a profile', () => {
  const fileOf = profileWriter();
  const warnings: string[] = [];
  const ignore = (): void => undefined;
  const log = { error: ignore, info: ignore, debug: ignore, warn: (line: string) => void warnings.push(line) };
  const start = (profile: object, options?: BrokerOptions) => Broker.start({ port: 0, like: fileOf(profile), log, ...options });
  const said = (part: string): string[] => warnings.filter((line) => line.includes(part));
  beforeEach(() => void warnings.splice(0));

  it('applies all parts, says the gaps once, and returns to the profile without its file', async () => {
    await using broker = await start(PRODUCTION);
    rmSync(fileOf({}));
    expect(await shownBy(broker)).to.deep.equal(SHOWN);
    await changeEverything(broker);
    await broker.reset();
    expect(await shownBy(broker)).to.deep.equal(SHOWN);
    await broker.restart();
    await using fork = await broker.fork();
    expect(['policies: they are', 'keeps at most 1 replica', 'differs'].map((part) => said(part).length)).to.deep.equal([
      1, 1, 0,
    ]);
    await fork.reset();
    expect(await shownBy(fork)).to.deep.equal(SHOWN);
  });

  it('keeps only the topics in a reset that no test has touched', async () => {
    const topics = { idle: 2, written: 2, configured: 2 };
    await using broker = await start({ topics });
    const ids = () => Object.keys(topics).map((name) => broker.services.image.topicsByName.get(name)?.id);
    const before = ids();
    await produce(broker, 'written');
    const resources = [
      { resourceType: ConfigResourceType.TOPIC, resourceName: 'configured', configs: [{ name: 'retention.ms', value: '1' }] },
    ];
    await withClient(broker, (kafka) => kafka.sendToAnyBroker('alterConfigs', { resources, validateOnly: false }));
    await broker.reset();
    expect(ids().map((id) => id && before.includes(id))).to.deep.equal([true, false, false]);
  });

  it('yields to options, to a setting in another unit, and to a virtual clock', async () => {
    await using broker = await start(PRODUCTION, {
      topics: { orders: 1 },
      settings: { 'log.retention.hours': 1 },
      clock: 'virtual',
    });
    expect(await shownBy(broker)).to.deep.equal({
      ...SHOWN,
      replicas: [1],
      configs: SHOWN.configs.with(2, 'retention.ms=3600000'),
    });
    expect(broker.settings.int('group.initial.rebalance.delay.ms')).to.equal(0);
  });

  it('creates what existing data lacks, and names what differs until a reset', async () => {
    const dataDir = `${fileOf({})}.data`;
    {
      await using first = await start(
        { ...PRODUCTION, topics: { orders: 3 } },
        { dataDir, settings: { 'min.insync.replicas': 1 } },
      );
      await changeEverything(first);
    }
    await using broker = await start({ ...PRODUCTION, features: { 'share.version': 1 } }, { dataDir });
    const parts = [
      '4 partitions, not 3',
      'not 1000',
      'User:other',
      'rate=5, not 1024',
      'of order is deleted',
      'share.version',
      'min.insync.replicas=1',
    ];
    for (const part of parts) expect(said('differs').join()).to.include(part);
    expect((await shownBy(broker)).acls).to.have.members(['User:billing READ', 'User:other ALL']);
    await broker.reset();
    expect(await shownBy(broker)).to.deep.equal(SHOWN);
  });

  for (const [release, tooMany, ofOneReplica] of [
    ['kafka:4.1', 'only 3 broker(s) are registered', 'stored'],
    ['kafka:2.8', 'larger than available brokers: 3', 'fewer in-sync replicas'],
  ] as const)
    it(`answers like three healthy brokers of ${release}`, async () => {
      await using broker = await start({ ...PRODUCTION, release });
      await withClient(broker, async (kafka) => {
        await createTopic({ name: 'default' }, kafka);
        for (const replicationFactor of [1, 2]) await createTopic({ name: `of-${replicationFactor}`, replicationFactor }, kafka);
        const { topics } = await kafka.sendToController('createTopics', {
          topics: [{ name: 'four', numPartitions: 1, replicationFactor: 4, assignments: [], configs: [] }],
        });
        expect(topics[0]?.errorMessage).to.include(tooMany);
      });
      for (const topic of ['orders', 'default', 'of-2']) expect(await produce(broker, topic), topic).to.equal('stored');
      expect(await produce(broker, 'of-1')).to.include(ofOneReplica);
      expect(await produce(broker, 'of-1', 1)).to.equal('stored');
      expect(JSON.stringify(await broker.explain({ topic: 'missing' }))).to.not.include('replication.factor');
    });

  it('stores schemas above the limit for batches, and names a config without effect', async () => {
    const topics = { old: { configs: { 'message.format.version': '0.10.2' } } };
    await using broker = await start({ ...PRODUCTION, release: 'kafka:2.8', topics, settings: { 'message.max.bytes': 200 } });
    await broker.reset();
    expect(await (await broker.ownRegistry())?.getVersion('order', 4, new AbortController().signal)).to.include({ id: 70 });
    expect(said('topics.old.configs.message.format.version: it has no effect')).to.have.length(1);
  });

  it('lists once the topics that only the options have', async () => {
    await using broker = await start({ topics: { orders: 1 } }, { topics: { orders: 2, refunds: 1, audit: 1 } });
    await broker.reset();
    expect(said('topics that the profile lacks: refunds, audit;')).to.have.length(1);
  });

  it('warns of a * that is meant as a prefix', async () => {
    const acls = ['billing.*', '*'].map((resourceName) => ({ ...PRODUCTION.acls[0], resourceName, permissionType: 'Deny' }));
    await (await start({ acls })).stop();
    expect(said('the ACLs for "billing.*" match only')).to.have.length(1);
  });

  it('suggests the release that a missing file resembles', async () => {
    expect(await start({}, { like: '3.9.x' }).then((broker) => broker.stop(), String)).to.include('write kafka:3.9');
  });

  for (const step of ['reset', 'clear', 'restore'] as const)
    it(`forgets the usage of quotas in ${step}, also for a connection that stays`, async () => {
      const quotas = [{ clientId: null, values: { producer_byte_rate: 1000 } }];
      await using broker = await start({ topics: { orders: 1 }, quotas }, { clock: 'virtual' });
      await broker.snapshot('empty');
      const client = new PlainClient(address(broker.bootstrapServers));
      const measureThrottleMs = async (sizeBytes: number) => {
        const record = { key: null, value: Buffer.alloc(sizeBytes), timestamp: 1 };
        const records = buildBatch({ baseOffset: 0, partitionLeaderEpoch: -1, records: [record] });
        const topicData = [{ name: 'orders', partitionData: [{ index: 0, records }] }];
        return (await client.call('produce', { acks: 1, timeoutMs: 1000, topicData }, 9, 'app')).throttleTimeMs;
      };

      expect(await measureThrottleMs(500_000)).to.be.above(0);
      await (step === 'restore' ? broker.restore('empty') : broker[step]());
      expect(await measureThrottleMs(10).finally(() => client.close())).to.equal(0);
    });

  const versions = (...all: object[]) => ({ schemas: { subjects: { a: { versions: all } } } });
  for (const [place, profile] of Object.entries({
    release: { release: 'kafka:2.9' },
    'topics.a': { topics: { a: { configs: { 'segment.bytes': 100 } } } },
    'acls[0]': { acls: [{ ...PRODUCTION.acls[0], host: '10.0.0.0/99' }] },
    'schemas.subjects.a.versions[0]': versions({ schema: 'nonsense' }),
    'schemas.subjects.a.versions[1]': versions({ id: 1, schema: '"int"' }, { id: 1, schema: '"long"' }),
  }))
    it(`names the place of a mistake in ${place}`, async () => {
      const outcome = await start(profile).then((broker) => broker.stop(), String);
      expect(outcome)
        .to.match(/production\.json:\d+:\d+: /)
        .and.include(`: ${place}: `);
    });

  for (const options of [
    { brokers: 2, clock: 'virtual' },
    { brokers: 3, controllers: 3 },
  ] as const)
    it(`gives a cluster of ${options.brokers} brokers all the replicas that it can keep`, async () => {
      await using cluster = await Cluster.start({ ...options, like: fileOf(PRODUCTION), log });
      const shown = { ...SHOWN, replicas: SHOWN.replicas.map(() => options.brokers) };
      expect(await shownBy(cluster)).to.deep.equal(shown);
      await changeEverything(cluster);
      await cluster.reset();
      expect(await shownBy(cluster)).to.deep.equal(shown);
      for (const broker of cluster.brokers) await broker.stop();
      await cluster.brokers[0]?.restart();
      expect(['policies', 'keeps at most', 'differs'].map((part) => said(part).length)).to.deep.equal([
        1,
        3 - options.brokers,
        0,
      ]);
    });
});
