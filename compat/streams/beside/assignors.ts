/**
 * Compares Blumfeld's sticky assignor for streams groups with Apache Kafka's (`TaskAnswers.java`), using thousands of random
 * groups. Each member must get the same tasks from both.
 * `node build/compat/streams/beside/assignors.js [GROUPS]`
 * The output contains the seed, and SEED replays the run.
 */
import {
  type StreamsAssignorMember,
  type AssignorStreamsGroup,
  assignTasksSticky,
} from '../../../src/machine/group/streams/assignor/sticky.ts';
import { type TaskSet, toSortedTaskIds } from '../../../src/machine/group/streams/tasks.ts';
import { randomOf, SEED } from '../../../test/support/property.ts';
import { Checks } from '../../checks.ts';
import { compareAnswers, type Question } from './questions.ts';
import { jarsOf } from '../../apache-kafka/java.ts';

const SOURCE = 'compat/streams/beside/TaskAnswers.java';
const CHANGES_OF_GROUP = 8;

const plain = (tasks: TaskSet): Record<string, readonly number[]> =>
  Object.fromEntries(toSortedTaskIds(tasks).map(({ subtopologyId, partitions }) => [subtopologyId, partitions]));

/** A group whose members change at random. It stores the assignments that the assignor has returned. */
class ChangingGroup {
  readonly #random: () => number;
  readonly #subtopologies: AssignorStreamsGroup['subtopologies'];
  readonly #members = new Map<string, StreamsAssignorMember>();
  #standbyReplicas: number;
  #names = 0;

  constructor(random: () => number) {
    this.#random = random;
    const count = 1 + this.#below(4);
    const most = this.#below(5) === 0 ? 60 : 8;
    this.#subtopologies = new Map(
      Array.from({ length: count }, (_, id) => [
        String(id),
        { taskCount: 1 + this.#below(most), isStateful: this.#below(2) === 0 },
      ]),
    );
    this.#standbyReplicas = this.#below(3);
    for (let at = 0; at <= this.#below(8); at++) this.#join();
  }

  #below(bound: number): number {
    return Math.floor(this.#random() * bound);
  }

  #join(): void {
    const memberId = `member-${this.#below(1_000_000)}-${this.#names++}`;
    const processId = `process-${this.#below(4)}`;
    this.#members.set(memberId, { processId, active: new Map(), standby: new Map(), offsets: this.#offsets() });
  }

  /** Returns the offsets of the task states that a member has on its disk. */
  #offsets(): StreamsAssignorMember['offsets'] {
    const offsets = new Map<string, Map<number, bigint>>();
    if (this.#below(3) > 0) return offsets;
    for (const [id, { taskCount }] of this.#subtopologies) {
      const own = Array.from({ length: taskCount }, (_, number) => [number, BigInt(this.#below(4))] as const);
      offsets.set(id, new Map(own.filter(() => this.#below(3) === 0)));
    }
    return offsets;
  }

  change(): void {
    const [first] = [...this.#members.keys()].sort(() => this.#random() - 0.5);
    if (first !== undefined && this.#members.size > 1 && this.#below(2) === 0) this.#members.delete(first);
    else this.#join();
    if (this.#below(8) === 0) this.#standbyReplicas = this.#below(3);
  }

  question(): Question {
    const group = { members: this.#members, subtopologies: this.#subtopologies, standbyReplicas: this.#standbyReplicas };
    const asked = {
      standbyReplicas: this.#standbyReplicas,
      subtopologies: Object.fromEntries(
        [...this.#subtopologies].map(([id, { taskCount, isStateful }]) => [id, { tasks: taskCount, isStateful }]),
      ),
      members: [...this.#members].map(([memberId, { processId, active, standby, offsets }]) => ({
        memberId,
        processId,
        active: plain(active),
        standby: plain(standby),
        offsets: Object.fromEntries(
          [...offsets].map(([id, own]) => [id, Object.fromEntries([...own].map(([number, offset]) => [number, Number(offset)]))]),
        ),
      })),
    };
    const assigned = assignTasksSticky(group);
    const ours = [...this.#members.keys()].map((memberId) => {
      const tasks = assigned.get(memberId);
      return { active: plain(tasks?.active ?? new Map()), standby: plain(tasks?.standby ?? new Map()) };
    });
    for (const [memberId, member] of this.#members) this.#members.set(memberId, { ...member, ...assigned.get(memberId) });
    return { asked, ours };
  }
}

const jars = jarsOf('broker');
const [groups = '8000'] = process.argv.slice(2);
console.log(`SEED=${SEED}`);
const random = randomOf(SEED);
const questions = Array.from({ length: Number(groups) / CHANGES_OF_GROUP }, () => new ChangingGroup(random)).flatMap((group) =>
  Array.from({ length: CHANGES_OF_GROUP }, () => {
    const question = group.question();
    group.change();
    return question;
  }),
);
const checks = new Checks();
await compareAnswers(checks, `${questions.length} groups whose tasks are assigned`, [jars, SOURCE], questions);
checks.end();
