/** The state of a log. The modules of this folder share it; other code does not see it. */
import type { Timer } from '../world/clock.ts';
import { StorageFailure } from '../world/files.ts';
import type { CompactionGate } from './compaction/compaction-gate.ts';
import type { FileHandleCache } from './files/file-handles.ts';
import type { LeaderEpochs } from './leader-epochs.ts';
import type { LogConfig } from './log-config.ts';
import type { LogOptions } from './log-contract.ts';
import type { LogReader } from './reading/log-reader.ts';
import type { LogWriter } from './appending/log-writer.ts';
import type { ProducerState } from './producers/producer-state.ts';
import type { LogSegments } from './segments/segments.ts';
import type { LogTailCache } from './reading/tail-cache.ts';

export interface LogState {
  readonly options: LogOptions;
  readonly topicId: string | null;
  readonly handles: FileHandleCache;
  readonly segments: LogSegments;
  readonly leaderEpochs: LeaderEpochs;
  readonly producerState: ProducerState;
  readonly writer: LogWriter;
  readonly reader: LogReader;
  readonly tailCache: LogTailCache;
  config: LogConfig;
  /** The partition's directory; changes when the partition is moved. */
  directory: string;
  startOffset: number;
  highWatermark: number;
  /** Replaces the last stable offset while a truncation rebuilds the producer state. */
  heldLastStableOffset: number | undefined;
  /**
   * Where a power failure may have left a gap in the records. A follower fetches again from here.
   */
  gapOffset: number | undefined;
  /** Called after each change of `writtenOffset`, and once with the failure. */
  writeListeners: readonly ((failure?: StorageFailure) => void)[];
  failure: StorageFailure | undefined;
  isClosed: boolean;
  /** Lets other work pause and resume the compaction of this log. */
  readonly compactionGate: CompactionGate;
  /** Timers that remove deleted files after file.delete.delay.ms. */
  removalTimers: readonly Timer[];
  /**
   * Resolves when the deleted files whose delay has passed are removed; undefined if there were
   * none.
   */
  pendingRemoval: Promise<void> | undefined;
}

export function setHighWatermark(log: LogState, offset: number): void {
  log.highWatermark = Math.min(Math.max(offset, log.startOffset), log.writer.queuedEndOffset);
  log.producerState.onHighWatermark(log.highWatermark);
}

export function computeLastStableOffset({
  producerState,
  highWatermark,
  heldLastStableOffset,
  startOffset,
}: LogState): number {
  const firstUnstableOffset = heldLastStableOffset ?? producerState.firstUnstableOffset;
  if (firstUnstableOffset === undefined || firstUnstableOffset >= highWatermark) {
    return highWatermark;
  }
  return Math.max(firstUnstableOffset, startOffset);
}

/**
 * Runs a disk operation. No operation runs after the disk has failed; a failure takes the log
 * offline and is thrown to the caller as StorageFailure. A CorruptBatch is reported, and the log
 * stays online.
 */
export function runDiskOperation<T>(log: LogState, run: () => T): T {
  if (log.failure !== undefined) throw log.failure;

  try {
    return run();
  } catch (error) {
    throw recordDiskError(log, error);
  }
}

/** Like `runDiskOperation`, but for asynchronous operations. */
export async function runDiskOperationAsync<T>(log: LogState, run: () => Promise<T>): Promise<T> {
  if (log.failure !== undefined) throw log.failure;

  try {
    return await run();
  } catch (error) {
    throw recordDiskError(log, error);
  }
}

export function recordDiskError(log: LogState, error: unknown): unknown {
  if (error instanceof StorageFailure) log.writer.fail(error);
  else log.reader.reportIfCorrupt(error);
  return error;
}
