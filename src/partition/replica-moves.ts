/**
 * Moves partitions to other log directories while they are in use (KIP-113). A future log copies
 * the current log. Once the future log has caught up, its directory is recorded in the metadata
 * log. The future log then replaces the current log between two requests.
 *
 * Invariants:
 * - the future log has stored all acknowledged records when it replaces the current log;
 * - the future log replaces the current log only if both have the same end offset, which is checked
 *   in the same turn of the event loop;
 * - the old log is renamed only after the metadata log names the new directory, and the future log
 *   gets its final name only after that rename is durable. So after any crash or power failure, the
 *   partition has exactly one log, or a future log that is known to replace the old log;
 * - the future log repeats each truncation of the current log before it copies more records or
 *   replaces that log;
 * - a partition has at most one move. If a directory fails, all moves from and to it end;
 * - a move stops at a batch that it cannot copy. It keeps its future log until it is cancelled, or
 *   until a startup resumes it.
 *
 * Source: Apache Kafka's ReplicaAlterLogDirsThread and LogManager.replaceCurrentWithFutureLog.
 * Apache Kafka renames the future log first.
 */
import { assertNeverRejects } from '../basics/never-rejects.ts';
import { internalSizes } from '../config/internal-sizes.ts';
import type { LogDirectory } from '../log/directories/log-directory.ts';
import type { Log } from '../log/log.ts';
import { OffsetOutOfRange } from '../log/reading/offset-out-of-range.ts';
import { CorruptBatch } from '../log/segments/corrupt-batch.ts';
import { ErrorCode } from '../wire/generated/errors.ts';
import { RecordBatch } from '../wire/record-batch.ts';
import type { Clock, Timer } from '../world/clock.ts';
import { StorageFailure } from '../world/files.ts';
import { runIgnoringDiskFailure } from './existing-logs.ts';
import type { Partition } from './partition.ts';
import type { ReplicaDirectories } from './replica-directories.ts';
import {
  appendCopiedBatches,
  findMissingOffset,
  isFirstBatchBelowOffset,
  RefusedBatch,
  truncateReplicaToMatchSourceLog,
} from './replica-source.ts';

/** The log directory of a replica, as recorded in the metadata log. */
export interface ReplicaAssignment {
  readonly topicId: string;
  readonly partitionIndex: number;
  readonly directoryId: string;
}

export interface ReplicaMovesOptions {
  readonly clock: Clock;
  readonly replicaDirectories: ReplicaDirectories;
  /**
   * Resolves with NONE once the assignment is recorded, or with undefined if the metadata log is
   * closed.
   */
  assignReplicaToDirectory(assignment: ReplicaAssignment): Promise<ErrorCode | undefined>;
  /** num.replica.alter.log.dirs.threads: the number of concurrent moves. Further moves wait. */
  readonly maxConcurrentMoves: number;
  /** The current value of replica.alter.log.dirs.io.max.bytes.per.second, which all moves share. */
  getMaxBytesPerSecond(): number;
  readonly warn?: ((message: string) => void) | undefined;
}

interface Move {
  readonly partition: Partition;
  readonly source: LogDirectory;
  readonly destination: LogDirectory;
  readonly futureLog: Log;
  /**
   * The current log when the move started. Its compaction is paused during the move. Otherwise the
   * future log might keep an uncompacted copy of a part that counts as compacted.
   */
  readonly originalLog: Log;
  /** Whether the assignment to the new directory has been requested. */
  isAssignmentRequested: boolean;
  isAssignmentRecorded: boolean;
  hasEnded: boolean;
  /**
   * Below this offset, missing offsets in the current log have been checked: they are real gaps,
   * and hide no damaged batches.
   */
  verifiedOffset: number;
  /** The lowest offset of the truncations that the future log has not repeated yet. */
  truncationOffset?: number | undefined;
}

/**
 * The pause before a move tries again when it could not copy or proceed. Also the longest delay
 * before the rate limit is read again.
 */
const RETRY_MS = 100;
/**
 * A move retries after these errors, because the client was told that it has begun. So the move
 * outlasts an outage of the controller, and waits until a replica that has lost its directory has
 * caught up.
 */
const RETRIABLE_ASSIGNMENT_ERRORS: readonly ErrorCode[] = [
  ErrorCode.REQUEST_TIMED_OUT,
  ErrorCode.NOT_CONTROLLER,
  ErrorCode.REPLICA_NOT_AVAILABLE,
];

export class ReplicaMoves {
  readonly #options: ReplicaMovesOptions;
  readonly #moves = new Map<Partition, Move>();
  /** Active moves, and the disk operations that complete them. */
  readonly #runningTasks = new Set<Promise<void>>();
  /**
   * For each partition, the running renames of folders after its move has completed or was
   * cancelled. The promises never reject.
   */
  readonly #renamesByPartition = new WeakMap<Partition, Promise<unknown>>();
  readonly #resumeCallbacks = new Set<() => void>();
  #activeMoveCount = 0;
  readonly #queuedMoveStarters: (() => void)[] = [];
  #isStopped = false;

  constructor(options: ReplicaMovesOptions) {
    this.#options = options;
  }

  destinationOf(partition: Partition): LogDirectory | undefined {
    return this.#moves.get(partition)?.destination;
  }

  /**
   * Whether a move has asked to record its destination in the metadata log. Such a move records the
   * old directory again if it does not complete.
   */
  hasRequestedAssignment(partition: Partition): boolean {
    return this.#moves.get(partition)?.isAssignmentRequested === true;
  }

  /**
   * Starts or resumes a move. `futureLog` is the future log in `destination`. A resumed move
   * records its destination again, because the startup has recorded the directory of the current
   * log.
   */
  begin(partition: Partition, destination: LogDirectory, futureLog: Log): void {
    const source = this.#options.replicaDirectories.get(partition);
    if (source === undefined) {
      throw new Error(`${partition.name} is in no log directory, and cannot be moved`);
    }

    const originalLog = partition.log;
    const move: Move = {
      partition,
      source,
      destination,
      futureLog,
      originalLog,
      isAssignmentRequested: false,
      isAssignmentRecorded: false,
      hasEnded: false,
      verifiedOffset: 0,
    };

    this.#moves.set(partition, move);
    partition.onTruncation = (offset) => {
      move.truncationOffset = Math.min(offset, move.truncationOffset ?? offset);
    };

    const moveTask = this.#run(move, originalLog.compactionGate.pause())
      .catch((error: unknown) => this.#handleError(move, error))
      .finally(() => this.#runningTasks.delete(moveTask));
    this.#runningTasks.add(moveTask);
  }

  #handleError(move: Move, error: unknown): void {
    // The failed directory is now offline. The partition stays in its current directory.
    if (error instanceof StorageFailure) return this.#end(move);
    if (!(error instanceof CorruptBatch || error instanceof RefusedBatch)) throw error;
    if (move.hasEnded) return;

    const { partition, source, destination, futureLog } = move;
    if (error instanceof RefusedBatch) {
      partition.log.reportDamage(futureLog.logEndOffset, error.reason);
    }
    this.#options.warn?.(
      `the move of ${partition.name} to ${destination.path} has stopped at a batch that it cannot copy; ` +
        `the partition is still served from ${source.path}; see docs/troubleshooting.md#stored-data`,
    );
    this.#restoreAssignment(move);
  }

  /**
   * Returns a promise while a completed or cancelled move renames its folders. Wait for it before
   * starting another move, which would give the partition two future logs, or creating a partition
   * of the same name, which would take over the old folder.
   */
  pendingRenamesOf(partition: Partition): Promise<unknown> | undefined {
    return this.#renamesByPartition.get(partition);
  }

  #trackRenames({ partition }: Move, renames: Promise<void>): Promise<void> {
    const trackedRenames = renames.finally(() => this.#renamesByPartition.delete(partition));
    this.#renamesByPartition.set(partition, Promise.allSettled([trackedRenames]));
    return trackedRenames;
  }

  /** Cancels the partition's move, if there is one, and deletes the future log. */
  async cancel(partition: Partition): Promise<void> {
    const move = this.#moves.get(partition);
    if (move === undefined) {
      await this.pendingRenamesOf(partition);
      return;
    }

    this.#end(move);
    if (partition.unavailabilityError === ErrorCode.NONE) this.#restoreAssignment(move);
    const retirement = runIgnoringDiskFailure(() => move.destination.retire(move.futureLog));
    await this.#trackRenames(move, retirement);
  }

  /**
   * Ends all moves from and to the directory. Their future logs stay on disk, so that the next
   * startup resumes the moves.
   */
  handleDirectoryFailure(directory: LogDirectory): void {
    for (const move of [...this.#moves.values()]) {
      if (move.source !== directory && move.destination !== directory) continue;

      this.#end(move);
      move.destination.unregister(move.futureLog);
      this.#restoreAssignment(move);
    }
  }

  /**
   * Stops all moves without finishing them. Resolves when the reads, writes, metadata requests and
   * renames that they have already begun are complete.
   */
  async stop(): Promise<void> {
    this.#isStopped = true;
    for (const resume of this.#resumeCallbacks) resume();
    for (const startMove of this.#queuedMoveStarters.splice(0)) startMove();
    await this.waitUntilIdle();
  }

  /** Resolves when no move is active and all disk operations of moves have completed. */
  async waitUntilIdle(): Promise<void> {
    while (this.#runningTasks.size > 0) await Promise.all(this.#runningTasks);
  }

  #end(move: Move): void {
    if (move.hasEnded) return;

    move.hasEnded = true;
    move.originalLog.compactionGate.resume();
    move.partition.onTruncation = undefined;
    this.#moves.delete(move.partition);
  }

  #isEndedOrStopped(move: Move): boolean {
    return move.hasEnded || this.#isStopped;
  }

  async #run(move: Move, compactionPaused: Promise<void>): Promise<void> {
    await compactionPaused;
    // Waits for a truncation of the log that is in progress, if there is one.
    await move.partition.truncating;

    if (this.#activeMoveCount < this.#options.maxConcurrentMoves) this.#activeMoveCount++;
    else await new Promise<void>((resolve) => this.#queuedMoveStarters.push(resolve));

    try {
      if (!this.#isEndedOrStopped(move)) await this.#performMove(move);
    } finally {
      const startNextMove = this.#queuedMoveStarters.shift();
      if (startNextMove === undefined) this.#activeMoveCount--;
      else startNextMove();
    }
  }

  async #performMove(move: Move): Promise<void> {
    await truncateReplicaToMatchSourceLog(move.futureLog, move.partition.log);

    for (;;) {
      await this.#copyUntilCaughtUp(move);
      if (this.#isEndedOrStopped(move)) return;

      // The metadata log names the new directory before the logs are swapped. After a crash, that
      // is how the startup knows which of the two logs to keep.
      if (!move.isAssignmentRecorded) {
        move.isAssignmentRequested = true;
        const error = await this.#recordAssignment(move.partition, move.destination);
        if (this.#isEndedOrStopped(move)) return;
        if (error === undefined) return this.#end(move);

        if (error === ErrorCode.NONE) move.isAssignmentRecorded = true;
        else if (RETRIABLE_ASSIGNMENT_ERRORS.includes(error)) await this.#throttle(move, 0);
        else return this.cancel(move.partition);
        continue;
      }

      // With flush.messages, hold back the current log's acknowledgements during the swap.
      // Otherwise a busy log would always have synced more than the future log.
      const { log } = move.partition;
      const acknowledgesAfterSync = log.config.flushMessages < Number.MAX_SAFE_INTEGER;
      const releaseHold = acknowledgesAfterSync ? log.holdWrittenOffset() : undefined;
      let isSwapped: boolean;
      try {
        // The old log is about to be deleted. Without this sync, a power failure could lose records
        // that were already safe on the old disk.
        await move.futureLog.flush();
        if (this.#isEndedOrStopped(move)) return;
        if (move.truncationOffset !== undefined) continue;
        isSwapped = this.#trySwapLogs(move);
      } finally {
        releaseHold?.();
      }
      if (isSwapped) return this.#trackRenames(move, this.#finalizeOnDisk(move, log));

      // Pause if there is nothing to copy. Otherwise the loop would never yield to the event loop,
      // and the current log's sync could never end.
      if (move.futureLog.logEndOffset >= log.writtenOffset) await this.#throttle(move, 0);
    }
  }

  async #copyUntilCaughtUp(move: Move): Promise<void> {
    const { futureLog } = move;
    const { log } = move.partition;

    while (!this.#isEndedOrStopped(move)) {
      if (move.truncationOffset !== undefined) {
        await this.#repeatTruncation(move, move.truncationOffset);
      } else if (log.gapOffset !== undefined) {
        // The current log is a follower's and has lost records in a power failure. Wait until it
        // has fetched them again, because a future log that copied the gap would not know that they
        // are missing.
        await this.#throttle(move, 0);
      } else if (futureLog.logEndOffset < log.logStartOffset) {
        // The next records to copy have been deleted, and so have all that were copied before.
        await futureLog.truncateFullyAndStartAt(log.logStartOffset);
      } else if (futureLog.logEndOffset < log.writtenOffset) {
        await this.#copyStep(move).catch((error: unknown) => {
          // The offset was deleted or truncated during the read. The next round handles that.
          if (!(error instanceof OffsetOutOfRange)) throw error;
        });
      } else {
        return;
      }
    }
  }

  async #repeatTruncation(move: Move, offset: number): Promise<void> {
    move.truncationOffset = undefined;
    await Promise.all([move.futureLog.truncateTo(offset), move.partition.truncating]);
  }

  async #copyStep(move: Move): Promise<void> {
    const { futureLog } = move;
    const { log } = move.partition;
    const bytesPerSecond = this.#options.getMaxBytesPerSecond();
    if (bytesPerSecond === 0) return this.#throttle(move, 0);

    const offset = futureLog.logEndOffset;
    const { records, sizeInBytes } = await log.read(offset, {
      maxBytes: Math.min(internalSizes.moveStepBytes, Math.max(1, bytesPerSecond)),
      minOneBatch: true,
      readBound: 'logEnd',
    });
    // After a truncation, the batches just read may no longer be in the current log.
    if (this.#isEndedOrStopped(move) || move.truncationOffset !== undefined) return;

    // If offsets are missing, verify that damage does not hide their records, which would be
    // deleted with the old log.
    const chunks = [records].flat();
    const unverifiedOffset = Math.max(offset, move.verifiedOffset);
    const missingOffset =
      sizeInBytes === 0 ? unverifiedOffset : findMissingOffset(chunks, unverifiedOffset);
    if (missingOffset !== undefined && missingOffset < log.writtenOffset) {
      move.verifiedOffset = await log.verifySegmentAt(missingOffset);
      return;
    }

    if (sizeInBytes > 0) await this.#appendToFutureLog(move, chunks);
    await this.#throttle(move, sizeInBytes);
  }

  async #appendToFutureLog(move: Move, chunks: readonly Buffer[]): Promise<void> {
    const { futureLog } = move;
    const [firstChunk] = chunks;

    // The log start offset may lie within a batch, which can only be copied whole. The empty future
    // log then restarts where that batch begins, since it would refuse lower offsets.
    const isFirstAppend = firstChunk !== undefined && futureLog.sizeInBytes === 0;
    if (isFirstAppend && isFirstBatchBelowOffset(chunks, futureLog.logEndOffset)) {
      await futureLog.truncateFullyAndStartAt(new RecordBatch(firstChunk, 0).baseOffset);
      if (this.#isEndedOrStopped(move)) return;
    }

    appendCopiedBatches(futureLog, chunks);
  }

  /**
   * Pauses for as long as the current rate limit requires after the copied bytes. Always yields to
   * the event loop.
   */
  #throttle(move: Move, copiedBytes: number): Promise<void> {
    const { clock } = this.#options;
    const startMs = clock.monotonic();

    return new Promise((resolve) => {
      let timer: Timer | undefined;
      const resume = (): void => {
        this.#resumeCallbacks.delete(resume);
        timer?.cancel();
        resolve();
      };

      const scheduleResume = (): void => {
        const pauseMs =
          copiedBytes === 0
            ? RETRY_MS
            : (copiedBytes * 1000 * this.#activeMoveCount) / this.#options.getMaxBytesPerSecond();
        const remainingMs = this.#isEndedOrStopped(move)
          ? 0
          : startMs + pauseMs - clock.monotonic();

        if (remainingMs >= 1) {
          timer = clock.after(Math.min(Math.ceil(remainingMs), RETRY_MS), scheduleResume);
        } else if (timer === undefined) {
          clock.endOfTurn(resume);
        } else {
          resume();
        }
      };

      this.#resumeCallbacks.add(resume);
      scheduleResume();
    });
  }

  /**
   * Records the partition's current directory in the metadata log again, if the move has requested
   * another one.
   */
  #restoreAssignment(move: Move): void {
    if (!move.isAssignmentRequested) return;

    move.isAssignmentRequested = false;
    assertNeverRejects(this.#recordAssignment(move.partition, move.source));
  }

  #recordAssignment(
    { topicId, index }: Partition,
    { directoryId }: LogDirectory,
  ): Promise<ErrorCode | undefined> {
    return this.#options.assignReplicaToDirectory({ topicId, partitionIndex: index, directoryId });
  }

  /**
   * Copies the last batches and makes the future log the partition's log, all synchronously.
   * Returns false without a swap if some of these batches cannot be read synchronously, or need a
   * sync.
   */
  #trySwapLogs(move: Move): boolean {
    const { partition, source, destination, futureLog } = move;
    const { log } = partition;

    // Producers wait for the batches that are still queued, so these have to be copied, too.
    while (futureLog.logEndOffset < log.logEndOffset) {
      const queuedBatches = log.readIncludingQueued(
        futureLog.logEndOffset,
        internalSizes.moveStepBytes,
      );
      if (queuedBatches === undefined || queuedBatches.sizeInBytes === 0) return false;

      const { chunks } = queuedBatches;
      if (isFirstBatchBelowOffset(chunks, futureLog.logEndOffset)) return false;
      appendCopiedBatches(futureLog, chunks);
    }

    // Swap only if the future log has written as much as the old one. Otherwise a crash after the
    // swap would lose acknowledged records.
    futureLog.writeQueuedBatches();
    if (futureLog.writtenOffset < log.writtenOffset) return false;

    futureLog.setHighWatermark(log.highWatermark);
    futureLog.advanceLogStartOffset(log.logStartOffset);

    // Since its last restart, the old log may no longer count some completed transactions with
    // unreplicated markers as unstable. The future log has counted them again while copying, so
    // release them, or the last stable offset would decrease.
    const firstUnstableOffset = log.producerState.firstUnstableOffset ?? log.logEndOffset;
    futureLog.producerState.releaseTransactionsBelow(firstUnstableOffset);

    destination.promoteFutureLog(futureLog);
    source.unregister(log);
    partition.replaceLog(futureLog);
    this.#options.replicaDirectories.set(partition, destination);
    this.#end(move);
    return true;
  }

  async #finalizeOnDisk({ source, destination, futureLog }: Move, replacedLog: Log): Promise<void> {
    const cleanedOffset = source.getCleanedOffset(replacedLog);

    // Retire the old log before the future log gets its final name. In the other order, a crash in
    // between would leave the partition with two current logs.
    await runIgnoringDiskFailure(() => source.retire(replacedLog));
    await destination.settle(futureLog);

    if (cleanedOffset !== undefined) await destination.setCleanedOffset(futureLog, cleanedOffset);
    await destination.checkpoint();
    if (source.failure === undefined) await source.checkpoint();
  }
}
