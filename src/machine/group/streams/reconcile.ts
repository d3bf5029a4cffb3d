/**
 * Moves a member from its current assignment towards its target assignment. The member first
 * revokes the tasks that it may not keep. It gets an active task only when no other member has it
 * as active, and it gets a task in any role only when no other member of its process has that task.
 * If only the role of a task changes, the member keeps the task's state.
 */
import { isDeepStrictEqual } from 'node:util';
import { ErrorCode } from '../../../wire/generated/errors.ts';
import { MemberState, isReconciled } from '../epoch-group.ts';
import { recordReconciledMember } from '../epochs/deadlines.ts';
import { type GroupRequestError, isGroupRequestError } from '../refusal.ts';
import type { GroupStepContext } from '../step-context.ts';
import type { StreamsMember } from './member.ts';
import { buildCurrentAssignmentRecord } from './records.ts';
import type { StreamsGroup } from './streams-group.ts';
import type { StreamsTargetAssignment } from './target.ts';
import { NO_OWNED_TASKS, type OwnedTasks, type TasksByRole, hasNoTasks } from './tasks.ts';

interface ReconciliationInput {
  readonly target: StreamsTargetAssignment;
  /** The tasks that the member says it owns; null if the request does not list them. */
  readonly reportedTasks: TasksByRole | null;
  readonly members: readonly StreamsMember[];
}

export function reconcileStreamsMember(
  context: GroupStepContext,
  group: StreamsGroup,
  member: StreamsMember,
  target: StreamsTargetAssignment,
  reportedTasks: TasksByRole | null,
): StreamsMember | GroupRequestError {
  if (isReconciled(member, target.epoch)) return member;

  const reconciledMember = computeNextStreamsMemberState(member, {
    target,
    reportedTasks,
    members: [...group.members.values()],
  });
  if (isGroupRequestError(reconciledMember) || isDeepStrictEqual(member, reconciledMember)) {
    return reconciledMember;
  }

  return recordReconciledMember(
    context,
    group.groupId,
    member,
    reconciledMember,
    buildCurrentAssignmentRecord(group.groupId, reconciledMember),
  );
}

export function computeNextStreamsMemberState(
  member: StreamsMember,
  input: ReconciliationInput,
): StreamsMember | GroupRequestError {
  switch (member.state) {
    case MemberState.STABLE:
      return member.epoch === input.target.epoch
        ? member
        : computeNextAssignment(member, member.epoch, input);
    case MemberState.UNREVOKED:
      return mayOwnAnyTask(input.reportedTasks, member.tasksPendingRevocation)
        ? member
        : computeNextAssignment(member, member.epoch + 1, input);
    case MemberState.UNRELEASED:
      return computeNextAssignment(member, member.epoch, input);
    case MemberState.UNKNOWN:
      // The stored state is one that this code does not know, so the member may still run any task.
      // Fence it unless it reports no tasks, or a task could get two owners.
      if (input.reportedTasks !== null && hasNoTasks(input.reportedTasks)) {
        return computeNextAssignment(member, input.target.epoch, input);
      }
      return {
        error: ErrorCode.FENCED_MEMBER_EPOCH,
        message:
          'The streams group member is in a unknown state. The member must abandon all its tasks and rejoin.',
      };
  }
}

const ROLES = ['active', 'standby', 'warmup'] as const;
type Role = (typeof ROLES)[number];

/**
 * Whether the member may still own any of these tasks. If the request omits the owned tasks (null),
 * it may still own all of them.
 */
function mayOwnAnyTask(reportedTasks: TasksByRole | null, tasks: OwnedTasks): boolean {
  if (reportedTasks === null) return true;

  return ROLES.some((role) => {
    for (const [subtopologyId, taskNumbers] of reportedTasks[role]) {
      const ownedTaskNumbers = tasks[role].get(subtopologyId);
      if (ownedTaskNumbers === undefined) continue;
      for (const taskNumber of taskNumbers) {
        if (ownedTaskNumbers.has(taskNumber)) return true;
      }
    }
    return false;
  });
}

function hasTask(tasks: OwnedTasks[Role], subtopologyId: string, taskNumber: number): boolean {
  return tasks.get(subtopologyId)?.has(taskNumber) === true;
}

/**
 * Whether the member may get the task in this role. For the active role, no member of the group may
 * have the task as active. For the other roles, no member of the same process may have it in that
 * role. A process has only one state directory per task, so the task must not have another role in
 * the process either, unless the member itself changes the role. An active task cannot change
 * directly into a warm-up task.
 */
function canTakeTask(
  member: StreamsMember,
  { members }: ReconciliationInput,
  role: Role,
  subtopologyId: string,
  taskNumber: number,
): boolean {
  const isOwnedInRole = (ownedRole: Role, isGroupWide = false): boolean =>
    members.some(({ assignedTasks, tasksPendingRevocation, processId }) => {
      if (!isGroupWide && processId !== member.processId) return false;
      return (
        hasTask(assignedTasks[ownedRole], subtopologyId, taskNumber) ||
        hasTask(tasksPendingRevocation[ownedRole], subtopologyId, taskNumber)
      );
    });

  return ROLES.every((ownedRole) => {
    if (ownedRole === role) return !isOwnedInRole(ownedRole, ownedRole === 'active');
    const changesRole =
      hasTask(member.assignedTasks[ownedRole], subtopologyId, taskNumber) &&
      !(role === 'warmup' && ownedRole === 'active');
    return changesRole || !isOwnedInRole(ownedRole);
  });
}

const createEmptyTasks = () => ({
  active: new Map<string, Map<number, number>>(),
  standby: new Map<string, Set<number>>(),
  warmup: new Map<string, Set<number>>(),
});

function addTask(
  tasks: ReturnType<typeof createEmptyTasks>,
  { role, subtopologyId, taskNumber }: TaskWithRole,
  epoch: number,
): void {
  if (role === 'active') {
    const epochByTaskNumber = tasks.active.get(subtopologyId) ?? new Map<number, number>();
    epochByTaskNumber.set(taskNumber, epoch);
    tasks.active.set(subtopologyId, epochByTaskNumber);
  } else {
    const taskNumbers = tasks[role].get(subtopologyId) ?? new Set<number>();
    taskNumbers.add(taskNumber);
    tasks[role].set(subtopologyId, taskNumbers);
  }
}

interface TaskWithRole {
  readonly role: Role;
  readonly subtopologyId: string;
  readonly taskNumber: number;
}

function computeNextAssignment(
  member: StreamsMember,
  epoch: number,
  input: ReconciliationInput,
): StreamsMember {
  const { assignedTasks: currentTasks } = member;
  const { tasks: target, epoch: targetEpoch } = input.target;
  const nextTasks = createEmptyTasks();
  const tasksPendingRevocation = createEmptyTasks();
  /** Standby and warm-up tasks that will become active. */
  const promotedTasks: TaskWithRole[] = [];

  for (const [subtopologyId, taskNumbers] of currentTasks.active) {
    for (const [taskNumber, assignmentEpoch] of taskNumbers) {
      const staysActive = hasTask(target.active, subtopologyId, taskNumber);
      const destination = staysActive ? nextTasks : tasksPendingRevocation;
      addTask(destination, { role: 'active', subtopologyId, taskNumber }, assignmentEpoch);
    }
  }

  for (const [role, otherRole] of REPLICA_ROLE_PAIRS) {
    for (const [subtopologyId, taskNumbers] of currentTasks[role]) {
      for (const taskNumber of taskNumbers) {
        const task = { role, subtopologyId, taskNumber };
        if (hasTask(target[role], subtopologyId, taskNumber)) {
          addTask(nextTasks, task, targetEpoch);
        } else if (hasTask(target.active, subtopologyId, taskNumber)) {
          promotedTasks.push(task);
        } else {
          const changesRole =
            hasTask(target[otherRole], subtopologyId, taskNumber) &&
            canTakeTask(member, input, otherRole, subtopologyId, taskNumber);
          if (!changesRole) addTask(tasksPendingRevocation, task, targetEpoch);
        }
      }
    }
  }

  let hasUnreleasedTasks = false;
  const newTasks: TaskWithRole[] = [];
  for (const role of ROLES) {
    for (const [subtopologyId, taskNumbers] of target[role]) {
      for (const taskNumber of taskNumbers) {
        if (hasTask(currentTasks[role], subtopologyId, taskNumber)) continue;

        const hasState = STATE_SOURCE_ROLES[role].some((sourceRole) =>
          hasTask(currentTasks[sourceRole], subtopologyId, taskNumber),
        );
        if (!canTakeTask(member, input, role, subtopologyId, taskNumber)) hasUnreleasedTasks = true;
        else if (hasState) addTask(nextTasks, { role, subtopologyId, taskNumber }, targetEpoch);
        else newTasks.push({ role, subtopologyId, taskNumber });
      }
    }
  }

  const hasToRevoke =
    !hasNoTasks(tasksPendingRevocation) &&
    mayOwnAnyTask(input.reportedTasks, tasksPendingRevocation);
  for (const task of promotedTasks) {
    const isGranted =
      !hasToRevoke && canTakeTask(member, input, 'active', task.subtopologyId, task.taskNumber);
    // Until it gets the active task, the member keeps its copy, so that the state stays current.
    if (!isGranted) addTask(nextTasks, task, targetEpoch);
  }

  if (hasToRevoke) {
    return {
      ...member,
      state: MemberState.UNREVOKED,
      epoch,
      previousEpoch: member.epoch,
      assignedTasks: nextTasks,
      tasksPendingRevocation,
    };
  }

  for (const task of newTasks) addTask(nextTasks, task, targetEpoch);
  return {
    ...member,
    state: hasUnreleasedTasks ? MemberState.UNRELEASED : MemberState.STABLE,
    epoch: targetEpoch,
    previousEpoch: member.epoch,
    assignedTasks: nextTasks,
    tasksPendingRevocation: NO_OWNED_TASKS,
  };
}

const REPLICA_ROLE_PAIRS = [
  ['standby', 'warmup'],
  ['warmup', 'standby'],
] as const;

/**
 * The roles in which a member already has the state that it needs for another role, so that it can
 * change the role at once.
 */
const STATE_SOURCE_ROLES: Readonly<Record<Role, readonly Role[]>> = {
  active: [],
  standby: ['active', 'warmup'],
  warmup: ['standby'],
};
