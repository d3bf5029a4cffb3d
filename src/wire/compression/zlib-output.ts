/** Runs a decompressor of node:zlib with a limit on its output. */
import { getErrorMessage } from '../../basics/thrown.ts';
import { DecodeError, ExpansionError } from '../decode-error.ts';

type Decompress = (limits: { maxOutputLength: number; chunkSize: number }) => Buffer;

/**
 * Sizes of node:zlib's output buffers. In small ones, the output of a decompression bomb stays in
 * the allocator's heap after it is dropped. Large ones go back to the operating system.
 */
const MIN_CHUNK_BYTES = 16 * 1024;
const LARGE_CHUNK_BYTES = 1024 * 1024;
const MAX_CHUNK_BYTES = 4 * 1024 * 1024;
/** Most JSON expands by less. Output that fits into one buffer takes a quarter less time. */
const EXPECTED_EXPANSION = 8;

export function decompressWithinLimit(
  codecName: string,
  data: Buffer,
  maxBytes: number,
  decompress: Decompress,
): Buffer {
  const expectedBytes = data.length * EXPECTED_EXPANSION;
  const chunkBytes = Math.min(MAX_CHUNK_BYTES, Math.max(MIN_CHUNK_BYTES, expectedBytes));
  // A few kilobytes of zstd can expand to any size. Such data starts again with large buffers.
  const firstLimitBytes =
    chunkBytes < LARGE_CHUNK_BYTES ? Math.min(maxBytes, MAX_CHUNK_BYTES) : maxBytes;

  let decompressed = tryDecompress(codecName, decompress, firstLimitBytes, chunkBytes);
  if (firstLimitBytes < maxBytes) {
    decompressed ??= tryDecompress(codecName, decompress, maxBytes, MAX_CHUNK_BYTES);
  }

  if (decompressed === undefined) {
    throw new ExpansionError(`${codecName}: unpacks to more than ${maxBytes} bytes`, 0);
  }
  return decompressed;
}

/** Returns undefined if the output exceeds `maxBytes`. */
function tryDecompress(
  codecName: string,
  decompress: Decompress,
  maxBytes: number,
  chunkSize: number,
): Buffer | undefined {
  try {
    // The limit is at least 1, because Node does not accept 0.
    const decompressed = decompress({ maxOutputLength: Math.max(1, maxBytes), chunkSize });
    return decompressed.length > maxBytes ? undefined : decompressed;
  } catch (cause) {
    if ((cause as { code?: string }).code === 'ERR_BUFFER_TOO_LARGE') return undefined;
    throw new DecodeError(`${codecName}: ${getErrorMessage(cause)}`, 0);
  }
}
