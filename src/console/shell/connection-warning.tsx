/** Warns while the broker is unreachable, and retries until it is back. */
import type { JSX } from 'preact';
import { useEffect } from 'preact/hooks';
import { requestApi, unreachableSinceMs, unreachableReason } from '../control-client.ts';
import { formatTimeOfDay } from '../formatting.ts';

const RETRY_INTERVAL_MS = 1000;

export function ConnectionWarning(): JSX.Element | null {
  const sinceMs = unreachableSinceMs.value;
  useEffect(() => {
    if (sinceMs === undefined) return;
    const timer = setInterval(() => void requestApi('broker').catch(() => {}), RETRY_INTERVAL_MS);
    return () => clearInterval(timer);
  }, [sinceMs]);

  if (sinceMs === undefined) return null;

  const sinceTimeElement = <time>{formatTimeOfDay(sinceMs).slice(0, 8)}</time>;
  return (
    <p class="lost" role="alert">
      {unreachableReason.value === undefined ? (
        <>
          {location.host} has been unreachable since {sinceTimeElement}.
        </>
      ) : (
        <>
          Since {sinceTimeElement}: {unreachableReason.value}.
        </>
      )}{' '}
      All data below is older. The page reconnects automatically.
    </p>
  );
}
