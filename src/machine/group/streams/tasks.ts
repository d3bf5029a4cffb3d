/**
 * The tasks of a topology. Task N of a subtopology reads partition N of each of its source topics.
 * A member runs active tasks. It also keeps copies of the state of other tasks: as standby tasks,
 * or as warm-up tasks until it can take over the active task.
 */
import type { Assignment } from '../assignor/assignor.ts';
import type { OwnedPartitionEpochs } from '../epochs/owned.ts';

/** Task numbers by subtopology id. */
export type TaskSet = Assignment;

export interface TasksByRole {
  readonly active: TaskSet;
  readonly standby: TaskSet;
  readonly warmup: TaskSet;
}

/** The tasks that a member owns, with the epoch at which it got each active task. */
export interface OwnedTasks {
  readonly active: OwnedPartitionEpochs;
  readonly standby: TaskSet;
  readonly warmup: TaskSet;
}

const EMPTY_TASK_SET: TaskSet = new Map();

export const NO_TASKS: TasksByRole = {
  active: EMPTY_TASK_SET,
  standby: EMPTY_TASK_SET,
  warmup: EMPTY_TASK_SET,
};

export const NO_OWNED_TASKS: OwnedTasks = {
  active: new Map(),
  standby: EMPTY_TASK_SET,
  warmup: EMPTY_TASK_SET,
};

export function mergeTasks(first: OwnedTasks, second: OwnedTasks): TasksByRole {
  const mergeRole = (role: keyof OwnedTasks): TaskSet => {
    const merged = new Map<string, ReadonlySet<number>>();
    for (const [subtopologyId, tasks] of [...first[role], ...second[role]]) {
      merged.set(subtopologyId, new Set([...(merged.get(subtopologyId) ?? []), ...tasks.keys()]));
    }
    return merged;
  };

  return {
    active: mergeRole('active'),
    standby: mergeRole('standby'),
    warmup: mergeRole('warmup'),
  };
}

export function hasNoTasks({ active, standby, warmup }: OwnedTasks | TasksByRole): boolean {
  return active.size + standby.size + warmup.size === 0;
}

/** Tasks in the form that requests, responses and records use. */
export interface TaskIds {
  readonly subtopologyId: string;
  readonly partitions: number[];
}

/** The tasks, sorted by subtopology id and task number. */
export function toSortedTaskIds(
  tasks: ReadonlyMap<string, { keys(): Iterable<number> }>,
): TaskIds[] {
  return [...tasks.keys()].sort().map((subtopologyId) => ({
    subtopologyId,
    partitions: [...(tasks.get(subtopologyId)?.keys() ?? [])].sort((a, b) => a - b),
  }));
}

export function toTaskIdLists({ active, standby, warmup }: TasksByRole | OwnedTasks) {
  return {
    activeTasks: toSortedTaskIds(active),
    standbyTasks: toSortedTaskIds(standby),
    warmupTasks: toSortedTaskIds(warmup),
  };
}

export function fromTaskIdLists({
  activeTasks,
  standbyTasks,
  warmupTasks,
}: Readonly<Record<keyof ReturnType<typeof toTaskIdLists>, readonly TaskIds[]>>): TasksByRole {
  return {
    active: toTaskSet(activeTasks),
    standby: toTaskSet(standbyTasks),
    warmup: toTaskSet(warmupTasks),
  };
}

export function toTaskSet(ids: readonly TaskIds[]): TaskSet {
  return ids.length === 0
    ? EMPTY_TASK_SET
    : new Map(ids.map(({ subtopologyId, partitions }) => [subtopologyId, new Set(partitions)]));
}

type ReportedTasks = {
  readonly [kind in 'activeTasks' | 'standbyTasks' | 'warmupTasks']: readonly TaskIds[] | null;
};

/** Whether the member lists its tasks, and all of them are assigned to it. */
export function ownsOnlyAssignedTasks(
  { activeTasks, standbyTasks, warmupTasks }: ReportedTasks,
  assignedTasks: OwnedTasks,
): boolean {
  const { active, standby, warmup } = assignedTasks;
  return (
    areAllAssigned(activeTasks, active) &&
    areAllAssigned(standbyTasks, standby) &&
    areAllAssigned(warmupTasks, warmup)
  );
}

function areAllAssigned(
  reportedTasks: readonly TaskIds[] | null,
  assignedTasks: ReadonlyMap<string, { has(taskNumber: number): boolean }>,
): boolean {
  if (reportedTasks === null) return false;

  return reportedTasks.every(({ subtopologyId, partitions }) => {
    const assignedTaskNumbers = assignedTasks.get(subtopologyId);
    return (
      assignedTaskNumbers !== undefined &&
      partitions.every((taskNumber) => assignedTaskNumbers.has(taskNumber))
    );
  });
}
