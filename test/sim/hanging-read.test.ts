/** One read of the metadata log hangs, while syncs return. `SEED=n` gives it another course. */
import { expect } from 'chai';
import { createTopic } from './admin.ts';
import { Client } from './client.ts';
import { finish } from './operator.ts';
import { SimulatedWorld } from './world.ts';

const SEED = Number(process.env['SEED'] ?? 1);
const HANG_MS = 10_000;

describe('A broker whose read of the metadata log hangs', () => {
  it('is fenced until the read returns', async () => {
    const sizes = { tailCacheBytes: 0, maxRecentBytes: 0, maxSyncReadBytes: 0 };
    const disk = { pageCache: 'unknown', readSlowdown: 1, writeSlowdown: 1 } as const;
    const world = new SimulatedWorld({ seed: SEED, layout: 'one controller', faults: [], sizes, disk });
    const node = world.brokers[0] ?? expect.fail('there is no broker');
    const isFenced = (): boolean => world.image?.brokers.get(node.id)?.fenced === true;

    await world.run(async () => {
      await world.until(() => world.isWhole);
      node.diskDelayMs = (operation) => (operation === 'read' ? HANG_MS : 0);
      await createTopic(new Client(world, 'admin', () => world.brokers.slice(1)), 'orders', 1, {});
      await world.within(HANG_MS / 2, () => 'the broker stays unfenced', isFenced);
      expect(world.trace.last).to.match(/a read in \S+ has not returned for 1200 ms/);

      node.diskDelayMs = () => 0;
      await finish(world);
      expect(world.trace.last).to.match(/a read in \S+ has returned/);
    });
  });
});
