/**
 * AddPartitionsToTxn and AddOffsetsToTxn: adds partitions to a transaction, or verifies that they
 * are in it (KIP-98, KIP-890).
 */
import { ErrorCode } from '../../wire/generated/errors.ts';
import type { TransactionInput } from './input.ts';
import {
  type Transaction,
  containsAllPartitions,
  isPreparingCommitOrAbort,
  transitionTransaction,
  mergeTopicPartitions,
  subtractTopicPartitions,
} from './transaction.ts';
import {
  type TransactionStepContext,
  canStoreClientTransactionVersion,
  appendTransactionRecord,
  replyWithError,
  queueReply,
} from './step-context.ts';

type AddInput = Extract<TransactionInput, { kind: 'add' }>;
type VerifyInput = Extract<TransactionInput, { kind: 'verify' }>;

export function addPartitions(
  context: TransactionStepContext,
  requestId: number,
  input: AddInput,
): void {
  const { transactionalId, partitions, clientTransactionVersion } = input;
  const transaction = context.durable.transactions.get(transactionalId);
  if (transaction === undefined) {
    return replyWithError(context, requestId, ErrorCode.INVALID_PRODUCER_ID_MAPPING);
  }

  // Refuse in PrepareCommit and PrepareAbort, because the partitions that get a marker are then
  // fixed. The producer retries, and then begins its next transaction.
  if (isPreparingCommitOrAbort(transaction)) {
    return replyWithError(context, requestId, ErrorCode.CONCURRENT_TRANSACTIONS);
  }
  const error = checkProducer(transaction, input);
  if (error !== ErrorCode.NONE) return replyWithError(context, requestId, error);

  const isOngoing = transaction.state === 'Ongoing';
  if (!isOngoing || !containsAllPartitions(transaction.partitions, partitions)) {
    if (!canStoreClientTransactionVersion(context, clientTransactionVersion)) {
      return replyWithError(context, requestId, ErrorCode.UNSUPPORTED_VERSION);
    }

    const { timeMs } = context.now;
    const startMs = isOngoing ? transaction.startMs : timeMs;
    const allPartitions = mergeTopicPartitions(transaction.partitions, partitions);
    const ongoingTransaction = transitionTransaction(transaction, 'Ongoing', {
      partitions: allPartitions,
      startMs,
      lastUpdateMs: timeMs,
      clientVersion: clientTransactionVersion,
    });
    appendTransactionRecord(context, transactionalId, ongoingTransaction);
  }

  queueReply(context, requestId, { kind: 'add' });
}

/** Returns the partitions that are not in the transaction. */
export function verifyPartitionsInTransaction(
  context: TransactionStepContext,
  requestId: number,
  input: VerifyInput,
): void {
  const transaction = context.durable.transactions.get(input.transactionalId);
  if (transaction === undefined) {
    return replyWithError(context, requestId, ErrorCode.INVALID_PRODUCER_ID_MAPPING);
  }

  const error = checkProducer(transaction, input);
  if (error !== ErrorCode.NONE) return replyWithError(context, requestId, error);
  // Refuse in PrepareCommit and PrepareAbort: a record written now could follow the marker, and
  // open a transaction that nobody ends.
  if (isPreparingCommitOrAbort(transaction)) {
    return replyWithError(context, requestId, ErrorCode.CONCURRENT_TRANSACTIONS);
  }

  queueReply(context, requestId, {
    kind: 'verify',
    missingPartitions: subtractTopicPartitions(input.partitions, transaction.partitions),
  });
}

function checkProducer(
  { producerId, producerEpoch }: Transaction,
  request: { readonly producerId: number; readonly producerEpoch: number },
): ErrorCode {
  if (producerId !== request.producerId) return ErrorCode.INVALID_PRODUCER_ID_MAPPING;
  return producerEpoch === request.producerEpoch ? ErrorCode.NONE : ErrorCode.PRODUCER_FENCED;
}
