/**
 * Tracks transactions while their coordinator verifies them (KIP-890): at most one per producer and
 * log. A produce request gets a guard before the verification and presents it with its append. If
 * the transaction ends or another one begins meanwhile, the guard becomes invalid, so that a late
 * answer of the coordinator permits nothing.
 *
 * Source: Apache Kafka's VerificationStateEntry and VerificationGuard.
 */
import type { RecordBatch } from '../../wire/record-batch.ts';

export interface TransactionVerification {
  /**
   * When the verification began, by the wall clock. It is dropped producer.id.expiration.ms later.
   */
  readonly startedMs: number;
  /** True if the producer's epoch is bumped with each transaction (transaction version 2). */
  readonly supportsEpochBump: boolean;
  /** The lowest sequence of the batches that wait for the verification and have this `epoch`. */
  lowestSequence: number;
  epoch: number;
}

/** Presented with the append and compared by identity. Callers must not use its fields. */
export type VerificationGuard = Readonly<TransactionVerification>;

export interface TransactionFirstBatch {
  readonly producerId: number;
  readonly producerEpoch: number;
  /** -1 for batches of a coordinator, which have no sequence. */
  readonly baseSequence: number;
  readonly supportsEpochBump: boolean;
}

export class TransactionVerifications {
  readonly #verificationByProducerId = new Map<number, TransactionVerification>();

  get(producerId: number): TransactionVerification | undefined {
    return this.#verificationByProducerId.size === 0
      ? undefined
      : this.#verificationByProducerId.get(producerId);
  }

  /** Returns the existing guard of this producer, or creates a guard. */
  start(batch: TransactionFirstBatch, nowMs: number): VerificationGuard {
    const { producerId, producerEpoch, baseSequence, supportsEpochBump } = batch;
    let verification = this.#verificationByProducerId.get(producerId);
    if (verification === undefined) {
      verification = {
        startedMs: nowMs,
        supportsEpochBump,
        lowestSequence: baseSequence,
        epoch: producerEpoch,
      };
      this.#verificationByProducerId.set(producerId, verification);
    }

    // Track the lowest waiting sequence, because verifications may end in any order. Otherwise a
    // later batch of a new producer could be appended first, and the earlier one would be refused
    // for ever.
    const isEarlierBatch =
      producerEpoch === verification.epoch && baseSequence < verification.lowestSequence;
    if (producerEpoch > verification.epoch || isEarlierBatch) {
      verification.epoch = producerEpoch;
      verification.lowestSequence = baseSequence;
    }

    return verification;
  }

  /**
   * Call it after a transactional batch is appended. Ends the producer's verification, unless the
   * batch is the previous transaction's marker: requests of the next transaction then still need
   * their guard.
   */
  onAppended(batch: RecordBatch): void {
    const verification = this.get(batch.producerId);
    if (verification === undefined) return;

    const isPreviousTransactionMarker =
      verification.supportsEpochBump &&
      batch.isControl &&
      batch.producerEpoch === verification.epoch;
    if (!isPreviousTransactionMarker) this.#verificationByProducerId.delete(batch.producerId);
  }

  removeExpired(nowMs: number, expirationMs: number): void {
    for (const [producerId, { startedMs }] of this.#verificationByProducerId) {
      if (nowMs - startedMs >= expirationMs) this.#verificationByProducerId.delete(producerId);
    }
  }
}
