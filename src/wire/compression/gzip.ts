/** gzip for record batches, with node:zlib. As in Java, concatenated members are one stream. */
import { DecodeError, ExpansionError } from '../decode-error.ts';
import { loadNodeZlib } from './node-zlib.ts';
import { getErrorMessage } from '../../basics/thrown.ts';

/**
 * Sizes of node:zlib's output buffers. With its default of 16 KiB, the output of a decompression
 * bomb stays in the allocator's heap after it is dropped. Large buffers go back to the operating
 * system.
 */
const MIN_CHUNK_BYTES = 16 * 1024;
const MAX_CHUNK_BYTES = 4 * 1024 * 1024;

export function gzip(data: Buffer, level = -1): Buffer {
  return loadNodeZlib().gzipSync(data, { level });
}

const createTooLargeError = (maxBytes: number): Error =>
  new ExpansionError(`gzip: unpacks to more than ${maxBytes} bytes`, 0);

export function gunzip(data: Buffer, maxBytes: number): Buffer {
  const chunkSize = Math.min(MAX_CHUNK_BYTES, Math.max(MIN_CHUNK_BYTES, data.length * 4));

  let decompressed: Buffer;
  try {
    // The limit is at least 1, because Node does not accept 0.
    decompressed = loadNodeZlib().gunzipSync(data, {
      maxOutputLength: Math.max(1, maxBytes),
      chunkSize,
    });
  } catch (cause) {
    if ((cause as { code?: string }).code === 'ERR_BUFFER_TOO_LARGE') {
      throw createTooLargeError(maxBytes);
    }
    throw new DecodeError(`gzip: ${getErrorMessage(cause)}`, 0);
  }

  if (decompressed.length > maxBytes) throw createTooLargeError(maxBytes);
  return decompressed;
}
