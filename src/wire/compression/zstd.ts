/** zstd for record batches, with node:zlib. */
import { loadNodeZlib } from './node-zlib.ts';
import { decompressWithinLimit } from './zlib-output.ts';

/** ZSTD_c_compressionLevel and ZSTD_c_targetLength. */
const LEVEL_PARAMETER = 100;
const TARGET_LENGTH_PARAMETER = 106;
const DEFAULT_LEVEL = 3;

export const compressZstd = (data: Buffer, level = DEFAULT_LEVEL): Buffer =>
  loadNodeZlib().zstdCompressSync(data, { params: buildParameters(level) });

/**
 * Node treats a parameter of -1 as not set. Negative levels differ only in the target length, which
 * is minus the level. So level -1 is passed as level -2 with a target length of 1.
 */
const buildParameters = (level: number): { [parameter: number]: number } =>
  level === -1
    ? { [LEVEL_PARAMETER]: -2, [TARGET_LENGTH_PARAMETER]: 1 }
    : { [LEVEL_PARAMETER]: level };

/**
 * As in Apache Kafka, `data` is any number of frames, also none, and nothing else. Node.js reads
 * more than one frame since 26.10, which is why `engines` in package.json names that release.
 */
export function decompressZstd(data: Buffer, maxBytes: number): Buffer {
  if (data.length === 0) return data;

  return decompressWithinLimit('zstd', data, maxBytes, (limits) =>
    loadNodeZlib().zstdDecompressSync(data, { ...limits, rejectGarbageAfterEnd: true }),
  );
}
