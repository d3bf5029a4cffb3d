/** `SEED=n` gives it another course. */
import { expect } from 'chai';
import { finish } from './operator.ts';
import { SimulatedWorld } from './world.ts';

const SEED = Number(process.env['SEED'] ?? 1);

describe('A simulated broker that is ready', () => {
  for (const layout of ['one controller', 'three controllers'] as const)
    it(`has itself in its metadata, also after a restart (${layout}, SEED=${SEED})`, async () => {
      const world = new SimulatedWorld({ seed: SEED, layout, faults: [] });
      const unlistedIds: number[] = [];
      let startCount = 0;
      world.checkers.push({
        onReady: (node) => {
          if (!world.brokers.includes(node)) return;

          startCount++;
          if (node.broker?.services.image.brokers.get(node.id)?.fenced !== false) unlistedIds.push(node.id);
        },
      });

      await world.run(async () => {
        await world.until(() => world.isWhole);
        for (const node of world.brokers) node.die('kill', 100);
        await world.until(() => startCount === 2 * world.brokers.length);
        await finish(world);
      });
      expect(unlistedIds).to.deep.equal([]);
    });
});
