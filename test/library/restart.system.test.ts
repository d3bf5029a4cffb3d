/** Restarts of brokers while clients are connected. */
import { execFile } from 'node:child_process';
import { promisify } from 'node:util';
import { expect } from 'chai';
import { Broker } from '../../src/library/broker.ts';
import { Cluster } from '../../src/library/cluster.ts';
import { NodeClock } from '../../src/world/node/node-clock.ts';
import { controlOf } from '../support/control.ts';
import { byValue, client, eventually, join } from '../support/kafkajs.ts';
import { urlOfModule } from '../support/locations.ts';
import { address, PlainClient } from '../support/plain-client.ts';

describe('a restart', function () {
  this.timeout(60_000);

  it('keeps the data, ports, faults and recorded requests of a broker', async () => {
    await using broker = await Broker.start({
      port: 0,
      control: true,
      schemaRegistry: true,
      requests: true,
      topics: { orders: 1 },
    });
    const { bootstrapServers } = broker;
    const control = controlOf(() => broker);
    const producer = client(bootstrapServers).producer({ idempotent: true });
    await producer.connect();
    const send = (value: string) => producer.send({ topic: 'orders', messages: [{ value }] });
    const member = await join(client(bootstrapServers), 'billing', { topics: ['orders'] });
    const heartbeats = async () => (await broker.requests({ api: 'Heartbeat' })).length;
    // A restart may deliver a record again. kafkajs gives up if a restart interrupts its join, so the member must be back first.
    const processed = async (count: number): Promise<void> => {
      await member.until(() => new Set(member.received.map(byValue)).size === count);
      const earlier = await heartbeats();
      await eventually(heartbeats, (now) => now >= earlier + 2);
    };
    await send('one');
    await processed(1);
    const produces = async () => (await broker.requests({ api: 'Produce' })).length;
    const before = await produces();
    const fault = broker.faults.on('Produce').after().disconnect().once();

    const clock = new NodeClock();
    const startedMs = clock.monotonic();
    const restarted = broker.restart({ pauseMs: 200 });
    const sent = send('two');
    await restarted;
    expect(clock.monotonic() - startedMs).to.be.at.least(200);
    await sent;
    await processed(2);
    expect((await broker.messages('orders')).map(({ value }) => value)).to.deep.equal(['one', 'two']);
    expect([broker.bootstrapServers, fault.hits.length]).to.deep.equal([bootstrapServers, 1]);
    expect(await produces()).to.be.above(before);

    await control.ask('POST', 'brokers/1/restart', { pauseMs: 0 });
    await send('three');
    await processed(3);
    expect(await (await fetch(`${broker.schemaRegistryUrl}/subjects`)).json()).to.deep.equal([]);
    expect(await control.refused('POST', 'brokers/2/restart', {})).to.equal('404 there is no broker 2; this is broker 1');
    expect(await control.refused('POST', 'brokers/1/restart', { kill: true })).to.match(/^409 .*kill its process$/);
    await Promise.all([member.stop(), producer.disconnect()]);
    await broker.reset();
    expect(await broker.messages('orders')).to.deep.equal([]);
  });

  it('lists the only broker in Metadata until its connections close', async () => {
    await using broker = await Broker.start({ port: 0 });
    const plain = new PlainClient(address(broker.bootstrapServers));
    const lists = new Set<string>();
    const ask = async (): Promise<void> => {
      const { brokers } = await plain.call('metadata', { topics: [] }, 8, 'producer');
      lists.add(brokers.map(({ host, port }) => `${host}:${port}`).join());
    };
    const askUntilClosed = (): Promise<void> => ask().then(askUntilClosed, () => plain.close());
    await ask();
    await Promise.all([askUntilClosed(), broker.restart()]);
    expect([...lists]).to.deep.equal([broker.bootstrapServers]);
  });

  it('ends when the broker is stopped', async () => {
    const broker = await Broker.start({ port: 0 });
    const restarted = broker.restart({ pauseMs: 300_000 });
    expect(broker.isRunning).to.equal(false);
    await broker.stop();
    await restarted;
    expect(broker.isRunning).to.equal(false);
    const again = await broker.restart().then(
      () => 'restarted',
      (error: Error) => error.message,
    );
    expect(again).to.equal('the broker has been stopped; start another one');
  });

  it('does not keep a process running after the broker or the cluster is stopped', async () => {
    const program = `
      import { Broker } from '${urlOfModule('src/library/broker.ts')}';
      import { Cluster } from '${urlOfModule('src/library/cluster.ts')}';
      const broker = await Broker.start({ port: 0 });
      broker.restart({ pauseMs: 300_000 });
      const cluster = await Cluster.start({ brokers: 1, control: true });
      const { controlUrl, controlToken, brokers } = cluster;
      const headers = { authorization: 'Bearer ' + controlToken };
      const request = { method: 'POST', headers, body: '{"pauseMs":300000}' };
      fetch(controlUrl + '/api/brokers/1/restart', request).catch(() => undefined);
      while (brokers[0].isRunning) await new Promise((resolve) => setTimeout(resolve, 10));
      await Promise.all([broker.stop(), cluster.stop()]);
      process.on('exit', () => console.log(brokers[0].isRunning));`;
    const args = ['--input-type=module', '--eval', program];
    const { stdout } = await promisify(execFile)(process.execPath, args, { timeout: this.timeout() });
    expect(stdout).to.equal('false\n');
  });

  it('of a node in a cluster is clean or a kill', async () => {
    await using cluster = await Cluster.start({ brokers: 2, control: true, topics: { orders: { partitions: 1, replicas: 2 } } });
    const control = controlOf(() => cluster);
    const producer = client(...cluster.bootstrapServers.split(',')).producer();
    await producer.connect();
    for (const [nodeId, kill] of [
      [1, false],
      [2, true],
      [100, true],
    ] as const) {
      await control.ask('POST', `brokers/${nodeId}/restart`, { kill, pauseMs: 10 });
      await producer.send({ topic: 'orders', messages: [{ value: `${nodeId}` }] });
    }
    expect((await cluster.messages('orders')).map(({ value }) => value)).to.deep.equal(['1', '2', '100']);
    expect(await control.refused('POST', 'brokers/3/restart', {})).to.equal(
      '404 there is no node 3; there are brokers 1 to 2, and 100, which is the controller',
    );
    await control.ask('POST', 'brokers/1/stop', {});
    expect(cluster.brokers.map(({ isRunning }) => isRunning)).to.deep.equal([false, true]);
    await control.ask('POST', 'brokers/1/restart', { pauseMs: 300_000 });
    expect(cluster.brokers.map(({ isRunning }) => isRunning)).to.deep.equal([true, true]);
    await producer.disconnect();
  });
});
