/** Parameters and results of the validation of a record set. */
import type { ErrorCode } from '../../wire/generated/errors.ts';
import type { RecordCheck } from '../../wire/record-cursor.ts';
import type { LogConfig } from '../log-config.ts';
import type { EventLoopBudget } from './event-loop-budget.ts';

/**
 * Where an append comes from: a client, a coordinator of this broker, the leader of the metadata
 * quorum, or a replica fetcher.
 */
export type AppendOrigin = 'client' | 'coordinator' | 'raft' | 'replication';

export interface RecordError {
  /** Index of the record in the batch. */
  readonly batchIndex: number;
  readonly message: string | null;
}

export interface ValidatedRecords {
  readonly ok: true;
  /**
   * The input, patched in place and without a torn tail, or new bytes if the batch was rebuilt; may
   * be empty.
   */
  readonly records: Buffer;
  readonly firstOffset: number;
  readonly lastOffset: number;
  /** -1 if no record has a timestamp. */
  readonly maxTimestamp: number;
  /** -1 unless the topic uses LogAppendTime. */
  readonly logAppendTimeMs: number;
}

export interface RecordValidationFailure {
  readonly ok: false;
  readonly error: ErrorCode;
  /**
   * The error message for the client; Apache Kafka sends a message only if single records are
   * invalid.
   */
  readonly message: string | null;
  readonly recordErrors: readonly RecordError[];
  /**
   * The reason for the failure, for the broker's own log output. Unlike `message`, it is always
   * set.
   */
  readonly reason: string;
  /** Set if the records exceed a limit that Apache Kafka does not have. */
  readonly exceedsNonKafkaLimit?: true;
}

/**
 * The result of validating a batch on a worker thread. It may be used only while the log still has
 * `config`.
 */
export interface PrevalidationResult {
  readonly config: LogConfig;
  readonly outcome: ValidatedRecords | RecordValidationFailure;
}

export interface ValidationOptions {
  readonly config: LogConfig;
  readonly nowMs: number;
  readonly origin: AppendOrigin;
  /** Topic and partition for error messages, such as `orders-0`. */
  readonly topicPartition: string;
  /**
   * The log end offset. Batches of the origins 'raft' and 'replication' keep their own offsets,
   * which must not be lower.
   */
  readonly firstOffset: number;
  readonly partitionLeaderEpoch: number;
  readonly recordCheck?: RecordCheck | undefined;
  /**
   * Set if the validation runs on the event loop. The validation adds its estimated time to the
   * budget, and throws LargeBatch if the batch needs a worker thread.
   */
  readonly eventLoopBudget?: EventLoopBudget | undefined;
  /** The decompressed records of the batch, if the caller has them. */
  readonly decompressedRecords?: Buffer | undefined;
}

/** Thrown by the validation; `validateRecords` turns it into a `RecordValidationFailure`. */
export class Rejected extends Error {
  readonly error: ErrorCode;
  readonly recordErrors: readonly RecordError[];

  constructor(error: ErrorCode, message: string, recordErrors: readonly RecordError[] = []) {
    super(message);
    this.error = error;
    this.recordErrors = recordErrors;
  }
}

/**
 * A rejection by a limit of this broker. Apache Kafka would store these records, so both the client
 * and the broker's log get the error message.
 */
export class OverOwnLimit extends Rejected {}
