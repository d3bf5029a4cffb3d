/** Aborts transactions that time out, and expires unused transactional ids. */
import { abortAndFenceProducer } from './end-transaction.ts';
import type { TransactionInput } from './input.ts';
import {
  TWO_PHASE_TIMEOUT_MS,
  type Transaction,
  isTransactionEmptyOrComplete,
} from './transaction.ts';
import { type TransactionStepContext, schedulePeriodicAlarm, queueReply } from './step-context.ts';

/**
 * Aborts one transaction that has timed out, and makes the check due again at once, for the next
 * one. If it aborts none, schedules the next regular check.
 */
export function abortNextTimedOutTransaction(context: TransactionStepContext): void {
  for (const transactionalId of context.durable.ongoingTransactionalIds) {
    const transaction = context.durable.transactions.get(transactionalId);
    if (transaction === undefined || !isTimedOut(context, transaction)) continue;

    // The abort also fences the producer. Otherwise a slow producer could go on and commit only the
    // rest of its transaction.
    if (abortAndFenceProducer(context, transactionalId, transaction, undefined)) {
      context.volatile.alarms.set('timeouts', context.now.monotonicMs, { kind: 'timeouts' });
      return;
    }

    // The producer has no epoch left, and only the host can supply a new producer id.
    context.effects.push({ kind: 'abortTimedOut', transactionalId });
  }

  if (context.durable.ongoingTransactionalIds.size > 0) {
    schedulePeriodicAlarm(context, 'timeouts', context.config.abortTimedOutIntervalMs);
  }
}

export function abortTimedOutTxnWithNewProducerId(
  context: TransactionStepContext,
  requestId: number,
  input: Extract<TransactionInput, { kind: 'abortTimedOut' }>,
): void {
  const transaction = context.durable.transactions.get(input.transactionalId);
  // The transaction may have ended while the host obtained the producer id.
  if (transaction?.state === 'Ongoing' && isTimedOut(context, transaction)) {
    abortAndFenceProducer(context, input.transactionalId, transaction, input.freshProducerId);
  }
  queueReply(context, requestId, { kind: 'noted' });
}

function isTimedOut({ volatile, now }: TransactionStepContext, transaction: Transaction): boolean {
  const { timeoutMs, startMs } = transaction;
  return (
    timeoutMs !== TWO_PHASE_TIMEOUT_MS &&
    volatile.ages.measureMs(transaction, startMs, now) > timeoutMs
  );
}

/**
 * Moves the next check for timeouts to the regular interval. Called when the append of a Prepare
 * record has failed, since an immediate retry of an abort would probably fail too.
 */
export function postponeTransactionTimeoutCheck(context: TransactionStepContext): void {
  context.volatile.alarms.cancel('timeouts');
  if (context.durable.ongoingTransactionalIds.size > 0) {
    schedulePeriodicAlarm(context, 'timeouts', context.config.abortTimedOutIntervalMs);
  }
}

/**
 * Deletes the ids that have been unused for `transactionalIdExpirationMs`. Ids with an open or
 * prepared transaction stay, or their markers would never be written.
 */
export function expireTransactionalIds(context: TransactionStepContext): void {
  const { transactionalIdExpirationMs, removeExpiredIntervalMs } = context.config;

  for (const [transactionalId, transaction] of context.durable.transactions) {
    if (!isTransactionEmptyOrComplete(transaction)) continue;

    const idleMs = context.volatile.ages.measureMs(
      transaction,
      transaction.lastUpdateMs,
      context.now,
    );
    if (idleMs >= transactionalIdExpirationMs) {
      context.records.push({ transactionalId, transaction: null });
    }
  }

  if (context.durable.transactions.size > 0) {
    schedulePeriodicAlarm(context, 'expiry', removeExpiredIntervalMs);
  }
}
