/**
 * Finds batches in a segment file by their headers. A torn batch counts as the end of the file; an invalid length is corruption.
 * Source: Apache Kafka's FileRecords and FileLogInputStream.
 */
import type { OpenFile } from '../world/files.ts';
import { BATCH_OVERHEAD, baseOffsetAt, batchSizeAt, lastOffsetAt, magicAt, SHORTEST_BATCH } from './batch-header.ts';
import { CorruptBatch } from './corrupt-batch.ts';
import type { OffsetEntry } from './offset-index.ts';

export const SEARCH_BYTES = 16 * 1024;
const NOTHING = Buffer.alloc(0);

/** Iterates over the headers of the batches in [from, size) of a file. */
class Headers {
  position: number;
  lastOffset = -1;
  readonly #file: OpenFile;
  readonly #size: number;
  readonly #atOnceBytes: number;
  #bytes: Buffer = NOTHING;
  #at = 0;
  #next: number;

  constructor(file: OpenFile, from: number, size: number, atOnceBytes: number) {
    this.#file = file;
    this.#size = size;
    this.#atOnceBytes = atOnceBytes;
    this.position = from;
    this.#next = from;
  }

  get baseOffset(): number {
    return baseOffsetAt(this.#bytes, this.#at);
  }

  /** Moves to the next batch. Returns false if there is none or if it is torn. Throws CorruptBatch if its length is invalid. */
  advance(): boolean {
    const at = this.#at + this.#next - this.position;
    this.position = this.#next;
    if (this.#size - this.position < SHORTEST_BATCH) return false;
    this.#at = at;
    if (this.#bytes.length - at < BATCH_OVERHEAD && !this.#read()) return false;
    const batchSize = batchSizeAt(this.#bytes, this.#at);
    if (batchSize < 0) throw new CorruptBatch(this.#file.path, this.position, 'its length is invalid');
    if (this.position + batchSize > this.#size) return false;
    this.lastOffset = lastOffsetAt(this.#bytes, this.#at);
    this.#next = this.position + batchSize;
    return true;
  }

  #read(): boolean {
    const bytes = Buffer.allocUnsafe(Math.min(this.#atOnceBytes, this.#size - this.position));
    this.#bytes = bytes.subarray(0, this.#file.read(bytes, this.position));
    this.#at = 0;
    return this.#bytes.length >= SHORTEST_BATCH;
  }
}

/**
 * Position of the first batch in [from, size) whose last offset is in [offset, below); `size` if there is none. All offsets of
 * the file are less than `below`. The checksum does not cover base offsets, so a batch with an impossible base offset is skipped.
 * Throws CorruptBatch if `offset` belongs to a skipped batch. (Apache Kafka returns the batch as it is.)
 */
export function findBatch(file: OpenFile, from: number, size: number, offset: number, below: number): number {
  const headers = new Headers(file, from, size, SEARCH_BYTES);
  let previous = -1;
  let misplaced: number | undefined;
  while (headers.advance()) {
    const { lastOffset, position } = headers;
    if (lastOffset >= below || lastOffset < previous) {
      misplaced = position;
      continue;
    }
    previous = lastOffset;
    if (lastOffset < offset) {
      misplaced = undefined;
      continue;
    }
    if (misplaced === undefined || headers.baseOffset <= offset) return position;
    break;
  }
  if (misplaced !== undefined && offset < below)
    throw new CorruptBatch(file.path, misplaced, 'its offsets are out of order with the batches around it');
  return size;
}

/** End position of the complete batches that start at position `from`. Throws CorruptBatch if a length is invalid. */
export function endOfWhole(file: OpenFile, from: number, size: number): number {
  const headers = new Headers(file, from, size, SEARCH_BYTES);
  while (headers.advance());
  return headers.position;
}

/** Whether the batch at `position` is complete and its last offset is in [offset, below). */
export function isBatchFor(file: OpenFile, position: number, size: number, offset: number, below: number): boolean {
  const headers = new Headers(file, position, size, BATCH_OVERHEAD);
  return headers.advance() && headers.lastOffset >= offset && headers.lastOffset < below;
}

/** End position of the complete batches at the start of `bytes` whose offsets rise and stay below `bound`. */
export function endOfRisingBatches(bytes: Buffer, bound: number): number {
  let position = 0;
  let previous = -1;
  while (bytes.length - position >= SHORTEST_BATCH) {
    const batchSize = batchSizeAt(bytes, position);
    if (batchSize < 0 || position + batchSize > bytes.length) break;
    const lastOffset = lastOffsetAt(bytes, position);
    if (lastOffset <= previous || lastOffset >= bound) break;
    previous = lastOffset;
    position += batchSize;
  }
  return position;
}

/** Throws CorruptBatch unless the file ends at `position` or with a torn batch that starts at `position`. */
export function mustBeCutOff(file: OpenFile, position: number, size: number): void {
  if (size - position < SHORTEST_BATCH) return;
  const header = Buffer.alloc(SHORTEST_BATCH);
  if (file.read(header, position) < SHORTEST_BATCH) return;
  const batchSize = batchSizeAt(header, 0);
  if (batchSize < 0 || position + batchSize <= size) throw new CorruptBatch(file.path, position, 'these bytes are not a batch');
}

export interface FileEnd {
  readonly nextOffset: number;
  /** End position of the last batch; less than the file size if other bytes follow. */
  readonly position: number;
}

/**
 * Finds the end of the batches in [position, size) of a segment file. The scan stops at a torn batch or an invalid length. The
 * checksum does not cover base offsets, so the scan ignores batches with impossible offsets: those outside the range of a segment
 * at `baseOffset`, and those lower than the previous batch. If a lower batch fits into the gap before the previous batch, the
 * previous batch is ignored instead. (Apache Kafka uses the last batch as it is.)
 */
export function endOfFile(file: OpenFile, position: number, size: number, baseOffset: number): FileEnd {
  const header = Buffer.alloc(BATCH_OVERHEAD);
  let end = { nextOffset: baseOffset, position: 0 };
  /** First offset of the gap before the last counted batch; undefined if there is no gap. */
  let beforeGap: number | undefined;
  for (let at = position; size - at >= SHORTEST_BATCH; ) {
    const batchSize = file.read(header, at) < SHORTEST_BATCH ? -1 : batchSizeAt(header, 0);
    if (batchSize < 0 || at + batchSize > size) break;
    at += batchSize;
    const lastOffset = lastOffsetAt(header, 0);
    if (!holdsOffset(baseOffset, lastOffset)) continue;
    const rises = lastOffset >= end.nextOffset;
    if (!rises && (beforeGap === undefined || lastOffset < beforeGap)) continue;
    const knowsWhatIsBefore = end.position > 0 || position === 0;
    if (rises) beforeGap = knowsWhatIsBefore && baseOffsetAt(header, 0) > end.nextOffset ? end.nextOffset : undefined;
    end = { nextOffset: lastOffset + 1, position: at };
  }
  return end;
}

const MAX_RELATIVE_OFFSET = 0x7fff_ffff;

export const holdsOffset = (baseOffset: number, offset: number): boolean =>
  offset >= baseOffset && offset - baseOffset <= MAX_RELATIVE_OFFSET;

/** Whether the index entry leads to its batch. A damaged index may slow reads down, but must not hide records. */
export function leadsToBatch(file: OpenFile, { offset, position }: OffsetEntry, baseOffset: number, size: number): boolean {
  if (position === 0) return true;
  const header = Buffer.alloc(BATCH_OVERHEAD);
  if (position < 0 || file.read(header, position) < SHORTEST_BATCH) return false;
  const batchSize = batchSizeAt(header, 0);
  if (batchSize < 0 || position + batchSize > size || magicAt(header, 0) < 0 || magicAt(header, 0) > 2) return false;
  return baseOffsetAt(header, 0) >= baseOffset && baseOffsetAt(header, 0) <= offset;
}
