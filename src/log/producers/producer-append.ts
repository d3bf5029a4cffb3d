/**
 * The effect of one append on one producer: validated and staged here, applied only if the whole
 * append is valid.
 *
 * The checks, their order and their messages are those of Apache Kafka's ProducerAppendInfo
 * (KIP-98, KIP-360, KIP-890, KIP-1228). A replicated append (origin `replication`) is not checked,
 * only recorded.
 */
import { ErrorCode } from '../../wire/generated/errors.ts';
import type { RecordBatch } from '../../wire/record-batch.ts';
import { decodeBatchRecords } from '../../wire/record.ts';
import { ProducerEntry, toProducerBatch } from './producer-entry.ts';
import type { AppendOrigin } from '../appending/validator-contract.ts';
import type { TransactionVerification } from './verification.ts';
import { MAX_PRODUCER_EPOCH } from '../../wire/special-values.ts';

export interface StartedTransaction {
  readonly producerId: number;
  readonly firstOffset: number;
}

export interface CompletedTransaction extends StartedTransaction {
  /** Offset of the marker. */
  readonly lastOffset: number;
  readonly isAborted: boolean;
}

export interface ProducerValidationError {
  readonly error: ErrorCode;
  readonly message: string;
}

const ABORT_MARKER = 0;
const MAX_SEQUENCE = 0x7fff_ffff;

const isNextSequence = (lastSequence: number, nextSequence: number): boolean =>
  nextSequence === lastSequence + 1 || (nextSequence === 0 && lastSequence === MAX_SEQUENCE);

/**
 * Refuses a transactional batch with an older epoch. This is checked before the coordinator
 * verifies the transaction.
 */
export function findStaleProducerEpochError(
  { producerId, producerEpoch }: Pick<RecordBatch, 'producerId' | 'producerEpoch'>,
  entry: ProducerEntry | undefined,
): ProducerValidationError | undefined {
  if (entry === undefined || producerEpoch >= entry.producerEpoch) return undefined;

  const message = `Epoch of producer ${producerId} is ${producerEpoch}, which is smaller than the last seen epoch ${entry.producerEpoch}`;
  return { error: ErrorCode.INVALID_PRODUCER_EPOCH, message };
}

type EndMarker = NonNullable<ReturnType<typeof parseEndMarker>>;

/** Undefined for an empty control batch: compaction has removed the marker. */
function parseEndMarker(batch: RecordBatch) {
  const record = decodeBatchRecords(batch)[0];
  if (record === undefined || record.key === null || record.value === null) return undefined;

  return {
    isAborted: record.key.readInt16BE(2) === ABORT_MARKER,
    coordinatorEpoch: record.value.readInt32BE(2),
    timestamp: record.timestamp,
  };
}

export class ProducerAppendInfo {
  readonly producerId: number;
  readonly updatedEntry: ProducerEntry;
  lastTransactionalBatch: RecordBatch | undefined;
  readonly #currentEntry: ProducerEntry;
  readonly #origin: AppendOrigin;
  readonly #partitionName: string;
  readonly #verification: TransactionVerification | undefined;

  constructor(
    producerId: number,
    currentEntry: ProducerEntry | undefined,
    origin: AppendOrigin,
    partitionName: string,
    verification: TransactionVerification | undefined,
  ) {
    const baseEntry = currentEntry ?? new ProducerEntry(producerId);
    this.producerId = producerId;
    this.#currentEntry = baseEntry;
    this.#origin = origin;
    this.#partitionName = partitionName;
    this.#verification = verification;

    this.updatedEntry = new ProducerEntry(
      producerId,
      baseEntry.producerEpoch,
      baseEntry.coordinatorEpoch,
      baseEntry.lastTimestamp,
      baseEntry.currentTxnFirstOffset,
    );
  }

  /**
   * Stages the batch. Returns the transaction that it starts or that its marker ends, a refusal, or
   * nothing.
   */
  add(
    batch: RecordBatch,
    transactionVersion: number,
    isSequenceGapAllowed: boolean,
  ): StartedTransaction | CompletedTransaction | ProducerValidationError | undefined {
    if (batch.isTransactional) this.lastTransactionalBatch = batch;
    if (!batch.isControl) return this.#addDataBatch(batch, isSequenceGapAllowed);

    const marker = parseEndMarker(batch);
    return marker === undefined ? undefined : this.#addMarker(batch, marker, transactionVersion);
  }

  #addDataBatch(
    batch: RecordBatch,
    isSequenceGapAllowed: boolean,
  ): StartedTransaction | ProducerValidationError | undefined {
    const { producerEpoch, baseOffset, isTransactional } = batch;
    const epochError = this.#checkEpoch(producerEpoch, baseOffset, -1);
    if (epochError !== undefined) return epochError;

    if (this.#origin === 'client' && !isSequenceGapAllowed) {
      const sequenceError = this.#checkSequence(producerEpoch, batch.baseSequence, baseOffset);
      if (sequenceError !== undefined) return sequenceError;
    }

    const { updatedEntry } = this;
    updatedEntry.addBatch(producerEpoch, toProducerBatch(batch));

    if (updatedEntry.currentTxnFirstOffset >= 0 && !isTransactional) {
      return {
        error: ErrorCode.INVALID_TXN_STATE,
        message: `Expected transactional write from producer ${this.producerId} at offset ${baseOffset} in partition ${this.#partitionName}`,
      };
    }

    if (updatedEntry.currentTxnFirstOffset < 0 && isTransactional) {
      updatedEntry.currentTxnFirstOffset = baseOffset;
      return { producerId: this.producerId, firstOffset: baseOffset };
    }
    return undefined;
  }

  #addMarker(
    batch: RecordBatch,
    marker: EndMarker,
    transactionVersion: number,
  ): CompletedTransaction | ProducerValidationError | undefined {
    const { producerEpoch, baseOffset } = batch;
    const validationError =
      this.#checkEpoch(producerEpoch, baseOffset, transactionVersion) ??
      this.#checkCoordinatorEpoch(marker, baseOffset);
    if (validationError !== undefined) return validationError;

    const { updatedEntry, producerId } = this;
    const firstOffset = updatedEntry.currentTxnFirstOffset;
    updatedEntry.setEpoch(producerEpoch);
    updatedEntry.coordinatorEpoch = marker.coordinatorEpoch;
    updatedEntry.lastTimestamp = marker.timestamp;
    updatedEntry.currentTxnFirstOffset = -1;

    // No transaction of this producer is open here: the marker is a repeated one, or its
    // transaction has no records in this partition.
    if (firstOffset < 0) return undefined;
    return { producerId, firstOffset, lastOffset: baseOffset, isAborted: marker.isAborted };
  }

  #checkEpoch(
    epoch: number,
    offset: number,
    transactionVersion: number,
  ): ProducerValidationError | undefined {
    const currentEpoch = this.updatedEntry.producerEpoch;
    // From transaction version 2 on, each marker bumps the epoch. A late marker with the current
    // epoch would otherwise end the producer's next transaction.
    const requiresEpochBump = transactionVersion >= 2;
    const isEpochValid = requiresEpochBump ? epoch > currentEpoch : epoch >= currentEpoch;
    if (isEpochValid) return undefined;

    if (requiresEpochBump && epoch === currentEpoch) {
      // Two markers are valid without a bump: a repeated one, which finds no open transaction to
      // end, and one with the highest epoch, which cannot be bumped.
      const isRepeatedMarker = this.updatedEntry.currentTxnFirstOffset < 0;
      if (isRepeatedMarker || epoch === MAX_PRODUCER_EPOCH) return undefined;
    }

    // A follower that refused what its leader has accepted could never catch up.
    if (this.#origin === 'replication') return undefined;

    const comparisonOperator = requiresEpochBump ? '<=' : '<';
    return {
      error: ErrorCode.INVALID_PRODUCER_EPOCH,
      message:
        `Epoch of producer ${this.producerId} at offset ${offset} in ${this.#partitionName} is ${epoch}, ` +
        `which is ${comparisonOperator} the last seen epoch ${currentEpoch} (TV${transactionVersion})`,
    };
  }

  #checkSequence(
    epoch: number,
    firstSequence: number,
    offset: number,
  ): ProducerValidationError | undefined {
    const { updatedEntry, producerId } = this;
    const currentEntry = this.#currentEntry;
    const partitionName = this.#partitionName;

    const validationError = this.#checkFirstSequence(firstSequence, offset);
    if (validationError !== undefined) return validationError;

    if (epoch !== updatedEntry.producerEpoch) {
      // An unknown producer may continue at any sequence, since its state may have expired.
      if (firstSequence === 0 || updatedEntry.producerEpoch < 0) return undefined;
      return {
        error: ErrorCode.OUT_OF_ORDER_SEQUENCE_NUMBER,
        message:
          `Invalid sequence number for new epoch of producer ${producerId}at offset ${offset} in partition ${partitionName}: ` +
          `${epoch} (request epoch), ${firstSequence} (seq. number), ${updatedEntry.producerEpoch} (current producer epoch)`,
      };
    }

    const lastSequence = this.#findLastSequence(epoch);
    if (currentEntry.producerEpoch < 0 || isNextSequence(lastSequence, firstSequence)) {
      return undefined;
    }

    return {
      error: ErrorCode.OUT_OF_ORDER_SEQUENCE_NUMBER,
      message:
        `Out of order sequence number for producer ${producerId} at offset ${offset} in partition ${partitionName}: ` +
        `${firstSequence} (incoming seq. number), ${lastSequence} (current end sequence number)`,
    };
  }

  /** The last staged or appended sequence of this epoch; -1 if there is none. */
  #findLastSequence(epoch: number): number {
    if (this.updatedEntry.batches.length > 0) return this.updatedEntry.lastSequence;
    return epoch === this.#currentEntry.producerEpoch ? this.#currentEntry.lastSequence : -1;
  }

  /**
   * While a transaction is being verified (KIP-890), refuses a batch that would overtake a waiting
   * batch with a lower sequence. With transaction version 2, a producer without batches here must
   * also start at sequence 0.
   */
  #checkFirstSequence(firstSequence: number, offset: number): ProducerValidationError | undefined {
    const { producerId } = this;
    const verification = this.#verification;
    const currentEntry = this.#currentEntry;
    const partitionName = this.#partitionName;
    if (verification === undefined) return undefined;

    const buildSequenceError = (
      messagePrefix: string,
      messageSuffix: string,
    ): ProducerValidationError => ({
      error: ErrorCode.OUT_OF_ORDER_SEQUENCE_NUMBER,
      message: `${messagePrefix} sequence number for producer ${producerId} at offset ${offset} in partition ${partitionName}: ${firstSequence} (incoming seq. number)${messageSuffix}`,
    });

    const mustStartAtZero = verification.supportsEpochBump && currentEntry.batches.length === 0;
    if (mustStartAtZero && firstSequence !== 0) {
      return buildSequenceError(
        'Invalid',
        '. Expected sequence 0 for transactions v2 idempotent producer with no existing state.',
      );
    }

    if (firstSequence <= verification.lowestSequence) return undefined;
    return buildSequenceError(
      'Out of order',
      `, ${verification.lowestSequence} (earliest seen sequence)`,
    );
  }

  #checkCoordinatorEpoch(marker: EndMarker, offset: number): ProducerValidationError | undefined {
    const currentCoordinatorEpoch = this.updatedEntry.coordinatorEpoch;
    if (currentCoordinatorEpoch <= marker.coordinatorEpoch || this.#origin === 'replication') {
      return undefined;
    }

    // The late marker of a replaced coordinator could end a newer transaction of the producer.
    return {
      error: ErrorCode.TRANSACTION_COORDINATOR_FENCED,
      message:
        `Invalid coordinator epoch for producerId ${this.producerId} at offset ${offset} in partition ${this.#partitionName}: ` +
        `${marker.coordinatorEpoch} (zombie), ${currentCoordinatorEpoch} (current)`,
    };
  }
}
