/**
 * Offsets of share groups. The share coordinator stores the offsets, and the group tracks which partitions have an offset.
 * Offsets can be changed only while the group has no members.
 */
import type { Request, RequestDraft, Response } from '../../../wire/message-types.ts';
import { ErrorCode } from '../../../wire/generated/errors.ts';
import { RESPONSE_TEXTS } from '../../../wire/generated/response-texts.ts';
import { ZERO_UUID } from '../../../wire/uuid.ts';
import { existingGroup, groupOf } from '../epochs/members.ts';
import { type Refusal, isRefusal } from '../refusal.ts';
import type { DeletedTopic, Partitions } from '../share-input.ts';
import { type Turn, reply } from '../turn.ts';
import { shareGroupToJoin } from './heartbeat.ts';
import type { ShareGroup } from './share-group.ts';
import { NO_STATES, changeStates, partitionsOf, withInitializing } from './states.ts';

const NO_TOPIC = RESPONSE_TEXTS.UNKNOWN_TOPIC_OR_PARTITION;

/** A group that does not exist has no offsets. */
export function findOffsets(turn: Turn, requestId: number, groupId: string): void {
  const { initialized } = groupOf<ShareGroup>(turn, 'share', groupId)?.states ?? NO_STATES;
  reply(turn, requestId, { kind: 'shareOffsets', partitions: partitionsOf(initialized) });
}

function refusalWhenNotEmpty({ members }: ShareGroup): Refusal | undefined {
  return members.size === 0 ? undefined : { error: ErrorCode.NON_EMPTY_GROUP, message: RESPONSE_TEXTS.NON_EMPTY_GROUP };
}

function emptyGroup(
  turn: Turn,
  groupId: string,
  group = existingGroup<ShareGroup>(turn, 'share', groupId),
): ShareGroup | Refusal {
  return isRefusal(group) ? group : (refusalWhenNotEmpty(group) ?? group);
}

type StateOfTopic = RequestDraft<'initializeShareGroupState'>['topics'][number];

/** Creates the group if it does not exist. */
export function alterOffsets(turn: Turn, requestId: number, { groupId, topics }: Request<'alterShareGroupOffsets'>): void {
  const group = emptyGroup(turn, groupId, shareGroupToJoin(turn, groupId));
  if (isRefusal(group)) return reply(turn, requestId, { kind: 'alterShareOffsets', outcome: group });
  const responses: Response<'alterShareGroupOffsets'>['responses'][number][] = [];
  const states: StateOfTopic[] = [];
  const changed = new Map<string, ReadonlySet<number>>();
  for (const { topicName, partitions } of topics) {
    const topic = turn.topics.named(topicName);
    // Apache Kafka returns an error for each partition of a missing topic, so a missing topic without partitions is not in the
    // response.
    if (topic === undefined && partitions.length === 0) continue;
    const existing = partitions.filter(({ partitionIndex }) => partitionIndex < (topic?.partitions ?? 0));
    responses.push({
      topicName,
      topicId: topic?.id ?? ZERO_UUID,
      partitions: partitions.map((partition) => {
        const { partitionIndex } = partition;
        if (existing.includes(partition)) return { partitionIndex, errorCode: ErrorCode.NONE };
        return { partitionIndex, errorCode: ErrorCode.UNKNOWN_TOPIC_OR_PARTITION, errorMessage: NO_TOPIC };
      }),
    });
    if (topic === undefined) continue;
    changed.set(topic.id, new Set(existing.map(({ partitionIndex }) => partitionIndex)));
    const stateOf = ({ partitionIndex, startOffset }: (typeof existing)[number]) => {
      return { partition: partitionIndex, stateEpoch: group.epoch, startOffset };
    };
    if (existing.length > 0) states.push({ topicId: topic.id, partitions: existing.map(stateOf) });
  }
  if (changed.size > 0) changeStates(turn, groupId, withInitializing(turn.topics, group.states ?? NO_STATES, changed));
  const response = { throttleTimeMs: 0, errorCode: ErrorCode.NONE, responses };
  reply(turn, requestId, { kind: 'alterShareOffsets', outcome: { response, initialize: { groupId, topics: states } } });
}

export function deleteOffsets(turn: Turn, requestId: number, groupId: string, topicNames: readonly string[]): void {
  const group = emptyGroup(turn, groupId);
  if (isRefusal(group)) return reply(turn, requestId, { kind: 'deleteShareOffsets', outcome: group });
  const refused: DeletedTopic[] = [];
  const deleted = new Map<string, ReadonlySet<number>>();
  const { states } = group;
  if (states !== undefined) {
    for (const topicName of topicNames) {
      const topic = turn.topics.named(topicName);
      const partitions = topic && (states.initialized.get(topic.id)?.partitions ?? allOf(topic, states.deleting));
      if (topic !== undefined && partitions !== undefined) deleted.set(topic.id, partitions);
      else {
        const errorMessage = topic === undefined ? NO_TOPIC : 'There is no offset information to delete.';
        refused.push({ topicName, topicId: ZERO_UUID, errorCode: ErrorCode.UNKNOWN_TOPIC_OR_PARTITION, errorMessage });
      }
    }
    const initialized = new Map([...states.initialized].filter(([topicId]) => !deleted.has(topicId)));
    changeStates(turn, groupId, { ...states, initialized, deleting: new Set([...states.deleting, ...deleted.keys()]) });
  }
  reply(turn, requestId, { kind: 'deleteShareOffsets', outcome: { refused, deletion: deletionOf(groupId, deleted) } });
}

/** All partitions of a topic whose deletion has begun and has no result yet. */
function allOf(topic: { readonly id: string; readonly partitions: number }, deleting: ReadonlySet<string>) {
  return deleting.has(topic.id) ? new Set(Array.from({ length: topic.partitions }, (_, index) => index)) : undefined;
}

function deletionOf(groupId: string, partitions: Partitions): RequestDraft<'deleteShareGroupState'> {
  const topics = [...partitions].map(([topicId, indexes]) => ({
    topicId,
    partitions: [...indexes].map((partition) => ({ partition })),
  }));
  return { groupId, topics };
}

export function offsetsDeleted(turn: Turn, requestId: number, groupId: string, topicIds: readonly string[]): void {
  const states = groupOf<ShareGroup>(turn, 'share', groupId)?.states;
  if (states !== undefined) {
    const deleting = new Set([...states.deleting].filter((topicId) => !topicIds.includes(topicId)));
    changeStates(turn, groupId, { ...states, deleting });
  }
  reply(turn, requestId, { kind: 'shareOffsetsDeleted' });
}

/** Deletes the state of all partitions of a group before the group itself is deleted. */
export function deleteStates(turn: Turn, requestId: number, groupIds: readonly string[]): void {
  const groups = new Map<string, Refusal | RequestDraft<'deleteShareGroupState'>>();
  for (const groupId of groupIds) {
    const group = groupOf<ShareGroup>(turn, 'share', groupId);
    if (group === undefined) continue;
    const refusal = refusalWhenNotEmpty(group);
    if (refusal !== undefined) groups.set(groupId, refusal);
    if (refusal !== undefined || group.states === undefined) continue;
    const { initializing, initialized, deleting } = group.states;
    const all = new Map<string, ReadonlySet<number>>();
    for (const [topicId, { partitions }] of [...initialized, ...initializing]) {
      all.set(topicId, new Set([...(all.get(topicId) ?? []), ...partitions]));
    }
    for (const topicId of deleting) {
      const topic = turn.topics.identified(topicId);
      if (topic !== undefined) all.set(topicId, allOf(topic, deleting) ?? new Set());
    }
    changeStates(turn, groupId, { ...NO_STATES, deleting: new Set(all.keys()) });
    if (all.size > 0) groups.set(groupId, deletionOf(groupId, all));
  }
  reply(turn, requestId, { kind: 'deleteShareStates', groups });
}
