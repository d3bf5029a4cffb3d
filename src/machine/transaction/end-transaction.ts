/**
 * Prepares the end of a transaction: for EndTxn, or because a new producer initializes or the
 * transaction times out.
 *
 * With transaction.version 2, the end bumps the producer epoch, so that no late write of the old
 * transaction is accepted (KIP-890). A producer that missed the response and retries is recognized
 * by its previous epoch.
 */
import { ErrorCode } from '../../wire/generated/errors.ts';
import type { TransactionInput } from './input.ts';
import {
  EPOCH_BUMP_TRANSACTION_VERSION,
  NO_PARTITIONS,
  type Transaction,
  isTransactionEmptyOrComplete,
  isEpochExhausted,
  isPreparingCommitOrAbort,
  transitionTransaction,
} from './transaction.ts';
import {
  type TransactionStepContext,
  canStoreClientTransactionVersion,
  appendTransactionRecord,
  replyWithError,
  queueReply,
} from './step-context.ts';
import { NO_PRODUCER_EPOCH, NO_PRODUCER_ID } from '../../wire/record-batch.ts';
import { MAX_PRODUCER_EPOCH } from '../../wire/special-values.ts';

type EndInput = Extract<TransactionInput, { kind: 'end' }>;

export function endTransaction(
  context: TransactionStepContext,
  requestId: number,
  input: EndInput,
): void {
  const transaction = context.durable.transactions.get(input.transactionalId);
  if (transaction === undefined) {
    return replyWithError(context, requestId, ErrorCode.INVALID_PRODUCER_ID_MAPPING);
  }

  if (input.clientTransactionVersion >= EPOCH_BUMP_TRANSACTION_VERSION) {
    endWithEpochBump(context, requestId, input, transaction);
  } else {
    endWithoutEpochBump(context, requestId, input, transaction);
  }
}

function endWithoutEpochBump(
  context: TransactionStepContext,
  requestId: number,
  input: EndInput,
  transaction: Transaction,
): void {
  const { transactionalId, producerId, producerEpoch, committed: isCommit } = input;
  if (transaction.producerId !== producerId) {
    return replyWithError(context, requestId, ErrorCode.INVALID_PRODUCER_ID_MAPPING);
  }
  if (transaction.producerEpoch !== producerEpoch) {
    return replyWithError(context, requestId, ErrorCode.PRODUCER_FENCED);
  }
  if (isPreparingCommitOrAbort(transaction)) {
    return replyWithError(context, requestId, ErrorCode.CONCURRENT_TRANSACTIONS);
  }

  if (transaction.state === 'Ongoing') {
    const preparedTransaction = transitionTransaction(transaction, toPrepareState(isCommit), {
      lastUpdateMs: context.now.timeMs,
      clientVersion: 0,
    });
    appendPrepareRecord(context, transactionalId, preparedTransaction);
  } else if (transaction.state !== toCompleteState(isCommit)) {
    // Only a retry with the same result may succeed. A producer must never hear that an aborted
    // transaction has committed.
    return replyWithError(context, requestId, ErrorCode.INVALID_TXN_STATE);
  }

  queueReply(context, requestId, {
    kind: 'end',
    producerId: NO_PRODUCER_ID,
    producerEpoch: NO_PRODUCER_EPOCH,
  });
}

function endWithEpochBump(
  context: TransactionStepContext,
  requestId: number,
  input: EndInput,
  transaction: Transaction,
): void {
  const {
    transactionalId,
    producerId,
    producerEpoch,
    committed: isCommit,
    freshProducerId,
  } = input;

  // A retry has the epoch from before the bump. As in Apache Kafka 4.4, the test also holds for a
  // producer that was fenced by an older client, whose EndTxn does not bump the epoch.
  const isRetryAfterBump = transaction.producerEpoch === producerEpoch + 1;
  const isRetryAfterRotation =
    transaction.previousProducerId === producerId &&
    producerEpoch === MAX_PRODUCER_EPOCH - 1 &&
    transaction.producerEpoch === 0;
  const isRetry = isRetryAfterBump || isRetryAfterRotation;

  if (isPreparingCommitOrAbort(transaction)) {
    return replyWithError(context, requestId, ErrorCode.CONCURRENT_TRANSACTIONS);
  }
  if (transaction.producerId !== producerId && !isRetryAfterRotation) {
    return replyWithError(context, requestId, ErrorCode.INVALID_PRODUCER_ID_MAPPING);
  }

  const isComplete =
    transaction.state === 'CompleteCommit' || transaction.state === 'CompleteAbort';
  const isRetryOfCompleted = isComplete && isRetry;
  if (transaction.producerEpoch !== producerEpoch && !isRetryOfCompleted) {
    return replyWithError(context, requestId, ErrorCode.PRODUCER_FENCED);
  }

  // The producer missed the response with its new epoch. It gets that epoch again, without a bump.
  if (isRetryOfCompleted) {
    if (transaction.state !== toCompleteState(isCommit)) {
      return replyWithError(context, requestId, ErrorCode.INVALID_TXN_STATE);
    }
    return queueReply(context, requestId, {
      kind: 'end',
      producerId: transaction.producerId,
      producerEpoch: transaction.producerEpoch,
    });
  }

  // Refuse to commit a transaction that has not begun. Such a transaction may still be aborted,
  // which bumps the epoch.
  if (transaction.state !== 'Ongoing' && isCommit) {
    return replyWithError(context, requestId, ErrorCode.INVALID_TXN_STATE);
  }
  if (transaction.producerEpoch >= MAX_PRODUCER_EPOCH && isCommit) {
    return replyWithError(context, requestId, ErrorCode.UNKNOWN_SERVER_ERROR);
  }
  if (!canStoreClientTransactionVersion(context, input.clientTransactionVersion)) {
    return replyWithError(context, requestId, ErrorCode.UNSUPPORTED_VERSION);
  }

  const preparedTransaction = bumpProducerEpoch(
    context,
    transaction,
    toPrepareState(isCommit),
    freshProducerId,
  );
  if (preparedTransaction === undefined) {
    return queueReply(context, requestId, { kind: 'needsProducerId' });
  }

  // The reply need not wait for the markers: once this record is committed, any later coordinator
  // completes the transaction with the same result.
  appendPrepareRecord(context, transactionalId, preparedTransaction);
  const producerIdAndEpoch = getProducerAfterCompletion(preparedTransaction);
  queueReply(context, requestId, {
    kind: 'end',
    producerId: producerIdAndEpoch.producerId,
    producerEpoch: producerIdAndEpoch.producerEpoch,
  });
}

/**
 * Aborts the transaction and bumps the epoch, which fences the producer. Returns false if this
 * needs a new producer id.
 */
export function abortAndFenceProducer(
  context: TransactionStepContext,
  transactionalId: string,
  transaction: Transaction,
  freshProducerId: number | undefined,
): boolean {
  if (context.config.transactionVersion >= EPOCH_BUMP_TRANSACTION_VERSION) {
    const preparedTransaction = bumpProducerEpoch(
      context,
      transaction,
      'PrepareAbort',
      freshProducerId,
    );
    if (preparedTransaction === undefined) return false;
    appendPrepareRecord(context, transactionalId, preparedTransaction);
    return true;
  }

  // The markers carry this epoch, so that the partitions reject later writes of the old producer.
  const producerEpoch = Math.min(transaction.producerEpoch + 1, MAX_PRODUCER_EPOCH);
  const changes = {
    producerEpoch,
    lastProducerEpoch: NO_PRODUCER_EPOCH,
    lastUpdateMs: context.now.timeMs,
    clientVersion: 0,
  };
  const preparedTransaction = transitionTransaction(transaction, 'PrepareAbort', changes);
  appendPrepareRecord(context, transactionalId, preparedTransaction);
  return true;
}

/** The transaction with its next epoch; undefined if this needs a new producer id. */
function bumpProducerEpoch(
  context: TransactionStepContext,
  transaction: Transaction,
  state: 'PrepareCommit' | 'PrepareAbort',
  freshProducerId: number | undefined,
): Transaction | undefined {
  // If the epochs are exhausted, the markers still need the old producer id, with its last epoch.
  // The new id takes over on completion.
  const isExhausted = isEpochExhausted(transaction.producerEpoch);
  if (isExhausted && freshProducerId === undefined) return undefined;

  const { timeMs } = context.now;
  return transitionTransaction(transaction, state, {
    producerEpoch: Math.min(transaction.producerEpoch + 1, MAX_PRODUCER_EPOCH),
    lastProducerEpoch: transaction.producerEpoch,
    nextProducerId: isExhausted ? (freshProducerId ?? NO_PRODUCER_ID) : NO_PRODUCER_ID,
    startMs: isTransactionEmptyOrComplete(transaction) ? timeMs : transaction.startMs,
    lastUpdateMs: timeMs,
    clientVersion: EPOCH_BUMP_TRANSACTION_VERSION,
  });
}

export function appendPrepareRecord(
  context: TransactionStepContext,
  transactionalId: string,
  preparedTransaction: Transaction,
): void {
  const { producerId, producerEpoch } = preparedTransaction;
  appendTransactionRecord(context, transactionalId, preparedTransaction);
  // The markers may be written only once the record is committed.
  context.followUps.push({ kind: 'prepared', transactionalId, producerId, producerEpoch });
}

/** Producer id and epoch after the prepared transaction completes. */
export function getProducerAfterCompletion({
  producerId,
  producerEpoch,
  nextProducerId,
  clientVersion,
}: Transaction): {
  readonly producerId: number;
  readonly producerEpoch: number;
} {
  if (clientVersion >= EPOCH_BUMP_TRANSACTION_VERSION && nextProducerId !== NO_PRODUCER_ID) {
    return { producerId: nextProducerId, producerEpoch: 0 };
  }
  return { producerId, producerEpoch };
}

/**
 * Returns the state as if the transaction had ended, without writing markers. It is used after a
 * test has cleared or restored the broker's data, so that the producer can begin another
 * transaction. An open transaction counts as aborted.
 */
export function toCompletedTransaction(transaction: Transaction): Transaction {
  const producerIdAndEpoch = isPreparingCommitOrAbort(transaction)
    ? getProducerAfterCompletion(transaction)
    : {};

  return {
    ...transaction,
    ...producerIdAndEpoch,
    state: toFinalState(transaction),
    nextProducerId: NO_PRODUCER_ID,
    partitions: NO_PARTITIONS,
  };
}

function toFinalState({ state }: Transaction): Transaction['state'] {
  if (state === 'Ongoing' || state === 'PrepareAbort') return 'CompleteAbort';
  return state === 'PrepareCommit' ? 'CompleteCommit' : state;
}

const toPrepareState = (isCommit: boolean) => (isCommit ? 'PrepareCommit' : 'PrepareAbort');
const toCompleteState = (isCommit: boolean) => (isCommit ? 'CompleteCommit' : 'CompleteAbort');
