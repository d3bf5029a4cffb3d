/**
 * Appends batches synchronously. A refused append changes nothing. Source: Apache Kafka's
 * UnifiedLog.append.
 */
import { ErrorCode } from '../../wire/generated/errors.ts';
import { parseBatches, type RecordBatch } from '../../wire/record-batch.ts';
import type { AppendOptions, AppendResult } from '../log-contract.ts';
import type { LogState } from '../log-state.ts';
import { firstOffsetOf } from '../producers/producer-entry.ts';
import type { StagedAppend } from '../producers/producer-state.ts';
import { finalizePrevalidatedBatch, validateRecords } from './record-validator.ts';
import { rollSegment, shouldRoll } from '../segments/segment-lifecycle.ts';
import type {
  PrevalidationResult,
  ValidatedRecords,
  ValidationOptions,
} from './validator-contract.ts';

const buildAppendError = (error: ErrorCode, message: string | null): AppendResult => ({
  ok: false,
  error,
  message,
  recordErrors: [],
});

const partitionNameOf = (log: LogState): string => log.producerState.partitionName;

const buildValidationOptions = (log: LogState, options: AppendOptions): ValidationOptions => ({
  config: log.config,
  nowMs: log.options.clock.now(),
  origin: options.origin,
  topicPartition: partitionNameOf(log),
  firstOffset: log.writer.queuedEndOffset,
  partitionLeaderEpoch: options.leaderEpoch,
  recordCheck: options.recordCheck,
  // Validation that exceeds this budget moves to `batchThread`, a worker thread.
  eventLoopBudget: log.options.batchThread === undefined ? undefined : options.eventLoopBudget,
});

export const validateRecordsOnWorkerThread = async (
  log: LogState,
  records: Buffer,
  options: AppendOptions,
): Promise<PrevalidationResult | undefined> =>
  log.options.batchThread?.validate(records, buildValidationOptions(log, options));

export function appendToLog(log: LogState, records: Buffer, options: AppendOptions): AppendResult {
  if (log.failure !== undefined || log.isClosed) {
    const message = log.failure?.message ?? `the log of ${partitionNameOf(log)} is closed`;
    return buildAppendError(ErrorCode.KAFKA_STORAGE_ERROR, message);
  }

  // A result of the batch thread counts only if the topic's config has not changed meanwhile.
  const { prevalidation } = options;
  const validationOptions = buildValidationOptions(log, options);
  const validationResult =
    prevalidation?.config === log.config
      ? finalizePrevalidatedBatch(prevalidation.outcome, validationOptions)
      : validateRecords(records, validationOptions);
  if (!validationResult.ok) return validationResult;

  const { firstOffset, lastOffset, logAppendTimeMs } = validationResult;
  const successResult = {
    ok: true,
    firstOffset,
    lastOffset,
    logAppendTimeMs,
    logStartOffset: log.startOffset,
    isDuplicate: false,
  } as const;
  if (validationResult.records.length === 0) return successResult;

  const batches = parseBatches(validationResult.records);
  const producerCheck = log.producerState.validateBatches(batches, {
    origin: options.origin,
    transactionVersion: options.transactionVersion ?? 0,
    verificationGuard: options.verificationGuard,
  });
  if (producerCheck.kind === 'refused') {
    return buildAppendError(producerCheck.error, producerCheck.message);
  }

  // The producer has missed the first response. It gets the original offsets, since a second append
  // would duplicate its records.
  if (producerCheck.kind === 'duplicate') {
    const { lastOffset: duplicateLastOffset, timestamp } = producerCheck.batch;
    // For a duplicate batch, Apache Kafka returns the timestamp of the batch even if the topic uses
    // CreateTime.
    return {
      ...successResult,
      firstOffset: firstOffsetOf(producerCheck.batch),
      lastOffset: duplicateLastOffset,
      logAppendTimeMs: timestamp,
      isDuplicate: true,
    };
  }

  try {
    storeBatches(log, validationResult, batches, producerCheck.stagedAppend);
  } catch (error) {
    const failure = log.writer.fail(error);
    return buildAppendError(ErrorCode.KAFKA_STORAGE_ERROR, failure.message);
  }
  return successResult;
}

function storeBatches(
  log: LogState,
  validationResult: ValidatedRecords,
  batches: readonly RecordBatch[],
  stagedAppend: StagedAppend | undefined,
): void {
  const { segments, writer, tailCache, producerState, leaderEpochs } = log;
  const { records, firstOffset, lastOffset } = validationResult;

  for (const batch of batches) {
    if (batch.magic >= 2) leaderEpochs.assign(batch.partitionLeaderEpoch, batch.baseOffset);
  }
  leaderEpochs.save();

  if (shouldRoll(log, validationResult)) {
    rollSegment(log, Math.max(firstOffset, writer.queuedEndOffset));
  }

  const segment = segments.active;
  segment.indexAppendedBatches(records, log.config.indexIntervalBytes);
  const cachedRecords = tailCache.append(records, firstOffset, lastOffset + 1);
  writer.enqueue(cachedRecords, lastOffset + 1);

  if (stagedAppend !== undefined) {
    producerState.apply(stagedAppend, (transaction, lastStableOffset) => {
      if (transaction.isAborted) {
        segment.indexes.addAbortedTransaction({ ...transaction, lastStableOffset });
      }
    });
  }
  producerState.endOffset = lastOffset + 1;
}
