import { expect } from 'chai';
import type { GroupRecord } from '../../../src/machine/group/record.ts';
import { ErrorCode } from '../../../src/wire/generated/errors.ts';
import { ZERO_UUID } from '../../../src/wire/uuid.ts';
import { countSearchedElements } from '../../support/searched-elements.ts';
import { ConsumerGroups } from './consumer/consumer-groups.ts';
import { Groups, TOPIC_ID, classicGroupIn } from './groups.ts';
import { encodeSubscription } from '../../../src/wire/consumer-protocol.ts';

const CHECK_MS = 600_000;
const RETENTION_MS = 7 * 24 * 3600_000;

function described(groups: Groups, groupId = 'g', apiVersion = 6) {
  const answer = groups.answerOf(
    groups.ask({ kind: 'describe', groupIds: [groupId], client: { apiVersion, clientId: '', host: '' } }),
  );
  if (answer.kind !== 'describe' || answer.groups[0] === undefined) throw new Error(answer.kind);
  return answer.groups[0];
}

function listed(groups: Groups, statesFilter: string[] = [], typesFilter: string[] = []) {
  const answer = groups.answerOf(groups.ask({ kind: 'list', request: { statesFilter, typesFilter } }));
  if (answer.kind !== 'list') throw new Error(answer.kind);
  return answer.groups;
}

function deleted(groups: Groups, ...groupIds: string[]): number[] {
  const answer = groups.answerOf(groups.ask({ kind: 'deleteGroups', groupIds }));
  return answer.kind === 'deleteGroups' ? answer.results.map((result) => result.errorCode) : [];
}

/** A consumer group (KIP-848) as Apache Kafka would have written it, with or without a member. */
function newProtocolGroup(groups: Groups, hasMember: boolean, groupId = 'new'): void {
  const records: GroupRecord[] = [
    { kind: 'ConsumerGroupMetadata', key: { groupId }, value: { epoch: 3, metadataHash: 0n } },
    {
      kind: 'ConsumerGroupTargetAssignmentMetadata',
      key: { groupId },
      value: { assignmentEpoch: 3, assignmentTimestamp: 0n },
    },
  ].map((record) => record as GroupRecord);
  if (hasMember) {
    const client = { instanceId: null, rackId: null, clientId: 'c', clientHost: '/127.0.0.1' };
    const asked = { subscribedTopicNames: ['t'], subscribedTopicRegex: null, rebalanceTimeoutMs: 30_000, serverAssignor: null };
    const subscribed = { ...client, ...asked, classicMemberMetadata: null };
    records.push({ kind: 'ConsumerGroupMemberMetadata', key: { groupId, memberId: 'm' }, value: subscribed });
    const value = { memberEpoch: 3, previousMemberEpoch: 2, state: 0, assignedPartitions: [], partitionsPendingRevocation: [] };
    records.push({ kind: 'ConsumerGroupCurrentMemberAssignment', key: { groupId, memberId: 'm' }, value });
  }
  for (const record of records) {
    groups.machine.apply(record, { offset: groups.log.length, producerId: -1 });
    groups.log.push(record);
  }
  groups.restart();
}

describe('DescribeGroups, ListGroups, DeleteGroups', () => {
  it('show the protocol and the member metadata only if the group is Stable', () => {
    const groups = new Groups();
    const { members } = groups.stable(1);
    expect(described(groups)).to.deep.include({ groupState: 'Stable', protocolType: 'consumer', protocolData: 'range' });
    expect(described(groups).members[0]).to.deep.include({ memberId: members[0], clientId: 'c', clientHost: '/127.0.0.1' });
    expect(String(described(groups).members[0]?.memberAssignment)).to.equal(`of ${members[0]}`);
    groups.join({ memberId: members[0] ?? '' });
    expect(described(groups)).to.deep.include({ groupState: 'CompletingRebalance', protocolData: '' });
    expect(described(groups).members[0]?.memberMetadata).to.deep.equal(Buffer.alloc(0));
  });

  it('describe a missing group as Dead, with an error from version 6 on', () => {
    const groups = new Groups();
    expect(described(groups, 'none', 5)).to.deep.include({ groupState: 'Dead', errorCode: ErrorCode.NONE });
    expect(described(groups, 'none')).to.deep.include({
      groupState: 'Dead',
      errorCode: ErrorCode.GROUP_ID_NOT_FOUND,
      errorMessage: 'Group none not found.',
    });
  });

  it('filter by state and type, ignoring case', () => {
    const groups = new Groups();
    groups.stable(1);
    groups.offset({ groupId: 'simple' });
    expect(listed(groups).map((group) => [group.groupId, group.protocolType, group.groupState, group.groupType])).to.deep.equal([
      ['simple', '', 'Empty', 'classic'],
      ['g', 'consumer', 'Stable', 'classic'],
    ]);
    expect(listed(groups, ['EMPTY']).map((group) => group.groupId)).to.deep.equal(['simple']);
    expect(listed(groups, ['none'])).to.deep.equal([]);
    expect(listed(groups, [], ['Classic'])).to.have.length(2);
    expect(listed(groups, [], ['consumer'])).to.deep.equal([]);
  });

  it('delete only empty groups, together with their offsets', () => {
    const groups = new Groups();
    groups.stable(1);
    groups.offset({ groupId: 'simple', topic: 't' });
    groups.offset({ groupId: 'simple', topic: 'u' });
    expect(deleted(groups, 'g', 'simple', 'none')).to.deep.equal([
      ErrorCode.NON_EMPTY_GROUP,
      ErrorCode.NONE,
      ErrorCode.GROUP_ID_NOT_FOUND,
    ]);
    expect(groups.log.slice(-3).map((record) => [record.kind, record.value])).to.deep.equal([
      ['OffsetCommit', null],
      ['OffsetCommit', null],
      ['GroupMetadata', null],
    ]);
    expect(groups.state('simple')).to.equal('Dead');
    expect(groups.machine.durable.offsets.getGroupOffsets('simple')).to.equal(undefined);
  });

  it('drop the pending member ids and deadlines of a deleted group', () => {
    const groups = new Groups();
    const { memberId } = groups.joined(groups.join());
    expect(deleted(groups, 'g')).to.deep.equal([ErrorCode.NONE]);
    expect(groups.machine.volatile.alarms.size).to.equal(1);
    expect(groups.joined(groups.join({ memberId })).errorCode).to.equal(ErrorCode.UNKNOWN_MEMBER_ID);
  });
});

describe('Groups of the consumer protocol (KIP-848)', () => {
  it('are in ListGroups and OffsetFetch responses, but not in DescribeGroups responses', () => {
    const groups = new Groups();
    newProtocolGroup(groups, true);
    expect(listed(groups)[0]).to.deep.include({ groupId: 'new', groupType: 'consumer', groupState: 'Stable' });
    expect(described(groups, 'new').errorMessage).to.equal('Group new is not a classic group.');
    expect(groups.offset({ groupId: 'new', memberId: 'm', generation: 3 })).to.equal(ErrorCode.NONE);
    expect(groups.offset({ groupId: 'new', memberId: 'm', generation: 2 })).to.equal(ErrorCode.STALE_MEMBER_EPOCH);
    expect(groups.offset({ groupId: 'new' })).to.equal(ErrorCode.UNKNOWN_MEMBER_ID);
    expect(groups.fetched({ groupId: 'new' })).to.equal(1n);
    expect(groups.joined(groups.join({ groupId: 'new' })).errorCode).to.equal(ErrorCode.MEMBER_ID_REQUIRED);
    expect(deleted(groups, 'new')).to.deep.equal([ErrorCode.NON_EMPTY_GROUP]);
  });

  it('are replaced by a classic group if they are empty', () => {
    const groups = new Groups();
    newProtocolGroup(groups, false);
    expect(groups.joined(groups.join({ groupId: 'new' })).errorCode).to.equal(ErrorCode.MEMBER_ID_REQUIRED);
    expect(groups.log.slice(-3).map((record) => [record.kind, record.value === null])).to.deep.equal([
      ['ConsumerGroupPartitionMetadata', true],
      ['ConsumerGroupMetadata', true],
      ['GroupMetadata', false],
    ]);
    expect(listed(groups)[0]).to.deep.include({ groupType: 'classic' });
    expect(groups.replayed().durable).to.deep.equal(groups.machine.durable);
  });
});

describe('Expiration of offsets (KIP-211)', () => {
  it('starts at the commit, for groups that never had members', () => {
    const groups = new Groups();
    groups.offset();
    groups.pass(RETENTION_MS - 1);
    expect(groups.fetched()).to.equal(1n);
    groups.pass(CHECK_MS);
    expect(groups.fetched()).to.equal(-1n);
    expect(groups.state()).to.equal('Dead');
  });

  it('starts when the group became Empty, for groups that had members', () => {
    const groups = new Groups();
    const { members, generation } = groups.stable(1, { sessionTimeoutMs: 3 * RETENTION_MS });
    const [memberId = ''] = members;
    groups.offset({ memberId, generation });
    groups.pass(2 * RETENTION_MS);
    groups.leave({ memberId });
    groups.pass(RETENTION_MS - 1);
    expect(groups.fetched()).to.equal(1n);
    groups.pass(CHECK_MS + 1);
    expect([groups.fetched(), groups.state()]).to.deep.equal([-1n, 'Dead']);
  });

  it('keeps offsets of topics that a Stable group subscribes to, and removes other offsets', () => {
    const groups = new Groups();
    const { members, generation } = groups.stable(1, { topics: ['t'], sessionTimeoutMs: 10 * RETENTION_MS });
    for (const topic of ['t', 'u']) groups.offset({ memberId: members[0] ?? '', generation, topic });
    groups.pass(RETENTION_MS + CHECK_MS);
    expect([groups.fetched({ topic: 't' }), groups.fetched({ topic: 'u' })]).to.deep.equal([1n, -1n]);
    expect(groups.state()).to.equal('Stable');
  });

  it('removes an empty group without offsets at the next check', () => {
    const groups = new Groups();
    groups.stable(1);
    groups.pass(CHECK_MS + 20_000);
    expect(groups.state()).to.equal('Dead');
  });

  it('removes the offsets of topics that were deleted while no coordinator had loaded the groups', () => {
    const groups = new Groups();
    const topics = ['kept', 'deleted', 'replaced'];
    for (const topic of topics) {
      groups.offset({ topic, topicId: groups.topics.put(topic, 2).id });
      groups.offset({ topic, topicId: ZERO_UUID, partition: 1 });
    }
    groups.topics.remove('deleted');
    groups.topics.put('replaced', 2, TOPIC_ID);
    groups.restart();
    const left = [...groups.replayed().durable.offsets.entries()].map(({ topic, partition }) => `${topic}-${partition}`);
    // An offset without a topic id may belong to the new topic.
    expect(left).to.deep.equal(['kept-0', 'kept-1', 'replaced-1']);
  });

  it('hides the offset of a deleted topic from its successor if the tombstone was refused', () => {
    const groups = new Groups();
    const deleted = groups.topics.put('t', 1);
    groups.offset({ topicId: deleted.id });
    expect(groups.fetched({ topicId: ZERO_UUID })).to.equal(1n);
    groups.refusing = ErrorCode.NOT_ENOUGH_REPLICAS;
    groups.topics.put('t', 1, TOPIC_ID);
    groups.ask({ kind: 'topicsChanged', change: { deletedTopics: [deleted], createdOrExpandedTopics: [] } });
    expect(groups.fetched({ topicId: ZERO_UUID })).to.equal(-1n);
  });

  it('removes offsets of a deleted topic, but not offsets of another topic with the same name', () => {
    const groups = new Groups();
    groups.offset({ topic: 't' });
    groups.offset({ topic: 'u' });
    groups.ask({
      kind: 'topicsChanged',
      change: {
        deletedTopics: [
          { name: 't', id: TOPIC_ID },
          { name: 'u', id: 'other' },
        ],
        createdOrExpandedTopics: [],
      },
    });
    expect([groups.fetched({ topic: 't' }), groups.fetched({ topic: 'u' })]).to.deep.equal([-1n, 1n]);
  });
});

describe('A check for expired offsets', () => {
  function expireAfter(groups: Groups, ms: number): string[] {
    groups.pass(ms);
    return groups.writtenBy(() => groups.ask({ kind: 'expire' }));
  }

  for (const retentionMs of [-1, 500]) {
    it(`removes an offset exactly when the retention of its ${retentionMs < 0 ? 'broker' : 'request'} ends`, () => {
      const groups = new Groups({ offsetsRetentionMs: 1000 });
      groups.topics.put('t', 1, TOPIC_ID);
      // The group gets a record with an earlier time, but no protocol type.
      groups.join();
      groups.restart();
      groups.pass(100);
      groups.offset({ retentionMs });

      expect(expireAfter(groups, retentionMs < 0 ? 999 : 499)).to.deep.equal([]);
      expect(expireAfter(groups, 1)).to.deep.equal(['-OffsetCommit', '-GroupMetadata']);
    });

    it(`keeps an offset for the retention of its ${retentionMs < 0 ? 'broker' : 'request'} after the clock was set back`, () => {
      const groups = new Groups({ offsetsRetentionMs: 1000 });
      groups.topics.put('t', 1, TOPIC_ID);
      groups.offset({ retentionMs });
      groups.clockErrorMs = -1_000_000;

      expect([0, retentionMs < 0 ? 999 : 499, 1].map((ms) => expireAfter(groups, ms).length)).to.deep.equal([0, 0, 2]);
    });
  }

  it('keeps the partitions and the group of an open transaction', () => {
    const groups = new Groups({ offsetsRetentionMs: 1000 });
    groups.appendInTransaction('t');
    expect(expireAfter(groups, 1000)).to.deep.equal([]);

    groups.offset({ partition: 1 });
    expect(expireAfter(groups, 1000)).to.deep.equal(['-OffsetCommit']);

    groups.offset();
    expect(expireAfter(groups, 1000)).to.deep.equal([]);
  });

  it('can be limited to one group', () => {
    const groups = new Groups({ offsetsRetentionMs: 0 });
    for (const groupId of ['g', 'h']) groups.offset({ groupId });

    for (const groupId of ['h', 'missing']) groups.ask({ kind: 'expire', groupId });

    expect([groups.state('g'), groups.state('h')]).to.deep.equal(['Empty', 'Dead']);
  });

  it('may split its tombstones into batches, like the deletion of a topic and unlike other steps', () => {
    const { groups } = classicGroupIn('Stable', { offsetsRetentionMs: 0 });
    groups.pass(10_000);
    expect(groups.atomicAppends.splice(0)).to.deep.equal([true, true, true]);

    for (const removeOffsets of [() => groups.pass(CHECK_MS), () => expireAfter(groups, 0), () => groups.remove('t')]) {
      groups.offset({ topicId: ZERO_UUID });
      removeOffsets();
      expect(groups.atomicAppends.splice(0)).to.deep.equal([true, false]);
    }
  });
});

describe('The metadata of a classic member', () => {
  it('is described for the protocol that the group has chosen', () => {
    const { groups } = classicGroupIn('Stable');
    for (const member of groups.group().members.values()) {
      member.protocols = [{ name: 'other', metadata: Buffer.alloc(1) }, ...member.protocols];
    }

    expect(described(groups).members[0]?.memberMetadata).to.deep.equal(encodeSubscription({ topics: ['t'] }));
  });
});

describe('The deletion of many topics', () => {
  const COUNT = 100;

  /** Returns how often the machine has read the name of a topic. */
  function deleteTopics(groups: Groups, names: readonly string[]): number {
    let readCount = 0;
    const deletedTopics = names.map((name) => ({
      id: TOPIC_ID,
      get name() {
        readCount++;
        return name;
      },
    }));

    groups.ask({ kind: 'topicsChanged', change: { deletedTopics, createdOrExpandedTopics: [] } });
    return readCount;
  }

  const names = Array.from({ length: COUNT }, (_, index) => `t${index}`);

  it('does not look for each topic in the offsets of each group', () => {
    const groups = new Groups();
    for (const topic of names) groups.offset({ groupId: `of ${topic}`, topic });

    expect(deleteTopics(groups, names)).to.be.below(10 * COUNT);
    expect([...groups.machine.durable.offsets.entries()]).to.deep.equal([]);
  });

  it('does not look for each topic in the subscriptions of each group', async () => {
    const groups = new ConsumerGroups();
    for (const name of names) groups.add('a', { groupId: `of ${name}`, subscribedTopicNames: [name] });

    expect(await countSearchedElements(() => deleteTopics(groups, names.slice(1)))).to.be.below(10 * COUNT);
    expect([...groups.machine.volatile.topics.metadataRefreshEpochByGroupId.keys()]).to.deep.equal(['of t0']);
  });

  for (const deletedNames of [
    ['c', 'a'],
    ['x', 'c', 'y', 'a', 'z'],
  ]) {
    it(`writes the tombstones of a group in the order of the ${deletedNames.length} deleted topics`, () => {
      const groups = new Groups();
      for (const topic of ['a', 'b', 'c']) groups.offset({ topic });
      const start = groups.log.length;

      deleteTopics(groups, deletedNames);

      expect(groups.log.slice(start).map(({ key }) => 'topic' in key && key.topic)).to.deep.equal(['c', 'a']);
    });
  }
});

describe('The creation of a topic', () => {
  const change = { deletedTopics: [], createdOrExpandedTopics: [{ name: 'new', id: TOPIC_ID, partitions: 1 }] };

  it('does not visit the offsets of the groups', () => {
    const groups = new Groups();
    groups.offset({ topic: 't' });
    groups.machine.durable.offsets.getGroupOffsets = () => expect.fail('the offsets of a group were read');

    groups.ask({ kind: 'topicsChanged', change });
  });

  it('visits a group without members only once', () => {
    const groups = new ConsumerGroups();
    for (const groupId of ['active', 'empty']) groups.add('a', { groupId, subscribedTopicNames: ['t'] });
    groups.beat('a', { groupId: 'empty', memberEpoch: -1 });

    groups.ask({ kind: 'topicsChanged', change });

    expect([...groups.machine.volatile.topics.metadataRefreshEpochByGroupId.keys()]).to.deep.equal(['active']);
  });
});
