/** Describes groups on their coordinators. The leader of a partition has to know whether its consumers have joined again. */
import { committedOffsets, describedGroups, type Group } from '../../admin/group-kinds.ts';
import { listedGroups } from '../../admin/groups.ts';
import type { Ask } from '../../client/kafka.ts';
import { Refusal } from '../../wire/refusal.ts';
import { OFFSETS_TOPIC } from '../../wire/topic-name.ts';
import type { RunningBroker } from '../broker-access.ts';
import { kafkaOf } from '../own-broker.ts';

/** Returns the groups with members that this broker coordinates. */
export function ownGroups(running: RunningBroker): Promise<readonly Group[]> {
  const kafka = kafkaOf(running);
  return unlessRefused(async () => {
    const listed = (await listedGroups(kafka)).filter(({ state }) => state !== 'Empty');
    return describedGroups(listed, kafka, kafka.any);
  });
}

export async function currentGroup(running: RunningBroker, groupId: string): Promise<Group | undefined> {
  const ask = coordinatorOf(running, groupId);
  return ask && (await unlessRefused(() => describedGroups([{ groupId }], kafkaOf(running), ask)))[0];
}

export async function offsetsOf(running: RunningBroker, groupId: string) {
  const ask = coordinatorOf(running, groupId);
  return ask ? unlessRefused(() => committedOffsets(groupId, 'classic', ask, () => undefined)) : [];
}

function coordinatorOf(running: RunningBroker, groupId: string): Ask | undefined {
  const { image, groups } = running.services;
  if (!groups.topic.exists) return undefined;
  const nodeId = image.partition(OFFSETS_TOPIC, groups.topic.partitionOf(groupId))?.leader ?? -1;
  const kafka = kafkaOf(running);
  return (name, request) => kafka.broker(nodeId, name, request);
}

async function unlessRefused<T>(ask: () => Promise<readonly T[]>): Promise<readonly T[]> {
  try {
    return await ask();
  } catch (error) {
    if (error instanceof Refusal) return [];
    throw error;
  }
}
