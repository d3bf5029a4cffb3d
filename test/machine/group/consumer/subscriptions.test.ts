import { expect } from 'chai';
import { MemberState } from '../../../../src/machine/group/epoch-group.ts';
import { Groups } from '../groups.ts';

const NOTHING_NEW = {
  groupId: 'g',
  memberId: 'a',
  instanceId: null,
  rackId: null,
  rebalanceTimeoutMs: -1,
  subscribedTopicNames: null,
  subscribedTopicRegex: null,
  serverAssignor: null,
  topicPartitions: null,
};

describe('A member of a consumer group', () => {
  it('stays STABLE if it subscribes to other topics that do not exist', () => {
    const groups = new Groups();
    const beat = (request: object, memberEpoch: number): void => {
      const client = { apiVersion: 1, clientId: 'c', host: '127.0.0.1' };
      const whole = { ...NOTHING_NEW, memberEpoch, ...request };
      groups.ask({ kind: 'consumerHeartbeat', request: whole, client, newMemberUuid: groups.freshUuid() });
    };
    beat({ rebalanceTimeoutMs: 30_000, subscribedTopicNames: ['absent'], topicPartitions: [] }, 0);
    const before = groups.machine.durable.groups.get('g');
    if (before?.type !== 'consumer') throw new Error('no consumer group');
    beat({ subscribedTopicRegex: 'none.*' }, before.members.get('a')?.epoch ?? -1);
    expect(before.members.get('a')?.topicRegex).to.equal('none.*');
    expect(before.members.get('a')?.state).to.equal(MemberState.STABLE);
  });
});
