/** Reads a partition of this broker directly from its log. */
import { createCorruptBatchError } from '../../client/reader/fetch.ts';
import { readIntactBatches } from '../../log/reading/intact-batches.ts';
import type { Partition } from '../../partition/partition.ts';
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
  readBatches: (fromOffset) =>
    readIntactBatches(partition.log, fromOffset, (offset, reason) =>
      createCorruptBatchError(
        { topic: partition.topic, partition: partition.index },
        offset,
        reason,
      ),
    ),
  fetchEpochEndOffset: async (leaderEpoch) =>
    partition.isLeader ? partition.log.endOffsetForEpoch(leaderEpoch).endOffset : -1,
  createTransactionLookup: (startOffset, endOffset) =>
    createTransactionStateLookup(partition, startOffset, endOffset),
});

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
