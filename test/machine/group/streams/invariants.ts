/** Checks the invariants of the streams groups' SPEC.md. Tests call this after every step. */
import type { GroupMachine } from '../../../../src/machine/group/group-machine.ts';
import { MemberState } from '../../../../src/machine/group/epoch-group.ts';
import type { StreamsMember } from '../../../../src/machine/group/streams/member.ts';
import type { StreamsGroup } from '../../../../src/machine/group/streams/streams-group.ts';
import { hasNoTasks } from '../../../../src/machine/group/streams/tasks.ts';
import { buildDeadlineKey } from '../../../../src/machine/group/step-context.ts';
import { LEAVE_GROUP_STATIC_MEMBER_EPOCH } from '../../../../src/wire/special-values.ts';

type Say = (number: number, what: string) => void;

/** One sentence per violated invariant, starting with its number. All records must be applied. */
export function streamsViolations(machine: GroupMachine): string[] {
  const broken: string[] = [];
  for (const group of machine.durable.groups.values()) {
    if (group.type !== 'streams') continue;
    const say: Say = (number, what) => broken.push(`S${number} group ${group.groupId}: ${what}`);
    checkOwners(group, say);
    checkTargets(group, say);
    checkEpochs(group, say);
    checkMembers(machine, group, say);
  }
  return broken;
}

type Numbers = ReadonlyMap<string, { keys(): Iterable<number> }>;

function* tasksIn(...sets: readonly Numbers[]): Iterable<string> {
  for (const set of sets) for (const [id, numbers] of set) for (const number of numbers.keys()) yield `${id}_${number}`;
}

/** Finds things that have two owners. */
class Unique {
  readonly #owners = new Map<string, string>();

  claim(what: string, by: string): string | undefined {
    const other = this.#owners.get(what);
    this.#owners.set(what, by);
    return other;
  }
}

function checkOwners(group: StreamsGroup, say: Say): void {
  const active = new Unique();
  const copies = new Unique();
  for (const { memberId, processId, assignedTasks, tasksPendingRevocation } of group.members.values()) {
    for (const task of tasksIn(assignedTasks.active, tasksPendingRevocation.active)) {
      const other = active.claim(task, memberId);
      if (other !== undefined) say(1, `${task} belongs to ${other} and ${memberId}`);
    }
    // `revoking` is not checked here: a member may have to revoke an active task, but keep a copy of its state.
    const roles = [assignedTasks.active, assignedTasks.standby, assignedTasks.warmup];
    for (const task of tasksIn(...roles)) {
      const other = copies.claim(`${processId} ${task}`, memberId);
      if (other !== undefined) say(2, `${task} is at ${other} and ${memberId} of the same process`);
    }
  }
}

function checkTargets(group: StreamsGroup, say: Say): void {
  const active = new Unique();
  for (const [memberId, target] of group.targetAssignments) {
    if (!group.members.has(memberId)) say(3, `${memberId} has a target and is no member`);
    for (const task of tasksIn(target.active)) {
      const other = active.claim(task, memberId);
      if (other !== undefined) say(3, `${task} is to go to ${other} and ${memberId}`);
    }
  }
}

function checkEpochs({ epoch, assignmentEpoch, members }: StreamsGroup, say: Say): void {
  if (assignmentEpoch > epoch) say(4, `assignment epoch ${assignmentEpoch} is above ${epoch}`);
  for (const member of members.values()) {
    if (member.epoch > assignmentEpoch) say(4, `${member.memberId} is at ${member.epoch}, the assignment at ${assignmentEpoch}`);
  }
}

function checkMembers(machine: GroupMachine, { groupId, members, staticMembers }: StreamsGroup, say: Say): void {
  const { alarms } = machine.volatile;
  const instances = new Map<string, string>();
  for (const member of members.values()) {
    const { memberId, instanceId } = member;
    checkState(member, say);
    if (instanceId !== null) instances.set(instanceId, memberId);
    if (alarms.getDeadlineMs(buildDeadlineKey('session', groupId, memberId)) === undefined) say(6, `${memberId} has no session`);
    const givesUp = member.state === MemberState.UNREVOKED && member.epoch !== LEAVE_GROUP_STATIC_MEMBER_EPOCH;
    if (givesUp && alarms.getDeadlineMs(buildDeadlineKey('revocation', groupId, memberId)) === undefined)
      say(6, `${memberId} may take its time`);
  }
  const known = [...staticMembers].map(([instanceId, memberId]) => `${instanceId} ${memberId}`).sort();
  const found = [...instances].map(([instanceId, memberId]) => `${instanceId} ${memberId}`).sort();
  if (known.join() !== found.join()) say(7, `instances ${known.join()} are known, and members have ${found.join()}`);
}

function checkState({ memberId, epoch, state, tasksPendingRevocation }: StreamsMember, say: Say): void {
  const hasToGiveUp = !hasNoTasks(tasksPendingRevocation);
  if (state !== MemberState.UNREVOKED && hasToGiveUp) say(5, `${memberId} has to give up tasks in state ${state}`);
  if (state === MemberState.UNREVOKED && !hasToGiveUp && epoch !== LEAVE_GROUP_STATIC_MEMBER_EPOCH)
    say(5, `${memberId} has nothing to give up`);
}
