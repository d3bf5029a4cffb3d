import { expect } from 'chai';
import type { Groups } from '../groups.ts';
import { ConsumerGroups, owning } from '../consumer/consumer-groups.ts';

const missedIn = ({ evictions }: Groups) => evictions.map(({ missedDeadline, timeoutMs }) => [missedDeadline, timeoutMs]);

describe('Deadlines in groups with epochs', () => {
  for (const restarts of [false, true]) {
    it(`remove members that do not revoke or send no heartbeat${restarts ? ', also after a restart' : ''}`, () => {
      const groups = new ConsumerGroups().beginHandover();
      if (restarts) groups.restart();

      groups.pass(29_999);
      groups.beat('a');

      expect(groups.writtenBy(() => groups.pass(1))).to.deep.equal([
        '-CurrentMemberAssignment a',
        '-TargetAssignmentMember a',
        '-MemberMetadata a',
        'Metadata',
      ]);
      expect(groups.writtenBy(() => groups.pass(15_000)).slice(2)).to.deep.equal([
        '-MemberMetadata b',
        'Metadata',
        'TargetAssignmentMetadata',
      ]);
      expect(missedIn(groups)).to.deep.equal([
        ['rebalance', 30_000],
        ['session', undefined],
      ]);
    });
  }

  it('end with the revocation, unless that cannot be stored', () => {
    const groups = new ConsumerGroups().beginHandover();

    groups.failAppends(() => groups.beat('a', owning([0])));
    expect(groups.wakeAtMs).to.equal(30_000);

    groups.beat('a', owning([0]));
    expect(groups.wakeAtMs).to.equal(45_000);
  });

  it('expect no revocation from a static member that has left temporarily', () => {
    const groups = new ConsumerGroups();
    groups.add('a', { instanceId: 'i' });
    groups.add('b');
    groups.beat('a');

    groups.beat('a', { instanceId: 'i', memberEpoch: -2 });
    groups.pass(30_000);

    expect(missedIn(groups)).to.deep.equal([]);
  });

  it("are not extended when another member's removal cannot be stored", () => {
    const groups = new ConsumerGroups().beginHandover();
    groups.add('c');
    groups.pass(20_000);

    groups.failAppends(() => groups.beat('c', { memberEpoch: -1 }));
    groups.pass(10_000);
    expect([...groups.stored.members.keys()]).to.deep.equal(['b', 'c']);

    groups.pass(15_000);
    expect([...groups.stored.members.keys()]).to.deep.equal(['c']);
  });

  it('have no effect once the group is deleted', () => {
    const groups = new ConsumerGroups();
    groups.add('a', { instanceId: 'i' });
    groups.beat('a', { instanceId: 'i', memberEpoch: -2 });
    // The session of the replaced member keeps running.
    groups.add('b', { instanceId: 'i' });
    groups.beat('b', { memberEpoch: -1 });

    groups.ask({ kind: 'deleteGroups', groupIds: ['g'] });

    expect(groups.writtenBy(() => groups.pass(45_000))).to.deep.equal([]);
  });
});
