import { expect } from 'chai';
import type { Timer } from '../../src/world/clock.ts';
import { parseDurationMs, formatDuration } from '../../src/basics/duration.ts';
import { MovableSystemClock } from '../../src/world/machine-time.ts';
import { NodeClock } from '../../src/world/node/node-clock.ts';

const DAY_MS = 86_400_000;

describe('MovableSystemClock', () => {
  const start = (isBusy = (): boolean => false) => {
    const clock = new NodeClock();
    return { clock, time: new MovableSystemClock(clock, { isBusy, pauseRequests: () => () => undefined }) };
  };

  it('fires the timers that are due in the order of their deadlines, and keeps the others', async () => {
    const { clock, time } = start();
    const fired: string[] = [];
    const note = (name: string) => () => void fired.push(name);
    clock.after(2 * DAY_MS, note('b'));
    clock.after(DAY_MS, note('a'));
    clock.after(3 * DAY_MS, note('never')).cancel();
    const later = clock.after(8 * DAY_MS, note('late'));
    const beforeMs = Date.now();
    const { advancedMs, now } = await time.advance('7d');
    expect(fired).to.deep.equal(['a', 'b']);
    expect(advancedMs).to.equal(7 * DAY_MS);
    expect(now - 7 * DAY_MS).to.be.within(beforeMs, Date.now());
    expect(later.deadlineMs - clock.monotonic()).to.be.within(DAY_MS - 10_000, DAY_MS);
    expect(time.nextAt()).to.equal(later.deadlineMs);
    await time.advance(DAY_MS);
    expect(fired).to.deep.equal(['a', 'b', 'late']);
  });

  it('fires timers that other timers create, each late by at most half a percent of the skipped time', async () => {
    const { clock, time } = start();
    // Only skipped time counts here. Otherwise a pause of this process would make a timer late.
    clock.monotonic = () => clock.wallClockOffsetMs;
    const startMs = clock.monotonic();
    const lateBy: number[] = [];
    let next: Timer | undefined;
    const again = (dueMs: number): void => {
      next = clock.after(dueMs - clock.monotonic(), () => {
        const nowMs = clock.monotonic();
        lateBy.push((nowMs - dueMs) / (nowMs - startMs));
        again(nowMs + 60_000);
      });
    };
    again(startMs + 60_000);
    await time.advance('1d');
    next?.cancel();
    expect(lateBy.length).to.be.within(500, 1440);
    expect(Math.max(...lateBy)).to.be.below(0.006);
  });

  it('restarts the remaining timers, which then fire by themselves', async () => {
    const { clock, time } = start();
    const fired = new Promise<void>((resolve) => void clock.after(DAY_MS + 1000, resolve));
    await time.advance(DAY_MS + 990);
    await fired;
  });

  it('waits for the disk', async () => {
    let left = 5;
    const { time } = start(() => left > 0 && left-- > 0);
    await time.advance('1s');
    expect(left).to.equal(0);
  });

  it('resets the calendar time, but not the time for durations', async () => {
    const { clock, time } = start();
    const before = clock.monotonic();
    await Promise.all([time.advance('1h'), time.advance('1h')]);
    const advancedAtMs = Date.now();
    expect(time.now() - 2 * 3_600_000).to.be.within(advancedAtMs, Date.now());
    time.reset();
    expect(time.now()).to.be.within(advancedAtMs, Date.now());
    expect(clock.monotonic() - before).to.be.at.least(2 * 3_600_000);
  });
});

describe('Durations', () => {
  it('can be numbers of milliseconds or texts', () => {
    const texts = {
      '7d': 7 * DAY_MS,
      '90s': 90_000,
      '1h30m': 5_400_000,
      '1h 30m': 5_400_000,
      '1.5s': 1500,
      '250ms': 250,
      '1000': 1000,
    };
    for (const [text, ms] of Object.entries(texts)) expect(parseDurationMs(text), text).to.equal(ms);
    expect(parseDurationMs(12)).to.equal(12);
  });

  it('are refused in other formats, with an error that lists the accepted formats', () => {
    for (const wrong of ['', 'a week', '7 days', '-1s', '1h30', Number.NaN, -1, Number.POSITIVE_INFINITY])
      expect(() => parseDurationMs(wrong), String(wrong)).to.throw(RangeError, "such as '7d', '90s' or '1h30m', not ");
  });

  it('are shown in their two largest units', () => {
    expect([0, 250, 61_000, 7 * DAY_MS, 7 * DAY_MS + 3_600_001].map(formatDuration)).to.deep.equal([
      '0ms',
      '250ms',
      '1m 1s',
      '7d',
      '7d 1h',
    ]);
  });
});
