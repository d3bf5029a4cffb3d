/** Waits that can end early. */
import type { Clock } from './clock.ts';

export interface Pause {
  readonly over: Promise<void>;
  /** Ends the pause, with its timer, which would keep the process running. */
  readonly end: () => void;
}

/** `ms` can be infinite. The signal ends the pause, too. */
export function pause(clock: Pick<Clock, 'after'>, ms: number, signal?: AbortSignal): Pause {
  let finish = (): void => undefined;
  const over = new Promise<void>((resolve) => (finish = resolve));
  const end = (): void => {
    timer?.cancel();
    signal?.removeEventListener('abort', end);
    finish();
  };
  const timer = ms === Number.POSITIVE_INFINITY ? undefined : clock.after(ms, end);
  signal?.addEventListener('abort', end);
  if (signal?.aborted) end();
  return { over, end };
}

/** Settles as `work` does, or resolves with `otherwise` after `ms`. Leaves no timer behind. */
export const within = <T>(clock: Pick<Clock, 'after'>, ms: number, work: Promise<T>, otherwise: T): Promise<T> =>
  new Promise((resolve, reject) => {
    const timer = clock.after(ms, () => resolve(otherwise));
    work.finally(() => timer.cancel()).then(resolve, reject);
  });
