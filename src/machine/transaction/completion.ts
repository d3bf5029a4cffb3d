/**
 * Completes a prepared transaction: writes markers to all its partitions, then appends the Complete
 * record.
 */
import { getProducerAfterCompletion } from './end-transaction.ts';
import type { TransactionFollowUp, TransactionInput } from './input.ts';
import {
  NO_PARTITIONS,
  type Transaction,
  isPreparingCommitOrAbort,
  transitionTransaction,
  subtractTopicPartitions,
} from './transaction.ts';
import {
  type TransactionStepContext,
  appendTransactionRecord,
  queueReply,
} from './step-context.ts';
import { NO_PRODUCER_ID } from '../../wire/record-batch.ts';

/** Delay before a completion is appended again after the append failed. */
const COMPLETION_RETRY_DELAY_MS = 100;

type PreparedFollowUp = Extract<TransactionFollowUp, { kind: 'prepared' }>;
type MarkersWrittenInput = Extract<TransactionInput, { kind: 'marked' }>;

/**
 * Starts to write the markers, now that the PrepareCommit or PrepareAbort record is committed. If
 * they were written earlier, the next coordinator could abort a transaction that some partitions
 * have committed.
 */
export function onPrepareRecordStored(
  context: TransactionStepContext,
  { transactionalId, producerId, producerEpoch }: PreparedFollowUp,
): void {
  const transaction = findPreparedTransaction(context, transactionalId);
  if (transaction?.producerId === producerId && transaction.producerEpoch === producerEpoch) {
    startCompletion(context, transactionalId, transaction);
  }
}

/**
 * Resumes a completion after loading. The previous coordinator may have written some markers
 * already; a repeated marker does no harm.
 */
export function resumePreparedTransaction(
  context: TransactionStepContext,
  transactionalId: string,
  transaction: Transaction,
): void {
  if (transaction.partitions.size === 0) scheduleCompletion(context, transactionalId, 0);
  else startCompletion(context, transactionalId, transaction);
}

function startCompletion(
  context: TransactionStepContext,
  transactionalId: string,
  transaction: Transaction,
): void {
  const { producerId, producerEpoch, partitions, clientVersion } = transaction;
  if (partitions.size === 0) return completeTransaction(context, transactionalId);

  context.volatile.partitionsAwaitingMarkers.set(transactionalId, partitions);
  context.effects.push({
    kind: 'writeMarkers',
    transactionalId,
    producerId,
    producerEpoch,
    committed: transaction.state === 'PrepareCommit',
    partitions,
    transactionVersion: clientVersion,
  });
}

export function onMarkersWritten(
  context: TransactionStepContext,
  requestId: number,
  input: MarkersWrittenInput,
): void {
  const { transactionalId } = input;
  const transaction = findPreparedTransaction(context, transactionalId);
  const partitionsAwaitingMarkers = context.volatile.partitionsAwaitingMarkers.get(transactionalId);

  // A late report for an earlier producer epoch must not count for this transaction.
  const isSameProducer =
    transaction?.producerId === input.producerId &&
    transaction.producerEpoch === input.producerEpoch;
  if (isSameProducer && partitionsAwaitingMarkers !== undefined) {
    const remainingPartitions = subtractTopicPartitions(
      partitionsAwaitingMarkers,
      input.partitions,
    );
    context.volatile.partitionsAwaitingMarkers.set(transactionalId, remainingPartitions);
    // Complete only when every partition has its marker. No marker is sent after the Complete
    // record, so a partition without one would block its read_committed consumers for ever.
    if (remainingPartitions.size === 0) completeTransaction(context, transactionalId);
  }

  queueReply(context, requestId, { kind: 'noted' });
}

export function completeTransaction(
  context: TransactionStepContext,
  transactionalId: string,
): void {
  const transaction = findPreparedTransaction(context, transactionalId);
  if (transaction === undefined) return;

  const state = transaction.state === 'PrepareCommit' ? 'CompleteCommit' : 'CompleteAbort';
  const { producerId, producerEpoch } = getProducerAfterCompletion(transaction);
  const lastUpdateMs = context.now.timeMs;
  const changes = {
    producerId,
    producerEpoch,
    nextProducerId: NO_PRODUCER_ID,
    partitions: NO_PARTITIONS,
    lastUpdateMs,
  };

  const completedTransaction = transitionTransaction(transaction, state, changes);
  appendTransactionRecord(context, transactionalId, completedTransaction);
  // The follow-up notifies waiting callers once the record is committed, or retries a failed
  // append.
  context.followUps.push({ kind: 'completed', transactionalId });
}

export function onCompletionNotStored(
  context: TransactionStepContext,
  transactionalId: string,
): void {
  scheduleCompletion(context, transactionalId, COMPLETION_RETRY_DELAY_MS);
}

function scheduleCompletion(
  { volatile, now }: TransactionStepContext,
  transactionalId: string,
  delayMs: number,
): void {
  volatile.alarms.set(`complete ${transactionalId}`, now.monotonicMs + delayMs, {
    kind: 'complete',
    transactionalId,
  });
}

function findPreparedTransaction(
  context: TransactionStepContext,
  transactionalId: string,
): Transaction | undefined {
  const transaction = context.durable.transactions.get(transactionalId);
  return transaction !== undefined && isPreparingCommitOrAbort(transaction)
    ? transaction
    : undefined;
}
