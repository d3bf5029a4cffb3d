import { expect } from 'chai';
import { Throttle } from '../../../src/log/compaction/throttle.ts';
import { VirtualClock } from '../../../src/world/virtual-clock.ts';

describe('Throttle', () => {
  it('allows a burst, and then delays work above the rate', async () => {
    const clock = new VirtualClock();
    const throttle = new Throttle(clock, 1000);
    expect(throttle.recordAndGetDelayMs(5000)).to.equal(0);
    await clock.advance(301);
    expect(throttle.recordAndGetDelayMs(1000)).to.equal(5699);
    await clock.advance(5699);
    expect(throttle.recordAndGetDelayMs(100)).to.equal(0);
    await clock.advance(301);
    expect(throttle.recordAndGetDelayMs(200)).to.equal(0);
    await clock.advance(400);
    expect(throttle.recordAndGetDelayMs(400)).to.equal(0);
  });

  it('ends an interval only after more than 300 ms with some work', () => {
    const clock = new VirtualClock();
    const busy = new Throttle(clock, 1000);
    const idle = new Throttle(clock, 1000);
    clock.advanceNow(300);
    expect(busy.recordAndGetDelayMs(1000)).to.equal(0);
    clock.advanceNow(1);
    expect([idle.recordAndGetDelayMs(0), idle.recordAndGetDelayMs(1000)]).to.deep.equal([0, 699]);
  });

  it('keeps the average rate for pieces of work of any size', async () => {
    const clock = new VirtualClock();
    const throttle = new Throttle(clock, 4000);
    let done = 0;
    while (clock.monotonic() < 60_000) {
      const piece = 1 + ((done * 7919) % 3000);
      done += piece;
      await clock.advance(10 + throttle.recordAndGetDelayMs(piece));
    }
    expect(done / (clock.monotonic() / 1000)).to.be.within(3800, 4200);
  });

  it('stops all work at a rate of 0, and does not delay work at an invalid rate', async () => {
    for (const [rate, delayMs] of [
      [0, 1e12],
      [-1, 0],
      [Number.NaN, 0],
      [Number.POSITIVE_INFINITY, 0],
    ] as const) {
      const clock = new VirtualClock();
      const throttle = new Throttle(clock, rate);
      await clock.advance(301);
      expect([rate, throttle.recordAndGetDelayMs(1)]).to.deep.equal([rate, delayMs]);
    }
  });
});
