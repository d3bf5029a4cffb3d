/** Ends the wait for a promise when a signal aborts. */
import { assertNeverRejects } from '../../basics/never-rejects.ts';
import { getAbortHandlers } from '../../basics/abort-handlers.ts';

/**
 * Rejects with the reason of the signal if it aborts before `promise` settles, and then calls
 * `onAbort`.
 */
export function withAbortSignal<T>(
  promise: Promise<T>,
  signal: AbortSignal | undefined,
  onAbort?: () => void,
): Promise<T> {
  if (signal === undefined) return promise;

  return new Promise((resolve, reject) => {
    const handlers = getAbortHandlers(signal);
    const handleAbort = (): void => {
      reject(signal.reason as Error);
      onAbort?.();
    };

    if (signal.aborted) handleAbort();
    else handlers.add(handleAbort);
    assertNeverRejects(promise.then(resolve, reject).then(() => handlers.delete(handleAbort)));
  });
}
