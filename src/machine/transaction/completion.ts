/** Completes a prepared transaction: writes markers to all its partitions, then appends the Complete record. */
import { afterCompletion } from './end-transaction.ts';
import type { TransactionAfter, TransactionInput } from './input.ts';
import { NO_PARTITIONS, type Transaction, isPrepared, next, without } from './transaction.ts';
import { type Turn, put, reply } from './turn.ts';
import { NO_PRODUCER_ID } from '../../wire/record-batch.ts';

/** Delay before a completion is appended again after the append failed. */
const RETRY_MS = 100;

type Prepared = Extract<TransactionAfter, { kind: 'prepared' }>;
type MarkedInput = Extract<TransactionInput, { kind: 'marked' }>;

export function onPrepared(turn: Turn, { transactionalId, producerId, producerEpoch }: Prepared): void {
  const transaction = preparedTransaction(turn, transactionalId);
  if (transaction?.producerId === producerId && transaction.producerEpoch === producerEpoch)
    startCompletion(turn, transactionalId, transaction);
}

/**
 * Resumes a completion after loading. The previous coordinator may have written some markers already; a repeated marker does no
 * harm.
 */
export function resumeCompletion(turn: Turn, transactionalId: string, transaction: Transaction): void {
  if (transaction.partitions.size === 0) completeAfter(turn, transactionalId, 0);
  else startCompletion(turn, transactionalId, transaction);
}

function startCompletion(turn: Turn, transactionalId: string, transaction: Transaction): void {
  const { producerId, producerEpoch, partitions, clientVersion } = transaction;
  if (partitions.size === 0) return complete(turn, transactionalId);
  turn.volatile.unmarked.set(transactionalId, partitions);
  turn.effects.push({
    kind: 'writeMarkers',
    transactionalId,
    producerId,
    producerEpoch,
    committed: transaction.state === 'PrepareCommit',
    partitions,
    transactionVersion: clientVersion,
  });
}

export function onMarked(turn: Turn, requestId: number, input: MarkedInput): void {
  const { transactionalId } = input;
  const transaction = preparedTransaction(turn, transactionalId);
  const unmarked = turn.volatile.unmarked.get(transactionalId);
  const isThis = transaction?.producerId === input.producerId && transaction.producerEpoch === input.producerEpoch;
  if (isThis && unmarked !== undefined) {
    const rest = without(unmarked, input.partitions);
    turn.volatile.unmarked.set(transactionalId, rest);
    if (rest.size === 0) complete(turn, transactionalId);
  }
  reply(turn, requestId, { kind: 'noted' });
}

export function complete(turn: Turn, transactionalId: string): void {
  const before = preparedTransaction(turn, transactionalId);
  if (before === undefined) return;
  const state = before.state === 'PrepareCommit' ? 'CompleteCommit' : 'CompleteAbort';
  const { producerId, producerEpoch } = afterCompletion(before);
  const lastUpdateMs = turn.now.timeMs;
  const changes = { producerId, producerEpoch, nextProducerId: NO_PRODUCER_ID, partitions: NO_PARTITIONS, lastUpdateMs };
  put(turn, transactionalId, next(before, state, changes));
  turn.after.push({ kind: 'completed', transactionalId });
}

export function completionNotStored(turn: Turn, transactionalId: string): void {
  completeAfter(turn, transactionalId, RETRY_MS);
}

function completeAfter({ volatile, now }: Turn, transactionalId: string, delayMs: number): void {
  volatile.alarms.set(`complete ${transactionalId}`, now.monotonicMs + delayMs, { kind: 'complete', transactionalId });
}

function preparedTransaction(turn: Turn, transactionalId: string): Transaction | undefined {
  const transaction = turn.durable.transactions.get(transactionalId);
  return transaction !== undefined && isPrepared(transaction) ? transaction : undefined;
}
