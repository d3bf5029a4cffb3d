import { expect } from 'chai';
import { isDeepStrictEqual } from 'node:util';
import { sameAssignment } from '../../../../src/machine/group/assignor/assignor.ts';
import { assignorOf } from '../../../../src/machine/group/assignor/table.ts';
import { expectKafkaAnswers, setsOf, listsOf, type Lists } from '../kafka-answers.ts';

interface Input {
  readonly assignor: string;
  readonly isHomogeneous: boolean;
  readonly partitions: Record<string, number>;
  readonly members: { memberId: string; instanceId: string | null; topicIds: string[]; assignment: Lists }[];
}

function assign({ assignor, isHomogeneous, partitions, members: plain }: Input): Lists[] {
  const members = new Map(
    plain.map(({ memberId, instanceId, topicIds, assignment }) => [
      memberId,
      { instanceId, rackId: null, topicIds: new Set(topicIds), assignment: setsOf(assignment) },
    ]),
  );

  const assignments = assignorOf(assignor)?.({ members, isHomogeneous, partitionsOf: (topicId) => partitions[topicId] ?? 0 });

  return plain.map(({ memberId, assignment: before }) => {
    const after = listsOf(assignments?.get(memberId));
    const isSameObject = assignments?.get(memberId) === members.get(memberId)?.assignment;
    if (isSameObject !== isDeepStrictEqual(before, after)) expect.fail(`the unchanged assignment of ${memberId} is a copy`);
    return after;
  });
}

const namesOf = (lists: Lists = {}) =>
  Object.entries(lists).flatMap(([topicId, indexes]) => indexes.map((index) => `${topicId}-${index}`));

/** If all members have the same topics, Apache Kafka's uniform assignor depends on the order of a hash table. */
function comparable(answer: Lists[], { assignor, isHomogeneous, members }: Input): unknown {
  if (assignor !== 'uniform' || !isHomogeneous) return answer;

  const before = members.map(({ assignment }) => namesOf(assignment));
  const after = answer.map(namesOf);
  return {
    partitions: after.flat().sort(),
    sizes: after.map(({ length }) => length).sort(),
    kept: after.flatMap((names, member) => names.filter((name) => before[member]?.includes(name))).length,
    hasEmptyTopic: answer.flatMap((lists) => Object.values(lists)).some(({ length }) => length === 0),
  };
}

describe('Assignments of consumer groups', () => {
  it("equal those of Apache Kafka's assignors, and are the same objects if they do not change", () => {
    expectKafkaAnswers('GroupAnswers', assign, comparable);
  });

  it('are the same only with the same topics and partitions', () => {
    const different: Lists[] = [{}, { t: [0] }, { t: [1] }, { t: [0, 1] }, { u: [0] }, { t: [0], u: [0] }];

    for (const left of different) {
      expect(different.filter((right) => sameAssignment(setsOf(left), setsOf(right)))).to.deep.equal([left]);
    }
  });
});
