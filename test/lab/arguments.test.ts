/** A test function that lacks an argument names what it needs. */
import { expect } from 'chai';
import { Broker } from '../../src/library/broker.ts';
import { Cluster } from '../../src/library/cluster.ts';
import { address, PlainClient } from '../support/plain-client.ts';

const OF_BOTH = ['messages', 'waitFor', 'snapshot', 'restore', 'explain', 'expel', 'rebalance', 'truncate'];

async function failureOf(target: object, name: string, ...given: unknown[]): Promise<string> {
  try {
    const result = await (Reflect.get(target, name) as (...given: unknown[]) => unknown).apply(target, given);
    await (result as Partial<AsyncGenerator> | undefined)?.next?.();
    return 'no failure';
  } catch (error) {
    return (error as Error).message;
  }
}

async function expectNeeds(target: object, names: readonly string[]): Promise<void> {
  for (const name of names)
    for (const given of [[], [null], [true]])
      expect(await failureOf(target, name, ...given)).to.match(new RegExp(`^${name} (needs|takes) `));
}

describe('the arguments of test functions', function () {
  this.timeout(60_000);

  it('are checked by a broker', async () => {
    await using broker = await Broker.start({ port: 0, topics: { orders: 1 } });
    await expectNeeds(broker, [...OF_BOTH, 'tail']);
    expect(await failureOf(broker, 'truncate', 'orders', 0)).to.equal(
      "truncate needs an offset; for example, truncate('orders', 0, 5)",
    );
    expect(await failureOf(broker, 'explain', 'billing')).to.include('not "billing"');
    expect(await failureOf(broker, 'waitFor', { messages: 1 })).to.match(/^waitFor takes/);
    expect(await failureOf(broker, 'requests', 'Produce')).to.match(/^requests takes a filter/);
    expect(await failureOf(broker.faults, 'on')).to.match(/^name an API/);
    expect(await failureOf(broker.time, 'advance')).to.match(/^a duration is/);
  });

  it('get no empty result from a stopped broker', async () => {
    const broker = await Broker.start({ port: 0, topics: { orders: 1 } });
    await broker.stop();
    expect(await failureOf(broker, 'messages', 'orders')).to.equal('the broker has been stopped; start another one');
  });

  it('are checked by a cluster', async () => {
    await using cluster = await Cluster.start({ brokers: 1 });
    await expectNeeds(cluster, [...OF_BOTH, 'partition', 'moveLeader', 'moveCoordinator']);
  });

  it('name an API in any letter case', async () => {
    await using broker = await Broker.start({ port: 0, requests: true });
    const fault = broker.faults.on('APIVERSIONS').delay(0).once();
    const plain = new PlainClient(address(broker.bootstrapServers));
    await plain.call('apiVersions', {}, 0, 'till').finally(() => plain.close());
    expect([fault.api, fault.hits.length]).to.eql(['ApiVersions', 1]);
    expect((await broker.requests({ api: 'apiversions' })).map(({ api }) => api)).to.eql(['ApiVersions']);
  });
});
