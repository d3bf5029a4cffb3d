/**
 * The latest requests of a connection: a lane for each API, with a bar for the duration of each
 * request.
 */
import type { JSX } from 'preact';
import { formatTimeOfDay, formatDuration } from '../formatting.ts';
import type { RequestSummary } from '../../control/operations/requests.ts';
import { hasRequestFailed } from './request-log.ts';

const WINDOW_MS = 30_000;
const LANE_HEIGHT = 18;

export function Timeline({
  requests,
}: {
  readonly requests: readonly RequestSummary[];
}): JSX.Element | null {
  const [latestRequest] = requests;
  if (latestRequest === undefined) return null;

  const endMs = latestRequest.timeMs + (latestRequest.durationMs ?? 0);
  const visibleRequests = requests.filter(({ timeMs }) => timeMs > endMs - WINDOW_MS);
  const lanes = [...new Set(visibleRequests.map(({ api }) => api))].sort();
  const toXPercent = (ms: number): number => Math.max(0, 100 - ((endMs - ms) / WINDOW_MS) * 100);

  return (
    <figure class="timeline" aria-label={`Requests of the last ${formatDuration(WINDOW_MS)}`}>
      <div class="lanes">
        {lanes.map((api) => (
          <span key={api}>{api}</span>
        ))}
      </div>
      <svg width="100%" height={lanes.length * LANE_HEIGHT} aria-hidden="true">
        {visibleRequests.map((request) => {
          const { id, api, timeMs, durationMs = 0 } = request;
          const widthPercent = Math.max(0.15, (durationMs / WINDOW_MS) * 100);

          return (
            <rect
              key={id}
              class={hasRequestFailed(request) ? 'failed' : undefined}
              x={`${toXPercent(timeMs)}%`}
              y={lanes.indexOf(api) * LANE_HEIGHT + 4}
              width={`${widthPercent}%`}
              height={LANE_HEIGHT - 8}
              rx="1.5"
            >
              <title>{`${api} ${formatTimeOfDay(timeMs)}, ${formatDuration(durationMs)}`}</title>
            </rect>
          );
        })}
      </svg>
    </figure>
  );
}
