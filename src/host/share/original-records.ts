/**
 * Finds the records that dead letters copy. It reads one batch at a time, and decodes a batch only
 * once if the offsets ascend.
 */
import type { Partition } from '../../partition/partition.ts';
import { DecodeError } from '../../wire/decode-error.ts';
import { parseBatches, type RecordBatch } from '../../wire/record-batch.ts';
import type { KafkaRecord } from '../../wire/record.ts';
import type { TimeSlicer } from '../../world/slices.ts';

export class OriginalRecordReader {
  readonly #partition: Partition;
  readonly #timeSlicer: TimeSlicer;
  #currentRecord: KafkaRecord | undefined;
  /** The records of the current batch that follow `#currentRecord`. */
  #laterRecords: Iterator<KafkaRecord, undefined> | undefined;
  #previousOffset = -1;
  #batchLastOffset = -1;

  constructor(partition: Partition, timeSlicer: TimeSlicer) {
    this.#partition = partition;
    this.#timeSlicer = timeSlicer;
  }

  /** Resolves with undefined if the log no longer contains the record, or cannot be read. */
  async find(offset: number): Promise<KafkaRecord | undefined> {
    const isInOpenBatch = offset >= this.#previousOffset && offset <= this.#batchLastOffset;
    this.#previousOffset = offset;

    try {
      if (!isInOpenBatch) await this.#openBatch(offset);
      while (this.#currentRecord !== undefined && this.#currentRecord.offset < offset) {
        this.#currentRecord = this.#laterRecords?.next().value;
        if (this.#timeSlicer.shouldYield()) await this.#timeSlicer.yieldToEventLoop();
      }
    } catch (error) {
      // Ignore the error: a dead letter without the original key and value is better than none,
      // since its headers identify the record.
      if (error instanceof DecodeError) this.#partition.log.reportDamage(offset, error.reason);
    }

    return this.#currentRecord?.offset === offset ? this.#currentRecord : undefined;
  }

  async #openBatch(offset: number): Promise<void> {
    this.#currentRecord = undefined;
    this.#batchLastOffset = offset;

    const batch = await this.#readBatch(offset);
    if (batch === undefined) return;

    this.#batchLastOffset = batch.lastOffset;
    const { log } = this.#partition;
    // Do not copy from a damaged batch. The dead letter would get a new checksum, so its readers
    // could not notice the damage.
    if (!batch.isValid) return log.reportDamage(batch.baseOffset, 'the checksum does not match');

    this.#laterRecords = (await log.decodeRecords(batch))[Symbol.iterator]();
    this.#currentRecord = this.#laterRecords.next().value;
  }

  async #readBatch(offset: number): Promise<RecordBatch | undefined> {
    const { log } = this.#partition;
    try {
      // Read up to the log end: a delivered record is committed, even if a new leader's high
      // watermark is still below it.
      const read = await log.read(offset, { maxBytes: 1, minOneBatch: true, readBound: 'logEnd' });
      return [read.records].flat().flatMap(parseBatches)[0];
    } catch (error) {
      // Read again if the partition has moved to another log directory during the read.
      if (this.#partition.log !== log) return this.#readBatch(offset);
      throw error;
    }
  }
}
