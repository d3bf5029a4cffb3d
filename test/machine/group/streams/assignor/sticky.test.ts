import { assignTasksSticky } from '../../../../../src/machine/group/streams/assignor/sticky.ts';
import { expectKafkaAnswers, setsOf, listsOf, mapOf, type Lists } from '../../kafka-answers.ts';

interface Input {
  readonly standbyReplicas: number;
  readonly subtopologies: Record<string, { tasks: number; isStateful: boolean }>;
  readonly members: {
    memberId: string;
    processId: string;
    active: Lists;
    standby: Lists;
    offsets: Record<string, Record<string, number>>;
  }[];
}

const offsetsOf = (plain: Record<string, number>) =>
  new Map(Object.entries(plain).map(([task, offset]) => [Number(task), BigInt(offset)]));

describe('The sticky assignor', () => {
  it("gives each member the same tasks as Apache Kafka's", () => {
    expectKafkaAnswers('TaskAnswers', ({ standbyReplicas, subtopologies, members }: Input) => {
      const entries = members.map(({ memberId, processId, active, standby, offsets }) => {
        return [
          memberId,
          { processId, active: setsOf(active), standby: setsOf(standby), offsets: mapOf(offsets, offsetsOf) },
        ] as const;
      });

      const assigned = assignTasksSticky({
        standbyReplicas,
        subtopologies: mapOf(subtopologies, ({ tasks, isStateful }) => ({ taskCount: tasks, isStateful })),
        members: new Map(entries),
      });

      return members.map(({ memberId }) => ({
        active: listsOf(assigned.get(memberId)?.active),
        standby: listsOf(assigned.get(memberId)?.standby),
      }));
    });
  });
});
