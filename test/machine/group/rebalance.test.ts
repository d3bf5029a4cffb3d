import { expect } from 'chai';
import { ErrorCode } from '../../../src/wire/generated/errors.ts';
import { Groups, classicGroupIn } from './groups.ts';

const PATIENT = { sessionTimeoutMs: 100_000 };

describe('The join phase of a classic group', () => {
  it('keeps the leader, and sends the members only to it', () => {
    const { groups, follower } = classicGroupIn('Stable');
    const leader = groups.joined(groups.join({ instanceId: 'a' })).memberId;
    groups.leave({ memberId: groups.enter().memberId });

    const joins = [leader, follower].map((memberId) => groups.join({ memberId }));

    expect(joins.map((join) => groups.joined(join).members.length)).to.deep.equal([2, 0]);
  });

  it('waits until a static member has rejoined, and makes it the leader', () => {
    const { groups, follower } = classicGroupIn('PreparingRebalance', {}, PATIENT);
    groups.pass(30_000);
    expect(groups.state()).to.equal('PreparingRebalance');

    const join = groups.join({ memberId: follower });
    groups.pass(30_000);

    expect(groups.joined(join)).to.include({ generationId: 2, leader: follower });
  });

  it('waits for a pending member id until it expires', () => {
    const { groups, leader, follower } = classicGroupIn('PreparingRebalance');
    groups.join({ sessionTimeoutMs: 20_000 });
    for (const memberId of [leader, follower]) groups.join({ memberId });

    groups.pass(19_999);
    expect(groups.state()).to.equal('PreparingRebalance');

    groups.pass(1);
    expect([groups.state(), groups.group().members.size]).to.deep.equal(['CompletingRebalance', 2]);
  });

  it('ends when the last missing member leaves, also after a new member has joined', () => {
    const { groups, leader, follower } = classicGroupIn('PreparingRebalance');
    groups.enter();
    groups.join({ memberId: leader });

    groups.leave({ memberId: follower });

    expect(groups.state()).to.equal('CompletingRebalance');
  });

  it('is not extended beyond the rebalance timeout', () => {
    const groups = new Groups();

    groups.enter({ rebalanceTimeoutMs: 3000 });
    groups.enter({ rebalanceTimeoutMs: 3000 });
    groups.pass(3000);

    expect(groups.state()).to.equal('CompletingRebalance');
  });

  it('does not begin in an Empty group when a pending member id leaves or expires', () => {
    const groups = new Groups();
    groups.join();

    groups.leave({ memberId: groups.joined(groups.join()).memberId });
    groups.pass(10_000);

    expect([groups.state(), groups.group().generation]).to.deep.equal(['Empty', 0]);
  });

  it('begins on request only in a group that has members and is not in a join phase', () => {
    const { groups } = classicGroupIn('PreparingRebalance');
    groups.offset({ groupId: 'empty' });

    for (const groupId of ['g', 'empty', 'missing'])
      expect(groups.writtenBy(() => groups.ask({ kind: 'rebalance', groupId }))).to.deep.equal([]);
  });
});

describe('Deadlines of classic members', () => {
  const missedIn = ({ evictions }: Groups) => evictions.map(({ missedDeadline, timeoutMs }) => `${missedDeadline} ${timeoutMs}`);

  it('do not end the session of a member that waits for its assignment', () => {
    const { groups, follower } = classicGroupIn('CompletingRebalance');
    groups.sync({ memberId: follower, generation: 1 });
    groups.pass(1000);
    groups.heartbeat(groups.group().leader ?? '', 1);

    groups.pass(10_000);

    expect([...groups.group().members.keys()]).to.deep.equal([follower]);
    expect(missedIn(groups)).to.deep.equal(['session 10000']);
  });

  it('remove a leader that sends no assignment', () => {
    const { groups, follower } = classicGroupIn('CompletingRebalance', {}, PATIENT);
    const sync = groups.sync({ memberId: follower, generation: 1 });

    groups.pass(30_000);

    expect(groups.errorOf(sync)).to.equal(ErrorCode.REBALANCE_IN_PROGRESS);
    expect(missedIn(groups)).to.deep.equal(['rebalance 30000']);
  });

  it('are only the sessions once all members have synced', () => {
    const { groups } = classicGroupIn('Stable', {}, PATIENT);

    expect(groups.wakeAtMs - groups.elapsedMs).to.equal(PATIENT.sessionTimeoutMs);
  });

  it('include the poll timeout that a leaving member reports', () => {
    const { groups } = classicGroupIn('Stable');

    groups.leave({ instanceId: 'a', reason: 'the consumer is being closed' });
    expect(missedIn(groups)).to.deep.equal([]);

    groups.leave({ instanceId: 'b', reason: 'consumer poll timeout has expired.' });
    expect(missedIn(groups)).to.deep.equal(['poll 30000']);
  });

  it('can be postponed, unlike those of clients that are gone and the expiry of offsets', () => {
    const { groups, leader, follower } = classicGroupIn('CompletingRebalance', { offsetsRetentionMs: 1 });
    groups.offset({ groupId: 'h' });

    groups.ask({ kind: 'keepMembers', durationMs: 600_000, disconnectedMemberIds: new Set([follower]) });
    groups.pass(600_000);

    expect([...groups.group().members.keys()]).to.deep.equal([leader]);
    expect(groups.state('h')).to.equal('Dead');
  });
});
