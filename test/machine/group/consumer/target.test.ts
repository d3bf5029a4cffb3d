import { expect } from 'chai';
import { ErrorCode } from '../../../../src/wire/generated/errors.ts';
import { assignedElsewhere } from '../groups.ts';
import { ConsumerGroups, idOf } from './consumer-groups.ts';
import { listsOf } from '../kafka-answers.ts';

function assignElsewhere(groups: ConsumerGroups): string[] {
  const effect = groups.effects.shift();
  if (effect?.kind !== 'assign') return expect.fail('no assignment has been requested');
  return groups.writtenBy(() => groups.ask(assignedElsewhere(effect, groups.topics)));
}

const targetOf = (groups: ConsumerGroups, memberId: string) => listsOf(groups.stored.targetAssignments.get(memberId));

describe('The target assignment of a consumer group', () => {
  it('is computed again exactly when the assignment interval has passed', () => {
    const groups = new ConsumerGroups({ assignmentIntervalMs: 1000 });
    groups.add('a');

    groups.pass(999);
    expect(groups.add('b', { instanceId: 'new' })?.memberEpoch).to.equal(2);
    expect(groups.list()).to.deep.equal(['consumer Assigning']);

    groups.pass(1);
    expect(groups.beat('b')?.memberEpoch).to.equal(3);
  });

  it('is computed at once after the clock was set back', () => {
    const groups = new ConsumerGroups({ assignmentIntervalMs: 1000 });
    groups.add('a');

    groups.clockErrorMs = -600_000;
    expect(groups.add('b', { instanceId: 'new' })?.memberEpoch).to.equal(3);
  });

  it('keeps the partitions of a static member that returns with more topics', () => {
    const groups = new ConsumerGroups();
    groups.add('a', { instanceId: 'i' });
    groups.add('b');
    groups.beat('a', { instanceId: 'i', memberEpoch: -2 });

    const written = groups.writtenBy(() => groups.add('c', { instanceId: 'i', subscribedTopicNames: ['t', 'missing'] }));

    expect(groups.show('c')).to.equal('4 STABLE t0');
    expect(written.filter((name) => name.startsWith('TargetAssignmentMember'))).to.deep.equal(['TargetAssignmentMember c']);
  });

  it('is computed in another thread if members, partitions and differing subscriptions exceed the limit', () => {
    const isOffloaded = (mostAssignedAtOnce: number, subscribedTopicNames: string[], instanceId: string | null): boolean => {
      const groups = new ConsumerGroups({ maxInlineAssignmentSize: mostAssignedAtOnce });
      groups.add('a');
      groups.add('b', { subscribedTopicNames, instanceId });

      groups.ask({ kind: 'rebalance', groupId: 'g' });
      groups.beat('a');
      return groups.effects.length > 0;
    };

    for (const instanceId of [null, 'i']) {
      expect([3, 4].map((limit) => isOffloaded(limit, ['t'], instanceId))).to.deep.equal([true, false]);
      expect([5, 6].map((limit) => isOffloaded(limit, ['missing'], instanceId))).to.deep.equal([true, false]);
    }
  });

  it('does not count the successor of a static member as a further member', () => {
    const groups = new ConsumerGroups({ maxInlineAssignmentSize: 3 });
    groups.add('a', { instanceId: 'i' });
    groups.beat('a', { instanceId: 'i', memberEpoch: -2 });

    groups.add('b', { instanceId: 'i', serverAssignor: 'range' });

    expect([groups.stored.assignmentEpoch, groups.effects]).to.deep.equal([3, []]);
  });

  describe('from another thread', () => {
    let groups: ConsumerGroups;

    beforeEach(() => {
      groups = new ConsumerGroups({ maxInlineAssignmentSize: 0 });
      groups.add('a', { instanceId: 'i' });
    });

    it('follows different subscriptions, and is stored only for changed and new members', () => {
      assignElsewhere(groups);
      groups.add('b', { subscribedTopicNames: ['missing', 'u'] });
      groups.add('c');

      expect(assignElsewhere(groups)).to.deep.equal([
        'TargetAssignmentMember b',
        'TargetAssignmentMember c',
        'TargetAssignmentMetadata',
      ]);
      expect(['a', 'b', 'c'].map((memberId) => targetOf(groups, memberId))).to.deep.equal([
        { [idOf('t')]: [0, 1] },
        { [idOf('u')]: [0] },
        {},
      ]);
    });

    it('goes to the successor of a static member', () => {
      groups.beat('a', { instanceId: 'i', memberEpoch: -2 });
      groups.add('b', { instanceId: 'i' });

      assignElsewhere(groups);

      expect(targetOf(groups, 'b')).to.deep.equal({ [idOf('t')]: [0, 1] });
    });

    it('leaves out members that have left', () => {
      assignElsewhere(groups);
      groups.add('b');
      groups.beat('b', { memberEpoch: -1 });

      expect(assignElsewhere(groups)).to.deep.equal(['TargetAssignmentMember a', 'TargetAssignmentMetadata']);
    });

    it('does not replace the newer assignment of a group that has become empty', () => {
      groups.beat('a', { memberEpoch: -1 });

      expect(assignElsewhere(groups)).to.deep.equal([]);
    });

    it('is requested again if the heartbeat could not be stored', () => {
      assignElsewhere(groups);
      groups.failAppends(() => groups.add('b'));

      groups.add('b');

      expect(assignElsewhere(groups)).to.include('TargetAssignmentMember b');
    });

    it('is requested again at once if it could not be stored and the group changes', () => {
      groups.failAppends(() => assignElsewhere(groups));

      expect(groups.add('b')?.errorCode).to.equal(ErrorCode.NONE);
      expect(assignElsewhere(groups)).to.include('TargetAssignmentMember b');
    });
  });
});
