import { expect } from 'chai';
import { ErrorCode } from '../../../src/wire/generated/errors.ts';
import { Groups, classicGroupIn, STATES_WITH_MEMBERS, type CommitOptions } from './groups.ts';

describe('Commits to a classic group', () => {
  for (const inTransaction of [false, true]) {
    describe(inTransaction ? 'in a transaction' : 'without a transaction', () => {
      it('do not let a member of an older generation overwrite an offset', () => {
        const groups = new Groups();
        const [memberId = ''] = groups.stable(1).members;
        groups.join({ memberId });
        groups.sync({ memberId, generation: 2 });

        expect(groups.offset({ inTransaction, memberId, generation: 2, offset: 9 })).to.equal(ErrorCode.NONE);
        expect(groups.offset({ inTransaction, memberId, generation: 1, offset: 5 })).to.equal(ErrorCode.ILLEGAL_GENERATION);
        expect(groups.fetched()).to.equal(9n);
      });

      for (const state of STATES_WITH_MEMBERS) {
        it(`check the member and its generation in ${state}`, () => {
          const { groups, leader: memberId } = classicGroupIn(state);
          const mustWait = state === 'CompletingRebalance' && !inTransaction;
          const cases: [CommitOptions, ErrorCode][] = [
            [{ memberId, generation: -1 }, ErrorCode.ILLEGAL_GENERATION],
            [{ memberId, generation: 0 }, ErrorCode.ILLEGAL_GENERATION],
            [{ memberId, generation: 1 }, mustWait ? ErrorCode.REBALANCE_IN_PROGRESS : ErrorCode.NONE],
            [{ memberId, generation: 2 }, ErrorCode.ILLEGAL_GENERATION],
            [{ memberId, generation: 1, instanceId: 'b' }, ErrorCode.FENCED_INSTANCE_ID],
            [{ memberId, generation: 1, instanceId: 'unknown' }, ErrorCode.UNKNOWN_MEMBER_ID],
            [{ memberId: 'unknown', generation: 1 }, ErrorCode.UNKNOWN_MEMBER_ID],
            [{ instanceId: 'a' }, ErrorCode.FENCED_INSTANCE_ID],
            [{ generation: 0 }, ErrorCode.UNKNOWN_MEMBER_ID],
            [{}, inTransaction ? ErrorCode.NONE : ErrorCode.UNKNOWN_MEMBER_ID],
          ];

          for (const [commit, error] of cases)
            expect(groups.offset({ ...commit, inTransaction }), JSON.stringify(commit)).to.equal(error);
        });
      }

      it('must have no generation if the group is missing or Empty', () => {
        const groups = new Groups();
        const commit = { inTransaction, memberId: 'm' };

        expect(groups.offset({ ...commit, generation: 0 })).to.equal(ErrorCode.GROUP_ID_NOT_FOUND);
        expect(groups.offset({ ...commit, generation: 0, version: 5 })).to.equal(ErrorCode.ILLEGAL_GENERATION);
        expect(groups.offset(commit)).to.equal(ErrorCode.NONE);

        expect(groups.offset({ ...commit, generation: 0 })).to.equal(ErrorCode.UNKNOWN_MEMBER_ID);
        expect(groups.offset(commit)).to.equal(ErrorCode.NONE);
      });
    });
  }
});

describe('The offset of a topic that no member of a classic group names', () => {
  const cases = [
    ['consumers', 'Stable', {}, -1n, ErrorCode.NONE],
    ['consumers', 'PreparingRebalance', {}, 1n, ErrorCode.NONE],
    ['consumers with unreadable subscriptions', 'Stable', { metadata: Buffer.alloc(1) }, 1n, ErrorCode.GROUP_SUBSCRIBED_TO_TOPIC],
    ['Connect workers', 'Stable', { protocolType: 'connect' }, 1n, ErrorCode.NON_EMPTY_GROUP],
  ] as const;

  for (const [members, state, options, offset, error] of cases) {
    it(`${offset < 0 ? 'expires' : 'stays'} in a ${state} group of ${members}`, () => {
      const { groups, leader } = classicGroupIn(state, { offsetsRetentionMs: 1000 }, options);
      groups.offset({ memberId: leader, generation: 1, topic: 'u' });

      groups.pass(1000);
      groups.ask({ kind: 'expire' });

      expect(groups.fetched({ topic: 'u' })).to.equal(offset);
      expect(groups.state()).to.equal(state);
      expect(groups.deleteOffset('u')).to.equal(error);
    });
  }
});

describe('The description of a classic group', () => {
  it('has assignments only while the group is Stable', () => {
    const groups = new Groups();
    groups.stable(1);
    const client = { apiVersion: 5, clientId: 'c', host: '127.0.0.1' };
    const describeAssignment = () =>
      groups.call('describe', { kind: 'describe', groupIds: ['g'], client }).groups[0]?.members[0]?.memberAssignment;

    expect(describeAssignment()).to.not.have.length(0);

    groups.ask({ kind: 'rebalance', groupId: 'g' });
    expect(describeAssignment()).to.have.length(0);
  });
});
