import { expect } from 'chai';
import { DeadlineQueue } from '../../src/partition/deadlines.ts';
import type { Clock, Timer } from '../../src/world/clock.ts';
import { VirtualClock } from '../../src/world/virtual-clock.ts';
import { randomOf, SEED } from '../support/property.ts';

/** A clock that counts the active timers. */
class CountingClock implements Clock {
  readonly inner = new VirtualClock();
  readonly steady = this;
  timers = 0;
  /** The number of timers so far. */
  started = 0;
  now = (): number => this.inner.now();
  monotonic = (): number => this.inner.monotonic();
  endOfTurn = (run: () => void): void => this.inner.endOfTurn(run);

  after(delayMs: number, run: () => void): Timer {
    this.timers++;
    this.started++;
    let live = true;
    const end = (): void => {
      if (live) this.timers--;
      live = false;
    };
    const timer = this.inner.after(delayMs, () => {
      end();
      run();
    });
    return {
      cancel: () => {
        end();
        timer.cancel();
      },
    };
  }
}

describe('Deadlines', () => {
  it('set no timer after their stop, which would keep the process running', () => {
    const clock = new CountingClock();
    const deadlines = new DeadlineQueue(clock);
    deadlines.stop();
    deadlines.after(600_000, () => undefined);
    expect(clock.timers).to.equal(0);
  });

  it('run in order, and share one timer', async () => {
    const clock = new CountingClock();
    const deadlines = new DeadlineQueue(clock);
    const seen: number[] = [];
    for (const ms of [30, 10, 50, 20, 40]) deadlines.after(ms, () => seen.push(ms));
    expect(clock.timers).to.equal(1);
    await clock.inner.advance(25);
    expect(seen).to.deep.equal([10, 20]);
    expect(clock.timers).to.equal(1);
    await clock.inner.advance(100);
    expect(seen).to.deep.equal([10, 20, 30, 40, 50]);
    expect([clock.timers, deadlines.size]).to.deep.equal([0, 0]);
  });

  it('do not run if they are cancelled, and free their memory', async () => {
    const clock = new CountingClock();
    const deadlines = new DeadlineQueue(clock);
    const seen: string[] = [];
    const cancelled = Array.from({ length: 1000 }, (_, n) => deadlines.after(10 + n, () => seen.push('cancelled')));
    deadlines.after(500, () => seen.push('kept'));
    for (const each of cancelled) each.cancel();
    for (const each of cancelled) each.cancel();
    expect(deadlines.size).to.equal(1);
    await clock.inner.advance(2000);
    expect(seen).to.deep.equal(['kept']);
    expect(deadlines.size).to.equal(0);
  });

  it('keep their timer for the next ones, until they are stopped', async () => {
    const clock = new CountingClock();
    const deadlines = new DeadlineQueue(clock);
    const seen: number[] = [];
    for (let n = 0; n < 5; n++) {
      deadlines.after(10, () => seen.push(-1)).cancel();
      await clock.inner.advance(1);
    }
    expect([clock.timers, deadlines.size, clock.started]).to.deep.equal([1, 0, 1]);
    deadlines.after(10, () => seen.push(clock.monotonic()));
    await clock.inner.advance(20);
    expect([seen, clock.timers]).to.deep.equal([[15], 0]);
    const last = deadlines.after(10, () => seen.push(-1));
    deadlines.stop();
    last.cancel();
    expect([clock.timers, deadlines.size]).to.deep.equal([0, 0]);
  });

  it('may add new deadlines when they run', async () => {
    const clock = new CountingClock();
    const deadlines = new DeadlineQueue(clock);
    const seen: number[] = [];
    const again = (): void => {
      seen.push(clock.monotonic());
      if (seen.length < 3) deadlines.after(10, again);
    };
    deadlines.after(10, again);
    await clock.inner.advance(100);
    expect(seen).to.deep.equal([10, 20, 30]);
  });

  it('do not run after `stop`', async () => {
    const clock = new CountingClock();
    const deadlines = new DeadlineQueue(clock);
    const seen: number[] = [];
    deadlines.after(10, () => seen.push(1));
    deadlines.stop();
    await clock.inner.advance(100);
    expect(seen).to.deep.equal([]);
    expect(clock.timers).to.equal(0);
  });

  it('run in order for random times and cancellations', async () => {
    const random = randomOf(SEED);
    const below = (bound: number): number => Math.floor(random() * bound);
    const clock = new CountingClock();
    const deadlines = new DeadlineQueue(clock);
    const seen: number[] = [];
    const expected: number[] = [];
    for (let n = 0; n < 2000; n++) {
      const ms = below(500);
      const deadline = deadlines.after(ms, () => seen.push(ms));
      if (below(3) === 0) deadline.cancel();
      else expected.push(ms);
    }
    await clock.inner.advance(500);
    expect(seen, `SEED=${SEED}`).to.deep.equal(expected.sort((a, b) => a - b));
  });
});
