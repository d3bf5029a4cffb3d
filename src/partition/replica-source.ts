/**
 * Copies batches to a replica, from the log in another directory of this broker or from the leader
 * on another broker.
 *
 * Source: Apache Kafka's AbstractFetcherThread; KIP-101 and KIP-279 for diverging logs.
 */
import type { Log } from '../log/log.ts';
import { readBatchSize } from '../log/segments/batch-header.ts';
import type { ErrorCode } from '../wire/generated/errors.ts';
import { RecordBatch } from '../wire/record-batch.ts';

/**
 * The highest leader epoch. Passed to `appendAsFollower`, it lets batches of any epoch be appended.
 */
const ANY_EPOCH = 0x7fff_ffff;

/**
 * Thrown if the replica's log refuses a batch of its source: the batch is damaged, or exceeds a
 * size limit that was lowered after it was written.
 */
export class RefusedBatch extends Error {
  override readonly name = 'RefusedBatch';
  readonly errorCode: ErrorCode;
  readonly reason: string;

  constructor({ directory, logEndOffset }: Log, errorCode: ErrorCode, reason: string) {
    super(`${directory} refuses the batches of its source from offset ${logEndOffset}: ${reason}`);
    this.errorCode = errorCode;
    this.reason = reason;
  }
}

/**
 * Truncates the replica where its leader epochs diverge from the source, or restarts it where the
 * source starts.
 */
export async function truncateReplicaToMatchSourceLog(replica: Log, source: Log): Promise<void> {
  if (replica.gapOffset !== undefined) {
    await replica.truncateTo(replica.gapOffset);
    replica.clearGapOffset();
  }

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
    if (replica.logEndOffset === logEndOffset) break;
  }

  if (replica.logEndOffset < source.logStartOffset) {
    await replica.truncateFullyAndStartAt(source.logStartOffset);
  }
}

/**
 * Whether the first batch begins below `offset`. That happens when DeleteRecords sets the log start
 * offset to the middle of a batch.
 */
export function isFirstBatchBelowOffset(chunks: readonly Buffer[], offset: number): boolean {
  const [firstChunk] = chunks;
  return firstChunk !== undefined && new RecordBatch(firstChunk, 0).baseOffset < offset;
}

/**
 * Yields the batches in `chunks`, whatever their magic is. Their lengths are not checked, since the
 * log's reader has done that.
 */
function* iterateBatches(chunks: readonly Buffer[]): Iterable<RecordBatch> {
  for (const chunk of chunks) {
    for (let position = 0; position < chunk.length; position += readBatchSize(chunk, position)) {
      yield new RecordBatch(chunk, position);
    }
  }
}

/**
 * The first offset from `offset` on that the batches leave out. Undefined if they follow each other
 * from there without a gap.
 */
export function findMissingOffset(chunks: readonly Buffer[], offset: number): number | undefined {
  let nextOffset = offset;
  for (const batch of iterateBatches(chunks)) {
    if ((batch.magic >= 2 ? batch.baseOffset : batch.lastOffset) > nextOffset) return nextOffset;
    nextOffset = Math.max(nextOffset, batch.lastOffset + 1);
  }
  return undefined;
}

/**
 * Appends batches from the source log unchanged. If one is refused, appends those before it and
 * throws RefusedBatch. Copies the bytes, because the log keeps the buffer that it appends.
 */
export function appendCopiedBatches(replica: Log, chunks: readonly Buffer[]): void {
  try {
    appendAsFollower(replica, Buffer.concat(chunks), ANY_EPOCH);
  } catch (error) {
    if (!(error instanceof RefusedBatch)) throw error;

    for (const { bytes } of iterateBatches(chunks)) {
      appendAsFollower(replica, Buffer.from(bytes), ANY_EPOCH);
    }
  }
}

/**
 * Appends the batches unchanged, up to the first batch whose leader epoch is later than
 * `leaderEpoch`. Throws RefusedBatch or StorageFailure.
 */
export function appendAsFollower(replica: Log, records: Buffer, leaderEpoch: number): void {
  const result = replica.append(records, { leaderEpoch, origin: 'replication' });
  if (result.ok) return;

  if (replica.failure !== undefined) throw replica.failure;
  const reason = result.reason ?? result.message ?? `error ${result.error}`;
  throw new RefusedBatch(replica, result.error, reason.replace(/\.$/, ''));
}
