/**
 * Fetches the members and offsets of groups from their coordinators, which may be other brokers.
 * After a reset, the leader of a partition needs them to know whether its consumers have joined
 * again.
 */
import {
  fetchCommittedOffsets,
  describeGroups,
  type GroupDescription,
} from '../../admin/group-kinds.ts';
import type { SendRequest } from '../../client/kafka.ts';
import { Refusal } from '../../wire/refusal.ts';
import { OFFSETS_TOPIC } from '../../wire/topic-name.ts';
import type { RunningBroker } from '../broker-access.ts';
import { describeGroupsWithMembers } from '../members.ts';
import { createInProcessClient, createYieldingClient } from '../own-broker.ts';

/** Returns the groups with members that this broker coordinates. */
export function describeLocalGroups(
  runningBroker: RunningBroker,
): Promise<readonly GroupDescription[]> {
  const kafka = createYieldingClient(runningBroker);
  return fallBackToEmptyOnRefusal(() => describeGroupsWithMembers(kafka));
}

export async function describeGroupOnCoordinator(
  runningBroker: RunningBroker,
  groupId: string,
): Promise<GroupDescription | undefined> {
  const sendRequest = createCoordinatorSender(runningBroker, groupId);
  if (sendRequest === undefined) return undefined;

  const [group] = await fallBackToEmptyOnRefusal(() =>
    describeGroups([{ groupId }], createInProcessClient(runningBroker), sendRequest),
  );
  return group;
}

export async function fetchOffsetsFromCoordinator(runningBroker: RunningBroker, groupId: string) {
  const sendRequest = createCoordinatorSender(runningBroker, groupId);
  if (sendRequest === undefined) return [];

  return fallBackToEmptyOnRefusal(() =>
    fetchCommittedOffsets(groupId, 'classic', sendRequest, () => undefined),
  );
}

function createCoordinatorSender(
  runningBroker: RunningBroker,
  groupId: string,
): SendRequest | undefined {
  const { image, groups } = runningBroker.services;
  if (!groups.topic.exists) return undefined;

  const nodeId = image.partition(OFFSETS_TOPIC, groups.topic.partitionOf(groupId))?.leader ?? -1;
  const kafka = createInProcessClient(runningBroker);
  return (name, request) => kafka.sendToBroker(nodeId, name, request);
}

async function fallBackToEmptyOnRefusal<T>(
  sendRequest: () => Promise<readonly T[]>,
): Promise<readonly T[]> {
  try {
    return await sendRequest();
  } catch (error) {
    if (error instanceof Refusal) return [];
    throw error;
  }
}
