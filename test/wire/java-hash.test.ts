import { expect } from 'chai';
import {
  computeCoordinatorPartition,
  sortLikeJavaComputeIfAbsent,
  sortLikeJavaHashMap,
  javaStringHash,
  sortLikeTimelineHashMap,
  hashTopicPartition,
} from '../../src/wire/java-hash.ts';
import { vectors } from '../support/protocol-data.ts';

interface Row {
  readonly key: string;
  readonly stringHash: number;
  readonly coordinatorPartitionOf50: number;
}

describe("Java's string hash", () => {
  it('assigns ids to partitions as Kafka does', () => {
    const rows = vectors<Row>('partitions.jsonl');
    expect(rows.length).to.be.greaterThan(50);
    for (const { key, stringHash, coordinatorPartitionOf50 } of rows) {
      expect(javaStringHash(key), key).to.equal(stringHash);
      expect(computeCoordinatorPartition(key, 50), key).to.equal(coordinatorPartitionOf50);
    }
  });

  it('replaces the smallest hash by 0', () => {
    expect(javaStringHash('polygenelubricants')).to.equal(-0x8000_0000);
    expect(computeCoordinatorPartition('polygenelubricants', 50)).to.equal(0);
  });
});

describe("Java's hash map", () => {
  const order = (...keys: string[]): readonly string[] => sortLikeJavaHashMap(keys, (key) => key);

  it("iterates in order of the keys' hashes, then of insertion", () => {
    expect(order('c', 'b', 'a')).to.deep.equal(['a', 'b', 'c']);
    expect(order('BB', 'Aa')).to.deep.equal(['BB', 'Aa']);
    expect(order('transaction.version', 'metadata.version', 'kraft.version')).to.deep.equal([
      'kraft.version',
      'metadata.version',
      'transaction.version',
    ]);
  });

  it('doubles its capacity when it is three quarters full', () => {
    const few = ['0', '!', 'a', 'b', 'c', 'd', 'e', 'f', 'g', 'h', 'i', 'j'];
    const isFirst = (keys: readonly string[], one: string, other: string): boolean => keys.indexOf(one) < keys.indexOf(other);
    expect(isFirst(order(...few), '0', '!')).to.equal(true);
    expect(isFirst(order(...few, 'k'), '!', '0')).to.equal(true);
  });

  it('iterates in another order if it has a smaller initial capacity', () => {
    expect(sortLikeJavaHashMap(['user', 'client-id'], (key) => key)).to.deep.equal(['client-id', 'user']);
    expect(sortLikeJavaHashMap([3, 16, 1], (hash) => hash, 2)).to.deep.equal([16, 1, 3]);
    expect(sortLikeJavaHashMap([3, 16, 1], (hash) => hash)).to.deep.equal([16, 1, 3]);
    expect(sortLikeJavaHashMap([3, 6], (hash) => hash, 2)).to.deep.equal([6, 3]);
    expect(sortLikeJavaHashMap([3, 6], (hash) => hash)).to.deep.equal([3, 6]);
  });

  it('puts new keys first, and grows one entry later, with computeIfAbsent', () => {
    expect(sortLikeJavaComputeIfAbsent(['BB', 'Aa', 'a'], (key) => key)).to.deep.equal(['Aa', 'BB', 'a']);
    const hashes = Array.from({ length: 13 }, (_, at) => 16 * at);
    expect(sortLikeJavaComputeIfAbsent(hashes, (hash) => hash)).to.deep.equal(hashes.toReversed());
    expect(sortLikeJavaComputeIfAbsent([...hashes, 208], (hash) => hash).slice(0, 2)).to.deep.equal([192, 160]);
  });
});

describe("Apache Kafka's timeline map", () => {
  const order = (keys: readonly string[], most = keys.length): string =>
    sortLikeTimelineHashMap(keys, (key) => key, most).join(' ');

  it('iterates by the highest bits of the multiplied hash, the latest entries first', () => {
    const members = [0, 25, 50].map((number) => `member-${number}`);
    expect(order(members, 4)).to.equal('member-25 member-0 member-50');
    expect(order(['Aa', 'BB'])).to.equal('BB Aa');
  });

  it('uses the topic and index of a partition for its hash', () => {
    expect(hashTopicPartition('', 0)).to.equal(961);
    expect(hashTopicPartition('a', 2)).to.equal(31 * 33 + 97);
  });
});

describe('the table of a timeline map', () => {
  it('doubles when three quarters of its entries exceed its size', () => {
    // The multiplied hashes of 1 and 3 begin with the bits 10 and 11.
    const orders = [2, 3].map((most) => sortLikeTimelineHashMap([1, 3], (hash) => String.fromCharCode(hash), most));
    expect(orders).to.deep.equal([
      [3, 1],
      [1, 3],
    ]);
  });
});
