/** Waits for a state that no event announces. */

const PATIENCE_MS = 150_000;
const LONGEST_INTERVAL_MS = 50;
const SHORTEST_INTERVAL_MS = 2;

export const pause = (ms: number): Promise<void> => new Promise((resolve) => setTimeout(resolve, ms));

/**
 * Repeats a request until `isDone` accepts its result. By default, any result except undefined and false is accepted. After a
 * timeout, rejects with the name of the condition and the last result.
 */
export async function until<T>(
  what: string,
  ask: () => T | undefined | Promise<T | undefined>,
  isDone: (answer: T) => boolean = (answer) => answer !== false,
  patienceMs = PATIENCE_MS,
): Promise<T> {
  const isAccepted = (answer: T | undefined): answer is T => answer !== undefined && isDone(answer);
  const answer = await lastAnswer(ask, isAccepted, patienceMs);
  if (isAccepted(answer)) return answer;
  const shown = JSON.stringify(answer, (_key, value: unknown) => (typeof value === 'bigint' ? Number(value) : value));
  throw new Error(`${what}: not within ${patienceMs / 1000} s; the last answer was ${shown}`);
}

/** Like `until`, but also resolves after a timeout, with the last result. */
export async function lastAnswer<T>(
  ask: () => T | Promise<T>,
  isDone: (answer: T) => boolean,
  patienceMs = PATIENCE_MS,
): Promise<T> {
  const begun = performance.now();
  for (;;) {
    const answer = await ask();
    const passedMs = performance.now() - begun;
    if (isDone(answer) || passedMs > patienceMs) return answer;
    // The interval grows with the time, because benchmarks measure startups that take only a tenth of a second.
    await pause(Math.min(Math.max(passedMs / 100, SHORTEST_INTERVAL_MS), LONGEST_INTERVAL_MS));
  }
}
