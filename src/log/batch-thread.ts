/** Sends the work on large batches to a worker thread, which all logs of a broker share. Small batches never start it. */
import { DecodeError } from '../wire/decode-error.ts';
import type { RecordBatch } from '../wire/record-batch.ts';
import { eachRecordOf, type KafkaRecord, recordBytesOf } from '../wire/record.ts';
import type { Clock } from '../world/clock.ts';
import type { Threads } from '../world/threads.ts';
import { WorkThread } from '../world/work-thread.ts';
import {
  BATCH_WORK,
  type BatchOutcome,
  type BatchWork,
  type BatchWorkResults,
  firstWanted,
  type FoundRecord,
  type WantedRecord,
} from './batch-work.ts';
import { hasManyRecords, maxBytesOnLoop } from './loop-work.ts';
import { refusalByCheck } from './record-validator.ts';
import type { Prevalidated, ValidationOptions } from './validator-contract.ts';

export class BatchThread {
  readonly #thread: WorkThread<BatchWork, BatchOutcome>;

  constructor(threads: Threads, clock: Clock) {
    this.#thread = new WorkThread(BATCH_WORK, threads, clock);
  }

  /** For a batch that `validateRecords` has found too large. Does not change `records`. Undefined if the thread has ended. */
  async validate(records: Buffer, o: ValidationOptions): Promise<Prevalidated | undefined> {
    const { recordCheck, ...options } = o;
    const done = await this.#do({ kind: 'validate', options, returnsPlain: recordCheck !== undefined }, records);
    if (done === undefined) return undefined;
    const { config } = o;
    const { result } = done;
    const [valid, plain] = done.bytes;
    // The schemas exist only in this thread.
    const refusal = plain ? refusalByCheck(records, { ...o, plain }) : undefined;
    if (refusal !== undefined) return { config, outcome: refusal };
    return { config, outcome: result.ok ? { ...result, records: valid as Buffer } : result };
  }

  /** Rejects with DecodeError if the batch is damaged before the record. */
  async find(batch: RecordBatch, wanted: WantedRecord): Promise<FoundRecord> {
    const records = hasManyRecords(batch) ? undefined : recordsIfSmall(batch);
    if (records !== undefined) return firstWanted(records, wanted);
    return required(await this.#do({ kind: 'find', wanted }, batch.bytes)).result;
  }

  /** As `eachRecordOf`. Returns a promise only if the thread decompresses the batch. */
  recordsOf(batch: RecordBatch): Iterable<KafkaRecord> | Promise<Iterable<KafkaRecord>> {
    return recordsIfSmall(batch) ?? this.#decompressed(batch);
  }

  async #decompressed(batch: RecordBatch): Promise<Iterable<KafkaRecord>> {
    const [plain] = required(await this.#do({ kind: 'decompress' }, batch.bytes)).bytes;
    return eachRecordOf(batch, plain as Buffer);
  }

  async #do<K extends BatchWork['kind']>(work: BatchWork & { readonly kind: K }, batch: Buffer) {
    const done = await this.#thread.doWithBytes(work, [batch]);
    if (done === undefined) return undefined;
    const { result: outcome, bytes } = done;
    if ('damage' in outcome) throw new DecodeError(outcome.damage, outcome.position);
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

function required<T>(done: T | undefined): T {
  if (done === undefined) throw new Error('the thread that processes large batches has ended');
  return done;
}

/** Undefined if the decompression takes too long for the event loop. Only Apache Kafka before 4.0 has stored a magic below 2. */
function recordsIfSmall(batch: RecordBatch): Iterable<KafkaRecord> | undefined {
  if (batch.codec === 0 || batch.magic < 2 || batch.count === 0) return eachRecordOf(batch);
  const maxBytes = maxBytesOnLoop(batch.codec);
  if (batch.sizeInBytes > maxBytes) return undefined;
  try {
    return eachRecordOf(batch, recordBytesOf(batch, maxBytes));
  } catch (error) {
    if (error instanceof DecodeError) return undefined;
    throw error;
  }
}
