/** A group machine whose consumer group `g` a test drives request by request. It has the partitions t0, t1 and u0. */
import { expect } from 'chai';
import type { ConsumerGroup } from '../../../../src/machine/group/consumer/consumer-group.ts';
import type { ConsumerMember } from '../../../../src/machine/group/consumer/member.ts';
import type { OwnedPartitionEpochs } from '../../../../src/machine/group/epochs/owned.ts';
import type { GroupClient } from '../../../../src/machine/group/group-client.ts';
import type { ConsumerGroupConfig, ConsumerGroupSettings, GroupConfig } from '../../../../src/machine/group/input.ts';
import type { ConsumerGroupHeartbeatRequest } from '../../../../src/wire/generated/consumer-group-heartbeat.ts';
import { Groups, CONSUMER_CONFIG, CONSUMER_SETTINGS } from '../groups.ts';
import { MemberState } from '../../../../src/machine/group/epoch-group.ts';

type Heartbeat = Partial<ConsumerGroupHeartbeatRequest> & Pick<GroupClient, 'regexValidation'>;

export const idOf = (topic: string): string => topic.padEnd(22, 'A');

export const owning = (partitions: number[], topic = 't') => ({ topicPartitions: [{ topicId: idOf(topic), partitions }] });

export class ConsumerGroups extends Groups {
  constructor(own: Partial<ConsumerGroupConfig & ConsumerGroupSettings> = {}, config: Partial<GroupConfig> = {}) {
    super({ ...config, consumer: { ...CONSUMER_CONFIG, ...own, getGroupSettings: () => ({ ...CONSUMER_SETTINGS, ...own }) } });
    this.topics.put('t', 2);
    this.topics.put('u', 1);
  }

  get stored(): ConsumerGroup {
    const group = this.machine.durable.groups.get('g');
    return group?.type === 'consumer' ? group : expect.fail('g is no consumer group');
  }

  member(memberId: string): ConsumerMember {
    return this.stored.members.get(memberId) ?? expect.fail(`${memberId} is no member`);
  }

  /** The member's epoch, state and partitions, such as `2 UNREVOKED t0 -t1` while it has to revoke t1. */
  show(memberId: string): string {
    const { epoch, state, assignedPartitions, partitionsPendingRevocation } = this.member(memberId);
    const stateName = Object.entries(MemberState).find(([, value]) => value === state)?.[0];
    const namesOf = (owned: OwnedPartitionEpochs, sign: string) =>
      [...owned].flatMap(([topicId, indexes]) => [...indexes.keys()].map((index) => `${sign}${topicId[0]}${index}`)).sort();
    return [epoch, stateName, ...namesOf(assignedPartitions, ''), ...namesOf(partitionsPendingRevocation, '-')].join(' ');
  }

  /** By default, the heartbeat has the member's current epoch, and reports nothing. */
  beat(memberId: string, { regexValidation, ...fields }: Heartbeat = {}) {
    const request = {
      groupId: 'g',
      memberId,
      memberEpoch: fields.memberEpoch ?? this.member(memberId).epoch,
      instanceId: null,
      rackId: null,
      rebalanceTimeoutMs: -1,
      subscribedTopicNames: null,
      subscribedTopicRegex: null,
      serverAssignor: null,
      topicPartitions: null,
      ...fields,
    };
    const client = { apiVersion: 1, clientId: 'c', host: '127.0.0.1', regexValidation };

    const answer = this.answerOf(this.ask({ kind: 'consumerHeartbeat', request, client, newMemberUuid: 'generated' }));
    return answer.kind === 'consumerHeartbeat' ? answer.response : undefined;
  }

  add(memberId: string, fields: Heartbeat = {}) {
    return this.beat(memberId, {
      memberEpoch: 0,
      rebalanceTimeoutMs: 30_000,
      subscribedTopicNames: ['t'],
      topicPartitions: [],
      ...fields,
    });
  }

  /** Adds `a` in epoch 2 and `b` in epoch 3, and tells `a` to revoke t1. */
  beginHandover(): this {
    this.add('a');
    this.add('b');
    this.beat('a');
    return this;
  }

  describe(groupId = 'g') {
    return this.call('describeConsumers', { kind: 'describeConsumers', groupIds: [groupId] }).groups[0];
  }
}
