import { expect } from 'chai';
import { readFileSync } from 'node:fs';
import { GROUP_STATE_TRANSITIONS } from '../../../src/machine/group/transitions.ts';
import { ErrorCode } from '../../../src/wire/generated/errors.ts';
import { Groups, classicGroupIn, STATES_WITH_MEMBERS } from './groups.ts';

describe('SyncGroup', () => {
  function completing(): { groups: Groups; leader: string; follower: string } {
    const groups = new Groups();
    const first = groups.enter();
    const second = groups.enter();
    groups.pass(6000);
    expect(groups.state()).to.equal('CompletingRebalance');
    return { groups, leader: first.memberId, follower: second.memberId };
  }

  it('returns the assignment once it is committed', () => {
    const { groups, leader, follower } = completing();
    groups.commitsAtOnce = false;
    const waiting = groups.sync({ memberId: follower, generation: 1 });
    const leading = groups.sync({ memberId: leader, generation: 1, assignments: { [leader]: 'L', [follower]: 'F' } });
    expect(groups.answers.has(waiting) || groups.answers.has(leading)).to.equal(false);
    expect(groups.state()).to.equal('CompletingRebalance');
    groups.commit();
    expect(groups.state()).to.equal('Stable');
    expect(groups.synced(waiting)).to.deep.include({
      errorCode: 0,
      assignment: Buffer.from('F'),
      protocolName: 'range',
      protocolType: 'consumer',
    });
    expect(groups.synced(leading).assignment.toString()).to.equal('L');
  });

  it('returns an empty assignment to a member that the leader left out', () => {
    const { groups, leader, follower } = completing();
    const waiting = groups.sync({ memberId: follower, generation: 1 });
    groups.sync({ memberId: leader, generation: 1, assignments: { stranger: 'x' } });
    expect(groups.synced(waiting)).to.deep.include({ errorCode: 0, assignment: Buffer.alloc(0) });
  });

  it('rebalances when the assignment cannot be stored', () => {
    const { groups, leader, follower } = completing();
    const waiting = groups.sync({ memberId: follower, generation: 1 });
    groups.refusing = ErrorCode.NOT_COORDINATOR;
    const leading = groups.sync({ memberId: leader, generation: 1, assignments: {} });
    expect([waiting, leading].map((request) => groups.synced(request).errorCode)).to.deep.equal([16, 16]);
    expect(groups.state()).to.equal('PreparingRebalance');
  });

  it('refuses unknown members, other generations and other protocols', () => {
    const { groups, leader } = completing();
    const error = (o: Parameters<Groups['sync']>[0]): number => groups.synced(groups.sync(o)).errorCode;
    expect(error({ memberId: 'x', generation: 1 })).to.equal(ErrorCode.UNKNOWN_MEMBER_ID);
    expect(error({ memberId: leader, generation: 2 })).to.equal(ErrorCode.ILLEGAL_GENERATION);
    expect(error({ memberId: leader, generation: 1, name: 'other' })).to.equal(ErrorCode.INCONSISTENT_GROUP_PROTOCOL);
    expect(error({ memberId: leader, generation: 1, type: 'connect' })).to.equal(ErrorCode.INCONSISTENT_GROUP_PROTOCOL);
    expect(error({ memberId: leader, generation: 1, groupId: 'none' })).to.equal(ErrorCode.UNKNOWN_MEMBER_ID);
  });

  it('answers pending requests when a member leaves', () => {
    const { groups, leader, follower } = completing();
    const waiting = groups.sync({ memberId: follower, generation: 1 });
    groups.leave({ memberId: leader });
    expect(groups.synced(waiting).errorCode).to.equal(ErrorCode.REBALANCE_IN_PROGRESS);
    expect(groups.synced(groups.sync({ memberId: follower, generation: 1 })).errorCode).to.equal(ErrorCode.REBALANCE_IN_PROGRESS);
  });

  it('removes members that do not sync within the rebalance timeout', () => {
    const { groups, leader, follower } = completing();
    groups.sync({ memberId: leader, generation: 1, assignments: {} });
    for (let time = 0; time < 27_000; time += 9000) {
      groups.pass(9000);
      groups.heartbeat(follower, 1);
      groups.heartbeat(leader, 1);
    }
    expect(groups.state()).to.equal('Stable');
    groups.pass(3000);
    expect([...groups.group().members.keys()]).to.deep.equal([leader]);
    expect(groups.state()).to.equal('PreparingRebalance');
  });
});

describe('Group members', () => {
  it('stay in the group only while they send heartbeats', () => {
    const groups = new Groups();
    const { members, generation } = groups.stable(2);
    const [alive = '', silent = ''] = members;
    for (let time = 0; time < 9000; time += 3000) {
      groups.pass(3000);
      expect(groups.heartbeat(alive, generation)).to.equal(ErrorCode.NONE);
    }
    groups.pass(1000);
    expect(groups.group().members.has(silent)).to.equal(false);
    expect(groups.heartbeat(alive, generation)).to.equal(ErrorCode.REBALANCE_IN_PROGRESS);
    expect(groups.heartbeat(silent, generation)).to.equal(ErrorCode.UNKNOWN_MEMBER_ID);
    expect(groups.heartbeat(alive, generation + 1)).to.equal(ErrorCode.ILLEGAL_GENERATION);
    expect(groups.heartbeat(alive, generation, null, 'none')).to.equal(ErrorCode.UNKNOWN_MEMBER_ID);
  });

  it('are removed when their sessions expire, which makes the group Empty in memory and in the log', () => {
    const groups = new Groups();
    const { generation } = groups.stable(2);
    groups.pass(10_000);
    expect(groups.state()).to.equal('Empty');
    expect(groups.log.at(-1)?.value).to.deep.include({
      generation: generation + 1,
      members: [],
      leader: null,
      protocolType: 'consumer',
    });
  });

  it('get a full session timeout after the groups are loaded', () => {
    const groups = new Groups();
    const { members, generation } = groups.stable(2);
    groups.pass(9000);
    groups.restart();
    groups.pass(9000);
    expect(groups.heartbeat(members[0] ?? '', generation)).to.equal(ErrorCode.NONE);
    groups.pass(1000);
    expect([...groups.group().members.keys()]).to.deep.equal([members[0]]);
  });

  it('may wait for five minutes in their first join', () => {
    const groups = new Groups();
    const { members } = groups.stable(1, { sessionTimeoutMs: 400_000, rebalanceTimeoutMs: 400_000 });
    const { request } = groups.enter({ rebalanceTimeoutMs: 400_000 });
    groups.pass(300_000);
    expect(groups.joined(request)).to.include({ errorCode: ErrorCode.UNKNOWN_MEMBER_ID, memberId: '' });
    expect([...groups.group().members.keys()]).to.deep.equal(members);
  });

  it('are rejected after a restart if the group exceeds group.max.size', () => {
    const groups = new Groups();
    const { members } = groups.stable(3);
    Object.assign(groups.config, { groupMaxSize: 2 });
    groups.restart();
    expect(groups.state()).to.equal('PreparingRebalance');
    const joins = members.map((memberId) => groups.join({ memberId }));
    expect(groups.joined(joins[2] ?? -1).errorCode).to.equal(ErrorCode.GROUP_MAX_SIZE_REACHED);
  });
});

describe('LeaveGroup', () => {
  it('returns a result per member, and rebalances the others', () => {
    const groups = new Groups();
    const { members, generation } = groups.stable(2);
    const [stays = '', goes = ''] = members;
    expect(groups.leave({ memberId: goes }, { memberId: 'x' }, { memberId: goes })).to.deep.equal([0, 25, 25]);
    expect(groups.heartbeat(stays, generation)).to.equal(ErrorCode.REBALANCE_IN_PROGRESS);
    expect(groups.leave({ memberId: stays, instanceId: 'other' })).to.deep.equal([ErrorCode.UNKNOWN_MEMBER_ID]);
  });

  it('accepts a pending member id', () => {
    const groups = new Groups();
    const { memberId } = groups.joined(groups.join());
    expect(groups.leave({ memberId })).to.deep.equal([0]);
    expect(groups.joined(groups.join({ memberId })).errorCode).to.equal(ErrorCode.UNKNOWN_MEMBER_ID);
  });

  it('does not end the initial join phase early', () => {
    const groups = new Groups();
    const first = groups.enter();
    const second = groups.enter();
    groups.leave({ memberId: second.memberId });
    expect(groups.state()).to.equal('PreparingRebalance');
    expect(groups.joined(second.request).errorCode).to.equal(ErrorCode.UNKNOWN_MEMBER_ID);
    groups.pass(6000);
    expect(groups.joined(first.request).members).to.have.length(1);
  });
});

describe('The states of a group', () => {
  it('change as SPEC.md specifies', () => {
    const text = readFileSync('src/machine/group/SPEC.md', 'utf8');
    const section = text.slice(text.indexOf('## States'), text.indexOf('## Invariants'));
    const shown = new Set<string>();
    for (const [, from = '', to = ''] of section.matchAll(/^\| ([A-Za-z, ]+?) *\| ([A-Za-z]+) *\|/gm)) {
      if (from !== 'from') for (const one of from.split(', ')) shown.add(`${one} ${to}`);
    }
    const known = Object.entries(GROUP_STATE_TRANSITIONS).flatMap(([from, tos]) => tos.map((to) => `${from} ${to}`));
    expect([...shown].toSorted()).to.deep.equal(known.toSorted());
  });
});

describe('Requests of classic members', () => {
  for (const state of STATES_WITH_MEMBERS) {
    it(`need the current generation and their own instance id in ${state}`, () => {
      const { groups, leader: memberId } = classicGroupIn(state);
      const send = (generation: number, instanceId = 'a') => [
        groups.heartbeat(memberId, generation, instanceId),
        groups.errorOf(groups.sync({ memberId, generation, instanceId })),
      ];
      const accepted = state === 'PreparingRebalance' ? ErrorCode.REBALANCE_IN_PROGRESS : ErrorCode.NONE;

      for (const generation of [0, 2])
        expect(send(generation)).to.deep.equal([ErrorCode.ILLEGAL_GENERATION, ErrorCode.ILLEGAL_GENERATION]);
      expect(send(1, 'b')).to.deep.equal([ErrorCode.FENCED_INSTANCE_ID, ErrorCode.FENCED_INSTANCE_ID]);
      expect(send(1)).to.deep.equal([accepted, accepted]);
    });
  }

  it('may name any protocol before the group has chosen one', () => {
    const groups = new Groups();
    const { memberId } = groups.enter();

    expect(groups.errorOf(groups.sync({ memberId, generation: 0, name: 'other' }))).to.equal(ErrorCode.REBALANCE_IN_PROGRESS);
  });

  it('cannot sync with an Empty group', () => {
    const groups = new Groups();
    const { memberId } = groups.joined(groups.join());

    expect(groups.errorOf(groups.sync({ memberId, generation: 0 }))).to.equal(ErrorCode.UNKNOWN_MEMBER_ID);
  });

  it('cannot leave a missing group', () => {
    expect(new Groups().leave({ memberId: 'm' })).to.deep.equal([ErrorCode.UNKNOWN_MEMBER_ID]);
  });

  it('start no rebalance if no member leaves', () => {
    const { groups, leader } = classicGroupIn('Stable');

    expect(groups.leave({}, { memberId: leader, instanceId: 'b' })).to.deep.equal([
      ErrorCode.UNKNOWN_MEMBER_ID,
      ErrorCode.FENCED_INSTANCE_ID,
    ]);
    expect(groups.state()).to.equal('Stable');
  });
});

describe("The leader's assignment", () => {
  it('is stored once if the leader repeats it', () => {
    const { groups, leader } = classicGroupIn('CompletingRebalance');
    groups.commitsAtOnce = false;
    const sync = () => groups.sync({ memberId: leader, generation: 1 });

    expect(groups.writtenBy(sync)).to.deep.equal(['GroupMetadata']);
    expect(groups.writtenBy(sync)).to.deep.equal([]);
  });

  it('has no effect once the next rebalance has begun, whether it is stored or not', () => {
    const { groups, leader, follower } = classicGroupIn('CompletingRebalance');
    const after = { kind: 'assignment', groupId: 'g', generation: 1, assignments: new Map() } as const;
    const stateAfterOutcomes = (): string => {
      groups.machine.onStored(after, groups.now);
      groups.machine.onNotStored(after, ErrorCode.NOT_COORDINATOR, groups.now);
      return groups.state();
    };

    groups.ask({ kind: 'rebalance', groupId: 'g' });
    expect(stateAfterOutcomes()).to.equal('PreparingRebalance');

    for (const memberId of [leader, follower]) groups.join({ memberId });
    expect(stateAfterOutcomes()).to.equal('CompletingRebalance');
  });

  for (const error of [undefined, ErrorCode.NOT_COORDINATOR]) {
    it(`renews only the sessions of waiting members when it is ${error === undefined ? 'stored' : 'not stored'}`, () => {
      const { groups, leader } = classicGroupIn('CompletingRebalance');
      groups.pass(9000);

      groups.refusing = error;
      groups.sync({ memberId: leader, generation: 1 });
      groups.pass(1000);

      expect([...groups.group().members.keys()]).to.deep.equal([leader]);
    });
  }
});
