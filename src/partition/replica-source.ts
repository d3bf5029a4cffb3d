/**
 * Copies batches to a replica, from the log in another directory of this broker or from the leader
 * on another broker.
 *
 * Source: Apache Kafka's AbstractFetcherThread; KIP-101 and KIP-279 for diverging logs.
 */
import type { Log } from '../log/log.ts';
import { RecordBatch } from '../wire/record-batch.ts';

/** Replication accepts batches of any leader epoch. */
const ANY_EPOCH = 0x7fff_ffff;

/**
 * Truncates the replica where its leader epochs diverge from the source, or restarts it where the
 * source starts.
 */
export async function truncateReplicaToMatchSourceLog(replica: Log, source: Log): Promise<void> {
  for (;;) {
    const { logEndOffset } = replica;
    const epoch = replica.leaderEpochs.latestEpoch;
    const sourceEpochEnd = source.endOffsetForEpoch(epoch);
    const isEpochUnknown = sourceEpochEnd.leaderEpoch < 0;
    const commonEndOffset = isEpochUnknown
      ? source.writtenOffset
      : Math.min(
          sourceEpochEnd.endOffset,
          replica.endOffsetForEpoch(sourceEpochEnd.leaderEpoch).endOffset,
        );

    if (commonEndOffset < logEndOffset) {
      await replica.truncateTo(Math.max(commonEndOffset, replica.logStartOffset));
    }

    // If the source has named an earlier epoch, the logs may diverge even further back (KIP-279).
    if (isEpochUnknown || sourceEpochEnd.leaderEpoch === epoch) break;
    if (replica.logEndOffset === logEndOffset) break;
  }

  if (replica.logEndOffset < source.logStartOffset) {
    await replica.truncateFullyAndStartAt(source.logStartOffset);
  }
}

/** This happens when DeleteRecords sets the log start offset to the middle of a batch. */
export function isFirstBatchBelowOffset(chunks: readonly Buffer[], offset: number): boolean {
  const [firstChunk] = chunks;
  return firstChunk !== undefined && new RecordBatch(firstChunk, 0).baseOffset < offset;
}

/**
 * Appends copied batches unchanged. Copies their bytes, because the log keeps the buffer that it
 * appends.
 */
export const appendCopiedBatches = (replica: Log, chunks: readonly Buffer[]): void =>
  appendAsFollower(replica, Buffer.concat(chunks), ANY_EPOCH);

/**
 * Appends the batches unchanged, up to the first batch whose leader epoch is later than
 * `leaderEpoch`.
 */
export function appendAsFollower(replica: Log, records: Buffer, leaderEpoch: number): void {
  const result = replica.append(records, { leaderEpoch, origin: 'replication' });
  if (result.ok) return;

  if (replica.failure !== undefined) throw replica.failure;
  throw new Error(
    `${replica.directory} refuses the batches of its source: error ${result.error}, ${result.message}`,
  );
}
