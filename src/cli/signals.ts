/** Signals that end a command. */

/**
 * Calls `stop` on the first signal, for a clean shutdown. On the second signal, calls
 * `beforeForcedExit` and exits immediately.
 */
export function onShutdownSignals(
  stop: () => void,
  beforeForcedExit: () => void = () => undefined,
): void {
  let signalCount = 0;
  const onSignal = (): void => {
    signalCount++;
    if (signalCount === 1) return stop();
    beforeForcedExit();
    process.exit(1);
  };

  for (const signal of ['SIGTERM', 'SIGINT', 'SIGHUP'] as const) process.on(signal, onSignal);
}

/**
 * Calls `stop` when standard input ends. If another program holds the other end of it as a pipe,
 * that is at the latest when this program ends, even if it is killed.
 */
export function onStdinEnd(stop: () => void): void {
  const { stdin } = process;
  for (const event of ['end', 'error'] as const) stdin.once(event, stop);
  stdin.resume();
  // An open pipe must not keep the process alive after a signal. Files have no `unref`.
  (stdin as Partial<typeof stdin>).unref?.();
}
