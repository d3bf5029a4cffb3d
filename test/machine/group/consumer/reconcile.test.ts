import { expect } from 'chai';
import { buildCurrentAssignmentRecord } from '../../../../src/machine/group/consumer/records.ts';
import { ErrorCode } from '../../../../src/wire/generated/errors.ts';
import { encodeSubscription } from '../../../../src/wire/consumer-protocol.ts';
import { MemberState } from '../../../../src/machine/group/epoch-group.ts';
import { ConsumerGroups, owning } from './consumer-groups.ts';

describe('The partitions of a consumer', () => {
  it('move to another member only after their owner has reported the revocation', () => {
    const groups = new ConsumerGroups().beginHandover();
    groups.beat('b');
    expect([groups.show('a'), groups.show('b')]).to.deep.equal(['2 UNREVOKED t0 -t1', '3 UNRELEASED']);

    for (const owned of [{}, owning([0, 1])]) expect(groups.writtenBy(() => groups.beat('a', owned))).to.deep.equal([]);
    expect(groups.writtenBy(() => groups.beat('b'))).to.deep.equal([]);

    groups.beat('a', owning([1], 'u'));
    expect(groups.list()).to.deep.equal(['consumer Reconciling']);

    groups.beat('b');
    expect([groups.show('a'), groups.show('b')]).to.deep.equal(['3 STABLE t0', '3 STABLE t1']);
    expect(groups.list()).to.deep.equal(['consumer Stable']);
  });

  it('need no revocation if the member has already dropped them', () => {
    const groups = new ConsumerGroups();
    groups.add('a');
    groups.add('b');

    groups.beat('a', owning([0]));

    expect(groups.show('a')).to.equal('3 STABLE t0');
  });

  it('return at once to the member that has just revoked them', () => {
    const groups = new ConsumerGroups().beginHandover();
    groups.beat('b', { memberEpoch: -1 });

    groups.beat('a', owning([0]));

    expect(groups.show('a')).to.equal('4 STABLE t0 t1');
  });

  const unsubscriptions = [
    ['one topic', { subscribedTopicNames: ['t'] }, '2 UNREVOKED t0 t1 -u0'],
    ['a topic that it has dropped', { subscribedTopicNames: ['t'], ...owning([0, 1]) }, '2 STABLE t0 t1'],
    ['all topics', { subscribedTopicNames: [] }, '2 UNREVOKED -t0 -t1 -u0'],
  ] satisfies [string, object, string][];

  for (const [what, request, shown] of unsubscriptions) {
    it(`are taken before the next assignment if the member unsubscribes from ${what}`, () => {
      const groups = new ConsumerGroups({ assignmentIntervalMs: 1000 });
      groups.add('a', { subscribedTopicNames: ['t', 'u'] });

      groups.beat('a', request);

      expect(groups.show('a')).to.equal(shown);
    });
  }

  it('are not stored again if the member only adds a topic', () => {
    const groups = new ConsumerGroups({ assignmentIntervalMs: 1000 });
    groups.add('a');

    expect(groups.writtenBy(() => groups.beat('a', { subscribedTopicNames: ['t', 'u'] }))).to.deep.equal([
      'MemberMetadata a',
      'Metadata',
    ]);
  });

  it('are all revoked if the member unsubscribes during a revocation', () => {
    const groups = new ConsumerGroups().beginHandover();

    groups.beat('a', { subscribedTopicNames: [] });

    expect(groups.show('a')).to.equal('2 UNREVOKED -t0 -t1');
  });

  it('include no topic of an outdated target that the member has unsubscribed from', () => {
    const groups = new ConsumerGroups({ assignmentIntervalMs: 1000 });
    groups.add('a');
    groups.pass(1000);
    groups.add('b');

    for (const memberId of ['a', 'b']) groups.beat(memberId, { subscribedTopicNames: ['u'] });

    expect([groups.show('a'), groups.show('b')]).to.deep.equal(['2 UNREVOKED -t0 -t1', '3 STABLE']);
  });

  it("must be given up if a later release has stored the member's state", () => {
    const groups = new ConsumerGroups();
    groups.add('a');
    groups.append(buildCurrentAssignmentRecord('g', { ...groups.member('a'), state: MemberState.UNKNOWN }));

    for (const owned of [{}, owning([0])]) expect(groups.beat('a', owned)?.errorCode).to.equal(ErrorCode.FENCED_MEMBER_EPOCH);
    const metadata = encodeSubscription({ topics: ['t'], ownedPartitions: [{ topic: 't', partitions: [0] }] });
    expect(groups.errorOf(groups.join({ memberId: 'a', metadata }))).to.equal(ErrorCode.FENCED_MEMBER_EPOCH);

    groups.add('a');
    expect(groups.show('a')).to.equal('2 STABLE t0 t1');
  });

  it("stay reserved for their owner while another owner's assignment changes", () => {
    const groups = new ConsumerGroups();
    groups.grow('t', 6);
    groups.add('a');
    groups.add('b');
    groups.beat('a', owning([]));
    groups.beat('b');

    groups.add('c');

    expect(groups.show('c')).to.equal('4 UNRELEASED');
  });

  it('stay as they are during a revocation if their topic is deleted', () => {
    const groups = new ConsumerGroups().beginHandover();
    groups.remove('t');

    groups.beat('a');

    expect(groups.show('a')).to.equal('2 UNREVOKED t0 -t1');
  });
});
