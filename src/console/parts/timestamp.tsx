/**
 * A point in time in a list: the date and the time of day. On narrow pages, the date is above the
 * time.
 */
import type { JSX } from 'preact';
import { formatTimeOfDay, formatDate } from '../formatting.ts';

export function Timestamp({ ms }: { readonly ms: number }): JSX.Element {
  return (
    <time class="moment mono">
      <span class="dim">{formatDate(ms)}</span> {formatTimeOfDay(ms)}
    </time>
  );
}
