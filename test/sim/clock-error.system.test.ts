/** `SEED=n` gives it other clocks. */
import { expect } from 'chai';
import { clockError } from './scheduler.ts';
import { SeededRandom } from './seeded-random.ts';

const SEED = Number(process.env['SEED'] ?? 1);
const LONGEST_SCENARIO_MS = 3_600_000;
/** The default of message.timestamp.after.max.ms. */
const TIMESTAMP_AFTER_MAX_MS = 3_600_000;

describe('The clock of a simulated node', () => {
  it('never lags so far that the broker has to refuse the timestamps of clients', () => {
    const random = new SeededRandom(SEED);
    const errors = Array.from({ length: 10_000 }, () => clockError(random));
    const lagsMs = errors.map(({ aheadMs, rate }) => LONGEST_SCENARIO_MS * (1 - rate) - aheadMs);

    expect(Math.max(...lagsMs), `SEED=${SEED}`).to.be.within(TIMESTAMP_AFTER_MAX_MS / 2, TIMESTAMP_AFTER_MAX_MS);
  });
});
