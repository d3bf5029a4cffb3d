/** AlterPartitionReassignments: changes that complete at once, pending ones, and errors with their messages. */
import { expect } from 'chai';
import { ErrorCode } from '../../../src/wire/generated/errors.ts';
import { Cluster } from './cluster.ts';

function alter(
  cluster: Cluster,
  replicas: readonly number[] | null,
  o: { readonly mayChangeFactor?: boolean; readonly index?: number } = {},
) {
  const { responses } = cluster.perform('alterPartitionReassignments', {
    timeoutMs: 0,
    allowReplicationFactorChange: o.mayChangeFactor ?? true,
    topics: [{ name: 'a', partitions: [{ partitionIndex: o.index ?? 0, replicas: replicas === null ? null : [...replicas] }] }],
  });
  const [answer] = responses[0]?.partitions ?? [];
  return [answer?.errorCode, answer?.errorMessage];
}

function clusterOf(replicas: readonly number[], brokers: readonly number[] = [1, 2]): Cluster {
  const cluster = new Cluster({ brokers });
  cluster.create('a', { assignments: { 0: [...replicas] } });
  return cluster;
}

const partition = (cluster: Cluster) => cluster.image.partition('a', 0);
const OK = [ErrorCode.NONE, null];

describe('partition reassignments', () => {
  it('change nothing if the replicas stay the same', () => {
    const cluster = clusterOf([1], [1]);
    expect(alter(cluster, [1])).to.deep.equal(OK);
    expect(cluster.records).to.deep.equal([]);
  });

  it('are rejected for unknown topics and partitions', () => {
    const cluster = clusterOf([1], [1]);
    expect(alter(cluster, [1], { index: 5 })).to.deep.equal([
      ErrorCode.UNKNOWN_TOPIC_OR_PARTITION,
      'Unable to find partition a:5.',
    ]);
    expect(alter(new Cluster(), [1])).to.deep.equal([ErrorCode.UNKNOWN_TOPIC_OR_PARTITION, 'Unable to find a topic named a.']);
  });

  const WRONG: readonly (readonly [readonly number[], string])[] = [
    [[], 'The manual partition assignment includes an empty replica list.'],
    [[7], 'The manual partition assignment includes broker 7, but no such broker is registered.'],
    [[1, 1], 'The manual partition assignment includes the broker 1 more than once.'],
  ];
  for (const [replicas, message] of WRONG) {
    it(`to ${JSON.stringify(replicas)} are refused`, () => {
      expect(alter(clusterOf([1]), replicas)).to.deep.equal([ErrorCode.INVALID_REPLICA_ASSIGNMENT, message]);
    });
  }

  it('complete at once if they only reorder or remove replicas, and a removal bumps the leader epoch', () => {
    const cluster = clusterOf([1, 2]);
    expect(alter(cluster, [2, 1])).to.deep.equal(OK);
    expect(partition(cluster)).to.deep.include({ replicas: [2, 1], leader: 1, leaderEpoch: 0, partitionEpoch: 1 });
    expect(alter(cluster, [1])).to.deep.equal(OK);
    expect(partition(cluster)).to.deep.include({
      replicas: [1],
      isr: [1],
      leader: 1,
      leaderEpoch: 1,
      addingReplicas: [],
      removingReplicas: [],
    });
    expect(partition(cluster)?.directories).to.deep.equal(cluster.image.brokers.get(1)?.logDirs);
  });

  it('elect another leader if they remove the current one', () => {
    const cluster = clusterOf([1, 2]);
    expect(alter(cluster, [2])).to.deep.equal(OK);
    expect(partition(cluster)).to.deep.include({ replicas: [2], isr: [2], leader: 2, leaderEpoch: 1 });
  });

  it('stay pending while a new replica is not in sync, and can be cancelled', () => {
    const cluster = clusterOf([1]);
    expect(alter(cluster, [2])).to.deep.equal(OK);
    expect(partition(cluster)).to.deep.include({
      replicas: [2, 1],
      isr: [1],
      leader: 1,
      addingReplicas: [2],
      removingReplicas: [1],
    });
    expect(alter(cluster, null)).to.deep.equal(OK);
    expect(partition(cluster)).to.deep.include({ replicas: [1], isr: [1], leader: 1, addingReplicas: [], removingReplicas: [] });
    expect(alter(cluster, null)).to.deep.equal([ErrorCode.NO_REASSIGNMENT_IN_PROGRESS, null]);
  });

  it('keep only the directories of the remaining replicas if an unclean election completes them', () => {
    const cluster = new Cluster({ brokers: [1, 2], elr: false });
    cluster.create('a', { assignments: { 0: [1] }, configs: { 'unclean.leader.election.enable': 'true' } });
    expect(alter(cluster, [2])).to.deep.equal(OK);
    cluster.perform('fenceBroker', { brokerId: 1 });
    cluster.perform('fenceBroker', { brokerId: 2 });
    cluster.perform('unfenceBroker', { brokerId: 2 });
    expect(partition(cluster)).to.deep.include({ replicas: [2], directories: cluster.image.brokers.get(2)?.logDirs });
  });

  it('can require an unchanged replication factor, even during another reassignment', () => {
    const cluster = clusterOf([1]);
    const refused = [ErrorCode.INVALID_REPLICATION_FACTOR, 'The replication factor is changed from 1 to 2'];
    expect(alter(cluster, [1, 2], { mayChangeFactor: false })).to.deep.equal(refused);
    expect(alter(cluster, [2], { mayChangeFactor: false })).to.deep.equal(OK);
    expect(alter(cluster, [1, 2], { mayChangeFactor: false })).to.deep.equal(refused);
    expect(alter(cluster, [1, 2])).to.deep.equal(OK);
  });

  it('return an empty error message if the request has no topics', () => {
    const request = { timeoutMs: 0, allowReplicationFactorChange: false, topics: [] };
    const reply = { allowReplicationFactorChange: true, errorCode: 0, errorMessage: '', responses: [] };
    expect(new Cluster().perform('alterPartitionReassignments', request)).to.deep.equal(reply);
  });

  it('complete at once if they take back a pending reassignment', () => {
    const cluster = clusterOf([1]);
    alter(cluster, [2]);
    alter(cluster, [1]);
    expect(partition(cluster)).to.deep.include({ replicas: [1], addingReplicas: [], removingReplicas: [] });
  });

  it('that only add or only remove can be cancelled, which keeps the ISR', () => {
    for (const target of [[1, 2, 3, 4], [3]]) {
      const cluster = clusterOf([1, 2, 3], [1, 2, 3, 4]);
      cluster.perform('fenceBroker', { brokerId: 3 });
      alter(cluster, target);
      expect(alter(cluster, null)).to.deep.equal(OK);
      expect(partition(cluster)).to.deep.include({ isr: [1, 2], addingReplicas: [], removingReplicas: [] });
    }
  });

  it('need an unclean election to be cancelled if only new replicas are in sync', () => {
    const cluster = clusterOf([1, 2, 3], [1, 2, 3]);
    cluster.setPartition('a', { leader: 2, isr: [2], addingReplicas: [1, 2, 3] });
    expect(alter(cluster, null)[1]).to.include('addingReplicas contains all replicas');

    cluster.setPartition('a', { addingReplicas: [2, 3] });
    expect(alter(cluster, null)[1]).to.include('would require an unclean leader election');
    cluster.alter(2, 'a', [['unclean.leader.election.enable', 0, 'true']]);
    expect(alter(cluster, null)).to.deep.equal(OK);
    expect(partition(cluster)).to.deep.include({ replicas: [1], isr: [1], leader: 1, recovering: false });
  });

  it('elect an unclean leader when they are cancelled, but not when they begin', () => {
    const cluster = clusterOf([1, 2], [1, 2, 3]);
    cluster.setPartition('a', { isr: [1] });
    cluster.perform('fenceBroker', { brokerId: 1 });
    cluster.alter(2, 'a', [['unclean.leader.election.enable', 0, 'true']]);
    alter(cluster, [1, 2, 3]);
    expect(partition(cluster)?.leader).to.equal(-1);
    alter(cluster, null);
    expect(partition(cluster)?.leader).to.equal(2);
  });

  it('stay pending if a later request only reorders the replicas', () => {
    const cluster = clusterOf([1]);
    alter(cluster, [2]);
    alter(cluster, [1, 2]);
    expect(partition(cluster)).to.deep.include({ replicas: [1, 2], addingReplicas: [2], removingReplicas: [1] });
  });
});
