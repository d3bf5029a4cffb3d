/** One read of the metadata log hangs, while syncs return. `SEED=n` gives it another course. */
import { expect } from 'chai';
import { createTopic } from './admin.ts';
import { Client } from './client.ts';
import { finish } from './operator.ts';
import type { SimulatedNode } from './simulated-node.ts';
import { SimulatedWorld } from './world.ts';

const SEED = Number(process.env['SEED'] ?? 1);
const HANG_MS = 10_000;
/** Too short to end the session, and long enough for the timers of earlier reads to run out. */
const CUT_MS = 900;

/** Every read of a log waits for the disk. */
function createWorld() {
  const sizes = { tailCacheBytes: 0, maxRecentBytes: 0, maxSyncReadBytes: 0 };
  const disk = { pageCache: 'unknown', readSlowdown: 1, writeSlowdown: 1 } as const;
  return new SimulatedWorld({ seed: SEED, layout: 'one controller', faults: [], sizes, disk });
}

const CAUSES_OF_READS: Record<string, (world: SimulatedWorld, node: SimulatedNode) => Promise<unknown> | void> = {
  'applies new metadata': (world) => createTopic(new Client(world, 'admin', () => world.brokers.slice(1)), 'orders', 1, {}),
  'compares its log with the leader after a lost connection': (world, node) => {
    for (const controller of world.controllers) world.cut(node, controller, CUT_MS);
  },
};

describe('A broker whose read of the metadata log hangs', () => {
  for (const [cause, causeRead] of Object.entries(CAUSES_OF_READS)) {
    it(`is fenced until the read returns, if it ${cause}`, async () => {
      const world = createWorld();
      const node = world.brokers[0] ?? expect.fail('there is no broker');
      const isFenced = (): boolean => world.image?.brokers.get(node.id)?.fenced === true;

      await world.run(async () => {
        await world.until(() => world.isWhole && node.broker?.services.image.offset === world.image?.offset);
        node.diskDelayMs = (operation) => (operation === 'read' ? HANG_MS : 0);
        await causeRead(world, node);
        await world.within(HANG_MS / 2, () => 'the broker stays unfenced', isFenced);
        expect(world.trace.last).to.match(/a read in \S+ has not returned for 1200 ms/);

        node.diskDelayMs = () => 0;
        await finish(world);
        expect(world.trace.last).to.match(/a read in \S+ has returned/);
      });
    });
  }
});
