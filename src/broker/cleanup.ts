/** Reverts one startup step, when the broker stops or a later step fails. */
export type Cleanup = () => Promise<void> | void;

/**
 * Closes the listeners first, although they were opened first, so that no client reaches a
 * half-stopped broker. Then reverts all other steps in reverse order. If a step fails, the
 * remaining steps still run.
 */
export async function runCleanups(cleanups: readonly Cleanup[]): Promise<void> {
  const [closeListeners, ...otherCleanups] = cleanups;
  const failures: unknown[] = [];

  for (const cleanup of [closeListeners, ...otherCleanups.reverse()]) {
    try {
      await cleanup?.();
    } catch (error) {
      failures.push(error);
    }
  }

  if (failures.length > 0) throw failures[0];
}
