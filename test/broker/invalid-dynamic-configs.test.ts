/** A controller stores broker configs without checking them, for example from `kafka-configs --bootstrap-controller`. */
import { expect } from 'chai';
import { Broker } from '../../src/library/broker.ts';
import { ConfigResourceType } from '../../src/wire/config-resource.ts';

describe('Invalid dynamic configs of a broker', () => {
  let broker: Broker;
  let warnings: string[];

  beforeEach(async () => {
    warnings = [];
    const take = (message: string): void => void warnings.push(message);
    const log = { error: take, warn: take, info: take, debug: take };
    broker = await Broker.start({ port: 0, topics: { orders: 1 }, log });
  });
  afterEach(() => broker.stop());

  async function store(resourceName: string, values: Readonly<Record<string, string>>): Promise<void> {
    const configs = Object.entries(values).map(([name, value]) => ({ name, value, configOperation: 0 }));
    const resources = [{ resourceType: ConfigResourceType.BROKER, resourceName, configs }];
    await broker.services.controller.submit(
      'incrementalAlterConfigs',
      { resources, validateOnly: false },
      { isControllerListener: true },
    );
  }

  it('are ignored with one warning, while the valid ones apply', async () => {
    await store('', { 'log.cleaner.backoff.ms': '1s', 'message.max.bytes': '2000' });
    await store('1', { 'message.max.bytes': '-5' });

    expect(broker.services.configs.long('log.cleaner.backoff.ms')).to.equal(15_000);
    expect(broker.services.partitions.find('orders', 0)?.log.config.maxMessageBytes).to.equal(2000);
    expect(warnings.filter((message) => message.includes('is ignored'))).to.deep.equal([
      'the dynamic config log.cleaner.backoff.ms of the cluster is ignored: Invalid value 1s for configuration ' +
        'log.cleaner.backoff.ms: Not a number of type LONG; change or delete it',
      'the dynamic config message.max.bytes of this broker is ignored: Invalid value -5 for configuration ' +
        'message.max.bytes: Value must be at least 0; change or delete it',
    ]);
  });

  it('are ignored if they break a rule that a broker would have checked', async () => {
    const refused = { 'log.retention.ms': '0', 'log.cleaner.threads': '0', 'max.connections': '0' };
    await store('', { ...refused, 'max.connections.per.ip': '0', 'max.connections.per.ip.overrides': '127.0.0.1:5' });
    await store('1', { ...refused, 'listener.name.plaintext.max.connections': '0' });

    const { configs, partitions } = broker.services;
    expect(partitions.find('orders', 0)?.log.config.retentionMs).to.equal(604_800_000);
    const names = ['log.cleaner.threads', 'max.connections', 'max.connections.per.ip'] as const;
    expect(names.map((name) => configs.int(name))).to.deep.equal([1, 2_147_483_647, 0]);
    expect([...configs.explicit().keys()]).not.to.include('listener.name.plaintext.max.connections');
  });
});
