/**
 * Index entries of a fixed size. A file may have zeros after its entries: Apache Kafka preallocates
 * the index of an active segment with zeros, and they remain if the broker is killed.
 */
import { findFloorIndex } from '../../basics/binary-search.ts';
import type { Files, OpenFile } from '../../world/files.ts';
import { withFile } from '../files/opened-file.ts';

const EMPTY_BUFFER = Buffer.alloc(0);

export class IndexEntries {
  readonly entrySize: number;
  buffer: Buffer;
  count: number;

  constructor(entrySize: number, buffer: Buffer = EMPTY_BUFFER, count = 0) {
    this.entrySize = entrySize;
    this.buffer = buffer;
    this.count = count;
  }

  /** Makes room for one more entry and returns its position in `buffer`. */
  allocateEntry(): number {
    const position = this.count * this.entrySize;
    if (position + this.entrySize > this.buffer.length) {
      const grownBuffer = Buffer.alloc(Math.max(this.entrySize * 16, this.buffer.length * 2));
      this.buffer.copy(grownBuffer, 0, 0, position);
      this.buffer = grownBuffer;
    }

    this.count++;
    return position;
  }

  truncate(count: number): void {
    this.count = Math.min(this.count, count);
  }

  toBuffer(): Buffer {
    return this.buffer.subarray(0, this.count * this.entrySize);
  }
}

/**
 * The entries of a file without trailing zeros; undefined if there is no file or if its size is not
 * a multiple of the entry size.
 */
export function readIndexEntries(
  files: Files,
  path: string,
  entrySize: number,
): IndexEntries | undefined {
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

/**
 * Returns the number of entries before the trailing zeros. Only the first entry can be all zeros,
 * since the keys (offsets or timestamps) rise.
 */
function countEntries(file: OpenFile, size: number, entrySize: number): number {
  const entry = Buffer.allocUnsafe(entrySize);
  const zeros = Buffer.alloc(entrySize);

  const isZeroEntry = (index: number): boolean => {
    file.read(entry, index * entrySize);
    return entry.equals(zeros);
  };

  const slotCount = Math.floor(size / entrySize);
  if (slotCount === 0 || !isZeroEntry(slotCount - 1)) return slotCount;

  // The zeros are all after the last entry, so a binary search finds where they begin.
  return findFloorIndex(slotCount - 1, (index) => Number(isZeroEntry(index)), 0) + 1;
}

/** When this many entries are left, a search reads all of them at once. */
const BLOCK_ENTRIES = 512;

/**
 * The entries of a file around `targetKey`: the last one whose key is at most `targetKey`, and the
 * next one, if they exist. Reads a few small blocks instead of the whole file: indexes of inactive
 * segments are not kept in memory.
 */
export function readIndexEntriesAround(
  file: OpenFile,
  entrySize: number,
  readKey: (bytes: Buffer, position: number) => number,
  targetKey: number,
): IndexEntries {
  const count = countEntries(file, file.size(), entrySize);

  let low = 0;
  let high = count;
  const middleEntry = Buffer.allocUnsafe(entrySize);
  while (high - low > BLOCK_ENTRIES) {
    const middle = (low + high) >>> 1;
    file.read(middleEntry, middle * entrySize);
    if (readKey(middleEntry, 0) <= targetKey) low = middle;
    else high = middle;
  }

  const blockEntryCount = Math.min(count, high + 1) - low;
  const block = Buffer.allocUnsafe(blockEntryCount * entrySize);
  file.read(block, low * entrySize);
  return new IndexEntries(entrySize, block, blockEntryCount);
}
