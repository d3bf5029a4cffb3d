/** The control interface for all brokers of a cluster. */
import { expect } from 'chai';
import type { BrokerServices } from '../../src/api/context.ts';
import { readPackageVersion } from '../../src/library/version.ts';
import type { RemoteController } from '../../src/host/metadata/remote-controller.ts';
import { Cluster } from '../../src/library/cluster.ts';
import { streamFromAllBrokers } from '../../src/control/streaming.ts';
import { defineStreamOperation } from '../../src/control/operation.ts';
import { Type } from 'typebox';
import { controlOf } from '../support/control.ts';
import { eventually } from '../support/kafkajs.ts';
import type { FaultList } from '../../src/control/operations/faults.ts';
import { ask as question } from '../support/one-question.ts';

const startCluster = (): Promise<Cluster> => Cluster.start({ brokers: 2, control: true, topics: { orders: 2 } });

const askerOf =
  (cluster: () => Cluster) =>
  async (path: string): Promise<readonly [number, unknown]> => {
    const response = await fetch(`${cluster().controlUrl}${path}`);
    return [response.status, await response.json()];
  };

describe('the control interface of a cluster', function () {
  this.timeout(60_000);
  let cluster: Cluster;
  before(async () => {
    cluster = await startCluster();
  });
  after(() => cluster.stop());

  const ask = askerOf(() => cluster);

  it('runs operations on all brokers, or on the selected broker', async () => {
    const { clusterId } = cluster;
    // A start's id is random, and earlier tests may have reset the cluster.
    const [, { brokers }] = (await ask('/api/broker')) as [
      number,
      { brokers: { answer: { startId: string; resetNumber: number } }[] },
    ];
    expect(brokers[0]?.answer.startId).not.to.equal(brokers[1]?.answer.startId);
    const [one, two] = cluster.brokers.map(({ id, bootstrapServers }, index) => ({
      startId: brokers[index]?.answer.startId,
      resetNumber: brokers[index]?.answer.resetNumber,
      nodeId: id,
      clusterId,
      bootstrapServers,
      version: readPackageVersion(),
    }));
    expect(await ask('/api/broker?broker=2')).to.deep.equal([200, two]);
    expect(await ask('/api/broker')).to.deep.equal([
      200,
      {
        brokers: [
          { broker: 1, answer: one },
          { broker: 2, answer: two },
        ],
      },
    ]);
    expect(await ask('/api/broker?broker=3')).to.deep.equal([
      404,
      { error: { code: 'missing', message: 'there is no broker 3; there are 1, 2' } },
    ]);
  });

  it('answers a change of the metadata only when all brokers have it', async () => {
    const control = controlOf(() => cluster);
    const [first, slow] = cluster.brokers.map(({ services }) => services) as [BrokerServices, BrokerServices];
    const changes = [
      ['POST', 'topics', { name: 'late' }, ({ image }) => image.topicsByName.has('late')],
      ['POST', 'topics/late/partitions', { count: 2 }, ({ image }) => image.partition('late', 1) !== undefined],
      ['DELETE', 'topics/late', undefined, ({ image }) => !image.topicsByName.has('late')],
      ['PUT', 'users', { name: 'alice', password: 'secret' }, ({ image }) => image.scramCredentials.size === 1],
    ] satisfies [Parameters<typeof control.ask>[0], string, unknown, (services: BrokerServices) => boolean][];
    for (const [method, path, body, isKnownTo] of changes) {
      const answered = control.ask(method, path, body).then(() => isKnownTo(slow));
      await (slow.controller as RemoteController).withMetadataFrozen(async () => {
        await eventually(async () => first, isKnownTo);
        await control.ask('GET', 'broker');
      });
      expect(await answered, `${method} ${path}`).to.equal(true);
    }
  });

  it('moves the leader of a partition to another broker', async () => {
    const next = cluster.partition('orders', 0).leader === 1 ? 2 : 1;
    const move = async (broker: number): Promise<unknown> => {
      const headers = { authorization: `Bearer ${cluster.controlToken}`, 'content-type': 'application/json' };
      const url = `${cluster.controlUrl}/api/topics/orders/partitions/0/leader`;
      return (await fetch(url, { method: 'PUT', headers, body: JSON.stringify({ broker }) })).json();
    };
    expect(await move(next)).to.deep.equal({});
    expect(cluster.partition('orders', 0).leader).to.equal(next);
    const message = 'broker 7 has no replica of orders-0; brokers 1, 2 have one';
    const sorted = JSON.stringify(await move(7)).replace('2, 1', '1, 2');
    expect(JSON.parse(sorted)).to.deep.equal({ error: { code: 'invalid', message } });
  });

  it('sets a fault that hits one request, although each broker has a part of it', async () => {
    const headers = { authorization: `Bearer ${cluster.controlToken}`, 'content-type': 'application/json' };
    const body = JSON.stringify({ api: 'Metadata', effect: 'delay', delayMs: 0, onCall: 3 });
    await fetch(`${cluster.controlUrl}/api/faults`, { method: 'POST', headers, body });
    const ports = cluster.brokers.map(({ bootstrapServers }) => Number(bootstrapServers.split(':')[1]));
    await Promise.all([...ports, ...ports, ...ports].map((port) => question(port, '127.0.0.1', 'metadata', 12, { topics: [] })));
    const [, { faults }] = (await ask('/api/faults')) as readonly [number, FaultList];
    expect(faults.map(({ isOver }) => isOver)).to.deep.equal([true, true]);
    expect(faults.flatMap(({ hits }) => hits)).to.have.length(1);
  });

  it('merges the streams of all brokers', async () => {
    const things: Record<number, readonly (() => Promise<object>)[]> = {};
    let release: (value: object) => void = () => undefined;
    things[1] = [() => new Promise((resolve) => void (release = resolve))];
    things[2] = [() => Promise.resolve({ n: 1 }), () => Promise.resolve({ n: 2 })];
    const actors = [1, 2].map((id) => ({
      id,
      isRemote: false,
      runOperation: async () =>
        (async function* () {
          for (const thing of things[id] ?? []) yield await thing();
        })(),
    }));
    const tail = defineStreamOperation({
      method: 'GET',
      path: 'x',
      summary: 'X',
      isMutating: false,
      responseSchema: Type.Object({}),
      run: async function* () {},
    });
    const seen: object[] = [];
    const input = { parameters: {}, body: undefined, signal: new AbortController().signal, accept: undefined };
    for await (const thing of await streamFromAllBrokers(actors, tail, input)) {
      seen.push(thing);
      if (seen.length === 2) release({ n: 3 });
    }
    expect(seen).to.deep.equal([
      { n: 1, broker: 2 },
      { n: 2, broker: 2 },
      { n: 3, broker: 1 },
    ]);
  });

  it('moves the coordinator of a group to another broker', async () => {
    const { ask: request } = (await cluster.brokers[0]?.laboratory) ?? expect.fail('broker 1 does not run');
    const coordinator = async () => {
      const { coordinators } = await request('findCoordinator', { keyType: 0, coordinatorKeys: ['billing'] });
      return coordinators[0]?.nodeId ?? -1;
    };
    const before = await eventually(coordinator, (nodeId) => nodeId > 0);
    await cluster.moveCoordinator({ group: 'billing' }, 3 - before);
    expect(await coordinator()).to.equal(3 - before);
    const control = controlOf(() => cluster);
    expect(await control.ask('PUT', 'coordinator?group=billing', { broker: before })).to.deep.equal({});
    await eventually(coordinator, (nodeId) => nodeId === before);
    expect(await control.refused('PUT', 'coordinator', { broker: 1 })).to.match(/^400 a coordinator belongs to either/);
  });
});

describe('the control interface of a cluster that a test stops or resets', () => {
  let cluster: Cluster;
  beforeEach(async () => {
    cluster = await startCluster();
  });
  afterEach(() => cluster.stop());

  const ask = askerOf(() => cluster);

  it('reports ready when all brokers are ready', async () => {
    expect(await ask('/health')).to.deep.equal([200, { isReady: true, reasons: [] }]);
    await cluster.brokers[1]?.stop();
    const reason = 'the broker is not running, or still starting: it may be recovering its logs';
    expect(await ask('/health')).to.deep.equal([503, { isReady: false, reasons: [`broker 2: ${reason}`] }]);
    expect(await ask('/health?broker=1')).to.deep.equal([200, { isReady: true, reasons: [] }]);
    const [status, answer] = (await ask('/api/broker')) as [number, { brokers: object[] }];
    const error = { code: 'unavailable', message: 'broker 2 is not running, or still starting' };
    expect([status, answer.brokers[1]]).to.deep.equal([200, { broker: 2, error }]);
    await cluster.brokers[1]?.restart();
    expect(await ask('/health')).to.deep.equal([200, { isReady: true, reasons: [] }]);
  });

  it('resets and restores the whole cluster', async () => {
    const [first] = cluster.brokers;
    const names = () => [...(first?.services.image.topicsByName.keys() ?? [])];
    const change = async (method: string, path: string, body?: object): Promise<readonly [number, unknown]> => {
      const headers = { authorization: `Bearer ${cluster.controlToken}` };
      const response = await fetch(`${cluster.controlUrl}/api/${path}`, {
        method,
        headers,
        ...(body === undefined ? {} : { body: JSON.stringify(body) }),
      });
      return [response.status, await response.json()];
    };
    expect((await change('POST', 'topics', { name: 'made' }))[0]).to.equal(200);
    expect(await change('PUT', 'snapshots/seeded')).to.deep.equal([200, {}]);
    expect(await change('POST', 'reset')).to.deep.equal([200, {}]);
    expect(names()).to.deep.equal(['orders']);
    expect(await change('POST', 'snapshots/seeded/restore')).to.deep.equal([200, {}]);
    expect(names().sort()).to.deep.equal(['made', 'orders']);
    const [, { snapshots }] = (await ask('/api/snapshots')) as [number, { snapshots: { name: string }[] }];
    expect(snapshots.map(({ name }) => name)).to.deep.equal(['seeded']);
    expect(await change('POST', 'reset?broker=2')).to.deep.equal([
      409,
      {
        error: {
          code: 'conflict',
          message: 'this operation applies to the whole cluster; leave out broker=2',
        },
      },
    ]);
  });
});

describe('a fault that the brokers of a cluster count together', function () {
  this.timeout(60_000);

  it('lets a killed broker restart, and stays', async () => {
    await using cluster = await startCluster();
    const control = controlOf(() => cluster);
    await control.ask('POST', 'faults', { api: 'ListGroups', effect: 'disconnect', times: 1 });

    await control.ask('POST', 'brokers/2/restart', { kill: true });
    expect(cluster.brokers.map(({ faults }) => faults.list().map(({ isOver }) => isOver))).to.deep.equal([[false], [false]]);
  });
});
