import { expect } from 'chai';
import { buildCurrentAssignmentRecord, buildSubscriptionRecord } from '../../../../src/machine/group/consumer/records.ts';
import { toOwnedPartitionEpochs } from '../../../../src/machine/group/epochs/owned.ts';
import { ConsumerGroups, idOf } from '../consumer/consumer-groups.ts';
import { buildMemberTombstones } from '../../../../src/machine/group/epochs/records.ts';
import { applyRecord, createGroupDurableState, replayDeferredGroups } from '../../../../src/machine/group/durable-state.ts';
import { STREAMS_RECORD_CODEC } from '../../../../src/machine/group/streams/records.ts';
import { TwoTasks } from '../streams/applications.ts';

describe('The replay of a group with epochs', () => {
  it('ignores tombstones whose records have been compacted', () => {
    const groups = new ConsumerGroups();
    groups.add('a');

    for (const tombstone of buildMemberTombstones('consumer', 'g', 'gone').reverse()) groups.append(tombstone);
    groups.append(...buildMemberTombstones('consumer', 'gone', 'a'), {
      kind: 'ShareGroupMetadata',
      key: { groupId: 'g' },
      value: null,
    });

    expect(groups.list()).to.deep.equal(['consumer Stable']);
    expect([...groups.stored.members.keys()]).to.deep.equal(['a']);
  });

  it("frees a member's partitions with the tombstone of its assignment", () => {
    const groups = new ConsumerGroups();
    groups.add('a');

    groups.append(...buildMemberTombstones('consumer', 'g', 'a').slice(0, 1));

    expect([groups.show('a'), groups.stored.partitionEpochsByTopicId.size]).to.deep.equal(['-1 STABLE', 0]);
  });

  it("keeps the next owner of partitions and of an instance id whose records precede the last owner's tombstones", () => {
    const groups = new ConsumerGroups();
    groups.add('a', { instanceId: 'i' });
    const next = { ...groups.member('a'), memberId: 'b', epoch: 3 };

    groups.append(buildSubscriptionRecord('g', next), buildCurrentAssignmentRecord('g', next));
    groups.append(...buildMemberTombstones('consumer', 'g', 'a').slice(2));

    expect([...(groups.stored.partitionEpochsByTopicId.get(idOf('t'))?.values() ?? [])]).to.deep.equal([3, 3]);
    expect([...groups.stored.staticMembers]).to.deep.equal([['i', 'b']]);
  });

  it('uses the member epoch for partitions unless each of them has its own', () => {
    const epochsOf = (assignmentEpochs: number[] | null) => [
      ...(toOwnedPartitionEpochs([{ partitions: [0, 1], assignmentEpochs }], () => 't', 9)
        .get('t')
        ?.values() ?? []),
    ];

    expect([null, [2], [2, 3], [2, 3, 4]].map(epochsOf)).to.deep.equal([
      [9, 9],
      [9, 9],
      [2, 3],
      [9, 9],
    ]);
  });

  it('lets the next heartbeat remove the partition metadata of Apache Kafka 4.0, once', () => {
    const groups = new ConsumerGroups();
    groups.add('a');
    groups.append({ kind: 'ConsumerGroupPartitionMetadata', key: { groupId: 'g' }, value: { topics: [] } });

    for (const written of [['-PartitionMetadata'], []]) {
      groups.restart();
      expect(groups.writtenBy(() => groups.beat('a'))).to.deep.equal(written);
    }
  });

  it("removes a member's target assignment with the member, if compaction has removed its own tombstone", () => {
    const groups = new ConsumerGroups().beginHandover();

    groups.append(...buildMemberTombstones('consumer', 'g', 'a').slice(2));
    expect([...groups.stored.targetAssignments.keys()]).to.deep.equal(['b']);

    groups.append({ kind: 'ConsumerGroupTargetAssignmentMetadata', key: { groupId: 'g' }, value: null });
    expect(groups.stored.targetAssignments.size).to.equal(0);
  });

  it('removes a member of a group whose code is loaded later, if compaction has removed the other tombstones', () => {
    const streams = new TwoTasks();
    streams.add('a');
    const state = createGroupDurableState();

    for (const record of [...streams.log, ...buildMemberTombstones('streams', 'g', 'a').slice(2)])
      applyRecord(state, () => undefined, record, { offset: 0, producerId: -1 });
    replayDeferredGroups(state, () => STREAMS_RECORD_CODEC);

    expect(state.groups.get('g')).to.deep.include({ members: new Map(), targetAssignments: new Map() });
  });

  it('replaces a group with one of another type, if compaction has removed the tombstones between them', () => {
    const consumers = new ConsumerGroups();
    consumers.offset();
    consumers.add('a');
    const streams = new TwoTasks();
    streams.add('b');

    streams.log.unshift(...consumers.log, ...streams.log, ...consumers.log);
    streams.restart();

    expect(streams.list()).to.deep.equal(['streams Stable']);
  });
});
