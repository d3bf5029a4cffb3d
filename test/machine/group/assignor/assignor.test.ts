import { expect } from 'chai';
import { assignUniformly } from '../../../../src/machine/group/assignor/uniform.ts';
import { groupOf, plain } from './groups.ts';
import { isDeepStrictEqual } from 'node:util';
import { isSameAssignment } from '../../../../src/machine/group/assignor/assignor.ts';
import { findAssignor } from '../../../../src/machine/group/assignor/table.ts';
import { expectKafkaAnswers, setsOf, listsOf, type Lists } from '../kafka-answers.ts';

interface Input {
  readonly assignor: string;
  readonly isHomogeneous: boolean;
  readonly partitions: Record<string, number>;
  readonly members: { memberId: string; instanceId: string | null; topicIds: string[]; assignment: Lists }[];
}

function assign({ assignor, isHomogeneous, partitions, members: listed }: Input): Lists[] {
  const members = new Map(
    listed.map(({ memberId, instanceId, topicIds, assignment }) => [
      memberId,
      { instanceId, rackId: null, topicIds: new Set(topicIds), assignment: setsOf(assignment) },
    ]),
  );

  const assignments = findAssignor(assignor)?.({
    members,
    isHomogeneous,
    getPartitionCount: (topicId) => partitions[topicId] ?? 0,
  });

  return listed.map(({ memberId, assignment: before }) => {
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
    sizes: after.map(({ length }) => length).sort((a, b) => a - b),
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
      expect(different.filter((right) => isSameAssignment(setsOf(left), setsOf(right)))).to.deep.equal([left]);
    }
  });

  it('go to static members first, whatever their instance ids are', () => {
    const members = ['a', 'b', 'c'].map((memberId) => ({
      memberId,
      instanceId: memberId === 'a' ? '1' : null,
      topicIds: ['t'],
      assignment: {},
    }));

    expect(assign({ assignor: 'range', isHomogeneous: true, partitions: { t: 3 }, members })).to.deep.equal([
      { t: [0] },
      { t: [1] },
      { t: [2] },
    ]);
  });

  it('begin with the lower id among equal topics if the subscriptions differ', () => {
    const group = groupOf({ BB: 1, AA: 1 }, { first: ['BB', 'AA'], second: ['BB', 'AA'], third: [] });

    expect(plain(assignUniformly(group))).to.deep.equal({ first: { AA: [0] }, second: { BB: [0] }, third: {} });
  });

  it('do not keep a partition beyond the end of its topic', () => {
    const group = groupOf({ t: 1, u: 1 }, { first: ['t', 'u'], second: ['t', 'u'] }, { first: { t: [1] } });

    expect(plain(assignUniformly(group))).to.deep.equal({ first: { t: [0] }, second: { u: [0] } });
  });
});
