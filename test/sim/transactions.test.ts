/**
 * Simulates transactions on a broker. `TX_SEED=n` runs a single seed, and `TRACE=1` also prints every step. `TX_SEEDS=n` runs n
 * seeds.
 */
import { expect } from 'chai';
import { spoilReleased } from '../../src/wire/recycled-memory.ts';
import { THOROUGH } from '../support/property.ts';
import { covered } from './coverage.ts';
import { simulateTransactions, type TransactionOutcome } from './transaction-simulation.ts';

const SEEDS = Number(process.env['TX_SEEDS'] ?? (THOROUGH ? 120 : 5));
const FIRST = Number(process.env['TX_FIRST'] ?? 1);
const ONLY = process.env['TX_SEED'] === undefined ? undefined : Number(process.env['TX_SEED']);
const SEEDS_PER_TEST = 10;

describe('simulated transactions', function () {
  this.timeout(600_000);

  before(() => spoilReleased(true));

  if (ONLY !== undefined) {
    it(`end the same way in all partitions, with seed ${ONLY}`, async () => {
      const { steps } = await simulateTransactions(ONLY, process.env['TRACE'] === '1');
      expect(steps).to.be.greaterThan(0);
    });
    return;
  }

  const outcomes: TransactionOutcome[] = [];
  const run = async (seed: number) => outcomes.push(await simulateTransactions(seed));
  for (let first = FIRST; first < FIRST + SEEDS; first += SEEDS_PER_TEST) {
    const last = Math.min(FIRST + SEEDS, first + SEEDS_PER_TEST) - 1;
    it(`end the same way in all partitions, with seeds ${first} to ${last}`, async () => {
      for (let seed = first; seed <= last; seed++) await run(seed);
      expect(outcomes.some(({ committed }) => committed > 0)).to.equal(true);
    });
  }

  it('include commits, aborts and every kind of fault', () =>
    covered(FIRST + SEEDS, run, () => {
      const times = (event: string): number => outcomes.reduce((sum, { events }) => sum + (events.get(event) ?? 0), 0);
      for (const event of ['kill', 'power cut', 'clean stop', 'connections cut', 'clock set', 'machine stalled', 'disk fails'])
        expect(times(event), event).to.be.greaterThan(SEEDS / 20);
      const sumOf = (count: (outcome: TransactionOutcome) => number): number =>
        outcomes.reduce((sum, one) => sum + count(one), 0);
      expect(sumOf(({ committed }) => committed)).to.be.greaterThan(2 * SEEDS);
      expect(sumOf(({ aborted }) => aborted)).to.be.greaterThan(2 * SEEDS);
      expect(sumOf(({ partlyMarked }) => partlyMarked)).to.be.greaterThan(SEEDS / 10);
    }));

  it('give the same result for the same seed', async () => {
    const once = await simulateTransactions(7);
    const again = await simulateTransactions(7);
    expect([again.hash, again.steps], 'TX_SEED=7').to.deep.equal([once.hash, once.steps]);
    expect(outcomes[0]?.hash).to.not.equal(once.hash);
  });
});
