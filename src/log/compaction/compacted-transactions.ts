/**
 * Tracks transactions while a compaction reads a log in order. Finds out which batches are aborted
 * and which markers are no longer needed.
 *
 * Invariants: a marker is needed while a batch of its transaction exists; the transaction index of
 * the compacted segment gets the aborted transactions that still have batches. Source: Apache
 * Kafka's CleanedTransactionMetadata.
 */
import type { RecordBatch } from '../../wire/record-batch.ts';
import { decodeBatchRecords } from '../../wire/record.ts';
import type { AbortedTransaction } from '../indexes/transaction-index.ts';

const ABORT_MARKER_TYPE = 0;
const COMMIT_MARKER_TYPE = 1;

interface OngoingAbortedTransaction {
  readonly transaction: AbortedTransaction;
  hasBatches: boolean;
}

export class CompactedTransactions {
  readonly #ongoingCommittedProducerIds = new Set<number>();
  readonly #ongoingAbortedByProducerId = new Map<number, OngoingAbortedTransaction>();
  /** Aborted transactions that begin later in the log, by first offset in descending order. */
  #upcomingAbortedTransactions: AbortedTransaction[] = [];
  /** Called for each aborted transaction that stays in the index. */
  onAbortedTransactionRetained: (transaction: AbortedTransaction) => void = () => undefined;

  /** Announces aborted transactions. Call it before their batches are passed to `onBatchRead`. */
  addAbortedTransactions(transactions: readonly AbortedTransaction[]): void {
    if (transactions.length === 0) return;

    const allTransactions = [...this.#upcomingAbortedTransactions, ...transactions];
    this.#upcomingAbortedTransactions = allTransactions.toSorted(
      (a, b) => b.firstOffset - a.firstOffset,
    );
  }

  #consumeAbortedTransactionsUpTo(offset: number): void {
    for (;;) {
      const transaction = this.#upcomingAbortedTransactions.at(-1);
      if (transaction === undefined || transaction.firstOffset > offset) return;

      this.#upcomingAbortedTransactions.pop();
      if (!this.#ongoingAbortedByProducerId.has(transaction.producerId)) {
        this.#ongoingAbortedByProducerId.set(transaction.producerId, {
          transaction,
          hasBatches: false,
        });
      }
    }
  }

  /**
   * Notes a data batch. Returns true if it belongs to an aborted transaction and can be removed.
   */
  onBatchRead(batch: RecordBatch): boolean {
    this.#consumeAbortedTransactionsUpTo(batch.lastOffset);
    if (!batch.isTransactional) return false;

    const abortedTransaction = this.#ongoingAbortedByProducerId.get(batch.producerId);
    if (abortedTransaction === undefined) this.#ongoingCommittedProducerIds.add(batch.producerId);
    else abortedTransaction.hasBatches = true;
    return abortedTransaction !== undefined;
  }

  /**
   * Notes a transaction marker. Returns true if its transaction has no batches left, so that the
   * marker can be removed after its delete horizon.
   */
  onControlBatchRead(batch: RecordBatch): boolean {
    this.#consumeAbortedTransactionsUpTo(batch.lastOffset);
    const [record] = decodeBatchRecords(batch);
    // An earlier compaction has removed the marker from the batch.
    if (record === undefined) return true;

    const markerType =
      record.key !== null && record.key.length >= 4 ? record.key.readInt16BE(2) : -1;
    if (markerType === COMMIT_MARKER_TYPE) {
      const hasBatches = this.#ongoingCommittedProducerIds.delete(batch.producerId);
      return !hasBatches;
    }
    if (markerType !== ABORT_MARKER_TYPE) return false;

    const abortedTransaction = this.#ongoingAbortedByProducerId.get(batch.producerId);
    this.#ongoingAbortedByProducerId.delete(batch.producerId);
    if (abortedTransaction?.hasBatches !== true) return true;

    // While aborted batches may remain, consumers need the index entry and the marker to skip them.
    this.onAbortedTransactionRetained(abortedTransaction.transaction);
    return false;
  }
}
