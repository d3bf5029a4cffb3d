/** A single broker deletes a topic without waiting for its checkpoints, which then name a log that it has not lost. */
import { expect } from 'chai';
import { createTopic, deleteTopic } from '../../sim/admin.ts';
import { Client } from '../../sim/client.ts';
import { targetsOf } from '../../sim/cluster-model.ts';
import { producePlainly } from '../../sim/producer.ts';
import type { SimulatedNode } from '../../sim/simulated-node.ts';
import { SimulatedWorld } from '../../sim/world.ts';

const WARNING = 'lacks the log of';
const CHANGES_OF_NAMES: ReadonlySet<string> = new Set(['make directory', 'rename', 'remove']);

type Scenario = (node: SimulatedNode, client: Client) => Promise<void>;

/** Runs the scenario on a broker with two directories. Returns the lines that the broker has logged. */
async function listLoggedLines(deleteDelayMs: number, scenario: Scenario): Promise<string[]> {
  const settings = { 'log.segment.delete.delay.ms': `${deleteDelayMs}` };
  const world = new SimulatedWorld({ seed: 1, layout: 'single broker', settings, faults: [], moreLogDirectories: ['/second'] });
  const lines: string[] = [];
  const logToTrace = world.trace.log.bind(world.trace);
  world.trace.log = (nowMs, line) => {
    lines.push(line);
    logToTrace(nowMs, line);
  };

  // The model of the records expects no lost folder.
  world.checkers.length = 0;
  await world.run(async () => {
    await world.until(() => world.isWhole);
    await scenario(world.brokers[0] as SimulatedNode, new Client(world, 'client'));
    await world.until(() => world.isWhole);
  });
  return lines;
}

const directoriesOf = ({ broker }: SimulatedNode) => broker?.services.logDirectories ?? [];

async function createInCheckpoints(node: SimulatedNode, client: Client, name: string) {
  const topic = await createTopic(client, name, 1, {});
  for (const directory of directoriesOf(node)) await directory.checkpoint();
  return topic;
}

async function moveOrders(node: SimulatedNode, client: Client, path: string): Promise<void> {
  await node.broker?.services.partitions.alterLogDir('orders', 0, path);
  await client.world.until(() => node.files.stat(`${path}/orders-0`) !== undefined);
  await node.broker?.services.partitions.movesSettled();
}

describe('A single broker that is killed while it creates a deleted topic again', () => {
  /** `prepare` leaves a deleted topic of this name. Each run dies before another change of a name on the disk. */
  async function expectNoWarning(name: string, deleteDelayMs: number, prepare: Scenario): Promise<void> {
    for (let survivedChanges = 0, isKilled = true; isKilled; survivedChanges++) {
      isKilled = false;
      const lines = await listLoggedLines(deleteDelayMs, async (node, client) => {
        await prepare(node, client);
        await client.world.scheduler.sleep(200);

        let changeCount = 0;
        node.beforeOperation = (operation) => {
          if (!CHANGES_OF_NAMES.has(operation) || changeCount++ !== survivedChanges) return;
          isKilled = true;
          node.die('kill', 1);
        };
        await createTopic(client, name, 1, {});
      });

      expect(lines.filter((line) => line.includes(WARNING))).to.deep.equal([]);
      if (survivedChanges === 0) expect(isKilled).to.equal(true);
    }
  }

  const deleteInCheckpoints =
    (name: string): Scenario =>
    async (node, client) =>
      deleteTopic(client, await createInCheckpoints(node, client, name));

  it('reports no missing log while the folder of the deleted topic exists', () =>
    expectNoWarning('orders', 60_000, deleteInCheckpoints('orders')));

  it('reports no missing log if that folder has a shortened name', () => {
    const name = 'o'.repeat(249);
    return expectNoWarning(name, 60_000, deleteInCheckpoints(name));
  });

  it('reports no missing log after that folder is removed', () => expectNoWarning('orders', 0, deleteInCheckpoints('orders')));

  it('reports no missing log after a startup has removed that folder', () =>
    expectNoWarning('orders', 0, async (node, client) => {
      const topic = await createInCheckpoints(node, client, 'orders');
      node.beforeOperation = (operation, path) => {
        if (operation === 'rename' && path.startsWith('/data/orders-0') && node.starts === 1) node.die('kill', 1);
      };
      await deleteTopic(client, topic);
      await client.world.until(() => node.starts === 2 && node.state === 'up');
    }));
});

describe('A single broker that has lost a folder', () => {
  /** `scenario` ends the process. */
  async function expectWarning(scenario: Scenario): Promise<void> {
    const lines = await listLoggedLines(60_000, async (node, client) => {
      await scenario(node, client);
      node.files = node.files.kill();
      await node.files.removeLater('/data/orders-0');
      node.mayHaveLostFiles = true;
      node.start();
    });
    expect(lines.join()).to.include(`/data ${WARNING} orders-0`);
  }

  it('warns after a kill, although a move has left a deleted folder of the same topic', () =>
    expectWarning(async (node, client) => {
      await createInCheckpoints(node, client, 'orders');
      for (const path of ['/second', '/data']) await moveOrders(node, client, path);
      node.die('kill');
    }));

  it('warns after a clean shutdown, although the folder of a deleted topic of the same name exists', () =>
    expectWarning(async (node, client) => {
      await deleteTopic(client, await createInCheckpoints(node, client, 'orders'));
      await producePlainly(client, targetsOf([await createTopic(client, 'orders', 1, {})]), -1, 1);
      await node.stop();
    }));
});
