/**
 * Notes when batches were stored, and which ones were not. A retry may have other timestamps, batch
 * boundaries and partitions, so it is recognised by the keys and values of its records.
 */
import type { AppendResult, Partition } from '../../api/context.ts';
import { crc32c } from '../../wire/crc32c.ts';
import { DecodeError } from '../../wire/decode-error.ts';
import { ERROR_NAMES, ErrorCode, type ErrorName } from '../../wire/generated/errors.ts';
import { BATCH_HEADER_BYTES, RecordBatch } from '../../wire/record-batch.ts';
import { decodeBatchRecords } from '../../wire/record.ts';
import { formatPartitionName } from '../../wire/topic-name.ts';
import { isErrorOfResource, truncateToLimitMemory } from '../client-errors.ts';
import type {
  Attempts,
  HashedBatch,
  MetadataRequests,
  ObservedPeriod,
  StoredBatch,
  StoredRecords,
  UnstoredWrite,
} from './observations.ts';
import type { ObservedRequest, TrackerContext } from './observed-request.ts';
import { WorkBudget } from './work-budget.ts';

export interface RecentBatch extends StoredBatch {
  readonly crc: number;
  /** The producer id, if the batch belongs to a transaction. */
  readonly producerId: number | undefined;
}

export const MAX_RECENT_BATCHES = 16;
const MAX_HASHED_BATCH_BYTES = 2 * 1024 * 1024;
const MAX_HASHED_BATCH_RECORDS = 2000;
const MAX_UNSTORED_WRITES_PER_TOPIC = 100;
/**
 * The fixed charge to the hashing budget for each record. Reading a record costs about as much as
 * hashing this many bytes.
 */
const RECORD_COST_BYTES = 2000;
const BUDGET_BYTES = 8_000_000;
const BUDGET_BYTES_PER_SECOND = 200_000;
/** This many hashes add 1 to `observationCount`, which limits the memory of the tracker. */
const HASHES_PER_OBSERVATION = 20;
const MAX_HASHED_BATCHES_PER_TOPIC = 100;
const MAX_METADATA_REQUESTS_PER_CLIENT = 20;

/** The log has the batch in spite of these errors. */
const ERRORS_AFTER_APPEND: ReadonlySet<number | undefined> = new Set([
  ErrorCode.REQUEST_TIMED_OUT,
  ErrorCode.NOT_ENOUGH_REPLICAS_AFTER_APPEND,
  ErrorCode.DUPLICATE_SEQUENCE_NUMBER,
]);

/**
 * The errors with which a topic's configs refuse a record. CORRUPT_MESSAGE is how older releases
 * answer a record without a key in a compacted topic.
 */
export const ERRORS_OF_TOPIC_CONFIGS: ReadonlySet<string | undefined> = new Set<ErrorName>([
  'CORRUPT_MESSAGE',
  'INVALID_RECORD',
  'INVALID_TIMESTAMP',
  'MESSAGE_TOO_LARGE',
  'RECORD_LIST_TOO_LARGE',
]);

export class WriteTracker {
  observationCount = 0;
  hasOmittedWrites = false;
  readonly #context: TrackerContext;
  readonly #recentBatchesByPartition = new WeakMap<object, RecentBatch[]>();
  /** The batches that were received but not stored, by topic and then by checksum. */
  readonly #unstoredWrites = new Map<string, Map<number, UnstoredWrite>>();
  readonly #storedRecordsByTopic = new Map<string, StoredRecords>();
  readonly #writtenTopics = new Set<string>();
  readonly #metadataRequestsByClient = new Map<string, MetadataRequests>();
  readonly #budget = new WorkBudget(BUDGET_BYTES, BUDGET_BYTES_PER_SECOND);

  constructor(context: TrackerContext) {
    this.#context = context;
  }

  listRecentBatches(partition: Partition | undefined): readonly RecentBatch[] {
    return (partition && this.#recentBatchesByPartition.get(partition)) ?? [];
  }

  /** On a single broker, only requests after an unstored write matter. */
  recordMetadataRequest({ clientId, monotonicMs }: ObservedRequest): void {
    if (!this.#context.isInCluster && this.#unstoredWrites.size === 0) return;

    const requests = this.#metadataRequestsByClient.getOrInsertComputed(clientId, () => {
      this.observationCount++;
      return { clientId, timesAtMs: [], droppedAtMs: 0 };
    });
    requests.timesAtMs.push(monotonicMs);
    if (requests.timesAtMs.length > MAX_METADATA_REQUESTS_PER_CLIENT) {
      requests.droppedAtMs = requests.timesAtMs.shift() ?? 0;
    }
  }

  recordAppend(
    partition: Pick<Partition, 'topic'>,
    records: Buffer,
    result: AppendResult & { ok: true },
    clientId: string,
  ): void {
    const monotonicMs = this.#context.readMonotonicMs();
    const batch = new RecordBatch(records);
    if (!result.isDuplicate) {
      const recentBatches = this.#recentBatchesByPartition.getOrInsertComputed(partition, () => []);
      if (recentBatches.length === 0 && !this.#writtenTopics.has(partition.topic)) {
        this.#writtenTopics.add(partition.topic);
        this.observationCount++;
      }
      if (recentBatches.length === MAX_RECENT_BATCHES) recentBatches.shift();
      recentBatches.push({
        monotonicMs,
        firstOffset: result.firstOffset,
        recordCount: result.lastOffset - result.firstOffset + 1,
        crc: batch.crc,
        producerId: batch.isTransactional ? batch.producerId : undefined,
      });
    }

    // In a cluster, every stored batch is hashed, because it may be the retry of records that
    // another broker has refused.
    if (this.#context.isInCluster || this.#unstoredWrites.has(partition.topic)) {
      this.#compareWithUnstoredWrites(
        partition.topic,
        batch,
        truncateToLimitMemory(clientId),
        monotonicMs,
      );
    }
  }

  #compareWithUnstoredWrites(
    topic: string,
    batch: RecordBatch,
    clientId: string,
    monotonicMs: number,
  ): void {
    const storedRecords = this.#storedRecordsByTopic.getOrInsertComputed(topic, () => {
      this.observationCount++;
      return { topic, unhashedWriteAtMs: 0, batches: [] };
    });
    const recordHashes = this.#hashRecords(batch, monotonicMs);
    if (recordHashes === undefined) {
      storedRecords.unhashedWriteAtMs = monotonicMs;
    } else if (this.#context.isInCluster) {
      this.#keepHashes(storedRecords, { clientId, monotonicMs, recordHashes });
    }

    const storedHashes = new Set(recordHashes);
    for (const [crc, write] of this.#unstoredWrites.get(topic) ?? []) {
      if (!canStillBeStored(write) || !canBeRetriedBy(write, clientId)) continue;

      write.recordHashes = write.recordHashes?.filter((hash) => !storedHashes.has(hash));
      if (crc === batch.crc || write.recordHashes?.length === 0) this.#removeWrite(topic, crc);
      else if (!recordHashes || !write.recordHashes) write.hasUncomparedRetry = true;
    }
  }

  #keepHashes(storedRecords: StoredRecords, batch: HashedBatch): void {
    const { batches } = storedRecords;
    batches.push(batch);
    this.observationCount += batch.recordHashes.length / HASHES_PER_OBSERVATION;

    const evictedBatch =
      batches.length > MAX_HASHED_BATCHES_PER_TOPIC ? batches.shift() : undefined;
    if (evictedBatch === undefined) return;
    this.observationCount -= evictedBatch.recordHashes.length / HASHES_PER_OBSERVATION;
    storedRecords.unhashedWriteAtMs = Math.max(
      storedRecords.unhashedWriteAtMs,
      evictedBatch.monotonicMs,
    );
  }

  #removeWrite(topic: string, crc: number): void {
    const writes = this.#unstoredWrites.get(topic);
    const write = writes?.get(crc);
    if (writes === undefined || write === undefined) return;

    this.observationCount -= countObservations(write);
    writes.delete(crc);
    if (writes.size === 0) this.#unstoredWrites.delete(topic);
  }

  /**
   * Records the batches of a Produce request that has failed, or that a fault may keep from the
   * log.
   */
  recordUnstoredBatches(request: ObservedRequest): void {
    const { image, partitions, clock } = this.#context.services;
    const { acks, transactionalId, topicData } = request.decodeRequest<'produce'>();
    const errors = request.listErrors();

    for (const { name, topicId, partitionData } of topicData) {
      const topic = truncateToLimitMemory(name || (image.topicsById.get(topicId)?.name ?? ''));
      // Skips an unknown topic id, because a retry is recognised only by the topic's name.
      if (topic === '') continue;

      for (const { index, records } of partitionData) {
        if (records === null || records.length === 0) continue;

        const failure = errors.find((error) =>
          isErrorOfResource(error, { topic, topicId, partition: index }),
        );
        if (errors.length > 0 && failure === undefined) continue;
        const mistake = failure?.mistake;
        const hasHeader = records.length >= BATCH_HEADER_BYTES;
        if (!hasHeader && mistake === undefined) continue;

        const error = ERROR_NAMES.get(failure?.errorCode ?? NaN);
        const origin = request.findFailureOrigin(error);
        if (!origin.isInjected && ERRORS_AFTER_APPEND.has(failure?.errorCode)) continue;

        const batch = new RecordBatch(
          hasHeader ? records : Buffer.concat([records], BATCH_HEADER_BYTES),
        );
        const recentBatches = this.listRecentBatches(partitions.find(topic, index));
        // The checksum of a malformed batch says nothing about its records.
        if (mistake === undefined && recentBatches.some(({ crc }) => crc === batch.crc)) continue;

        const { monotonicMs } = request;
        const hashes = this.#hashRecords(batch, monotonicMs);
        // A batch that states no records would otherwise seem to have lost nothing.
        const recordHashes = hashes?.length === 0 ? undefined : hashes;
        this.#addWrite(batch.crc, {
          ...origin,
          clientId: request.clientId,
          topic,
          partitionName: formatPartitionName(topic, index),
          transactionalId: transactionalId ? truncateToLimitMemory(transactionalId) : undefined,
          timeMs: clock.now(),
          monotonicMs,
          // The count that a malformed batch states may be any number.
          recordCount:
            recordHashes?.length ?? (mistake === undefined ? Math.max(1, batch.count) : 1),
          recordHashes,
          isUnacknowledged: acks === 0,
          isHeld: error === undefined && isHeldByFault(request),
          error,
          lastError: error,
          reason: failure?.reason,
          mistake,
          notLeaderAttempts:
            error === 'NOT_LEADER_OR_FOLLOWER'
              ? { count: 1, firstAtMs: monotonicMs, lastAtMs: monotonicMs }
              : undefined,
        });
      }
    }
  }

  /**
   * Adds an unstored write. A retry that fails again is merged with the earlier write, whose first
   * error remains the cause. The same records with another mistake are no retry.
   */
  #addWrite(batchCrc: number, write: UnstoredWrite): void {
    const { clientId, topic, recordHashes, lastError, reason, mistake, timeMs } = write;
    const writes = [...(this.#unstoredWrites.get(topic) ?? [])];
    const isUnrelated = (earlierWrite: UnstoredWrite | undefined): boolean =>
      earlierWrite !== undefined &&
      ((mistake !== undefined && (earlierWrite.mistake ?? mistake) !== mistake) ||
        !canBeRetriedBy(earlierWrite, clientId) ||
        !canBeRetriedBy(write, earlierWrite.clientId));
    // The checksum covers neither the length nor the magic, so two mistakes may have the same one.
    const crc = isUnrelated(this.#unstoredWrites.get(topic)?.get(batchCrc))
      ? batchCrc ^ crc32c(Buffer.from(`${clientId} ${mistake}`))
      : batchCrc;
    const isRetryOf = (earlierWrite: UnstoredWrite): boolean =>
      !write.isUnacknowledged &&
      !isUnrelated(earlierWrite) &&
      recordHashes !== undefined &&
      earlierWrite.recordHashes?.length === recordHashes.length &&
      earlierWrite.recordHashes.every((hash, index) => hash === recordHashes[index]);

    const [firstCrc, firstAttempt] =
      writes.find(([earlierCrc, earlierWrite]) => earlierCrc === crc || isRetryOf(earlierWrite)) ??
      [];
    if (firstCrc !== undefined) {
      this.#removeWrite(topic, firstCrc);
    } else if (writes.length >= MAX_UNSTORED_WRITES_PER_TOPIC) {
      this.hasOmittedWrites = true;
      return;
    }

    const mergedWrite =
      firstAttempt?.error === undefined
        ? write
        : {
            ...firstAttempt,
            timeMs,
            reason,
            mistake,
            lastError: lastError ?? firstAttempt.lastError,
            notLeaderAttempts: addAttempts(firstAttempt.notLeaderAttempts, write.notLeaderAttempts),
          };
    this.#unstoredWrites.getOrInsertComputed(topic, () => new Map()).set(crc, mergedWrite);
    this.observationCount += countObservations(mergedWrite);
  }

  #hashRecords(batch: RecordBatch, monotonicMs: number): readonly number[] | undefined {
    if (!this.#budget.isAvailable(monotonicMs)) return undefined;
    const isTooLarge =
      batch.count > MAX_HASHED_BATCH_RECORDS || batch.buffer.length > MAX_HASHED_BATCH_BYTES;
    if (isTooLarge || batch.magic !== 2) return undefined;

    try {
      return decodeBatchRecords(batch, MAX_HASHED_BATCH_BYTES).map(({ key, value }) => {
        this.#budget.spend(RECORD_COST_BYTES + (key?.length ?? 0) + (value?.length ?? 0));
        return Math.imul(key === null ? 0 : crc32c(key), 31) ^ (value === null ? 0 : crc32c(value));
      });
    } catch (error) {
      if (!(error instanceof DecodeError)) throw error;
      this.#budget.spend(batch.codec === 0 ? batch.buffer.length : MAX_HASHED_BATCH_BYTES);
      return undefined;
    }
  }

  collect(): Pick<
    ObservedPeriod,
    'unstoredWrites' | 'storedRecords' | 'writtenTopics' | 'metadataRequests'
  > {
    return {
      metadataRequests: [...this.#metadataRequestsByClient.values()],
      writtenTopics: [...this.#writtenTopics],
      unstoredWrites: [...this.#unstoredWrites.values()].flatMap((writes) => [...writes.values()]),
      storedRecords: [...this.#storedRecordsByTopic.values()],
    };
  }
}

function addAttempts(
  earlier: Attempts | undefined,
  later: Attempts | undefined,
): Attempts | undefined {
  if (earlier === undefined || later === undefined) return earlier ?? later;
  return { ...later, count: earlier.count + later.count, firstAtMs: earlier.firstAtMs };
}

const countObservations = ({ recordCount }: UnstoredWrite): number =>
  1 + Math.min(recordCount, MAX_HASHED_BATCH_RECORDS) / HASHES_PER_OBSERVATION;

/**
 * Whether a retry may still store the write. After a refusal with acks=0 there is no retry, so
 * equal records are a new write.
 */
export const canStillBeStored = ({ isUnacknowledged, error }: UnstoredWrite): boolean =>
  !isUnacknowledged || error === undefined;

/** Whether the broker has refused the batch itself, and would do so at any time. */
export const isRefusedForContent = ({ mistake, lastError, isInjected }: UnstoredWrite): boolean =>
  mistake !== undefined || (!isInjected && ERRORS_OF_TOPIC_CONFIGS.has(lastError));

/**
 * After a passing failure, an application may send its records again through a new client. But
 * another client's equal records do not make up for a batch that is wrong in itself.
 */
export const canBeRetriedBy = (write: UnstoredWrite, clientId: string): boolean =>
  write.clientId === clientId || !isRefusedForContent(write);

const isHeldByFault = ({ annotations: { faults = [] } }: ObservedRequest): boolean =>
  faults.every(
    ({ effect, isAfter }) => isAfter || effect.kind === 'delay' || effect.kind === 'hold',
  );
