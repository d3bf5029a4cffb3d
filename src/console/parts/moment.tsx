/** A point in time in a list: the date and the time of day. On narrow pages, the date is above the time. */
import type { JSX } from 'preact';
import { clockTime, day } from '../formatting.ts';

export function Moment({ ms }: { readonly ms: number }): JSX.Element {
  return (
    <time class="moment mono">
      <span class="dim">{day(ms)}</span> {clockTime(ms)}
    </time>
  );
}
