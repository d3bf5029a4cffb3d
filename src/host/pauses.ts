import type { Clock } from '../world/clock.ts';

/** Waits for `firstMs`, then twice as long each time, up to `longestMs`. Aborting `end` ends the wait. */
export function pausesOf(clock: Clock, firstMs: number, longestMs: number, end?: AbortSignal): () => Promise<void> {
  let nextMs = firstMs;
  return () => {
    const pauseMs = nextMs;
    nextMs = Math.min(2 * pauseMs, longestMs);
    return new Promise((resolve) => {
      const over = (): void => {
        timer.cancel();
        end?.removeEventListener('abort', over);
        resolve();
      };
      const timer = clock.after(pauseMs, over);
      end?.addEventListener('abort', over);
      if (end?.aborted === true) over();
    });
  };
}
