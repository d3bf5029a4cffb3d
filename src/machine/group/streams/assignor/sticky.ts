/**
 * The sticky assignor. An active task stays with its member or moves to a member that has a copy of
 * its state, as long as this member does not exceed its quota of an even distribution. Standby
 * tasks stay with their members in the same way. The remaining tasks go to the processes with the
 * least load.
 */
import { compareStrings } from '../../../../basics/compare-texts.ts';
import { appendToMultiMap } from '../../../../basics/map-entries.ts';
import { sortLikeJavaHashMap, javaStringHash } from '../../../../wire/java-hash.ts';
import type { TaskSet, TasksByRole } from '../tasks.ts';
import { Heap } from '../../../heap.ts';
import { MemberLoad, ProcessLoad, type StreamsTask } from './process-load.ts';

export interface StreamsAssignorMember {
  /**
   * The id of the application process in which the member runs. Members of one process share its
   * disk and fail together.
   */
  readonly processId: string;
  readonly active: TaskSet;
  readonly standby: TaskSet;
  /**
   * How much of a task's state the member has, by subtopology id and task number: the sum of the
   * offsets that it has reached in the task's changelogs.
   */
  readonly offsets: ReadonlyMap<string, ReadonlyMap<number, bigint>>;
}

export interface AssignorStreamsGroup {
  readonly members: ReadonlyMap<string, StreamsAssignorMember>;
  /** Subtopologies by id, sorted, with their numbers of tasks. */
  readonly subtopologies: ReadonlyMap<
    string,
    { readonly taskCount: number; readonly isStateful: boolean }
  >;
  /** Number of standby copies of each stateful task. */
  readonly standbyReplicas: number;
}

export type AssignedTasks = Pick<TasksByRole, 'active' | 'standby'>;

/**
 * Limits the number of tasks per member. Once a member has reached the limit, the other members
 * share the remaining tasks equally.
 */
class TaskQuota {
  #remainingTaskCount: number;
  #remainingMemberCount: number;
  maxTasksPerMember: number;

  constructor(taskCount: number, memberCount: number) {
    this.#remainingTaskCount = taskCount;
    this.#remainingMemberCount = memberCount;
    this.maxTasksPerMember = Math.ceil(taskCount / memberCount);
  }

  /** Called after a member has got a task. `taskCount` is the member's new number of tasks. */
  onTaskAssigned(taskCount: number): void {
    if (taskCount !== this.maxTasksPerMember) return;

    this.#remainingMemberCount--;
    this.#remainingTaskCount -= taskCount;
    this.maxTasksPerMember =
      this.#remainingMemberCount === 0
        ? 0
        : Math.ceil(this.#remainingTaskCount / this.#remainingMemberCount);
  }
}

interface PreviousAssignment {
  readonly members: readonly MemberLoad[];
  /**
   * In the iteration order of Apache Kafka's hash table, which decides between processes with equal
   * load.
   */
  readonly processes: readonly ProcessLoad[];
  /** The member that had the active task, by task key. */
  readonly activeOwnerByTaskKey: ReadonlyMap<string, MemberLoad>;
  /** The members that have a copy of the task's state, by task key. The best copy comes first. */
  readonly stateHoldersByTaskKey: ReadonlyMap<string, readonly MemberLoad[]>;
}

/** Returns the tasks of every member. */
export function assignTasksSticky(group: AssignorStreamsGroup): ReadonlyMap<string, AssignedTasks> {
  const { subtopologies, standbyReplicas } = group;
  const previousAssignment = buildPreviousAssignment(group);

  const activeTasks: StreamsTask[] = [];
  const statefulTasks: StreamsTask[] = [];
  for (const [subtopologyId, { taskCount, isStateful }] of subtopologies) {
    for (let taskNumber = 0; taskNumber < taskCount; taskNumber++) {
      const task = { key: buildTaskKey(subtopologyId, taskNumber), subtopologyId, taskNumber };
      activeTasks.push(task);
      if (isStateful) statefulTasks.push(task);
    }
  }

  const memberCount = previousAssignment.members.length;
  const totalTaskCount = activeTasks.length + statefulTasks.length * standbyReplicas;
  const totalQuota = new TaskQuota(totalTaskCount, memberCount);
  const activeQuota = new TaskQuota(activeTasks.length, memberCount);

  assignActiveTasks(activeTasks, previousAssignment, activeQuota, totalQuota);
  if (standbyReplicas > 0) {
    assignStandbyTasks(statefulTasks, previousAssignment, standbyReplicas, totalQuota);
  }

  return new Map(
    previousAssignment.members.map((member): [string, AssignedTasks] => [
      member.memberId,
      {
        active: groupBySubtopology(member.activeTasks),
        standby: groupBySubtopology(member.standbyTasks),
      },
    ]),
  );
}

const buildTaskKey = (subtopologyId: string, taskNumber: number): string =>
  `${taskNumber} ${subtopologyId}`;

function groupBySubtopology(tasks: readonly StreamsTask[]): TaskSet {
  const taskSet = new Map<string, Set<number>>();
  for (const { subtopologyId: id, taskNumber } of tasks) {
    taskSet.getOrInsertComputed(id, () => new Set()).add(taskNumber);
  }
  return taskSet;
}

function buildPreviousAssignment({ members }: AssignorStreamsGroup): PreviousAssignment {
  const orderedMembers = sortLikeJavaHashMap([...members], ([memberId]) => memberId);
  const processes = new Map<string, ProcessLoad>();
  const activeOwnerByTaskKey = new Map<string, MemberLoad>();
  const stateCopiesByTaskKey = new Map<string, StateCopy[]>();

  const loads = orderedMembers.map(([memberId, memberSpec]) => {
    const processLoad = processes.getOrInsertComputed(
      memberSpec.processId,
      () => new ProcessLoad(),
    );
    const member = new MemberLoad(memberId, processLoad);
    processLoad.members.push(member);

    for (const [id, taskNumbers] of memberSpec.active) {
      for (const taskNumber of taskNumbers) {
        activeOwnerByTaskKey.set(buildTaskKey(id, taskNumber), member);
      }
    }
    for (const [key, copy] of listStateCopies(memberSpec, member)) {
      appendToMultiMap(stateCopiesByTaskKey, key, copy);
    }
    return member;
  });

  return {
    members: loads,
    processes: sortProcessesInJavaOrder(
      orderedMembers.map(([, { processId }]) => processId),
      processes,
    ),
    activeOwnerByTaskKey,
    stateHoldersByTaskKey: new Map(
      [...stateCopiesByTaskKey].map(([key, stateCopies]) => [
        key,
        stateCopies.sort(compareStateCopies).map(({ member }) => member),
      ]),
    ),
  };
}

/**
 * The processes in the iteration order of a Java HashMap that `computeIfAbsent` has filled. Such a
 * map grows one entry later than with `put`, and the latest entry of a bucket comes first.
 */
function sortProcessesInJavaOrder(
  memberProcessIds: readonly string[],
  processes: ReadonlyMap<string, ProcessLoad>,
): readonly ProcessLoad[] {
  let tableSize = 1;
  while (tableSize < memberProcessIds.length) tableSize *= 2;

  const seenProcessIds = new Set<string>();
  for (const processId of memberProcessIds) {
    if (seenProcessIds.size > Math.floor(tableSize * 0.75)) tableSize *= 2;
    seenProcessIds.add(processId);
  }

  const computeBucket = (processId: string): number => {
    const hash = javaStringHash(processId);
    return (hash ^ (hash >>> 16)) & (tableSize - 1);
  };

  const reversedProcesses = [...processes].reverse();
  return reversedProcesses
    .sort(([a], [b]) => computeBucket(a) - computeBucket(b))
    .map(([, processLoad]) => processLoad);
}

interface StateCopy {
  readonly member: MemberLoad;
  readonly isStandby: boolean;
  readonly offset: bigint;
}

function* listStateCopies(
  { standby, offsets }: StreamsAssignorMember,
  member: MemberLoad,
): Iterable<[string, StateCopy]> {
  for (const [id, taskNumbers] of standby) {
    for (const taskNumber of taskNumbers) {
      yield [
        buildTaskKey(id, taskNumber),
        { member, isStandby: true, offset: offsets.get(id)?.get(taskNumber) ?? 0n },
      ];
    }
  }

  for (const [id, offsetByTask] of offsets) {
    for (const [taskNumber, offset] of offsetByTask) {
      if (standby.get(id)?.has(taskNumber) !== true) {
        yield [buildTaskKey(id, taskNumber), { member, isStandby: false, offset }];
      }
    }
  }
}

function compareStateCopies(a: StateCopy, b: StateCopy): number {
  if (a.isStandby !== b.isStandby) return a.isStandby ? -1 : 1;
  if (a.offset === b.offset) return 0;
  return a.offset > b.offset ? -1 : 1;
}

function assignActiveTasks(
  tasks: readonly StreamsTask[],
  previousAssignment: PreviousAssignment,
  activeQuota: TaskQuota,
  totalQuota: TaskQuota,
): void {
  const updateQuotas = (member: MemberLoad): void => {
    activeQuota.onTaskAssigned(member.taskCount);
    totalQuota.onTaskAssigned(member.taskCount);
  };

  /**
   * Gives each task to the member that `pickMember` returns, if that member is below its quota.
   * Returns the tasks that remain unassigned.
   */
  const tryAssignTasks = (
    candidateTasks: readonly StreamsTask[],
    pickMember: (task: StreamsTask) => MemberLoad | undefined,
  ): StreamsTask[] =>
    candidateTasks.filter((task) => {
      const member = pickMember(task);
      if (member === undefined || member.taskCount >= activeQuota.maxTasksPerMember) return true;

      member.processLoad.assignTask(member, task, 'active');
      updateQuotas(member);
      return false;
    });

  const tasksToMove = tryAssignTasks([...tasks].sort(compareByTaskNumber), ({ key }) =>
    previousAssignment.activeOwnerByTaskKey.get(key),
  );
  const unassignedTasks = tryAssignTasks(tasksToMove, ({ key }) =>
    findLeastLoadedMember(previousAssignment.stateHoldersByTaskKey.get(key) ?? []),
  );

  const queue = new Heap((a, b) => a.load < b.load, previousAssignment.processes);
  for (const task of unassignedTasks.sort(compareBySubtopology)) {
    const processLoad = queue.pop();
    if (processLoad === undefined) throw new Error('a group without members has no tasks');
    updateQuotas(processLoad.assignToLeastLoadedMember(task, 'active'));
    queue.add(processLoad);
  }
}

function assignStandbyTasks(
  tasks: readonly StreamsTask[],
  previousAssignment: PreviousAssignment,
  replicas: number,
  totalQuota: TaskQuota,
): void {
  const assignStandbyTask = (member: MemberLoad, task: StreamsTask): void => {
    member.processLoad.assignTask(member, task, 'standby');
    totalQuota.onTaskAssigned(member.taskCount);
  };

  const unassignedStandbys: { readonly task: StreamsTask; readonly missingReplicaCount: number }[] =
    [];
  for (const task of [...tasks].sort(compareByTaskNumber).reverse()) {
    let missingReplicaCount = replicas;
    for (; missingReplicaCount > 0; missingReplicaCount--) {
      const previousActiveOwner = previousAssignment.activeOwnerByTaskKey.get(task.key);
      const canPreviousOwnerTakeTask =
        previousActiveOwner !== undefined &&
        !previousActiveOwner.processLoad.hasTask(task) &&
        previousActiveOwner.taskCount < totalQuota.maxTasksPerMember;
      if (canPreviousOwnerTakeTask) {
        assignStandbyTask(previousActiveOwner, task);
        continue;
      }

      const stateHolders = previousAssignment.stateHoldersByTaskKey.get(task.key) ?? [];
      const eligibleHolders = stateHolders.filter(({ processLoad }) => !processLoad.hasTask(task));
      const stateHolder = findLeastLoadedMember(eligibleHolders);
      if (stateHolder === undefined || stateHolder.taskCount >= totalQuota.maxTasksPerMember) break;
      assignStandbyTask(stateHolder, task);
    }
    if (missingReplicaCount > 0) unassignedStandbys.push({ task, missingReplicaCount });
  }

  const queue = new Heap((a, b) => a.load < b.load, previousAssignment.processes);
  unassignedStandbys.sort((a, b) => compareBySubtopology(b.task, a.task));
  for (const { task, missingReplicaCount } of unassignedStandbys) {
    for (let i = 0; i < missingReplicaCount; i++) {
      const member = assignToProcessWithoutTask(queue, task);
      // Every process has the task already, so the remaining standby copies are left out.
      if (member === undefined) break;
      totalQuota.onTaskAssigned(member.taskCount);
    }
  }
}

/**
 * Gives the task to the process with the least load among the processes that do not have the task.
 */
function assignToProcessWithoutTask(
  queue: Heap<ProcessLoad>,
  task: StreamsTask,
): MemberLoad | undefined {
  const visitedProcesses: ProcessLoad[] = [];
  let member: MemberLoad | undefined;
  for (let processLoad = queue.pop(); processLoad !== undefined; processLoad = queue.pop()) {
    visitedProcesses.push(processLoad);
    if (processLoad.hasTask(task)) continue;
    member = processLoad.assignToLeastLoadedMember(task, 'standby');
    break;
  }

  for (const processLoad of visitedProcesses.reverse()) queue.add(processLoad);
  return member;
}

/**
 * Picks a member with little load. Going through the list, a member replaces the choice so far only
 * if it has fewer tasks and its process has less load.
 */
function findLeastLoadedMember(members: readonly MemberLoad[]): MemberLoad | undefined {
  let [leastLoadedMember] = members;
  for (const member of members) {
    const hasLessLoad =
      leastLoadedMember !== undefined &&
      member.processLoad.load < leastLoadedMember.processLoad.load &&
      member.taskCount < leastLoadedMember.taskCount;
    if (hasLessLoad) leastLoadedMember = member;
  }
  return leastLoadedMember;
}

const compareByTaskNumber = (a: StreamsTask, b: StreamsTask): number =>
  a.taskNumber - b.taskNumber || compareStrings(a.subtopologyId, b.subtopologyId);

const compareBySubtopology = (a: StreamsTask, b: StreamsTask): number =>
  compareStrings(a.subtopologyId, b.subtopologyId) || a.taskNumber - b.taskNumber;
