/** The commands start brokers with `--worst-case`, and their client has no race with such a broker. */
import { expect } from 'chai';
import { listAcls, createAcl, deleteAcl } from '../../src/admin/acls.ts';
import { produce } from '../../src/admin/producing.ts';
import { changeQuota, listQuotas } from '../../src/admin/quotas.ts';
import { changeSettings, listSettings } from '../../src/admin/settings.ts';
import { addPartitions, createTopic, deleteRecords, deleteTopic } from '../../src/admin/topic-changes.ts';
import { deletePassword, setPassword, listScramUsers } from '../../src/admin/users.ts';
import { Broker } from '../../src/library/broker.ts';
import type { KafkaClient } from '../../src/client/kafka-client.ts';
import { listOffsetsAtTimestamp } from '../../src/client/partition-offsets.ts';
import { LATEST_TIMESTAMP } from '../../src/wire/list-offsets-timestamp.ts';
import { runCommand } from '../support/child-broker.ts';
import { adminOf } from '../support/other-kafka.ts';
import { callOnce, rebalanceDelayOf, writeOnce } from '../support/without-retries.ts';

const SERVER = ['--temporary', '--host', '127.0.0.1', '--port', '0', '--no-control'];
const PROGRAM = ['--', 'sh', '-c', 'echo "blumfeld is ready on $KAFKA_BOOTSTRAP_SERVERS"; exec sleep 600'];

describe('With BLUMFELD_WORST_CASE=2', () => {
  const COMMANDS: readonly (readonly [string, readonly string[], delayMs: number])[] = [
    ['start', SERVER, 6000],
    ['run --worst-case', PROGRAM, 3000],
    ['run --brokers 1 --worst-case-scale 0', PROGRAM, 0],
    ['cluster --brokers 2', SERVER, 6000],
  ];
  for (const [command, more, delayMs] of COMMANDS)
    it(`blumfeld ${command} serves its topics at once, and new groups wait ${delayMs} ms`, async () => {
      const child = runCommand([...command.split(' '), '--topic', 'orders:2', ...more], { BLUMFELD_WORST_CASE: '2' });
      try {
        const [server = ''] = /127\.0\.0\.1:\d+/.exec(await child.ready) ?? [];
        expect(await writeOnce(server, 'orders')).to.deep.equal([0, 0]);
        expect(await rebalanceDelayOf(server)).to.equal(delayMs);
      } finally {
        child.process.kill();
        await child.ended;
      }
    });
});

describe('In the worst case, the client of the commands', () => {
  let broker: Broker;
  let kafka: KafkaClient;
  before(async () => {
    const settings = {
      'authorizer.class.name': 'org.apache.kafka.metadata.authorizer.StandardAuthorizer',
      'super.users': 'User:ANONYMOUS',
    };
    broker = await Broker.start({ port: 0, worstCase: true, topics: { orders: 1 }, settings });
    kafka = adminOf(broker.bootstrapServers);
  });
  after(async () => {
    kafka.close();
    await broker.stop();
  });

  it('returns when the broker serves the changed topic', async () => {
    await createTopic({ name: 'new', partitions: 1 }, kafka);
    expect(await writeOnce(broker.bootstrapServers, 'new')).to.deep.equal([0]);
    await addPartitions('new', 2, kafka);
    expect(await writeOnce(broker.bootstrapServers, 'new')).to.deep.equal([0, 0]);
    await deleteTopic('new', kafka);
    expect(await writeOnce(broker.bootstrapServers, 'new')).to.deep.equal([]);
  });

  for (const [kind, owner, name, value, shown] of [
    ['topics', 'orders', 'cleanup.policy', 'compact, delete', 'compact,delete'],
    ['brokers', '1', 'log.cleaner.min.cleanable.ratio', '0.40', '0.4'],
    ['brokers', '', 'log.retention.ms', '1000', '1000'],
    ['groups', 'billing', 'share.auto.offset.reset', 'earliest', 'earliest'],
  ] as const)
    it(`reads its change of ${name}`, async () => {
      const read = async () => (await listSettings(kind, owner, kafka)).find((one) => one.name === name)?.value;
      const former = await read();
      await changeSettings(kind, owner, { set: { [name]: value } }, kafka);
      expect(await read()).to.equal(shown);
      await changeSettings(kind, owner, { remove: [name] }, kafka);
      expect(await read()).to.equal(former);
    });

  it('reads its changes of ACLs, quotas, users and features', async () => {
    const resource = { resourceType: 'TOPIC', resourceName: 'orders', patternType: 'LITERAL' } as const;
    const acl = { ...resource, principal: 'User:alice', host: '*', operation: 'READ', permissionType: 'ALLOW' } as const;
    await createAcl(acl, kafka);
    expect(await listAcls(kafka)).to.deep.equal([acl]);
    await deleteAcl(acl, kafka);
    expect(await listAcls(kafka)).to.deep.equal([]);
    await changeQuota({ entity: { user: null }, set: { producer_byte_rate: 1e9 } }, kafka);
    expect(await listQuotas(kafka)).to.have.length(1);
    await changeQuota({ entity: { user: null }, remove: ['producer_byte_rate'] }, kafka);
    expect(await listQuotas(kafka)).to.deep.equal([]);
    await setPassword({ name: 'alice', password: 'secret' }, kafka);
    expect(await listScramUsers(kafka)).to.have.length(1);
    await deletePassword('alice', 'SCRAM-SHA-256', kafka);
    expect(await listScramUsers(kafka)).to.deep.equal([]);
    const feature = 'transaction.version';
    await kafka.sendToController('updateFeatures', { featureUpdates: [{ feature, maxVersionLevel: 1, upgradeType: 2 }] });
    expect(broker.services.image.features.get(feature)).to.equal(1);
  });

  const OF_LEADER: Readonly<Record<string, (topic: string) => Promise<number | undefined>>> = {
    ListOffsets: async (topic) =>
      (await listOffsetsAtTimestamp(kafka, [{ topic, partition: 0 }], LATEST_TIMESTAMP)).get(`${topic}-0`),
    Produce: async (topic) => (await produce(topic, { key: null, value: null }, kafka)).offset,
    DeleteRecords: async (topic) => (await deleteRecords(topic, [{ partition: 0, offset: -1 }], kafka))[0]?.startOffset,
  };
  for (const [name, offsetOf] of Object.entries(OF_LEADER))
    it(`repeats ${name} until the leader of another client's new topic is ready`, async () => {
      await callOnce(broker.bootstrapServers, 'metadata', 9, { topics: [{ name }], allowAutoTopicCreation: true });
      await broker.waitFor(() => broker.services.image.topicsByName.has(name));
      expect(await offsetOf(name)).to.equal(0);
    });
});
