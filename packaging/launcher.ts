/**
 * The entry point of the package's `bin`: runs the command's parts from the code caches made at build time, because compiling
 * takes longer than the rest of the startup.
 *
 * A cache is valid only for the source that it was made from, and for the same build of Node.js. V8 itself compares only the
 * length of the source and its own version, and crashes on the cache of another release of Node.js with that version. So the
 * launcher also compares a mark. If there is no valid cache, V8 compiles the source as usual.
 */
import { closeSync, fstatSync, openSync, readSync } from 'node:fs';
import { join } from 'node:path';
import { Script } from 'node:vm';
import { type Run, requireFrom } from './part-registry.ts';

/** Length of a hexadecimal SHA-256 hash. A source ends with its hash, and its code cache begins with the same hash. */
const HASH_LENGTH = 64;
const NODE_BUILD = `${process.platform} ${process.arch} ${Object.values(process.versions).join()}`;
/** V8 copies a cache that does not begin at a multiple of 8 bytes. */
const MARK_LENGTH = Math.ceil((HASH_LENGTH + NODE_BUILD.length) / 8) * 8;

/** A part that was run. */
export interface Compiled {
  readonly filename: string;
  readonly mark: string;
  readonly script: Script;
}

/**
 * Runs the command in `folder`, which reads its arguments from `process.argv`. `require` loads modules that are not parts. The
 * returned list grows as parts are loaded.
 */
export function runCompiled(folder: string, require: NodeJS.Require): readonly Compiled[] {
  const compiled: Compiled[] = [];
  const required = requireFrom(folder, require, (id) => {
    const filename = join(folder, id);
    const source = read(filename, (bytes) => bytes.toString('latin1'));
    const mark = (source.slice(-HASH_LENGTH) + NODE_BUILD).padEnd(MARK_LENGTH);
    const scriptOf = (cachedData?: Buffer): Script => new Script(source, { filename, ...(cachedData && { cachedData }) });
    const script = compiledBy(scriptOf, cacheOf(filename), mark) ?? scriptOf();
    compiled.push({ filename, mark, script });
    return script.runInThisContext() as Run;
  });
  required('./command.cjs');
  return compiled;
}

export const cacheOf = (filename: string): string => filename.replace(/\.cjs$/, '.cache');

/** Returns undefined if there is no cache for the source with this mark. */
function compiledBy(scriptOf: (cachedData: Buffer) => Script, path: string, mark: string): Script | undefined {
  try {
    return read(path, (found) =>
      found.toString('latin1', 0, MARK_LENGTH) === mark ? scriptOf(found.subarray(MARK_LENGTH)) : undefined,
    );
  } catch {
    return undefined;
  }
}

/** Available since Node.js 20, but not in the types for ES2023. */
type ResizableBuffers = new (
  size: number,
  options: { readonly maxByteLength: number },
) => ArrayBuffer & { resize(size: number): void };

/**
 * Passes the content of a file to `use`, and then returns its memory to the system. Otherwise, an idle broker would keep these
 * megabytes, because V8 does not collect garbage while nothing happens.
 */
function read<T>(path: string, use: (bytes: Buffer) => T): T {
  const file = openSync(path, 'r');
  try {
    const { size } = fstatSync(file);
    const memory = new (ArrayBuffer as unknown as ResizableBuffers)(size, { maxByteLength: size });
    const bytes = Buffer.from(memory);
    for (let position = 0, count = 1; count > 0 && position < size; position += count) {
      count = readSync(file, bytes, position, size - position, position);
    }
    const result = use(bytes);
    memory.resize(0);
    return result;
  } finally {
    closeSync(file);
  }
}
