/** Runs a decompressor of node:zlib with a limit on its output. */
import { getErrorMessage } from '../../basics/thrown.ts';
import { DecodeError, ExpansionError } from '../decode-error.ts';

/**
 * Sizes of node:zlib's output buffers. With its default of 16 KiB, the output of a decompression
 * bomb stays in the allocator's heap after it is dropped. Large buffers go back to the operating
 * system.
 */
const MIN_CHUNK_BYTES = 16 * 1024;
const MAX_CHUNK_BYTES = 4 * 1024 * 1024;

const createTooLargeError = (codecName: string, maxBytes: number): Error =>
  new ExpansionError(`${codecName}: unpacks to more than ${maxBytes} bytes`, 0);

export function decompressWithinLimit(
  codecName: string,
  data: Buffer,
  maxBytes: number,
  decompress: (limits: { maxOutputLength: number; chunkSize: number }) => Buffer,
): Buffer {
  const chunkSize = Math.min(MAX_CHUNK_BYTES, Math.max(MIN_CHUNK_BYTES, data.length * 4));

  let decompressed: Buffer;
  try {
    // The limit is at least 1, because Node does not accept 0.
    decompressed = decompress({ maxOutputLength: Math.max(1, maxBytes), chunkSize });
  } catch (cause) {
    if ((cause as { code?: string }).code === 'ERR_BUFFER_TOO_LARGE') {
      throw createTooLargeError(codecName, maxBytes);
    }
    throw new DecodeError(`${codecName}: ${getErrorMessage(cause)}`, 0);
  }

  if (decompressed.length > maxBytes) throw createTooLargeError(codecName, maxBytes);
  return decompressed;
}
