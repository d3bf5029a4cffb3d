/**
 * Helpers that open a file for one read, sync or copy, and then close it. Files that stay open
 * belong to `FileHandleCache`.
 */
import type { Files, OpenFile, OpenMode } from '../../world/files.ts';

const COPY_CHUNK_BYTES = 1024 * 1024;

export function withFile<T>(
  files: Files,
  path: string,
  mode: OpenMode,
  use: (file: OpenFile) => T,
): T {
  const file = files.open(path, mode);
  try {
    return use(file);
  } finally {
    file.close();
  }
}

export async function syncFile(files: Files, path: string): Promise<void> {
  const file = files.open(path, 'write');
  try {
    await file.sync();
  } finally {
    file.close();
  }
}

/** Copies the first `size` bytes of a small file synchronously. */
export function copyFilePrefixSync(
  files: Files,
  sourcePath: string,
  targetPath: string,
  size = files.stat(sourcePath)?.size ?? 0,
): void {
  withFile(files, sourcePath, 'read', (source) => {
    const bytes = Buffer.alloc(size);
    const bytesRead = source.read(bytes, 0);
    files.writeFile(targetPath, bytes.subarray(0, bytesRead));
  });
}

/**
 * Hard-links a file that no longer changes, or copies it if linking fails. The source is linked or
 * opened before this function returns, so the caller may then remove it.
 */
export async function linkOrCopyFile(
  files: Files,
  sourcePath: string,
  targetPath: string,
): Promise<void> {
  if (files.hardLink(sourcePath, targetPath)) return;
  const source = files.open(sourcePath, 'read');
  try {
    await copyFileRange(files, source, 0, source.size(), targetPath);
  } finally {
    source.close();
  }
}

/**
 * Copies the bytes in [startPosition, endPosition) to a new file. Opens this file before the
 * function returns its promise.
 */
export async function copyFileRange(
  files: Files,
  source: OpenFile,
  startPosition: number,
  endPosition: number,
  path: string,
  { shouldSync = false } = {},
): Promise<void> {
  const target = files.open(path, 'create');
  try {
    const chunk = Buffer.alloc(Math.min(COPY_CHUNK_BYTES, endPosition - startPosition));
    for (let position = startPosition; position < endPosition; position += chunk.length) {
      const bytes = chunk.subarray(0, endPosition - position);
      const bytesRead = await source.readLater(bytes, position);
      if (bytesRead < bytes.length) {
        throw new Error(
          `${source.path} has become shorter than ${endPosition} bytes while it was copied`,
        );
      }
      target.write([bytes], position - startPosition);
    }

    if (shouldSync) await target.sync();
  } finally {
    target.close();
  }
}
