/**
 * The transactions that hold back the last stable offset of a log: open transactions, and completed
 * transactions whose marker is not below the high watermark. Source: Apache Kafka's
 * ProducerStateManager (ongoingTxns, unreplicatedTxns).
 */
import type { CompletedTransaction, StartedTransaction } from './producer-append.ts';

export class UnstableTransactions {
  /** Producers of the open transactions by first offset, in ascending order. */
  readonly #openProducerIdByFirstOffset = new Map<number, number>();
  /** Offsets of the markers of completed transactions by first offset. */
  readonly #markerOffsetByFirstOffset = new Map<number, number>();

  get isEmpty(): boolean {
    return (
      this.#openProducerIdByFirstOffset.size === 0 && this.#markerOffsetByFirstOffset.size === 0
    );
  }

  get firstOffset(): number | undefined {
    if (this.isEmpty) return undefined;

    let minOffset = Number.MAX_SAFE_INTEGER;
    // The keys ascend, so the first one is the lowest.
    for (const offset of this.#openProducerIdByFirstOffset.keys()) {
      minOffset = offset;
      break;
    }

    for (const offset of this.#markerOffsetByFirstOffset.keys()) {
      if (offset < minOffset) minOffset = offset;
    }
    return minOffset;
  }

  begin({ producerId, firstOffset }: StartedTransaction): void {
    this.#openProducerIdByFirstOffset.set(firstOffset, producerId);
  }

  /** The last stable offset once this transaction has ended and its marker is replicated. */
  computeLastStableOffsetAfter({ producerId, lastOffset }: CompletedTransaction): number {
    for (const [firstOffset, otherProducerId] of this.#openProducerIdByFirstOffset) {
      if (otherProducerId !== producerId) return firstOffset;
    }
    return lastOffset + 1;
  }

  end({ firstOffset, lastOffset }: CompletedTransaction): void {
    this.#openProducerIdByFirstOffset.delete(firstOffset);
    // Until the marker is replicated, a change of leader may lose it. So the transaction still
    // holds back read_committed consumers.
    this.#markerOffsetByFirstOffset.set(firstOffset, lastOffset);
  }

  removeCompletedBelow(offset: number): void {
    for (const firstOffset of this.#markerOffsetByFirstOffset.keys()) {
      if (firstOffset < offset) this.#markerOffsetByFirstOffset.delete(firstOffset);
    }
  }

  /** Removes the completed transactions whose markers are below the high watermark. */
  onHighWatermark(highWatermark: number): void {
    if (this.#markerOffsetByFirstOffset.size === 0) return;
    for (const [firstOffset, lastOffset] of this.#markerOffsetByFirstOffset) {
      if (lastOffset < highWatermark) this.#markerOffsetByFirstOffset.delete(firstOffset);
    }
  }
}
