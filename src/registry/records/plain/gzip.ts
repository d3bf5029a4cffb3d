/**
 * Converts data that the application has compressed with gzip. Uses a library, because browsers
 * have no synchronous functions for gzip.
 */
import crc32 from 'crc-32';
import { Gunzip, gzipSync } from 'fflate';
import { concatBytes } from '../../../basics/joined-bytes.ts';
import { getErrorMessage } from '../../../basics/thrown.ts';
import type { RecordCodec } from '../codec.ts';

const MAX_MEBIBYTES = 16;
const MAX_BYTES = MAX_MEBIBYTES * 1024 * 1024;
/**
 * The input is decompressed in chunks of this size. A chunk expands to at most about a thousand
 * times its size, which bounds the memory used between two checks of the limit.
 */
const INPUT_CHUNK_BYTES = 4096;
const TRAILER_BYTES = 8;
const MIN_GZIP_BYTES = 20;

/**
 * Where a member (one of the concatenated streams in gzip data) ends, in the compressed data and in
 * the decompressed content.
 */
interface MemberEnd {
  readonly compressedPosition: number;
  readonly contentPosition: number;
}

export const createGzipCodec = (innerCodec: RecordCodec): RecordCodec => ({
  decode: (data, options) => innerCodec.decode(decompress(data), options),
  encode(json, messageName, options) {
    const content = innerCodec.encode(json, messageName, options);
    if (content.length > MAX_BYTES) {
      throw new Error(`the data has more than ${MAX_MEBIBYTES} MiB before its compression`);
    }

    // `mtime: 0` keeps the time out of the gzip header, so that equal keys have equal bytes.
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
  const memberEnds: MemberEnd[] = [];
  const stream = new Gunzip((chunk) => {
    chunks.push(chunk);
    size += chunk.length;
  });
  stream.onmember = (position) => {
    memberEnds.push({ compressedPosition: position, contentPosition: size });
  };

  // The size is checked after each chunk, so that a small record cannot fill the memory.
  for (let position = 0; position < data.length; position += INPUT_CHUNK_BYTES) {
    const chunkEnd = position + INPUT_CHUNK_BYTES;
    const isLastChunk = chunkEnd >= data.length;
    try {
      stream.push(data.subarray(position, chunkEnd), isLastChunk);
    } catch (error) {
      throw new Error(
        `the gzip data is damaged, truncated or followed by other bytes (${getErrorMessage(error)})`,
        { cause: error },
      );
    }
    if (size > MAX_BYTES) {
      throw new Error(`the gzip data expands to more than ${MAX_MEBIBYTES} MiB`);
    }
  }

  const content = concatBytes(chunks);
  memberEnds.push({ compressedPosition: data.length, contentPosition: size });
  verifyTrailers(data, content, memberEnds);
  return content;
}

/** Checks the CRC-32 and the size at the end of each member, because the library ignores them. */
function verifyTrailers(
  data: Uint8Array,
  content: Uint8Array,
  memberEnds: readonly MemberEnd[],
): void {
  const view = new DataView(data.buffer, data.byteOffset, data.length);

  let memberStart = 0;
  for (const { compressedPosition, contentPosition } of memberEnds) {
    const member = content.subarray(memberStart, contentPosition);
    const trailerPosition = compressedPosition - TRAILER_BYTES;
    const isIntact =
      view.getInt32(trailerPosition, true) === crc32.buf(member) &&
      view.getUint32(trailerPosition + 4, true) === member.length;
    if (!isIntact) {
      throw new Error(
        'the gzip data is damaged, truncated or followed by other bytes (wrong checksum)',
      );
    }

    memberStart = contentPosition;
  }
}
