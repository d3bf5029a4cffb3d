/** Elections after a broker has come back without the log directory of a replica. */
import { expect } from 'chai';
import { directoryOf, DIRECTORY_LOST, DIRECTORY_UNASSIGNED } from '../../../src/wire/directory-id.ts';
import { ErrorCode } from '../../../src/wire/generated/errors.ts';
import { decodeUuid } from '../../../src/wire/uuid.ts';
import {
  hasLostAllDirectories,
  isOutOfSyncAfterDirectoryLoss,
  findLastKnownLeader,
} from '../../../src/machine/metadata/lost-replicas.ts';
import { Cluster } from './cluster.ts';

const newDirectory = (brokerId: number): string => decodeUuid(Buffer.alloc(16, 100 + brokerId));

/** Partition t-0 on brokers 1, 2 and 3. All three have stopped, and broker 3 was the last leader. */
function stopped(elr: boolean, configs: Record<string, string> = {}): Cluster {
  const cluster = new Cluster({ brokers: [1, 2, 3], elr });
  cluster.create('t', { assignments: { 0: [3, 1, 2] }, configs });
  for (const brokerId of [1, 2, 3]) cluster.perform('fenceBroker', { brokerId });
  return cluster;
}

const partitionOf = ({ image }: Cluster) => image.partition('t', 0) ?? expect.fail('no partition t-0');
const topicIdOf = ({ image }: Cluster): string => image.topicsByName.get('t')?.id ?? '';

function assign(cluster: Cluster, brokerId: number, directoryId = newDirectory(brokerId)): ErrorCode | undefined {
  const assignments = [{ topicId: topicIdOf(cluster), partitionIndex: 0, directoryId }];
  return cluster.perform('assignReplicasToDirs', { brokerId, assignments })[0];
}

function startIntact(cluster: Cluster, ...ids: readonly number[]): void {
  for (const brokerId of ids) {
    cluster.register(brokerId, -1);
    cluster.perform('unfenceBroker', { brokerId });
  }
}

/** Reports the new directory at once, as a broker of Apache Kafka does. */
function startEmpty(cluster: Cluster, brokerId: number, previousBrokerEpoch = -1): ErrorCode | undefined {
  cluster.register(brokerId, previousBrokerEpoch, [newDirectory(brokerId)]);
  const error = assign(cluster, brokerId);
  cluster.perform('unfenceBroker', { brokerId });
  return error;
}

function electUnclean(cluster: Cluster): number | undefined {
  const request = { electionType: 1, topicPartitions: [{ topic: 't', partitions: [0] }], timeoutMs: 0 };
  return cluster.perform('electLeaders', request).replicaElectionResults[0]?.partitionResult[0]?.errorCode;
}

function reportIsr(cluster: Cluster, isr: readonly number[]): void {
  const { leader, leaderEpoch, partitionEpoch } = partitionOf(cluster);
  const newIsrWithEpochs = isr.map((brokerId) => ({ brokerId, brokerEpoch: -1n }));
  const partitions = [{ partitionIndex: 0, leaderEpoch, partitionEpoch, newIsr: [], newIsrWithEpochs, leaderRecoveryState: 0 }];
  const brokerEpoch = BigInt(cluster.image.brokers.get(leader)?.epoch ?? -1);
  cluster.perform('alterPartition', { brokerId: leader, brokerEpoch, topics: [{ topicId: topicIdOf(cluster), partitions }] });
}

for (const elr of [true, false]) {
  describe(`A replica that has lost its directory, ${elr ? 'with' : 'without'} eligible leader replicas`, () => {
    it('is not elected as the last leader, so the partition waits for an unclean election', () => {
      const cluster = stopped(elr);
      expect(startEmpty(cluster, 3)).to.equal(ErrorCode.REPLICA_NOT_AVAILABLE);
      startIntact(cluster, 2, 1);
      expect(partitionOf(cluster).leader).to.equal(-1);
      expect(electUnclean(cluster)).to.equal(ErrorCode.NONE);
      expect(partitionOf(cluster)).to.deep.include({ leader: 1, isr: [1] });
    });

    it('does not win an unclean election while an intact replica is down', () => {
      const cluster = stopped(elr, { 'unclean.leader.election.enable': 'true' });
      startEmpty(cluster, 3);
      expect(electUnclean(cluster)).to.equal(ErrorCode.ELIGIBLE_LEADERS_NOT_AVAILABLE);
      startIntact(cluster, 2);
      expect(partitionOf(cluster).leader).to.equal(2);
    });

    it('does not keep the last leader from being elected', () => {
      const cluster = stopped(elr);
      startEmpty(cluster, 1);
      startIntact(cluster, 2, 3);
      expect(partitionOf(cluster).leader).to.equal(3);
    });

    it('may lead again once it is in sync', () => {
      const cluster = stopped(elr);
      startEmpty(cluster, 1);
      startIntact(cluster, 3);
      expect(assign(cluster, 1)).to.equal(ErrorCode.REPLICA_NOT_AVAILABLE);
      reportIsr(cluster, [3, 1]);
      expect(assign(cluster, 1)).to.equal(ErrorCode.NONE);
      cluster.perform('fenceBroker', { brokerId: 3 });
      expect(partitionOf(cluster).leader).to.equal(1);
    });

    it('is elected if its directory comes back', () => {
      const cluster = stopped(elr);
      startEmpty(cluster, 3);
      cluster.perform('fenceBroker', { brokerId: 3 });
      startIntact(cluster, 3);
      expect(partitionOf(cluster).leader).to.equal(3);
    });

    it('wins an unclean election if no replica has kept its directory', () => {
      const cluster = stopped(elr);
      startEmpty(cluster, 3);
      cluster.perform('unregisterBroker', { brokerId: 2 });
      expect(startEmpty(cluster, 1)).to.equal(ErrorCode.REPLICA_NOT_AVAILABLE);
      expect(partitionOf(cluster).leader).to.equal(-1);
      expect(electUnclean(cluster)).to.equal(ErrorCode.NONE);
      expect(partitionOf(cluster).leader).to.equal(1);
      reportIsr(cluster, [1]);
      expect(assign(cluster, 1)).to.equal(ErrorCode.NONE);
      expect(partitionOf(cluster).leader).to.equal(1);
    });

    for (const order of ['123', '132', '213', '231', '312', '321']) {
      it(`is elected as the last leader once all replicas have reported new directories, in the order ${order}`, () => {
        const cluster = stopped(elr);
        const ids = order.split('').map(Number);
        for (const id of ids) startEmpty(cluster, id);
        expect(partitionOf(cluster).leader).to.equal(-1);
        for (const id of [...ids, ...ids]) assign(cluster, id);
        expect(partitionOf(cluster)).to.deep.include({ leader: 3, isr: [3] });
      });
    }

    it('does not replace a replica whose directory was only offline', () => {
      const cluster = stopped(elr);
      cluster.register(2, -1, [newDirectory(2)]);
      for (const id of [1, 3]) startEmpty(cluster, id);
      for (const id of [1, 3]) assign(cluster, id);
      startIntact(cluster, 2);
      electUnclean(cluster);
      expect(partitionOf(cluster).leader).to.equal(2);
    });

    it('starts empty if it is the only replica', () => {
      const cluster = new Cluster({ elr });
      cluster.create('t');
      cluster.perform('fenceBroker', { brokerId: 1 });
      expect(startEmpty(cluster, 1)).to.equal(ErrorCode.NONE);
      expect(partitionOf(cluster)).to.deep.include({ leader: 1, directories: [newDirectory(1)] });
    });
  });
}

describe('A replica that has lost its directory', () => {
  it('leaves the eligible leader replicas, although its broker stopped cleanly', () => {
    const cluster = stopped(true, { 'min.insync.replicas': '2' });
    expect(partitionOf(cluster)).to.deep.include({ elr: [2, 3], lastKnownElr: [3] });
    startEmpty(cluster, 2, cluster.image.brokers.get(2)?.epoch);
    expect(partitionOf(cluster)).to.deep.include({ leader: -1, elr: [3] });
    startIntact(cluster, 3);
    expect(partitionOf(cluster).leader).to.equal(3);
  });

  it('is elected if the leader stops after the replica has caught up, and before its directory is recorded', () => {
    const cluster = stopped(true);
    startEmpty(cluster, 1);
    startIntact(cluster, 3);
    reportIsr(cluster, [3, 1]);
    cluster.perform('fenceBroker', { brokerId: 3 });
    expect(assign(cluster, 1)).to.equal(ErrorCode.NONE);
    expect(partitionOf(cluster).leader).to.equal(1);
    expect(directoryOf(partitionOf(cluster), 1)).to.equal(newDirectory(1));
  });

  it('is not elected as the last leader while the directories of the others are offline', () => {
    const cluster = stopped(true);
    for (const brokerId of [1, 2]) cluster.register(brokerId, -1, [newDirectory(brokerId)]);
    expect(startEmpty(cluster, 3)).to.equal(ErrorCode.REPLICA_NOT_AVAILABLE);
    expect(partitionOf(cluster).leader).to.equal(-1);
  });

  it('leaves the eligible leader replicas when it reports a lost log, and may repeat the report', () => {
    const cluster = stopped(true, { 'min.insync.replicas': '2' });
    expect(isOutOfSyncAfterDirectoryLoss(cluster.image, partitionOf(cluster), 2)).to.equal(false);
    assign(cluster, 2, DIRECTORY_LOST);
    expect(partitionOf(cluster).elr).to.deep.equal([3]);
    for (const id of [2, 1, 3, 2]) expect(assign(cluster, id, DIRECTORY_LOST)).to.equal(ErrorCode.NONE);
  });

  it('can report that its log is back only as the last leader, after it has reported the loss', () => {
    const cluster = stopped(true);
    startEmpty(cluster, 3);
    expect(assign(cluster, 3, DIRECTORY_UNASSIGNED)).to.equal(ErrorCode.REPLICA_NOT_AVAILABLE);

    for (const id of [1, 3]) assign(cluster, id, DIRECTORY_LOST);
    expect(assign(cluster, 1, DIRECTORY_UNASSIGNED)).to.equal(ErrorCode.REPLICA_NOT_AVAILABLE);
    expect(assign(cluster, 3)).to.equal(ErrorCode.REPLICA_NOT_AVAILABLE);
    expect(assign(cluster, 3, DIRECTORY_UNASSIGNED)).to.equal(ErrorCode.NONE);
    expect([partitionOf(cluster).leader, findLastKnownLeader(partitionOf(cluster))]).to.deep.equal([3, undefined]);
  });

  it('does not wait as the last leader if all others are reported lost', () => {
    const cluster = stopped(true);
    for (const id of [1, 2]) assign(cluster, id, DIRECTORY_LOST);
    expect(startEmpty(cluster, 3)).to.equal(ErrorCode.NONE);
  });

  it('does not wait for other lost replicas if it is eligible', () => {
    const cluster = stopped(true);
    for (const id of [1, 2, 3]) startEmpty(cluster, id);
    cluster.setPartition('t', { elr: [1] });
    expect(assign(cluster, 1)).to.equal(ErrorCode.NONE);
    expect(partitionOf(cluster).leader).to.equal(1);
  });

  it('does not count as the loss of all directories if it is the only replica', () => {
    const cluster = new Cluster();
    cluster.create('t');
    assign(cluster, 1, DIRECTORY_LOST);
    expect(hasLostAllDirectories(cluster.image, partitionOf(cluster))).to.equal(false);
  });
});
