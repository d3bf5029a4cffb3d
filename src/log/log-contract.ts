/** Parameters and results of a log. */
import type { ErrorCode } from '../wire/generated/errors.ts';
import type { RecordCheck } from '../wire/record-cursor.ts';
import type { Clock } from '../world/clock.ts';
import type { FileRange, StorageFailure } from '../world/files.ts';
import type { Random } from '../world/random.ts';
import type { FileRemovalOptions } from './files/deleted-files.ts';
import type { RecordBatchWorkerThread } from './appending/batch-thread.ts';
import type { FileHandleCache } from './files/file-handles.ts';
import type { LogConfig } from './log-config.ts';
import type { EventLoopBudget } from './appending/event-loop-budget.ts';
import type {
  AppendOrigin,
  PrevalidationResult,
  RecordError,
} from './appending/validator-contract.ts';
import type { DirectoryFileChecks } from './appending/file-check.ts';
import type { TailCacheMemory } from './reading/tail-cache.ts';
import type { VerificationGuard } from './producers/verification.ts';

/** Called if a stored batch cannot be used, once for each segment and reason. */
export type DamageListener = (path: string, offset: number, reason: string) => void;

/** Bytes that a start has removed from a log: the end of a segment's file, or the whole file. */
export interface LogCut {
  readonly cause: 'invalidBatch' | 'earlierCut' | 'belowLogStart' | 'coveredBySnapshot';
  readonly path: string;
  /** The first removed offset. */
  readonly offset: number;
  /** The last offset of the intact batches among the bytes; undefined if there are none. */
  readonly lastOffset: number | undefined;
  readonly bytes: number;
  /** The file that keeps the bytes, if any does. */
  readonly keptPath: string | undefined;
}

export type LogCutListener = (cut: LogCut) => void;

/** Offsets that a log has had, and lacks at a start. */
export interface MissingRecords {
  readonly directory: string;
  readonly startOffset: number;
  /** One past the last missing offset. */
  readonly endOffset: number;
  /**
   * A `gap` lies before the log's end. A power failure may take an `unsyncedEnd`. The other ends
   * were synced: other brokers may have a `replicatedEnd`, and the log goes on after a `skippedEnd`.
   */
  readonly kind: 'gap' | 'unsyncedEnd' | 'replicatedEnd' | 'skippedEnd';
}

export interface LogOptions extends FileRemovalOptions {
  readonly clock: Clock;
  readonly random: Random;
  /** The partition's directory, such as `data/orders-0`; created if missing. */
  readonly directory: string;
  readonly topic: string;
  readonly partition: number;
  /** If null, the topic id is read from partition.metadata, if that file exists. */
  readonly topicId: string | null;
  /**
   * The files in the directory, if the caller has just listed them. `topicId` must then be equal to
   * the id in partition.metadata.
   */
  readonly fileNames?: readonly string[] | undefined;
  readonly config: LogConfig;
  /** The first offset that may be unsynced, from recovery-point-offset-checkpoint. Default 0. */
  readonly recoveryPoint?: number;
  /**
   * True if the files are an unsynced copy of another log. Its segments below `recoveryPoint` then
   * need no scan, but still need a sync.
   */
  readonly isUnsyncedCopy?: boolean;
  /** The log start offset, from log-start-offset-checkpoint. Default 0. */
  readonly logStartOffset?: number;
  /** If true, segments with valid indexes are not scanned. Default false. */
  readonly cleanShutdown?: boolean;
  /** producer.id.expiration.ms; default one day. */
  readonly producerIdExpirationMs?: number;
  /** transaction.partition.verification.enable; default true. */
  readonly verifiesTransactions?: boolean | undefined;
  /** The memory budget for caching the newest batches. Shared by all logs of a broker. */
  readonly tailCacheMemory?: TailCacheMemory;
  /** The cache of open files. Shared by all logs of a log directory. */
  readonly handles?: FileHandleCache;
  /**
   * The worker thread for large batches, shared by all logs of a broker. Without it, the event loop
   * processes them.
   */
  readonly batchThread?: RecordBatchWorkerThread | undefined;
  /** Without it, the log does not notice that another program changes its active segment. */
  readonly fileChecks?: DirectoryFileChecks | undefined;
  /** Called once if the disk fails; the log then refuses all operations. */
  readonly onFailure?: (failure: StorageFailure) => void;
  readonly onDamage?: DamageListener | undefined;
  readonly onCut?: LogCutListener | undefined;
  /**
   * For the metadata log: the end offset of its newest snapshot, or 0 if that is not intact. Called
   * only if the log is damaged.
   */
  readonly findSnapshotEndOffset?: (() => number) | undefined;
  /** Called after each truncation, which ends only when the returned promise has resolved. */
  readonly onTruncated?: (truncation: LogTruncation) => Promise<void>;
}

export interface LogTruncation {
  readonly topic: string;
  readonly partition: number;
  /** The first removed offset. */
  readonly offset: number;
  readonly hasLoweredRecoveryPoint: boolean;
}

export type AppendResult =
  | {
      readonly ok: true;
      readonly firstOffset: number;
      readonly lastOffset: number;
      /** -1 unless the topic uses LogAppendTime. */
      readonly logAppendTimeMs: number;
      readonly logStartOffset: number;
      /** The batch is already in the log, at these offsets. */
      readonly isDuplicate: boolean;
    }
  | {
      readonly ok: false;
      readonly error: ErrorCode;
      readonly message: string | null;
      readonly recordErrors: readonly RecordError[];
      /** Why the records are invalid, also if the producer gets no message. */
      readonly reason?: string;
      /** Set if the records exceed a limit that Apache Kafka does not have. */
      readonly exceedsNonKafkaLimit?: true;
    };

export interface AppendOptions {
  /** Written into the batches. Batches of origin 'replication' keep their own leader epoch. */
  readonly leaderEpoch: number;
  readonly origin: AppendOrigin;
  /**
   * For the first batch of a transaction: the guard that `Log.startVerification` has returned. Pass
   * it once the coordinator has confirmed that the partition is in the transaction (KIP-890).
   */
  readonly verificationGuard?: VerificationGuard | undefined;
  /** The transaction.version by which end markers are validated. Default 0. */
  readonly transactionVersion?: number | undefined;
  /** Checks records beyond the rules of the protocol, for example their schema ids. */
  readonly recordCheck?: RecordCheck | undefined;
  /**
   * Limits the validation work on the event loop. If set, the append throws LargeBatch for a batch
   * that needs more. Then call `Log.prevalidate`, and append again with its result as
   * `prevalidation`.
   */
  readonly eventLoopBudget?: EventLoopBudget | undefined;
  /**
   * The result of `Log.prevalidate`, which saves the validation. Ignored if the config of the log
   * has changed since.
   */
  readonly prevalidation?: PrevalidationResult | undefined;
}

export type ReadBound = 'logEnd' | 'highWatermark' | 'lastStable';

export interface LogReadResult {
  /** Complete batches, except the last one if `allowsPartialLastBatch` is set. */
  readonly records: Buffer | readonly Buffer[];
  /**
   * The file range of the batches, instead of `records`. Set only if the caller has set
   * `minFileRangeBytes`.
   */
  readonly fileRange?: FileRange;
  readonly sizeInBytes: number;
  /**
   * The offset at which to continue reading: one past the last complete batch, or later, up to the
   * start of the next batch. The requested offset if there is no complete batch.
   */
  readonly nextOffset: number;
  /**
   * The aborted transactions whose records the consumer has to skip. Set only if `readBound` is
   * 'lastStable'.
   */
  readonly abortedTransactions?: readonly {
    readonly producerId: number;
    readonly firstOffset: number;
  }[];
}

export interface LogReadOptions {
  readonly maxBytes: number;
  /** Returns the first batch even if it is larger than `maxBytes`. */
  readonly minOneBatch: boolean;
  /**
   * Cuts the last batch at `maxBytes`, as Apache Kafka does in a fetch response, but never the
   * first.
   */
  readonly allowsPartialLastBatch?: boolean;
  readonly readBound: ReadBound;
  /**
   * A read of at least this many bytes may return `fileRange` instead of `records`. Default: no
   * read does.
   */
  readonly minFileRangeBytes?: number;
}
