/**
 * Sends the work on large batches to a worker thread, which all logs of a broker share. Small
 * batches never start it.
 */
import { DecodeError } from '../../wire/decode-error.ts';
import type { RecordBatch } from '../../wire/record-batch.ts';
import {
  iterateBatchRecords,
  type KafkaRecord,
  decompressRecordSection,
} from '../../wire/record.ts';
import type { Clock } from '../../world/clock.ts';
import type { Threads } from '../../world/threads.ts';
import { WorkThread } from '../../world/work-thread.ts';
import {
  BATCH_WORK_MESSAGE_KIND,
  type BatchWorkOutcome,
  type BatchWork,
  type BatchWorkResults,
  findFirstMatchingRecord,
  type RecordSearchResult,
  type RecordSearchCriteria,
} from './batch-work.ts';
import {
  hasTooManyRecordsForEventLoop,
  getMaxInlineDecompressionBytes,
} from './event-loop-budget.ts';
import { runRecordCheck } from './record-validator.ts';
import type { PrevalidationResult, ValidationOptions } from './validator-contract.ts';

export class RecordBatchWorkerThread {
  readonly #thread: WorkThread<BatchWork, BatchWorkOutcome>;

  constructor(threads: Threads, clock: Clock) {
    this.#thread = new WorkThread(BATCH_WORK_MESSAGE_KIND, threads, clock);
  }

  /**
   * Validates a batch that `validateRecords` has found too large for the event loop. Does not
   * change `records`. Returns undefined if the thread has ended.
   */
  async validate(
    records: Buffer,
    options: ValidationOptions,
  ): Promise<PrevalidationResult | undefined> {
    const { recordCheck, ...transferableOptions } = options;
    const reply = await this.#runInThread(
      {
        kind: 'validate',
        options: transferableOptions,
        shouldReturnDecompressed: recordCheck !== undefined,
      },
      records,
    );
    if (reply === undefined) return undefined;

    const { config } = options;
    const { result } = reply;
    const [validatedBatch, decompressedRecords] = reply.bytes;

    // `recordCheck` runs here on the event loop, because the worker thread does not have the
    // schemas.
    const rejection = decompressedRecords
      ? runRecordCheck(records, { ...options, decompressedRecords })
      : undefined;
    if (rejection !== undefined) return { config, outcome: rejection };

    return {
      config,
      outcome: result.ok ? { ...result, records: validatedBatch as Buffer } : result,
    };
  }

  /**
   * Returns the offset and timestamp of the first record that matches `criteria`. Rejects with
   * DecodeError if the batch is damaged before that record.
   */
  async findRecord(
    batch: RecordBatch,
    criteria: RecordSearchCriteria,
  ): Promise<RecordSearchResult> {
    const records = hasTooManyRecordsForEventLoop(batch) ? undefined : decodeRecordsIfSmall(batch);
    if (records !== undefined) return findFirstMatchingRecord(records, criteria);

    const reply = await this.#runInThread({ kind: 'find', criteria }, batch.bytes);
    return requireReply(reply).result;
  }

  /**
   * Returns the records of the batch: at once, or as a promise if the worker thread has to
   * decompress them.
   */
  decodeRecords(batch: RecordBatch): Iterable<KafkaRecord> | Promise<Iterable<KafkaRecord>> {
    return decodeRecordsIfSmall(batch) ?? this.#decompressInThread(batch);
  }

  async #decompressInThread(batch: RecordBatch): Promise<Iterable<KafkaRecord>> {
    const reply = await this.#runInThread({ kind: 'decompress' }, batch.bytes);
    const [decompressedRecords] = requireReply(reply).bytes;
    return iterateBatchRecords(batch, decompressedRecords as Buffer);
  }

  async #runInThread<K extends BatchWork['kind']>(
    work: BatchWork & { readonly kind: K },
    batch: Buffer,
  ) {
    const reply = await this.#thread.runWithBuffers(work, [batch]);
    if (reply === undefined) return undefined;

    const { result: outcome, bytes } = reply;
    if ('decodeErrorReason' in outcome) {
      throw new DecodeError(outcome.decodeErrorReason, outcome.position);
    }
    if ('failure' in outcome) throw outcome.failure as Error;
    return { result: outcome.result as BatchWorkResults[K], bytes };
  }

  onFailure(listener: (reason: Error) => void): void {
    this.#thread.onFailure(listener);
  }

  end(): void {
    this.#thread.end();
  }
}

function requireReply<T>(reply: T | undefined): T {
  if (reply === undefined) throw new Error('the thread that processes large batches has ended');
  return reply;
}

/**
 * Returns undefined if the decompression would take too long for the event loop. Batches with a
 * magic below 2 are always decoded here; only Apache Kafka before 4.0 has stored such batches.
 */
function decodeRecordsIfSmall(batch: RecordBatch): Iterable<KafkaRecord> | undefined {
  if (batch.codec === 0 || batch.magic < 2 || batch.count === 0) return iterateBatchRecords(batch);

  const maxBytes = getMaxInlineDecompressionBytes(batch.codec);
  if (batch.sizeInBytes > maxBytes) return undefined;

  try {
    return iterateBatchRecords(batch, decompressRecordSection(batch, maxBytes));
  } catch (error) {
    if (error instanceof DecodeError) return undefined;
    throw error;
  }
}
