/**
 * Compresses record batches with zstd. Node 22.15 and later have it built in. Earlier versions use
 * the reference implementation in WebAssembly, after `loadZstd` has completed. Before that, blocks
 * are written uncompressed or as a run of one byte, which every zstd decoder reads.
 */
import { createRequire } from 'node:module';
import { isError } from '../../basics/thrown.ts';
import { loadNodeZlib } from './node-zlib.ts';
import { FRAME_MAGIC, MAX_BLOCK_BYTES } from './zstd-frames.ts';

interface NodeZstd {
  zstdCompressSync?(data: Buffer, options: { params: { [parameter: number]: number } }): Buffer;
}

const getNodeZstd = (): NodeZstd => loadNodeZlib() as NodeZstd;
/** ZSTD_c_compressionLevel and ZSTD_c_targetLength. */
const LEVEL_PARAMETER = 100;
const TARGET_LENGTH_PARAMETER = 106;
const DEFAULT_LEVEL = 3;

interface Compressor {
  compress(data: Uint8Array, level: number): Uint8Array;
}

interface CompressorPackage {
  readonly Zstd: { load(): Promise<Compressor> };
}

let compressor: Compressor | undefined;

/**
 * Loads a compressor if Node has none. The first call takes about ten milliseconds and a few
 * megabytes.
 */
export async function loadZstd(): Promise<void> {
  if (getNodeZstd().zstdCompressSync !== undefined || compressor !== undefined) return;

  const { Zstd } = tryRequireCompressorPackage() ?? {};
  compressor = await Zstd?.load();
}

/**
 * Loads the WebAssembly compressor's package. Undefined in test runners that cannot load ES
 * modules, such as Jest on Node 20. Blocks then stay uncompressed.
 */
function tryRequireCompressorPackage(): CompressorPackage | undefined {
  try {
    // Do not use `import()`: it is not available when the `blumfeld` command runs from its cache of
    // compiled code.
    return createRequire(import.meta.url)('@hpcc-js/wasm-zstd') as CompressorPackage;
  } catch (error) {
    if (isEsModuleLoadError(error)) return undefined;
    throw error;
  }
}

function isEsModuleLoadError(error: unknown): boolean {
  if (!isError(error)) return false;
  return error.name === 'SyntaxError' || ('code' in error && error.code === 'ERR_REQUIRE_ESM');
}

export function compressZstd(data: Buffer, level = DEFAULT_LEVEL): Buffer {
  const { zstdCompressSync } = getNodeZstd();
  if (zstdCompressSync) return zstdCompressSync(data, { params: buildNodeZstdParameters(level) });

  if (compressor === undefined) {
    // `loadZstd` was not called before. Load the compressor now, so that later batches are
    // compressed.
    loadZstd().catch(() => undefined);
    return encodeUncompressedFrame(data);
  }

  const compressed = compressor.compress(data, level);
  return Buffer.from(compressed.buffer, compressed.byteOffset, compressed.length);
}

/**
 * Node treats a parameter of -1 as not set. Negative levels differ only in the target length, which
 * is minus the level. So level -1 is passed as level -2 with a target length of 1.
 */
const buildNodeZstdParameters = (level: number): { [parameter: number]: number } =>
  level === -1
    ? { [LEVEL_PARAMETER]: -2, [TARGET_LENGTH_PARAMETER]: 1 }
    : { [LEVEL_PARAMETER]: level };

/** Window descriptor of a frame header: the exponent above 1 KiB, shifted left by three bits. */
const WINDOW_128_KIB = 7 << 3;

function encodeUncompressedFrame(data: Buffer): Buffer {
  const header = Buffer.alloc(6);
  header.writeUInt32LE(FRAME_MAGIC);
  header.writeUInt8(WINDOW_128_KIB, 5);

  const chunks: Buffer[] = [header];
  let position = 0;
  do {
    const block = data.subarray(position, position + MAX_BLOCK_BYTES);
    position += block.length;

    const lastBlockFlag = position >= data.length ? 1 : 0;
    const isSingleByteRun = block.length > 1 && block.every((byte) => byte === block[0]);
    const blockTypeBits = isSingleByteRun ? 2 : 0;
    const blockHeader = Buffer.alloc(3);
    blockHeader.writeUIntLE((block.length << 3) | blockTypeBits | lastBlockFlag, 0, 3);
    chunks.push(blockHeader, isSingleByteRun ? block.subarray(0, 1) : block);
  } while (position < data.length);

  return Buffer.concat(chunks);
}
