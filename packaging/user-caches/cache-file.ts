/**
 * The file with the code caches of one package for one build of Node.js. It has the length of its index, the index as JSON, and the
 * caches. The index and each cache begin with a checksum.
 */
import { closeSync, constants, fstatSync, openSync, type Stats } from 'node:fs';
import { Script } from 'node:vm';
import { isWritableByOthers } from '../cache-folder.ts';
import { computeChecksum, prependChecksum, verifyChecksum } from '../checksum.ts';
import { readRange } from '../launcher.ts';

const HEADER_BYTES = 4;
/** The beginning of every cache has hashes of V8's version and flags. */
const V8_HEADER_BYTES = 16;

/** Also matches the folder in which such a file is made. */
export const CACHE_NAME_PATTERN = /^node-[\w.-]+-[0-9a-f]{24}\.(?:caches|work)$/;

interface Entry {
  /** Counts from the end of the index. */
  readonly position: number;
  readonly length: number;
}

interface Index {
  /** False while the caches of further commands are being made. */
  readonly isComplete: boolean;
  readonly entries: Readonly<Record<string, Entry>>;
}

export interface CacheFile {
  readonly isComplete: boolean;
  readonly modifiedMs: number;
  /** Passes a cache to `use`. Returns undefined if the file has none of this name, and throws if it is damaged. */
  read<T>(name: string, use: (cache: Buffer) => T): T | undefined;
}

/**
 * `mark` identifies the source of the first part and the build of Node.js. The hash of the first
 * part depends on all other parts.
 */
export function getCacheFileName(mark: string): string {
  const v8Header = new Script('').createCachedData().subarray(0, V8_HEADER_BYTES);
  const checksum = computeChecksum(Buffer.concat([Buffer.from(mark), v8Header]));
  const runtimeHash = BigInt.asUintN(32, checksum >> 32n)
    .toString(16)
    .padStart(8, '0');
  return `node-${process.versions.node}-${mark.slice(0, 16)}${runtimeHash}.caches`;
}

export const getWorkFolder = (cacheFilePath: string): string => cacheFilePath.replace(/\.caches$/, '.work');

export function encodeCacheFile(caches: ReadonlyMap<string, Buffer>, isComplete: boolean): Buffer {
  const entries: Record<string, Entry> = {};
  let position = 0;
  for (const [name, cache] of caches) {
    entries[name] = { position, length: cache.length };
    position += cache.length;
  }

  const index = prependChecksum(Buffer.from(JSON.stringify({ isComplete, entries } satisfies Index)));
  const header = Buffer.alloc(HEADER_BYTES);
  header.writeUInt32BE(index.length, 0);
  return Buffer.concat([header, index, ...caches.values()]);
}

/** Throws if the file is missing, if its index is damaged, or if another user could have written it. */
export function loadCacheFile(path: string): CacheFile {
  const { index, cachesPosition, modifiedMs } = withPrivateFile(path, (file, { size, mtimeMs }) => {
    const length = readRange(file, 0, HEADER_BYTES, (header) => Math.min(header.readUInt32BE(0), size));
    const text = readChecked(file, { position: HEADER_BYTES, length }, (bytes) => bytes.toString());
    return { index: JSON.parse(text) as Index, cachesPosition: HEADER_BYTES + length, modifiedMs: mtimeMs };
  });

  return {
    isComplete: index.isComplete,
    modifiedMs,
    read(name, use) {
      const entry = index.entries[name];
      if (entry === undefined) return undefined;

      // Opens the file again for each read. Parts are loaded at any time, and a file that stayed
      // open could not be replaced on Windows.
      return withPrivateFile(path, (file) => readChecked(file, { ...entry, position: cachesPosition + entry.position }, use));
    },
  };
}

function readChecked<T>(file: number, { position, length }: Entry, use: (bytes: Buffer) => T): T {
  return readRange(file, position, length, (stored) => use(verifyChecksum(stored)));
}

/** Checks the open file instead of its path, so that nobody can exchange it after the check. */
function withPrivateFile<T>(path: string, use: (file: number, status: Stats) => T): T {
  // Without O_NONBLOCK, a named pipe in this place would block the start.
  const file = openSync(path, constants.O_RDONLY | constants.O_NOFOLLOW | constants.O_NONBLOCK);
  try {
    const status = fstatSync(file);
    if (!status.isFile() || isWritableByOthers(status, process.getuid?.())) {
      throw new Error(`${path} is not a file that only this user can write`);
    }
    return use(file, status);
  } finally {
    closeSync(file);
  }
}
