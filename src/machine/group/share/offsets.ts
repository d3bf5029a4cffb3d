/**
 * Offsets of share groups. The share coordinator stores the offsets, and the group tracks which
 * partitions have an offset. Offsets can be changed only while the group has no members.
 */
import type { Request, RequestDraft, Response } from '../../../wire/message-types.ts';
import { ErrorCode } from '../../../wire/generated/errors.ts';
import { RESPONSE_TEXTS } from '../../../wire/generated/response-texts.ts';
import { ZERO_UUID } from '../../../wire/uuid.ts';
import { getGroupOrError, findGroupOfType } from '../epochs/members.ts';
import { type GroupRequestError, isGroupRequestError } from '../refusal.ts';
import type { DeleteOffsetsTopicResponse, PartitionsByTopicId } from '../share-input.ts';
import { type GroupStepContext, queueReply } from '../step-context.ts';
import { getOrCreateShareGroup } from './heartbeat.ts';
import type { ShareGroup } from './share-group.ts';
import {
  EMPTY_PARTITION_STATES,
  writePartitionStates,
  toPartitionsByTopicId,
  withInitializingPartitions,
} from './states.ts';

const UNKNOWN_TOPIC_MESSAGE = RESPONSE_TEXTS.UNKNOWN_TOPIC_OR_PARTITION;

/** Replies with the partitions whose state is initialized; none if the group does not exist. */
export function handleFindShareOffsets(
  context: GroupStepContext,
  requestId: number,
  groupId: string,
): void {
  const { initializedTopics } =
    findGroupOfType<ShareGroup>(context, 'share', groupId)?.partitionStates ??
    EMPTY_PARTITION_STATES;
  queueReply(context, requestId, {
    kind: 'shareOffsets',
    partitions: toPartitionsByTopicId(initializedTopics),
  });
}

function checkGroupIsEmpty({ members }: ShareGroup): GroupRequestError | undefined {
  return members.size === 0
    ? undefined
    : { error: ErrorCode.NON_EMPTY_GROUP, message: RESPONSE_TEXTS.NON_EMPTY_GROUP };
}

function getEmptyGroupOrError(
  context: GroupStepContext,
  groupId: string,
  group = getGroupOrError<ShareGroup>(context, 'share', groupId),
): ShareGroup | GroupRequestError {
  return isGroupRequestError(group) ? group : (checkGroupIsEmpty(group) ?? group);
}

type TopicStateToInitialize = RequestDraft<'initializeShareGroupState'>['topics'][number];

/** Creates the group if it does not exist. */
export function handleAlterShareOffsets(
  context: GroupStepContext,
  requestId: number,
  { groupId, topics }: Request<'alterShareGroupOffsets'>,
): void {
  const group = getEmptyGroupOrError(context, groupId, getOrCreateShareGroup(context, groupId));
  if (isGroupRequestError(group)) {
    return queueReply(context, requestId, { kind: 'alterShareOffsets', outcome: group });
  }

  const responses: Response<'alterShareGroupOffsets'>['responses'][number][] = [];
  const topicsToInitialize: TopicStateToInitialize[] = [];
  const alteredPartitions = new Map<string, ReadonlySet<number>>();
  for (const { topicName, partitions } of topics) {
    const topic = context.topics.getByName(topicName);
    // Apache Kafka returns an error for each partition of a missing topic, so a missing topic
    // without partitions is not in the response.
    if (topic === undefined && partitions.length === 0) continue;

    const existingPartitions = partitions.filter(
      ({ partitionIndex }) => partitionIndex < (topic?.partitions ?? 0),
    );
    responses.push({
      topicName,
      topicId: topic?.id ?? ZERO_UUID,
      partitions: partitions.map((partition) => {
        const { partitionIndex } = partition;
        if (existingPartitions.includes(partition)) {
          return { partitionIndex, errorCode: ErrorCode.NONE };
        }
        return {
          partitionIndex,
          errorCode: ErrorCode.UNKNOWN_TOPIC_OR_PARTITION,
          errorMessage: UNKNOWN_TOPIC_MESSAGE,
        };
      }),
    });
    if (topic === undefined) continue;

    alteredPartitions.set(
      topic.id,
      new Set(existingPartitions.map(({ partitionIndex }) => partitionIndex)),
    );
    if (existingPartitions.length > 0) {
      const partitionStates = existingPartitions.map(({ partitionIndex, startOffset }) => ({
        partition: partitionIndex,
        stateEpoch: group.epoch,
        startOffset,
      }));
      topicsToInitialize.push({ topicId: topic.id, partitions: partitionStates });
    }
  }

  if (alteredPartitions.size > 0) {
    const oldStates = group.partitionStates ?? EMPTY_PARTITION_STATES;
    const nextStates = withInitializingPartitions(context.topics, oldStates, alteredPartitions);
    writePartitionStates(context, groupId, nextStates);
  }

  const response = { throttleTimeMs: 0, errorCode: ErrorCode.NONE, responses };
  queueReply(context, requestId, {
    kind: 'alterShareOffsets',
    outcome: { response, initializeRequest: { groupId, topics: topicsToInitialize } },
  });
}

export function handleDeleteShareOffsets(
  context: GroupStepContext,
  requestId: number,
  groupId: string,
  topicNames: readonly string[],
): void {
  const group = getEmptyGroupOrError(context, groupId);
  if (isGroupRequestError(group)) {
    return queueReply(context, requestId, { kind: 'deleteShareOffsets', outcome: group });
  }

  const failedTopics: DeleteOffsetsTopicResponse[] = [];
  const partitionsToDelete = new Map<string, ReadonlySet<number>>();
  const { partitionStates } = group;
  if (partitionStates !== undefined) {
    for (const topicName of topicNames) {
      const topic = context.topics.getByName(topicName);
      const partitions =
        topic &&
        (partitionStates.initializedTopics.get(topic.id)?.partitions ??
          listPartitionsIfDeleting(topic, partitionStates.deletingTopicIds));
      if (topic !== undefined && partitions !== undefined) {
        partitionsToDelete.set(topic.id, partitions);
      } else {
        const errorMessage =
          topic === undefined ? UNKNOWN_TOPIC_MESSAGE : 'There is no offset information to delete.';
        failedTopics.push({
          topicName,
          topicId: ZERO_UUID,
          errorCode: ErrorCode.UNKNOWN_TOPIC_OR_PARTITION,
          errorMessage,
        });
      }
    }

    // Keep the topics in `deletingTopicIds` until the share coordinator confirms their deletion.
    // Otherwise, a deletion that fails could not be repeated, and would leave their state behind.
    const initializedTopics = new Map(
      [...partitionStates.initializedTopics].filter(
        ([topicId]) => !partitionsToDelete.has(topicId),
      ),
    );
    writePartitionStates(context, groupId, {
      ...partitionStates,
      initializedTopics,
      deletingTopicIds: new Set([
        ...partitionStates.deletingTopicIds,
        ...partitionsToDelete.keys(),
      ]),
    });
  }

  queueReply(context, requestId, {
    kind: 'deleteShareOffsets',
    outcome: {
      failedTopics,
      deleteStateRequest: buildDeleteStateRequest(groupId, partitionsToDelete),
    },
  });
}

/** All partition indexes of `topic` if it is in `deletingTopicIds`; otherwise undefined. */
function listPartitionsIfDeleting(
  topic: { readonly id: string; readonly partitions: number },
  deletingTopicIds: ReadonlySet<string>,
) {
  return deletingTopicIds.has(topic.id)
    ? new Set(Array.from({ length: topic.partitions }, (_, index) => index))
    : undefined;
}

function buildDeleteStateRequest(
  groupId: string,
  partitions: PartitionsByTopicId,
): RequestDraft<'deleteShareGroupState'> {
  const topics = [...partitions].map(([topicId, indexes]) => ({
    topicId,
    partitions: [...indexes].map((partition) => ({ partition })),
  }));
  return { groupId, topics };
}

export function handleShareOffsetsDeleted(
  context: GroupStepContext,
  requestId: number,
  groupId: string,
  topicIds: readonly string[],
): void {
  const states = findGroupOfType<ShareGroup>(context, 'share', groupId)?.partitionStates;
  if (states !== undefined) {
    const deletingTopicIds = new Set(
      [...states.deletingTopicIds].filter((topicId) => !topicIds.includes(topicId)),
    );
    writePartitionStates(context, groupId, { ...states, deletingTopicIds });
  }

  queueReply(context, requestId, { kind: 'shareOffsetsDeleted' });
}

/**
 * Prepares the deletion of groups: marks their topics as being deleted, and replies with the
 * requests that delete their state at the share coordinator.
 */
export function handleDeleteShareStates(
  context: GroupStepContext,
  requestId: number,
  groupIds: readonly string[],
): void {
  const outcomeByGroupId = new Map<
    string,
    GroupRequestError | RequestDraft<'deleteShareGroupState'>
  >();
  for (const groupId of groupIds) {
    const group = findGroupOfType<ShareGroup>(context, 'share', groupId);
    if (group === undefined) continue;

    const notEmptyError = checkGroupIsEmpty(group);
    if (notEmptyError !== undefined) {
      outcomeByGroupId.set(groupId, notEmptyError);
      continue;
    }
    if (group.partitionStates === undefined) continue;

    const { initializingTopics, initializedTopics, deletingTopicIds } = group.partitionStates;
    const partitionsToDelete = new Map<string, ReadonlySet<number>>();
    for (const [topicId, { partitions }] of [...initializedTopics, ...initializingTopics]) {
      const listedPartitions = partitionsToDelete.get(topicId) ?? [];
      partitionsToDelete.set(topicId, new Set([...listedPartitions, ...partitions]));
    }

    // An earlier deletion may have failed. Repeat it, or that state would outlive the group.
    for (const topicId of deletingTopicIds) {
      const topic = context.topics.getById(topicId);
      if (topic !== undefined) {
        partitionsToDelete.set(
          topicId,
          listPartitionsIfDeleting(topic, deletingTopicIds) ?? new Set(),
        );
      }
    }

    writePartitionStates(context, groupId, {
      ...EMPTY_PARTITION_STATES,
      deletingTopicIds: new Set(partitionsToDelete.keys()),
    });
    if (partitionsToDelete.size > 0) {
      outcomeByGroupId.set(groupId, buildDeleteStateRequest(groupId, partitionsToDelete));
    }
  }

  queueReply(context, requestId, { kind: 'deleteShareStates', groups: outcomeByGroupId });
}
