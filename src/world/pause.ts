/** Waits that can end early. */
import { getAbortHandlers } from '../basics/abort-handlers.ts';
import type { Clock } from './clock.ts';

export interface CancellableDelay {
  readonly promise: Promise<void>;
  /** Ends the delay now, and cancels its timer, which would keep the process running. */
  readonly end: () => void;
}

/**
 * Starts a delay that ends after `delayMs`, which may be infinite, or when `end` is called or
 * `signal` is aborted.
 */
export function startDelay(
  clock: Pick<Clock, 'after'>,
  delayMs: number,
  signal?: AbortSignal,
): CancellableDelay {
  const { promise, resolve: resolvePromise } = Promise.withResolvers<void>();

  const abortHandlers = signal && getAbortHandlers(signal);
  const end = (): void => {
    timer?.cancel();
    abortHandlers?.delete(end);
    resolvePromise();
  };

  const timer = delayMs === Number.POSITIVE_INFINITY ? undefined : clock.after(delayMs, end);
  abortHandlers?.add(end);
  if (signal?.aborted) end();
  return { promise, end };
}

/**
 * Settles as `work` does, or resolves with `fallbackValue` after `timeoutMs`. Leaves no timer
 * behind.
 */
export const withTimeoutFallback = <T>(
  clock: Pick<Clock, 'after'>,
  timeoutMs: number,
  work: Promise<T>,
  fallbackValue: T,
): Promise<T> =>
  new Promise((resolve, reject) => {
    const timer = clock.after(timeoutMs, () => resolve(fallbackValue));
    work.finally(() => timer.cancel()).then(resolve, reject);
  });
