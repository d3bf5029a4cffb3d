/** State of a streams group that its records do not contain. It comes from heartbeats and is lost on restart. */
import { getOrAdd } from '../../../basics/map-entries.ts';
import { ErrorCode } from '../../../wire/generated/errors.ts';
import type { Request } from '../../../wire/message-types.ts';
import type { Refusal } from '../refusal.ts';
import type { Turn, VolatileState } from '../turn.ts';
import type { ConfiguredTopology } from './configured-topology.ts';
import type { StreamsGroup } from './streams-group.ts';

export interface LiveStreams {
  /** Undefined before the first heartbeat that finds the group in the log. */
  configured: ConfiguredTopology | undefined;
  /** The group epoch when the group last checked its topics; undefined if the topics may have changed since then. */
  seenAt: number | undefined;
  readonly offsets: Map<string, MemberOffsets>;
  /** The member that has requested a shutdown of the whole application. */
  shutdownBy: string | undefined;
  /** Rises when an endpoint changes, or the tasks of a member with an endpoint. */
  endpointEpoch: number;
}

/** Offsets by subtopology id and task number. */
export type TaskOffsets = ReadonlyMap<string, ReadonlyMap<number, bigint>>;

/** The offsets that a member has reached in the changelogs of its tasks, and the end offsets of these changelogs. */
interface MemberOffsets {
  readonly reached: TaskOffsets;
  readonly ends: TaskOffsets;
}

/** For each group machine, the live state by group id. */
const machines = new WeakMap<VolatileState, Map<string, LiveStreams>>();

export function liveStreams(volatile: VolatileState): Map<string, LiveStreams> {
  return getOrAdd(machines, volatile, () => new Map());
}

const NO_OFFSETS: MemberOffsets = { reached: new Map(), ends: new Map() };

/** The live state of a group. For a group that is not in the log yet, the state is new and is not kept. */
export function liveStreamsOf({ durable, volatile }: Turn, group: StreamsGroup): LiveStreams {
  const { groupId } = group;
  const groups = liveStreams(volatile);
  const known = groups.get(groupId);
  if (known !== undefined && durable.groups.get(groupId) === group) return known;
  const live: LiveStreams = {
    configured: undefined,
    seenAt: undefined,
    offsets: new Map(),
    shutdownBy: undefined,
    endpointEpoch: 0,
  };
  if (durable.groups.get(groupId) === group) groups.set(groupId, live);
  return live;
}

export function offsetsOf(live: LiveStreams | undefined, memberId: string): MemberOffsets {
  return live?.offsets.get(memberId) ?? NO_OFFSETS;
}

/** Stores the offsets that a heartbeat reports. A heartbeat may contain one of the two lists, both or none. */
export function putOffsets(
  live: LiveStreams,
  { memberId, taskOffsets, taskEndOffsets }: Request<'streamsGroupHeartbeat'>,
): Refusal | undefined {
  if (taskOffsets === null && taskEndOffsets === null) return undefined;
  const before = offsetsOf(live, memberId);
  const reached = taskOffsets === null ? before.reached : byTask(taskOffsets);
  if ('error' in reached) return reached;
  const ends = taskEndOffsets === null ? before.ends : byTask(taskEndOffsets);
  if ('error' in ends) return ends;
  live.offsets.set(memberId, { reached, ends });
  return undefined;
}

function byTask(offsets: Request<'streamsGroupHeartbeat'>['taskOffsets'] & {}): TaskOffsets | Refusal {
  const tasks = new Map<string, Map<number, bigint>>();
  for (const { subtopologyId, partition, offset } of offsets) {
    const numbers = getOrAdd(tasks, subtopologyId, () => new Map());
    if (numbers.has(partition)) {
      const message = `Task offsets contain a duplicate entry for subtopology ${subtopologyId} and partition ${partition}.`;
      return { error: ErrorCode.INVALID_REQUEST, message };
    }
    numbers.set(partition, offset);
  }
  return tasks;
}
