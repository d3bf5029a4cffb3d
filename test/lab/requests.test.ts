import { expect } from 'chai';
import kafkajs from 'kafkajs';
import { Broker } from '../../src/library/broker.ts';
import { client } from '../support/kafkajs.ts';

const SECRET = 'never-to-be-seen';

describe('recorded requests', () => {
  let broker: Broker;
  afterEach(() => broker.stop());

  const send = async (topic: string, value = 'one', kafka = client(broker.bootstrapServers)): Promise<void> => {
    const producer = kafka.producer();
    await producer.connect();
    await producer.send({ topic, messages: [{ value }] });
    await producer.disconnect();
  };

  it('cannot be selected by an API that does not exist', async () => {
    broker = await Broker.start({ port: 0 });
    expect(await broker.requests({ api: 'Produse' }).catch(String)).to.include('did you mean Produce?');
  });

  it('include all requests since startup if the option `requests` is set', async () => {
    broker = await Broker.start({ port: 0, requests: true, topics: { orders: 1, bills: 1 } });
    await send('orders');
    await send('bills');
    const all = await broker.requests();
    expect(all.map(({ id }) => id)).to.deep.equal(all.map((_one, i) => i + 1));
    expect(all.map(({ api }) => api)).to.include.members(['ApiVersions', 'Metadata', 'Produce']);
    const [produced, ...others] = await broker.requests({ api: 'Produce', topic: 'orders' });
    expect(others).to.deep.equal([]);
    expect(produced).to.include({ api: 'Produce', clientId: 'kafkajs', error: 'NONE', nodeId: 1 });
    expect(produced?.topics).to.deep.equal(['orders']);
    expect(produced?.durationMs).to.be.greaterThan(0);
    expect(produced?.request)
      .to.have.nested.property('topicData[0].partitionData[0].records.sizeInBytes')
      .that.is.greaterThan(60);
    expect(produced?.response).to.have.nested.property('responses[0].partitionResponses[0].baseOffset', 0);
  });

  it('begin with the first call of requests(), and are removed by a reset', async () => {
    broker = await Broker.start({ port: 0, topics: { orders: 1 } });
    await send('orders');
    expect(await broker.requests()).to.deep.equal([]);
    await send('orders');
    expect(await broker.requests({ api: 'Produce' })).to.have.length(1);
    await broker.reset();
    expect(await broker.requests({ api: 'Produce' })).to.deep.equal([]);
  });

  it('contain the responses that clients received, including injected errors', async () => {
    broker = await Broker.start({ port: 0, requests: true, topics: { orders: 1 } });
    broker.faults.on('Produce').error('NOT_LEADER_OR_FOLLOWER').once();
    await send('orders');
    const errors = (await broker.requests({ api: 'Produce' })).map(({ error }) => error);
    expect(errors).to.deep.equal(['NOT_LEADER_OR_FOLLOWER', 'NONE']);
  });

  it('are yielded as they are answered, until the broker stops', async () => {
    broker = await Broker.start({ port: 0, topics: { orders: 1 } });
    const seen: string[] = [];
    const following = (async () => {
      for await (const { api, topics } of broker.followRequests({ topic: 'orders' })) {
        seen.push(`${api} ${topics.join()}`);
        if (api === 'Produce') void broker.stop();
      }
    })();
    await broker.requests();
    await send('orders').catch(() => undefined);
    await following;
    expect(seen).to.include('Produce orders');
  });

  it('omit the records of large Fetch and Produce requests, and keep the other fields', async () => {
    broker = await Broker.start({ port: 0, requests: true, topics: { orders: 1 } });
    await send('orders', SECRET.repeat(10_000));
    const consumer = client(broker.bootstrapServers).consumer({ groupId: 'billing' });
    await consumer.connect();
    await consumer.subscribe({ topic: 'orders', fromBeginning: true });
    await new Promise<void>((resolve, reject) => {
      consumer.run({ eachMessage: () => Promise.resolve(resolve()) }).catch(reject);
    });
    await consumer.disconnect();
    const fetched = (await broker.requests({ api: 'Fetch', topic: 'orders' })).filter(
      ({ responseBytes }) => responseBytes > 100_000,
    );
    expect(fetched).not.to.deep.equal([]);
    for (const one of fetched) {
      expect(one.error).to.equal('NONE');
      expect(one.keptBytes).to.be.below(10_000);
      expect(one.response).to.have.nested.property('responses[0].partitions[0].records.sizeInBytes').that.is.greaterThan(100_000);
    }
    expect((await broker.requests({ api: 'Produce' }))[0]?.keptBytes).to.be.below(10_000);
  });

  it('never show passwords, tokens and secret configs', async () => {
    broker = await Broker.start({ port: 0, requests: true, users: { alice: SECRET } });
    const kafka = new kafkajs.Kafka({
      brokers: [broker.bootstrapServers],
      logLevel: kafkajs.logLevel.NOTHING,
      sasl: { mechanism: 'plain', username: 'alice', password: SECRET },
    });
    const admin = kafka.admin();
    await admin.connect();
    const configEntries = [
      { name: 'ssl.keystore.password', value: SECRET },
      { name: 'listener.name.internal.ssl.key.password', value: SECRET },
      { name: 'log.cleaner.threads', value: '2' },
    ];
    const resources = [{ type: kafkajs.ConfigResourceTypes.BROKER, name: '1', configEntries }];
    await admin.alterConfigs({ validateOnly: true, resources }).catch(() => undefined);
    await admin.disconnect();
    const all = await broker.requests();
    expect(all.map(({ api }) => api)).to.include.members(['SaslAuthenticate', 'AlterConfigs']);
    const text = JSON.stringify(all.map(({ request, response }) => [request, response]));
    expect(text).to.include('(hidden)').and.to.include('log.cleaner.threads');
    for (const secret of [SECRET, Buffer.from(`\0alice\0${SECRET}`).toString('base64')]) expect(text).not.to.include(secret);
  });
});
