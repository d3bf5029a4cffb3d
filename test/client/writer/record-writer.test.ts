/** The writer against a broker that loses answers and returns errors. */
import { expect } from 'chai';
import { Broker } from '../../../src/broker/broker.ts';
import { clientConfig, clientOf } from '../../../src/cli/client/client-config.ts';
import type { KafkaClient } from '../../../src/client/kafka-client.ts';
import type { Outcome } from '../../../src/client/writer/outcome.ts';
import { RecordWriter } from '../../../src/client/writer/record-writer.ts';
import type { WriterOptions } from '../../../src/client/writer/writer-options.ts';

const VALUES = Array.from({ length: 60 }, (_unused, i) => String(i));

describe('the writer', function () {
  this.timeout(60_000);
  let broker: Broker;
  let client: KafkaClient;
  let topic: string;
  let topics = 0;

  before(async () => {
    broker = await Broker.start({ port: 0, settings: { 'message.max.bytes': '300' } });
    client = clientOf(clientConfig({ servers: broker.bootstrapServers, file: undefined }, {}));
  });

  beforeEach(() => {
    topic = `t${topics++}`;
    broker.faults.clear();
  });

  after(async () => {
    client.close();
    await broker.stop();
  });

  async function write(options: WriterOptions, values = VALUES): Promise<Outcome[]> {
    const writer = await RecordWriter.open(client, topic, { batchBytes: 100, retryMs: 1, ...options });
    const outcomes: Outcome[] = [];
    for (const [index, value] of values.entries())
      writer.write({ key: null, value: Buffer.from(value) }, (outcome) => void (outcomes[index] = outcome));
    await writer.flush();
    writer.close();
    return outcomes;
  }

  const stored = async (): Promise<unknown[]> => (await broker.messages(topic)).map(({ value }) => value);
  const offsetsOf = (outcomes: readonly Outcome[]) => outcomes.map((one) => (one.status === 'stored' ? one.offset : one.status));

  async function expectAllStored(options: WriterOptions = {}): Promise<void> {
    expect(offsetsOf(await write(options))).to.deep.equal(VALUES.map(Number));
    expect(await stored()).to.deep.equal(VALUES);
  }

  for (const call of [1, 3]) {
    for (const error of [
      'NOT_LEADER_OR_FOLLOWER',
      'NOT_ENOUGH_REPLICAS',
      'OUT_OF_ORDER_SEQUENCE_NUMBER',
      'UNKNOWN_PRODUCER_ID',
    ] as const)
      it(`stores each record once and in order after ${error} for request ${call}`, async () => {
        const fault = broker.faults.on('Produce').error(error).onCall(call);
        await expectAllStored();
        expect(fault.hits).to.have.length(1);
      });

    it(`stores each record once and in order if the answer to request ${call} is lost`, async () => {
      const fault = broker.faults.on('Produce').after().disconnect().onCall(call);
      await expectAllStored();
      expect(fault.hits).to.have.length(1);
    });
  }

  it('counts DUPLICATE_SEQUENCE_NUMBER as stored', async () => {
    broker.faults.on('Produce').after().error('DUPLICATE_SEQUENCE_NUMBER').once();
    expect([offsetsOf(await write({}, ['a'])), await stored()]).to.deep.equal([[-1], ['a']]);
  });

  it('splits a batch that is too large', () => expectAllStored({ batchBytes: 400 }));

  it('continues after a record that is too large, unless it has to stop', async () => {
    const values = ['a', 'x'.repeat(400), 'b', 'c'];
    expect(offsetsOf(await write({}, values))).to.deep.equal([0, 'not stored', 1, 2]);
    expect(offsetsOf(await write({ stopsAtFailure: true }, values))).to.deep.equal([3, 'not stored', 'not stored', 'not stored']);
    expect(await stored()).to.deep.equal(['a', 'b', 'c', 'a']);
  });

  it('continues after a batch whose outcome is unknown', async () => {
    broker.faults.on('Produce').after().error('REQUEST_TIMED_OUT').times(2);
    expect(offsetsOf(await write({ retries: 1, batchBytes: 0 }, ['a', 'b']))).to.deep.equal(['unknown', 1]);
    expect(await stored()).to.deep.equal(['a', 'b']);
  });

  for (const [api, error] of [
    ['InitProducerId', 'CLUSTER_AUTHORIZATION_FAILED'],
    ['Produce', 'UNSUPPORTED_FOR_MESSAGE_FORMAT'],
  ] as const)
    it(`gives up idempotence after ${error}, unless it is required`, async () => {
      broker.faults.on(api).error(error).times(2);
      const required = await write({ isIdempotent: true }, ['a']).then(offsetsOf, () => ['not stored']);
      expect(required).to.deep.equal(['not stored']);
      await expectAllStored();
    });

  it('knows that a record is not stored if the broker could not be reached', async () => {
    const gone = await Broker.start({ port: 0 });
    const own = clientOf(clientConfig({ servers: gone.bootstrapServers, file: undefined }, {}));
    const writer = await RecordWriter.open(own, topic, { retries: 0 });
    await gone.stop();
    // The client notices the closed connection with this request at the latest.
    await own.any('metadata', { topics: [] }).catch(() => undefined);
    const outcome = await new Promise<Outcome>((resolve) => writer.write({ key: null, value: null }, resolve));
    writer.close();
    own.close();
    expect(outcome.status).to.equal('not stored');
  });

  it('has no room while its buffer is full', async () => {
    const fault = broker.faults.on('Produce').hold().once();
    const writer = await RecordWriter.open(client, topic, { bufferBytes: 1000 });
    for (const value of VALUES.slice(0, 10)) writer.write({ key: null, value: Buffer.from(value) }, () => undefined);
    let hasRoom = false;
    const room = writer.room().then(() => (hasRoom = true));
    await broker.waitFor({ fault });
    expect(hasRoom).to.equal(false);
    fault.release();
    await room;
    expect(await stored()).to.have.length(10);
    writer.close();
  });
});
