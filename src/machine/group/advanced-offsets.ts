/**
 * Advances the committed offsets of groups to the ends of partitions that a test has cleared.
 * Apache Kafka has no such step.
 */
import { NO_EPOCH } from '../../wire/special-values.ts';
import type { GroupInput, PartitionOffset } from './input.ts';
import { isTopicIdMismatch } from './offsets.ts';
import { buildOffsetCommitRecord } from './record.ts';
import { type GroupStepContext, queueReply } from './step-context.ts';

type AdvanceOffsetsInput = Extract<GroupInput, { kind: 'advanceOffsets' }>;
type AdvanceEmptyGroupsInput = Extract<GroupInput, { kind: 'advanceEmptyGroups' }>;

export function advanceOffsets(
  context: GroupStepContext,
  requestId: number,
  { groupId, offsets }: AdvanceOffsetsInput,
): void {
  if (context.findGroup(groupId) !== undefined) commitOffsetsIfHigher(context, groupId, offsets);
  queueReply(context, requestId, { kind: 'advanceOffsets' });
}

export function advanceEmptyGroups(
  context: GroupStepContext,
  requestId: number,
  { groupIds, endsByTopic, maxOffsetCount }: AdvanceEmptyGroupsInput,
): void {
  let advancedGroupCount = 0;
  for (const groupId of groupIds) {
    if (context.records.length >= maxOffsetCount) break;

    commitOffsetsIfHigher(context, groupId, selectConsumedEnds(context, groupId, endsByTopic));
    advancedGroupCount++;
  }

  queueReply(context, requestId, { kind: 'advanceEmptyGroups', advancedGroupCount });
}

/**
 * Selects the end offsets of the partitions that the group has consumed. A group with a protocol
 * type has subscribed to whole topics, so one committed offset selects all partitions of its topic.
 * Other groups assign partitions manually, so only the partitions with a committed offset are
 * selected.
 */
function selectConsumedEnds(
  context: GroupStepContext,
  groupId: string,
  endsByTopic: AdvanceEmptyGroupsInput['endsByTopic'],
): readonly PartitionOffset[] {
  const hasSubscribed = (context.findGroup(groupId)?.protocolType ?? '') !== '';
  const groupOffsets = context.durable.offsets.getGroupOffsets(groupId) ?? [];

  return [...groupOffsets].flatMap(([topic, offsets]) => {
    const ends = endsByTopic.get(topic);
    if (ends === undefined) return [];

    const committedEnds: PartitionOffset[] = [];
    for (const [partition, offset] of offsets) {
      const end = ends.get(partition);
      if (offset.committedOffset < 0 || end === undefined) continue;
      if (isTopicIdMismatch(offset, end.topicId)) continue;

      if (hasSubscribed) return [...ends.values()];
      committedEnds.push(end);
    }
    return committedEnds;
  });
}

function commitOffsetsIfHigher(
  { durable, records, now }: GroupStepContext,
  groupId: string,
  offsets: readonly PartitionOffset[],
): void {
  for (const { topic, topicId, partition, offset } of offsets) {
    const storedOffset = durable.offsets.get(groupId, topic, partition);
    if (storedOffset !== undefined && storedOffset.committedOffset >= offset) continue;

    records.push(
      buildOffsetCommitRecord(groupId, topic, partition, {
        committedOffset: BigInt(offset),
        leaderEpoch: NO_EPOCH,
        metadata: '',
        commitTimestampMs: now.timeMs,
        expireTimestampMs: null,
        topicId,
      }),
    );
  }
}
