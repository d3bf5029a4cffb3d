/**
 * Converts data that the application has compressed with gzip. Browsers have no synchronous
 * functions for this.
 */
import crc32 from 'crc-32';
import { Gunzip, gzipSync } from 'fflate';
import { concatBytes } from '../../../basics/joined-bytes.ts';
import { getErrorMessage } from '../../../basics/thrown.ts';
import type { RecordCodec } from '../codec.ts';

const MAX_MEBIBYTES = 16;
const MAX_BYTES = MAX_MEBIBYTES * 1024 * 1024;
/** A step expands to at most about a thousand times its size. */
const INPUT_CHUNK_BYTES = 4096;
const TRAILER_BYTES = 8;
const MIN_GZIP_BYTES = 20;

export const createGzipCodec = (innerCodec: RecordCodec): RecordCodec => ({
  decode: (data, options) => innerCodec.decode(decompress(data), options),
  encode(json) {
    const content = innerCodec.encode(json);
    if (content.length > MAX_BYTES) {
      throw new Error(`the data has more than ${MAX_MEBIBYTES} MiB before its compression`);
    }
    // Without a time in the header, equal keys have equal bytes.
    return Uint8Array.from(gzipSync(content, { mtime: 0 }));
  },
  buildExample: () => innerCodec.buildExample(),
});

function decompress(data: Uint8Array): Uint8Array {
  if (data[0] !== 0x1f || data[1] !== 0x8b) {
    throw new Error('the data does not begin with 1f 8b, as gzip does');
  }
  if (data.length < MIN_GZIP_BYTES) throw new Error('the gzip data is truncated');
  const chunks: Uint8Array[] = [];
  let size = 0;
  /** Where each member ends, in the data and in its content. */
  const memberEnds: { readonly position: number; readonly size: number }[] = [];
  const stream = new Gunzip((chunk) => {
    chunks.push(chunk);
    size += chunk.length;
  });
  stream.onmember = (position) => void memberEnds.push({ position, size });
  for (let position = 0; position < data.length; position += INPUT_CHUNK_BYTES) {
    try {
      stream.push(
        data.subarray(position, position + INPUT_CHUNK_BYTES),
        position + INPUT_CHUNK_BYTES >= data.length,
      );
    } catch (error) {
      throw new Error(
        `the gzip data is damaged, truncated or followed by other bytes (${getErrorMessage(error)})`,
        {
          cause: error,
        },
      );
    }
    if (size > MAX_BYTES) {
      throw new Error(`the gzip data expands to more than ${MAX_MEBIBYTES} MiB`);
    }
  }
  const content = concatBytes(chunks);
  // The library ignores the checksum and the size at the end of each member.
  const view = new DataView(data.buffer, data.byteOffset, data.length);
  let start = 0;
  for (const end of [...memberEnds, { position: data.length, size }]) {
    const member = content.subarray(start, end.size);
    const trailerPosition = end.position - TRAILER_BYTES;
    if (
      view.getInt32(trailerPosition, true) !== crc32.buf(member) ||
      view.getUint32(trailerPosition + 4, true) !== member.length
    ) {
      throw new Error(
        'the gzip data is damaged, truncated or followed by other bytes (wrong checksum)',
      );
    }
    start = end.size;
  }
  return content;
}
