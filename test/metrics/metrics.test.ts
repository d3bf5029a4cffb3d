import { expect } from 'chai';
import { Broker } from '../../src/library/broker.ts';
import { SERVER_APIS } from '../../src/wire/generated/server-apis.ts';
import { client } from '../support/kafkajs.ts';
import { address, PlainClient } from '../support/plain-client.ts';
import { type Sample, samplesOf, scrape, scrapeText, valueOf } from '../support/scraped.ts';
import { SmallCluster } from '../support/small-cluster.ts';
import { DASHBOARD_QUERIES, UNTIL_A_FAILURE } from './dashboard-queries.ts';

const IN = 'kafka_server_brokertopicmetrics_messagesin_total';
/** Only Linux has these values. */
const FROM_PROC = [
  'jvm_threads_current',
  'kafka_server_kafkaserver_linux_disk_read_bytes',
  'kafka_server_kafkaserver_linux_disk_write_bytes',
];

/** Parses queries with a metric name and labels that must not be empty. */
function answerTo(query: string, samples: readonly Sample[]): readonly Sample[] {
  const [, name, labels = ''] = /^(\w+)(?:\{((?:\w+!="",?)+)\})?$/.exec(query) ?? [];
  expect(name, query).to.be.a('string');
  const wanted = labels
    .split(',')
    .filter((label) => label !== '')
    .map((label) => label.replace('!=""', ''));
  return samples.filter((sample) => sample.name === name && wanted.every((label) => (sample.labels[label] ?? '') !== ''));
}

async function produceTo(broker: Broker, topic: string, messages: readonly { key?: string; value: string }[]): Promise<void> {
  const producer = client(broker.bootstrapServers).producer();
  await producer.connect();
  try {
    await producer.send({ topic, messages: [...messages] });
  } finally {
    await producer.disconnect();
  }
}

describe('the metrics of a broker', () => {
  let broker: Broker;

  beforeEach(async () => {
    const topics = { orders: 3, compacted: { configs: { 'cleanup.policy': 'compact' } } };
    broker = await Broker.start({
      port: 0,
      topics,
      settings: { 'offsets.topic.num.partitions': '2', 'group.initial.rebalance.delay.ms': '0' },
    });
  });

  afterEach(() => broker.stop());

  it('provide data for every panel of the dashboard', async () => {
    await scrape(broker);
    await produceTo(broker, 'orders', [{ value: 'one' }, { value: 'two' }]);
    const refused = await produceTo(broker, 'compacted', [{ value: 'without a key' }]).catch((error: unknown) => error);
    expect(refused).to.be.instanceOf(Error);
    const consumer = client(broker.bootstrapServers).consumer({ groupId: 'billing' });
    await consumer.connect();
    await consumer.subscribe({ topic: 'orders', fromBeginning: true });
    let read = 0;
    await new Promise<void>((resolve) => void consumer.run({ eachMessage: async () => void (++read === 2 && resolve()) }));
    const samples = await scrape(broker);
    await consumer.disconnect();
    expect(DASHBOARD_QUERIES.filter((query) => answerTo(query, samples).length === 0)).to.have.members(
      process.platform === 'linux' ? [] : FROM_PROC,
    );
    expect(answerTo(UNTIL_A_FAILURE, samples)).to.deep.equal([]);
    expect(valueOf(samples, IN, { topic: 'orders' })).to.equal(2);
    expect(valueOf(samples, 'kafka_server_brokertopicmetrics_failedproducerequests_total', { topic: 'compacted' })).to.be.above(
      0,
    );
    expect(valueOf(samples, 'kafka_server_brokertopicmetrics_bytesout_total', { topic: 'orders' })).to.equal(
      valueOf(samples, 'kafka_server_brokertopicmetrics_bytesin_total', { topic: 'orders' }),
    );
    expect(valueOf(samples, 'kafka_coordinator_group_groupmetadatamanager_numgroupsstable')).to.equal(1);
  });

  it('count records from the first scrape on, while gauges cover the whole log', async () => {
    await produceTo(broker, 'orders', [{ value: 'before' }]);
    const first = await scrape(broker);
    expect(first.filter(({ name }) => name === IN).map(({ value }) => value)).to.deep.equal([0]);
    const ends = first.filter(({ name, labels }) => name === 'kafka_log_log_logendoffset' && labels['topic'] === 'orders');
    expect(ends.reduce((sum, { value }) => sum + value, 0)).to.equal(1);
    await produceTo(broker, 'orders', [{ value: 'after' }]);
    expect(valueOf(await scrape(broker), IN, { topic: 'orders' })).to.equal(1);
  });

  it('measure the times of requests', async () => {
    await scrape(broker);
    const plain = new PlainClient(address(broker.bootstrapServers));
    await plain.call('metadata', { topics: [] }, 12, 'test');
    plain.close();
    const samples = await scrape(broker);
    expect(valueOf(samples, 'kafka_network_requestmetrics_requests_total', { request: 'Metadata', version: '12' })).to.equal(1);
    expect(valueOf(samples, 'kafka_network_requestmetrics_totaltimems', { request: 'Metadata', quantile: '0.99' })).to.be.within(
      0.001,
      10_000,
    );
  });

  it('escape names of topics and clients', async () => {
    const plain = new PlainClient(address(broker.bootstrapServers));
    const software = { clientSoftwareName: 'a-b', clientSoftwareVersion: '1.0' };
    await plain.call('apiVersions', software, 3, 'test');
    const labels = { clientSoftwareName: 'a-b', clientSoftwareVersion: '1.0', listener: 'PLAINTEXT' };
    expect(valueOf(await scrape(broker), 'kafka_server_socket_server_metrics_connections_software', labels)).to.equal(1);
    plain.close();
  });

  it('have the OpenMetrics format if the client prefers it', async () => {
    const text = await scrapeText(broker, 'application/openmetrics-text;version=1.0.0;q=0.6,text/plain;version=0.0.4;q=0.3');
    expect(text).to.match(/^# TYPE kafka_server_brokertopicmetrics_messagesin counter\n# HELP /);
    expect(text).to.match(/\nkafka_server_brokertopicmetrics_messagesin_total 0\n/);
    expect(text).to.match(/\n# EOF\n$/);
    expect(() => samplesOf(text)).to.throw('no sample');
  });

  it('offer the telemetry APIs to clients only while metrics are scraped', async () => {
    const keys = [SERVER_APIS.getTelemetrySubscriptions.key, SERVER_APIS.pushTelemetry.key];
    const told = async (): Promise<number[]> => {
      const plain = new PlainClient(address(broker.bootstrapServers));
      const { apiKeys } = await plain.call('apiVersions', {}, 0, 'test');
      plain.close();
      return apiKeys.map(({ apiKey }) => apiKey).filter((key) => keys.includes(key));
    };
    expect(await told()).to.deep.equal([]);
    await scrape(broker);
    expect(await told()).to.deep.equal(keys);
  });
});

describe('the metrics of a cluster', () => {
  it('contain the metrics of each broker', async () => {
    const cluster = await SmallCluster.start(2);
    try {
      const brokers = [...cluster.brokers.values()];
      await Promise.all(brokers.map(scrape));
      const topics = [{ name: 'both', numPartitions: 2, replicationFactor: 2, assignments: [], configs: [] }];
      await cluster.ask(1, 'createTopics', { topics, timeoutMs: 5000 }, 7);
      await cluster.until(() => brokers.every(({ services }) => [...services.partitions.listAll()].length === 2));
      const [one = [], two = []] = await Promise.all(brokers.map(scrape));
      const leaders = [one, two].map((samples) => valueOf(samples, 'kafka_server_replicamanager_leadercount'));
      expect(leaders).to.deep.equal([1, 1]);
      expect(one.filter(({ name }) => name.startsWith('kafka_controller_'))).to.deep.equal([]);
      const controller = await scrape(cluster.controller);
      expect(valueOf(controller, 'kafka_controller_kafkacontroller_globalpartitioncount')).to.equal(2);
      expect(valueOf(controller, 'kafka_controller_kafkacontroller_activecontrollercount')).to.equal(1);
    } finally {
      await cluster.stop();
    }
  });
});
