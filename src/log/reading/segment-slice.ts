/**
 * Answers a large read with a file range instead of the records, so that the operating system can
 * send it from its page cache. Finds the range with the index and a few batch headers.
 *
 * Invariants: the range ends with a complete batch, or cuts the last one if the reader allows it.
 * Its batches were already validated by an earlier write or read; otherwise the file has to be
 * scanned (range-scan.ts).
 */
import { BATCH_OVERHEAD, readBaseOffset, readBatchSize } from '../segments/batch-header.ts';
import type { Segment } from '../segments/segment.ts';
import type { SegmentPosition, SegmentReadRequest } from './segment-read.ts';

export interface SegmentSlice {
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
 * Returns the range of the written batches from `position`, which must be a batch boundary. The
 * range has at most `maxBytes`, or exactly `maxBytes` if `allowsPartialLastBatch` is set. Undefined
 * if the records have to be read, because they may be corrupt, the first batch is larger than
 * `maxBytes`, or the headers are not in the page cache. `endOffset` is one past the last written
 * offset of the segment. `areHeadersCached`: the needed headers have just been read into the page
 * cache.
 */
export function findSegmentSlice(
  { segment, position, availableBytes, allowsPartialLastBatch }: SegmentReadRequest,
  maxBytes: number,
  endOffset: number,
  areHeadersCached: boolean,
): SegmentSlice | undefined {
  const segmentSize = position + availableBytes;
  const limitPosition = position + maxBytes;
  if (!segment.isVerifiedUpTo(limitPosition)) return undefined;

  const file = segment.handles.getFile(segment.path);
  const canReadWithoutBlocking =
    areHeadersCached || file.isInMemory(position, addBatchHeaderSize(maxBytes, availableBytes));
  if (!canReadWithoutBlocking) return undefined;

  const header = Buffer.allocUnsafe(BATCH_OVERHEAD);
  file.read(header, position);
  const baseOffset = readBaseOffset(header, 0);
  if (readBatchSize(header, 0) > maxBytes) return undefined;

  const endPosition =
    limitPosition === segmentSize
      ? segmentSize
      : segment.findBatchBoundaryBefore(limitPosition, position);
  if (endPosition < segmentSize) file.read(header, endPosition);

  return {
    segment,
    position,
    sizeInBytes: (allowsPartialLastBatch ? limitPosition : endPosition) - position,
    endPosition,
    baseOffset,
    nextOffset: endPosition < segmentSize ? readBaseOffset(header, 0) : endOffset,
  };
}

/**
 * Extends `size` by one batch header, since the header of the last batch may begin within `size`
 * bytes and end after them.
 */
export const addBatchHeaderSize = (size: number, availableBytes: number): number =>
  Math.min(size + BATCH_OVERHEAD, availableBytes);

/**
 * How many bytes are read from the last indexed position before the end of a range. They usually
 * include all batch headers up to that end.
 */
const HEADER_PREFETCH_BYTES = 16 * 1024;

/**
 * Reads the headers that `findSegmentSlice` needs, so that they are in the page cache. Used on
 * systems that cannot load the whole range into the page cache.
 */
export async function prefetchSliceHeaders(
  { segment, position }: SegmentPosition,
  maxBytes: number,
): Promise<void> {
  const { path, handles, indexes } = segment;
  const limitPosition = position + maxBytes;

  await handles.withFile(path, async (file) => {
    const bytes = Buffer.allocUnsafe(HEADER_PREFETCH_BYTES);
    await file.readLater(bytes.subarray(0, BATCH_OVERHEAD), position);

    const lastIndexedPosition = Math.max(position, indexes.findFloorPosition(limitPosition));
    await file.readLater(bytes, lastIndexedPosition);
  });
}
