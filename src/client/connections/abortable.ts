/** Each signal has one listener, because Node.js prints a warning for more than ten. */
const waitingFor = new WeakMap<AbortSignal, Set<() => void>>();

function reactionsTo(signal: AbortSignal): Set<() => void> {
  const known = waitingFor.get(signal);
  if (known !== undefined) return known;
  const reactions = new Set<() => void>();
  waitingFor.set(signal, reactions);
  signal.addEventListener('abort', () => {
    for (const react of reactions) react();
  });
  return reactions;
}

/** Rejects with the reason of the signal if it aborts before `promise` settles, and then calls `aborted`. */
export function abortable<T>(promise: Promise<T>, signal: AbortSignal | undefined, aborted?: () => void): Promise<T> {
  if (signal === undefined) return promise;
  return new Promise((resolve, reject) => {
    const reactions = reactionsTo(signal);
    const react = (): void => {
      reject(signal.reason as Error);
      aborted?.();
    };
    if (signal.aborted) react();
    else reactions.add(react);
    void promise.then(resolve, reject).then(() => reactions.delete(react));
  });
}
