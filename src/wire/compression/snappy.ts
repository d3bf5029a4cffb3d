/**
 * snappy for record batches. Java clients write xerial's framing: a magic header, two version numbers, then blocks with an int32
 * length each. Other clients write one bare block. Both formats can be read. Data is written with framing, as in Java.
 *
 * Invariants: a block's declared size is checked against the limit, and against the largest size that its bytes can decompress
 * to, before native code allocates it.
 */
import { DecodeError, ExpansionError } from '../decode-error.ts';
import { messageOf } from '../../basics/thrown.ts';
import { nativeModule } from './native-module.ts';

interface Native {
  compressSync(input: Buffer): Buffer;
  uncompressSync(input: Buffer, options: { asBuffer: true }): Buffer;
}

const native = nativeModule<Native>('snappy', (require) => {
  const { compress, uncompress } = require('snappyjs') as Record<'compress' | 'uncompress', (input: Buffer) => Buffer>;
  return { compressSync: compress, uncompressSync: (input) => uncompress(input) };
});

/** Magic, version 1, lowest compatible version 1. */
const FRAME_HEADER = Buffer.from('82534e41505059000000000100000001', 'hex');
const MAGIC = FRAME_HEADER.subarray(0, 8);
const BLOCK_BYTES = 32 * 1024;
/** The longest copy element produces 64 bytes from three bytes. */
const MAX_RATIO = 22;

export function compressSnappy(data: Buffer): Buffer {
  const chunks: Buffer[] = [FRAME_HEADER];
  for (let at = 0; at < data.length; at += BLOCK_BYTES) {
    const block = native().compressSync(data.subarray(at, at + BLOCK_BYTES));
    const length = Buffer.allocUnsafe(4);
    length.writeInt32BE(block.length);
    chunks.push(length, block);
  }
  return Buffer.concat(chunks);
}

export function decompressSnappy(data: Buffer, maxBytes: number): Buffer {
  const framed = data.length >= FRAME_HEADER.length && data.subarray(0, MAGIC.length).equals(MAGIC);
  if (!framed) return decompressBlock(data, maxBytes);
  const blocks: Buffer[] = [];
  let left = maxBytes;
  let at = FRAME_HEADER.length;
  while (at < data.length) {
    if (data.length - at < 4) throw new DecodeError('snappy: ends within a block length', at);
    const length = data.readInt32BE(at);
    at += 4;
    if (length < 0 || length > data.length - at)
      throw new DecodeError(`snappy: block of ${length} bytes, ${data.length - at} left`, at);
    const block = decompressBlock(data.subarray(at, at + length), left);
    blocks.push(block);
    left -= block.length;
    at += length;
  }
  return blocks.length === 1 ? (blocks[0] as Buffer) : Buffer.concat(blocks);
}

function decompressBlock(block: Buffer, maxBytes: number): Buffer {
  const size = declaredSize(block);
  if (size > block.length * MAX_RATIO) throw new DecodeError(`snappy: ${block.length} bytes cannot unpack to ${size}`, 0);
  if (size > maxBytes) throw new ExpansionError(`snappy: unpacks to ${size} bytes, more than ${maxBytes}`, 0);
  try {
    return native().uncompressSync(block, { asBuffer: true });
  } catch (cause) {
    throw new DecodeError(`snappy: ${messageOf(cause)}`, 0);
  }
}

/** The unsigned varint at the start of a block. */
function declaredSize(block: Buffer): number {
  let size = 0;
  for (let i = 0; i < 5; i++) {
    const byte = block[i];
    if (byte === undefined) break;
    size += (byte & 0x7f) * 2 ** (7 * i);
    if (byte < 0x80) return size;
  }
  throw new DecodeError('snappy: no size at the beginning', 0);
}
