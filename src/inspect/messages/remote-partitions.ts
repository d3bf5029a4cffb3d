/**
 * Reads the partitions of any Kafka cluster with Fetch requests to their leaders. Joins no group, and changes nothing in the
 * cluster.
 */
import type { Kafka, ReadRateLimiter } from '../../client/kafka.ts';
import { extractPartitionLeaders } from '../../client/leaders.ts';
import { type Topic, fetchTopic } from '../../client/metadata.ts';
import { type EndOffsetKind, listOffsetsFromLeaders, toPartitionKey } from '../../client/partition-offsets.ts';
import { type FetchedPartition, fetchOnce } from '../../client/reader/fetch.ts';
import { fetchEpochEndOffsets } from '../../client/reader/leader-offsets.ts';
import { throwOnErrorCode } from '../../client/refused.ts';
import { ErrorCode } from '../../wire/generated/errors.ts';
import { EARLIEST_TIMESTAMP, LATEST_TIMESTAMP } from '../../wire/list-offsets-timestamp.ts';
import type { RecordBatch } from '../../wire/record-batch.ts';
import type { Found, ReadablePartition } from './records.ts';
import { READ_COMMITTED, READ_UNCOMMITTED } from '../../wire/special-values.ts';

const MAX_BYTES = 256 * 1024;

/** What the leader of a partition has reported. */
interface Led {
  readonly topic: string;
  readonly partition: number;
  readonly leader: number;
  readonly leaderEpoch: number;
  readonly logStartOffset: number;
  readonly lastStableOffset: number;
  readonly highWatermark: number;
}

export interface Reading {
  /** Ends the reading, also in the middle of a page. */
  readonly signal: AbortSignal;
  /** Undefined: as fast as the cluster responds. */
  readonly rate: ReadRateLimiter | undefined;
}

/** Returns the partitions in `indexes`, or all partitions. Omits those whose leader does not respond. */
export const remotePartitions = async (kafka: Kafka, topic: string, indexes: readonly number[] | undefined, reading: Reading) =>
  partitionsOfLeaders(kafka, await fetchTopic(kafka, topic), indexes, reading);

/** Like `remotePartitions`, for callers that already have the metadata. */
export async function partitionsOfLeaders(kafka: Kafka, known: Topic, indexes: readonly number[] | undefined, reading: Reading) {
  const wanted = known.partitions
    .filter(({ partitionIndex }) => indexes?.includes(partitionIndex) ?? true)
    .map(({ partitionIndex, leaderId }) => ({ topic: known.name, partition: partitionIndex, leader: leaderId }));
  const at = (timestamp: number, end: EndOffsetKind): Promise<ReadonlyMap<string, number>> =>
    listOffsetsFromLeaders(kafka, wanted, ({ leader }) => leader, timestamp, end);
  const [starts, stable, ends] = await Promise.all([
    at(EARLIEST_TIMESTAMP, 'read_uncommitted'),
    at(LATEST_TIMESTAMP, 'read_committed'),
    at(LATEST_TIMESTAMP, 'read_uncommitted'),
  ]);
  const leaderEpochs = (await extractPartitionLeaders(kafka, known)).map(({ epoch }) => epoch);
  const partitions = wanted.flatMap((one): ReadablePartition[] => {
    const [logStartOffset, lastStableOffset, highWatermark] = [starts, stable, ends].map((found) =>
      found.get(toPartitionKey(one)),
    );
    if (logStartOffset === undefined || lastStableOffset === undefined || highWatermark === undefined) return [];
    const leaderEpoch = leaderEpochs[one.partition] ?? -1;
    return [new PartitionOfLeader(kafka, { ...one, leaderEpoch, logStartOffset, lastStableOffset, highWatermark }, reading)];
  });
  return { partitions, leaderEpochs, isComplete: partitions.length === wanted.length };
}

class PartitionOfLeader implements ReadablePartition {
  readonly index: number;
  readonly isLeader = true;
  readonly leaderId: number;
  readonly leaderEpoch: number;
  readonly #kafka: Kafka;
  readonly #transactions = new WeakMap<RecordBatch, Found['transaction']>();
  readonly #reading: Reading;
  readonly #led: Led;

  constructor(kafka: Kafka, led: Led, reading: Reading) {
    this.#kafka = kafka;
    this.#reading = reading;
    this.#led = led;
    this.index = led.partition;
    this.leaderId = led.leader;
    this.leaderEpoch = led.leaderEpoch;
  }

  async endOfEpoch(leaderEpoch: number): Promise<number> {
    const { topic, partition, leader } = this.#led;
    const wanted = { topic, partition, leaderEpoch, currentLeaderEpoch: this.leaderEpoch };
    const { errorCode, offset } = (await fetchEpochEndOffsets(this.#kafka, leader, [wanted]))(wanted);
    throwOnErrorCode(`partition ${toPartitionKey(wanted)}`, 'cannot be read', errorCode);
    return offset;
  }

  readonly transactionsIn =
    () =>
    (batch: RecordBatch): Found['transaction'] =>
      this.#transactions.get(batch);

  get log(): ReadablePartition['log'] {
    return {
      ...this.#led,
      logEndOffset: this.#led.highWatermark,
      readBatches: (from) => this.#batches(from),
      offsetForTimestamp: async (timestamp) => {
        const offset = await this.#offsetAt(timestamp);
        return offset < 0 ? undefined : { offset };
      },
    };
  }

  async #offsetAt(timestamp: number): Promise<number> {
    const found = await listOffsetsFromLeaders(this.#kafka, [this.#led], ({ leader }) => leader, timestamp, 'read_uncommitted');
    return found.get(toPartitionKey(this.#led)) ?? -1;
  }

  /** Yields the batches up to the high watermark. */
  async *#batches(from: number): AsyncGenerator<RecordBatch> {
    let offset = from;
    let open: ReadonlyMap<number, number> | undefined;
    while (offset < this.#led.highWatermark) {
      // Only responses to read_committed name the aborted transactions. They end at the last stable offset.
      const isStable = offset < this.#led.lastStableOffset;
      if (!isStable) open ??= await this.#openTransactions();
      const {
        errorCode,
        batches,
        abortedBatches: aborted,
      } = await this.#fetch(offset, isStable ? READ_COMMITTED : READ_UNCOMMITTED);
      if (errorCode === ErrorCode.OFFSET_OUT_OF_RANGE) {
        // The broker has deleted these records in the meantime.
        const start = await this.#offsetAt(EARLIEST_TIMESTAMP);
        if (start <= offset) return;
        offset = start;
        continue;
      }
      this.#note(batches, aborted, open);
      yield* batches;
      // Compaction may have removed the last records.
      offset = (batches.at(-1)?.lastOffset ?? (isStable ? this.#led.lastStableOffset : this.#led.highWatermark) - 1) + 1;
    }
  }

  /** Notes which batches belong to aborted or open transactions. `open`: their first offsets, by producer id. */
  #note(
    batches: readonly RecordBatch[],
    aborted: FetchedPartition['abortedBatches'],
    open: ReadonlyMap<number, number> | undefined,
  ): void {
    for (const batch of batches) {
      if (batch.isControl || !batch.isTransactional) continue;
      if (aborted.has(batch)) this.#transactions.set(batch, 'aborted');
      else if (batch.baseOffset >= (open?.get(batch.producerId) ?? Number.POSITIVE_INFINITY))
        this.#transactions.set(batch, 'open');
    }
  }

  async #fetch(fetchOffset: number, isolationLevel: number): Promise<FetchedPartition> {
    const { topic, partition, leader } = this.#led;
    const { signal, rate } = this.#reading;
    const options = { isolationLevel, maxBytes: MAX_BYTES, partitionMaxBytes: MAX_BYTES, rateLimiter: rate };
    return fetchOnce(this.#kafka, leader, { topic, partition, fetchOffset }, options, signal);
  }

  /** Releases before 2.8 do not report open transactions. */
  async #openTransactions(): Promise<ReadonlyMap<number, number>> {
    const { topic, partition, leader } = this.#led;
    if (!(await this.#kafka.supportsApi('describeProducers'))) return new Map();
    const topics = [{ name: topic, partitionIndexes: [partition] }];
    const answer = await this.#kafka.sendToBroker(leader, 'describeProducers', { topics });
    const producers = answer.topics[0]?.partitions[0]?.activeProducers ?? [];
    const inTransaction = producers.filter(({ currentTxnStartOffset }) => currentTxnStartOffset >= 0);
    return new Map(
      inTransaction.map(({ producerId, currentTxnStartOffset }) => [Number(producerId), Number(currentTxnStartOffset)]),
    );
  }
}
