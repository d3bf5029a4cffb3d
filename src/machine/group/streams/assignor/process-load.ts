/** The load of a streams application's processes and members during an assignment: the tasks that each of them has got so far. */
import { sortLikeJavaHashMap } from '../../../../wire/java-hash.ts';
import { Heap } from '../../../heap.ts';

/** Task `number` of a subtopology. */
export interface Task {
  readonly key: string;
  readonly subtopologyId: string;
  readonly number: number;
}

export class MemberLoad {
  readonly memberId: string;
  readonly home: ProcessLoad;
  readonly active: Task[] = [];
  readonly standby: Task[] = [];

  constructor(memberId: string, home: ProcessLoad) {
    this.memberId = memberId;
    this.home = home;
  }

  get tasks(): number {
    return this.active.length + this.standby.length;
  }
}

export class ProcessLoad {
  readonly members: MemberLoad[] = [];
  /** Keys of the process's tasks. A process never has the same task twice, whether active or standby. */
  readonly #tasks = new Set<string>();
  #count = 0;
  #byLoad: Heap<MemberLoad> | undefined;

  /** Tasks per member. */
  get load(): number {
    return this.#count / this.members.length;
  }

  has({ key }: Task): boolean {
    return this.#tasks.has(key);
  }

  give(member: MemberLoad, task: Task, isActive: boolean): void {
    this.#add(member, task, isActive);
    this.#byLoad = undefined;
  }

  /** Gives the task to the member with the fewest tasks, and returns this member. */
  giveToLeastLoaded(task: Task, isActive: boolean): MemberLoad {
    this.#byLoad ??= new Heap(
      (a, b) => a.tasks < b.tasks,
      sortLikeJavaHashMap(this.members, ({ memberId }) => memberId),
    );
    const member = this.#byLoad.take();
    if (member === undefined) throw new Error('a process without members has no tasks');
    this.#add(member, task, isActive);
    this.#byLoad.add(member);
    return member;
  }

  #add(member: MemberLoad, task: Task, isActive: boolean): void {
    (isActive ? member.active : member.standby).push(task);
    this.#tasks.add(task.key);
    this.#count++;
  }
}
