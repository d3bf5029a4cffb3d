/** Simulates quorums. `SEED=n` runs a single seed, and `TRACE=1` also prints every step. `SEEDS=n` runs n seeds. */
import { expect } from 'chai';
import { THOROUGH } from '../../support/property.ts';
import { MISTAKES } from './mistakes.ts';
import { simulateQuorum } from './simulation.ts';

const FIRST = Number(process.env['SEED'] ?? 1);
const USUAL_SEEDS = THOROUGH ? 20_000 : 200;
const SEEDS = Number(process.env['SEEDS'] ?? (process.env['SEED'] === undefined ? USUAL_SEEDS : 1));
const TIMEOUT_PER_SEED_MS = 3000;
const MAX_SEEDS_PER_MISTAKE = 5000;

describe('a simulated quorum', function () {
  this.timeout(600_000);

  it('has one leader in each epoch, keeps what is committed and recovers', () => {
    for (let seed = FIRST; seed < FIRST + SEEDS; seed++) {
      const { committed } = simulateQuorum(seed, process.env['TRACE'] === '1' ? console.log : undefined);
      expect(committed, `SEED=${seed}`).to.be.greaterThan(0);
    }
  }).timeout(Math.max(SEEDS, USUAL_SEEDS) * TIMEOUT_PER_SEED_MS);

  it('takes the same steps for the same seed', () => {
    const traceOf = (): string[] => {
      const lines: string[] = [];
      simulateQuorum(FIRST, (line) => lines.push(line));
      return lines;
    };
    expect(traceOf()).to.deep.equal(traceOf());
  });

  for (const { name, breaks, firstSeed = 1, machine } of MISTAKES) {
    it(`reveals a planted mistake: ${name}`, () => {
      const search = (): void => {
        for (let seed = firstSeed; seed < firstSeed + MAX_SEEDS_PER_MISTAKE; seed++) simulateQuorum(seed, undefined, machine);
      };
      expect(search).to.throw(breaks);
    });
  }
});
