/**
 * Compresses record batches with zstd. Node 22.15 and later have it built in. Earlier versions use the reference implementation
 * in WebAssembly, after `loadZstd` has completed. Before that, blocks are written uncompressed or as a run of one byte, which
 * every zstd decoder reads.
 */
import { createRequire } from 'node:module';
import { isError } from '../../basics/thrown.ts';
import { nodeZlib } from './node-zlib.ts';
import { FRAME_MAGIC, MAX_BLOCK_BYTES } from './zstd-frames.ts';

interface NodeZstd {
  zstdCompressSync?(data: Buffer, options: { params: { [parameter: number]: number } }): Buffer;
}

const node = (): NodeZstd => nodeZlib() as NodeZstd;
/** ZSTD_c_compressionLevel and ZSTD_c_targetLength. */
const [LEVEL_PARAMETER, TARGET_LENGTH_PARAMETER] = [100, 106];
const DEFAULT_LEVEL = 3;

interface Compressor {
  compress(data: Uint8Array, level: number): Uint8Array;
}

interface CompressorPackage {
  readonly Zstd: { load(): Promise<Compressor> };
}

let compressor: Compressor | undefined;

/** Loads a compressor if Node has none. The first call takes about ten milliseconds and a few megabytes. */
export async function loadZstd(): Promise<void> {
  if (node().zstdCompressSync !== undefined || compressor !== undefined) return;
  const { Zstd } = compressorPackage() ?? {};
  compressor = await Zstd?.load();
}

/** Undefined in test runners that cannot load ES modules, such as Jest on Node 20. Blocks then stay uncompressed. */
function compressorPackage(): CompressorPackage | undefined {
  try {
    // Do not use `import()`: it is not available when the command runs from its compile cache.
    return createRequire(import.meta.url)('@hpcc-js/wasm-zstd') as CompressorPackage;
  } catch (error) {
    if (isError(error) && (error.name === 'SyntaxError' || ('code' in error && error.code === 'ERR_REQUIRE_ESM')))
      return undefined;
    throw error;
  }
}

export function compressZstd(data: Buffer, level = DEFAULT_LEVEL): Buffer {
  const { zstdCompressSync } = node();
  if (zstdCompressSync) return zstdCompressSync(data, { params: nodesParameters(level) });
  if (compressor === undefined) {
    // `loadZstd` was not called before. Load the compressor now, so that later batches are compressed.
    loadZstd().catch(() => undefined);
    return storeZstd(data);
  }
  const compressed = compressor.compress(data, level);
  return Buffer.from(compressed.buffer, compressed.byteOffset, compressed.length);
}

/**
 * Node treats a parameter of -1 as not set. Negative levels differ only in the target length, which is minus the level. So level
 * -1 is passed as level -2 with a target length of 1.
 */
const nodesParameters = (level: number): { [parameter: number]: number } =>
  level === -1 ? { [LEVEL_PARAMETER]: -2, [TARGET_LENGTH_PARAMETER]: 1 } : { [LEVEL_PARAMETER]: level };

/** Window descriptor of a frame header: the exponent above 1 KiB, shifted left by three bits. */
const WINDOW_128_KIB = 7 << 3;

function storeZstd(data: Buffer): Buffer {
  const header = Buffer.alloc(6);
  header.writeUInt32LE(FRAME_MAGIC);
  header.writeUInt8(WINDOW_128_KIB, 5);
  const chunks: Buffer[] = [header];
  let at = 0;
  do {
    const block = data.subarray(at, at + MAX_BLOCK_BYTES);
    at += block.length;
    const last = at >= data.length ? 1 : 0;
    const oneByte = block.length > 1 && block.every((byte) => byte === block[0]);
    const blockHeader = Buffer.alloc(3);
    blockHeader.writeUIntLE((block.length << 3) | (oneByte ? 2 : 0) | last, 0, 3);
    chunks.push(blockHeader, oneByte ? block.subarray(0, 1) : block);
  } while (at < data.length);
  return Buffer.concat(chunks);
}
