/**
 * Encodes and decodes the records of `__transaction_state`.
 *
 * If transaction.version is 1 or higher, values are written in version 1, which contains the fields
 * of KIP-890; otherwise, in version 0. Both versions are read. Unknown key types and later value
 * versions are skipped, as in Kafka. Source: TransactionLog.
 */
import { NO_PRODUCER_ID } from '../../wire/record-batch.ts';
import type { TransactionRecord } from '../../machine/transaction/input.ts';
import {
  NO_PARTITIONS,
  type TopicPartitions,
  type Transaction,
  type TransactionState,
} from '../../machine/transaction/transaction.ts';
import { readTransactionRecord, writeTransactionRecord } from '../../wire/coordinator-record.ts';
import type {
  TransactionLogValue,
  TransactionLogValueDraft,
} from '../../wire/generated/records/transaction-log.ts';
import { NO_PRODUCER_EPOCH } from '../../wire/record-batch.ts';

const STATE_BY_STATUS_CODE: readonly TransactionState[] = [
  'Empty',
  'Ongoing',
  'PrepareCommit',
  'PrepareAbort',
  'CompleteCommit',
  'CompleteAbort',
];

const MAX_VALUE_VERSION = 1;
const MIN_VERSION_WITH_KIP_890_FIELDS = 1;

/** Returns undefined for records that must be skipped. */
export function readRecord(key: Buffer, value: Buffer | null): TransactionRecord | undefined {
  const hasLaterVersion =
    value !== null && value.length >= 2 && value.readInt16BE(0) > MAX_VALUE_VERSION;
  if (hasLaterVersion) return undefined;

  const record = readTransactionRecord(key, value);
  if (record === undefined) return undefined;

  const { transactionalId } = record.key;
  return {
    transactionalId,
    transaction: record.value === null ? null : toTransaction(transactionalId, record.value),
  };
}

function toTransaction(transactionalId: string, value: TransactionLogValue): Transaction {
  const state = STATE_BY_STATUS_CODE[value.transactionStatus];
  if (state === undefined) {
    throw new Error(
      `transactional id ${transactionalId} has the unknown state ${value.transactionStatus}`,
    );
  }

  return {
    state,
    producerId: Number(value.producerId),
    previousProducerId: Number(value.previousProducerId),
    nextProducerId: Number(value.nextProducerId),
    producerEpoch: value.producerEpoch,
    lastProducerEpoch: NO_PRODUCER_EPOCH,
    timeoutMs: value.transactionTimeoutMs,
    partitions:
      state === 'Empty' ? NO_PARTITIONS : toTopicPartitions(value.transactionPartitions ?? []),
    startMs: Number(value.transactionStartTimestampMs),
    lastUpdateMs: Number(value.transactionLastUpdateTimestampMs),
    clientVersion: value.clientTransactionVersion,
  };
}

function toTopicPartitions(
  topics: NonNullable<TransactionLogValue['transactionPartitions']>,
): TopicPartitions {
  return new Map(topics.map(({ topic, partitionIds }) => [topic, new Set(partitionIds)]));
}

export function writeRecord(
  { transactionalId, transaction }: TransactionRecord,
  transactionVersion: number,
): { readonly key: Buffer; readonly value: Buffer | null } {
  const version = transactionVersion >= 1 ? 1 : 0;
  const value = transaction && toLogValue(transaction, version);
  return writeTransactionRecord({
    kind: 'TransactionLog',
    key: { transactionalId },
    value,
    version,
  });
}

function toLogValue(transaction: Transaction, version: number): TransactionLogValueDraft {
  const {
    state,
    partitions,
    previousProducerId,
    nextProducerId,
    clientVersion: clientTransactionVersion,
  } = transaction;
  const topics = [...partitions].map(([topic, indexes]) => ({ topic, partitionIds: [...indexes] }));
  const hasKip890Fields = version >= MIN_VERSION_WITH_KIP_890_FIELDS;

  return {
    producerId: transaction.producerId,
    producerEpoch: transaction.producerEpoch,
    transactionTimeoutMs: transaction.timeoutMs,
    transactionStatus: STATE_BY_STATUS_CODE.indexOf(state),
    transactionPartitions: state === 'Empty' ? null : topics,
    transactionLastUpdateTimestampMs: transaction.lastUpdateMs,
    transactionStartTimestampMs: transaction.startMs,
    previousProducerId: hasKip890Fields ? previousProducerId : NO_PRODUCER_ID,
    nextProducerId: hasKip890Fields ? nextProducerId : NO_PRODUCER_ID,
    clientTransactionVersion: hasKip890Fields ? clientTransactionVersion : 0,
  };
}
