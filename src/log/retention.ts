/** Advances the log start offset, and deletes the oldest segments. Source: Apache Kafka's UnifiedLog. */
import type { LogConfig } from './log-config.ts';
import type { LogParts } from './log-parts.ts';
import { OffsetOutOfRange } from './offset-out-of-range.ts';
import type { Segment } from './segment.ts';
import { discard, roll } from './segment-keeper.ts';
import { partitionName } from '../wire/topic-name.ts';

export function advanceLogStartOffset(log: LogParts, offset: number): void {
  if (offset > log.highWatermark) {
    throw new OffsetOutOfRange(
      `Cannot increment the log start offset to ${offset} of partition ${partitionName(log.o.topic, log.o.partition)} ` +
        `since it is larger than the high watermark ${log.highWatermark}`,
    );
  }
  if (offset <= log.startOffset) return;
  log.startOffset = offset;
  log.leaderEpochs.truncateFromStart(offset);
  log.leaderEpochs.save();
  log.producerState.onLogStartOffset(offset);
}

export function deleteOldSegments(log: LogParts): number {
  let count = deleteSegments(log, segmentsBeforeLogStart(retentionView(log)));
  if (!log.config.cleanupPolicy.includes('delete')) return count;
  count += deleteSegments(log, segmentsBeyondSize(retentionView(log)));
  return count + deleteSegments(log, segmentsBeyondTime(retentionView(log)));
}

function retentionView({ segments, config, startOffset, highWatermark, writer, o }: LogParts): RetentionView {
  return {
    segments: segments.values(),
    config,
    logStartOffset: startOffset,
    logEndOffset: writer.queuedOffset,
    highWatermark,
    nowMs: o.clock.now(),
  };
}

function deleteSegments(log: LogParts, doomed: readonly Segment[]): number {
  const { segments, reader, writer } = log;
  const last = doomed[doomed.length - 1];
  if (last === undefined) return 0;
  if (last === segments.active) roll(log, writer.queuedOffset);
  advanceLogStartOffset(log, segments.higher(last.baseOffset)?.baseOffset ?? log.startOffset);
  discard(log, doomed);
  reader.forgetPlaces();
  return doomed.length;
}

export interface RetentionView {
  readonly segments: readonly Segment[];
  readonly config: LogConfig;
  readonly logStartOffset: number;
  readonly logEndOffset: number;
  readonly highWatermark: number;
  readonly nowMs: number;
}

type Rule = (segment: Segment, next: Segment | undefined) => boolean;

/** Never includes a segment with records above the high watermark, or an empty active segment. */
function oldestWhile(view: RetentionView, rule: Rule): Segment[] {
  const found: Segment[] = [];
  for (const [index, segment] of view.segments.entries()) {
    const next = view.segments[index + 1];
    const endOffset = next?.baseOffset ?? view.logEndOffset;
    if (view.highWatermark < endOffset || (next === undefined && segment.size === 0) || !rule(segment, next)) break;
    found.push(segment);
  }
  return found;
}

export const segmentsBeforeLogStart = (view: RetentionView): Segment[] =>
  oldestWhile(view, (_, next) => next !== undefined && next.baseOffset <= view.logStartOffset);

/** The oldest segments that can be deleted while the log keeps at least retention.bytes. */
export function segmentsBeyondSize(view: RetentionView): Segment[] {
  const { retentionBytes } = view.config;
  let excess = -retentionBytes;
  for (const segment of view.segments) excess += segment.size;
  if (retentionBytes < 0 || excess < 0) return [];
  return oldestWhile(view, (segment) => {
    if (excess < segment.size) return false;
    excess -= segment.size;
    return true;
  });
}

export function segmentsBeyondTime(view: RetentionView): Segment[] {
  const { retentionMs } = view.config;
  if (retentionMs < 0) return [];
  return oldestWhile(view, (segment) => view.nowMs - segment.largestTimestamp() > retentionMs);
}
