/** Converts data that the application has compressed with gzip. Browsers have no synchronous functions for this. */
import crc32 from 'crc-32';
import { Gunzip, gzipSync } from 'fflate';
import { concatBytes } from '../../../basics/joined-bytes.ts';
import { getErrorMessage } from '../../../basics/thrown.ts';
import type { RecordCodec } from '../codec.ts';

const MOST_MEBIBYTES = 16;
const MOST_BYTES = MOST_MEBIBYTES * 1024 * 1024;
/** A step expands to at most about a thousand times its size. */
const STEP_BYTES = 4096;
const TRAILER_BYTES = 8;
const LEAST_BYTES = 20;

export const gzipCodec = (inner: RecordCodec): RecordCodec => ({
  decode: (data, options) => inner.decode(expanded(data), options),
  encode(json) {
    const content = inner.encode(json);
    if (content.length > MOST_BYTES) throw new Error(`the data has more than ${MOST_MEBIBYTES} MiB before its compression`);
    // Without a time in the header, equal keys have equal bytes.
    return Uint8Array.from(gzipSync(content, { mtime: 0 }));
  },
  example: () => inner.example(),
});

function expanded(data: Uint8Array): Uint8Array {
  if (data[0] !== 0x1f || data[1] !== 0x8b) throw new Error('the data does not begin with 1f 8b, as gzip does');
  if (data.length < LEAST_BYTES) throw new Error('the gzip data is truncated');
  const pieces: Uint8Array[] = [];
  let size = 0;
  /** Where each member ends, in the data and in its content. */
  const ends: { readonly position: number; readonly size: number }[] = [];
  const stream = new Gunzip((piece) => {
    pieces.push(piece);
    size += piece.length;
  });
  stream.onmember = (position) => void ends.push({ position, size });
  for (let position = 0; position < data.length; position += STEP_BYTES) {
    try {
      stream.push(data.subarray(position, position + STEP_BYTES), position + STEP_BYTES >= data.length);
    } catch (error) {
      throw new Error(`the gzip data is damaged, truncated or followed by other bytes (${getErrorMessage(error)})`, {
        cause: error,
      });
    }
    if (size > MOST_BYTES) throw new Error(`the gzip data expands to more than ${MOST_MEBIBYTES} MiB`);
  }
  const content = concatBytes(pieces);
  // The library ignores the checksum and the size at the end of each member.
  const view = new DataView(data.buffer, data.byteOffset, data.length);
  let start = 0;
  for (const end of [...ends, { position: data.length, size }]) {
    const member = content.subarray(start, end.size);
    const trailer = end.position - TRAILER_BYTES;
    if (view.getInt32(trailer, true) !== crc32.buf(member) || view.getUint32(trailer + 4, true) !== member.length)
      throw new Error('the gzip data is damaged, truncated or followed by other bytes (wrong checksum)');
    start = end.size;
  }
  return content;
}
