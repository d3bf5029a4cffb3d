/** Copies of a broker or cluster that are started over HTTP. */
import { readFileSync } from 'node:fs';
import { expect } from 'chai';
import { Broker } from '../../src/library/broker.ts';
import { Cluster } from '../../src/library/cluster.ts';
import { byValue, client, readAll } from '../support/kafkajs.ts';

describe('forks that are started over HTTP', function () {
  this.timeout(60_000);

  interface Forked {
    readonly id: number;
    readonly bootstrapServers: string;
    readonly controlUrl: string;
  }
  const ask = async <T>(place: Pick<Broker, 'controlToken'>, url: string | undefined, method = 'POST'): Promise<T> => {
    const response = await fetch(`${url}`, { method, headers: { authorization: `Bearer ${place.controlToken}` } });
    return (await response.json()) as T;
  };
  const isThere = (url: string): Promise<boolean> =>
    fetch(`${url}/health`).then(
      () => true,
      () => false,
    );

  it('run independently until they are stopped, or until the original broker is stopped or reset', async () => {
    const broker = await Broker.start({ port: 0, control: true, topics: { orders: 1 } });
    const fork = () => ask<Forked>(broker, `${broker.controlUrl}/api/fork`);
    const producer = client(broker.bootstrapServers).producer();
    await producer.connect();
    await producer.send({ topic: 'orders', messages: [{ value: 'common' }] });
    await producer.disconnect();
    const first = await fork();
    expect((await readAll(client(first.bootstrapServers), ['orders'], 1)).map(byValue)).to.deep.equal(['common']);
    expect(await ask(broker, `${first.controlUrl}/api/reset`)).to.deep.equal({});
    expect((await broker.messages('orders')).length).to.equal(1);
    const stop = () => ask(broker, `${broker.controlUrl}/api/forks/${first.id}`, 'DELETE');
    expect([await stop(), await stop()]).to.deep.equal([{ stopped: true }, { stopped: false }]);
    expect(await isThere(first.controlUrl)).to.equal(false);
    const second = await fork();
    expect(await isThere(second.controlUrl)).to.equal(true);
    await broker.reset();
    expect(await isThere(second.controlUrl)).to.equal(false);
    const third = await fork();
    await broker.stop();
    expect(await isThere(third.controlUrl)).to.equal(false);
  });

  it('are found by secured clients and by clients of their schema registry', async () => {
    await using broker = await Broker.start({ port: 0, control: true, tls: 'auto', schemaRegistry: true });
    const { caFile, schemaRegistryUrl } = await ask<Record<string, string>>(broker, `${broker.controlUrl}/api/fork`);
    expect(readFileSync(caFile ?? '', 'utf8')).to.match(/^-----BEGIN CERTIFICATE-----/);
    expect(caFile).not.to.equal(broker.caFile);
    expect(schemaRegistryUrl)
      .to.match(/^https:\/\/localhost:\d+$/)
      .and.not.equal(broker.schemaRegistryUrl);
  });

  it('copy a whole cluster if the original is a cluster', async () => {
    await using cluster = await Cluster.start({ brokers: 2, control: true, topics: { orders: 2 } });
    const producer = client(...cluster.bootstrapServers.split(',')).producer();
    await producer.connect();
    await producer.send({ topic: 'orders', messages: [{ value: 'common' }] });
    const { id, controlUrl, bootstrapServers } = await ask<Forked>(cluster, `${cluster.controlUrl}/api/fork`);
    await producer.send({ topic: 'orders', messages: [{ value: 'here' }] });
    await producer.disconnect();
    expect((await readAll(client(...bootstrapServers.split(',')), ['orders'], 1)).map(byValue)).to.deep.equal(['common']);
    expect(await ask(cluster, `${controlUrl}/api/reset`)).to.deep.equal({});
    expect((await cluster.messages('orders')).length).to.equal(2);
    expect(await ask(cluster, `${cluster.controlUrl}/api/forks/${id}`, 'DELETE')).to.deep.equal({ stopped: true });
    expect(await isThere(controlUrl)).to.equal(false);
  });
});
