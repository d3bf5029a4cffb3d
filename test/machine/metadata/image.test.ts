import { expect } from 'chai';
import { listSupportedFinalizedFeatures } from '../../../src/machine/metadata/features.ts';
import { buildQuotaKey } from '../../../src/machine/metadata/image.ts';
import type { MetadataRecordDraft } from '../../../src/wire/metadata-record.ts';
import { Cluster } from './cluster.ts';

describe('the metadata image', () => {
  it('throws on a record that contradicts it', () => {
    const cluster = new Cluster();
    cluster.create('a');
    const topicId = cluster.image.topicsByName.get('a')?.id ?? '';
    const epoch = cluster.image.brokers.get(1)?.epoch ?? 0;
    const records: readonly MetadataRecordDraft[] = [
      { kind: 'TopicRecord', value: { name: 'a', topicId: cluster.uuid() } },
      { kind: 'TopicRecord', value: { name: 'b', topicId } },
      { kind: 'RemoveTopicRecord', value: { topicId: cluster.uuid() } },
      { kind: 'PartitionChangeRecord', value: { topicId, partitionId: 1 } },
      { kind: 'ClearElrRecord', value: { topicName: 'b' } },
      { kind: 'RemoveAccessControlEntryRecord', value: { id: cluster.uuid() } },
      { kind: 'FenceBrokerRecord', value: { id: 2, epoch } },
      { kind: 'FenceBrokerRecord', value: { id: 1, epoch: epoch - 1 } },
      { kind: 'FenceBrokerRecord', value: { id: 1, epoch: epoch + 1 } },
    ];
    for (const record of records) expect(() => cluster.apply([record]), JSON.stringify(record)).to.throw('contradicts itself');
  });

  it('clears the ELRs of one topic or of all, and leaves other partitions as they are', () => {
    const cluster = new Cluster({ brokers: [1, 2] });
    const names = ['a', 'b', 'c'];
    for (const name of names) cluster.create(name, { assignments: { 0: [1, 2] } });
    cluster.setPartition('a', { isr: [1], elr: [2] });
    cluster.setPartition('b', { lastKnownElr: [2] });
    const epochs = () => names.map((name) => cluster.image.partition(name, 0)?.partitionEpoch);

    cluster.alter(2, 'a', [['min.insync.replicas', 0, '2']]);
    expect(epochs()).to.deep.equal([1, 0, 0]);
    cluster.alter(4, '', [['min.insync.replicas', 0, '2']]);
    expect(epochs()).to.deep.equal([1, 1, 0]);
  });

  it('knows colliding topics until the last one is deleted', () => {
    const cluster = new Cluster();
    cluster.apply(['a.b', 'a_b', 'c'].map((name) => ({ kind: 'TopicRecord', value: { name, topicId: cluster.uuid() } })));
    const collisionsWithout = (name: string) => {
      cluster.perform('deleteTopics', { timeoutMs: 0, topics: [], topicNames: [name] });
      return cluster.image.collidingTopics(name)?.size;
    };
    expect(['a.b', 'a_b', 'c'].map(collisionsWithout)).to.deep.equal([1, undefined, undefined]);
  });

  it('stores a quota entity independently of the order of its parts', () => {
    const sorted = ['client-id', 'user'].map((entityType) => ({ entityType, entityName: 'a' }));
    for (const entity of [sorted, sorted.toReversed()]) {
      const cluster = new Cluster();
      cluster.apply([{ kind: 'ClientQuotaRecord', value: { entity, key: 'producer_byte_rate', value: 1, remove: false } }]);
      expect(cluster.image.clientQuotas.get(buildQuotaKey(entity))?.entity).to.deep.equal(sorted);
    }
  });

  it('takes kraft.version from no record', () => {
    expect(new Cluster().finalize('kraft.version', 1).image.features.has('kraft.version')).to.equal(false);
  });

  it('shows clients only supported features above level 0, sorted by name', () => {
    const cluster = new Cluster({ elr: false }).finalize('unknown', 1).finalize('group.version', 1).finalize('share.version', 9);
    const namesAt = (metadataVersion: number, kraftVersion: number) =>
      listSupportedFinalizedFeatures(cluster.finalize('metadata.version', metadataVersion).image, kraftVersion).map(
        ({ name }) => name,
      );
    expect(namesAt(7, 1)).to.deep.equal(['group.version', 'kraft.version', 'metadata.version']);
    expect(namesAt(6, 0)).to.deep.equal(['group.version']);
  });

  it('shares lists of one broker between partitions', () => {
    const cluster = new Cluster();
    cluster.create('a', { partitions: 2 });
    expect(cluster.image.partition('a', 0)?.isr).to.equal(cluster.image.partition('a', 1)?.isr).and.have.length(1);
  });
});
