/** The target assignment of a streams group, computed at most once per assignment interval. */
import { isDeepStrictEqual } from 'node:util';
import { sortLikeJavaHashMap } from '../../../wire/java-hash.ts';
import { mayAssign, staticMember } from '../epoch-group.ts';
import { assignmentEpochRecord } from '../epochs/records.ts';
import { hasDeadline } from '../turn.ts';
import { type AssignedTasks, type AssignorMember, sticky } from './assignor/sticky.ts';
import type { ConfiguredTopology } from './configured-topology.ts';
import { liveStreams, offsetsOf } from './live-streams.ts';
import type { StreamsMember } from './member.ts';
import { targetRecord } from './records.ts';
import type { StreamsTurn } from './settings.ts';
import { type MemberStatus, Status } from './status.ts';
import type { StreamsGroup } from './streams-group.ts';
import { NO_TASKS, type Tasks } from './tasks.ts';

export interface Target {
  readonly epoch: number;
  readonly tasks: Tasks;
  /** Why a newer assignment has to wait. */
  readonly delay?: MemberStatus;
}

const delayed = (because: string): MemberStatus => ({
  statusCode: Status.ASSIGNMENT_DELAYED,
  statusDetail: `Assignment delayed due to the configured ${because}.`,
});

/** The target assignment of `after`. `epoch` is the group epoch once the records of this step are applied. */
export function currentTarget(
  turn: StreamsTurn,
  group: StreamsGroup,
  epoch: number,
  after: StreamsMember,
  configured: ConfiguredTopology,
): Target {
  const { groupId, assignmentEpoch } = group;
  if (hasDeadline(turn, 'firstAssignment', groupId)) {
    return { epoch: assignmentEpoch, tasks: NO_TASKS, delay: delayed('initial rebalance delay') };
  }
  const replaced = staticMember(group, after.instanceId) ?? after;
  const last = { epoch: assignmentEpoch, tasks: group.targets.get(replaced.memberId) ?? NO_TASKS };
  if (assignmentEpoch >= epoch) return last;
  if (!mayAssign(group, turn.now, turn.streams.settingsOf(groupId))) return { ...last, delay: delayed('assignment interval') };
  const members = new Map(group.members);
  const targets = new Map(group.targets);
  members.set(after.memberId, after);
  if (replaced.memberId !== after.memberId) {
    members.delete(replaced.memberId);
    targets.delete(replaced.memberId);
    targets.set(after.memberId, last.tasks);
  }
  const assigned = assign(turn, groupId, epoch, members, targets, configured);
  return { epoch, tasks: assigned.get(after.memberId) ?? NO_TASKS };
}

/** Computes the first assignment after the initial delay, in which more members may have joined. */
export function assignFirst(turn: StreamsTurn, group: StreamsGroup): void {
  const { groupId, epoch, members, targets } = group;
  const configured = liveStreams(turn.volatile).get(groupId)?.configured;
  if (members.size === 0 || epoch <= group.assignmentEpoch || configured === undefined) return;
  if (!mayAssign(group, turn.now, turn.streams.settingsOf(groupId))) return;
  assign(turn, groupId, epoch, members, targets, configured);
}

function assign(
  turn: StreamsTurn,
  groupId: string,
  epoch: number,
  members: ReadonlyMap<string, StreamsMember>,
  targets: ReadonlyMap<string, Tasks>,
  configured: ConfiguredTopology,
): ReadonlyMap<string, Tasks> {
  const assigned = tasksOf(turn, groupId, members, configured);
  const next = new Map<string, Tasks>();
  for (const memberId of sortLikeJavaHashMap([...members.keys()], (id) => id)) {
    const tasks: Tasks = { ...NO_TASKS, ...assigned.get(memberId) };
    const before = targets.get(memberId);
    next.set(memberId, tasks);
    if (before === undefined || !isDeepStrictEqual(before, tasks)) turn.records.push(targetRecord(groupId, memberId, tasks));
  }
  turn.records.push(assignmentEpochRecord('streams', groupId, epoch, turn.now.timeMs));
  return next;
}

function tasksOf(
  { streams, volatile }: StreamsTurn,
  groupId: string,
  members: ReadonlyMap<string, StreamsMember>,
  { subtopologies, problem }: ConfiguredTopology,
): ReadonlyMap<string, AssignedTasks> {
  if (subtopologies === undefined || problem !== undefined) return new Map();
  const live = liveStreams(volatile).get(groupId);
  const specs = new Map<string, AssignorMember>();
  for (const [memberId, { processId, assigned }] of members) {
    const active = new Map([...assigned.active].map(([id, numbers]) => [id, new Set(numbers.keys())]));
    const { reached: offsets } = offsetsOf(live, memberId);
    specs.set(memberId, { processId, active, standby: assigned.standby, offsets });
  }
  return sticky({
    members: specs,
    subtopologies: new Map(
      [...subtopologies].map(([id, { tasks, stateChangelogTopics }]) => [
        id,
        { tasks, isStateful: stateChangelogTopics.length > 0 },
      ]),
    ),
    standbyReplicas: streams.settingsOf(groupId).standbyReplicas,
  });
}
