import { expect } from 'chai';
import { assignedShareGroup, beat } from './sharers.ts';
import { ErrorCode } from '../../../../src/wire/generated/errors.ts';
import { GroupMachine } from '../../../../src/machine/group/group-machine.ts';

describe('A share group among other groups', () => {
  it('is Stable with members, Empty without them, and never expires', () => {
    const groups = assignedShareGroup();
    expect(groups.list()).to.deep.equal(['share Stable']);

    groups.pass(600_000);

    expect(groups.list()).to.deep.equal(['share Empty']);
  });

  it('refuses classic members and their commits, even while it is empty', () => {
    const groups = assignedShareGroup();
    beat(groups, 'a', { epoch: -1 });

    expect(groups.errorOf(groups.join({ groupId: 's' }))).to.equal(ErrorCode.INCONSISTENT_GROUP_PROTOCOL);
    expect(groups.offset({ groupId: 's' })).to.equal(ErrorCode.GROUP_ID_NOT_FOUND);
    expect([5, 6].map((version) => groups.offset({ groupId: 's', inTransaction: true, version }))).to.deep.equal([
      ErrorCode.ILLEGAL_GENERATION,
      ErrorCode.GROUP_ID_NOT_FOUND,
    ]);
  });

  it('is replayed before its code is loaded, without members that have left and tombstones of other types', () => {
    const groups = assignedShareGroup();
    beat(groups, 'b');
    beat(groups, 'b', { epoch: -1 });
    groups.offset();
    groups.append({ kind: 'StreamsGroupMetadata', key: { groupId: 's' }, value: null });
    const machine = new GroupMachine(groups.config, groups.topics);

    for (const [offset, record] of groups.log.entries()) machine.apply(record, { offset, producerId: -1 });
    expect([...machine.protocolsToLoad]).to.deep.equal(['share']);
    Object.assign(machine.protocols, groups.protocols);
    machine.onLoaded(groups.now);

    const group = machine.durable.groups.get('s');
    expect(group?.type === 'share' && [...group.members.keys()]).to.deep.equal(['a']);
  });
});
