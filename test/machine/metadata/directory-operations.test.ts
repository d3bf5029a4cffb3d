/** Assignment of replicas to log directories, and failures of directories. Apache Kafka 4.4 writes the same records. */
import { expect } from 'chai';
import { DIRECTORY_LOST, DIRECTORY_UNASSIGNED } from '../../../src/wire/directory-id.ts';
import { ErrorCode } from '../../../src/wire/generated/errors.ts';
import { Cluster } from './cluster.ts';

const ONE = 'IHL7FndFTSuLivULYz8CYA';
const TWO = '3khcwLQS9gA2FkVEXFDAew';
const NEW = 'DQFxO4NwbZA0-tIMGZQ3Vg';

/** Broker 1 with two log directories: a-0 is in the first, a-1 in the second. */
function twoDirectories(o: { readonly elr?: boolean } = {}): Cluster {
  const cluster = new Cluster({ ...o, brokers: [] });
  cluster.register(1, -1, [ONE, TWO]);
  cluster.perform('unfenceBroker', { brokerId: 1 });
  cluster.create('a', { partitions: 2 });
  expect(partition(cluster, 0).directories).to.deep.equal([DIRECTORY_UNASSIGNED]);
  assign(cluster, [0, ONE], [1, TWO]);
  return cluster;
}

function partition(cluster: Cluster, index: number) {
  const found = cluster.image.partition('a', index);
  if (found === undefined) throw new Error(`no a-${index}`);
  return found;
}

const topicId = (cluster: Cluster): string => cluster.image.topicsByName.get('a')?.id ?? '';

function assign(cluster: Cluster, ...pairs: readonly (readonly [index: number, directoryId: string])[]): readonly ErrorCode[] {
  const assignments = pairs.map(([partitionIndex, directoryId]) => ({ topicId: topicId(cluster), partitionIndex, directoryId }));
  return cluster.perform('assignReplicasToDirs', { brokerId: 1, assignments });
}

describe('Log directories of replicas', () => {
  it('are recorded without changing the leader or its epoch', () => {
    const cluster = twoDirectories();
    expect(partition(cluster, 0)).to.deep.include({ directories: [ONE], leader: 1, leaderEpoch: 0, partitionEpoch: 1, isr: [1] });
    expect(assign(cluster, [0, TWO])).to.deep.equal([ErrorCode.NONE]);
    expect(cluster.records.map((record) => record.value)).to.deep.equal([
      { topicId: topicId(cluster), partitionId: 0, leader: -2, directories: [TWO] },
    ]);
    expect(assign(cluster, [0, TWO])).to.deep.equal([ErrorCode.NONE]);
    expect(cluster.records).to.deep.equal([]);
  });

  it('are rejected for unknown partitions and for replicas of other brokers', () => {
    const cluster = twoDirectories();
    expect(assign(cluster, [7, ONE])).to.deep.equal([ErrorCode.UNKNOWN_TOPIC_OR_PARTITION]);
    const assignments = [{ topicId: NEW, partitionIndex: 0, directoryId: ONE }];
    expect(cluster.perform('assignReplicasToDirs', { brokerId: 1, assignments })).to.deep.equal([ErrorCode.UNKNOWN_TOPIC_ID]);
    cluster.register(2, -1, [NEW]);
    cluster.perform('unfenceBroker', { brokerId: 2 });
    cluster.create('b', { assignments: { 0: [2] } });
    const others = [{ topicId: cluster.image.topicsByName.get('b')?.id ?? '', partitionIndex: 0, directoryId: ONE }];
    const refused = cluster.perform('assignReplicasToDirs', { brokerId: 1, assignments: others });
    expect(refused).to.deep.equal([ErrorCode.NOT_LEADER_OR_FOLLOWER]);
  });

  it('take only their own partitions offline when they fail', () => {
    const cluster = twoDirectories();
    cluster.perform('directoriesOffline', { brokerId: 1, directoryIds: [TWO, NEW] });
    expect(partition(cluster, 0)).to.deep.include({ leader: 1, leaderEpoch: 0 });
    expect(partition(cluster, 1)).to.deep.include({ leader: -1, leaderEpoch: 1, isr: [], elr: [1], lastKnownElr: [1] });
    expect(cluster.image.brokers.get(1)?.logDirs).to.deep.equal([ONE]);
    cluster.perform('directoriesOffline', { brokerId: 1, directoryIds: [TWO] });
    expect(cluster.records).to.deep.equal([]);
  });

  it('keep the last in-sync replica in the ISR when they fail, if ELR is disabled', () => {
    const cluster = twoDirectories({ elr: false });
    cluster.perform('directoriesOffline', { brokerId: 1, directoryIds: [TWO] });
    expect(partition(cluster, 1)).to.deep.include({ leader: -1, leaderEpoch: 1, isr: [1], elr: [] });
  });

  it('leave their partitions without a leader while they are missing, even after a restart', () => {
    const cluster = twoDirectories();
    cluster.perform('directoriesOffline', { brokerId: 1, directoryIds: [TWO] });
    cluster.register(1, -1, [ONE]);
    cluster.perform('unfenceBroker', { brokerId: 1 });
    expect(partition(cluster, 0)).to.deep.include({ leader: 1, recovering: true });
    expect(partition(cluster, 1)).to.deep.include({ leader: -1, leaderEpoch: 1, isr: [], elr: [], lastKnownElr: [1] });
    cluster.register(1, -1, [ONE, TWO]);
    cluster.perform('unfenceBroker', { brokerId: 1 });
    expect(partition(cluster, 1)).to.deep.include({ leader: 1, leaderEpoch: 2, isr: [1], recovering: true });
  });

  it('get leaders for their partitions again once the broker has reported the new directories', () => {
    const cluster = twoDirectories();
    cluster.register(1, -1, [ONE, NEW]);
    assign(cluster, [1, NEW]);
    expect(cluster.records.map((record) => record.value)).to.deep.equal([
      { topicId: topicId(cluster), partitionId: 1, leader: -2, directories: [NEW] },
    ]);
    cluster.perform('unfenceBroker', { brokerId: 1 });
    expect(partition(cluster, 1)).to.deep.include({ leader: 1, directories: [NEW] });
  });

  it('get no new partitions while they are cordoned', () => {
    const cluster = twoDirectories();
    const cordon = (...directoryIds: string[]) => cluster.perform('cordonDirectories', { brokerId: 1, directoryIds });
    cordon();
    expect(cluster.records).to.deep.equal([]);
    cordon(TWO);
    expect(cluster.records).to.deep.equal([
      {
        kind: 'BrokerRegistrationChangeRecord',
        value: { brokerId: 1, brokerEpoch: cluster.image.brokers.get(1)?.epoch, cordonedLogDirs: [TWO] },
        version: 3,
      },
    ]);
    expect(cluster.create('b')).to.deep.equal([0, null]);
    expect(cluster.image.partition('b', 0)?.directories).to.deep.equal([ONE]);
    cordon(TWO);
    expect(cluster.records).to.deep.equal([]);
    cordon(ONE, TWO);
    const all = 'All brokers are currently fenced, or have all their log directories cordoned.';
    expect(cluster.create('c')).to.deep.equal([
      ErrorCode.INVALID_REPLICATION_FACTOR,
      `Unable to replicate the partition 1 time(s): ${all}`,
    ]);
    expect(cluster.create('c', { assignments: { 0: [1, 1] } })).to.deep.equal([
      ErrorCode.INVALID_REPLICA_ASSIGNMENT,
      'The manual partition assignment includes broker 1, but all its log directories are cordoned.',
    ]);
    cluster.register(1, -1, [ONE, TWO]);
    cluster.perform('unfenceBroker', { brokerId: 1 });
    expect(cluster.create('c')).to.deep.equal([0, null]);
  });

  it('are not recorded as cordoned if metadata.version does not support it', () => {
    const cluster = twoDirectories();
    cluster.apply([{ kind: 'FeatureLevelRecord', value: { name: 'metadata.version', featureLevel: 29 } }]);
    cluster.perform('cordonDirectories', { brokerId: 1, directoryIds: [TWO] });
    expect(cluster.records).to.deep.equal([]);
  });

  it('leave a partition without a leader if its replica is assigned to an offline directory', () => {
    const cluster = twoDirectories();
    assign(cluster, [0, DIRECTORY_LOST]);
    expect(partition(cluster, 0)).to.deep.include({ leader: -1, directories: [DIRECTORY_LOST], isr: [] });
  });

  it('are cordoned as last reported, which does not unfence their broker', () => {
    const cluster = twoDirectories();
    cluster.perform('fenceBroker', { brokerId: 1 });
    for (const directoryIds of [[ONE], [TWO], []]) {
      cluster.perform('cordonDirectories', { brokerId: 1, directoryIds });
      expect(cluster.image.brokers.get(1)).to.deep.include({ cordonedLogDirs: directoryIds, fenced: true });
    }
  });

  it('leave the only replica eligible when they are lost', () => {
    const cluster = twoDirectories();
    assign(cluster, [0, DIRECTORY_LOST]);
    expect(cluster.records[0]?.value).to.include({ leader: -2 });
    cluster.register(1, cluster.image.brokers.get(1)?.epoch ?? 0, [ONE]);
    expect([partition(cluster, 0).elr, partition(cluster, 1).elr]).to.deep.equal([[1], [1]]);
  });

  it('do not end the recovery of a leader', () => {
    const cluster = twoDirectories();
    cluster.setPartition('a', { recovering: true });
    assign(cluster, [0, TWO]);
    expect(partition(cluster, 0).recovering).to.equal(true);
  });
});
