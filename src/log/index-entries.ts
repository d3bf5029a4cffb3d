/**
 * Index entries of a fixed size. A file may have zeros after its entries: Apache Kafka preallocates the index of an active
 * segment with zeros, and they remain if the broker is killed.
 */
import { lastAtMost } from '../basics/binary-search.ts';
import type { Files, OpenFile } from '../world/files.ts';
import { withFile } from './opened-file.ts';

const NO_BYTES = Buffer.alloc(0);

export class IndexEntries {
  readonly entrySize: number;
  buffer: Buffer;
  count: number;

  constructor(entrySize: number, buffer: Buffer = NO_BYTES, count = 0) {
    this.entrySize = entrySize;
    this.buffer = buffer;
    this.count = count;
  }

  /** Makes room for one more entry and returns its position in `buffer`. */
  add(): number {
    const at = this.count * this.entrySize;
    if (at + this.entrySize > this.buffer.length) {
      const larger = Buffer.alloc(Math.max(this.entrySize * 16, this.buffer.length * 2));
      this.buffer.copy(larger, 0, 0, at);
      this.buffer = larger;
    }
    this.count++;
    return at;
  }

  truncate(count: number): void {
    this.count = Math.min(this.count, count);
  }

  bytes(): Buffer {
    return this.buffer.subarray(0, this.count * this.entrySize);
  }
}

/**
 * The entries of a file without trailing zeros; undefined if there is no file or if its size is not a multiple of the entry size.
 */
export function readEntries(files: Files, path: string, entrySize: number): IndexEntries | undefined {
  const size = files.stat(path)?.size;
  if (size === undefined || size % entrySize !== 0) return undefined;
  if (size === 0) return new IndexEntries(entrySize);
  return withFile(files, path, 'read', (file) => {
    const count = countEntries(file, size, entrySize);
    const bytes = Buffer.allocUnsafe(count * entrySize);
    file.read(bytes, 0);
    return new IndexEntries(entrySize, bytes, count);
  });
}

/** Number of entries before the trailing zeros. Only the first entry can be all zeros, since the first field rises. */
function countEntries(file: OpenFile, size: number, entrySize: number): number {
  const entry = Buffer.allocUnsafe(entrySize);
  const zeros = Buffer.alloc(entrySize);
  const empty = (index: number): boolean => {
    file.read(entry, index * entrySize);
    return entry.equals(zeros);
  };
  const total = Math.floor(size / entrySize);
  if (total === 0 || !empty(total - 1)) return total;
  // The zeros are all after the last entry, so a binary search finds where they begin.
  return lastAtMost(total - 1, (index) => Number(empty(index)), 0) + 1;
}

/** When this many entries are left, a search reads all of them at once. */
const BLOCK_ENTRIES = 512;

/**
 * The entries of a file around `target`: the last one whose key is at most `target`, and the next one, if they exist. Reads a few
 * small blocks instead of the whole file: indexes of inactive segments are not kept in memory.
 */
export function entriesAround(
  file: OpenFile,
  entrySize: number,
  keyAt: (bytes: Buffer, position: number) => number,
  target: number,
): IndexEntries {
  const count = countEntries(file, file.size(), entrySize);
  let low = 0;
  let high = count;
  const probe = Buffer.allocUnsafe(entrySize);
  while (high - low > BLOCK_ENTRIES) {
    const middle = (low + high) >>> 1;
    file.read(probe, middle * entrySize);
    if (keyAt(probe, 0) <= target) low = middle;
    else high = middle;
  }
  const found = Math.min(count, high + 1) - low;
  const block = Buffer.allocUnsafe(found * entrySize);
  file.read(block, low * entrySize);
  return new IndexEntries(entrySize, block, found);
}
