/** Polls the control interface while the page is visible. */
import { useEffect, useRef, useState } from 'preact/hooks';
import { ask, unreachableSinceMs } from './control-client.ts';

export interface Watched<T> {
  readonly value: T | undefined;
  /** The value, unless it is from the cache. A rate needs the time of a response, and that of a cached one is unknown. */
  readonly fresh: T | undefined;
  readonly error: Error | undefined;
  /** Polls at once, for example after a change. */
  refresh(): void;
}

/** The server may work at most this share of the time for a list. The header of a large cluster adds about 1 %. */
const SHARE = 0.04;

const CACHED = 40;
/** The last response of each path, so that a page appears at once when the user returns to it. */
const cache = new Map<string, unknown>();

function keep(path: string, value: unknown): void {
  cache.delete(path);
  cache.set(path, value);
  const oldest = cache.size > CACHED ? cache.keys().next().value : undefined;
  if (oldest !== undefined) cache.delete(oldest);
}

interface Last<T> {
  readonly path: string | undefined;
  readonly value?: T | undefined;
  readonly error?: Error | undefined;
}

/** Does nothing while `path` is undefined. `idleMs`: how long the server may wait on purpose, which is no work. */
export function useWatched<T>(path: string | undefined, everyMs = 2000, idleMs = 0): Watched<T> {
  const [last, setLast] = useState<Last<T>>({ path: undefined });
  const poll = useRef<() => void>(() => {});

  useEffect(() => {
    if (path === undefined) return;
    const ended = new AbortController();
    let timer: ReturnType<typeof setTimeout> | undefined;
    let earlierMs = 0;
    const request = async (): Promise<void> => {
      clearTimeout(timer);
      if (document.hidden) return;
      const startMs = performance.now();
      let hasFailed = false;
      try {
        const value = await ask<T>(path, { signal: ended.signal });
        keep(path, value);
        setLast({ path, value });
      } catch (error) {
        if (ended.signal.aborted) return;
        hasFailed = true;
        if (unreachableSinceMs.value === undefined) setLast({ path, error: error as Error });
      }
      // A single slow response has waited for a dead node. Then the next one is all the more urgent.
      const workMs = hasFailed ? 0 : performance.now() - startMs - idleMs;
      const pauseMs = Math.max(everyMs, Math.min(workMs, earlierMs) / SHARE);
      earlierMs = workMs;
      if (!ended.signal.aborted) timer = setTimeout(() => void request(), pauseMs);
    };
    poll.current = () => void request();
    const onVisibilityChange = (): void => poll.current();
    document.addEventListener('visibilitychange', onVisibilityChange);
    void request();
    return () => {
      ended.abort();
      clearTimeout(timer);
      document.removeEventListener('visibilitychange', onVisibilityChange);
    };
  }, [path, everyMs, idleMs]);

  const isCurrent = last.path === path;
  const fresh = isCurrent ? last.value : undefined;
  return {
    value: fresh ?? (path === undefined ? undefined : (cache.get(path) as T | undefined)),
    fresh,
    error: isCurrent ? last.error : undefined,
    refresh: () => poll.current(),
  };
}
