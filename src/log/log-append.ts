/** Appends batches synchronously. A refused append changes nothing. Source: Apache Kafka's UnifiedLog.append. */
import { ErrorCode } from '../wire/generated/errors.ts';
import { batchesOf, type RecordBatch } from '../wire/record-batch.ts';
import type { AppendOptions, AppendResult } from './log-contract.ts';
import type { LogParts } from './log-parts.ts';
import { firstOffsetOf } from './producer-entry.ts';
import type { StagedAppend } from './producer-state.ts';
import { placed, validateRecords } from './record-validator.ts';
import { roll, shouldRoll } from './segment-keeper.ts';
import type { Prevalidated, Validated, ValidationOptions } from './validator-contract.ts';

const refuse = (error: ErrorCode, message: string | null): AppendResult => ({ ok: false, error, message, recordErrors: [] });

const nameOf = (log: LogParts): string => log.producerState.where;

const validationOf = (log: LogParts, o: AppendOptions): ValidationOptions => ({
  config: log.config,
  nowMs: log.o.clock.now(),
  origin: o.origin,
  topicPartition: nameOf(log),
  firstOffset: log.writer.queuedOffset,
  partitionLeaderEpoch: o.leaderEpoch,
  recordCheck: o.recordCheck,
  loopWork: log.o.batchThread === undefined ? undefined : o.loopWork,
});

export const prevalidate = async (log: LogParts, records: Buffer, o: AppendOptions): Promise<Prevalidated | undefined> =>
  log.o.batchThread?.validate(records, validationOf(log, o));

export function append(log: LogParts, records: Buffer, o: AppendOptions): AppendResult {
  if (log.failure !== undefined || log.closed) {
    return refuse(ErrorCode.KAFKA_STORAGE_ERROR, log.failure?.message ?? `the log of ${nameOf(log)} is closed`);
  }
  const { prevalidated } = o;
  const validation = validationOf(log, o);
  const validated =
    prevalidated?.config === log.config ? placed(prevalidated.outcome, validation) : validateRecords(records, validation);
  if (!validated.ok) return validated;
  const { firstOffset, lastOffset, logAppendTimeMs } = validated;
  const appended = {
    ok: true,
    firstOffset,
    lastOffset,
    logAppendTimeMs,
    logStartOffset: log.startOffset,
    duplicate: false,
  } as const;
  if (validated.records.length === 0) return appended;
  const batches = batchesOf(validated.records);
  const producers = log.producerState.check(batches, {
    origin: o.origin,
    transactionVersion: o.transactionVersion ?? 0,
    verificationGuard: o.verificationGuard,
  });
  if (producers.kind === 'refused') return refuse(producers.error, producers.message);
  if (producers.kind === 'duplicate') {
    const { lastOffset: last, timestamp } = producers.batch;
    // For a duplicate batch, Apache Kafka returns the timestamp of the batch even if the topic uses CreateTime.
    return {
      ...appended,
      firstOffset: firstOffsetOf(producers.batch),
      lastOffset: last,
      logAppendTimeMs: timestamp,
      duplicate: true,
    };
  }
  try {
    put(log, validated, batches, producers.staged);
  } catch (error) {
    const failure = log.writer.fail(error);
    return refuse(ErrorCode.KAFKA_STORAGE_ERROR, failure.message);
  }
  return appended;
}

function put(log: LogParts, validated: Validated, batches: readonly RecordBatch[], staged: StagedAppend | undefined): void {
  const { segments, writer, tail, producerState, leaderEpochs } = log;
  const { records, firstOffset, lastOffset } = validated;
  for (const batch of batches) if (batch.magic >= 2) leaderEpochs.assign(batch.partitionLeaderEpoch, batch.baseOffset);
  leaderEpochs.save();
  if (shouldRoll(log, validated)) roll(log, Math.max(firstOffset, writer.queuedOffset));
  const segment = segments.active;
  segment.noteAppended(records, log.config.indexIntervalBytes);
  writer.enqueue(tail.append(records, firstOffset, lastOffset + 1), lastOffset + 1);
  if (staged !== undefined) {
    producerState.apply(staged, (transaction, lastStableOffset) => {
      if (transaction.aborted) segment.indexes.noteAborted({ ...transaction, lastStableOffset });
    });
  }
  producerState.endOffset = lastOffset + 1;
}
