/**
 * The expected responses, including the subscription ids, are the responses of Apache Kafka 4.4 with a client telemetry receiver.
 */
import { expect } from 'chai';
import { Broker } from '../../../src/library/broker.ts';
import { compress, GZIP, LZ4, SNAPPY, ZSTD } from '../../../src/wire/compression/codec.ts';
import { ErrorCode } from '../../../src/wire/generated/errors.ts';
import type { GetTelemetrySubscriptionsResponse } from '../../../src/wire/generated/get-telemetry-subscriptions.ts';
import type { PushTelemetryRequestDraft } from '../../../src/wire/generated/push-telemetry.ts';
import { ZERO_UUID } from '../../../src/wire/uuid.ts';
import { otlpPayload } from '../../support/otlp-payload.ts';
import { address, PlainClient } from '../../support/plain-client.ts';
import { scrape, valueOf } from '../../support/scraped.ts';

const CLIENT_METRICS = 16;
const ID = 'AQIDBAUGRwiJCgsMDQ4PEA';
const SUBSCRIBED = 1_291_888_264;
const THROTTLED = ErrorCode.THROTTLING_QUOTA_EXCEEDED;

describe('client telemetry', () => {
  let broker: Broker;
  let client: PlainClient;

  beforeEach(async () => {
    broker = await Broker.start({ port: 0, clock: 'virtual' });
    client = new PlainClient(address(broker.bootstrapServers));
    await client.call('apiVersions', { clientSoftwareName: 'my-client', clientSoftwareVersion: '1.2.3' }, 3, 'it');
  });

  afterEach(async () => {
    client.close();
    await broker.stop();
  });

  const ask = (clientInstanceId = ID): Promise<GetTelemetrySubscriptionsResponse> =>
    client.call('getTelemetrySubscriptions', { clientInstanceId }, 0, 'it');

  async function push(draft: Partial<PushTelemetryRequestDraft> = {}): Promise<number> {
    const request = { clientInstanceId: ID, subscriptionId: SUBSCRIBED, terminating: false, compressionType: 0 };
    return (await client.call('pushTelemetry', { ...request, metrics: Buffer.alloc(0), ...draft }, 0, 'it')).errorCode;
  }

  async function subscribe(resourceName: string, configs: Readonly<Record<string, string>>): Promise<void> {
    const set = Object.entries(configs).map(([name, value]) => ({ name, value, configOperation: 0 }));
    const resources = [{ resourceType: CLIENT_METRICS, resourceName, configs: set }];
    const { responses } = await client.call('incrementalAlterConfigs', { resources, validateOnly: false }, 1, 'admin');
    expect(responses[0]?.errorCode).to.equal(ErrorCode.NONE);
  }

  async function subscribeThree(): Promise<void> {
    const metrics = 'org.apache.kafka.producer.,org.apache.kafka.consumer.coordinator.rebalance.latency.max, abc';
    await subscribe('one', { metrics, 'interval.ms': '500', match: 'client_id=it,client_software_name=my-.*' });
    await subscribe('two', {
      metrics: 'xyz,org.apache.kafka.consumer.fetch',
      match: String.raw`client_source_address=127\.0\.0\.1`,
    });
    await subscribe('three', { metrics: 'never', 'interval.ms': '100', match: 'client_id=other' });
  }

  it('throttles a client for only one interval after the clock was set back', async () => {
    await subscribeThree();
    await broker.time.advance('5m');
    await ask();
    expect(await push()).to.equal(ErrorCode.NONE);

    broker.time.reset();
    await broker.time.advance(500);
    expect(await push()).to.equal(ErrorCode.NONE);

    await broker.time.advance(500);
    expect((await ask()).errorCode).to.equal(ErrorCode.NONE);
  });

  it('does not delay the shutdown of the broker, even with several instances', async () => {
    for (const id of [ID, ZERO_UUID, ZERO_UUID]) expect((await ask(id)).errorCode).to.equal(ErrorCode.NONE);
    client.close();
    await broker.stop();
    expect(broker.time.nextAt()).to.equal(undefined);
  });

  it('requests no metrics if there is no subscription', async () => {
    expect(await ask()).to.deep.include({
      errorCode: ErrorCode.NONE,
      clientInstanceId: ID,
      subscriptionId: 1_422_334_926,
      acceptedCompressionTypes: [4, 3, 1, 2],
      pushIntervalMs: 300_000,
      telemetryMaxBytes: 1_048_576,
      deltaTemporality: true,
      requestedMetrics: [],
    });
    expect(await ask()).to.deep.include({ errorCode: THROTTLED, clientInstanceId: ZERO_UUID, acceptedCompressionTypes: [] });
    expect((await ask(ZERO_UUID)).clientInstanceId).to.not.equal(ZERO_UUID);
  });

  it('requests the metrics of all matching subscriptions', async () => {
    await ask();
    await subscribeThree();
    expect(await ask()).to.deep.include({
      subscriptionId: SUBSCRIBED,
      pushIntervalMs: 500,
      requestedMetrics: [
        'org.apache.kafka.producer.',
        'abc',
        'xyz',
        'org.apache.kafka.consumer.fetch',
        'org.apache.kafka.consumer.coordinator.rebalance.latency.max',
      ],
    });
    await subscribe('two', { metrics: '*', match: '' });
    expect(await ask()).to.deep.include({ subscriptionId: 725_620_907, requestedMetrics: ['*'] });
  });

  it('rejects pushes that are early or invalid, belong to another subscription, or follow the last push', async () => {
    await subscribeThree();
    await ask();
    expect(await push()).to.equal(ErrorCode.NONE);
    expect(await push()).to.equal(THROTTLED);
    expect((await ask()).errorCode).to.equal(THROTTLED);
    const later = (draft: Partial<PushTelemetryRequestDraft>): Promise<number> =>
      broker.time.advance(600).then(() => push(draft));
    expect(await later({ subscriptionId: 1 })).to.equal(ErrorCode.UNKNOWN_SUBSCRIPTION_ID);
    expect((await ask()).errorCode, 'the client may ask at once').to.equal(ErrorCode.NONE);
    expect(await push()).to.equal(THROTTLED);
    expect(await later({ compressionType: 5 })).to.equal(ErrorCode.UNSUPPORTED_COMPRESSION_TYPE);
    expect(await later({ metrics: Buffer.alloc(1_048_577) })).to.equal(ErrorCode.TELEMETRY_TOO_LARGE);
    expect(await later({ compressionType: GZIP, metrics: Buffer.from('nonsense') })).to.equal(ErrorCode.INVALID_RECORD);
    const large = compress(GZIP, otlpPayload([{ name: 'x'.repeat(1_048_577), value: 1 }]));
    expect(await later({ compressionType: GZIP, metrics: large })).to.equal(ErrorCode.INVALID_RECORD);
    expect(await push({ clientInstanceId: ZERO_UUID })).to.equal(ErrorCode.INVALID_REQUEST);
    expect(await push({ terminating: true })).to.equal(ErrorCode.NONE);
    expect(await push()).to.equal(ErrorCode.INVALID_REQUEST);
  });

  it('is part of the metrics until shortly after the client disconnects', async () => {
    await subscribeThree();
    await ask();
    const sent = otlpPayload(
      [
        { name: 'org.apache.kafka.producer.record.send.total', value: 2, isDelta: true, attributes: { 'node.id': '"1"' } },
        { name: 'org.apache.kafka.producer.queue.size', value: 7 },
        { name: 'kafka.log.log.size', value: 1 },
      ],
      { client_rack: 'b' },
    );
    for (const codec of [0, GZIP, SNAPPY, LZ4, ZSTD] as const) {
      expect(await push({ compressionType: codec, metrics: compress(codec, sent) }), `codec ${codec}`).to.equal(ErrorCode.NONE);
      await broker.time.advance(600);
    }
    const samples = await scrape(broker);
    const labels = { client_id: 'it', client_instance_id: ID, client_rack: 'b' };
    expect(valueOf(samples, 'org_apache_kafka_producer_record_send_total', { ...labels, node_id: '"1"' })).to.equal(10);
    expect(valueOf(samples, 'org_apache_kafka_producer_queue_size', labels)).to.equal(7);
    expect(valueOf(samples, 'client_kafka_log_log_size', labels)).to.equal(1);
    const last = otlpPayload([{ name: 'org.apache.kafka.producer.queue.size', value: 8 }], { client_rack: 'b' });
    expect(await push({ terminating: true, metrics: last })).to.equal(ErrorCode.NONE);
    client.close();
    const { running } = await broker.laboratory;
    while ([...running.listConnections()].length > 0) await new Promise((resolve) => setImmediate(resolve));
    expect(valueOf(await scrape(broker), 'org_apache_kafka_producer_queue_size', labels)).to.equal(8);
    await broker.time.advance('2m');
    expect((await scrape(broker)).filter((sample) => sample.labels['client_instance_id'] === ID)).to.deep.equal([]);
  });
});
