/** The commands and requests that move the offsets of a group. */
import type { Group, GroupType } from '../../admin/group-kinds.ts';
import type { Progress } from '../../admin/groups.ts';
import { counted } from '../../basics/plural.ts';
import { shellCommand } from '../../basics/shell-command.ts';
import { placeOf, type TopicPartition } from '../../client/partition-offsets.ts';
import type { Action } from './cause.ts';

const TOOLS: Readonly<Record<GroupType, string>> = {
  classic: 'kafka-consumer-groups',
  consumer: 'kafka-consumer-groups',
  share: 'kafka-share-groups',
  streams: 'kafka-streams-groups',
};

export const resetting = ({ groupId, type }: Pick<Group, 'groupId' | 'type'>, topic: string): string =>
  shellCommand(TOOLS[type], '--group', groupId, '--topic', topic, '--reset-offsets', '--to-earliest', '--execute');

const STOP = 'Stop its members first.';

const offsetsOf = ({ groupId }: Pick<Group, 'groupId'>): Pick<Action, 'method' | 'path'> => ({
  method: 'POST',
  path: `group/offsets?group=${encodeURIComponent(groupId)}`,
});

export function readingAgain(group: Pick<Group, 'groupId'>, topic: string, progress: readonly Progress[]): Action {
  const own = progress.filter((one) => one.topic === topic);
  const records = own.reduce((sum, { startOffset, endOffset }) => sum + (endOffset ?? 0) - (startOffset ?? 0), 0);
  return {
    label: `Read ${topic} from the beginning`,
    effect: `Resets the offsets of ${group.groupId}, which then reads ${counted(records, 'record')} of ${topic}. ${STOP}`,
    ...offsetsOf(group),
    body: {
      to: 'earliest',
      topic,
    },
  };
}

export function skipping(group: Pick<Group, 'groupId'>, one: TopicPartition, offset: number): Action {
  const { topic, partition } = one;
  return {
    label: `Skip the record at offset ${offset}`,
    effect: `Commits offset ${offset + 1} of ${placeOf(one)}, so that ${group.groupId} skips one record. ${STOP}`,
    ...offsetsOf(group),
    body: {
      to: { offset: offset + 1 },
      topic,
      partitions: [partition],
    },
  };
}
