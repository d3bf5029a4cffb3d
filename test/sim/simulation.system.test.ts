/**
 * In the first test, `SEED=n` begins with seed n, `SEEDS=n` runs n seeds, `FAULT=name` allows only one kind of fault, and
 * `TRACE=1` prints every step. `compat/searches/new-seeds.ts` checks that the seeds reach every fault and event.
 */
import { expect } from 'chai';
import { someOf, THOROUGH } from '../support/property.ts';
import { SeedSearch } from './seed-search.ts';
import { CALM_EVERY, WORKLOADS, workloadOf } from './simulation.ts';

const FIRST = Number(process.env['SEED'] ?? 1);
const USUAL_SEEDS = THOROUGH ? 90 : 12;
const SEEDS = Number(process.env['SEEDS'] ?? (process.env['SEED'] === undefined ? USUAL_SEEDS : 1));
const CALM_SEEDS = THOROUGH ? 30 : 8;
const TIMEOUT_PER_SEED_MS = 120_000;
const FAULT = process.env['FAULT'];

describe('a simulated world', function () {
  this.timeout(Math.max(SEEDS, USUAL_SEEDS) * TIMEOUT_PER_SEED_MS);

  const search = new SeedSearch();
  const runByName = new Map<string, Promise<string>>();

  /** Several tests need the same seeds, and a seed takes seconds. */
  const runOnce = (seed: number, fault?: string): Promise<string> =>
    runByName.getOrInsertComputed(`${seed} ${fault}`, () => search.run(seed, fault));

  it('keeps every promise', async () => {
    let previousHash: string | undefined;
    for (let seed = FIRST; seed < FIRST + SEEDS; seed++) {
      const hash = await runOnce(seed, FAULT);
      expect(hash, `SEED=${seed}`).to.not.equal(previousHash);
      previousHash = hash;
    }
  });

  it('stays calm without faults, whatever its settings are', async () => {
    for (let seed = CALM_EVERY - 1; seed < CALM_SEEDS * CALM_EVERY; seed += CALM_EVERY) {
      expect(workloadOf(seed)).to.equal('calm');
      await runOnce(seed);
    }
  });

  it('runs every workload in the usual seeds', () => {
    const workloads = Array.from({ length: USUAL_SEEDS }, (_, index) => workloadOf(1 + index));
    expect(workloads).to.include.members(Object.keys(WORKLOADS));
  });

  it('takes the same course as the first seed of a process, and later', async () => {
    for (let seed = 1; seed <= USUAL_SEEDS; seed++) await runOnce(seed);
    for (const workload of someOf(Object.keys(WORKLOADS), 3)) expect(search.replayLastSeed(workload)).to.equal(undefined);
  });
});
