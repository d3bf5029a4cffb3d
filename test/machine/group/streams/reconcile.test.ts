import { expect } from 'chai';
import { MEMBER_STATES } from '../../../../src/machine/group/epoch-group.ts';
import { isGroupRequestError } from '../../../../src/machine/group/refusal.ts';
import { newStreamsMember, type StreamsMember } from '../../../../src/machine/group/streams/member.ts';
import { computeNextStreamsMemberState } from '../../../../src/machine/group/streams/reconcile.ts';
import { encodeMemberState } from '../../../../src/machine/group/streams/records.ts';
import type { OwnedTasks } from '../../../../src/machine/group/streams/tasks.ts';
import { expectKafkaAnswers, setsOf, listsOf, mapOf, type Lists } from '../kafka-answers.ts';

type PlainTasks = Record<keyof OwnedTasks, Lists>;
type PlainOwned = ReturnType<typeof plainOwned>;

interface Input {
  readonly members: { memberId: string; state: number; assigned: PlainOwned; revoking: PlainOwned }[];
  readonly target: PlainTasks;
  readonly targetEpoch: number;
  readonly saidToOwn: PlainTasks | null;
}

const tasksOf = ({ active, standby, warmup }: PlainTasks) => ({
  active: setsOf(active),
  standby: setsOf(standby),
  warmup: setsOf(warmup),
});

const ownedOf = ({ active, standby, warmup }: PlainOwned): OwnedTasks => ({
  active: mapOf(active, (epochs) => new Map(Object.entries(epochs).map(([task, epoch]) => [Number(task), epoch]))),
  standby: setsOf(standby),
  warmup: setsOf(warmup),
});

const plainOwned = ({ active, standby, warmup }: OwnedTasks) => ({
  active: Object.fromEntries([...active].map(([id, epochs]) => [id, Object.fromEntries(epochs)])),
  standby: listsOf(standby),
  warmup: listsOf(warmup),
});

const memberOf = (plain: Input['members'][number]): StreamsMember => ({
  ...newStreamsMember(plain.memberId),
  ...plain,
  state: MEMBER_STATES.find((state) => encodeMemberState(state) === plain.state) ?? expect.fail(`unknown state ${plain.state}`),
  assignedTasks: ownedOf(plain.assigned),
  tasksPendingRevocation: ownedOf(plain.revoking),
});

describe('A member of a streams group', () => {
  it('takes the same step towards its target as in Apache Kafka', () => {
    expectKafkaAnswers('StepAnswers', (input: Input) => {
      const members = input.members.map(memberOf);
      const target = { epoch: input.targetEpoch, tasks: tasksOf(input.target) };
      const saidToOwn = input.saidToOwn && tasksOf(input.saidToOwn);

      const next = computeNextStreamsMemberState(members[0] ?? expect.fail('no member'), {
        target,
        reportedTasks: saidToOwn,
        members,
      });

      if (isGroupRequestError(next)) return next;
      const { state, epoch, previousEpoch, assignedTasks, tasksPendingRevocation } = next;
      return {
        state: encodeMemberState(state),
        epoch,
        previousEpoch,
        assigned: plainOwned(assignedTasks),
        revoking: plainOwned(tasksPendingRevocation),
      };
    });
  });
});
