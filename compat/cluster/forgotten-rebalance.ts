/** A step about a downgraded group. The simulation's classic members allow its outcome, so Apache Kafka has to show it. */
import { CONSUMER_PROTOCOL_TYPE, encodeSubscription } from '../../src/wire/consumer-protocol.ts';
import { ErrorCode } from '../../src/wire/generated/errors.ts';
import type { Nodes } from '../nodes.ts';
import { until } from '../until.ts';
import { ask, create, reassign } from './calls.ts';
import type { PlayedStep } from './step.ts';

const GROUP_ID = 'downgraded';
const TOPIC = 'shared';
const MEMBER_TIMEOUT_MS = 300_000;

/** Waits until a broker has loaded the group. */
function findGroup(nodes: Nodes) {
  return until('a coordinator describes the group', async () => {
    const { errorCode, nodeId } = await ask(nodes, 1, 'findCoordinator', { key: GROUP_ID }, 3);
    if (errorCode !== ErrorCode.NONE) return undefined;

    const [group] = (await ask(nodes, nodeId, 'describeGroups', { groups: [GROUP_ID] }, 5)).groups;
    return group?.errorCode === ErrorCode.NONE ? { coordinator: nodeId, state: group.groupState } : undefined;
  });
}

async function joinAsClassic(nodes: Nodes, coordinator: number): Promise<void> {
  const request = {
    groupId: GROUP_ID,
    memberId: '',
    sessionTimeoutMs: MEMBER_TIMEOUT_MS,
    rebalanceTimeoutMs: MEMBER_TIMEOUT_MS,
    protocolType: CONSUMER_PROTOCOL_TYPE,
    protocols: [{ name: 'range', metadata: encodeSubscription({ topics: [TOPIC], ownedPartitions: [] }) }],
  };
  const { errorCode } = await ask(nodes, coordinator, 'joinGroup', request, 3);
  if (errorCode !== ErrorCode.NONE) throw new Error(`JoinGroup returned error ${errorCode}`);
}

async function replaceCoordinatorAfterDowngrade(nodes: Nodes): Promise<readonly string[]> {
  await create(nodes, TOPIC, [1]);
  const { coordinator } = await findGroup(nodes);

  const consumer = { groupId: GROUP_ID, memberId: 'consumer' };
  const subscription = { rebalanceTimeoutMs: MEMBER_TIMEOUT_MS, subscribedTopicNames: [TOPIC], topicPartitions: [] };
  await ask(nodes, coordinator, 'consumerGroupHeartbeat', { ...consumer, memberEpoch: 0, ...subscription }, 1);
  await joinAsClassic(nodes, coordinator);
  await ask(nodes, coordinator, 'consumerGroupHeartbeat', { ...consumer, memberEpoch: -1 }, 1);
  const before = await findGroup(nodes);

  const successor = coordinator === 1 ? 2 : 1;
  await reassign(nodes, '__consumer_offsets', [successor]);
  const after = await until(
    'the coordinator changes',
    () => findGroup(nodes),
    (group) => group.coordinator === successor,
  );

  return [`after the downgrade: ${before.state}`, `with the next coordinator: ${after.state}`];
}

export const FORGOTTEN_REBALANCE: PlayedStep = {
  title: 'The next coordinator forgets the rebalance of a downgrade',
  play: replaceCoordinatorAfterDowngrade,
};
