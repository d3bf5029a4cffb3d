/** `SEED=n` gives it another course. */
import { expect } from 'chai';
import { Client } from './client.ts';
import { connectInCrowd } from './client-limits.ts';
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
});
