/**
 * Checks the records of a Produce request, as far as that does not depend on the partition. Source:
 * Apache Kafka's ProduceRequest.validateRecords; KIP-110.
 */
import { ZSTD } from './compression/codec.ts';
import { DecodeError } from './decode-error.ts';
import { ErrorCode } from './generated/errors.ts';
import {
  describeBatchLength,
  LENGTH_POSITION,
  LOG_OVERHEAD,
  MIN_BATCH_LENGTH,
  MAGIC_POSITION,
  PRODUCER_ID_POSITION,
  RecordBatch,
  BATCH_HEADER_BYTES,
  readCompleteBatchSize,
} from './record-batch.ts';

/** Why a record set is invalid in any Produce request. */
export interface ProduceRejection {
  readonly error: ErrorCode;
  /** Error message for the client, besides the code. */
  readonly message: string | null;
  /**
   * Whether Kafka fails the whole request, so that all its partitions get this error. Kafka does
   * this when the first batch has an invalid size or magic, or when a partition has an unknown
   * codec.
   */
  readonly failsWholeRequest: boolean;
  /**
   * The reason for the rejection, for the broker's own log output. Unlike `message`, it is always
   * set.
   */
  readonly reason: string;
}

/**
 * Accepts exactly one batch of magic 2. Accepts zstd only from version 7 on. Below version 7, an
 * unknown codec fails the whole request, as in Kafka. A truncated second batch is ignored.
 */
export function checkProducedRecords(
  records: Buffer | null,
  apiVersion: number,
): ProduceRejection | undefined {
  let isFirstBatch = true;
  try {
    const size = records === null ? undefined : readCompleteBatchSize(records, 0);
    if (records === null || size === undefined) {
      return buildRejection(ErrorCode.INVALID_RECORD, describeMissingBatch(records));
    }

    const batch = new RecordBatch(records);
    if (batch.magic !== 2) {
      return buildRejection(
        ErrorCode.INVALID_RECORD,
        `The batch states the magic ${batch.magic}, but Produce version ${apiVersion} requires 2`,
      );
    }
    if (size < BATCH_HEADER_BYTES) {
      return buildRejection(
        ErrorCode.CORRUPT_MESSAGE,
        `${describeBatchLength(records)}, and the rest of its header needs ${BATCH_HEADER_BYTES - LOG_OVERHEAD}`,
      );
    }

    if (apiVersion < 7 && batch.codec > ZSTD) {
      const reason = `The batch states the compression type ${batch.codec}, but only 0 to ${ZSTD} exist`;
      return {
        error: ErrorCode.UNKNOWN_SERVER_ERROR,
        message: null,
        failsWholeRequest: true,
        reason,
      };
    }
    if (apiVersion < 7 && batch.codec === ZSTD) {
      return buildRejection(
        ErrorCode.UNSUPPORTED_COMPRESSION_TYPE,
        `The batch is compressed with zstd, which requires Produce version 7, but the request has version ${apiVersion}`,
      );
    }

    isFirstBatch = false;
    if (readCompleteBatchSize(records, size) === undefined) return undefined;
    return buildRejection(
      ErrorCode.INVALID_RECORD,
      `A second batch begins at byte ${size} of ${records.length}, but a request may have only one for each partition`,
    );
  } catch (error) {
    if (!(error instanceof DecodeError)) throw error;

    const message = error.reason;
    return {
      error: ErrorCode.CORRUPT_MESSAGE,
      message: isFirstBatch ? message : null,
      failsWholeRequest: isFirstBatch,
      reason: describeInvalidStart(records as Buffer, isFirstBatch),
    };
  }
}

function buildRejection(error: ErrorCode, reason: string): ProduceRejection {
  return { error, message: null, failsWholeRequest: false, reason };
}

/** For records in which `readCompleteBatchSize` has refused the length or the magic of a batch. */
function describeInvalidStart(records: Buffer, isFirstBatch: boolean): string {
  if (!isFirstBatch) return `${describeBatchLength(records)}, and the rest is no batch`;
  return records.readInt32BE(LENGTH_POSITION) < MIN_BATCH_LENGTH
    ? describeBatchLength(records)
    : `The batch states the magic ${records.readInt8(MAGIC_POSITION)} at byte ${MAGIC_POSITION}, but the present format has 2`;
}

function describeMissingBatch(records: Buffer | null): string {
  if (records === null) return 'The records are null, but must be one batch';
  if (records.length < LOG_OVERHEAD) {
    return `The records have ${records.length} bytes, but the header of a batch has ${BATCH_HEADER_BYTES}`;
  }
  return describeBatchLength(records);
}

/**
 * Whether the first batch has a producer id. It reads the bytes directly, without a RecordBatch,
 * since it runs for each Produce request.
 */
export const isIdempotent = (records: Buffer): boolean =>
  records.length >= BATCH_HEADER_BYTES &&
  records[MAGIC_POSITION] === 2 &&
  records.readInt8(PRODUCER_ID_POSITION) >= 0;
