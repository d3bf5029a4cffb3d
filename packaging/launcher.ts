/**
 * Runs the parts of the command and of the library from the code caches made at build time, because compiling takes longer than
 * the rest of the startup.
 *
 * A cache is valid only for the source that it was made from, and for the same build of Node.js. V8 itself compares only the
 * length of the source and its own version, and crashes on the cache of another release of Node.js with that version. So the
 * launcher also compares a mark, and a checksum. If the package's caches do not fit, it looks for the user's
 * (`user-caches/lookup.ts`). Without a valid cache, V8 compiles the source as usual.
 */
import { closeSync, fstatSync, openSync, readSync } from 'node:fs';
import { Script } from 'node:vm';
import { verifyChecksum } from './checksum.ts';
import { getPartPath, type Run, requireFrom } from './part-registry.ts';

/** Length of a hexadecimal SHA-256 hash. A source ends with its hash, and the mark of its code cache begins with it. */
const HASH_LENGTH = 64;
const NODE_BUILD = `${process.platform} ${process.arch} ${Object.values(process.versions).join()}`;
/**
 * The mark before a cache is padded to a multiple of 8 bytes, because V8 copies a cache that is not
 * aligned like this.
 */
const MARK_LENGTH = Math.ceil((HASH_LENGTH + NODE_BUILD.length) / 8) * 8;

/** A part that was run. */
export interface Compiled {
  readonly filename: string;
  readonly mark: string;
  readonly script: Script;
}

/** Passes the cache that the package has at `path`, or a replacement, to `use`. Returns undefined if there is none. */
export type CacheReader = (path: string, use: (cache: Buffer) => Script | undefined) => Script | undefined;

export const FIRST_PART = 'command.cjs';
export const LIBRARY_PART = 'library.cjs';

type CacheFinder = (folder: string, mark: string) => CacheReader | undefined;

/** Runs the command in `folder`, which reads its arguments from `process.argv`. */
export const runCompiled = (folder: string, require: NodeJS.Require, findOtherCaches?: CacheFinder): readonly Compiled[] =>
  loadCompiled(folder, FIRST_PART, require, findOtherCaches).parts;

/**
 * Runs a part in `folder`. `require` loads modules that are not parts. The list `parts` grows as parts are loaded.
 * `findOtherCaches` is called if this first part has no cache that fits.
 */
export function loadCompiled(
  folder: string,
  firstPart: string,
  require: NodeJS.Require,
  findOtherCaches?: CacheFinder,
): { readonly exports: unknown; readonly parts: readonly Compiled[] } {
  const compiled: Compiled[] = [];
  let readCache: CacheReader = (path, use) => read(path, (stored) => use(verifyChecksum(stored)));

  const required = requireFrom(folder, require, (id) => {
    const filename = getPartPath(folder, id);
    const source = read(filename, (bytes) => bytes.toString('latin1'));
    const mark = getMark(source);
    const scriptOf = (cachedData?: Buffer): Script => new Script(source, { filename, ...(cachedData && { cachedData }) });

    let script = compiledBy(scriptOf, readCache, cacheOf(filename), mark);
    if (compiled.length === 0 && script?.cachedDataRejected !== false && findOtherCaches !== undefined) {
      readCache = findOtherCaches(folder, mark) ?? (() => undefined);
      script ??= compiledBy(scriptOf, readCache, cacheOf(filename), mark);
    }
    script ??= scriptOf();

    compiled.push({ filename, mark, script });
    return script.runInThisContext() as Run;
  });
  return { exports: required(`./${firstPart}`), parts: compiled };
}

export const cacheOf = (filename: string): string => `${filename.slice(0, -'.cjs'.length)}.cache`;

export const getMark = (source: string): string => (source.slice(-HASH_LENGTH) + NODE_BUILD).padEnd(MARK_LENGTH);

/** Returns undefined if there is no cache for the source with this mark. */
function compiledBy(
  scriptOf: (cachedData: Buffer) => Script,
  readCache: CacheReader,
  path: string,
  mark: string,
): Script | undefined {
  try {
    return readCache(path, (found) =>
      found.toString('latin1', 0, MARK_LENGTH) === mark ? scriptOf(found.subarray(MARK_LENGTH)) : undefined,
    );
  } catch {
    return undefined;
  }
}

function read<T>(path: string, use: (bytes: Buffer) => T): T {
  const file = openSync(path, 'r');
  try {
    return readRange(file, 0, fstatSync(file).size, use);
  } finally {
    closeSync(file);
  }
}

/**
 * Passes bytes of a file to `use`, and then returns their memory to the system. Otherwise, an idle broker would keep these
 * megabytes, because V8 does not collect garbage while nothing happens. Bytes beyond the end of the file are zero.
 */
export function readRange<T>(file: number, position: number, length: number, use: (bytes: Buffer) => T): T {
  const memory = new ArrayBuffer(length, { maxByteLength: length });
  const bytes = Buffer.from(memory);
  for (let offset = 0, count = 1; count > 0 && offset < length; offset += count) {
    count = readSync(file, bytes, offset, length - offset, position + offset);
  }

  const result = use(bytes);
  // Unlike `resize(0)`, this does not fill the memory with zeros first.
  memory.transfer(0);
  return result;
}
