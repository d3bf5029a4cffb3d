/**
 * Reads the partitions of any Kafka cluster with Fetch requests to their leaders. Joins no group,
 * and changes nothing in the cluster.
 */
import type { Kafka, ReadRateLimiter } from '../../client/kafka.ts';
import { extractPartitionLeaders } from '../../client/leaders.ts';
import { type Topic, fetchTopic } from '../../client/metadata.ts';
import {
  type EndOffsetKind,
  listOffsetsFromLeaders,
  toPartitionKey,
} from '../../client/partition-offsets.ts';
import { type FetchedPartition, fetchOnce } from '../../client/reader/fetch.ts';
import { fetchEpochEndOffsets } from '../../client/reader/leader-offsets.ts';
import { throwOnErrorCode } from '../../client/protocol-errors.ts';
import { ErrorCode } from '../../wire/generated/errors.ts';
import { EARLIEST_TIMESTAMP, LATEST_TIMESTAMP } from '../../wire/list-offsets-timestamp.ts';
import type { RecordBatch } from '../../wire/record-batch.ts';
import type { RecordEntry, ReadablePartition } from './records.ts';
import { READ_COMMITTED, READ_UNCOMMITTED } from '../../wire/special-values.ts';

const FETCH_MAX_BYTES = 256 * 1024;

/** What the leader of a partition has reported. */
interface LeaderPartitionState {
  readonly topic: string;
  readonly partition: number;
  readonly leader: number;
  readonly leaderEpoch: number;
  readonly logStartOffset: number;
  readonly lastStableOffset: number;
  readonly highWatermark: number;
}

export interface RemoteReadOptions {
  /** Ends the reading, also in the middle of a page. */
  readonly signal: AbortSignal;
  /**
   * Limits the bytes per second that are read. Without it, reading is as fast as the cluster
   * responds.
   */
  readonly rateLimiter: ReadRateLimiter | undefined;
}

/**
 * Returns the partitions in `indexes`, or all partitions. Omits those whose leader does not
 * respond.
 */
export const openRemotePartitions = async (
  kafka: Kafka,
  topic: string,
  indexes: readonly number[] | undefined,
  readOptions: RemoteReadOptions,
) => openRemotePartitionsOfTopic(kafka, await fetchTopic(kafka, topic), indexes, readOptions);

/**
 * Opens the partitions in `indexes`, or all, for reading, from metadata that the caller already
 * has. Omits those whose leader does not respond.
 */
export async function openRemotePartitionsOfTopic(
  kafka: Kafka,
  topicMetadata: Topic,
  indexes: readonly number[] | undefined,
  readOptions: RemoteReadOptions,
) {
  const selectedIndexes = indexes && new Set(indexes);
  const requestedPartitions = topicMetadata.partitions
    .filter(({ partitionIndex }) => selectedIndexes?.has(partitionIndex) ?? true)
    .map(({ partitionIndex, leaderId }) => ({
      topic: topicMetadata.name,
      partition: partitionIndex,
      leader: leaderId,
    }));

  const fetchOffsetsAt = (
    timestamp: number,
    endOffsetKind: EndOffsetKind,
  ): Promise<ReadonlyMap<string, number>> =>
    listOffsetsFromLeaders(
      kafka,
      requestedPartitions,
      ({ leader }) => leader,
      timestamp,
      endOffsetKind,
    );

  const [startOffsets, lastStableOffsets, highWatermarks] = await Promise.all([
    fetchOffsetsAt(EARLIEST_TIMESTAMP, 'read_uncommitted'),
    fetchOffsetsAt(LATEST_TIMESTAMP, 'read_committed'),
    fetchOffsetsAt(LATEST_TIMESTAMP, 'read_uncommitted'),
  ]);
  const leaders = await extractPartitionLeaders(kafka, topicMetadata);
  const leaderEpochs = leaders.map(({ epoch }) => epoch);

  const partitions = requestedPartitions.flatMap((requestedPartition): ReadablePartition[] => {
    const partitionKey = toPartitionKey(requestedPartition);
    const logStartOffset = startOffsets.get(partitionKey);
    const lastStableOffset = lastStableOffsets.get(partitionKey);
    const highWatermark = highWatermarks.get(partitionKey);
    const hasOffsets =
      logStartOffset !== undefined && lastStableOffset !== undefined && highWatermark !== undefined;
    if (!hasOffsets) return [];

    const leaderEpoch = leaderEpochs[requestedPartition.partition] ?? -1;
    return [
      new RemotePartition(
        kafka,
        { ...requestedPartition, leaderEpoch, logStartOffset, lastStableOffset, highWatermark },
        readOptions,
      ),
    ];
  });

  return { partitions, leaderEpochs, isComplete: partitions.length === requestedPartitions.length };
}

class RemotePartition implements ReadablePartition {
  readonly index: number;
  readonly isLeader = true;
  readonly leaderId: number;
  readonly leaderEpoch: number;
  readonly #kafka: Kafka;
  readonly #transactionStateByBatch = new WeakMap<RecordBatch, RecordEntry['transaction']>();
  readonly #readOptions: RemoteReadOptions;
  readonly #state: LeaderPartitionState;

  constructor(kafka: Kafka, state: LeaderPartitionState, readOptions: RemoteReadOptions) {
    this.#kafka = kafka;
    this.#readOptions = readOptions;
    this.#state = state;
    this.index = state.partition;
    this.leaderId = state.leader;
    this.leaderEpoch = state.leaderEpoch;
  }

  async fetchEpochEndOffset(leaderEpoch: number): Promise<number> {
    const { topic, partition, leader } = this.#state;
    const epochQuery = { topic, partition, leaderEpoch, currentLeaderEpoch: this.leaderEpoch };
    const getResult = await fetchEpochEndOffsets(this.#kafka, leader, [epochQuery]);

    const { errorCode, offset } = getResult(epochQuery);
    throwOnErrorCode(`partition ${toPartitionKey(epochQuery)}`, 'cannot be read', errorCode);
    return offset;
  }

  readonly createTransactionLookup =
    () =>
    (batch: RecordBatch): RecordEntry['transaction'] =>
      this.#transactionStateByBatch.get(batch);

  get log(): ReadablePartition['log'] {
    return {
      ...this.#state,
      logEndOffset: this.#state.highWatermark,
      offsetForTimestamp: async (timestamp) => {
        const offset = await this.#fetchOffsetAt(timestamp);
        return offset < 0 ? undefined : { offset };
      },
    };
  }

  async #fetchOffsetAt(timestamp: number): Promise<number> {
    const offsetByPartition = await listOffsetsFromLeaders(
      this.#kafka,
      [this.#state],
      ({ leader }) => leader,
      timestamp,
      'read_uncommitted',
    );
    return offsetByPartition.get(toPartitionKey(this.#state)) ?? -1;
  }

  /** Yields the batches up to the high watermark. */
  async *readBatches(fromOffset: number): AsyncGenerator<RecordBatch> {
    let offset = fromOffset;
    let openTransactionStartByProducer: ReadonlyMap<number, number> | undefined;

    while (offset < this.#state.highWatermark) {
      // Fetch with read_committed below the last stable offset, because only those responses name
      // the aborted transactions. They end at that offset, so the rest is fetched with
      // read_uncommitted.
      const isStable = offset < this.#state.lastStableOffset;
      if (!isStable) openTransactionStartByProducer ??= await this.#fetchOpenTransactions();
      const isolationLevel = isStable ? READ_COMMITTED : READ_UNCOMMITTED;
      const { errorCode, batches, abortedBatches } = await this.#fetch(offset, isolationLevel);

      if (errorCode === ErrorCode.OFFSET_OUT_OF_RANGE) {
        // The broker has deleted these records in the meantime, so continue at the new log start
        // offset.
        const logStartOffset = await this.#fetchOffsetAt(EARLIEST_TIMESTAMP);
        if (logStartOffset <= offset) return;
        offset = logStartOffset;
        continue;
      }

      this.#markTransactionStates(batches, abortedBatches, openTransactionStartByProducer);
      yield* batches;

      const lastBatch = batches.at(-1);
      if (lastBatch === undefined) {
        // Skip to the end of the range if the response is empty. Compaction may have removed the
        // last records, and fetching the same offset again would loop forever.
        offset = isStable ? this.#state.lastStableOffset : this.#state.highWatermark;
      } else {
        offset = lastBatch.lastOffset + 1;
      }
    }
  }

  /**
   * Notes which batches belong to aborted or open transactions. `openTransactionStartByProducer`
   * has the first offset of each open transaction, by producer id.
   */
  #markTransactionStates(
    batches: readonly RecordBatch[],
    abortedBatches: FetchedPartition['abortedBatches'],
    openTransactionStartByProducer: ReadonlyMap<number, number> | undefined,
  ): void {
    for (const batch of batches) {
      if (batch.isControl || !batch.isTransactional) continue;
      if (abortedBatches.has(batch)) {
        this.#transactionStateByBatch.set(batch, 'aborted');
        continue;
      }

      const transactionStartOffset = openTransactionStartByProducer?.get(batch.producerId);
      if (transactionStartOffset !== undefined && batch.baseOffset >= transactionStartOffset) {
        this.#transactionStateByBatch.set(batch, 'open');
      }
    }
  }

  async #fetch(fetchOffset: number, isolationLevel: number): Promise<FetchedPartition> {
    const { topic, partition, leader } = this.#state;
    const { signal, rateLimiter } = this.#readOptions;
    const options = {
      isolationLevel,
      maxBytes: FETCH_MAX_BYTES,
      partitionMaxBytes: FETCH_MAX_BYTES,
      rateLimiter,
    };
    return fetchOnce(this.#kafka, leader, { topic, partition, fetchOffset }, options, signal);
  }

  /**
   * Returns the first offset of each open transaction, by producer id. Empty for Kafka before 2.8,
   * which does not report open transactions.
   */
  async #fetchOpenTransactions(): Promise<ReadonlyMap<number, number>> {
    const { topic, partition, leader } = this.#state;
    if (!(await this.#kafka.supportsApi('describeProducers'))) return new Map();

    const topics = [{ name: topic, partitionIndexes: [partition] }];
    const response = await this.#kafka.sendToBroker(leader, 'describeProducers', { topics });

    const producers = response.topics[0]?.partitions[0]?.activeProducers ?? [];
    const producersInTransaction = producers.filter(
      ({ currentTxnStartOffset }) => currentTxnStartOffset >= 0,
    );
    return new Map(
      producersInTransaction.map(({ producerId, currentTxnStartOffset }) => [
        Number(producerId),
        Number(currentTxnStartOffset),
      ]),
    );
  }
}
