/**
 * Moves partitions to other log directories while they are in use (KIP-113). A future log copies the current log. Once the future
 * log has caught up, its directory is recorded in the metadata log. The future log then replaces the current log between two
 * requests.
 *
 * Invariants:
 * - the future log contains all acknowledged records when it replaces the current log;
 * - the future log replaces the current log only if both have the same end offset, which is checked in the same turn of the event
 *   loop;
 * - the old log is renamed only after the metadata log names the new directory, and the future log gets its final name only after
 *   that rename is durable. So after any crash or power failure, the partition has exactly one log, or a future log that is known
 *   to replace the old log;
 * - the future log repeats each truncation of the current log before it copies more records or replaces that log;
 * - a partition has at most one move. If a directory fails, all moves from and to it end.
 *
 * Source: Apache Kafka's ReplicaAlterLogDirsThread and LogManager.replaceCurrentWithFutureLog. Apache Kafka renames the future
 * log first.
 */
import type { LogDirectory } from '../log/log-directory.ts';
import type { Log } from '../log/log.ts';
import { ErrorCode } from '../wire/generated/errors.ts';
import { RecordBatch } from '../wire/record-batch.ts';
import type { Clock, Timer } from '../world/clock.ts';
import { StorageFailure } from '../world/files.ts';
import { despiteDiskFailure } from './found-logs.ts';
import type { Partition } from './partition.ts';
import type { ReplicaHomes } from './replica-homes.ts';
import { appendCopied, isFirstBelow, truncateToSource } from './replica-source.ts';

/** The log directory of a replica, as recorded in the metadata log. */
export interface ReplicaAssignment {
  readonly topicId: string;
  readonly partitionIndex: number;
  readonly directoryId: string;
}

export interface ReplicaMovesOptions {
  readonly clock: Clock;
  readonly homes: ReplicaHomes;
  /** Resolves with NONE once the assignment is recorded, or with undefined if the metadata log is closed. */
  assign(assignment: ReplicaAssignment): Promise<ErrorCode | undefined>;
  /** num.replica.alter.log.dirs.threads: the number of concurrent moves. Further moves wait. */
  readonly movesAtOnce: number;
  /** The current value of replica.alter.log.dirs.io.max.bytes.per.second, which all moves share. */
  maxBytesPerSecond(): number;
}

interface Move {
  readonly partition: Partition;
  readonly source: LogDirectory;
  readonly destination: LogDirectory;
  readonly copy: Log;
  /** The current log when the move started. If it were compacted, a part might be copied uncompacted and stay so. */
  readonly original: Log;
  /** Whether the assignment to the new directory has been requested. */
  asked: boolean;
  recorded: boolean;
  ended: boolean;
  /** The lowest offset of the truncations that the future log has not repeated yet. */
  truncationOffset?: number | undefined;
}

/** Number of bytes copied per step. A step blocks the event loop. */
const STEP_BYTES = 256 * 1024;
/** Delay after a step that found no data to copy. Also the longest delay before the rate limit is read again. */
const RETRY_MS = 100;

export class ReplicaMoves {
  readonly #o: ReplicaMovesOptions;
  readonly #moves = new Map<Partition, Move>();
  /** Active moves, and the disk operations that complete them. */
  readonly #running = new Set<Promise<void>>();
  readonly #pausing = new Set<() => void>();
  #underWay = 0;
  readonly #queue: (() => void)[] = [];
  #stopped = false;

  constructor(o: ReplicaMovesOptions) {
    this.#o = o;
  }

  destinationOf(partition: Partition): LogDirectory | undefined {
    return this.#moves.get(partition)?.destination;
  }

  /**
   * Starts or resumes a move. `copy` is the future log in `destination`. A resumed move records its destination again, because
   * the startup has recorded the directory of the current log.
   */
  begin(partition: Partition, destination: LogDirectory, copy: Log): void {
    const source = this.#o.homes.of(partition);
    if (source === undefined) throw new Error(`${partition.name} is in no log directory, and cannot be moved`);
    const original = partition.log;
    const move: Move = { partition, source, destination, copy, original, asked: false, recorded: false, ended: false };
    this.#moves.set(partition, move);
    partition.onTruncation = (offset) => {
      move.truncationOffset = Math.min(offset, move.truncationOffset ?? offset);
    };
    const running = this.#run(move, original.compaction.pause())
      .catch((error: unknown) => {
        // The failed directory is now offline. The partition stays in its current directory.
        if (!(error instanceof StorageFailure)) throw error;
        this.#end(move);
      })
      .finally(() => this.#running.delete(running));
    this.#running.add(running);
  }

  /** Cancels the partition's move, if there is one, and deletes the future log. */
  async cancel(partition: Partition): Promise<void> {
    const move = this.#moves.get(partition);
    if (move === undefined) return;
    this.#end(move);
    if (partition.failure === ErrorCode.NONE) this.#restoreAssignment(move);
    await despiteDiskFailure(() => move.destination.retire(move.copy));
  }

  /** Ends all moves from and to the directory. Their future logs stay on disk, so that the next startup resumes the moves. */
  directoryFailed(directory: LogDirectory): void {
    for (const move of [...this.#moves.values()]) {
      if (move.source !== directory && move.destination !== directory) continue;
      this.#end(move);
      move.destination.release(move.copy);
      this.#restoreAssignment(move);
    }
  }

  /** Stops each move after its current step. Resolves when all of these steps have completed. */
  async stop(): Promise<void> {
    this.#stopped = true;
    for (const resume of this.#pausing) resume();
    for (const begin of this.#queue.splice(0)) begin();
    await this.settled();
  }

  /** Resolves when no move is active and all disk operations of moves have completed. */
  async settled(): Promise<void> {
    while (this.#running.size > 0) await Promise.all(this.#running);
  }

  #end(move: Move): void {
    if (move.ended) return;
    move.ended = true;
    move.original.compaction.resume();
    move.partition.onTruncation = undefined;
    this.#moves.delete(move.partition);
  }

  #isOver(move: Move): boolean {
    return move.ended || this.#stopped;
  }

  async #run(move: Move, paused: Promise<void>): Promise<void> {
    await paused;
    await move.partition.truncating;
    if (this.#underWay < this.#o.movesAtOnce) this.#underWay++;
    else await new Promise<void>((resolve) => this.#queue.push(resolve));
    try {
      if (!this.#isOver(move)) await this.#perform(move);
    } finally {
      const next = this.#queue.shift();
      if (next === undefined) this.#underWay--;
      else next();
    }
  }

  async #perform(move: Move): Promise<void> {
    await truncateToSource(move.copy, move.partition.log);
    for (;;) {
      await this.#copy(move);
      if (this.#isOver(move)) return;
      if (!move.recorded) {
        move.asked = true;
        const error = await this.#record(move.partition, move.destination);
        if (this.#isOver(move)) return;
        if (error === undefined) return this.#end(move);
        if (error !== ErrorCode.NONE) return this.cancel(move.partition);
        move.recorded = true;
        continue;
      }
      await move.copy.flush();
      if (this.#isOver(move)) return;
      if (move.truncationOffset !== undefined) continue;
      const replaced = this.#swap(move);
      if (replaced !== undefined) return this.#finish(move, replaced);
    }
  }

  async #copy(move: Move): Promise<void> {
    const { copy } = move;
    const { log } = move.partition;
    while (!this.#isOver(move)) {
      if (move.truncationOffset !== undefined) await this.#repeatTruncation(move, move.truncationOffset);
      else if (copy.logEndOffset < log.logStartOffset) await copy.truncateFullyAndStartAt(log.logStartOffset);
      else if (copy.logEndOffset < log.writtenOffset) await this.#copyStep(move);
      else return;
    }
  }

  async #repeatTruncation(move: Move, offset: number): Promise<void> {
    move.truncationOffset = undefined;
    await Promise.all([move.copy.truncateTo(offset), move.partition.truncating]);
  }

  async #copyStep(move: Move): Promise<void> {
    const { copy } = move;
    const { log } = move.partition;
    const rate = this.#o.maxBytesPerSecond();
    const maxBytes = Math.min(STEP_BYTES, Math.max(1, rate));
    const read = rate === 0 ? undefined : await log.read(copy.logEndOffset, { maxBytes, minOneBatch: true, upTo: 'logEnd' });
    if (this.#isOver(move) || move.truncationOffset !== undefined) return;
    if (read !== undefined && read.sizeInBytes > 0) await this.#put(move, [read.records].flat());
    await this.#pause(move, read?.sizeInBytes ?? 0);
  }

  async #put(move: Move, chunks: readonly Buffer[]): Promise<void> {
    const { copy } = move;
    const [first] = chunks;
    if (first !== undefined && copy.sizeInBytes === 0 && isFirstBelow(chunks, copy.logEndOffset)) {
      await copy.truncateFullyAndStartAt(new RecordBatch(first, 0).baseOffset);
      if (this.#isOver(move)) return;
    }
    appendCopied(copy, chunks);
  }

  /** Pauses for as long as the current rate limit requires after the copied bytes. Always yields to the event loop. */
  #pause(move: Move, copiedBytes: number): Promise<void> {
    const { clock } = this.#o;
    const sinceMs = clock.monotonic();
    return new Promise((resolve) => {
      let timer: Timer | undefined;
      const resume = (): void => {
        this.#pausing.delete(resume);
        timer?.cancel();
        resolve();
      };
      const check = (): void => {
        const pauseMs = copiedBytes === 0 ? RETRY_MS : (copiedBytes * 1000 * this.#underWay) / this.#o.maxBytesPerSecond();
        const leftMs = this.#isOver(move) ? 0 : sinceMs + pauseMs - clock.monotonic();
        if (leftMs >= 1) timer = clock.after(Math.min(Math.ceil(leftMs), RETRY_MS), check);
        else if (timer === undefined) clock.endOfTurn(resume);
        else resume();
      };
      this.#pausing.add(resume);
      check();
    });
  }

  /** Records the partition's current directory in the metadata log again, if the move has requested another one. */
  #restoreAssignment({ asked, partition, source }: Move): void {
    if (asked) void this.#record(partition, source);
  }

  #record({ topicId, index }: Partition, { directoryId }: LogDirectory): Promise<ErrorCode | undefined> {
    return this.#o.assign({ topicId, partitionIndex: index, directoryId });
  }

  /** Runs in one turn of the event loop. Returns undefined if some of the last batches cannot be read synchronously. */
  #swap(move: Move): Log | undefined {
    const { partition, source, destination, copy } = move;
    const { log } = partition;
    while (copy.logEndOffset < log.logEndOffset) {
      const rest = log.readQueued(copy.logEndOffset, STEP_BYTES);
      if (rest === undefined || rest.sizeInBytes === 0 || isFirstBelow(rest.chunks, copy.logEndOffset)) return undefined;
      appendCopied(copy, rest.chunks);
    }
    copy.setHighWatermark(log.highWatermark);
    copy.advanceLogStartOffset(log.logStartOffset);
    destination.adopt(copy);
    source.release(log);
    partition.replaceLog(copy);
    this.#o.homes.set(partition, destination);
    this.#end(move);
    return log;
  }

  async #finish({ source, destination, copy }: Move, replaced: Log): Promise<void> {
    const cleanedOffset = source.cleanedOffset(replaced);
    await despiteDiskFailure(() => source.retire(replaced));
    await destination.settle(copy);
    if (cleanedOffset !== undefined) await destination.setCleanedOffset(copy, cleanedOffset);
    await destination.checkpoint();
    if (source.failure === undefined) await source.checkpoint();
  }
}
