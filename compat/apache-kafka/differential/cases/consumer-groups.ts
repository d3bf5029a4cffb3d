/** Cases for consumer groups (KIP-848): timeouts, balanced assignments, and members that change their protocol. */
import { setTimeout as pause } from 'node:timers/promises';
import { encodeAssignment } from '../../../../src/wire/consumer-protocol.ts';
import { ErrorCode } from '../../../../src/wire/generated/errors.ts';
import type { ApiTypes } from '../../../../src/wire/generated/apis.ts';
import { type Case, many, one } from '../case.ts';
import type { Conversation, Topic } from '../conversation.ts';
import { GroupMembers } from '../stream/group-members.ts';

type Heartbeat = ApiTypes['consumerGroupHeartbeat']['requestDraft'];

const GROUP_RESOURCE = 32;

interface Member {
  readonly groupId: string;
  readonly memberId: string;
  epoch: number;
  owned: NonNullable<Heartbeat['topicPartitions']>;
}

const sizeOf = ({ owned }: Member): number => owned.reduce((sum, { partitions }) => sum + partitions.length, 0);

/**
 * Sends a heartbeat. Only the error and the epoch are compared, because the assignment may depend on the order of hash tables.
 */
async function beat(x: Conversation, member: Member, more: Partial<Heartbeat> = {}): Promise<number> {
  const { groupId, memberId, epoch: memberEpoch, owned: topicPartitions } = member;
  const request = { groupId, memberId, memberEpoch, topicPartitions, ...more };
  const answer = await x.call('consumerGroupHeartbeat', request, { quiet: true });
  if (answer.errorCode !== ErrorCode.NONE) return answer.errorCode;
  member.epoch = answer.memberEpoch;
  if (answer.assignment !== null) member.owned = answer.assignment.topicPartitions;
  return ErrorCode.NONE;
}

async function joined(
  x: Conversation,
  groupId: string,
  memberId: string,
  topics: readonly Topic[],
  more: Partial<Heartbeat> = {},
) {
  const member: Member = { groupId, memberId: x.name(memberId), epoch: 0, owned: [] };
  const subscribedTopicNames = topics.map(({ name }) => name);
  const errorCode = await beat(x, member, { rebalanceTimeoutMs: 30_000, subscribedTopicNames, ...more });
  x.note(`${memberId} joins`, [errorCode, member.epoch, sizeOf(member)]);
  return member;
}

/** Sends heartbeats for all members in turn until every partition has an owner and the group is stable. */
async function settled(x: Conversation, members: readonly Member[], partitions: number): Promise<void> {
  await x.until('a stable group', async () => {
    for (const member of members) await beat(x, member);
    const same = members.every(({ epoch }) => epoch === members[0]?.epoch);
    return same && members.reduce((sum, member) => sum + sizeOf(member), 0) === partitions;
  });
}

/**
 * Returns a new group id, after its coordinator knows the topics, which happens later than in all other components. If a member
 * joined earlier, the group would get one epoch more. A consumer group with the same id, which is then deleted, checks this.
 */
export async function groupFor(x: Conversation, topics: readonly Topic[], partitions: number): Promise<string> {
  const groupId = await x.group('g');
  const member: Member = { groupId, memberId: x.name('first'), epoch: 0, owned: [] };
  await beat(x, member, { rebalanceTimeoutMs: 30_000, subscribedTopicNames: topics.map(({ name }) => name) });
  await settled(x, [member], partitions);
  await beat(x, { ...member, epoch: -1 });
  await x.quiet('deleteGroups', { groupsNames: [groupId] });
  return groupId;
}

const keysOf = ({ owned }: Member): string[] =>
  owned.flatMap(({ topicId, partitions }) => partitions.map((index) => `${topicId} ${index}`));

const ASSIGNED: readonly Case[] = [
  many('consumerGroupHeartbeat', 'balanced, and with few moves', async (x) => {
    const topics = [await x.topic('a', 5), await x.topic('b', 4)];
    const groupId = await groupFor(x, topics, 9);
    const members: Member[] = [];
    for (const memberId of ['m1', 'm2', 'm3', 'm4']) {
      members.push(await joined(x, groupId, memberId, topics));
      const before = members.map((member) => new Set(keysOf(member)));
      await settled(x, members, 9);
      const gained = members.map((member, index) => keysOf(member).filter((key) => before[index]?.has(key) !== true).length);
      x.note('sizes, and how many have moved', [
        members.map(sizeOf).toSorted((a, b) => a - b),
        gained.reduce((sum, own) => sum + own, 0),
      ]);
    }
    await x.call('listGroups', { statesFilter: ['stable'], typesFilter: ['consumer'] }, { version: 5 });
  }),
  many('consumerGroupHeartbeat', 'assigned once in an interval', async (x) => {
    const topic = await x.topic('a', 4);
    const groupId = await groupFor(x, [topic], 4);
    const configs = [{ name: 'consumer.assignment.interval.ms', configOperation: 0, value: '3000' }];
    await x.call('incrementalAlterConfigs', {
      resources: [{ resourceType: GROUP_RESOURCE, resourceName: groupId, configs }],
      validateOnly: false,
    });
    // Waits for a new topic. A broker that knows the topic has also applied the earlier config change.
    await x.topic('b', 1);
    const first = await joined(x, groupId, 'm1', [topic]);
    const second = await joined(x, groupId, 'm2', [topic]);
    x.note('at once', [await beat(x, first), first.epoch, sizeOf(first), await beat(x, second), second.epoch, sizeOf(second)]);
    await pause(3000);
    await settled(x, [first, second], 4);
    x.note('later', [first.epoch, sizeOf(first), second.epoch, sizeOf(second)]);
  }),
  many('consumerGroupHeartbeat', 'a member that does not give up its partitions in time', async (x) => {
    const topic = await x.topic('a', 4);
    const groupId = await groupFor(x, [topic], 4);
    const first = await joined(x, groupId, 'm1', [topic], { rebalanceTimeoutMs: 700 });
    const second = await joined(x, groupId, 'm2', [topic]);
    const { owned } = first;
    x.note('asked to', [await beat(x, first), sizeOf(first)]);
    await settled(x, [second], 4);
    x.note('gone', await beat(x, { ...first, owned }));
  }),
  many('consumerGroupHeartbeat', 'a member without topics', async (x) => {
    const groupId = await x.group('g');
    const member = await joined(x, groupId, 'm1', []);
    x.note('stays', [await beat(x, member), member.epoch]);
    await x.call('consumerGroupDescribe', { groupIds: [groupId], includeAuthorizedOperations: true }, { version: 1 });
  }),
  one('consumerGroupDescribe', 'none', () => ({ groupIds: [], includeAuthorizedOperations: false })),
];

const metadataOf = ({ name }: Topic): Buffer => new GroupMembers().subscription([name], '');

async function joinAsClassic(x: Conversation, groupId: string, topic: Topic, memberId: string) {
  const protocols = [{ name: 'range', metadata: metadataOf(topic) }];
  const own = { groupId, memberId, groupInstanceId: 'old', sessionTimeoutMs: 30_000, rebalanceTimeoutMs: 30_000 };
  return x.call('joinGroup', { ...own, protocolType: 'consumer', protocols }, { version: 9 });
}

const CHANGED: readonly Case[] = [
  many('consumerGroupHeartbeat', 'a classic group becomes a consumer group, and a classic one again', async (x) => {
    const topic = await x.topic('a', 2);
    const groupId = await groupFor(x, [topic], 2);
    const old = await joinAsClassic(x, groupId, topic, '');
    const { memberId } = old;
    const assignment = encodeAssignment([{ topic: topic.name, partitions: [0, 1] }], 3);
    const speaker = { groupId, memberId, groupInstanceId: 'old', protocolType: 'consumer', protocolName: 'range' };
    const sync = (generationId: number, assignments: { memberId: string; assignment: Buffer }[] = []) =>
      x.call('syncGroup', { ...speaker, generationId, assignments }, { version: 5 });
    const isAlive = (generationId: number) =>
      x.call('heartbeat', { groupId, memberId, groupInstanceId: 'old', generationId }, { version: 4 });
    await sync(old.generationId, [{ memberId, assignment }]);
    const member = await joined(x, groupId, 'm1', [topic]);
    await x.call('listGroups', { statesFilter: [], typesFilter: ['consumer'] }, { version: 5 });
    await isAlive(old.generationId);
    const again = await joinAsClassic(x, groupId, topic, memberId);
    await sync(again.generationId);
    x.note('the new member', [await beat(x, member), member.epoch, sizeOf(member)]);
    await x.call('describeGroups', { groups: [groupId], includeAuthorizedOperations: false }, { version: 6 });
    x.note('leaves', await beat(x, member, { memberEpoch: -1 }));
    await x.call('listGroups', { statesFilter: [], typesFilter: ['classic'] }, { version: 5 });
    await isAlive(again.generationId);
    await x.call('describeGroups', { groups: [groupId], includeAuthorizedOperations: false }, { version: 6 });
  }),
];

export const CONSUMER_GROUP_CASES: readonly Case[] = [...ASSIGNED, ...CHANGED];
