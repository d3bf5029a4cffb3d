/**
 * The five codecs of record batches. `compress` and `decompress` are synchronous, because
 * validation is part of an append.
 *
 * Invariants: `decompress` throws no error other than DecodeError for any input. Its memory
 * grows with the output, which `maxBytes` limits, and not with a size that the input declares.
 * Native modules are loaded when their codec is first used, not with this module.
 */
import { DecodeError } from '../decode-error.ts';
import { gunzip, gzip } from './gzip.ts';
import { compressLz4, decompressLz4 } from './lz4.ts';
import { compressSnappy, decompressSnappy } from './snappy.ts';
import { compressZstd, decompressZstd } from './zstd.ts';

/** Codec ids as in a batch's attributes: none, gzip, snappy, lz4, zstd. */
export type CompressionCodec = 0 | 1 | 2 | 3 | 4;

export const NO_COMPRESSION = 0;
export const GZIP = 1;
export const SNAPPY = 2;
export const LZ4 = 3;
export const ZSTD = 4;

/** Names as in `compression.type`, by codec id. */
export const CODEC_NAMES = ['none', 'gzip', 'snappy', 'lz4', 'zstd'] as const;

export interface DecompressOptions {
  /**
   * Accepts lz4 frames with a wrong header checksum, because old clients computed it wrongly for
   * magic 0.
   */
  readonly ignoreHeaderChecksum?: boolean;
  /** If set, the next call of `decompress` may overwrite the result. */
  readonly canReuseOutputBuffer?: boolean;
}

/**
 * Levels: gzip 1 to 9, or -1 for its default; lz4 1 to 17, of which 9 is the fastest; zstd -131072
 * to 22, or 0 for its default.
 */
export function compress(codec: CompressionCodec, data: Buffer, level?: number): Buffer {
  switch (codec) {
    case NO_COMPRESSION:
      return data;
    case GZIP:
      return gzip(data, level);
    case SNAPPY:
      return compressSnappy(data);
    case LZ4:
      return compressLz4(data, level);
    case ZSTD:
      return compressZstd(data, level);
  }
}

/**
 * Throws DecodeError when `data` is malformed, decompresses to more than `maxBytes`, or `codec` is
 * unknown.
 */
export function decompress(
  codec: number,
  data: Buffer,
  maxBytes: number,
  options: DecompressOptions = {},
): Buffer {
  switch (codec) {
    case NO_COMPRESSION:
      if (data.length > maxBytes) {
        throw new DecodeError(`${data.length} bytes, more than ${maxBytes}`, 0);
      }
      return data;
    case GZIP:
      return gunzip(data, maxBytes);
    case SNAPPY:
      return decompressSnappy(data, maxBytes);
    case LZ4:
      return decompressLz4(
        data,
        maxBytes,
        options.ignoreHeaderChecksum === true,
        options.canReuseOutputBuffer === true,
      );
    case ZSTD:
      return decompressZstd(data, maxBytes);
    default:
      throw new DecodeError(`unknown compression codec ${codec}`, 0);
  }
}
