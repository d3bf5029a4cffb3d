/** A pause that can end early. */
import type { Clock } from './clock.ts';

export interface Pause {
  readonly over: Promise<void>;
  /** Ends the pause, with its timer, which would keep the process running. */
  readonly end: () => void;
}

/** `ms` can be infinite. */
export function pause(clock: Pick<Clock, 'after'>, ms: number): Pause {
  let end = (): void => undefined;
  const over = new Promise<void>((resolve) => (end = resolve));
  const timer = ms === Number.POSITIVE_INFINITY ? undefined : clock.after(ms, end);
  return {
    over,
    end: () => {
      timer?.cancel();
      end();
    },
  };
}
