/**
 * Compacts segments: keeps only the latest record of each key, and removes tombstones and
 * transaction markers after their delete horizon. Runs in a worker thread and accesses only the
 * files of a log.
 *
 * Invariants: a record within the mapped offsets is kept only if the map has no later record with
 * the same key. Records after the mapped offsets are all kept. The last batch of each producer is
 * kept, even if it becomes empty, to preserve the producer's sequence and epoch. The batch that
 * ends at the high watermark is also kept. The output files are synced and have the suffix
 * `.cleaned`; the caller renames them. Source: Apache Kafka's Cleaner.
 */
import type { RecordBatch } from '../../wire/record-batch.ts';
import { decompressRecordSection, decodeBatchRecords } from '../../wire/record.ts';
import { RecordCursor } from '../../wire/record-cursor.ts';
import type { Files } from '../../world/files.ts';
import { filterBatch, MAX_DECOMPRESSED_BATCH_BYTES } from './batch-filter.ts';
import { scanBatchChunksSync } from '../segments/batch-scanner.ts';
import { CorruptBatch, TORN_REASON } from '../segments/corrupt-batch.ts';
import { findBatchDamage } from '../reading/intact-batches.ts';
import { CompactedTransactions } from './compacted-transactions.ts';
import type {
  CompactionJobResult,
  CompactionJob,
  OffsetMapResult,
  OffsetMapJob,
} from './thread-messages.ts';
import { FileHandleCache } from '../files/file-handles.ts';
import { OffsetMap } from './offset-map.ts';
import { Segment } from '../segments/segment.ts';
import {
  CLEANED_SUFFIX,
  LOG_SUFFIX,
  formatOffsetAsFileNamePrefix,
} from '../segments/segment-names.ts';

type SourceSegment = CompactionJob['segments'][number];

type LastRecordByProducerId = ReadonlyMap<
  number,
  readonly [lastDataOffset: number, producerEpoch: number]
>;

interface CleaningContext {
  readonly job: CompactionJob;
  readonly producers: LastRecordByProducerId;
  readonly counts: {
    bytesRead: number;
    recordsRead: number;
    recordsKept: number;
    keyless: number;
  };
}

export class SegmentCompactor {
  readonly #files: Files;
  /**
   * Awaited after each chunk of batches, with the number of bytes read and written. Rejects if the
   * job is aborted.
   */
  readonly #throttle: (bytes: number) => Promise<void>;
  #offsetMap = new OffsetMap(1);
  #transactions = new CompactedTransactions();

  constructor(files: Files, throttle: (bytes: number) => Promise<void>) {
    this.#files = files;
    this.#throttle = throttle;
  }

  /**
   * Reads a segment in chunks of batches. Each chunk reuses the memory of the previous one. Throws
   * CorruptBatch for a damaged batch, because a damaged key could remove the value of another key,
   * and a rewritten batch would hide its damage behind a new checksum.
   */
  *#readBatchChunks(
    directory: string,
    segment: Pick<SourceSegment, 'baseOffset' | 'endOffset' | 'size'>,
    startPosition: number,
    readBufferBytes: number,
  ) {
    const path = `${directory}/${formatOffsetAsFileNamePrefix(segment.baseOffset)}${LOG_SUFFIX}`;
    const file = this.#files.open(path, 'read');
    let endPosition = startPosition;
    let nextOffset = segment.baseOffset;
    const createError = (reason: string): CorruptBatch =>
      new CorruptBatch(path, endPosition, `${reason} (at or after offset ${nextOffset})`);

    try {
      for (const chunk of scanBatchChunksSync(file, startPosition, segment.size, readBufferBytes)) {
        for (const batch of chunk.batches) {
          const damage = findBatchDamage(batch, nextOffset, segment.endOffset);
          if (damage !== undefined) throw createError(damage);

          nextOffset = batch.lastOffset + 1;
          endPosition += batch.sizeInBytes;
        }

        yield { batches: chunk.batches, chunkBytes: endPosition - chunk.position };
      }
    } finally {
      file.close();
    }

    // If the compaction continued, the new segment would silently lack everything after the damage.
    if (endPosition < segment.size) throw createError(TORN_REASON);
  }

  /**
   * The first step of a compaction: maps each key of the dirty part to its latest offset, until the
   * map is full.
   */
  async buildOffsetMap(job: OffsetMapJob): Promise<OffsetMapResult> {
    const keyCount = Math.min(job.maxKeys, job.endOffset - job.firstDirtyOffset);
    const requiredSlots = keyCount > 0 ? Math.ceil(keyCount / job.loadFactor) : 0;
    const offsetMap = new OffsetMap(requiredSlots + 2);
    const transactions = new CompactedTransactions();
    transactions.addAbortedTransactions(job.abortedTransactions);

    this.#offsetMap = offsetMap;
    // The second step, `clean`, reads the log again from its start, so it needs its own tracker of
    // transactions.
    this.#transactions = new CompactedTransactions();

    let bytesRead = 0;
    segments: for (const segment of job.segments) {
      const chunks = this.#readBatchChunks(
        job.directory,
        segment,
        segment.position,
        job.readBufferBytes,
      );
      for (const { batches, chunkBytes } of chunks) {
        for (const batch of batches) {
          if (!addBatchToOffsetMap(batch, offsetMap, transactions, job)) break segments;
        }
        bytesRead += chunkBytes;
        await this.#throttle(chunkBytes);
      }

      // The last offsets of a segment may have no records. Count them as mapped, so that the
      // cleaner offset advances to the next segment.
      offsetMap.latestOffset = segment.endOffset - 1;
    }

    return { latestOffset: offsetMap.latestOffset, bytesRead };
  }

  /** Writes the remaining records of the segments into one `.cleaned` segment. */
  async clean(job: CompactionJob): Promise<CompactionJobResult> {
    const files = this.#files;
    const handles = new FileHandleCache(files);
    const baseOffset = job.segments[0]?.baseOffset ?? 0;
    const segmentContext = {
      files,
      handles,
      directory: job.directory,
      clock: { now: () => job.nowMs },
    };
    const cleanedSegment = new Segment(segmentContext, baseOffset, 0, CLEANED_SUFFIX);
    const counts = { bytesRead: 0, recordsRead: 0, recordsKept: 0, keyless: 0 };

    try {
      // An interrupted compaction may have left files with these names.
      for (const path of cleanedSegment.listFilePaths()) files.remove(path);
      cleanedSegment.indexes.reset();
      this.#transactions.onAbortedTransactionRetained = (transaction) =>
        cleanedSegment.indexes.addAbortedTransaction(transaction);
      handles.create(cleanedSegment.path);

      const producers = new Map(
        job.producers.map(([producerId, ...lastRecord]) => [producerId, lastRecord]),
      );
      for (const segment of job.segments) {
        await this.#cleanInto(cleanedSegment, segment, { job, producers, counts });
      }

      cleanedSegment.indexes.finalizeAndUnload();
      await cleanedSegment.sync({ withIndexes: true });
      // Keep the old modification time. Records without timestamps expire by that time, so a
      // compaction must not make them younger.
      files.setModified(cleanedSegment.path, job.modifiedMs);
    } catch (error) {
      handles.close();
      for (const path of cleanedSegment.listFilePaths()) files.remove(path);
      throw error;
    }

    handles.close();
    return { baseOffset, size: cleanedSegment.size, ...counts };
  }

  async #cleanInto(
    cleanedSegment: Segment,
    segment: SourceSegment,
    context: CleaningContext,
  ): Promise<void> {
    const { job, counts } = context;
    this.#transactions.addAbortedTransactions(segment.abortedTransactions);

    const chunks = this.#readBatchChunks(job.directory, segment, 0, job.readBufferBytes);
    for (const { batches, chunkBytes } of chunks) {
      const retainedBatches: Buffer[] = [];
      for (const batch of batches) {
        const filteredBatch = this.#cleanBatch(batch, segment, context);
        if (filteredBatch !== undefined) retainedBatches.push(filteredBatch);
      }

      const outputBytes = Buffer.concat(retainedBatches);
      if (outputBytes.length > 0) {
        const position = cleanedSegment.size;
        cleanedSegment.indexAppendedBatches(outputBytes, job.indexIntervalBytes);
        cleanedSegment.handles.getFile(cleanedSegment.path).write([outputBytes], position);
      }

      counts.bytesRead += chunkBytes;
      await this.#throttle(chunkBytes + outputBytes.length);
    }
  }

  /** Returns what remains of the batch, or undefined if nothing does. */
  #cleanBatch(
    batch: RecordBatch,
    segment: SourceSegment,
    { job, producers, counts }: CleaningContext,
  ): Buffer | undefined {
    const isControl = batch.isControl;
    const deleteHorizonMs = batch.deleteHorizonMs;

    // Aborted records can be removed at once. A marker stays until its transaction has no batches
    // left, and then until its delete horizon: a consumer that has read those batches still needs
    // it to see where the transaction ends.
    const isDiscardable = isControl
      ? this.#transactions.onControlBatchRead(batch)
      : this.#transactions.onBatchRead(batch);
    const isPastDeleteHorizon = deleteHorizonMs !== undefined && deleteHorizonMs <= job.nowMs;
    const shouldDiscard = isDiscardable && (!isControl || isPastDeleteHorizon);

    // Two batches keep their header even without records. Without a producer's last batch, a
    // replica that rebuilds its state from the log would lose the producer's sequence and epoch.
    // Without the batch before the high watermark, a consumer could not advance to the end of the
    // log.
    const shouldKeepHeader =
      isLastBatchOfProducer(batch, producers) || batch.lastOffset + 1 === job.highWatermark;
    const emptyBatchRetention = shouldKeepHeader ? 'kept' : 'dropped';
    if (shouldDiscard && !shouldKeepHeader) return undefined;

    // A tombstone stays until its delete horizon. Otherwise a consumer that has read an older value
    // might never learn that the key was deleted.
    const shouldRetainTombstones =
      batch.magic < 2
        ? segment.retainsLegacyTombstones
        : deleteHorizonMs === undefined || job.nowMs < deleteHorizonMs;
    const newDeleteHorizonMs = job.nowMs + job.deleteRetentionMs;
    const offsetMap = this.#offsetMap;

    return filterBatch(batch, {
      emptyBatchRetention,
      needsDeleteHorizon: isControl && isDiscardable,
      deleteHorizonMs: Number.isSafeInteger(newDeleteHorizonMs) ? newDeleteHorizonMs : undefined,
      maxRecordBytes: job.maxRecordBytes,
      shouldRetainRecord: (offset, bytes, keyStart, keyEnd, hasValue) => {
        counts.recordsRead++;
        if (shouldDiscard) return false;

        // Markers are exempt, because their key is only their type, so they do not replace each
        // other. Records after the mapped offsets are exempt, too: the older values of their keys
        // are not removed yet, and would be current again if such a tombstone were removed.
        if (!isControl && offset <= offsetMap.latestOffset) {
          // Remove records without a key. Nothing could ever replace them, so they would stay
          // forever.
          const hasNullKey = keyEnd < keyStart;
          if (hasNullKey) {
            counts.keyless++;
            return false;
          }

          const isSuperseded = offset < offsetMap.get(bytes, keyStart, keyEnd);
          if (isSuperseded) return false;

          const isExpiredTombstone = !hasValue && !shouldRetainTombstones;
          if (isExpiredTombstone) return false;
        }

        counts.recordsKept++;
        return true;
      },
    });
  }
}

/**
 * Whether this is its producer's last data batch. For a producer of which only markers are known:
 * whether it is a marker with the producer's current epoch.
 */
function isLastBatchOfProducer(batch: RecordBatch, producers: LastRecordByProducerId): boolean {
  const lastRecord = batch.producerId < 0 ? undefined : producers.get(batch.producerId);
  if (lastRecord === undefined) return false;

  const [lastDataOffset, producerEpoch] = lastRecord;
  return lastDataOffset >= 0
    ? batch.lastOffset === lastDataOffset
    : batch.isControl && batch.producerEpoch === producerEpoch;
}

/** Returns false if the map is full. */
function addBatchToOffsetMap(
  batch: RecordBatch,
  offsetMap: OffsetMap,
  transactions: CompactedTransactions,
  job: OffsetMapJob,
): boolean {
  if (batch.isControl) {
    transactions.onControlBatchRead(batch);
  } else {
    // Leave aborted records out of the map. They would cause the last committed value of their key
    // to be removed.
    const isAborted = transactions.onBatchRead(batch);
    if (!isAborted && !addRecordsToOffsetMap(batch, offsetMap, job)) return false;
  }

  if (batch.lastOffset >= job.firstDirtyOffset) offsetMap.latestOffset = batch.lastOffset;
  return true;
}

/** Returns false if the map is full. */
function addRecordsToOffsetMap(
  batch: RecordBatch,
  offsetMap: OffsetMap,
  { firstDirtyOffset, maxKeys, maxRecordBytes }: OffsetMapJob,
): boolean {
  if (batch.magic < 2) {
    for (const { offset, key } of decodeBatchRecords(batch, MAX_DECOMPRESSED_BATCH_BYTES)) {
      if (key === null || offset < firstDirtyOffset) continue;
      if (offsetMap.size >= maxKeys) return false;
      offsetMap.put(key, 0, key.length, offset);
    }
    return true;
  }

  const { count, baseOffset } = batch;
  if (count === 0) return true;

  const recordBytes = decompressRecordSection(batch, MAX_DECOMPRESSED_BATCH_BYTES);
  const cursor = new RecordCursor();
  cursor.open(recordBytes, 0, recordBytes.length, 'enforceDeclaredSize', maxRecordBytes);

  for (let i = 0; i < count; i++) {
    cursor.next();
    const offset = baseOffset + cursor.offsetDelta;
    if (cursor.keyLength < 0 || offset < firstDirtyOffset) continue;
    if (offsetMap.size >= maxKeys) return false;
    offsetMap.put(recordBytes, cursor.keyPosition, cursor.keyPosition + cursor.keyLength, offset);
  }
  return true;
}
