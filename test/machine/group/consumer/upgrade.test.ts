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

  it('fails during the first rebalance', () => {
    const groups = new ConsumerGroups();
    groups.enter();

    expect(groups.add('n')?.errorCode).to.equal(ErrorCode.UNKNOWN_SERVER_ERROR);
  });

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
