/** The state of a log. The modules of this folder share it; other code does not see it. */
import type { Timer } from '../world/clock.ts';
import { StorageFailure } from '../world/files.ts';
import type { CompactionGate } from './compaction/compaction-gate.ts';
import type { FileHandles } from './file-handles.ts';
import type { LeaderEpochs } from './leader-epochs.ts';
import type { LogConfig } from './log-config.ts';
import type { LogOptions } from './log-contract.ts';
import type { LogReader } from './log-reader.ts';
import type { LogWriter } from './log-writer.ts';
import type { ProducerState } from './producer-state.ts';
import type { Segments } from './segments.ts';
import type { LogTail } from './tail-memory.ts';

export interface LogParts {
  readonly o: LogOptions;
  readonly topicId: string | null;
  readonly handles: FileHandles;
  readonly segments: Segments;
  readonly leaderEpochs: LeaderEpochs;
  readonly producerState: ProducerState;
  readonly writer: LogWriter;
  readonly reader: LogReader;
  readonly tail: LogTail;
  config: LogConfig;
  /** The partition's directory; changes when the partition is moved. */
  directory: string;
  startOffset: number;
  highWatermark: number;
  gapOffset: number | undefined;
  /** Called after each change of `writtenOffset`, and once with the failure. */
  listeners: readonly ((failure?: StorageFailure) => void)[];
  failure: StorageFailure | undefined;
  closed: boolean;
  readonly compaction: CompactionGate;
  /** Timers that remove deleted files after file.delete.delay.ms. */
  removals: readonly Timer[];
  /** Resolves when the deleted files whose delay has passed are removed; undefined if there were none. */
  removing: Promise<void> | undefined;
}

export function setHighWatermark(log: LogParts, offset: number): void {
  log.highWatermark = Math.min(Math.max(offset, log.startOffset), log.writer.queuedOffset);
  log.producerState.onHighWatermark(log.highWatermark);
}

export function lastStableOffset({ producerState, highWatermark, startOffset }: LogParts): number {
  const unstable = producerState.firstUnstableOffset;
  if (unstable === undefined || unstable >= highWatermark) return highWatermark;
  return Math.max(unstable, startOffset);
}

/**
 * Runs a disk operation. No operation runs after the disk has failed; a failure takes the log offline and is thrown to the caller
 * as StorageFailure.
 */
export function guarded<T>(log: LogParts, run: () => T): T {
  if (log.failure !== undefined) throw log.failure;
  try {
    return run();
  } catch (error) {
    throw noted(log, error);
  }
}

/** Like `guarded`, but for asynchronous operations. */
export async function guardedLater<T>(log: LogParts, run: () => Promise<T>): Promise<T> {
  if (log.failure !== undefined) throw log.failure;
  try {
    return await run();
  } catch (error) {
    throw noted(log, error);
  }
}

function noted(log: LogParts, error: unknown): unknown {
  if (error instanceof StorageFailure) log.writer.fail(error);
  return error;
}
