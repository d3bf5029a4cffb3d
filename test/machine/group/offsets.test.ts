import { expect } from 'chai';
import { applyTransactionEnd } from '../../../src/machine/group/durable-state.ts';
import { buildOffsetCommitRecord, getGroupRecordValueVersion } from '../../../src/machine/group/record.ts';
import { ErrorCode } from '../../../src/wire/generated/errors.ts';
import { ZERO_UUID } from '../../../src/wire/uuid.ts';
import { Groups, TOPIC_ID } from './groups.ts';

/** The fields of a stored offset. */
const stored = {
  committedOffset: 7n,
  leaderEpoch: -1,
  metadata: '',
  commitTimestampMs: 1,
  expireTimestampMs: null,
  topicId: ZERO_UUID,
};

describe('OffsetCommit', () => {
  it('creates a group without a group record if no member has joined', () => {
    const groups = new Groups();
    groups.topics.put('t', 1, TOPIC_ID);
    expect(groups.offset({ groupId: 'simple', offset: 42, metadata: 'note' })).to.equal(ErrorCode.NONE);
    expect(groups.log.map((record) => record.kind)).to.deep.equal(['OffsetCommit']);
    expect(groups.log[0]?.value).to.deep.include({
      offset: 42n,
      leaderEpoch: 3,
      metadata: 'note',
      topicId: TOPIC_ID,
      expireTimestamp: -1n,
    });
    expect(groups.log.map(getGroupRecordValueVersion)).to.deep.equal([4]);
    expect(groups.fetched({ groupId: 'simple' })).to.equal(42n);
    groups.restart();
    expect(groups.fetched({ groupId: 'simple' })).to.equal(42n);
  });

  it('writes an offset with a retention time in version 1, and expires it after that time', () => {
    const groups = new Groups();
    groups.offset({ version: 4, retentionMs: 1000 });
    expect(groups.log.map(getGroupRecordValueVersion)).to.deep.equal([1]);
    expect(groups.log[0]?.value).to.deep.include({ leaderEpoch: -1, topicId: ZERO_UUID });
    groups.pass(600_000);
    expect(groups.fetched()).to.equal(-1n);
    groups.offset({ version: 4, retentionMs: 2n ** 63n - 1n });
    expect(groups.replayed().durable).to.deep.equal(groups.machine.durable);
  });

  it('requires the current generation from members, and counts as a heartbeat', () => {
    const groups = new Groups();
    const { members, generation } = groups.stable(1);
    const [memberId = ''] = members;
    expect(groups.offset({ memberId, generation: generation + 1 })).to.equal(ErrorCode.ILLEGAL_GENERATION);
    expect(groups.offset({ memberId: 'x', generation })).to.equal(ErrorCode.UNKNOWN_MEMBER_ID);
    expect(groups.offset({ memberId, generation, instanceId: 'x' })).to.equal(ErrorCode.UNKNOWN_MEMBER_ID);
    expect(groups.offset()).to.equal(ErrorCode.UNKNOWN_MEMBER_ID);
    for (let time = 0; time < 30_000; time += 9000) {
      groups.pass(9000);
      expect(groups.offset({ memberId, generation })).to.equal(ErrorCode.NONE);
    }
    groups.join({ memberId });
    expect(groups.state()).to.equal('CompletingRebalance');
    expect(groups.offset({ memberId, generation: generation + 1 })).to.equal(ErrorCode.REBALANCE_IN_PROGRESS);
  });

  it('rejects a generation for an unknown group, with an error that depends on the version', () => {
    const groups = new Groups();
    expect(groups.offset({ generation: 1, memberId: 'm', version: 8 })).to.equal(ErrorCode.ILLEGAL_GENERATION);
    expect(groups.offset({ generation: 1, memberId: 'm', version: 9 })).to.equal(ErrorCode.GROUP_ID_NOT_FOUND);
    expect(groups.state()).to.equal('Dead');
  });

  it('limits the size of the metadata', () => {
    const groups = new Groups();
    expect(groups.offset({ metadata: 'm'.repeat(4097) })).to.equal(ErrorCode.OFFSET_METADATA_TOO_LARGE);
    expect(groups.offset({ metadata: 'm'.repeat(4096) })).to.equal(ErrorCode.NONE);
  });

  it('accepts an offset without metadata even if offset.metadata.max.bytes is negative', () => {
    const groups = new Groups({ offsetMetadataMaxBytes: -1 });
    expect(groups.offset({ metadata: '' })).to.equal(ErrorCode.OFFSET_METADATA_TOO_LARGE);
    expect(groups.offset()).to.equal(ErrorCode.NONE);
  });
});

describe('OffsetFetch', () => {
  it('does not return offsets of a topic that was recreated', () => {
    const groups = new Groups();
    groups.offset();
    expect(groups.fetched({ topicId: 'bm8tc3VjaC10b3BpYy0xMg' })).to.equal(-1n);
    expect(groups.fetched({ topicId: ZERO_UUID })).to.equal(1n);
  });

  it('returns transactional offsets after the transaction commits, and reports them as unstable before (KIP-447)', () => {
    const groups = new Groups();
    groups.machine.apply(buildOffsetCommitRecord('g', 't', 0, stored), { offset: 0, producerId: 5 });
    groups.machine.apply(buildOffsetCommitRecord('g', 't', 1, stored), { offset: 1, producerId: 6 });
    expect(groups.fetched()).to.equal(-1n);
    const topics = [{ name: 't', topicId: ZERO_UUID, partitionIndexes: [0] }];
    const group = { groupId: 'g', memberId: null, memberEpoch: -1, topics };
    const answer = groups.answerOf(groups.ask({ kind: 'fetch', group, requireStable: true }));
    expect(answer.kind === 'fetch' && answer.response.topics?.[0]?.partitions?.[0]?.errorCode).to.equal(
      ErrorCode.UNSTABLE_OFFSET_COMMIT,
    );
    groups.machine.applyTransactionEnd(5, true);
    groups.machine.applyTransactionEnd(6, false);
    expect(groups.fetched({ requireStable: true })).to.equal(7n);
    expect(groups.fetched({ partition: 1, requireStable: true })).to.equal(-1n);
  });

  it('returns the later of two commits, transactional or not', () => {
    const groups = new Groups();
    groups.machine.apply(buildOffsetCommitRecord('g', 't', 0, stored), { offset: 10, producerId: 5 });
    groups.machine.apply(buildOffsetCommitRecord('g', 't', 0, { ...stored, committedOffset: 8n }), {
      offset: 11,
      producerId: -1,
    });
    applyTransactionEnd(groups.machine.durable, 5, true);
    expect(groups.fetched()).to.equal(8n);
  });
});

describe('OffsetDelete (KIP-496)', () => {
  it('deletes offsets of topics without subscribers', () => {
    const groups = new Groups();
    const { members, generation } = groups.stable(1, { topics: ['t'] });
    const as = { memberId: members[0] ?? '', generation };
    groups.offset({ ...as, topic: 't' });
    groups.offset({ ...as, topic: 'u' });
    expect(groups.deleteOffset('t')).to.equal(ErrorCode.GROUP_SUBSCRIBED_TO_TOPIC);
    expect(groups.deleteOffset('u')).to.equal(ErrorCode.NONE);
    expect([groups.fetched({ topic: 't' }), groups.fetched({ topic: 'u' })]).to.deep.equal([1n, -1n]);
    expect(groups.deleteOffset('t', 'none')).to.equal(ErrorCode.GROUP_ID_NOT_FOUND);
  });

  it('rejects groups of another protocol type, whose subscriptions are unknown', () => {
    const groups = new Groups();
    const request = groups.enter({ protocolType: 'connect' }).request;
    expect(request).to.be.a('number');
    expect(groups.deleteOffset()).to.equal(ErrorCode.NON_EMPTY_GROUP);
  });
});

describe('Committed offsets', () => {
  it('are replaced by a later transaction, and hidden by an open one only from stable reads', () => {
    const groups = new Groups();
    groups.offset();
    groups.appendInTransaction('t');
    groups.machine.applyTransactionEnd(1, true);
    expect([groups.fetched(), groups.fetched({ requireStable: true })]).to.deep.equal([1n, -1n]);

    groups.machine.applyTransactionEnd(0, true);

    expect(groups.fetched({ requireStable: true })).to.equal(7n);
  });

  it('belong to any topic of their name if they have no topic id', () => {
    const groups = new Groups();
    groups.offset({ topicId: ZERO_UUID });
    expect(groups.fetched()).to.equal(1n);

    groups.remove('t');

    expect(groups.fetched()).to.equal(-1n);
  });

  it('are deleted one by one, also from open transactions, and get no tombstone if they are missing', () => {
    const groups = new Groups();
    for (const partition of [0, 1]) groups.offset({ partition });
    groups.appendInTransaction('u');

    const written = ['t', 'u', 'missing'].map((topic) => groups.writtenBy(() => groups.deleteOffset(topic)));
    groups.machine.applyTransactionEnd(0, true);

    expect(written).to.deep.equal([['-OffsetCommit'], ['-OffsetCommit'], []]);
    expect([groups.fetched(), groups.fetched({ partition: 1 }), groups.fetched({ topic: 'u' })]).to.deep.equal([-1n, 1n, -1n]);
  });

  it('cannot be deleted during the first rebalance, in which the subscriptions are unknown', () => {
    const groups = new Groups();
    groups.enter();

    expect(groups.deleteOffset('u')).to.equal(ErrorCode.GROUP_SUBSCRIBED_TO_TOPIC);
  });

  it('are advanced only forwards, and only in a group that exists', () => {
    const groups = new Groups();
    const advance = (offset: number) => {
      const offsets = [{ topic: 't', topicId: TOPIC_ID, partition: 0, offset }];
      return groups.writtenBy(() => groups.ask({ kind: 'advanceOffsets', groupId: 'g', offsets }));
    };
    expect(advance(5)).to.deep.equal([]);

    groups.offset({ offset: 5 });

    expect([4, 5, 6].map(advance)).to.deep.equal([[], [], ['OffsetCommit']]);
    expect(groups.fetched()).to.equal(6n);
  });

  it('are read from records of the oldest type, and from their tombstones', () => {
    const groups = new Groups();
    const key = { group: 'g', topic: 't', partition: 0 };

    groups.append({ kind: 'LegacyOffsetCommit', key, value: { offset: 4n, metadata: '', commitTimestamp: 1n } });
    expect(groups.fetched()).to.equal(4n);

    groups.append({ kind: 'LegacyOffsetCommit', key, value: null });
    expect(groups.fetched()).to.equal(-1n);
  });
});
