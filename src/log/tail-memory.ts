/**
 * Caches the newest batches of all logs for readers at the log end, with one memory budget per broker.
 *
 * Invariants: a tail has all batches from its first offset to the end of its log. Bytes returned to a reader do not change until
 * the reader releases them: blocks are append-only, and their memory is reused only when it has no users. If the cache exceeds
 * its budget, it drops the oldest blocks of all logs. Batches are copied into shared blocks, which frees the request's memory and
 * gives readers few chunks. Large batches are not cached: reading them again from the page cache costs no more than the copy.
 */
import { lend, release, retain, takeMemory } from '../wire/recycled-memory.ts';
import { batchSizeAt, endOfWholeBatches, lastOffsetAt, positionOfOffset } from './batch-header.ts';

const DEFAULT_BUDGET_BYTES = 16 * 1024 * 1024;
/** Record sets of this size or more are not cached. */
const HELD_BELOW_BYTES = 64 * 1024;
const FIRST_BLOCK_BYTES = 1024;
const LARGEST_BLOCK_BYTES = 128 * 1024;
/** Blocks of this size or more use recycled memory. */
const RECYCLED_FROM_BYTES = 8 * 1024;
/** A search in a block reads the headers of at most this many bytes, or of one record set if that is larger. */
const MARK_EVERY_BYTES = 1024;

interface Block {
  readonly tail: LogTail;
  readonly bytes: Buffer;
  /** In ascending order. All offsets before `position` are less than `offset`. */
  readonly marks: { readonly offset: number; readonly position: number }[];
  used: number;
  readonly firstOffset: number;
  endOffset: number;
}

export interface TailRead {
  readonly chunks: readonly Buffer[];
  readonly sizeInBytes: number;
  /** One past the last offset of the complete batches; the requested offset if there are none. */
  readonly nextOffset: number;
}

/** The memory budget, and the order of the blocks by age. */
export class TailMemory {
  readonly budgetBytes: number;
  usedBytes = 0;
  /** The oldest blocks come first. */
  private readonly blocks = new Set<Block>();

  constructor(budgetBytes: number = DEFAULT_BUDGET_BYTES) {
    this.budgetBytes = budgetBytes;
  }

  /** Called only by LogTail. */
  add(block: Block): void {
    this.blocks.add(block);
    this.usedBytes += block.bytes.length;
    if (this.usedBytes <= this.budgetBytes) return;
    for (const oldest of this.blocks) {
      oldest.tail.dropFirst();
      if (this.usedBytes <= this.budgetBytes) return;
    }
  }

  /** Called only by LogTail. */
  remove(block: Block): void {
    this.blocks.delete(block);
    this.usedBytes -= block.bytes.length;
    release(block.bytes);
  }
}

export class LogTail {
  private memory: TailMemory;
  private blocks: Block[] = [];
  private nextBlockBytes = FIRST_BLOCK_BYTES;

  constructor(memory: TailMemory) {
    this.memory = memory;
  }

  moveTo(memory: TailMemory): void {
    this.clear();
    this.memory = memory;
  }

  get firstOffset(): number | undefined {
    return this.blocks[0]?.firstOffset;
  }

  /** Caches the batches just appended to the log. Returns bytes that do not change until the caller releases them. */
  append(records: Buffer, firstOffset: number, endOffset: number): Buffer {
    if (records.length >= HELD_BELOW_BYTES || this.memory.budgetBytes === 0) {
      this.drop();
      retain(records);
      return records;
    }
    let block = this.blocks[this.blocks.length - 1];
    if (block === undefined || block.bytes.length - block.used < records.length) {
      const size = Math.max(this.nextBlockBytes, records.length);
      const bytes = size < RECYCLED_FROM_BYTES ? Buffer.allocUnsafeSlow(size) : takeMemory(size);
      this.nextBlockBytes = Math.min(LARGEST_BLOCK_BYTES, this.nextBlockBytes * 2);
      block = { tail: this, bytes, marks: [], used: 0, firstOffset, endOffset };
      retain(bytes);
      this.blocks.push(block);
      // If the budget is small, this may drop the new block immediately.
      this.memory.add(block);
    } else {
      retain(block.bytes);
    }
    const at = block.used;
    records.copy(block.bytes, at);
    if (at - (block.marks.at(-1)?.position ?? 0) >= MARK_EVERY_BYTES) block.marks.push({ offset: firstOffset, position: at });
    block.used += records.length;
    block.endOffset = endOffset;
    return block.bytes.subarray(at, block.used);
  }

  dropFirst(): void {
    const block = this.blocks.shift();
    if (block !== undefined) this.memory.remove(block);
    if (this.blocks.length === 0) this.nextBlockBytes = FIRST_BLOCK_BYTES;
  }

  dropBelow(offset: number): void {
    while ((this.blocks[0]?.firstOffset ?? offset) < offset) this.dropFirst();
  }

  clear(): void {
    this.drop();
    this.nextBlockBytes = FIRST_BLOCK_BYTES;
  }

  private drop(): void {
    for (const block of this.blocks) this.memory.remove(block);
    this.blocks = [];
  }

  /**
   * Reads complete batches, starting with the one that contains `offset` or the next one, up to `bound` and `maxBytes`. If
   * `minOneBatch` is set, the first batch may be larger than `maxBytes`. If `cutsLast` is set, the last batch is cut at
   * `maxBytes`. The returned memory is lent. Undefined if the cache begins above `offset`.
   */
  read(offset: number, maxBytes: number, minOneBatch: boolean, bound: number, cutsLast = false): TailRead | undefined {
    const begin = this.firstOffset;
    if (begin === undefined || offset < begin) return undefined;
    let index = this.blocks.length - 1;
    while (index > 0 && (this.blocks[index]?.firstOffset ?? 0) > offset) index--;
    const chunks: Buffer[] = [];
    let total = 0;
    let nextOffset = offset;
    let limit = maxBytes;
    for (let block = this.blocks[index]; block !== undefined; block = this.blocks[++index]) {
      const from = chunks.length > 0 ? 0 : positionIn(block, offset);
      if (from === block.used) continue;
      const boundary = block.endOffset <= bound ? block.used : positionIn(block, bound);
      if (boundary <= from) break;
      if (chunks.length === 0) {
        const firstSize = batchSizeAt(block.bytes, from);
        if (firstSize > limit && !minOneBatch) break;
        limit = Math.max(limit, firstSize);
      }
      const room = limit - total;
      const isCut = boundary - from > room;
      const whole = isCut ? endOfWholeBatches(block.bytes, from, from + room) : boundary;
      const to = isCut && cutsLast ? from + room : whole;
      if (to > from) {
        chunks.push(lend(block.bytes.subarray(from, to)));
        total += to - from;
        if (whole > from) nextOffset = whole === block.used ? block.endOffset : nextOffsetAfter(block.bytes, from, whole);
      }
      if (to < block.used) break;
    }
    return { chunks, sizeInBytes: total, nextOffset };
  }
}

/** Searches the newest batches first, since most readers want these. */
function positionIn({ bytes, marks, used }: Block, offset: number): number {
  let index = marks.length - 1;
  while (index >= 0 && (marks[index]?.offset ?? 0) > offset) index--;
  return positionOfOffset(bytes, marks[index]?.position ?? 0, used, offset);
}

/** One past the last offset of the complete batches in [from, to). */
export function nextOffsetAfter(bytes: Buffer, from: number, to: number): number {
  let position = from;
  let next = -1;
  while (position < to) {
    next = lastOffsetAt(bytes, position) + 1;
    position += batchSizeAt(bytes, position);
  }
  return next;
}
