/**
 * The handlers of each signal share one listener, because Node.js prints a warning for more than
 * ten listeners.
 */
const abortHandlersBySignal = new WeakMap<AbortSignal, Set<() => void>>();

/** The functions that are called when the signal aborts. Callers add and delete their own. */
export function getAbortHandlers(signal: AbortSignal): Set<() => void> {
  const existingHandlers = abortHandlersBySignal.get(signal);
  if (existingHandlers !== undefined) return existingHandlers;

  const handlers = new Set<() => void>();
  abortHandlersBySignal.set(signal, handlers);
  signal.addEventListener('abort', () => {
    for (const handleAbort of handlers) handleAbort();
  });
  return handlers;
}
