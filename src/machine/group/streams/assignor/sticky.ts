/**
 * The sticky assignor. An active task stays with its member or moves to a member that has a copy of its state, as long as this
 * member does not exceed its share. Standby tasks stay with their members in the same way. The remaining tasks go to the
 * processes with the least load.
 */
import { compareTexts } from '../../../../basics/compare-texts.ts';
import { appendTo, getOrAdd } from '../../../../basics/map-entries.ts';
import { sortLikeJavaHashMap, javaStringHash } from '../../../../wire/java-hash.ts';
import type { TaskSet, Tasks } from '../tasks.ts';
import { Heap } from '../../../heap.ts';
import { MemberLoad, ProcessLoad, type Task } from './process-load.ts';

export interface AssignorMember {
  /** Members of one process share its disk and fail together. */
  readonly processId: string;
  readonly active: TaskSet;
  readonly standby: TaskSet;
  /**
   * How much of a task's state the member has, by subtopology id and task number: the sum of the offsets that it has reached in
   * the task's changelogs.
   */
  readonly offsets: ReadonlyMap<string, ReadonlyMap<number, bigint>>;
}

export interface AssignorStreamsGroup {
  readonly members: ReadonlyMap<string, AssignorMember>;
  /** Subtopologies by id, sorted, with their numbers of tasks. */
  readonly subtopologies: ReadonlyMap<string, { readonly tasks: number; readonly isStateful: boolean }>;
  /** Number of standby copies of each stateful task. */
  readonly standbyReplicas: number;
}

export type AssignedTasks = Pick<Tasks, 'active' | 'standby'>;

/**
 * Limits the number of tasks per member. Once a member has reached the limit, the other members share the remaining tasks
 * equally.
 */
class Quota {
  #tasks: number;
  #members: number;
  most: number;

  constructor(tasks: number, members: number) {
    this.#tasks = tasks;
    this.#members = members;
    this.most = Math.ceil(tasks / members);
  }

  /** Called after a member has got a task. `tasks` is the member's new number of tasks. */
  reached(tasks: number): void {
    if (tasks !== this.most) return;
    this.#members--;
    this.#tasks -= tasks;
    this.most = this.#members === 0 ? 0 : Math.ceil(this.#tasks / this.#members);
  }
}

interface Before {
  readonly members: readonly MemberLoad[];
  /** In the iteration order of Apache Kafka's hash table, which decides between processes with equal load. */
  readonly processes: readonly ProcessLoad[];
  /** The member that had the active task, by task key. */
  readonly active: ReadonlyMap<string, MemberLoad>;
  /** The members that have a copy of the task's state, by task key. The best copy comes first. */
  readonly copies: ReadonlyMap<string, readonly MemberLoad[]>;
}

/** Returns the tasks of every member. */
export function sticky(group: AssignorStreamsGroup): ReadonlyMap<string, AssignedTasks> {
  const { subtopologies, standbyReplicas } = group;
  const before = beforeOf(group);
  const active: Task[] = [];
  const stateful: Task[] = [];
  for (const [subtopologyId, { tasks, isStateful }] of subtopologies) {
    for (let number = 0; number < tasks; number++) {
      const task = { key: keyOf(subtopologyId, number), subtopologyId, number };
      active.push(task);
      if (isStateful) stateful.push(task);
    }
  }
  const { length: members } = before.members;
  const all = new Quota(active.length + stateful.length * standbyReplicas, members);
  assignActive(active, before, new Quota(active.length, members), all);
  if (standbyReplicas > 0) assignStandby(stateful, before, standbyReplicas, all);
  return new Map(
    before.members.map((member): [string, AssignedTasks] => [
      member.memberId,
      { active: taskSetFrom(member.active), standby: taskSetFrom(member.standby) },
    ]),
  );
}

const keyOf = (subtopologyId: string, number: number): string => `${number} ${subtopologyId}`;

function taskSetFrom(tasks: readonly Task[]): TaskSet {
  const set = new Map<string, Set<number>>();
  for (const { subtopologyId: id, number } of tasks) getOrAdd(set, id, () => new Set()).add(number);
  return set;
}

function beforeOf({ members }: AssignorStreamsGroup): Before {
  const ordered = sortLikeJavaHashMap([...members], ([memberId]) => memberId);
  const processes = new Map<string, ProcessLoad>();
  const active = new Map<string, MemberLoad>();
  const copies = new Map<string, Copy[]>();
  const loads = ordered.map(([memberId, own]) => {
    const home = getOrAdd(processes, own.processId, () => new ProcessLoad());
    const member = new MemberLoad(memberId, home);
    home.members.push(member);
    for (const [id, numbers] of own.active) for (const number of numbers) active.set(keyOf(id, number), member);
    for (const [key, copy] of copiesOf(own, member)) appendTo(copies, key, copy);
    return member;
  });
  return {
    members: loads,
    processes: processesInOrder(
      ordered.map(([, { processId }]) => processId),
      processes,
    ),
    active,
    copies: new Map([...copies].map(([key, those]) => [key, those.sort(bestFirst).map(({ member }) => member)])),
  };
}

/**
 * The processes in the iteration order of a Java HashMap that `computeIfAbsent` has filled. Such a map grows one entry later than
 * with `put`, and the latest entry of a bucket comes first.
 */
function processesInOrder(ofMembers: readonly string[], processes: ReadonlyMap<string, ProcessLoad>): readonly ProcessLoad[] {
  let size = 1;
  while (size < ofMembers.length) size *= 2;
  const seen = new Set<string>();
  for (const processId of ofMembers) {
    if (seen.size > Math.floor(size * 0.75)) size *= 2;
    seen.add(processId);
  }
  const bucketOf = (processId: string): number => {
    const hash = javaStringHash(processId);
    return (hash ^ (hash >>> 16)) & (size - 1);
  };
  const latestFirst = [...processes].reverse();
  return latestFirst.sort(([a], [b]) => bucketOf(a) - bucketOf(b)).map(([, home]) => home);
}

interface Copy {
  readonly member: MemberLoad;
  readonly isStandby: boolean;
  readonly offset: bigint;
}

function* copiesOf({ standby, offsets }: AssignorMember, member: MemberLoad): Iterable<[string, Copy]> {
  for (const [id, numbers] of standby) {
    for (const number of numbers) {
      yield [keyOf(id, number), { member, isStandby: true, offset: offsets.get(id)?.get(number) ?? 0n }];
    }
  }
  for (const [id, own] of offsets) {
    for (const [number, offset] of own) {
      if (standby.get(id)?.has(number) !== true) yield [keyOf(id, number), { member, isStandby: false, offset }];
    }
  }
}

function bestFirst(a: Copy, b: Copy): number {
  if (a.isStandby !== b.isStandby) return a.isStandby ? -1 : 1;
  if (a.offset === b.offset) return 0;
  return a.offset > b.offset ? -1 : 1;
}

function assignActive(tasks: readonly Task[], before: Before, own: Quota, all: Quota): void {
  const counted = (member: MemberLoad): void => {
    own.reached(member.tasks);
    all.reached(member.tasks);
  };
  /** Returns the tasks that no member got. */
  const giveTo = (those: readonly Task[], wanted: (task: Task) => MemberLoad | undefined): Task[] =>
    those.filter((task) => {
      const member = wanted(task);
      if (member === undefined || member.tasks >= own.most) return true;
      member.home.give(member, task, true);
      counted(member);
      return false;
    });
  const moving = giveTo([...tasks].sort(byNumber), ({ key }) => before.active.get(key));
  const rest = giveTo(moving, ({ key }) => leastLoaded(before.copies.get(key) ?? []));
  const queue = new Heap((a, b) => a.load < b.load, before.processes);
  for (const task of rest.sort(bySubtopology)) {
    const home = queue.take();
    if (home === undefined) throw new Error('a group without members has no tasks');
    counted(home.giveToLeastLoaded(task, true));
    queue.add(home);
  }
}

function assignStandby(tasks: readonly Task[], before: Before, replicas: number, all: Quota): void {
  const give = (member: MemberLoad, task: Task): void => {
    member.home.give(member, task, false);
    all.reached(member.tasks);
  };
  const left: { readonly task: Task; readonly replicas: number }[] = [];
  for (const task of [...tasks].sort(byNumber).reverse()) {
    let missing = replicas;
    for (; missing > 0; missing--) {
      const ran = before.active.get(task.key);
      if (ran !== undefined && !ran.home.has(task) && ran.tasks < all.most) give(ran, task);
      else {
        const kept = leastLoaded((before.copies.get(task.key) ?? []).filter(({ home }) => !home.has(task)));
        if (kept === undefined || kept.tasks >= all.most) break;
        give(kept, task);
      }
    }
    if (missing > 0) left.push({ task, replicas: missing });
  }
  const queue = new Heap((a, b) => a.load < b.load, before.processes);
  for (const { task, replicas: missing } of left.sort((a, b) => bySubtopology(b.task, a.task))) {
    for (let i = 0; i < missing; i++) {
      const member = giveToAnotherProcess(queue, task);
      // There are fewer processes than copies.
      if (member === undefined) break;
      all.reached(member.tasks);
    }
  }
}

/** Gives the task to the process with the least load among the processes that do not have the task. */
function giveToAnotherProcess(queue: Heap<ProcessLoad>, task: Task): MemberLoad | undefined {
  const passed: ProcessLoad[] = [];
  let member: MemberLoad | undefined;
  for (let home = queue.take(); home !== undefined; home = queue.take()) {
    passed.push(home);
    if (home.has(task)) continue;
    member = home.giveToLeastLoaded(task, false);
    break;
  }
  for (const home of passed.reverse()) queue.add(home);
  return member;
}

/** The first member, unless another member has fewer tasks and runs in a process with less load. */
function leastLoaded(members: readonly MemberLoad[]): MemberLoad | undefined {
  let [least] = members;
  for (const member of members) {
    if (least !== undefined && member.home.load < least.home.load && member.tasks < least.tasks) least = member;
  }
  return least;
}

const byNumber = (a: Task, b: Task): number => a.number - b.number || compareTexts(a.subtopologyId, b.subtopologyId);
const bySubtopology = (a: Task, b: Task): number => compareTexts(a.subtopologyId, b.subtopologyId) || a.number - b.number;
