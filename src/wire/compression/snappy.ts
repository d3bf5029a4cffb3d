/**
 * snappy for record batches. Java clients write xerial's framing: a magic header, two version
 * numbers, then blocks with an int32 length each. Other clients write one bare block. Both formats
 * can be read. Data is written with framing, as in Java.
 *
 * Invariants: a block's declared size is checked against the limit, and against the largest size
 * that its bytes can decompress to, before native code allocates it.
 */
import { DecodeError, ExpansionError } from '../decode-error.ts';
import { getErrorMessage } from '../../basics/thrown.ts';
import { createNativeModuleLoader } from './native-module.ts';

interface NativeSnappy {
  compressSync(input: Buffer): Buffer;
  uncompressSync(input: Buffer, options: { asBuffer: true }): Buffer;
}

const loadNativeSnappy = createNativeModuleLoader<NativeSnappy>('snappy', (require) => {
  const { compress, uncompress } = require('snappyjs') as Record<
    'compress' | 'uncompress',
    (input: Buffer) => Buffer
  >;
  return { compressSync: compress, uncompressSync: (input) => uncompress(input) };
});

/** Magic, version 1, lowest compatible version 1. */
const FRAME_HEADER = Buffer.from('82534e41505059000000000100000001', 'hex');
const MAGIC = FRAME_HEADER.subarray(0, 8);
const BLOCK_BYTES = 32 * 1024;
/** The most that snappy data can expand: its densest element produces 64 bytes from three. */
const MAX_COMPRESSION_RATIO = 22;

export function compressSnappy(data: Buffer): Buffer {
  const chunks: Buffer[] = [FRAME_HEADER];
  for (let position = 0; position < data.length; position += BLOCK_BYTES) {
    const block = loadNativeSnappy().compressSync(data.subarray(position, position + BLOCK_BYTES));
    const length = Buffer.allocUnsafe(4);
    length.writeInt32BE(block.length);
    chunks.push(length, block);
  }

  return Buffer.concat(chunks);
}

export function decompressSnappy(data: Buffer, maxBytes: number): Buffer {
  const isFramed =
    data.length >= FRAME_HEADER.length && data.subarray(0, MAGIC.length).equals(MAGIC);
  if (!isFramed) return decompressBlock(data, maxBytes);

  const blocks: Buffer[] = [];
  let remainingBytes = maxBytes;
  let position = FRAME_HEADER.length;
  while (position < data.length) {
    if (data.length - position < 4) {
      throw new DecodeError('snappy: ends within a block length', position);
    }

    const length = data.readInt32BE(position);
    position += 4;
    if (length < 0 || length > data.length - position) {
      throw new DecodeError(
        `snappy: block of ${length} bytes, ${data.length - position} left`,
        position,
      );
    }

    const block = decompressBlock(data.subarray(position, position + length), remainingBytes);
    blocks.push(block);
    remainingBytes -= block.length;
    position += length;
  }

  return blocks.length === 1 ? (blocks[0] as Buffer) : Buffer.concat(blocks);
}

function decompressBlock(block: Buffer, maxBytes: number): Buffer {
  const size = readDeclaredSize(block);
  if (size > block.length * MAX_COMPRESSION_RATIO) {
    throw new DecodeError(`snappy: ${block.length} bytes cannot unpack to ${size}`, 0);
  }
  if (size > maxBytes) {
    throw new ExpansionError(`snappy: unpacks to ${size} bytes, more than ${maxBytes}`, 0);
  }

  try {
    return loadNativeSnappy().uncompressSync(block, { asBuffer: true });
  } catch (cause) {
    throw new DecodeError(`snappy: ${getErrorMessage(cause)}`, 0);
  }
}

/** The unsigned varint at the start of a block. */
function readDeclaredSize(block: Buffer): number {
  let size = 0;
  for (let i = 0; i < 5; i++) {
    const byte = block[i];
    if (byte === undefined) break;
    size += (byte & 0x7f) * 2 ** (7 * i);
    if (byte < 0x80) return size;
  }

  throw new DecodeError('snappy: no size at the beginning', 0);
}
