/**
 * Validates the batch headers of a record set: the records of one partition in a request. A client
 * sends one batch per record set; a replicated record set may have many batches.
 *
 * Invariants: nothing is changed; a torn batch at the end is ignored. The checks and their order
 * are those of Apache Kafka's UnifiedLog.analyzeAndValidateRecords.
 */
import { ZSTD } from '../../wire/compression/codec.ts';
import { DecodeError } from '../../wire/decode-error.ts';
import { ErrorCode } from '../../wire/generated/errors.ts';
import {
  describeWrongChecksum,
  NO_TIMESTAMP,
  RecordBatch,
  readCompleteBatchSize,
} from '../../wire/record-batch.ts';
import { type AppendOrigin, Rejected, type ValidationOptions } from './validator-contract.ts';

/**
 * The log assigns offsets to batches of clients and coordinators. Batches of other origins already
 * have their offsets.
 */
const shouldAssignOffsets = (origin: AppendOrigin): boolean =>
  origin === 'client' || origin === 'coordinator';

export type RecordSet = ReturnType<typeof readRecordSet>;

export function readRecordSet(records: Buffer, options: ValidationOptions) {
  let firstBatch: RecordBatch | undefined;
  let position = 0;
  /**
   * Size of the batches to append: all complete batches before the first one with a later leader
   * epoch.
   */
  let validBytes = 0;
  let batchCount = 0;
  let lastOffset = -1;
  let maxTimestamp = NO_TIMESTAMP;
  /** Codec of the last compressed batch; it is used only if the set has one batch. */
  let sourceCodec = 0;

  for (;;) {
    const size = readBatchSizeOrReject(records, position);
    if (size === undefined) break;
    const batch = new RecordBatch(records, position);
    position += size;

    // A follower stops at a batch of a later leader epoch than it knows. Its log was truncated to
    // match only the leader of the known epoch, so such a batch could follow records that the later
    // leader does not have.
    const isFromLaterEpoch =
      options.origin === 'replication' && batch.partitionLeaderEpoch > options.partitionLeaderEpoch;
    if (isFromLaterEpoch) break;

    checkHeader(batch, size, options);
    const batchLastOffset = batch.lastOffset;
    if (!shouldAssignOffsets(options.origin) && batchLastOffset <= lastOffset) {
      throw new Rejected(
        ErrorCode.UNKNOWN_SERVER_ERROR,
        `Out of order offsets found in append to ${options.topicPartition}: ${batchLastOffset} after ${lastOffset}`,
      );
    }

    firstBatch ??= batch;
    lastOffset = batchLastOffset;
    validBytes += size;
    batchCount++;
    if (batch.codec !== 0) sourceCodec = batch.codec;
    maxTimestamp = Math.max(maxTimestamp, batch.maxTimestamp);
  }

  return { firstBatch, batchCount, validBytes, lastOffset, maxTimestamp, sourceCodec };
}

function readBatchSizeOrReject(records: Buffer, position: number): number | undefined {
  try {
    return readCompleteBatchSize(records, position);
  } catch (error) {
    if (error instanceof DecodeError) throw new Rejected(ErrorCode.CORRUPT_MESSAGE, error.message);
    throw error;
  }
}

function checkHeader(batch: RecordBatch, size: number, options: ValidationOptions): void {
  if (options.origin === 'raft' && batch.partitionLeaderEpoch !== options.partitionLeaderEpoch) {
    throw new Rejected(
      ErrorCode.INVALID_RECORD,
      `Append from Raft leader did not set the batch epoch correctly, expected ${options.partitionLeaderEpoch} but the batch has ${batch.partitionLeaderEpoch}`,
    );
  }

  if (batch.magic >= 2 && options.origin === 'client' && batch.baseOffset !== 0) {
    const exactBaseOffset = batch.buffer.readBigInt64BE(batch.position);
    throw new Rejected(
      ErrorCode.INVALID_RECORD,
      `The baseOffset of the record batch in the append to ${options.topicPartition} should be 0, but it is ${exactBaseOffset}`,
    );
  }

  if (options.origin !== 'replication' && size > options.config.maxMessageBytes) {
    throw new Rejected(
      ErrorCode.MESSAGE_TOO_LARGE,
      `The record batch size in the append to ${options.topicPartition} is ${size} bytes which exceeds the maximum configured value of ${options.config.maxMessageBytes}).`,
    );
  }

  if (!batch.isValid) {
    throw new Rejected(ErrorCode.CORRUPT_MESSAGE, describeWrongChecksum(batch));
  }

  if (batch.codec > ZSTD) {
    throw new Rejected(
      ErrorCode.UNKNOWN_SERVER_ERROR,
      `The batch states the compression type ${batch.codec}, but only 0 to ${ZSTD} exist`,
    );
  }
}
