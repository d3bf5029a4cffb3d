/** Simulates clusters. `SEED=n` runs a single seed, and `TRACE=1` also prints every step. `SEEDS=n` runs n seeds. */
import { expect } from 'chai';
import { THOROUGH } from '../support/property.ts';
import { simulateCluster } from './cluster-simulation.ts';

const SEEDS = Number(process.env['SEEDS'] ?? (THOROUGH ? 400 : 10));
const FIRST = Number(process.env['SEED'] ?? 1);
const LAST = process.env['SEED'] === undefined ? SEEDS : FIRST;
const SEEDS_PER_TEST = 10;

describe('a simulated cluster', function () {
  this.timeout(600_000);

  for (let first = FIRST; first <= LAST; first += SEEDS_PER_TEST) {
    const last = Math.min(LAST, first + SEEDS_PER_TEST - 1);
    it(`loses no record that all replicas have acknowledged, with seeds ${first} to ${last}`, async () => {
      for (let seed = first; seed <= last; seed++) {
        const { acknowledged } = await simulateCluster(seed, process.env['TRACE'] === '1');
        expect(acknowledged, `SEED=${seed}`).to.be.greaterThan(0);
      }
    });
  }

  for (const layout of ['three controllers', 'combined nodes'] as const) {
    for (let first = FIRST; first <= LAST; first += SEEDS_PER_TEST) {
      // These seeds take longer, so a quick run has fewer of them.
      const last = Math.min(LAST, first + (SEEDS > SEEDS_PER_TEST ? SEEDS_PER_TEST : 3) - 1);
      it(`loses no such record with ${layout}, with seeds ${first} to ${last}`, async () => {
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
