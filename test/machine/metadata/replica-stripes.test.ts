import { expect } from 'chai';
import { StripedReplicaPlacer } from '../../../src/machine/metadata/replica-stripes.ts';

/**
 * The rack of each broker, or `-` for none, and the replicas of eight partitions. StripedReplicaPlacer of Apache Kafka 4.4 has
 * placed them, with a counter for its random numbers, and with broker 6 fenced.
 */
const PLACEMENTS = [
  ['c-ab-a', '4153 1234 5341 3412 4153 1543 2431 4315'],
  ['-bca', '4231 2314 3142 1423 3124 1243 2431 4312'],
  ['ba-', '213 132 321 213 132 321 123 231'],
  ['aaaab', '2534 5341 4512 5123 2534 5312 1524 5243'],
] as const;

describe('the stripes of replicas', () => {
  for (const [racks, placement] of PLACEMENTS) {
    it(`are those of Apache Kafka for the racks ${racks}`, () => {
      const brokers = racks
        .split('')
        .map((rack, index) => ({ id: index + 1, rack: rack === '-' ? null : rack, fenced: index === 5 }));
      let draws = 0;
      const stripes = new StripedReplicaPlacer(brokers, (bound) => ++draws % bound);
      const expected = placement.split(' ');
      expect(expected.map(({ length }) => stripes.next(length).join(''))).to.deep.equal(expected);
    });
  }
});
