/**
 * Runs the simulation. `SEED=n` begins with seed n, `SEEDS=n` runs n seeds, `FAULT=name` allows only one kind of fault, and
 * `TRACE=1` prints every step.
 */
import { expect } from 'chai';
import { getOrAdd } from '../../src/basics/map-entries.ts';
import { someOf, THOROUGH } from '../support/property.ts';
import { SeedSearch } from './seed-search.ts';
import { WORKLOADS, workloadOf } from './simulation.ts';

const FIRST = Number(process.env['SEED'] ?? 1);
const USUAL_SEEDS = THOROUGH ? 90 : 12;
const SEEDS = Number(process.env['SEEDS'] ?? (process.env['SEED'] === undefined ? USUAL_SEEDS : 1));
const SEEDS_PER_TEST = 10;
const FAULT = process.env['FAULT'];

describe('a simulated world', function () {
  this.timeout(1_200_000);

  const search = new SeedSearch();
  const runBySeed = new Map<number, Promise<string>>();

  /** Several tests need the same seeds, and a seed takes seconds. */
  const runOnce = (seed: number): Promise<string> => getOrAdd(runBySeed, seed, () => search.run(seed, FAULT));

  async function runAllSeeds(): Promise<void> {
    for (let seed = FIRST; seed < FIRST + SEEDS; seed++) await runOnce(seed);
  }

  for (let first = FIRST; first < FIRST + SEEDS; first += SEEDS_PER_TEST) {
    const last = Math.min(FIRST + SEEDS, first + SEEDS_PER_TEST) - 1;
    it(`keeps every promise with seeds ${first} to ${last}`, async () => {
      let previousHash: string | undefined;
      for (let seed = first; seed <= last; seed++) {
        const hash = await runOnce(seed);
        expect(hash).to.not.equal(previousHash);
        previousHash = hash;
      }
    });
  }
  if (process.env['SEED'] !== undefined || FAULT !== undefined) return;

  it('runs every workload in the usual seeds', () => {
    const workloads = Array.from({ length: USUAL_SEEDS }, (_, index) => workloadOf(FIRST + index));
    expect(workloads).to.include.members(Object.keys(WORKLOADS));
  });

  if (THOROUGH)
    it('reaches every fault, and the events of every workload', async function () {
      // The number of seeds bounds the search. Its real time depends on the suites beside it, to which it gives way.
      this.timeout(0);

      await runAllSeeds();
      expect(await search.reachEveryEvent(FIRST + SEEDS)).to.deep.equal([]);
    });

  it('takes the same course as the first seed of a process, and later', async () => {
    await runAllSeeds();
    for (const workload of someOf(Object.keys(WORKLOADS), 3)) expect(search.replayLastSeed(workload)).to.equal(undefined);
  });
});
