/**
 * The batches of one partition that have no outcome yet: their order, sequence numbers and retries.
 *
 * Invariants: a batch that the broker may have stored keeps its sequence number, so that the broker recognizes it. Only the error
 * of the first batch decides anything, because later batches may have failed because of it. Several batches are in flight only
 * after the broker has stored one in this epoch: a broker accepts any sequence number from a producer that it does not know.
 *
 * Source: RecordAccumulator, Sender and TransactionManager of Apache Kafka's producer.
 */
import { ERROR_TEXTS } from '../../wire/generated/error-texts.ts';
import { ERROR_NAMES, ErrorCode } from '../../wire/generated/errors.ts';
import { buildBatch, type RecordDraft, sizeOfRecord } from '../../wire/record-batch-builder.ts';
import { RECORDS_POSITION } from '../../wire/record-batch.ts';
import { Refusal } from '../../wire/refusal.ts';
import { isTransient, Retries, type Timing } from '../retries.ts';
import { codeOf, type Failed, isAboutRecords, isTooLarge, mayHaveStored, type Outcome } from './outcome.ts';
import type { PartitionAnswer, ProducerState } from './produce-request.ts';
import { NO_IDEMPOTENCE, type ProducerId } from './producer-id.ts';
import type { WriterOptions } from './writer-options.ts';
import { MAX_PRODUCER_EPOCH } from '../../wire/special-values.ts';

export interface QueuedRecord extends RecordDraft {
  readonly done: (outcome: Outcome) => void;
}

export interface Batch {
  readonly records: QueuedRecord[];
  readonly createdMs: number;
  /** The size without compression. */
  bytes: number;
  /** No record is added after the first attempt. */
  wasSent: boolean;
  isInFlight: boolean;
  mayBeStored: boolean;
  /** The batch may be stored with a sequence number that it no longer has. */
  mayBeStoredBefore: boolean;
  failures: number;
  state: ProducerState | undefined;
  encoded: Buffer | undefined;
}

export interface QueueOwner {
  readonly timing: Timing;
  readonly topic: string;
  readonly options: WriterOptions;
  /** The records of a batch have got their outcomes. */
  finished(records: readonly QueuedRecord[]): void;
  stopped(refusal: Refusal): void;
}

const BATCH_BYTES = 900_000;
/** The default of `delivery.timeout.ms`. */
const DELIVERY_MS = 120_000;
/** Brokers remember this many batches of each producer and partition. */
export const REMEMBERED_BATCHES = 5;
const SEQUENCES = 2 ** 31;

const newBatch = (records: QueuedRecord[], createdMs: number): Batch => ({
  records,
  createdMs,
  bytes: RECORDS_POSITION,
  wasSent: false,
  isInFlight: false,
  mayBeStored: false,
  mayBeStoredBefore: false,
  failures: 0,
  state: undefined,
  encoded: undefined,
});

export class PartitionQueue {
  readonly partition: number;
  readonly #owner: QueueOwner;
  readonly #batches: Batch[] = [];
  readonly #batchBytes: number;
  readonly #deliveryMs: number;
  /** Brokers keep the epoch for each partition, so each queue raises its own. */
  #producer: ProducerId | undefined;
  #nextSequence = 0;
  /** A batch with a sequence number has failed, so the broker may reject all later numbers of this epoch. */
  #hasGap = false;
  /** The last answer was a success, and came in order. */
  #isSteady = false;
  /** Includes batches that have expired in flight. */
  #inFlight = 0;
  #inFlightTo = -1;
  #backoff: Retries | undefined;
  #retryAtMs = 0;
  #lastRefusal: Refusal | undefined;
  #stoppedBy: Refusal | undefined;

  constructor(owner: QueueOwner, partition: number, producer: ProducerId | undefined) {
    const { batchBytes = BATCH_BYTES, maxRequestBytes = Infinity, deliveryMs = DELIVERY_MS } = owner.options;
    this.#owner = owner;
    this.partition = partition;
    this.#producer = producer;
    this.#batchBytes = Math.min(batchBytes, maxRequestBytes);
    this.#deliveryMs = deliveryMs;
  }

  get isEmpty(): boolean {
    return this.#batches.length === 0;
  }

  /** When the first batch expires. */
  get expiryMs(): number {
    return (this.#batches[0]?.createdMs ?? Infinity) + this.#deliveryMs;
  }

  /** The epochs of the producer id are used up. */
  get needsProducerId(): boolean {
    return this.#producer?.producerEpoch === MAX_PRODUCER_EPOCH && this.#mustRestart();
  }

  add(record: QueuedRecord): void {
    const last = this.#batches.at(-1);
    if (last !== undefined && !last.wasSent) {
      const bytes = last.bytes + sizeOfRecord(record, last.records.length, record.timestamp - (last.records[0]?.timestamp ?? 0));
      if (bytes <= this.#batchBytes) {
        last.records.push(record);
        last.bytes = bytes;
        return;
      }
    }
    const batch = newBatch([record], this.#owner.timing.clock.monotonic());
    batch.bytes += sizeOfRecord(record, 0, 0);
    this.#batches.push(batch);
  }

  /** When the next batch can be sent to this leader. Infinite if there is none, or if it has to wait for an answer. */
  readyAtMs(leader: number, lingerMs: number): number {
    const batch = this.#batches[this.#inFlight];
    if (batch === undefined || this.needsProducerId) return Infinity;
    if (this.#inFlight > 0 && (leader !== this.#inFlightTo || batch.wasSent || !this.#allowsAnother())) return Infinity;
    const isFull = batch.wasSent || batch !== this.#batches.at(-1) || batch.bytes >= this.#batchBytes;
    return Math.max(this.#retryAtMs, batch.createdMs + (isFull ? 0 : lingerMs));
  }

  /** The size of the next batch. */
  get nextBytes(): number {
    return this.#batches[this.#inFlight]?.bytes ?? 0;
  }

  /** Returns the next batch, which has to be ready, and its bytes. */
  take(leader: number): { readonly batch: Batch; readonly encoded: Buffer } {
    const batch = this.#batches[this.#inFlight] as Batch;
    if (this.#producer !== undefined && this.#mustRestart())
      this.restart({ ...this.#producer, producerEpoch: this.#producer.producerEpoch + 1 });
    if (this.#producer !== undefined && batch.state === undefined) {
      batch.state = { ...this.#producer, baseSequence: this.#nextSequence };
      this.#nextSequence = (this.#nextSequence + batch.records.length) % SEQUENCES;
    }
    const { codec = 0, level } = this.#owner.options;
    const compression = level === undefined ? { codec } : { codec, level };
    batch.encoded ??= buildBatch({
      baseOffset: 0,
      partitionLeaderEpoch: -1,
      records: batch.records,
      ...compression,
      ...batch.state,
    });
    batch.wasSent = true;
    batch.isInFlight = true;
    this.#inFlight++;
    this.#inFlightTo = leader;
    return { batch, encoded: batch.encoded };
  }

  /** Numbers all batches from 0 again. No batch may be in flight. */
  restart(producer: ProducerId | undefined): void {
    this.#producer = producer;
    this.#nextSequence = 0;
    this.#hasGap = false;
    this.#isSteady = false;
    for (const batch of this.#batches) {
      if (!batch.wasSent) break;
      batch.state = undefined;
      batch.encoded = undefined;
    }
  }

  /** Takes the broker's answer, or the reason why there is none. Returns true if the partition may have another leader. */
  answered(batch: Batch, answer: PartitionAnswer | Refusal): boolean {
    this.#inFlight--;
    batch.isInFlight = false;
    const index = this.#batches.indexOf(batch);
    if (index < 0) return true;
    if (answer instanceof Refusal) this.#refused(batch, answer, true);
    else if (answer.errorCode === ErrorCode.NONE) this.#stored(index, Number(answer.baseOffset));
    else if (answer.errorCode === ErrorCode.DUPLICATE_SEQUENCE_NUMBER) this.#stored(index, -1);
    else this.#refused(batch, this.#refusalOf(answer.errorCode, answer.errorMessage), Number(answer.logStartOffset) >= 0);
    if (this.#stoppedBy !== undefined) this.failWaiting(this.#stoppedBy);
    return !this.#isSteady && isTransient(this.#lastRefusal);
  }

  /** Fails the batches that are past their deadline. `obstacle` is the reason why the writer has no metadata. */
  expire(nowMs: number, obstacle: Refusal | undefined): void {
    while (this.expiryMs <= nowMs) {
      const batch = this.#batches[0] as Batch;
      const unanswered = batch.isInFlight ? ErrorCode.REQUEST_TIMED_OUT : ErrorCode.LEADER_NOT_AVAILABLE;
      const { kind, message, error } = this.#lastRefusal ?? obstacle ?? this.#refusalOf(unanswered);
      this.#failFirst(new Refusal(kind, `${message} (not delivered within ${this.#deliveryMs} ms)`, error));
    }
  }

  /** Fails all batches that are not in flight. */
  failWaiting(refusal: Refusal): void {
    const all = this.#batches.splice(0);
    this.#batches.push(...all.filter(({ isInFlight }) => isInFlight));
    for (const batch of all) if (!batch.isInFlight) this.#fail(batch, refusal);
  }

  /** Fails all batches. The answers to those in flight are ignored. */
  failAll(refusal: Refusal): void {
    for (const batch of this.#batches.splice(0)) this.#fail(batch, refusal);
  }

  #mustRestart(): boolean {
    return this.#hasGap && this.#inFlight === 0 && !this.#batches.some(({ mayBeStored }) => mayBeStored);
  }

  #allowsAnother(): boolean {
    const { requestsAtOnce = 1 } = this.#owner.options;
    if (!this.#isSteady || this.#hasGap || this.#batches[0]?.mayBeStored === true) return false;
    return this.#inFlight < (this.#producer === undefined ? requestsAtOnce : REMEMBERED_BATCHES);
  }

  #refusalOf(errorCode: number, said?: string | null): Refusal {
    const errorMessage = said || (ERROR_TEXTS.get(errorCode) ?? 'Unknown error.');
    const name = ERROR_NAMES.get(errorCode) ?? `error ${errorCode}`;
    const message = `${name} in partition ${this.partition}: ${errorMessage.replace(/\.$/, '')}`;
    return new Refusal('conflict', message, { what: `topic ${this.#owner.topic}`, errorCode, errorMessage });
  }

  #stored(index: number, baseOffset: number): void {
    const [{ records, state, mayBeStored, mayBeStoredBefore }] = this.#batches.splice(index, 1) as [Batch];
    // After a failure, later batches of the same flight may be waiting for their retry.
    this.#isSteady =
      index === 0 && this.#batches.slice(0, this.#inFlight).filter((one) => one.isInFlight).length === this.#inFlight;
    if (index === 0) {
      this.#backoff = undefined;
      this.#lastRefusal = undefined;
    }
    const { partition } = this;
    const mayBeDoubled = mayBeStoredBefore || (mayBeStored && state === undefined);
    let offset = baseOffset;
    for (const { done } of records) done({ status: 'stored', partition, offset: baseOffset < 0 ? -1 : offset++, mayBeDoubled });
    this.#owner.finished(records);
  }

  #refused(batch: Batch, refusal: Refusal, knowsLogStart: boolean): void {
    const { acks, isIdempotent, skipsInvalid } = this.#owner.options;
    const code = codeOf(refusal);
    this.#isSteady = false;
    batch.mayBeStored ||= mayHaveStored(refusal, acks);
    if (batch !== this.#batches[0]) return;
    const isNumbered = batch.state !== undefined;
    if (batch.records.length > 1 && (isTooLarge(refusal) || (skipsInvalid === true && isAboutRecords(refusal)))) {
      this.#batches.splice(0, 1, ...halvesOf(batch));
    } else if (isNumbered && isIdempotent === undefined && NO_IDEMPOTENCE.includes(code) && this.#inFlight === 0) {
      this.restart(undefined);
    } else if (isNumbered && code === ErrorCode.UNKNOWN_PRODUCER_ID && !knowsLogStart) {
      this.#retry(batch, refusal);
    } else if (isNumbered && (code === ErrorCode.OUT_OF_ORDER_SEQUENCE_NUMBER || code === ErrorCode.UNKNOWN_PRODUCER_ID)) {
      // The error does not prove that no attempt was stored. A restarted leader remembers only the last batch of a producer,
      // and a former leader lacks the latest ones.
      for (const one of this.#batches) {
        one.mayBeStoredBefore ||= one.mayBeStored;
        one.mayBeStored = false;
      }
      const isExpected = this.#hasGap;
      this.#hasGap = true;
      if (!isExpected) this.#retry(batch, refusal);
    } else if (isTransient(refusal)) {
      this.#retry(batch, refusal);
    } else {
      this.#failFirst(refusal);
    }
  }

  #retry(batch: Batch, refusal: Refusal): void {
    const { timing, options } = this.#owner;
    this.#lastRefusal = refusal;
    this.#backoff ??= new Retries(timing, Infinity);
    this.#retryAtMs = timing.clock.monotonic() + this.#backoff.nextPauseMs();
    if (++batch.failures > (options.retries ?? Infinity)) this.#failFirst(refusal);
  }

  #failFirst(refusal: Refusal): void {
    this.#fail(this.#batches.shift() as Batch, refusal);
    if (this.#stoppedBy !== undefined) this.failWaiting(this.#stoppedBy);
  }

  #fail({ records, state, isInFlight, mayBeStored, mayBeStoredBefore }: Batch, refusal: Refusal): void {
    this.#isSteady = false;
    this.#hasGap ||= state !== undefined;
    if (stopsWriter(refusal, this.#owner.options)) {
      this.#stoppedBy ??= refusal;
      this.#owner.stopped(refusal);
    }
    const outcome: Failed = { status: isInFlight || mayBeStored || mayBeStoredBefore ? 'unknown' : 'not stored', refusal };
    for (const { done } of records) done(outcome);
    this.#owner.finished(records);
  }
}

export const stopsWriter = (refusal: Refusal, { stopsAtFailure, skipsInvalid }: WriterOptions): boolean =>
  stopsAtFailure === true && !(skipsInvalid === true && isAboutRecords(refusal));

/** The halves keep the sequence numbers of their records, so the later batches keep theirs. */
function halvesOf(batch: Batch): Batch[] {
  const { records, state } = batch;
  const half = Math.ceil(records.length / 2);
  const part = (start: number, end: number): Batch => ({
    ...batch,
    records: records.slice(start, end),
    bytes: Math.ceil(batch.bytes / 2),
    state: state && { ...state, baseSequence: (state.baseSequence + start) % SEQUENCES },
    encoded: undefined,
  });
  return [part(0, half), part(half, records.length)];
}
