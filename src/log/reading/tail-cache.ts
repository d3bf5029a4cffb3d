/**
 * Caches the newest batches of all logs for readers at the log end, with one memory budget per
 * broker.
 *
 * Invariants: a tail has all batches from its first offset to the end of its log. Bytes returned to
 * a reader do not change until the reader releases them: blocks are append-only, and their memory
 * is reused only when it has no users. If the cache exceeds its budget, it drops the oldest blocks
 * of all logs. Batches are copied into shared blocks, which frees the request's memory and gives
 * readers few chunks. Large batches are not cached: reading them again from the page cache costs no
 * more than the copy.
 */
import { internalSizes } from '../../config/internal-sizes.ts';
import {
  retainOrCopyBuffer,
  releaseBuffer,
  retainBuffer,
  allocatePooledBuffer,
} from '../../wire/recycled-memory.ts';
import {
  readBatchSize,
  findEndOfCompleteBatches,
  readLastOffset,
  findPositionOfOffset,
} from '../segments/batch-header.ts';

const INITIAL_BLOCK_BYTES = 1024;
const MAX_BLOCK_BYTES = 128 * 1024;
/** Blocks of this size or more use recycled memory. */
const MIN_POOLED_BLOCK_BYTES = 8 * 1024;
/**
 * A block gets a `sparseIndex` entry about every this many bytes, which keeps the search for a
 * batch short.
 */
const INDEX_INTERVAL_BYTES = 1024;

interface CacheBlock {
  readonly tailCache: LogTailCache;
  readonly bytes: Buffer;
  /**
   * Ascending entries for some of the block's batches. All offsets before `position` are less than
   * `offset`.
   */
  readonly sparseIndex: { readonly offset: number; readonly position: number }[];
  usedBytes: number;
  readonly firstOffset: number;
  endOffset: number;
}

export interface BatchReadResult {
  readonly chunks: readonly Buffer[];
  readonly sizeInBytes: number;
  /** One past the last offset of the complete batches; the requested offset if there are none. */
  readonly nextOffset: number;
}

/**
 * The memory budget that the tail caches of all logs share. It knows the age of their blocks, and
 * evicts the oldest.
 */
export class TailCacheMemory {
  readonly budgetBytes: number;
  usedBytes = 0;
  /** The oldest blocks come first. */
  readonly #blocks = new Set<CacheBlock>();

  constructor(budgetBytes: number = internalSizes.tailCacheBytes) {
    this.budgetBytes = budgetBytes;
  }

  /** Counts a new block, and evicts the oldest blocks of any log while the budget is exceeded. */
  add(block: CacheBlock): void {
    this.#blocks.add(block);
    this.usedBytes += block.bytes.length;
    if (this.usedBytes <= this.budgetBytes) return;

    for (const oldestBlock of this.#blocks) {
      oldestBlock.tailCache.evictOldestBlock();
      if (this.usedBytes <= this.budgetBytes) return;
    }
  }

  /** Stops counting a block, and releases its memory. */
  remove(block: CacheBlock): void {
    this.#blocks.delete(block);
    this.usedBytes -= block.bytes.length;
    releaseBuffer(block.bytes);
  }
}

export class LogTailCache {
  #memory: TailCacheMemory;
  #blocks: CacheBlock[] = [];
  #nextBlockBytes = INITIAL_BLOCK_BYTES;

  constructor(memory: TailCacheMemory) {
    this.#memory = memory;
  }

  switchMemory(memory: TailCacheMemory): void {
    this.clear();
    this.#memory = memory;
  }

  get firstOffset(): number | undefined {
    return this.#blocks[0]?.firstOffset;
  }

  /**
   * Caches the batches just appended to the log. Returns bytes that do not change until the caller
   * releases them.
   */
  append(records: Buffer, firstOffset: number, endOffset: number): Buffer {
    if (records.length >= internalSizes.tailCacheBypassBytes || this.#memory.budgetBytes === 0) {
      // These records are not cached. Drop the older blocks, too, or a reader of the cache would
      // skip these records.
      this.#evictAllBlocks();
      retainBuffer(records);
      return records;
    }

    let block = this.#blocks[this.#blocks.length - 1];
    if (block === undefined || block.bytes.length - block.usedBytes < records.length) {
      const size = Math.max(this.#nextBlockBytes, records.length);
      const bytes =
        size < MIN_POOLED_BLOCK_BYTES ? Buffer.allocUnsafeSlow(size) : allocatePooledBuffer(size);
      this.#nextBlockBytes = Math.min(MAX_BLOCK_BYTES, this.#nextBlockBytes * 2);

      block = { tailCache: this, bytes, sparseIndex: [], usedBytes: 0, firstOffset, endOffset };
      retainBuffer(bytes);
      this.#blocks.push(block);
      // If the budget is small, this may drop the new block immediately.
      this.#memory.add(block);
    } else {
      retainBuffer(block.bytes);
    }

    const position = block.usedBytes;
    records.copy(block.bytes, position);
    const lastIndexedPosition = block.sparseIndex.at(-1)?.position ?? 0;
    if (position - lastIndexedPosition >= INDEX_INTERVAL_BYTES) {
      block.sparseIndex.push({ offset: firstOffset, position });
    }

    block.usedBytes += records.length;
    block.endOffset = endOffset;
    return block.bytes.subarray(position, block.usedBytes);
  }

  evictOldestBlock(): void {
    const block = this.#blocks.shift();
    if (block !== undefined) this.#memory.remove(block);
    if (this.#blocks.length === 0) this.#nextBlockBytes = INITIAL_BLOCK_BYTES;
  }

  evictBelow(offset: number): void {
    while ((this.#blocks[0]?.firstOffset ?? offset) < offset) this.evictOldestBlock();
  }

  clear(): void {
    this.#evictAllBlocks();
    this.#nextBlockBytes = INITIAL_BLOCK_BYTES;
  }

  #evictAllBlocks(): void {
    for (const block of this.#blocks) this.#memory.remove(block);
    this.#blocks = [];
  }

  /**
   * Reads complete batches, starting with the one that contains `offset` or the next one, up to
   * `upperBoundOffset` and `maxBytes`. If `minOneBatch` is set, the first batch may be larger than
   * `maxBytes`. If `allowsPartialLastBatch` is set, the last batch is cut at `maxBytes`. The
   * returned buffers are reused after the caller releases them. Undefined if the cache begins above
   * `offset`.
   */
  read(
    offset: number,
    maxBytes: number,
    minOneBatch: boolean,
    upperBoundOffset: number,
    allowsPartialLastBatch = false,
  ): BatchReadResult | undefined {
    const firstCachedOffset = this.firstOffset;
    if (firstCachedOffset === undefined || offset < firstCachedOffset) return undefined;

    let index = this.#blocks.length - 1;
    while (index > 0 && (this.#blocks[index]?.firstOffset ?? 0) > offset) index--;

    const chunks: Buffer[] = [];
    let totalBytes = 0;
    let nextOffset = offset;
    let limitBytes = maxBytes;
    for (; ; index++) {
      const block = this.#blocks[index];
      if (block === undefined) break;

      const startPosition = chunks.length > 0 ? 0 : findPositionInBlock(block, offset);
      if (startPosition === block.usedBytes) continue;

      const upperBoundPosition =
        block.endOffset <= upperBoundOffset
          ? block.usedBytes
          : findPositionInBlock(block, upperBoundOffset);
      if (upperBoundPosition <= startPosition) break;

      if (chunks.length === 0) {
        const firstBatchSize = readBatchSize(block.bytes, startPosition);
        if (firstBatchSize > limitBytes && !minOneBatch) break;
        limitBytes = Math.max(limitBytes, firstBatchSize);
      }

      const remainingBytes = limitBytes - totalBytes;
      const exceedsLimit = upperBoundPosition - startPosition > remainingBytes;
      const completeBatchesEnd = exceedsLimit
        ? findEndOfCompleteBatches(block.bytes, startPosition, startPosition + remainingBytes)
        : upperBoundPosition;
      const endPosition =
        exceedsLimit && allowsPartialLastBatch
          ? startPosition + remainingBytes
          : completeBatchesEnd;

      if (endPosition > startPosition) {
        chunks.push(retainOrCopyBuffer(block.bytes.subarray(startPosition, endPosition)));
        totalBytes += endPosition - startPosition;
        if (completeBatchesEnd > startPosition) {
          nextOffset =
            completeBatchesEnd === block.usedBytes
              ? block.endOffset
              : findNextOffset(block.bytes, startPosition, completeBatchesEnd);
        }
      }

      if (endPosition < block.usedBytes) break;
    }

    return { chunks, sizeInBytes: totalBytes, nextOffset };
  }
}

/**
 * Returns the position of the first batch in the block that ends at or after `offset`. Searches the
 * index from its end, since most readers want the newest batches.
 */
function findPositionInBlock(
  { bytes, sparseIndex, usedBytes }: CacheBlock,
  offset: number,
): number {
  let index = sparseIndex.length - 1;
  while (index >= 0 && (sparseIndex[index]?.offset ?? 0) > offset) index--;

  const scanStartPosition = sparseIndex[index]?.position ?? 0;
  return findPositionOfOffset(bytes, scanStartPosition, usedBytes, offset);
}

/** One past the last offset of the complete batches in [startPosition, endPosition). */
export function findNextOffset(bytes: Buffer, startPosition: number, endPosition: number): number {
  let position = startPosition;
  let nextOffset = -1;
  while (position < endPosition) {
    nextOffset = readLastOffset(bytes, position) + 1;
    position += readBatchSize(bytes, position);
  }
  return nextOffset;
}
