/**
 * Validates the records of one batch: each is read once, decompressed if necessary.
 *
 * Invariants: nothing is allocated per record except for errors, of which the first MAX_LISTED_ERRORS are listed (Apache Kafka
 * lists all). A batch that decompresses to more than DEFAULT_MAX_UNPACKED_BYTES is refused (Apache Kafka reads it as a stream).
 * Source: Apache Kafka's LogValidator; KIP-32, KIP-467 (record errors), KIP-937 (timestamp bounds).
 */
import { decompress } from '../wire/compression/codec.ts';
import { DecodeError, ExpansionError } from '../wire/decode-error.ts';
import { ErrorCode } from '../wire/generated/errors.ts';
import { BASE_TIMESTAMP_AT, MAX_TIMESTAMP_AT, NO_TIMESTAMP, RECORDS_AT, type RecordBatch } from '../wire/record-batch.ts';
import { DEFAULT_MAX_UNPACKED_BYTES } from '../wire/record.ts';
import { RecordCursor } from '../wire/record-cursor.ts';
import { hasManyRecords, maxBytesOnLoop } from './loop-work.ts';
import { newestOfOrdinary } from './ordinary-records.ts';
import { OverOwnLimit, type RecordError, Rejected, type ValidationOptions } from './validator-contract.ts';

const MAX_INT64 = 0x7fff_ffff_ffff_ffffn;
const RECORD_ERRORS_IN_MESSAGE = 3;
/**
 * Maximum number of listed errors per batch, since a compressed megabyte can have thirty million errors. All errors are counted.
 */
const MAX_LISTED_ERRORS = 10_000;

const int64At = (batch: RecordBatch, at: number): bigint => batch.buffer.readBigInt64BE(batch.position + at);

export type CheckedRecords = ReturnType<typeof walk>;

/** Throws Rejected: a batch that cannot be decoded is INVALID_RECORD. Errors of single records are returned. */
export function checkRecords(batch: RecordBatch, inPlace: boolean, o: ValidationOptions): CheckedRecords {
  const compressed = batch.codec !== 0;
  if (hasManyRecords(batch)) o.loopWork?.giveUp();
  const plain = compressed ? (o.plain ?? unpack(batch, inPlace, o)) : batch.buffer;
  const from = compressed ? 0 : batch.position + RECORDS_AT;
  const to = compressed ? plain.length : batch.position + batch.sizeInBytes;
  const maxRecordBytes = compressed ? o.config.maxDecompressedMessageBytes : to - from;
  const ordinary = maxRecordBytes < to - from ? undefined : ordinaryRecords(batch, plain, from, to, o);
  if (ordinary !== undefined) return ordinary;
  const cursor = new RecordCursor();
  if (compressed) cursor.open(plain, from, to, inPlace ? 'skim' : 'whole', maxRecordBytes);
  else cursor.open(plain, from, to);
  try {
    return walk(batch, cursor, plain, o);
  } catch (e) {
    if (e instanceof DecodeError)
      throw new Rejected(ErrorCode.INVALID_RECORD, `${e.message} of the records for ${o.topicPartition}`);
    throw e;
  }
}

/** Checks the records without decoding each of them. Undefined if they have to be decoded. */
function ordinaryRecords(
  batch: RecordBatch,
  plain: Buffer,
  from: number,
  to: number,
  { config, nowMs, recordCheck }: ValidationOptions,
): CheckedRecords | undefined {
  const { baseTimestamp, count } = batch;
  if (batch.timestampType !== 'CreateTime' || baseTimestamp < 0 || batch.baseOffset !== 0 || count <= 0) return undefined;
  const newest = newestOfOrdinary(plain, from, to, count, config.cleanupPolicy.includes('compact'), recordCheck);
  const maxTimestamp = baseTimestamp + newest;
  if (newest < 0 || !Number.isSafeInteger(maxTimestamp)) return undefined;
  const { messageTimestampBeforeMaxMs: before, messageTimestampAfterMaxMs: after } = config;
  const isInTime = nowMs - baseTimestamp <= before && maxTimestamp - nowMs <= after;
  if (config.messageTimestampType === 'CreateTime' && !isInTime) return undefined;
  return { maxTimestamp, contiguous: true, errorCount: 0, recordErrors: [], invalidTimestamp: false, plain };
}

/** Decompresses the records. Set `transient` if they are only validated: the next call may reuse the memory. */
function unpack(batch: RecordBatch, transient: boolean, { topicPartition, loopWork }: ValidationOptions): Buffer {
  const maxBytes = loopWork === undefined ? DEFAULT_MAX_UNPACKED_BYTES : maxBytesOnLoop(batch.codec);
  if (batch.sizeInBytes > maxBytes) loopWork?.giveUp();
  try {
    const packed = batch.buffer.subarray(batch.position + RECORDS_AT, batch.position + batch.sizeInBytes);
    const plain = decompress(batch.codec, packed, maxBytes, { transient });
    loopWork?.decompressed(batch, plain.length);
    return plain;
  } catch (e) {
    // Which damage a codec reports depends on the limit, so the thread also decides about damaged batches.
    if (e instanceof DecodeError) loopWork?.giveUp();
    if (e instanceof ExpansionError) {
      throw new OverOwnLimit(
        ErrorCode.MESSAGE_TOO_LARGE,
        `The record batch for ${topicPartition} has more than ${DEFAULT_MAX_UNPACKED_BYTES} bytes after decompression, ` +
          'which is the limit of this broker. Send smaller batches or records.',
      );
    }
    if (e instanceof DecodeError)
      throw new Rejected(ErrorCode.UNKNOWN_SERVER_ERROR, `Failed to decompress record stream: ${e.message}`);
    throw e;
  }
}

function walk(batch: RecordBatch, cursor: RecordCursor, plain: Buffer, o: ValidationOptions) {
  const { count, baseOffset, baseTimestamp } = batch;
  if (count < 0) throw new DecodeError(`record count ${count}`, 0);
  const { config, nowMs, recordCheck } = o;
  const { messageTimestampBeforeMaxMs: before, messageTimestampAfterMaxMs: after } = config;
  const compacted = config.cleanupPolicy.includes('compact');
  const keyless = compacted ? `Compacted topic cannot accept message without key in topic partition ${o.topicPartition}` : '';
  const keepsTimestamps = config.messageTimestampType === 'CreateTime';
  const appendTime = batch.timestampType === 'LogAppendTime' ? batch.maxTimestamp : undefined;
  let maxTimestamp = NO_TIMESTAMP;
  /** Whether the records' offsets are 0, 1, 2 and so on. */
  let contiguous = true;
  let invalidTimestamp = false;
  let errorCount = 0;
  const recordErrors: RecordError[] = [];
  for (let i = 0; i < count; i++) {
    cursor.next();
    const timestamp = appendTime ?? baseTimestamp + cursor.timestampDelta;
    let message: string | undefined;
    if (compacted && cursor.keyLength < 0) {
      message = keyless;
    } else if (keepsTimestamps && timestamp !== NO_TIMESTAMP) {
      const age = nowMs - timestamp;
      // Sums with numbers beyond 2^53 are not exact, so the timestamp and the delta must both be safe integers.
      if (age > before || -age > after || !Number.isSafeInteger(timestamp) || !Number.isSafeInteger(cursor.timestampDelta)) {
        message = errorCount < MAX_LISTED_ERRORS ? outOfRange(batch, cursor, appendTime !== undefined, o) : '';
        invalidTimestamp = true;
      }
    } else if (appendTime !== undefined) {
      message = errorCount < MAX_LISTED_ERRORS ? ownAppendTime(batch, cursor) : '';
      invalidTimestamp = true;
    }
    if (recordCheck !== undefined && message === undefined) {
      const refusal = recordCheck.refusal(cursor, plain);
      if (refusal !== undefined)
        message = `Log record ${recordText(batch, cursor, timestamp)} is rejected by the record interceptor ${refusal}`;
    }
    if (message !== undefined) {
      if (errorCount++ < MAX_LISTED_ERRORS) recordErrors.push({ batchIndex: i, message });
    }
    if (timestamp > maxTimestamp) maxTimestamp = timestamp;
    if (baseOffset + cursor.offsetDelta !== i) contiguous = false;
  }
  if (count > 0 && !cursor.atEnd) throw new DecodeError(`bytes left after the ${count} records that the batch declares`, 0);
  return { maxTimestamp, contiguous, errorCount, recordErrors, invalidTimestamp, plain };
}

function outOfRange(batch: RecordBatch, cursor: RecordCursor, appendTime: boolean, o: ValidationOptions): string {
  const base = int64At(batch, appendTime ? MAX_TIMESTAMP_AT : BASE_TIMESTAMP_AT);
  const timestamp = appendTime ? base : BigInt.asIntN(64, base + cursor.exactTimestampDelta());
  const { messageTimestampBeforeMaxMs: before, messageTimestampAfterMaxMs: after } = o.config;
  const earliest = BigInt.asIntN(64, BigInt(o.nowMs) - int64Of(before));
  const latest = BigInt.asIntN(64, BigInt(o.nowMs) + int64Of(after));
  return (
    `Timestamp ${timestamp} of message with offset ${batch.baseOffset + cursor.offsetDelta} is out of range. ` +
    `The timestamp should be within [${earliest}, ${latest}]`
  );
}

/** Converts the value of a config to an int64. Number.MAX_SAFE_INTEGER becomes the largest int64. */
const int64Of = (value: number): bigint => (value >= Number.MAX_SAFE_INTEGER ? MAX_INT64 : BigInt(value));

function ownAppendTime(batch: RecordBatch, cursor: RecordCursor): string {
  const record = recordText(batch, cursor, int64At(batch, MAX_TIMESTAMP_AT));
  return `Invalid timestamp type in message ${record}. Producer should not set timestamp type to LogAppendTime.`;
}

/** The record as Java prints it. */
function recordText(batch: RecordBatch, cursor: RecordCursor, timestamp: number | bigint): string {
  const kind = batch.codec === 0 ? 'DefaultRecord' : 'PartialDefaultRecord';
  const key = kind === 'DefaultRecord' ? Math.max(0, cursor.keyLength) : cursor.keyLength;
  const value = kind === 'DefaultRecord' ? Math.max(0, cursor.valueLength) : cursor.valueLength;
  return `${kind}(offset=${batch.baseOffset + cursor.offsetDelta}, timestamp=${timestamp}, key=${key} bytes, value=${value} bytes)`;
}

export function rejectedRecords({ errorCount, recordErrors, invalidTimestamp }: CheckedRecords): Rejected {
  if (invalidTimestamp) {
    return new Rejected(
      ErrorCode.INVALID_TIMESTAMP,
      'One or more records have been rejected due to invalid timestamp',
      recordErrors,
    );
  }
  const shown = recordErrors
    .slice(0, RECORD_ERRORS_IN_MESSAGE)
    .map(({ batchIndex, message }) => `RecordError(batchIndex=${batchIndex}, message='${message}')`);
  return new Rejected(
    ErrorCode.INVALID_RECORD,
    `One or more records have been rejected due to ${errorCount} record errors in total, ` +
      `and only showing the first three errors at most: [${shown.join(', ')}]`,
    recordErrors,
  );
}
