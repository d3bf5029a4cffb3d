/**
 * Compares how members of streams groups approach their target assignment. Thousands of random members take their next step with
 * Apache Kafka's CurrentAssignmentBuilder (`StepAnswers.java`) and with Blumfeld's implementation.
 * `node build/compat/streams/beside/steps.js [MEMBERS]`
 * The output contains the seed, and SEED replays the run.
 */
import { MemberState } from '../../../src/machine/group/epoch-group.ts';
import { newStreamsMember, type StreamsMember } from '../../../src/machine/group/streams/member.ts';
import { encodeMemberState } from '../../../src/machine/group/streams/records.ts';
import { computeNextStreamsMemberState } from '../../../src/machine/group/streams/reconcile.ts';
import { isGroupRequestError } from '../../../src/machine/group/refusal.ts';
import { type OwnedTasks, type TasksByRole, type TaskSet, toSortedTaskIds } from '../../../src/machine/group/streams/tasks.ts';
import { randomOf, SEED } from '../../../test/support/property.ts';
import { Checks } from '../../checks.ts';
import { compareAnswers, type Question } from './questions.ts';
import { jarsOf } from '../../apache-kafka/java.ts';

const SOURCE = 'compat/streams/beside/StepAnswers.java';
const ROLES = ['active', 'standby', 'warmup'] as const;
type Role = (typeof ROLES)[number];
const SUBTOPOLOGIES = ['0', '1'];
const TASKS = 3;
const EPOCH = 7;

const jars = jarsOf('broker');
const [count = '20000'] = process.argv.slice(2);
console.log(`SEED=${SEED}`);
const random = randomOf(SEED);
const below = (bound: number): number => Math.floor(random() * bound);
const pick = <T>(all: readonly T[]): T => all[below(all.length)] as T;

/** Collects random tasks. Active tasks also have an epoch. */
class Heap {
  readonly active = new Map<string, Map<number, number>>();
  readonly standby = new Map<string, Set<number>>();
  readonly warmup = new Map<string, Set<number>>();

  put(role: Role, id: string, number: number): void {
    if (role === 'active') this.active.set(id, new Map(this.active.get(id)).set(number, 1 + below(EPOCH)));
    else this[role].set(id, new Set(this[role].get(id)).add(number));
  }

  get withoutEpochs(): TasksByRole {
    const active = new Map([...this.active].map(([id, epochs]) => [id, new Set(epochs.keys())]));
    return { active, standby: this.standby, warmup: this.warmup };
  }
}

const listed = (tasks: TaskSet) =>
  Object.fromEntries(toSortedTaskIds(tasks).map(({ subtopologyId, partitions }) => [subtopologyId, partitions]));
const plain = ({ active, standby, warmup }: TasksByRole) => ({
  active: listed(active),
  standby: listed(standby),
  warmup: listed(warmup),
});
const plainOwned = ({ active, standby, warmup }: OwnedTasks) => ({
  active: Object.fromEntries([...active].map(([id, epochs]) => [id, Object.fromEntries(epochs)])),
  standby: listed(standby),
  warmup: listed(warmup),
});
const plainMember = ({
  memberId,
  processId,
  state,
  epoch,
  previousEpoch,
  assignedTasks,
  tasksPendingRevocation,
}: StreamsMember) => ({
  memberId,
  processId,
  state: encodeMemberState(state),
  epoch,
  previousEpoch,
  assigned: plainOwned(assignedTasks),
  revoking: plainOwned(tasksPendingRevocation),
});

function question(): Question {
  const places = ['p', 'p', 'q'].map((processId) => ({ processId, assigned: new Heap(), revoking: new Heap() }));
  const target = new Heap();
  const said = new Heap();
  for (const id of SUBTOPOLOGIES) {
    for (let number = 0; number < TASKS; number++) {
      if (below(3) > 0) target.put(pick(ROLES), id, number);
      if (below(5) === 0) said.put(pick(ROLES), id, number);
      let isActive = false;
      // Within a process, only one member has a particular task, and only in one role. In the whole group, only one member has it
      // as an active task.
      for (const processId of ['p', 'q']) {
        if (below(3) === 0) continue;
        const role: Role = pick<Role>(isActive ? ['standby', 'warmup'] : ROLES);
        isActive ||= role === 'active';
        const place = pick(places.filter((one) => one.processId === processId));
        place[below(3) === 0 ? 'revoking' : 'assigned'].put(role, id, number);
        if (place === places[0] && below(2) === 0) said.put(role, id, number);
      }
    }
  }
  const members = places.map(({ processId, assigned, revoking }, at): StreamsMember => {
    const givesUp = revoking.active.size + revoking.standby.size + revoking.warmup.size > 0;
    const others = [MemberState.STABLE, MemberState.UNRELEASED, ...(below(9) === 0 ? [MemberState.UNKNOWN] : [])];
    const state = givesUp ? MemberState.UNREVOKED : pick(others);
    const epoch = EPOCH - below(3);
    return {
      ...newStreamsMember(`member-${at}`),
      processId,
      state,
      epoch,
      previousEpoch: epoch - 1,
      assignedTasks: assigned,
      tasksPendingRevocation: revoking,
    };
  });
  const [member = newStreamsMember('')] = members;
  const drawOwnedTasks = () => (below(4) === 0 ? new Heap().withoutEpochs : said.withoutEpochs);
  const saidToOwn = below(4) === 0 ? null : drawOwnedTasks();
  const next = computeNextStreamsMemberState(member, {
    target: { epoch: EPOCH, tasks: target.withoutEpochs },
    reportedTasks: saidToOwn,
    members,
  });
  const asked = {
    members: members.map(plainMember),
    target: plain(target.withoutEpochs),
    targetEpoch: EPOCH,
    saidToOwn: saidToOwn && plain(saidToOwn),
  };
  if (isGroupRequestError(next)) return { asked, ours: next };
  const { state, epoch, previousEpoch, assigned, revoking } = plainMember(next);
  return { asked, ours: { state, epoch, previousEpoch, assigned, revoking } };
}

const questions = Array.from({ length: Number(count) }, question);
const checks = new Checks();
await compareAnswers(checks, `${count} members that follow their targets`, [jars, SOURCE], questions);
checks.end();
