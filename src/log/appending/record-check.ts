/**
 * Validates the records of one batch: each is read once, decompressed if necessary.
 *
 * Invariants: nothing is allocated per record except for errors, of which the first
 * MAX_LISTED_ERRORS are listed (Apache Kafka lists all). A batch that decompresses to more than
 * DEFAULT_MAX_DECOMPRESSED_BYTES is refused (Apache Kafka reads it as a stream). Source: Apache
 * Kafka's LogValidator; KIP-32, KIP-467 (record errors), KIP-937 (timestamp bounds).
 */
import { decompress } from '../../wire/compression/codec.ts';
import { DecodeError, ExpansionError } from '../../wire/decode-error.ts';
import { ErrorCode } from '../../wire/generated/errors.ts';
import {
  BASE_TIMESTAMP_POSITION,
  MAX_TIMESTAMP_POSITION,
  NO_TIMESTAMP,
  BATCH_HEADER_BYTES,
  type RecordBatch,
} from '../../wire/record-batch.ts';
import { DEFAULT_MAX_DECOMPRESSED_BYTES } from '../../wire/record.ts';
import { RecordCursor } from '../../wire/record-cursor.ts';
import {
  hasTooManyRecordsForEventLoop,
  getMaxInlineDecompressionBytes,
} from './event-loop-budget.ts';
import { fastScanMaxTimestampDelta } from './ordinary-records.ts';
import {
  OverOwnLimit,
  type RecordError,
  Rejected,
  type ValidationOptions,
} from './validator-contract.ts';

const MAX_INT64 = 0x7fff_ffff_ffff_ffffn;
/** The validation of a batch ends with this many errors, since the batch is refused anyway. */
const MAX_RECORD_ERRORS = 3;
/** Bounds the counting of records that a batch does not declare, for which no work was planned. */
const MAX_SURPLUS_RECORDS = 10_000;

const readHeaderInt64 = (batch: RecordBatch, fieldPosition: number): bigint =>
  batch.buffer.readBigInt64BE(batch.position + fieldPosition);

export interface CheckedRecords {
  readonly maxTimestamp: number;
  readonly recordErrors: RecordError[];
  readonly hasInvalidTimestamp: boolean;
  readonly uncompressedBytes: Buffer;
}

/**
 * Decompresses and validates the records of a batch, and returns the errors of single records.
 * Throws Rejected if the batch as a whole cannot be decoded. `isAppendedInPlace` means that the
 * batch is stored without recompression.
 */
export function checkRecords(
  batch: RecordBatch,
  isAppendedInPlace: boolean,
  options: ValidationOptions,
): CheckedRecords {
  const isCompressed = batch.codec !== 0;
  // With a budget, this runs on the event loop. The throw makes the caller pass the batch to a
  // worker thread.
  if (hasTooManyRecordsForEventLoop(batch)) options.eventLoopBudget?.throwLargeBatch();

  const uncompressedBytes = isCompressed
    ? (options.decompressedRecords ?? decompressRecords(batch, isAppendedInPlace, options))
    : batch.buffer;
  const startPosition = isCompressed ? 0 : batch.position + BATCH_HEADER_BYTES;
  const endPosition = isCompressed ? uncompressedBytes.length : batch.position + batch.sizeInBytes;
  const maxRecordBytes = isCompressed
    ? options.config.maxDecompressedMessageBytes
    : endPosition - startPosition;

  // The fast path does not check the sizes of records, so all of them together must fit the limit.
  if (endPosition - startPosition <= maxRecordBytes) {
    const fastPathResult = tryFastValidation(
      batch,
      uncompressedBytes,
      startPosition,
      endPosition,
      options,
    );
    if (fastPathResult !== undefined) return fastPathResult;
  }

  // Apache Kafka ignores the declared record sizes of a compressed batch that it stores without
  // recompression, so this broker does, too.
  const readMode = isCompressed && isAppendedInPlace ? 'ignoreDeclaredSize' : 'enforceDeclaredSize';
  const cursor = new RecordCursor();
  const openCursor = (): void =>
    cursor.open(
      uncompressedBytes,
      startPosition,
      endPosition,
      readMode,
      isCompressed ? maxRecordBytes : undefined,
    );

  try {
    openCursor();
    return validateEachRecord(batch, cursor, uncompressedBytes, options);
  } catch (error) {
    if (!(error instanceof DecodeError)) throw error;

    openCursor();
    throw new Rejected(ErrorCode.INVALID_RECORD, describeUnreadableRecords(batch, cursor));
  }
}

/** Reads the records again, to name the first unreadable one, or else their true number. */
function describeUnreadableRecords({ count }: RecordBatch, cursor: RecordCursor): string {
  let index = 0;
  try {
    for (; !cursor.isAtEnd && index < count + MAX_SURPLUS_RECORDS; index++) cursor.next();
    const trueCount = cursor.isAtEnd ? index : `more than ${index}`;
    return `The batch states ${count} as its number of records, but has ${trueCount}`;
  } catch (error) {
    if (!(error instanceof DecodeError)) throw error;
    return index < count
      ? `records[${index}] of the batch cannot be read: ${error.reason}`
      : `The batch states ${count} as its number of records, but bytes that are no record follow them`;
  }
}

/** Checks the records without decoding each of them. Undefined if they have to be decoded. */
function tryFastValidation(
  batch: RecordBatch,
  uncompressedBytes: Buffer,
  startPosition: number,
  endPosition: number,
  { config, nowMs, recordCheck }: ValidationOptions,
): CheckedRecords | undefined {
  const { baseTimestamp, count } = batch;
  if (batch.timestampType !== 'CreateTime' || baseTimestamp < 0) return undefined;
  if (batch.baseOffset !== 0 || count <= 0) return undefined;

  const maxTimestampDelta = fastScanMaxTimestampDelta(
    uncompressedBytes,
    startPosition,
    endPosition,
    count,
    config.cleanupPolicy.includes('compact'),
    recordCheck,
  );
  const maxTimestamp = baseTimestamp + maxTimestampDelta;
  if (maxTimestampDelta < 0 || !Number.isSafeInteger(maxTimestamp)) return undefined;

  const { messageTimestampBeforeMaxMs: beforeMaxMs, messageTimestampAfterMaxMs: afterMaxMs } =
    config;
  const areTimestampsInRange =
    nowMs - baseTimestamp <= beforeMaxMs && maxTimestamp - nowMs <= afterMaxMs;
  if (config.messageTimestampType === 'CreateTime' && !areTimestampsInRange) return undefined;

  return { maxTimestamp, recordErrors: [], hasInvalidTimestamp: false, uncompressedBytes };
}

/**
 * Decompresses the records. Set `isTransient` if the caller does not keep the result: the next call
 * may then overwrite its memory.
 */
function decompressRecords(
  batch: RecordBatch,
  isTransient: boolean,
  { topicPartition, eventLoopBudget }: ValidationOptions,
): Buffer {
  const maxBytes =
    eventLoopBudget === undefined
      ? DEFAULT_MAX_DECOMPRESSED_BYTES
      : getMaxInlineDecompressionBytes(batch.codec);
  if (batch.sizeInBytes > maxBytes) eventLoopBudget?.throwLargeBatch();

  try {
    const compressedBytes = batch.buffer.subarray(
      batch.position + BATCH_HEADER_BYTES,
      batch.position + batch.sizeInBytes,
    );
    const uncompressedBytes = decompress(batch.codec, compressedBytes, maxBytes, {
      canReuseOutputBuffer: isTransient,
    });
    eventLoopBudget?.chargeDecompression(batch, uncompressedBytes.length);
    return uncompressedBytes;
  } catch (error) {
    // A batch that fails to decompress on the event loop goes to the worker thread, too. The error
    // that a codec reports depends on the size limit, and only the thread uses the full limit.
    if (error instanceof DecodeError) eventLoopBudget?.throwLargeBatch();
    // The output has exceeded `maxBytes`, a limit that Apache Kafka does not have.
    if (error instanceof ExpansionError) {
      throw new OverOwnLimit(
        ErrorCode.MESSAGE_TOO_LARGE,
        `The record batch for ${topicPartition} has more than ${DEFAULT_MAX_DECOMPRESSED_BYTES} bytes after decompression, ` +
          'which is the limit of this broker. Send smaller batches or records.',
      );
    }
    if (error instanceof DecodeError) {
      throw new Rejected(
        ErrorCode.UNKNOWN_SERVER_ERROR,
        `Failed to decompress record stream: ${error.message}`,
      );
    }
    throw error;
  }
}

function validateEachRecord(
  batch: RecordBatch,
  cursor: RecordCursor,
  uncompressedBytes: Buffer,
  options: ValidationOptions,
): CheckedRecords {
  const { count, baseTimestamp } = batch;
  if (count < 0) throw new DecodeError(`record count ${count}`, 0);

  const { config, nowMs, recordCheck } = options;
  const { messageTimestampBeforeMaxMs: beforeMaxMs, messageTimestampAfterMaxMs: afterMaxMs } =
    config;
  const isCompacted = config.cleanupPolicy.includes('compact');
  const missingKeyMessage = isCompacted
    ? `Compacted topic cannot accept message without key in topic partition ${options.topicPartition}`
    : '';
  const usesCreateTime = config.messageTimestampType === 'CreateTime';
  const appendTime = batch.timestampType === 'LogAppendTime' ? batch.maxTimestamp : undefined;

  let maxTimestamp = NO_TIMESTAMP;
  let hasInvalidTimestamp = false;
  const recordErrors: RecordError[] = [];

  for (let i = 0; i < count && recordErrors.length < MAX_RECORD_ERRORS; i++) {
    cursor.next();
    const timestamp = appendTime ?? baseTimestamp + cursor.timestampDelta;

    let message: string | undefined;
    if (cursor.offsetDelta !== i) {
      // Readers and compaction rely on offsets that rise, and that stay within their batch.
      message = `Record ${i} has offset delta ${cursor.offsetDelta} but expected ${i} in topic partition ${options.topicPartition}`;
    } else if (isCompacted && cursor.keyLength < 0) {
      message = missingKeyMessage;
    } else if (usesCreateTime && timestamp !== NO_TIMESTAMP) {
      const ageMs = nowMs - timestamp;
      // Sums with numbers beyond 2^53 are not exact, so the timestamp and the delta must both be
      // safe integers.
      const isOutOfRange =
        ageMs > beforeMaxMs ||
        -ageMs > afterMaxMs ||
        !Number.isSafeInteger(timestamp) ||
        !Number.isSafeInteger(cursor.timestampDelta);
      if (isOutOfRange) {
        message = formatTimestampRangeError(batch, cursor, appendTime !== undefined, options);
        hasInvalidTimestamp = true;
      }
    } else if (appendTime !== undefined) {
      message = formatLogAppendTimeError(batch, cursor);
      hasInvalidTimestamp = true;
    }

    if (recordCheck !== undefined && message === undefined) {
      const rejectionReason = recordCheck.findRejectionReason(cursor, uncompressedBytes);
      if (rejectionReason !== undefined) {
        message = `Log record ${formatRecord(batch, cursor, timestamp)} is rejected by the record interceptor ${rejectionReason}`;
      }
    }

    if (message !== undefined) recordErrors.push({ batchIndex: i, message });
    if (timestamp > maxTimestamp) maxTimestamp = timestamp;
  }

  if (count > 0 && recordErrors.length < MAX_RECORD_ERRORS && !cursor.isAtEnd) {
    throw new DecodeError(`bytes left after the ${count} records that the batch declares`, 0);
  }

  return { maxTimestamp, recordErrors, hasInvalidTimestamp, uncompressedBytes };
}

function formatTimestampRangeError(
  batch: RecordBatch,
  cursor: RecordCursor,
  isLogAppendTime: boolean,
  options: ValidationOptions,
): string {
  const baseTimestamp = readHeaderInt64(
    batch,
    isLogAppendTime ? MAX_TIMESTAMP_POSITION : BASE_TIMESTAMP_POSITION,
  );
  const timestamp = isLogAppendTime
    ? baseTimestamp
    : BigInt.asIntN(64, baseTimestamp + cursor.readExactTimestampDelta());

  const { messageTimestampBeforeMaxMs: beforeMaxMs, messageTimestampAfterMaxMs: afterMaxMs } =
    options.config;
  const minTimestamp = BigInt.asIntN(64, BigInt(options.nowMs) - toInt64(beforeMaxMs));
  const maxTimestamp = BigInt.asIntN(64, BigInt(options.nowMs) + toInt64(afterMaxMs));

  const offset = batch.baseOffset + cursor.offsetDelta;
  return (
    `Timestamp ${timestamp} of message with offset ${offset} is out of range. ` +
    `The timestamp should be within [${minTimestamp}, ${maxTimestamp}]`
  );
}

/**
 * Converts the value of a config to an int64. Number.MAX_SAFE_INTEGER becomes the largest int64.
 */
const toInt64 = (value: number): bigint =>
  value >= Number.MAX_SAFE_INTEGER ? MAX_INT64 : BigInt(value);

function formatLogAppendTimeError(batch: RecordBatch, cursor: RecordCursor): string {
  const record = formatRecord(batch, cursor, readHeaderInt64(batch, MAX_TIMESTAMP_POSITION));
  return `Invalid timestamp type in message ${record}. Producer should not set timestamp type to LogAppendTime.`;
}

/** Formats the record for an error message, as `toString` of Apache Kafka's record classes does. */
function formatRecord(
  batch: RecordBatch,
  cursor: RecordCursor,
  timestamp: number | bigint,
): string {
  const isCompressed = batch.codec !== 0;
  const javaClassName = isCompressed ? 'PartialDefaultRecord' : 'DefaultRecord';
  const keyLength = isCompressed ? cursor.keyLength : Math.max(0, cursor.keyLength);
  const valueLength = isCompressed ? cursor.valueLength : Math.max(0, cursor.valueLength);
  const offset = batch.baseOffset + cursor.offsetDelta;

  return `${javaClassName}(offset=${offset}, timestamp=${timestamp}, key=${keyLength} bytes, value=${valueLength} bytes)`;
}

export function buildRecordsRejection({
  recordErrors,
  hasInvalidTimestamp,
}: CheckedRecords): Rejected {
  if (hasInvalidTimestamp) {
    return new Rejected(
      ErrorCode.INVALID_TIMESTAMP,
      'One or more records have been rejected due to invalid timestamp',
      recordErrors,
    );
  }

  const formattedErrors = recordErrors.map(
    ({ batchIndex, message }) => `RecordError(batchIndex=${batchIndex}, message='${message}')`,
  );
  const { length } = recordErrors;
  const errorCount = length < MAX_RECORD_ERRORS ? length : `at least ${length}`;
  return new Rejected(
    ErrorCode.INVALID_RECORD,
    `One or more records have been rejected due to ${errorCount} record errors in total, ` +
      `and only showing the first ${MAX_RECORD_ERRORS} errors at most: [${formattedErrors.join(', ')}]`,
    recordErrors,
  );
}
