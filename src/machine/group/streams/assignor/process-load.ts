/**
 * The load of a streams application's processes and members during an assignment: the tasks that
 * each of them has got so far.
 */
import { sortLikeJavaHashMap } from '../../../../wire/java-hash.ts';
import { Heap } from '../../../heap.ts';

/** Task `taskNumber` of a subtopology. */
export interface StreamsTask {
  readonly key: string;
  readonly subtopologyId: string;
  readonly taskNumber: number;
}

type TaskRole = 'active' | 'standby';

export class MemberLoad {
  readonly memberId: string;
  readonly processLoad: ProcessLoad;
  readonly activeTasks: StreamsTask[] = [];
  readonly standbyTasks: StreamsTask[] = [];

  constructor(memberId: string, processLoad: ProcessLoad) {
    this.memberId = memberId;
    this.processLoad = processLoad;
  }

  get taskCount(): number {
    return this.activeTasks.length + this.standbyTasks.length;
  }
}

export class ProcessLoad {
  readonly members: MemberLoad[] = [];
  /**
   * Keys of the process's tasks. A process never has the same task twice, whether active or
   * standby.
   */
  readonly #taskKeys = new Set<string>();
  #taskCount = 0;
  #membersByLoad: Heap<MemberLoad> | undefined;

  /** Tasks per member. */
  get load(): number {
    return this.#taskCount / this.members.length;
  }

  hasTask({ key }: StreamsTask): boolean {
    return this.#taskKeys.has(key);
  }

  assignTask(member: MemberLoad, task: StreamsTask, role: TaskRole): void {
    this.#addTask(member, task, role);
    this.#membersByLoad = undefined;
  }

  /** Gives the task to the member with the fewest tasks, and returns this member. */
  assignToLeastLoadedMember(task: StreamsTask, role: TaskRole): MemberLoad {
    this.#membersByLoad ??= new Heap(
      (a, b) => a.taskCount < b.taskCount,
      sortLikeJavaHashMap(this.members, ({ memberId }) => memberId),
    );
    const member = this.#membersByLoad.pop();
    if (member === undefined) throw new Error('a process without members has no tasks');

    this.#addTask(member, task, role);
    this.#membersByLoad.add(member);
    return member;
  }

  #addTask(member: MemberLoad, task: StreamsTask, role: TaskRole): void {
    const tasks = role === 'active' ? member.activeTasks : member.standbyTasks;
    tasks.push(task);
    this.#taskKeys.add(task.key);
    this.#taskCount++;
  }
}
