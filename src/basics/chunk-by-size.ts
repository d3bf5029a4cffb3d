/**
 * Splits items into chunks whose sizes add up to at most `maxChunkSize`. A larger item is a chunk
 * by itself.
 */
export function* chunkBySize<T>(
  items: Iterable<T>,
  maxChunkSize: number,
  getSize: (item: T) => number,
): Generator<readonly T[]> {
  let chunk: T[] = [];
  let chunkSize = 0;

  for (const item of items) {
    const itemSize = getSize(item);
    if (chunk.length > 0 && chunkSize + itemSize > maxChunkSize) {
      yield chunk;
      chunk = [];
      chunkSize = 0;
    }

    chunk.push(item);
    chunkSize += itemSize;
  }

  if (chunk.length > 0) yield chunk;
}
