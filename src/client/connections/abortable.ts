/** Each signal has one listener, because Node.js prints a warning for more than ten. */
const abortHandlersBySignal = new WeakMap<AbortSignal, Set<() => void>>();

function getAbortHandlers(signal: AbortSignal): Set<() => void> {
  const existingHandlers = abortHandlersBySignal.get(signal);
  if (existingHandlers !== undefined) return existingHandlers;

  const handlers = new Set<() => void>();
  abortHandlersBySignal.set(signal, handlers);
  signal.addEventListener('abort', () => {
    for (const handleAbort of handlers) handleAbort();
  });
  return handlers;
}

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
    void promise.then(resolve, reject).then(() => handlers.delete(handleAbort));
  });
}
