import { expect } from 'chai';
import { ErrorCode } from '../../../../src/wire/generated/errors.ts';
import { ConsumerGroups, owning } from './consumer-groups.ts';

describe('ConsumerGroupHeartbeat', () => {
  it('writes only what has changed', () => {
    const groups = new ConsumerGroups();
    const joining = (id: string) => [
      `MemberMetadata ${id}`,
      'Metadata',
      `TargetAssignmentMember ${id}`,
      'TargetAssignmentMetadata',
      `CurrentMemberAssignment ${id}`,
    ];

    expect(groups.writtenBy(() => groups.add('a'))).to.deep.equal(joining('a'));
    expect(groups.writtenBy(() => groups.add('b', { subscribedTopicNames: ['missing'] }))).to.deep.equal(joining('b'));
    expect(groups.writtenBy(() => groups.beat('a'))).to.deep.equal(['CurrentMemberAssignment a']);
    expect(groups.writtenBy(() => groups.beat('a', { subscribedTopicNames: ['t'] }))).to.deep.equal([]);
    expect(groups.writtenBy(() => groups.beat('a', { rebalanceTimeoutMs: 5 }))).to.deep.equal(['MemberMetadata a']);
  });

  it('generates a member id if the request has none', () => {
    expect(new ConsumerGroups().add('')?.memberId).to.equal('generated');
  });

  it('returns an unchanged assignment only for a join or a full request', () => {
    const groups = new ConsumerGroups();
    groups.add('a');
    const full = { rebalanceTimeoutMs: 30_000, subscribedTopicNames: ['t'], ...owning([0, 1]) };

    for (const request of [full, { ...full, subscribedTopicNames: null, subscribedTopicRegex: '' }, { memberEpoch: 0 }]) {
      expect(groups.beat('a', request)?.assignment).to.deep.equal(owning([0, 1]));
    }
    for (const omitted of [{ rebalanceTimeoutMs: -1 }, { subscribedTopicNames: null }, { topicPartitions: null }]) {
      expect(groups.beat('a', { ...full, ...omitted })).to.not.have.property('assignment');
    }
  });

  it('keeps a leaving member only if it is static and leaves temporarily', () => {
    for (const [instanceId, memberEpoch, state] of [
      ['i', -2, 'Reconciling'],
      ['i', -1, 'Empty'],
      [null, -2, 'Empty'],
    ] as const) {
      const groups = new ConsumerGroups();
      groups.add('a', { instanceId });

      groups.beat('a', { instanceId, memberEpoch });

      expect(groups.describe()?.groupState).to.equal(state);
    }
  });

  it('raises no epoch while the votes for the assignors are tied, and prefers the first configured one', () => {
    const groups = new ConsumerGroups();
    groups.add('a', { serverAssignor: 'range' });
    groups.add('b', { serverAssignor: 'uniform' });

    for (const memberId of ['a', 'b', 'a']) groups.beat(memberId);

    expect(groups.describe()).to.include({ groupEpoch: 3, assignorName: 'uniform' });
  });

  it('raises the group epoch when most members prefer another assignor', () => {
    const groups = new ConsumerGroups().beginHandover();
    const vote = (memberId: string, serverAssignor: string): string => {
      groups.beat(memberId, { serverAssignor });
      return `${groups.stored.epoch} ${groups.describe()?.assignorName}`;
    };

    expect(vote('a', 'uniform')).to.equal('3 uniform');
    expect(vote('a', 'range')).to.equal('4 range');
    expect(vote('b', 'range')).to.equal('4 range');
  });

  it('assigns new partitions, even if the first attempt cannot be stored', () => {
    const groups = new ConsumerGroups();
    groups.add('a');

    groups.grow('t', 3);
    groups.failAppends(() => groups.beat('a'));

    expect(groups.beat('a')).to.deep.include({ memberEpoch: 3, assignment: owning([0, 1, 2]) });
  });

  it('creates the group after a failed attempt and a change of its topics', () => {
    const groups = new ConsumerGroups();
    groups.failAppends(() => groups.add('a'));

    groups.grow('t', 3);

    expect(groups.add('a')?.assignment).to.deep.equal(owning([0, 1, 2]));
  });

  it('reads no topics while those of the group stay the same', () => {
    const groups = new ConsumerGroups();
    groups.add('a', { subscribedTopicNames: ['t', 'missing'] });
    groups.grow('u', 2);

    groups.topics.getByName = (name) => expect.fail(`topic ${name} is read`);

    expect(groups.beat('a')?.memberEpoch).to.equal(2);
  });

  it('stores the hash of the subscribed topics, so that a restart raises no epoch', () => {
    const groups = new ConsumerGroups();
    groups.add('a');
    const changes = [
      () => groups.add('b', { subscribedTopicNames: ['u'] }),
      () => groups.beat('b', { subscribedTopicNames: ['t'] }),
      () => {
        groups.grow('t', 3);
        groups.add('c');
      },
      () => groups.ask({ kind: 'rebalance', groupId: 'g' }),
    ];

    const epochs = changes.map((change) => {
      change();
      groups.restart();
      groups.beat('a');
      return groups.stored.epoch;
    });

    expect(epochs).to.deep.equal([3, 4, 5, 6]);
  });
});

describe('ConsumerGroupDescribe', () => {
  it('shows the protocol of each member, and no deleted topics', () => {
    const groups = new ConsumerGroups();
    groups.add('a', { subscribedTopicNames: ['t', 'u'] });
    groups.join({ memberId: 'b' });
    groups.remove('u');

    const members = groups
      .describe()
      ?.members.map(({ memberId, memberType, assignment }) => [
        memberId,
        memberType,
        assignment.topicPartitions.map(({ topicName }) => topicName),
      ]);

    expect(members).to.have.deep.members([
      ['a', 1, ['t']],
      ['b', 0, []],
    ]);
    expect(groups.describe('missing')?.errorCode).to.equal(ErrorCode.GROUP_ID_NOT_FOUND);
  });
});
