/**
 * Prepares the end of a transaction: for EndTxn, or because a new producer initializes or the transaction times out.
 *
 * With transaction.version 2, the end bumps the producer epoch, so that no late write of the old transaction is accepted
 * (KIP-890). A producer that missed the response and retries is recognized by its previous epoch.
 */
import { ErrorCode } from '../../wire/generated/errors.ts';
import type { TransactionInput } from './input.ts';
import {
  EPOCH_BUMP_VERSION,
  NO_PARTITIONS,
  type Transaction,
  isAtRest,
  isEpochExhausted,
  isPrepared,
  next,
} from './transaction.ts';
import { type Turn, canHold, put, refuse, reply } from './turn.ts';
import { NO_PRODUCER_EPOCH, NO_PRODUCER_ID } from '../../wire/record-batch.ts';
import { MAX_PRODUCER_EPOCH } from '../../wire/special-values.ts';

type EndInput = Extract<TransactionInput, { kind: 'end' }>;

export function endTransaction(turn: Turn, requestId: number, input: EndInput): void {
  const transaction = turn.durable.transactions.get(input.transactionalId);
  if (transaction === undefined) return refuse(turn, requestId, ErrorCode.INVALID_PRODUCER_ID_MAPPING);
  if (input.clientVersion >= EPOCH_BUMP_VERSION) endWithBump(turn, requestId, input, transaction);
  else endWithoutBump(turn, requestId, input, transaction);
}

function endWithoutBump(turn: Turn, requestId: number, input: EndInput, before: Transaction): void {
  const { transactionalId, producerId, producerEpoch, committed } = input;
  if (before.producerId !== producerId) return refuse(turn, requestId, ErrorCode.INVALID_PRODUCER_ID_MAPPING);
  if (before.producerEpoch !== producerEpoch) return refuse(turn, requestId, ErrorCode.PRODUCER_FENCED);
  if (isPrepared(before)) return refuse(turn, requestId, ErrorCode.CONCURRENT_TRANSACTIONS);
  if (before.state === 'Ongoing') {
    prepare(turn, transactionalId, next(before, preparedState(committed), { lastUpdateMs: turn.now.timeMs, clientVersion: 0 }));
  } else if (before.state !== completeState(committed)) return refuse(turn, requestId, ErrorCode.INVALID_TXN_STATE);
  reply(turn, requestId, { kind: 'end', producerId: NO_PRODUCER_ID, producerEpoch: NO_PRODUCER_EPOCH });
}

function endWithBump(turn: Turn, requestId: number, input: EndInput, before: Transaction): void {
  const { transactionalId, producerId, producerEpoch, committed, freshProducerId } = input;
  // As in Apache Kafka 4.4, this is also true for a producer that was fenced by an older client, whose EndTxn does not bump the
  // epoch.
  const isRetryAfterBump = before.producerEpoch === producerEpoch + 1;
  const isRetryAfterRotation =
    before.previousProducerId === producerId && producerEpoch === MAX_PRODUCER_EPOCH - 1 && before.producerEpoch === 0;
  const isRetry = isRetryAfterBump || isRetryAfterRotation;
  if (isPrepared(before)) return refuse(turn, requestId, ErrorCode.CONCURRENT_TRANSACTIONS);
  if (before.producerId !== producerId && !isRetryAfterRotation)
    return refuse(turn, requestId, ErrorCode.INVALID_PRODUCER_ID_MAPPING);
  const isComplete = before.state === 'CompleteCommit' || before.state === 'CompleteAbort';
  if (before.producerEpoch !== producerEpoch && !(isComplete && isRetry))
    return refuse(turn, requestId, ErrorCode.PRODUCER_FENCED);
  if (isComplete && isRetry) {
    if (before.state !== completeState(committed)) return refuse(turn, requestId, ErrorCode.INVALID_TXN_STATE);
    return reply(turn, requestId, { kind: 'end', producerId: before.producerId, producerEpoch: before.producerEpoch });
  }
  // A transaction without partitions can only be aborted, which bumps the epoch.
  if (before.state !== 'Ongoing' && committed) return refuse(turn, requestId, ErrorCode.INVALID_TXN_STATE);
  if (before.producerEpoch >= MAX_PRODUCER_EPOCH && committed) return refuse(turn, requestId, ErrorCode.UNKNOWN_SERVER_ERROR);
  if (!canHold(turn, input.clientVersion)) return refuse(turn, requestId, ErrorCode.UNSUPPORTED_VERSION);
  const prepared = bumped(turn, before, preparedState(committed), freshProducerId);
  if (prepared === undefined) return reply(turn, requestId, { kind: 'needsProducerId' });
  prepare(turn, transactionalId, prepared);
  const identity = afterCompletion(prepared);
  reply(turn, requestId, { kind: 'end', producerId: identity.producerId, producerEpoch: identity.producerEpoch });
}

/** Aborts the transaction and bumps the epoch, which fences the producer. Returns false if this needs a new producer id. */
export function fence(turn: Turn, transactionalId: string, before: Transaction, freshProducerId: number | undefined): boolean {
  if (turn.config.transactionVersion >= EPOCH_BUMP_VERSION) {
    const prepared = bumped(turn, before, 'PrepareAbort', freshProducerId);
    if (prepared === undefined) return false;
    prepare(turn, transactionalId, prepared);
    return true;
  }
  const producerEpoch = Math.min(before.producerEpoch + 1, MAX_PRODUCER_EPOCH);
  const changes = { producerEpoch, lastProducerEpoch: NO_PRODUCER_EPOCH, lastUpdateMs: turn.now.timeMs, clientVersion: 0 };
  prepare(turn, transactionalId, next(before, 'PrepareAbort', changes));
  return true;
}

/** The transaction with its next epoch; undefined if this needs a new producer id. */
function bumped(
  turn: Turn,
  before: Transaction,
  state: 'PrepareCommit' | 'PrepareAbort',
  freshProducerId: number | undefined,
): Transaction | undefined {
  const isExhausted = isEpochExhausted(before.producerEpoch);
  if (isExhausted && freshProducerId === undefined) return undefined;
  const { timeMs } = turn.now;
  return next(before, state, {
    producerEpoch: Math.min(before.producerEpoch + 1, MAX_PRODUCER_EPOCH),
    lastProducerEpoch: before.producerEpoch,
    nextProducerId: isExhausted ? (freshProducerId ?? NO_PRODUCER_ID) : NO_PRODUCER_ID,
    startMs: isAtRest(before) ? timeMs : before.startMs,
    lastUpdateMs: timeMs,
    clientVersion: EPOCH_BUMP_VERSION,
  });
}

export function prepare(turn: Turn, transactionalId: string, prepared: Transaction): void {
  const { producerId, producerEpoch } = prepared;
  put(turn, transactionalId, prepared);
  turn.after.push({ kind: 'prepared', transactionalId, producerId, producerEpoch });
}

/** Producer id and epoch after the prepared transaction completes. */
export function afterCompletion({ producerId, producerEpoch, nextProducerId, clientVersion }: Transaction): {
  readonly producerId: number;
  readonly producerEpoch: number;
} {
  if (clientVersion >= EPOCH_BUMP_VERSION && nextProducerId !== NO_PRODUCER_ID)
    return { producerId: nextProducerId, producerEpoch: 0 };
  return { producerId, producerEpoch };
}

/**
 * Ends a transaction whose partitions no longer exist, so that its producer can begin another. An open transaction counts as
 * aborted.
 */
export function ended(transaction: Transaction): Transaction {
  const { state } = transaction;
  const identity = isPrepared(transaction) ? afterCompletion(transaction) : {};
  const isAborted = state === 'Ongoing' || state === 'PrepareAbort';
  const rest = isAborted ? 'CompleteAbort' : state === 'PrepareCommit' ? 'CompleteCommit' : state;
  return { ...transaction, ...identity, state: rest, nextProducerId: NO_PRODUCER_ID, partitions: NO_PARTITIONS };
}

const preparedState = (committed: boolean) => (committed ? 'PrepareCommit' : 'PrepareAbort');
const completeState = (committed: boolean) => (committed ? 'CompleteCommit' : 'CompleteAbort');
