/**
 * Scans a file range that no earlier read or write has checked. Afterwards it can usually be sent
 * from the page cache.
 */
import { internalSizes } from '../../config/internal-sizes.ts';
import { releaseBuffer, allocatePooledBuffer } from '../../wire/recycled-memory.ts';
import type { OpenFile } from '../../world/files.ts';
import {
  BATCH_OVERHEAD,
  readBaseOffset,
  readBatchSize,
  readLastOffset,
  MIN_BATCH_BYTES,
} from '../segments/batch-header.ts';
import type { SegmentReadRequest } from './segment-read.ts';
import type { SegmentSlice } from './segment-slice.ts';

/**
 * If the batches are at least this large on average, a scan reads only their headers, which then
 * costs less than copying the batches.
 */
const LARGE_BATCH_BYTES = 8 * 1024;

/**
 * Scans the complete batches at `request.position` whose offsets rise and stay below
 * `request.upperBoundOffset`. Returns their size and offsets, and `limitBytes`: the size of the
 * response if the last batch may be cut. Only the first batch may exceed `requestedBytes`.
 * Undefined if there is no batch to return. `isCached` means that the range is in the page cache,
 * so it is known to be readable, and reading the headers is enough.
 */
export async function scanBatchRange(
  file: OpenFile,
  request: SegmentReadRequest,
  requestedBytes: number,
  isCached: boolean,
): Promise<ScannedRange | undefined> {
  const scanBuffer = allocatePooledBuffer(internalSizes.scanChunkBytes);
  try {
    return await scanWithBuffer(file, request, requestedBytes, isCached, scanBuffer);
  } finally {
    releaseBuffer(scanBuffer);
  }
}

type ScannedRange = Pick<SegmentSlice, 'sizeInBytes' | 'baseOffset' | 'nextOffset'> & {
  readonly limitBytes: number;
};

async function scanWithBuffer(
  file: OpenFile,
  { position, availableBytes, upperBoundOffset, maxBytes, minOneBatch }: SegmentReadRequest,
  requestedBytes: number,
  isCached: boolean,
  scanBuffer: Buffer,
): Promise<ScannedRange | undefined> {
  let limitBytes = requestedBytes;
  let baseOffset = -1;
  let previousLastOffset = -1;
  let scannedBytes = 0;
  let batchCount = 0;

  const buildResult = (): ScannedRange | undefined =>
    scannedBytes === 0
      ? undefined
      : { sizeInBytes: scannedBytes, limitBytes, baseOffset, nextOffset: previousLastOffset + 1 };

  for (;;) {
    const shouldReadHeaderOnly = isCached && scannedBytes >= batchCount * LARGE_BATCH_BYTES;
    const maxChunkBytes = shouldReadHeaderOnly ? BATCH_OVERHEAD : scanBuffer.length;
    // The first chunk may exceed the limit, because the first batch may be larger than the limit.
    const unscannedBytes = scannedBytes === 0 ? availableBytes : limitBytes - scannedBytes;
    const bytesToRead = Math.min(maxChunkBytes, unscannedBytes);

    const bytes = scanBuffer.subarray(0, bytesToRead);
    const bytesRead = shouldReadHeaderOnly
      ? file.read(bytes, position + scannedBytes)
      : await file.readLater(bytes, position + scannedBytes);

    const chunkStart = scannedBytes;
    for (;;) {
      const bufferPosition = scannedBytes - chunkStart;
      const remainingBytes = bytesRead - bufferPosition;
      if (remainingBytes < MIN_BATCH_BYTES) break;
      const isHeaderSplit = remainingBytes < BATCH_OVERHEAD && chunkStart + bytesRead < limitBytes;
      if (isHeaderSplit) break;

      const batchSize = readBatchSize(bytes, bufferPosition);
      if (scannedBytes === 0) {
        // Raise the limit for a first batch that exceeds it, or the consumer would be stuck there
        // for ever.
        const needsHigherLimit = batchSize > limitBytes && batchSize <= availableBytes;
        if (needsHigherLimit && (minOneBatch || batchSize <= maxBytes)) limitBytes = batchSize;
        baseOffset = readBaseOffset(bytes, 0);
      }

      if (batchSize < 0 || scannedBytes + batchSize > limitBytes) return buildResult();
      const lastOffset = readLastOffset(bytes, bufferPosition);
      if (lastOffset <= previousLastOffset || lastOffset >= upperBoundOffset) return buildResult();

      previousLastOffset = lastOffset;
      scannedBytes += batchSize;
      batchCount++;
    }

    const hasNoMoreBatches = scannedBytes === chunkStart || bytesRead < bytesToRead;
    if (hasNoMoreBatches || limitBytes - scannedBytes < MIN_BATCH_BYTES) return buildResult();
  }
}
