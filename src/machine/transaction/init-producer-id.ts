/**
 * InitProducerId with a transactional id. The latest caller becomes the producer (KIP-98), unless
 * it sends an outdated producer id and epoch (KIP-360).
 */
import { ErrorCode } from '../../wire/generated/errors.ts';
import { abortAndFenceProducer } from './end-transaction.ts';
import type { TransactionInput } from './input.ts';
import {
  NO_PARTITIONS,
  type Transaction,
  isEpochExhausted,
  isPreparingCommitOrAbort,
  newTransaction,
  transitionTransaction,
} from './transaction.ts';
import {
  type TransactionStepContext,
  appendTransactionRecord,
  replyWithError,
  queueReply,
} from './step-context.ts';
import { NO_PRODUCER_EPOCH } from '../../wire/record-batch.ts';

type InitInput = Extract<TransactionInput, { kind: 'init' }>;

export function initProducerId(
  context: TransactionStepContext,
  requestId: number,
  input: InitInput,
): void {
  const { transactionalId, freshProducerId } = input;
  const existingTransaction = context.durable.transactions.get(transactionalId);
  if (existingTransaction === undefined && freshProducerId === undefined) {
    return queueReply(context, requestId, { kind: 'needsProducerId' });
  }

  const currentTransaction =
    existingTransaction ??
    newTransaction(freshProducerId ?? -1, input.timeoutMs, context.now.timeMs);
  if (isPreparingCommitOrAbort(currentTransaction)) {
    return replyWithError(context, requestId, ErrorCode.CONCURRENT_TRANSACTIONS);
  }
  if (!isValidProducerId(currentTransaction, input.expectedProducer)) {
    return replyWithError(context, requestId, ErrorCode.PRODUCER_FENCED);
  }

  // Abort the open transaction, because the new producer must not inherit the records of the old
  // one. The new producer retries until the abort is complete.
  if (currentTransaction.state === 'Ongoing') {
    if (!abortAndFenceProducer(context, transactionalId, currentTransaction, freshProducerId)) {
      return queueReply(context, requestId, { kind: 'needsProducerId' });
    }
    return replyWithError(context, requestId, ErrorCode.CONCURRENT_TRANSACTIONS);
  }

  const nextTransaction = computeInitializedTransaction(context, currentTransaction, input);
  if (nextTransaction === 'needsProducerId') {
    return queueReply(context, requestId, { kind: 'needsProducerId' });
  }
  if (typeof nextTransaction === 'number') {
    return replyWithError(context, requestId, nextTransaction);
  }

  appendTransactionRecord(context, transactionalId, nextTransaction);
  queueReply(context, requestId, {
    kind: 'init',
    producerId: nextTransaction.producerId,
    producerEpoch: nextTransaction.producerEpoch,
  });
}

/**
 * Whether the client sent the current producer id, or the previous one with its epochs exhausted. A
 * new transactional id accepts any producer id.
 */
function isValidProducerId(
  transaction: Transaction,
  expectedProducer: InitInput['expectedProducer'],
): boolean {
  if (expectedProducer === undefined || transaction.producerEpoch === NO_PRODUCER_EPOCH) {
    return true;
  }
  if (expectedProducer.producerId === transaction.producerId) return true;
  return (
    expectedProducer.producerId === transaction.previousProducerId &&
    isEpochExhausted(expectedProducer.producerEpoch)
  );
}

function computeInitializedTransaction(
  context: TransactionStepContext,
  currentTransaction: Transaction,
  input: InitInput,
): Transaction | ErrorCode | 'needsProducerId' {
  const { expectedProducer, timeoutMs, freshProducerId } = input;
  const { producerEpoch, lastProducerEpoch } = currentTransaction;
  const resetFields = {
    timeoutMs,
    partitions: NO_PARTITIONS,
    startMs: -1,
    lastUpdateMs: context.now.timeMs,
  };

  if (isEpochExhausted(producerEpoch)) {
    // The epochs are exhausted, and the client's epoch is not the current one. Apache Kafka returns
    // the same error in this case.
    if (expectedProducer !== undefined && expectedProducer.producerEpoch !== producerEpoch) {
      return ErrorCode.UNKNOWN_SERVER_ERROR;
    }
    if (freshProducerId === undefined) return 'needsProducerId';

    const previousEpoch = expectedProducer === undefined ? NO_PRODUCER_EPOCH : producerEpoch;
    return transitionTransaction(currentTransaction, 'Empty', {
      ...resetFields,
      producerId: freshProducerId,
      producerEpoch: 0,
      lastProducerEpoch: previousEpoch,
    });
  }

  // The bump fences every earlier producer with this transactional id.
  const bumpedEpoch = producerEpoch + 1;
  if (expectedProducer === undefined) {
    return transitionTransaction(currentTransaction, 'Empty', {
      ...resetFields,
      producerEpoch: bumpedEpoch,
      lastProducerEpoch: NO_PRODUCER_EPOCH,
    });
  }

  if (producerEpoch === NO_PRODUCER_EPOCH || expectedProducer.producerEpoch === producerEpoch) {
    return transitionTransaction(currentTransaction, 'Empty', {
      ...resetFields,
      producerEpoch: bumpedEpoch,
      lastProducerEpoch: producerEpoch,
    });
  }

  // If the client sends the previous epoch, it has missed the response to its last request, and
  // gets the current epoch again. Any other epoch is fenced.
  return expectedProducer.producerEpoch === lastProducerEpoch
    ? transitionTransaction(currentTransaction, 'Empty', resetFields)
    : ErrorCode.PRODUCER_FENCED;
}
