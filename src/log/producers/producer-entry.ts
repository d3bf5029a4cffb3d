/**
 * The state of one producer in a log, with its last five batches, oldest first, all of the same
 * epoch. Source: Apache Kafka's ProducerStateEntry; KIP-98, KIP-360.
 */
import type { RecordBatch } from '../../wire/record-batch.ts';

export const MAX_RETAINED_BATCHES = 5;
const SEQUENCE_MODULUS = 0x8000_0000;

export interface ProducerBatch {
  readonly lastSequence: number;
  readonly lastOffset: number;
  readonly offsetDelta: number;
  readonly timestamp: number;
}

export function toProducerBatch({
  lastSequence,
  baseOffset,
  lastOffset,
  maxTimestamp,
}: RecordBatch): ProducerBatch {
  return {
    lastSequence,
    lastOffset,
    offsetDelta: lastOffset - baseOffset,
    timestamp: maxTimestamp,
  };
}

export const firstOffsetOf = (batch: ProducerBatch): number => batch.lastOffset - batch.offsetDelta;

/** Sequences wrap from 2^31-1 to 0. */
function firstSequenceOf(batch: ProducerBatch): number {
  const sequence = batch.lastSequence - batch.offsetDelta;
  return sequence < 0 ? sequence + SEQUENCE_MODULUS : sequence;
}

/**
 * Whether the batch starts at sequence 0, at an offset too low for the sequence to have wrapped
 * within this log.
 */
export const isFirstBatchOfSequence = (batch: ProducerBatch): boolean =>
  firstSequenceOf(batch) === 0 && firstOffsetOf(batch) < SEQUENCE_MODULUS;

/**
 * A range of offsets that has been read, with the batches found there for the producers whose
 * entries have `lacksEarlierBatches` set.
 */
export interface SearchedRange {
  readonly startOffset: number;
  readonly endOffset: number;
  readonly entriesByProducerId: Map<number, ProducerEntry>;
  /** The ids of the producers that have a batch of an earlier epoch here. */
  readonly producerIdsWithEarlierEpoch: Set<number>;
}

export interface EarlierBatchSearches {
  /** The ranges that have been read. They do not overlap. */
  readonly ranges: SearchedRange[];
  lastQueuedSearch: Promise<void>;
}

export class ProducerEntry {
  readonly producerId: number;
  producerEpoch: number;
  coordinatorEpoch: number;
  lastTimestamp: number;
  /** -1 if no transaction is open. */
  currentTxnFirstOffset: number;
  batches: ProducerBatch[] = [];
  /** The oldest batch comes from a snapshot, and the log may have earlier ones of this epoch. */
  lacksEarlierBatches = false;

  constructor(
    producerId: number,
    producerEpoch = -1,
    coordinatorEpoch = -1,
    lastTimestamp = -1,
    currentTxnFirstOffset = -1,
  ) {
    this.producerId = producerId;
    this.producerEpoch = producerEpoch;
    this.coordinatorEpoch = coordinatorEpoch;
    this.lastTimestamp = lastTimestamp;
    this.currentTxnFirstOffset = currentTxnFirstOffset;
  }

  get lastBatch(): ProducerBatch | undefined {
    return this.batches[this.batches.length - 1];
  }

  /** -1 if there is no batch. */
  get lastSequence(): number {
    return this.lastBatch?.lastSequence ?? -1;
  }

  setEpoch(epoch: number): void {
    if (this.producerEpoch === epoch) return;

    this.batches = [];
    this.lacksEarlierBatches = false;
    this.producerEpoch = epoch;
  }

  addBatch(epoch: number, batch: ProducerBatch): void {
    this.setEpoch(epoch);
    if (this.batches.length === MAX_RETAINED_BATCHES) this.batches.shift();
    if (this.batches.length === 0) this.batches = [batch];
    else this.batches.push(batch);
    this.lastTimestamp = batch.timestamp;
  }

  /**
   * Whether the batch may be one of the last five in the log, although this entry does not have it.
   */
  mayBeMissingBatch(batch: RecordBatch): boolean {
    const oldestBatch = this.batches[0];
    if (!this.lacksEarlierBatches || oldestBatch === undefined) return false;
    if (this.batches.length === MAX_RETAINED_BATCHES) return false;

    // Sequences wrap, so "earlier" means less than half of their range behind.
    const sequenceDistance =
      (firstSequenceOf(oldestBatch) - batch.baseSequence + SEQUENCE_MODULUS) % SEQUENCE_MODULUS;
    const isEarlier = sequenceDistance > 0 && sequenceDistance < SEQUENCE_MODULUS / 2;
    return batch.producerEpoch === this.producerEpoch && isEarlier;
  }

  /**
   * Adds batches that a search of the log has found, before the known ones. Skips known batches,
   * since an earlier search may have added some from the same range.
   */
  addEarlierBatches(batches: readonly ProducerBatch[]): void {
    const oldestKnownOffset = this.batches[0]?.lastOffset ?? 0;
    const earlierBatches = batches.filter(({ lastOffset }) => lastOffset < oldestKnownOffset);
    this.batches = [...earlierBatches, ...this.batches].slice(-MAX_RETAINED_BATCHES);
  }

  /** The batch with the same epoch and sequences, if it is one of the last five batches. */
  findDuplicateBatch(batch: RecordBatch): ProducerBatch | undefined {
    if (batch.producerEpoch !== this.producerEpoch) return undefined;

    const { baseSequence } = batch;
    // The usual case: the batch continues the sequence, so it is new.
    if (baseSequence === this.lastSequence + 1) return undefined;

    const { lastSequence } = batch;
    return this.batches.find(
      (retainedBatch) =>
        retainedBatch.lastSequence === lastSequence &&
        firstSequenceOf(retainedBatch) === baseSequence,
    );
  }
}
