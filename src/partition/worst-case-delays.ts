/**
 * The steps of the broker that `--worst-case` delays in order to provoke race conditions in
 * clients. `lab/worst-case/` implements these interfaces.
 */
import type { MetadataChange } from '../machine/metadata/metadata-change.ts';
import type { TopicPartitions } from '../machine/transaction/transaction.ts';

export interface StepDelay {
  /** Resolves when the step may be taken. */
  readonly whenElapsed: Promise<void>;
  hasElapsed(): boolean;
  /** Ends the delay now. */
  end(): void;
}

export interface DelayablePartition {
  readonly name: string;
  readonly isInternal: boolean;
  readonly highWatermark: number;
  readonly epochStartOffset: number;
  readonly hasWaitingConsumer: boolean;
  advanceHighWatermark(): void;
}

/**
 * Each `delay` method returns the delay for a step, or undefined if the step is to be taken at
 * once.
 */
export interface WorstCaseDelays {
  /** Delays the moment when request handlers see committed metadata changes. */
  delayMetadataPublication(changes: readonly MetadataChange[]): StepDelay | undefined;
  /** Delays telling a coordinator that this broker leads a partition of its internal topic. */
  delayCoordinatorElection(topic: string): StepDelay | undefined;
  /** Delays the end of a coordinator's loading of a partition of its internal topic. */
  delayCoordinatorLoad(topic: string): StepDelay | undefined;
  delayTransactionMarkers(
    transactionalId: string,
    partitions: TopicPartitions,
  ): StepDelay | undefined;
  /**
   * Called when a consumer's fetch begins to wait for records of `partition`. Watching requests
   * would not be enough, since a ShareFetch within a session need not name its partitions.
   */
  onConsumerWaiting(partition: DelayablePartition): void;
  /**
   * Returns how far the high watermark may advance towards `offset` now. `isAwaitedByAcksAll`: a
   * write with acks=all waits for it.
   */
  limitHighWatermark(
    partition: DelayablePartition,
    offset: number,
    isAwaitedByAcksAll: boolean,
  ): number;
}
