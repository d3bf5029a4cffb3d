/** Reads a whole file, but never without end, and writes a whole file or none. */
import * as fs from 'node:fs';
import { GrowingBytes } from '../../basics/growing-bytes.ts';
import { tryOrUndefined } from '../../basics/thrown.ts';
import { StorageFailure } from '../files.ts';

const MIB = 1024 * 1024;
/** The limit of `fs.readFileSync`. */
const MAX_FILE_BYTES = 2048 * MIB - 1;
/** The limit for a pipe or a device, such as /dev/zero, whose size is not known beforehand. */
const MAX_STREAM_BYTES = 64 * MIB;
const CHUNK_BYTES = 64 * 1024;

function createSizeFailure(path: string, limit: string): StorageFailure {
  const failure = new StorageFailure('read', path, 'EFBIG');
  failure.message += ` (${limit})`;
  return failure;
}

function readUpTo(descriptor: number, maxBytes: number): Buffer {
  const bytes = Buffer.allocUnsafe(maxBytes);
  let length = 0;

  while (length < maxBytes) {
    const bytesRead = fs.readSync(descriptor, bytes, length, maxBytes - length, null);
    if (bytesRead === 0) break;
    length += bytesRead;
  }
  return bytes.subarray(0, length);
}

function appendWithinLimit(content: GrowingBytes, chunk: Buffer, path: string): void {
  if (content.length + chunk.length > MAX_STREAM_BYTES) {
    throw createSizeFailure(path, `a pipe or a device may give ${MAX_STREAM_BYTES / MIB} MiB`);
  }
  content.append(chunk);
}

function readStream(descriptor: number, path: string): Buffer {
  const content = new GrowingBytes();

  for (;;) {
    const chunk = readUpTo(descriptor, CHUNK_BYTES);
    appendWithinLimit(content, chunk, path);
    if (chunk.length < CHUNK_BYTES) return content.view();
  }
}

/** Throws a StorageFailure beyond the limit for a pipe. */
export async function readWholeStandardInput(): Promise<Buffer> {
  const content = new GrowingBytes();
  for await (const chunk of process.stdin) {
    appendWithinLimit(content, chunk as Buffer, 'standard input');
  }
  return content.view();
}

/** Throws the errors of node:fs, or a StorageFailure that names the exceeded limit. */
export function readWholeFile(path: string): Buffer {
  const descriptor = fs.openSync(path, 'r');
  try {
    const stats = fs.fstatSync(descriptor);
    // The files of /proc have a content, but no size.
    if (!stats.isFile() || stats.size === 0) return readStream(descriptor, path);

    if (stats.size > MAX_FILE_BYTES) throw createSizeFailure(path, 'a file may have 2 GiB');
    return readUpTo(descriptor, stats.size);
  } finally {
    fs.closeSync(descriptor);
  }
}

/**
 * Throws the errors of node:fs. A file that a full disk leaves empty or cut short is removed, since
 * a later command would take it for a complete one, or for the user's.
 */
export function writeWholeFile(
  path: string,
  content: Buffer | string,
  options: { readonly flag?: 'wx'; readonly mode?: number } = {},
): void {
  try {
    fs.writeFileSync(path, content, options);
  } catch (error) {
    // If `open` has failed, the file is as it was.
    if ((error as NodeJS.ErrnoException).syscall === 'write') removeIncompleteFile(path);
    throw error;
  }
}

/** Leaves a link or a device, such as /dev/stdout. */
export function removeIncompleteFile(path: string): void {
  tryOrUndefined(() => fs.lstatSync(path).isFile() && fs.unlinkSync(path));
}
