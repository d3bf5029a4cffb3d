/** `Cluster.start({ controllers: 3 })`: failover, test functions, and directories that are opened again. */
import assert from 'node:assert/strict';
import { mkdtempSync, readdirSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Cluster } from '../../../src/library/cluster.ts';
import type { ClusterOptions } from '../../../src/library/cluster/cluster-options.ts';
import type { ControllerList } from '../../../src/control/operations/brokers.ts';
import { controlOf } from '../../support/control.ts';

const ignore = (): void => undefined;
const log = { error: ignore, warn: ignore, info: ignore, debug: ignore };
const THREE = { brokers: 1, controllers: 3, topics: { orders: 1 }, control: true, log } as const;

const produce = (cluster: Cluster, value: string): Promise<unknown> =>
  controlOf(() => cluster).ask('POST', 'topics/orders/messages', { value });

const valuesOf = async (cluster: Cluster): Promise<unknown[]> => (await cluster.messages('orders')).map(({ value }) => value);

async function killActive(cluster: Cluster) {
  const active = await cluster.activeController();
  await active.kill();
  return active;
}

describe('a cluster with three controllers', function () {
  this.timeout(60_000);
  let dataDir: string;
  beforeEach(() => {
    dataDir = join(mkdtempSync(join(tmpdir(), 'blumfeld-controllers-')), 'data');
  });
  afterEach(() => rmSync(join(dataDir, '..'), { recursive: true, force: true }));

  it('takes snapshots, restores, forks and resets right after the death of the active controller', async () => {
    await using cluster = await Cluster.start(THREE);
    const afterKill = async <T>(run: () => Promise<T>): Promise<T> => {
      const killed = await killActive(cluster);
      const result = await run();
      assert.notEqual(await cluster.activeController(), killed);
      await killed.restart();
      return result;
    };
    await produce(cluster, 'kept');
    await afterKill(() => cluster.snapshot('one'));
    await produce(cluster, 'lost');
    await afterKill(() => cluster.restore('one'));
    assert.deepEqual(await valuesOf(cluster), ['kept']);
    await using fork = await afterKill(() => cluster.fork());
    await afterKill(() => cluster.reset());
    assert.deepEqual(await valuesOf(cluster), []);
    assert.deepEqual(await valuesOf(fork), ['kept']);
    assert.deepEqual(
      fork.controllers.map(({ id }) => id),
      [100, 101, 102],
    );
    assert.equal(cluster.controller, cluster.controllers[0]);
  });

  it('refuses at once without a majority, and lets the controllers restart one after another', async () => {
    await using cluster = await Cluster.start(THREE);
    const control = controlOf(() => cluster);
    const active = await cluster.activeController();
    const others = cluster.controllers.filter((one) => one !== active);
    for (const one of others) await one.kill();
    const ids = others.map(({ id }) => id).join(', ');
    const message = `no majority of the 3 controllers runs, so none is active; restart 1 of the controllers ${ids} first`;
    await assert.rejects(cluster.reset(), { message });
    await assert.rejects(cluster.snapshot('one'), { message });
    await assert.rejects(cluster.moveLeader('orders', 0, 1), { message });
    assert.equal(await control.refused('GET', 'controllers/active'), `409 ${message}`);
    // The second restart stops a controller that waits for the others.
    await active.restart();
    await active.restart();
    const { controllers } = await control.ask<ControllerList>('GET', 'controllers');
    assert.deepEqual(
      controllers,
      cluster.controllers.map(({ id, bootstrapServers }) => ({
        nodeId: id,
        address: bootstrapServers,
        isRunning: id === active.id,
        isActive: false,
      })),
    );
    assert.equal(cluster.partition('orders', 0).leader, 1);
    for (const one of others) await one.restart();
    await control.ask('POST', 'topics', { name: 'payments' });
    assert.equal(cluster.partition('payments', 0).leader, 1);
  });

  it('resets to the start of the cluster, although all controllers have restarted since', async () => {
    await using cluster = await Cluster.start(THREE);
    const users = (): number => cluster.brokers[0]?.services.image.scramCredentials.size ?? -1;
    await controlOf(() => cluster).ask('PUT', 'users', { name: 'alice', password: 'secret' });
    await cluster.waitFor(() => users() === 1);
    for (const one of cluster.controllers) await one.restart();
    await cluster.reset();
    assert.equal(users(), 0);
  });

  it('gives a topic a higher leader epoch than before a reset, also under the next controller', async () => {
    await using cluster = await Cluster.start({ ...THREE, topics: {} });
    const create = () => controlOf(() => cluster).ask('POST', 'topics', { name: 'orders' });
    await create();
    const epochNow = (): number => cluster.brokers[0]?.services.image.partition('orders', 0)?.leaderEpoch ?? -1;
    const before = epochNow();
    await cluster.reset();
    await killActive(cluster);
    await create();
    assert.ok(epochNow() > before);
  });

  const VARIANTS: Readonly<Record<string, ClusterOptions>> = {
    'a virtual clock': { clock: 'virtual' },
    'TLS, users and an authorizer': {
      tls: 'auto',
      users: { alice: 'secret' },
      settings: { 'authorizer.class.name': 'org.apache.kafka.metadata.authorizer.StandardAuthorizer' },
    },
    'the behaviour of an older release': { like: 'kafka:2.8' },
  };
  for (const [name, options] of Object.entries(VARIANTS)) {
    it(`moves a leader under another controller, with ${name}`, async () => {
      await using cluster = await Cluster.start({ ...THREE, brokers: 2, ...options });
      const killed = await killActive(cluster);
      const wanted = cluster.partition('orders', 0).leader === 1 ? 2 : 1;
      await cluster.moveLeader('orders', 0, wanted);
      assert.equal(cluster.partition('orders', 0).leader, wanted);
      await killed.restart();
      assert.equal(killed.services.image.partition('orders', 0)?.leader, wanted);
      await cluster.reset();
    });
  }

  it('opens its directory again, also after the loss of one controller, but not with another number of them', async () => {
    const start = (controllers: number) => Cluster.start({ ...THREE, controllers, dataDir });
    const remove = (folder: string): void => rmSync(join(dataDir, folder), { recursive: true });
    {
      await using cluster = await start(3);
      await produce(cluster, 'kept');
    }
    assert.deepEqual(readdirSync(dataDir).sort(), ['broker-1', 'controller', 'controller-101', 'controller-102']);
    await assert.rejects(start(1), /holds a cluster with 3 controllers, not with 1, and this number cannot change; start 3,/);
    remove('controller');
    {
      await using cluster = await start(3);
      assert.deepEqual(await valuesOf(cluster), ['kept']);
    }
    remove('controller-102');
    await assert.rejects(start(2), /holds a cluster with 3 controllers, not with 2/);
    remove('controller-101');
    await assert.rejects(start(3), /holds brokers without a majority of their controllers; restore .*controller-101, /);
  });

  it('shows all acknowledged records as soon as it has started again', async () => {
    for (let count = 0; count < 6; count++) {
      await using cluster = await Cluster.start({ ...THREE, brokers: 3, dataDir });
      assert.equal((await valuesOf(cluster)).length, count);
      await produce(cluster, 'kept');
    }
  });

  it('warns if it starts with a replica that does not catch up', async () => {
    const settings = { 'replica.fetch.max.bytes': 1 };
    const options = { ...THREE, brokers: 2, dataDir, settings, clock: 'virtual' } as const;
    {
      await using cluster = await Cluster.start(options);
      const change = (of: string, set: object) => controlOf(() => cluster).ask('PUT', `settings?${of}`, { set });
      await change('kind=topics&name=orders', { 'follower.replication.throttled.replicas': '*' });
      await change('kind=brokers&name=2', { 'follower.replication.throttled.rate': '1' });
      await cluster.brokers[1]?.stop();
      for (const value of ['first', 'second', 'third']) await produce(cluster, value.repeat(100));
    }
    const warnings: string[] = [];
    await using cluster = await Cluster.start({ ...options, log: { ...log, warn: (line) => warnings.push(line) } });
    assert.deepEqual(cluster.partition('orders', 0).isr, [1]);
    assert.ok(
      warnings.includes('some replicas are not in sync after 5000 ms; until they are, reads may lack the newest records'),
    );
  });

  it('refuses the directory of a cluster with one controller, and invalid numbers', async () => {
    await (await Cluster.start({ brokers: 1, dataDir })).stop();
    await assert.rejects(Cluster.start({ ...THREE, dataDir }), /holds a cluster with 1 controller, not with 3/);
    assert.deepEqual(readdirSync(dataDir).sort(), ['broker-1', 'controller']);
    await assert.rejects(Cluster.start({ controllers: 0 }), /controllers of Cluster.start takes a whole number from 1 to 9/);
  });
});
