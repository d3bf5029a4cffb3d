/**
 * Writes transaction markers. For WriteTxnMarkers requests of other brokers and tools, writes the
 * markers to partitions that this broker leads. For this broker's coordinator, writes them to all
 * partitions of a transaction, and retries until each partition has its marker or is deleted.
 *
 * Markers for `__consumer_offsets` go through the group machine, which commits or discards the
 * transaction's offsets.
 *
 * Source: Apache Kafka's TransactionMarkerChannelManager and
 * TransactionMarkerRequestCompletionHandler.
 */
import { assertNeverRejects } from '../../basics/never-rejects.ts';
import { computeBackoffMs } from '../../basics/backoff.ts';
import { type TopicPartitions, toTopicPartitions } from '../../machine/transaction/transaction.ts';
import type { MetadataImage } from '../../machine/metadata/image.ts';
import type { Partitions } from '../../partition/partitions.ts';
import { appendEndMarker, type EndTransactionMarker } from '../../partition/transaction-end.ts';
import { ErrorCode } from '../../wire/generated/errors.ts';
import type { Clock, Timer } from '../../world/clock.ts';
import { OFFSETS_TOPIC } from '../../wire/topic-name.ts';

export interface TransactionMarkersOptions {
  readonly clock: Clock;
  readonly image: MetadataImage;
  readonly partitions: Partitions;
  /** Writes a marker to a partition that another broker leads. Undefined on a single broker. */
  readonly writeRemotely?:
    | ((
        brokerId: number,
        topic: string,
        index: number,
        marker: EndTransactionMarker,
      ) => Promise<ErrorCode>)
    | undefined;
  writeOffsetsTopicMarker(index: number, marker: EndTransactionMarker): Promise<ErrorCode>;
}

export interface MarkersToWrite {
  readonly marker: EndTransactionMarker;
  readonly partitions: TopicPartitions;
  /** If set, the first write waits for it. */
  readonly startAfter?: Promise<void> | undefined;
  /**
   * Called, possibly repeatedly, with partitions that have received their marker or are deleted.
   */
  onMarkersWritten(partitions: TopicPartitions): void;
  /**
   * Called when a partition has seen a newer coordinator or producer epoch. The remaining markers
   * are not retried.
   */
  onFenced(topic: string, index: number, error: ErrorCode): void;
}

interface TopicPartition {
  readonly topic: string;
  readonly index: number;
}

const INITIAL_BACKOFF_MS = 20;
const MAX_BACKOFF_MS = 1000;

export class TransactionMarkers {
  readonly #options: TransactionMarkersOptions;

  constructor(options: TransactionMarkersOptions) {
    this.#options = options;
  }

  /**
   * Writes one marker to a partition that this broker leads. Resolves with NONE when it is
   * committed, or with an error: UNKNOWN_TOPIC_OR_PARTITION if the partition is not online here.
   */
  async write(topic: string, index: number, marker: EndTransactionMarker): Promise<ErrorCode> {
    const { partitions, clock } = this.#options;
    const partition = partitions.find(topic, index);
    if (partition === undefined || partition.unavailabilityError !== ErrorCode.NONE) {
      return ErrorCode.UNKNOWN_TOPIC_OR_PARTITION;
    }
    if (topic === OFFSETS_TOPIC) return this.#options.writeOffsetsTopicMarker(index, marker);

    const result = appendEndMarker(partition, marker, clock.now());
    if (!result.ok) return result.error;

    // Wait for the commit, because a change of leaders could drop an uncommitted marker. If the
    // coordinator counted it as written, the transaction would stay open in this partition.
    return new Promise((resolve) => partition.onCommitted(result.lastOffset + 1, resolve));
  }

  #writeToLeader(topic: string, index: number, marker: EndTransactionMarker): Promise<ErrorCode> {
    const { image, partitions, writeRemotely } = this.#options;
    const leader = image.partition(topic, index)?.leader ?? -1;
    if (writeRemotely === undefined || leader === partitions.nodeId) {
      return this.write(topic, index, marker);
    }

    return leader < 0
      ? Promise.resolve(ErrorCode.LEADER_NOT_AVAILABLE)
      : writeRemotely(leader, topic, index, marker);
  }

  /**
   * Writes all markers, with retries. The returned function cancels the writes; no callback runs
   * afterwards.
   */
  writeAll({
    marker,
    partitions,
    startAfter,
    onMarkersWritten,
    onFenced,
  }: MarkersToWrite): () => void {
    const { clock, image } = this.#options;
    /** Number of partitions whose marker is still being written. */
    let pendingCount = 0;
    /** Partitions that have their marker but are not reported to `onMarkersWritten` yet. */
    const writtenPartitions: TopicPartition[] = [];
    const failedPartitions: TopicPartition[] = [];
    let isCancelled = false;
    let timer: Timer | undefined;
    let retries = 0;

    const cancel = (): void => {
      isCancelled = true;
      timer?.cancel();
    };

    const write = (targetPartitions: readonly TopicPartition[]): void => {
      pendingCount += targetPartitions.length;
      for (const partition of targetPartitions) {
        const { topic, index } = partition;
        // A deleted partition counts as written. Otherwise the transaction could never complete.
        const isDeleted = image.partition(topic, index) === undefined;
        const writePromise = isDeleted
          ? Promise.resolve(ErrorCode.NONE)
          : this.#writeToLeader(topic, index, marker);
        assertNeverRejects(writePromise.then((error) => handleWriteResult(partition, error)));
      }
    };

    const handleWriteResult = (partition: TopicPartition, error: ErrorCode): void => {
      if (isCancelled) return;

      pendingCount--;
      const isFenced = isFencingError(error);
      if (error === ErrorCode.NONE) writtenPartitions.push(partition);
      else if (!isFenced) failedPartitions.push(partition);

      if ((pendingCount === 0 || isFenced) && writtenPartitions.length > 0) {
        onMarkersWritten(toTopicPartitions(writtenPartitions.splice(0)));
      }

      if (isFenced) {
        // The partition has seen a newer epoch, so it would refuse every retry.
        cancel();
        onFenced(partition.topic, partition.index, error);
      } else if (failedPartitions.length > 0 && timer === undefined) {
        // Retry without waiting for the other pending markers, because one of them may be blocked
        // until the replicas of its partition are back.
        const backoffMs = computeBackoffMs(INITIAL_BACKOFF_MS, retries, MAX_BACKOFF_MS);
        retries++;
        timer = clock.after(backoffMs, () => {
          timer = undefined;
          write(failedPartitions.splice(0));
        });
      }
    };

    const allPartitions: TopicPartition[] = [];
    for (const [topic, indexes] of partitions) {
      for (const index of indexes) allPartitions.push({ topic, index });
    }

    if (startAfter === undefined) {
      write(allPartitions);
    } else {
      assertNeverRejects(
        startAfter.then(() => {
          if (!isCancelled) write(allPartitions);
        }),
      );
    }

    return cancel;
  }
}

function isFencingError(error: ErrorCode): boolean {
  return (
    error === ErrorCode.INVALID_PRODUCER_EPOCH || error === ErrorCode.TRANSACTION_COORDINATOR_FENCED
  );
}
