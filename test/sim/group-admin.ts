/** Starts rebalances and advances offsets as the test functions do, and deletes the offsets of groups without members. */
import type { GroupCoordinator } from '../../src/host/groups/group-coordinator.ts';
import { ErrorCode } from '../../src/wire/generated/errors.ts';
import type { Client } from './client.ts';
import type { Target } from './cluster-model.ts';
import type { GroupOwners } from './group-owners.ts';
import { fetchOffset } from './member.ts';
import { demand } from './violation.ts';

const ROUNDS = 3;
const COMMITTED_OFFSET = 5;

/** Each round has its own group, because a request without a response may still take effect. */
export async function administrateGroups(client: Client, busy: GroupOwners, isOver: () => boolean): Promise<void> {
  const { random } = client;
  for (let round = 0; round < ROUNDS && !isOver(); round++) {
    await client.pause(2000);
    client.refreshMetadata();
    await startRebalance(client, busy.groupId);
    await changeOffset(client, `idle-${round}`, random.pick(busy.targets));
  }
}

export const startRebalance = (client: Client, groupId: string): Promise<unknown> =>
  callCoordinator(client, groupId, (coordinator) => coordinator.rebalance(groupId));

async function changeOffset(client: Client, groupId: string, target: Target): Promise<void> {
  const { topic, index } = target;
  const role = { group: groupId };
  const partitions = [{ partitionIndex: index, committedOffset: COMMITTED_OFFSET, committedMetadata: '' }];
  const topics = [{ name: topic.name, partitions }];
  const committed = await client.ask(role, 'offsetCommit', 9, { groupId, memberId: '', generationIdOrMemberEpoch: -1, topics });
  if (committed?.topics[0]?.partitions[0]?.errorCode !== ErrorCode.NONE) return;

  const offset = COMMITTED_OFFSET + client.random.between(-1, 1);
  const offsets = [{ topic: topic.name, topicId: topic.id, partition: index, offset }];
  if ((await callCoordinator(client, groupId, (one) => one.advanceOffsets(groupId, offsets))) !== ErrorCode.NONE) return;
  await checkOffset(client, groupId, target, Math.max(offset, COMMITTED_OFFSET), 'offset advanced');

  const deleted = await client.ask(role, 'offsetDelete', 0, { groupId, topics });
  if (deleted?.topics[0]?.partitions[0]?.errorCode !== ErrorCode.NONE) return;
  await checkOffset(client, groupId, target, -1, 'offset deleted');
}

/** Resolves with undefined if the coordinator is unknown, or dies. */
async function callCoordinator(client: Client, groupId: string, call: (coordinator: GroupCoordinator) => Promise<ErrorCode>) {
  const node = (await client.find({ group: groupId }))?.node;
  if (node?.broker === undefined || node.state !== 'up' || node.isFrozen) return undefined;
  return Promise.race([call(node.broker.services.groups), node.clock.ended]);
}

async function checkOffset(client: Client, groupId: string, target: Target, expected: number, event: string): Promise<void> {
  await client.rest();
  const isCoordinator = client.roleGuard({ group: groupId });
  const found = await fetchOffset(client, groupId, target, 8);
  if (found === undefined || !isCoordinator()) return;

  demand(found.offset === expected, () => `${groupId} has the offset ${found.offset}, and ${expected} was confirmed`);
  client.world.count(event);
}
