/**
 * Simulates transactions and groups in clusters. `CLUSTER_SEED=n` runs a single seed of both simulations, and `TRACE=1` also
 * prints every step. `CLUSTER_SEEDS=n` runs n seeds, beginning with `CLUSTER_FIRST`.
 */
import { expect } from 'chai';
import { THOROUGH } from '../support/property.ts';
import { type ClusterGroupOutcome, simulateClusterGroups } from './cluster-groups.ts';
import { type ClusterTransactionOutcome, simulateClusterTransactions } from './cluster-transactions.ts';
import { covered } from './coverage.ts';

const ONLY = process.env['CLUSTER_SEED'];
const SEEDS = ONLY === undefined ? Number(process.env['CLUSTER_SEEDS'] ?? (THOROUGH ? 200 : 2)) : 1;
const FIRST = Number(ONLY ?? process.env['CLUSTER_FIRST'] ?? 1);
const SEEDS_PER_TEST = 10;
const SHOWS = process.env['TRACE'] === '1';

describe('simulated clusters with transactions and groups', function () {
  this.timeout(600_000);

  const transactions: ClusterTransactionOutcome[] = [];
  const groups: ClusterGroupOutcome[] = [];
  for (let first = FIRST; first < FIRST + SEEDS; first += SEEDS_PER_TEST) {
    const last = Math.min(FIRST + SEEDS, first + SEEDS_PER_TEST) - 1;
    it(`complete every transaction the same way on all leaders, with seeds ${first} to ${last}`, async () => {
      for (let seed = first; seed <= last; seed++) transactions.push(await simulateClusterTransactions(seed, SHOWS));
      expect(transactions.some(({ committed }) => committed > 0)).to.equal(true);
    });
    it(`keep groups and their offsets when coordinators change, with seeds ${first} to ${last}`, async () => {
      for (let seed = first; seed <= last; seed++) groups.push(await simulateClusterGroups(seed, SHOWS));
      expect(groups.some(({ generations }) => generations > 0)).to.equal(true);
    });
  }
  if (ONLY !== undefined) return;

  const runBoth = async (seed: number): Promise<void> => {
    transactions.push(await simulateClusterTransactions(seed));
    groups.push(await simulateClusterGroups(seed));
  };

  it('include commits and aborts over several leaders, and coordinator changes', () =>
    covered(FIRST + SEEDS, runBoth, () => {
      const sumOf = <T>(all: readonly T[], count: (one: T) => number): number => all.reduce((sum, one) => sum + count(one), 0);
      expect(sumOf(transactions, ({ committed }) => committed)).to.be.greaterThan(2 * SEEDS);
      expect(sumOf(transactions, ({ aborted }) => aborted)).to.be.greaterThan(2 * SEEDS);
      expect(sumOf(transactions, ({ spread }) => spread)).to.be.greaterThan(2 * SEEDS);
      expect(sumOf(groups, ({ generations }) => generations)).to.be.greaterThan(2 * SEEDS);
      expect(sumOf(groups, ({ moves }) => moves)).to.be.greaterThan(SEEDS / 2);
    }));

  it('give the same result for the same seed', async () => {
    expect((await simulateClusterTransactions(FIRST)).hash).to.equal(transactions[0]?.hash);
    expect((await simulateClusterGroups(FIRST)).hash).to.equal(groups[0]?.hash);
  });
});
