/**
 * Gives a transactional id back to the producer that had it before a test reset the broker or
 * restored a snapshot. Apache Kafka has no such step.
 */
import { toCompletedTransaction, appendPrepareRecord } from './end-transaction.ts';
import type { FormerState } from './input.ts';
import { isTransactionEmptyOrComplete, isPreparingCommitOrAbort } from './transaction.ts';
import {
  type TransactionStepContext,
  appendTransactionRecord,
  queueReply,
} from './step-context.ts';

export function listTransactionStates(context: TransactionStepContext, requestId: number): void {
  const states = Array.from(context.durable.transactions, ([transactionalId, transaction]) => ({
    transactionalId,
    transaction,
  }));
  queueReply(context, requestId, { kind: 'listStates', states });
}

export function resumeTransactionalIds(
  context: TransactionStepContext,
  requestId: number,
  states: readonly FormerState[],
): void {
  for (const state of states) resumeTransactionalId(context, state);
  queueReply(context, requestId, { kind: 'noted' });
}

/**
 * Stores the id's former state again, as a completed transaction. If the restored data has an open
 * transaction for this id, it stays open until its producer ends it or it times out, and only its
 * epoch is raised.
 */
function resumeTransactionalId(
  context: TransactionStepContext,
  { transactionalId, transaction }: FormerState,
): void {
  const latestTransaction = {
    ...toCompletedTransaction(transaction),
    lastUpdateMs: context.now.timeMs,
  };

  const storedTransaction = context.durable.transactions.get(transactionalId);
  const isSameProducerId = storedTransaction?.producerId === latestTransaction.producerId;
  const { unusedSinceReset } = context.volatile;

  if (storedTransaction === undefined) {
    unusedSinceReset.add(appendTransactionRecord(context, transactionalId, latestTransaction));
  } else if (isTransactionEmptyOrComplete(storedTransaction)) {
    // The epoch of a producer id never goes back, or a fenced producer would be valid again.
    const isStoredNewer =
      isSameProducerId && storedTransaction.producerEpoch > latestTransaction.producerEpoch;
    const isAlreadyResumed =
      isSameProducerId &&
      storedTransaction.producerEpoch === latestTransaction.producerEpoch &&
      unusedSinceReset.has(storedTransaction);
    if (!isStoredNewer && !isAlreadyResumed) {
      appendTransactionRecord(context, transactionalId, latestTransaction);
    }
  } else if (
    isSameProducerId &&
    storedTransaction.producerEpoch < latestTransaction.producerEpoch
  ) {
    const bumpedTransaction = {
      ...storedTransaction,
      producerEpoch: latestTransaction.producerEpoch,
    };
    if (isPreparingCommitOrAbort(storedTransaction)) {
      appendPrepareRecord(context, transactionalId, bumpedTransaction);
    } else {
      appendTransactionRecord(context, transactionalId, bumpedTransaction);
    }
  }
}
