import { expect } from 'chai';
import { summarizeTopicChanges } from '../../../src/machine/metadata/metadata-change.ts';
import type { MetadataRecordDraft } from '../../../src/wire/metadata-record.ts';
import { Cluster } from './cluster.ts';

describe('the changes of a metadata batch', () => {
  it('tell coordinators of created, extended, moved and deleted topics, and of nothing else', () => {
    const cluster = new Cluster({ brokers: [1, 2] });
    const counts = () => {
      const change = summarizeTopicChanges(cluster.changes);
      return change && [change.createdOrExpandedTopics.length, change.reassignedTopics?.length, change.deletedTopics.length];
    };
    expect(counts()).to.equal(undefined);
    cluster.create('a', { assignments: { 0: [1, 2] } });
    expect(counts()).to.deep.equal([1, 0, 0]);
    cluster.perform('createPartitions', {
      timeoutMs: 0,
      validateOnly: false,
      topics: [{ name: 'a', count: 2, assignments: null }],
    });
    expect(counts()).to.deep.equal([1, 0, 0]);
    cluster.setPartition('a', { leader: 2 });
    expect(counts()).to.equal(undefined);
    cluster.setPartition('a', { replicas: [2, 1] });
    expect(counts()).to.deep.equal([0, 1, 0]);
    cluster.perform('deleteTopics', { timeoutMs: 0, topics: [], topicNames: ['a'] });
    expect(counts()).to.deep.equal([0, 0, 1]);
  });

  it('are merged for a new topic and for a resource, and dropped for a topic that is deleted again', () => {
    const source = new Cluster();
    const batch: MetadataRecordDraft[] = [];
    for (const name of ['a', 'b']) {
      source.create(name);
      batch.push(...source.records);
    }
    source.perform('fenceBroker', { brokerId: 1 });
    batch.push(...source.records);
    source.perform('deleteTopics', { timeoutMs: 0, topics: [], topicNames: ['b'] });
    batch.push(...source.records);
    for (const name of ['x', 'y'])
      batch.push({ kind: 'ConfigRecord', value: { resourceType: 32, resourceName: 'a', name, value: '1' } });

    const cluster = new Cluster();
    cluster.apply(batch);
    expect(cluster.changes.map(({ kind }) => kind)).to.deep.equal(['topicCreated', 'brokerChanged', 'configsChanged']);
    expect(cluster.changes[2]).to.deep.include({ names: ['x', 'y'] });
  });
});
