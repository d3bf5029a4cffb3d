import { expect } from 'chai';
import { findFewerFaults } from '../../../src/prove/judging/fewer-faults.ts';
import { numbersFrom, SEED } from '../../support/property.ts';

const listFaults = (count: number): number[] => Array.from({ length: count }, (_unused, index) => index);

describe('The search for fewer faults', () => {
  it(`ends with exactly the faults that the failure needs (SEED=${SEED})`, async () => {
    const below = numbersFrom(SEED);
    for (let round = 0; round < 200; round++) {
      const faults = listFaults(1 + below(14));
      const drawnFaults = listFaults(1 + below(4)).map(() => below(faults.length));
      const neededFaults = faults.filter((fault) => drawnFaults.includes(fault));

      const failsWith = async (others: readonly number[]) => neededFaults.every((fault) => others.includes(fault));
      expect(await findFewerFaults(faults, failsWith, () => false)).to.deep.equal(neededFaults);
    }
  });

  it('keeps the last failing set when its time is up', async () => {
    let runCount = 0;
    const failsWith = async (others: readonly number[]) => ++runCount > 0 && others.includes(0);
    expect(await findFewerFaults(listFaults(8), failsWith, () => runCount === 1)).to.deep.equal([0, 1, 2, 3]);
  });
});
