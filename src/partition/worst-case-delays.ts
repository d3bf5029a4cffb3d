/**
 * The steps that `--worst-case` delays, as the broker's parts see them. `lab/worst-case/`
 * implements them.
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

/** A result of undefined means that the step is taken at once. */
export interface WorstCaseDelays {
  /** Before committed changes reach the image that handlers read. */
  delayMetadataPublication(changes: readonly MetadataChange[]): StepDelay | undefined;
  /** Before a coordinator learns that this broker leads a partition of its internal topic. */
  delayCoordinatorElection(topic: string): StepDelay | undefined;
  /** Before a coordinator has loaded a partition of its internal topic. */
  delayCoordinatorLoad(topic: string): StepDelay | undefined;
  delayTransactionMarkers(
    transactionalId: string,
    partitions: TopicPartitions,
  ): StepDelay | undefined;
  /**
   * Called when a consumer's fetch begins to wait for records. The request alone would not tell the
   * partition, since those of a share session need not name it.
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
