/**
 * A clock for short waits within a request, which have to end although a virtual clock stands
 * still.
 */
import { assertNeverRejects } from '../basics/never-rejects.ts';
import type { Clock } from './clock.ts';
import { NodeClock } from './node/node-clock.ts';

/**
 * A timer of the result fires when its time has passed on `virtualClock` or on the machine's clock.
 */
export function withRealTimeTimerFallback(virtualClock: Clock): Clock {
  const systemClock = new NodeClock();
  return {
    now: () => virtualClock.now(),
    monotonic: () => virtualClock.monotonic() + systemClock.monotonic(),
    endOfTurn: (run) => virtualClock.endOfTurn(run),
    steady: systemClock,
    after: (delayMs, run) => {
      const cancel = (): void => {
        for (const timer of timers.splice(0)) timer.cancel();
      };
      const fire = (): void => {
        if (timers.length === 0) return;
        cancel();
        assertNeverRejects(run());
      };

      // The real timer fires through `virtualClock`, so that it does nothing once the node is
      // killed.
      const timers = [
        virtualClock.after(delayMs, fire),
        systemClock.after(delayMs, () => virtualClock.endOfTurn(fire)),
      ];
      return { cancel };
    },
  };
}
