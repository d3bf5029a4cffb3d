/**
 * One step of the transaction machine: the state it reads, its outcome so far, and helpers to write
 * records.
 */
import type { ExpiryAges } from '../../basics/stored-time.ts';
import type { ErrorCode } from '../../wire/generated/errors.ts';
import type { Alarms } from '../alarms.ts';
import type { StepContext } from '../machine.ts';
import type {
  TransactionFollowUp,
  TransactionAlarm,
  TransactionConfig,
  TransactionEffect,
  TransactionRecord,
  TransactionReply,
} from './input.ts';
import type { TopicPartitions, Transaction } from './transaction.ts';

export interface TransactionDurableState {
  readonly transactions: Map<string, Transaction>;
  readonly ongoingTransactionalIds: Set<string>;
}

export interface TransactionVolatileState {
  /** Partitions of prepared transactions that have no marker yet, by transactional id. */
  readonly partitionsAwaitingMarkers: Map<string, TopicPartitions>;
  /**
   * The states that are stored only so that a producer can continue after a test has cleared or
   * restored the broker's data. ListTransactions hides them. The next change of the id stores
   * another object, which is not in this set.
   */
  readonly unusedSinceReset: WeakSet<Transaction>;
  readonly alarms: Alarms<TransactionAlarm>;
  /** Of the start of an open transaction, or else of the id's last use. */
  readonly ages: ExpiryAges;
}

/**
 * Records and transaction timeouts use wall-clock time. The alarms that check for timeouts use
 * monotonic time.
 */
export interface TransactionStepContext
  extends StepContext<TransactionRecord, TransactionReply, TransactionFollowUp> {
  readonly config: TransactionConfig;
  /** Rebuilt from the log. */
  readonly durable: TransactionDurableState;
  /** Lost when the coordinator moves or restarts. */
  readonly volatile: TransactionVolatileState;
  readonly effects: TransactionEffect[];
}

const MIN_VERSION_STORING_CLIENT_VERSION = 1;

export function queueReply(
  context: TransactionStepContext,
  requestId: number,
  transactionReply: TransactionReply,
): void {
  context.replies.push({ requestId, reply: transactionReply });
}

export function replyWithError(
  context: TransactionStepContext,
  requestId: number,
  error: ErrorCode,
): void {
  queueReply(context, requestId, { kind: 'refused', error });
}

/**
 * Whether a record can store the client's transaction.version. While the cluster's level is 0,
 * records have no field for it, so only 0 can be stored.
 */
export function canStoreClientTransactionVersion(
  { config }: TransactionStepContext,
  clientTransactionVersion: number,
): boolean {
  return (
    clientTransactionVersion === 0 ||
    config.transactionVersion >= MIN_VERSION_STORING_CLIENT_VERSION
  );
}

/**
 * Appends the state, and returns it as it is stored: without the client's version, if the record
 * cannot hold that.
 */
export function appendTransactionRecord(
  context: TransactionStepContext,
  transactionalId: string,
  nextTransaction: Transaction,
): Transaction {
  const transaction = canStoreClientTransactionVersion(context, nextTransaction.clientVersion)
    ? nextTransaction
    : { ...nextTransaction, clientVersion: 0 };
  context.records.push({ transactionalId, transaction });

  schedulePeriodicAlarm(context, 'expiry', context.config.removeExpiredIntervalMs);
  if (transaction.state === 'Ongoing') {
    schedulePeriodicAlarm(context, 'timeouts', context.config.abortTimedOutIntervalMs);
  }
  return transaction;
}

/**
 * Sets an alarm for the next multiple of the interval, unless an alarm of this kind is already set.
 */
export function schedulePeriodicAlarm(
  { volatile, now }: TransactionStepContext,
  kind: 'timeouts' | 'expiry',
  intervalMs: number,
): void {
  if (volatile.alarms.getDeadlineMs(kind) !== undefined) return;

  const elapsedIntervals = Math.floor(now.monotonicMs / intervalMs);
  volatile.alarms.set(kind, (elapsedIntervals + 1) * intervalMs, { kind });
}
