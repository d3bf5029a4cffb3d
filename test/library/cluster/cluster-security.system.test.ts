/** The options `tls` and `users` of a cluster in a test, from a client's point of view. */
import { expect } from 'chai';
import kafkajs from 'kafkajs';
import { Cluster } from '../../../src/library/cluster.ts';

const quiet = { error: () => undefined, warn: () => undefined, info: () => undefined, debug: () => undefined };
const retry = { initialRetryTime: 20, factor: 0, multiplier: 1, retries: 500 };

describe('A cluster with the options tls and users', function () {
  this.timeout(60_000);
  let cluster: Cluster;
  // Right after the restart of a broker, the others may not list it yet.
  beforeEach(async () => {
    const topics = { orders: { partitions: 1, replicas: 3 } };
    cluster = await Cluster.start({ brokers: 3, tls: 'auto', users: { alice: 'se"cret' }, topics, log: quiet });
  });
  afterEach(() => cluster.stop());

  const clientOf = (brokers: string, password = 'se"cret', retries = retry.retries) =>
    new kafkajs.Kafka({
      brokers: brokers.split(','),
      ssl: { ca: cluster.ca ?? '' },
      sasl: { mechanism: 'scram-sha-512', username: 'alice', password },
      logLevel: kafkajs.logLevel.NOTHING,
      connectionTimeout: 20_000,
      retry: { ...retry, retries },
    });

  it('authenticates its users on each broker, with certificates from a single CA', async () => {
    expect(cluster.bootstrapServers.split(',')).to.have.length(3);
    for (const { bootstrapServers } of cluster.brokers) {
      const admin = clientOf(bootstrapServers).admin();
      await admin.connect();
      const { brokers } = await admin.describeCluster();
      expect(brokers.map(({ host, port }) => `${host}:${port}`).sort()).to.deep.equal(cluster.bootstrapServers.split(',').sort());
      await admin.disconnect();
      const stranger = clientOf(bootstrapServers, 'a guess', 0).admin();
      const refused = await stranger.connect().catch((error: Error) => error.name);
      expect(refused).to.equal('KafkaJSSASLAuthenticationError');
      await stranger.disconnect();
    }
  });

  it('replicates records, and continues while a broker is killed and restarted', async () => {
    const producer = clientOf(cluster.bootstrapServers).producer();
    await producer.connect();
    const send = () => producer.send({ topic: 'orders', acks: -1, messages: [{ value: 'a' }] });
    await send();
    const leader = cluster.brokers.find(({ id }) => id === cluster.partition('orders', 0).leader);
    await leader?.kill();
    await send();
    await leader?.restart();
    await send();
    await producer.disconnect();
    const ends = () => cluster.brokers.map(({ services }) => services.partitions.find('orders', 0)?.log.logEndOffset);
    while (ends().some((end) => end !== 3)) await new Promise((resolve) => setTimeout(resolve, 5));
  });
});

describe('A cluster with an authorizer', function () {
  this.timeout(60_000);

  it('authorizes its nodes for every operation', async () => {
    const settings = {
      'authorizer.class.name': 'org.apache.kafka.metadata.authorizer.StandardAuthorizer',
      'super.users': 'User:ANONYMOUS',
    };
    const topics = { orders: { partitions: 1, replicas: 2 } };
    await using cluster = await Cluster.start({ brokers: 2, settings, topics, log: quiet });
    const brokers = cluster.bootstrapServers.split(',');
    const logLevel = kafkajs.logLevel.NOTHING;
    const producer = new kafkajs.Kafka({ brokers, logLevel, retry, connectionTimeout: 20_000 }).producer();
    await producer.connect();
    const [sent] = await producer.send({ topic: 'orders', acks: -1, messages: [{ value: 'a' }] });
    expect(sent?.baseOffset).to.equal('0');
    await producer.disconnect();
    const superUsers = cluster.controller.services.settings.explicit().get('super.users');
    expect(superUsers).to.equal('User:ANONYMOUS;User:blumfeld-node');
  });

  it("refuses a user that has the name of the cluster's nodes", async () => {
    const failure = await Cluster.start({ users: { 'blumfeld-node': 'hunter2' }, log: quiet }).catch((error: unknown) => error);
    expect(String(failure)).to.contain('choose another name').and.not.contain('hunter2');
  });
});
