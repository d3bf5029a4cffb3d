/** Resets and deletes offsets of groups, and deletes groups. */
import { ErrorCode } from '../wire/generated/errors.ts';
import { EARLIEST_TIMESTAMP, LATEST_TIMESTAMP } from '../wire/list-offsets-timestamp.ts';
import { Refusal } from '../wire/refusal.ts';
import type { Committed, GroupDescription } from './group-kinds.ts';
import {
  findGroup,
  createMissingGroupError,
  fetchGroupOffsets,
  fetchGroupProgress,
  type Progress,
} from './groups.ts';
import type { Kafka } from '../client/kafka.ts';
import { createMissingPartitionError, fetchTopic } from '../client/metadata.ts';
import {
  compareTopicPartitions,
  groupByTopic,
  type EndOffsetKind,
  listOffsetsAtTimestamp,
  toPartitionKey,
  type TopicPartition,
} from '../client/partition-offsets.ts';
import { createProtocolRefusal, throwOnErrorCode } from '../client/protocol-errors.ts';

/** The latest time that a JavaScript `Date` can hold. */
export const MAX_DATE_MS = 8.64e15;

export type OffsetResetTarget =
  | 'earliest'
  | 'latest'
  | { readonly timeMs: number }
  /** An absolute offset. A negative number counts back from the end offset. */
  | { readonly offset: number }
  | { readonly shiftBy: number };

export interface OffsetResetOptions {
  readonly to: OffsetResetTarget;
  /**
   * The topic to reset. Default: all topics that the group reads or has read; with `shiftBy`, only
   * the partitions that have a committed offset.
   */
  readonly topic?: string | undefined;
  /** Default: all partitions of the topic. */
  readonly partitions?: readonly number[] | undefined;
  readonly validateOnly: boolean;
}

export interface NewOffset extends TopicPartition {
  /** -1 if the partition has no committed offset. */
  readonly committedOffset: number;
  readonly newOffset: number;
}

const NON_MEMBER_IDENTITY = { memberId: '', generationIdOrMemberEpoch: -1 };

export async function resetOffsets(
  groupId: string,
  options: OffsetResetOptions,
  kafka: Kafka,
): Promise<readonly NewOffset[]> {
  const { topic, partitions, to: target, validateOnly } = options;

  // Sent only for its side effect: FindCoordinator creates the topic __consumer_offsets if it does
  // not exist yet.
  await kafka.sendToAnyBroker('findCoordinator', { key: groupId, keyType: 0 });
  const group = await findGroup(groupId, kafka);
  if (group === undefined && topic === undefined) throw createMissingGroupError(groupId);
  if (group !== undefined) requireNoMembers(group);
  if (topic === undefined && partitions !== undefined) {
    throw new Refusal('invalid', 'partitions need a topic; name the topic, too');
  }

  const isShift = typeof target === 'object' && 'shiftBy' in target;
  const committedOffsets = await fetchGroupOffsets({ groupId, type: group?.type }, kafka);
  const consumedPartitions =
    group === undefined || isShift ? committedOffsets : await fetchGroupProgress(group, kafka);
  const partitionsToReset =
    topic === undefined
      ? consumedPartitions
      : await selectCommittedOffsets([{ topic, partitions }], committedOffsets, kafka);

  const offsets = await computeResetOffsets(partitionsToReset, target, kafka);
  if (!validateOnly) await alterGroupOffsets({ groupId, type: group?.type }, offsets, kafka);
  return offsets;
}

/** Active members would keep their positions, and overwrite a reset with their next commit. */
function requireNoMembers({ groupId, state, members }: GroupDescription): void {
  if (members.length === 0) return;

  const membersText = members.length === 1 ? 'member' : `${members.length} members`;
  throw new Refusal(
    'conflict',
    `offsets of group ${groupId} can only be reset while it is inactive, and it is ${state}: stop its ${membersText} first`,
  );
}

/**
 * Commits exactly the offsets that a preview has shown. Refuses if the preview no longer describes
 * the change, because the group has moved or the new offset has left the log.
 */
export async function applyPreviewedOffsets(
  groupId: string,
  previewedOffsets: readonly NewOffset[],
  validateOnly: boolean,
  kafka: Kafka,
): Promise<readonly NewOffset[]> {
  const group = await findGroup(groupId, kafka);
  if (group === undefined) throw createMissingGroupError(groupId);
  requireNoMembers(group);

  const progress = await fetchGroupProgress(group, kafka);
  const progressByPartition = new Map(progress.map((entry) => [toPartitionKey(entry), entry]));
  for (const previewed of previewedOffsets) {
    const change = describeChangeSince(
      previewed,
      progressByPartition.get(toPartitionKey(previewed)),
    );
    if (change !== undefined) {
      throw new Refusal(
        'conflict',
        `offsets of group ${groupId} were not reset: in ${toPartitionKey(previewed)}, ${change}; check a new preview`,
      );
    }
  }

  if (!validateOnly) await alterGroupOffsets(group, previewedOffsets, kafka);
  return previewedOffsets;
}

function describeChangeSince(
  { committedOffset, newOffset }: NewOffset,
  current: Progress | undefined,
): string | undefined {
  const { committedOffset: currentOffset = -1, startOffset, endOffset } = current ?? {};
  if (currentOffset !== committedOffset) {
    return currentOffset < 0
      ? 'it no longer has an offset'
      : `it has moved to offset ${currentOffset}`;
  }

  const isInLog = newOffset >= (startOffset ?? 0) && newOffset <= (endOffset ?? Infinity);
  return isInLog ? undefined : `offset ${newOffset} no longer exists`;
}

/**
 * Returns an entry for each requested partition, with its offset from `committedOffsets`, or -1 if
 * it has none. A topic without `partitions` stands for all of its partitions.
 */
export async function selectCommittedOffsets(
  requestedTopics: readonly {
    readonly topic: string;
    readonly partitions?: readonly number[] | undefined;
  }[],
  committedOffsets: readonly Committed[],
  kafka: Kafka,
): Promise<readonly Committed[]> {
  const offsetByPartition = new Map(
    committedOffsets.map((entry) => [toPartitionKey(entry), entry]),
  );

  const offsetsPerTopic = requestedTopics.map(async ({ topic, partitions }) => {
    const topicMetadata = await fetchTopic(kafka, topic);
    const existingPartitions = new Set(
      topicMetadata.partitions.map(({ partitionIndex }) => partitionIndex),
    );

    return [...new Set(partitions ?? existingPartitions)].map((partition) => {
      if (!existingPartitions.has(partition)) {
        throw createMissingPartitionError(topic, partition, existingPartitions.size);
      }

      const currentOffset = offsetByPartition.get(toPartitionKey({ topic, partition }));
      return currentOffset ?? { topic, partition, committedOffset: -1, metadata: '' };
    });
  });

  return (await Promise.all(offsetsPerTopic)).flat();
}

/**
 * Computes the new offset of each partition for `target`, without committing it. Limits offsets to
 * the range of the log, like Apache Kafka's tool. A time after the last record selects the end of
 * the log.
 */
export async function computeResetOffsets(
  partitionsToReset: readonly Pick<Committed, 'topic' | 'partition' | 'committedOffset'>[],
  target: OffsetResetTarget,
  kafka: Kafka,
  endOffsetKind?: EndOffsetKind,
): Promise<readonly NewOffset[]> {
  const isTime = typeof target === 'object' && 'timeMs' in target;
  const [startOffsets, endOffsets, offsetsAtTime] = await Promise.all([
    listOffsetsAtTimestamp(kafka, partitionsToReset, EARLIEST_TIMESTAMP),
    listOffsetsAtTimestamp(kafka, partitionsToReset, LATEST_TIMESTAMP, endOffsetKind),
    isTime ? listOffsetsAtTimestamp(kafka, partitionsToReset, target.timeMs) : undefined,
  ]);

  return [...partitionsToReset]
    .sort(compareTopicPartitions)
    .map(({ topic, partition, committedOffset }) => {
      const key = toPartitionKey({ topic, partition });
      const startOffset = startOffsets.get(key);
      const endOffset = endOffsets.get(key);
      const offsetAtTime = (offsetsAtTime ?? endOffsets).get(key);

      if (startOffset === undefined || endOffset === undefined || offsetAtTime === undefined) {
        throw new Refusal(
          'conflict',
          `the leader of ${key} does not respond; check that all brokers are running, and try again`,
        );
      }
      if (typeof target === 'object' && 'shiftBy' in target && committedOffset < 0) {
        throw new Refusal(
          'conflict',
          `${key} has no committed offset to shift; name an offset, or earliest or latest`,
        );
      }

      const offset = resolveTargetOffset(
        { startOffset, endOffset, offsetAtTime, committedOffset },
        target,
      );
      return {
        topic,
        partition,
        committedOffset,
        newOffset: Math.min(endOffset, Math.max(startOffset, offset)),
      };
    });
}

interface PartitionOffsets {
  readonly startOffset: number;
  readonly endOffset: number;
  /**
   * The offset of the first record at or after the requested time; -1 if there is no such record.
   */
  readonly offsetAtTime: number;
  readonly committedOffset: number;
}

function resolveTargetOffset(
  { startOffset, endOffset, offsetAtTime, committedOffset }: PartitionOffsets,
  target: OffsetResetTarget,
): number {
  if (target === 'earliest') return startOffset;
  if (target === 'latest') return endOffset;
  if ('offset' in target) return target.offset < 0 ? endOffset + target.offset : target.offset;
  if ('shiftBy' in target) return committedOffset + target.shiftBy;
  return offsetAtTime < 0 ? endOffset : offsetAtTime;
}

/**
 * Sets the start offsets of a share group, or commits the offsets of any other group. Brokers
 * reject this while the group has members.
 */
export async function alterGroupOffsets(
  { groupId, type }: { readonly groupId: string; readonly type?: string | undefined },
  offsets: readonly NewOffset[],
  kafka: Kafka,
): Promise<void> {
  if (offsets.length === 0) return;

  const subject = `offsets of group ${groupId}`;

  if (type === 'share') {
    const topics = groupByTopic(offsets).map(([topicName, partitions]) => ({
      topicName,
      partitions: partitions.map(({ partition, newOffset }) => ({
        partitionIndex: partition,
        startOffset: newOffset,
      })),
    }));

    const { errorCode, responses } = await kafka.sendToCoordinator(
      groupId,
      'alterShareGroupOffsets',
      { groupId, topics },
    );
    throwOnErrorCode(subject, 'were not reset', errorCode);
    throwOnRefusedPartitions(
      subject,
      responses.map(({ topicName, partitions }) => ({ name: topicName, partitions })),
    );
    return;
  }

  const topics = groupByTopic(offsets).map(([name, partitions]) => ({
    name,
    partitions: partitions.map(({ partition, newOffset }) => ({
      partitionIndex: partition,
      committedOffset: newOffset,
      committedMetadata: '',
    })),
  }));

  const response = await kafka.sendToCoordinator(groupId, 'offsetCommit', {
    groupId,
    ...NON_MEMBER_IDENTITY,
    topics,
  });
  throwOnRefusedPartitions(subject, response.topics);
}

/** The coordinator has refused some partitions of a reset, and has reset the others. */
export class PartialResetRefusal extends Refusal {
  /** The partitions that were reset, in words. */
  readonly resetPartitionsText: string;

  constructor({ kind, message, error }: Refusal, resetPartitionsText: string) {
    super(kind, message, error);
    this.resetPartitionsText = resetPartitionsText;
  }
}

function throwOnRefusedPartitions(
  subject: string,
  topics: readonly {
    readonly name: string;
    readonly partitions: readonly { readonly partitionIndex: number; readonly errorCode: number }[];
  }[],
): void {
  const results = topics.flatMap(({ name, partitions }) =>
    partitions.map(({ partitionIndex, errorCode }) => ({
      topic: name,
      partition: partitionIndex,
      errorCode,
    })),
  );
  const resetPartitions = results.filter(({ errorCode }) => errorCode === ErrorCode.NONE);
  const { errorCode } = results.find((result) => result.errorCode !== ErrorCode.NONE) ?? {};
  if (errorCode === undefined) return;
  if (resetPartitions.length === 0) throwOnErrorCode(subject, 'were not reset', errorCode);

  const partitionsText = resetPartitions.map(toPartitionKey).join(', ');
  const refusal = createProtocolRefusal(`${subject} were reset only in ${partitionsText}`, {
    subject,
    errorCode,
  });
  throw new PartialResetRefusal(refusal, partitionsText);
}

/**
 * Deletes the offsets of a group in a topic. Afterwards, the group reads the topic like a new
 * group.
 */
export async function deleteOffsets(groupId: string, topic: string, kafka: Kafka): Promise<void> {
  const topicMetadata = await fetchTopic(kafka, topic);
  const partitionsToDelete = topicMetadata.partitions.map(({ partitionIndex }) => ({
    topic,
    partition: partitionIndex,
  }));

  const { errorCode, partitions } = await deletePartitionOffsets(
    groupId,
    partitionsToDelete,
    kafka,
  );
  for (const code of [errorCode, ...partitions.values()]) {
    throwOnErrorCode(`offsets of group ${groupId} in ${topic}`, 'were not deleted', code);
  }
}

/**
 * Returns the error code of the group and the error code of each partition. The keys of the map
 * come from `toPartitionKey`.
 */
export async function deletePartitionOffsets(
  groupId: string,
  partitionsToDelete: readonly TopicPartition[],
  kafka: Kafka,
): Promise<{ readonly errorCode: number; readonly partitions: ReadonlyMap<string, number> }> {
  const topics = groupByTopic(partitionsToDelete).map(([name, topicPartitions]) => ({
    name,
    partitions: topicPartitions.map(({ partition }) => ({ partitionIndex: partition })),
  }));
  const response = await kafka.sendToCoordinator(groupId, 'offsetDelete', { groupId, topics });

  const errorCodeEntries = response.topics.flatMap(({ name, partitions }) =>
    partitions.map(
      ({ partitionIndex, errorCode }) =>
        [toPartitionKey({ topic: name, partition: partitionIndex }), errorCode] as const,
    ),
  );
  return { errorCode: response.errorCode, partitions: new Map(errorCodeEntries) };
}

/** Share groups can only delete the offsets of whole topics. */
export const deleteShareOffsets = (groupId: string, topics: readonly string[], kafka: Kafka) =>
  kafka.sendToCoordinator(groupId, 'deleteShareGroupOffsets', {
    groupId,
    topics: topics.map((topicName) => ({ topicName })),
  });

export async function deleteGroup(groupId: string, kafka: Kafka): Promise<void> {
  const { results } = await kafka.sendToCoordinator(groupId, 'deleteGroups', {
    groupsNames: [groupId],
  });
  for (const { errorCode } of results) {
    throwOnErrorCode(`group ${groupId}`, 'was not deleted', errorCode);
  }
}

export interface GroupDeletion {
  readonly groupId: string;
  /** Undefined if the group was deleted. */
  readonly error?: unknown;
}

export const tryToDeleteGroup = (groupId: string, kafka: Kafka): Promise<GroupDeletion> =>
  deleteGroup(groupId, kafka).then(
    () => ({ groupId }),
    (error: unknown) => ({ groupId, error }),
  );
