/** A broker is killed, and gets a new partition while it is down. It has lost nothing, whatever it had under this name. */
import { expect } from 'chai';
import { DIRECTORY_UNASSIGNED, directoryOf } from '../../src/wire/directory-id.ts';
import { ErrorCode } from '../../src/wire/generated/errors.ts';
import { createTopic, deleteTopic } from './admin.ts';
import { Client } from './client.ts';
import { targetsOf } from './cluster-model.ts';
import { fetchToEnd } from './fetcher.ts';
import { finish, recover } from './operator.ts';
import { producePlainly } from './producer.ts';
import type { SimulatedNode } from './simulated-node.ts';
import { SimulatedWorld } from './world.ts';

const SEED = Number(process.env['SEED'] ?? 1);
const FOLDER = '/data/orders-0';

type Scenario = (world: SimulatedWorld, node: SimulatedNode, client: Client) => Promise<void>;

/** The scenario ends with the kill of broker 3, which then becomes the only replica in the ISR of the new partition. */
async function expectLeaderAfter(scenario: Scenario): Promise<void> {
  const settings = { 'log.segment.delete.delay.ms': '0' };
  const world = new SimulatedWorld({ seed: SEED, layout: 'one controller', settings, faults: [] });
  const [first, second, third] = world.brokers as [SimulatedNode, SimulatedNode, SimulatedNode];

  await world.run(async () => {
    await world.until(() => world.isWhole);
    const client = new Client(world, 'client', () => [first]);
    await second.stop();
    await scenario(world, third, client);

    const assignments = [{ partitionIndex: 0, brokerIds: [3, 2] }];
    const topics = [{ name: 'orders', numPartitions: -1, replicationFactor: -1, assignments, configs: [] }];
    const created = (await client.askNode(first, 'createTopics', 7, { topics, timeoutMs: 2000 }))?.topics[0];
    expect(created?.errorCode).to.equal(ErrorCode.NONE);
    world.model.topicCreated('orders', created?.topicId ?? '', 1, {}, true);

    await finish(world);
  });
  expect([...world.events.keys()]).not.to.include('unclean election');
}

async function createInCheckpoints(world: SimulatedWorld, node: SimulatedNode, client: Client, partitions = 1) {
  const topic = await createTopic(client, 'orders', partitions, {});
  await world.until(() => node.broker?.services.partitions.find('orders', 0) !== undefined);
  await node.broker?.services.logDirectories[0]?.checkpoint();
  return topic;
}

describe('A partition that is created while its leader is dead gets this leader back', () => {
  for (const partitions of [1, 55])
    it(`if the broker has just deleted a topic of the same name with ${partitions} partitions`, () =>
      expectLeaderAfter(async (world, node, client) => {
        const topic = await createInCheckpoints(world, node, client, partitions);
        const killer = { afterStep: () => node.files.stat(FOLDER) === undefined && node.die('kill') };
        world.checkers.push(killer);
        await deleteTopic(client, topic);
        await world.until(() => node.state === 'down');
        world.checkers.pop();
      }));

  it('if the broker has deleted a topic of the same name during its startup', () =>
    expectLeaderAfter(async (world, node, client) => {
      const topic = await createInCheckpoints(world, node, client);
      await node.stop();
      await deleteTopic(client, topic);
      node.start();
      await world.until(() => node.state === 'up');
      node.die('kill');
    }));

  it('if the folder of a deleted topic of the same name lacks its segments', () =>
    expectLeaderAfter(async (world, node, client) => {
      const topic = await createInCheckpoints(world, node, client);
      node.die('kill');
      node.files.remove(`${FOLDER}/00000000000000000000.log`);
      await deleteTopic(client, topic);
    }));

  it('if the broker has deleted its only topic before its first periodic checkpoint', () =>
    expectLeaderAfter(async (world, node, client) => {
      const topic = await createTopic(client, 'orders', 1, {});
      await world.until(() => node.files.stat(FOLDER) !== undefined);
      await deleteTopic(client, topic);
      await world.until(() => node.files.list('/data').every(({ name }) => !name.startsWith('orders')));
      node.die('kill');
    }));
});

/** Until the broker's next start, no AssignReplicasToDirs request reaches the controller. */
function withholdAssignments({ broker }: SimulatedNode): void {
  if (broker === undefined) throw new Error('the broker is down');

  const { controller } = broker.services;
  const submit = controller.submit.bind(controller);
  controller.submit = (operation, request) =>
    operation === 'assignReplicasToDirs' ? new Promise(() => {}) : submit(operation, request);
}

describe('A leader that has not recorded the directory of a new replica, when all brokers die', () => {
  const losses: Record<string, (node: SimulatedNode, path: string) => void> = {
    'this directory': (node, path) => node.replaceDirectory(path),
    'all its disks': (node) => node.replaceDisk(false),
  };

  for (const [lost, lose] of Object.entries(losses))
    it(`is not elected after the loss of ${lost}`, async () => {
      const plan = { seed: SEED, layout: 'one controller', settings: {}, faults: [], moreLogDirectories: ['/second'] } as const;
      const world = new SimulatedWorld(plan);

      await world.run(async () => {
        await world.until(() => world.isWhole);
        const client = new Client(world, 'client');
        // The next replica goes to the directory with fewer logs.
        await createTopic(client, 'first', 1, {});
        for (const broker of world.brokers) withholdAssignments(broker);
        const targets = targetsOf([await createTopic(client, 'orders', 1, {})]);
        await producePlainly(client, targets, -1, 1);

        const partition = world.image?.partition('orders', 0);
        const node = world.brokers.find(({ id }) => id === partition?.leader);
        if (partition === undefined || node === undefined) throw new Error('orders-0 has no leader');
        expect(node.files.stat('/second/orders-0')).not.to.equal(undefined);
        expect(directoryOf(partition, node.id)).to.equal(DIRECTORY_UNASSIGNED);

        for (const broker of world.brokers) broker.die('kill');
        lose(node, '/second');

        await recover(world);
        await fetchToEnd(client, targets);
        await finish(world);
      });
    });
});
