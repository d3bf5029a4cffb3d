import { expect } from 'chai';
import { JobScheduler } from '../../../src/log/directories/jobs.ts';
import { VirtualClock } from '../../../src/world/virtual-clock.ts';

function startJobs() {
  const clock = new VirtualClock();
  const disk = { hasFailed: false };
  const jobs = new JobScheduler({ clock, isStopped: () => disk.hasFailed, onFailure: (error) => expect.fail(String(error)) });
  return { clock, disk, jobs };
}

describe('Background jobs', () => {
  it('set no timer for an endless interval, or after they are stopped', () => {
    const { clock, jobs } = startJobs();
    jobs.schedulePeriodic(Number.MAX_SAFE_INTEGER, async () => undefined, 1);
    expect(clock.nextAt()).to.equal(undefined);
    jobs.stop();
    jobs.scheduleOnce(1, () => undefined);
    expect(clock.nextAt()).to.equal(undefined);
  });

  it('do not run after the disk has failed', async () => {
    const { clock, disk, jobs } = startJobs();
    let runs = 0;
    jobs.schedulePeriodic(10, async () => void runs++);
    await clock.advance(20);
    disk.hasFailed = true;
    await clock.advance(20);
    expect(runs).to.equal(2);
  });

  it('skip the remaining elements when they are stopped', async () => {
    const { jobs } = startJobs();
    const visited: string[] = [];
    await jobs.forEach(['a', 'b'], (name) => {
      visited.push(name);
      jobs.stop();
    });
    expect(visited).to.deep.equal(['a']);
  });
});
