import { expect } from 'chai';
import { ErrorCode } from '../../../../src/wire/generated/errors.ts';
import { encodeSubscription, encodeAssignment } from '../../../../src/wire/consumer-protocol.ts';
import type { Groups } from '../groups.ts';
import { MemberState } from '../../../../src/machine/group/epoch-group.ts';
import { ConsumerGroups, owning } from './consumer-groups.ts';

/** The classic member `c` owns t0 and t1 in generation 3. `n` uses the new protocol, and reads another topic. */
function mixedGroup(...config: ConstructorParameters<typeof ConsumerGroups>): ConsumerGroups {
  const groups = new ConsumerGroups(...config);
  groups.add('n', { subscribedTopicNames: ['missing'] });
  groups.join({ memberId: 'c', sessionTimeoutMs: 40_000 });
  return groups;
}

function rejoin(groups: Groups, partitions: number[]): void {
  const ownedPartitions = [
    { topic: 't', partitions },
    { topic: 'missing', partitions },
  ];
  groups.join({ memberId: 'c', sessionTimeoutMs: 40_000, metadata: encodeSubscription({ topics: ['t'], ownedPartitions }) });
}

const heartbeatAndSync = (groups: Groups, generation: number, memberId = 'c') => [
  groups.heartbeat(memberId, generation),
  groups.errorOf(groups.sync({ memberId, generation })),
];

describe('A classic member of a consumer group', () => {
  it('has to fetch a member id first from version 4 on, unless it is static', () => {
    const groups = mixedGroup();

    const errors = [{ version: 3 }, { version: 4 }, { instanceId: 'i' }].map((join) => groups.errorOf(groups.join(join)));

    expect(errors).to.deep.equal([ErrorCode.NONE, ErrorCode.MEMBER_ID_REQUIRED, ErrorCode.NONE]);
    expect(groups.stored.staticMembers.get('i')).to.match(/^fresh/);
    expect(groups.errorOf(groups.join({ memberId: 'c', instanceId: 'i' }))).to.equal(ErrorCode.FENCED_INSTANCE_ID);
  });

  it('needs a readable protocol that all classic members support', () => {
    const groups = mixedGroup();

    for (const join of [{ protocolType: 'connect' }, { protocols: ['other'] }, { metadata: Buffer.alloc(1) }]) {
      expect(groups.errorOf(groups.join({ ...join, memberId: 'd' }))).to.equal(ErrorCode.INCONSISTENT_GROUP_PROTOCOL);
    }
    for (const sync of [{ type: 'connect' }, { name: 'other' }]) {
      expect(groups.errorOf(groups.sync({ ...sync, memberId: 'c', generation: 3 }))).to.equal(
        ErrorCode.INCONSISTENT_GROUP_PROTOCOL,
      );
    }
  });

  it('cannot join if the group is full, or if migration is disabled in both directions', () => {
    const configs = [{ maxSize: 2 }, { canUpgrade: false }, { canDowngrade: false }, { canUpgrade: false, canDowngrade: false }];

    const errors = configs.map((config) => mixedGroup(config)).map((groups) => groups.errorOf(groups.join({ memberId: 'd' })));

    expect(errors).to.deep.equal([
      ErrorCode.GROUP_MAX_SIZE_REACHED,
      ErrorCode.NONE,
      ErrorCode.NONE,
      ErrorCode.INCONSISTENT_GROUP_PROTOCOL,
    ]);
  });

  it('keeps its rack and rebalance timeout if it omits them', () => {
    const groups = mixedGroup();
    groups.join({ memberId: 'c', metadata: encodeSubscription({ topics: ['t'], rackId: 'r' }) });

    groups.join({ memberId: 'c', rebalanceTimeoutMs: -1 });

    expect(groups.member('c')).to.include({ rackId: 'r', rebalanceTimeoutMs: 30_000, epoch: 3 });
  });

  it('has its member epoch as generation', () => {
    const groups = mixedGroup();

    expect(heartbeatAndSync(groups, 3)).to.deep.equal([ErrorCode.NONE, ErrorCode.NONE]);
    for (const generation of [2, 4])
      expect(heartbeatAndSync(groups, generation)).to.deep.equal([ErrorCode.ILLEGAL_GENERATION, ErrorCode.ILLEGAL_GENERATION]);
    for (const memberId of ['n', 'unknown'])
      expect(heartbeatAndSync(groups, 2, memberId)).to.deep.equal([ErrorCode.UNKNOWN_MEMBER_ID, ErrorCode.UNKNOWN_MEMBER_ID]);
  });

  it('gets its partitions with SyncGroup, except those of deleted topics', () => {
    const groups = mixedGroup();
    groups.join({ memberId: 'c', topics: ['t', 'u'] });
    groups.remove('u');

    const { assignment } = groups.synced(groups.sync({ memberId: 'c', generation: 4 }));

    expect(assignment).to.deep.equal(encodeAssignment([{ topic: 't', partitions: [0, 1] }], 3));
  });

  it('rejoins for a new assignment, and again after it has revoked partitions', () => {
    const groups = mixedGroup();
    groups.add('other');
    expect(heartbeatAndSync(groups, 3)).to.deep.equal([ErrorCode.REBALANCE_IN_PROGRESS, ErrorCode.REBALANCE_IN_PROGRESS]);

    rejoin(groups, [0, 1]);
    expect(groups.member('c').state).to.equal(MemberState.UNREVOKED);
    expect(heartbeatAndSync(groups, 3)).to.deep.equal([ErrorCode.REBALANCE_IN_PROGRESS, ErrorCode.NONE]);

    rejoin(groups, [0]);
    expect(heartbeatAndSync(groups, 4)).to.deep.equal([ErrorCode.NONE, ErrorCode.NONE]);
  });

  it('rejoins after it has revoked a topic that it has unsubscribed from', () => {
    const groups = mixedGroup({ assignmentIntervalMs: 1000 });
    groups.pass(1000);
    rejoin(groups, []);

    groups.join({
      memberId: 'c',
      metadata: encodeSubscription({ topics: [], ownedPartitions: [{ topic: 't', partitions: [0] }] }),
    });

    expect(groups.heartbeat('c', 3)).to.equal(ErrorCode.REBALANCE_IN_PROGRESS);
  });

  it('rejoins once the partitions that it waits for are free', () => {
    const groups = new ConsumerGroups();
    groups.grow('t', 4);
    groups.add('n');
    groups.join({ memberId: 'c', topics: ['t', 'u'] });
    expect(groups.show('c')).to.equal('3 UNRELEASED u0');
    expect(groups.heartbeat('c', 3)).to.equal(ErrorCode.NONE);

    groups.beat('n', owning([]));

    expect(groups.heartbeat('c', 3)).to.equal(ErrorCode.REBALANCE_IN_PROGRESS);
  });

  it('is removed if it does not rejoin within the rebalance timeout, however often it is asked', () => {
    const groups = mixedGroup();
    heartbeatAndSync(groups, 3);
    groups.pass(1000);
    groups.add('other');

    for (const ms of [29_999, 1]) {
      expect(groups.heartbeat('c', 3)).to.equal(ErrorCode.REBALANCE_IN_PROGRESS);
      groups.pass(ms);
    }

    expect(groups.heartbeat('c', 3)).to.equal(ErrorCode.UNKNOWN_MEMBER_ID);
  });

  it('has no deadline for a revocation, before or after a restart', () => {
    const groups = mixedGroup();
    groups.add('other');
    rejoin(groups, [0, 1]);
    groups.sync({ memberId: 'c', generation: 3 });

    groups.pass(30_000);
    groups.restart();
    groups.pass(30_000);

    expect(groups.member('c').state).to.equal(MemberState.UNREVOKED);
  });

  it('leaves by member id or by instance id', () => {
    const groups = mixedGroup();
    groups.join({ instanceId: 'i' });

    expect(groups.leave({ memberId: 'unknown' }, { memberId: 'c', instanceId: 'i' })).to.deep.equal([
      ErrorCode.UNKNOWN_MEMBER_ID,
      ErrorCode.FENCED_INSTANCE_ID,
    ]);
    expect(groups.stored.epoch).to.equal(4);

    expect(groups.leave({ memberId: 'c' }, { instanceId: 'i' })).to.deep.equal([ErrorCode.NONE, ErrorCode.NONE]);
    expect([...groups.stored.members.keys()]).to.deep.equal(['n']);
  });

  it('is asked to join again for new partitions, even if no other member sends heartbeats', () => {
    const groups = mixedGroup();
    expect(groups.heartbeat('c', 3)).to.equal(ErrorCode.NONE);

    groups.grow('t', 3);

    expect(groups.heartbeat('c', 3)).to.equal(ErrorCode.REBALANCE_IN_PROGRESS);
  });

  it('is asked to join again when the last other member leaves a group that cannot be downgraded', () => {
    const groups = mixedGroup({ canDowngrade: false });

    groups.beat('n', { memberEpoch: -1 });

    expect(groups.heartbeat('c', 3)).to.equal(ErrorCode.REBALANCE_IN_PROGRESS);
  });

  it('raises the group epoch if it is static and returns in another rack', () => {
    const groups = mixedGroup();
    const joinIn = (rackId: string) =>
      groups.joined(groups.join({ instanceId: 'i', metadata: encodeSubscription({ topics: ['u'], rackId }) })).generationId;

    expect(['r1', 'r1', 'r2'].map(joinIn)).to.deep.equal([4, 4, 5]);
  });

  it('keeps an empty consumer group if it joins with an unknown member id', () => {
    const groups = new ConsumerGroups();
    groups.add('n');
    groups.beat('n', { memberEpoch: -1 });

    expect(groups.errorOf(groups.join({ memberId: 'c' }))).to.equal(ErrorCode.UNKNOWN_MEMBER_ID);
    expect(groups.list()).to.deep.equal(['consumer Empty']);
  });
});
