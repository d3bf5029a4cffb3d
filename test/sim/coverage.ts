/**
 * Checks that simulations reach the events that they are meant to test. Every change of the broker gives each seed another
 * course, so a few fixed seeds sometimes miss a rare event. More seeds then run, and they have to pass, too.
 */
import { AssertionError } from 'chai';

const MORE_SEEDS = 20;

export async function covered(firstSeed: number, simulate: (seed: number) => Promise<unknown>, check: () => void): Promise<void> {
  for (let seed = firstSeed; seed < firstSeed + MORE_SEEDS; seed++) {
    try {
      return check();
    } catch (error) {
      if (!(error instanceof AssertionError)) throw error;
    }
    await simulate(seed);
  }
  check();
}
