/**
 * The inputs, replies and effects of the transaction machine, and its follow-ups: values that it
 * gets back once the records of a step are committed or have failed.
 */
import type { ErrorCode } from '../../wire/generated/errors.ts';
import type { TopicPartitions, Transaction } from './transaction.ts';

interface Producer {
  readonly transactionalId: string;
  readonly producerId: number;
  readonly producerEpoch: number;
}

/**
 * The state of a transactional id before a test cleared the broker's data (reset) or restored an
 * earlier copy of it. The input `resume` stores it again, so that the producer can continue.
 */
export interface FormerState {
  readonly transactionalId: string;
  readonly transaction: Transaction;
}

/**
 * `freshProducerId` is an unused producer id, in case the request needs one. If it is missing, the
 * reply may be `needsProducerId`.
 */
export type TransactionInput =
  | {
      readonly kind: 'init';
      readonly transactionalId: string;
      /**
       * The transaction timeout, which the caller has validated. `TWO_PHASE_TIMEOUT_MS` for a
       * producer in a two-phase commit.
       */
      readonly timeoutMs: number;
      readonly expectedProducer:
        | { readonly producerId: number; readonly producerEpoch: number }
        | undefined;
      readonly freshProducerId: number | undefined;
    }
  /**
   * Adds partitions to the transaction. `clientTransactionVersion` is 2 for a client whose epoch is
   * bumped by every transaction, and otherwise 0.
   */
  | (Producer & {
      readonly kind: 'add';
      readonly partitions: TopicPartitions;
      readonly clientTransactionVersion: number;
    })
  | (Producer & { readonly kind: 'verify'; readonly partitions: TopicPartitions })
  | (Producer & {
      readonly kind: 'end';
      readonly committed: boolean;
      readonly clientTransactionVersion: number;
      readonly freshProducerId: number | undefined;
    })
  /** Answers the effect `abortTimedOut`. */
  | {
      readonly kind: 'abortTimedOut';
      readonly transactionalId: string;
      readonly freshProducerId: number;
    }
  /** The markers of these partitions are committed, or the partitions were deleted. */
  | (Producer & { readonly kind: 'marked'; readonly partitions: TopicPartitions })
  | (FormerState & { readonly kind: 'resume' })
  /** Like `resume`, for several transactional ids. Each id occurs at most once. */
  | { readonly kind: 'resumeAll'; readonly states: readonly FormerState[] }
  /**
   * Lists the states of all transactional ids, including those that are kept only so that their
   * producers can continue after a reset or a restore.
   */
  | { readonly kind: 'listStates' }
  | { readonly kind: 'describe'; readonly transactionalId: string }
  | { readonly kind: 'list'; readonly filter: TransactionFilter };

export interface TransactionFilter {
  /** Empty means all. */
  readonly producerIds: ReadonlySet<number>;
  /** Undefined means all. */
  readonly states: ReadonlySet<string> | undefined;
  /** Only transactions that have been open for longer than this; a negative value means all. */
  readonly durationMs: number;
  matches(transactionalId: string): boolean;
}

export interface TransactionDescription {
  readonly transaction: Transaction;
  /**
   * The transaction's partitions. In PrepareCommit and PrepareAbort, only those that have no marker
   * yet.
   */
  readonly partitions: TopicPartitions;
}

export type TransactionReply =
  | { readonly kind: 'init'; readonly producerId: number; readonly producerEpoch: number }
  | { readonly kind: 'add' }
  | { readonly kind: 'verify'; readonly missingPartitions: TopicPartitions }
  /** The producer id and epoch to continue with; both -1 when the epoch is not bumped. */
  | { readonly kind: 'end'; readonly producerId: number; readonly producerEpoch: number }
  | { readonly kind: 'describe'; readonly description: TransactionDescription }
  | {
      readonly kind: 'list';
      readonly transactions: readonly (Omit<Producer, 'producerEpoch'> &
        Pick<Transaction, 'state'>)[];
    }
  | { readonly kind: 'listStates'; readonly states: readonly FormerState[] }
  /** Acknowledges an input that has no result. */
  | { readonly kind: 'noted' }
  | { readonly kind: 'needsProducerId' }
  | { readonly kind: 'refused'; readonly error: ErrorCode };

export type TransactionFollowUp =
  | (Producer & { readonly kind: 'prepared' })
  | { readonly kind: 'completed'; readonly transactionalId: string };

export type TransactionEffect =
  /**
   * Write the commit or abort marker to these partitions, and retry until each has it or is
   * deleted. Replaces an earlier `writeMarkers` for the same id.
   */
  | (Producer & {
      readonly kind: 'writeMarkers';
      readonly committed: boolean;
      readonly partitions: TopicPartitions;
      readonly transactionVersion: number;
    })
  /**
   * The transaction timed out and its producer has no epochs left. The host must send
   * `abortTimedOut` with a fresh producer id.
   */
  | { readonly kind: 'abortTimedOut'; readonly transactionalId: string }
  /** Notifies callers that wait for the end of the transaction. */
  | { readonly kind: 'completed'; readonly transactionalId: string };

/**
 * Timers. `timeouts` aborts transactions that are open for too long, `expiry` removes expired
 * transactional ids, and `complete` completes one prepared transaction.
 */
export type TransactionAlarm =
  | { readonly kind: 'timeouts' }
  | { readonly kind: 'expiry' }
  | { readonly kind: 'complete'; readonly transactionalId: string };

/**
 * The level of the feature transaction.version, and the broker configs for the expiry of
 * transactional ids and for the periodic checks.
 */
export interface TransactionConfig {
  readonly transactionVersion: number;
  readonly transactionalIdExpirationMs: number;
  readonly removeExpiredIntervalMs: number;
  readonly abortTimedOutIntervalMs: number;
}

/** The stored state of one transactional id; null is its tombstone. */
export interface TransactionRecord {
  readonly transactionalId: string;
  readonly transaction: Transaction | null;
}
