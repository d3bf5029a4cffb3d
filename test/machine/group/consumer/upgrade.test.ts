import { expect } from 'chai';
import { ErrorCode } from '../../../../src/wire/generated/errors.ts';
import { encodeSubscription, encodeAssignment } from '../../../../src/wire/consumer-protocol.ts';
import type { Groups, JoinOptions } from '../groups.ts';
import { ConsumerGroups } from './consumer-groups.ts';

const ASSIGNMENT = encodeAssignment(
  [
    { topic: 't', partitions: [0, 1] },
    { topic: 'missing', partitions: [0] },
  ],
  0,
);

const assignmentOf = (...partitions: number[]): Buffer => encodeAssignment([{ topic: 't', partitions }], 0);

/** The user data is the last field. */
const withUserData = (...bytes: number[]) => Buffer.from([...ASSIGNMENT.subarray(0, -4), 0, 0, 0, bytes.length, ...bytes]);

function stabilize(groups: Groups, assignment: Buffer = ASSIGNMENT, join: JoinOptions = {}): string {
  const [memberId = ''] = groups.joinStatic(['i'], join);
  groups.sync({ memberId, generation: 1, type: null, assignments: { [memberId]: assignment } });
  return memberId;
}

describe('The upgrade of a classic group', () => {
  it('keeps the generation, the racks and the partitions of existing topics', () => {
    const cases = [
      [ASSIGNMENT, 'r', '1 STABLE t0 t1'],
      [withUserData(), '', '1 STABLE t0 t1'],
      [Buffer.alloc(0), null, '1 STABLE'],
    ] as const;

    for (const [assignment, rackId, shown] of cases) {
      const groups = new ConsumerGroups();
      const memberId = stabilize(groups, assignment, { metadata: encodeSubscription({ topics: ['t'], rackId }) });

      groups.add('n');

      expect([groups.show(memberId), groups.member(memberId).rackId]).to.deep.equal([shown, rackId || null]);
    }
  });

  it('lets a static member change its protocol in a full group', () => {
    const groups = new ConsumerGroups({ maxSize: 1 });
    stabilize(groups);

    groups.add('n', { instanceId: 'i' });

    expect(groups.show('n')).to.equal('1 STABLE t0 t1');
  });

  it('is refused with its reason, and leaves the classic group as it is', () => {
    const cases = [
      { reason: 'disabled', config: { canUpgrade: false } },
      { reason: 'exceeds', config: { maxSize: 0 } },
      { reason: 'maximum capacity', config: { maxSize: 1 } },
      { reason: 'does not use the consumer', join: { protocolType: 'connect' } },
      { reason: 'malformed', join: { metadata: Buffer.alloc(1) } },
      { reason: 'malformed', assignment: Buffer.alloc(1) },
      { reason: 'custom assignor', assignment: withUserData(1) },
    ];

    for (const { reason, config, join, assignment } of cases) {
      const groups = new ConsumerGroups(config);
      stabilize(groups, assignment, join);

      expect(groups.add('n')?.errorMessage).to.contain(reason);
      expect(groups.state()).to.equal('Stable');
    }
  });

  it('works during the first rebalance, and gives no member epoch 0', () => {
    const groups = new ConsumerGroups({ maxInlineAssignmentSize: 0 });
    const { memberId } = groups.enter();

    expect(groups.add('n')).to.include({ errorCode: ErrorCode.NONE, memberEpoch: 1 });
    expect(groups.show(memberId)).to.equal('1 STABLE');
  });

  it('works while a member lacks the protocol of the last generation', () => {
    const groups = new ConsumerGroups();
    stabilize(groups, ASSIGNMENT, { protocols: ['range', 'sticky'] });
    groups.enter({ protocols: ['sticky'] });

    expect(groups.add('n')?.errorCode).to.equal(ErrorCode.NONE);
  });

  it('accepts a SyncGroup with the protocol that the classic group has selected', () => {
    const groups = new ConsumerGroups({ maxInlineAssignmentSize: 0 });
    const join = groups.join({ instanceId: 'i', protocols: ['range', 'sticky'] });
    groups.join({ instanceId: 'j', protocols: ['sticky'] });
    groups.pass(6000);
    const { memberId, protocolName } = groups.joined(join);

    groups.add('n');

    expect(protocolName).to.equal('sticky');
    expect(groups.errorOf(groups.sync({ memberId, generation: 1, name: 'sticky' }))).to.equal(ErrorCode.NONE);
  });

  it('leaves the members their partitions if a second rebalance has interrupted the first', () => {
    const groups = new ConsumerGroups();
    const memberId = stabilize(groups);
    groups.join({ memberId, instanceId: 'i' });
    expect(groups.state()).to.equal('CompletingRebalance');
    groups.ask({ kind: 'rebalance', groupId: 'g' });

    groups.add('n');

    expect([groups.show(memberId), groups.show('n')]).to.deep.equal(['2 STABLE t0 t1', '4 UNRELEASED']);
  });

  it('reserves a partition that a cooperative member still has to revoke', () => {
    const groups = new ConsumerGroups();
    const metadata = encodeSubscription({ topics: ['t'], ownedPartitions: [{ topic: 't', partitions: [0, 1, 2] }] });
    const memberId = stabilize(groups, assignmentOf(0), { metadata });

    groups.add('n');

    expect([groups.show(memberId), groups.show('n')]).to.deep.equal(['1 UNREVOKED t0 -t1', '3 UNRELEASED']);
  });

  it('leaves a partition of two assignments to the first member, and asks for a new assignment', () => {
    const groups = new ConsumerGroups();
    const [first = '', second = ''] = groups.joinStatic(['i', 'j']);
    groups.sync({ memberId: first, generation: 1, assignments: { [first]: assignmentOf(0, 1), [second]: assignmentOf(1) } });

    groups.add('n', { instanceId: 'j' });

    expect([groups.show(first), groups.show('n')]).to.deep.equal(['1 STABLE t0 t1', '2 UNRELEASED']);
  });

  for (const [name, partitions, isRebalancing, shown] of [
    ['drops partitions that do not exist', [-1, 0, 1, 2], false, '1 STABLE t0 t1'],
    ['assigns a partition that had no owner', [0], false, '2 STABLE t0 t1'],
    ['computes the assignment that a rebalance was waiting for', [0, 1], true, '2 STABLE t0 t1'],
  ] as const) {
    it(`${name}, although the new member only replaces a static one`, () => {
      const groups = new ConsumerGroups();
      stabilize(groups, assignmentOf(...partitions));
      if (isRebalancing) groups.ask({ kind: 'rebalance', groupId: 'g' });

      groups.add('n', { instanceId: 'i' });

      expect(groups.show('n')).to.equal(shown);
    });
  }

  it('resumes the rebalance if it cannot be stored', () => {
    const groups = new ConsumerGroups();
    groups.joinStatic(['i'], { sessionTimeoutMs: 60_000 });

    for (const state of ['CompletingRebalance', 'PreparingRebalance']) {
      expect(groups.state()).to.equal(state);
      groups.failAppends(() => groups.add('n'));
      expect(groups.wakeAtMs - groups.elapsedMs).to.equal(30_000);
    }
  });
});
