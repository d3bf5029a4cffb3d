/** An error that a fault has injected is explained by that fault, and not by its usual reason. */
import { expect } from 'chai';
import { Broker } from '../../src/library/broker.ts';
import { address, PlainClient } from '../support/plain-client.ts';
import { batchOf } from '../support/small-broker.ts';

describe('an injected error', () => {
  let broker: Broker;
  let plain: PlainClient;

  beforeEach(async () => {
    const topics = { orders: 1, small: { configs: { 'max.message.bytes': '100' } } };
    broker = await Broker.start({ port: 0, requests: true, topics });
    plain = new PlainClient(address(broker.bootstrapServers));
  });
  afterEach(async () => {
    plain.close();
    await broker.stop();
  });

  function produce(topics: readonly string[], acks = 1): Promise<unknown> {
    const topicData = topics.map((name) => ({ name, partitionData: [{ index: 0, records: batchOf(['x'.repeat(200)]) }] }));
    return plain.call('produce', { acks, timeoutMs: 1000, topicData }, 9, 'shop').catch(String);
  }

  it('gets no advice on ACLs', async () => {
    broker.faults.on('Produce').error('TOPIC_AUTHORIZATION_FAILED').once();
    await produce(['orders']);

    const { causes, text } = await broker.explain({ topic: 'orders' });
    expect(causes[0]).to.include({
      basis: 'told',
      error: 'TOPIC_AUTHORIZATION_FAILED',
      cause: 'An injected fault answers Produce with TOPIC_AUTHORIZATION_FAILED',
    });
    expect(text + (await broker.report())).not.to.match(/ACL|lacks a right/);
  });

  it("does not blame the client's library for the connection that it closes with acks=0", async () => {
    broker.faults.on('Produce').error('TOPIC_AUTHORIZATION_FAILED').once();
    await produce(['orders'], 0);

    const { causes, text } = await broker.explain({ topic: 'orders' });
    expect(causes[0]?.cause).to.match(/^An injected fault/);
    expect(text + (await broker.report())).not.to.include('library');
  });

  it('gets no advice on ACLs in the report on a client that has given up', async () => {
    broker.faults.on('ListOffsets').error('TOPIC_AUTHORIZATION_FAILED').once();
    const topics = [{ name: 'orders', partitions: [{ partitionIndex: 0, timestamp: -1 }] }];
    await plain.call('listOffsets', { replicaId: -1, topics }, 6, 'shop');
    expect(await broker.report())
      .to.include('has not asked again')
      .and.not.include('ACL');
  });

  it('is no refusal by a limit', async () => {
    broker.faults.on('Produce').error('MESSAGE_TOO_LARGE').once();
    await produce(['orders']);
    expect(await broker.report())
      .to.include('An injected fault')
      .and.not.include('max.message.bytes');
  });

  it('does not hide the same error of another topic in the request, or of a later request', async () => {
    const findCause = async (): Promise<string> => (await broker.explain({ topic: 'small' })).text;
    broker.faults.on('Produce', { topic: 'orders' }).error('MESSAGE_TOO_LARGE').once();
    await produce(['orders', 'small']);
    expect(await findCause())
      .to.include('max.message.bytes')
      .and.not.include('injected');

    broker.faults.on('Produce').error('MESSAGE_TOO_LARGE').once();
    await produce(['small']);
    expect(await findCause()).to.match(/^An injected fault/);

    await produce(['small']);
    expect(await findCause()).to.match(/^small refuses a batch/);
  });
});
