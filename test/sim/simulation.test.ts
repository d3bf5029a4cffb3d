/**
 * Simulates a broker with clients and faults. `SEED=n` runs a single seed, and `TRACE=1` also prints every step. `BROKER_SEEDS=n`
 * runs n seeds.
 */
import { expect } from 'chai';
import { spoilReleased } from '../../src/wire/recycled-memory.ts';
import { THOROUGH } from '../support/property.ts';
import { covered } from './coverage.ts';
import { type Outcome, simulate } from './simulation.ts';

const SEEDS = Number(process.env['BROKER_SEEDS'] ?? (THOROUGH ? 400 : 14));
const ONLY = process.env['SEED'] === undefined ? undefined : Number(process.env['SEED']);
const SEEDS_PER_TEST = 20;

describe('a simulated broker', function () {
  this.timeout(600_000);

  before(() => spoilReleased(true));

  if (ONLY !== undefined) {
    it(`loses and reorders no records, with seed ${ONLY}`, async () => {
      const outcome = await simulate(ONLY, process.env['TRACE'] === '1');
      expect(outcome.acknowledged).to.be.greaterThan(0);
    });
    return;
  }

  const happened = new Map<string, number>();
  const run = async (seed: number) => note(happened, await simulate(seed));
  for (let first = 1; first <= SEEDS; first += SEEDS_PER_TEST) {
    const last = Math.min(SEEDS, first + SEEDS_PER_TEST - 1);
    it(`loses and reorders no records, with seeds ${first} to ${last}`, async () => {
      for (let seed = first; seed <= last; seed++) await run(seed);
    });
  }

  it('has every kind of fault at least once', () =>
    covered(SEEDS + 1, run, () => {
      for (const event of ['kill', 'power cut', 'clean stop', 'connections cut', 'clock set', 'machine stalled']) {
        expect(happened.get(event) ?? 0, event).to.be.greaterThan(SEEDS / 20);
      }
      expect(happened.get('kill, in the midst of an operation') ?? 0).to.be.greaterThan(SEEDS / 40);
      expect(happened.get('power cut, in the midst of an operation') ?? 0).to.be.greaterThan(SEEDS / 40);
    }));

  it('gives the same result for the same seed', async () => {
    const hashes = new Set<string>();
    for (const seed of [3, 1001]) {
      const once = await simulate(seed);
      const again = await simulate(seed);
      expect([again.hash, again.steps], `SEED=${seed}`).to.deep.equal([once.hash, once.steps]);
      hashes.add(once.hash);
    }
    expect(hashes.size, 'different results').to.equal(2);
  });
});

function note(happened: Map<string, number>, outcome: Outcome): void {
  expect(outcome.acknowledged).to.be.greaterThan(0);
  for (const [event, count] of outcome.events) happened.set(event, (happened.get(event) ?? 0) + count);
}
