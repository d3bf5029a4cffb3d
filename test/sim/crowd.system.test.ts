/** `SEED=n` gives it another course. */
import { expect } from 'chai';
import { Client } from './client.ts';
import { connectInCrowd, occupyMemory } from './client-limits.ts';
import { Link } from './link.ts';
import { finish } from './operator.ts';
import { SimulatedWorld } from './world.ts';

const SEED = Number(process.env['SEED'] ?? 1);
const BOUND_MS = 5000;

describe('A simulated crowd that waits to be accepted', () => {
  it('gives up after a power cut, which closes none of its connections', async () => {
    const settings = { 'quota.window.num': '2', 'max.connection.creation.rate': '10' };
    const world = new SimulatedWorld({ seed: SEED, layout: 'one controller', faults: [], settings });
    const node = world.brokers[0] ?? expect.fail('there is no broker');
    const countWaiting = (): number => [...world.links].filter(({ name, waitingFor }) => name === 'crowd' && waitingFor).length;

    await world.run(async () => {
      await world.until(() => world.isWhole);
      const crowd = connectInCrowd(new Client(world, 'crowd'), node);
      await world.until(() => countWaiting() > 10);
      await world.scheduler.sleep(20);
      expect(countWaiting()).to.be.above(0);

      node.die('power cut', 100);
      await world.within(
        BOUND_MS,
        () => `${countWaiting()} clients still wait`,
        () => countWaiting() === 0,
      );
      await crowd;
      await finish(world);
    });
  });

  it('stays connected beyond the backlog, until a broker in its controlled shutdown closes its port', async () => {
    const settings = { 'quota.window.num': '2', 'max.connection.creation.rate': '10' };
    const world = new SimulatedWorld({ seed: SEED, layout: 'one controller', faults: [], settings });
    const node = world.brokers[0] ?? expect.fail('there is no broker');

    await world.run(async () => {
      await world.until(() => world.isWhole);
      // The shutdown waits for the controller.
      world.controllers[0]?.freeze(500);
      const stopped = node.stop();
      const links = Array.from({ length: 100 }, () => new Link(world, node.port, 'crowd', world.random));
      await world.until(() => links.some(({ isOpen }) => !isOpen));

      expect(world.network.inUse.ports).to.not.include(node.port);
      await stopped;
    });
  });
});

describe('A simulated client that occupies the memory of a broker', () => {
  it('gives up after a power cut, which does not close its connections', async () => {
    const settings = { 'queued.max.request.bytes': '200000', 'socket.request.max.bytes': '200000' };
    const world = new SimulatedWorld({ seed: SEED, layout: 'one controller', faults: [], settings });
    const node = world.brokers[0] ?? expect.fail('there is no broker');
    let isDone = false;

    await world.run(async () => {
      await world.until(() => world.isWhole);
      // A third of these clients send the rest of their request, and wait for the response.
      void world.supervise(occupyMemory(new Client(world, 'hoarder'), node, 100, 20).then(() => (isDone = true)));
      await world.scheduler.sleep(50);
      node.freeze(1000);
      await world.scheduler.sleep(200);
      expect(isDone).to.equal(false);

      node.die('power cut', 100);
      await world.within(
        BOUND_MS,
        () => 'the client still waits',
        () => isDone,
      );
      await finish(world);
    });
  });
});
