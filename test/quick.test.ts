/** Tests the rule by which `make quick` selects test files. */
import { readdirSync } from 'node:fs';
import { expect } from 'chai';
import { quickTests } from './support/quick.ts';

describe('make quick', () => {
  let selected: string[];
  before(() => void (selected = quickTests().map((path) => path.slice('test/'.length))));

  it('has tests of every room, except admin, whose tests all need a broker', () => {
    const rooms = readdirSync('src', { withFileTypes: true }).flatMap((entry) => (entry.isDirectory() ? [entry.name] : []));
    const missing = rooms.filter((room) => room !== 'admin' && !selected.some((path) => path.startsWith(`${room}/`)));
    expect(missing).to.deep.equal([]);
  });

  it('has no end-to-end tests or simulations, although most of them start their broker through a helper', () => {
    const checkerTests = ['sim/leaving-outcomes.system.test.ts'];
    expect(selected.filter((path) => /^(?:e2e|hostile|sim)\//.test(path))).to.deep.equal(checkerTests);
  });
});
