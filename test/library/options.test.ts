/** Invalid options from JavaScript, which has no types. The error names the option, and no broker is started. */
import { expect } from 'chai';
import kafkajs from 'kafkajs';
import { Broker, type BrokerOptions } from '../../src/library/broker.ts';
import { parseBrokerOptions } from '../../src/library/options.ts';

const client = (broker: Broker) => new kafkajs.Kafka({ brokers: [broker.bootstrapServers], logLevel: kafkajs.logLevel.NOTHING });

const refusal = async (options: unknown): Promise<unknown> => {
  const outcome = await Broker.start(options as BrokerOptions).catch((error: unknown) => error);
  if (outcome instanceof Broker) await outcome.stop();
  return outcome;
};

const WRONG: readonly (readonly [unknown, string])[] = [
  ['server.properties', 'Broker.start takes an object such as { port: 0 }, not "server.properties"'],
  [{ port: '' }, 'port of Broker.start takes a number from 0 to 65535, not ""'],
  [{ port: -1 }, 'port of Broker.start takes a number from 0 to 65535, not -1'],
  [{ port: null }, 'port of Broker.start takes a number from 0 to 65535, not null'],
  [{ topics: ['orders'] }, 'topics of Broker.start takes an object such as { orders: 3 }, not a list'],
  [{ topics: 'orders' }, 'topics of Broker.start takes an object such as { orders: 3 }, not "orders"'],
  [{ topics: new Map([['orders', 3]]) }, 'topics of Broker.start takes an object such as { orders: 3 }, not an object'],
  [{ topics: { orders: -3 } }, 'partitions of topic orders takes a whole number above 0, not -3'],
  [{ topics: { orders: '3' } }, 'topic orders takes a number of partitions or an object such as { partitions: 3 }, not "3"'],
  [{ topics: { orders: { configs: { 'retention.ms': {} } } } }, 'retention.ms of topic orders takes a text, a number'],
  [{ dataDir: '' }, 'dataDir of Broker.start takes the path of a directory; leave it out for a temporary one, not ""'],
  [{ settings: 'log.retention.ms=5' }, 'settings of Broker.start takes an object such as'],
  [{ settings: { 'log.retention.ms': null } }, 'log.retention.ms of settings takes a text, a number, true or false, not null'],
  [{ tls: true }, "tls of Broker.start takes 'auto'; certificates of your own belong in settings"],
  [{ users: { alice: 7 } }, "users of Broker.start takes an object of names and passwords, such as { alice: 'secret' }"],
  [{ kafkaDefaults: 'yes' }, 'kafkaDefaults of Broker.start takes true or false, not "yes"'],
  [{ clock: 'fake' }, "clock of Broker.start takes 'virtual', { virtual: new Date('2030-01-01') } or"],
  [{ clock: { virtual: new Date('then') } }, "clock of Broker.start takes 'virtual'"],
  [{ log: () => undefined }, 'log of Broker.start takes an object with the functions error, warn, info, debug, not a function'],
  [{ logLevel: 'verbose' }, 'logLevel of Broker.start takes error, warn, info, debug, not "verbose"'],
  [{ clusterId: 7 }, 'clusterId of Broker.start takes a non-empty string, not 7'],
  [{ onFatal: true }, 'onFatal of Broker.start takes a function, not true'],
];

describe('The options of Broker.start', () => {
  for (const [options, message] of WRONG)
    it(`are refused: ${message.slice(0, 70)}`, async () => {
      const error = await refusal(options);
      expect(error).to.have.property('name', 'SettingsError');
      expect(error).to.have.property('message').that.includes(message);
    });

  it('can be undefined, like missing environment variables', async () => {
    const options = { port: 0, dataDir: undefined, topics: { a: 1, b: undefined }, settings: { 'log.retention.ms': undefined } };
    await using broker = await Broker.start(options as unknown as BrokerOptions);
    expect(broker.settings.explicit().has('log.retention.ms')).to.equal(false);
    expect([...broker.services.image.topicsByName.keys()]).to.deep.equal(['a']);
  });

  it('can be null if the first release accepted that, and can contain -1 as counts of a topic', async () => {
    const none = { topics: null, settings: null, kafkaDefaults: null, clock: null, log: null, logLevel: null, clusterId: null };
    await (await Broker.start({ port: 0, ...none, onFatal: null } as unknown as BrokerOptions)).stop();
    const topics = { orders: { partitions: -1, replicationFactor: -1 } };
    await (await Broker.start({ port: 0, topics })).stop();
  });

  it('accept a string as the port', () => {
    expect(parseBrokerOptions({ port: '19092' }).port).to.equal(19092);
  });

  it("start a virtual clock at the current time, which clients' timestamps need, or at a given time", async () => {
    const before = Date.now();
    await using broker = await Broker.start({ port: 0, clock: 'virtual', topics: { orders: 1 }, kafkaDefaults: true });
    expect(broker.time.now()).to.be.within(before, Date.now());
    const producer = client(broker).producer();
    await producer.connect();
    await producer.send({ topic: 'orders', messages: [{ value: 'one' }] });
    await producer.disconnect();
    const virtual = new Date('2030-01-01');
    await using later = await Broker.start({ port: 0, clock: { virtual } });
    expect(later.time.now()).to.equal(virtual.getTime());
  });
});
