/** Polls a path of Blumfeld's HTTP API while the page is visible. */
import { useEffect, useRef, useState } from 'preact/hooks';
import { requestApi, unreachableSinceMs } from './control-client.ts';

export interface PolledResource<T> {
  readonly value: T | undefined;
  /**
   * The value, unless it is from the cache. Use it to compute rates, which need the time of a
   * response. The time of a cached response is unknown.
   */
  readonly uncachedValue: T | undefined;
  readonly error: Error | undefined;
  /** Polls at once, for example after a change. */
  refresh(): void;
}

/**
 * The largest share of time that one poller's requests may take; slow responses lengthen the pause
 * between polls. The page's content and its header poll separately, and the manual promises 5 % for
 * both together.
 */
const MAX_LOAD_RATIOS = { content: 0.03, header: 0.02 };

interface PollOptions {
  /**
   * How long the server may wait on purpose before it responds. This time is subtracted from the
   * response time that lengthens the pause between polls.
   */
  readonly idleMs?: number;
  readonly shownIn?: keyof typeof MAX_LOAD_RATIOS;
}

const MAX_CACHE_ENTRIES = 40;
/** The last response of each path, so that a page appears at once when the user returns to it. */
const cache = new Map<string, unknown>();

function addToCache(path: string, value: unknown): void {
  cache.delete(path);
  cache.set(path, value);

  const oldestPath = cache.size > MAX_CACHE_ENTRIES ? cache.keys().next().value : undefined;
  if (oldestPath !== undefined) cache.delete(oldestPath);
}

interface PollResult<T> {
  readonly path: string | undefined;
  readonly value?: T | undefined;
  readonly error?: Error | undefined;
}

/**
 * Requests `path` repeatedly, with a pause of at least `intervalMs`, and returns the latest
 * response. Does nothing while `path` is undefined.
 */
export function usePolledResource<T>(
  path: string | undefined,
  intervalMs = 2000,
  { idleMs = 0, shownIn = 'content' }: PollOptions = {},
): PolledResource<T> {
  const [lastResult, setLastResult] = useState<PollResult<T>>({ path: undefined });
  const pollNowRef = useRef<() => void>(() => {});

  useEffect(() => {
    if (path === undefined) return;

    const abortController = new AbortController();
    let timer: ReturnType<typeof setTimeout> | undefined;
    let previousWorkMs = 0;

    const fetchAndReschedule = async (): Promise<void> => {
      clearTimeout(timer);
      if (document.hidden) return;

      const startMs = performance.now();
      let hasFailed = false;
      try {
        const value = await requestApi<T>(path, { signal: abortController.signal });
        addToCache(path, value);
        setLastResult({ path, value });
      } catch (error) {
        if (abortController.signal.aborted) return;
        hasFailed = true;
        if (unreachableSinceMs.value === undefined) setLastResult({ path, error: error as Error });
      }

      // Only two slow responses in a row lengthen the pause. A single one may have waited for a
      // dead node, and then the next poll is all the more urgent.
      const workMs = hasFailed ? 0 : performance.now() - startMs - idleMs;
      const sustainedWorkMs = Math.min(workMs, previousWorkMs);
      const pauseMs = Math.max(intervalMs, sustainedWorkMs / MAX_LOAD_RATIOS[shownIn]);
      previousWorkMs = workMs;
      if (!abortController.signal.aborted) {
        timer = setTimeout(() => void fetchAndReschedule(), pauseMs);
      }
    };

    pollNowRef.current = () => void fetchAndReschedule();
    const onVisibilityChange = (): void => pollNowRef.current();
    document.addEventListener('visibilitychange', onVisibilityChange);
    void fetchAndReschedule();

    return () => {
      abortController.abort();
      clearTimeout(timer);
      document.removeEventListener('visibilitychange', onVisibilityChange);
    };
  }, [path, intervalMs, idleMs, shownIn]);

  const isCurrent = lastResult.path === path;
  const freshValue = isCurrent ? lastResult.value : undefined;

  return {
    value: freshValue ?? (path === undefined ? undefined : (cache.get(path) as T | undefined)),
    uncachedValue: freshValue,
    error: isCurrent ? lastResult.error : undefined,
    refresh: () => pollNowRef.current(),
  };
}
