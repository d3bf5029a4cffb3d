import { expect } from 'chai';
import type { SendRequest } from '../../src/client/kafka.ts';
import { listOffsetsAtTimestamp } from '../../src/client/partition-offsets.ts';
import { listTopicSummaries } from '../../src/admin/topics.ts';
import { Broker } from '../../src/library/broker.ts';
import { loadClientConfig, createKafkaClient } from '../../src/cli/client/client-config.ts';
import { Refusal } from '../../src/wire/refusal.ts';
import { eventually } from '../support/kafkajs.ts';

type First = ReturnType<Broker['faults']['on']>;

describe('a client for any Kafka cluster', () => {
  it('reconnects to a broker whose address has changed', async () => {
    await using first = await Broker.start({ port: 0 });
    await using second = await Broker.start({ port: 0 });
    const servers = `${first.bootstrapServers},${second.bootstrapServers}`;
    const client = createKafkaClient(loadClientConfig({ servers, file: undefined }, {}));
    const ask = async (): Promise<string | null> => {
      const { clusterId } = await client.sendToBroker(first.nodeId, 'metadata', { topics: [], allowAutoTopicCreation: false });
      return clusterId;
    };
    const answered = await ask();
    const [lost, other] = answered === first.clusterId ? [first, second] : [second, first];
    await lost.stop();
    // A broker that is shutting down still responds for a moment.
    expect(await eventually(ask, (clusterId) => clusterId !== lost.clusterId)).to.equal(other.clusterId);
    client.close();
  });

  for (const [what, fail, message] of [
    ['not answered the first request in time', (on: First) => on.silence(), /Request timed out$/],
    ['refused the first request', (on: First) => on.error('UNKNOWN_SERVER_ERROR'), /does not report its API versions/],
  ] as const) {
    it(`continues after a broker has ${what}`, async () => {
      await using broker = await Broker.start({ port: 0 });
      fail(broker.faults.on('ApiVersions')).once();
      const properties = new Map([['request.timeout.ms', '1000']]);
      const config = loadClientConfig({ servers: broker.bootstrapServers, file: undefined, properties }, {});
      const client = createKafkaClient(config);
      const ask = () => client.listBrokerIds().catch((error: Error) => error.message);
      const answers = [await ask(), await ask()];
      client.close();
      expect(answers[0]).to.match(message);
      expect(answers[1]).to.deep.equal([1]);
    });
  }

  it('reports a connection that breaks in the middle of a long list of topics, without an unhandled rejection', async () => {
    const topics = Object.fromEntries(Array.from({ length: 101 }, (_unused, i) => [`topic-${i}`, 1]));
    await using broker = await Broker.start({ port: 0, topics });
    const { kafka } = await broker.laboratory;
    const broken = new Refusal('unavailable', 'the connection broke');
    const any: SendRequest = (name, request) =>
      name === 'describeConfigs' ? Promise.reject(broken) : kafka.sendToAnyBroker(name, request);
    expect(await listTopicSummaries({ ...kafka, sendToAnyBroker: any }).catch((error: unknown) => error)).to.equal(broken);
  });

  it('does not take an internal error for an unavailable broker', async () => {
    await using broker = await Broker.start({ port: 0, topics: { orders: 1 } });
    const { kafka } = await broker.laboratory;
    const failure = await listOffsetsAtTimestamp(kafka, [{ topic: 'orders', partition: 0 }], 1e18).catch(
      (error: Error) => error.message,
    );
    expect(failure).to.match(/is not a safe integer$/);
  });
});
