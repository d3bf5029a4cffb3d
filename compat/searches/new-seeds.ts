/**
 * Simulates new seeds from a random one on, and measures their reach in the same run.
 * `SEED=5000 SEEDS=90 node build/compat/searches/new-seeds.js` runs only these seeds, and does not judge their reach.
 */
import { randomInt } from 'node:crypto';
import { Checks } from '../checks.ts';
import { Reach } from './reach.ts';

const LAST_FIXED_SEED = 3000;
const FIRST_SEED = Number(process.env['SEED'] ?? randomInt(LAST_FIXED_SEED + 1, 1_000_000_000));
const USUAL_SEED_COUNT = process.env['COMPAT_PART'] === 'release' ? 300 : 1000;
const LAST_SEED = FIRST_SEED + Number(process.env['SEEDS'] ?? USUAL_SEED_COUNT) - 1;
const SEEDS_PER_MEASUREMENT = 25;

const checks = new Checks();
const reach = new Reach();
await reach.start();

// The coverage has to start before the broker's code is loaded.
const { SeedSearch } = await import('../../test/sim/seed-search.ts');
const { WORKLOADS } = await import('../../test/sim/simulation.ts');
const search = new SeedSearch();

async function runSeeds(firstSeed: number, lastSeed: number, isDone = (): boolean => false): Promise<void> {
  for (let first = firstSeed; first <= lastSeed && !isDone(); first += SEEDS_PER_MEASUREMENT) {
    const last = Math.min(lastSeed, first + SEEDS_PER_MEASUREMENT - 1);
    for (let seed = first; seed <= last; seed++) {
      await search.run(seed).then(
        () => checks.passed++,
        (error: unknown) => checks.broke(`seed ${seed}`, error),
      );
    }

    await reach.measure();
    console.log(`Waits reached after seed ${last}, with exceptions as misses: ${reach.share}`);
  }
}

/** New seeds may miss something rare by chance. The fixed seeds then decide, and they take the same course in every run. */
async function checkReach(): Promise<void> {
  const missedEvents = await search.reachEveryEvent(1);
  checks.check('every fault and event is reached', missedEvents.length === 0 ? undefined : `missed: ${missedEvents.join(', ')}`);

  await reach.measure();
  await runSeeds(1, LAST_FIXED_SEED, () => reach.listMissed().length === 0);
  reach.check(checks);
}

console.log(`The new seeds are ${FIRST_SEED} to ${LAST_SEED}. SEED=${FIRST_SEED} repeats them.`);
await runSeeds(FIRST_SEED, LAST_SEED);
for (const wait of reach.listMissed()) console.log(`The new seeds have not reached ${wait}`);

if (process.env['SEEDS'] === undefined) {
  await checkReach().catch((error: unknown) => checks.broke('the search for missed events', error));
  for (const name of Object.keys(WORKLOADS)) checks.check(`a seed of ${name} repeats its course`, search.replayLastSeed(name));
} else {
  console.log('Not checked, because SEEDS is set: the reach, and whether a seed repeats its course.');
}
reach.stop();
checks.end();
