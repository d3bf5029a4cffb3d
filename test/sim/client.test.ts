/** A situation of Blumfeld's own client that random faults would not reach. `SEED=n` gives it another course. */
import { expect } from 'chai';
import { prepareTopic, settled } from './client-simulation.ts';
import { ClientWorld } from './client-world.ts';
import { Writers } from './client-writers.ts';

const FOR_GOOD_MS = 3_600_000;

describe('a simulated writer', () => {
  it('finds the new leaders while the first broker is cut off from the cluster, and has outdated metadata', async () => {
    const world = new ClientWorld({ seed: Number(process.env['SEED'] ?? 1), layout: 'one controller', faults: [] });
    const { scheduler, brokers, nodes } = world;
    await world.run(async () => {
      await prepareTopic(world, brokers.length);
      const endMs = scheduler.nowMs + 4000;
      const writing = new Writers(world, false).run('writer', false, () => scheduler.nowMs > endMs);
      await scheduler.sleep(1000);
      // Clients ask the first bootstrap server first.
      const isolated = brokers[0] ?? expect.fail('the cluster has no brokers');
      for (const other of nodes.filter((node) => node !== isolated)) {
        world.cut(isolated, other, FOR_GOOD_MS);
        world.cut(other, isolated, FOR_GOOD_MS);
      }
      await settled(world, 'the writer has not ended', writing);
    });
    expect(world.events.get('record stored')).to.be.greaterThan(0);
  });
});
