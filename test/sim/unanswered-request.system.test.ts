/** `SEED=n` gives it another course. */
import { expect } from 'chai';
import type { FakeSide } from './fake-network.ts';
import { strike } from './faults.ts';
import { SimulatedWorld } from './world.ts';

const SEED = Number(process.env['SEED'] ?? 1);

describe('The simulated operator', () => {
  it('fails the seed if a restarted voter does not answer', async () => {
    const world = new SimulatedWorld({ seed: SEED, layout: 'three controllers', faults: [] });
    const node = world.controllers[0] ?? expect.fail('there is no controller');

    const run = world.run(async () => {
      await world.until(() => world.isWhole);
      // Nodes connect with `connectTo`, so only the operator's request is held.
      const connect = world.network.connect.bind(world.network);
      world.network.connect = (...args) => {
        const client = connect(...args);
        (client.connection as FakeSide).peer.hold();
        return client;
      };
      await strike('all voters stop, and a majority loses its disks', { world, random: world.random, node, forMs: 1 });
    });

    expect(await run.then(() => 'no failure', String)).to.include('operator gets no answer to apiVersions in 60000 ms');
  });
});
