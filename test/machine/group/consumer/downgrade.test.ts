import { expect } from 'chai';
import { encodeAssignment } from '../../../../src/wire/consumer-protocol.ts';
import type { Groups } from '../groups.ts';
import { ConsumerGroups } from './consumer-groups.ts';

/** The static member `n` uses the new protocol and owns u0. The classic member `c` owns t0 and t1. The epoch is 3. */
function mixedGroup(...config: ConstructorParameters<typeof ConsumerGroups>): ConsumerGroups {
  const groups = new ConsumerGroups(...config);
  groups.add('n', { instanceId: 'i', subscribedTopicNames: ['u'] });
  groups.join({ memberId: 'c' });
  return groups;
}

describe('The downgrade of a consumer group', () => {
  it('follows when the last member of the new protocol leaves, and starts a rebalance', () => {
    const groups = mixedGroup({}, { groupMaxSize: 1 });
    groups.join({ memberId: 'd' });
    groups.remove('t');

    groups.leave({ memberId: 'n' }, { memberId: 'd' });

    expect(groups.list()).to.deep.equal(['classic PreparingRebalance']);
    expect([...groups.group().members.values()].map(({ assignment }) => assignment)).to.deep.equal([encodeAssignment([], 3)]);
  });

  it('needs no rebalance if a classic member with the same topics replaces that member', () => {
    const groups = mixedGroup();

    const { memberId, generationId } = groups.joined(groups.join({ instanceId: 'i', topics: ['u'] }));

    expect([groups.state(), generationId, ...groups.group().members.keys()]).to.deep.equal(['Stable', 3, 'c', memberId]);
    expect(groups.synced(groups.sync({ memberId, generation: 3 })).assignment).to.deep.equal(
      encodeAssignment([{ topic: 'u', partitions: [0] }], 3),
    );
  });

  it('starts a rebalance if the replacing member has other topics', () => {
    const groups = mixedGroup();

    expect(groups.joined(groups.join({ instanceId: 'i' })).generationId).to.equal(0);
    expect(groups.list()).to.deep.equal(['classic PreparingRebalance']);
  });

  it('does not happen if it is disabled, the group is too large, or a member of the new protocol remains', () => {
    for (const act of [
      (groups: Groups) => groups.leave({ memberId: 'n' }),
      (groups: Groups) => groups.join({ instanceId: 'i' }),
    ]) {
      const withAnother = mixedGroup();
      withAnother.add('other');

      for (const groups of [mixedGroup({ canDowngrade: false }), mixedGroup({}, { groupMaxSize: 0 }), withAnother]) {
        act(groups);
        expect(groups.stored.members.has('n')).to.equal(false);
      }
    }
  });

  it('does not happen if a classic member is replaced', () => {
    const groups = mixedGroup();
    groups.join({ instanceId: 'classic' });

    groups.join({ instanceId: 'classic' });

    expect(groups.stored.members.size).to.equal(3);
  });

  it('ignores the session of a static member that was replaced before', () => {
    const groups = mixedGroup();
    groups.join({ instanceId: 'classic', sessionTimeoutMs: 1000 });
    groups.join({ instanceId: 'classic' });
    groups.leave({ memberId: 'n' });

    groups.pass(1000);

    expect([groups.group().members.size, groups.evictions]).to.deep.equal([2, []]);
  });
});
