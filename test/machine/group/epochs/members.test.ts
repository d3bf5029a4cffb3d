import { expect } from 'chai';
import { ErrorCode } from '../../../../src/wire/generated/errors.ts';
import { ConsumerGroups, owning } from '../consumer/consumer-groups.ts';

describe('A member of a group with epochs', () => {
  it('is fenced with an epoch other than its current or previous one', () => {
    const groups = new ConsumerGroups().beginHandover();
    groups.beat('a', owning([0]));
    const beat = (memberEpoch: number) => groups.beat('a', { memberEpoch, ...owning([0]) });

    expect([1, 2, 3, 4, 0].map((epoch) => beat(epoch)?.errorCode)).to.deep.equal([
      ErrorCode.FENCED_MEMBER_EPOCH,
      ErrorCode.NONE,
      ErrorCode.NONE,
      ErrorCode.FENCED_MEMBER_EPOCH,
      ErrorCode.NONE,
    ]);
    expect(beat(1)?.errorMessage).to.match(/smaller member epoch \(1\).* coordinator \(3\)\. /);
    expect(beat(4)?.errorMessage).to.contain('greater member epoch (4)');
  });

  it('is fenced with its previous epoch if it may own partitions that are not assigned to it', () => {
    const groups = new ConsumerGroups().beginHandover();
    groups.beat('a', owning([0]));

    for (const owned of [{}, owning([0, 1]), owning([0], 'u')]) {
      expect(groups.beat('a', { memberEpoch: 2, ...owned })?.errorCode).to.equal(ErrorCode.FENCED_MEMBER_EPOCH);
    }
  });

  it('is fenced with its previous epoch after it has left temporarily', () => {
    const groups = new ConsumerGroups();
    groups.add('a', { instanceId: 'i' });
    groups.beat('a', { subscribedTopicNames: ['t', 'u'] });

    groups.beat('a', { memberEpoch: -2, instanceId: 'i' });

    expect(groups.beat('a', { memberEpoch: 2, ...owning([0]) })?.errorCode).to.equal(ErrorCode.FENCED_MEMBER_EPOCH);
  });

  for (const memberEpoch of [2, -1, -2]) {
    it(`must be known to send epoch ${memberEpoch}`, () => {
      const groups = new ConsumerGroups();
      groups.add('a', { instanceId: 'i' });
      groups.offset({ groupId: 'classic' });

      expect(groups.beat('b', { memberEpoch })?.errorCode).to.equal(ErrorCode.UNKNOWN_MEMBER_ID);
      expect(groups.beat('a', { memberEpoch, instanceId: 'other' })?.errorCode).to.equal(ErrorCode.UNKNOWN_MEMBER_ID);
      expect(groups.beat('b', { memberEpoch, instanceId: 'i' })?.errorCode).to.equal(ErrorCode.FENCED_INSTANCE_ID);
      expect(groups.beat('a', { memberEpoch, groupId: 'missing' })?.errorMessage).to.contain('missing not found.');
      expect(groups.beat('a', { memberEpoch, groupId: 'classic' })?.errorMessage).to.equal(
        'Group classic is not a consumer group.',
      );
    });
  }

  it('cannot join a full group, unless it is a member already', () => {
    const groups = new ConsumerGroups({ maxSize: 1 });
    groups.add('a');

    for (const instanceId of [null, 'i'])
      expect(groups.add('b', { instanceId })?.errorCode).to.equal(ErrorCode.GROUP_MAX_SIZE_REACHED);
    expect(groups.add('a')?.errorCode).to.equal(ErrorCode.NONE);
  });

  it('takes over the place and the partitions of a static member once that has left', () => {
    const groups = new ConsumerGroups({ maxSize: 1 });
    groups.add('a', { instanceId: 'i' });
    expect(groups.add('b', { instanceId: 'i' })?.errorCode).to.equal(ErrorCode.UNRELEASED_INSTANCE_ID);

    groups.beat('a', { memberEpoch: -2, instanceId: 'i' });
    groups.add('b', { instanceId: 'i' });
    groups.pass(40_000);
    groups.beat('b');
    groups.pass(5000);

    expect([groups.show('b'), groups.stored.members.size]).to.deep.equal(['2 STABLE t0 t1', 1]);
  });

  it('replaces an empty classic group, even if upgrades are disabled', () => {
    const groups = new ConsumerGroups({ canUpgrade: false });
    groups.offset();

    expect(groups.writtenBy(() => groups.add('a'))[0]).to.equal('-GroupMetadata');
    expect(groups.list()).to.deep.equal(['consumer Stable']);
  });

  it('gets its partitions again if it is static and repeats its join', () => {
    const groups = new ConsumerGroups();
    groups.add('a', { instanceId: 'i' });

    expect(groups.add('a', { instanceId: 'i' })).to.deep.include({ memberEpoch: 2, assignment: owning([0, 1]) });

    groups.beat('a', { memberEpoch: -2, instanceId: 'i' });
    expect(groups.writtenBy(() => groups.add('a', { instanceId: 'i' }))).to.deep.equal(['CurrentMemberAssignment a']);
    expect(groups.show('a')).to.equal('2 STABLE t0 t1');
  });

  it('cannot join with another instance id than it has', () => {
    const groups = new ConsumerGroups();
    groups.add('a', { instanceId: 'i' });
    groups.add('b');

    expect(['a', 'b'].map((memberId) => groups.add(memberId, { instanceId: 'j' })?.errorCode)).to.deep.equal([
      ErrorCode.INVALID_REQUEST,
      ErrorCode.INVALID_REQUEST,
    ]);
  });

  it('raises the group epoch if it is static and returns in another rack', () => {
    const groups = new ConsumerGroups();

    const epochs = ['r1', 'r1', 'r2'].map((rackId, index) => {
      const epoch = groups.add(`m${index}`, { instanceId: 'i', rackId })?.memberEpoch;
      groups.beat(`m${index}`, { memberEpoch: -2, instanceId: 'i' });
      return epoch;
    });

    expect(epochs).to.deep.equal([2, 2, 3]);
  });
});
