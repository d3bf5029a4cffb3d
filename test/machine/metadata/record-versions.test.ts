/** What the controller writes at older levels of metadata.version. */
import { expect } from 'chai';
import { generateImageRecords } from '../../../src/machine/metadata/image-records.ts';
import { getMetadataRecordVersions } from '../../../src/machine/metadata/record-versions.ts';
import { DIRECTORY_MIGRATING } from '../../../src/wire/directory-id.ts';
import { ErrorCode } from '../../../src/wire/generated/errors.ts';
import { Cluster } from './cluster.ts';

function clusterAt(level: number): Cluster {
  const cluster = new Cluster({ brokers: [], elr: false }).finalize('metadata.version', level);
  for (const brokerId of [1, 2]) {
    cluster.register(brokerId, -1);
    cluster.perform('unfenceBroker', { brokerId });
  }
  cluster.create('a', { assignments: { 0: [1] } });
  return cluster;
}

describe('metadata.version', () => {
  const firstLevels = {
    inControlledShutdown: 7,
    logDirs: 17,
    directories: 17,
    eligibleLeaderReplicas: 23,
    lastKnownElr: 23,
    cordonedLogDirs: 30,
  };
  for (const level of [7, 16, 17, 22, 23, 29, 30]) {
    it(`${level} keeps later fields out of snapshots`, () => {
      const cluster = clusterAt(level).finalize('eligible.leader.replicas.version', 1);
      cluster.setPartition('a', { leader: -1, isr: [], elr: [1], lastKnownElr: [1] });
      const fields = [...generateImageRecords(cluster.image)].flatMap(({ value }) => Object.keys(value));
      for (const [field, firstLevel] of Object.entries(firstLevels))
        expect(fields.includes(field), field).to.equal(level >= firstLevel);
    });
  }

  it('17 is the first to record directories', () => {
    const { image } = clusterAt(17);
    expect(image.partition('a', 0)?.directories).to.deep.equal(image.brokers.get(1)?.logDirs);

    const older = clusterAt(16);
    const assignments = [{ topicId: older.uuid(), partitionIndex: 0, directoryId: older.uuid() }];
    expect(older.perform('assignReplicasToDirs', { brokerId: 1, assignments })).to.deep.equal([ErrorCode.UNSUPPORTED_VERSION]);
    older.register(3, -1);
    expect(older.records[0]?.value).to.not.have.property('logDirs');
  });

  it('16 leaves each replica with an unknown directory, also after a reassignment', () => {
    const cluster = clusterAt(16);
    for (const replicas of [[1, 2], [1]]) {
      const topics = [{ name: 'a', partitions: [{ partitionIndex: 0, replicas }] }];
      cluster.perform('alterPartitionReassignments', { timeoutMs: 0, allowReplicationFactorChange: true, topics });
      expect(cluster.records[0]?.value).to.not.have.property('directories');
      expect(cluster.image.partition('a', 0)?.directories).to.deep.equal(replicas.map(() => DIRECTORY_MIGRATING));
    }
  });

  it('has to be known', () => {
    expect(() => getMetadataRecordVersions(new Cluster().finalize('metadata.version', 99).image)).to.throw('99 is not known');
  });
});
