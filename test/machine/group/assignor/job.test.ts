import { expect } from 'chai';
import { decodeChangedAssignments, runAssignmentJob, encodeAssignmentJob } from '../../../../src/machine/group/assignor/job.ts';
import { TestTopics } from '../groups.ts';
import { mapOf } from '../kafka-answers.ts';

function encode(topicNames: string[], subscriptions: Record<string, string[]>, isHomogeneous: boolean) {
  const topics = new TestTopics();
  for (const name of topicNames) topics.put(name, 2, name);
  const members = mapOf(subscriptions, (names) => ({ topicNames: new Set(names), topicRegex: null, instanceId: null }));

  const work = encodeAssignmentJob(
    { assignor: 'range', isHomogeneous, members, targetAssignments: new Map(), resolvedRegexes: new Map() },
    topics,
  );
  for (let pauses = 0; ; pauses++) {
    const step = work.next();
    if (step.done) return { job: step.value, pauses };
  }
}

describe('An assignment job', () => {
  it('leaves out topics that do not exist', () => {
    const { job } = encode(['t'], { a: ['t'], b: ['missing'] }, false);

    expect(job.topicIds).to.equal('t');
    expect([...decodeChangedAssignments(job, runAssignmentJob(job))]).to.deep.equal([
      { memberId: 'a', instanceId: null, topicPartitions: [{ topicId: 't', partitions: [0, 1] }] },
    ]);
  });

  it('reads a common subscription once, and pauses after each member and each hundred topics', () => {
    const names = Array.from({ length: 250 }, (_, index) => `t${index}`);

    const { job, pauses } = encode(names, { b: names, a: names }, true);

    expect(pauses).to.equal(4);
    expect(
      [...decodeChangedAssignments(job, runAssignmentJob(job))].map(({ topicPartitions }) => topicPartitions.length),
    ).to.deep.equal([250, 250]);
  });
});
