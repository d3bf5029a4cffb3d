/** Faults during a start from a profile. `SEED=n` gives the cases another course. */
import { expect } from 'chai';
import { THOROUGH } from '../support/property.ts';
import type { Plan } from './environment.ts';
import { CLUSTER_FAULTS, NODE_FAULTS } from './faults.ts';
import { finish, recover } from './operator.ts';
import { profileDifference, profileOf, SELDOM, startUnderFaults } from './profile.ts';
import type { SimulatedNode } from './simulated-node.ts';
import { SimulatedWorld } from './world.ts';

const SEED = Number(process.env['SEED'] ?? 1);
const METADATA = '/data/__cluster_metadata-0/00000000000000000000.log';

async function start(given: Partial<Plan>, knowsBrokers: boolean, scenario: (world: SimulatedWorld) => Promise<void>) {
  const plan: Plan = {
    seed: SEED,
    layout: 'one controller',
    faults: [],
    settings: { 'default.replication.factor': '3' },
    ...given,
  };
  const world = new SimulatedWorld({ ...plan, profile: await profileOf(plan, knowsBrokers) });
  await world.run(async () => {
    await scenario(world);
    await recover(world);
    expect(profileDifference(world.image)).to.equal(undefined);
    await finish(world);
  });
}

async function delayLastBroker(world: SimulatedWorld): Promise<void> {
  await world.scheduler.sleep(1);
  world.brokers.at(-1)?.die('kill');
  await world.scheduler.sleep(3000);
}

describe('a simulated start from a profile', function () {
  this.timeout(600_000);

  it('outlasts the loss of the majority while it creates ACLs', () =>
    start({ layout: 'three controllers' }, true, async ({ controllers, scheduler }) => {
      const hasAcl = ({ files }: SimulatedNode) =>
        files.stat(METADATA) !== undefined && files.readFile(METADATA).includes('billing');
      while (!controllers.some(hasAcl)) await scheduler.sleep(1);
      const first = controllers.find(hasAcl);
      for (const node of controllers) if (node !== first) node.die('kill', 6000);
    }));

  it('outlasts the loss of the controller while it creates topics', () =>
    start({}, false, async (world) => {
      await delayLastBroker(world);
      world.controllers[0]?.die('kill', 14_000);
    }));

  it('still waits for all brokers after the machine was suspended', () =>
    start({}, true, async (world) => {
      await delayLastBroker(world);
      world.scheduler.stall(120_000);
      await world.scheduler.sleep(3000);
      await recover(world);
      expect(world.image?.partition(SELDOM, 0)?.replicas).to.have.length(3);
    }));

  // The workload `laboratory` has neither combined nodes nor clean stops.
  it('survives any fault of combined nodes', async () => {
    for (let seed = SEED; seed < SEED + (THOROUGH ? 20 : 1); seed++)
      await start(
        { seed, layout: 'combined nodes', faults: [...NODE_FAULTS, ...CLUSTER_FAULTS] },
        seed % 2 === 0,
        startUnderFaults,
      );
  });
});
