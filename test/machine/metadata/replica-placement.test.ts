/**
 * Placement of the replicas of new partitions. `compat/apache-kafka/assignors.ts` compares it with Apache Kafka in random
 * clusters.
 */
import { expect } from 'chai';
import { numbersFrom, randomOf, SEED } from '../../support/property.ts';
import { Cluster } from './cluster.ts';

/** A cluster with one broker per entry in `racks`. The broker ids start at 1. */
function clusterIn(racks: readonly (string | null)[], seed = SEED): Cluster {
  const cluster = new Cluster({ brokers: [] });
  cluster.below = numbersFrom(seed);
  for (const [index, rack] of racks.entries()) {
    cluster.register(index + 1, -1, undefined, rack);
    cluster.perform('unfenceBroker', { brokerId: index + 1 });
  }
  return cluster;
}

const replicasIn = ({ image }: Cluster, topic: string): (readonly number[])[] =>
  [...(image.topicsByName.get(topic)?.partitions.values() ?? [])].map(({ replicas }) => replicas);

describe(`placing replicas (SEED=${SEED})`, () => {
  it('gives each partition a replica in both racks, even when partitions are added', () => {
    const racks = ['a', 'a', 'b', 'b', 'a', 'b'];
    const cluster = clusterIn(racks);
    cluster.create('orders', { partitions: 12, replicationFactor: 2 });
    cluster.perform('createPartitions', {
      timeoutMs: 0,
      validateOnly: false,
      topics: [{ name: 'orders', count: 30, assignments: null }],
    });
    const placed = replicasIn(cluster, 'orders');
    expect(placed).to.have.length(30);
    for (const replicas of placed) expect(new Set(replicas.map((id) => racks[id - 1]))).to.have.property('size', 2);
  });

  it('uses as many racks as possible, and no broker twice', () => {
    const random = randomOf(SEED);
    const below = (bound: number): number => Math.floor(random() * bound);
    for (let round = 0; round < 100; round++) {
      const racks = Array.from({ length: 1 + below(9) }, () => [null, 'a', 'b', 'c'][below(4)] ?? null);
      const replicationFactor = 1 + below(racks.length);
      const cluster = clusterIn(racks, below(2 ** 31));
      cluster.create('orders', { partitions: 1 + below(20), replicationFactor });
      for (const replicas of replicasIn(cluster, 'orders')) {
        expect(new Set(replicas)).to.have.property('size', replicationFactor);
        const used = new Set(replicas.map((id) => racks[id - 1]));
        expect(used.size).to.equal(Math.min(replicationFactor, new Set(racks).size));
      }
    }
  });

  it('prefers unfenced brokers within a rack, and finds a leader even if a whole rack is fenced', () => {
    const cluster = clusterIn(['a', 'a', 'b', 'b', 'c']);
    for (const brokerId of [1, 5]) cluster.perform('fenceBroker', { brokerId });
    cluster.create('orders', { partitions: 20, replicationFactor: 3 });
    for (const replicas of replicasIn(cluster, 'orders')) {
      expect(replicas[0]).to.be.oneOf([2, 3, 4]);
      expect(replicas).to.include(2).and.include(5).and.not.include(1);
    }
  });

  it('names the settings that keep a broker alone only while it is alone', () => {
    const hasAdvice = (racks: readonly null[]) => {
      const cluster = clusterIn(racks);
      Object.assign(cluster.properties, { whyAlone: 'It has no voters' });
      return cluster.create('orders', { replicationFactor: 3 })[1]?.includes('It has no voters');
    };
    expect([[null], [null, null]].map(hasAdvice)).to.deep.equal([true, false]);
  });
});
