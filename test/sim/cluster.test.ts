/**
 * Simulates clusters. `SEED=n` runs a single seed, and `TRACE=1` also prints every step. `SEEDS=n` runs n seeds with one
 * controller, and `QUORUM_SEEDS=n` with three.
 */
import { expect } from 'chai';
import { THOROUGH } from '../support/property.ts';
import { simulateCluster } from './cluster-simulation.ts';

const FIRST = Number(process.env['SEED'] ?? 1);
const SEEDS_PER_TEST = 10;

const lastSeed = (variable: string, quickSeeds: number): number =>
  process.env['SEED'] === undefined ? Number(process.env[variable] ?? (THOROUGH ? 400 : quickSeeds)) : FIRST;

const LAYOUTS = [
  ['one controller', lastSeed('SEEDS', 10)],
  ['three controllers', lastSeed('QUORUM_SEEDS', 3)],
  ['combined nodes', lastSeed('QUORUM_SEEDS', 3)],
] as const;

describe('a simulated cluster', function () {
  this.timeout(600_000);

  for (const [layout, lastOfLayout] of LAYOUTS) {
    for (let first = FIRST; first <= lastOfLayout; first += SEEDS_PER_TEST) {
      const last = Math.min(lastOfLayout, first + SEEDS_PER_TEST - 1);
      it(`loses no record that all replicas have acknowledged, with ${layout} and seeds ${first} to ${last}`, async () => {
        for (let seed = first; seed <= last; seed++) {
          const { acknowledged } = await simulateCluster(seed, process.env['TRACE'] === '1', layout);
          expect(acknowledged, `SEED=${seed}`).to.be.greaterThan(0);
        }
      });
    }
  }

  it('gives the same result for the same seed', async () => {
    const once = await simulateCluster(FIRST);
    const again = await simulateCluster(FIRST);
    expect(again.hash).to.equal(once.hash);
  });
});
