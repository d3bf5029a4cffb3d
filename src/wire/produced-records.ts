/**
 * Checks the records of a Produce request, as far as that does not depend on the partition. Source:
 * Apache Kafka's ProduceRequest.validateRecords; KIP-110.
 */
import { ZSTD } from './compression/codec.ts';
import { DecodeError } from './decode-error.ts';
import { ErrorCode } from './generated/errors.ts';
import {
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
      return buildRejection(
        apiVersion,
        ErrorCode.INVALID_RECORD,
        'must have at least one record batch per partition',
      );
    }

    const batch = new RecordBatch(records);
    if (batch.magic !== 2) {
      return buildRejection(
        apiVersion,
        ErrorCode.INVALID_RECORD,
        'are only allowed to contain record batches with magic version 2',
      );
    }
    if (size < BATCH_HEADER_BYTES) {
      return buildRejection(
        apiVersion,
        ErrorCode.CORRUPT_MESSAGE,
        `hold a batch of ${size} bytes, less than its header`,
      );
    }

    if (apiVersion < 7 && batch.codec > ZSTD) {
      const reason = `compression type ${batch.codec} does not exist`;
      return {
        error: ErrorCode.UNKNOWN_SERVER_ERROR,
        message: null,
        failsWholeRequest: true,
        reason,
      };
    }
    if (apiVersion < 7 && batch.codec === ZSTD) {
      return buildRejection(
        apiVersion,
        ErrorCode.UNSUPPORTED_COMPRESSION_TYPE,
        'are not allowed to use ZStandard compression',
      );
    }

    isFirstBatch = false;
    if (readCompleteBatchSize(records, size) === undefined) return undefined;
    return buildRejection(
      apiVersion,
      ErrorCode.INVALID_RECORD,
      'are only allowed to contain exactly one record batch per partition',
    );
  } catch (error) {
    if (!(error instanceof DecodeError)) throw error;

    const message = error.reason;
    return {
      error: ErrorCode.CORRUPT_MESSAGE,
      message: isFirstBatch ? message : null,
      failsWholeRequest: isFirstBatch,
      reason: message,
    };
  }
}

function buildRejection(
  apiVersion: number,
  error: ErrorCode,
  requirement: string,
): ProduceRejection {
  return {
    error,
    message: null,
    failsWholeRequest: false,
    reason: `Produce requests with version ${apiVersion} ${requirement}`,
  };
}

/**
 * Whether the first batch has a producer id. It reads the bytes directly, without a RecordBatch,
 * since it runs for each Produce request.
 */
export const isIdempotent = (records: Buffer): boolean =>
  records.length >= BATCH_HEADER_BYTES &&
  records[MAGIC_POSITION] === 2 &&
  records.readInt8(PRODUCER_ID_POSITION) >= 0;
