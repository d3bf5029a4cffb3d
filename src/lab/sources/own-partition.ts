/** Reads a partition of this broker directly from its log. */
import { createCorruptBatchError, createReadError } from '../../client/reader/fetch.ts';
import { readIntactBatches } from '../../log/reading/intact-batches.ts';
import type { Partition } from '../../partition/partition.ts';
import { ErrorCode } from '../../wire/generated/errors.ts';
import type { RecordBatch } from '../../wire/record-batch.ts';
import type { RecordEntry, ReadablePartition } from '../../inspect/messages/records.ts';

export const toReadablePartition = (partition: Partition): ReadablePartition => ({
  index: partition.index,
  leaderId: partition.leaderId,
  leaderEpoch: partition.leaderEpoch,
  epochStartOffset: partition.epochStartOffset,
  get isLeader() {
    return partition.isLeader;
  },
  get log() {
    return partition.log;
  },
  readBatches: (fromOffset) => readBatches(partition, fromOffset),
  fetchEpochEndOffset: async (leaderEpoch) =>
    partition.isLeader ? partition.log.endOffsetForEpoch(leaderEpoch).endOffset : -1,
  createTransactionLookup: (startOffset, endOffset) =>
    createTransactionStateLookup(partition, startOffset, endOffset),
});

function readBatches(partition: Partition, fromOffset: number): AsyncIterable<RecordBatch> {
  const { log, topic, index } = partition;
  return readIntactBatches(log, fromOffset, (offset, reason) => {
    // A former leader may have truncated the log during the read, which is no damage.
    if (!partition.isLeader) {
      return createReadError({ topic, partition: index }, ErrorCode.NOT_LEADER_OR_FOLLOWER);
    }

    log.reportDamage(offset, reason);
    return createCorruptBatchError({ topic, partition: index }, offset, reason);
  });
}

function createTransactionStateLookup(
  { log }: Partition,
  startOffset: number,
  endOffset: number,
): (batch: RecordBatch) => RecordEntry['transaction'] {
  const abortedTransactions = log.abortedTransactions(startOffset, endOffset);
  const openTxnOffsetByProducer = new Map<number, number>();
  if (endOffset > log.lastStableOffset) {
    for (const { producerId, currentTxnFirstOffset } of log.producerState.entries()) {
      if (currentTxnFirstOffset >= 0) {
        openTxnOffsetByProducer.set(producerId, currentTxnFirstOffset);
      }
    }
  }

  return ({ isTransactional, producerId, baseOffset }) => {
    if (!isTransactional) return undefined;

    const openTxnOffset = openTxnOffsetByProducer.get(producerId);
    if (openTxnOffset !== undefined && baseOffset >= openTxnOffset) return 'open';

    const containsBatch = (transaction: (typeof abortedTransactions)[number]): boolean =>
      transaction.producerId === producerId &&
      transaction.firstOffset <= baseOffset &&
      baseOffset < transaction.lastOffset;
    return abortedTransactions.some(containsBatch) ? 'aborted' : undefined;
  };
}
