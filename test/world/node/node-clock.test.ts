import { expect } from 'chai';
import { NodeClock } from '../../../src/world/node/node-clock.ts';

describe('NodeClock', () => {
  it('runs all callbacks in order at the end of a turn, and callbacks added meanwhile at the end of the next turn', async () => {
    const clock = new NodeClock();
    const order: string[] = [];
    await new Promise<void>((resolve) => {
      clock.endOfTurn(() => {
        order.push('first');
        clock.endOfTurn(() => {
          order.push('next turn');
          resolve();
        });
      });
      clock.endOfTurn(() => void order.push('second'));
      order.push('now');
    });
    expect(order).to.deep.equal(['now', 'first', 'second', 'next turn']);
  });

  it('supports longer delays than setTimeout', () => {
    const clock = new NodeClock();
    let fired = false;
    clock.after(Number.MAX_SAFE_INTEGER, () => void (fired = true)).cancel();
    clock.after(2 ** 31, () => void (fired = true)).cancel();
    expect(fired).to.equal(false);
  });

  it('fires a timer once after its delay, unless the timer is cancelled', async () => {
    const clock = new NodeClock();
    const before = clock.monotonic();
    let cancelled = true;
    const timer = clock.after(1, () => void (cancelled = false));
    timer.cancel();
    await new Promise<void>((resolve) => void clock.after(5, resolve));
    expect(clock.monotonic() - before).to.be.at.least(4);
    expect(cancelled).to.equal(true);
  });

  it('works while a test runner uses fake timers', async () => {
    const { hrtime } = process;
    const { setImmediate, setTimeout } = globalThis;
    const still = () => ({}) as never;
    Object.assign(globalThis, { setImmediate: still, setTimeout: still });
    Object.assign(process, { hrtime: still });
    try {
      const clock = new NodeClock();
      const before = clock.monotonic();
      await new Promise<void>((resolve) => void clock.after(1, () => clock.endOfTurn(resolve)));
      expect(clock.monotonic()).to.be.above(before);
    } finally {
      Object.assign(globalThis, { setImmediate, setTimeout });
      Object.assign(process, { hrtime });
    }
  });
});
