/** `blumfeld config` for topics, brokers and groups. */
import { expect } from 'chai';
import { Broker } from '../../src/library/broker.ts';
import { type Done, runClient } from '../support/client-command.ts';

describe('blumfeld config', function () {
  this.timeout(60_000);
  let broker: Broker;

  before(async () => {
    broker = await Broker.start({ port: 0, topics: { orders: 1 }, kafkaDefaults: true });
  });

  after(() => broker.stop());

  const config = (...args: string[]): Promise<Done> => runClient(broker.bootstrapServers, ['config', ...args]);

  for (const [type, name, changed, value, from] of [
    ['topic', 'orders', 'retention.ms', '5000', 'topic'],
    ['broker', '1', 'log.cleaner.threads', '2', 'broker'],
    ['broker', 'all', 'log.retention.ms', '5000', 'all brokers'],
    ['group', 'readers', 'consumer.session.timeout.ms', '50000', 'group'],
  ] as const)
    it(`sets, describes and unsets ${changed} of ${type} ${name}`, async () => {
      expect((await config('set', type, name, `${changed}=${value}`)).code).to.equal(0);
      expect((await config('describe', type, name, changed, '--json')).values).to.deep.equal([{ config: changed, value, from }]);
      expect((await config('unset', type, name, changed)).code).to.equal(0);
      const after = (await config('describe', type, name, '--json')).values as { config: string }[];
      expect(after.map((row) => row.config)).not.to.include(changed);
    });

  it('reports why a broker rejects a config', async () => {
    const { code, stderr } = await config('set', 'topic', 'orders', 'retention=1');
    expect([code, stderr]).to.deep.equal([1, 'blumfeld: Topic orders: Unknown topic config name: retention\n']);
    expect((await config('describe', 'topic', 'nix')).code).to.equal(4);
    expect((await config('describe', 'broker', '7')).code).to.equal(4);
    expect((await config('describe', 'topics', 'nix')).code).to.equal(2);
  });
});
