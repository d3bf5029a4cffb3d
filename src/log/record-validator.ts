/**
 * Validates a record set and prepares it for the append: sets offsets, leader epoch and timestamps in place, and recompresses the
 * batch if the topic requires another codec.
 *
 * Invariants: an uncompressed batch is read once and nothing is allocated per record; a refused batch is not changed; an accepted
 * batch has a valid checksum and correct offsets. The order of the checks, the error codes and the messages are those of Apache
 * Kafka's UnifiedLog.analyzeAndValidateRecords (record-set.ts) and LogValidator (record-check.ts and this file). Unlike Apache
 * Kafka, this broker also refuses timestamps and producer ids beyond 2^53, which it cannot represent exactly. Other differences
 * are listed in record-check.ts. Source: KIP-32, KIP-98.
 */
import { compress, type CompressionCodec, NONE } from '../wire/compression/codec.ts';
import { compressionLevelOf, targetCodecOf } from '../wire/compression/topic-compression.ts';
import { ErrorCode } from '../wire/generated/errors.ts';
import { BASE_TIMESTAMP_AT, NO_TIMESTAMP, PRODUCER_ID_AT, RecordBatch, RECORDS_AT } from '../wire/record-batch.ts';
import { assembleBatch, buildBatch } from '../wire/record-batch-builder.ts';
import { recordsOfPlain } from '../wire/record.ts';
import { type CheckedRecords, checkRecords, rejectedRecords } from './record-check.ts';
import { readRecordSet, type RecordSet } from './record-set.ts';
import { type Invalid, OverOwnLimit, Rejected, type Validated, type ValidationOptions } from './validator-contract.ts';

const int64At = (batch: RecordBatch, at: number): bigint => batch.buffer.readBigInt64BE(batch.position + at);

/** Changes the bytes in place; pass a copy to keep them. */
export function validateRecords(records: Buffer, o: ValidationOptions): Validated | Invalid {
  try {
    const set = readRecordSet(records, o);
    if (set.first === undefined) return nothingToAppend(o);
    if (o.origin === 'raft' || o.origin === 'replication') return withGivenOffsets(records, set, o);
    return withAssignedOffsets(records, set, set.first, o);
  } catch (e) {
    return invalidBecause(e);
  }
}

function invalidBecause(e: unknown): Invalid {
  if (!(e instanceof Rejected)) throw e;
  if (e instanceof OverOwnLimit)
    return { ok: false, error: e.error, message: e.message, recordErrors: [], reason: e.message, isOverOwnLimit: true };
  const told = e.recordErrors.length > 0 ? e.message : null;
  return { ok: false, error: e.error, message: told, recordErrors: e.recordErrors, reason: e.message };
}

/** Repeats the checks of the records with `recordCheck`, for a batch that a worker thread has validated without it. */
export function refusalByCheck(records: Buffer, o: ValidationOptions): Invalid | undefined {
  const batch = new RecordBatch(records);
  try {
    const checked = checkRecords(batch, batch.codec === targetCodecOf(o.config, batch.codec), o);
    return checked.errorCount > 0 ? invalidBecause(rejectedRecords(checked)) : undefined;
  } catch (e) {
    return invalidBecause(e);
  }
}

/** Gives a batch that a worker thread has validated the offsets, the leader epoch and the append time of this moment. */
export function placed(outcome: Validated | Invalid, o: ValidationOptions): Validated | Invalid {
  if (!outcome.ok) return outcome;
  const batch = new RecordBatch(outcome.records);
  settle(batch, batch.maxTimestamp, o);
  return validatedAs(outcome.records, batch, outcome.maxTimestamp, o);
}

function nothingToAppend(o: ValidationOptions): Validated {
  return {
    ok: true,
    records: Buffer.alloc(0),
    firstOffset: o.firstOffset,
    lastOffset: o.firstOffset - 1,
    maxTimestamp: NO_TIMESTAMP,
    logAppendTimeMs: NO_TIMESTAMP,
  };
}

function withGivenOffsets(records: Buffer, set: RecordSet, o: ValidationOptions): Validated {
  const first = set.first as RecordBatch;
  const firstOffset = first.magic >= 2 ? first.baseOffset : first.lastOffset;
  if (firstOffset < o.firstOffset) {
    throw new Rejected(
      ErrorCode.UNKNOWN_SERVER_ERROR,
      `Unexpected offset in append to ${o.topicPartition}. First offset ${firstOffset} is less than the next offset ${o.firstOffset}.`,
    );
  }
  const { lastOffset, maxTimestamp, validBytes } = set;
  const whole = trimmed(records, validBytes);
  checkFitsSegment(validBytes, o);
  return { ok: true, records: whole, firstOffset, lastOffset, maxTimestamp, logAppendTimeMs: NO_TIMESTAMP };
}

function checkFitsSegment(size: number, o: ValidationOptions): void {
  const { segmentBytes } = o.config;
  if (size <= segmentBytes) return;
  throw new Rejected(
    ErrorCode.RECORD_LIST_TOO_LARGE,
    `Message batch size is ${size} bytes in append to partition ${o.topicPartition}, which exceeds the maximum configured segment size of ${segmentBytes}.`,
  );
}

const trimmed = (records: Buffer, validBytes: number): Buffer =>
  validBytes === records.length ? records : records.subarray(0, validBytes);

function withAssignedOffsets(records: Buffer, set: RecordSet, batch: RecordBatch, o: ValidationOptions): Validated {
  if (batch.magic < 2)
    throw new Rejected(ErrorCode.UNSUPPORTED_FOR_MESSAGE_FORMAT, `Record batch of magic ${batch.magic} in ${o.topicPartition}`);
  if (set.batchCount > 1) throw new Rejected(ErrorCode.INVALID_RECORD, 'Compressed outer record has more than one batch');
  checkBatch(batch, o);
  const targetCodec = targetCodecOf(o.config, set.sourceCodec);
  const inPlace = set.sourceCodec === targetCodec || (set.sourceCodec === 0 && batch.isControl);
  const checked = checkRecords(batch, inPlace, o);
  if (checked.errorCount > 0) throw rejectedRecords(checked);
  if (inPlace && set.sourceCodec !== 0 && !checked.contiguous) {
    throw new Rejected(
      ErrorCode.UNKNOWN_SERVER_ERROR,
      `Offsets of the compressed records for ${o.topicPartition} are not 0, 1, 2 and so on`,
    );
  }
  if (!inPlace && !Number.isSafeInteger(batch.baseTimestamp)) {
    throw new Rejected(
      ErrorCode.INVALID_TIMESTAMP,
      `Base timestamp ${int64At(batch, BASE_TIMESTAMP_AT)} in ${o.topicPartition} is beyond 2^53`,
    );
  }
  if (inPlace) checkFitsSegment(set.validBytes, o);
  const settled = inPlace ? settle(batch, checked.maxTimestamp, o) : rebuild(batch, checked, targetCodec as CompressionCodec, o);
  const whole = settled === batch ? trimmed(records, set.validBytes) : settled.buffer;
  return validatedAs(whole, settled, checked.maxTimestamp, o);
}

function validatedAs(records: Buffer, batch: RecordBatch, maxTimestamp: number, o: ValidationOptions): Validated {
  const appendTime = o.config.messageTimestampType === 'LogAppendTime';
  return {
    ok: true,
    records,
    firstOffset: o.firstOffset,
    lastOffset: batch.lastOffset,
    maxTimestamp: appendTime ? o.nowMs : maxTimestamp,
    logAppendTimeMs: appendTime ? o.nowMs : NO_TIMESTAMP,
  };
}

/** Validates the batch header. For batches of this broker's coordinators, checks only the fields that later steps rely on. */
function checkBatch(batch: RecordBatch, o: ValidationOptions): void {
  if (!Number.isSafeInteger(batch.producerId)) {
    throw new Rejected(
      ErrorCode.INVALID_RECORD,
      `Producer id ${int64At(batch, PRODUCER_ID_AT)} in ${o.topicPartition} is beyond 2^53`,
    );
  }
  const reject = (message: string): never => {
    throw new Rejected(ErrorCode.INVALID_RECORD, `${message} topic partition ${o.topicPartition}`);
  };
  const { baseOffset, lastOffset, count } = batch;
  const countFromOffsets = lastOffset - baseOffset + 1;
  if (o.origin === 'client' && countFromOffsets <= 0)
    reject(`Batch has an invalid offset range: [${baseOffset}, ${lastOffset}] in`);
  if (count <= 0) reject(`Invalid reported count for record batch: ${count} in`);
  if (o.origin !== 'client') return;
  if (countFromOffsets !== count)
    reject(`Inconsistent batch offset range [${baseOffset}, ${lastOffset}] and count of records ${count} in`);
  if (batch.isControl) reject('Clients are not allowed to write control records in');
  if (batch.producerId > -1 && batch.baseSequence < 0) {
    reject(`Invalid sequence number ${batch.baseSequence} in record batch with producerId ${batch.producerId} in`);
  }
}

/** Patches the batch in place; recomputes the checksum only if the timestamp fields change. */
function settle(batch: RecordBatch, maxTimestamp: number, o: ValidationOptions): RecordBatch {
  const { config, nowMs } = o;
  batch.setBaseOffset(o.firstOffset + batch.count - 1 - batch.lastOffsetDelta);
  batch.setPartitionLeaderEpoch(o.partitionLeaderEpoch);
  batch.setMaxTimestamp(config.messageTimestampType, config.messageTimestampType === 'LogAppendTime' ? nowMs : maxTimestamp);
  return batch;
}

/**
 * Rebuilds the batch if its topic requires another compression type. Keys, values, headers and timestamps stay the same.
 *
 * Offsets and timestamps of records are relative to the header, so the record section can usually be reused byte for byte.
 */
function rebuild(batch: RecordBatch, checked: CheckedRecords, codec: CompressionCodec, o: ValidationOptions): RecordBatch {
  const { messageTimestampType, maxMessageBytes } = o.config;
  const { plain, contiguous } = checked;
  const level = compressionLevelOf(o.config);
  const appendTime = messageTimestampType === 'LogAppendTime' ? o.nowMs : undefined;
  const section = batch.codec === NONE ? plain.subarray(batch.position + RECORDS_AT, batch.position + batch.sizeInBytes) : plain;
  o.loopWork?.compressing(codec, level, section.length);
  const header = {
    baseOffset: o.firstOffset,
    partitionLeaderEpoch: o.partitionLeaderEpoch,
    codec,
    producerId: batch.producerId,
    producerEpoch: batch.producerEpoch,
    baseSequence: batch.baseSequence,
    transactional: batch.isTransactional,
    timestampType: messageTimestampType,
  };
  const bytes =
    contiguous && batch.timestampType === 'CreateTime'
      ? assembleBatch(compress(codec, section, level), {
          ...header,
          lastOffsetDelta: batch.count - 1,
          count: batch.count,
          baseTimestamp: batch.baseTimestamp,
          maxTimestamp: appendTime ?? checked.maxTimestamp,
        })
      : buildBatch({
          ...header,
          ...(level !== undefined && { level }),
          ...(appendTime !== undefined && { maxTimestamp: appendTime }),
          // A timestamp beyond 2^53 occurs only if the topic uses LogAppendTime, and is then ignored.
          records: recordsOfPlain(batch, section).map((record) =>
            Number.isSafeInteger(record.timestamp) ? record : { ...record, timestamp: appendTime ?? NO_TIMESTAMP },
          ),
        });
  if (bytes.length > maxMessageBytes) {
    throw new Rejected(
      ErrorCode.MESSAGE_TOO_LARGE,
      `Message batch size is ${bytes.length} bytes in append to partition ${o.topicPartition} which exceeds the maximum configured size of ${maxMessageBytes}.`,
    );
  }
  checkFitsSegment(bytes.length, o);
  return new RecordBatch(bytes);
}
