/** Reads, syncs and copies files that are opened only for this. `FileHandles` keeps other files open. */
import type { Files, OpenFile, OpenMode } from '../world/files.ts';

const PIECE_BYTES = 1024 * 1024;

export function withFile<T>(files: Files, path: string, mode: OpenMode, use: (file: OpenFile) => T): T {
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
export function copyNow(files: Files, from: string, to: string, size = files.stat(from)?.size ?? 0): void {
  withFile(files, from, 'read', (source) => {
    const bytes = Buffer.alloc(size);
    files.writeFile(to, bytes.subarray(0, source.read(bytes, 0)));
  });
}

/** Links or copies a file that no longer changes. The original may be removed as soon as the promise is returned. */
export async function share(files: Files, from: string, to: string): Promise<void> {
  if (files.hardLink(from, to)) return;
  const source = files.open(from, 'read');
  try {
    await copyPart(files, source, 0, source.size(), to);
  } finally {
    source.close();
  }
}

/** Copies the bytes in [from, to) to a new file. Opens this file before the function returns its promise. */
export async function copyPart(
  files: Files,
  source: OpenFile,
  from: number,
  to: number,
  path: string,
  isSynced = false,
): Promise<void> {
  const target = files.open(path, 'create');
  try {
    const piece = Buffer.alloc(Math.min(PIECE_BYTES, to - from));
    for (let at = from; at < to; at += piece.length) {
      const bytes = piece.subarray(0, to - at);
      const read = await source.readLater(bytes, at);
      if (read < bytes.length) throw new Error(`${source.path} has become shorter than ${to} bytes while it was copied`);
      target.write([bytes], at - from);
    }
    if (isSynced) await target.sync();
  } finally {
    target.close();
  }
}
