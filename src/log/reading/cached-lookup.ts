/**
 * The search for a batch reads the offset index and a few headers synchronously. These functions
 * load those bytes into the page cache beforehand, so that the search does not block the event
 * loop. They do nothing on systems that have no call to load a file into the page cache.
 */
import type { OpenFile } from '../../world/files.ts';
import { SEARCH_BUFFER_BYTES } from '../segments/batch-search.ts';
import type { Segment } from '../segments/segment.ts';
import { OFFSET_INDEX_SUFFIX } from '../segments/segment-names.ts';
import type { SegmentPosition } from './segment-read.ts';

/** Returns a promise only if the bytes have to be loaded. */
function loadIntoPageCache(
  { handles }: Segment,
  file: OpenFile,
  position: number,
  size: number,
): Promise<unknown> | undefined {
  if (size <= 0 || file.isInMemory(position, size)) return undefined;
  return handles.trackIo(file.cacheLater(position, size));
}

/** Loads the headers at `position`. The segment has `size` written bytes. */
export function prefetchBatchHeaders(
  { segment, position }: SegmentPosition,
  size: number,
): Promise<unknown> | undefined {
  const { file, giveBack: releaseFile } = segment.handles.acquire(segment.path);
  return runWithCleanup(
    () =>
      loadIntoPageCache(segment, file, position, Math.min(SEARCH_BUFFER_BYTES, size - position)),
    releaseFile,
  );
}

/**
 * Loads the whole offset index of an inactive segment into the page cache, since later reads of the
 * segment search it, too.
 */
export function prefetchOffsetIndex(segment: Segment): Promise<unknown> | undefined {
  const path = segment.pathOf(OFFSET_INDEX_SUFFIX);
  const size = segment.files.stat(path)?.size ?? 0;
  if (size === 0) return undefined;

  const file = segment.files.open(path, 'read');
  return runWithCleanup(
    () => loadIntoPageCache(segment, file, 0, size),
    () => file.close(),
  );
}

/** Calls `cleanUp` when `run` returns or throws, or, if it returns a promise, when that settles. */
function runWithCleanup(
  run: () => Promise<unknown> | undefined,
  cleanUp: () => void,
): Promise<unknown> | undefined {
  let promise: Promise<unknown> | undefined;
  try {
    promise = run();
    return promise?.finally(cleanUp);
  } finally {
    if (promise === undefined) cleanUp();
  }
}
