/** A loop of promises takes long to detect, so it is a planted mistake of `compat/searches/mistakes.ts`. */
import { expect } from 'chai';
import { getErrorMessage } from '../../src/basics/thrown.ts';
import { SimulatedWorld } from './world.ts';

describe('a simulated livelock', function () {
  this.timeout(600_000);

  it('fails its seed if endless events stop the time', async () => {
    const world = new SimulatedWorld({ seed: 7, layout: 'single broker', faults: [] });
    const running = world.run(async () => {
      for (;;) await world.scheduler.sleep(0);
    });

    expect(await running.then(() => 'passed', getErrorMessage)).to.match(/^SEED=7 fails: livelock: .* steps and 0 ms/);
  });
});
