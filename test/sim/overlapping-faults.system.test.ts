/** `SEED=n` gives it another course. */
import { expect } from 'chai';
import { finish } from './operator.ts';
import { SimulatedWorld } from './world.ts';

const SEED = Number(process.env['SEED'] ?? 1);

describe('Two simulated faults on one route', () => {
  for (const fault of ['cut', 'silence'] as const) {
    for (const durationsMs of [
      [100, 500],
      [500, 100],
    ]) {
      it(`last until the later end: ${fault} for ${durationsMs.join(' ms and ')} ms`, async () => {
        const world = new SimulatedWorld({ seed: SEED, layout: 'one controller', faults: [] });
        const from = world.brokers[0] ?? expect.fail('there is no first broker');
        const to = world.brokers[1] ?? expect.fail('there is no second broker');
        const isOpen = (): boolean => world.reaches(from.id, to.port) && world.whenDelivering(from.id, to.port) === undefined;

        await world.run(async () => {
          await world.until(() => world.isWhole);
          for (const forMs of durationsMs) world[fault](from, to, forMs);

          await world.scheduler.sleep(300);
          expect(isOpen()).to.equal(false);

          await world.scheduler.sleep(300);
          expect(isOpen()).to.equal(true);
          await finish(world);
        });
      });
    }
  }
});
