import { expect } from 'chai';
import { computeGroupHash, computeTopicHash } from '../../../src/machine/group/metadata-hash.ts';

const hashOf = (name: string, id: string, racks: readonly (readonly string[])[]): bigint =>
  computeTopicHash({ id, name, partitions: racks.length, racksOf: (index) => racks[index] ?? [] });

/** The expected hashes come from Apache Kafka 4.4. `compat/apache-kafka` compares the hashes of random topics. */
describe('The metadata hash', () => {
  it("equals Apache Kafka's hash of a topic", () => {
    expect(hashOf('orders', 'BvRGoahMRoeTU9pVJsvIJg', [[]])).to.equal(1541231155000422089n);
    expect(hashOf('orders', 'BvRGoahMRoeTU9pVJsvIJg', [[], [], []])).to.equal(-545218790651726591n);
    const racks = [['rack-b', 'rack-a', 'rack-b'], ['rack-c']];
    expect(hashOf('payments', '-gHkcZBwTPKAXSCwy4qS7w', racks)).to.equal(-6494698384000779125n);
    expect(hashOf('żółw', 'BvRGoahMRoeTU9pVJsvIJg', [['東']])).to.equal(-524262276801255342n);
  });

  it("equals Apache Kafka's hash of a group, in any order of the topics", () => {
    const orders = ['orders', -545218790651726591n] as const;
    const payments = ['payments', -6494698384000779125n] as const;
    expect(computeGroupHash(new Map([orders, payments]))).to.equal(-1863531327969677174n);
    expect(computeGroupHash(new Map([payments, orders]))).to.equal(-1863531327969677174n);
    expect(computeGroupHash(new Map([['orders', 1541231155000422089n]]))).to.equal(8803266632207587259n);
    expect(computeGroupHash(new Map())).to.equal(0n);
  });

  it('does not reorder the list of racks that it reads', () => {
    const racks = ['b', 'a'];
    computeTopicHash({ id: 'BvRGoahMRoeTU9pVJsvIJg', name: 'orders', partitions: 1, racksOf: () => racks });
    expect(racks).to.deep.equal(['b', 'a']);
  });
});
