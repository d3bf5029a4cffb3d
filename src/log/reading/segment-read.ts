/** Reads batches of one segment file into pooled buffers (wire/recycled-memory.ts). */
import { internalSizes } from '../../config/internal-sizes.ts';
import {
  retainOrCopyBuffer,
  releaseBuffer,
  allocatePooledBuffer,
} from '../../wire/recycled-memory.ts';
import type { OpenFile } from '../../world/files.ts';
import { readBatchSize, MIN_BATCH_BYTES } from '../segments/batch-header.ts';
import { findEndOfAscendingBatches, isBatchInOffsetRange } from '../segments/batch-search.ts';
import type { Segment } from '../segments/segment.ts';
import { findNextOffset, type BatchReadResult } from './tail-cache.ts';

export interface SegmentPosition {
  readonly segment: Segment;
  readonly position: number;
}

export interface SegmentReadRequest extends SegmentPosition {
  readonly offset: number;
  readonly maxBytes: number;
  readonly minOneBatch: boolean;
  readonly allowsPartialLastBatch: boolean;
  /** Reads of at least this size return only the file range. */
  readonly minFileRangeBytes: number;
  readonly upperBoundOffset: number;
  /** Written bytes of the segment from `position` on. */
  readonly availableBytes: number;
}

/**
 * Called after a read with the positions of the complete batches, whose offsets were found to rise,
 * and with the offset after them.
 */
type RangeVerifiedCallback = (
  segment: Segment,
  startPosition: number,
  endPosition: number,
  nextOffset: number,
) => void;

export function computeReadSize({ availableBytes, maxBytes }: SegmentReadRequest): number {
  const limitBytes = Math.max(MIN_BATCH_BYTES, Math.min(maxBytes, internalSizes.maxReadBytes));
  return Math.min(availableBytes, limitBytes);
}

/** Whether `readSegmentSync` would neither copy much nor wait for the disk. */
export function isSmallCachedRead(request: SegmentReadRequest): boolean {
  const { segment, position, minOneBatch, availableBytes } = request;
  const size = computeReadSize(request);

  // A first batch above the limit needs a second read, whose bytes may not be cached.
  const mayReadMore = minOneBatch && size < availableBytes;
  if (size > internalSizes.maxSyncScanBytes || mayReadMore) return false;
  return segment.handles.getFile(segment.path).isInMemory(position, size);
}

export function readSegmentSync(
  request: SegmentReadRequest,
  onRangeVerified: RangeVerifiedCallback,
): BatchReadResult {
  const { segment, position } = request;
  const file = segment.handles.getFile(segment.path);

  let size = computeReadSize(request);
  for (;;) {
    const buffer = allocatePooledBuffer(size);
    const bytesRead = file.read(buffer, position);
    const bytes = buffer.subarray(0, bytesRead);
    const resultOrRequiredSize = sliceBatches(bytes, size, request, file, onRangeVerified);
    releaseBuffer(buffer);

    if (typeof resultOrRequiredSize !== 'number') return resultOrRequiredSize;
    size = resultOrRequiredSize;
  }
}

/**
 * Reads batches without blocking the event loop. Resolves with undefined if the first batch needs a
 * second read of at least `minFileRangeBytes`: the caller then returns a file range.
 */
export function readSegmentAsync(
  request: SegmentReadRequest,
  onRangeVerified: RangeVerifiedCallback,
): Promise<BatchReadResult | undefined> {
  const { segment, position } = request;

  // Keep the file open, because the path may belong to another file by the second read.
  return segment.handles.withFile(segment.path, async (file) => {
    let size = computeReadSize(request);
    for (;;) {
      const buffer = allocatePooledBuffer(size);
      const bytesRead = await file.readLater(buffer, position);
      const bytes = buffer.subarray(0, bytesRead);
      const resultOrRequiredSize = sliceBatches(bytes, size, request, file, onRangeVerified);
      releaseBuffer(buffer);

      if (typeof resultOrRequiredSize !== 'number') return resultOrRequiredSize;
      if (resultOrRequiredSize >= request.minFileRangeBytes) return undefined;
      size = resultOrRequiredSize;
    }
  });
}

/**
 * The batches in `bytes`, the result of a read of `size` bytes; or the number of bytes to read for
 * a larger first batch.
 */
function sliceBatches(
  bytes: Buffer,
  size: number,
  request: SegmentReadRequest,
  file: OpenFile,
  onRangeVerified: RangeVerifiedCallback,
): BatchReadResult | number {
  const { segment, position, offset, maxBytes, minOneBatch, upperBoundOffset, availableBytes } =
    request;
  const emptyRead: BatchReadResult = { chunks: [], sizeInBytes: 0, nextOffset: offset };
  if (bytes.length < MIN_BATCH_BYTES) return emptyRead;

  const firstBatchSize = readBatchSize(bytes, 0);
  if (firstBatchSize < 0 || firstBatchSize > availableBytes) return emptyRead;
  if (firstBatchSize > maxBytes && !minOneBatch) return emptyRead;
  // After a short read the file has ended, so asking for more bytes would loop for ever.
  if (firstBatchSize > bytes.length) return bytes.length < size ? emptyRead : firstBatchSize;

  const completeBytes = findEndOfAscendingBatches(bytes, upperBoundOffset);
  if (completeBytes === 0) return emptyRead;
  const nextOffset = findNextOffset(bytes, 0, completeBytes);
  onRangeVerified(segment, position, position + completeBytes, nextOffset);

  const endsWithPartialBatch =
    request.allowsPartialLastBatch &&
    completeBytes < bytes.length &&
    isBatchInOffsetRange(
      file,
      position + completeBytes,
      position + availableBytes,
      nextOffset,
      upperBoundOffset,
    );
  const sizeInBytes = endsWithPartialBatch ? bytes.length : completeBytes;
  return { chunks: [retainOrCopyBuffer(bytes.subarray(0, sizeInBytes))], sizeInBytes, nextOffset };
}
