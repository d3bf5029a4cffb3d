/**
 * State of a streams group that its records do not contain. It comes from heartbeats and is lost on
 * restart.
 */
import { ErrorCode } from '../../../wire/generated/errors.ts';
import type { Request } from '../../../wire/message-types.ts';
import type { GroupRequestError } from '../refusal.ts';
import type { GroupStepContext, GroupVolatileState } from '../step-context.ts';
import type { ConfiguredTopology } from './configured-topology.ts';
import type { StreamsGroup } from './streams-group.ts';

export interface StreamsGroupLiveState {
  /**
   * The topology with its numbers of tasks and partitions, cached between heartbeats. Undefined
   * until a heartbeat has computed it for a group that is in the log.
   */
  configuredTopology: ConfiguredTopology | undefined;
  /**
   * The group epoch when the group last checked its topics; undefined if the topics may have
   * changed since then.
   */
  metadataRefreshEpoch: number | undefined;
  readonly offsetsByMemberId: Map<string, MemberOffsets>;
  /** The member that has requested a shutdown of the whole application. */
  shutdownRequesterId: string | undefined;
  /**
   * The version of the list of partitions by endpoint; a member that reports another version gets
   * the list again. Rises when an endpoint changes, or the tasks of a member with an endpoint.
   */
  endpointEpoch: number;
}

/** Offsets by subtopology id and task number. */
export type TaskOffsets = ReadonlyMap<string, ReadonlyMap<number, bigint>>;

/**
 * The offsets that a member has reached in the changelogs of its tasks, and the end offsets of
 * these changelogs.
 */
interface MemberOffsets {
  readonly currentOffsets: TaskOffsets;
  readonly endOffsets: TaskOffsets;
}

/** For each group machine, the live state by group id. */
const liveStatesByMachine = new WeakMap<GroupVolatileState, Map<string, StreamsGroupLiveState>>();

export function getStreamsLiveStates(
  volatile: GroupVolatileState,
): Map<string, StreamsGroupLiveState> {
  return liveStatesByMachine.getOrInsertComputed(volatile, () => new Map());
}

const NO_OFFSETS: MemberOffsets = { currentOffsets: new Map(), endOffsets: new Map() };

/**
 * The live state of a group. For a group that is not in the log yet, returns a new object that is
 * not stored, so changes to it are lost.
 */
export function getOrCreateStreamsLiveState(
  { durable, volatile }: GroupStepContext,
  group: StreamsGroup,
): StreamsGroupLiveState {
  const { groupId } = group;
  const liveStatesByGroupId = getStreamsLiveStates(volatile);
  const existingState = liveStatesByGroupId.get(groupId);
  if (existingState !== undefined && durable.groups.get(groupId) === group) return existingState;

  const liveState: StreamsGroupLiveState = {
    configuredTopology: undefined,
    metadataRefreshEpoch: undefined,
    offsetsByMemberId: new Map(),
    shutdownRequesterId: undefined,
    endpointEpoch: 0,
  };
  if (durable.groups.get(groupId) === group) liveStatesByGroupId.set(groupId, liveState);
  return liveState;
}

export function getMemberTaskOffsets(
  liveState: StreamsGroupLiveState | undefined,
  memberId: string,
): MemberOffsets {
  return liveState?.offsetsByMemberId.get(memberId) ?? NO_OFFSETS;
}

/**
 * Stores the offsets that a heartbeat reports. A heartbeat may contain one of the two lists, both
 * or none.
 */
export function storeTaskOffsets(
  liveState: StreamsGroupLiveState,
  { memberId, taskOffsets, taskEndOffsets }: Request<'streamsGroupHeartbeat'>,
): GroupRequestError | undefined {
  if (taskOffsets === null && taskEndOffsets === null) return undefined;

  const previousOffsets = getMemberTaskOffsets(liveState, memberId);
  const currentOffsets =
    taskOffsets === null ? previousOffsets.currentOffsets : indexOffsetsByTask(taskOffsets);
  if ('error' in currentOffsets) return currentOffsets;

  const endOffsets =
    taskEndOffsets === null ? previousOffsets.endOffsets : indexOffsetsByTask(taskEndOffsets);
  if ('error' in endOffsets) return endOffsets;

  liveState.offsetsByMemberId.set(memberId, { currentOffsets, endOffsets });
  return undefined;
}

function indexOffsetsByTask(
  offsets: Request<'streamsGroupHeartbeat'>['taskOffsets'] & {},
): TaskOffsets | GroupRequestError {
  const offsetsBySubtopology = new Map<string, Map<number, bigint>>();
  for (const { subtopologyId, partition, offset } of offsets) {
    const offsetByPartition = offsetsBySubtopology.getOrInsertComputed(
      subtopologyId,
      () => new Map(),
    );
    if (offsetByPartition.has(partition)) {
      const message = `Task offsets contain a duplicate entry for subtopology ${subtopologyId} and partition ${partition}.`;
      return { error: ErrorCode.INVALID_REQUEST, message };
    }
    offsetByPartition.set(partition, offset);
  }

  return offsetsBySubtopology;
}
