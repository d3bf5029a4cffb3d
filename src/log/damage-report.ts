/** Tells the operator about stored batches that cannot be used. */
import type { LogState } from './log-state.ts';
import type { Segment } from './segments/segment.ts';

/** Readers retry, and would fill the broker's log with the same line. */
const reportedReasonsBySegment = new WeakMap<Segment, Set<string>>();

export function reportDamage(
  { segments, options }: LogState,
  offset: number,
  reason: string,
): void {
  const segment = segments.floorSegment(offset) ?? segments.first;
  const reportedReasons = reportedReasonsBySegment.get(segment) ?? new Set();
  if (reportedReasons.has(reason)) return;

  reportedReasonsBySegment.set(segment, reportedReasons.add(reason));
  options.onDamage?.(segment.path, offset, reason);
}
