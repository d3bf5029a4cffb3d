/**
 * lz4 frames for record batches. Decoding follows Kafka's rules: version 1, independent blocks, and
 * valid header and block checksums. The content checksum and anything after the frame are ignored.
 * Old clients computed the header checksum wrongly for magic 0, so it can be ignored.
 *
 * This project has its own decoder for frames and blocks (lz4-block.as.ts), because available
 * packages decompress without a size limit. Frames are written as in the Java client: independent
 * blocks of 64 KiB, and only the header checksum. The default level compresses as fast as possible,
 * with native code, also as in the Java client. All other levels use our own, tighter compressor
 * (lz4-hc.ts).
 *
 * Source: LZ4 frame format 1.6.
 */
import { DecodeError, ExpansionError } from '../decode-error.ts';
import { LZ4_BLOCK } from '../generated/lz4-block.ts';
import {
  type WasmDecoder,
  ensureDecoderMemory,
  createWasmDecoderRunner,
  OVERRUN_PADDING_BYTES,
} from './block-reader.ts';
import { compressBlockHighCompression, HIGH_COMPRESSION_BLOCK_BYTES } from './lz4-hc.ts';
import { createNativeModuleLoader } from './native-module.ts';
import { xxhash32 } from './xxhash32.ts';

interface NativeLz4 {
  /** Returns the uncompressed size in four bytes, then the compressed block. */
  compressSync(data: Buffer): Buffer;
}

const MAGIC = 0x184d2204;
const UNCOMPRESSED_BLOCK_FLAG = 0x8000_0000;
const SIZE_PREFIX_BYTES = 4;

// Bits of a frame's flags.
const INDEPENDENT_BLOCKS_FLAG = 0x20;
const BLOCK_CHECKSUMS_FLAG = 0x10;
const CONTENT_SIZE_FLAG = 0x08;
const CONTENT_CHECKSUM_FLAG = 0x04;
const RESERVED_FLAGS = 0x03;

/**
 * Magic, flags (version 1, independent blocks), block size (64 KiB), and the checksum of flags and
 * block size.
 */
const FRAME_HEADER = Buffer.from('04224d18604082', 'hex');
const BLOCK_BYTES = HIGH_COMPRESSION_BLOCK_BYTES;
/**
 * Kafka's default lz4 level. It selects the fast compressor, although it is not the lowest level.
 */
const DEFAULT_LEVEL = 9;

/**
 * The level at which `lz4-hc.ts` replaces the fast native compressor if that is not installed. It
 * is its fastest level.
 */
const FALLBACK_LEVEL = 1;

const loadNativeLz4 = createNativeModuleLoader<NativeLz4>('lz4-napi', () => ({
  compressSync: (block) =>
    Buffer.concat([
      Buffer.alloc(SIZE_PREFIX_BYTES),
      compressBlockHighCompression(block, FALLBACK_LEVEL),
    ]),
}));

const compressBlockFast = (block: Buffer): Buffer =>
  loadNativeLz4().compressSync(block).subarray(SIZE_PREFIX_BYTES);

export function compressLz4(data: Buffer, level = DEFAULT_LEVEL): Buffer {
  const chunks: Buffer[] = [FRAME_HEADER];
  for (let position = 0; position < data.length; position += BLOCK_BYTES) {
    const block = data.subarray(position, position + BLOCK_BYTES);
    const compressed =
      level === DEFAULT_LEVEL
        ? compressBlockFast(block)
        : compressBlockHighCompression(block, level);

    const sizeField = Buffer.allocUnsafe(4);
    const isUncompressed = compressed.length >= block.length;
    sizeField.writeUInt32LE(
      isUncompressed ? (block.length | UNCOMPRESSED_BLOCK_FLAG) >>> 0 : compressed.length,
    );
    chunks.push(sizeField, isUncompressed ? block : compressed);
  }

  const endMark = Buffer.alloc(4);
  chunks.push(endMark);
  return Buffer.concat(chunks);
}

function throwDecodeError(message: string, position: number): never {
  throw new DecodeError(`lz4: ${message}`, position);
}

interface FrameHeader {
  readonly maxBlockBytes: number;
  readonly hasBlockChecksums: boolean;
  readonly hasContentChecksum: boolean;
  readonly firstBlockPosition: number;
}

function readFrameHeader(data: Buffer, ignoreChecksum: boolean): FrameHeader {
  if (data.length < 7) throwDecodeError('ends within the frame header', 0);
  if (data.readUInt32LE(0) !== MAGIC) throwDecodeError('not a frame of lz4', 0);

  const flags = data.readUInt8(4);
  const descriptor = data.readUInt8(5);
  const version = flags >>> 6;
  if (version !== 1) throwDecodeError(`frame version ${version} is unknown`, 4);
  if ((flags & INDEPENDENT_BLOCKS_FLAG) === 0) {
    throwDecodeError('blocks depend on each other, which Kafka does not allow', 4);
  }
  if ((flags & RESERVED_FLAGS) !== 0) {
    throwDecodeError(`reserved bits of the flags ${flags} are set`, 4);
  }

  const blockSizeCode = (descriptor >>> 4) & 7;
  if (blockSizeCode < 4 || (descriptor & 0x8f) !== 0) {
    throwDecodeError(`block descriptor ${descriptor} is invalid`, 5);
  }

  const contentSizeBytes = (flags & CONTENT_SIZE_FLAG) === 0 ? 0 : 8;
  const end = 6 + contentSizeBytes;
  if (data.length <= end) throwDecodeError('ends within the frame header', end);
  if (!ignoreChecksum) {
    const checksum = (xxhash32(data, 4, end) >>> 8) & 0xff;
    if (data[end] !== checksum) throwDecodeError('header checksum is wrong', end);
  }

  return {
    maxBlockBytes: 1 << (2 * blockSizeCode + 8),
    hasBlockChecksums: (flags & BLOCK_CHECKSUMS_FLAG) !== 0,
    hasContentChecksum: (flags & CONTENT_CHECKSUM_FLAG) !== 0,
    firstBlockPosition: end + 1,
  };
}

interface Lz4Decoder extends WasmDecoder {
  unpackBlock(start: number, end: number, outputStart: number, outputLimit: number): number;
}

/** `LZ4_BLOCK` is the WebAssembly module that is compiled from lz4-block.as.ts. */
const withDecoder = createWasmDecoderRunner<Lz4Decoder>(LZ4_BLOCK);

/**
 * Decompresses an lz4 frame. With `canReuseOutputBuffer`, the result is valid only until the next
 * call, which saves a copy.
 */
export function decompressLz4(
  data: Buffer,
  maxBytes: number,
  ignoreHeaderChecksum: boolean,
  canReuseOutputBuffer = false,
): Buffer {
  const frame = readFrameHeader(data, ignoreHeaderChecksum);
  return withDecoder(
    (decoder) => decompressBlocks(decoder, frame, data, maxBytes),
    canReuseOutputBuffer,
  );
}

/**
 * Decompresses the frame's blocks, and returns a view into the decoder's memory. That memory holds
 * the current compressed block first, and the output of all blocks after it.
 */
function decompressBlocks(
  decoder: Lz4Decoder,
  frame: FrameHeader,
  data: Buffer,
  maxBytes: number,
): Buffer {
  const { maxBlockBytes, hasBlockChecksums, hasContentChecksum } = frame;
  const outputStart = Math.min(maxBlockBytes, data.length) + OVERRUN_PADDING_BYTES;
  let memory = ensureDecoderMemory(decoder, outputStart);
  let outputPosition = outputStart;
  let position = frame.firstBlockPosition;

  for (;;) {
    if (data.length - position < 4) throwDecodeError('ends without an end mark', position);
    const blockHeader = data.readUInt32LE(position);
    const length = blockHeader & ~UNCOMPRESSED_BLOCK_FLAG;
    position += 4;
    if (length === 0) break;

    if (length > maxBlockBytes) {
      throwDecodeError(`block of ${length} bytes, more than ${maxBlockBytes}`, position);
    }
    if (length > data.length - position) {
      throwDecodeError(`block of ${length} bytes, ${data.length - position} left`, position);
    }

    const end = position + length;
    const outputLimit = outputPosition + maxBlockBytes;
    memory = ensureDecoderMemory(decoder, outputLimit);
    if (blockHeader >= UNCOMPRESSED_BLOCK_FLAG) {
      outputPosition += data.copy(memory, outputPosition, position, end);
    } else {
      data.copy(memory, 0, position, end);
      outputPosition = decoder.unpackBlock(0, length, outputPosition, outputLimit);
      if (outputPosition === 0) {
        throwDecodeError('block is damaged', position + decoder.position.value);
      }
    }

    if (outputPosition - outputStart > maxBytes) {
      throw new ExpansionError(`lz4: unpacks to more than ${maxBytes} bytes`, position);
    }
    if (hasBlockChecksums) verifyBlockChecksum(data, position, end);
    position = end + (hasBlockChecksums ? 4 : 0);
  }

  if (hasContentChecksum && data.length - position < 4) {
    throwDecodeError('ends within the content checksum', position);
  }
  return memory.subarray(outputStart, outputPosition);
}

function verifyBlockChecksum(data: Buffer, start: number, end: number): void {
  if (data.length - end < 4) throwDecodeError('ends within a block checksum', end);
  if (data.readUInt32LE(end) !== xxhash32(data, start, end)) {
    throwDecodeError('block checksum is wrong', end);
  }
}
