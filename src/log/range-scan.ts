/** Scans a file range that no earlier read or write has checked. Afterwards it can usually be sent from the page cache. */
import { release, takeMemory } from '../wire/recycled-memory.ts';
import type { OpenFile } from '../world/files.ts';
import { BATCH_OVERHEAD, baseOffsetAt, batchSizeAt, lastOffsetAt, SHORTEST_BATCH } from './batch-header.ts';
import type { Wanted } from './segment-read.ts';
import type { UnreadPart } from './unread-part.ts';

const PIECE_BYTES = 1024 * 1024;
/** From this average size of batches on, reading each header costs less than copying the batches. */
const LARGE_BATCH_BYTES = 8 * 1024;

/**
 * Returns the size of the complete batches whose offsets rise and stay below the bound, and `limit`, the size of the response if
 * the last batch may be cut. `wantedBytes` may be exceeded only by the first batch. Undefined if there is no batch to return.
 * `isCached`: the range is in the page cache, so the disk has delivered it, and it is enough to read the headers.
 */
export async function scanRange(
  file: OpenFile,
  wanted: Wanted,
  wantedBytes: number,
  isCached: boolean,
): Promise<ScannedRange | undefined> {
  const memory = takeMemory(PIECE_BYTES);
  try {
    return await readThrough(file, wanted, wantedBytes, isCached, memory);
  } finally {
    release(memory);
  }
}

type ScannedRange = Pick<UnreadPart, 'sizeInBytes' | 'baseOffset' | 'nextOffset'> & { readonly limit: number };

async function readThrough(
  file: OpenFile,
  { position, available, bound, maxBytes, minOneBatch }: Wanted,
  wantedBytes: number,
  isCached: boolean,
  memory: Buffer,
): Promise<ScannedRange | undefined> {
  let limit = wantedBytes;
  let baseOffset = -1;
  let last = -1;
  let end = 0;
  let count = 0;
  const result = (): ScannedRange | undefined =>
    end === 0 ? undefined : { sizeInBytes: end, limit, baseOffset, nextOffset: last + 1 };
  for (;;) {
    const skipsRecords = isCached && end >= count * LARGE_BATCH_BYTES;
    // The first piece may exceed the limit, because the first batch may be larger than the limit.
    const wanted = Math.min(skipsRecords ? BATCH_OVERHEAD : memory.length, end === 0 ? available : limit - end);
    const bytes = memory.subarray(0, wanted);
    const read = skipsRecords ? file.read(bytes, position + end) : await file.readLater(bytes, position + end);
    const from = end;
    for (;;) {
      const at = end - from;
      const left = read - at;
      if (left < SHORTEST_BATCH || (left < BATCH_OVERHEAD && from + read < limit)) break;
      const size = batchSizeAt(bytes, at);
      if (end === 0) {
        if (size > limit && size <= available && (minOneBatch || size <= maxBytes)) limit = size;
        baseOffset = baseOffsetAt(bytes, 0);
      }
      if (size < 0 || end + size > limit) return result();
      const lastOffset = lastOffsetAt(bytes, at);
      if (lastOffset <= last || lastOffset >= bound) return result();
      last = lastOffset;
      end += size;
      count++;
    }
    if (end === from || read < wanted || limit - end < SHORTEST_BATCH) return result();
  }
}
