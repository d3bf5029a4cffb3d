/**
 * Writes transaction markers. For WriteTxnMarkers requests of other brokers and tools, writes the markers to partitions that this
 * broker leads. For this broker's coordinator, writes them to all partitions of a transaction, and retries until each partition
 * has its marker or is deleted.
 *
 * Markers for `__consumer_offsets` go through the group machine, which commits or discards the transaction's offsets.
 *
 * Source: Apache Kafka's TransactionMarkerChannelManager and TransactionMarkerRequestCompletionHandler.
 */
import { backoffMs } from '../../basics/backoff.ts';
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
    | ((brokerId: number, topic: string, index: number, end: EndTransactionMarker) => Promise<ErrorCode>)
    | undefined;
  completeOffsets(index: number, end: EndTransactionMarker): Promise<ErrorCode>;
}

export interface MarkersToWrite {
  readonly end: EndTransactionMarker;
  readonly partitions: TopicPartitions;
  /** If set, the first write waits for it. */
  readonly after?: Promise<void> | undefined;
  /** Called, possibly repeatedly, with partitions that have received their marker or are deleted. */
  onMarked(partitions: TopicPartitions): void;
  /** Called when a partition has seen a newer coordinator or producer epoch. The remaining markers are not retried. */
  onFenced(topic: string, index: number, error: ErrorCode): void;
}

interface TopicPartition {
  readonly topic: string;
  readonly index: number;
}

const FIRST_RETRY_MS = 20;
const LAST_RETRY_MS = 1000;

export class TransactionMarkers {
  readonly #options: TransactionMarkersOptions;

  constructor(options: TransactionMarkersOptions) {
    this.#options = options;
  }

  /** Resolves when the marker is committed, or with UNKNOWN_TOPIC_OR_PARTITION if the partition is not online here. */
  async write(topic: string, index: number, end: EndTransactionMarker): Promise<ErrorCode> {
    const { partitions, clock } = this.#options;
    const partition = partitions.find(topic, index);
    if (partition === undefined || partition.failure !== ErrorCode.NONE) return ErrorCode.UNKNOWN_TOPIC_OR_PARTITION;
    if (topic === OFFSETS_TOPIC) return this.#options.completeOffsets(index, end);
    const result = appendEndMarker(partition, end, clock.now());
    if (!result.ok) return result.error;
    return new Promise((resolve) => partition.onCommitted(result.lastOffset + 1, resolve));
  }

  #writeAnywhere(topic: string, index: number, end: EndTransactionMarker): Promise<ErrorCode> {
    const { image, partitions, writeRemotely } = this.#options;
    const leader = image.partition(topic, index)?.leader ?? -1;
    if (writeRemotely === undefined || leader === partitions.nodeId) return this.write(topic, index, end);
    return leader < 0 ? Promise.resolve(ErrorCode.LEADER_NOT_AVAILABLE) : writeRemotely(leader, topic, index, end);
  }

  /** Writes all markers, with retries. The returned function cancels the writes; no callback runs afterwards. */
  writeAll({ end, partitions, after, onMarked, onFenced }: MarkersToWrite): () => void {
    const { clock, image } = this.#options;
    /** Number of partitions whose marker is still being written. */
    let pending = 0;
    /** Partitions that have their marker but are not reported to `onMarked` yet. */
    const marked: TopicPartition[] = [];
    const failed: TopicPartition[] = [];
    let isCancelled = false;
    let timer: Timer | undefined;
    let retries = 0;
    const cancel = (): void => {
      isCancelled = true;
      timer?.cancel();
    };
    const write = (wanted: readonly TopicPartition[]): void => {
      pending += wanted.length;
      for (const partition of wanted) {
        const { topic, index } = partition;
        const isGone = image.partition(topic, index) === undefined;
        const written = isGone ? Promise.resolve(ErrorCode.NONE) : this.#writeAnywhere(topic, index, end);
        void written.then((error) => take(partition, error));
      }
    };
    const take = (partition: TopicPartition, error: ErrorCode): void => {
      if (isCancelled) return;
      pending--;
      const isFenced = isFencing(error);
      if (error === ErrorCode.NONE) marked.push(partition);
      else if (!isFenced) failed.push(partition);
      if ((pending === 0 || isFenced) && marked.length > 0) onMarked(toTopicPartitions(marked.splice(0)));
      if (isFenced) {
        cancel();
        onFenced(partition.topic, partition.index, error);
      } else if (failed.length > 0 && timer === undefined) {
        // Retries while other markers are still being written, because a partition may be blocked until its replicas are back.
        timer = clock.after(backoffMs(FIRST_RETRY_MS, retries++, LAST_RETRY_MS), () => {
          timer = undefined;
          write(failed.splice(0));
        });
      }
    };
    const all: TopicPartition[] = [];
    for (const [topic, indexes] of partitions) for (const index of indexes) all.push({ topic, index });
    if (after === undefined) write(all);
    else void after.then(() => isCancelled || write(all));
    return cancel;
  }
}

function isFencing(error: ErrorCode): boolean {
  return error === ErrorCode.INVALID_PRODUCER_EPOCH || error === ErrorCode.TRANSACTION_COORDINATOR_FENCED;
}
