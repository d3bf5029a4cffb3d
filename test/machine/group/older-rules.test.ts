import { expect } from 'chai';
import type { Behaviour } from '../../../src/wire/generated/older/behaviour.ts';
import { ErrorCode } from '../../../src/wire/generated/errors.ts';
import { classicGroupIn, type CommitOptions } from './groups.ts';

const like = (behaviour: Partial<Behaviour>) => ({ olderReleaseBehaviour: behaviour as Behaviour });

describe('Groups of older releases', () => {
  it('ignore an unknown instance id before 3.0, but fence with a known one', () => {
    const { groups, leader } = classicGroupIn('Stable', like({ ignoresUnknownInstances: true }));

    expect(groups.heartbeat(leader, 1, 'unknown')).to.equal(ErrorCode.NONE);
    expect(groups.heartbeat(leader, 1, 'b')).to.equal(ErrorCode.FENCED_INSTANCE_ID);
  });

  it('check only those fields of TxnOffsetCommit that are set, before 3.0', () => {
    const { groups, leader: memberId } = classicGroupIn('Stable', like({ ignoresUnknownInstances: true }));
    const cases: [CommitOptions, ErrorCode][] = [
      [{ groupId: 'missing', memberId, generation: 1, version: 3 }, ErrorCode.ILLEGAL_GENERATION],
      [{ groupId: 'missing' }, ErrorCode.NONE],
      [{ memberId }, ErrorCode.NONE],
      [{ memberId, instanceId: 'a' }, ErrorCode.NONE],
      [{ memberId, instanceId: 'unknown' }, ErrorCode.NONE],
      [{ memberId, instanceId: 'b' }, ErrorCode.FENCED_INSTANCE_ID],
      [{ memberId: 'unknown' }, ErrorCode.UNKNOWN_MEMBER_ID],
      [{ generation: 0 }, ErrorCode.ILLEGAL_GENERATION],
      [{ generation: 1 }, ErrorCode.NONE],
      [{ generation: 2 }, ErrorCode.ILLEGAL_GENERATION],
    ];

    for (const [commit, error] of cases)
      expect(groups.offset({ ...commit, inTransaction: true }), JSON.stringify(commit)).to.equal(error);
  });

  it('refuse a member id without a generation in a group without members, from 3.0 to 3.2', () => {
    const { groups, leader: memberId } = classicGroupIn('Stable', like({ checksCommitsToEmptyGroups: true }));

    expect(groups.offset({ memberId })).to.equal(ErrorCode.ILLEGAL_GENERATION);
    expect(groups.offset({ groupId: 'h', memberId, generation: 0, version: 8 })).to.equal(ErrorCode.ILLEGAL_GENERATION);
    expect(groups.offset({ groupId: 'h' })).to.equal(ErrorCode.NONE);
    expect(groups.offset({ groupId: 'h', memberId })).to.equal(ErrorCode.UNKNOWN_MEMBER_ID);
  });

  it('wait for SyncGroup without a deadline before 2.8', () => {
    const { groups } = classicGroupIn('CompletingRebalance', like({ hasSyncDeadline: false }), { sessionTimeoutMs: 60_000 });

    groups.pass(30_000);

    expect(groups.state()).to.equal('CompletingRebalance');
  });
});
