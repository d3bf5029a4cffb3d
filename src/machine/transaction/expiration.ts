/** Aborts transactions that time out, and expires unused transactional ids. */
import { abortAndFenceProducer } from './end-transaction.ts';
import type { TransactionInput } from './input.ts';
import { TWO_PHASE_TIMEOUT_MS, type Transaction, isEmptyOrComplete } from './transaction.ts';
import { type TransactionStepContext, schedulePeriodicAlarm, queueReply } from './turn.ts';

/** Aborts one transaction per step, and schedules the next step at once. */
export function abortNextTimedOutTransaction(context: TransactionStepContext): void {
  for (const transactionalId of context.durable.ongoingTransactionalIds) {
    const transaction = context.durable.transactions.get(transactionalId);
    if (transaction === undefined || !isTimedOut(context, transaction)) continue;
    if (abortAndFenceProducer(context, transactionalId, transaction, undefined)) {
      context.volatile.alarms.set('timeouts', context.now.monotonicMs, { kind: 'timeouts' });
      return;
    }
    context.effects.push({ kind: 'abortTimedOut', transactionalId });
  }
  if (context.durable.ongoingTransactionalIds.size > 0) {
    schedulePeriodicAlarm(context, 'timeouts', context.config.abortTimedOutIntervalMs);
  }
}

export function abortTimedOutWithNewProducerId(
  context: TransactionStepContext,
  requestId: number,
  input: Extract<TransactionInput, { kind: 'abortTimedOut' }>,
): void {
  const transaction = context.durable.transactions.get(input.transactionalId);
  if (transaction?.state === 'Ongoing' && isTimedOut(context, transaction)) {
    abortAndFenceProducer(context, input.transactionalId, transaction, input.freshProducerId);
  }
  queueReply(context, requestId, { kind: 'noted' });
}

function isTimedOut(context: TransactionStepContext, { timeoutMs, startMs }: Transaction): boolean {
  return timeoutMs !== TWO_PHASE_TIMEOUT_MS && startMs + timeoutMs < context.now.timeMs;
}

/**
 * The append of an abort has failed, and the next append would fail, too. Retries after the regular
 * interval.
 */
export function retryTimeoutsLater(context: TransactionStepContext): void {
  context.volatile.alarms.cancel('timeouts');
  if (context.durable.ongoingTransactionalIds.size > 0) {
    schedulePeriodicAlarm(context, 'timeouts', context.config.abortTimedOutIntervalMs);
  }
}

/** Ids with an open or prepared transaction never expire. */
export function expireTransactionalIds(context: TransactionStepContext): void {
  const { transactionalIdExpirationMs, removeExpiredIntervalMs } = context.config;
  for (const [transactionalId, transaction] of context.durable.transactions) {
    if (
      isEmptyOrComplete(transaction) &&
      transaction.lastUpdateMs <= context.now.timeMs - transactionalIdExpirationMs
    ) {
      context.records.push({ transactionalId, transaction: null });
    }
  }
  if (context.durable.transactions.size > 0) {
    schedulePeriodicAlarm(context, 'expiry', removeExpiredIntervalMs);
  }
}
