/**
 * With `ORDER=random`, as in the Makefile, the seed chooses the order of the tests in each file. A test that needs an earlier one
 * then fails sooner or later. `ORDER=reversed` finds most such tests at once.
 */
import { relative } from 'node:path';
import type { Context, RootHookObject, Suite } from 'mocha';
import { randomOf, SEED } from './property.ts';

const ORDER = process.env['ORDER'] ?? 'written';
if (!['written', 'reversed', 'random'].includes(ORDER)) throw new Error(`ORDER is ${ORDER}; use written, reversed or random`);

function reorder(items: unknown[], random: () => number): void {
  if (ORDER === 'written') return;
  if (ORDER === 'reversed') return void items.reverse();

  const keyByItem = new Map(items.map((item) => [item, random()]));
  items.sort((a, b) => (keyByItem.get(a) ?? 0) - (keyByItem.get(b) ?? 0));
}

/** The order depends only on the seed and the suite, so it is the same if the file runs alone. */
function reorderSuite(suite: Suite): void {
  const name = `${relative('.', suite.file ?? '').replace(/^build\/|\.[jt]s$/g, '')} ${suite.fullTitle()}`;
  const random = randomOf(Buffer.from(name).reduce((hash, byte) => Math.imul(hash, 31) + byte, SEED));

  reorder(suite.tests, random);
  reorder(suite.suites, random);
  for (const child of suite.suites) reorderSuite(child);
}

export const mochaHooks: RootHookObject = {
  beforeAll(this: Context) {
    for (const suite of this.test?.parent?.suites ?? []) reorderSuite(suite);
  },
};
