import { expect } from 'chai';
import kafkajs from 'kafkajs';
import { Broker } from '../../src/library/broker.ts';

describe('faults during authentication', () => {
  let broker: Broker;
  beforeEach(async () => {
    broker = await Broker.start({ port: 0, users: { alice: 'secret' } });
  });
  afterEach(() => broker.stop());

  const connect = async (retries: number): Promise<void> => {
    const admin = new kafkajs.Kafka({
      brokers: [broker.bootstrapServers],
      logLevel: kafkajs.logLevel.NOTHING,
      retry: { initialRetryTime: 20, retries },
      sasl: { mechanism: 'plain', username: 'alice', password: 'secret' },
    }).admin();
    try {
      await admin.connect();
    } finally {
      await admin.disconnect();
    }
  };

  it('reject a correct password once, and close the connection', async () => {
    const fault = broker.faults.on('SaslAuthenticate').error('SASL_AUTHENTICATION_FAILED').once();
    const failure = await connect(0).catch((error: unknown) => error);
    expect(failure)
      .to.be.instanceOf(Error)
      .with.property('name')
      .that.matches(/SASL|NumberOfRetries/);
    expect(fault.hits).to.have.length(1);
    await connect(0);
  });

  it('delay a response and close a connection before the client is authenticated', async () => {
    const delayed = broker.faults.on('ApiVersions').delay(10).once();
    const cut = broker.faults.on('SaslHandshake').after().disconnect().once();
    await connect(5);
    expect([delayed.hits.length, cut.hits.length]).to.deep.equal([1, 1]);
  });
});
