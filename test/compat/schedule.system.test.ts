/** Tests which suites of a release run at the same time. */
import { expect } from 'chai';
import { readPlan } from '../../compat/plan.ts';
import { estimateSeconds } from '../../compat/schedule.ts';

function estimate(...lines: string[]): number {
  const plan = readPlan(['paths p src/', 'reason timing why', ...lines.map((line) => `suite ${line}`)].join('\n'));
  return estimateSeconds(plan, { cores: 2, maxJobs: 4 });
}

describe('the schedule of a release', () => {
  const waitingSuites = ['a', 'b', 'c', 'd'].map((name) => `ci waiting ${name} 100 10 p`);

  it('runs waiting suites together, up to the number of jobs', () => {
    expect(estimate(...waitingSuites)).to.equal(100);
    expect(estimate(...waitingSuites, 'ci waiting e 100 10 p')).to.equal(200);
  });

  it('starts no suite while the cores are busy, and the longest first', () => {
    expect(estimate('ci busy a 100 100 p', 'ci busy b 100 100 p', 'ci busy c 100 100 p')).to.equal(200);
    expect(estimate('ci busy a 50 50 p', 'ci busy b 50 50 p', 'ci busy c 10 10 p release:100/100')).to.equal(100);
  });

  it('runs a suite alone that measures time', () => {
    expect(estimate('ci bench b 5 0 p alone', 'release:timing bench a 20 0 p alone', 'ci other a 100 0 p')).to.equal(125);
  });

  it('separates suites with the same lock', () => {
    expect(estimate('ci java a 10 0 p lock:maven', 'ci java b 10 0 p lock:maven', 'ci java c 10 0 p lock:ports')).to.equal(20);
  });

  it('starts the users of packages after `make release`', () => {
    expect(estimate('ci install all 100 0 p packages', 'ci make release 10 0 p', 'ci other a 105 0 p')).to.equal(110);
  });
});
