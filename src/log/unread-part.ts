/**
 * Answers a large read with a file range instead of the records, so that the operating system can send it from its page cache.
 * Finds the range with the index and a few batch headers.
 *
 * Invariants: the range ends with a complete batch, or cuts the last one if the reader allows it. Its batches were already
 * validated by an earlier write or read; otherwise the file has to be scanned (range-scan.ts).
 */
import { BATCH_OVERHEAD, baseOffsetAt, batchSizeAt } from './batch-header.ts';
import type { Segment } from './segment.ts';
import type { Place, Wanted } from './segment-read.ts';

export interface UnreadPart {
  readonly segment: Segment;
  readonly position: number;
  readonly sizeInBytes: number;
  /** End of the last complete batch. */
  readonly endPosition: number;
  readonly baseOffset: number;
  /** Base offset of the batch after the last complete batch. */
  readonly nextOffset: number;
}

/**
 * Returns the range of the written batches from `position`, which must be a batch boundary. The range has at most `maxBytes`, or
 * exactly `maxBytes` if `cutsLast` is set. Undefined if the records have to be read, because they may be corrupt, the first batch
 * is larger than `maxBytes`, or the headers are not in the page cache. `endOffset` is one past the last written offset of the
 * segment. `isWarm`: the needed headers have just been read into the page cache.
 */
export function unreadPart(
  { segment, position, available, cutsLast }: Wanted,
  maxBytes: number,
  endOffset: number,
  isWarm: boolean,
): UnreadPart | undefined {
  const size = position + available;
  const limit = position + maxBytes;
  if (!segment.isChecked(limit)) return undefined;
  const file = segment.handles.file(segment.path);
  if (!isWarm && !file.isInMemory(position, withNextHeader(maxBytes, available))) return undefined;
  const header = Buffer.allocUnsafe(BATCH_OVERHEAD);
  file.read(header, position);
  const baseOffset = baseOffsetAt(header, 0);
  if (batchSizeAt(header, 0) > maxBytes) return undefined;
  const end = limit === size ? size : segment.endOfWholeBefore(limit, position);
  if (end < size) file.read(header, end);
  return {
    segment,
    position,
    sizeInBytes: (cutsLast ? limit : end) - position,
    endPosition: end,
    baseOffset,
    nextOffset: end < size ? baseOffsetAt(header, 0) : endOffset,
  };
}

/** The header of the last batch may begin within `size` bytes and end after them. */
export const withNextHeader = (size: number, available: number): number => Math.min(size + BATCH_OVERHEAD, available);

/** Bytes after the last index entry before the limit. They usually include all headers up to the limit. */
const WARMED_BYTES = 16 * 1024;

/** Reads the headers that `unreadPart` needs into the page cache, where the system cannot load the whole range. */
export async function warm({ segment, position }: Place, maxBytes: number): Promise<void> {
  const { path, handles, indexes } = segment;
  const limit = position + maxBytes;
  await handles.borrow(path, async (file) => {
    const bytes = Buffer.allocUnsafe(WARMED_BYTES);
    await file.readLater(bytes.subarray(0, BATCH_OVERHEAD), position);
    await file.readLater(bytes, Math.max(position, indexes.positionBefore(limit)));
  });
}
