import { expect } from 'chai';
import { ErrorCode } from '../../../../src/wire/generated/errors.ts';
import { ConsumerGroups, owning, idOf } from '../consumer/consumer-groups.ts';

/** `a` has epoch 4. It got t0 in epoch 2, and u0 in epoch 4. It has given t1 to `b`. */
function afterHandover(): ConsumerGroups {
  const groups = new ConsumerGroups().beginHandover();
  groups.beat('a', owning([0]));
  groups.beat('a', { subscribedTopicNames: ['t', 'u'] });
  expect(groups.show('a')).to.equal('4 STABLE t0 u0');
  return groups;
}

const STALE = ErrorCode.STALE_MEMBER_EPOCH;

describe('Offsets of groups with epochs', () => {
  const apis = [
    ['OffsetCommit', { version: 9 }, STALE],
    ['TxnOffsetCommit 5', { inTransaction: true, version: 5 }, ErrorCode.ILLEGAL_GENERATION],
    ['TxnOffsetCommit 6', { inTransaction: true, version: 6 }, STALE],
  ] as const;

  for (const [name, api, stale] of apis) {
    it(`are accepted in ${name} from the epoch of the partition's assignment up to the member epoch (KIP-1251)`, () => {
      const groups = afterHandover();
      const errorsOf = (topic: string, partition: number) =>
        [1, 2, 3, 4, 5].map((generation) =>
          groups.offset({ ...api, memberId: 'a', generation, topic, topicId: idOf(topic), partition }),
        );

      expect(errorsOf('t', 0)).to.deep.equal([stale, ErrorCode.NONE, ErrorCode.NONE, ErrorCode.NONE, stale]);
      expect(errorsOf('t', 1)).to.deep.equal([stale, stale, stale, ErrorCode.NONE, stale]);
      expect(errorsOf('u', 0)).to.deep.equal([stale, stale, stale, ErrorCode.NONE, stale]);
    });

    it(`are accepted in ${name} from an unknown member only without an epoch, in an empty group`, () => {
      const groups = new ConsumerGroups();
      const commit = () => [-1, 0].map((generation) => groups.offset({ ...api, memberId: 'unknown', generation }));

      groups.add('a');
      expect(commit()).to.deep.equal([ErrorCode.UNKNOWN_MEMBER_ID, ErrorCode.UNKNOWN_MEMBER_ID]);

      groups.beat('a', { memberEpoch: -1 });
      expect(commit()).to.deep.equal([ErrorCode.NONE, ErrorCode.UNKNOWN_MEMBER_ID]);
    });
  }

  it('are accepted from a producer that names no member', () => {
    expect(afterHandover().offset({ inTransaction: true })).to.equal(ErrorCode.NONE);
  });

  it('need version 9 of OffsetCommit, unless the member is classic', () => {
    const groups = afterHandover();
    groups.join({ memberId: 'classic' });

    expect(groups.offset({ memberId: 'a', generation: 4, version: 8 })).to.equal(ErrorCode.UNSUPPORTED_VERSION);
    expect([4, 5, 6].map((generation) => groups.offset({ memberId: 'classic', generation, version: 8 }))).to.deep.equal([
      ErrorCode.ILLEGAL_GENERATION,
      ErrorCode.NONE,
      ErrorCode.ILLEGAL_GENERATION,
    ]);
  });

  it("are checked for their metadata's length before the partition's epoch", () => {
    const groups = afterHandover();
    const commit = (length: number) => groups.offset({ memberId: 'a', generation: 1, metadata: 'm'.repeat(length) });

    expect([4096, 4097].map(commit)).to.deep.equal([STALE, ErrorCode.OFFSET_METADATA_TOO_LARGE]);
  });

  it('are fetched with the current member epoch, or without member and epoch', () => {
    const groups = afterHandover();
    const fetch = (memberId: string | null, memberEpoch: number) =>
      groups.errorOf(
        groups.ask({ kind: 'fetch', group: { groupId: 'g', memberId, memberEpoch, topics: null }, requireStable: false }),
      );

    expect([-1, 3, 4, 5].map((epoch) => fetch('a', epoch))).to.deep.equal([STALE, STALE, ErrorCode.NONE, STALE]);
    expect([-1, 0].map((epoch) => fetch(null, epoch))).to.deep.equal([ErrorCode.NONE, ErrorCode.UNKNOWN_MEMBER_ID]);
  });

  it('are all refused if a later partition of the request is stale', () => {
    const groups = afterHandover();
    const partitions = [0, 1].map((partitionIndex) => ({
      partitionIndex,
      committedOffset: 1n,
      committedLeaderEpoch: -1,
      committedMetadata: '',
    }));
    const member = { groupId: 'g', memberId: 'a', generationIdOrMemberEpoch: 2, groupInstanceId: null };
    const request = { ...member, retentionTimeMs: -1n, topics: [{ name: 't', topicId: idOf('t'), partitions }] };

    expect(groups.errorOf(groups.ask({ kind: 'commit', request, client: { apiVersion: 9, clientId: '', host: '' } }))).to.equal(
      STALE,
    );
    expect(groups.fetched({ topicId: idOf('t') })).to.equal(-1n);
  });
});
