/**
 * lz4 frames for record batches. Decoding follows Kafka's rules: version 1, independent blocks, and valid header and block
 * checksums. The content checksum and anything after the frame are ignored. Old clients computed the header checksum wrongly for
 * magic 0, so it can be ignored.
 *
 * This project has its own decoder for frames and blocks (lz4-block.as.ts), because available packages decompress without a size
 * limit. Frames are written as in the Java client: independent blocks of 64 KiB, and only the header checksum. The default level
 * compresses as fast as possible, with native code, also as in the Java client. All other levels use our own, tighter compressor
 * (lz4-hc.ts).
 *
 * Source: LZ4 frame format 1.6.
 */
import { DecodeError, ExpansionError } from '../decode-error.ts';
import { LZ4_BLOCK } from '../generated/lz4-block.ts';
import { type BlockReader, memoryOf, readerOf, SLACK_BYTES } from './block-reader.ts';
import { compressBlockHc, HC_BLOCK_BYTES } from './lz4-hc.ts';
import { nativeModule } from './native-module.ts';
import { xxhash32 } from './xxhash32.ts';

interface Native {
  /** Returns the uncompressed size in four bytes, then the compressed block. */
  compressSync(data: Buffer): Buffer;
}

const MAGIC = 0x184d2204;
const STORED_BIT = 0x8000_0000;
const SIZE_PREFIX_BYTES = 4;

/** Magic, flags (version 1, independent blocks), block size (64 KiB), and the checksum of flags and block size. */
const FRAME_HEADER = Buffer.from('04224d18604082', 'hex');
const BLOCK_BYTES = HC_BLOCK_BYTES;
/** This level selects the fast compressor, although it is not the lowest level. */
const DEFAULT_LEVEL = 9;

/** The fastest level of our own compressor. */
const FALLBACK_LEVEL = 1;

const native = nativeModule<Native>('lz4-napi', () => ({
  compressSync: (block) => Buffer.concat([Buffer.alloc(SIZE_PREFIX_BYTES), compressBlockHc(block, FALLBACK_LEVEL)]),
}));

const compressBlockFast = (block: Buffer): Buffer => native().compressSync(block).subarray(SIZE_PREFIX_BYTES);

export function compressLz4(data: Buffer, level = DEFAULT_LEVEL): Buffer {
  const chunks: Buffer[] = [FRAME_HEADER];
  for (let at = 0; at < data.length; at += BLOCK_BYTES) {
    const block = data.subarray(at, at + BLOCK_BYTES);
    const compressed = level === DEFAULT_LEVEL ? compressBlockFast(block) : compressBlockHc(block, level);
    const size = Buffer.allocUnsafe(4);
    const stored = compressed.length >= block.length;
    size.writeUInt32LE(stored ? (block.length | STORED_BIT) >>> 0 : compressed.length);
    chunks.push(size, stored ? block : compressed);
  }
  chunks.push(Buffer.alloc(4));
  return Buffer.concat(chunks);
}

function corrupt(message: string, position: number): never {
  throw new DecodeError(`lz4: ${message}`, position);
}

function readFrameHeader(data: Buffer, ignoreChecksum: boolean) {
  if (data.length < 7) corrupt('ends within the frame header', 0);
  if (data.readUInt32LE(0) !== MAGIC) corrupt('not a frame of lz4', 0);
  const flags = data.readUInt8(4);
  const descriptor = data.readUInt8(5);
  if (flags >>> 6 !== 1) corrupt(`frame version ${flags >>> 6} is unknown`, 4);
  if ((flags & 0x20) === 0) corrupt('blocks depend on each other, which Kafka does not allow', 4);
  if ((flags & 0x03) !== 0) corrupt(`reserved bits of the flags ${flags} are set`, 4);
  const size = (descriptor >>> 4) & 7;
  if (size < 4 || (descriptor & 0x8f) !== 0) corrupt(`block descriptor ${descriptor} is invalid`, 5);
  const end = 6 + ((flags & 0x08) === 0 ? 0 : 8);
  if (data.length <= end) corrupt('ends within the frame header', end);
  if (!ignoreChecksum && data[end] !== ((xxhash32(data, 4, end) >>> 8) & 0xff)) corrupt('header checksum is wrong', end);
  return {
    maxBlockBytes: 1 << (2 * size + 8),
    blockChecksums: (flags & 0x10) !== 0,
    contentChecksum: (flags & 0x04) !== 0,
    position: end + 1,
  };
}

interface Lz4Reader extends BlockReader {
  unpackBlock(start: number, end: number, target: number, limit: number): number;
}

const withReader = readerOf<Lz4Reader>(LZ4_BLOCK);

/** `transient`: the result is valid only until the next call, which saves a copy. */
export function decompressLz4(data: Buffer, maxBytes: number, ignoreHeaderChecksum: boolean, transient = false): Buffer {
  const frame = readFrameHeader(data, ignoreHeaderChecksum);
  return withReader((reader) => decompressBlocks(reader, frame, data, maxBytes), transient);
}

/** The memory of the instance contains the current block, then the output of all blocks. */
function decompressBlocks(reader: Lz4Reader, frame: ReturnType<typeof readFrameHeader>, data: Buffer, maxBytes: number): Buffer {
  const { maxBlockBytes, blockChecksums, contentChecksum } = frame;
  const target = Math.min(maxBlockBytes, data.length) + SLACK_BYTES;
  let memory = memoryOf(reader, target);
  let out = target;
  let at = frame.position;
  for (;;) {
    if (data.length - at < 4) corrupt('ends without an end mark', at);
    const word = data.readUInt32LE(at);
    const length = word & ~STORED_BIT;
    at += 4;
    if (length === 0) break;
    if (length > maxBlockBytes) corrupt(`block of ${length} bytes, more than ${maxBlockBytes}`, at);
    if (length > data.length - at) corrupt(`block of ${length} bytes, ${data.length - at} left`, at);
    const end = at + length;
    const limit = out + maxBlockBytes;
    memory = memoryOf(reader, limit);
    if (word >= STORED_BIT) {
      out += data.copy(memory, out, at, end);
    } else {
      data.copy(memory, 0, at, end);
      out = reader.unpackBlock(0, length, out, limit);
      if (out === 0) corrupt('block is damaged', at + reader.position.value);
    }
    if (out - target > maxBytes) throw new ExpansionError(`lz4: unpacks to more than ${maxBytes} bytes`, at);
    if (blockChecksums) checkBlock(data, at, end);
    at = end + (blockChecksums ? 4 : 0);
  }
  if (contentChecksum && data.length - at < 4) corrupt('ends within the content checksum', at);
  return memory.subarray(target, out);
}

function checkBlock(data: Buffer, start: number, end: number): void {
  if (data.length - end < 4) corrupt('ends within a block checksum', end);
  if (data.readUInt32LE(end) !== xxhash32(data, start, end)) corrupt('block checksum is wrong', end);
}
