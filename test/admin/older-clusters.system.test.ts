/** Changes of clusters whose release lacks the requests or the defaults of today. */
import { expect } from 'chai';
import type { KafkaClient } from '../../src/client/kafka-client.ts';
import { fetchTopic } from '../../src/client/metadata.ts';
import { changeSettings, type SettingsKind, listSettings } from '../../src/admin/settings.ts';
import { createTopic } from '../../src/admin/topic-changes.ts';
import { Broker } from '../../src/library/broker.ts';
import { loadClientConfig, createKafkaClient } from '../../src/cli/client/client-config.ts';

const clientTo = ({ bootstrapServers: servers }: Broker): KafkaClient =>
  createKafkaClient(loadClientConfig({ servers, file: undefined }, {}));

describe('the administration of release 0.11', () => {
  it('needs the numbers of partitions and replicas for a new topic', async () => {
    await using broker = await Broker.start({ port: 0, like: 'kafka:0.11' });
    const kafka = clientTo(broker);
    const refusal = await createTopic({ name: 'orders' }, kafka).catch((error: Error) => error.message);
    const made = await createTopic({ name: 'orders', partitions: 2, replicationFactor: 1 }, kafka);
    kafka.close();
    expect(refusal).to.include('give the numbers of partitions and replicas');
    expect(made).to.include({ partitions: 2 });
  });
});

describe('the administration of release 2.1', () => {
  let broker: Broker;
  let kafka: KafkaClient;

  beforeEach(async () => {
    broker = await Broker.start({ port: 0, like: 'kafka:2.1', topics: { orders: 1 }, settings: { 'num.partitions': '4' } });
    kafka = clientTo(broker);
  });

  afterEach(async () => {
    kafka.close();
    await broker.stop();
  });

  const setFor = async (kind: SettingsKind, name: string, source: string): Promise<string[]> =>
    (await listSettings(kind, name, kafka))
      .filter((one) => one.source === source)
      .map((one) => `${one.name}=${one.value}`)
      .sort();

  it('creates topics with the defaults of the broker', async () => {
    expect(await createTopic({ name: 'default' }, kafka)).to.include({ partitions: 4, replicationFactor: 1 });
    expect(await createTopic({ name: 'two', partitions: 2 }, kafka)).to.include({ partitions: 2, replicationFactor: 1 });
    expect((await fetchTopic(kafka, 'default')).partitions).to.have.lengthOf(4);
  });

  it('creates topics with assigned replicas', async () => {
    const assignments = [0, 1].map((partitionIndex) => ({ partitionIndex, brokerIds: [1] }));
    expect(await createTopic({ name: 'assigned', assignments }, kafka)).to.include({ partitions: 2, replicationFactor: 1 });
  });

  for (const [kind, name, source, first, second] of [
    ['topics', 'orders', 'DYNAMIC_TOPIC_CONFIG', 'retention.bytes', 'retention.ms'],
    ['brokers', '1', 'DYNAMIC_BROKER_CONFIG', 'log.retention.bytes', 'log.retention.ms'],
    ['brokers', '', 'DYNAMIC_DEFAULT_BROKER_CONFIG', 'log.retention.bytes', 'log.retention.ms'],
  ] as const) {
    it(`changes one ${source}, and keeps the others`, async () => {
      await changeSettings(kind, name, { set: { [first]: '1000000' } }, kafka);
      await changeSettings(kind, name, { set: { [second]: '2000000' } }, kafka);
      await changeSettings(kind, name, { set: { [second]: '3000000' }, validateOnly: true }, kafka);
      expect(await setFor(kind, name, source)).to.deep.equal([`${first}=1000000`, `${second}=2000000`]);
      await changeSettings(kind, name, { remove: [first] }, kafka);
      expect(await setFor(kind, name, source)).to.deep.equal([`${second}=2000000`]);
    });
  }

  it('refuses a change that would remove a secret', async () => {
    const secret = 'listener.name.plaintext.ssl.key.password';
    await changeSettings('brokers', '1', { set: { [secret]: 'opensesame' } }, kafka);
    const change = changeSettings('brokers', '1', { set: { 'log.retention.bytes': '1' } }, kafka);
    expect(await change.catch((error: Error) => error.message)).to.include(`set or remove ${secret} in the same change`);
  });
});
