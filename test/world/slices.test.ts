import { expect } from 'chai';
import { forEachStepwise } from '../../src/basics/stepwise.ts';
import { runInTimeSlices, ClockTimeSlicer } from '../../src/world/slices.ts';

/** A clock whose time and turns only the test moves. */
class HandClock {
  ms = 0;
  reads = 0;
  readonly #ending: (() => void)[] = [];

  monotonic(): number {
    this.reads++;
    return this.ms;
  }

  endOfTurn(run: () => void): void {
    this.#ending.push(run);
  }

  /** Ends turns until no work is left. Returns by how much `count` has grown in each turn, beginning with the current one. */
  async growthOf(count: () => number): Promise<number[]> {
    const growth = [count()];
    while (this.#ending.length > 0) {
      const before = count();
      for (const run of this.#ending.splice(0)) run();
      await new Promise((resolve) => setImmediate(resolve));
      growth.push(count() - before);
    }
    return growth;
  }
}

const numbers = (length: number): number[] => Array.from({ length }, (_, index) => index);

describe('work in slices', () => {
  it('does a few items without a promise and without reading the clock', () => {
    const clock = new HandClock();
    const seen: number[] = [];
    const work = forEachStepwise(numbers(15), (item) => seen.push(item));
    expect(runInTimeSlices(work, new ClockTimeSlicer(clock))).to.equal(undefined);
    expect([seen, clock.reads]).to.deep.equal([numbers(15), 0]);
  });

  it('gives way after a few milliseconds', async () => {
    const clock = new HandClock();
    const work = forEachStepwise(numbers(9), () => clock.ms++);
    const done = runInTimeSlices(work, new ClockTimeSlicer(clock, { mayItemsBeSlow: true }));
    expect(await clock.growthOf(() => clock.ms)).to.deep.equal([3, 3, 3, 0]);
    await done;
  });

  it('gives way on a clock that stands still', async () => {
    const clock = new HandClock();
    let count = 0;
    const work = forEachStepwise(numbers(4500), () => count++);
    const done = runInTimeSlices(work, new ClockTimeSlicer(clock));
    expect(await clock.growthOf(() => count)).to.deep.equal([2000, 2000, 500]);
    await done;
  });

  it('continues one piece of work in each turn, in the order of arrival', async () => {
    const clock = Object.assign(new HandClock(), { maxItemsPerSlice: 2 });
    let trace = '';
    const works = ['a', 'b', 'c'].map((name) => forEachStepwise(numbers(5), () => (trace += name)));
    const done = works.map(async (work) => runInTimeSlices(work, new ClockTimeSlicer(clock)));
    expect(await clock.growthOf(() => trace.length)).to.deep.equal([6, 2, 2, 2, 1, 1, 1]);
    expect(trace).to.equal('aabbccaabbccabc');
    await Promise.all(done);
  });

  it('rejects if the work throws in a later slice', async () => {
    const clock = Object.assign(new HandClock(), { maxItemsPerSlice: 2 });
    const work = forEachStepwise(numbers(5), (item) => expect(item).to.be.below(3));
    const failure = Promise.resolve(runInTimeSlices(work, new ClockTimeSlicer(clock))).catch((error: Error) => error.message);
    await clock.growthOf(() => 0);
    expect(await failure).to.equal('expected 3 to be below 3');
  });
});
