import { expect } from 'chai';
import { restoreClassicGroup } from '../../../src/machine/group/classic-group.ts';
import { encodeSubscription } from '../../../src/wire/consumer-protocol.ts';
import { Groups, classicGroupIn } from './groups.ts';

describe('A stored classic group', () => {
  function load(currentStateTimestamp: bigint, rebalanceTimeout: number) {
    const ids = { memberId: 'm', groupInstanceId: null, clientId: 'c', clientHost: '/h' };
    const subscription = encodeSubscription({ topics: ['t'] });
    const members = [{ ...ids, rebalanceTimeout, sessionTimeout: 7000, subscription, assignment: Buffer.alloc(0) }];
    const value = { protocolType: 'consumer', generation: 1, protocol: 'range', leader: 'm', currentStateTimestamp, members };

    const group = restoreClassicGroup('g', { type: 'classic', value });
    return [group.stateChangeTimeMs, group.members.get('m')?.rebalanceTimeoutMs, group.staticMembers.size];
  }

  it('has the time of its last change and the rebalance timeouts, unless its record is too old for them', () => {
    expect(load(5n, 9000)).to.deep.equal([5, 9000, 0]);
    expect(load(-1n, -1)).to.deep.equal([null, 7000, 0]);
  });

  it('is Empty without members, and continues with its generation', () => {
    const { groups } = classicGroupIn('Stable');
    groups.leave({ instanceId: 'a' }, { instanceId: 'b' });

    groups.restart();

    expect(groups.list()).to.deep.equal(['classic Empty']);
    expect(groups.machine.volatile.groups.size).to.equal(0);
    groups.joinStatic(['a']);
    expect(groups.group().generation).to.equal(3);
  });

  it('does not rebalance if it has exactly group.max.size members', () => {
    const { groups } = classicGroupIn('Stable', { groupMaxSize: 2 });

    groups.restart();

    expect(groups.state()).to.equal('Stable');
  });
});

describe('The protocol of a classic group', () => {
  const cases = [
    ['of the earliest member if the votes are equal', ['ab', 'ba'], 'a'],
    ['with the most votes', ['ab', 'ba', 'ba'], 'b'],
  ] as const;

  for (const [title, preferences, chosen] of cases) {
    it(`is the one ${title}`, () => {
      const groups = new Groups();
      for (const names of preferences) groups.enter({ protocols: names.split('') });

      groups.pass(6000);

      expect(groups.group().protocol).to.equal(chosen);
    });
  }
});
