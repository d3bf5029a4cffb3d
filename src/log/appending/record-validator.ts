/**
 * Validates a record set and prepares it for the append: sets offsets, leader epoch and timestamps
 * in place, and recompresses the batch if the topic requires another codec.
 *
 * Invariants: an uncompressed batch is read once and nothing is allocated per record; a refused
 * batch is not changed; an accepted batch has a valid checksum and correct offsets. The order of
 * the checks, the error codes and the messages are those of Apache Kafka's
 * UnifiedLog.analyzeAndValidateRecords (record-set.ts) and LogValidator (record-check.ts and this
 * file). Unlike Apache Kafka, this broker also refuses timestamps and producer ids beyond 2^53,
 * which it cannot represent exactly. Other differences are listed in record-check.ts. Source:
 * KIP-32, KIP-98.
 */
import { compress, type CompressionCodec, NO_COMPRESSION } from '../../wire/compression/codec.ts';
import {
  compressionLevelOf,
  resolveTargetCodec,
} from '../../wire/compression/topic-compression.ts';
import { ErrorCode } from '../../wire/generated/errors.ts';
import {
  BASE_TIMESTAMP_POSITION,
  NO_TIMESTAMP,
  PRODUCER_ID_POSITION,
  RecordBatch,
  BATCH_HEADER_BYTES,
} from '../../wire/record-batch.ts';
import { assembleBatch, buildBatch } from '../../wire/record-batch-builder.ts';
import { decodeRecordSection } from '../../wire/record.ts';
import { type CheckedRecords, checkRecords, buildRecordsRejection } from './record-check.ts';
import { readRecordSet, type RecordSet } from './record-set.ts';
import {
  type RecordValidationFailure,
  OverOwnLimit,
  Rejected,
  type ValidatedRecords,
  type ValidationOptions,
} from './validator-contract.ts';

const readHeaderInt64 = (batch: RecordBatch, fieldPosition: number): bigint =>
  batch.buffer.readBigInt64BE(batch.position + fieldPosition);

/**
 * Validates a record set and prepares it for the append. May overwrite batch headers in `records`;
 * pass a copy to keep them.
 */
export function validateRecords(
  records: Buffer,
  options: ValidationOptions,
): ValidatedRecords | RecordValidationFailure {
  try {
    const recordSet = readRecordSet(records, options);
    if (recordSet.firstBatch === undefined) return buildEmptyResult(options);

    if (options.origin === 'raft' || options.origin === 'replication') {
      return validateWithExistingOffsets(records, recordSet, options);
    }
    return validateAndAssignOffsets(records, recordSet, recordSet.firstBatch, options);
  } catch (error) {
    return toValidationFailure(error);
  }
}

function toValidationFailure(error: unknown): RecordValidationFailure {
  if (!(error instanceof Rejected)) throw error;

  // The records exceed a limit of this broker that Apache Kafka does not have.
  if (error instanceof OverOwnLimit) {
    return {
      ok: false,
      error: error.error,
      message: error.message,
      recordErrors: [],
      reason: error.message,
      exceedsNonKafkaLimit: true,
    };
  }

  const clientMessage = error.recordErrors.length > 0 ? error.message : null;
  return {
    ok: false,
    error: error.error,
    message: clientMessage,
    recordErrors: error.recordErrors,
    reason: error.message,
  };
}

/**
 * Applies `options.recordCheck`, such as the check of schema ids, to a batch that a worker thread
 * has validated without it. Returns undefined if all records pass.
 */
export function runRecordCheck(
  records: Buffer,
  options: ValidationOptions,
): RecordValidationFailure | undefined {
  const batch = new RecordBatch(records);
  try {
    const isAppendedInPlace = batch.codec === resolveTargetCodec(options.config, batch.codec);
    const checkResult = checkRecords(batch, isAppendedInPlace, options);
    if (checkResult.recordErrors.length === 0) return undefined;

    return toValidationFailure(buildRecordsRejection(checkResult));
  } catch (error) {
    return toValidationFailure(error);
  }
}

/**
 * Gives a batch that a worker thread has validated the offsets, the leader epoch and the append
 * time of this moment.
 */
export function finalizePrevalidatedBatch(
  outcome: ValidatedRecords | RecordValidationFailure,
  options: ValidationOptions,
): ValidatedRecords | RecordValidationFailure {
  if (!outcome.ok) return outcome;

  const batch = new RecordBatch(outcome.records);
  patchBatchHeader(batch, batch.maxTimestamp, options);
  return buildValidatedResult(outcome.records, batch, outcome.maxTimestamp, options);
}

function buildEmptyResult(options: ValidationOptions): ValidatedRecords {
  return {
    ok: true,
    records: Buffer.alloc(0),
    firstOffset: options.firstOffset,
    lastOffset: options.firstOffset - 1,
    maxTimestamp: NO_TIMESTAMP,
    logAppendTimeMs: NO_TIMESTAMP,
  };
}

function validateWithExistingOffsets(
  records: Buffer,
  recordSet: RecordSet,
  options: ValidationOptions,
): ValidatedRecords {
  const firstBatch = recordSet.firstBatch as RecordBatch;
  const firstOffset = firstBatch.magic >= 2 ? firstBatch.baseOffset : firstBatch.lastOffset;
  if (firstOffset < options.firstOffset) {
    throw new Rejected(
      ErrorCode.UNKNOWN_SERVER_ERROR,
      `Unexpected offset in append to ${options.topicPartition}. First offset ${firstOffset} is less than the next offset ${options.firstOffset}.`,
    );
  }

  const { lastOffset, maxTimestamp, validBytes } = recordSet;
  const validRecords = trimToValidBytes(records, validBytes);
  checkFitsSegment(validBytes, options);

  return {
    ok: true,
    records: validRecords,
    firstOffset,
    lastOffset,
    maxTimestamp,
    logAppendTimeMs: NO_TIMESTAMP,
  };
}

function checkFitsSegment(size: number, options: ValidationOptions): void {
  const { segmentBytes } = options.config;
  if (size <= segmentBytes) return;

  throw new Rejected(
    ErrorCode.RECORD_LIST_TOO_LARGE,
    `Message batch size is ${size} bytes in append to partition ${options.topicPartition}, which exceeds the maximum configured segment size of ${segmentBytes}.`,
  );
}

const trimToValidBytes = (records: Buffer, validBytes: number): Buffer =>
  validBytes === records.length ? records : records.subarray(0, validBytes);

function validateAndAssignOffsets(
  records: Buffer,
  recordSet: RecordSet,
  batch: RecordBatch,
  options: ValidationOptions,
): ValidatedRecords {
  if (batch.magic < 2) {
    throw new Rejected(
      ErrorCode.UNSUPPORTED_FOR_MESSAGE_FORMAT,
      `Record batch of magic ${batch.magic} in ${options.topicPartition}`,
    );
  }
  if (recordSet.batchCount > 1) {
    throw new Rejected(ErrorCode.INVALID_RECORD, 'Compressed outer record has more than one batch');
  }
  checkBatch(batch, options);

  const targetCodec = resolveTargetCodec(options.config, recordSet.sourceCodec);
  const isAppendedInPlace =
    recordSet.sourceCodec === targetCodec || (recordSet.sourceCodec === 0 && batch.isControl);
  const checkResult = checkRecords(batch, isAppendedInPlace, options);
  if (checkResult.recordErrors.length > 0) throw buildRecordsRejection(checkResult);

  if (!isAppendedInPlace && !Number.isSafeInteger(batch.baseTimestamp)) {
    const exactTimestamp = readHeaderInt64(batch, BASE_TIMESTAMP_POSITION);
    throw new Rejected(
      ErrorCode.INVALID_TIMESTAMP,
      `Base timestamp ${exactTimestamp} in ${options.topicPartition} is beyond 2^53`,
    );
  }

  if (isAppendedInPlace) checkFitsSegment(recordSet.validBytes, options);
  const finalBatch = isAppendedInPlace
    ? patchBatchHeader(batch, checkResult.maxTimestamp, options)
    : recompressBatch(batch, checkResult, targetCodec as CompressionCodec, options);
  const validRecords =
    finalBatch === batch ? trimToValidBytes(records, recordSet.validBytes) : finalBatch.buffer;
  return buildValidatedResult(validRecords, finalBatch, checkResult.maxTimestamp, options);
}

function buildValidatedResult(
  records: Buffer,
  batch: RecordBatch,
  maxTimestamp: number,
  options: ValidationOptions,
): ValidatedRecords {
  const isLogAppendTime = options.config.messageTimestampType === 'LogAppendTime';
  return {
    ok: true,
    records,
    firstOffset: options.firstOffset,
    lastOffset: batch.lastOffset,
    maxTimestamp: isLogAppendTime ? options.nowMs : maxTimestamp,
    logAppendTimeMs: isLogAppendTime ? options.nowMs : NO_TIMESTAMP,
  };
}

/**
 * Validates the batch header. For batches of this broker's coordinators, checks only the fields
 * that later steps rely on.
 */
function checkBatch(batch: RecordBatch, options: ValidationOptions): void {
  if (!Number.isSafeInteger(batch.producerId)) {
    const exactProducerId = readHeaderInt64(batch, PRODUCER_ID_POSITION);
    throw new Rejected(
      ErrorCode.INVALID_RECORD,
      `Producer id ${exactProducerId} in ${options.topicPartition} is beyond 2^53`,
    );
  }

  const reject = (message: string): never => {
    throw new Rejected(
      ErrorCode.INVALID_RECORD,
      `${message} topic partition ${options.topicPartition}`,
    );
  };

  const { baseOffset, lastOffset, count } = batch;
  const countFromOffsets = lastOffset - baseOffset + 1;
  if (options.origin === 'client' && countFromOffsets <= 0) {
    reject(`Batch has an invalid offset range: [${baseOffset}, ${lastOffset}] in`);
  }
  if (count <= 0) reject(`Invalid reported count for record batch: ${count} in`);

  if (options.origin !== 'client') return;
  if (countFromOffsets !== count) {
    reject(
      `Inconsistent batch offset range [${baseOffset}, ${lastOffset}] and count of records ${count} in`,
    );
  }

  if (batch.isControl) reject('Clients are not allowed to write control records in');
  if (batch.producerId > -1 && batch.baseSequence < 0) {
    reject(
      `Invalid sequence number ${batch.baseSequence} in record batch with producerId ${batch.producerId} in`,
    );
  }
}

/**
 * Sets the base offset, leader epoch and timestamp fields in place. The checksum is recomputed only
 * if the timestamp fields change.
 */
function patchBatchHeader(
  batch: RecordBatch,
  maxTimestamp: number,
  options: ValidationOptions,
): RecordBatch {
  const { config, nowMs } = options;
  const lastOffset = options.firstOffset + batch.count - 1;
  const isLogAppendTime = config.messageTimestampType === 'LogAppendTime';

  batch.setBaseOffset(lastOffset - batch.lastOffsetDelta);
  batch.setPartitionLeaderEpoch(options.partitionLeaderEpoch);
  batch.setMaxTimestamp(config.messageTimestampType, isLogAppendTime ? nowMs : maxTimestamp);
  return batch;
}

/**
 * Rebuilds the batch if its topic requires another compression type. Keys, values, headers and
 * timestamps stay the same.
 *
 * Offsets and timestamps of records are relative to the header, so the record section can usually
 * be reused byte for byte.
 */
function recompressBatch(
  batch: RecordBatch,
  checkResult: CheckedRecords,
  codec: CompressionCodec,
  options: ValidationOptions,
): RecordBatch {
  const { messageTimestampType, maxMessageBytes } = options.config;
  const { uncompressedBytes } = checkResult;
  const level = compressionLevelOf(options.config);
  const appendTime = messageTimestampType === 'LogAppendTime' ? options.nowMs : undefined;

  const recordBytes =
    batch.codec === NO_COMPRESSION
      ? uncompressedBytes.subarray(
          batch.position + BATCH_HEADER_BYTES,
          batch.position + batch.sizeInBytes,
        )
      : uncompressedBytes;
  options.eventLoopBudget?.chargeCompression(codec, level, recordBytes.length);

  const header = {
    baseOffset: options.firstOffset,
    partitionLeaderEpoch: options.partitionLeaderEpoch,
    codec,
    producerId: batch.producerId,
    producerEpoch: batch.producerEpoch,
    baseSequence: batch.baseSequence,
    transactional: batch.isTransactional,
    timestampType: messageTimestampType,
  };

  const canReuseRecordBytes = batch.timestampType === 'CreateTime';
  let bytes: Buffer;
  if (canReuseRecordBytes) {
    bytes = assembleBatch(compress(codec, recordBytes, level), {
      ...header,
      lastOffsetDelta: batch.count - 1,
      count: batch.count,
      baseTimestamp: batch.baseTimestamp,
      maxTimestamp: appendTime ?? checkResult.maxTimestamp,
    });
  } else {
    // A timestamp beyond 2^53 occurs only if the topic uses LogAppendTime, and is then ignored.
    const records = decodeRecordSection(batch, recordBytes).map((record) =>
      Number.isSafeInteger(record.timestamp)
        ? record
        : { ...record, timestamp: appendTime ?? NO_TIMESTAMP },
    );
    bytes = buildBatch({
      ...header,
      ...(level !== undefined && { level }),
      ...(appendTime !== undefined && { maxTimestamp: appendTime }),
      records,
    });
  }

  if (bytes.length > maxMessageBytes) {
    throw new Rejected(
      ErrorCode.MESSAGE_TOO_LARGE,
      `Message batch size is ${bytes.length} bytes in append to partition ${options.topicPartition} which exceeds the maximum configured size of ${maxMessageBytes}.`,
    );
  }
  checkFitsSegment(bytes.length, options);
  return new RecordBatch(bytes);
}
